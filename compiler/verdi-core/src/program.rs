use crate::{
    Const, ConstId, FieldRole, FuncId, Function, Observer, ObserverId, Span, TimerRole, TransformedSystem,
    TyId, Types, Value,
};
use cranelift_entity::{PrimaryMap, entity_impl};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use verdi_diagnostics::FileId;

/// A kind of node.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct KindId(u32);
entity_impl!(KindId, "kind");

/// A node, by its position among all nodes, which are sorted by kind and then by index.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct NodeId(u32);
entity_impl!(NodeId, "node");

/// A field of a kind's state, by its position there.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct FieldId(u32);
entity_impl!(FieldId, "field");

/// A variable of the network.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct VarId(u32);
entity_impl!(VarId, "var");

/// A rule of the network.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct RuleId(u32);
entity_impl!(RuleId, "rule");

/// A property, by its position in the program.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Deserialize, Serialize)]
pub struct PropertyId(u32);
entity_impl!(PropertyId, "property");

/// One closed model: see the crate's documentation.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Program {
    /// The system with its parameters, such as `LockServ(clients: 3)`.
    pub name: SmolStr,
    /// All types.
    pub types: Types,
    /// The types that the machine itself uses.
    pub special: SpecialTypes,
    /// All constants.
    pub consts: PrimaryMap<ConstId, Const>,
    /// All functions.
    pub functions: PrimaryMap<FuncId, Function>,
    /// The kinds of nodes, in order of declaration.
    pub kinds: PrimaryMap<KindId, Kind>,
    /// All nodes.
    pub nodes: PrimaryMap<NodeId, NodeInfo>,
    /// The timers of all kinds. The value of a timer is the constructor of `special.timer` at its position.
    pub timers: Vec<Timer>,
    /// The timers that some `start … after` sets anew. Without clocks, the code does not show this.
    pub restarted_timers: BTreeSet<u32>,
    /// Without clocks: the place of each `start … after`, and its timer. The assignment at that place has
    /// the duration in microseconds, which only reports read.
    pub restarts: BTreeSet<(Span, u32)>,
    /// The list of all changes in each instance of the library's `Watched`; see
    /// [`crate::reduce::with_compacted_logs`].
    pub change_logs: Vec<(KindId, FieldId)>,
    /// The files of the library that have some of its code. No report says which of their lines have run.
    pub library_files: BTreeSet<FileId>,
    /// The network, whose rules are all that can happen.
    pub network: Network,
    /// The properties to check.
    pub properties: PrimaryMap<PropertyId, Property>,
    /// Limits on how often rules may fire.
    pub bounds: Vec<Bound>,
    /// The most packets that may be in flight.
    pub packets_max: Option<u64>,
    /// The most steps a run may have.
    pub depth_max: Option<u64>,
    /// World function `() -> bool`: worlds in which it is `false` are checked but not expanded.
    pub constraint: Option<FuncId>,
    /// The kinds whose nodes the check declares to be interchangeable, with the place of the declaration.
    /// [`crate::reduce::symmetry()`] finds whether they are.
    pub symmetric: Vec<(KindId, Span)>,
    /// Whether a `domain` limits the field of some input to fewer values than its type has.
    pub domain_limited: bool,
    /// The domains for a verdict, if they are short: `Order.boxes = [1, 2]`.
    pub short_domains: Option<String>,
    /// The inputs that `only` names, if it leaves out others.
    pub only_inputs: Vec<SmolStr>,
    /// The services that have `strict: false`, and so leave out some faults.
    pub lenient_services: Vec<SmolStr>,
    /// Whether the history is part of the world, because a property reads it.
    pub keeps_trace: bool,
    /// The type of instants, if the steps come from a log with times. Each step then ends its chosen values
    /// with what all clocks show in it. Between steps, they show 0.
    pub time_of_steps: Option<TyId>,
    /// The observers of its runs.
    pub observers: PrimaryMap<ObserverId, Observer>,
    /// The layers of the system, if it is a transformed one.
    pub transformed: Option<TransformedSystem>,
    /// The messages of calls, if their tickets are used again.
    pub calls: Option<crate::Calls>,
    /// For reports, the source of each place in [`FieldRole::Waits`], by its constructor: the wait, and then
    /// the `await` of each proc that it is in, innermost first.
    pub wait_spans: BTreeMap<u32, Vec<Span>>,
    /// If nodes choose how they begin: the rule that starts them. It leads from a world that is only there for the search to each first
    /// world, and sets the last variable of the network to `true`. Its step is not counted.
    pub start: Option<RuleId>,
    /// The steps that lead to the first world, if it is not the one in which the nodes start.
    pub prefix: Option<Prefix>,
    /// The messages that keep their order, if the check names any.
    pub ordered: Option<Ordered>,
    /// What it assumes about time, if time passes.
    pub clocks: Option<crate::Clocks>,
}

/// The steps of a test, after which the runs of a program begin. Observers see them, and bounds do not.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Prefix {
    /// Each rule, with what it draws and what its handler chooses.
    pub firings: Vec<(RuleId, Vec<Value>)>,
    /// Whether the packets that are then in flight are taken out.
    pub is_quiet: bool,
}

/// Messages that share one queue between two nodes. Only the first is delivered, and a copy stands next to its original. The network of
/// such a program has [queues](PacketStore::Fifo).
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Ordered {
    /// Their constructors.
    pub messages: Vec<u32>,
    /// How the network keeps the other packets.
    pub declared: PacketStore,
}

impl Ordered {
    /// Whether a packet has one of the messages.
    pub fn has(&self, packet: &Value) -> bool {
        self.messages.contains(&packet.fields()[2].tag())
    }
}

/// Types whose values the machine itself constructs or reads.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct SpecialTypes {
    /// `bool`.
    pub bool: TyId,
    /// `int`.
    pub int: TyId,
    /// A node.
    pub node: TyId,
    /// A caller.
    pub caller: TyId,
    /// The union of the system's messages. It may have no constructors.
    pub message: TyId,
    /// The union of the inputs of all kinds.
    pub input: TyId,
    /// The union of the outputs of all kinds.
    pub output: TyId,
    /// One constructor for each timer.
    pub timer: TyId,
    /// One constructor: `(src: Node, dst: Node, body: message)`, and perhaps [an age](crate::Clocks::delay).
    pub packet: TyId,
    /// One constructor: `(caller: Caller, body: input)`. `inputs(n)` is a list of these.
    pub invocation: TyId,
    /// `Input(at: Node, from: Caller, body: input) | Output(at: Node, to: Caller, body: output)`.
    pub event: TyId,
}

/// A kind of node.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Kind {
    /// Its name.
    pub name: SmolStr,
    /// Its nodes, in order.
    pub nodes: Vec<NodeId>,
    /// Whether it was declared without a count. Then it has one node, whose name has no index.
    pub single: bool,
    /// Whether its nodes only stand for the values of a domain, so that nothing acts on them.
    pub is_inert: bool,
    /// The fields of its state.
    pub fields: PrimaryMap<FieldId, Field>,
    /// Its timers, by their positions in [`Program::timers`].
    pub timers: Vec<u32>,
    /// Its timers that only `unfair` handlers take. They have no deadline, even with `late`.
    pub unfair_timers: Vec<u32>,
    /// Its handlers, in order of declaration, for traces.
    pub handlers: Vec<Handler>,
    /// Node function `() -> int`: runs `on start`. Like the functions of all events, it returns the position in
    /// `handlers` of the handler that ran, or -1 if none did.
    pub on_start: Option<FuncId>,
    /// Node function `(caller, input) -> int`: runs the handler of an input.
    pub on_input: Option<FuncId>,
    /// Node function `(source node, message) -> int`: runs the handler of a message.
    pub on_message: Option<FuncId>,
    /// Node function `(timer) -> int`: runs the handler of a timer.
    pub on_timeout: Option<FuncId>,
    /// Node function `() -> int`: runs `on reboot`.
    pub on_reboot: Option<FuncId>,
    /// Pure function `() -> List<invocation>`: the inputs that its nodes may be given.
    pub inputs: FuncId,
}

/// A handler, as traces name it.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Handler {
    /// Such as `on message Lock`.
    pub name: SmolStr,
    /// Where it was written.
    pub span: Span,
    /// If it belongs to an `on call`: the constructor of the request.
    pub request: Option<u32>,
}

/// A field of a node's state.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Field {
    /// Its name.
    pub name: SmolStr,
    /// What it holds.
    pub role: FieldRole,
    /// Its type.
    pub ty: TyId,
    /// Whether it survives a crash.
    pub durability: Durability,
    /// Node function `() -> ty`: its initial value. It reads nothing but `self` and the clock.
    pub init: FuncId,
    /// Whether `init` chooses. Then it runs when the node starts, and at each crash that resets the field.
    pub is_chosen: bool,
    /// The number of transformers that have wrapped it. Its name has `inner.` before it for each.
    pub depth: u32,
}

/// What a crash does to a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Durability {
    /// It resets the field to its initial value.
    Volatile,
    /// It keeps the field.
    Durable,
    /// It keeps the field, which is no part of the real system.
    Ghost,
}

/// A node.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct NodeInfo {
    /// Its kind.
    pub kind: KindId,
    /// Its position in its kind.
    pub index: u32,
    /// Its name: `Server`, `Client[0]`.
    pub name: SmolStr,
}

/// A timer.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Timer {
    /// Its name.
    pub name: SmolStr,
    /// Whether it is an `every` timer, which is armed at start and reboot, and again when it fires.
    pub every: bool,
    /// The least delay, in microseconds.
    pub from_us: u64,
    /// The end of the range of delays, in microseconds.
    pub to_us: u64,
    /// What its firing means.
    pub role: TimerRole,
}

/// A network: the rules by which packets, timers and faults reach nodes.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Network {
    /// Its name.
    pub name: SmolStr,
    /// How packets in flight are kept.
    pub packets: PacketStore,
    /// Its variables.
    pub vars: PrimaryMap<VarId, Var>,
    /// Its rules, inherited ones first.
    pub rules: PrimaryMap<RuleId, Rule>,
}

/// How packets in flight are kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, Serialize)]
pub enum PacketStore {
    /// A multiset.
    Bag,
    /// A queue for each ordered pair of nodes.
    Fifo,
    /// A set: sending a packet that is in flight already adds nothing.
    Set,
}

/// A variable of the network.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Var {
    /// Its name.
    pub name: SmolStr,
    /// Its type.
    pub ty: TyId,
    /// Pure function `() -> ty`: its initial value.
    pub init: FuncId,
}

/// A rule.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Rule {
    /// Its name.
    pub name: SmolStr,
    /// Where it was written.
    pub span: Span,
    /// Its fairness.
    pub fairness: Fairness,
    /// The values that it draws, in order.
    pub binders: Vec<RuleBinder>,
    /// World function of all binders, to `bool`: whether it may fire.
    pub guard: Option<FuncId>,
    /// Rule function of all binders: its effect.
    pub body: FuncId,
    /// The node that it acts on, for bounds `per node`.
    pub acts_on: Option<ActsOn>,
}

/// What is assumed about how often a rule fires on a run without end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Fairness {
    /// Nothing.
    None,
    /// It fires if it is enabled forever.
    Weak,
    /// It fires if it is enabled infinitely often.
    Strong,
}

/// A value that a rule draws.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct RuleBinder {
    /// Its name.
    pub name: SmolStr,
    /// Its type.
    pub ty: TyId,
    /// World function of the binders before it: the list that it is drawn from. Each element is a choice.
    pub domain: FuncId,
}

/// The node that a firing acts on, given by the position of a binder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum ActsOn {
    /// The binder is the node.
    Node(usize),
    /// The binder is a packet, and the node its destination.
    PacketDst(usize),
}

/// A limit on how often a rule may fire in a run.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Bound {
    /// The rule.
    pub rule: RuleId,
    /// Which of its firings count, if not all do.
    pub only: Option<Selection>,
    /// The most firings.
    pub limit: u64,
    /// Whether the firings at each node are counted separately.
    pub per_node: bool,
    /// Where it was written.
    pub span: Span,
}

/// Some firings of a rule. Interchanging the nodes of a kind does not change which they are.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Selection {
    /// What the check calls them.
    pub name: SmolStr,
    /// What tells them from the others.
    pub by: Selector,
    /// The constructors or nodes that it selects.
    pub among: Vec<u32>,
}

/// A part of the values that a firing has drawn. Binders are given by position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Selector {
    /// The constructor of the message in a packet.
    Message(usize),
    /// The constructor of the input in an invocation.
    Input(usize),
    /// A timer.
    Timer(usize),
    /// The node that the firing acts on.
    Node(ActsOn),
}

impl Selection {
    /// Whether the firing with these values is one of them.
    pub fn contains(&self, args: &[Value]) -> bool {
        self.among.contains(&match self.by {
            Selector::Message(binder) => args[binder].fields()[2].tag(),
            Selector::Input(binder) => args[binder].fields()[1].tag(),
            Selector::Timer(binder) => args[binder].tag(),
            Selector::Node(acts_on) => acts_on.node(args),
        })
    }
}

/// A property of a model, with the verdict that the check expects.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct Property {
    /// Its name.
    pub name: SmolStr,
    /// Where it was written.
    pub span: Span,
    /// What it says about which worlds or runs.
    pub kind: PropertyKind,
    /// The verdict that the check expects.
    pub expect: Expect,
    /// World functions `() -> bool`. They are the parts of a conjunction, so that a report can name the one that
    /// failed. The built-in kinds and properties that an observer decides have none. For liveness properties, see their
    /// kinds.
    pub parts: Vec<PropertyPart>,
}

/// A part of a property.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct PropertyPart {
    /// World function `() -> bool`.
    pub func: FuncId,
    /// Where it was written.
    pub span: Span,
    /// In a liveness property with binders: their values as reports show them, such as `c = Client[0]`.
    pub bindings: Option<SmolStr>,
}

/// What a property says about which worlds or runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum PropertyKind {
    /// It holds in every reachable world.
    Invariant,
    /// It holds in some reachable world.
    Reach,
    /// In every reachable world some step changes something, or would if no bound prevented it.
    NoDeadlock,
    /// No step faults.
    NoFault,
    /// On every fair run, whenever its first part holds, its second part holds then or later. With binders, it has such
    /// a pair of parts for each combination of their values.
    LeadsTo,
    /// On every fair run, its part holds so often. With binders, it has such a part for each combination of their values.
    Eventually(Eventuality),
    /// It holds in every *settled* world: wherever fair steps other than inputs lead from such a world, they
    /// can lead back.
    SettledInvariant,
    /// It holds in some settled world.
    SettledReach,
}

/// How often a condition has to be true on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Eventuality {
    /// At some time.
    Once,
    /// Again and again.
    Repeatedly,
    /// From some time on.
    Forever,
}

/// The verdict that a check expects of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Expect {
    /// It holds, or is reached.
    Holds,
    /// It is violated.
    Violates,
}

impl ActsOn {
    /// The node that a firing acts on.
    pub fn node(self, args: &[Value]) -> u32 {
        match self {
            Self::Node(binder) => args[binder].as_node(),
            Self::PacketDst(binder) => args[binder].fields()[1].as_node(),
        }
    }
}

impl PropertyKind {
    /// The name of the built-in property that no step faults.
    pub const NO_FAULT: &'static str = "no_fault";

    /// The name of the built-in property that no world is a deadlock.
    pub const DEADLOCK_FREE: &'static str = "deadlock_free";

    /// Whether it is a liveness property, which is about runs without end rather than worlds.
    pub fn is_live(self) -> bool {
        self.case_parts().is_some()
    }

    /// Whether it is about settled worlds only.
    pub fn is_settled(self) -> bool {
        matches!(self, Self::SettledInvariant | Self::SettledReach)
    }

    /// Whether it is decided on the graph of all worlds and steps, after the search for the other properties.
    pub fn needs_graph(self) -> bool {
        self.is_live() || self.is_settled()
    }

    /// Whether it claims that some world exists.
    pub fn is_reach(self) -> bool {
        matches!(self, Self::Reach | Self::SettledReach)
    }

    /// Whether one world in which it is false can violate it.
    pub fn is_invariant(self) -> bool {
        matches!(self, Self::Invariant | Self::SettledInvariant)
    }

    /// The number of parts of a liveness property for each combination of its binders' values; `None` for other
    /// properties.
    pub fn case_parts(self) -> Option<usize> {
        match self {
            Self::LeadsTo => Some(2),
            Self::Eventually(_) => Some(1),
            Self::Invariant | Self::Reach | Self::NoDeadlock | Self::NoFault => None,
            Self::SettledInvariant | Self::SettledReach => None,
        }
    }
}

impl Program {
    /// The name of a node.
    pub fn node_name(&self, node: u32) -> &str {
        self.nodes.get(NodeId::from_u32(node)).map_or("?", |info| &info.name)
    }

    /// Whether a node is of a kind.
    pub fn node_is(&self, node: u32, kind: KindId) -> bool {
        self.nodes.get(NodeId::from_u32(node)).is_some_and(|info| info.kind == kind)
    }

    /// Whether a rule has the bound 0.
    pub fn never_fires(&self, rule: RuleId) -> bool {
        self.bounds_on(rule).any(|bound| bound.limit == 0)
    }

    /// The bounds that count all firings of a rule.
    pub fn bounds_on(&self, rule: RuleId) -> impl Iterator<Item = &Bound> {
        self.bounds.iter().filter(move |bound| bound.rule == rule && bound.only.is_none())
    }

    /// Whether a bound leaves a fault out of the check, as `without crash` does. Other bounds only cut runs
    /// short.
    pub fn leaves_out_fault(&self, bound: &Bound) -> bool {
        bound.limit == 0
            && self.network.rules[bound.rule].fairness == Fairness::None
            && !self.fires(bound.rule, |fire| matches!(fire, crate::Fire::Input { .. }))
    }

    /// The kind of a node.
    pub fn kind_of(&self, node: u32) -> &Kind {
        &self.kinds[self.nodes[NodeId::from_u32(node)].kind]
    }
}
