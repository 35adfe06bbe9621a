//! A crate that `verdic emit --upgrade-from` writes.

use super::{cargo, emit_crate};
use crate::Folder;

const COUNTER: &str = "system Counter {
  node Store {
    input Add
    output Sum(n: int)
    state sum: int = 0
    on input Add { sum := sum + STEP; output Sum(sum) }
  }
}
";

#[test]
#[ignore = "long"]
fn a_program_that_takes_over_has_no_warnings() {
    let folder = Folder::new();
    let emit = |name: &str, step: &str, more: &[&str]| {
        let file = folder.file("counter.verdi", COUNTER.replace("STEP", step));
        emit_crate(&folder, name, &[&[file.as_str(), "--system", "raft(Counter)"], more].concat())
    };

    let first = emit("one", "1", &[]);
    let second = emit("two", "2", &["--upgrade-from", &first]);
    let third = emit("three", "1 / sum", &["--upgrade-from", &second]);

    let built = cargo(&third, &["build", "--all-targets", "--quiet"]);
    assert!(built.code == 0 && built.err.is_empty(), "{}", built.err);
}
