//! Builds rows. A row is added when its state first occurs, and extended when further packets occur.

use super::compile::CompiledFiring;
use super::{Delta, ExtraSteps, Row, Rows};
use crate::fast::memo::Memo;
use crate::fast::packed::layout::{Group, Layout, Overflow};
use crate::fast::slow::SlowStep;
use crate::fast::word::Word;
use crate::firings::undriven;
use crate::vec_map::entry;
use std::sync::Arc;
use verdi_machine::{Firings, Shape};

/// Adds rows to a table.
pub(in crate::fast::packed) struct RowBuilder<'a, W> {
    pub(in crate::fast::packed) memo: &'a Memo<'a>,
    pub(in crate::fast::packed) shape: &'a Shape,
    pub(in crate::fast::packed) layout: &'a Layout<W>,
}

impl<W: Word> RowBuilder<'_, W> {
    /// Adds the row of a group in the world `word`, or extends it by the packets in flight.
    pub(in crate::fast::packed) fn group(
        &self,
        rows: &mut Rows<W>,
        vars: u32,
        group: &Group,
        word: W,
        present: W,
    ) -> Result<(), Overflow> {
        let joint = group.reader.get(word);
        let known = rows.find_group(vars, group.number, joint).map_or(W::ZERO, |row| row.known);
        let mut members = Vec::with_capacity(group.nodes);
        for node in group.first..group.first + group.nodes {
            let state = self.layout.nodes.get(node).map_or(0, |field| field.get(word));
            let at = match rows.find(vars, node, state) {
                Some(at) => at,
                None => self.add_row(rows, vars, node, state)?,
            };
            let unknown = (present | known) & !rows.rows[at as usize].known;
            if unknown != W::ZERO {
                self.extend_row(rows, (vars, node, state), at, unknown)?;
            }
            members.push(at);
        }
        let row = match members[..] {
            [at] => rows.rows[at as usize],
            _ => join(rows, &members, present | known),
        };
        let is_empty = row.drives | row.idles == W::ZERO && row.undriven | row.self_loops | row.extra == 0;
        if is_empty && group.first == self.layout.nodes.len() {
            rows.only_at_nodes = Some((vars, row.known));
        }
        *entry(entry(entry(&mut rows.groups, vars as usize), group.number), joint as usize) = row;
        Ok(())
    }

    /// Adds the row of a node in a state, without packets; `node` is one past the last for firings at no node.
    fn add_row(&self, rows: &mut Rows<W>, vars: u32, node: usize, state: u32) -> Result<u32, Overflow> {
        let firings = undriven(self.memo.model, vars, node, state);
        let (mut steps, mut self_loops, mut held_back) = (Vec::new(), 0, Vec::new());
        for firing in firings.firings {
            match self.compile(rows, vars, state, &firing, None)? {
                CompiledFiring::SelfLoop => self_loops += 1,
                CompiledFiring::Step(delta) => steps.push(delta),
                CompiledFiring::HeldBack(bounds) => held_back.extend(bounds),
            }
        }
        for (rule, fault) in firings.faults {
            steps.push(rows.add_slow(SlowStep::Fault(rule, fault)));
        }
        let known = *entry(entry(&mut rows.not_driving, vars as usize), node);
        let mut row = Row {
            known,
            first: rows.steps.len() as u32,
            undriven: steps.len() as u32,
            self_loops,
            ..Row::default()
        };
        steps.iter().for_each(|delta| rows.note_step(&mut row, delta));
        rows.steps.extend(steps);
        if !held_back.is_empty() {
            rows.note_held_back(&mut row, &held_back, W::ZERO);
        }
        let at = rows.rows.len() as u32;
        rows.rows.push(row);
        *entry(entry(entry(&mut rows.index, vars as usize), node), state as usize) = at + 1;
        Ok(at)
    }

    /// Extends a row by what packets drive there.
    fn extend_row(
        &self,
        rows: &mut Rows<W>,
        (vars, node, state): (u32, usize, u32),
        at: u32,
        packets: W,
    ) -> Result<(), Overflow> {
        // All steps are compiled before the row changes: after an overflow, the row is extended by the same packets again.
        let mut compiled = Vec::with_capacity(packets.ones() as usize);
        for bit in bits(packets) {
            compiled.push((bit, self.driven(rows, (vars, node, state), bit)?));
        }
        let mut row = rows.rows[at as usize];
        let first = row.first as usize;
        let (undriven, driven) = (row.undriven as usize, row.drives.ones() as usize);
        let mut steps = rows.driven(&row);
        for (bit, compiled) in compiled {
            // The row has the first step of each packet, the extra steps have the others.
            let mut is_first = true;
            for compiled in compiled {
                match compiled {
                    CompiledFiring::HeldBack(bounds) => {
                        rows.note_held_back(&mut row, &bounds, bit);
                        continue;
                    }
                    CompiledFiring::SelfLoop if is_first => row.idles = row.idles | bit,
                    CompiledFiring::SelfLoop => rows.extra_of(&mut row).idles.push(bit),
                    CompiledFiring::Step(delta) if is_first => {
                        rows.note_step(&mut row, &delta);
                        steps.push((bit, delta));
                        row.drives = row.drives | bit;
                    }
                    CompiledFiring::Step(delta) => rows.extra_of(&mut row).steps.push((bit, delta)),
                }
                is_first = false;
            }
        }
        row.known = row.known | packets;
        if steps.len() > driven {
            steps.sort_unstable_by_key(|(bit, _)| bit.lowest());
            row.first = rows.steps.len() as u32;
            rows.steps.extend_from_within(first..first + undriven);
            rows.steps.extend(steps.into_iter().map(|(_, step)| step));
        }
        rows.rows[at as usize] = row;
        Ok(())
    }

    /// Compiles the firings that a packet drives at a node.
    fn driven(
        &self,
        rows: &mut Rows<W>,
        (vars, node, state): (u32, usize, u32),
        bit: W,
    ) -> Result<Vec<CompiledFiring<W>>, Overflow> {
        let packet = u32::from(self.layout.packet_at[bit.lowest() as usize]);
        rows.id_counts.packets = rows.id_counts.packets.max(packet + 1);
        let known = entry(entry(&mut rows.drivers, vars as usize), bit.lowest() as usize);
        // Workers would contend for the count of references to a shared one.
        let firings =
            known.get_or_insert_with(|| Arc::new(Firings::clone(&self.memo.driven(vars, packet, true))));
        let firings = Arc::clone(firings);
        let target = (node < self.shape.kinds.len()).then_some(node as u32);
        let mut steps = Vec::new();
        for firing in firings.firings.iter().filter(|firing| firing.target == target) {
            steps.push(self.compile(rows, vars, state, firing, Some(packet))?);
        }
        if target.is_none() {
            for (rule, fault) in &firings.faults {
                steps.push(CompiledFiring::Step(rows.add_slow(SlowStep::Fault(*rule, fault.clone()))));
            }
        }
        if steps.is_empty() {
            // Whether a packet drives anything at a node does not depend on the node's state.
            let not_driving = entry(entry(&mut rows.not_driving, vars as usize), node);
            *not_driving = *not_driving | bit;
        }
        Ok(steps)
    }
}

/// The set bits, lowest first.
fn bits<W: Word>(mut word: W) -> impl Iterator<Item = W> {
    std::iter::from_fn(move || {
        let bit = (word != W::ZERO).then(|| W::bit(word.lowest()))?;
        word = word & !bit;
        Some(bit)
    })
}

/// The row of a group: everything that can happen at any of its nodes. The rows of all nodes cover the packets `known`.
fn join<W: Word>(rows: &mut Rows<W>, members: &[u32], known: W) -> Row<W> {
    let members: Vec<Row<W>> = members.iter().map(|at| rows.rows[*at as usize]).collect();
    let mut joined = Row { known, undriven: 0, ..Row::default() };
    let mut driven = Vec::new();
    let mut extra = ExtraSteps::default();
    for row in &members {
        joined.plain &= row.plain;
        joined.guards = joined.guards | row.guards;
        joined.drives = joined.drives | row.drives;
        let twice = joined.idles & row.idles;
        extra.idles.extend(bits(twice));
        joined.idles = joined.idles | row.idles;
        joined.self_loops += row.self_loops;
        joined.undriven += row.undriven;
        driven.extend(rows.driven(row));
        let own = &rows.extra[row.extra as usize];
        extra.idles.extend(&own.idles);
        extra.steps.extend(&own.steps);
        extra.held_back.extend(&own.held_back);
    }
    // If a packet drives steps at two nodes, the second one becomes an extra step.
    driven.sort_by_key(|(bit, _)| bit.lowest());
    let mut firsts: Vec<(W, Delta<W>)> = Vec::with_capacity(driven.len());
    for (bit, step) in driven {
        match firsts.last() {
            Some((last, _)) if *last == bit => extra.steps.push((bit, step)),
            _ => firsts.push((bit, step)),
        }
    }
    joined.first = rows.steps.len() as u32;
    for row in &members {
        let first = row.first as usize;
        rows.steps.extend_from_within(first..first + row.undriven as usize);
    }
    rows.steps.extend(firsts.into_iter().map(|(_, step)| step));
    if !extra.idles.is_empty() || !extra.steps.is_empty() || !extra.held_back.is_empty() {
        joined.extra = rows.extra.len() as u32;
        rows.extra.push(extra);
    }
    joined
}
