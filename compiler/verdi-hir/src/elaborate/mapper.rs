//! Mapping of code from the transformer or its subject to the new system. Ids, types and constructors are replaced,
//! and what only a transformer can write becomes ordinary code.

use super::machine::machine_kind;
use super::{Elaboration, GeneratedFn, Origin};
use crate::build::{block, block_with, define, read, variable};
use crate::hir::{
    Code, CtorRef, Expr, ExprKind, KindId, Local, LocalId, MachineOp, Pattern, Place, PlaceRoot, ProcId,
    Stmt, StmtKind, Ty,
};
use crate::order::{changes_node, depend_on_order};
use crate::visit::{TreeNode, VisitorMut, preorder};
use cranelift_entity::PrimaryMap;
use verdi_core::{FieldId, Span};

/// Where code runs in the new system.
#[derive(Clone)]
pub(super) enum Context {
    /// In no node: a property, function, argument or initial value.
    World,
    /// In a monitor, whose fields are its own.
    Monitor,
    /// In a node, as code of the transformer; the kind of the subject that the node wraps, if any.
    Transformer(Option<KindId>),
    /// In a node, as code of the subject that the node wraps.
    TransformedSystem(EffectSink),
    /// In a function from state to state, as code of a machine.
    Machine(MachineLocals),
}

impl Context {
    /// The sink of the subject's effects, if the code can have any.
    pub(super) fn sink(&self) -> Option<&EffectSink> {
        match self {
            Self::TransformedSystem(sink) | Self::Machine(MachineLocals { sink, .. }) => Some(sink),
            Self::World | Self::Monitor | Self::Transformer(_) => None,
        }
    }
}

/// The variables that gather the effects of a piece of the subject's code, and how it returns them.
#[derive(Clone)]
pub(super) struct EffectSink {
    /// The position of the subject's first field among those of the wrapping node.
    pub(super) first_field: usize,
    /// The position of the subject's first proc among those of the wrapping node.
    pub(super) first_proc: usize,
    /// Whether the code is a proc, which also returns a result of its own.
    pub(super) proc: bool,
    /// The list of sends, with receivers. A machine has none.
    pub(super) sends: Option<LocalId>,
    /// The list of outputs.
    pub(super) outputs: LocalId,
}

/// The variables of a function from state to state.
#[derive(Clone)]
pub(super) struct MachineLocals {
    /// One for each field of the state.
    pub(super) fields: Vec<LocalId>,
    pub(super) sink: EffectSink,
}

impl MachineLocals {
    /// The variable of a field.
    pub(super) fn field(&self, field: FieldId) -> LocalId {
        self.fields[field.as_u32() as usize]
    }
}

/// Maps code in place.
pub(super) struct Mapper<'e, 'p> {
    pub(super) elaboration: &'e mut Elaboration<'p>,
    pub(super) origin: Origin,
    pub(super) context: Context,
    /// The offset of the code's variables, if they join those of another function.
    shift: usize,
    /// The position of the next variable that is added.
    next: usize,
    /// Variables that mapping adds, from `next` on.
    added: Vec<Local>,
}

impl<'e, 'p> Mapper<'e, 'p> {
    /// A mapper for code with this many variables.
    pub(super) fn new(
        elaboration: &'e mut Elaboration<'p>,
        origin: Origin,
        context: Context,
        locals: usize,
    ) -> Self {
        Self { elaboration, origin, context, shift: 0, next: locals, added: Vec::new() }
    }

    /// The same for code whose variables have become those from `shift` on.
    pub(super) fn with_shift(self, shift: usize) -> Self {
        Self { shift, ..self }
    }

    /// Adds a variable. It exists once [`Self::finish`] is called.
    pub(super) fn fresh(&mut self, name: &str, span: Span, ty: Ty) -> LocalId {
        self.added.push(variable(name, span, ty, false));
        self.next += 1;
        LocalId::from_u32(self.next as u32 - 1)
    }

    /// Adds the new variables to those of the code.
    pub(super) fn finish(self, locals: &mut PrimaryMap<LocalId, Local>) {
        for local in self.added {
            locals.push(local);
        }
    }
}

impl Elaboration<'_> {
    /// Maps code that runs in no node.
    pub(super) fn world_code(&mut self, origin: Origin, code: &mut Code) {
        self.code(origin, Context::World, code);
    }

    /// Adds the variables of a piece of the subject's code to those of a function. Returns the new position of the
    /// first.
    pub(super) fn append_locals(&mut self, code: &Code, locals: &mut PrimaryMap<LocalId, Local>) -> usize {
        let shift = locals.len();
        for local in code.locals.values() {
            locals.push(Local { ty: self.ty(Origin::Subject, &local.ty), ..local.clone() });
        }
        shift
    }

    /// Maps code with its variables.
    pub(super) fn code(&mut self, origin: Origin, context: Context, code: &mut Code) {
        self.guarded_code(origin, context, None, None, code);
    }

    /// Maps the code of a handler, after the pattern and the guard that share its variables.
    pub(super) fn guarded_code(
        &mut self,
        origin: Origin,
        context: Context,
        pattern: Option<&mut Pattern>,
        guard: Option<&mut Expr>,
        code: &mut Code,
    ) {
        let mut mapper = Mapper::new(self, origin, context, code.locals.len());
        mapper.map_event(pattern, guard);
        mapper.visit_code(code);
        mapper.finish(&mut code.locals);
    }
}

impl VisitorMut for Mapper<'_, '_> {
    fn visit_ty(&mut self, _span: Span, ty: &mut Ty) {
        *ty = self.elaboration.ty(self.origin, ty);
    }

    fn visit_local(&mut self, local: &mut LocalId) {
        *local = LocalId::from_u32(local.as_u32() + self.shift as u32);
    }

    /// The subject's inputs and outputs come before the transformer's. Its other constructors become data types.
    fn visit_ctor(&mut self, ctor: &mut CtorRef) {
        let (members, types) = (&self.elaboration.subject.members, &self.elaboration.types);
        *ctor = match (*ctor, self.origin) {
            (CtorRef::Data(id, at), origin) => CtorRef::Data(self.elaboration.data(origin, id), at),
            (CtorRef::Input(at), Origin::Transformer) => CtorRef::Input(at + members.inputs.len() as u32),
            (CtorRef::Output(at), Origin::Transformer) => CtorRef::Output(at + members.outputs.len() as u32),
            (CtorRef::Timer(at), Origin::Subject) => CtorRef::Data(types.timer, at),
            (CtorRef::Message(at), Origin::Subject) => CtorRef::Data(types.message, at),
            (CtorRef::Packet, Origin::Subject) | (CtorRef::SubjectPacket, _) => {
                CtorRef::Data(types.packet, 0)
            }
            (same @ (CtorRef::Input(_) | CtorRef::Output(_)), Origin::Subject) => same,
            (same @ (CtorRef::Timer(_) | CtorRef::Message(_) | CtorRef::Packet), Origin::Transformer) => same,
            (same @ CtorRef::Event(_), _) => same,
        };
    }

    /// The type is mapped last: a call of a proc is mapped by its original type.
    fn visit_expr(&mut self, e: &mut Expr) {
        let names_arguments = self.arguments_change_machine(e) || may_drop_effects(e);
        self.walk_expr_kind(e.span, &mut e.kind);
        let mut stmts = Vec::new();
        if names_arguments && let ExprKind::CallProc(_, args) | ExprKind::Machine(_, args) = &mut e.kind {
            stmts.extend(args.iter_mut().map(|arg| self.name_argument(arg)));
        }
        self.map_expr(e);
        self.visit_ty(e.span, &mut e.ty);
        if !stmts.is_empty() {
            *e = block_with(e.span, stmts, e.clone());
        }
    }

    fn visit_stmt(&mut self, stmt: &mut Stmt) {
        let names_operands = self.output_needs_variables(stmt);
        self.walk_stmt(stmt);
        let mut stmts = Vec::new();
        if names_operands && let StmtKind::Output(output, Some(to)) = &mut stmt.kind {
            stmts.extend([output, to].map(|operand| self.name_argument(operand)));
        }
        let kind = std::mem::replace(&mut stmt.kind, StmtKind::Return(None));
        stmt.kind = self.map_stmt(stmt.span, kind);
        if !stmts.is_empty() {
            stmts.push(stmt.clone());
            stmt.kind = StmtKind::Expr(block(stmt.span, stmts));
        }
    }

    fn visit_place(&mut self, place: &mut Place) {
        self.walk_place(place);
        if let (PlaceRoot::Field(field), Origin::Subject) = (&place.root, self.origin) {
            place.root = match &self.context {
                Context::Machine(machine) => PlaceRoot::Local(machine.field(*field)),
                Context::TransformedSystem(sink) => PlaceRoot::Field(inner_field(*field, sink.first_field)),
                Context::World | Context::Monitor | Context::Transformer(_) => PlaceRoot::Field(*field),
            };
        }
    }
}

impl Mapper<'_, '_> {
    /// Whether this calls a proc of a machine with arguments that change the state. They have to run before the state is read, which the
    /// proc gets as its first argument.
    fn arguments_change_machine(&self, e: &Expr) -> bool {
        let (Context::Machine(_), ExprKind::CallProc(_, args)) = (&self.context, &e.kind) else {
            return false;
        };
        let procs = &self.elaboration.subject.members.kinds[machine_kind()].procs;
        args.iter().any(|arg| changes_node(arg, procs))
    }

    /// Whether this is `output e to c` of a machine, and its effects would change. The caller comes first
    /// among the outputs of a machine that defers, and is left out of those of any other.
    fn output_needs_variables(&self, stmt: &Stmt) -> bool {
        let (Context::Machine(_), StmtKind::Output(output, Some(to))) = (&self.context, &stmt.kind) else {
            return false;
        };
        let procs = &self.elaboration.subject.members.kinds[machine_kind()].procs;
        if self.elaboration.defers { depend_on_order(output, to, procs) } else { changes_node(to, procs) }
    }

    /// Replaces a mapped argument by a variable. Returns the statement that defines it.
    fn name_argument(&mut self, arg: &mut Expr) -> Stmt {
        let local = self.fresh("argument", arg.span, arg.ty.clone());
        let variable = read(arg.span, local, arg.ty.clone());
        define(arg.span, local, std::mem::replace(arg, variable))
    }

    /// Maps what decides whether a handler takes an event.
    pub(super) fn map_event(&mut self, pattern: Option<&mut Pattern>, guard: Option<&mut Expr>) {
        if let Some(pattern) = pattern {
            self.visit_pattern(pattern);
        }
        if let Some(guard) = guard {
            self.visit_expr(guard);
        }
    }

    /// Maps an expression whose parts are mapped.
    fn map_expr(&mut self, e: &mut Expr) {
        let span = e.span;
        let kind = std::mem::replace(&mut e.kind, ExprKind::Error);
        e.kind = match (kind, self.origin) {
            (ExprKind::Param(at), Origin::Transformer) => {
                ExprKind::Param(at + self.elaboration.subject.params.len() as u32)
            }
            (ExprKind::Nodes(None), Origin::Subject) => self.elaboration.subject_nodes(span),
            (ExprKind::Nodes(Some(kind)), origin) => self.elaboration.nodes_of_kind(span, origin, kind),
            (ExprKind::SingleNode(kind), origin) => self.elaboration.single_node(span, origin, kind),
            (ExprKind::NodeIs(node, kind), Origin::Subject) => self.elaboration.subject_node_is(node, kind),
            (ExprKind::NodeField(node, kind, field), Origin::Transformer) => {
                self.elaboration.transformer_field(*node, kind, field)
            }
            (ExprKind::NodeField(node, kind, field), Origin::Subject) => {
                self.elaboration.lifted_field(*node, kind, field)
            }
            (ExprKind::Field(field), Origin::Subject) => self.subject_field(field),
            (ExprKind::Now(node), Origin::Subject) => self.subject_now(node),
            (ExprKind::Packets, Origin::Subject) => self.elaboration.subject_packets(span),
            (ExprKind::Trace, Origin::Subject) => self.subject_trace(span),
            (ExprKind::Monitor(at, field), Origin::Subject) => {
                ExprKind::Monitor(at + self.elaboration.transformer.members.monitors.len() as u32, field)
            }
            (ExprKind::Timers(node), Origin::Subject) => self.subject_timers(span, &node),
            (ExprKind::Call(id, tys, args), origin) => {
                ExprKind::Call(self.elaboration.function(origin, id), tys, args)
            }
            (ExprKind::CallProc(id, args), Origin::Subject) => self.subject_proc(span, &e.ty, id, args),
            (ExprKind::EffectsField(effects, at), Origin::Transformer) => {
                ExprKind::Get(effects, CtorRef::Data(self.elaboration.types.effects, 0), at)
            }
            (ExprKind::InnerState(None), Origin::Transformer) => self.inner_state(span),
            (ExprKind::InnerState(Some(node)), Origin::Transformer) => {
                self.elaboration.call(GeneratedFn::InnerState, vec![*node])
            }
            (ExprKind::InnerHandler(class, args), Origin::Transformer) => self.inner_handler(class, args),
            (ExprKind::Machine(op, args), Origin::Transformer) => {
                // A check without `clocks` is refused at a place in the user's machine.
                if let (MachineOp::Now, Some(time)) = (op, &self.elaboration.time) {
                    e.span = time.place;
                }
                self.machine_op(span, op, args)
            }
            // In the transformer, these mean the new system.
            (
                same @ (ExprKind::Nodes(None)
                | ExprKind::NodeIs(..)
                | ExprKind::Field(_)
                | ExprKind::Now(_)
                | ExprKind::Packets
                | ExprKind::Trace
                | ExprKind::Monitor(..)
                | ExprKind::Timers(_)
                | ExprKind::CallProc(..)),
                Origin::Transformer,
            ) => same,
            // The subject's parameters come first, and the rest has been replaced if it was transformed itself.
            (
                same @ (ExprKind::Param(_)
                | ExprKind::EffectsField(..)
                | ExprKind::InnerState(_)
                | ExprKind::InnerHandler(..)
                | ExprKind::Machine(..)),
                Origin::Subject,
            ) => same,
            // These refer to nothing that a system declares, other than by types and constructors.
            (
                same @ (ExprKind::Choose(_)
                | ExprKind::Apply(..)
                | ExprKind::Wait(..)
                | ExprKind::Waiting(_)
                | ExprKind::Int(_)
                | ExprKind::Bool(_)
                | ExprKind::Str(_)
                | ExprKind::Duration(_)
                | ExprKind::Local(_)
                | ExprKind::SelfNode
                | ExprKind::FirstCaller
                | ExprKind::NetVar(_)
                | ExprKind::DistinctPackets
                | ExprKind::Heads
                | ExprKind::Queued(_)
                | ExprKind::Inputs(_)
                | ExprKind::Tuple(_)
                | ExprKind::List(_)
                | ExprKind::Set(_)
                | ExprKind::Map(_)
                | ExprKind::Comprehension(..)
                | ExprKind::MapComprehension(..)
                | ExprKind::Count(_)
                | ExprKind::Fold(..)
                | ExprKind::Quantifier(..)
                | ExprKind::Make(..)
                | ExprKind::Copy(..)
                | ExprKind::Get(..)
                | ExprKind::Op(..)
                | ExprKind::And(..)
                | ExprKind::Or(..)
                | ExprKind::Implies(..)
                | ExprKind::Is(..)
                | ExprKind::If(..)
                | ExprKind::Match(..)
                | ExprKind::Block(..)
                | ExprKind::Scope(..)
                | ExprKind::Error),
                _,
            ) => same,
        };
    }

    /// Maps a statement whose parts are mapped.
    fn map_stmt(&mut self, span: Span, kind: StmtKind) -> StmtKind {
        if self.origin == Origin::Transformer {
            return self.transformer_stmt(span, kind);
        }
        let Some(sink) = self.context.sink().cloned() else { return kind };
        let kind = match self.context.clone() {
            Context::Machine(machine) => self.machine_timer_stmt(span, kind, &machine),
            _ => kind,
        };
        match kind {
            StmtKind::Send(message, to) => self.gather_send(span, &sink, message, to),
            StmtKind::Broadcast(message, to) => self.gather_broadcast(span, &sink, message, to),
            StmtKind::Output(output, to) => self.gather_output(span, &sink, output, to),
            StmtKind::Start(timer) => StmtKind::Start(self.elaboration.timers[timer as usize]),
            StmtKind::Stop(timer) => StmtKind::Stop(self.elaboration.timers[timer as usize]),
            StmtKind::Countdown(timer, change) => {
                StmtKind::Countdown(self.elaboration.timers[timer as usize], change)
            }
            StmtKind::Return(value) => StmtKind::Return(Some(self.result(span, value))),
            same @ (StmtKind::Let(..)
            | StmtKind::Assign(..)
            | StmtKind::Update(..)
            | StmtKind::Expr(_)
            | StmtKind::For(..)
            | StmtKind::Loop(_)
            | StmtKind::Leave(_)
            | StmtKind::Spawn { .. }
            | StmtKind::Assert(..)
            | StmtKind::AddPacket(_)
            | StmtKind::RemovePacket(_)
            | StmtKind::Fire(_)) => same,
        }
    }
}

/// Whether this is an operation that some machines decide without its arguments, and these may have effects.
fn may_drop_effects(e: &Expr) -> bool {
    use MachineOp::{Advance, Deferred, Due, Reads};
    let ExprKind::Machine(Advance | Deferred | Due | Reads, _) = e.kind else { return false };
    let mut found = false;
    preorder(e, |node| {
        found |=
            matches!(node, TreeNode::Stmt(_) | TreeNode::Expr(Expr { kind: ExprKind::CallProc(..), .. }));
    });
    found
}

/// A field of the subject, in a node whose fields of the subject begin at `first`.
pub(super) fn inner_field(field: FieldId, first: usize) -> FieldId {
    FieldId::from_u32(field.as_u32() + first as u32)
}

/// A proc of the subject, in a node whose procs of the subject begin at `first`.
pub(super) fn inner_proc(proc: ProcId, first: usize) -> ProcId {
    ProcId::from_u32(proc.as_u32() + first as u32)
}
