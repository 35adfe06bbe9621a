//! What the rules of a network do in one check.

use super::report::{RuleCount, RuleState};
use crate::check::verdict::bound_text;
use std::collections::BTreeSet;
use verdi_core::{Fire, Program, Rule, RuleId, TimerRole, is_hidden};
use verdi_hir::hir;
use verdi_search::recording::Counts;

/// The kind of event that makes a handler run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trigger {
    Start,
    Input,
    Message,
    Timeout,
    Reboot,
    Crash,
}

/// The kind of event that a handler is for.
pub(super) fn trigger(event: &hir::Event) -> Trigger {
    match event {
        hir::Event::Start => Trigger::Start,
        hir::Event::Input(_) => Trigger::Input,
        hir::Event::Message(..) => Trigger::Message,
        hir::Event::Timeout(_) => Trigger::Timeout,
        hir::Event::Reboot => Trigger::Reboot,
        hir::Event::Down(_) => Trigger::Crash,
    }
}

/// The rules of a program, apart from the hidden ones. Without counts, none was ever enabled.
pub(super) fn rules(program: &Program, counts: Option<&Counts>) -> Vec<RuleCount> {
    let rules = program.network.rules.iter().filter(|(_, rule)| !is_hidden(&rule.name));
    rules.map(|(id, rule)| rule_count(program, counts, id, rule)).collect()
}

fn rule_count(program: &Program, counts: Option<&Counts>, id: RuleId, rule: &Rule) -> RuleCount {
    let fired = counts.map_or(0, |counts| counts.called[rule.body.as_u32() as usize]);
    let enabled = counts.is_some_and(|counts| is_enabled(counts, rule));
    let bounds = program.bounds.iter().filter(|bound| bound.rule == id);
    RuleCount {
        network: program.network.name.to_string(),
        name: rule.name.to_string(),
        span: rule.span,
        state: match (fired, enabled) {
            (0, false) => RuleState::NeverEnabled,
            (0, true) => RuleState::HeldBack,
            _ => RuleState::Fired,
        },
        fired,
        bounds: bounds.map(|bound| bound_text(program, bound)).collect(),
    }
}

/// Whether the guard was ever true or, without a guard, the last binder ever had something to draw. If handlers choose,
/// one must also have had something to choose from.
fn is_enabled(counts: &Counts, rule: &Rule) -> bool {
    if let Some(has_ended) = counts.tried.get(&rule.body) {
        return *has_ended;
    }
    match rule.guard.or(rule.binders.last().map(|binder| binder.domain)) {
        Some(last) => counts.answered[last.as_u32() as usize] > 0,
        None => true,
    }
}

/// Whether the check itself prevents a rule from firing: by a bound of 0, or because the system has no inputs or
/// timers.
pub(super) fn is_ruled_out(program: &Program, rule: RuleId) -> bool {
    let bounded = program.never_fires(rule);
    let inputs = program.types.as_data(program.special.input).map_or(0, |(_, data)| data.ctors.len());
    let no_inputs = inputs == 0 && program.fires(rule, |fire| matches!(fire, Fire::Input { .. }));
    let no_timers =
        program.timers.is_empty() && program.fires(rule, |fire| matches!(fire, Fire::Timeout { .. }));
    bounded || no_inputs || no_timers
}

/// The kinds of events that the rules of a program can cause. With `only_possible`, ignores rules that the check
/// prevents from firing.
pub(super) fn triggers(program: &Program, only_possible: bool) -> BTreeSet<Trigger> {
    let mut triggers = BTreeSet::from([Trigger::Start]);
    for id in program.network.rules.keys().filter(|id| !only_possible || !is_ruled_out(program, *id)) {
        let found = [
            (Trigger::Input, program.fires(id, |fire| matches!(fire, Fire::Input { .. }))),
            (Trigger::Message, program.fires(id, |fire| matches!(fire, Fire::Deliver(_)))),
            (
                Trigger::Timeout,
                program.fires(id, |fire| matches!(fire, Fire::Timeout { .. }))
                    && program.own_timer(id) != Some(TimerRole::Down),
            ),
            (Trigger::Reboot, program.fires(id, |fire| matches!(fire, Fire::Reboot(_)))),
            (Trigger::Crash, program.fires(id, |fire| matches!(fire, Fire::Crash(_)))),
        ];
        triggers.extend(found.into_iter().filter(|(_, fires)| *fires).map(|(trigger, _)| trigger));
    }
    triggers
}
