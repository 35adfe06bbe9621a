//! World rules that a search need not list.
//!
//! A rule is *spent* in a world if a bound holds back all its firings, and the search has already recorded
//! every bound that could do so. Listing its firings would then tell the search nothing.

use super::classes::{Class, ClassifiedRule, is_total};
use crate::machine::draw::FIRINGS_MAX;
use verdi_core::{Fire, Operand, Program, Rule, RuleId, Stmt, StmtKind};

/// A set of rules, among the first 64 of a network.
#[derive(Clone, Copy, Debug, Default)]
pub struct RuleSet(u64);

impl RuleSet {
    pub(super) fn contains(self, rule: RuleId) -> bool {
        rule.as_u32() < u64::BITS && (self.0 >> rule.as_u32()) & 1 == 1
    }
}

/// The bounds of a model's world rules.
#[derive(Clone, Debug, Default)]
pub struct WorldRuleBounds {
    /// The rules that can be spent, each with all its bounds.
    rules: Vec<(RuleId, Vec<RuleBound>)>,
    /// The number of all world rules.
    rule_count: usize,
}

#[derive(Clone, Debug)]
struct RuleBound {
    position: usize,
    /// One counter, or one for each node.
    counters: Vec<u32>,
    /// Whether every firing of the rule counts.
    counts_all: bool,
}

impl WorldRuleBounds {
    /// `counter_bounds` is [`super::Shape::counter_bounds`].
    pub(super) fn of(program: &Program, rules: &[ClassifiedRule], counter_bounds: &[u32]) -> Self {
        // Inert nodes come last, and never use up their counters.
        let acting_nodes = program.nodes.values().filter(|node| !program.kinds[node.kind].is_inert).count();
        let bounds_of = |rule: RuleId| -> Vec<RuleBound> {
            let bounds = program.bounds.iter().enumerate().filter(|(_, bound)| bound.rule == rule);
            let bounds = bounds.map(|(position, bound)| {
                let own = (0_u32..).zip(counter_bounds).filter(|(_, of)| **of as usize == position);
                let counters = own.map(|(counter, _)| counter).take(acting_nodes.max(1)).collect();
                RuleBound { position, counters, counts_all: bound.only.is_none() }
            });
            bounds.collect()
        };

        let world_rules = rules.iter().filter(|rule| rule.class == Class::World).map(|rule| rule.id);
        let rule_count = world_rules.clone().count();
        let spendable = world_rules.filter(|rule| can_be_spent(program, *rule));
        Self { rules: spendable.map(|rule| (rule, bounds_of(rule))).collect(), rule_count }
    }

    /// The rules that are spent in a world. `remaining` gives the value of a counter, and `recorded` says for
    /// each bound whether the search knows that it holds back a step.
    #[inline]
    pub fn spent(&self, remaining: impl Fn(u32) -> u32, recorded: &[bool]) -> RuleSet {
        let is_used_up = |counter: &u32| remaining(*counter) == 0;
        let forbids_all = |bound: &RuleBound| bound.counts_all && bound.counters.iter().all(is_used_up);
        let may_be_news = |bound: &RuleBound| {
            recorded.get(bound.position) != Some(&true) && bound.counters.iter().any(is_used_up)
        };

        let mut spent = RuleSet::default();
        for (rule, bounds) in &self.rules {
            if bounds.iter().any(forbids_all) && !bounds.iter().any(may_be_news) {
                spent.0 |= 1_u64 << rule.as_u32();
            }
        }
        spent
    }

    /// Whether a result of [`Self::spent`] has all world rules.
    #[inline]
    pub fn are_all_in(&self, spent: RuleSet) -> bool {
        spent.0.count_ones() as usize == self.rule_count
    }
}

/// Whether a rule has a bound, and firings that are held back show nothing but their bounds. Those of a tick
/// also show whether time can pass.
fn can_be_spent(program: &Program, id: RuleId) -> bool {
    if id.as_u32() >= u64::BITS || program.bounds_on(id).next().is_none() || program.passes_time(id) {
        return false;
    }

    // Bounds do not hide the faults of domains and guards, which include the limits on work and size. Nor do
    // they hide too many firings or choices.
    let rule = &program.network.rules[id];
    let has_total_guard = rule.guard.is_none_or(|guard| is_total(program, guard));
    let has_few_firings = firing_count(program, rule).is_some_and(|count| count <= FIRINGS_MAX);
    has_total_guard && has_few_firings && !event_may_choose(program, id)
}

/// The number of firings that a rule draws, if all its domains are constants, such as `nodes`.
fn firing_count(program: &Program, rule: &Rule) -> Option<usize> {
    rule.binders.iter().try_fold(1_usize, |count, binder| {
        let stmts = program.functions[binder.domain].body.stmts.as_slice();
        let [Stmt { kind: StmtKind::Return(Some(Operand::Const(domain))), .. }] = stmts else { return None };
        Some(count.saturating_mul(program.consts[*domain].value.as_list().len()))
    })
}

fn event_may_choose(program: &Program, rule: RuleId) -> bool {
    if program.fires(rule, |fire| !matches!(fire, Fire::Crash(_))) {
        return program.chooses();
    }
    let mut fields = program.kinds.values().flat_map(|kind| kind.fields.values());
    program.fires(rule, |_| true) && fields.any(|field| field.is_chosen)
}
