//! Systems and transformers: kinds of nodes with their state, timers, procs and handlers.

use super::{
    Code, Expr, ExprKind, FieldId, FnId, KindId, Monitor, NetworkId, Pattern, ProcId, Proof, Property,
    PropertyRef, Span, Stmt, StmtKind, Subject, SystemId, TransformerId, Ty, TyParamId, TypeId, Variant,
    Wait, WaitFor,
};
use crate::visit::{TreeNode, preorder};
use cranelift_entity::PrimaryMap;
use smol_str::SmolStr;
use verdi_core::{Durability, FieldRole, Op, TimerRole};

/// A system.
#[derive(Clone, Debug)]
pub struct System {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: String,
    /// `extern`: a machine that is replaced by the user's own code when it is deployed.
    pub external: bool,
    /// Its type parameters.
    pub type_params: Vec<TyParamId>,
    /// Its value parameters.
    pub params: Vec<Param>,
    /// Of `system A(…) = B(…)`: the right-hand side. The members are then empty.
    pub alias: Option<Subject>,
    /// Of a transformed system: the transformer and its subject.
    pub transformed: Option<(TransformerId, SystemId)>,
    /// Of a transformed system whose transformer has a `lift`: how its worlds are mapped to worlds of the subject.
    pub lifting: Option<Lifting>,
    /// Of a transformed system: the data types that hold the subject's messages and states.
    pub subject_types: Vec<TypeId>,
    /// What it declares, with calls and waits rewritten into handlers.
    pub members: Members,
    /// The rule that ends `yield` and `await until`, if a handler has one of these. It follows the rules of the network.
    pub resume: Option<super::Rule>,
    /// The rule that runs `on down`, if a node has that handler. It follows `resume`.
    pub down: Option<super::Rule>,
    /// The rule that tells a watcher of a crash, if processes have numbers. It follows `down`.
    pub announcing: Option<super::Rule>,
    /// Whether it stands for a node at the top of a file, of which systems have instances.
    pub is_node: bool,
    /// If it has calls or waits: the same before that.
    pub written: Option<Box<Written>>,
}

/// A system with its calls and waits as they are written.
#[derive(Clone, Debug)]
pub struct Written {
    /// What it declares.
    pub members: Members,
    /// The type that the rewriting defines for the names of waits.
    pub ticket: TypeId,
    /// The type that it defines for their places and variables.
    pub wait: TypeId,
    /// The type that it defines for the crashes that `on down` handles, if a node watches another.
    pub notice: Option<TypeId>,
    /// These places, without those at which only a deployed node waits.
    pub places: super::WaitPlaces,
    /// See [`verdi_core::Calls::statements`].
    pub statements: Vec<u32>,
    /// Whether the network may copy a packet. A connection repeats nothing, so this is false for the requests
    /// and answers of the calls that issue or take a handle. `None` if there are no such calls.
    pub copy_guard: Option<Code>,
}

/// `on call`: a request, and the handler that answers it.
#[derive(Clone, Debug)]
pub struct Call {
    /// Its fairness, if it declares one.
    pub fairness: Option<verdi_core::Fairness>,
    /// Its name and fields.
    pub request: Variant,
    /// The type of its answer, if that has a value.
    pub result: Option<Ty>,
    /// The kind that answers.
    pub kind: KindId,
    /// The kind that asks, if only one may.
    pub asker: Option<KindId>,
    /// From `on` to the end of its head.
    pub span: Span,
    /// The line in which it begins.
    pub line: u32,
    /// `when e`.
    pub guard: Option<Expr>,
    /// What it does. Its parameters are the node that asks and the fields.
    pub code: Code,
}

/// A refinement mapping: from worlds of a transformed system to worlds of its subject.
#[derive(Clone, Debug)]
pub struct Lifting {
    /// From a node to its state, of a data type with a constructor for each kind of the subject.
    pub state: FnId,
    /// The packets, as a list of records `(src, dst, body)`.
    pub packets: FnId,
    /// For each timer of the subject, by position in its [`Members::timers`]: the timer of the transformed system.
    pub timers: Vec<u32>,
}

/// A transformer.
#[derive(Clone, Debug)]
pub struct Transformer {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its documentation.
    pub doc: String,
    /// The name of its subject parameter.
    pub subject: SmolStr,
    /// Whether it takes a machine rather than a system.
    pub machine: bool,
    /// Its other parameters.
    pub params: Vec<Param>,
    /// `from a to b`: the network that the subject is correct under.
    pub from: Option<NetworkId>,
    /// `from a to b`: the network that the transformed system is correct under.
    pub to: Option<NetworkId>,
    /// What it declares.
    pub members: Members,
    /// Its `lift`: the subject's state of a node (the parameter), and the subject's packets.
    pub lift: Option<(Code, Option<Code>)>,
    /// Whether it says `durable inner`, so that its subject never crashes.
    pub hides_crashes: bool,
}

impl Transformer {
    /// Whether its `lift` says `state n = n.inner`.
    pub fn lifts_inner_state(&self) -> bool {
        let Some((state, _)) = &self.lift else { return false };
        let ExprKind::InnerState(Some(node)) = &state.body.kind else { return false };
        matches!(node.kind, ExprKind::Local(local) if state.params.first() == Some(&local))
    }
}

/// A value parameter of a system or transformer.
#[derive(Clone, Debug)]
pub struct Param {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Its type.
    pub ty: Ty,
    /// Its default, which may use the parameters before it.
    pub default: Option<Code>,
}

/// What a system or transformer declares. Its kinds refer to messages, inputs, outputs and timers by position.
#[derive(Clone, Debug, Default)]
pub struct Members {
    /// All messages.
    pub messages: Vec<Variant>,
    /// The calls of all kinds. Once they are rewritten, the request and the answer of each follow the declared messages.
    pub calls: Vec<Call>,
    /// Who watches whom, once the calls are rewritten.
    pub watchers: Watchers,
    /// See [`verdi_core::Program::wait_spans`].
    pub wait_spans: std::collections::BTreeMap<u32, Vec<Span>>,
    /// See [`verdi_core::Calls::has_loops`].
    pub has_loops: bool,
    /// The lines that wait for answers without `within`, in order.
    pub unlimited_waits: Vec<u32>,
    /// The inputs of all kinds.
    pub inputs: Vec<Variant>,
    /// The outputs of all kinds.
    pub outputs: Vec<Variant>,
    /// The timers of all kinds. Kinds that declare the same name share an entry only if the schedules agree.
    pub timers: Vec<Timer>,
    /// Its kinds of nodes.
    pub kinds: PrimaryMap<KindId, Kind>,
    /// What it requires, in source order: each is a `bool` over parameters and nodes, and reads no state. Every instance
    /// that is checked, run or emitted satisfies them.
    pub requires: Vec<Code>,
    /// Its properties, in source order.
    pub properties: Vec<Property>,
    /// Its monitors.
    pub monitors: Vec<Monitor>,
    /// Its proof by hand. Only the program of [`check_proofs`](crate::check_proofs) has any.
    pub proof: Option<Box<Proof>>,
}

impl Members {
    /// The number of declared messages. In a system that is rewritten, this is the position of the first request.
    pub fn first_request(&self) -> u32 {
        self.messages.partition_point(|message| !message.role.has_ticket()) as u32
    }

    /// In a system as it is written: the handlers, calls and procs of a kind.
    pub fn code_of(&self, id: KindId) -> impl Iterator<Item = &Code> {
        let kind = &self.kinds[id];
        let calls = self.calls.iter().filter(move |call| call.kind == id).map(|call| &call.code);
        let handlers = kind.handlers.iter().map(|handler| &handler.code);
        handlers.chain(calls).chain(kind.procs.values().map(|proc| &proc.code))
    }

    /// In a system as it is written: the waits in the code of a kind.
    pub(crate) fn waits_of(&self, id: KindId) -> Vec<Wait> {
        let mut waits = Vec::new();
        for code in self.code_of(id) {
            preorder(&code.body, |node| {
                if let TreeNode::Expr(expr) = node
                    && let ExprKind::Wait(wait, _) = expr.kind
                {
                    waits.push(wait);
                }
            });
        }
        waits
    }

    /// In a system as it is written: the procs that the nodes of a kind spawn, each with the wait before its first step.
    pub fn spawned_procs(&self, id: KindId) -> impl Iterator<Item = (&Proc, Wait)> {
        let kind = &self.kinds[id];
        let mut lines = std::collections::BTreeMap::new();
        for code in self.code_of(id) {
            preorder(&code.body, |node| {
                if let TreeNode::Stmt(Stmt { kind: StmtKind::Spawn { proc, line, .. }, .. }) = node {
                    lines.insert(*proc, *line);
                }
            });
        }
        let wait = |line| Wait { until: WaitFor::Step, timeout_us: None, line, number: 0 };
        lines.into_iter().map(move |(proc, line)| (&kind.procs[proc], wait(line)))
    }

    /// The timer whose firing is a step of the rule `resume`, if any wait ends in that way.
    pub fn resume_timer(&self) -> Option<u32> {
        self.timer_with(TimerRole::Resume)
    }

    /// The first timer with a role.
    pub fn timer_with(&self, role: TimerRole) -> Option<u32> {
        self.timers.iter().position(|timer| timer.role == role).map(|at| at as u32)
    }

    /// Its monitors and then its invariants: the name of each, how a claim refers to it, and the code that says whether it holds.
    pub fn safety_properties(&self) -> impl Iterator<Item = (&SmolStr, PropertyRef, &Code)> {
        let monitors =
            (0..).zip(&self.monitors).map(|(at, it)| (&it.name, PropertyRef::Monitor(at), &it.holds));
        monitors.chain((0..).zip(&self.properties).filter_map(|(at, it)| match &it.kind {
            super::PropertyKind::Invariant { code, .. } => Some((&it.name, PropertyRef::Property(at), code)),
            super::PropertyKind::Settled { .. }
            | super::PropertyKind::LeadsTo(..)
            | super::PropertyKind::Eventually(..) => None,
        }))
    }

    /// What the monitors add to a world: for each whether it holds, and then the fields of each, named as an invariant reads them.
    pub fn monitor_variables(&self) -> Vec<super::NetVar> {
        let holds = self.monitors.iter().map(|Monitor { name, span, holds, .. }| {
            let init = Code {
                body: Expr { kind: super::ExprKind::Bool(true), ..holds.body.clone() },
                ..holds.clone()
            };
            super::NetVar {
                name: format!("{name}{}", verdi_core::HIDDEN).into(),
                span: *span,
                ty: Ty::Bool,
                init,
            }
        });
        let fields = self.monitors.iter().flat_map(|monitor| {
            monitor.fields.values().map(|Field { name, span, ty, init, .. }| super::NetVar {
                name: format!("{}.{name}", monitor.name).into(),
                span: *span,
                ty: ty.clone(),
                init: init.clone(),
            })
        });
        holds.chain(fields).collect()
    }

    /// The position among these of what [`ExprKind::Monitor`](super::ExprKind::Monitor) reads.
    pub fn monitor_variable(&self, monitor: u32, field: Option<FieldId>) -> usize {
        let earlier: usize = self.monitors.iter().take(monitor as usize).map(|it| it.fields.len()).sum();
        field.map_or(monitor as usize, |it| self.monitors.len() + earlier + it.as_u32() as usize)
    }

    /// The name in the declaration of a property or monitor. Built-in properties have none.
    pub fn property_span(&self, property: &PropertyRef) -> Option<Span> {
        match property {
            PropertyRef::Property(at) => self.properties.get(*at as usize).map(|property| property.span),
            PropertyRef::Monitor(at) => self.monitors.get(*at as usize).map(|monitor| monitor.span),
            PropertyRef::Linearizable | PropertyRef::NoFault | PropertyRef::DeadlockFree => None,
        }
    }
}

/// A timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timer {
    /// Its name.
    pub name: SmolStr,
    /// Whether it is an `every` timer.
    pub every: bool,
    /// The least delay and the end of the range of delays, unless it is declared without.
    pub delays: Option<[Delay; 2]>,
    /// What its firing means.
    pub role: TimerRole,
}

/// A duration in the declaration of a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delay {
    /// A literal, in microseconds.
    Fixed(u64),
    /// The value of a constant, which may read the parameters of the system.
    Computed(FnId),
}

impl Timer {
    /// Whether it ends waits, and is not declared.
    pub fn ends_waits(&self) -> bool {
        self.role != TimerRole::Declared
    }

    /// The constants among its delays.
    pub(crate) fn constants_mut(&mut self) -> impl Iterator<Item = &mut FnId> {
        self.delays.iter_mut().flatten().filter_map(|delay| match delay {
            Delay::Fixed(_) => None,
            Delay::Computed(constant) => Some(constant),
        })
    }
}

/// A kind of node.
#[derive(Clone, Debug)]
pub struct Kind {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// The number of its nodes; `None` for a single node.
    pub count: Option<Code>,
    /// In a transformer: whether this wraps the subject's nodes (`node for S.Node`).
    pub wraps_subject: bool,
    /// Its state.
    pub fields: PrimaryMap<FieldId, Field>,
    /// Its inputs, by position in [`Members::inputs`].
    pub inputs: Vec<u32>,
    /// Its outputs, by position in [`Members::outputs`].
    pub outputs: Vec<u32>,
    /// Its timers, by position in [`Members::timers`].
    pub timers: Vec<u32>,
    /// Its handlers, in order.
    pub handlers: Vec<Handler>,
    /// Its procs.
    pub procs: PrimaryMap<ProcId, Proc>,
    /// Of a node from a library: the functions that state its invariants. Only proofs read them.
    pub invariants: Vec<FnId>,
    /// Of a node from a library: whether its waiting handlers go on after a crash.
    pub keeps_waits: bool,
    /// Of an instance of a node that is `strict` by default: the constant that has this argument.
    pub strict: Option<FnId>,
}

impl Kind {
    /// Whether the number of its nodes is a parameter, or the length of one. Proofs then assume a node.
    pub fn is_counted_by_parameter(&self) -> bool {
        let Some(mut number) = self.count.as_ref().map(|code| &code.body) else { return false };
        while let ExprKind::Op(Op::ListLen, args) = &number.kind {
            number = &args[0];
        }
        matches!(number.kind, ExprKind::Param(_))
    }
}

/// A field of a node's or monitor's state.
#[derive(Clone, Debug)]
pub struct Field {
    /// Its name.
    pub name: SmolStr,
    /// What it holds.
    pub role: FieldRole,
    /// The name in its declaration.
    pub span: Span,
    /// Its type.
    pub ty: Ty,
    /// What a crash does to it.
    pub durability: Durability,
    /// Its initial value, which may use `self` and the system's parameters.
    pub init: Code,
    /// Whether `init` chooses.
    pub is_chosen: bool,
    /// The number of transformers that have wrapped it. Its name has `inner.` before it for each.
    pub depth: u32,
}

/// A procedure of a node: it may change the node's state and have effects.
#[derive(Clone, Debug)]
pub struct Proc {
    /// Its name.
    pub name: SmolStr,
    /// Its name in emitted code, if [`Self::name`] has the line of a wait. It need not be unique.
    pub emitted_name: Option<SmolStr>,
    /// What it is for.
    pub role: ProcRole,
    /// The name in its declaration.
    pub span: Span,
    /// The type of its result, if it returns one.
    pub result: Option<Ty>,
    /// The number of transformers that have wrapped it. Its name has `inner.` before it for each.
    pub depth: u32,
    /// What it does.
    pub code: Code,
}

/// What the compiler has added a proc for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcRole {
    /// Nothing that a pass treats specially.
    Plain,
    /// It says whether an `await until` can go on.
    WaitCondition,
    /// It runs the handlers of a wrapped node for a class of events.
    Handlers(EventClass),
}

/// A handler. Pattern, guard and body share the variables of `code`, whose parameters are those of the event: none
/// for start, reboot and timeout, `(caller, input)` for an input, `(source, message)` for a message.
#[derive(Clone, Debug)]
pub struct Handler {
    /// Its fairness, if it declares one.
    pub fairness: Option<verdi_core::Fairness>,
    /// How reports refer to it: `on message Lock`.
    pub name: SmolStr,
    /// From `on` to the end of its head.
    pub span: Span,
    /// What it runs on.
    pub event: Event,
    /// `when e`. The body sees what it binds with `is`.
    pub guard: Option<Expr>,
    /// What it does.
    pub code: Code,
}

/// What a handler runs on.
#[derive(Clone, Debug)]
pub enum Event {
    /// `on start`.
    Start,
    /// `on input P`.
    Input(Pattern),
    /// `on message P`, and the kind that its source must have.
    Message(Pattern, Option<KindId>),
    /// `on timeout t`, by position in [`Members::timers`]; `None` for a transformer's `on timeout inner t`.
    Timeout(Option<u32>),
    /// `on reboot`.
    Reboot,
    /// `on down`, whose parameter is the caller. It is rewritten with the calls, to the handler of a timer.
    Down(Watch),
}

/// Whose crashes a handler is for.
#[derive(Clone, Debug)]
pub struct Watch {
    /// The kind that the caller must have.
    pub kind: Option<KindId>,
    /// The calls of which its kind must make one. Without any, all calls of the node count.
    pub calls: Vec<SmolStr>,
}

/// For each kind with `on down`, the kinds that it watches.
pub type Watchers = std::collections::BTreeMap<KindId, std::collections::BTreeSet<KindId>>;

impl Event {
    /// What kind of event this is.
    pub fn class(&self) -> EventClass {
        match self {
            Self::Start => EventClass::Start,
            Self::Input(_) => EventClass::Input,
            Self::Message(..) => EventClass::Message,
            Self::Timeout(_) | Self::Down(_) => EventClass::Timeout,
            Self::Reboot => EventClass::Reboot,
        }
    }

    /// The pattern that the input or message must match.
    pub fn pattern_mut(&mut self) -> Option<&mut Pattern> {
        match self {
            Self::Input(pattern) | Self::Message(pattern, _) => Some(pattern),
            Self::Start | Self::Timeout(_) | Self::Reboot | Self::Down(_) => None,
        }
    }
}

/// A class of events. The handlers of one class are tried in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventClass {
    /// `on start`.
    Start,
    /// `on input`.
    Input,
    /// `on message`.
    Message,
    /// `on timeout`.
    Timeout,
    /// `on reboot`.
    Reboot,
}

impl EventClass {
    /// Every class.
    pub const ALL: [Self; 5] = [Self::Start, Self::Input, Self::Message, Self::Timeout, Self::Reboot];

    /// The word after `on`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Input => "input",
            Self::Message => "message",
            Self::Timeout => "timeout",
            Self::Reboot => "reboot",
        }
    }
}
