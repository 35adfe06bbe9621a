//! Which bounds the ladder sets, so that a rung tries each of its faults and its search ends.

use crate::check::rules::{bound_name, fires_timers};
use crate::options::BoundFlag;
use smol_str::SmolStr;
use verdi_core::{Fairness, Fire, Program};

/// The names of the bounds that the ladder sets under the network of a rung.
#[derive(Debug, Default)]
pub(super) struct FaultBounds {
    /// The bounds of 0 with which the check excludes faults of the rung.
    pub(super) raised: Vec<SmolStr>,
    /// The bounds that are 0 because the flags ask for that.
    pub(super) untried: Vec<SmolStr>,
    /// The faults that the check's network lacks, other than timeouts.
    pub(super) added: Vec<SmolStr>,
    /// The bounds of a first search only: on timeouts, and on faults that the check has without a bound.
    pub(super) provisional: Vec<SmolStr>,
    /// Whether one of the provisional bounds is on timeouts.
    pub(super) limits_timeouts: bool,
}

/// A check as it is written, and under the network of a rung.
#[derive(Clone, Copy)]
pub(super) struct Programs<'a> {
    pub(super) own: &'a Program,
    pub(super) rung: &'a Program,
    /// The number of rules that the rung's network declares. Those of waits and clocks follow them.
    pub(super) declared_rules: usize,
}

impl FaultBounds {
    /// The bounds with which each fault can happen `faults` times, apart from those that `flags` bound.
    pub(super) fn new(programs: Programs<'_>, flags: &[BoundFlag], faults: u64) -> Self {
        let Programs { own, rung, declared_rules } = programs;
        let mut found = Self::default();
        for (id, rule) in rung.network.rules.iter().take(declared_rules) {
            let is_unfair = rule.fairness == Fairness::None;
            let is_timeout = fires_timers(rung, id);
            if !is_unfair && !is_timeout && !rung.fires(id, |fire| matches!(fire, Fire::Reboot(_))) {
                continue;
            }
            for bound in rung.bounds.iter().filter(|bound| bound.rule == id && bound.limit == 0) {
                let name = bound_name(rung, bound);
                let stays = faults == 0 || flags.iter().any(|flag| flag.rule == name);
                let names = if stays { &mut found.untried } else { &mut found.raised };
                if !names.contains(&name) {
                    names.push(name);
                }
            }
            // With clocks, a timer that is due is no fault, and `late` may demand that it fires.
            let needs_bound = if is_timeout { rung.clocks.is_none() } else { is_unfair };
            if !needs_bound || rung.bounds_on(id).next().is_some() {
                continue;
            }
            let is_own = own.network.rules.values().any(|it| it.name == rule.name);
            let names = if is_timeout || is_own { &mut found.provisional } else { &mut found.added };
            names.push(rule.name.clone());
            if faults == 0 && !is_timeout && !is_own {
                found.untried.push(rule.name.clone());
            }
            found.limits_timeouts |= is_timeout;
        }
        found
    }
}
