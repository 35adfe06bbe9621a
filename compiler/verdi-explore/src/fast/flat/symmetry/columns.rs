//! Interchangeable nodes that do not mention each other, such as the clients of a server.
//!
//! Each interchangeable node has a *column*: the sum of the hashes of its state, of its packets, of its counters, and of the places at
//! which all other parts of the world mention it. A renaming permutes the columns and changes nothing else. So the class of a world is
//! determined by its columns in any order, and by the sum of what belongs to none. This takes one number for each node, instead of one
//! for each renaming.

use super::Sums;
use crate::fast::flat::fingerprints;
use crate::fast::word::mix;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_machine::{IndexedModel, Mentions, WorldPart, splitmix64};

/// The columns of interchangeable nodes.
#[derive(Debug)]
pub(in crate::fast::flat) struct Columns {
    /// By node: the number of its group, if it is interchangeable with others.
    groups: Vec<Option<u32>>,
    /// By node: the position of its column in [`Sums`]; 0 if it has none. Position 0 is for what belongs to no column.
    at: Vec<usize>,
    /// By column: what distinguishes the columns of different groups.
    salts: Vec<u64>,
    /// The node of each counter, if it has one.
    counters: Vec<Option<u32>>,
    /// Whether a part of a world mentions several interchangeable nodes in a way that columns do not show.
    pub(super) has_failed: AtomicBool,
}

impl Columns {
    pub(in crate::fast::flat) fn new(model: &dyn IndexedModel, groups: &[Vec<u32>]) -> Self {
        let nodes = model.shape().kinds.len();
        let mut columns = Self {
            groups: vec![None; nodes],
            at: vec![0; nodes],
            salts: Vec::new(),
            counters: model.counter_nodes(),
            has_failed: AtomicBool::new(false),
        };
        for (group, nodes) in (0..).zip(groups) {
            for node in nodes {
                columns.groups[*node as usize] = Some(group);
                columns.salts.push(splitmix64(group.into()));
                columns.at[*node as usize] = columns.salts.len();
            }
        }
        columns
    }

    pub(super) fn len(&self) -> usize {
        1 + self.salts.len()
    }

    /// What the state of a node contributes. The state of an interchangeable node may mention this node and no other one of them. Any other
    /// state may mention all.
    pub(super) fn state(&self, model: &dyn IndexedModel, kind: u32, node: u32, state: u32) -> Sums {
        let mentions = model.mentions(WorldPart::State { kind, state }, &self.groups);
        match self.groups[node as usize] {
            Some(group) => self.of_one(mentions, splitmix64(group.into()), self.at[node as usize]),
            None => self.of_all(mentions, splitmix64(!u64::from(node))),
        }
    }

    pub(super) fn vars(&self, model: &dyn IndexedModel, vars: u32) -> Sums {
        self.of_all(model.mentions(WorldPart::Vars(vars), &self.groups), 1)
    }

    /// What some packets contribute, which are in flight in this order. Together they may mention one interchangeable node.
    pub(super) fn packets(&self, model: &dyn IndexedModel, packets: &[u32]) -> Sums {
        let mut all = Some(Mentions { rest: 2, places: vec![0; self.groups.len()] });
        for packet in packets {
            all = all.zip(model.mentions(WorldPart::Packet(*packet), &self.groups)).map(|(all, next)| {
                let places = all.places.iter().zip(&next.places);
                Mentions {
                    rest: splitmix64(all.rest ^ next.rest),
                    places: places
                        .map(|(all, next)| if all | next == 0 { 0 } else { mix(*all) ^ next })
                        .collect(),
                }
            });
        }
        let column = all.as_ref().and_then(|all| all.places.iter().position(|place| *place != 0));
        self.of_one(all, 2, column.map_or(0, |node| self.at[node]))
    }

    /// The contribution of a part that only the column at this position may show in.
    fn of_one(&self, mentions: Option<Mentions>, salt: u64, column: usize) -> Sums {
        let mut sums = vec![0; self.len()];
        let Some(Mentions { rest, places }) = mentions else { return self.fail(sums) };
        if self.at.iter().zip(&places).any(|(at, place)| *place != 0 && *at != column) {
            return self.fail(sums);
        }
        let place = places.iter().fold(0, |sum, place| sum ^ place);
        sums[column] = splitmix64(splitmix64(rest ^ salt) ^ place);
        sums.into()
    }

    /// The contribution of a part of which a world has only one.
    fn of_all(&self, mentions: Option<Mentions>, salt: u64) -> Sums {
        let mut sums = vec![0; self.len()];
        let Some(Mentions { rest, places }) = mentions else { return self.fail(sums) };
        sums[0] = splitmix64(rest ^ salt);
        for (at, place) in self.at.iter().zip(&places).filter(|(_, place)| **place != 0) {
            sums[*at] = splitmix64(splitmix64(salt) ^ place);
        }
        sums.into()
    }

    fn fail(&self, sums: Vec<u64>) -> Sums {
        self.has_failed.store(true, Ordering::Relaxed);
        sums.into()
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
    pub(super) fn class_size(&self, sums: &[u64]) -> u64 {
        let (mut orders, mut repeated) = (1, 1);
        for (at, sum) in sums.iter().enumerate().skip(1) {
            let same_group = (1..at).filter(|other| self.salts[other - 1] == self.salts[at - 1]);
            let (before, equal) = same_group
                .fold((1, 1), |(all, equal), other| (all + 1, equal + u64::from(sums[other] == *sum)));
            (orders, repeated) = (orders * before, repeated * equal);
        }
        orders / repeated
    }

    #[inline(always)]
    pub(super) fn class_fingerprint(&self, mut sums: impl Iterator<Item = u64>) -> u64 {
        let rest = sums.next().map_or(0, mix);
        sums.zip(&self.salts)
            .fold(rest, |total, (sum, salt)| total.wrapping_add(mix(sum.wrapping_add(*salt))))
    }
}
