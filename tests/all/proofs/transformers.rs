//! The library's transformers are proved around any system, and no change that makes one wrong is.

use super::{builtin, load, prove_text, with_verdict};
use std::path::PathBuf;
use verdi_core::Expect;
use verdi_driver::prove::{ProofReport, ProofRow, ProofVerdict, ProveOptions, prove_generic};
use verdi_driver::{SilentReporter, generic};
use verdi_hir::hir::{ClaimKind, PropertyRef};
use verdi_prove::Obstacle;
use verdi_tests::{programs, root, shard, shard_by, shown};

/// What is proved of a transformer around any system.
fn prove_transformer(files: &[PathBuf], name: &str) -> ProofReport {
    prove_transformer_within(files, name, None)
}

fn prove_transformer_within(files: &[PathBuf], name: &str, work_max: Option<u64>) -> ProofReport {
    let session = generic::load(files, name).unwrap();
    assert!(!session.has_errors(), "{name}: {:?}", session.diagnostics);
    // The search for invariants would take seconds for each mistake.
    let options = ProveOptions { work_max, skips_completion: true, ..builtin() };
    let report = prove_generic(&session, name, &options, &mut SilentReporter).unwrap();
    // A wrong proof that random runs refute is withdrawn, and would look like none.
    assert!(!report.shows_bug() && report.stopped.is_none(), "{name}: {report:?}");
    report
}

/// Whether the states are proved to refine. That is enough to carry over the invariants of a subject.
pub(super) fn refines(report: &ProofReport) -> bool {
    // It comes after the invariants.
    report.properties.last().is_some_and(|row| match &row.verdict {
        ProofVerdict::Inconclusive(Some(obstacle)) => matches!(**obstacle, Obstacle::Forwarding { .. }),
        verdict => matches!(verdict, ProofVerdict::Proved),
    })
}

#[test]
fn transformers_are_proved_around_any_system() {
    // `reliable` differs from `reliable_durable` in little more than its networks.
    for name in shard(["seq_num", "reliable_durable", "in_order", "logged"]) {
        let report = prove_transformer(&[], name);
        assert_eq!(with_verdict(&report, "proved").len(), report.properties.len(), "{name}: {report:?}");
    }
    let report = prove_transformer(&[], "ghost");
    let proved = ["received_was_sent", "in_flight_was_sent", "refines S under crash"];
    assert_eq!(with_verdict(&report, "proved"), proved, "{report:?}");
    assert_eq!(with_verdict(&report, "refused"), ["histories_are_the_trace"]);
}

#[test]
fn transformers_are_proved_around_any_machine() {
    for name in ["primary_backup", "primary_backup_durable"] {
        assert!(refines(&prove_transformer(&[], name)), "{name}");
    }
}

#[test]
fn a_machine_that_has_nodes_is_not_proved_by_itself() {
    for (input, owner) in [("who: Node", "who"), ("who: Option<Node>", "who.or(first)")] {
        for applied in ["primary_backup(Owner)", "primary_backup_durable(Owner)"] {
            let reports = prove_text(&format!(
                "
system Owner {{
  node Cell {{
    input Give(first: Node, {input})
    state is_same: bool = true
    on input Give(first, who) {{ is_same := first == {owner} }}
  }}
  invariant same: Cell.is_same
}}
check \"c\" {applied} {{ under async; holds same }}"
            ));
            assert!(with_verdict(&reports[0], "proved").is_empty(), "{applied}: {reports:?}");
        }
    }
}

#[test]
fn invariants_of_a_machine_hold_where_it_is_replicated() {
    let reports = prove_text(
        "
system Counter {
  node Cell {
    input Add(by: int)
    state total: int = 0
    state adds: int = 0
    on input Add(by) when by > 0 {
      total := total + by
      adds := adds + 1
    }
  }
  invariant grows: Cell.total >= Cell.adds
  invariant stays: Cell.total == 0
}
check \"raft\" raft(Counter) {
  under crash
  domain Add.by = [1]
  holds grows, stays
}
check \"two\" primary_backup(Counter) {
  under async
  domain Add.by = [1]
  holds grows, stays, backup_is_level
}",
    );
    for (report, proved) in reports.iter().zip([&["grows"][..], &["backup_is_level", "grows"]]) {
        assert_eq!(with_verdict(report, "proved"), proved, "{report:?}");
    }
    // What is said of the machine is not said of states that it never had.
    let given: Change = (
        "sessions",
        &[
            ("input Register", "input Restore(state: S.State) | Register"),
            ("on input Register", "on input Restore(state) { machine := state }\non input Register"),
        ],
    );
    let report = prove_changed(given);
    assert!(report.notes.is_empty() && !refines(&report), "{report:?}");
}

#[test]
fn an_invariant_about_the_history_is_not_carried_over() {
    for applied in ["primary_backup(Counter)", "seq_num(Counter)"] {
        let reports = prove_text(&format!(
            "
system Counter {{
  node A {{
    input Go
    output Done
    state k: int = 0
    on input Go {{ k := k + 1; output Done }}
  }}
  invariant answered: trace.len() == 2 * A.k
  invariant natural: A.k >= 0
}}
check \"c\" {applied} {{ under async; holds answered, natural }}"
        ));
        assert_eq!(with_verdict(&reports[0], "proved"), ["natural"], "{applied}");
    }
}

#[test]
fn a_rule_that_reads_timers_limits_a_transformer_to_systems_without_them() {
    let report = prove_changed(("ghost", &[("from crash to crash", "from async to jittery")]));
    assert!(report.notes.iter().all(|it| !it.contains("of a system under")), "{report:?}");
}

#[test]
fn what_is_inductive_needs_no_other_invariant() {
    let mark: Change = ("seq_num", &[("invariant had_is_given", "inductive invariant had_is_given")]);
    assert_eq!(with_verdict(&prove_changed(mark), "inconclusive"), ["had_is_given"]);
    let reports = prove_text(
        "
system Once {
  message Ping
  node A {
    input Go
    on input Go { send Ping to B }
  }
  node B {
    state pinged: bool = false
    on message Ping { pinged := true }
  }
  inductive invariant inductive: !B.pinged || B.pinged
  invariant plain: !B.pinged || B.pinged
}
check \"numbered\" seq_num(Once) { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "refused"), ["inductive"], "{reports:?}");
    assert!(with_verdict(&reports[0], "proved").contains(&"plain"), "{reports:?}");
}

#[test]
#[ignore = "long"]
fn what_a_bug_of_a_transformer_violates_is_not_proved() {
    let files = programs("tests/suite/transformers/bugs");
    assert!(!files.is_empty());
    for file in shard(files) {
        let session = load(&file);
        let mut transformers = session.program.transformers.values();
        let transformer = transformers.find(|it| session.roots.contains(&it.span.file)).unwrap();
        let report =
            prove_transformer_within(std::slice::from_ref(&file), &transformer.name, Some(3_000_000));
        let proved = with_verdict(&report, "proved");
        for claim in session.checks().flat_map(|check| &check.claims) {
            let is_proved = match claim.kind {
                // The proof is about `crash`, where a swallowed message is a lost one. The claim is not.
                ClaimKind::Refines(..) if transformer.name == "swallows_effects" => false,
                ClaimKind::Refines(_, _, Expect::Violates, _) => refines(&report),
                // The transformer's properties come first, then those of the subject.
                ClaimKind::Violates(PropertyRef::Property(position)) => {
                    let own = transformer.members.properties.get(position as usize);
                    own.is_some_and(|property| proved.contains(&property.name.as_str()))
                }
                _ => false,
            };
            assert!(!is_proved, "{}: {report:?}", shown(&file));
        }
    }
}

/// A transformer of the library, and what is written in it instead of something else.
type Change = (&'static str, &'static [(&'static str, &'static str)]);

/// Takes from `ghost` the losses and copies that would excuse some mistakes.
const UNDER_ASYNC: (&str, &str) = ("from crash to crash", "from async to async");

/// Changes that make a transformer wrong.
const MISTAKES: [Change; 36] = [
    (
        "ghost",
        &[
            (
                "node for S.Node",
                "fn sends_of(e: S.Effects): List<(S.Message, Node)> {\nvar all: List<(S.Message, Node)> = []\nfor x in e.sends { all.push(x)\nall.push(x) }\nall }\nnode for S.Node",
            ),
            ("in effects.sends", "in sends_of(effects)"),
            UNDER_ASYNC,
        ],
    ),
    ("seq_num", &[("        emit(effects)", "if number < 5 { emit(effects) }")]),
    ("seq_num", &[("inner.message(body, src)", "inner.message(body, self)")]),
    ("seq_num", &[("        emit(effects)", "emit(effects)\nemit(inner.message(body, src))")]),
    ("seq_num", &[("on start { emit(inner.start()) }", "")]),
    ("seq_num", &[("emit(inner.input(i, c))", "emit(inner.start())")]),
    ("seq_num", &[("send Numbered(number, body) to dst", "send Numbered(number, body) to self")]),
    ("seq_num", &[("next[dst] := number + 1", "next[dst] := number")]),
    ("seq_num", &[("for o in effects.outputs { output o }", "next := map[]")]),
    (
        "seq_num",
        &[(
            "let before = had_from(had, src)",
            "let before = had_from(had, src)\nif has(before, number) { had[src] := Had(0, set[]) }",
        )],
    ),
    ("reliable", &[("unacked.remove((src, number))", "unacked := map[]")]),
    ("reliable_durable", &[("on reboot { emit(inner.reboot()) }", "")]),
    ("reliable_durable", &[("emit(inner.reboot())", "emit(inner.start())")]),
    ("reliable_durable", &[("durable state had", "state had")]),
    (
        "seq_num",
        &[
            (
                "message Numbered(number: int, body: S.Message)",
                "message Numbered(number: int, body: S.Message) | Lend(input: S.Input)",
            ),
            (
                "on input i from c { emit(inner.input(i, c)) }",
                "state lent: Option<S.Input> = None\non message Lend(i) { lent := Some(i) }\non input i from c {\nbroadcast Lend(i) to Node\nemit(inner.input(lent.or(i), c))\n}",
            ),
            ("p.body is Numbered(number, _) && number", "p.body is Numbered(number, _) ==> number"),
        ],
    ),
    (
        "seq_num",
        &[
            ("to duplicating", "to upset"),
            ("state next", "durable state next"),
            ("state had", "durable state had"),
            ("on start", "timer tick every 1s\non start"),
        ],
    ),
    (
        "ghost",
        &[("send Carried(body) to dst", "send Carried(body) to dst\nsend Carried(body) to dst"), UNDER_ASYNC],
    ),
    ("ghost", &[("received.push((src, body))", "send Carried(body) to src")]),
    (
        "ghost",
        &[
            ("emit(inner.message(body, src))", "if src != self { emit(inner.message(body, src)) }"),
            UNDER_ASYNC,
        ],
    ),
    (
        "ghost",
        &[("if p.body is Carried(body)]", "if p.body is Carried(body) && p.src != p.dst]"), UNDER_ASYNC],
    ),
    (
        "ghost",
        &[
            (
                "if p.body is Carried(body)]",
                "if p.body is Carried(body) && (p.src, body) not in p.dst.received]",
            ),
            UNDER_ASYNC,
        ],
    ),
    ("ghost", &[("from crash to crash", "from async to flaky")]),
    ("ghost", &[("from crash to crash", "from flaky to busy")]),
    ("sessions", &[("machine := after", "machine := S.init")]),
    ("sessions", &[("S.apply(machine, input, c)", "S.apply(S.init, input, c)")]),
    (
        "sessions",
        &[
            (
                "state machine: S.State = S.init",
                "state machine: S.State = S.init\nstate before: S.State = S.init",
            ),
            ("machine := after", "machine := before\nbefore := after"),
        ],
    ),
    ("primary_backup", &[("async to async", "async to crash")]),
    ("primary_backup", &[("from async", "from restarts")]),
    ("in_order", &[("if number == expected", "if number >= expected")]),
    ("in_order", &[("next[dst] := number + 1", "next[dst] := number")]),
    ("in_order", &[("to timed {", "to flaky {")]),
    // It hands over an early message while its sender is cut off.
    ("in_order", &[("from timed_sync to timed", "from split to split")]),
    ("logged", &[("    durable inner\n", "")]),
    ("logged", &[("to restarts", "to crash")]),
    ("logged", &[("on start {", "on reboot { emit(inner.reboot()) }\non start {")]),
    ("ghost", &[("send Carried(body) to dst", "send Carried(body) to dst\nsend Carried(body) to self")]),
];

/// The first crashes nodes whose timers expire, the second repeats the packets of nodes with a timer, and the
/// third cuts nodes off.
const UPSET: &str = "
network upset extends async {
  var late: bool = false
  rule upset(n in nodes, t in timers(n)) { if late { timeout t at n } else { crash n } }
}
network jittery extends async {
  rule duplicate(p in packets, _t in timers(p.src)) { packets.add(p) }
}
network split extends timed {
  var far: Set<Node> = set[]
  rule cut(n in nodes) { far.insert(n) }
  restrict deliver(p) when (p.src in far) == (p.dst in far)
}
";

/// What is proved of a changed transformer, which is called `changed`.
fn prove_changed((name, changes): Change) -> ProofReport {
    let files = verdi_tests::programs("stdlib/transformers");
    let mut texts = files.iter().map(|path| std::fs::read_to_string(path).unwrap());
    let start = format!("\ntransformer {name}(");
    let (text, start) = texts.find_map(|text| text.find(&start).map(|start| (text, start))).unwrap();
    let end = start + text[start..].find("\n}\n").unwrap() + 3;
    let mut declared = text[start..end].replacen(name, "changed", 1);
    for (right, wrong) in changes {
        assert!(declared.contains(right), "{name} has no `{right}`");
        declared = declared.replacen(right, wrong, 1);
    }
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("changed.verdi");
    std::fs::write(&path, format!("{UPSET}{declared}")).unwrap();
    prove_transformer(&[path], "changed")
}

#[test]
#[ignore = "long"]
fn no_change_that_makes_a_transformer_wrong_is_proved() {
    for change in shard_by(MISTAKES, |change: &Change| format!("{change:?}")) {
        let report = prove_changed(change);
        // The refinement is refused, or its proof fails in a step.
        let ProofRow { name, verdict } = report.properties.last().unwrap();
        let has_reason = matches!(verdict, ProofVerdict::Inconclusive(Some(_)) | ProofVerdict::Refused(..));
        assert!(name.starts_with("refines") && has_reason && !refines(&report), "{change:?}: {report:?}");
    }
}

/// What is proved of a transformer `own` around any subject.
pub(super) fn prove_own(text: &str) -> ProofReport {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("own.verdi");
    std::fs::write(&path, text).unwrap();
    prove_transformer(&[path], "own")
}

/// What is proved of a transformer of the suite, after some text of it is replaced.
fn prove_from_suite(name: &str, [right, wrong]: [&str; 2]) -> ProofReport {
    let path = root().join(format!("tests/suite/transformers/own/{name}.verdi"));
    let text = std::fs::read_to_string(path).unwrap();
    let start = text.find("\nnetwork ").or_else(|| text.find("\ntransformer ")).unwrap();
    let declared = &text[start..text.find("\ncheck ").unwrap()];

    assert!(declared.contains(right), "{name} has no `{right}`");
    prove_own(&declared.replacen(right, wrong, 1).replace(&format!("transformer {name}"), "transformer own"))
}

#[test]
fn handlers_may_lose_and_repeat_packets_as_the_network_of_the_subject_does() {
    for name in ["shed", "checksum"] {
        assert!(refines(&prove_from_suite(name, ["", ""])), "{name}");
    }
    for (name, change) in [
        ("shed", ["from flaky to flaky", "from timed to timed"]),
        ("shed", ["send Plain(body) to dst", "send Plain(body) to dst; send Plain(body) to dst"]),
        ("checksum", [" when src == sender && dst == self", ""]),
        ("checksum", ["from busy", "from flaky"]),
        ("checksum", ["send Sealed(self, dst, body) to dst", "send Sealed(dst, self, body) to dst"]),
    ] {
        assert!(!refines(&prove_from_suite(name, change)), "{name}: {change:?}");
    }
}

#[test]
#[ignore = "long"]
fn a_loop_may_deliver_the_packets_of_a_queue_in_their_order() {
    assert!(refines(&prove_from_suite("fifo", ["", ""])));
    for change in [
        ["let due = expected.get(src, 0)", "let due = number"],
        ["inner.message(first, src)", "inner.message(body, src)"],
    ] {
        assert!(!refines(&prove_from_suite("fifo", change)), "{change:?}");
    }
}

#[test]
fn a_rank_does_not_make_packets_arrive_in_order() {
    let numbered = |networks: &str| {
        prove_own(&format!(
            "transformer own(S: system) {networks} {{
  message Numbered(number: int, body: S.Message)
  node for S.Node {{
    state next: int = 0
    state seen: Set<(Node, int)> = set[]
    on start {{ emit(inner.start()) }}
    on input i from c {{ emit(inner.input(i, c)) }}
    on message Numbered(number, body) from src when (src, number) not in seen {{
      seen.insert((src, number))
      emit(inner.message(body, src))
    }}
    proc emit(effects: S.Effects) {{
      for (body, dst) in effects.sends {{ send Numbered(next, body) to dst; next += 1 }}
    }}
  }}
  invariant sent_is_given: forall p in packets: p.body is Numbered(n, _) ==> n < p.src.next
  invariant seen_is_given: forall dst in Node, (src, n) in dst.seen: n < src.next
  invariant numbers_differ: forall p in packets, q in packets:
    p.src == q.src && p.body is Numbered(n, _) && q.body is Numbered(m, _) && n == m ==> p == q
  lift {{
    state n = n.inner
    packets = [packet(src, dst, body) for (src, dst, _, body) in
      set[(p.src, p.dst, n, body) for p in packets if p.body is Numbered(n, body) && (p.src, n) not in p.dst.seen]]
  }}
}}"
        ))
    };
    assert!(refines(&numbered("from async to duplicating")));
    assert!(!refines(&numbered("from sync to duplicating")));
}

const FORWARD: &str = "
network unfair { packets: bag
  rule input(n in nodes, i in inputs(n)) { input i at n }
  rule deliver(p in packets) { packets.remove(p); deliver p }
}
transformer own(S: system) from async to unfair {
  message Carry(body: S.Message)
  node for S.Node {
    on start { emit(inner.start()) }
    on input i from c { emit(inner.input(i, c)) }
    on timeout inner t { emit(inner.timeout(t)) }
    on message Carry(body) from src { emit(inner.message(body, src)) }
    proc emit(effects: S.Effects) { for (body, dst) in effects.sends { send Carry(body) to dst } }
  }
  lift {
    state n = n.inner
    packets = [packet(p.src, p.dst, body) for p in packets if p.body is Carry(body)]
  }
}";

#[test]
fn a_transformer_is_proved_whatever_the_rule_for_inputs_is() {
    for rule in ["rule input", "rule give", "fair rule give"] {
        assert!(refines(&prove_own(&FORWARD.replace("rule input", rule))), "{rule}");
    }
}

#[test]
fn a_step_may_not_call_the_subject_again_and_drop_the_messages_of_the_first_call() {
    const TWICE: &str = "let _ = inner.input(i, c); emit(inner.input(i, c))";
    assert!(!refines(&prove_changed(("seq_num", &[("emit(inner.input(i, c))", TWICE)]))));
}

#[test]
fn a_rule_that_reads_packets_after_its_event_is_refused() {
    let echo = "let back = packet(p.dst, p.src, p.body); if back in packets { packets.add(back) }";
    for rest in [
        format!("deliver p; {echo}"),
        format!("if ({{ deliver p }}) == () {{ {echo} }}"),
        format!("match ({{ deliver p }}) {{ _ => {{ {echo} }} }}"),
    ] {
        let report = prove_own(&FORWARD.replace("deliver p }", &format!("{rest} }}")));
        assert!(report.refused.is_some_and(|it| it.1.contains("after its event")), "{rest}");
    }
}

#[test]
fn a_lift_that_reads_what_only_the_subject_has_is_refused() {
    let functions = "fn rank(n: Node): int { n.index }\nfn backlog(n: Node): int { waiting(n) }";
    for (condition, what) in [
        ("rank(p.src) >= 0", "the position of a node in a transformer"),
        ("backlog(p.src) == 0", "the waits of any system"),
    ] {
        let text = FORWARD.replace("is Carry(body)]", &format!("is Carry(body) && {condition}]"));
        let report = prove_own(&format!("{functions}{text}"));
        assert!(report.refused.is_some_and(|it| it.1.starts_with(what)), "{what}");
    }
}

#[test]
fn an_invariant_is_limited_to_systems_without_timers_also_if_there_is_no_refinement() {
    let rule =
        "var looks: int = 0\nrule look(n in nodes) when timers(n).len() > 0 { looks += 1 }\nrule input";
    let text = FORWARD
        .replace("rule input", rule)
        .replace("{ send Carry(body) to dst }", "{ send Carry(body) to dst; send Carry(body) to dst }")
        .replace("lift {", "invariant rare: looks < 60\nlift {");
    let report = prove_own(&text);
    assert_eq!(with_verdict(&report, "proved"), ["rare"]);
    assert!(report.notes.iter().any(|it| it.contains("only around a system without timers")), "{report:?}");
}

#[test]
fn a_proved_refinement_says_that_it_is_only_about_states() {
    let report = prove_own(
        "
transformer own(S: machine) from async to async {
  node Host {
    state machine: S.State = S.init
    on input i from c { for _ in 0..2 { let (next, _) = S.apply(machine, i, c); machine := next } }
  }
  lift { state _ = Host.machine }
}",
    );
    assert!(refines(&report), "{report:?}");
    assert!(report.notes[0].contains("states only: each step is any number of steps"), "{report:?}");
}
