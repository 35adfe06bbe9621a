//! A static analysis of the parts of a world that a function may read and change.
//!
//! The analysis computes, for each local, which nodes its values can contain: exactly the value of a
//! parameter, the nodes of a constant, or any. It does not distinguish the assignments to a local, so the
//! order of statements does not matter.

use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use verdi_core::{
    Ambient, FieldId, Fire, FuncId, Function, KindId, LocalId, NodeId, Op, Operand, Program, RuleAction,
    Rvalue, StmtKind, Value,
};

/// The maximum depth of calls. The analysis assumes that deeper functions do everything.
const CALLS_DEPTH_MAX: usize = 100;

/// The maximum number of different calls. The analysis assumes that further ones do everything.
const CALLS_MAX: usize = 10_000;

/// The parts of a world that a World or Rule function may read and change, including the functions that it
/// calls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Footprint {
    /// Whether it may read the network's variables.
    pub reads_vars: bool,
    /// Whether it may write the network's variables.
    pub writes_vars: bool,
    /// Whether it may read the packets in flight.
    pub reads_packets: bool,
    /// Whether it may read more of them than their number.
    pub reads_packet_contents: bool,
    /// Whether it may itself put packets in flight, or take them out.
    pub moves_packets: bool,
    /// Whether it may read the history, or something that depends on it.
    pub reads_trace: bool,
    /// The parts of nodes' states that it may read.
    pub states: BTreeSet<(NodeRef, StatePart)>,
    /// Where it may cause events: at the node that a parameter is, or (`None`) anywhere.
    pub fires: BTreeSet<Option<usize>>,
}

/// A node whose state is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NodeRef {
    /// The node that is the value of a parameter.
    Param(usize),
    /// A constant node.
    Node(u32),
}

/// A part of a node's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum StatePart {
    /// A field of nodes of a kind.
    Field(KindId, FieldId),
    /// The armed timers.
    Timers,
}

impl Footprint {
    /// The footprint of a function.
    pub fn of(program: &Program, func: FuncId) -> Self {
        let params = (0..program.functions[func].params).map(Nodes::Param).collect();
        let mut walk = Walk { program, results: FxHashMap::default(), found: Self::default() };
        walk.call(func, params, 0);
        walk.found
    }

    /// The union of two footprints.
    pub(super) fn and(mut self, other: Self) -> Self {
        self.reads_vars |= other.reads_vars;
        self.writes_vars |= other.writes_vars;
        self.reads_packets |= other.reads_packets;
        self.reads_packet_contents |= other.reads_packet_contents;
        self.moves_packets |= other.moves_packets;
        self.reads_trace |= other.reads_trace;
        self.states.extend(other.states);
        self.fires.extend(other.fires);
        self
    }

    /// Whether it reads nothing of the world except the network's variables.
    pub fn reads_vars_only(&self) -> bool {
        !self.reads_packets && !self.reads_trace && self.states.is_empty()
    }

    /// Whether it reads nothing of the world except the network's variables and the state of the node that is
    /// its first parameter.
    pub fn reads_first_node_only(&self) -> bool {
        let is_first_param = |(node_ref, _): &(NodeRef, StatePart)| *node_ref == NodeRef::Param(0);
        !self.reads_packets && !self.reads_trace && self.states.iter().all(is_first_param)
    }
}

/// The nodes that a value can contain.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Nodes {
    /// The value is this parameter of the analysed function.
    Param(usize),
    /// Only these nodes, at any depth.
    Among(BTreeSet<u32>),
    /// Any node.
    Any,
}

impl Nodes {
    fn none() -> Self {
        Self::Among(BTreeSet::new())
    }

    /// The nodes of an element of the value, or of a value built from it.
    fn elements(&self) -> Self {
        if let Self::Among(_) = self { self.clone() } else { Self::Any }
    }

    /// Adds the possibilities of another value. Returns whether that changes anything.
    fn join(&mut self, other: &Self) -> bool {
        let joined = match (&*self, other) {
            (Self::Among(nodes), other) if nodes.is_empty() => other.clone(),
            (this, Self::Among(nodes)) if nodes.is_empty() => this.clone(),
            (Self::Param(this), Self::Param(other)) if this == other => Self::Param(*this),
            (Self::Among(this), Self::Among(other)) => Self::Among(this | other),
            _ => Self::Any,
        };
        let changed = joined != *self;
        *self = joined;
        changed
    }
}

/// The analysis of a function and its callees.
struct Walk<'a> {
    program: &'a Program,
    /// The nodes in the results of calls, by function and arguments.
    results: FxHashMap<(FuncId, Vec<Nodes>), Nodes>,
    found: Footprint,
}

impl Walk<'_> {
    /// Adds the footprint of a call. Returns the nodes in its result.
    fn call(&mut self, func: FuncId, args: Vec<Nodes>, depth: usize) -> Nodes {
        if let Some(result) = self.results.get(&(func, args.clone())) {
            return result.clone();
        }
        if depth == CALLS_DEPTH_MAX || self.results.len() == CALLS_MAX {
            self.assume_anything();
            return Nodes::Any;
        }
        let function = &self.program.functions[func];
        self.found.reads_packet_contents |= reads_packet_contents(function);
        let mut locals = args.clone();
        locals.resize(function.locals.len(), Nodes::none());
        let mut function_pass = FunctionPass { walk: self, function, locals, result: Nodes::none(), depth };
        while function_pass.pass() {}
        let result = function_pass.result;
        self.results.insert((func, args), result.clone());
        result
    }

    fn assume_anything(&mut self) {
        let found = &mut self.found;
        (found.reads_vars, found.writes_vars, found.moves_packets) = (true, true, true);
        (found.reads_packets, found.reads_packet_contents, found.reads_trace) = (true, true, true);
        found.fires.insert(None);
        for (kind, info) in &self.program.kinds {
            for field in info.fields.keys() {
                self.state(&Nodes::Any, StatePart::Field(kind, field));
            }
        }
        self.state(&Nodes::Any, StatePart::Timers);
    }

    /// Adds a read of a part of these nodes' states.
    fn state(&mut self, nodes: &Nodes, part: StatePart) {
        let program = self.program;
        let has = |node: u32| match part {
            StatePart::Field(kind, _) => program.node_is(node, kind),
            StatePart::Timers => true,
        };
        match nodes {
            Nodes::Param(param) => {
                self.found.states.insert((NodeRef::Param(*param), part));
            }
            Nodes::Among(nodes) => {
                let nodes = nodes.iter().filter(|node| has(**node));
                self.found.states.extend(nodes.map(|node| (NodeRef::Node(*node), part)));
            }
            Nodes::Any => {
                let nodes = program.nodes.keys().map(NodeId::as_u32).filter(|node| has(*node));
                self.found.states.extend(nodes.map(|node| (NodeRef::Node(node), part)));
            }
        }
    }
}

/// The analysis of one function body.
struct FunctionPass<'w, 'a> {
    walk: &'w mut Walk<'a>,
    function: &'w Function,
    locals: Vec<Nodes>,
    result: Nodes,
    depth: usize,
}

impl FunctionPass<'_, '_> {
    /// Visits each statement once. Returns whether that changed what is known about a local.
    fn pass(&mut self) -> bool {
        let mut changed = false;
        for stmt in self.function.body.walk() {
            changed |= self.stmt(&stmt.kind);
        }
        changed
    }

    fn stmt(&mut self, stmt: &StmtKind) -> bool {
        match stmt {
            StmtKind::Assign(local, value) => {
                let nodes = self.rvalue(value);
                return self.local(*local).join(&nodes);
            }
            StmtKind::For { element, list, .. } => {
                let nodes = self.nodes(*list).elements();
                return self.local(*element).join(&nodes);
            }
            StmtKind::Return(Some(value)) => {
                let nodes = self.nodes(*value);
                self.result.join(&nodes);
            }
            StmtKind::Call(func, args) => {
                self.call(*func, args);
            }
            StmtKind::Rule(RuleAction::StoreVar(..)) => self.walk.found.writes_vars = true,
            StmtKind::Rule(RuleAction::Fire(fire)) => self.fire(fire),
            StmtKind::Return(None) | StmtKind::Leave(_) | StmtKind::Assert(..) => {}
            StmtKind::If(..) | StmtKind::Scope(..) | StmtKind::Node(_) => {}
            StmtKind::Rule(RuleAction::AddPacket(_) | RuleAction::RemovePacket(_)) => {
                self.walk.found.moves_packets = true
            }
        }
        false
    }

    fn fire(&mut self, fire: &Fire) {
        let at = match fire {
            Fire::Input { at, .. } | Fire::Timeout { at, .. } => self.nodes(*at),
            Fire::Crash(node) | Fire::Reboot(node) => self.nodes(*node),
            Fire::Deliver(_) => Nodes::Any,
        };
        self.walk.found.fires.insert(if let Nodes::Param(param) = at { Some(param) } else { None });
    }

    fn rvalue(&mut self, value: &Rvalue) -> Nodes {
        match value {
            Rvalue::Use(operand) => return self.nodes(*operand),
            Rvalue::Call(func, args) => return self.call(*func, args),
            Rvalue::Read(Ambient::NodeField(node, kind, field)) => {
                let nodes = self.nodes(*node);
                self.walk.state(&nodes, StatePart::Field(*kind, *field));
                return Nodes::Any;
            }
            Rvalue::Read(Ambient::Timers(node)) => {
                let nodes = self.nodes(*node);
                self.walk.state(&nodes, StatePart::Timers);
                return Nodes::none();
            }
            Rvalue::Read(Ambient::Var(_)) => self.walk.found.reads_vars = true,
            Rvalue::Read(Ambient::Packets | Ambient::DistinctPackets | Ambient::Heads) => {
                self.walk.found.reads_packets = true
            }
            Rvalue::Read(Ambient::Trace | Ambient::Monitor(_)) => self.walk.found.reads_trace = true,
            // The history determines which callers have an open operation and cannot start another one.
            Rvalue::Read(Ambient::Inputs(_)) => {
                self.walk.found.reads_trace |= self.walk.program.limits_operations()
            }
            Rvalue::Read(Ambient::SelfNode | Ambient::Field(_)) => {}
            Rvalue::Op(..) | Rvalue::List(_) | Rvalue::Make(..) | Rvalue::Get(..) => {
                if let Some(element) = self.element(value) {
                    return nodes_in(element);
                }
                let mut nodes = Nodes::none();
                for operand in value.operands() {
                    nodes.join(&self.nodes(operand).elements());
                }
                return nodes;
            }
            Rvalue::Is(..) | Rvalue::NodeIs(..) => return Nodes::none(),
            // Only the functions of nodes choose, and these read no other node.
            Rvalue::Choose(_) => return Nodes::none(),
        }
        Nodes::Any
    }

    fn call(&mut self, func: FuncId, args: &[Operand]) -> Nodes {
        let args = args.iter().map(|arg| self.nodes(*arg)).collect();
        self.walk.call(func, args, self.depth + 1)
    }

    fn local(&mut self, local: LocalId) -> &mut Nodes {
        &mut self.locals[local.as_u32() as usize]
    }

    fn nodes(&self, operand: Operand) -> Nodes {
        match operand {
            Operand::Local(local) => self.locals[local.as_u32() as usize].clone(),
            Operand::Const(id) => nodes_in(&self.walk.program.consts[id].value),
        }
    }

    /// The element of a constant list at a constant position, if the value is one.
    fn element(&self, value: &Rvalue) -> Option<&Value> {
        let Rvalue::Op(Op::ListIndex, args) = value else { return None };
        let [Operand::Const(list), Operand::Const(at)] = args[..] else { return None };
        let consts = &self.walk.program.consts;
        let (Value::List(items), Value::Int(at)) = (&consts[list].value, &consts[at].value) else {
            return None;
        };
        items.get(usize::try_from(*at).ok()?)
    }
}

/// Whether a function itself does more with the packets in flight than to count them.
fn reads_packet_contents(function: &Function) -> bool {
    let is_read = |packets: LocalId| {
        function.body.walk().any(|stmt| {
            !matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Op(Op::ListLen | Op::ListIsEmpty, _)))
                && stmt.operands().contains(&Operand::Local(packets))
        })
    };
    function.body.walk().any(|stmt| match stmt.kind {
        StmtKind::Assign(packets, Rvalue::Read(Ambient::Packets)) => is_read(packets),
        StmtKind::Assign(_, Rvalue::Read(Ambient::DistinctPackets | Ambient::Heads)) => true,
        _ => false,
    })
}

fn nodes_in(value: &Value) -> Nodes {
    let mut nodes = BTreeSet::new();
    collect(value, &mut nodes);
    Nodes::Among(nodes)
}

/// Collects the nodes in a value.
fn collect(value: &Value, nodes: &mut BTreeSet<u32>) {
    match value {
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Caller(_) => {}
        Value::Node(node) => {
            nodes.insert(*node);
        }
        Value::List(items) | Value::Set(items) => items.iter().for_each(|item| collect(item, nodes)),
        Value::Map(entries) => entries.iter().for_each(|(key, value)| {
            collect(key, nodes);
            collect(value, nodes);
        }),
        Value::Data(_, fields) => fields.iter().for_each(|field| collect(field, nodes)),
    }
}
