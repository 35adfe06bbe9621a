//! Answers that every fair run may as well take at once (R. Lipton, "Reduction: A Method of Proving
//! Properties of Parallel Programs", 1975).
//!
//! Let `t` deliver an answer to a [silent](verdi_core::Calls::silent) place. The handler then touches nothing
//! but its own wait, and only adds packets and waits. A search for liveness may follow `t` alone, with all
//! that it chooses, if:
//!
//! 1. no liveness property can see what `t` changes, and no horizon, observer or clock depends on its time;
//! 2. the only steps are inputs, timeouts and plain deliveries, and their rules cannot see it either;
//! 3. no handler of messages declares its fairness, so a stream of packets has one promise;
//! 4. `t` is fair.
//!
//! By 2, the request was delivered once, so there is no other answer, and `t` stays enabled until it is
//! taken. By 4, every fair run takes it. By 2, it commutes with the steps before it, up to the numbers of
//! tickets, which no program reads. By 1, moving it to the front changes no verdict.
//!
//! The run stays fair if that is done again and again. It still has all its steps: only the delivery of a
//! request leads to more answers, so no cycle consists of such steps alone. And `t` enables only the packets
//! and waits that it makes. One of these that lasts forever is enabled in both runs alike from some time on.
//! By 2, a packet that does not last is delivered or leaves with its wait. By 3, that keeps every promise that it
//! may enable by being sent sooner.
//!
//! This module decides 1 to 3. The search decides 4, which a handler may override.

use super::IndexedMachine;
use super::footprint::{Footprint, StatePart};
use verdi_core::{
    Ambient, DataRole, Fire, FuncId, LocalId, Operand, PacketStore, Program, Rule, RuleAction, RuleId,
    Rvalue, StmtKind, TyId,
};

/// What a search has to know to take answers at once.
pub struct Fusion<'a> {
    indexed: &'a IndexedMachine<'a>,
    /// The rule that delivers them.
    deliver: RuleId,
}

impl<'a> Fusion<'a> {
    pub(super) fn of(indexed: &'a IndexedMachine<'a>) -> Option<Self> {
        let (program, shape) = (indexed.machine.program(), &indexed.shape);
        let live = program.properties.values().filter(|property| property.kind.is_live());
        let is_visible = live.flat_map(|it| &it.parts).any(|part| sees_answers(program, part.func));
        let has_horizon =
            shape.packets_max.is_some() || shape.depth_max.is_some() || shape.constraint.is_some();
        // An observer may count steps. In a queue, it matters which of two handlers sends first.
        let order_matters =
            shape.has_clocks || shape.observer_reads.is_some() || shape.packets != PacketStore::Bag;
        // The steps of a prefix are those of another network.
        let is_plain = program.prefix.is_none() && program.ordered.is_none();
        if program.calls.as_ref()?.silent.is_empty()
            || is_visible
            || has_horizon
            || order_matters
            || !is_plain
            || has_fair_message_handler(program)
        {
            return None;
        }
        let rules = &program.network.rules;
        let deliver = rules.keys().find(|id| only_delivers(program, *id))?;
        // The first step comes before any answer.
        let mut others = rules.keys().filter(|id| *id != deliver && Some(*id) != program.start);
        others
            .all(|id| program.never_fires(id) || commutes(program, &rules[id]))
            .then_some(Self { indexed, deliver })
    }

    /// The packet that a choice delivers, if that is an answer for a silent place.
    pub fn answer_of(&self, choice: u32) -> Option<u32> {
        let (calls, choice) =
            (self.indexed.machine.program().calls.as_ref()?, self.indexed.choices.get(choice));
        let packet = choice.args.first().filter(|_| choice.rule == self.deliver)?;
        calls.silent_ticket(&packet.fields()[2])?;
        Some(self.indexed.packets.id(packet.clone()))
    }
}

fn has_fair_message_handler(program: &Program) -> bool {
    let handlers = program.with_callees(program.kinds.values().filter_map(|kind| kind.on_message));
    let is_fairness =
        |ty: TyId| program.types.as_data(ty).is_some_and(|(_, data)| data.role == DataRole::Fairness);
    handlers
        .into_iter()
        .any(|func| program.functions[func].locals.values().any(|local| is_fairness(local.ty)))
}

/// Whether a function may read anything that a silent handler changes: packets, waits, and the timers that
/// end waits.
fn sees_answers(program: &Program, func: FuncId) -> bool {
    let footprint = Footprint::of(program, func);
    let is_of_waits = |part: StatePart| match part {
        StatePart::Timers => true,
        StatePart::Field(kind, field) => program.kinds[kind].fields[field].role.holds_threads(),
    };
    footprint.reads_packets || footprint.states.iter().any(|(_, part)| is_of_waits(*part))
}

/// The statements of a rule's body, without its `return`.
fn statements<'p>(program: &'p Program, rule: &Rule) -> Vec<&'p StmtKind> {
    let stmts = program.functions[rule.body].body.stmts.iter().map(|stmt| &stmt.kind);
    stmts.filter(|kind| !matches!(kind, StmtKind::Return(_))).collect()
}

fn binder(at: usize) -> Operand {
    Operand::Local(LocalId::from_u32(at as u32))
}

/// Whether a rule removes any packet and delivers it, and only the network's variables can hold it back.
/// These never change, because no rule that [`commutes`] writes them.
fn only_delivers(program: &Program, id: RuleId) -> bool {
    let rule = &program.network.rules[id];
    let [packet] = &rule.binders[..] else { return false };
    let body =
        [RuleAction::RemovePacket(binder(0)), RuleAction::Fire(Fire::Deliver(binder(0)))].map(StmtKind::Rule);
    program.functions[packet.domain].sole_value() == Some(&Rvalue::Read(Ambient::DistinctPackets))
        && statements(program, rule).into_iter().eq(&body)
        && rule.guard.is_none_or(|guard| Footprint::of(program, guard).reads_vars_only())
        && program.bounds.iter().all(|bound| bound.rule != id)
}

/// Whether a rule only causes inputs and timeouts, and sees nothing of a silent handler but the timers that
/// it fires.
fn commutes(program: &Program, rule: &Rule) -> bool {
    let is_plain = |kind: &StmtKind| match kind {
        StmtKind::Rule(RuleAction::Fire(Fire::Input { .. } | Fire::Timeout { .. })) => true,
        other => !matches!(other, StmtKind::Rule(_)),
    };
    let called = program.with_callees([rule.body]);
    let mut stmts = called.iter().flat_map(|func| program.functions[*func].body.walk());
    // Such a timeout is owed to a single wait, if the rule says at which node that is.
    let only_fires_it = |at: usize| match program.functions[rule.binders[at].domain].sole_value() {
        Some(&Rvalue::Read(Ambient::Timers(node))) => {
            let timeout = StmtKind::Rule(RuleAction::Fire(Fire::Timeout { timer: binder(at), at: node }));
            rule.acts_on.is_some() && statements(program, rule) == [&timeout]
        }
        _ => false,
    };
    let domains = (0..rule.binders.len()).filter(|at| !only_fires_it(*at)).map(|at| rule.binders[at].domain);
    let mut functions = domains.chain(rule.guard).chain([rule.body]);
    stmts.all(|stmt| is_plain(&stmt.kind)) && !functions.any(|func| sees_answers(program, func))
}
