//! Rebuilds the runs to what a search found.

use crate::cache::{Finding, Tally};
use crate::findings::Findings;
use crate::storage::disk::ParentLog;
use crate::{Run, StopReason};
use verdi_machine::{Choice, IndexedModel};

/// The runs to all findings of a sequential search; none if it recorded no parents. Also returns why runs are missing if
/// a file could not be read.
pub(super) fn rebuild(
    model: &dyn IndexedModel,
    tally: &Tally,
    parents: Option<&ParentLog>,
) -> (Findings, Option<StopReason>) {
    let mut stopped = None;
    let mut run = |finding: &Option<Finding>| {
        let finding = finding.as_ref()?;
        let choices = path_to(model, parents?, finding).inspect_err(|reason| stopped = Some(*reason)).ok()?;
        Some(Run { choices, fault: finding.fault.clone() })
    };
    let mut findings = Findings::new(&model.shape().properties);
    findings.answers = tally.answers.iter().map(&mut run).collect();
    findings.fault = run(&tally.fault);
    (findings, stopped)
}

/// The choices that lead to a finding.
fn path_to(
    model: &dyn IndexedModel,
    parents: &ParentLog,
    finding: &Finding,
) -> Result<Vec<Choice>, StopReason> {
    let mut choices = Vec::from_iter(finding.choice);
    let mut world = finding.world;
    // World 0 is the initial world.
    while world > 0 {
        let (parent, choice) = parents.get(world)?;
        choices.push(choice);
        world = parent;
    }
    choices.reverse();
    Ok(parents.trail.run(model, &choices))
}
