//! The nodes at which one world may have an eager step that another lacks.
//!
//! The steps of a node that may be eager depend only on the variables, on its state, and on its answers.
//! Whether they are also depends on the counters that are 0, and on the packets and nodes that have its
//! tickets. One more ticket at a node makes no step eager.

use std::cmp::Ordering;
use verdi_machine::{IndexedModel, IndexedWorld, Mover};

/// A set of nodes. Those from 63 on are all in it if one is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Nodes(u64);

impl Nodes {
    pub(super) const ALL: Self = Self(u64::MAX);
    pub(super) const NONE: Self = Self(0);

    pub(super) fn of(nodes: impl Iterator<Item = u32>) -> Self {
        let mut set = Self::NONE;
        nodes.for_each(|node| set.insert_if(true, node));
        set
    }

    #[inline]
    pub(super) fn among(self, others: Self) -> Self {
        Self(self.0 & others.0)
    }

    /// The members of a system with so many nodes, ascending.
    #[inline]
    pub(super) fn below(self, count: u32) -> impl Iterator<Item = u32> {
        let first = self.0.trailing_zeros();
        let end = if self.contains(63) { count } else { u64::BITS - self.0.leading_zeros() };
        (first..end).filter(move |node| self.contains(*node))
    }

    #[inline]
    pub(super) fn contains(self, node: u32) -> bool {
        self.0 >> node.min(63) & 1 == 1
    }

    #[inline]
    pub(super) fn insert_if(&mut self, is_member: bool, node: u32) {
        self.0 |= u64::from(is_member) << node.min(63);
    }
}

/// A world without an eager step, with which others are compared.
#[derive(Debug, Default)]
pub(super) struct Resting {
    pub(super) world: IndexedWorld,
    /// Whether `world` is such a world.
    pub(super) is_known: bool,
    /// The nodes with a step that would be eager in it, if counters or tickets were otherwise.
    pub(super) blocked: Nodes,
}

impl Resting {
    /// The nodes at which a world may have an eager step.
    #[inline]
    pub(super) fn changed_in(
        &mut self,
        model: &dyn IndexedModel,
        mover: &mut Mover,
        world: &IndexedWorld,
    ) -> Nodes {
        let own = &self.world;
        if !self.is_known || own.vars != world.vars {
            return Nodes::ALL;
        }

        let mut counters = own.remaining.iter().zip(&world.remaining);
        let uses_up_counter = counters.any(|(before, after)| *before > 0 && *after == 0);
        let mut changed = if uses_up_counter { self.blocked } else { Nodes::NONE };
        for (node, (one, other)) in (0..).zip(own.nodes.iter().zip(&world.nodes)) {
            changed.insert_if(one != other, node);
        }
        for_each_difference(&own.packets, &world.packets, |packet| {
            if let Some(ticket) = mover.ticket(model, packet) {
                changed.insert_if(true, ticket.asker);
            }
        });

        for &holder in &model.shape().holders {
            let [before, after] = [own, world].map(|it| it.nodes[holder as usize]);
            if before != after && self.blocked != Nodes::NONE {
                for ticket in mover.held(model, holder, before) {
                    changed.insert_if(self.blocked.contains(ticket.asker), ticket.asker);
                }
            }
        }
        changed
    }
}

/// Visits the elements of which two ascending lists have different numbers of copies.
#[inline]
fn for_each_difference(mut one: &[u32], mut other: &[u32], mut visit: impl FnMut(u32)) {
    while let ([first, rest @ ..], [other_first, other_rest @ ..]) = (one, other) {
        match first.cmp(other_first) {
            Ordering::Equal => {
                one = rest;
                other = other_rest;
            }
            Ordering::Less => {
                visit(*first);
                one = rest;
            }
            Ordering::Greater => {
                visit(*other_first);
                other = other_rest;
            }
        }
    }
    one.iter().chain(other).copied().for_each(visit);
}
