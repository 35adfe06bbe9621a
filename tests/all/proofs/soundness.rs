//! Nothing false is proved: of programs with a known bug, and of generated ones.

use std::path::PathBuf;
use verdi_driver::Session;
use verdi_driver::fs::{Disk, Memory};
use verdi_hir::hir::{Check, ClaimKind, NetworkId, PropertyRef};
use verdi_prove::{
    Arguments, Claimed, ExternalSolvers, Outcome, Subject, Tested, Timing, Work, prove, self_test,
};
use verdi_tests::{assert_reached, on_all_cores, provable, seeds, shown, systems};

/// Tries proofs for the system of a check. Returns how many it has tested, or which one is wrong.
struct Guard(fn(Subject<'_>, &Check, NetworkId) -> Result<usize, String>);

/// A proof is stopped when it has asked so often whether to stop. A few generated systems would take as long as all others together.
const POLLS_MAX: u64 = 4_000;

/// The work of each part of a proof. The systems are so small that a proof needs less.
const WORK_MAX: u64 = 1_000_000;

impl Guard {
    fn on_session(&self, session: &Session, polls_max: u64) -> Result<usize, String> {
        let mut sum = 0;
        for check in session.checks() {
            let system = session.program.system_of(&check.subject);
            let (Some(system), Some(network)) = (system, check.network) else { continue };
            let Some(Timing { time, .. }) = Timing::of(&session.program, check, network) else { continue };
            let polls = std::cell::Cell::new(0);
            let stop = || polls.replace(polls.get() + 1) > polls_max;
            let subject = Subject {
                program: &session.program,
                system: &session.program.systems[system],
                network: &session.program.networks[network],
                arguments: &Arguments::default(),
                time,
                work: &Work::new(&stop).with_parts_of_at_most(Some(WORK_MAX)),
                external: &ExternalSolvers::default(),
            };
            sum += self.0(subject, check, network).map_err(|what| format!("\"{}\": {what}", check.title))?;
        }
        Ok(sum)
    }

    fn on_files(&self, paths: &[PathBuf], least: usize) {
        let compared = on_all_cores(paths, |path| {
            let session = Session::load(&Disk, std::slice::from_ref(path));
            assert!(!session.has_errors(), "{}: {:?}", shown(path), session.diagnostics);
            self.on_session(&session, u64::MAX).unwrap_or_else(|what| panic!("{}: {what}", shown(path)))
        });
        assert_enough(&compared, least);
    }

    /// Returns the number of proofs of each program.
    fn on_generated(&self, write: fn(u64) -> String, seeds: impl IntoIterator<Item = u64>) -> Vec<usize> {
        on_all_cores(&Vec::from_iter(seeds), |seed| {
            let text = write(*seed);
            let session =
                Session::load(&Memory::new().with("program.verdi", text.as_str()), &["program.verdi".into()]);
            assert!(!session.has_errors(), "seed {seed}: {:?}\n{text}", session.diagnostics);
            self.on_session(&session, POLLS_MAX).unwrap_or_else(|what| panic!("seed {seed}: {what}\n{text}"))
        })
    }
}

/// `compared` has the number of proofs of each program.
fn assert_enough(compared: &[usize], least: usize) {
    assert_reached("tested proofs", compared.iter().sum(), least);
}

/// Some files of `tests/proofs/protocols`.
fn named(names: &[&str]) -> Vec<PathBuf> {
    names
        .iter()
        .map(|name| verdi_tests::root().join(format!("tests/proofs/protocols/{name}.verdi")))
        .collect()
}

/// Tries to prove the invariants that a check violates, with nothing but the others of their system.
fn prove_violated(subject: Subject<'_>, check: &Check, _: NetworkId) -> Result<usize, String> {
    let is_violated = |name: &str| {
        check.claims.iter().any(|claim| match claim.kind {
            ClaimKind::Violates(PropertyRef::Property(at)) => {
                subject.system.members.properties[at as usize].name == name
            }
            _ => false,
        })
    };
    let tried = prove(subject, &is_violated, None, None).map_err(|it| it.what)?.properties;
    match tried.iter().find(|it| matches!(it.outcome, Outcome::Proved)) {
        Some(wrong) => Err(format!("`{}` is violated, and proved", wrong.name)),
        // A proof that only runs out of work has no obstacle, and does not count.
        None => Ok(tried.iter().filter(|it| matches!(it.outcome, Outcome::Open(Some(_)))).count()),
    }
}

/// Proves the invariants of a system without others, and looks for a violation of these in large instances. Unlike `verdic prove`, it
/// does not withdraw a wrong proof.
fn prove_and_run(subject: Subject<'_>, check: &Check, network: NetworkId) -> Result<usize, String> {
    let tried = prove(subject, &|_| true, None, None).map(|it| it.properties).unwrap_or_default();
    let proved = tried.iter().filter(|it| matches!(it.outcome, Outcome::Proved));
    let invariants: Vec<&str> = proved.map(|it| it.name.as_str()).collect();
    let Subject { program, arguments, time, .. } = subject;
    let claimed = Claimed {
        program,
        check,
        network,
        arguments,
        time,
        invariants: &invariants,
        limits: &Default::default(),
    };
    match (!invariants.is_empty()).then(|| self_test(claimed, &|| false)) {
        Some(Tested::Refuted(it)) => {
            Err(format!("`{}` is proved, and violated", it.machine.program().properties[it.property].name))
        }
        _ => Ok(invariants.len()),
    }
}

fn any_system(seed: u64) -> String {
    systems::write(seed).text
}

#[test]
fn false_invariants_are_not_proved() {
    let kinds = [
        "assumptions",
        "computed",
        "consequences",
        "corner_cases",
        "counts",
        "lists",
        "many_nodes",
        "not_reached",
        "totals",
    ];
    let files = kinds.map(|kind| format!("{kind}_bug"));
    Guard(prove_violated).on_files(&named(&files.each_ref().map(String::as_str)), 160);
}

#[test]
fn what_is_proved_of_generated_systems_holds() {
    let guard = Guard(prove_and_run);
    let mut compared = guard.on_generated(provable::write, seeds(100));
    // Few of these have a proof.
    compared.extend(guard.on_generated(any_system, seeds(20)));
    assert_enough(&compared, 2);
}

#[test]
fn what_is_proved_of_collections_holds_for_many_nodes() {
    let compared = Guard(prove_and_run).on_generated(provable::write_collections, seeds(120));
    assert_enough(&compared, compared.len().div_ceil(2));
}

#[test]
#[ignore = "soak"]
fn much_more_that_is_proved_holds_for_many_nodes() {
    let guard = Guard(prove_and_run);
    assert_enough(&guard.on_generated(provable::write_collections, seeds(2_400)), 100);
    assert_enough(&guard.on_generated(provable::write, seeds(800)), 25);
    assert_enough(&guard.on_generated(any_system, seeds(800)), 1);
}
