//! Interchangeable nodes that do not mention each other, such as the clients of a server.
//!
//! Each interchangeable node has a *column*: the sum of the hashes of its state, of its packets, of its counters, and of the places at
//! which all other parts of the world mention it. A renaming permutes the columns and changes nothing else. So the class of a world is
//! determined by its columns in any order, and by the sum of what belongs to none. This takes one number for each node, instead of one
//! for each renaming.
//!
//! If these nodes mention each other in pairs, they also have rows (`pairs`).

use super::pairs::{self, Class};
use super::{Sums, renaming_count};
use crate::fast::flat::fingerprints;
use crate::fast::word::mix;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use verdi_machine::{IndexedModel, Mentions, WorldPart, splitmix64};

/// The columns of interchangeable nodes.
#[derive(Debug)]
pub(in crate::fast::flat) struct Columns {
    /// By node: the number of its group, if it is interchangeable with others.
    groups: Vec<Option<u32>>,
    /// By node: the position of its column in [`Sums`]; 0 if it has none. Position 0 is for what belongs to no column.
    at: Vec<usize>,
    /// The positions of the columns of each group.
    ranges: Vec<Range<usize>>,
    /// Whether the columns are followed by rows.
    pub(super) has_rows: bool,
    /// The node of each counter, if it has one.
    counters: Vec<Option<u32>>,
    /// Whether a part of a world mentions several interchangeable nodes in a way that columns do not show.
    pub(super) has_failed: AtomicBool,
}

impl Columns {
    pub(in crate::fast::flat) fn new(model: &dyn IndexedModel, groups: &[Vec<u32>], has_rows: bool) -> Self {
        let nodes = model.shape().kinds.len();
        let mut columns = Self {
            groups: vec![None; nodes],
            at: vec![0; nodes],
            ranges: Vec::new(),
            has_rows,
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

    /// Whether rows are faster than all renamings for some groups of nodes. See [`Options::few_renamings`](crate::Options::few_renamings).
    pub(in crate::fast::flat) fn are_rows_faster(groups: &[Vec<u32>], few_renamings: u64) -> bool {
        let nodes: usize = groups.iter().map(Vec::len).sum();
        nodes <= pairs::NODES_MAX && renaming_count(groups.iter().map(Vec::len)) > few_renamings
    }

    /// The number of interchangeable nodes.
    fn nodes(&self) -> usize {
        self.ranges.last().map_or(0, |range| range.end - 1)
    }

    /// The number of sums.
    pub(super) fn len(&self) -> usize {
        1 + self.nodes() + if self.has_rows { self.nodes().pow(2) } else { 0 }
    }

    /// The class of the graph in some sums that have rows.
    pub(super) fn class_by_rows(&self, sums: &[u64]) -> Class {
        let (columns, rows) = sums[1..self.len()].split_at(self.nodes());
        pairs::class(columns, rows)
    }

    /// What the state of a node contributes. The state of an interchangeable node may mention others only if there are rows. Any other
    /// state may mention all.
    pub(super) fn state(&self, model: &dyn IndexedModel, kind: u32, node: u32, state: u32) -> Sums {
        let mentions = model.mentions(WorldPart::State { kind, state }, &self.groups);
        match self.groups[node as usize] {
            Some(group) => self.of_one(mentions, splitmix64(group.into()), node as usize),
            None => self.of_all(mentions, splitmix64(!u64::from(node))),
        }
    }

    pub(super) fn vars(&self, model: &dyn IndexedModel, vars: u32) -> Sums {
        self.of_all(model.mentions(WorldPart::Vars(vars), &self.groups), 1)
    }

    /// What some packets contribute, which are in flight in this order. Together they may mention one interchangeable node, or two if there
    /// are rows.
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
        let mut sums = vec![0; self.len()];
        let Some(Mentions { rest, places }) = all else { return self.fail(sums) };
        let mentioned: Vec<(usize, u64)> = self.mentioned(&places).collect();
        let with = |place: u64| splitmix64(splitmix64(rest ^ 2) ^ place);
        match mentioned[..] {
            [] => sums[0] = with(0),
            [(column, place)] => sums[column] = with(place),
            [(one, its), (other, others)] if self.has_rows => {
                self.add_pair(&mut sums, (one, other), splitmix64(with(its)) ^ others);
                self.add_pair(&mut sums, (other, one), splitmix64(with(others)) ^ its);
            }
            _ => return self.fail(sums),
        }
        sums.into()
    }

    /// The positions of the columns of the nodes that are mentioned, each with its place.
    fn mentioned(&self, places: &[u64]) -> impl Iterator<Item = (usize, u64)> {
        self.at.iter().copied().zip(places.iter().copied()).filter(|(_, place)| *place != 0)
    }

    /// The contribution of the state of an interchangeable node.
    fn of_one(&self, mentions: Option<Mentions>, salt: u64, node: usize) -> Sums {
        let (mut sums, column) = (vec![0; self.len()], self.at[node]);
        let Some(Mentions { rest, places }) = mentions else { return self.fail(sums) };
        let own = splitmix64(splitmix64(rest ^ salt) ^ places[node]);
        sums[column] = own;
        for (other, place) in self.mentioned(&places).filter(|(other, _)| *other != column) {
            if !self.has_rows {
                return self.fail(sums);
            }
            self.add_pair(&mut sums, (column, other), splitmix64(own) ^ place);
            self.add_pair(&mut sums, (other, column), splitmix64(!own) ^ place);
        }
        sums.into()
    }

    /// Adds something to the row of one node, at another. Both are given by the positions of their columns. It also shows in the column of
    /// the first, so that the columns alone distinguish most nodes.
    fn add_pair(&self, sums: &mut [u64], (one, other): (usize, usize), hash: u64) {
        let (at, hash) = (one * self.nodes() + other, splitmix64(hash));
        sums[at] = sums[at].wrapping_add(hash);
        sums[one] = sums[one].wrapping_add(splitmix64(hash));
    }

    /// The contribution of a part of which a world has only one.
    fn of_all(&self, mentions: Option<Mentions>, salt: u64) -> Sums {
        let mut sums = vec![0; self.len()];
        let Some(Mentions { rest, places }) = mentions else { return self.fail(sums) };
        sums[0] = splitmix64(rest ^ salt);
        for (at, place) in self.mentioned(&places) {
            sums[at] = splitmix64(splitmix64(salt) ^ place);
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
        if self.has_rows {
            return renaming_count(self.ranges.iter().map(Range::len))
                / self.class_by_rows(sums).automorphisms;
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
            .map_or(0, |(group, _)| splitmix64(group))
    }
}
