//! Replays a trace on the check that it is from, and decides the check's properties on that run.

mod file;
mod numbers;
mod places;
mod processes;
pub(crate) mod verdicts;

pub(crate) use file::add_overrides;
pub use file::{TraceFile, test_trace_file, trace_file};

use super::prepare::{Prepared, lowering_options, prepare};
use super::refinement;
use super::verdict::bound_text;
use super::why::add_reasons;
use crate::Error;
use crate::notes::{Note, SetupNote};
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Work};
use crate::session::{Session, select_checks};
use crate::trace::{choice_from, describe, fault_text};
use anyhow::{anyhow, bail};
use verdi_core::{Program, Value};
use verdi_diagnostics::codes;
use verdi_explore::{FaultSite, Run};
use verdi_hir::Tickets;
use verdi_hir::{hir, lower};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model, Refusal, World};
use verdicts::Judge;

/// A trace and the check that it is from.
#[derive(Debug)]
pub struct TracedCheck<'a> {
    /// The trace.
    pub file: TraceFile,
    /// The check.
    pub check: &'a hir::Check,
    /// The options of the command, completed from the trace.
    pub options: CheckOptions,
}

/// Finds the check that a trace is from. Options that the command does not set are taken from the trace.
///
/// # Errors
/// The trace cannot be read, or its check is not in the session or is ambiguous.
pub fn find_traced_check<'a>(
    session: &'a Session,
    text: &str,
    options: &CheckOptions,
) -> anyhow::Result<TracedCheck<'a>> {
    let file = TraceFile::parse(text)?;
    let options = file.completed(options);
    if file.is_implicit {
        return Ok(TracedCheck { file, check: session.main_check()?, options });
    }

    let checks = select_checks(session, options.check.as_deref())?;
    match checks.as_slice() {
        [check] => Ok(TracedCheck { file, check, options }),
        _ => bail!("the trace could be from any of {} checks: select one with `--check`", checks.len()),
    }
}

/// The run of a trace on the model of its check.
pub(crate) struct ReplayedRun {
    pub(crate) machine: Machine,
    pub(crate) run: Run,
    network: String,
    refinements: Vec<lower::Refinement>,
}

/// Takes the steps of a trace.
///
/// # Errors
/// A step is not possible.
pub(crate) fn replay_steps(
    session: &Session,
    check: &hir::Check,
    file: &TraceFile,
    lowering: &verdi_hir::lower::Options,
) -> Result<ReplayedRun, Error> {
    let mut lowering = lowering.clone();
    if lowering.tickets == Tickets::Reused && !file.steps.iter().any(processes::names_process) {
        lowering.tickets = Tickets::OfOlderRun;
    }

    let Prepared { lowered, network, .. } = prepare(session, check, &lowering)?;
    let program = match file.back {
        Some(_) => super::time::for_infinite_runs(lowered.program),
        None => lowered.program,
    };
    let machine = Machine::new(Interp::new(program));
    let mut choices = Vec::new();
    if machine.program().start.is_some() {
        let start = choice_from(machine.program(), "start", &file.start);
        choices.push(start.map_err(|why| anyhow!("the start of the trace is not possible: {why}"))?);
    }

    // A step that cannot be read is reported only if all steps before it are possible.
    let mut choices = places::follow(&machine, choices, &file.steps);
    let followed = choices.len() - machine.program().uncounted_steps();
    let mut unreadable = None;
    for (position, step) in file.steps.iter().enumerate().skip(followed) {
        match choice_from(machine.program(), &step.rule, &step.args) {
            Ok(choice) => choices.push(choice),
            Err(why) => {
                unreadable = Some(anyhow!("step {} of the trace is not possible: {why}", position + 1));
                break;
            }
        }
    }

    if file.back.is_some() && choices.iter().any(|choice| choice.is_leap(machine.program())) {
        return Err(anyhow!("the trace of an infinite run must have a step for each tick").into());
    }

    complete_choices(&machine, &mut choices);
    let fault = match machine.replay(&choices) {
        Ok(_) => None,
        Err(stop) => match stop.why {
            // The last step of a trace may fault, as may the computation of the first world.
            Refusal::Faulted(why) if stop.at + 1 == choices.len() && unreadable.is_none() => {
                Some((why, FaultSite::Step))
            }
            Refusal::NoInitialWorld(why) if choices.is_empty() => Some((why, FaultSite::Step)),
            why => {
                let is_older = lowering.tickets == Tickets::OfOlderRun;
                let cause = processes::cause_of_refusal(machine.program()).filter(|_| is_older);
                let text = refusal_text(&machine, &choices, stop.at, &why);
                return Err(anyhow!("{text}{}", cause.unwrap_or_default()).into());
            }
        },
    };
    if let Some(error) = unreadable {
        return Err(error.into());
    }

    let run = Run { choices, fault };
    Ok(ReplayedRun { machine, run, network, refinements: lowered.refinements })
}

/// Lets a handler that chooses more than the trace says take the first elements, as a test does. So a trace
/// stays valid if the program or the library gains a choice.
fn complete_choices(machine: &Machine, choices: &mut [Choice]) {
    let Ok(mut world) = machine.initial() else { return };
    let count = choices.len();
    for (at, choice) in choices.iter_mut().enumerate() {
        let mut candidates = enabled_for(machine, &world, Some(&*choice));
        candidates.retain(|it| it.rule == choice.rule && begins_with(machine.program(), it, choice));

        // Traces of earlier releases do not name the thread of a `resume` that faults in a condition.
        let is_last_resume = at + 1 == count && machine.program().is_resume(choice.rule);
        let faulting = candidates.iter().find(|it| is_last_resume && machine.step(&world, it).after.is_err());
        let Some(complete) = faulting.or(candidates.first()).cloned() else { return };

        let after = machine.step(&world, &complete).after;
        *choice = complete;
        let Ok(after) = after else { return };
        world = after;
    }
}

/// The enabled choices that a saved step may mean. `saved` is `None` if it cannot be read literally.
fn enabled_for(machine: &Machine, world: &World, saved: Option<&Choice>) -> Vec<Choice> {
    match saved {
        Some(saved) if saved.is_start_or_leap(machine.program()) => machine.enabled_like(world, saved),
        _ => machine.choices(world).enabled,
    }
}

/// Whether a choice of a rule begins with the values of a saved one. A trace has only the names of timers, and
/// waits with different durations have timers of one name.
pub(crate) fn begins_with(program: &Program, choice: &Choice, saved: &Choice) -> bool {
    let binders = &program.network.rules[choice.rule].binders;
    let name = |timer: &Value| &program.timers[timer.tag() as usize].name;
    let is_same = |(at, (one, other)): (usize, (&Value, &Value))| {
        one == other
            || binders.get(at).is_some_and(|it| it.ty == program.special.timer && name(one) == name(other))
    };
    choice.args.len() >= saved.args.len() && choice.args.iter().zip(&saved.args).enumerate().all(is_same)
}

/// Replays a trace and reports which properties any of its worlds violates or reaches.
///
/// # Errors
/// A step is not possible.
pub fn replay(
    session: &Session,
    check: &hir::Check,
    file: &TraceFile,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> Result<CheckReport, Error> {
    let lowering = lowering_options(session, options)?;
    let ReplayedRun { machine, run, network, refinements } = replay_steps(session, check, file, &lowering)?;
    reporter.done();

    let mut rows = Vec::new();
    for claim in &refinements {
        refinement::replay(&machine, claim, &run, &session.files, options.layer, &mut rows);
    }
    let back = file.back.map(|back| back + machine.program().uncounted_steps());
    Judge::new(&machine, &session.files, &run, back, options.layer).add_rows(check, &mut rows);
    add_reasons(session, machine.program(), &mut rows);

    Ok(CheckReport {
        assumptions: super::time::assumptions(machine.program()),
        rows,
        work: Work { transitions: run.choices.len() as u128, ..Work::default() },
        notes: vec![Note::Setup(SetupNote::Replayed { steps: file.steps.len() })],
        ..CheckReport::new(check, session.file_of(check.span), &network, options)
    })
}

/// Why a step of a trace is not possible.
fn refusal_text(machine: &Machine, choices: &[Choice], at: usize, why: &Refusal) -> String {
    let program = machine.program();
    let reason = match why {
        Refusal::NoInitialWorld(fault) => {
            return format!("the initial world cannot be computed: {}", fault_text(fault));
        }
        Refusal::Disabled if choices.get(at).is_some_and(|choice| choice.is_leap(program)) => {
            "this much time cannot pass in this world".to_owned()
        }
        Refusal::Disabled => {
            "the rule cannot draw these values in this world, or its guard is false".to_owned()
        }
        Refusal::HeldBack(bounds) => {
            let bounds: Vec<String> = bounds
                .iter()
                .filter_map(|&bound| program.bounds.get(bound))
                .map(|bound| format!("`bound {}`", bound_text(program, bound)))
                .collect();
            format!("it is prevented by {}", bounds.join(" and "))
        }
        Refusal::TooManyPackets => "more packets would be in flight than `bound packets` allows".to_owned(),
        Refusal::Faulted(fault) => format!("it has a runtime error: {}", fault_text(fault)),
    };
    let step = choices.get(at).map_or(String::new(), |choice| describe(program, choice));
    let number = at + 1 - program.uncounted_steps();
    format!("step {number} of the trace is not possible: {step}: {reason} (see {})", codes::V0704)
}
