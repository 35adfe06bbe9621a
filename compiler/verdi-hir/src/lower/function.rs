//! Construction of functions.

use super::{Lowering, types::Substitution};
use crate::hir;
use cranelift_entity::{PrimaryMap, SecondaryMap};
use smol_str::SmolStr;
use verdi_core::{
    Ambient, Block, Context, FuncId, Function, FunctionRole, Label, Local, LocalId, Op, Operand, Rvalue,
    Span, Stmt, StmtKind, TyId, Value,
};
use verdi_diagnostics::{Diagnostic, codes};

/// The state of a monitor in its own functions.
#[derive(Clone)]
pub(super) struct MonitorState {
    /// The type of the tuple.
    pub(super) ty: TyId,
    /// The local of each field.
    pub(super) fields: Vec<LocalId>,
}

/// A function that is being written. Statements go to the end of the innermost open block.
pub(super) struct FunctionBuilder<'l, 'a> {
    pub(super) lowering: &'l mut Lowering<'a>,
    pub(super) context: Context,
    /// The type arguments of a generic function.
    pub(super) ty_args: Substitution,
    /// In a handler, the result of its dispatch function: the position of the handler.
    pub(super) returns: Option<Operand>,
    /// In a monitor, its state.
    pub(super) monitor: Option<MonitorState>,
    locals: PrimaryMap<LocalId, Local>,
    /// The variables of the code that is being lowered. See [`Self::enter`].
    hir_locals: Option<&'a PrimaryMap<hir::LocalId, hir::Local>>,
    /// The locals that those variables have become.
    bound: SecondaryMap<hir::LocalId, Option<LocalId>>,
    blocks: Vec<Vec<Stmt>>,
    labels: u32,
    /// The scopes of the code that are open, the innermost last.
    pub(super) scopes: Vec<(hir::Label, Label)>,
    params: usize,
}

impl<'l, 'a> FunctionBuilder<'l, 'a> {
    pub(super) fn new(lowering: &'l mut Lowering<'a>, context: Context) -> Self {
        if let Some(poll) = lowering.poll {
            poll();
        }

        Self {
            lowering,
            context,
            ty_args: Substitution::default(),
            returns: None,
            monitor: None,
            locals: PrimaryMap::new(),
            hir_locals: None,
            bound: SecondaryMap::new(),
            blocks: vec![Vec::new()],
            labels: 0,
            scopes: Vec::new(),
            params: 0,
        }
    }

    pub(super) fn param(&mut self, name: &str, ty: TyId) -> LocalId {
        self.params += 1;
        self.locals.push(Local { name: name.into(), ty })
    }

    /// Begins another piece of code, which has its own variables.
    pub(super) fn enter(&mut self, code: &'a hir::Code) {
        self.hir_locals = Some(&code.locals);
        self.bound = SecondaryMap::new();
    }

    /// Uses a local for a variable of the code.
    pub(super) fn bind(&mut self, variable: hir::LocalId, local: LocalId) {
        self.bound[variable] = Some(local);
    }

    /// Begins a piece of code whose parameters are those of the function.
    pub(super) fn enter_with_params(&mut self, code: &'a hir::Code) {
        self.enter(code);
        for &variable in &code.params {
            let ty = self.ty(&code.locals[variable].ty);
            let local = self.param(&code.locals[variable].name, ty);
            self.bind(variable, local);
        }
    }

    /// The local of a variable of the code.
    pub(super) fn variable(&mut self, variable: hir::LocalId) -> LocalId {
        if let Some(local) = self.bound[variable] {
            return local;
        }
        let (name, ty) = match self.hir_locals {
            Some(locals) => (locals[variable].name.clone(), self.ty(&locals[variable].ty)),
            None => (SmolStr::default(), self.lowering.core.special.bool),
        };
        let local = self.locals.push(Local { name, ty });
        self.bind(variable, local);
        local
    }

    pub(super) fn is_mutable(&self, variable: hir::LocalId) -> bool {
        self.hir_locals.is_some_and(|locals| locals[variable].mutable)
    }

    pub(super) fn ty(&mut self, ty: &hir::Ty) -> TyId {
        self.lowering.ty_with(ty, &self.ty_args)
    }

    pub(super) fn operand_ty(&self, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => self.locals[local].ty,
            Operand::Const(id) => self.lowering.core.consts[id].ty,
        }
    }

    pub(super) fn temp(&mut self, ty: TyId) -> LocalId {
        self.locals.push(Local { name: SmolStr::default(), ty })
    }

    pub(super) fn emit(&mut self, span: Span, kind: StmtKind) {
        if let Some(block) = self.blocks.last_mut() {
            block.push(Stmt { span, kind });
        }
    }

    /// The statements that `write` emits, as a block.
    pub(super) fn block(&mut self, write: impl FnOnce(&mut Self)) -> Block {
        self.blocks.push(Vec::new());
        write(self);
        Block { stmts: self.blocks.pop().unwrap_or_default() }
    }

    pub(super) fn set(&mut self, span: Span, local: LocalId, value: Rvalue) {
        if let Rvalue::Read(Ambient::Trace) = value {
            self.lowering.core.keeps_trace = true;
        }
        self.emit(span, StmtKind::Assign(local, value));
    }

    /// A new temporary with this value.
    pub(super) fn assign(&mut self, span: Span, ty: TyId, value: Rvalue) -> Operand {
        let local = self.temp(ty);
        self.set(span, local, value);
        Operand::Local(local)
    }

    pub(super) fn op(&mut self, span: Span, ty: TyId, op: Op, args: Vec<Operand>) -> Operand {
        self.time_op(span, ty, op, &args).unwrap_or_else(|| self.assign(span, ty, Rvalue::Op(op, args)))
    }

    /// The same for an operation with a `bool` as its result.
    pub(super) fn test(&mut self, span: Span, op: Op, args: Vec<Operand>) -> Operand {
        let bool = self.lowering.core.special.bool;
        self.op(span, bool, op, args)
    }

    pub(super) fn label(&mut self) -> Label {
        self.labels += 1;
        Label(self.labels - 1)
    }

    /// Emits a scope. `write` gets the label that leaves it.
    pub(super) fn scope(&mut self, span: Span, write: impl FnOnce(&mut Self, Label)) {
        let label = self.label();
        let block = self.block(|builder| write(builder, label));
        self.emit(span, StmtKind::Scope(label, block));
    }

    pub(super) fn leave(&mut self, span: Span, label: Label) {
        self.emit(span, StmtKind::Leave(label));
    }

    /// Leaves a scope if `test` is false.
    pub(super) fn leave_unless(&mut self, span: Span, test: Operand, label: Label) {
        self.unless(span, test, |builder| builder.leave(span, label));
    }

    /// Emits code that runs if `test` is true.
    pub(super) fn when(&mut self, span: Span, test: Operand, write: impl FnOnce(&mut Self)) {
        let then = self.block(write);
        self.emit(span, StmtKind::If(test, then, Block::default()));
    }

    /// Emits code that runs if `test` is false.
    pub(super) fn unless(&mut self, span: Span, test: Operand, write: impl FnOnce(&mut Self)) {
        let otherwise = self.block(write);
        self.emit(span, StmtKind::If(test, Block::default(), otherwise));
    }

    /// Emits a loop. `write` gets the local of the element.
    pub(super) fn for_each(&mut self, span: Span, list: Operand, write: impl FnOnce(&mut Self, LocalId)) {
        let element_ty = match *self.lowering.core.types.get(self.operand_ty(list)) {
            verdi_core::Ty::List(element) => element,
            _ => self.lowering.core.special.bool,
        };
        let label = self.label();
        let element = self.temp(element_ty);
        let body = self.block(|builder| write(builder, element));
        self.emit(span, StmtKind::For { label, element, list, body });
    }

    /// Names a local for reports.
    pub(super) fn name_local(&mut self, local: LocalId, name: SmolStr) {
        self.locals[local].name = name;
    }

    pub(super) fn local_name(&self, local: LocalId) -> SmolStr {
        self.locals[local].name.clone()
    }

    pub(super) fn constant(&mut self, ty: TyId, value: Value) -> Operand {
        Operand::Const(self.lowering.constant(ty, value))
    }

    pub(super) fn bool(&mut self, value: bool) -> Operand {
        self.constant(self.lowering.core.special.bool, Value::Bool(value))
    }

    pub(super) fn int(&mut self, value: i64) -> Operand {
        self.constant(self.lowering.core.special.int, Value::Int(value))
    }

    pub(super) fn unit(&mut self) -> Operand {
        let unit = self.lowering.unit();
        self.constant(unit, Value::Data(0, Vec::new().into()))
    }

    /// Whether the innermost open block has ended with `leave` or `return`.
    pub(super) fn ended(&self) -> bool {
        let last = self.blocks.last().and_then(|block| block.last());
        matches!(last, Some(Stmt { kind: StmtKind::Leave(_) | StmtKind::Return(_), .. }))
    }

    /// Reports code that reads the world in an argument, bound or input, where there is none.
    pub(super) fn needs_world(&mut self, span: Span) {
        // Ghost code reads the state of its proof as variables of the network.
        if self.context != Context::World && self.proof().is_none() {
            self.lowering.diagnostics.push(
                Diagnostic::error(codes::V0724, span, "the world cannot be read here")
                    .label("this is computed before the initial world exists"),
            );
        }
    }

    /// The number of statements in the innermost open block, with nested ones.
    pub(super) fn stmt_count(&self) -> usize {
        let nested = |stmt: &Stmt| match &stmt.kind {
            StmtKind::If(_, then, otherwise) => then.walk().count() + otherwise.walk().count(),
            StmtKind::For { body, .. } | StmtKind::Scope(_, body) => body.walk().count(),
            _ => 0,
        };
        self.blocks.last().into_iter().flatten().map(|stmt| 1 + nested(stmt)).sum()
    }

    /// Adds the function to the program.
    pub(super) fn finish(mut self, name: &str, span: Span, result: Option<TyId>) -> FuncId {
        let function = self.take_function(name, span, result);
        self.lowering.core.functions.push(function)
    }

    /// Ends the function with the return of a value, and adds it to the program.
    pub(super) fn finish_with(mut self, name: &str, span: Span, value: Operand, result: TyId) -> FuncId {
        self.emit(span, StmtKind::Return(Some(value)));
        self.finish(name, span, Some(result))
    }

    /// Ends the function with some tests, and adds it to the program. It returns `true` unless `write` leaves to its label.
    pub(super) fn finish_test(
        mut self,
        name: &str,
        span: Span,
        write: impl FnOnce(&mut Self, Label),
    ) -> FuncId {
        self.scope(span, |builder, fails| {
            write(builder, fails);
            let holds = builder.bool(true);
            builder.emit(span, StmtKind::Return(Some(holds)));
        });
        let fails = self.bool(false);
        let bool = self.lowering.core.special.bool;
        self.finish_with(name, span, fails, bool)
    }

    /// The function, without adding it to the program.
    pub(super) fn take_function(&mut self, name: &str, span: Span, result: Option<TyId>) -> Function {
        Function {
            name: self.lowering.unique(name),
            role: FunctionRole::Plain,
            span,
            context: self.context,
            params: self.params,
            locals: std::mem::take(&mut self.locals),
            result,
            body: Block { stmts: self.blocks.pop().unwrap_or_default() },
        }
    }
}

impl<'a> Lowering<'a> {
    /// Lowers code as a function of its parameters, with the type arguments that it needs.
    pub(super) fn function(
        &mut self,
        name: &str,
        context: Context,
        ty_args: Substitution,
        code: &'a hir::Code,
        result: Option<TyId>,
    ) -> Function {
        let mut builder = FunctionBuilder::new(self, context);
        builder.ty_args = ty_args;
        builder.enter_with_params(code);
        builder.code_body(code, result);
        builder.take_function(name, code.body.span, result)
    }

    pub(super) fn add_function(
        &mut self,
        name: &str,
        context: Context,
        code: &'a hir::Code,
        result: Option<TyId>,
    ) -> FuncId {
        let function = self.function(name, context, Substitution::default(), code, result);
        self.core.functions.push(function)
    }
}

impl<'a> FunctionBuilder<'_, 'a> {
    /// Emits code, and the return of its value.
    pub(super) fn code_body(&mut self, code: &'a hir::Code, result: Option<TyId>) {
        let value = self.unfitted(&code.body);
        if self.ended() {
            return;
        }
        let value = result.map(|ty| self.fit(value, ty));
        self.emit(code.body.span, StmtKind::Return(value));
    }

    /// A value as one of type `ty`. The types differ only after code that never ends, and then nothing reads the value.
    pub(super) fn fit(&mut self, value: Operand, ty: TyId) -> Operand {
        if self.operand_ty(value) == ty { value } else { Operand::Local(self.temp(ty)) }
    }
}
