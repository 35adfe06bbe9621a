//! Constants: `let name = e` at the top of a file. Each is a function without parameters.

use crate::check::Checker;
use crate::check::body::build::{error, make};
use crate::check::body::summaries::{BodyId, FnCall};
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::collect::no_code;
use crate::check::resolve::owner::Owner;
use crate::hir::{Expr, ExprKind, FnDef, FnId, FnRole, Ty};
use rustc_hash::FxHashSet;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_syntax::ast;

impl<'a> Checker<'a> {
    pub(crate) fn collect_constant(&mut self, module: usize, decl: &'a ast::ConstantDecl) {
        self.capital(&decl.name, "constant", false);
        let id = self.new_constant(&decl.name, &decl.doc);
        let known = self.modules[module].fns.get(&decl.name.text).map(|id| self.program.fns[*id].span);
        if self.is_new(known, &decl.name, "name") {
            self.modules[module].fns.insert(decl.name.text.clone(), id);
        }
        self.declared.constants.insert(id, (module, decl));
    }

    pub(crate) fn new_constant(&mut self, name: &ast::Name, doc: &str) -> FnId {
        self.program.fns.push(FnDef { doc: doc.to_owned(), ..constant_def(name.text.clone(), name.span) })
    }

    pub(crate) fn constants(&mut self) {
        self.define_constants(self.declared.constants.keys().rev().copied().collect());
    }

    /// The constants and functions whose names are in the text of an expression.
    pub(crate) fn constants_named_in(&self, module: usize, expr: &ast::Expr) -> Vec<FnId> {
        let text = &self.sources[module].text[expr.span.start as usize..expr.span.end as usize];
        verdi_syntax::names(text).filter_map(|name| self.modules[module].fns.get(name).copied()).collect()
    }

    /// Checks each of the `open` constants after those that its text names, since its type may depend on
    /// theirs. It skips a constant that is being checked: the default of a field may lead back to it.
    pub(crate) fn define_constants(&mut self, mut open: Vec<FnId>) {
        let mut begun = FxHashSet::default();
        while let Some(id) = open.pop() {
            let Some(&(module, decl)) = self.declared.constants.get(&id) else { continue };
            if begun.insert(id) {
                open.push(id);
                let named = self.constants_named_in(module, &decl.value);
                open.extend(named.into_iter().filter(|other| !begun.contains(other)));
                continue;
            }
            if !self.declared.checked_constants.insert(id) {
                continue;
            }

            let env = Env::new(module, Owner::Module, Context::Const);
            let ty = decl.ty.as_ref().map(|ty| self.resolve_type(&env.types(), ty));
            self.define_constant(id, env, ty, &decl.value);
            self.declared.constants.swap_remove(&id);
        }
    }

    /// Checks the value of a constant.
    pub(crate) fn define_constant(&mut self, id: FnId, env: Env, ty: Option<Ty>, value: &ast::Expr) {
        let name = self.program.fns[id].name.clone();
        let mut body = BodyChecker::new(self, env);
        let expr = match &ty {
            Some(ty) => body.check(value, ty, format_args!("the value of `{name}`")),
            None => body.expr(value, None),
        };
        let is_open = ty.is_none() && is_open(&body.infer.resolve(&expr.ty));
        let code = body.finish(BodyId::Fn(id), Vec::new(), expr);
        if is_open {
            let message = format!("the value of `{name}` does not determine its type");
            let note = format!("state it, as in `let {name}: List<int> = []`");
            self.report(Diagnostic::error(codes::V0302, value.span, message).note(note));
        }
        let result = if is_open { Ty::Error } else { ty.unwrap_or_else(|| code.body.ty.clone()) };
        let def = &mut self.program.fns[id];
        (def.result, def.code) = (result, code);
    }

    /// What a function is declared as.
    pub(crate) fn noun_of(&self, id: FnId) -> &'static str {
        match self.program.fns[id].is_constant {
            true if self.program.networks.values().any(|network| network.fns.contains(&id)) => "parameter",
            true => "constant",
            false => "function",
        }
    }
}

/// A constant of a file, without its type and code.
pub(crate) fn constant_def(name: smol_str::SmolStr, span: verdi_diagnostics::Span) -> FnDef {
    FnDef {
        name,
        role: FnRole::Plain,
        span,
        doc: String::new(),
        system: None,
        transformer: None,
        of_node: false,
        is_constant: true,
        type_params: Vec::new(),
        result: Ty::Error,
        reads_world: false,
        machine_op: None,
        read_inputs: Vec::new(),
        code: no_code(),
    }
}

fn is_open(ty: &Ty) -> bool {
    matches!(ty, Ty::Infer(_)) || ty.parts().any(is_open)
}

impl BodyChecker<'_, '_> {
    /// The constant of a name, if there is one.
    pub(crate) fn constant(&mut self, name: &ast::Name) -> Option<Expr> {
        let id = self.constant_named(&name.text)?;
        self.checker.used.fns.insert(id);
        self.checker.refer(name.span, self.checker.program.fns[id].span);
        if self.checker.declared.constants.contains_key(&id) {
            self.error(codes::V0408, name.span, format!("the constant `{}` depends on itself", name.text));
            return Some(error(name.span));
        }
        self.effects.calls.push(FnCall { span: name.span, callee: id });
        let ty = self.checker.program.fns[id].result.clone();
        Some(make(name.span, ty, ExprKind::Call(id, Vec::new(), Vec::new())))
    }

    pub(crate) fn constant_named(&self, name: &str) -> Option<FnId> {
        let own = self.checker.owner(self.env.owner).map(|owner| &owner.fns);
        let scopes = own.into_iter().chain(self.checker.visible(self.env.module).map(|module| &module.fns));
        scopes.filter_map(|fns| fns.get(name).copied()).find(|id| self.checker.program.fns[*id].is_constant)
    }

    pub(crate) fn constants_in_scope(&self) -> impl Iterator<Item = &FnDef> {
        let ids = self.callable_names().into_iter().filter_map(|name| self.constant_named(&name));
        ids.map(|id| &self.checker.program.fns[id])
    }
}
