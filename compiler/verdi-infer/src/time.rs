//! What can be said of instants and durations, besides their order.
//!
//! Clocks may differ, so instants of two nodes are seldom in a useful order. What is left of each, by its own clock, often is: a lease ends at
//! its holder no later than at its keeper.

use crate::atoms::Atoms;
use crate::shape::Form;
use crate::term::Term;
use crate::vocabulary::Typed;
use std::rc::Rc;

/// The most durations of the code that a term is compared with.
const CONSTANTS_MAX: usize = 4;

fn is_clock(typed: &Typed) -> bool {
    matches!(*typed.term, Term::Clock(_))
}

/// Whether an instant may have been read from a clock: that of a node in the same item, or of a single node.
fn may_be_by(instant: &Typed, clock: &Typed) -> bool {
    is_clock(clock) && !is_clock(instant) && !instant.is_remote && [instant.items, 0].contains(&clock.items)
}

/// The durations other than 0 that the code uses together with a term.
fn constants(typed: &Typed) -> impl Iterator<Item = Rc<Term>> {
    let all = typed.shape.uses.durations.iter().filter(|us| **us > 0);
    all.take(CONSTANTS_MAX).map(|us| Rc::new(Term::Duration(*us)))
}

impl Atoms {
    fn add_both_orders(&mut self, a: &Rc<Term>, b: &Rc<Term>, cost: u32) {
        for (a, b) in [(a, b), (b, a)] {
            self.add(Term::AtMost(Rc::clone(a), Rc::clone(b)), cost);
        }
    }

    /// That a duration is at most or at least a constant.
    pub(crate) fn add_limits(&mut self, duration: &Typed) {
        for limit in [Rc::new(Term::Duration(0))].into_iter().chain(constants(duration)) {
            self.add_both_orders(&duration.term, &limit, duration.cost);
        }
    }

    /// How far instants are apart. Unless the context `is_small`, one of them is a clock.
    pub(crate) fn add_distances(&mut self, terms: &[Typed], is_small: bool) {
        let instants = Vec::from_iter(terms.iter().filter(|it| matches!(it.shape.form, Form::Time)));
        let pairs = || instants.iter().flat_map(|a| instants.iter().map(move |b| (*a, *b)));
        for (a, b) in pairs().filter(|(a, b)| !(Rc::ptr_eq(&a.term, &b.term) || is_clock(a) && is_clock(b))) {
            let Some(cost) = a.cost_with(b).filter(|_| is_small || may_be_by(a, b) || may_be_by(b, a)) else {
                continue;
            };
            let is_near = |it: &&Typed| {
                matches!(it.shape.form, Form::Duration) && it.shape.class == a.shape.class && !it.is_remote
            };
            let named = terms.iter().filter(is_near).map(|it| (Rc::clone(&it.term), it.cost + 1));
            for (distance, own) in named.chain(constants(a).map(|it| (it, 2))) {
                let later = Rc::new(Term::Sum(vec![(1, Rc::clone(&a.term)), (1, distance)], 0));
                self.add_both_orders(&later, &b.term, cost + own);
            }
        }
        let left = |(instant, clock): (&Typed, &Typed)| {
            let cost = instant.cost + u32::from(instant.items != clock.items);
            (Rc::new(Term::Difference(Rc::clone(&instant.term), Rc::clone(&clock.term))), cost)
        };
        let timed = Vec::from_iter(pairs().filter(|(instant, clock)| may_be_by(instant, clock)));
        for (at, a) in timed.iter().enumerate() {
            let are_apart = |b: &&(&Typed, &Typed)| !std::ptr::eq(a.0, b.0) && !std::ptr::eq(a.1, b.1);
            for b in timed[..at].iter().filter(are_apart) {
                let [(a, own), (b, other)] = [*a, *b].map(left);
                self.add_both_orders(&a, &b, own + other + 1);
            }
        }
    }
}
