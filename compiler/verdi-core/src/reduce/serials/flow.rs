//! Follows values through functions. One pass unifies their places, records their origins, and outlines the
//! code for the strides.
//!
//! A small function has an *instance* for each call, so that a helper does not join the ints of its callers.

mod values;

use super::SerialPlace;
use super::constants::unused_requests;
use super::machine::Handlers;
use super::origins::Origins;
use super::places::{Place, Places};
use super::stride::{BodyId, Effect, Exit, Raise};
use crate::{
    Block, Context, FieldId, FuncId, Function, Label, LocalId, NodeAction, Operand, Part, Program, Stmt,
    StmtKind, TyId, Value,
};
use cranelift_entity::{PrimaryMap, SecondaryMap};
use std::collections::{BTreeMap, BTreeSet};

/// The most statements of a function, with those of its callees, for which each call has its own instance.
const COPIED_STMTS_MAX: usize = 200;

pub(super) struct Flow<'p> {
    pub(super) program: &'p Program,
    pub(super) places: Places,
    pub(super) origins: Origins,
    pub(super) raises: Vec<Raise>,
    pub(super) bodies: PrimaryMap<BodyId, Vec<Effect>>,
    pub(super) world: BTreeMap<SerialPlace, Place>,
    /// The one place of each type that only the compiler uses.
    pub(super) hidden: BTreeMap<TyId, Place>,
    /// The place of clients' events.
    pub(super) event: Place,
    pub(super) handlers: Handlers,
    unused_requests: BTreeSet<(TyId, u32)>,
    /// The number of statements of each function, with those of its callees.
    sizes: BTreeMap<FuncId, usize>,
    /// The one instance of each large function.
    shared: BTreeMap<FuncId, Instance>,
}

#[derive(Clone)]
pub(super) struct Instance {
    params: Vec<Place>,
    pub(super) result: Place,
    /// The result, if it is always the same. A top-level `let` is such a function.
    constant: Option<Value>,
    pub(super) body: BodyId,
}

/// An instance while it is analyzed.
struct Frame<'p> {
    function: &'p Function,
    locals: PrimaryMap<LocalId, Place>,
    result: Place,
    /// The number of statements that assign each local. Being a parameter counts as one.
    assignments: SecondaryMap<LocalId, u32>,
    known: BTreeMap<LocalId, Value>,
    /// The value of each reachable `return`, if it is known.
    returned: Vec<Option<Value>>,
    /// The scopes that reachable statements leave.
    left: BTreeSet<Label>,
    /// Whether some path leads to the next statement.
    is_reachable: bool,
}

impl Frame<'_> {
    /// Records the value of an assignment. It holds at each read only if the local has no other assignment.
    fn learn(&mut self, local: LocalId, value: Value) {
        if self.assignments[local] == 1 {
            self.known.insert(local, value);
        }
    }

    fn own_field(&self, field: FieldId) -> SerialPlace {
        let Context::Node(kind) = self.function.context else { unreachable!("only a node has fields") };
        SerialPlace::Field(kind, field)
    }
}

impl<'p> Flow<'p> {
    pub(super) fn new(program: &'p Program) -> Self {
        let mut places = Places::default();
        let event = places.fresh();
        Self {
            program,
            places,
            origins: Origins::default(),
            raises: Vec::new(),
            bodies: PrimaryMap::new(),
            world: BTreeMap::new(),
            hidden: BTreeMap::new(),
            event,
            handlers: Handlers::default(),
            unused_requests: unused_requests(program),
            sizes: BTreeMap::new(),
            shared: BTreeMap::new(),
        }
    }

    /// Follows a call. `known` has the values of the arguments that are constants, and may end early.
    pub(super) fn call(&mut self, func: FuncId, args: &[Place], known: &[Option<Value>]) -> Instance {
        let instance = if self.size(func) <= COPIED_STMTS_MAX {
            self.instantiate(func, known)
        } else if let Some(shared) = self.shared.get(&func) {
            shared.clone()
        } else {
            let shared = self.instantiate(func, &[]);
            self.shared.insert(func, shared.clone());
            shared
        };

        for (param, arg) in instance.params.iter().zip(args) {
            self.copy(*param, *arg);
        }
        instance
    }

    fn size(&mut self, func: FuncId) -> usize {
        if let Some(size) = self.sizes.get(&func) {
            return *size;
        }

        let program = self.program;
        let mut size = 0_usize;
        for stmt in program.functions[func].body.walk() {
            size = size.saturating_add(1).saturating_add(stmt.callee().map_or(0, |callee| self.size(callee)));
        }
        self.sizes.insert(func, size);
        size
    }

    fn instantiate(&mut self, func: FuncId, known: &[Option<Value>]) -> Instance {
        let program = self.program;
        let function = &program.functions[func];
        let mut frame = Frame {
            function,
            locals: function.locals.values().map(|local| self.typed_place(local.ty)).collect(),
            result: self.places.fresh(),
            assignments: SecondaryMap::new(),
            known: BTreeMap::new(),
            returned: Vec::new(),
            left: BTreeSet::new(),
            is_reachable: true,
        };

        let assigned = function.body.walk().filter_map(Stmt::assigns);
        for local in function.locals.keys().take(function.params).chain(assigned) {
            frame.assignments[local] += 1;
        }
        for (param, value) in function.locals.keys().zip(known) {
            if let Some(value) = value {
                frame.learn(param, value.clone());
            }
        }

        let outline = self.follow_block(&mut frame, &function.body);
        let params = frame.locals.values().take(function.params).copied().collect();
        let constant = if frame.returned.len() == 1 { frame.returned.remove(0) } else { None };
        Instance { params, result: frame.result, constant, body: self.bodies.push(outline) }
    }

    fn copy(&mut self, to: Place, from: Place) {
        self.places.join(to, from);
        self.origins.add_copy(to, from);
    }

    /// Follows a reachable block, and returns its outline.
    fn follow_block(&mut self, frame: &mut Frame<'_>, block: &Block) -> Vec<Effect> {
        let mut outline = Vec::new();
        frame.is_reachable = true;
        for stmt in &block.stmts {
            outline.extend(self.follow_stmt(frame, stmt));
            if !frame.is_reachable {
                break;
            }
        }
        outline
    }

    fn follow_stmt(&mut self, frame: &mut Frame<'_>, stmt: &Stmt) -> Option<Effect> {
        match &stmt.kind {
            StmtKind::Assign(local, value) => self.assign(frame, *local, value, stmt.span),
            StmtKind::Call(callee, args) => Some(Effect::Call(self.call_from(frame, *callee, args).body)),
            StmtKind::If(condition, then, other) => Some(self.branch(frame, *condition, then, other)),
            StmtKind::For { label, element, list, body } => {
                let list = self.operand(frame, *list);
                self.places.join_part(list, Part::Items, frame.locals[*element]);
                self.origins.add_opaque(frame.locals[*element], &[list]);

                let round = self.follow_block(frame, body);
                frame.is_reachable = true;
                Some(Effect::Scope(*label, vec![Effect::Loop(round)]))
            }
            StmtKind::Scope(label, body) => {
                let outline = self.follow_block(frame, body);
                frame.is_reachable |= frame.left.contains(label);
                Some(Effect::Scope(*label, outline))
            }
            StmtKind::Leave(label) => {
                frame.left.insert(*label);
                frame.is_reachable = false;
                Some(Effect::Exit(Exit::Leave(*label)))
            }
            StmtKind::Return(value) => {
                if let Some(value) = value {
                    let known = self.known(frame, *value);
                    frame.returned.push(known);

                    let value = self.operand(frame, *value);
                    self.copy(frame.result, value);
                }
                frame.is_reachable = false;
                Some(Effect::Exit(Exit::Return))
            }
            StmtKind::Assert(..) => None,
            StmtKind::Node(action) => self.follow_node_action(frame, action),
            StmtKind::Rule(action) => {
                let subject = self.operand(frame, action.operands()[0]);
                self.follow_rule_action(action, subject)
            }
        }
    }

    fn branch(&mut self, frame: &mut Frame<'_>, condition: Operand, then: &Block, other: &Block) -> Effect {
        let known = self.known(frame, condition);
        let mut outlines = Vec::new();
        let mut goes_on = false;
        for (block, skipped_if) in [(then, false), (other, true)] {
            if known != Some(Value::Bool(skipped_if)) {
                outlines.push(self.follow_block(frame, block));
                goes_on |= frame.is_reachable;
            }
        }

        frame.is_reachable = goes_on;
        Effect::Branch(outlines)
    }

    fn call_from(&mut self, frame: &Frame<'_>, callee: FuncId, args: &[Operand]) -> Instance {
        let known: Vec<Option<Value>> = args.iter().map(|arg| self.known(frame, *arg)).collect();
        let args: Vec<Place> = args.iter().map(|arg| self.operand(frame, *arg)).collect();
        self.call(callee, &args, &known)
    }

    fn follow_node_action(&mut self, frame: &Frame<'_>, action: &NodeAction) -> Option<Effect> {
        match action {
            NodeAction::StoreField(field, value) => {
                let field = self.stored(frame.own_field(*field));
                let value = self.operand(frame, *value);
                self.copy(field, value);
                None
            }
            NodeAction::Send { body, .. } => {
                let message = self.message();
                let body = self.operand(frame, *body);
                self.places.join(message, body);
                None
            }
            NodeAction::Output { body, .. } => {
                let output = self.output();
                let body = self.operand(frame, *body);
                self.places.join(output, body);
                Some(Effect::Event)
            }
            NodeAction::StartTimer(_) | NodeAction::StopTimer(_) => None,
        }
    }
}
