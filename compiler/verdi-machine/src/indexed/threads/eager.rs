//! When a step may be taken before all others: an ample set of one step (D. Peled, "All from One, One for
//! All", 1993).
//!
//! Let `t` be an enabled step that ends a wait, or a timeout of a declared timer. It is *eager* if:
//!
//! 1. it is quiet for the properties of the search;
//! 2. it is fair, and no bound counts it;
//! 3. it has no competitor: no other step can take its packet, its wait or its timer;
//! 4. only a crash of its node can disable it;
//! 5. its node cannot crash any more, or it changes no field that outlasts a crash.
//!
//! By 2 to 4, a run that is fair or ends in a deadlock takes `t` or crashes its node. If it takes `t`, then
//! by 1 it can do so first. If the node crashes, then by 5 nothing is left of `t` but its packets. What
//! follows depends on the claims:
//!
//! - For claims of single worlds, these packets do no harm, since they need not be delivered. `t` may also be
//!   unfair, and its packet may be lost or copied.
//! - For deadlocks and settled worlds, there must be no such packets.
//! - For other claims of fair runs, they must be [losable](EagerAnalysis::is_losable), and the search lets
//!   each crash lose them. The runs that this adds are not real.
//!
//! A reboot is eager too if it meets 1 to 3, and nothing else can happen at its node. A node that is down
//! then behaves like one that is slow. For fair runs, its crashes must be bounded, because it is unfair to be
//! slow again and again.
//!
//! A request that nobody waits for is an *abandoned read* if its handler, with the arguments that it has, can
//! neither act nor fault. No step that draws it changes anything else, so it can be removed at once, unless
//! the search looks for deadlocks.
//!
//! This module decides what depends only on the program. The search decides the rest.
//!
//! `verdi-explore/src/reduce/eager/rules.rs` has the conditions for each kind of claim. The fast search takes
//! eager steps in `verdi-explore/src/bfs/records/eager.rs`, and the search for liveness in
//! `verdi-explore/src/liveness/build/reduce.rs`.

use super::crashes::{Crashes, disrupts};
use super::network::{RuleUse, only_moves_its_packet};
use super::seen::Readers;
use super::{Analysis, Cause, Quiet};
use crate::Event;
use crate::indexed::classes::Class;
use crate::indexed::{Firing, IndexedMachine, Promises, Update};
use std::collections::BTreeSet;
use verdi_core::reduce::effects_of_call;
use verdi_core::{Fairness, FieldRole, KindId, RuleId, Value};

/// What a search has to know of a program to take eager steps.
pub struct EagerAnalysis<'a> {
    indexed: &'a IndexedMachine<'a>,
    analysis: Analysis,
    crashes: Crashes,
    /// The places of the waits that an eager step may begin.
    later_places: BTreeSet<u32>,
}

impl<'a> EagerAnalysis<'a> {
    pub(super) fn of(indexed: &'a IndexedMachine<'a>, readers: Readers) -> Option<Self> {
        let program = indexed.machine.program();
        let shape = &indexed.shape;
        let has_horizon = shape.packets_max.is_some() || shape.constraint.is_some();
        // An observer may count steps.
        let order_matters = shape.has_clocks || shape.observer_reads.is_some();
        // The steps of a prefix are those of another network.
        let is_plain = program.prefix.is_none() && program.ordered.is_none();
        // A graph with eager steps owes nothing to streams, and a strong rule is of little use without these.
        let needs_streams = readers == Readers::Graph && indexed.has_strong_rule();
        if has_horizon || order_matters || !is_plain || needs_streams {
            return None;
        }

        let analysis = indexed.analyse(readers).filter(|it| !it.seen.emptiness)?;
        // The first step comes before any other.
        let can_fire = |id: &RuleId| !program.never_fires(*id) && program.start != Some(*id);
        let rules: Vec<RuleId> = program.network.rules.keys().filter(can_fire).collect();
        let is_steady = |id: &RuleId| {
            analysis.uses[id.as_u32() as usize] == RuleUse::MayBeQuiet
                && (!indexed.draws_packet(*id) || only_moves_its_packet(program, &program.network.rules[*id]))
        };
        if !rules.iter().all(|id| disrupts(program, *id) || is_steady(id)) {
            return None;
        }

        let crashes = Crashes::of(program, &rules)?;
        let later_places = analysis.code.iter().flat_map(|code| code.later_places()).collect();
        Some(Self { indexed, analysis, crashes, later_places })
    }

    /// Whether any node can crash.
    pub fn may_crash(&self) -> bool {
        !self.crashes.rules.is_empty()
    }

    /// Whether a node can only crash if such a firing is listed for it now.
    pub fn lists_all_crashes(&self) -> bool {
        self.crashes.are_steady
    }

    /// The node that a choice crashes.
    pub fn crashed_by(&self, choice: u32) -> Option<u32> {
        let choice = self.indexed.choices.get(choice);
        self.crashes.rules.contains(&choice.rule).then(|| choice.args[0].as_node())
    }

    /// Whether a firing is a reboot. No other step of its node is eager while it is enabled.
    pub fn is_reboot(&self, firing: &Firing) -> bool {
        matches!(self.indexed.scripts.at(firing.id).event, Some((_, Event::Reboot)))
    }

    /// Whether a firing is a timeout, of a declared timer or of one that ends waits.
    pub fn is_timeout(&self, firing: &Firing) -> bool {
        matches!(self.indexed.scripts.at(firing.id).event, Some((_, Event::Timeout(_))))
    }

    /// Whether any step of a node but its reboot can be eager.
    pub fn may_have_quiet_steps(&self, node: u32) -> bool {
        self.analysis.code[self.indexed.shape.kinds[node as usize] as usize].may_have_quiet_steps()
    }

    /// Whether nothing but a reboot can happen at a node, and no property can tell.
    pub fn is_halted(&self, vars: u32, node: u32) -> bool {
        let Some(down) = self.crashes.down.filter(|_| !self.analysis.seen.vars) else { return false };
        let values = self.indexed.vars.get(vars);
        matches!(&values[down.as_u32() as usize], Value::Set(nodes) if nodes.contains(&Value::Node(node)))
    }

    /// Whether no property sees what the reboot of a node in a state does.
    pub fn is_quiet_reboot(&self, node: u32, state: u32, update: &Update) -> bool {
        let kind = self.indexed.shape.kinds[node as usize];
        let after = update.state.unwrap_or(state);
        let changed = self.analysis.code[kind as usize].changes(&*self.indexed.states, kind, state, after);

        let kind = KindId::from_u32(kind);
        let threads = |state: u32| self.indexed.by_ticket(kind, state, FieldRole::Waits).size();
        let begins_threads = threads(state) != threads(after);
        update.events.is_empty() && !self.analysis.seen.is_changed(kind, changed, begins_threads)
    }

    /// Whether a packet is a request with a ticket that an eager step may have sent.
    pub fn is_losable(&self, packet: u32) -> bool {
        let calls = &self.indexed.machine.program().calls;
        let packet = self.indexed.packets.get(packet);
        let body = &packet.fields()[2];
        let ticket = calls.as_ref().and_then(|calls| calls.ticket(body).filter(|_| !calls.is_answer(body)));
        ticket.is_some_and(|ticket| self.later_places.contains(&ticket.fields()[1].tag()))
    }

    /// Whether a packet is an abandoned read.
    pub fn is_abandoned_read(&self, packet: u32) -> bool {
        let program = self.indexed.machine.program();
        let packet = self.indexed.packets.get(packet);
        let (Some(calls), [client, server, body, ..]) = (&program.calls, packet.fields()) else {
            return false;
        };
        if !(calls.first..calls.release).contains(&body.tag()) || calls.ticket(body).is_some() {
            return false;
        }

        let kind = program.kind_of(server.as_node());
        let Some(handler) = kind.on_message else { return true };
        let running = kind.own_field(FieldRole::Running).filter(|_| self.crashes.stop_messages);
        let fields = Vec::from_iter(running.map(|field| (field, Value::Bool(true))));
        let effects = effects_of_call(program, handler, &[client.clone(), body.clone()], &fields);

        // A guard may let a handler run only once its request is abandoned, and reports say which handlers
        // never ran. They leave out those of the library.
        let is_service = kind.fields.values().any(|field| field.role == FieldRole::Internal);
        !effects.acts && !effects.faults && (is_service || !effects.chooses)
    }

    /// The positions of the bounds that an abandoned read could use up. `None` if there is a bound on a rule
    /// that is fair or delivers.
    pub fn bounds_on_packets(&self) -> Option<Vec<u32>> {
        let program = self.indexed.machine.program();
        let mut positions = Vec::new();
        for (at, bound) in (0..).zip(&program.bounds).filter(|(_, it)| self.indexed.draws_packet(it.rule)) {
            if program.network.rules[bound.rule].fairness != Fairness::None
                || program.fires(bound.rule, |_| true)
            {
                return None;
            }
            positions.extend((bound.limit > 0).then_some(at));
        }
        Some(positions)
    }

    /// The cause of a delivery or a timeout, and what it makes possible if it is quiet. Only fields make it
    /// [last](Quiet::lasts). The arguments are those of [`super::Threads::classify`].
    pub fn classify(
        &self,
        vars: u32,
        firing: &Firing,
        state: u32,
        update: &Update,
    ) -> (Cause, Option<Quiet>) {
        self.indexed.classify_with(&self.analysis, vars, firing, state, update)
    }
}

impl IndexedMachine<'_> {
    fn draws_packet(&self, id: RuleId) -> bool {
        self.rules.iter().any(|rule| rule.id == id && matches!(rule.class, Class::Driven { .. }))
    }
}
