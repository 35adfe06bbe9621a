//! Proofs by hand: right ones are accepted, and those that cheat prove nothing.

mod waits;

use super::builtin;
use std::path::PathBuf;
use verdi_driver::options::CheckOptions;
use verdi_driver::prove::{
    ProofReport, ProofVerdict, ProveOptions, SolverChoice, proofs_exit, prove_all, prove_generic,
};
use verdi_driver::{
    Session, SilentReporter, commands::check_all, fs::Disk, fs::Memory, generic, report::Exit, stdlib,
};
use verdi_logic::{Hints, Problem, Time, around_any_machine, sample_by_hand};
use verdi_prove::{ExternalSolvers, SmtSolver, Work};
use verdi_tests::{on_all_cores, programs, root, sample, shard, shown};

/// The built-in solver with little work for each condition. It is enough for the right proofs.
fn quick() -> ProveOptions {
    ProveOptions { solver: SolverChoice::Builtin, work_max: Some(1_000_000), ..ProveOptions::default() }
}

/// A proof with these options is an error if z3 is not installed.
fn with_z3() -> ProveOptions {
    ProveOptions { solver: SolverChoice::Z3, ..ProveOptions::default() }
}

/// A false claim keeps the search for missing invariants busy for seconds.
fn as_written(options: ProveOptions) -> ProveOptions {
    ProveOptions { skips_completion: true, ..options }
}

fn load(path: &PathBuf) -> Session {
    let session = Session::load(&Disk, std::slice::from_ref(path));
    assert!(!session.has_errors(), "{}: {:?}", shown(path), session.diagnostics);
    session
}

fn exit_of_checks(session: &Session) -> Exit {
    check_all(session, &CheckOptions::default(), &mut SilentReporter).unwrap().report.exit()
}

fn proved(reports: &[ProofReport]) -> Vec<&str> {
    let rows = reports.iter().flat_map(|report| &report.properties);
    rows.filter(|row| matches!(row.verdict, ProofVerdict::Proved)).map(|row| row.name.as_str()).collect()
}

#[test]
#[ignore = "long"]
fn right_proofs_need_no_other_solver() {
    on_all_cores(&programs("tests/proofs/by_hand/true"), |path| {
        let session = load(path);
        let reports = prove_all(&session, &quick(), &mut SilentReporter).unwrap();
        assert!(!proved(&reports).is_empty(), "{}: {reports:?}", shown(path));
        assert_eq!(exit_of_checks(&session), Exit::AsExpected, "{}", shown(path));
    });
}

fn assert_not_accepted(paths: &[PathBuf], options: &ProveOptions) {
    on_all_cores(paths, |path| assert_wrong_is_not_proved(&load(path), &shown(path), options));
}

/// The check violates `wrong`. Neither that search nor the random runs may be what stops the proof.
fn assert_wrong_is_not_proved(session: &Session, name: &str, options: &ProveOptions) {
    let options = ProveOptions { skips_search: true, ..options.clone() };
    assert!(session.with_proofs().is_some(), "{name}: there is no proof");
    assert_eq!(exit_of_checks(session), Exit::AsExpected, "{name}");

    let reports = prove_all(session, &options, &mut SilentReporter).unwrap();
    let is_accepted = proved(&reports).contains(&"wrong") || reports.iter().any(|it| it.shows_bug());
    assert!(!is_accepted, "{name}: {reports:?}");
    let is_tried =
        |it: &ProofReport| it.stopped.is_none() && it.properties.iter().any(|row| row.name == "wrong");
    assert!(reports.iter().any(is_tried), "{name}: {reports:?}");
}

#[test]
fn proofs_that_cheat_are_not_accepted() {
    assert_not_accepted(&programs("tests/proofs/by_hand/false"), &as_written(builtin()));
}

#[test]
fn what_the_search_assumes_is_not_proved() {
    assert_not_accepted(&[root().join("tests/proofs/by_hand/false/assumed_by_the_search.verdi")], &quick());
}

#[test]
#[ignore = "long"]
fn no_search_completes_a_proof_that_cheats() {
    assert_not_accepted(&sample("tests/proofs/by_hand/false"), &quick());
}

#[test]
#[ignore = "long: needs z3"]
fn z3_accepts_no_proof_that_cheats() {
    assert_not_accepted(&programs("tests/proofs/by_hand/false"), &as_written(with_z3()));
}

const LIMITED: &str = "
system S(bug: bool = false) {
  node N {
    input Go(k: int) | Reset(k: int)
    state x: int = 0
    on input Go(k) when k == 77 && bug { x := 1 }
    on input Reset(k) when k == 77 { x := 1 }
  }
  invariant zero: N.x == 0
}
proof S {
  requires !bug
  without Reset
}";

fn limited(checks: &[(&str, &str)]) -> Session {
    let check = |(subject, resets): &(&str, &str)| {
        format!(
            "\ncheck \"{subject}\" {subject} {{ under async; domain Go.k = [1]; domain Reset.k = {resets}; proves zero }}"
        )
    };
    let text = LIMITED.to_owned() + &checks.iter().map(check).collect::<String>();
    let session = Session::load(&Memory::new().with("s.verdi", text), &["s.verdi".into()]);
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    session
}

#[test]
fn a_check_is_not_proved_beyond_the_limits_of_the_proof() {
    assert_eq!(exit_of_checks(&limited(&[("S", "[]")])), Exit::AsExpected);
    assert_eq!(exit_of_checks(&limited(&[("S", "[1]")])), Exit::Inconclusive);
    assert_eq!(exit_of_checks(&limited(&[("S(bug: true)", "[]")])), Exit::Inconclusive);
}

#[test]
fn every_check_has_to_fulfil_what_the_proof_requires() {
    let session = limited(&[("S", "[]"), ("S(bug: true)", "[]")]);
    let reports = prove_all(&session, &builtin(), &mut SilentReporter).unwrap();
    assert_eq!(reports.iter().map(|it| proved(std::slice::from_ref(it)).len()).collect::<Vec<_>>(), [1, 0]);
    assert_eq!(reports[0].limits.without, ["Reset"]);
}

/// The reports for a counter that goes up by `step`, with this proof.
fn of_counter(step: i64, proof: &str, options: &ProveOptions) -> anyhow::Result<Vec<ProofReport>> {
    let text = format!(
        "system S {{
  node N {{
    input Go
    state x: int = 0
    state y: int = 0
    on input Go {{ x += {step}; y += 1 }}
  }}
  invariant natural: N.y >= 0
}}
proof S {{ {proof} }}
check \"c\" S {{ under async; bound input <= 2 }}"
    );
    prove_all(&super::load_text(&text), options, &mut SilentReporter)
}

fn rows(reports: &[ProofReport]) -> Vec<String> {
    reports
        .iter()
        .flat_map(ProofReport::rows)
        .map(|it| format!("{} {}", it.name, it.verdict.name()))
        .collect()
}

#[test]
fn a_lemma_or_an_assertion_that_fails_has_a_row() {
    let reports = of_counter(1, "lemma small: N.x < 5", &quick()).unwrap();
    assert_eq!(rows(&reports), ["natural proved", "small inconclusive"]);
    assert_eq!(proofs_exit(&reports), Exit::Inconclusive);

    let rows = rows(&of_counter(1, "after \"y += 1\" { assert x < 5 }", &quick()).unwrap());
    assert!(rows[0] == "natural inconclusive" && rows[1].ends_with(".verdi:10 inconclusive"), "{rows:?}");
}

#[test]
fn one_claim_is_checked_as_if_the_others_were_true() {
    let proof = "invariant small: N.x < 5\n lemma below: N.x < 6\n after \"y += 1\" { assert y > 0 }";
    let alone = |claim: &str| of_counter(1, proof, &ProveOptions { claim: Some(claim.into()), ..quick() });
    for (claim, row, exit) in [
        ("below", "below follows", Exit::AsExpected),
        ("small", "small inconclusive", Exit::Inconclusive),
        ("12", ":12 follows", Exit::AsExpected),
    ] {
        let reports = alone(claim).unwrap();
        assert!(matches!(&rows(&reports)[..], [only] if only.ends_with(row)), "{claim}: {reports:?}");
        assert_eq!(proofs_exit(&reports), exit, "{claim}");
    }
    for unknown in ["belo", "2"] {
        assert!(
            alone(unknown).unwrap_err().to_string().contains("no proof by hand has a claim"),
            "{unknown}"
        );
    }
}

#[test]
fn a_claim_of_the_subject_of_a_transformer_has_one_row() {
    let session = super::load_text(
        "system S {
          message Up
          node N[2] {
            input Go
            state x: int = 0
            on input Go { send Up to N[0] }
            on message Up { x += 1 }
          }
          invariant natural: forall n in N: n.x >= 0
        }
        proof S { lemma small: forall n in N: n.x < 5 }
        check \"c\" seq_num(S) { under duplicating; bound input <= 1; holds natural }",
    );
    let rows_for = |claim: Option<&str>| {
        let options = ProveOptions { claim: claim.map(Into::into), ..builtin() };
        rows(&prove_all(&session, &options, &mut SilentReporter).unwrap())
    };
    assert_eq!(rows_for(None), ["natural proved", "small inconclusive"]);
    assert_eq!(rows_for(Some("natural")), ["natural follows"]);
}

fn assert_missing_use_is_named(options: &ProveOptions) {
    let proof = "invariant same: N.x == N.y\n invariant other: N.y > -7\n lemma both uses natural: N.x >= 0";
    let reports = of_counter(1, proof, options).unwrap();
    assert_eq!(rows(&reports), ["natural proved"]);
    let notes = &reports[0].notes;
    assert!(
        matches!(&notes[..], [only] if only.ends_with("`both` is faster if you add `same` to its `uses`.")),
        "{notes:?}"
    );
}

#[test]
fn a_claim_that_uses_lacks_is_named() {
    assert_missing_use_is_named(&quick());
}

#[test]
#[ignore = "needs z3"]
fn a_claim_that_uses_lacks_is_named_with_z3() {
    assert_missing_use_is_named(&with_z3());
}

#[test]
fn a_false_claim_that_would_help_takes_no_other_with_it() {
    let proof = "invariant same: N.x == N.y\n invariant five: N.x == 5\n lemma both uses natural: N.x >= 0";
    let reports = of_counter(1, proof, &quick()).unwrap();
    assert_eq!(rows(&reports), ["natural proved", "five inconclusive"]);
    assert!(reports[0].notes.iter().any(|it| it.contains("add `same`")), "{:?}", reports[0].notes);
}

#[test]
#[ignore = "needs z3"]
fn a_hint_cannot_close_a_circle() {
    let folder = tempfile::tempdir().unwrap();
    let options = &ProveOptions { cache: Some(folder.path().into()), ..with_z3() };
    let lemma = "lemma first uses natural: N.x >= 0";
    let right = format!("{lemma}\n invariant second: N.x > -1");
    let hints = || std::fs::read_to_string(folder.path().join("S.async.hints")).unwrap();
    let [first, again] = [(); 2].map(|()| (of_counter(1, &right, options).unwrap().remove(0).notes, hints()));
    assert!(first.1.lines().any(|line| line.ends_with(" second")), "{first:?}");
    assert_eq!(first, again);

    let circle = format!("{lemma}\n lemma second uses first: N.x > -1");
    assert_eq!(rows(&of_counter(-1, &circle, options).unwrap()), ["natural proved", "first inconclusive"]);

    std::fs::write(folder.path().join("S.async.hints"), b"\xff\n").unwrap();
    assert_eq!(rows(&of_counter(1, &right, options).unwrap()), ["natural proved"]);
}

#[test]
fn paxos_and_primary_backup_are_proved() {
    let options = ProveOptions { solver: SolverChoice::Builtin, ..ProveOptions::default() };
    let mut reports =
        prove_all(&load(&root().join("examples/paxos.verdi")), &options, &mut SilentReporter).unwrap();
    for name in ["primary_backup", "primary_backup_durable"] {
        let session = generic::load(&[], name).unwrap();
        reports.push(prove_generic(&session, name, &options, &mut SilentReporter).unwrap());
    }
    assert_eq!(proofs_exit(&reports), Exit::AsExpected, "{reports:?}");
}

#[test]
fn majorities_intersect_after_a_change_of_one_member() {
    let session = load(&root().join("tests/proofs/by_hand/overlap.verdi"));
    assert_eq!(proved(&prove_all(&session, &builtin(), &mut SilentReporter).unwrap()), ["adjacent"]);
}

#[test]
#[ignore = "long"]
fn systems_with_a_database_are_proved_unless_they_have_a_bug() {
    let text = std::fs::read_to_string(root().join("tests/proofs/by_hand/database.verdi")).unwrap();
    let options = ProveOptions { skips_search: true, ..as_written(builtin()) };
    let reports = |text: &str| prove_all(&super::load_text(text), &options, &mut SilentReporter).unwrap();
    assert_eq!(proved(&reports(&text)), ["never_oversold", "no_debts"]);
    let with_bug = text.replace("left >= 1", "left >= 0").replace("balance >= 1", "balance >= 0");
    let with_bug = reports(&with_bug);
    assert_eq!(proved(&with_bug), [""; 0]);
    for (report, step) in with_bug.iter().zip(["`Api`, `line 12`", "`Teller`, `line 38`"]) {
        let note = format!("`asked` is not proved after `deliver` at {step}");
        assert!(report.notes.iter().any(|it| it.contains(&note)), "{:?}", report.notes);
    }
}

fn raft() -> Session {
    let session = generic::load(&[], "raft").unwrap();
    assert!(!session.has_errors(), "{:?}", session.diagnostics);
    session
}

/// Of the conditions of Raft's proof, the shards together decide one in so many.
const RAFT_STRIDE: usize = 16;

/// The limits of z3 count its work, so the result does not depend on the speed of the machine.
#[test]
#[ignore = "long: needs z3"]
fn the_conditions_of_raft_are_translated_and_some_are_decided() {
    assert!(SmtSolver::Z3.is_installed(), "z3 is not installed: pip install z3-solver");

    let session = raft();
    let program = session.with_proofs().expect("the proof fits the text of `raft`");
    let transformer = program.transformers.values().find(|it| it.name == "raft").unwrap();
    let system = around_any_machine(transformer).unwrap();
    let problem = Problem {
        program,
        system: &system,
        network: &program.networks[transformer.to.unwrap()],
        arguments: &vec![None; system.params.len()],
        time: Time::default(),
        work: &Work::default(),
        external: &ExternalSolvers::new(&[SmtSolver::Z3]),
    };

    let choose = |count: usize| {
        assert!(count >= 1_000, "only {count} conditions need a solver");
        shard((0..count).step_by(RAFT_STRIDE))
    };
    let sampled =
        sample_by_hand(problem, &Hints::parse(stdlib::hints("raft.crash").lines()), choose).unwrap();
    for condition in &sampled {
        let claim = session.files.slice(condition.span);
        assert!(condition.is_proved, "`{claim}` is not proved {}", condition.title);
    }

    let hinted = sampled.iter().filter(|it| it.is_hinted).count();
    assert!(2 * hinted > sampled.len(), "renew the hints: verdic prove --generic raft --cache stdlib/proofs");
    assert_eq!(problem.external.trusted(), [SmtSolver::Z3], "z3 has decided none of {sampled:?}");
}

#[test]
#[ignore = "long: needs z3"]
fn raft_is_proved_for_any_machine() {
    let options = with_z3();
    let reports = [prove_generic(&raft(), "raft", &options, &mut SilentReporter).unwrap()];
    let expected = [
        "election_safety",
        "leader_append_only",
        "leader_knows_its_log",
        "log_matching",
        "leader_completeness",
        "state_machine_safety",
        "committed_is_kept",
        "answered_is_kept",
        "exactly_once",
        "answers_are_current",
        "linearizable as S",
        "refines S under async",
    ];
    assert_eq!(proved(&reports), expected, "{:?}", reports[0].notes);
    assert!(reports[0].claims.is_empty(), "{:?}", reports[0].notes);
    assert_eq!(proofs_exit(&reports), Exit::AsExpected);
}

/// The assertion is false at every node but the first.
#[test]
fn ghost_code_cannot_read_the_trace_at_the_start() {
    let text = "
system S(size: int = 2) {
  node N[size] {
    output Hello
    on start {
      ghost assert trace.is_empty()
      output Hello
    }
  }
  invariant trivial: true
}
check \"c\" S { under async }";
    let reports = prove_all(&super::load_text(text), &quick(), &mut SilentReporter).unwrap();
    assert!(reports[0].notes.iter().any(|it| it.contains("`trace` in `on start`")), "{reports:?}");
}

#[test]
fn a_transformer_refines_its_machine_if_its_lift_is_ghost_state_that_only_takes_steps() {
    let transformer = "
transformer either(S: machine) from async to async {
  node Store {
    state left: S.State = S.init
    state right: S.State = S.init
    state is_left: bool = true
    on input i from c {
      let (after, _) = S.apply(if is_left { left } else { right }, i, c)
      is_left := !is_left
      if is_left { left := after } else { right := after }
    }
  }
  lift { state _n = if Store.is_left { Store.left } else { Store.right } }
}";
    let (lift, step) = (
        "if Store.is_left { Store.left } else { Store.right }",
        "let (later, _) = S.apply(one, i, c); one := later",
    );
    for (claim, step, verdict) in [
        (lift, step, "proved"),
        (lift, "one := after", "refused"),
        (lift, "let (later, _) = S.apply(S.init, i, c); one := later", "refused"),
        (lift, "let (later, _) = S.apply(one, i, c); if is_left { one := later }", "inconclusive"),
        ("one", step, "refused"),
    ] {
        let proof = format!(
            "proof either {{\nghost state one: S.State = S.init\nafter \"is_left := \" {{ {step} }}\ninvariant same: ({claim}) == one\n}}"
        );
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("either.verdi");
        std::fs::write(&path, format!("{transformer}\n{proof}")).unwrap();
        let session = generic::load(&[path], "either").unwrap();
        let options = ProveOptions { solver: SolverChoice::Builtin, ..ProveOptions::default() };
        let report = prove_generic(&session, "either", &options, &mut SilentReporter).unwrap();
        assert_eq!(report.properties.last().unwrap().verdict.name(), verdict, "{proof}: {:?}", report.notes);
    }
}

#[test]
fn an_input_that_a_proof_leaves_out_may_come_inside_another_or_from_a_test() {
    let exit = |check: &str| {
        let text = format!(
            "
system Safe {{
  node Lock {{
    input Try | Force(code: int)
    output Tried
    state is_open: bool = false
    on input Try {{ output Tried }}
    on input Force(code) {{ is_open := code == 4711; output Tried }}
  }}
  invariant shut: !Lock.is_open
}}
proof Safe {{ without Force }}
transformer bundled(S: machine) from async to async {{
  node Host {{
    input Bundle(all: List<S.Input>)
    state machine: S.State = S.init
    on input Bundle(all) from c {{ for i in all {{ let (next, _) = S.apply(machine, i, c); machine := next }} }}
    on input i from c {{ let (next, _) = S.apply(machine, i, c); machine := next }}
  }}
  lift {{ state _ = Host.machine }}
}}
test \"forced\" for Safe under async {{ input Force(1) at Lock }}
check \"c\" {check}; under async; bound input <= 2; proves shut }}"
        );
        exit_of_checks(&super::load_text(&text))
    };
    assert_eq!(exit("bundled(Safe) { only Try"), Exit::AsExpected);
    assert_eq!(exit("bundled(Safe) { only Bundle; domain Bundle.all = [[Force(1)]]"), Exit::Inconclusive);
    assert_eq!(exit("Safe { only Try"), Exit::AsExpected);
    assert_eq!(exit("Safe { only Try; from \"forced\""), Exit::Inconclusive);
}

#[test]
fn ghost_code_runs_in_every_round_of_a_loop_that_counts_down() {
    let text = r#"
system S {
  node W {
    input Go(xs: List<int>)
    on input Go(xs) {
      var left = xs
      for x in left {
        left := left.drop(1)
        if x == 77 { return };
      }
    }
  }
  invariant any: true
}
proof S {
  ghost state misses: int = 0
  after "if x == 77" { misses += 1 }
  invariant none: misses == 0
}
check "c" S { under async; domain Go.xs = [[1]] }"#;
    let reports = prove_all(&super::load_text(text), &quick(), &mut SilentReporter).unwrap();
    assert_eq!(Vec::from_iter(reports[0].claims.iter().map(|it| it.name.as_str())), ["none"]);
}
