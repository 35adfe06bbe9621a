//! Bounds under which a faulty variant of a check passes would say nothing of the correct one.

use crate::check::result::SearchResult;
use crate::notes::{AddedBound, Note, RoundNote};
use crate::results::CheckReport;
use smol_str::SmolStr;
use verdi_core::Expect;
use verdi_explore::Answer;
use verdi_machine::Choice;

/// The violations that the checks of one declaration with `for` claim.
#[derive(Default)]
pub(crate) struct Variants(Vec<Violation>);

struct Violation {
    /// The title of its check.
    check: String,
    /// `None` if no run was found.
    run: Option<Rules>,
}

/// The rule of each step of a run.
struct Rules {
    once: Vec<SmolStr>,
    forever: Vec<SmolStr>,
}

impl Rules {
    fn are_within(&self, bound: &AddedBound) -> bool {
        let count = self.once.iter().filter(|rule| **rule == bound.rule).count();
        count as u64 <= bound.limit && !self.forever.contains(&bound.rule)
    }
}

impl Variants {
    /// Notes the violations that a check claims.
    pub(crate) fn add(&mut self, check: &str, result: &SearchResult) {
        let program = result.machine.program();
        let rules = |choices: &[Choice]| -> Vec<SmolStr> {
            choices.iter().map(|choice| program.network.rules[choice.rule].name.clone()).collect()
        };

        for (property, answer) in program.properties.values().zip(&result.outcome.answers) {
            if property.expect != Expect::Violates || property.kind.is_reach() {
                continue;
            }
            let run = match answer {
                Answer::Found(run) => Some(Rules { once: rules(&run.choices), forever: Vec::new() }),
                Answer::Lasso(lasso) => {
                    let (once, forever) = lasso.choices.split_at(lasso.back);
                    Some(Rules { once: rules(once), forever: rules(forever) })
                }
                Answer::NotFound | Answer::Untraced | Answer::Unknown(_) => None,
            };
            self.0.push(Violation { check: check.to_owned(), run });
        }
    }

    /// Replaces the advice of a report if some variant is not known to be violated within its bounds.
    pub(crate) fn review_advice(&self, report: &mut CheckReport) {
        for note in &mut report.notes {
            let Note::Round(RoundNote::WouldPass { bounds }) = note else { continue };
            let is_within = |run: &Rules| bounds.iter().all(|bound| run.are_within(bound));
            let mut others = self.0.iter().filter(|violation| violation.check != report.name);
            if let Some(hidden) = others.find(|violation| !violation.run.as_ref().is_some_and(is_within)) {
                *note = Note::Round(RoundNote::MayHideBug { variant: hidden.check.clone() });
            }
        }
    }
}
