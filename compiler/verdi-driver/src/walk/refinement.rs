//! `refines S under A` along a path: the worlds of the subject beside those of the transformed system.

use super::world::world_json;
use crate::check::refinement::{claim_name, ending, refining};
use serde_json::{Value as Json, json};
use verdi_core::show;
use verdi_explore::Run;
use verdi_hir::lower::Refinement;
use verdi_interp::Interp;
use verdi_machine::{Change, Choice, Fired, Machine, Model, RefinementMachine, RefinementWorld, World};

/// A refinement claim of a check.
pub(super) struct Claim {
    refinement: Refinement,
    subject: Machine,
}

/// A claim at the end of a path.
pub(super) struct ClaimAt<'a> {
    claim: &'a Claim,
    machine: &'a Machine,
    refining: RefinementMachine<'a>,
    choices: &'a [Choice],
    /// Whether all steps until then correspond to steps of the subject, for each world.
    truth: Vec<Option<bool>>,
    /// The last world, unless the path ends in a fault.
    last: Option<RefinementWorld>,
    /// The worlds of the subject, for the first world, the one before the last, and the last.
    lifted: Option<[World; 3]>,
}

impl Claim {
    pub(super) fn new(refinement: Refinement) -> Self {
        let subject = Machine::new(Interp::new(refinement.subject.clone()));
        Self { refinement, subject }
    }

    /// Follows a path of the transformed system.
    pub(super) fn at<'a>(&'a self, machine: &'a Machine, choices: &'a [Choice]) -> ClaimAt<'a> {
        let refining = refining(machine, &self.subject, &self.refinement);
        let mut last = refining.initial().ok();
        let mut truth = vec![last.as_ref().map(|world| !world.broken)];
        let mut before = last.clone();
        let first = last.clone();
        for choice in choices {
            before = last.take();
            last = before.as_ref().and_then(|world| match refining.fire(world, choice) {
                Fired::World(after) => Some(after),
                Fired::Fault(_) | Fired::TooManyPackets => None,
            });
            let holds = last.as_ref().map(|world| !world.broken && truth.last() != Some(&Some(false)));
            truth.push(holds);
        }
        let lift = |world: &Option<RefinementWorld>| refining.lifted(&world.as_ref()?.world).ok();
        let lifted = lift(&first)
            .zip(lift(&before))
            .zip(lift(&last))
            .map(|((first, before), last)| [first, before, last]);
        ClaimAt { claim: self, machine, refining, choices, truth, last, lifted }
    }
}

impl ClaimAt<'_> {
    pub(super) fn name(&self) -> String {
        let Refinement { subject, network, .. } = &self.claim.refinement;
        claim_name(&subject.name, network).into()
    }

    /// Whether a step from the last world has no counterpart in the subject.
    pub(super) fn is_broken_by(&self, choice: &Choice) -> bool {
        let after = self.last.as_ref().map(|last| self.refining.fire(last, choice));
        matches!(after, Some(Fired::World(after)) if after.broken)
    }

    /// The claim as a property.
    pub(super) fn property(&self) -> Json {
        json!({ "name": self.name(), "reach": false, "source": null, "truth": self.truth, "why": self.why() })
    }

    /// Explains the first step that has no counterpart in the subject, if there is one.
    pub(super) fn why(&self) -> Option<Json> {
        let at = self.truth.iter().position(|truth| *truth == Some(false))?;
        let run = Run { choices: self.choices[..at].to_vec(), fault: None };
        let why = ending(&format!("step {at}"), self.machine, &self.refining, &run, &self.claim.refinement);
        Some(json!({ "headline": why.headline, "details": why.details }))
    }

    /// The world of the subject, with what the last step changed there.
    pub(super) fn world(&self) -> Option<Json> {
        let [first, before, last] = self.lifted.as_ref()?;
        let program = self.claim.subject.program();
        let changes = self.claim.subject.diff(before, last).into_iter().filter_map(|change| match change {
            Change::Field { node, field, ty, from, to } => Some(json!({
                "node": program.node_name(node),
                "field": program.kind_of(node).fields[field].name.as_str(),
                "before": show(program, ty, &from),
                "after": show(program, ty, &to),
            })),
            _ => None,
        });
        Some(json!({
            "title": format!("{} under {}", program.name, self.claim.refinement.network),
            "world": world_json(program, last, first, None),
            "changes": changes.collect::<Vec<_>>(),
        }))
    }
}
