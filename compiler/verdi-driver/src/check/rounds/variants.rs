//! Bounds under which a faulty variant of a system passes would say nothing of the correct one.
//!
//! A *variant* of a check is another check of the same system, with any arguments and transformers, that
//! claims a violation or has found one.

use crate::notes::{AddedBound, Note, RoundNote};
use crate::results::{CheckReport, Row, Verdict};
use crate::session::Session;
use crate::trace::{Step, Trace};
use smol_str::SmolStr;
use verdi_core::{Expect, PropertyKind};
use verdi_hir::hir::{Check, ClaimKind, Program, Subject, SystemId};

/// What is known of the violations in all checks of a session.
pub(crate) struct Variants<'s>(Vec<Variant<'s>>);

struct Variant<'s> {
    check: &'s Check,
    /// Its system, without transformers and aliases.
    system: Option<SystemId>,
    stage: Stage,
    /// The run of each violation that it claims or has found. `None` if no run is known.
    runs: Vec<Option<Rules>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Ended,
    Waiting,
    /// It was not selected, or was stopped before its first step.
    NotSearched,
}

/// The rule of each step of a run.
struct Rules {
    once: Vec<SmolStr>,
    forever: Vec<SmolStr>,
}

impl Rules {
    fn of(trace: &Trace) -> Self {
        let (once, forever) = trace.steps.split_at(trace.back.map_or(trace.steps.len(), |back| back + 1));
        let rules = |steps: &[Step]| steps.iter().map(|step| SmolStr::new(&step.rule)).collect();
        Self { once: rules(once), forever: rules(forever) }
    }

    fn are_within(&self, bound: &AddedBound) -> bool {
        let count = self.once.iter().filter(|rule| **rule == bound.rule).count();
        count as u64 <= bound.limit && !self.forever.contains(&bound.rule)
    }
}

impl Variant<'_> {
    /// Whether all its violations are known to happen within some bounds.
    fn fails_within(&self, bounds: &[AddedBound]) -> bool {
        let is_within = |run: &Rules| bounds.iter().all(|bound| run.are_within(bound));
        self.stage != Stage::Waiting && self.runs.iter().all(|run| run.as_ref().is_some_and(is_within))
    }
}

impl<'s> Variants<'s> {
    pub(crate) fn new(session: &'s Session, selected: &[&Check]) -> Self {
        let variant = |check: &'s Check| {
            let is_selected = selected.iter().any(|it| std::ptr::eq(*it, check));
            let claimed = check.claims.iter().filter(|claim| {
                matches!(claim.kind, ClaimKind::Violates(_) | ClaimKind::Refines(_, _, Expect::Violates, _))
            });
            Variant {
                check,
                system: innermost_system(&session.program, &check.subject),
                stage: if is_selected { Stage::Waiting } else { Stage::NotSearched },
                runs: claimed.map(|_| None).collect(),
            }
        };
        Self(session.checks().map(variant).collect())
    }

    /// Notes the runs in the report of a check.
    pub(crate) fn add(&mut self, check: &Check, report: &CheckReport) {
        let is_violation = |row: &&Row| {
            !row.kind.is_some_and(PropertyKind::is_reach)
                && (row.verdict == Verdict::Violated || row.expect == Expect::Violates)
        };
        let runs = report.rows.iter().filter(is_violation).map(|row| row.trace.as_ref().map(Rules::of));

        let variant = self.of(check);
        variant.runs = runs.collect();
        if report.work.transitions > 0 || variant.runs.iter().any(Option::is_some) {
            variant.stage = Stage::Ended;
        }
    }

    /// Notes that some checks have ended, with or without a search.
    pub(crate) fn end(&mut self, checks: &[&Check]) {
        for check in checks {
            let variant = self.of(check);
            if variant.stage == Stage::Waiting {
                variant.stage = Stage::NotSearched;
            }
        }
    }

    /// Whether the advice in the report of a check depends on a variant that has yet to be searched.
    pub(crate) fn is_awaited_by(&self, check: &Check, report: &CheckReport) -> bool {
        let first = |note| self.hidden_by(check, note);
        report.notes.iter().filter_map(first).any(|variant| variant.stage == Stage::Waiting)
    }

    /// Replaces the advice of a report if some variant is not known to be violated within its bounds.
    pub(crate) fn review_advice(&self, check: &Check, report: &mut CheckReport) {
        for note in &mut report.notes {
            if let Some(hidden) = self.hidden_by(check, note) {
                let variant = hidden.check.title.to_string();
                *note = Note::Round(RoundNote::MayHideBug {
                    variant,
                    was_searched: hidden.stage == Stage::Ended,
                });
            }
        }
    }

    /// The best known variant of a check that may pass within the bounds that a note advises.
    fn hidden_by(&self, check: &Check, note: &Note) -> Option<&Variant<'s>> {
        let Note::Round(RoundNote::WouldPass { bounds }) = note else { return None };
        let system = self.0.iter().find(|it| std::ptr::eq(it.check, check))?.system;
        let variants = self.0.iter().filter(|it| it.system == system && !std::ptr::eq(it.check, check));
        variants.filter(|it| !it.fails_within(bounds)).min_by_key(|it| it.stage)
    }

    fn of(&mut self, check: &Check) -> &mut Variant<'s> {
        let found = self.0.iter_mut().find(|it| std::ptr::eq(it.check, check));
        found.unwrap_or_else(|| unreachable!("only the checks of the session are selected"))
    }
}

fn innermost_system(program: &Program, subject: &Subject) -> Option<SystemId> {
    match subject {
        Subject::System(system, ..) => match &program.systems[*system].alias {
            Some(alias) => innermost_system(program, alias),
            None => Some(*system),
        },
        Subject::Transformed(_, inner, _) => innermost_system(program, inner),
        Subject::Error => None,
    }
}
