//! What the steps of a program mean to a run in bursts. A rule is judged by what it does, and not by its name,
//! so this works for any network.

use super::candidates::Candidate;
use crate::hash::{splitmix64, stable_hash};
use crate::vec_map::entry;
use verdi_core::{Fairness, Fire, Program, RuleAction, RuleId, StmtKind, Value};
use verdi_machine::{Choice, IndexedModel};

/// What a rule does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// It carries on work that has begun: it delivers a packet, moves one along, or resumes a handler.
    Progress,
    /// It removes a packet.
    Loss,
    /// It copies a packet, or delivers one that stays in flight.
    Copy,
    /// It lets time pass.
    Tick,
    /// It is an input, a timeout or any other fair step.
    Trigger,
    /// It is any other step that need not happen, such as a crash.
    Fault,
}

impl Role {
    fn of(program: &Program, id: RuleId) -> Self {
        let rule = &program.network.rules[id];
        if program.clocks.as_ref().is_some_and(|clocks| clocks.tick == id) {
            return Self::Tick;
        }
        if program.own_timer(id).is_some() {
            return Self::Progress;
        }

        let is_fair = rule.fairness != Fairness::None;
        let delivers = program.fires(id, |it| matches!(it, Fire::Deliver(_)));
        if packet_binder(program, id).is_none() && !delivers {
            let begins_work = program.fires(id, |it| matches!(it, Fire::Input { .. } | Fire::Timeout { .. }));
            return if is_fair || begins_work { Self::Trigger } else { Self::Fault };
        }

        let body = &program.functions[rule.body].body;
        let adds = body.walk().any(|it| matches!(it.kind, StmtKind::Rule(RuleAction::AddPacket(_))));
        let removes = body.walk().any(|it| matches!(it.kind, StmtKind::Rule(RuleAction::RemovePacket(_))));
        match (removes, adds, delivers) {
            (true, _, true) => Self::Progress,
            (false, _, true) if packet_binder(program, id).is_none() => Self::Progress,
            (false, _, true) | (false, true, _) => Self::Copy,
            _ if is_fair => Self::Progress,
            (true, false, _) => Self::Loss,
            _ => Self::Fault,
        }
    }
}

/// The position of the packet among the values that a rule draws.
fn packet_binder(program: &Program, rule: RuleId) -> Option<usize> {
    program.network.rules[rule].binders.iter().position(|binder| binder.ty == program.special.packet)
}

/// What a schedule knows of a step. Nothing in it depends on ids.
#[derive(Clone, Copy, Debug)]
pub(super) struct Meaning {
    pub(super) role: Role,
    /// A hash of steps that differ only in their nodes and their data, such as all inputs `Put`.
    pub(super) sort: u64,
    /// A hash of the packet that it concerns, whatever its age, or of the handler that can resume.
    pub(super) item: u64,
    /// The node that has sent the packet, and the node at which the step happens.
    pub(super) from: Option<u32>,
    pub(super) at: Option<u32>,
    /// Whether that is one of the first two nodes of its kind.
    pub(super) is_at_first_nodes: bool,
}

/// The meanings of the steps of one model.
pub(super) struct Meanings<'a> {
    model: &'a dyn IndexedModel,
    program: &'a Program,
    /// By rule.
    roles: Vec<Role>,
    /// Whether the network delivers packets only without removing them.
    pub(super) keeps_packets: bool,
    /// By choice.
    known: Vec<Option<Meaning>>,
}

impl<'a> Meanings<'a> {
    pub(super) fn new(model: &'a dyn IndexedModel, program: &'a Program) -> Self {
        let rules = || program.network.rules.keys();
        let mut roles: Vec<Role> = rules().map(|rule| Role::of(program, rule)).collect();

        let delivers = |rule: &RuleId| program.fires(*rule, |it| matches!(it, Fire::Deliver(_)));
        let deliveries: Vec<usize> = rules().filter(delivers).map(|rule| rule.as_u32() as usize).collect();
        let keeps_packets = deliveries.iter().all(|rule| roles[*rule] == Role::Copy);
        if keeps_packets {
            deliveries.iter().for_each(|rule| roles[*rule] = Role::Progress);
        }
        Self { model, program, roles, keeps_packets, known: Vec::new() }
    }

    #[inline]
    pub(super) fn of(&mut self, step: &Candidate) -> Meaning {
        match self.known.get(step.choice as usize) {
            Some(Some(meaning)) => *meaning,
            _ => self.learn(step.choice),
        }
    }

    #[cold]
    fn learn(&mut self, choice: u32) -> Meaning {
        let Choice { rule, args } = self.model.choice(choice);
        let declared = &self.program.network.rules[rule];
        let drawn = &args[..declared.binders.len().min(args.len())];
        let packet = packet_binder(self.program, rule).map(|binder| &drawn[binder].fields()[..3]);
        let at = match packet {
            Some(packet) => Some(packet[1].as_node()),
            None => declared.acts_on.map(|acts_on| acts_on.node(&args)),
        };

        let kinds = &self.model.shape().kinds;
        let kind = at.map(|node| kinds[node as usize]);
        let earlier = kinds[..at.unwrap_or_default() as usize].iter().filter(|other| Some(**other) == kind);
        let meaning = Meaning {
            role: self.roles[rule.as_u32() as usize],
            sort: stable_hash(&(rule.as_u32(), kind, outline(drawn, OUTLINE_DEPTH))),
            item: packet.map_or_else(|| stable_hash(&(rule.as_u32(), drawn)), |it| stable_hash(&it)),
            from: packet.map(|packet| packet[0].as_node()),
            at,
            is_at_first_nodes: earlier.count() < 2,
        };
        *entry(&mut self.known, choice as usize).insert(meaning)
    }

    /// The approximate size in bytes.
    pub(super) fn bytes(&self) -> u64 {
        size_of_val(self.known.as_slice()) as u64
    }
}

/// The constructor of an input is inside that of its invocation.
const OUTLINE_DEPTH: u32 = 2;

/// A hash of the outer constructors of some values.
fn outline(values: &[Value], depth: u32) -> u64 {
    let mut hash = 0;
    for value in values.iter().filter(|_| depth > 0) {
        if let Value::Data(tag, fields) = value {
            hash = splitmix64(hash ^ u64::from(*tag)) ^ outline(fields, depth - 1);
        }
    }
    hash
}
