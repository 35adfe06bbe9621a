//! `verdic drive` with a shell command. The module `drive` of `system` tests it with real programs.

use crate::{Folder, verdic};

#[test]
fn only_a_drive_runs_commands() {
    let folder = Folder::new();
    let program = r#"
system S {
  node Web { }
}

check "c" S { under async }

program "p" for S {
  node Web runs "touch started; exit 1 # {port}" { }
}
"#;
    let file = folder.file("a.verdi", program);
    let has_run = || folder.0.path().join("started").exists();
    for command in ["check", "fmt"] {
        assert_eq!(verdic(&[command, &file]).code, 0, "{command}");
        assert!(!has_run(), "{command}");
    }
    assert_eq!(verdic(&["drive", &file, "--patience", "60"]).code, 2);
    assert!(has_run());
}

#[test]
fn a_recording_without_a_check_needs_defaults() {
    let folder = Folder::new();
    let program = r#"
system S(n: int) {
  node Mail[n] { }
}

program "p" for S {
  node Mail is http { }
}
"#;
    let refused = verdic(&["drive", &folder.file("a.verdi", program), "--record"]);
    assert_eq!(refused.code, 2);
    assert!(refused.err.contains("a value for the parameter `n`"), "{}", refused.err);

    let recorded = verdic(&["drive", &folder.file("a.verdi", program.replace("int", "int = 2")), "--record"]);
    assert_eq!(recorded.code, 0, "{}", recorded.err);
    assert!(recorded.out.contains("No request was sent"), "{}", recorded.out);
}
