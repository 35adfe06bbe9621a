//! The kinds of the nodes that each value may contain, at any depth. Nodes of different kinds can have equal
//! indices and would get different names, so an `index` is a name only if its node has one possible kind.

use crate::reduce::symmetry::renaming::find_node;
use crate::*;
use std::collections::{BTreeMap, BTreeSet};

/// Something that holds values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Variable {
    Local(FuncId, LocalId),
    Result(FuncId),
    Field(KindId, FieldId),
}

impl Variable {
    fn parameter(func: FuncId, position: usize) -> Self {
        Self::Local(func, LocalId::from_u32(position as u32))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Vertex {
    Variable(Variable),
    Const(ConstId),
    /// `self` at the nodes of a kind.
    Own(KindId),
    /// The bodies of all messages.
    Messages,
    /// Values from the machine, which may contain any node.
    Unknown,
}

impl Vertex {
    fn of(func: FuncId, operand: Operand) -> Self {
        match operand {
            Operand::Local(local) => Self::Variable(Variable::Local(func, local)),
            Operand::Const(id) => Self::Const(id),
        }
    }
}

/// A graph of the flow of nodes. It ignores the order of statements.
#[derive(Default)]
pub(super) struct Kinds {
    edges: BTreeMap<Vertex, Vec<Vertex>>,
    /// For the destination of each `send`, the kinds that send to it.
    senders: BTreeMap<Vertex, Vec<KindId>>,
    possible: BTreeMap<Vertex, BTreeSet<KindId>>,
}

impl Kinds {
    pub(super) fn of(program: &Program) -> Self {
        let types = &program.types;
        let with_nodes: BTreeSet<TyId> = types.all().filter(|ty| types.holds_nodes(*ty)).collect();

        let mut kinds = Self::default();
        kinds.follow_machine(program);
        for (func, function) in &program.functions {
            for stmt in function.body.walk() {
                kinds.follow_outflow(func, function.context, stmt);
                if let Some(local) = stmt.assigns()
                    && with_nodes.contains(&function.locals[local].ty)
                {
                    for source in sources(func, function.context, stmt) {
                        kinds.add_edge(source, Variable::Local(func, local));
                    }
                }
            }
        }

        kinds.solve(program);
        kinds
    }

    /// The kind of a node, if it can have only one.
    pub(super) fn only(&self, func: FuncId, node: Operand) -> Option<KindId> {
        let kinds = self.possible.get(&Vertex::of(func, node))?;
        kinds.first().copied().filter(|_| kinds.len() == 1)
    }

    fn add_edge(&mut self, from: Vertex, to: Variable) {
        self.edges.entry(from).or_default().push(Vertex::Variable(to));
    }

    /// Adds the values that the machine passes on. It also delivers the releases of a crashed node, but their
    /// handler only forgets tickets.
    fn follow_machine(&mut self, program: &Program) {
        let is_forged = forges_packets(program);
        let mut entries: Vec<FuncId> = Vec::new();
        for (kind, info) in &program.kinds {
            entries.extend(info.on_input);
            entries.extend(info.on_message.filter(|_| is_forged));
            if let Some(handler) = info.on_message {
                self.add_edge(Vertex::Messages, Variable::parameter(handler, 1));
            }
            for (id, field) in &info.fields {
                self.add_edge(Vertex::Variable(Variable::Result(field.init)), Variable::Field(kind, id));
            }
        }

        for rule in program.network.rules.values() {
            entries
                .extend(rule.binders.iter().map(|binder| binder.domain).chain(rule.guard).chain([rule.body]));
        }
        for monitor in program.observers.values().filter_map(Observer::monitor) {
            entries.extend(monitor.on_event.into_iter().chain(monitor.on_step));
        }
        for func in entries {
            for at in 0..program.functions[func].params {
                self.add_edge(Vertex::Unknown, Variable::parameter(func, at));
            }
        }
    }

    /// Adds the values that a statement passes out of its function.
    fn follow_outflow(&mut self, func: FuncId, context: Context, stmt: &Stmt) {
        if let Some(callee) = stmt.callee() {
            for (at, arg) in stmt.operands().into_iter().enumerate() {
                self.add_edge(Vertex::of(func, arg), Variable::parameter(callee, at));
            }
        }

        match (&stmt.kind, context) {
            (StmtKind::Return(Some(value)), _) => {
                self.add_edge(Vertex::of(func, *value), Variable::Result(func))
            }
            (StmtKind::Node(NodeAction::StoreField(field, value)), Context::Node(kind)) => {
                self.add_edge(Vertex::of(func, *value), Variable::Field(kind, *field));
            }
            (StmtKind::Node(NodeAction::Send { to, body }), Context::Node(kind)) => {
                self.senders.entry(Vertex::of(func, *to)).or_default().push(kind);
                self.edges.entry(Vertex::of(func, *body)).or_default().push(Vertex::Messages);
            }
            _ => {}
        }
    }

    fn solve(&mut self, program: &Program) {
        let mut todo = Vec::new();
        for kind in program.kinds.keys() {
            todo.extend([(Vertex::Own(kind), kind), (Vertex::Unknown, kind)]);
            for (id, constant) in &program.consts {
                if find_node(&constant.value, &|node| program.node_is(node, kind)).is_some() {
                    todo.push((Vertex::Const(id), kind));
                }
            }
        }

        while let Some((vertex, kind)) = todo.pop() {
            if !self.possible.entry(vertex).or_default().insert(kind) {
                continue;
            }

            todo.extend(self.edges.get(&vertex).into_iter().flatten().map(|to| (*to, kind)));
            if let Some(handler) = program.kinds[kind].on_message {
                let source = Vertex::Variable(Variable::parameter(handler, 0));
                todo.extend(self.senders.get(&vertex).into_iter().flatten().map(|sender| (source, *sender)));
            }
        }
    }
}

/// Where the value that a statement assigns comes from.
fn sources(func: FuncId, context: Context, stmt: &Stmt) -> Vec<Vertex> {
    match &stmt.kind {
        StmtKind::Assign(_, Rvalue::Call(callee, _)) => vec![Vertex::Variable(Variable::Result(*callee))],
        StmtKind::Assign(_, Rvalue::Read(ambient)) => vec![match (ambient, context) {
            (Ambient::SelfNode, Context::Node(kind)) => Vertex::Own(kind),
            (Ambient::Field(field), Context::Node(kind)) => Vertex::Variable(Variable::Field(kind, *field)),
            (Ambient::NodeField(_, kind, field), _) => Vertex::Variable(Variable::Field(*kind, *field)),
            _ => Vertex::Unknown,
        }],
        _ => stmt.operands().into_iter().map(|operand| Vertex::of(func, operand)).collect(),
    }
}

/// Whether a rule may deliver a packet that no node has sent.
fn forges_packets(program: &Program) -> bool {
    let packet = program.special.packet;
    let makes_packet = |function: &Function| {
        function.body.walk().any(|stmt| {
            let StmtKind::Assign(local, Rvalue::Make(..)) = stmt.kind else { return false };
            function.locals[local].ty == packet
        })
    };
    program.functions.values().any(makes_packet)
        || program.consts.values().any(|constant| program.types.contains(constant.ty, |part| part == packet))
}
