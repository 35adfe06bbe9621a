//! Classification of rules by the parts of a world that their firings depend on.

use super::filters::Filter;
use super::footprint::Footprint;
use crate::machine::order::delivers;
use verdi_core::{
    Ambient, FuncId, LocalId, Operand, PacketStore, Program, Rule, RuleBinder, RuleId, Rvalue, StmtKind, Ty,
};

/// The parts of a world that decide which firings of a rule are enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    /// The variables and a packet in flight, which is the first binder. `heads`: only the first packet of
    /// each queue can be drawn.
    Driven { heads: bool },
    /// The variables.
    Free,
    /// The variables and the state of the node that is the first binder.
    Anchored,
    /// The whole world; see the world rules of [`super`].
    World,
}

/// How the steps of a world rule are found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Listing {
    /// Its firings are listed once for each value of the variables.
    Cached,
    /// They are listed in each world.
    InEachWorld,
    /// The machine takes its steps on a world of values.
    OnValues,
}

/// A rule and the results of its analysis.
#[derive(Debug)]
pub(super) struct ClassifiedRule {
    pub(super) id: RuleId,
    pub(super) class: Class,
    /// For a world rule, how its steps are found.
    pub(super) listing: Listing,
    /// Given if it is a world rule whose firings also drop packets.
    pub(super) filter: Option<Filter>,
    /// Whether the effect of its body depends on the variables.
    pub(super) vars: bool,
    /// Whether its firings wait for operations: the last binder draws all inputs of a node, and those of
    /// callers with an open operation are filtered out later.
    pub(super) waits: bool,
    /// Given if the guard reads more than the class allows, and is asked in each world.
    pub(super) guard: Option<DeferredGuard>,
}

/// A guard that is not evaluated when firings are listed.
#[derive(Debug)]
pub(super) struct DeferredGuard {
    pub(super) func: FuncId,
    /// The positions of the binders that it reads.
    pub(super) binders: Vec<usize>,
}

impl DeferredGuard {
    fn of(program: &Program, func: FuncId) -> Self {
        let function = &program.functions[func];
        let is_read = |binder: &usize| {
            let local = Operand::Local(LocalId::from_u32(*binder as u32));
            function.body.walk().any(|stmt| stmt.operands().contains(&local))
        };
        Self { func, binders: (0..function.params).filter(is_read).collect() }
    }
}

impl ClassifiedRule {
    /// Classifies a rule. `waits`: whether the model can represent operations that firings wait for.
    pub(super) fn of(program: &Program, id: RuleId, waits: bool) -> Self {
        let rule = &program.network.rules[id];
        let body = Footprint::of(program, rule.body);
        let may_wait = waits && program.limits_operations() && draws_inputs(program, rule);
        let vars = body.reads_vars || body.writes_vars;
        // A guard that is not deferred is also evaluated for inputs that are not available, so it must not fault.
        let waits = may_wait && rule.guard.is_none_or(|guard| is_total(program, guard));
        let with_guard = class(program, rule, rule.guard, &body, waits);
        let listing = Listing::InEachWorld;
        let found = Self { id, class: with_guard, listing, filter: None, vars, waits, guard: None };

        // Only the machine knows whether a world rule's delivery overtakes a packet.
        let may_overtake = program.ordered.is_some() && delivers(program, rule);
        let filter = Filter::of(program, rule, &body).filter(|_| !may_overtake);
        let needs_values = !body.reads_vars_only() || reads_order(program, rule, &body);
        if program.start == Some(id) || needs_values && filter.is_none() {
            return Self { class: Class::World, listing: Listing::OnValues, ..found };
        }

        if program.passes_time(id) || filter.is_some() {
            let is_local = |func: FuncId| Footprint::of(program, func).reads_vars_only();
            let is_free = rule.binders.iter().all(|binder| is_local(binder.domain));
            let guard = rule.guard.filter(|guard| is_free && !is_local(*guard));
            let listing = if is_free { Listing::Cached } else { Listing::InEachWorld };
            let guard = guard.map(|guard| DeferredGuard::of(program, guard));
            return Self { class: Class::World, listing, filter, guard, ..found };
        }

        let Some(guard) = rule.guard.filter(|_| with_guard == Class::World) else { return found };
        match class(program, rule, None, &body, may_wait) {
            Class::World => found,
            class => Self { class, waits: may_wait, guard: Some(DeferredGuard::of(program, guard)), ..found },
        }
    }
}

/// Whether a rule needs to know more of the messages that keep their order than which is the first of its queue. One that delivers must not
/// overtake any, and one that loses or copies them chooses among their copies.
fn reads_order(program: &Program, rule: &Rule, body: &Footprint) -> bool {
    let Some(ordered) = &program.ordered else { return false };
    if !delivers(program, rule) {
        return body.moves_packets;
    }
    let is_packet = |binder: &&RuleBinder| binder.ty == program.special.packet;
    let Some(heads) = rule.binders.first().and_then(|binder| packets(program, binder.domain)) else {
        return true;
    };
    rule.binders.iter().filter(is_packet).count() > 1
        || !heads && ordered.declared == PacketStore::Fifo
        || class(program, rule, None, body, false) == Class::World
}

fn class(program: &Program, rule: &Rule, guard: Option<FuncId>, body: &Footprint, waits: bool) -> Class {
    if !body.reads_vars_only() {
        return Class::World;
    }
    let mut domains: Vec<_> =
        rule.binders.iter().map(|binder| Footprint::of(program, binder.domain)).collect();
    if waits && let Some(inputs) = domains.last_mut() {
        inputs.reads_trace = false;
    }
    let guard = guard.map(|guard| Footprint::of(program, guard)).unwrap_or_default();
    let later = || domains.iter().skip(1).chain([&guard]);
    if let Some(heads) = rule.binders.first().and_then(|binder| packets(program, binder.domain)) {
        return if later().all(Footprint::reads_vars_only) { Class::Driven { heads } } else { Class::World };
    }
    if domains.iter().chain([&guard]).all(Footprint::reads_vars_only) {
        return Class::Free;
    }
    let first = rule.binders.first().zip(domains.first());
    let anchored = first.is_some_and(|(binder, domain)| {
        *program.types.get(binder.ty) == Ty::Node
            && domain.reads_vars_only()
            && later().all(Footprint::reads_first_node_only)
            && body.fires.iter().all(|at| *at == Some(0))
    });
    if anchored { Class::Anchored } else { Class::World }
}

/// Whether the domain of the last binder is exactly the inputs of a node.
fn draws_inputs(program: &Program, rule: &Rule) -> bool {
    let domain = rule.binders.last().and_then(|binder| program.functions[binder.domain].sole_value());
    matches!(domain, Some(Rvalue::Read(Ambient::Inputs(_))))
}

/// Whether a function cannot fault: it has no calls and no loops, and none of its operations can fault.
pub(super) fn is_total(program: &Program, func: FuncId) -> bool {
    program.functions[func].body.walk().all(|stmt| match &stmt.kind {
        StmtKind::Assign(_, Rvalue::Op(op, _)) => op.info().faults.is_empty(),
        StmtKind::Assign(..) => stmt.callee().is_none(),
        StmtKind::Call(..) | StmtKind::For { .. } | StmtKind::Assert(..) => false,
        StmtKind::If(..) | StmtKind::Scope(..) | StmtKind::Leave(_) | StmtKind::Return(_) => true,
        // A guard does none of these.
        StmtKind::Node(_) | StmtKind::Rule(_) => false,
    })
}

/// Whether a function returns exactly the packets in flight: `Some(true)` for the first of each queue,
/// `Some(false)` for each distinct packet.
fn packets(program: &Program, func: FuncId) -> Option<bool> {
    match program.functions[func].sole_value()? {
        Rvalue::Read(Ambient::DistinctPackets) => Some(false),
        Rvalue::Read(Ambient::Heads) => Some(true),
        _ => None,
    }
}
