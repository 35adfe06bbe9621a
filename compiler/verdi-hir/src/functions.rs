//! Translates functions as arguments into first-order code.
//!
//! The checker has lifted each literal into a `fn`, so a function value is either a parameter or a *closure*:
//! a [call](ExprKind::Call) that has only its first arguments, the captures.
//!
//! 1. The argument of a library node becomes a `fn` of its instance: [`expand_constant`].
//! 2. The arguments of calls and procs travel in packets and last across waits, so they become data:
//!    [`defunctionalize()`] (Reynolds, 1972).
//! 3. A `fn` is copied for each combination of closures that it gets: [`Specializer`]. Data would not do:
//!    with `total(…, fn(w) { total(…) })`, the function that applies the data would be recursive.
//!
//! Afterwards, only library nodes and the originals of the copies have function types. Nothing calls them.

mod defunctionalize;
mod dispatch;
mod flow;
mod names;
mod specialize;

use crate::build::fresh;
use crate::hir::{Code, Expr, ExprKind, FnDef, FnRole, Members, Program, Span, SystemId, TransformerId, Ty};
use smol_str::SmolStr;

pub(crate) use defunctionalize::defunctionalize;
pub(crate) use specialize::{Specializations, Specializer};

/// Why a program cannot be translated.
pub(crate) enum Failure {
    /// This literal reaches a parameter that it captures.
    CapturesItself(Span),
    /// This call has exceeded the limit on copies.
    TooManyCopies(Span),
}

/// What declares a piece of code. The functions that are added for the code belong to it too, so that a
/// transformer maps their types.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Home {
    Module,
    System(SystemId),
    Transformer(TransformerId),
}

impl Home {
    fn of(def: &FnDef) -> Self {
        def.system.map(Self::System).or(def.transformer.map(Self::Transformer)).unwrap_or(Self::Module)
    }

    fn system(self) -> Option<SystemId> {
        if let Self::System(id) = self { Some(id) } else { None }
    }

    fn transformer(self) -> Option<TransformerId> {
        if let Self::Transformer(id) = self { Some(id) } else { None }
    }

    fn members(self, program: &mut Program) -> Option<&mut Members> {
        match self {
            Self::Module => None,
            Self::System(id) => Some(&mut program.systems[id].members),
            Self::Transformer(id) => Some(&mut program.transformers[id].members),
        }
    }

    /// A function that only hands its arguments on.
    fn dispatcher(self, name: SmolStr, code: Code) -> FnDef {
        FnDef {
            name,
            role: FnRole::Dispatch,
            span: code.body.span,
            doc: String::new(),
            system: self.system(),
            transformer: self.transformer(),
            of_node: true,
            is_constant: false,
            type_params: Vec::new(),
            result: code.body.ty.clone(),
            reads_world: false,
            machine_op: None,
            read_inputs: Vec::new(),
            code,
        }
    }
}

/// Turns a constant whose value is a function into that function. Each read of the constant is then a closure
/// without captures.
pub(crate) fn expand_constant(def: &mut FnDef) {
    let Ty::Fn(ty) = def.result.clone() else { return };
    let mut code = def.code.clone();
    let span = code.body.span;

    let args = ty.params.into_iter().map(|param| add_param(&mut code, "argument", param)).collect();
    code.body = Expr { span, ty: ty.result, kind: ExprKind::Apply(Box::new(code.body), args) };
    *def = Home::of(def).dispatcher(def.name.clone(), code);
}

/// Adds a last parameter, and returns its value.
fn add_param(code: &mut Code, name: &str, ty: Ty) -> Expr {
    code.params.push(code.locals.next_key());
    fresh(&mut code.locals, name, code.body.span, ty).0
}
