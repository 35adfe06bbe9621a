//! Interchangeable nodes that do not mention each other, such as the clients of a server.
//!
//! Each interchangeable node has a *column*: the sum of the hashes of its state, of its packets, of its counters, and of the places at
//! which all other parts of the world mention it. A renaming permutes the columns and changes nothing else. So the class of a world is
//! determined by its columns in any order, and by the sum of what belongs to none. This takes one number for each node, instead of one
//! for each renaming.
//!
//! If these nodes mention each other in pairs, they also have rows (`pairs`). If they do in other ways, such parts are kept as `ties`.

use super::Sums;
use super::colours::Class;
use super::pairs;
use super::ties::{Tie, Ties};
use crate::bfs::records::fingerprints;
use crate::bfs::setups::Links;
use crate::renaming_count;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_machine::{IndexedModel, Mentions, WorldPart, hash_words};

/// The greatest number whose factorial fits into 64 bits.
pub(crate) const FACTORIAL_MAX: usize = 20;

/// What a hash stands for. It is hashed too, so that equal numbers in different roles do not meet.
#[derive(Clone, Copy)]
enum Role {
    /// The state of an interchangeable node, and that of any other.
    MemberState,
    OtherState,
    Vars,
    /// A packet behind others.
    Queued,
    /// A place in one of several packets, or a tie there.
    InPacket,
    /// The places in a node's own state.
    Owner,
    Column,
    /// A node mentions another in its state, or is mentioned.
    Mentioning,
    Mentioned,
    /// Packets mention two nodes.
    Pair,
    /// A sum of a row, as it shows in a column.
    Row,
    Group,
}

impl Role {
    fn hash(self, one: u64, other: u64) -> u64 {
        hash_words([self as u64, one, other])
    }
}

/// What a part of a world contributes to the sums, and the part itself if these do not determine it.
pub(super) type Contribution = (Sums, Option<Tie>);

/// The columns of interchangeable nodes.
#[derive(Debug)]
pub(crate) struct Columns {
    /// By node: the number of its group, if it is interchangeable with others.
    groups: Vec<Option<u32>>,
    /// By node: the position of its column in [`Sums`]; 0 if it has none. Position 0 is for what belongs to no column.
    at: Vec<usize>,
    /// The positions of the columns of each group.
    ranges: Vec<Range<usize>>,
    /// With pairs, the columns are followed by rows.
    pub(super) links: Links,
    /// The node of each counter, if it has one.
    counters: Vec<Option<u32>>,
    /// Whether a part of a world mentions several interchangeable nodes in a way that columns do not show.
    /// It is also set if a class has too many worlds to count.
    pub(super) has_failed: AtomicBool,
}

impl Columns {
    pub(crate) fn new(model: &dyn IndexedModel, groups: &[Vec<u32>], links: Links) -> Self {
        let nodes = model.shape().kinds.len();
        let mut columns = Self {
            groups: vec![None; nodes],
            at: vec![0; nodes],
            ranges: Vec::new(),
            links,
            counters: model.counter_nodes(),
            has_failed: AtomicBool::new(false),
        };
        for (group, nodes) in (0..).zip(groups) {
            let range = 1 + columns.nodes()..1 + columns.nodes() + nodes.len();
            for (node, at) in nodes.iter().zip(range.clone()) {
                (columns.groups[*node as usize], columns.at[*node as usize]) = (Some(group), at);
            }
            columns.ranges.push(range);
        }
        columns
    }

    /// The number of interchangeable nodes.
    fn nodes(&self) -> usize {
        self.ranges.last().map_or(0, |range| range.end - 1)
    }

    /// The number of sums.
    pub(super) fn len(&self) -> usize {
        1 + self.nodes() + if self.links == Links::Pairs { self.nodes().pow(2) } else { 0 }
    }

    /// The class of a world with these sums and ties. `None` if there are no links.
    #[inline(always)]
    pub(super) fn class(&self, sums: &[u64], ties: Ties<'_>) -> Option<Class> {
        match self.links {
            Links::None => None,
            Links::Pairs => Some(pairs::class(&sums[1..=self.nodes()], &sums[1 + self.nodes()..self.len()])),
            Links::Any => Some(ties.class(&sums[1..self.len()])),
        }
    }

    /// What the state of a node contributes. The state of an interchangeable node may mention others only if there are links. Any other
    /// state may mention all.
    pub(super) fn state(&self, model: &dyn IndexedModel, kind: u32, node: u32, state: u32) -> Contribution {
        let Some(mentions) = model.renaming().mentions(WorldPart::State { kind, state }, &self.groups) else {
            return self.fail();
        };
        match self.groups[node as usize] {
            Some(group) => {
                let rest = Role::MemberState.hash(group.into(), mentions.rest);
                self.of_one(Mentions { rest, ..mentions }, node as usize)
            }
            None => {
                self.of_all(&Mentions { rest: Role::OtherState.hash(node.into(), mentions.rest), ..mentions })
            }
        }
    }

    pub(super) fn vars(&self, model: &dyn IndexedModel, vars: u32) -> Contribution {
        let Some(mentions) = model.renaming().mentions(WorldPart::Vars(vars), &self.groups) else {
            return self.fail();
        };
        self.of_all(&Mentions { rest: Role::Vars.hash(0, mentions.rest), ..mentions })
    }

    /// What some packets contribute, which are in flight in this order.
    pub(super) fn packets(&self, model: &dyn IndexedModel, packets: &[u32]) -> Contribution {
        let mut all = Mentions { rest: 0, places: vec![0; self.groups.len()], ties: Vec::new() };
        for (position, packet) in (0..).zip(packets) {
            let Some(next) = model.renaming().mentions(WorldPart::Packet(*packet), &self.groups) else {
                return self.fail();
            };
            all.rest = Role::Queued.hash(all.rest, next.rest);
            for (sum, place) in all.places.iter_mut().zip(next.places).filter(|(_, place)| *place != 0) {
                *sum = sum.wrapping_add(Role::InPacket.hash(position, place));
            }
            let in_packet = |tie: Mentions| Mentions { rest: Role::InPacket.hash(position, tie.rest), ..tie };
            all.ties.extend(next.ties.into_iter().map(in_packet));
        }
        let mut sums = vec![0; self.len()];
        let mentioned: Vec<(usize, u64)> = self.mentioned(&all.places).collect();
        let at = |place: u64| Role::Column.hash(all.rest, place);
        match mentioned[..] {
            [] => sums[0] = all.rest,
            [(column, place)] => sums[column] = at(place),
            [(one, its), (other, others)] if self.links == Links::Pairs && all.ties.is_empty() => {
                self.add_pair(&mut sums, (one, other), Role::Pair.hash(at(its), others));
                self.add_pair(&mut sums, (other, one), Role::Pair.hash(at(others), its));
            }
            _ => return self.as_tie(&all),
        }
        (sums.into(), None)
    }

    /// The positions of the columns of the nodes that are mentioned, each with its place.
    fn mentioned(&self, places: &[u64]) -> impl Iterator<Item = (usize, u64)> {
        self.at.iter().copied().zip(places.iter().copied()).filter(|(_, place)| *place != 0)
    }

    /// The contribution of the state of an interchangeable node.
    fn of_one(&self, mut mentions: Mentions, node: usize) -> Contribution {
        let column = self.at[node];
        let others = || self.mentioned(&mentions.places).filter(|(other, _)| *other != column);
        if !mentions.ties.is_empty() || self.links != Links::Pairs && others().next().is_some() {
            // Having a state is one more place.
            mentions.places[node] = Role::Owner.hash(mentions.places[node], 0);
            return self.as_tie(&mentions);
        }
        let mut sums = vec![0; self.len()];
        let own = Role::Column.hash(mentions.rest, mentions.places[node]);
        sums[column] = own;
        for (other, place) in others() {
            self.add_pair(&mut sums, (column, other), Role::Mentioning.hash(own, place));
            self.add_pair(&mut sums, (other, column), Role::Mentioned.hash(own, place));
        }
        (sums.into(), None)
    }

    /// Adds something to the row of one node, at another. Both are given by the positions of their columns. It also shows in the column of
    /// the first, so that the columns alone distinguish most nodes.
    fn add_pair(&self, sums: &mut [u64], (one, other): (usize, usize), hash: u64) {
        let at = one * self.nodes() + other;
        sums[at] = sums[at].wrapping_add(hash);
        sums[one] = sums[one].wrapping_add(Role::Row.hash(hash, 0));
    }

    /// The contribution of a part of which a world has only one.
    fn of_all(&self, mentions: &Mentions) -> Contribution {
        if !mentions.ties.is_empty() {
            return self.as_tie(mentions);
        }
        let mut sums = vec![0; self.len()];
        sums[0] = mentions.rest;
        for (at, place) in self.mentioned(&mentions.places) {
            sums[at] = Role::Column.hash(mentions.rest, place);
        }
        (sums.into(), None)
    }

    /// The contribution of a part that neither columns nor rows determine. It shows in the columns too, so that these distinguish most nodes.
    fn as_tie(&self, mentions: &Mentions) -> Contribution {
        if self.links != Links::Any {
            return self.fail();
        }
        let mut sums = vec![0; self.len()];
        self.mentioned(&mentions.places)
            .for_each(|(at, place)| sums[at] = Role::Column.hash(mentions.rest, place));
        (sums.into(), Some(self.tie(mentions)))
    }

    fn tie(&self, mentions: &Mentions) -> Tie {
        let places = self.mentioned(&mentions.places).map(|(at, place)| (at - 1, place));
        Tie::new(mentions.rest, places.collect(), mentions.ties.iter().map(|tie| self.tie(tie)).collect())
    }

    fn fail(&self) -> Contribution {
        self.has_failed.store(true, Ordering::Relaxed);
        (vec![0; self.len()].into(), None)
    }

    /// Adds some remaining firings of a counter.
    pub(super) fn add_counter(&self, sums: &mut [u64], counter: usize, remaining: u64) {
        // The counters of a bound are adjacent, so this is the same for all nodes.
        let (at, first) = match self.counters[counter] {
            Some(node) if self.groups[node as usize].is_some() => {
                (self.at[node as usize], counter - node as usize)
            }
            _ => (0, counter),
        };
        sums[at] = sums[at].wrapping_add(fingerprints::counter(first).wrapping_mul(remaining));
    }

    /// The number of worlds in the class of one with these sums: that of the orders of its columns. Exchanging two equal columns of a group
    /// changes nothing.
    pub(super) fn class_size(&self, sums: &[u64], ties: Ties<'_>) -> u64 {
        if let Some(class) = self.class(sums, ties) {
            return renaming_count(self.ranges.iter().map(Range::len)) / class.automorphisms;
        }
        if self.nodes() > FACTORIAL_MAX {
            let size = distinct_orders(self.ranges.iter().map(|range| &sums[range.clone()]));
            return size.unwrap_or_else(|| {
                self.has_failed.store(true, Ordering::Relaxed);
                u64::MAX
            });
        }

        let (mut orders, mut repeated) = (1, 1);
        for columns in self.ranges.iter().map(|range| &sums[range.clone()]) {
            for (at, sum) in columns.iter().enumerate().skip(1) {
                orders *= at as u64 + 1;
                repeated *= 1 + columns[..at].iter().map(|other| u64::from(other == sum)).sum::<u64>();
            }
        }
        if repeated == 1 { orders } else { orders / repeated }
    }

    /// What the sum at a position begins with, so that the columns of different groups differ.
    pub(super) fn salt(&self, at: usize) -> u64 {
        (0..)
            .zip(&self.ranges)
            .find(|(_, range)| range.contains(&at))
            .map_or(0, |(group, _)| Role::Group.hash(group, 0))
    }
}

/// The number of ways to order the columns within each group, if it fits into 64 bits.
fn distinct_orders<'a>(groups: impl Iterator<Item = &'a [u64]>) -> Option<u64> {
    let mut orders = 1_u64;
    for columns in groups {
        for (at, sum) in columns.iter().enumerate() {
            // Each quotient is the result for the columns so far, so the division is exact.
            let equal = columns[..=at].iter().filter(|other| *other == sum).count();
            orders = u64::try_from(u128::from(orders) * (at as u128 + 1) / equal as u128).ok()?;
        }
    }
    Some(orders)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_of_many_columns_are_exact_or_unknown() {
        let orders = |values: u64| {
            let columns: Vec<u64> = (0..30).map(|at| at % values).collect();
            distinct_orders(std::iter::once(columns.as_slice()))
        };
        assert_eq!([1, 2, 30].map(orders), [Some(1), Some(155_117_520), None]);
    }
}
