//! `--collapse`: leaves out rules that drop or duplicate packets if the properties cannot tell the difference.

use crate::notes::{Note, ReductionNote};
use crate::options::{CollapseUse, flag_value};
use std::sync::Arc;
use verdi_core::reduce::{Collapse, Collapsed, Replay, collapse};
use verdi_core::{Program, RuleId, Span};
use verdi_diagnostics::Diagnostic;
use verdi_diagnostics::codes;
use verdi_explore::{Answer, DeadPacketUse, Feature, Outcome, Plan, Run, Stats};
use verdi_machine::{Choice, what_sees_dead_packets};

/// The rules that are left out.
#[derive(Clone)]
pub(super) struct CollapseReduction {
    requested: CollapseUse,
    collapsed: Option<Collapsed>,
    pub(super) dead_packets: DeadPacketUse,
    pub(super) skips_futile: bool,
    /// Whether these two are asked for and sound, even if the plan leaves them out.
    pub(super) may_leave_out_packets: bool,
}

impl CollapseReduction {
    pub(super) fn of(
        program: &Arc<Program>,
        wanted: CollapseUse,
        plan: &Plan,
        span: Span,
    ) -> Result<Self, Vec<Diagnostic>> {
        let requested = match plan.uses(Feature::CollapseIfSound) {
            true => CollapseUse::Auto,
            false if plan.uses(Feature::Collapse) || plan.uses(Feature::DeadPackets) => wanted,
            false => CollapseUse::Off,
        };
        let collapsed = Self::without_rules(program, requested, span)?;
        let searched = collapsed.as_ref().map_or(program, |collapsed| &collapsed.program);
        let seen_by = matches!(requested, CollapseUse::Dead | CollapseUse::Auto)
            .then(|| what_sees_dead_packets(searched));
        let is_sound = seen_by.as_ref().is_some_and(Vec::is_empty);
        let dead_packets = match seen_by {
            Some(reasons) if plan.uses(Feature::DeadPackets) && !is_sound => {
                return Err(vec![unsound("--collapse dead", span, &reasons)]);
            }
            _ if plan.uses(Feature::DeadPackets) => DeadPacketUse::TakeOut,
            _ if plan.uses(Feature::DeadPacketsIfWorthwhile) && is_sound => {
                DeadPacketUse::TakeOutIfWorthwhile
            }
            _ => DeadPacketUse::Keep,
        };
        let skips_futile = plan.uses(Feature::FutileSteps) && is_sound;
        Ok(Self { requested, collapsed, dead_packets, skips_futile, may_leave_out_packets: is_sound })
    }

    /// Chooses the rules that are left out.
    fn without_rules(
        program: &Program,
        requested: CollapseUse,
        span: Span,
    ) -> Result<Option<Collapsed>, Vec<Diagnostic>> {
        let candidates: &[Collapse] = match requested {
            CollapseUse::Off | CollapseUse::Dead => &[],
            CollapseUse::Drops => &[Collapse::Drops],
            CollapseUse::Duplicates => &[Collapse::Duplicates],
            CollapseUse::Auto => &[Collapse::Duplicates, Collapse::Drops],
        };
        for candidate in candidates {
            match collapse(program, *candidate) {
                Ok(collapsed) if never_fire(program, &collapsed.vanished) => {}
                Ok(collapsed) => return Ok(Some(collapsed)),
                Err(reasons) if reasons.is_empty() || requested == CollapseUse::Auto => {}
                Err(reasons) => {
                    let flag = format!("--collapse {}", flag_value(&requested));
                    return Err(vec![unsound(&flag, span, &reasons)]);
                }
            }
        }
        Ok(None)
    }

    pub(super) fn leaves_out_rules(&self) -> bool {
        self.collapsed.is_some()
    }

    pub(super) fn searched<'a>(&'a self, program: &'a Arc<Program>) -> &'a Arc<Program> {
        self.collapsed.as_ref().map_or(program, |collapsed| &collapsed.program)
    }

    /// Adds the steps that duplicate packets to the runs of an outcome, so that they are runs of the original program.
    /// Returns whether some of these steps may be unnecessary.
    pub(super) fn restore_runs(&self, outcome: &mut Outcome) -> bool {
        let Some(Collapsed { replay: Replay::CopyFirst { copy, rules }, .. }) = &self.collapsed else {
            return false;
        };
        let found = outcome.answers.iter_mut().filter_map(|answer| match answer {
            Answer::Found(run) => Some(run),
            Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
        });
        found.chain(&mut outcome.fault).for_each(|run| copy_first(*copy, rules, run));
        true
    }

    /// Notes about what was left out.
    pub(super) fn notes(&self, program: &Program, stats: &Stats) -> Vec<Note> {
        let of_rules = match (&self.collapsed, self.requested) {
            (Some(Collapsed { replay: Replay::AsItIs, vanished, .. }), _) => {
                Some(Note::Reduction(ReductionNote::DropsLeftOut { rules: names(program, vanished) }))
            }
            (Some(Collapsed { vanished, .. }), _) => {
                Some(Note::Reduction(ReductionNote::DuplicatesLeftOut { rules: names(program, vanished) }))
            }
            (None, CollapseUse::Drops) => {
                Some(Note::Reduction(ReductionNote::NoRuleToLeaveOut { faults: "drops" }))
            }
            (None, CollapseUse::Duplicates) => {
                Some(Note::Reduction(ReductionNote::NoRuleToLeaveOut { faults: "duplicates" }))
            }
            (None, CollapseUse::Off | CollapseUse::Auto | CollapseUse::Dead) => None,
        };
        let notes = [
            of_rules,
            stats.skipped_futile.then_some(Note::Reduction(ReductionNote::FutileSteps)),
            (stats.dead_packets > 0 || self.requested == CollapseUse::Dead)
                .then_some(Note::Reduction(ReductionNote::DeadPackets(stats.dead_packets))),
        ];
        notes.into_iter().flatten().collect()
    }
}

/// Whether all of these rules have the bound 0.
fn never_fire(program: &Program, rules: &[RuleId]) -> bool {
    rules.iter().all(|rule| program.never_fires(*rule))
}

/// Before each step that removes a packet, adds a step that duplicates it, so that a copy stays in flight. `rules` has
/// the rules that remove packets, with the positions of the binders that draw them.
fn copy_first(copy: RuleId, rules: &[(RuleId, Vec<usize>)], run: &mut Run) {
    let mut choices = Vec::with_capacity(run.choices.len());
    for choice in std::mem::take(&mut run.choices) {
        let removed = rules.iter().filter(|(rule, _)| *rule == choice.rule).flat_map(|(_, binders)| binders);
        choices.extend(removed.map(|at| Choice { rule: copy, args: vec![choice.args[*at].clone()] }));
        choices.push(choice);
    }
    run.choices = choices;
}

fn names(program: &Program, rules: &[RuleId]) -> Vec<String> {
    rules.iter().map(|rule| program.network.rules[*rule].name.to_string()).collect()
}

/// The error for a flag that requests a reduction which cannot be shown to be sound.
fn unsound(flag: &str, span: Span, reasons: &[verdi_core::reduce::Reason]) -> Diagnostic {
    let message = format!("`{flag}` could change the results");
    let error = Diagnostic::error(codes::V0705, span, message).label("in this check");
    reasons.iter().fold(error, |error, why| error.also(why.span, why.text.clone()))
}
