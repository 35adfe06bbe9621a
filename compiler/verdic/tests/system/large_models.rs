//! The programs of the suite that are too large for the quick tests have their verdicts.

use crate::verdic;

fn assert_verdicts(name: &str, flags: &[&str]) {
    let file = format!("tests/suite/large/{name}.verdi");
    let ended = verdic(&[&["check", &file], flags].concat());
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}

#[test]
#[ignore = "long"]
fn raft_survives_every_fault() {
    assert_verdicts("raft", &["--reduce"]);
}

#[test]
#[ignore = "long"]
fn registers_on_quorums_have_their_verdicts() {
    assert_verdicts("quorums", &[]);
}
