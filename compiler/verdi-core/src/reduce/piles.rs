//! How a program depends on the packets in flight, for searches that forget the size of a *pile* of equal
//! packets.

mod quantifiers;

use super::facts::{Facts, facts};
use super::monotone::{Change, Monotonicity};
use crate::{
    Block, Context, Fire, FuncId, PacketStore, Program, Property, PropertyKind, Rule, RuleAction, Stmt,
    StmtKind,
};
use cranelift_entity::SecondaryMap;
use quantifiers::ignores_copies;

/// What matters of the packets in flight. Each variant demands more of a search than the one before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PacketUse {
    /// Whatever can happen or be found in a world can also with more packets, and with more left of its
    /// bounds.
    Monotone,
    /// It matters which packets are in flight, but not how many copies stand next to each other.
    Presence,
    /// The number of copies may matter.
    Count,
}

/// How the parts of a program use the packets in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PacketUses {
    /// Its rules, observers and limits together.
    pub steps: PacketUse,
    /// Each property, by id.
    pub properties: Vec<PacketUse>,
}

/// How a verified program uses the packets in flight.
pub fn packet_uses(program: &Program) -> PacketUses {
    let analysis = Analysis { program, facts: facts(program) };
    let properties = program.properties.values().map(|property| analysis.of_property(property));
    PacketUses { steps: analysis.of_steps(), properties: properties.collect() }
}

struct Analysis<'a> {
    program: &'a Program,
    facts: SecondaryMap<FuncId, Facts>,
}

impl Analysis<'_> {
    fn reads_packets(&self, func: FuncId) -> bool {
        self.facts[func].packets.is_some()
    }

    fn of_steps(&self) -> PacketUse {
        let program = self.program;
        let observers = program.observers.values().flat_map(|observer| observer.functions());
        let is_observed = observers.chain(program.constraint).any(|func| self.reads_packets(func));
        if is_observed || program.packets_max.is_some() {
            return PacketUse::Count;
        }

        // One more packet may hold back time, or the packets behind it.
        let may_block = program.has_packet_ages() || program.network.packets == PacketStore::Fifo;
        let of_network = if may_block { PacketUse::Presence } else { PacketUse::Monotone };
        program.network.rules.values().map(|rule| self.of_rule(rule)).fold(of_network, Ord::max)
    }

    fn of_rule(&self, rule: &Rule) -> PacketUse {
        let is_all_packets = |domain: &FuncId| self.program.functions[*domain].lists_packets();
        let (packet_domains, other_domains): (Vec<FuncId>, Vec<FuncId>) =
            rule.binders.iter().map(|binder| binder.domain).partition(is_all_packets);
        let mut code = other_domains.into_iter().chain(rule.guard).chain([rule.body]);
        if code.any(|func| self.reads_packets(func)) {
            return PacketUse::Count;
        }

        // A search lets one more copy stand for all larger piles.
        let body = &self.program.functions[rule.body].body;
        if self.removals(body) > 1 {
            return PacketUse::Count;
        }

        // Time waits for a timeout that is enabled, and this one is enabled by a packet.
        let fires_timer = body.fires().any(|fire| matches!(fire, Fire::Timeout { .. }));
        if fires_timer && !packet_domains.is_empty() { PacketUse::Presence } else { PacketUse::Monotone }
    }

    /// The most packets that a block removes, or 2 if there may be more.
    fn removals(&self, block: &Block) -> u32 {
        let of_stmt = |stmt: &Stmt| {
            let callee = stmt.callee().map(|func| &self.program.functions[func]);
            let called = callee.filter(|callee| callee.context == Context::Rule).map(|callee| &callee.body);
            let inner = stmt.blocks().chain(called).map(|block| self.removals(block)).max().unwrap_or(0);
            match stmt.kind {
                StmtKind::Rule(RuleAction::RemovePacket(_)) => 1,
                StmtKind::For { .. } => 2 * inner,
                _ => inner,
            }
        };
        block.stmts.iter().map(of_stmt).sum::<u32>().min(2)
    }

    fn of_property(&self, property: &Property) -> PacketUse {
        let helpful = match property.kind {
            PropertyKind::Invariant => Change::Decreasing,
            PropertyKind::Reach => Change::Increasing,
            PropertyKind::NoDeadlock => return PacketUse::Presence,
            PropertyKind::NoFault
                if self.program.properties.values().any(|it| self.may_fault_by_packets(it)) =>
            {
                let faulting =
                    self.program.properties.values().filter(|other| self.may_fault_by_packets(other));
                return faulting.map(|other| self.of_reads(other)).fold(PacketUse::Presence, Ord::max);
            }
            PropertyKind::NoFault => return PacketUse::Monotone,
            PropertyKind::LeadsTo | PropertyKind::Eventually(_) => Change::Equal,
            PropertyKind::SettledInvariant | PropertyKind::SettledReach => return PacketUse::Count,
        };
        if self.may_fault_by_packets(property) {
            return self.of_reads(property);
        }

        // The analysis compares sets of packets, so a result that is monotone does not depend on copies.
        let mut monotonicity = Monotonicity::new(self.program);
        let readers = property.parts.iter().filter(|part| self.reads_packets(part.func));
        let uses = readers.map(|part| match monotonicity.result(part.func) {
            change if change == helpful || change == Change::Equal => PacketUse::Monotone,
            Change::Decreasing | Change::Increasing => PacketUse::Presence,
            _ if ignores_copies(self.program, part.func) => PacketUse::Presence,
            _ => PacketUse::Count,
        });

        // One more packet can make a run unfair.
        let least = if property.kind.is_live() { PacketUse::Presence } else { PacketUse::Monotone };
        uses.fold(least, Ord::max)
    }

    /// What both the value and the runtime errors of a property depend on.
    fn of_reads(&self, property: &Property) -> PacketUse {
        let only_quantifies = property.parts.iter().all(|part| ignores_copies(self.program, part.func));
        if only_quantifies { PacketUse::Presence } else { PacketUse::Count }
    }

    /// Whether the packets may decide if a property has a runtime error, in the part that reads them or in a
    /// later one.
    fn may_fault_by_packets(&self, property: &Property) -> bool {
        let mut parts = property.parts.iter().skip_while(|part| !self.reads_packets(part.func));
        parts.any(|part| self.facts[part.func].fault.is_some())
    }
}
