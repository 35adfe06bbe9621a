//! Explains a step that corresponds to no steps of the subject.

use super::specification;
use super::words::{change_text, event_text, packet_text, world_lines};
use crate::results::{Row, Verdict};
use crate::trace::Ending;
use verdi_core::{MappingSource, Program, show};
use verdi_explore::Run;
use verdi_hir::lower::Refinement;
use verdi_machine::{Event, LIFTED_STEPS_MAX, Machine, Mismatch, Obstacle, RefinementMachine};

/// The most differences that are listed.
const CHANGES_MAX: usize = 12;

/// Explains the last step of a run that violates the claim, or its first world. `step` names the step.
pub(crate) fn ending(
    step: &str,
    machine: &Machine,
    refining: &RefinementMachine<'_>,
    run: &Run,
    refinement: &Refinement,
) -> Ending {
    let (of, network) = (&refinement.subject.name, &refinement.network);
    let mismatch = last_mismatch(machine, refining, run);
    if let (MappingSource::Fields(mapping), Some(mismatch)) = (&refinement.mapping.source, &mismatch) {
        return specification::ending(step, refining.subject(), mapping, mismatch);
    }

    let headline = match run.choices.is_empty() {
        true => format!("the initial world does not correspond to the initial world of {of}"),
        false if refinement.mapping.lift().is_some_and(|lift| lift.keeps_states) => {
            format!("{step} does not correspond to steps of {of} under {network}")
        }
        false => {
            format!(
                "{step} does not correspond to any sequence of up to {LIFTED_STEPS_MAX} steps of {of} under {network}"
            )
        }
    };
    let details = mismatch.map(|mismatch| mismatch_details(refining.subject(), &mismatch));
    Ending::new(headline, details.unwrap_or_default())
}

/// Makes a violation inconclusive if only the limit on the subject's steps may have caused it.
pub(super) fn weaken_if_doubtful(
    row: &mut Row,
    machine: &Machine,
    refining: &RefinementMachine<'_>,
    run: &Run,
) {
    if last_mismatch(machine, refining, run).is_some_and(|it| it.is_doubtful) {
        row.verdict = Verdict::Inconclusive;
        row.expected = false;
        row.reason = Some(format!(
            "a step may need more than {LIFTED_STEPS_MAX} steps of the subject; `state n = n.inner` has no such limit"
        ));
    }
}

/// What the last step of a run does to the lifted world.
fn last_mismatch(machine: &Machine, refining: &RefinementMachine<'_>, run: &Run) -> Option<Mismatch> {
    let mut world = machine.initial_step().1.ok()?;
    let Some((end, before)) = run.choices.split_last() else {
        return refining.mismatch(None, &world).ok();
    };
    for choice in before {
        world = machine.step(&world, choice).after.ok()?;
    }
    let after = machine.step(&world, end).after.ok()?;
    refining.mismatch(Some((&world, end)), &after).ok()
}

/// The differences between the lifted worlds before and after the step, and its inputs and outputs.
fn mismatch_details(subject: &Machine, mismatch: &Mismatch) -> Vec<String> {
    let program = subject.program();
    let mut lines = Vec::new();
    match &mismatch.before {
        Some(before) => {
            let changes = subject.diff(before, &mismatch.after);
            lines.push(match changes.is_empty() {
                true => "the lifted world does not change".into(),
                false => "the lifted world changes:".to_owned(),
            });
            let more = changes.len().saturating_sub(CHANGES_MAX);
            lines.extend(
                changes.iter().take(CHANGES_MAX).map(|change| format!("  {}", change_text(program, change))),
            );
            lines.extend((more > 0).then(|| format!("  … and {more} more")));
        }
        None => {
            lines.push("the lifted world:".to_owned());
            lines.extend(world_lines(subject, &mismatch.after));
        }
    }
    let events = mismatch.events.iter().map(|event| event_text(program, event));
    let events: Vec<String> = events.collect();
    lines.push(match events.is_empty() {
        true => "there are no inputs or outputs".into(),
        false => format!("inputs and outputs: {}", events.join(", ")),
    });
    lines.extend(mismatch.obstacle.as_ref().map(|obstacle| obstacle_text(program, obstacle)));
    lines
}

fn obstacle_text(program: &Program, obstacle: &Obstacle) -> String {
    let network = &program.network.name;
    match obstacle {
        Obstacle::Extra(packet) => format!("`{network}` cannot add {}", packet_text(program, packet)),
        Obstacle::Missing(packet) => format!("`{network}` cannot lose {}", packet_text(program, packet)),
        Obstacle::Call(node, event) => {
            let call = call_text(program, event);
            format!("the call `inner.{call}` at {} is no step under `{network}`", program.node_name(*node))
        }
    }
}

/// The call of `inner` that gives an event to the subject.
fn call_text(program: &Program, event: &Event) -> String {
    match event {
        Event::Start => "start()".to_owned(),
        Event::Input { body, .. } => format!("input({})", show(program, program.special.input, body)),
        Event::Message { src, body } => {
            format!("message({}, {})", show(program, program.special.message, body), program.node_name(*src))
        }
        Event::Timeout(timer) => format!("timeout({})", program.timers[*timer as usize].name),
        Event::Reboot => "reboot()".to_owned(),
        Event::Crash => unreachable!("no call crashes the subject"),
    }
}
