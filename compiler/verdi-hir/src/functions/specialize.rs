//! Copies a `fn` for each combination of closures that it gets. The copy takes the captures in their place.
//!
//! A literal that captures a function is such a `fn` too. Its closure is specialized before it is passed, so
//! the captures of a passed closure are always data.

use super::{Failure, Home, add_param};
use crate::build::{nothing, unit};
use crate::check::{size, subst};
use crate::hir::{Expr, ExprKind, FnDef, FnId, FnRole, LocalId, Program, Span, Ty, TyParamId};
use crate::visit::{TreeNode, VisitorMut, declarations, preorder};
use rustc_hash::FxHashMap;

/// The most parts of expressions and types in all copies. Each line of a program can double their number.
const SIZE_MAX: usize = 1_000_000;

/// The copies so far.
#[derive(Default)]
pub(crate) struct Specializations {
    copies: FxHashMap<Key, FnId>,
    size: usize,
}

/// What a copy depends on.
#[derive(PartialEq, Eq, Hash)]
struct Key {
    home: Home,
    /// The type parameters of the caller, which become those of the copy.
    generics: Vec<TyParamId>,
    /// The callee and then the closures that it gets, each with its type arguments.
    functions: Vec<(FnId, Vec<Ty>)>,
}

/// Rewrites code in which every function value is a closure. The program must not be recursive.
pub(crate) struct Specializer<'s> {
    program: &'s mut Program,
    known: &'s mut Specializations,
    /// The functions whose bodies are still to be rewritten.
    queue: Vec<FnId>,
    /// What declares the current code.
    home: Home,
    /// The type parameters of the current code.
    generics: Vec<TyParamId>,
    failure: Option<Failure>,
}

impl<'s> Specializer<'s> {
    /// [`Self::finish`] rewrites `fns`, except for those that take functions.
    pub(crate) fn new(program: &'s mut Program, known: &'s mut Specializations, mut fns: Vec<FnId>) -> Self {
        fns.retain(|id| !program.fns[*id].takes_functions());
        Self { program, known, queue: fns, home: Home::Module, generics: Vec::new(), failure: None }
    }

    /// Rewrites a system or transformer, without its functions.
    pub(crate) fn declaration(&mut self, home: Home) {
        self.home = home;
        let Some(mut members) = home.members(self.program).map(std::mem::take) else { return };
        declarations::members(self, &mut members);

        if let Some(id) = home.system() {
            let mut system = self.program.systems[id].clone();
            declarations::system_head(self, &mut system);
            system.members = members;
            self.program.systems[id] = system;
        } else if let Some(id) = home.transformer() {
            let mut transformer = self.program.transformers[id].clone();
            declarations::transformer_head(self, &mut transformer);
            transformer.members = members;
            self.program.transformers[id] = transformer;
        }
    }

    /// Rewrites all networks, without their functions.
    pub(crate) fn networks(&mut self) {
        self.home = Home::Module;
        let mut networks = std::mem::take(&mut self.program.networks);
        for network in networks.values_mut() {
            declarations::network(self, network);
        }
        self.program.networks = networks;
    }

    pub(crate) fn expression(&mut self, home: Home, expr: &mut Expr) {
        self.home = home;
        self.visit_expr(expr);
    }

    /// Rewrites the functions, and the copies that they lead to.
    pub(crate) fn finish(mut self) -> Result<(), Failure> {
        while let Some(id) = self.queue.pop() {
            let def = &mut self.program.fns[id];
            self.home = Home::of(def);
            self.generics.clone_from(&def.type_params);

            let mut body = std::mem::replace(&mut def.code.body, nothing(def.span));
            self.visit_expr(&mut body);
            self.program.fns[id].code.body = body;
        }
        self.failure.map_or(Ok(()), Err)
    }

    /// The call of a copy, for a call that has closures among its arguments.
    fn specialize(&mut self, span: Span, callee: FnId, type_args: &[Ty], args: Vec<Expr>) -> ExprKind {
        if self.known.size > SIZE_MAX {
            self.failure.get_or_insert(Failure::TooManyCopies(span));
            return ExprKind::Error;
        }

        let mut functions = vec![(callee, type_args.to_vec())];
        functions.extend(args.iter().filter_map(closure).map(|(id, tys, _)| (id, tys.to_vec())));
        let key = Key { home: self.home, generics: self.generics.clone(), functions };
        let known = self.known.copies.get(&key).copied();
        let copy = known.unwrap_or_else(|| self.add_copy(callee, type_args, &args));
        self.known.copies.insert(key, copy);

        let mut flattened = Vec::new();
        for arg in args {
            match closure(&arg) {
                Some((.., captures)) => flattened.extend_from_slice(captures),
                None => flattened.push(arg),
            }
        }
        ExprKind::Call(copy, self.generics.iter().copied().map(Ty::Param).collect(), flattened)
    }

    fn add_copy(&mut self, callee: FnId, type_args: &[Ty], args: &[Expr]) -> FnId {
        let original = &self.program.fns[callee];
        let mut copy = FnDef {
            role: FnRole::Specialized,
            system: self.home.system(),
            transformer: self.home.transformer(),
            type_params: self.generics.clone(),
            ..original.clone()
        };
        let type_args = original.type_params.iter().copied().zip(type_args.iter().cloned()).collect();
        let mut instantiation = Instantiation { type_args, size: 0 };
        instantiation.visit_code(&mut copy.code);
        instantiation.visit_ty(copy.span, &mut copy.result);

        let mut closures = Substitution(FxHashMap::default());
        for (at, param) in std::mem::take(&mut copy.code.params).into_iter().enumerate() {
            let Some((id, tys, captures)) = args.get(at).and_then(closure) else {
                copy.code.params.push(param);
                continue;
            };
            let passed = &self.program.fns[id];
            let names = passed.code.params.iter().map(|capture| &passed.code.locals[*capture].name);
            let captures =
                names.zip(captures).map(|(name, value)| add_param(&mut copy.code, name, value.ty.clone()));
            closures.0.insert(param, ExprKind::Call(id, tys.to_vec(), captures.collect()));
            copy.code.locals[param].ty = unit();
            copy.reads_world |= passed.reads_world;
        }
        closures.visit_expr(&mut copy.code.body);

        self.known.size += instantiation.size;
        preorder(&copy.code.body, |node| self.known.size += usize::from(matches!(node, TreeNode::Expr(_))));
        let id = self.program.fns.push(copy);
        self.queue.push(id);
        id
    }
}

impl VisitorMut for Specializer<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        match &mut expr.kind {
            ExprKind::Apply(function, args) => {
                // Only after a failure is the function no closure.
                let Some((id, type_args, captures)) = closure(function) else { return };
                let args = captures.iter().cloned().chain(std::mem::take(args)).collect();
                expr.kind = ExprKind::Call(id, type_args.to_vec(), args);
            }
            ExprKind::Call(id, type_args, args) if args.iter().any(|arg| arg.ty.is_function()) => {
                expr.kind = self.specialize(expr.span, *id, type_args, std::mem::take(args));
            }
            _ => {}
        }
    }
}

/// The function, the type arguments and the captures of a closure.
fn closure(expr: &Expr) -> Option<(FnId, &[Ty], &[Expr])> {
    match &expr.kind {
        ExprKind::Call(id, type_args, captures) if expr.ty.is_function() => Some((*id, type_args, captures)),
        _ => None,
    }
}

/// Replaces type parameters, and adds up the sizes of the types.
struct Instantiation {
    type_args: Vec<(TyParamId, Ty)>,
    size: usize,
}

impl VisitorMut for Instantiation {
    fn visit_ty(&mut self, _: Span, ty: &mut Ty) {
        *ty = subst(ty, &self.type_args);
        self.size += size(ty);
    }
}

/// Replaces function parameters by closures.
struct Substitution(FxHashMap<LocalId, ExprKind>);

impl VisitorMut for Substitution {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        if let ExprKind::Local(local) = expr.kind
            && let Some(closure) = self.0.get(&local)
        {
            expr.kind = closure.clone();
        }
    }
}
