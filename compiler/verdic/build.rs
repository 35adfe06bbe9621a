//! Finds the book and the examples, which `verdic guide` and `verdic new` need.
//!
//! A package has copies of them in `book` and `bundled`. In a checkout, these are links for packaging, which not every system follows.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The kinds of files that examples consist of. Running an example may leave others behind.
const EXTENSIONS: [&str; 4] = ["verdi", "py", "mjs", "jsonl"];

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=VERDI_BOOK={}", locate("spec/src", "book").display());

    let folder = locate("examples", "bundled/examples");
    let events = locate("tests/data/events", "bundled/events");
    let old_term = locate("tests/suite/transformers/raft/bugs/old_term.verdi", "bundled/old_term.verdi");
    for path in [&folder, &events, &old_term] {
        println!("cargo::rerun-if-changed={}", path.display());
    }

    let mut examples = sources(&folder)?;
    examples.extend(["buyer.mjs", "checkout", "wallet"].map(|name| folder.join("drive").join(name)));
    examples.extend([folder.join("leases"), events, old_term]);
    examples.sort_by_key(|path| file_name(path));

    let rows = examples.iter().map(|path| example_row(path)).collect::<io::Result<String>>()?;
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("examples.rs"), format!("&[\n{rows}]\n"))
}

/// A path of the repository, or its copy if this crate is built from a package.
fn locate(in_repository: &str, in_package: &str) -> PathBuf {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let root = package.join("../..");
    if root.join("spec/src/guide.md").is_file() { root.join(in_repository) } else { package.join(in_package) }
}

/// The files of examples that are directly in a folder, in the order of their names.
fn sources(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let extension = path.extension().unwrap_or_default();
        if path.is_file() && EXTENSIONS.iter().any(|known| extension == *known) {
            found.push(path);
        }
    }
    found.sort();
    Ok(found)
}

/// The Rust expression for an `Example` of `src/commands/new/examples.rs`.
fn example_row(path: &Path) -> io::Result<String> {
    let contents = if path.is_dir() {
        let file_row = |file: &PathBuf| format!("({:?}, include_str!({file:?})), ", file_name(file));
        let files: String = sources(path)?.iter().map(file_row).collect();
        format!("Contents::Folder(&[{files}])")
    } else {
        format!("Contents::File(include_str!({path:?}))")
    };
    Ok(format!("Example {{ file_name: {:?}, contents: {contents} }},\n", file_name(path)))
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
