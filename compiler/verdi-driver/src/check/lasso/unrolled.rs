//! A lasso as a run without any reduction: instants are absolute, and each packet and wait has a number of its own.
//!
//! The run is taken twice, side by side: in the machine that was searched, which may shift and forget instants,
//! and in the real one. Of packets that the first cannot tell apart, the oldest is taken. The cycle is repeated
//! until the packets and waits are the same as after an earlier round, in the order of their numbers.

use crate::check::time::matching_choices;
use std::collections::BTreeSet;
use verdi_core::{FieldRole, PacketStore, Program, Value};
use verdi_machine::{Choice, Effect, Machine, Model, PacketMove, Step, World};

/// An infinite run.
pub(super) struct Unrolled {
    /// The real choices of the path and of the first round.
    pub(super) choices: Vec<Choice>,
    /// The first round. If nothing happens any more, it has one moment without a step.
    pub(super) first: Vec<Moment>,
    /// Some rounds that repeat forever, up to a shift of time and numbers.
    pub(super) period: Vec<Moment>,
    /// The numbers of the packets and waits that never end.
    pub(super) lasting: BTreeSet<u64>,
}

/// A world of the cycle, and the step that is taken there.
#[derive(Clone)]
pub(super) struct Moment {
    pub(super) enabled: Vec<Firing>,
    pub(super) taken: Option<Firing>,
    /// The answers that leave the network with their waits in that step.
    pub(super) late_answers: Vec<Value>,
    /// The numbers of the waits that it ends.
    pub(super) ended_waits: Vec<u64>,
}

/// A real choice, with the numbers of the packets that it draws and of the wait that it ends.
#[derive(Clone)]
pub(super) struct Firing {
    pub(super) choice: Choice,
    pub(super) subjects: Vec<u64>,
}

#[derive(Clone, PartialEq)]
struct Packet {
    searched: Value,
    real: Value,
}

#[derive(Clone, PartialEq)]
struct Wait {
    node: u32,
    ticket: Value,
}

/// The run so far.
struct Runs<'a> {
    searched: &'a Machine,
    real: &'a Machine,
    program: &'a Program,
    searched_world: World,
    real_world: World,
    choices: Vec<Choice>,
    /// Each with its number, the oldest first.
    packets: Vec<(u64, Packet)>,
    waits: Vec<(u64, Wait)>,
    next_number: u64,
}

impl Unrolled {
    /// The choices must be a run of `searched` that returns to the world after `back` steps. `None` if they are
    /// none of `real`, or if a guard faults in the cycle, so that it is unknown what is enabled.
    pub(super) fn new(searched: &Machine, real: &Machine, choices: &[Choice], back: usize) -> Option<Self> {
        let mut runs = Runs::new(searched, real)?;
        for choice in &choices[..back] {
            runs.take(choice)?;
        }
        let (mut starts, mut rounds) = (Vec::new(), Vec::new());
        loop {
            let (names, numbers) = (runs.names(), runs.numbers());
            if let Some(at) = starts.iter().position(|(earlier, _)| *earlier == names) {
                // What is not at the same place again has moved up, and will be gone after some more periods.
                let (_, earlier): &(_, Vec<u64>) = &starts[at];
                let lasting = numbers.into_iter().zip(earlier).filter(|(now, then)| now == *then);
                runs.choices.truncate(choices.len());
                return Some(Self {
                    choices: runs.choices,
                    first: Vec::clone(rounds.first()?),
                    period: rounds[at..].concat(),
                    lasting: lasting.map(|(number, _)| number).collect(),
                });
            }
            starts.push((names, numbers));
            rounds.push(runs.round(&choices[back..])?);
        }
    }
}

impl<'a> Runs<'a> {
    fn new(searched: &'a Machine, real: &'a Machine) -> Option<Self> {
        let mut runs = Self {
            searched,
            real,
            program: real.program(),
            searched_world: searched.initial().ok()?,
            real_world: real.initial().ok()?,
            choices: Vec::new(),
            packets: Vec::new(),
            waits: Vec::new(),
            next_number: 0,
        };
        runs.add_first_packets();
        runs.add_waits();
        Some(runs)
    }

    /// The packets and waits as the search has them.
    fn names(&self) -> (Vec<Value>, Vec<Wait>) {
        let packets = self.packets.iter().map(|(_, packet)| packet.searched.clone());
        (packets.collect(), self.waits.iter().map(|(_, wait)| wait.clone()).collect())
    }

    fn numbers(&self) -> Vec<u64> {
        self.packets.iter().map(|it| it.0).chain(self.waits.iter().map(|it| it.0)).collect()
    }

    fn round(&mut self, cycle: &[Choice]) -> Option<Vec<Moment>> {
        if cycle.is_empty() {
            let (late_answers, ended_waits) = Default::default();
            return Some(vec![Moment { enabled: self.enabled()?, taken: None, late_answers, ended_waits }]);
        }
        cycle.iter().map(|choice| Some(Moment { enabled: self.enabled()?, ..self.take(choice)? })).collect()
    }

    fn enabled(&self) -> Option<Vec<Firing>> {
        let choices = self.real.choices(&self.real_world);
        let is_known = choices.faults.is_empty() && self.real.expandable(&self.real_world).is_ok();
        is_known.then(|| choices.enabled.into_iter().map(|choice| self.firing(choice)).collect())
    }

    fn firing(&self, choice: Choice) -> Firing {
        // Packets that the search cannot tell apart can take turns, so the oldest stands for all of them.
        let oldest_like = |real: &Value| {
            let (_, packet) = self.packets.iter().find(|(_, it)| it.real == *real)?;
            Some(self.packets.iter().find(|(_, it)| it.searched == packet.searched)?.0)
        };
        let packets = choice.packets(self.program).filter_map(oldest_like);
        let subjects = packets.chain(self.wait_of(&choice)).collect();
        Firing { choice, subjects }
    }

    /// The number of the wait that a choice ends by a timeout or a `resume`.
    fn wait_of(&self, choice: &Choice) -> Option<u64> {
        let ticket = choice.ticket(self.program)?;
        let node = self.program.network.rules[choice.rule].acts_on?.node(&choice.args);
        self.waits.iter().find(|(_, it)| it.node == node && it.ticket == *ticket).map(|(number, _)| *number)
    }

    /// Takes a choice of the searched machine in both. The moment does not say what is enabled.
    fn take(&mut self, choice: &Choice) -> Option<Moment> {
        let searched = self.searched.step(&self.searched_world, choice);
        let real = self.real_step(&searched)?;
        let taken = self.firing(real.choice.clone());
        let late_answers = self.move_packets(&searched, &real)?;
        let ended_waits = self.end_waits(&real);
        if self.program.start == Some(choice.rule) {
            self.add_first_packets();
        }
        self.add_waits();
        self.choices.push(real.choice);
        Some(Moment { enabled: Vec::new(), taken: Some(taken), late_answers, ended_waits })
    }

    /// The same step in the real machine: with the oldest packets, and the same elements of what is chosen.
    fn real_step(&self, searched: &Step<World>) -> Option<Step<World>> {
        let ends = ((self.searched, &self.searched_world), (self.real, &self.real_world));
        let steps = matching_choices(ends.0, &searched.choice, ends.1).into_iter();
        let positions =
            |step: &Step<World>| step.ran.iter().flat_map(|ran| ran.chosen.clone()).collect::<Vec<_>>();
        steps.map(|choice| self.real.step(&self.real_world, &choice)).min_by_key(|real| {
            let drawn = searched.choice.packets(self.program).zip(real.choice.packets(self.program));
            let ages =
                drawn.map(|(searched, real)| self.place_of(&pair(searched, real)).unwrap_or(usize::MAX));
            (ages.collect::<Vec<_>>(), positions(real) != positions(searched))
        })
    }

    fn place_of(&self, packet: &Packet) -> Option<usize> {
        self.packets.iter().position(|(_, it)| it == packet)
    }

    /// Goes on to the worlds after a step. Returns the answers that leave with their waits.
    fn move_packets(&mut self, searched: &Step<World>, real: &Step<World>) -> Option<Vec<Value>> {
        let (mut removed, mut added) = (Vec::new(), Vec::new());
        for moves in searched.moved.iter().zip(&real.moved) {
            match moves {
                (PacketMove::Removed(one), PacketMove::Removed(other)) => removed.push(pair(one, other)),
                (PacketMove::Added(one), PacketMove::Added(other)) => added.push(pair(one, other)),
                _ => {}
            }
        }
        added.extend(
            self.sent(searched).zip(self.sent(real)).map(|(searched, real)| Packet { searched, real }),
        );
        // A rule may remove a packet before its event, or under the name that it has after it.
        removed.retain(|packet| !self.remove(packet));
        let after = |packet: &Packet| {
            let one = self.searched.packet_after(&self.searched_world, searched, &packet.searched)?;
            Some(Packet {
                searched: one,
                real: self.real.packet_after(&self.real_world, real, &packet.real)?,
            })
        };
        let late = self.packets.iter().filter(|(_, it)| after(it).is_none()).map(|(_, it)| it.real.clone());
        let late: Vec<Value> = late.collect();
        // What was sent may have been released by the same step, or have the ticket of a new wait.
        let added: Vec<Packet> = added.iter().cloned().chain(added.iter().filter_map(after)).collect();
        self.packets = self.packets.iter().filter_map(|(number, it)| Some((*number, after(it)?))).collect();
        (self.searched_world, self.real_world) = (searched.after.clone().ok()?, real.after.clone().ok()?);
        for packet in &removed {
            self.remove(packet);
        }
        added.into_iter().for_each(|packet| self.add(packet));
        if self.program.network.packets == PacketStore::Set {
            let mut seen = BTreeSet::new();
            self.packets.retain(|(_, packet)| seen.insert(packet.searched.clone()));
        }
        Some(late)
    }

    fn sent(&self, step: &Step<World>) -> impl Iterator<Item = Value> {
        let program = self.program;
        let effects = step.ran.iter().flat_map(|ran| ran.effects.iter().map(|effect| (ran.node, effect)));
        effects.filter_map(move |(node, effect)| match effect {
            Effect::Send { to, body } => Some(program.new_packet(node, *to, body.clone())),
            _ => None,
        })
    }

    /// Removes the oldest copy of a packet. Returns whether there is one.
    fn remove(&mut self, packet: &Packet) -> bool {
        self.place_of(packet).map(|at| self.packets.remove(at)).is_some()
    }

    /// Gives a packet a number, if a copy of it is in flight that has none.
    fn add(&mut self, packet: Packet) {
        let known = self.packets.iter().filter(|(_, it)| it.real == packet.real).count() as u64;
        if known < self.real_world.copies(&packet.real) {
            self.packets.push((self.next_number, packet));
            self.next_number += 1;
        }
    }

    /// No instant of a first world is shifted.
    fn add_first_packets(&mut self) {
        self.real_world.packets().iter().for_each(|packet| self.add(pair(packet, packet)));
    }

    fn open_waits(&self) -> Vec<Wait> {
        let at = |node: u32| {
            let fields =
                self.program.kind_of(node).fields.iter().filter(|(_, it)| it.role == FieldRole::Waits);
            let entries =
                fields.flat_map(move |(id, _)| self.real_world.node(node).field(id).as_map().iter());
            entries.map(move |(ticket, _)| Wait { node, ticket: ticket.clone() })
        };
        (0..self.real_world.node_count()).flat_map(at).collect()
    }

    /// Forgets the waits that a step has ended, and returns their numbers. A new wait may have the same ticket:
    /// then the step has chosen the old one, or has sent a request for the new one.
    fn end_waits(&mut self, step: &Step<World>) -> Vec<u64> {
        let request = |packet: Value| {
            let (calls, body) = (self.program.calls.as_ref()?, &packet.fields()[2]);
            let ticket = calls.ticket(body).filter(|_| !calls.is_answer(body))?;
            Some(Wait { node: packet.fields()[0].as_node(), ticket: ticket.clone() })
        };
        let begun: Vec<Wait> = self.sent(step).filter_map(request).collect();
        let (open, chosen) = (self.open_waits(), self.wait_of(&step.choice));
        let has_ended = |(number, wait): &mut (u64, Wait)| {
            Some(*number) == chosen || begun.contains(wait) || !open.contains(wait)
        };
        self.waits.extract_if(.., has_ended).map(|(number, _)| number).collect()
    }

    fn add_waits(&mut self) {
        for wait in self.open_waits() {
            if self.waits.iter().all(|(_, known)| *known != wait) {
                self.waits.push((self.next_number, wait));
                self.next_number += 1;
            }
        }
    }
}

fn pair(searched: &Value, real: &Value) -> Packet {
    Packet { searched: searched.clone(), real: real.clone() }
}
