//! Programs that several tests run. Each test is a process, so the first one leaves them in a folder.

use super::{Executable, Programs, copy};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::SystemTime;
use verdi_tests::root;

/// Builds the programs that `add` adds, unless they were built from the same files under this name. Also
/// returns the result of `add`, which must depend only on the executable of the tests.
pub(in crate::emitted) fn build_once<T: Serialize + DeserializeOwned>(
    name: &str,
    add: impl FnOnce(&mut Programs) -> T,
) -> (Executable, T) {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let lock = File::create(folder.with_extension("lock")).unwrap();
    lock.lock().unwrap();

    let [path, added, stamp] = ["programs", "added.json", "stamp"].map(|file| folder.join(file));
    let sources = format!("{:?}", sources());
    if !fs::read_to_string(&stamp).is_ok_and(|found| found == sources) {
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();

        let mut programs = Programs::new();
        fs::write(&added, serde_json::to_vec(&add(&mut programs)).unwrap()).unwrap();
        let built = programs.build();
        copy(&built.path, &path);
        fs::write(stamp, sources).unwrap();
    }

    (Executable { path, _lock: lock }, serde_json::from_slice(&fs::read(added).unwrap()).unwrap())
}

/// The files on which the programs depend, each with the time of its last change.
fn sources() -> Vec<(PathBuf, SystemTime)> {
    let mut open = vec![std::env::current_exe().unwrap()];
    let copied = ["compiler/verdi-runtime/src", "tests/all/emitted/harness"];
    open.extend(copied.map(|folder| root().join(folder)));

    let mut sources = Vec::new();
    while let Some(path) = open.pop() {
        open.extend(fs::read_dir(&path).into_iter().flatten().map(|entry| entry.unwrap().path()));
        let changed = fs::metadata(&path).unwrap().modified().unwrap();
        sources.push((path, changed));
    }
    sources.sort();
    sources
}
