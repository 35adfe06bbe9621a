//! What fairness is owed to, in worlds whose instants are shifted and whose tickets are used again.
//!
//! Fairness is defined on runs in which every packet and wait has a number of its own. It is owed to each
//! stream of packets, to each other firing, and to each single packet and wait for as long as that exists.
//!
//! A world names a packet by its value, and a wait by its ticket. Such a name is used again, and the name of
//! a packet changes: it ages, its instants recede, and it loses its ticket. But each of these happens only
//! finitely often. So what exists forever has, from some time on, a name that no tick changes and that no step
//! [ends](Ending). Conversely, if a run ends a name again and again, nothing has that name forever, provided
//! that of equal packets the oldest leaves first. A promise to a single packet or wait is therefore kept by
//! the steps that take it, and by those that end its name.
//!
//! `verdi-explore/src/liveness/labels.rs` records promises on the edges of the liveness graph.
//! `verdi-driver/src/check/lasso/` checks each lasso again, without reductions.

use super::renaming::all_renamed;
use super::{IndexedMachine, IndexedWorld, PacketOp, Release, Tickets, Update};
use crate::machine::order::delivers;
use crate::{Choice, Effect, PacketMove};
use verdi_core::{Fairness, RuleAction, StmtKind, Value};

/// A firing that a run has to take, as often as its fairness says.
#[derive(Clone, Debug)]
pub struct Promise {
    /// The firing. Choices whose promises have the same firing and the same `is_single` keep each other's.
    pub firing: Choice,
    /// Whether it is owed to single packets or to a wait.
    pub is_single: bool,
    /// Its fairness.
    pub fairness: Fairness,
    /// What keeps it as well.
    pub kept_by: Vec<Ending>,
}

/// Something that a step ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Ending {
    /// A copy of the packet with this id.
    Packet(u32),
    /// A wait, with its packets. That one node of several has answered counts too, because it happens only
    /// finitely often to one wait.
    Wait {
        /// The node that waits.
        node: u32,
        /// The id of the ticket. `None` means all waits.
        ticket: Option<u32>,
    },
    /// An answer of the stream with this id leaves with its wait, which counts as its delivery.
    Answer(u32),
}

impl From<Release> for Ending {
    fn from(Release { asker, ticket, .. }: Release) -> Self {
        Self::Wait { node: asker, ticket }
    }
}

/// The promises of choices, and what steps end.
pub trait Promises {
    /// Whether a stream can have different packets, or a handler can wait. If not, there are no promises to
    /// single packets, because it is enough to serve the oldest of equal ones first.
    fn are_for_singles(&self) -> bool;

    /// Whether some rule is strongly fair.
    fn has_strong_rule(&self) -> bool;

    /// The promises that a choice keeps, and that are enabled where it is. There are one or two.
    fn of_choice(&self, choice: u32) -> Vec<Promise>;

    /// Whether the rule of a choice may remove packets.
    fn may_remove(&self, choice: u32) -> bool;

    /// The packets that a choice removes in a world, and its releases. The rest of the update is left out.
    /// This is slow, and meant for the steps of world rules.
    fn removals(&self, world: &IndexedWorld, choice: u32) -> Update;

    /// The id of the stream of a packet.
    fn stream(&self, packet: u32) -> u32;

    /// The id of the stream of a packet, if that is an answer.
    fn stream_of_answer(&self, packet: u32) -> Option<u32>;

    /// The choice, including what its handler has chosen, with each node `i` replaced by `renaming[i]`. Its
    /// promises are the renamed ones, in the same order.
    fn renamed(&self, renaming: &[u32], choice: u32) -> u32;
}

impl IndexedMachine<'_> {
    /// Whether a tick leaves a packet as it is.
    fn has_lasting_name(&self, packet: &Value) -> bool {
        self.machine
            .aging(None, 1, |_| Some(0))
            .is_none_or(|aging| aging.packet(packet).as_ref() == Ok(packet))
    }

    /// What ends a packet, or changes its name.
    fn ends_of_packet(&self, packet: &Value) -> Vec<Ending> {
        let id = self.packets.id(packet.clone());
        let of_wait = self.of_packet(id).map(|ticket| ends_of_wait(ticket.asker, ticket.id));
        std::iter::once(Ending::Packet(id)).chain(of_wait.into_iter().flatten()).collect()
    }
}

fn ends_of_wait(node: u32, ticket: u32) -> [Ending; 2] {
    [Some(ticket), None].map(|ticket| Ending::Wait { node, ticket })
}

impl Promises for IndexedMachine<'_> {
    fn are_for_singles(&self) -> bool {
        self.shape.has_clocks || self.machine.program().waits()
    }

    fn has_strong_rule(&self) -> bool {
        self.machine.program().network.rules.values().any(|rule| rule.fairness == Fairness::Strong)
    }

    fn of_choice(&self, choice: u32) -> Vec<Promise> {
        let (program, choice) = (self.machine.program(), self.choices.get(choice));
        let (rule, fairness) = (&program.network.rules[choice.rule], choice.fairness(program));
        let single = |kept_by| Promise { firing: choice.firing(program), is_single: true, fairness, kept_by };
        if !self.are_for_singles() {
            return vec![Promise { is_single: false, ..single(Vec::new()) }];
        }
        if let (Some(ticket), Some(acts_on)) = (choice.ticket(program), rule.acts_on)
            && choice.packets(program).next().is_none()
        {
            return vec![single(ends_of_wait(acts_on.node(&choice.args), self.ticket_to_id(ticket)).into())];
        }
        let packets: Vec<&Value> = choice.packets(program).collect();
        let answers = packets.iter().filter(|_| delivers(program, rule));
        let answers = answers.filter_map(|packet| self.stream_of_answer(self.packets.id((*packet).clone())));
        let kept_by = answers.map(Ending::Answer).collect();
        let mut all =
            vec![Promise { firing: choice.for_streams(program), is_single: false, fairness, kept_by }];
        if fairness != Fairness::None
            && !packets.is_empty()
            && packets.iter().all(|it| self.has_lasting_name(it))
        {
            all.push(single(packets.iter().flat_map(|packet| self.ends_of_packet(packet)).collect()));
        }
        all
    }

    fn may_remove(&self, choice: u32) -> bool {
        let program = self.machine.program();
        let mut stmts =
            program.functions[program.network.rules[self.choices.get(choice).rule].body].body.walk();
        stmts.any(|stmt| matches!(stmt.kind, StmtKind::Rule(RuleAction::RemovePacket(_))))
    }

    fn removals(&self, world: &IndexedWorld, choice: u32) -> Update {
        let (choice, mut update) = (self.choices.get(choice), Update::default());
        if self.machine.program().passes_time(choice.rule) || self.shape.start == Some(choice.rule) {
            return update;
        }
        let step = self.machine.step(&self.ids_to_world(world), &choice);
        for moved in step.moved {
            if let PacketMove::Removed(packet) = moved {
                update.packets.push(PacketOp::Remove(self.packets.id(packet)));
            }
        }
        for ran in &step.ran {
            for effect in &ran.effects {
                if let Effect::Release { peer, ticket } = effect {
                    let ticket = ticket.as_ref().map(|ticket| self.ticket_to_id(ticket));
                    update.releases.push(Release { asker: ran.node, peer: Some(*peer), ticket });
                }
            }
        }
        update
    }

    fn stream(&self, packet: u32) -> u32 {
        let packet = self.packets.get(packet);
        self.streams.id(self.machine.program().stream_of(&packet))
    }

    fn stream_of_answer(&self, packet: u32) -> Option<u32> {
        let (program, packet) = (self.machine.program(), self.packets.get(packet));
        let (calls, body) = (program.calls.as_ref()?, &packet.fields()[2]);
        calls.ticket(body).filter(|_| calls.is_answer(body))?;
        Some(self.streams.id(program.stream_of(&packet)))
    }

    fn renamed(&self, renaming: &[u32], choice: u32) -> u32 {
        let old = self.choices.get(choice);
        all_renamed(renaming, &old.args)
            .map_or(choice, |args| self.choices.id(Choice { rule: old.rule, args }))
    }
}
