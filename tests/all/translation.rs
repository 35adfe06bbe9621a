//! The formulas of proofs agree with the engine, on the programs of the repository and on generated ones.

use std::ops::Range;
use std::path::PathBuf;
use verdi_driver::Session;
use verdi_driver::fs::{Disk, Memory};
use verdi_hir::hir::{Check, ClaimKind, NetworkId, PropertyRef, Subject as Applied};
use verdi_prove::agreement::{
    Compared, compare, compare_verdicts, compare_with_any_number, with_part_of_work,
};
use verdi_prove::{
    Arguments, Claimed, ExternalSolvers, Outcome, Refusal, Subject, Tested, Work, prove, self_test,
};
use verdi_tests::{on_all_cores, programs, provable, shown, systems};

/// Compares the system of a check with its translation: in an instance with so many nodes of each kind, and in so many worlds.
type Compare = fn(Subject<'_>, &Check, NetworkId, u32, usize) -> Result<Result<Compared, String>, Refusal>;

/// A few generated systems would take as long as all others together.
const PART_OF_WORK: f64 = 0.01;

/// A way to compare, with the numbers of nodes and of worlds.
struct Guard(Compare, &'static [u32], usize);

impl Guard {
    /// Compares the systems of all checks. Returns how many steps or proofs were compared, or what differs.
    fn on_session(&self, session: &Session, part_of_work: f64) -> Result<usize, String> {
        let Self(compare, counts, worlds) = self;
        let mut sum = 0;
        for check in session.checks() {
            if matches!(&check.subject, Applied::System(_, types, _) if !types.is_empty()) {
                continue;
            }
            let system = session.program.system_of(&check.subject);
            let (Some(system), Some(network)) = (system, check.network) else { continue };
            let subject = Subject {
                program: &session.program,
                system: &session.program.systems[system],
                network: &session.program.networks[network],
                arguments: &Arguments::default(),
                work: &Work::default(),
                certifies: false,
                external: &ExternalSolvers::default(),
            };
            for count in *counts {
                // What cannot be translated is refused.
                let Ok(compared) = with_part_of_work(subject, part_of_work, |subject| {
                    compare(subject, check, network, *count, *worlds)
                }) else {
                    continue;
                };
                let compared =
                    compared.map_err(|what| format!("\"{}\" with {count} nodes: {what}", check.title))?;
                sum += compared.steps + compared.proofs;
            }
        }
        Ok(sum)
    }

    fn on_files(&self, paths: &[PathBuf], least: usize) {
        let compared = on_all_cores(paths, |path| {
            let session = Session::load(&Disk, std::slice::from_ref(path));
            if session.has_errors() {
                return 0;
            }
            self.on_session(&session, 1.0).unwrap_or_else(|what| panic!("{}: {what}", shown(path)))
        });
        assert_enough(&compared, least);
    }

    fn on_programs(&self, least: usize) {
        let folders = ["examples", "tests/proofs", "tests/suite"];
        self.on_files(&folders.into_iter().flat_map(programs).collect::<Vec<_>>(), least);
    }

    fn on_generated(&self, write: fn(u64) -> String, seeds: Range<u64>, least: usize) {
        let compared = on_all_cores(&seeds.collect::<Vec<_>>(), |seed| {
            let text = write(*seed);
            let session =
                Session::load(&Memory::new().with("program.verdi", text.as_str()), &["program.verdi".into()]);
            assert!(!session.has_errors(), "seed {seed}: {:?}\n{text}", session.diagnostics);
            self.on_session(&session, PART_OF_WORK)
                .unwrap_or_else(|what| panic!("seed {seed}: {what}\n{text}"))
        });
        assert_enough(&compared, least);
    }
}

/// `compared` has the number of steps or proofs of each program.
fn assert_enough(compared: &[usize], least: usize) {
    let (all, programs) = (compared.iter().sum::<usize>(), compared.iter().filter(|it| **it > 0).count());
    eprintln!("{all} steps or proofs of {programs} programs were compared");
    assert!(all >= least, "only {all} steps or proofs were compared");
}

/// Some files of `tests/proofs`.
fn named(names: &[&str]) -> Vec<PathBuf> {
    names.iter().map(|name| verdi_tests::root().join(format!("tests/proofs/{name}.verdi"))).collect()
}

/// Tries to prove the invariants that a check violates, with nothing but the others of their system.
fn prove_violated(
    subject: Subject<'_>,
    check: &Check,
    _: NetworkId,
    _: u32,
    _: usize,
) -> Result<Result<Compared, String>, Refusal> {
    let is_violated = |name: &str| {
        check.claims.iter().any(|claim| match claim.kind {
            ClaimKind::Violates(PropertyRef::Property(at)) => {
                subject.system.members.properties[at as usize].name == name
            }
            _ => false,
        })
    };
    let tried = prove(subject, &is_violated, None, None)?.properties;
    Ok(match tried.iter().find(|it| matches!(it.outcome, Outcome::Proved)) {
        Some(wrong) => Err(format!("`{}` is violated, and proved", wrong.name)),
        None => Ok(Compared { proofs: tried.len(), ..Compared::default() }),
    })
}

/// Proves the invariants of a system without others, and looks for a violation of these in large instances. Unlike `verdic prove`, it
/// does not withdraw a wrong proof.
fn prove_and_run(
    subject: Subject<'_>,
    check: &Check,
    network: NetworkId,
    _: u32,
    _: usize,
) -> Result<Result<Compared, String>, Refusal> {
    let tried = prove(subject, &|_| true, None, None)?.properties;
    let proved = tried.iter().filter(|it| matches!(it.outcome, Outcome::Proved));
    let invariants: Vec<&str> = proved.map(|it| it.name.as_str()).collect();
    let Subject { program, arguments, .. } = subject;
    let claimed =
        Claimed { program, check, network, arguments, invariants: &invariants, limits: &Default::default() };
    Ok(match (!invariants.is_empty()).then(|| self_test(claimed, &|| false)) {
        Some(Tested::Refuted(it)) => {
            Err(format!("`{}` is proved, and violated", it.machine.program().properties[it.property].name))
        }
        _ => Ok(Compared { proofs: invariants.len(), ..Compared::default() }),
    })
}

fn any_system(seed: u64) -> String {
    systems::write(seed).text
}

#[test]
fn translated_steps_are_those_of_the_engine() {
    Guard(compare, &[2], 40).on_programs(2_000);
}

#[test]
fn proofs_for_any_number_of_nodes_allow_the_steps_of_the_engine() {
    Guard(compare_with_any_number, &[3], 10).on_programs(1_000);
}

#[test]
fn proofs_allow_steps_that_depend_on_what_they_do_not_consider() {
    Guard(compare_with_any_number, &[2, 4], 40).on_files(&named(&["unconsidered"]), 500);
    Guard(compare_verdicts, &[4], 40).on_files(&named(&["unconsidered"]), 1);
}

#[test]
fn every_construct_is_translated_as_the_engine_runs_it() {
    Guard(compare, &[2], 40).on_files(&named(&["constructs", "computed_bug"]), 500);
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
    Guard(prove_violated, &[0], 0).on_files(&named(&files.each_ref().map(String::as_str)), 50);
}

#[test]
fn small_instances_of_generated_systems_agree() {
    Guard(compare, &[2], 10).on_generated(provable::write, 0..100, 1_000);
}

#[test]
fn proofs_allow_the_steps_of_generated_systems() {
    Guard(compare_with_any_number, &[4], 10).on_generated(provable::write, 0..200, 1_000);
}

#[test]
fn what_is_proved_of_generated_systems_holds() {
    Guard(compare_verdicts, &[4], 20).on_generated(provable::write, 0..100, 100);
}

#[test]
fn what_is_proved_of_collections_holds_for_many_nodes() {
    Guard(prove_and_run, &[0], 0).on_generated(provable::write_collections, 0..120, 100);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn much_more_that_is_proved_holds_for_many_nodes() {
    Guard(prove_and_run, &[0], 0).on_generated(provable::write_collections, 120..5_000, 2_000);
    Guard(prove_and_run, &[0], 0).on_generated(provable::write, 0..1_000, 500);
}

#[test]
fn systems_that_use_the_whole_language_agree_or_are_refused() {
    for compare in [compare, compare_with_any_number, compare_verdicts] {
        Guard(compare, &[1], 10).on_generated(any_system, 0..100, 3);
    }
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn many_more_translated_steps_are_those_of_the_engine() {
    Guard(compare, &[1, 2, 3], 2000).on_programs(1_000_000);
}

#[test]
#[ignore = "takes minutes: tests/long runs it"]
fn many_more_generated_systems_agree() {
    Guard(compare_with_any_number, &[4], 10).on_generated(provable::write, 200..2_000, 10_000);
    Guard(compare_verdicts, &[4], 20).on_generated(provable::write, 100..1_000, 500);
    Guard(compare, &[2], 10).on_generated(provable::write, 100..1_000, 10_000);
    for compare in [compare, compare_with_any_number, compare_verdicts] {
        Guard(compare, &[1], 10).on_generated(any_system, 100..1_000, 20);
    }
}
