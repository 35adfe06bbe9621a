//! No command loses a file of the user: neither on a full disk, nor if the user edits it meanwhile.

use crate::common::{Ended, Folder, counter, root, verdic};
use std::process::Command;

/// Runs a script of the shell in a folder. `$0` is `verdic`.
fn shell(folder: &Folder, script: &str) -> Ended {
    let mut command = Command::new("sh");
    command.args(["-c", script, env!("CARGO_BIN_EXE_verdic")]).current_dir(folder.0.path());
    command.output().expect("there is a shell").into()
}

/// A program whose proof discovers invariants.
fn lock_server() -> String {
    std::fs::read_to_string(root().join("examples/lock_server.verdi")).expect("the example exists")
}

#[test]
fn a_file_stays_whole_on_a_full_disk() {
    let folder = Folder::new();
    folder.file("proved.verdi", lock_server());
    folder.file("untidy.verdi", lock_server().replace("\n  ", "\n     "));
    let failing = folder.file("failing.verdi", counter("holds high"));
    assert_eq!(verdic(&["check", &failing, "--out", &folder.path("run.json")]).code, 1);

    for (arguments, file) in [
        ("prove proved.verdi --write", "proved.verdi"),
        ("fmt untidy.verdi", "untidy.verdi"),
        ("check failing.verdi --replay run.json --out run.json", "run.json"),
    ] {
        let before = folder.read(file);
        let ended = shell(&folder, &format!("trap '' XFSZ; ulimit -f 1; exec \"$0\" {arguments}"));

        assert_eq!(ended.code, 2, "{arguments}: {}", ended.err);
        assert!(ended.err.contains(&format!("cannot write `{file}`")), "{}", ended.err);
        assert_eq!(folder.read(file), before);
        assert_eq!(folder.0.path().read_dir().expect("the folder exists").count(), 4);
    }
}

#[test]
fn an_edit_during_a_proof_is_kept() {
    let folder = Folder::new();
    folder.file("lock.verdi", lock_server());

    // Files are read in order, so the edit comes after the first has been read, and before the proof.
    let edit = "(exec 3>later.verdi; echo '// mine' >>lock.verdi) &";
    let ended =
        shell(&folder, &format!("mkfifo later.verdi; {edit} \"$0\" prove lock.verdi later.verdi --write"));

    assert_eq!(ended.code, 2, "{}", ended.err);
    assert!(ended.err.contains("it has changed since it was read"), "{}", ended.err);
    assert!(ended.out.contains("forall p in packets"), "{}", ended.out);
    assert_eq!(folder.read("lock.verdi"), lock_server() + "// mine\n");
}

#[test]
fn a_report_for_an_open_descriptor_goes_there() {
    let folder = Folder::new();
    folder.file("holds.verdi", counter("bound input <= 2"));

    let ended = shell(&folder, "exec 3>report 4<report; \"$0\" check holds.verdi --junit /dev/fd/3; cat <&4");
    assert!(ended.out.contains("<testsuites"), "{}{}", ended.out, ended.err);
}
