//! The coverage of procs that never return.

use crate::{Folder, verdic};

#[test]
fn a_proc_that_never_returns_has_run() {
    let text = r#"
system Workers {
  node App {
    on start { spawn poll(); spawn supervise() }
    proc poll() { loop { yield } }
    proc supervise() { await serve() }
    proc serve() { loop { yield } }
  }
}
check "forever" Workers { under async }
"#;
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("a.verdi", text), "--coverage"]);
    assert!(ended.says("functions 3 of 3 ran") && !ended.says("never ran"), "{}", ended.out);
}
