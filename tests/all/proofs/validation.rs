//! The validation accepts the translation of all programs, finds a wrong one, and says what it has not
//! compared.

use super::sources::{all_protocols, files};
use super::{load_text, prove_text, with_verdict};
use verdi_driver::Session;
use verdi_driver::fs::{Disk, Memory};
use verdi_hir::hir::{Check, Members};
use verdi_prove::{Arguments, Branches, Claimed, Invalid, Limits, Timing, Translation, validate};
use verdi_tests::{assert_reached, on_all_cores, provable, root, seeds, shard, systems};

/// Validates a translation for a check, with all invariants of its system. `None` if the check has an error.
fn validated(
    session: &Session,
    check: &Check,
    translation: Translation<'_>,
    limits: &Limits,
) -> Option<Result<Branches, Invalid>> {
    let (program, network) = (&session.program, check.network?);
    let members = &program.systems[program.system_of(&check.subject)?].members;
    let invariants = &Vec::from_iter(members.safety_properties().map(|it| it.0.as_str()));
    let time = match translation {
        Translation::AroundAnySystem => Timing::default().time,
        Translation::System | Translation::ByHand { .. } => Timing::of(program, check, network)?.time,
    };
    let claimed =
        Claimed { program, check, network, arguments: &Arguments::default(), time, invariants, limits };
    Some(validate(claimed, translation, &|| false))
}

/// The translation that a proof of a check would try first, and the inputs that it leaves out.
fn translation_of<'s>(session: &'s Session, check: &Check) -> Option<(Translation<'s>, Limits)> {
    let id = session.program.system_of(&check.subject)?;
    let transformer = session.program.systems[id].transformed.map(|it| it.0);
    let members = |program: &'s verdi_hir::hir::Program| -> &'s Members {
        transformer.map_or_else(|| &program.systems[id].members, |it| &program.transformers[it].members)
    };
    if transformer.is_some_and(|it| !session.program.transformers[it].machine) {
        return Some((Translation::AroundAnySystem, Limits::default()));
    }
    let Some((program, proof)) = session.with_proofs().and_then(|it| Some((it, members(it).proof.as_ref()?)))
    else {
        return Some((Translation::System, Limits::default()));
    };
    let without = proof.without.iter().map(|at| members(program).inputs[*at as usize].name.clone()).collect();
    Some((Translation::ByHand { program, arguments: &[] }, Limits { without, ..Limits::default() }))
}

/// Validates the first check of some programs, each with its name and text. Returns how many were compared.
fn accept(texts: &[(String, String)]) -> usize {
    let compared = on_all_cores(texts, |(name, text)| {
        let session =
            Session::load(&Memory::new().with("program.verdi", text.as_str()), &["program.verdi".into()]);
        let check = session.checks().next().filter(|_| !session.has_errors())?;
        let (translation, limits) = translation_of(&session, check)?;
        let validated = validated(&session, check, translation, &limits)?;
        let branches = validated.unwrap_or_else(|why| panic!("{name}: {why:?}\n{text}"));
        branches.unvalidated()
    });
    compared.into_iter().flatten().count()
}

/// The formulas of `Database` take many seconds.
fn is_small((_, text): &(String, String)) -> bool {
    !text.contains("Database<")
}

#[test]
fn the_translation_of_deep_bugs_is_accepted() {
    let texts = [files(&["tests/proofs/deep"]), shard(files(&["tests/proofs/exact"]))].concat();
    // Those of `index_in_function` and `order_of_rounds` are refused.
    assert_eq!(accept(&texts), texts.len() - 2);
}

/// A random walk meets only some handlers, whereas the validation looks for a run of each branch.
#[test]
fn the_translation_of_every_construct_is_accepted() {
    let session = Session::load(&Disk, &[root().join("tests/proofs/protocols/constructs.verdi")]);
    let checks = Vec::from_iter(session.checks());
    assert!(!checks.is_empty() && !session.has_errors());
    for check in checks {
        let validated = validated(&session, check, Translation::System, &Limits::default()).unwrap();
        let branches = validated.unwrap_or_else(|why| panic!("{}: {why:?}", check.title));
        assert!(branches.unvalidated().is_some(), "nothing of \"{}\" is compared", check.title);
    }
}

#[test]
#[ignore = "long"]
fn the_translation_of_programs_is_accepted() {
    let mut texts = files(&["tests/suite/lang", "tests/suite/net", "tests/proofs/by_hand"]);
    texts.extend(all_protocols());
    texts.retain(is_small);
    let texts = shard(texts);
    assert!(2 * accept(&texts) > texts.len());
}

#[test]
#[ignore = "soak"]
fn the_translation_of_large_programs_is_accepted() {
    let texts =
        files(&["examples", "tests/proofs/inferred", "tests/suite/applications", "tests/suite/transformers"]);
    let texts = shard(texts.into_iter().filter(is_small));
    assert_reached("validated programs", accept(&texts), texts.len().div_ceil(3));
}

#[test]
fn the_translation_of_generated_systems_is_accepted() {
    let writers: [fn(u64) -> String; 4] = [
        provable::write,
        // The system of seed 0 faults at its start, so there is nothing to compare.
        |seed| provable::write_with_jumps(seed + 1),
        |seed| systems::write_small(seed).text,
        |seed| systems::write_with_waits(seed).text,
    ];
    for (at, write) in writers.into_iter().enumerate() {
        let source = |seed: u64| (format!("writer {at}, seed {seed}"), write(seed));
        let mut accepted = accept(&Vec::from_iter(seeds(8).into_iter().map(source)));

        // The few systems of a shard may have nothing to compare, unlike the first system of each writer.
        if accepted == 0 {
            accepted = accept(&[source(0)]);
        }
        assert_reached(&format!("validated systems of writer {at}"), accepted, 1);
    }
}

const LEDGER: &str = "
system Ledger(tellers: int = 2) {
  message Post(amount: int)

  fn fee(entries: List<int>): int { if entries.len() > 500 { 3 } else { 1 } }

  node Teller[tellers] {
    input Pay(amount: int)
    on input Pay(amount) { if amount == 4711 { send Post(amount) to Book } }
  }

  node Book {
    state entries: List<int> = []
    state payers: Set<Node> = set[]
    state fees: int = 0

    on message Post(amount) from payer {
      entries.push(amount)
      payers.insert(payer)
      fees += fee(entries)
    }
  }

  invariant natural: Book.fees >= 0
}

proof Ledger { invariant natural }

check \"c\" Ledger { under async; domain Pay.amount = [1] }";

/// The translation of another program stands for a wrong one. No run of the check reaches any of the
/// differences.
#[test]
fn a_translation_that_differs_in_one_branch_is_rejected() {
    let session = load_text(LEDGER);
    let against = |text: &str| {
        let other = load_text(text);
        let translation = Translation::ByHand { program: other.with_proofs().unwrap(), arguments: &[] };
        validated(&session, session.checks().next().unwrap(), translation, &Limits::default()).unwrap()
    };
    assert_eq!(against(LEDGER).unwrap().unvalidated(), Some(Vec::new()));
    for (right, wrong) in [
        ("Post(amount) to Book", "Post(amount) to self"),
        ("{ 3 }", "{ 2 }"),
        ("push(amount)", "push(fees  )"),
        ("insert(payer)", "remove(payer)"),
        ("fees: int = 0", "fees: int = 1"),
        ("fees >= 0", "fees >  0"),
    ] {
        let result = against(&LEDGER.replace(right, wrong));
        assert!(matches!(result, Err(Invalid::Excludes(_))), "{wrong}: {result:?}");
    }
}

#[test]
fn a_report_names_the_branches_that_have_not_run() {
    let text = "
system Squares {
  node Cell {
    input Grow
    state side: int = 0
    state is_odd: bool = false
    on input Grow {
      side += 1
      if side * side == 2 * 3 { is_odd := true }
    }
  }
  invariant natural: Cell.side >= 0
}
check \"c\" Squares { under async }";
    let report = prove_text(text).remove(0);
    assert_eq!(with_verdict(&report, "proved"), ["natural"]);
    let named = Vec::from_iter(report.unvalidated.iter().map(|it| &text[it.start as usize..it.end as usize]));
    assert_eq!(named, ["{ is_odd := true }"]);
    assert_eq!(prove_text(&text.replace("2 * 3", "2 * 2"))[0].unvalidated, []);
}

/// A random change rarely hits one of the few fields that matter here.
#[test]
fn a_branch_behind_many_conditions_and_a_switch_is_reached() {
    let spare = Vec::from_iter((0..40).map(|at| format!("state spare_{at}: int = 0"))).join("\n");
    let text = "
system Wide(counts: bool = false) {
  message Ack(term: int, index: int)
  node Peer[3] {
    SPARE
    state leads: bool = false
    state term: int = 0
    state known: Map<Peer, int> = map[]
    state log: List<int> = []
    state commits: int = 0

    on message Ack(t, index) from p: Peer when leads && t == term && p in known {
      if known[p] < index && log.len() == index && term in log {
        if counts { commits += 1 }
      }
    }
  }
  invariant natural: forall p in Peer: p.commits >= 0
}
check \"c\" Wide { under async }";
    let report = prove_text(&text.replace("SPARE", &spare)).remove(0);
    assert_eq!(with_verdict(&report, "proved"), ["natural"]);
    assert_eq!(report.unvalidated, []);
}

#[test]
#[ignore = "long"]
fn every_branch_in_which_a_raft_leader_commits_is_reached() {
    let session = verdi_driver::generic::load(&[], "raft").unwrap();
    let translation = Translation::ByHand { program: session.with_proofs().unwrap(), arguments: &[] };
    let limits =
        Limits { params: vec!["spare".into(), "replicas".into(), "bootstrap".into()], ..Limits::default() };
    let branches =
        validated(&session, session.checks().next().unwrap(), translation, &limits).unwrap().unwrap();
    let missed = branches.unvalidated().unwrap();

    let file = session.program.transformers.values().find(|it| it.name == "raft").unwrap().span.file;
    let text = session.files.text(file);
    for beginning in ["on message Appended(", "proc advance(", "proc apply_to("] {
        let start = text.find(beginning).unwrap();
        let code = start..start + text[start..].find("\n    }\n").unwrap();
        let inside = missed.iter().find(|it| it.file == file && code.contains(&(it.start as usize)));
        assert_eq!(inside.map(|it| &text[it.start as usize..it.end as usize]), None, "{beginning}");
    }
}

#[test]
fn a_report_says_if_nothing_was_compared() {
    let text = "
system Lonely(size: int = 3) {
  requires size == 3
  node Spare[size - 3] {}
  node Cell {
    input Grow
    state side: int = 0
    on input Grow { side += 1 }
  }
  invariant natural: Cell.side >= 0
}
check \"c\" Lonely { under async }";
    let report = prove_text(text).remove(0);
    assert_eq!(with_verdict(&report, "proved"), ["natural"]);
    assert_eq!(report.notes[0], "Nothing of Lonely was compared with the interpreter.");
}

/// The validation makes requests from any node.
#[test]
fn a_caller_of_the_wrong_kind_is_not_stored() {
    let reports = prove_text(
        "system Auction(bidders: int = 2) {
           node House {
             state leader: Option<Bidder> = None
             on call Bid from b: Bidder { leader := Some(b) }
           }
           node Bidder[bidders] {
             input Enter
             state offer: int = 0
             on input Enter when offer == 0 { offer := 7; await House.Bid }
           }
           invariant leader_can_pay: House.leader is Some(b) ==> b.offer <= 10
           invariant covered: forall b in Bidder: b.offer <= 10
         }
         check \"auction\" Auction { under async }",
    );
    assert_eq!(with_verdict(&reports[0], "proved"), ["leader_can_pay", "covered"]);
}
