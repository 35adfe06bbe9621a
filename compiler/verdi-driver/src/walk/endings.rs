//! What is wrong with a run as a whole: it ends in a fault, or it is a fair loop that violates a liveness property.

use super::state_ids::reads_json;
use super::{Followed, Walkable};
use crate::check::evidence::trace_for;
use crate::check::lasso::replay_lasso;
use crate::check::replay::verdicts::fault_in;
use crate::check::time;
use crate::trace::{Layer, ending_json};
use serde_json::{Value as Json, json};
use std::collections::BTreeSet;
use verdi_core::{Fairness, PropertyId, PropertyKind};
use verdi_explore::{FaultSite, Run};
use verdi_machine::{Choice, Machine, Model};
use verdi_syntax::one_line;

impl Walkable {
    /// The fault at the end of a run, or else the liveness properties that its shortest loop violates.
    pub(super) fn endings(&self, run: &Followed) -> Vec<Json> {
        if let Some(fault) = self.fault_ending(run) {
            return vec![fault];
        }
        let program = self.machine.program();
        if program.properties.iter().all(|(_, property)| property.kind.case_parts().is_none()) {
            return Vec::new();
        }
        // A goal may be true only inside a leap, where the test of a loop does not look.
        // A log does not repeat itself.
        if self.logged.is_some() || run.choices.iter().any(|choice| choice.is_leap(program)) {
            return Vec::new();
        }

        let violated = |back: usize| -> Vec<Json> {
            program.properties.keys().filter_map(|property| self.loop_ending(run, property, back)).collect()
        };
        let backs = self.loop_starts(&run.choices).into_iter().rev();
        backs.map(violated).find(|found| !found.is_empty()).unwrap_or_default()
    }

    /// The numbers of steps after which a loop may begin. If time has no bound, a loop closes only up to a shift of all
    /// clocks, so the worlds are compared as a search has them.
    fn loop_starts(&self, choices: &[Choice]) -> BTreeSet<usize> {
        let mut starts = visits_of_last_world(&self.machine, choices);
        for (forgetful, own) in time::forgetful_runs(&self.machine, choices) {
            starts.extend(visits_of_last_world(&forgetful, &own));
        }
        starts
    }

    fn fault_ending(&self, run: &Followed) -> Option<Json> {
        let fault = match (run.worlds.as_slice(), run.choices.last()) {
            ([earlier @ .., Some(last)], _) if self.machine.has_started(last) => {
                fault_in(&self.machine, &Vec::from_iter(earlier.iter().flatten().cloned()), last)?
            }
            ([.., Some(before), None], Some(choice)) => {
                (self.machine.step(before, choice).after.err()?, FaultSite::Step)
            }
            _ => (self.machine.initial().err()?, FaultSite::Step),
        };
        let mut properties = self.machine.program().properties.iter();
        let (no_fault, _) = properties.find(|(_, property)| property.kind == PropertyKind::NoFault)?;
        let run = Run { choices: run.choices.clone(), fault: Some(fault) };
        let ending = trace_for(&self.machine, &self.session.files, no_fault, &run, Layer::All).ending;
        Some(
            json!({ "headline": ending.headline, "details": ending.details, "loop": null, "fair": [], "parts": [] }),
        )
    }

    /// How a run violates a property if it repeats its steps after the first `back` ones. `loop` and `fair` count the
    /// steps of the path. `parts` has the truth of both sides of `~>`, or of what has to be true eventually.
    fn loop_ending(&self, run: &Followed, property: PropertyId, back: usize) -> Option<Json> {
        let (program, files) = (self.machine.program(), &self.session.files);
        let (case, trace) = replay_lasso(&self.machine, files, property, &run.choices, back, Layer::All)?;
        let info = &program.properties[property];
        let count = info.kind.case_parts()?;
        let parts = (case * count..(case + 1) * count).map(|part| {
            let truth = run.worlds.iter().map(|world| self.machine.part_holds(property, part, world.as_ref()?).ok());
            json!({ "text": one_line(files.slice(info.parts[part].span)), "truth": truth.collect::<Vec<_>>() })
        });

        let mut reads = Vec::new();
        for world in run.worlds.iter().flatten() {
            for part in case * count..(case + 1) * count {
                reads.extend(self.machine.part_reads(property, part, world));
            }
        }

        let is_fair = |at: &usize| run.choices[at - 1].fairness(program) != Fairness::None;
        Some(json!({
            "property": info.name.as_str(),
            "headline": trace.ending.headline,
            "details": trace.ending.details,
            "waiting": ending_json(&trace.ending)["waiting"],
            "reads": reads_json(program, &reads),
            "loop": back,
            "fair": (back + 1..run.worlds.len()).filter(is_fair).collect::<Vec<_>>(),
            "parts": parts.collect::<Vec<_>>(),
        }))
    }
}

/// The numbers of steps after which a run is in the world in which it ends.
fn visits_of_last_world(machine: &Machine, choices: &[Choice]) -> BTreeSet<usize> {
    let worlds = verdi_explore::replay(machine, choices).unwrap_or_default();
    let keys: Vec<_> = worlds.iter().map(|world| machine.key(world)).collect();
    (machine.program().uncounted_steps()..keys.len()).filter(|&at| keys.get(at) == keys.last()).collect()
}
