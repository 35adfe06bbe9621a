//! Builds rows. A row is added when its state first occurs, and extended when further packets occur.

mod compile;

use super::{Delta, ExtraSteps, Outline, Row, Rows, find};
use crate::bfs::memo::Memo;
use crate::bfs::overflow::Overflow;
use crate::bfs::slow::SlowStep;
use crate::bfs::steps::Step;
use crate::bfs::word::{each_bit, low_bits};
use crate::bfs::words::layout::{Group, Layout};
use crate::bfs::words::sleep::SleepSets;
use crate::vec_map::entry;
use compile::CompiledFiring;
use verdi_machine::{Needs, Shape};

/// Adds the rows of a group to a table.
pub(in crate::bfs::words) struct RowBuilder<'a> {
    pub(in crate::bfs::words) memo: &'a Memo<'a>,
    pub(in crate::bfs::words) shape: &'a Shape,
    pub(in crate::bfs::words) layout: &'a Layout,
    pub(in crate::bfs::words) sleep_sets: &'a SleepSets,
    pub(in crate::bfs::words) group: &'a Group,
    /// Whether the rows are for the last level of a search with a bound on depth, whose steps are not taken.
    pub(in crate::bfs::words) only_counts: bool,
}

/// Memory that is used again for each row.
#[derive(Debug, Default)]
pub(super) struct Buffers {
    /// Each with the packet that drives it.
    firings: Vec<(u64, CompiledFiring)>,
    steps: Vec<(u64, Delta)>,
}

/// What a row belongs to: the variables, a node (one past the last for firings at no node) and its state.
type Owner = (u32, usize, u32);

impl RowBuilder<'_> {
    /// Adds the row in the world `word`, or extends it by the packets in flight.
    pub(in crate::bfs::words) fn learn(
        &self,
        rows: &mut Rows,
        vars: u32,
        word: u64,
        present: u64,
    ) -> Result<Row, Overflow> {
        let group = self.group;
        let joint = group.reader.get(word);
        let before = rows.find_group(vars, group.number, joint);
        let row = if group.nodes == 1 {
            self.covering(rows, (vars, group.first, joint), before, present)?
        } else {
            let packets = present | rows.outline(before.unwrap_or_default()).known;
            let mut members = Vec::with_capacity(group.nodes);
            for node in group.first..group.first + group.nodes {
                let state = self.layout.nodes[node].get(word);
                let before = find(&rows.members, vars, node, state);
                let row = match before {
                    Some(row) if packets & !rows.outline(row).known == 0 => row,
                    _ => self.covering(rows, (vars, node, state), before, packets)?,
                };
                *entry(entry(entry(&mut rows.members, vars as usize), node), state as usize) = row;
                members.push(row);
            }
            self.join(rows, &members)
        };
        let Outline { known, drives, idles, undriven, self_loops, extra, .. } = *rows.outline(row);
        if group.first == self.layout.nodes.len() {
            let is_empty = drives | idles == 0 && undriven | self_loops | extra == 0;
            rows.only_at_nodes = is_empty.then_some((vars, known));
        }
        *entry(entry(entry(&mut rows.groups, vars as usize), group.number), joint as usize) = row;
        Ok(row)
    }

    /// The row of a node that covers some packets, and those of the row that it had before.
    fn covering(
        &self,
        rows: &mut Rows,
        owner: Owner,
        before: Option<Row>,
        packets: u64,
    ) -> Result<Row, Overflow> {
        let mut steps = std::mem::take(&mut rows.buffers.steps);
        steps.clear();
        let (mut outline, mut first) = match before {
            Some(row) => {
                steps.extend(rows.driven(row));
                (*rows.outline(row), row.first as usize)
            }
            None => {
                let first = rows.steps.len();
                (self.add_undriven(rows, owner)?, first)
            }
        };
        let (vars, node, _) = owner;
        outline.known |= *entry(entry(&mut rows.not_driving, vars as usize), node);
        let (undriven, driven) = (outline.undriven as usize, steps.len());
        self.extend(rows, owner, &mut outline, &mut steps, packets)?;
        if steps.len() > driven {
            // The steps that a row had stay where they are, because some may be queued.
            if first + undriven < rows.steps.len() {
                rows.steps.extend_from_within(first..first + undriven);
                first = rows.steps.len() - undriven;
            }
            steps.sort_unstable_by_key(|(bit, _)| bit.trailing_zeros());
            rows.steps.extend(steps.iter().map(|(_, step)| *step));
        }
        rows.buffers.steps = steps;
        Ok(self.finish(rows, outline, first))
    }

    /// Gives each step of a row its bit.
    fn finish(&self, rows: &mut Rows, mut outline: Outline, first: usize) -> Row {
        outline.plain &= outline.undriven <= self.layout.below_packets.count_ones();
        outline.steps = if outline.plain { outline.drives | low_bits(outline.undriven) } else { 0 };
        if !self.shape.counters.is_empty() {
            outline.limits = rows.limits_id(outline.steps, first);
        }
        outline.plain_with = if outline.plain && outline.extra == 0 { outline.known | 1 } else { 0 };
        outline.may_sleep = if outline.commutes { outline.steps } else { 0 };
        Row { outline: rows.outline_id(&outline), first: first as u32 }
    }

    /// Appends the steps that no packet drives to those of all rows.
    fn add_undriven(&self, rows: &mut Rows, (vars, node, state): Owner) -> Result<Outline, Overflow> {
        let firings = self.memo.model.undriven(vars, node, state);
        let (mut outline, first) =
            (Outline { plain: true, commutes: true, ..Outline::default() }, rows.steps.len());
        self.memo.steps(
            &firings.firings,
            state,
            false,
            self.only_counts,
            #[inline(always)]
            |firing, step| {
                if let Step::SelfLoop = step {
                    outline.self_loops += 1;
                    return Ok(());
                }
                match self.compile(rows, (vars, state), firing, step, None)? {
                    CompiledFiring::SelfLoop => outline.self_loops += 1,
                    CompiledFiring::Step(delta) => rows.steps.push(delta),
                    CompiledFiring::HeldBack(bounds) => rows.note_held_back(&mut outline, &bounds, 0),
                }
                Ok(())
            },
        )?;
        for (rule, fault) in firings.faults.iter().cloned() {
            let step = rows.add_slow(SlowStep::Fault(Needs::default(), rule, fault), None);
            rows.steps.push(step);
        }
        rows.steps[first..].iter().for_each(|delta| rows.note_step(&mut outline, delta));
        outline.undriven = (rows.steps.len() - first) as u32;
        Ok(outline)
    }

    /// Extends an outline, and the driven steps of its row, by what packets drive there.
    fn extend(
        &self,
        rows: &mut Rows,
        owner: Owner,
        outline: &mut Outline,
        steps: &mut Vec<(u64, Delta)>,
        packets: u64,
    ) -> Result<(), Overflow> {
        // All firings are compiled before extra steps change: after an overflow, the row is extended by the same packets again.
        let mut firings = std::mem::take(&mut rows.buffers.firings);
        for bit in each_bit(packets & !outline.known) {
            self.driven(rows, owner, bit, &mut firings)?;
        }
        for (bit, firing) in firings.drain(..) {
            // The row has the first step of each packet, the extra steps have the others.
            let is_first = (outline.drives | outline.idles) & bit == 0;
            match firing {
                CompiledFiring::HeldBack(bounds) => rows.note_held_back(outline, &bounds, bit),
                CompiledFiring::SelfLoop if is_first => outline.idles |= bit,
                CompiledFiring::SelfLoop => rows.extra_of(outline).idles.push(bit),
                CompiledFiring::Step(delta) if is_first => {
                    rows.note_step(outline, &delta);
                    steps.push((bit, delta));
                    outline.drives |= bit;
                }
                CompiledFiring::Step(delta) => rows.extra_of(outline).steps.push((bit, delta)),
            }
        }
        rows.buffers.firings = firings;
        outline.known |= packets;
        Ok(())
    }

    /// Compiles the firings that a packet drives at a node, and adds them to others.
    fn driven(
        &self,
        rows: &mut Rows,
        (vars, node, state): Owner,
        bit: u64,
        compiled: &mut Vec<(u64, CompiledFiring)>,
    ) -> Result<(), Overflow> {
        let at = bit.trailing_zeros() as usize;
        let packet = u32::from(self.layout.packet_at[at]);
        rows.id_counts.packets = rows.id_counts.packets.max(packet + 1);
        let firings = entry(entry(&mut rows.drivers, vars as usize), at).take();
        let firings = firings.unwrap_or_else(|| self.memo.driven(vars, packet, true));
        let target = (node < self.shape.kinds.len()).then_some(node as u32);
        let mut is_driving = target.is_none() && !firings.faults.is_empty();
        for firing in firings.firings.iter().filter(|firing| firing.target == target) {
            is_driving = true;
            self.memo.steps(
                std::slice::from_ref(firing),
                state,
                true,
                self.only_counts,
                |firing, step| {
                    compiled.push((bit, self.compile(rows, (vars, state), firing, step, Some(packet))?));
                    Ok(())
                },
            )?;
        }
        if target.is_none() {
            for (rule, fault) in &firings.faults {
                let step = rows.add_slow(SlowStep::Fault(Needs::default(), *rule, fault.clone()), None);
                compiled.push((bit, CompiledFiring::Step(step)));
            }
        }
        rows.drivers[vars as usize][at] = Some(firings);
        if !is_driving {
            // Whether a packet has firings at a node does not depend on the node's state.
            let not_driving = entry(entry(&mut rows.not_driving, vars as usize), node);
            *not_driving |= bit;
        }
        Ok(())
    }

    /// The row of a group: everything that can happen at any of its nodes.
    fn join(&self, rows: &mut Rows, members: &[Row]) -> Row {
        let known = members.iter().fold(!0, |known, row| known & rows.outline(*row).known);
        let mut joined = Outline { known, plain: true, commutes: true, ..Outline::default() };
        let (first, mut driven, mut extra) = (rows.steps.len(), Vec::new(), ExtraSteps::default());
        for row in members {
            let outline = *rows.outline(*row);
            // The steps of earlier nodes that are taken before one of this node.
            let earlier = low_bits(joined.undriven.min(self.layout.below_packets.count_ones()));
            for at in row.first..row.first + outline.undriven {
                let step = self.after_others(rows, rows.steps[at as usize], earlier);
                rows.steps.push(step);
            }
            for (bit, step) in rows.driven(*row).collect::<Vec<_>>() {
                let earlier = earlier | (joined.drives & bit.wrapping_sub(1));
                driven.push((bit, self.after_others(rows, step, earlier)));
            }
            joined.plain &= outline.plain;
            joined.commutes &= outline.commutes;
            joined.guards |= outline.guards;
            joined.drives |= outline.drives;
            extra.idles.extend(each_bit(joined.idles & outline.idles));
            joined.idles |= outline.idles;
            joined.self_loops += outline.self_loops;
            joined.undriven += outline.undriven;
            let own = rows.extra(outline.extra);
            extra.idles.extend(&own.idles);
            extra.steps.extend(&own.steps);
            extra.held_back.extend(&own.held_back);
        }
        // If a packet drives steps at two nodes, the second one becomes an extra step.
        driven.sort_by_key(|(bit, _)| bit.trailing_zeros());
        for steps in driven.chunk_by(|one, other| one.0 == other.0) {
            rows.steps.push(steps[0].1);
            extra.steps.extend(&steps[1..]);
        }
        if !extra.idles.is_empty() || !extra.steps.is_empty() || !extra.held_back.is_empty() {
            *rows.extra_of(&mut joined) = extra;
        }
        self.finish(rows, joined, first)
    }

    /// A step after which some others of its group sleep, if it commutes with them.
    fn after_others(&self, rows: &mut Rows, step: Delta, others: u64) -> Delta {
        let Some(&(mut effect, _)) = rows.effects.get(step.effect as usize) else { return step };
        effect.sleep_set.iter_mut().for_each(|set| set.in_group = others & set.in_earlier_groups);
        Delta { effect: rows.effect(effect, self.sleep_sets), ..step }
    }
}
