//! Where the values of a program flow. One walk unifies the places between which they are copied, and lists
//! the operations on these places. Serials, names and slices then only judge the classes.
//!
//! The walk unifies nothing for an operation, because each judge has its own rule for a few of them. A judge
//! must call [`Operation::follow_signature`] for all others.
//!
//! - `places` has the classes, and *pins* those whose exact values matter.
//! - This module and `values` follow the code, and `machine` what the machine does with values.
//! - `types` says which classes a type joins or pins.
//! - `unused` finds the calls that nobody makes, and other constructors that no value has.
//! - `origins` and `outline` record where a raised number comes from, and on which paths it is raised.

mod machine;
mod operations;
mod origins;
mod outline;
mod places;
mod types;
mod unused;
mod values;

use crate::{
    Block, Context, FieldId, FuncId, Function, Label, LocalId, NodeAction, Operand, Part, Program, Stmt,
    StmtKind, TyId, Value,
};
use cranelift_entity::{PrimaryMap, SecondaryMap};
use machine::Handlers;
pub(super) use machine::WorldPlace;
pub(super) use operations::Operation;
use origins::Origins;
pub(super) use origins::Starts;
pub(super) use outline::{BodyId, Effect, Exit, Raise};
pub(super) use places::{Place, Places};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The most statements of a function, with those of its callees, for which each call has its own instance.
const COPIED_STMTS_MAX: usize = 200;

/// Which code a walk follows, and how often. Each time that it follows a function makes an *instance*.
#[derive(Clone, Copy, PartialEq, Eq)]
#[expect(clippy::enum_variant_names, reason = "a walk goes by something")]
pub(super) enum Walk {
    /// Only the code that can run, with constants folded. A small function has an instance for each call, so
    /// that a helper does not join the values of its callers.
    ByCall,
    /// All code as it is written, with one instance for each function. Each place has all parts of its type.
    /// So if a rewrite gives each class one type, the program stays well typed.
    ByFunction,
    /// Instances as for `ByCall`, but only the tests for unused constructors are folded. Each use of a scalar
    /// has a place of its own, so a value can be replaced where it is stored, and still be read elsewhere.
    ByUse,
}

/// A statement in one instance of a function.
pub(super) struct Followed<'p> {
    pub(super) func: FuncId,
    pub(super) stmt: &'p Stmt,
    /// The places of its operands, and of the local that it assigns.
    pub(super) args: Vec<Place>,
    pub(super) assigned: Option<Place>,
}

pub(super) struct Flow<'p> {
    pub(super) program: &'p Program,
    pub(super) places: Places,
    pub(super) operations: Vec<Operation<'p>>,
    /// Each use of a constant.
    pub(super) constants: Vec<(Place, Value)>,
    pub(super) world: BTreeMap<WorldPlace, Place>,
    /// The place of clients' events.
    pub(super) event: Place,
    /// The types whose values all have one class.
    pub(super) nominal: BTreeSet<TyId>,
    /// A place of each type whose further values join its class.
    pub(super) shared_types: BTreeMap<TyId, Place>,
    /// The functions that have only one instance.
    pub(super) shared: BTreeMap<FuncId, Rc<Instance>>,

    /// For [`Walk::ByUse`]: all statements, and the place of each use of a scalar with that of its local.
    pub(super) statements: Vec<Followed<'p>>,
    pub(super) scalar_uses: Vec<(Place, Place)>,

    pub(super) origins: Origins,
    pub(super) raises: Vec<Raise>,
    pub(super) bodies: PrimaryMap<BodyId, Vec<Effect>>,
    /// The outline of any one step or property.
    pub(super) step: Vec<Effect>,

    walk: Walk,
    handlers: Handlers,
    unused_constructors: BTreeSet<(TyId, u32)>,
    /// The number of statements of each function, with those of its callees.
    sizes: BTreeMap<FuncId, usize>,
}

pub(super) struct Instance {
    pub(super) locals: PrimaryMap<LocalId, Place>,
    pub(super) result: Place,
    /// The places of the operands of each statement that was followed, in the order of [`Block::walk`].
    pub(super) operands: Vec<Vec<Place>>,
    /// The result, if it is always the same. A top-level `let` is such a function.
    constant: Option<Value>,
    body: BodyId,
}

/// An instance while it is analyzed.
struct Frame<'p> {
    func: FuncId,
    function: &'p Function,
    locals: PrimaryMap<LocalId, Place>,
    result: Place,
    operands: Vec<Vec<Place>>,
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

    fn own_field(&self, field: FieldId) -> WorldPlace {
        let Context::Node(kind) = self.function.context else { unreachable!("only a node has fields") };
        WorldPlace::Field(kind, field)
    }
}

impl<'p> Flow<'p> {
    pub(super) fn of(program: &'p Program, walk: Walk) -> Self {
        let mut places = Places::default();
        let event = places.fresh();
        let mut flow = Self {
            program,
            places,
            operations: Vec::new(),
            constants: Vec::new(),
            world: BTreeMap::new(),
            event,
            nominal: types::nominal_types(program, walk),
            shared_types: BTreeMap::new(),
            shared: BTreeMap::new(),
            statements: Vec::new(),
            scalar_uses: Vec::new(),
            origins: Origins::default(),
            raises: Vec::new(),
            bodies: PrimaryMap::new(),
            step: Vec::new(),
            walk,
            handlers: Handlers::default(),
            unused_constructors: unused::unused_constructors(program, walk),
            sizes: BTreeMap::new(),
        };

        flow.step = flow.run_machine();
        if walk == Walk::ByFunction {
            for func in program.functions.keys() {
                flow.call(func, &[], &[]);
            }
        }
        flow
    }

    /// Follows a call. `known` has the values of the arguments that are constants, and may end early.
    fn call(&mut self, func: FuncId, args: &[Place], known: &[Option<Value>]) -> Rc<Instance> {
        let instance = if self.walk != Walk::ByFunction && self.size(func) <= COPIED_STMTS_MAX {
            self.instantiate(func, if self.walk == Walk::ByCall { known } else { &[] })
        } else if let Some(shared) = self.shared.get(&func) {
            Rc::clone(shared)
        } else {
            let shared = self.instantiate(func, &[]);
            self.shared.insert(func, Rc::clone(&shared));
            shared
        };

        let params = instance.locals.values().take(self.program.functions[func].params);
        for (param, arg) in params.zip(args) {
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

    fn instantiate(&mut self, func: FuncId, known: &[Option<Value>]) -> Rc<Instance> {
        let program = self.program;
        let function = &program.functions[func];
        let mut frame = Frame {
            func,
            function,
            locals: function.locals.values().map(|local| self.typed_place(local.ty)).collect(),
            result: match function.result {
                Some(ty) => self.typed_place(ty),
                None => self.places.fresh(),
            },
            operands: Vec::new(),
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
        let constant = if frame.returned.len() == 1 { frame.returned.remove(0) } else { None };
        Rc::new(Instance {
            locals: frame.locals,
            result: frame.result,
            operands: frame.operands,
            constant: constant.filter(|_| self.walk == Walk::ByCall),
            body: self.bodies.push(outline),
        })
    }

    fn copy(&mut self, to: Place, from: Place) {
        self.places.join(to, from);
        self.origins.add_copy(to, from);
    }

    /// Follows a reachable block, and returns its outline.
    fn follow_block(&mut self, frame: &mut Frame<'_>, block: &'p Block) -> Vec<Effect> {
        let mut outline = Vec::new();
        frame.is_reachable = true;
        for stmt in &block.stmts {
            outline.extend(self.follow_stmt(frame, stmt));
            if !frame.is_reachable && self.walk != Walk::ByFunction {
                break;
            }
        }
        outline
    }

    fn follow_stmt(&mut self, frame: &mut Frame<'_>, stmt: &'p Stmt) -> Option<Effect> {
        let args: Vec<Place> = stmt.operands().into_iter().map(|it| self.operand(frame, it)).collect();
        if self.walk == Walk::ByUse {
            let assigned = stmt.assigns().map(|local| frame.locals[local]);
            self.statements.push(Followed { func: frame.func, stmt, args: args.clone(), assigned });
        } else {
            frame.operands.push(args.clone());
        }

        match &stmt.kind {
            StmtKind::Assign(local, value) => self.assign(frame, *local, value, &args, stmt.span),
            StmtKind::Call(callee, operands) => {
                Some(Effect::Call(self.call(*callee, &args, &self.all_known(frame, operands)).body))
            }
            StmtKind::If(condition, then, other) => Some(self.branch(frame, *condition, then, other)),
            StmtKind::For { label, element, body, .. } => {
                self.project(frame.locals[*element], args[0], Part::Items);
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
                    self.copy(frame.result, args[0]);
                }
                frame.is_reachable = false;
                Some(Effect::Exit(Exit::Return))
            }
            StmtKind::Assert(..) => None,
            StmtKind::Node(action) => self.follow_node_action(frame, action, &args),
            StmtKind::Rule(action) => self.follow_rule_action(action, args[0]),
        }
    }

    fn branch(
        &mut self,
        frame: &mut Frame<'_>,
        condition: Operand,
        then: &'p Block,
        other: &'p Block,
    ) -> Effect {
        let known = self.known(frame, condition).filter(|_| self.walk != Walk::ByFunction);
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

    fn follow_node_action(
        &mut self,
        frame: &Frame<'_>,
        action: &NodeAction,
        args: &[Place],
    ) -> Option<Effect> {
        // The value that is stored or sent is the last operand.
        let value = args[args.len() - 1];
        match action {
            NodeAction::StoreField(field, _) => {
                let field = self.stored(frame.own_field(*field));
                self.copy(field, value);
                None
            }
            NodeAction::Send { .. } => {
                let message = self.message();
                self.places.join(message, value);
                None
            }
            NodeAction::Output { .. } => {
                let output = self.output();
                self.places.join(output, value);
                Some(Effect::Event)
            }
            NodeAction::StartTimer(_) | NodeAction::StopTimer(_) => None,
        }
    }
}
