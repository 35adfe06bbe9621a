//! `--generic`: the most general system has effects at its start, and proofs do not pass what it refutes.

use crate::{Ended, Folder, verdic};

/// Runs a command on a transformer with some code for its start, and for each output.
fn run(command: &str, start: &str, output: &str) -> Ended {
    let text = format!(
        "transformer gated(S: system, first: int = 1) from timed to timed {{
           message Plain(body: S.Message)
           requires first <= 1
           node for S.Node {{
             state is_open: bool = false
             on start {{ {start} }}
             on input i from c {{ emit(inner.input(i, c)) }}
             on timeout inner t {{ emit(inner.timeout(t)) }}
             on message Plain(body) from src {{ emit(inner.message(body, src)) }}
             proc emit(effects: S.Effects) {{
               for (body, dst) in effects.sends {{ if is_open {{ send Plain(body) to dst }} }}
               for o in effects.outputs {{ {output} }}
             }}
           }}
           invariant open: forall n in Node: n.is_open
           lift {{
             state n = n.inner
             packets = [packet(p.src, p.dst, body) for p in packets if p.body is Plain(body)]
           }}
         }}"
    );
    let folder = Folder::new();
    let solver: &[&str] = if command == "prove" { &["--solver", "builtin"] } else { &["--depth", "3"] };
    verdic(
        &[&[command, &folder.file("a.verdi", text), "--generic", "gated", "--width", "200"], solver].concat(),
    )
}

const RIGHT: &str = "is_open := true; emit(inner.start())";

#[track_caller]
fn assert_ends(ended: &Ended, code: i32, phrase: &str) {
    assert!(ended.code == code && ended.out.contains(phrase), "{}: {}{}", ended.code, ended.out, ended.err);
}

#[test]
fn packets_that_are_lost_at_the_start_are_noticed() {
    assert_ends(&run("check", RIGHT, "output o"), 0, "2 checks as expected");
    assert_ends(&run("check", "emit(inner.start()); is_open := true", "output o"), 1, "the initial world");
}

#[test]
fn a_refinement_is_not_proved_if_outputs_are_lost() {
    assert_ends(&run("prove", RIGHT, "output o"), 0, "proved");
    assert_ends(&run("prove", RIGHT, "if !is_open { output o }"), 1, "violated");
}

#[test]
fn the_subject_and_its_effects_are_refused_in_any_loop_of_unknown_order() {
    let stages = "[s for s in [2, 1] if s >= first]";
    for start in [
        format!(
            "let e = inner.start(); for s in {stages}.sorted() {{ if s == 1 {{ emit(e) }} else {{ is_open := true }} }}"
        ),
        "is_open := true; for s in set[1] { emit(inner.start()) }".to_owned(),
    ] {
        assert_ends(&run("prove", &start, "output o"), 3, "in a loop");
    }
}
