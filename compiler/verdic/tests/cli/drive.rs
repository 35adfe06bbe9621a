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
