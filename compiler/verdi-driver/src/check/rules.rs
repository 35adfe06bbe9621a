//! Which faults the rules of a network are, what their bounds are called, and what these do to time.

use smol_str::{SmolStr, format_smolstr};
use verdi_core::{Bound, Fire, Program, RuleAction, RuleId, Selector, StmtKind, TimerRole};

/// The name by which `--bound` replaces a bound, such as `drop` or `crash Db`.
pub(crate) fn bound_name(program: &Program, bound: &Bound) -> SmolStr {
    let rule = &program.network.rules[bound.rule].name;
    bound.only.as_ref().map_or_else(|| rule.clone(), |only| format_smolstr!("{rule} {}", only.name))
}

/// The argument of `clocks` that makes time wait for the steps that a bound forbids, if there is one.
pub(super) fn limit_that_waits_for(program: &Program, bound: &Bound) -> Option<&'static str> {
    let clocks = program.clocks.as_ref()?;
    let late = clocks.late.is_some()
        && program.fires(bound.rule, |it| matches!(it, Fire::Timeout { .. }))
        && !counts_only_unfair_timers(program, bound);
    let delay = clocks.delay.is_some() && program.fires(bound.rule, |it| matches!(it, Fire::Deliver(_)));
    if program.own_timer(bound.rule) == Some(TimerRole::Down) {
        return clocks.delay.map(|_| "delay");
    }
    late.then_some("late").or(delay.then_some("delay"))
}

/// Whether all timers that a bound on timeouts counts are unfair, so that time waits for none of them.
fn counts_only_unfair_timers(program: &Program, bound: &Bound) -> bool {
    let is_unfair = |timer: u32| {
        let mut owners = program.kinds.values().filter(|kind| kind.timers.contains(&timer));
        !program.timers[timer as usize].ends_waits() && owners.all(|kind| kind.unfair_timers.contains(&timer))
    };
    match &bound.only {
        Some(only) if matches!(only.by, Selector::Timer(_)) => only.among.iter().copied().all(is_unfair),
        _ => !program.timers.is_empty() && (0..program.timers.len() as u32).all(is_unfair),
    }
}

/// Whether a rule fires timers, and the program has some.
pub(crate) fn fires_timers(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Timeout { .. }))
        && program.timers.iter().any(|timer| !timer.role.has_own_rule())
}

/// Whether a rule fires timers, and is neither `resume` nor `down`.
pub(crate) fn is_timeout(program: &Program, rule: RuleId) -> bool {
    fires_timers(program, rule) && program.own_timer(rule).is_none()
}

/// A fault that a deployed system has to tolerate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NetworkFault {
    Drop,
    Duplicate,
    Crash,
    Timeout,
}

impl NetworkFault {
    /// The fault that a rule causes, judged by what it does and not by its name.
    pub(crate) fn of(program: &Program, rule: RuleId) -> Option<Self> {
        if program.fires(rule, |fire| matches!(fire, Fire::Crash(_))) {
            return Some(Self::Crash);
        }
        if is_timeout(program, rule) {
            return Some(Self::Timeout);
        }

        let body = &program.functions[program.network.rules[rule].body].body;
        let adds = body.walk().any(|stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::AddPacket(_))));
        let removes =
            body.walk().any(|stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::RemovePacket(_))));
        let delivers = program.fires(rule, |fire| matches!(fire, Fire::Deliver(_)));
        let draws_packet =
            program.network.rules[rule].binders.iter().any(|it| it.ty == program.special.packet);
        match (removes, adds || delivers) {
            (true, false) => Some(Self::Drop),
            (false, true) if draws_packet => Some(Self::Duplicate),
            _ => None,
        }
    }
}

/// Whether a rule gives inputs to nodes.
pub(crate) fn gives_inputs(program: &Program, rule: RuleId) -> bool {
    program.fires(rule, |fire| matches!(fire, Fire::Input { .. }))
}
