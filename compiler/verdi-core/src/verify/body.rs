//! The types of statements, and the contexts in which they can occur.

use super::Verifier;
use crate::*;

impl<'a> Verifier<'a> {
    pub(super) fn body(&mut self, function: &'a Function) {
        self.check(function.params <= function.locals.len(), || "it has more parameters than locals".into());
        if let Context::Node(kind) = function.context
            && !self.program.kinds.is_valid(kind)
        {
            return self.error(format!("its context is {kind}, which there is not"));
        }
        for stmt in function.body.walk() {
            self.span = Some(stmt.span);
            if self.ids(function, stmt) {
                Body { verifier: self, function }.stmt(&stmt.kind);
            }
        }
        self.elements(function);
    }

    /// Whether every local, constant and function of a statement exists.
    fn ids(&mut self, function: &Function, stmt: &Stmt) -> bool {
        let missing = stmt.operands().into_iter().find(|operand| match operand {
            Operand::Local(local) => !function.locals.is_valid(*local),
            Operand::Const(id) => !self.program.consts.is_valid(*id),
        });
        if let Some(missing) = missing {
            self.error(format!("there is no {missing:?}"));
        }
        let assigned = stmt.assigns().filter(|local| !function.locals.is_valid(*local));
        if let Some(assigned) = assigned {
            self.error(format!("there is no {assigned}"));
        }
        let callee = stmt.callee().filter(|callee| !self.program.functions.is_valid(*callee));
        if let Some(callee) = callee {
            self.error(format!("there is no {callee}"));
        }
        missing.is_none() && assigned.is_none() && callee.is_none()
    }

    /// Checks that no loop has the same element as an enclosing one.
    fn elements(&mut self, function: &'a Function) {
        let mut todo: Vec<(&Block, Vec<LocalId>)> = vec![(&function.body, Vec::new())];
        while let Some((block, elements)) = todo.pop() {
            for stmt in &block.stmts {
                let mut inside = elements.clone();
                if let StmtKind::For { element, .. } = &stmt.kind {
                    self.span = Some(stmt.span);
                    self.check(!elements.contains(element), || {
                        format!("{element} is an enclosing loop's element too")
                    });
                    inside.push(*element);
                }
                todo.extend(stmt.blocks().map(|block| (block, inside.clone())));
            }
        }
    }
}

/// The checks of one function's statements.
pub(super) struct Body<'v, 'a> {
    pub(super) verifier: &'v mut Verifier<'a>,
    function: &'a Function,
}

impl<'a> Body<'_, 'a> {
    pub(super) fn program(&self) -> &'a Program {
        self.verifier.program
    }

    pub(super) fn special(&self) -> SpecialTypes {
        self.program().special
    }

    pub(super) fn ty(&self, operand: Operand) -> TyId {
        match operand {
            Operand::Local(local) => self.function.locals[local].ty,
            Operand::Const(id) => self.program().consts[id].ty,
        }
    }

    pub(super) fn error(&mut self, message: impl Into<String>) {
        self.verifier.error(message);
    }

    pub(super) fn same(&mut self, what: &str, found: TyId, wanted: TyId) {
        let program = self.program();
        let name = |ty| program.ty_name(ty);
        self.verifier
            .check(found == wanted, || format!("{what} is of type {}, not {}", name(found), name(wanted)));
    }

    pub(super) fn operand(&mut self, what: &str, operand: Operand, wanted: TyId) {
        self.same(what, self.ty(operand), wanted);
    }

    fn stmt(&mut self, stmt: &StmtKind) {
        let (special, context) = (self.special(), self.function.context);
        if !stmt.is_allowed_in(context) {
            return self.error(format!("{stmt:?} does not stand in a {context:?} function"));
        }
        match stmt {
            StmtKind::Assign(local, value) => self.value(self.function.locals[*local].ty, value),
            StmtKind::Call(func, args) => self.call(*func, args, None),
            StmtKind::If(cond, ..) | StmtKind::Assert(cond, _) => {
                self.operand("the condition", *cond, special.bool)
            }
            StmtKind::For { element, list, .. } => match *self.program().types.get(self.ty(*list)) {
                Ty::List(item) => self.same("the loop's element", self.function.locals[*element].ty, item),
                _ => self.error("a loop runs over what is no list"),
            },
            StmtKind::Scope(..) | StmtKind::Leave(_) => {}
            StmtKind::Return(value) => self.ret(*value),
            StmtKind::Node(NodeAction::StoreField(field, value)) => {
                if let Some(ty) = self.own_field(*field) {
                    self.operand("the field's value", *value, ty);
                }
            }
            StmtKind::Node(NodeAction::Send { to, body }) => {
                self.operand("the destination", *to, special.node);
                self.operand("the message", *body, special.message);
            }
            StmtKind::Node(NodeAction::Output { to, body }) => {
                if let Some(to) = to {
                    self.operand("the caller", *to, special.caller);
                }
                self.operand("the output", *body, special.output);
            }
            StmtKind::Node(NodeAction::StartTimer(timer) | NodeAction::StopTimer(timer)) => {
                self.operand("the timer", *timer, special.timer);
            }
            StmtKind::Rule(RuleAction::StoreVar(var, value)) => {
                if let Some(ty) = self.var(*var) {
                    self.operand("the variable's value", *value, ty);
                }
            }
            StmtKind::Rule(RuleAction::AddPacket(packet) | RuleAction::RemovePacket(packet)) => {
                self.operand("the packet", *packet, special.packet);
            }
            StmtKind::Rule(RuleAction::Fire(fire)) => self.fire(fire),
        }
    }

    fn fire(&mut self, fire: &Fire) {
        let special = self.special();
        match fire {
            Fire::Input { invocation, at } => {
                self.operand("the invocation", *invocation, special.invocation);
                self.operand("the node", *at, special.node);
            }
            Fire::Deliver(packet) => self.operand("the packet", *packet, special.packet),
            Fire::Timeout { timer, at } => {
                self.operand("the timer", *timer, special.timer);
                self.operand("the node", *at, special.node);
            }
            Fire::Crash(node) | Fire::Reboot(node) => self.operand("the node", *node, special.node),
        }
    }

    fn ret(&mut self, value: Option<Operand>) {
        match (value, self.function.result) {
            (None, None) => {}
            (Some(value), Some(result)) => self.operand("the result", value, result),
            (None, Some(_)) => self.error("a `Return` gives no value"),
            (Some(_), None) => self.error("a `Return` gives a value, and the function has no result"),
        }
    }

    pub(super) fn call(&mut self, func: FuncId, args: &[Operand], result: Option<TyId>) {
        let callee = &self.program().functions[func];
        if callee.context != Context::Pure && callee.context != self.function.context {
            self.error(format!("it calls `{}`, which is of another context", callee.name));
        }
        if callee.params != args.len() {
            return self.error(format!(
                "`{}` takes {} arguments, not {}",
                callee.name,
                callee.params,
                args.len()
            ));
        }
        for (arg, param) in args.iter().zip(callee.locals.values()) {
            self.operand("an argument", *arg, param.ty);
        }
        match (callee.result, result) {
            (None, None) => {}
            (Some(found), Some(wanted)) => self.same("the result of a call", found, wanted),
            (Some(_), None) => self.error(format!("the result of `{}` is not assigned", callee.name)),
            (None, Some(_)) => self.error(format!("`{}` has no result to assign", callee.name)),
        }
    }

    pub(super) fn own_field(&mut self, field: FieldId) -> Option<TyId> {
        let Context::Node(kind) = self.function.context else { return None };
        self.field(kind, field)
    }

    pub(super) fn field(&mut self, kind: KindId, field: FieldId) -> Option<TyId> {
        let info = self.program().kinds.get(kind).and_then(|kind| kind.fields.get(field));
        self.verifier.check(info.is_some(), || format!("{kind} has no {field}"));
        info.map(|info| info.ty)
    }

    pub(super) fn var(&mut self, var: VarId) -> Option<TyId> {
        let info = self.program().network.vars.get(var);
        self.verifier.check(info.is_some(), || format!("the network has no {var}"));
        info.map(|info| info.ty)
    }
}
