//! The bounds of a check: its own, and those that a run adds.

use super::{ExtraBound, Lowering, Options};
use crate::hir::{self, Counted};
use verdi_core::{self as core, Fairness, RuleId, Selection, Selector, Span};

impl<'a> Lowering<'a> {
    pub(super) fn bounds(&mut self, check: &'a hir::Check, options: &Options) {
        for bound in &check.bounds {
            let what = format!("the bound on `{}`", bound.rule);
            let Some(limit) = self.constant_count(&bound.limit, &what, u64::from(u32::MAX)) else { continue };
            self.core.bounds.extend(self.bound(bound, limit));
        }
        for extra in &options.bounds {
            self.extra_bound(extra, check.span);
        }
        if let Some(limit) = options.faults_max {
            self.bound_faults(limit, check.span);
        }
        let packets = check
            .packets_max
            .as_ref()
            .and_then(|code| self.constant_count(code, "the bound on packets", u64::MAX));
        let depth = check
            .depth_max
            .as_ref()
            .and_then(|code| self.constant_count(code, "the bound on depth", u64::MAX));
        self.core.packets_max = options.packets_max.or(packets);
        self.core.depth_max = options.depth_max.or(depth);
    }

    /// `None` if the network, which may not be the check's own, has no such firings.
    fn bound(&self, bound: &hir::Bound, limit: u64) -> Option<core::Bound> {
        let rule = self.rule_named(&bound.rule)?;
        let only = match &bound.only {
            Some((name, counted)) => {
                let (by, among) = self.selector(&self.core.network.rules[rule], counted)?;
                Some(Selection { name: name.clone(), by, among })
            }
            None => None,
        };
        Some(core::Bound { rule, only, limit, per_node: bound.per_node, span: bound.span })
    }

    fn selector(&self, rule: &core::Rule, counted: &Counted) -> Option<(Selector, Vec<u32>)> {
        let (special, binder) = (self.core.special, |ty| rule.binders.iter().position(|it| it.ty == ty));
        Some(match counted {
            Counted::Messages(messages) => (Selector::Message(binder(special.packet)?), messages.clone()),
            Counted::Input(at) => (Selector::Input(binder(special.invocation)?), vec![*at]),
            Counted::Timers(timers) => (Selector::Timer(binder(special.timer)?), timers.clone()),
            Counted::Kind(kind) => (
                Selector::Node(rule.acts_on?),
                self.core.kinds[*kind].nodes.iter().map(|it| it.as_u32()).collect(),
            ),
        })
    }

    fn extra_bound(&mut self, extra: &ExtraBound, span: Span) {
        if let Some((name, only)) = extra.rule.split_once(' ') {
            let rule = self.rule_named(name);
            for bound in &mut self.core.bounds {
                if Some(bound.rule) == rule && bound.only.as_ref().is_some_and(|it| it.name == only) {
                    bound.limit = extra.limit;
                    bound.per_node = extra.per_node;
                }
            }
            return;
        }
        let Some(rule) = self.rule_named(&extra.rule) else { return };
        self.core.bounds.retain(|bound| bound.rule != rule || bound.only.is_some());
        self.core.bounds.push(core::Bound {
            rule,
            only: None,
            limit: extra.limit,
            per_node: extra.per_node,
            span,
        });
    }

    /// Bounds every rule that is not fair and has no bound.
    fn bound_faults(&mut self, limit: u64, span: Span) {
        let faults: Vec<_> = self
            .core
            .network
            .rules
            .iter()
            .filter(|(id, rule)| rule.fairness == Fairness::None && self.core.bounds_on(*id).next().is_none())
            .map(|(id, _)| id)
            .collect();
        for rule in faults {
            self.core.bounds.push(core::Bound { rule, only: None, limit, per_node: false, span });
        }
    }

    /// The limit that the run sets in the place of a bound of this [name](hir::Bound::name).
    pub(super) fn replaced_limit(&self, name: &str) -> Option<u64> {
        self.replaced_bounds.iter().rev().find(|it| it.rule == name).map(|it| it.limit)
    }

    pub(super) fn rule_named(&self, name: &str) -> Option<RuleId> {
        self.core.network.rules.iter().find(|(_, rule)| rule.name == name).map(|(id, _)| id)
    }
}
