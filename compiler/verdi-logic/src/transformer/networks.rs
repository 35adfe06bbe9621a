//! Whether the steps of a transformed system under one network are steps that the subject may take under another.

use super::packet_rules::{PacketRule, delivers, delivers_any, loses_packets, packet_rule, repeats_packets};
use super::{Refusal, Result};
use smol_str::SmolStr;
use verdi_core::{Op, PacketStore, Span};
use verdi_hir::hir::{
    Code, Condition, CtorRef, Effect, EventClass, Expr, ExprKind, Fire, FiredEvent, NetVar, Network, Pattern,
    Place, PlaceRoot, Program, Rule, Stmt, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, VisitorMut, preorder, preorder_with_calls};

/// What the subject's network allows whenever the transformed system's does.
#[derive(Clone, Debug)]
pub(super) struct Allowed {
    pub(super) messages: Deliveries,
    pub(super) inputs: bool,
    pub(super) timeouts: bool,
    pub(super) reboots: bool,
    /// Whether the transformer says `durable inner`, so that crashes and reboots are no steps of the subject.
    pub(super) hides_crashes: bool,
    /// The rules that lose or repeat a packet, by name.
    pub(super) packet_rules: Vec<(SmolStr, PacketRule)>,
    /// Whether any packet can be lost at any time.
    pub(super) losses: bool,
    /// Whether any packet can be repeated at any time.
    pub(super) copies: bool,
    /// Whether packets are in queues, so that only the first one of a pair can be delivered.
    pub(super) has_queues: bool,
}

/// When the subject may get a message that is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Deliveries {
    Never,
    /// In a step that delivers a packet between the same nodes. Both networks restrict such steps alike.
    WithPackets,
    Always,
}

impl Allowed {
    /// Which events of the subject `from` allows whenever `to` does, or why a step under `to` changes more than events can.
    pub(super) fn between(
        program: &Program,
        from: &Network,
        to: &Network,
        hides_crashes: bool,
    ) -> Result<Self> {
        let refuse = |span: Span, what: &str| Err(Refusal { span, what: what.to_owned() });
        if from.packets == PacketStore::Set {
            return refuse(
                from.span,
                "a subject whose packets are a `set`\nName a network with a `bag` after `from`.",
            );
        }
        if !has_variables(to, from) {
            return refuse(
                from.span,
                "a variable that only the subject's network has\nLet the network after `to` extend this one.",
            );
        }
        if !has_resume_guards(to, from) || !from.resume_guards.iter().all(|it| reads_only_ends(&it.body)) {
            return refuse(
                from.span,
                "a restriction of `resume` that the transformed system may not obey\n\
                 Give both networks the same one, and let it read only nodes and variables.",
            );
        }

        let mut allowed = Self::by(from, hides_crashes);
        for rule in &to.rules {
            let Actions { writes, packets, event, has_others } = actions(rule);
            if has_others {
                return refuse(rule.span, "a rule with one event or another\nWrite a rule for each event.");
            }
            if goes_on_after_handler(rule) {
                return refuse(
                    rule.span,
                    "a rule that does more than set variables after its event\nPut the event last.",
                );
            }
            let writes = writes.iter().any(|name| from.vars.iter().any(|var| var.name == *name));
            let twin = from.rules.iter().any(|other| allows(other, rule));
            let is_crash = matches!(event, Some(FiredEvent::Crash | FiredEvent::Reboot));
            let is_hidden = hides_crashes && is_crash;
            let changes_subject = writes || event == Some(FiredEvent::Crash) && !is_hidden;
            if changes_subject && (!twin || is_hidden) {
                return refuse(
                    rule.span,
                    "a rule that changes the subject in a way that its own network does not\n\
                     Give the network after `from` this rule too, or hide crashes with `durable inner`.",
                );
            }
            if writes && (packets || event.is_some() && !is_crash) {
                return refuse(
                    rule.span,
                    "a rule that changes a variable and more\nChange the variable in a rule of its own.",
                );
            }
            // A proof does not have the subject's timers, so it would miss the steps that these allow.
            allowed.timeouts &= !reads_timers(program, rule) || event == Some(FiredEvent::Timeout) && twin;
            match event {
                Some(FiredEvent::Deliver) => {
                    if allowed.messages == Deliveries::WithPackets && !(twin && delivers(rule)) {
                        allowed.messages = Deliveries::Never;
                    }
                }
                Some(FiredEvent::Input) => allowed.inputs &= twin,
                Some(FiredEvent::Timeout) => allowed.timeouts &= twin,
                Some(FiredEvent::Reboot) => allowed.reboots &= twin,
                Some(FiredEvent::Crash) => {}
                None => {
                    let change = packet_rule(rule).filter(|_| twin && !allowed.has_queues);
                    allowed.packet_rules.extend(change.map(|change| (rule.name.clone(), change)));
                }
            }
        }
        Ok(allowed)
    }

    /// The most that a network allows, before the rules of the other one are compared with its own.
    fn by(from: &Network, hides_crashes: bool) -> Self {
        let has_queues = from.packets == PacketStore::Fifo;
        let messages = match from.rules.iter().any(|rule| delivers_any(rule, has_queues)) {
            true => Deliveries::Always,
            false if has_queues => Deliveries::Never,
            false => Deliveries::WithPackets,
        };
        Self {
            messages,
            inputs: true,
            timeouts: true,
            reboots: !hides_crashes,
            hides_crashes,
            packet_rules: Vec::new(),
            losses: !has_queues && from.rules.iter().any(loses_packets),
            copies: !has_queues && from.rules.iter().any(repeats_packets),
            has_queues,
        }
    }
}

/// Whether a rule reads which timers are armed.
pub(crate) fn reads_timers(program: &Program, rule: &Rule) -> bool {
    let mut found = false;
    let code = rule.domains.iter().chain(&rule.guards).chain([&rule.body]).map(|it| &it.body);
    preorder_with_calls(program, code, |it| {
        found |= matches!(it, TreeNode::Expr(Expr { kind: ExprKind::Timers(_), .. }));
    });
    found
}

/// Whether a network can crash nodes.
pub(super) fn crashes(network: &Network) -> bool {
    network.rules.iter().any(|rule| {
        let Actions { event, has_others, .. } = actions(rule);
        event == Some(FiredEvent::Crash) || has_others
    })
}

/// Whether a network gives every input to every node at any time.
pub(super) fn gives_all_inputs(network: &Network) -> bool {
    network.rules.iter().any(|rule| {
        let gives_inputs = event_class(rule) == Some(EventClass::Input) && is_plain(rule);
        let domains: Vec<&ExprKind> = rule.domains.iter().map(|domain| &domain.body.kind).collect();
        let draws_all = matches!(domains.as_slice(), [ExprKind::Nodes(None), ExprKind::Inputs(_)]);
        gives_inputs && draws_all && rule.guards.is_empty()
    })
}

/// Whether every step that a network allows is one that the `other` allows, too.
pub fn is_within(network: &Network, other: &Network) -> bool {
    let has_twin = |rule: &Rule| other.rules.iter().any(|twin| is_same_rule(twin, rule));
    if !has_resume_guards(network, other) {
        return false;
    }
    network.packets == other.packets && has_variables(network, other) && network.rules.iter().all(has_twin)
}

/// A network without the rules that draw a timer. It has the same steps for a system that has no timers.
pub fn without_timeouts(network: &Network) -> Network {
    let draws_timer = |rule: &Rule| rule.domains.iter().any(|it| matches!(it.body.kind, ExprKind::Timers(_)));
    let rules = network.rules.iter().filter(|rule| !draws_timer(rule)).cloned().collect();
    Network { rules, ..network.clone() }
}

/// Whether a network has all restrictions of `resume` that another one has.
fn has_resume_guards(network: &Network, other: &Network) -> bool {
    other.resume_guards.iter().all(|guard| network.resume_guards.iter().any(|own| is_same(own, guard)))
}

/// Whether a network has the variables of another one.
fn has_variables(network: &Network, other: &Network) -> bool {
    other.vars.iter().all(|var| {
        let is_it = |it: &NetVar| it.name == var.name && it.ty == var.ty && is_same(&it.init, &var.init);
        network.vars.iter().any(is_it)
    })
}

/// What a rule does.
struct Actions {
    /// The variables that it may change.
    writes: Vec<SmolStr>,
    /// Whether it may change the packets in flight by itself.
    packets: bool,
    event: Option<FiredEvent>,
    /// Whether it fires another event in another case.
    has_others: bool,
}

fn actions(rule: &Rule) -> Actions {
    let mut actions = Actions { writes: Vec::new(), packets: false, event: None, has_others: false };
    preorder(&rule.body.body, |it| match it {
        TreeNode::Place(Place { root: PlaceRoot::NetVar(name), .. }) => actions.writes.push(name.clone()),
        TreeNode::Stmt(stmt) => {
            actions.packets |= matches!(stmt.kind.effect(), Effect::Packets);
            if let Effect::Fire(event) = stmt.kind.effect() {
                actions.has_others |= actions.event.is_some_and(|before| before != event);
                actions.event = Some(event);
            }
        }
        _ => {}
    });
    actions
}

/// The class of the handlers that a rule runs.
pub(super) fn event_class(rule: &Rule) -> Option<EventClass> {
    match actions(rule).event? {
        FiredEvent::Deliver => Some(EventClass::Message),
        FiredEvent::Input => Some(EventClass::Input),
        FiredEvent::Timeout => Some(EventClass::Timeout),
        FiredEvent::Reboot => Some(EventClass::Reboot),
        FiredEvent::Crash => None,
    }
}

/// Whether one rule can do what another does, whenever that one can, for systems with other packets, inputs and timers. Packets have
/// the same source and destination for both.
fn allows(rule: &Rule, other: &Rule) -> bool {
    is_plain(other) && is_same_rule(rule, other)
}

/// Whether one rule can do what another does, whenever that one can.
fn is_same_rule(rule: &Rule, other: &Rule) -> bool {
    let same_domains = rule.domains.len() == other.domains.len()
        && rule.domains.iter().zip(&other.domains).all(|(a, b)| is_same(a, b));
    let allowed = |guard: &Code| other.guards.iter().any(|it| is_same(it, guard));
    same_domains && is_same(&rule.body, &other.body) && rule.guards.iter().all(allowed)
}

/// Whether what a rule does depends on nothing but nodes, network variables, and the event that it fires or its packet.
fn is_plain(rule: &Rule) -> bool {
    let event = actions(rule).event;
    let handles_packet = delivers(rule) || packet_rule(rule).is_some();
    let is_plain_domain = |domain: &Code| match &domain.body.kind {
        ExprKind::Nodes(None) | ExprKind::NetVar(_) => true,
        ExprKind::Packets | ExprKind::DistinctPackets => handles_packet,
        ExprKind::Inputs(node) => event == Some(FiredEvent::Input) && reads_only_ends(node),
        ExprKind::Timers(node) => event == Some(FiredEvent::Timeout) && reads_only_ends(node),
        _ => false,
    };
    let is_plain_stmt = |stmt: &Stmt| match &stmt.kind {
        StmtKind::Fire(Fire::Input { invocation: drawn, at } | Fire::Timeout { timer: drawn, at }) => {
            matches!(drawn.kind, ExprKind::Local(_)) && reads_only_ends(at)
        }
        StmtKind::Fire(Fire::Crash(node) | Fire::Reboot(node)) => reads_only_ends(node),
        _ => sets_variable(stmt),
    };
    let body = match &rule.body.body.kind {
        ExprKind::Block(stmts, None) => stmts.iter().all(is_plain_stmt),
        _ => false,
    };
    rule.domains.iter().all(is_plain_domain)
        && rule.guards.iter().all(|guard| reads_only_ends(&guard.body))
        && (body || handles_packet)
}

/// Whether a statement only changes a variable, to something that no handler affects.
fn sets_variable(stmt: &Stmt) -> bool {
    match &stmt.kind {
        StmtKind::Assign(place, value) => place.path.is_empty() && reads_only_ends(value),
        StmtKind::Update(place, _, args) => place.path.is_empty() && args.iter().all(reads_only_ends),
        _ => false,
    }
}

/// Whether a rule may look at the world after a handler has run. A proof cuts the handler into pieces, so it
/// would run the rest of the rule before the handler has sent anything.
fn goes_on_after_handler(rule: &Rule) -> bool {
    event_class(rule).is_some() && !fires_only_at_end(&rule.body.body)
}

/// Whether nothing follows an event of some code, except statements that [set variables](sets_variable).
fn fires_only_at_end(expr: &Expr) -> bool {
    match &expr.kind {
        _ if !fires(expr) => true,
        ExprKind::Block(stmts, last) => match (stmts.iter().position(fires), last) {
            (None, Some(last)) => fires_only_at_end(last),
            (Some(at), None) => {
                let ends_with_event = match &stmts[at].kind {
                    StmtKind::Fire(_) => count_events(&stmts[at]) == 1,
                    StmtKind::Expr(inner) => fires_only_at_end(inner),
                    _ => false,
                };
                ends_with_event && stmts[at + 1..].iter().all(sets_variable)
            }
            _ => false,
        },
        ExprKind::If(Condition::Expr(test) | Condition::Let(_, test), then, otherwise) => {
            !fires(&**test) && fires_only_at_end(then) && otherwise.as_deref().is_none_or(fires_only_at_end)
        }
        ExprKind::Match(value, arms) => {
            !fires(&**value) && arms.iter().all(|arm| fires_only_at_end(&arm.body))
        }
        _ => false,
    }
}

fn fires<'a>(code: impl Into<TreeNode<'a>>) -> bool {
    count_events(code) > 0
}

/// The number of statements in some code that fire an event.
fn count_events<'a>(code: impl Into<TreeNode<'a>>) -> usize {
    let mut count = 0;
    preorder(code, |it| {
        count += usize::from(matches!(it, TreeNode::Stmt(Stmt { kind: StmtKind::Fire(_), .. })))
    });
    count
}

/// Whether an expression reads nothing but network variables, nodes, and the sources and destinations of packets.
fn reads_only_ends(expr: &Expr) -> bool {
    match &expr.kind {
        ExprKind::Get(packet, CtorRef::Packet, 0 | 1) => matches!(packet.kind, ExprKind::Local(_)),
        ExprKind::Local(_) => matches!(expr.ty, Ty::Node | Ty::Bool | Ty::Int),
        ExprKind::NetVar(_) | ExprKind::Bool(_) | ExprKind::Int(_) => true,
        ExprKind::Op(op, args) => *op != Op::NodeIndex && args.iter().all(reads_only_ends),
        ExprKind::And(a, b) | ExprKind::Or(a, b) => reads_only_ends(a) && reads_only_ends(b),
        _ => false,
    }
}

/// Whether two pieces of code are the same text.
fn is_same(a: &Code, b: &Code) -> bool {
    let [a, b] = [a, b].map(|code| {
        let mut code = code.clone();
        Unplaced.visit_code(&mut code);
        format!("{code:?}")
    });
    a == b
}

/// Removes places in the source.
struct Unplaced;

impl VisitorMut for Unplaced {
    fn visit_code(&mut self, code: &mut Code) {
        code.locals.values_mut().for_each(|local| local.span = Span::default());
        self.walk_code(code);
    }

    fn visit_expr(&mut self, expr: &mut Expr) {
        expr.span = Span::default();
        self.walk_expr(expr);
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        stmt.span = Span::default();
        self.walk_stmt(stmt);
    }

    fn visit_pattern(&mut self, pattern: &mut Pattern) {
        pattern.span = Span::default();
        self.walk_pattern(pattern);
    }

    fn visit_place(&mut self, place: &mut Place) {
        place.path.iter_mut().for_each(|step| step.span = Span::default());
        self.walk_place(place);
    }
}
