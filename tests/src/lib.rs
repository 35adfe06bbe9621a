//! Shared parts of the end-to-end tests: the programs of the repository, oracles, and generators of programs.

use std::iter;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

pub mod agree;
pub mod ast_interpreter;
pub mod book;
pub mod endless;
pub mod expect;
pub mod fixes;
pub mod laws;
pub mod liveness;
pub mod models;
pub mod mutate;
pub mod operations;
pub mod oracle;
pub mod provable;
pub mod reduced;
pub mod run;
pub mod shortcuts;
pub mod systems;
pub mod timed;
pub mod waiting;
pub mod words;

pub use verdi_sample::{assert_reached, seeds, shard, shard_by};

/// The root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new("."))
}

/// The `.verdi` files below a folder of the repository, sorted by path. Empty if there is no such folder.
pub fn programs(folder: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "verdi") {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

/// Small programs that are in every shard. They reach cases that are too rare for a sample.
const PINNED: &[&str] = &[
    "examples/lock_server.verdi",
    "examples/lock_server_bug.verdi",
    "examples/two_phase_commit.verdi",
    "tests/suite/net/fifo.verdi",
];

/// Programs on which a comparison takes minutes. Only the samples of a soak run have them.
const SLOW: &[&str] = &["large_domain.verdi", "services_isolation.verdi", "services_queries.verdi"];

/// This shard of the programs below a folder, and the folder's pinned programs.
pub fn sample(folder: &str) -> Vec<PathBuf> {
    let pinned = PINNED.iter().filter(|path| Path::new(path).starts_with(folder));
    let mut paths = shard(programs(folder));
    paths.retain(|path| verdi_sample::is_soak() || !SLOW.iter().any(|name| path.ends_with(name)));
    paths.extend(pinned.map(|path| root().join(path)));
    paths.sort();
    paths.dedup();
    paths
}

/// All programs without errors: the examples, the library, and most of the suite.
pub fn right_programs() -> Vec<PathBuf> {
    [
        "examples",
        "stdlib",
        "tests/suite/contract",
        "tests/suite/lang",
        "tests/suite/net",
        "tests/suite/peers",
        "tests/suite/applications",
        "tests/suite/reductions",
    ]
    .into_iter()
    .flat_map(programs)
    .collect()
}

/// Calls a function for each item, on all cores. The results are in the order of the items. After a panic, no further item is begun.
pub fn on_all_cores<T: Sync, R: Send>(items: &[T], f: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let work = || {
        let results = iter::from_fn(|| {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let item = items.get(at)?;
            let result = catch_unwind(AssertUnwindSafe(|| f(item))).unwrap_or_else(|panic| {
                next.store(items.len(), Ordering::Relaxed);
                resume_unwind(panic)
            });
            Some((at, result))
        });
        results.collect::<Vec<_>>()
    };
    let mut results = thread::scope(|scope| {
        let others = thread::available_parallelism().map_or(0, |cores| cores.get() - 1);
        let others: Vec<_> = (0..others).map(|_| scope.spawn(work)).collect();
        let mut results = work();
        for other in others {
            results.extend(other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        results
    });
    results.sort_by_key(|(at, _)| *at);
    results.into_iter().map(|(_, result)| result).collect()
}

/// A path relative to the root of the repository.
pub fn shown(path: &Path) -> String {
    path.strip_prefix(root()).unwrap_or(path).display().to_string()
}

/// The tree-sitter grammar of `editors/`.
pub fn grammar() -> tree_sitter_language::LanguageFn {
    #[expect(unsafe_code, reason = "the grammar is C; the function takes nothing and returns a constant")]
    unsafe {
        unsafe extern "C" {
            fn tree_sitter_verdi() -> *const ();
        }
        tree_sitter_language::LanguageFn::from_raw(tree_sitter_verdi)
    }
}
