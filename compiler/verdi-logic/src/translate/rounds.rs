//! What a round of a loop over effects knows of the variables from before that loop.
//!
//! Such a round is a step of its own, from any world with the invariants. But in a run, the piece that has
//! reached the loop came before it, and only rounds of loops over effects came between the two. So there is
//! an earlier world with a step that reaches the loop at this node and with these variables, and that leaves
//! the present values in all fields which no such round assigns. Nothing is assumed of that world.

use super::subject::Cut;
use super::{Noted, Step, Translator, World};
use crate::logic::{Term, all, any, exists};
use crate::transformer::{EFFECT, Loop, NODE};
use crate::value::Value;
use std::collections::BTreeSet;
use verdi_hir::hir::{FiredEvent, KindId};

impl Translator<'_> {
    /// Adds this to the steps that are such rounds.
    pub(super) fn add_origins_of_rounds(&mut self, before: &World, steps: &mut [Step]) {
        let members = &self.problem.system.members;
        let inputs = (0..).zip(&members.inputs);
        let rounds = Vec::from_iter(inputs.filter(|(_, it)| it.name == EFFECT && it.fields.len() > 1));
        if rounds.is_empty() {
            return;
        }

        let earlier = self.any_world();
        let mut origins = vec![self.start()];
        origins.extend(self.steps_of_rules(&earlier));
        let cuts = || origins.iter().flat_map(|step| step.notes.loops.iter().map(move |cut| (step, cut)));

        let mut steady = BTreeSet::from_iter(0..members.kinds[KindId::from_u32(NODE)].fields.len());
        for (_, cut) in cuts().filter(|(_, cut)| cut.what.kind != Loop::Deliveries) {
            steady = &steady - &cut.what.writes;
        }

        for step in steps {
            let Some(event) = step.notes.events.iter().find(|it| it.what == FiredEvent::Input) else {
                continue;
            };
            let given = step.given.conjuncts();
            for (tag, input) in &rounds {
                let Some(case) = event.values[1].case(*tag) else { continue };
                if (event.when & case.when).conjuncts().iter().all(|it| given.contains(it)) {
                    let values = [&event.values[..1], &case.fields[1..]].concat();
                    let own = cuts().filter(|(_, cut)| cut.what.pattern == input.span);
                    step.given =
                        step.given & any(own.map(|origin| leads_to(origin, &values, before, &steady)));
                }
            }
        }
    }
}

/// That a step reaches a loop with some values, and leaves the `steady` fields of its node as in a world.
fn leads_to(
    (step, cut): (&Step, &Noted<Cut>),
    values: &[Value],
    world: &World,
    steady: &BTreeSet<usize>,
) -> Term {
    let mut claims = vec![cut.when];
    claims.extend(cut.values.iter().zip(values).map(|(then, now)| then.equals(now)));
    for field in steady {
        let read = |world: &World| world.read(values[0].case(NODE)?, *field);
        claims.extend(read(&step.after).zip(read(world)).map(|(then, now)| then.equals(&now)));
    }

    // At the start, the claims have a variable for the node.
    let claim = all(claims);
    step.given & exists(&claim.node().free, claim)
}
