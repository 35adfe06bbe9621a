//! A step that does not fit, in words.

use super::Run;
use super::belief::{Claim, Explanation};
use crate::model::Effect;
use crate::network::{Seen, Sighting};
use crate::rules::NodeId;
use crate::watch::Sides;
use std::collections::BTreeSet;
use verdi_hir::hir::{Hole, Piece};

/// How many of the last unmapped requests a difference shows.
const PASSED_SHOWN: usize = 3;

impl Run<'_, '_, '_> {
    /// Both sides of a step that does not fit. What does fit is added to its story.
    pub(super) fn sides(&mut self, explanation: &Explanation, mut program: Vec<String>) -> Sides {
        self.tell(explanation);
        let sightings = &self.network.hub.sightings;
        let mut model: Vec<String> =
            self.missing(explanation).map(|effect| effect.describe(self.rules)).collect();
        for sighting in explanation.extra.iter().map(|at| &sightings[*at]) {
            let claim = explanation.after.claims.iter().find(
                |claim| matches!(sighting.what, Seen::Answer { exchange, .. } if exchange == claim.exchange),
            );
            if let Some(claim) = claim.filter(|_| explanation.missing.is_empty()) {
                model.push(format!("{} of {} waits", claim.call.request, self.rules.name(claim.call.asker)));
            }
            let hint = match claim {
                Some(claim) => self.answer_hint(claim, sighting).filter(|_| !explanation.missing.is_empty()),
                None => self
                    .request_hint(explanation, sighting)
                    .or_else(|| self.caller_hint(explanation, sighting)),
            };
            program.push(
                sighting.describe(self.rules) + &hint.map(|hint| format!(" ({hint})")).unwrap_or_default(),
            );
        }
        let unchecked = explanation.unchecked.iter().map(|at| sightings[*at].describe(self.rules));
        let mut passed: Vec<String> =
            self.network.hub.passed.iter().map(|it| it.describe(self.rules)).chain(unchecked).collect();
        let askers = self.missing(explanation).filter_map(Effect::sender);
        let begun: BTreeSet<NodeId> =
            askers.filter(|node| self.network.has_unmapped_transaction(*node)).collect();
        let note = |node: &NodeId| {
            format!(
                "a BEGIN of {}, which counts only with its first mapped statement",
                self.rules.name(*node)
            )
        };
        passed.extend(begun.iter().map(note));
        passed.drain(..passed.len().saturating_sub(PASSED_SHOWN));

        let extra = explanation.extra.iter().map(|at| sightings[*at].from);
        let mut senders = extra.chain(self.missing(explanation).filter_map(Effect::sender));
        Sides {
            process: senders.next().filter(|node| self.rules.nodes[*node].is_process()),
            rest: None,
            model: if model.is_empty() { "nothing more".to_owned() } else { model.join("; ") },
            program: program.join("; "),
            passed,
            causes: Vec::from_iter(self.early_snapshot()),
        }
    }

    /// Whom a response goes to, if the model has an output for somebody else.
    fn caller_hint(&self, explanation: &Explanation, sighting: &Sighting) -> Option<String> {
        let Seen::Response { caller: Some(own) } = sighting.what else { return None };
        let is_for_other =
            |effect: &Effect| matches!(effect, Effect::Output { caller, .. } if *caller != Some(own));
        self.missing(explanation).any(is_for_other).then(|| format!("to caller {own}"))
    }

    /// What the rules make of a request that the model does not expect.
    fn request_hint(&self, explanation: &Explanation, sighting: &Sighting) -> Option<String> {
        let Seen::Request { exchange, rule, .. } = &sighting.what else { return None };
        let rule = &self.rules.nodes[sighting.to?].calls[*rule].source;
        let namesake = self.missing(explanation).find_map(|effect| match effect {
            Effect::Request(call) if call.asker == sighting.from && call.request.name() == rule.name => {
                Some(call)
            }
            _ => None,
        });
        let misfit = match namesake {
            None => "",
            Some(call) if explanation.after.is_elsewhere(call, exchange.link) => {
                ", outside the connection of its transaction"
            }
            Some(_) if rule.line.iter().any(|piece| matches!(piece, Piece::Hole(Hole::Generated(..)))) => {
                ", with another value, or with generated names that differ where the model's are equal"
            }
            Some(_) => ", with other values",
        };
        Some(format!("the rule for {}{misfit}", rule.name))
    }

    /// Says so if the rule of a call does not know an answer at all.
    fn answer_hint(&self, claim: &Claim, answer: &Sighting) -> Option<String> {
        let rule = &self.rules.nodes[claim.call.service].calls[claim.rule];
        (!rule.reads_answer(&answer.line))
            .then(|| format!("no answer in the rule for {} matches this", rule.source.name))
    }
}
