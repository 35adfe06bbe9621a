//! The bounds that a round adds to those of its check.

use crate::check::advice::unbounded::{delivers, harm_of_bound, is_bounded, unbounded_rules};
use crate::check::rules::{fires_timers, gives_inputs};
use verdi_core::{Bound, Fairness, Program, PropertyKind, RuleId, Span};

/// The rules that rounds bound, and those that they spare if they can.
///
/// With a bound on timeouts, a system with a heartbeat never settles and has no real loop, and with `late`
/// its time stops. So a round says more without such a bound.
pub(super) fn rules_to_bound(program: &Program) -> (Vec<RuleId>, Vec<RuleId>) {
    let all = rules_without_bound(program);
    let (harmless, harmful): (Vec<RuleId>, Vec<RuleId>) =
        all.iter().partition(|rule| is_harmless(program, **rule));
    if harmless.is_empty() { (harmful, harmless) } else { (harmless, harmful) }
}

/// Those that a round can bound without stopping the system.
pub(super) fn harmless_rules(program: &Program) -> Vec<RuleId> {
    rules_without_bound(program).into_iter().filter(|rule| is_harmless(program, *rule)).collect()
}

/// The rules for inputs, timeouts and faults of which some firings have no bound.
fn rules_without_bound(program: &Program) -> Vec<RuleId> {
    // The first rule that delivers packets is no fault, whatever its fairness.
    let delivery = program.network.rules.keys().find(|rule| delivers(program, *rule));
    let add_packets = unbounded_rules(program);
    let has_inputs = program.kinds.values().any(|kind| kind.on_input.is_some());

    let mut found = Vec::new();
    for (id, rule) in &program.network.rules {
        let is_built_in =
            program.passes_time(id) || program.own_timer(id).is_some() || program.start == Some(id);
        if is_built_in || Some(id) == delivery || program.bounds_on(id).next().is_some() {
            continue;
        }

        let is_open = if gives_inputs(program, id) {
            has_inputs && !is_bounded(program, id)
        } else {
            let is_fault = rule.fairness == Fairness::None || add_packets.contains(&id);
            fires_timers(program, id) || is_fault && !is_bounded(program, id)
        };
        found.extend(is_open.then_some(id));
    }
    found
}

/// A bound for each of some rules.
pub(super) fn with_limit(rules: &[RuleId], limit: u64, span: Span) -> Vec<Bound> {
    rules.iter().map(|&rule| Bound { rule, only: None, limit, per_node: false, span }).collect()
}

/// Whether a bound on a rule only makes a check cover fewer runs. Another might stop time, make a correct
/// retry fail, or hide a deadlock.
pub(super) fn is_harmless(program: &Program, rule: RuleId) -> bool {
    let mut kinds = program.properties.values().map(|property| property.kind);
    let needs_progress = kinds.any(|kind| kind.needs_graph() || kind == PropertyKind::NoDeadlock);
    let is_own_step = program.network.rules[rule].fairness != Fairness::None && !gives_inputs(program, rule);
    harm_of_bound(program, rule).is_none() && !(needs_progress && is_own_step)
}
