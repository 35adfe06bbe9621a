//! Finds the sources of steps, and the steps of each in a state.

use super::{Delta, ListKey, ListedStep, NONE, StepBuilder, StepKind, StepList, StepTable};
use crate::bfs::slow::SlowStep;
use crate::tuning::SPENT_RUN_MAX;
use crate::vec_map::entry;
use std::ops::Range;
use std::slice::from_ref;
use verdi_core::PacketStore;
use verdi_machine::Firing;

/// A node, or a packet with some of the firings that it drives, under some variables of the network. Its steps depend on one word of a
/// record, and on which counters are 0.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Source {
    /// Its position in [`StepTable::origins`].
    pub(super) id: u32,
    /// The position of that word. It is that of the variables if the steps happen at no node.
    pub(crate) word: u32,
    /// The counters that may hold back its steps, a bit for each. If a step has another one, that is looked at in each world.
    counters: u32,
    /// Whether the source with the next id belongs to the same packet, which drives firings at several nodes.
    pub(crate) has_next: bool,
}

impl Source {
    /// The key of its steps in a world. `exhausted` are the counters that are 0 there.
    #[inline(always)]
    pub(crate) fn key(self, record: &[u32], exhausted: u32) -> ListKey {
        ListKey::new(self.id, record[self.word as usize], exhausted & self.counters)
    }
}

/// The sources under some variables.
#[derive(Debug, Default)]
pub(crate) struct Sources {
    /// By node. If anything can happen at no node, a source for that follows.
    pub(crate) nodes: Vec<Source>,
    /// The first source of each packet: behind the first of its queue, and otherwise.
    packets: [Vec<Option<Source>>; 2],
}

impl Sources {
    /// The first source of each packet, if it is known.
    #[inline(always)]
    pub(crate) fn of_packets(&self, is_head: bool) -> &[Option<Source>] {
        &self.packets[usize::from(is_head)]
    }
}

/// What the steps of a source are made from.
#[derive(Debug)]
pub(super) struct Origin {
    pub(super) source: Source,
    vars: u32,
    driver: Driver,
}

#[derive(Debug)]
enum Driver {
    /// One past the last for no node.
    Node(usize),
    Packet(u32, Vec<Driven>),
}

/// Something that a packet drives.
#[derive(Clone, Debug)]
enum Driven {
    Firing(Firing),
    /// The position of a delta that is the same in every state.
    Step(u32),
}

impl StepBuilder<'_> {
    /// The sources under some variables.
    #[inline(always)]
    pub(crate) fn sources<'s>(&self, steps: &'s mut StepTable, vars: u32) -> &'s Sources {
        if steps.sources.get(vars as usize).is_none_or(Option::is_none) {
            self.add_nodes(steps, vars);
        }
        steps.sources[vars as usize].get_or_insert_default()
    }

    #[cold]
    fn add_nodes(&self, steps: &mut StepTable, vars: u32) {
        let (owners, free) = (self.memo.model.counter_nodes(), self.memo.model.free(vars));
        let count = self.layout.nodes + usize::from(!free.firings.is_empty() || !free.faults.is_empty());
        let source = |node: usize| {
            let target = (node < self.layout.nodes).then_some(node as u32);
            let own = (0..).zip(&owners).filter(|(_, owner)| owner.is_none() || **owner == target);
            self.add_source(steps, vars, target, own.map(|(counter, _)| counter), Driver::Node(node))
        };
        let nodes = (0..count).map(source).collect();
        *entry(&mut steps.sources, vars as usize) = Some(Sources { nodes, ..Sources::default() });
    }

    /// The first source of a packet. `is_head` is false if it is behind the first of its queue.
    pub(crate) fn packet_source(
        &self,
        steps: &mut StepTable,
        (vars, packet): (u32, u32),
        is_head: bool,
    ) -> Source {
        let known = self.sources(steps, vars).of_packets(is_head).get(packet as usize).copied().flatten();
        known.unwrap_or_else(|| self.add_packet(steps, (vars, packet), is_head))
    }

    #[cold]
    fn add_packet(&self, steps: &mut StepTable, (vars, packet): (u32, u32), is_head: bool) -> Source {
        let (all, first) = (self.memo.driven(vars, packet, is_head), steps.origins.len());
        let mut rest = all.firings.as_slice();
        loop {
            let target = rest.iter().find_map(|firing| firing.target);
            let is_here = |firing: &&Firing| firing.target.is_none() || firing.target == target;
            let (firings, later) = rest.split_at(rest.iter().take_while(is_here).count());
            let mut driven: Vec<Driven> = firings.iter().cloned().map(Driven::Firing).collect();
            if later.is_empty() {
                let faults = all.faults.iter().cloned();
                driven.extend(faults.map(|(rule, fault)| Driven::Step(steps.add_fault(rule, fault))));
            }
            let counters = firings.iter().flat_map(|firing| &firing.counters).map(|(_, counter)| *counter);
            let source = self.add_source(steps, vars, target, counters, Driver::Packet(packet, driven));
            if later.is_empty() {
                break;
            }
            steps.origins[source.id as usize].source.has_next = true;
            rest = later;
        }
        let sources = steps.sources[vars as usize].get_or_insert_default();
        *entry(&mut sources.packets[usize::from(is_head)], packet as usize)
            .insert(steps.origins[first].source)
    }

    fn add_source(
        &self,
        steps: &mut StepTable,
        vars: u32,
        target: Option<u32>,
        counters: impl Iterator<Item = u32>,
        driver: Driver,
    ) -> Source {
        let word = target.map_or(self.layout.vars(), |node| self.layout.node(node as usize)) as u32;
        let changing = counters.filter(|counter| self.shape.counters[*counter as usize] > 0);
        let counters = changing.fold(0, |all, counter| all | bit_of(counter));
        let source = Source { id: steps.origins.len() as u32, word, counters, has_next: false };
        steps.origins.push(Origin { source, vars, driver });
        source
    }

    /// Where the steps of a key's source and state are in [`StepTable::all`]. Unless it `keeps` them for
    /// other counters, the next call may remove them.
    fn all_steps(&self, steps: &mut StepTable, key: ListKey, keeps: bool) -> Range<usize> {
        let (source, state) = key.source_and_state();
        if let Some(&(from, to)) = steps.kept.get(&(source, state)) {
            return from as usize..to as usize;
        }
        let from = steps.kept_len;
        steps.all.truncate(from);
        let is_complete = self.add_steps(steps, source as usize, state, key.exhausted);
        if keeps && is_complete {
            steps.kept_len = steps.all.len();
            steps.kept.insert((source, state), (from as u32, steps.kept_len as u32));
        }
        from..steps.all.len()
    }

    /// Appends the steps of a source to [`StepTable::all`]. `word` is what a record has for it. Returns
    /// `false` if it has left out some that the `exhausted` counters hold back.
    fn add_steps(&self, steps: &mut StepTable, source: usize, word: u32, exhausted: u32) -> bool {
        let origin = &mut steps.origins[source];
        let is_at_node = origin.source.word as usize != self.layout.vars();
        let (vars, state) = (origin.vars, if is_at_node { word } else { 0 });
        match &mut origin.driver {
            &mut Driver::Node(node) => {
                let firings = self.memo.model.undriven(vars, node, state);
                let is_complete = self.add_unspent(steps, (vars, state), &firings.firings, exhausted);
                for (rule, fault) in firings.faults.iter().cloned() {
                    let step = steps.add_fault(rule, fault);
                    steps.all.push(step);
                }
                is_complete
            }
            Driver::Packet(packet, all_driven) => {
                let (packet, mut all_driven) = (*packet, std::mem::take(all_driven));
                let first = steps.all.len();
                for driven in &mut all_driven {
                    match driven {
                        Driven::Step(step) => steps.all.push(*step),
                        Driven::Firing(firing) => {
                            self.add_firings(steps, (vars, state), from_ref(firing), Some(packet))
                        }
                    }
                    if matches!(driven, Driven::Firing(Firing { target: None, .. })) {
                        *driven = Driven::Step(steps.all[steps.all.len() - 1]);
                    }
                }
                let is_idle = |at: &u32| steps.deltas[*at as usize].is_idle;
                steps.has_ignored_packet |= is_at_node && steps.all[first..].iter().all(is_idle);
                steps.origins[source].driver = Driver::Packet(packet, all_driven);
                true
            }
        }
    }

    /// Adds the steps of some firings. If the `exhausted` counters hold back many, one step of each counter
    /// suffices to show that its bound is reached, and the others are not run. Returns whether it has added
    /// all.
    fn add_unspent(
        &self,
        steps: &mut StepTable,
        place: (u32, u32),
        firings: &[Firing],
        exhausted: u32,
    ) -> bool {
        let spent_counter = |firing: &Firing| match firing.counters[..] {
            [(..u64::BITS, counter)] if firing.needs.are_none() => bit_of(counter) & exhausted,
            _ => 0,
        };
        if exhausted == 0 || firings.iter().filter(|it| spent_counter(it) != 0).nth(SPENT_RUN_MAX).is_none() {
            self.add_firings(steps, place, firings, None);
            return true;
        }

        let mut shown = 0;
        for firing in firings {
            let counter = spent_counter(firing);
            if counter & shown == 0 {
                let before = steps.all.len();
                self.add_firings(steps, place, from_ref(firing), None);
                shown |= if steps.all.len() > before { counter } else { 0 };
            }
        }
        false
    }

    /// Adds the list of a key.
    #[cold]
    pub(crate) fn add_list(&self, steps: &mut StepTable, key: ListKey) -> StepList {
        let counters = steps.origins[key.source_and_state().0 as usize].source.counters;
        let is_zero =
            |counter: u32| key.exhausted & bit_of(counter) != 0 || self.shape.counters[counter as usize] == 0;
        let mut list = StepList { first: steps.listed.len() as u32, ..StepList::default() };
        for position in self.all_steps(steps, key, counters != 0) {
            let at = steps.all[position];
            if let Some(bound @ ..u64::BITS) = holding_back(steps, at, is_zero) {
                list.held_back |= 1 << bound;
                continue;
            }
            let Delta { fingerprint, kind, counter, added, releases, makes_numbers, .. } =
                steps.deltas[at as usize];
            // The packets may be in flight already.
            let adds_to_set = self.layout.store == PacketStore::Set && added.0 != added.1;
            let is_enabled = counter == NONE || counters & !key.exhausted & bit_of(counter) != 0;
            let is_simple =
                matches!(kind, StepKind::Plain | StepKind::SelfLoop) && is_enabled && !adds_to_set;
            list.transitions += u32::from(is_simple);
            if kind != StepKind::SelfLoop || self.lists_self_loops {
                steps.listed.push(ListedStep {
                    fingerprint,
                    delta: at,
                    is_simple,
                    has_releases: releases != NONE,
                    makes_numbers,
                });
                list.len += 1;
            }
        }
        steps.lists.insert(key, list);
        list
    }
}

/// The bound that holds back the step at a position, if nothing else keeps it from being taken. `is_zero` says which counters are known to be 0.
fn holding_back(steps: &StepTable, at: u32, is_zero: impl Fn(u32) -> bool) -> Option<u32> {
    let delta = &steps.deltas[at as usize];
    match delta.kind {
        StepKind::HeldBack => Some(delta.bound.into()),
        StepKind::Plain | StepKind::SelfLoop => {
            (delta.counter != NONE && is_zero(delta.counter)).then_some(delta.bound.into())
        }
        StepKind::Slow => match &steps.slow[delta.choice as usize] {
            SlowStep::Firing(Firing { counters, needs, .. }, _) if needs.are_none() => match counters[..] {
                [(bound, counter)] if is_zero(counter) => Some(bound),
                _ => None,
            },
            _ => None,
        },
    }
}

/// The bit of a counter; 0 if it has none.
fn bit_of(counter: u32) -> u32 {
    1_u32.checked_shl(counter).unwrap_or(0)
}
