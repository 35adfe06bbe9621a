//! `verdic prove` tries every claim that it can, and its exit code hides no false one.

use super::{builtin, load_text, with_verdict};
use verdi_driver::fs::Memory;
use verdi_driver::prove::{proofs_exit, prove_all};
use verdi_driver::report::Exit;
use verdi_driver::{Session, SilentReporter};

/// The verdict on the first claim whose name begins in some way, and the exit code.
fn outcome(text: &str, claim: &str) -> (&'static str, Exit) {
    let reports = prove_all(&load_text(text), &builtin(), &mut SilentReporter).unwrap();
    let mut rows = reports.iter().flat_map(|report| &report.properties);
    let row = rows.find(|row| row.name.starts_with(claim));
    (row.map_or("missing", |row| row.verdict.name()), proofs_exit(&reports))
}

fn assert_not_proved(text: &str, claim: &str) {
    let (verdict, exit) = outcome(text, claim);
    assert!(["violated", "inconclusive"].contains(&verdict), "{claim} is {verdict}");
    assert_ne!(exit, Exit::AsExpected);
}

/// `few` fails later than a short search looks.
const LATE: &str = "system Late(workers: int = 1) {
  node Worker[workers] {}
  node Boss {
    input Tick
    state ticks: int = 0
    on input Tick { ticks += 1 }
  }
  invariant few: Boss.ticks < 60
  invariant natural: Boss.ticks >= 0
  invariant idle: Boss.ticks == 0
}
";

#[test]
fn an_invariant_beside_an_expected_violation_is_tried() {
    let checks = r#"check "a" Late { under async; bound input <= 1; holds natural }
        check "b" Late { under async; bound input <= 60; holds few; violates idle }"#;
    assert_not_proved(&format!("{LATE}{checks}"), "few");
}

#[test]
fn a_proof_does_not_cover_a_check_without_nodes() {
    let system = LATE.replace("ticks += 1", "if Worker.is_empty() { ticks += 1 }");
    let check = r#"check "a" Late(0) { under async; bound input <= 60; holds few }"#;
    assert_not_proved(&format!("{system}{check}"), "few");
}

#[test]
fn a_proof_does_not_cover_a_check_with_an_input_that_it_leaves_out() {
    let rest = r#"proof Late { without Tick }
        check "a" Late { under async; bound input <= 60; holds few }"#;
    assert_not_proved(&format!("{LATE}{rest}"), "few");
}

const ONCE: &str = "system Once {
  message Add
  node Sender {
    input Go
    state sent: int = 0
    on input Go { sent += 1; send Add to Receiver }
  }
  node Receiver {
    state total: int = 0
    on message Add { total += 1 }
  }
  invariant at_most_once: Receiver.total <= Sender.sent
}
";

const FORWARD: &str = "transformer forward(S: system) from async to async {
  message Plain(body: S.Message) | Noise
  node for S.Node {
    on start { emit(inner.start()) }
    on input i from c { emit(inner.input(i, c)) }
    on timeout inner t { emit(inner.timeout(t)) }
    on message Plain(body) from src { emit(inner.message(body, src)) }
    on message Noise {}
    proc emit(effects: S.Effects) {
      for (body, dst) in effects.sends { send Plain(body) to dst }
      for o in effects.outputs { output o }
    }
  }
  lift {
    state n = n.inner
    packets = [packet(p.src, p.dst, body) for p in packets if p.body is Plain(body)]
  }
}
";

#[test]
#[ignore = "long"]
fn a_claim_without_a_proof_is_violated_if_a_short_search_refutes_it() {
    let twice =
        FORWARD.replace("send Plain(body) to dst", "send Plain(body) to dst; send Plain(body) to dst");
    let check = r#"check "a" forward(Once) { under async; bound input <= 1; refines Once under async }"#;
    assert_eq!(outcome(&format!("{ONCE}{twice}{check}"), "refines").0, "violated");
}

#[test]
fn a_rule_whose_operand_reads_packets_carries_no_proof() {
    let noisy = FORWARD.replace("async", "sparing").replace("on start {", "on start { send Noise to self;");
    let rest = r#"network sparing extends async {
          rule crash(n in nodes) { crash (if packets.is_empty() { nodes[0] } else { n }) }
        }
        system Spared {
          node First {}
          node Second {
            input Tick
            durable state ticks: int = 0
            state is_ready: bool = false
            on input Tick { ticks += 1; is_ready := true }
          }
          invariant silent: packets.is_empty()
          invariant remembers: Second.ticks < 60 || Second.is_ready
        }
        check "a" forward(Spared) { under sparing; bound input <= 60 }"#;
    let (verdict, exit) = outcome(&format!("{noisy}{rest}"), "remembers");
    assert!(verdict != "proved" && exit != Exit::AsExpected, "{verdict}");
}

#[test]
fn a_transformer_carries_the_proof_of_a_system_with_a_timer() {
    let system = ONCE.replace("on input Go", "on timeout tick").replace("input Go", "timer tick every 1s");
    let check = r#"check "a" reliable(Once) { under busy; bound timeout <= 2; holds at_most_once }"#;
    assert_eq!(outcome(&format!("{system}{check}"), "at_most_once"), ("proved", Exit::AsExpected));
}

#[test]
fn ghost_carries_a_proof_under_the_network_of_its_check() {
    let check = r#"check "a" ghost(Once) { under async; bound input <= 2; holds at_most_once }"#;
    assert_eq!(outcome(&format!("{ONCE}{check}"), "at_most_once"), ("proved", Exit::AsExpected));
}

#[test]
fn invariants_are_searched_for_in_an_imported_system() {
    let main = r#"use "once.verdi".{Once}
        check "a" Once { under async; bound input <= 2 }"#;
    let files = Memory::new().with("once.verdi", ONCE).with("main.verdi", main);
    let session = Session::load(&files, &["main.verdi".into()]);
    let reports = prove_all(&session, &builtin(), &mut SilentReporter).unwrap();
    assert_eq!(with_verdict(&reports[0], "proved"), ["at_most_once"]);
}
