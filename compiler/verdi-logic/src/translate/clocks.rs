//! Clocks. Instants and durations are ints, and with `clocks`, the last part of the state of each node is its clock.
//!
//! There are more runs here than in a check: time passes in steps of any length and is never held up, and an armed timer is always due. So a
//! proof depends on none of `tick`, `delay` and `late`.
//!
//! `verdi-prove/src/timing.rs` reads the assumptions about time from a check, and
//! `verdi-driver/src/prove/clocks.rs` states them in reports. `verdi-infer/src/time.rs` proposes invariants
//! about instants.

use super::{Translator, World};
use crate::logic::{Family, Sort, Term, give_up};
use crate::value::Value;
use verdi_core::Span;
use verdi_hir::hir::{Expr, KindId, Rule};
use verdi_hir::lower::fired_timer;

impl<'p> Translator<'p> {
    pub(super) fn duration(&self, us: i64) -> Term {
        if us % self.unit_us != 0 {
            give_up("a duration that the unit of time does not divide");
        }
        Term::int(us / self.unit_us)
    }

    /// The first clock of the nodes of a kind, if there are clocks. It is the same function wherever it is used.
    pub(crate) fn first_clock(&self, kind: KindId, node: &[Term]) -> Option<Term> {
        let skew = self.duration(self.problem.time.clocks?.skew_us);
        let ahead = || Family::named(&format!("first_clock {kind:?}"), node).0.apply_natural("", node);
        Some(if skew == Term::ZERO { Term::ZERO } else { ahead().least(skew) })
    }

    /// The same in any world, in which some time has `elapsed`. Without slips, clocks keep their first differences.
    pub(super) fn any_clock(&self, kind: KindId, node: &[Term], elapsed: &dyn Fn() -> Term) -> Option<Term> {
        let first = self.first_clock(kind, node)?;
        let of_its_own = || Family::fresh("now", node).apply("", node, Sort::Int);
        Some(if self.problem.time.clocks?.slips { of_its_own() } else { first + elapsed() })
    }

    /// `now` or `n.now`.
    pub(super) fn now(&mut self, span: Span, node: Option<&Expr>) -> Value {
        let members = &self.problem.system.members;
        let Some(node) = node.filter(|_| self.problem.time.clocks.is_some()) else {
            let own = match self.problem.time.clocks {
                Some(_) => self.node.as_ref().and_then(|it| it.state.last().cloned()),
                // For the standard library, time stands still.
                None => self.problem.program.library_clocks.contains(&span).then(|| Term::ZERO.into()),
            };
            return own.unwrap_or_else(|| give_up("a clock without `clocks`"));
        };
        self.expr(node).by_case(|node| {
            let last = members.kinds[KindId::from_u32(node.tag)].fields.len() + members.timers.len();
            self.world.read(node, last).unwrap_or_else(|| give_up("a clock outside a world"))
        })
    }

    /// The rule that `clocks` adds to a network that fires no timers.
    pub(super) fn timeout_of_clocks(&self) -> Option<&'p Rule> {
        let has_none = self.problem.network.rules.iter().all(|rule| fired_timer(rule).is_none());
        self.problem.time.clocks.filter(|_| has_none).map(|clocks| &clocks.clause.rules[0])
    }

    /// The world after any time has passed, if there are clocks. With slips, each clock advances by an amount of its own.
    pub(super) fn later(&self, world: &World) -> Option<World> {
        let (slips, mut later) = (self.problem.time.clocks?.slips, world.clone());
        let amount = |node: &[Term]| Family::fresh("passes", node).apply_natural("", node);
        let of_all = amount(&[]);
        for states in &mut later.nodes {
            let (clock, passes) =
                (states.state.last_mut()?, if slips { amount(&states.variables) } else { of_all });
            *clock = (clock.term() + passes).into();
        }
        Some(later)
    }
}
