//! Which parts of the context each function may read or write, with all that it calls.

use crate::cold::ColdCases;
use cranelift_entity::PrimaryMap;
use std::collections::BTreeSet;
use verdi_core::{
    Ambient, FieldId, FuncId, Function, KindId, NodeAction, Program, RuleAction, Rvalue, Stmt, StmtKind,
    VarId,
};

/// The parts of the context that a function may read or write. All of them must be there when it runs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Uses {
    /// Own fields, read or written.
    pub(crate) fields: BTreeSet<FieldId>,
    /// Own fields that are written: some of `fields`.
    pub(crate) stores: BTreeSet<FieldId>,
    /// Fields of any nodes, by their kind.
    pub(crate) node_fields: BTreeSet<(KindId, FieldId)>,
    /// Variables, read or written.
    pub(crate) vars: BTreeSet<VarId>,
    pub(crate) self_node: bool,
    pub(crate) timers: bool,
    pub(crate) inputs: bool,
    pub(crate) packets: bool,
    pub(crate) distinct: bool,
    pub(crate) heads: bool,
    pub(crate) trace: bool,
    pub(crate) monitors: bool,
    /// The functions that its own compiled code calls.
    pub(crate) callees: BTreeSet<FuncId>,
    /// The number of its own statements that are compiled.
    pub(crate) stmts: usize,
}

impl Uses {
    /// What each function of a program uses.
    pub(crate) fn of_all(program: &Program, cold: &ColdCases) -> PrimaryMap<FuncId, Uses> {
        let mut all: PrimaryMap<FuncId, Uses> = program.functions.values().map(Uses::of_body).collect();
        for func in callees_first(&all) {
            for callee in all[func].callees.clone() {
                let inner = all[callee].clone();
                all[func].include(&inner);
            }
        }

        // Cold code counts for what a function reads and writes, but not for what is compiled with it.
        for (func, function) in &program.functions {
            let compiled = cold.all_compiled(function);
            all[func].stmts = compiled.len();
            all[func].callees = compiled.into_iter().filter_map(Stmt::callee).collect();
        }
        all
    }

    fn include(&mut self, inner: &Uses) {
        self.fields.extend(&inner.fields);
        self.stores.extend(&inner.stores);
        self.node_fields.extend(&inner.node_fields);
        self.vars.extend(&inner.vars);
        self.self_node |= inner.self_node;
        self.timers |= inner.timers;
        self.inputs |= inner.inputs;
        self.packets |= inner.packets;
        self.distinct |= inner.distinct;
        self.heads |= inner.heads;
        self.trace |= inner.trace;
        self.monitors |= inner.monitors;
    }

    fn of_body(function: &Function) -> Self {
        let mut uses = Self::default();
        for stmt in function.body.walk() {
            uses.callees.extend(stmt.callee());
            match &stmt.kind {
                StmtKind::Assign(_, Rvalue::Read(ambient)) => uses.read(ambient),
                StmtKind::Node(NodeAction::StoreField(field, _)) => {
                    uses.fields.insert(*field);
                    uses.stores.insert(*field);
                }
                StmtKind::Rule(RuleAction::StoreVar(var, _)) => drop(uses.vars.insert(*var)),
                StmtKind::Assign(..) | StmtKind::Call(..) | StmtKind::Assert(..) => {}
                StmtKind::Leave(_) | StmtKind::Return(_) => {}
                StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => {}
                // These are recorded, and read nothing but their operands.
                StmtKind::Node(NodeAction::Send { .. } | NodeAction::Output { .. }) => {}
                StmtKind::Node(NodeAction::StartTimer(_) | NodeAction::StopTimer(_)) => {}
                StmtKind::Rule(RuleAction::AddPacket(_) | RuleAction::RemovePacket(_)) => {}
                StmtKind::Rule(RuleAction::Fire(_)) => {}
            }
        }
        uses
    }

    fn read(&mut self, ambient: &Ambient) {
        match ambient {
            Ambient::SelfNode => self.self_node = true,
            Ambient::Field(field) => drop(self.fields.insert(*field)),
            Ambient::NodeField(_, kind, field) => drop(self.node_fields.insert((*kind, *field))),
            Ambient::Var(var) => drop(self.vars.insert(*var)),
            Ambient::Timers(_) => self.timers = true,
            Ambient::Inputs(_) => self.inputs = true,
            Ambient::Packets => self.packets = true,
            Ambient::DistinctPackets => self.distinct = true,
            Ambient::Heads => self.heads = true,
            Ambient::Trace => self.trace = true,
            Ambient::Monitor(_) => self.monitors = true,
        }
    }
}

/// All functions, each after those that it calls.
fn callees_first(all: &PrimaryMap<FuncId, Uses>) -> Vec<FuncId> {
    let mut order = Vec::with_capacity(all.len());
    let mut seen: BTreeSet<FuncId> = BTreeSet::new();
    for root in all.keys() {
        add_after_callees(all, root, &mut seen, &mut order);
    }
    order
}

/// Adds a function and all that it calls, directly or not, to `order`, each after those that it calls. Functions in
/// `seen` are left out.
pub(crate) fn add_after_callees(
    all: &PrimaryMap<FuncId, Uses>,
    root: FuncId,
    seen: &mut BTreeSet<FuncId>,
    order: &mut Vec<FuncId>,
) {
    let mut open = vec![(root, false)];
    while let Some((func, callees_done)) = open.pop() {
        if callees_done {
            order.push(func);
        } else if seen.insert(func) {
            open.push((func, true));
            open.extend(all[func].callees.iter().map(|callee| (*callee, false)));
        }
    }
}
