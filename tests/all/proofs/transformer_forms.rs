//! Transformers are proved as people write them, and each rule that allows this has false ones.

use super::transformers::{prove_own, refines};
use verdi_driver::prove::ProofReport;
use verdi_tests::{root, shard_by};

/// The name of a transformer, and what is written in it instead of something else.
type Change = (&'static str, &'static [(&'static str, &'static str)]);

const DRAINS_ALL: (&str, &str) = (
    "on input Continue { paused := false }",
    "on input Continue {
       paused := false
       for (src, body) in inbox { emit(inner.message(body, src)) }
       inbox := []
     }",
);

fn prove_changed((name, changes): Change) -> ProofReport {
    let path = match name {
        "batched" => "examples/batching.verdi".to_owned(),
        _ => format!("tests/proofs/transformers/{name}.verdi"),
    };
    let whole = std::fs::read_to_string(root().join(path)).unwrap();
    let declared = &whole[whole.find("\ntransformer ").unwrap()..];
    let mut text = declared[..declared.find("\n}\n").unwrap() + 3].replacen(name, "own", 1);

    for (right, wrong) in changes {
        assert!(text.contains(right), "{name} has no `{right}`");
        text = text.replacen(right, wrong, 1);
    }
    prove_own(&format!("{NETWORKS}{text}"))
}

/// In the first, a timer may fire at a node that is down. In the second, a thread may resume there.
const NETWORKS: &str = "
network careless extends timed {
  var down: Set<Node> = set[]
  rule crash(n in nodes) when n not in down { down.insert(n); crash n }
  rule reboot(n in down) { down.remove(n); reboot n }
  restrict deliver(p) when p.dst not in down
  restrict input(n, i) when n not in down
}
network restless extends careless {
  restrict timeout(n, t) when n not in down
  restrict resume(n) when n in down || n not in down
}";

#[test]
fn ordinary_transformers_are_proved() {
    let right: [Change; 9] = [
        ("filtered", &[]),
        ("lamport", &[]),
        ("lamport", &[("let time = clock + 1\n      clock := time", "let time = clock\nclock += 1")]),
        ("receipted", &[]),
        ("pausable", &[]),
        ("pausable", &[DRAINS_ALL]),
        ("incarnated", &[]),
        ("credited", &[]),
        ("batched", &[]),
    ];
    for change in shard_by(right, |change: &Change| format!("{change:?}")) {
        let report = prove_changed(change);
        assert!(report.rows().all(|row| row.verdict.name() == "proved"), "{change:?}: {report:?}");
    }
}

#[track_caller]
fn assert_unproved(changes: &[Change]) {
    for change in changes {
        let report = prove_changed(*change);
        assert!(report.refused.is_none() && !refines(&report), "{change:?}: {report:?}");
    }
}

#[test]
fn a_proc_in_a_loop_is_followed() {
    assert_unproved(&[("filtered", &[("to dst }", "to dst } else { send Plain(body) to self }")])]);
}

#[test]
fn an_outer_variable_has_only_the_value_that_it_was_given() {
    const SENDS_IF_CURRENT: (&str, &str) =
        ("{ send Stamped(time, body) to dst }", "{ if time == clock { send Stamped(time, body) to dst } }");
    assert!(refines(&prove_changed(("lamport", &[SENDS_IF_CURRENT]))));

    assert_unproved(&[
        ("lamport", &[SENDS_IF_CURRENT, ("clock := time\n", "clock := min(time, 5)\n")]),
        ("lamport", &[SENDS_IF_CURRENT, ("to dst } }", "to dst }; clock += 1 }")]),
        (
            "lamport",
            &[
                SENDS_IF_CURRENT,
                ("let time = clock + 1\n      clock := time", "let time = 1"),
                ("emit(inner.input(i, c))", "clock := 1; emit(inner.input(i, c))"),
                ("emit(inner.timeout(t))", "clock := 1; emit(inner.timeout(t))"),
                ("clock := max(clock, time)", "clock := 1"),
            ],
        ),
    ]);
}

#[test]
fn a_round_runs_wherever_a_handler_may() {
    assert_unproved(&[
        ("incarnated", &[("on reboot { begin();", "on reboot {")]),
        ("incarnated", &[("from restarts to restarts", "from careless to careless")]),
        ("incarnated", &[("from restarts to restarts", "from restless to restless")]),
    ]);
}

#[test]
fn a_packet_that_moves_stays_one_packet() {
    assert_unproved(&[
        ("pausable", &[("inbox.pop_front()", "inbox.pop()")]),
        (
            "pausable",
            &[("{ inbox.push((src, body)) }", "{ inbox.push((src, body)); inbox.push((src, body)) }")],
        ),
        ("pausable", &[("{ inbox.push((src, body)) }", "{ inbox.push((self, body)) }")]),
        ("credited", &[("send Data(first) to dst", "send Data(first) to dst; send Data(first) to dst")]),
        (
            "receipted",
            &[("{ send Receipt to src }", "{ send Receipt to src } else { send Data(body) to src }")],
        ),
    ]);
}

#[test]
fn a_list_that_moves_stays_one_list() {
    assert_unproved(&[
        ("batched", &[("waiting.remove(dst)", "")]),
        (
            "batched",
            &[("{ send Batch(bodies) to dst }", "{ send Batch(bodies) to dst; send Batch(bodies) to dst }")],
        ),
        (
            "batched",
            &[("{ send Batch(bodies) to dst }", "{ if bodies.len() < 7 { send Batch(bodies) to dst } }")],
        ),
    ]);
}

#[test]
fn a_loop_promises_only_what_each_round_delivers() {
    const DELIVERS: &str = "{ collect(inner.message(body, src)) }";
    assert_unproved(&[
        ("batched", &[(DELIVERS, "{ collect(inner.message(body, src)); if src == self { break } }")]),
        ("batched", &[(DELIVERS, "{ if src != self { collect(inner.message(body, src)) } }")]),
        ("batched", &[(DELIVERS, "{ collect(inner.message(body, self)) }")]),
        ("batched", &[("in bodies { collect", "in bodies ++ bodies { collect")]),
        ("pausable", &[DRAINS_ALL, ("       inbox := []\n", "")]),
    ]);
}

#[test]
fn code_that_cannot_overtake_a_loop_is_refused_with_advice() {
    const FORWARDS: &str = "{ send Data(body) to dst }";
    let refused: [(Change, &str); 8] = [
        (
            ("receipted", &[(FORWARDS, "{ if dst in heard { send Data(body) to dst } }")]),
            "this change of a field",
        ),
        (
            ("receipted", &[(FORWARDS, "{ heard.insert(dst); send Data(body) to dst }")]),
            "this use of a field",
        ),
        (
            ("filtered", &[("emit(inner.start())", "emit(inner.start()); blocked := set[]")]),
            "this change of a field",
        ),
        (("receipted", &[("to timed", "to timed_sync")]), "a message after those of the subject"),
        (("receipted", &[(FORWARDS, "{ send Data(body) to dst; break }")]), "an early end"),
        (
            ("receipted", &[(FORWARDS, "{ for o in effects.outputs { output o } }")]),
            "a use of earlier effects",
        ),
        (
            ("lamport", &[("let time", "var time"), ("to dst }", "to dst; time += 1 }")]),
            "a change of an outer",
        ),
        (
            ("filtered", &[("to dst }", "to dst } else { let _ = inner.message(body, dst) }")]),
            "a call of the subject",
        ),
    ];
    for (change, beginning) in refused {
        let what = prove_changed(change).refused.map(|it| it.1).unwrap_or_default();
        assert!(what.starts_with(beginning) && what.lines().count() == 2, "{change:?}: {what}");
    }
}
