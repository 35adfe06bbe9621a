//! Which edits of a waiting handler `emit --upgrade-from` warns of. A node decides by the same code.

use crate::{Folder, verdic};

const PROGRAM: &str = "system S {
  node Office {
    input File(c: int) | Approve(up_to: int)
    state approved: int = 0
    state closed: List<int> = []
    on input Approve(up_to) { approved := up_to }
    on input File(c) { CODE
  }
  node Bank {
    state paid: List<int> = []
    on call Pay(claim: int) { paid.push(claim) }
    on call Refund(claim: int) { paid.push(-claim) }
  }
  node Other {
    state paid: List<int> = []
    on call Pay(claim: int) { paid.push(claim) }
  }
}";

const CONDITION: &str = "Office, on input File, after condition";

/// What `emit` says of an upgrade. Each version is the body of the handler, and may be followed by `| procs`.
fn upgrade(old: &str, new: &str, options: &[&str]) -> String {
    let folder = Folder::new();
    let emit = |name: &str, code: &str, options: &[&str]| {
        let (body, procs) = code.split_once(" | ").unwrap_or((code, ""));
        let code = format!("{body} }}\n{procs}")
            .replace("WAIT", "await until c <= approved")
            .replace("PAY", "await Bank.Pay(c)")
            .replace("CLOSE", "closed.push(c)");
        let file = folder.file(&format!("{name}.verdi"), PROGRAM.replace("CODE", &code));
        let out = folder.path(name);
        let ended = verdic(&[&["emit", &file, "--system", "logged(S)", "--out", &out], options].concat());
        assert_eq!(ended.code, 0, "{code}\n{}{}", ended.out, ended.err);
        ended.out
    };

    emit("old", old, &[]);
    let said = emit("new", new, &[&["--upgrade-from", &folder.path("old")], options].concat());
    Vec::from_iter(said.split_whitespace()).join(" ")
}

fn assert_warns(edits: &[(&str, &str, &str)]) {
    for (old, new, reason) in edits {
        let said = upgrade(old, new, &[]);
        assert!(said.contains(reason), "`{old}` to `{new}`: {said}");
    }
}

#[test]
fn an_effect_may_not_move_across_a_wait() {
    let twice = "has moved after it, and would happen twice";
    assert_warns(&[
        ("CLOSE; WAIT", "WAIT; CLOSE", twice),
        ("var n = c; n += 1; WAIT; closed.push(n)", "var n = c; WAIT; n += 1; closed.push(n)", twice),
        ("let c = c * 100; WAIT; PAY", "WAIT; let c = c * 100; PAY", twice),
        (
            "CLOSE; spawn go(c) | proc go(c: int) { WAIT }",
            "spawn go(c) | proc go(c: int) { WAIT; CLOSE }",
            twice,
        ),
        (
            "mark(c); WAIT | proc mark(c: int) { CLOSE; closed.push(0) }",
            "mark(c); WAIT; CLOSE | proc mark(c: int) { closed.push(0) }",
            twice,
        ),
        ("sleep 1s; PAY", "spawn go(c); sleep 1s | proc go(c: int) { PAY }", "has moved before it"),
    ]);
}

#[test]
fn a_wait_may_not_move_to_another_branch_or_loop() {
    let branch = "it is in another branch or loop";
    assert_warns(&[
        ("for c in [c, 2] { PAY }", "PAY", "a loop around it is gone"),
        (
            "for c in [c, 2] { CLOSE; PAY }",
            "for c in [c, 2] { CLOSE }; for c in [c, 2] { PAY }",
            "has left its loop",
        ),
        ("if c > 9 { WAIT }; if c < 0 { CLOSE }", "if c < 0 { WAIT; CLOSE }", branch),
        ("sleep 2s; PAY", "if c > 9 { sleep 2s; CLOSE; return }; sleep 1s; PAY", branch),
        ("if c > 9 { WAIT; PAY } else { CLOSE }", "if c > 9 { PAY } else { WAIT; CLOSE }", branch),
        (
            "if c > 9 { WAIT; PAY } else { CLOSE }",
            "if c < 9 { WAIT; CLOSE } else { PAY }",
            "to another branch",
        ),
    ]);
}

#[test]
fn a_wait_keeps_its_callee_and_the_types_of_its_variables() {
    assert_warns(&[
        ("PAY; CLOSE", "await Other.Pay(c); CLOSE", "waits for something else"),
        (
            "let n = c; sleep 1s; closed.push(n)",
            "let n = [c]; sleep 1s; closed.push(n[0])",
            "its variable `n` is `List<int>`, and was `int`",
        ),
    ]);
}

#[test]
fn harmless_edits_get_no_warning() {
    let nested = "for a in [1, 2] { for b in [3, 4] { await Bank.Pay(a * b) } }";
    for (old, new) in [
        ("sleep 5s; PAY; sleep 9s; CLOSE", "sleep 6s; PAY; sleep 9s; CLOSE"),
        ("if c > 9 { WAIT; CLOSE }; PAY", "if c > 5 { WAIT; CLOSE }; PAY"),
        ("if c > 9 { WAIT }; PAY", "WAIT; PAY"),
        (nested, &format!("CLOSE; {nested}")),
    ] {
        let said = upgrade(old, new, &[]);
        assert!(!said.contains("will not start"), "`{old}` to `{new}`: {said}");
    }
}

#[test]
fn only_a_marked_name_accepts_what_has_moved() {
    let extracted = format!("{CONDITION}=Office, on input File, in go, after condition");
    let said =
        upgrade("CLOSE; WAIT", "await go(c) | proc go(c: int) { WAIT; CLOSE }", &["--rename", &extracted]);
    assert!(said.contains("would happen twice"), "{said}");

    let said = upgrade("CLOSE; WAIT", "WAIT; CLOSE", &["--rename", &format!("{CONDITION}={CONDITION}!")]);
    assert!(!said.contains("will not start"), "{said}");
}
