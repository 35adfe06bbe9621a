//! Validates the translation that a proof rests on, on the program that is proved.
//!
//! The interpreter takes steps in arbitrary small worlds, reachable or not, and the translation has to allow
//! each of them, and the value of each invariant (`trials`). If some branches do not run, the same is done
//! with small numbers in the place of large ones (`constants`). The amount of work is fixed and all choices
//! are seeded, so the result is always the same.
//!
//! Invariants that only help need no validation: whatever their formulas say, these are proved.
//!
//! `verdi-logic/src/validation/` computes the formulas in one world. `verdi-driver/src/prove/validation.rs`
//! supplies sample subjects for transformers, and reports the result.

mod branches;
mod constants;
mod instance;
mod recorder;
mod trials;
mod worlds;

pub use branches::Branches;

use crate::arguments::set_argument;
use crate::instance::{small_check, unbounded};
use crate::self_test::Claimed;
use crate::structure::invariants;
use crate::{ExternalSolvers, Work};
use instance::SmallInstance;
use trials::{History, Trials, work_for_branches};
use verdi_hir::hir::{Check, Code, Expr, ExprKind, Members, Program, Proof, System, SystemId, Ty};
use verdi_logic::transformer::AnySubject;
use verdi_logic::validation::{Answer, Formulas, with_formulas};
use verdi_logic::{Problem, around_any_machine};

/// The numbers of nodes that are tried after the first instance. Other open parameters get random values.
const COUNTS: [usize; 6] = [3, 1, 2, 3, 2, 4];

/// The value of all open `bool` parameters in the first of these instances. By chance alone, a parameter
/// might have the same value in every instance.
const SWITCHES: [bool; 2] = [true, false];

/// No more instances are tried after so many in which nothing new has run.
const FRUITLESS_MAX: usize = 2;

/// The most work of comparing branches with one translation more than once.
const WORK_OF_REPEATS: u64 = 3_000_000;

/// What a proof has translated.
#[derive(Clone, Copy, Debug)]
pub enum Translation<'t> {
    /// The system of the check.
    System,
    /// That system with its proof by hand, or if it is a transformed one, its transformer around any machine.
    ByHand {
        /// The program with its proofs.
        program: &'t Program,
        /// The arguments that the proof is for, in that program.
        arguments: &'t [Option<Code>],
    },
    /// Its transformer around any system.
    AroundAnySystem,
}

/// Why a translation is not validated.
#[derive(Clone, Debug)]
pub enum Invalid {
    /// It excludes something that the interpreter has computed: this, in words.
    Excludes(String),
    /// The caller has stopped the validation.
    Stopped,
}

/// Compares the translation of a system and of the claimed invariants with the interpreter, until `stop` is
/// true.
///
/// # Errors
/// They differ, or the comparison was stopped.
pub fn validate(
    claimed: Claimed<'_>,
    translation: Translation<'_>,
    stop: &dyn Fn() -> bool,
) -> Result<Branches, Invalid> {
    let (mut branches, history) = (Branches::default(), &mut History::default());
    compare(claimed, translation, stop, &mut branches, history)?;
    if !branches.have_all_run()
        && let Some(program) = &constants::shrunk(claimed.program, &branches)
    {
        let with_proofs;
        let translation = match translation {
            Translation::ByHand { program, .. } => {
                with_proofs = constants::shrunk(program, &branches);
                Translation::ByHand { program: with_proofs.as_ref().unwrap_or(program), arguments: &[] }
            }
            Translation::System | Translation::AroundAnySystem => translation,
        };
        compare(Claimed { program, ..claimed }, translation, stop, &mut branches, history)?;
    }
    if stop() { Err(Invalid::Stopped) } else { Ok(branches) }
}

/// Translates as the proof has, and compares that in some instances.
fn compare(
    claimed: Claimed<'_>,
    translation: Translation<'_>,
    stop: &dyn Fn() -> bool,
    branches: &mut Branches,
    history: &mut History,
) -> Result<(), Invalid> {
    let Claimed { program, check, network, time, .. } = claimed;
    let Some(id) = program.system_of(&check.subject) else { return Ok(()) };
    let (work, external) = (&Work::new(stop), &ExternalSolvers::default());
    let mut run = |program: &Program, system, network, given: &[Option<&Code>], subject| {
        let (system, network): (&System, _) = (system, &program.networks[network]);
        let arguments = &Vec::from_iter((0..system.params.len()).map(|at| *given.get(at)?));
        let problem = Problem { program, system, network, arguments, time, work, external };
        let mut declared = invariants(&system.members);
        declared.retain(|it| claimed.invariants.contains(&it.name.as_str()));
        let (names, codes): (Vec<&str>, Vec<&Code>) =
            declared.iter().map(|it| (it.name.as_str(), it.code)).unzip();
        let claimed = Claimed { invariants: &names, ..claimed };
        let in_instances = |formulas: &Formulas<'_>| {
            let most = WORK_OF_REPEATS + work_for_branches(&formulas.translated());
            work.afresh()
                .with_at_most(most, |work| in_instances(claimed, id, formulas, work, branches, history))
        };
        // Without a translation, nothing is compared, and the report says so.
        with_formulas(problem, subject, &codes, in_instances).unwrap_or(Ok(()))
    };
    match (translation, program.systems[id].transformed) {
        (Translation::System, _) => {
            let given =
                Vec::from_iter((0..program.systems[id].params.len()).map(|at| claimed.arguments.get(at)));
            run(program, &program.systems[id], network, &given, None)
        }
        (Translation::ByHand { program, arguments }, None) => {
            let mut program = program.clone();
            remove_ghost_code(&mut program.systems[id].members);
            run(
                &program,
                &program.systems[id],
                network,
                &Vec::from_iter(arguments.iter().map(Option::as_ref)),
                None,
            )
        }
        (Translation::ByHand { program, .. }, Some((transformer, _))) => {
            let Some(mut system) = around_any_machine(&program.transformers[transformer]) else {
                return Ok(());
            };
            remove_ghost_code(&mut system.members);
            run(program, &system, network, &[], None)
        }
        (Translation::AroundAnySystem, Some((transformer, _))) => {
            let declared = &program.transformers[transformer];
            let Some(from) = declared.from else { return Ok(()) };
            let from = if declared.to == Some(from) { network } else { from };
            let Ok(any) = AnySubject::new(program, transformer, [from, network], |_, _, _, _| Vec::new())
            else {
                return Ok(());
            };
            run(&any.program, &any.program.systems[any.system], any.network, &[], Some(&any))
        }
        (Translation::AroundAnySystem, None) => Ok(()),
    }
}

/// No engine runs ghost code, and what it takes for granted holds only where the invariants do.
fn remove_ghost_code(members: &mut Members) {
    if let Some(proof) = &mut members.proof {
        let Proof { state, requires, without, annotations, .. } = std::mem::take(&mut **proof);
        let annotations = annotations.declarations();
        **proof = Proof { state, requires, without, annotations, ..Proof::default() };
    }
}

/// Gives a value to each `bool` parameter that the proof leaves open.
fn set_switches(claimed: Claimed<'_>, system: &System, check: &mut Check, value: bool) {
    for (position, param) in system.params.iter().enumerate() {
        let is_open =
            claimed.arguments.get(position).is_none() && !claimed.limits.params.contains(&param.name);
        if is_open && param.ty == Ty::Bool {
            let argument = Expr { span: system.span, ty: Ty::Bool, kind: ExprKind::Bool(value) };
            set_argument(claimed.program, &mut check.subject, position, argument);
        }
    }
}

fn in_instances(
    claimed: Claimed<'_>,
    id: SystemId,
    formulas: &Formulas<'_>,
    work: &Work<'_>,
    branches: &mut Branches,
    history: &mut History,
) -> Result<(), Invalid> {
    let (program, system, mut random) = (claimed.program, &claimed.program.systems[id], 1);
    let mut checks = vec![small_check(program, system, claimed.check, 2)];
    if !system.params.is_empty() {
        checks.extend(COUNTS.map(|count| claimed.with_other_arguments(system, Some(count), &mut random)));
        for (check, value) in checks[1..].iter_mut().zip(SWITCHES) {
            set_switches(claimed, system, check, value);
        }
        checks.push(unbounded(claimed.check));
    }
    let (translated, last, mut fruitless) = (formulas.translated(), checks.len() - 1, 0);
    for (attempt, check) in checks.into_iter().enumerate() {
        let is_complete = history.instances > 1 && branches.have_all_run();
        // The instance of the check may be large, so it is only for requirements that no other fulfils.
        let is_needless = attempt > 0 && attempt == last && history.instances > 0;
        let is_enough = is_complete || is_needless || fruitless == FRUITLESS_MAX;
        if is_enough || work.is_exhausted() {
            break;
        }
        let Some(instance) = SmallInstance::new(claimed, system, check, formulas.has_lift(), &mut random)
        else {
            continue;
        };
        let comparison = match formulas.of(instance.translated(), work) {
            Ok(comparison) => comparison,
            Err(Answer::Excluded) => {
                return Err(Invalid::Excludes(format!("the instance `{}`", instance.program().name)));
            }
            Err(Answer::Unknown | Answer::Allowed) => continue,
        };
        let before = branches.progress();
        Trials::new(&instance, &comparison, &translated, work, &mut random, history).run(branches)?;
        fruitless += usize::from(branches.progress() == before);
    }
    Ok(())
}
