//! The defaults of fields: `type User(name: string, age: int = 0)`.
//!
//! A default is a value, and not code. So it is the same in every copy of its type, and it can be given to
//! data that was stored before the field existed.

use crate::build::{boolean, int};
use crate::check::Checker;
use crate::check::body::build::{error, make};
use crate::check::body::summaries::{BodyId, ContextClass};
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::types::TypeScope;
use crate::hir::{CtorRef, Expr, ExprKind, Ty};
use smol_str::SmolStr;
use verdi_core::{Micros, Op, Value};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast;

/// The name of a constructor in its declaration, and the label of one of its fields.
pub(crate) type FieldKey = (Span, SmolStr);

/// A default that has no value yet.
pub(crate) enum DeclaredDefault<'a> {
    Unchecked {
        scope: TypeScope,
        ty: Ty,
        written: &'a ast::Expr,
    },
    BeingChecked,
    /// Its error was reported.
    Wrong,
}

impl Checker<'_> {
    /// Checks the defaults that no constant has needed.
    pub(crate) fn check_field_defaults(&mut self) {
        for key in Vec::from_iter(self.declared.field_defaults.keys().cloned()) {
            self.check_field_default(&key);
        }
    }

    pub(crate) fn has_default(&self, ctor: Span, label: &SmolStr) -> bool {
        let key = (ctor, label.clone());
        self.declared.field_defaults.contains_key(&key) || self.program.field_defaults.contains_key(&key)
    }

    /// Checks a default after the constants that it names, unless that has begun already.
    fn check_field_default(&mut self, key: &FieldKey) {
        let Some(state @ DeclaredDefault::Unchecked { .. }) = self.declared.field_defaults.get_mut(key)
        else {
            return;
        };
        let DeclaredDefault::Unchecked { scope, ty, written } =
            std::mem::replace(state, DeclaredDefault::BeingChecked)
        else {
            return;
        };
        self.define_constants(self.constants_named_in(scope.module, written));

        let env = Env { ty_params: scope.params, ..Env::new(scope.module, scope.owner, Context::Const) };
        let mut body = BodyChecker::new(self, env);
        let expr = body.check(written, &ty, format_args!("the default of `{}`", key.1));
        let has_errors = body.has_errors();
        let code = body.finish(BodyId::Other(ContextClass::Const), Vec::new(), expr);

        self.declared.field_defaults.insert(key.clone(), DeclaredDefault::Wrong);
        match self.literal_value(&code.body) {
            _ if has_errors => {}
            Some(value) => {
                self.declared.field_defaults.swap_remove(key);
                self.program.field_defaults.insert(key.clone(), value);
            }
            None => self.report(
                Diagnostic::error(codes::V0325, written.span, "the default of a field must be a literal")
                    .note(
                        "write a number, a string, a constructor or a collection, or a constant that is one",
                    ),
            ),
        }
    }

    /// The value of literals, of constants that are literals, and of sums and products of such numbers.
    pub(crate) fn literal_value(&self, expr: &Expr) -> Option<Value> {
        let all =
            |parts: &[Expr]| parts.iter().map(|part| self.literal_value(part)).collect::<Option<Vec<_>>>();
        Some(match &expr.kind {
            ExprKind::Int(number) => Value::Int(*number),
            ExprKind::Bool(truth) => Value::Bool(*truth),
            ExprKind::Str(text) => Value::text(text),
            ExprKind::Duration(us) => Value::data(0, [*us, 0, 0].map(Value::Int).into()),
            ExprKind::Tuple(parts) => Value::tuple(all(parts)?),
            ExprKind::List(items) => Value::list(all(items)?),
            ExprKind::Set(items) => Value::set(all(items)?),
            ExprKind::Map(entries) => {
                let entry =
                    |(key, value): &(Expr, Expr)| self.literal_value(key).zip(self.literal_value(value));
                Value::map(entries.iter().map(entry).collect::<Option<_>>()?)
            }
            ExprKind::Make(ctor @ CtorRef::Data(..), fields) => Value::data(ctor.tag(), all(fields)?),
            ExprKind::Call(id, ..) if self.program.fns[*id].is_constant => {
                self.literal_value(&self.program.fns[*id].code.body)?
            }
            ExprKind::Op(op, operands) => Value::Int(match (op, &all(operands)?[..]) {
                (Op::Neg, [Value::Int(a)]) => a.checked_neg()?,
                (Op::Add, [Value::Int(a), Value::Int(b)]) => a.checked_add(*b)?,
                (Op::Sub, [Value::Int(a), Value::Int(b)]) => a.checked_sub(*b)?,
                (Op::Mul, [Value::Int(a), Value::Int(b)]) => a.checked_mul(*b)?,
                _ => return None,
            }),
            _ => return None,
        })
    }
}

impl BodyChecker<'_, '_> {
    /// The argument for a field that a constructor at `span` leaves out. `None` if the field has no default.
    pub(crate) fn default_argument(&mut self, span: Span, key: &FieldKey, ty: &Ty) -> Option<Expr> {
        self.checker.check_field_default(key);
        match self.checker.declared.field_defaults.get(key) {
            None => {
                let value = self.checker.program.field_defaults.get(key)?.clone();
                Some(self.literal_of(span, ty, &value))
            }
            Some(DeclaredDefault::BeingChecked) => {
                self.error(codes::V0408, span, format!("the default of `{}` depends on itself", key.1));
                Some(error(span))
            }
            Some(DeclaredDefault::Wrong | DeclaredDefault::Unchecked { .. }) => Some(error(span)),
        }
    }

    /// The expression for the value of a default.
    fn literal_of(&mut self, span: Span, ty: &Ty, value: &Value) -> Expr {
        let mut all =
            |ty: &Ty, items: &[Value]| items.iter().map(|it| self.literal_of(span, ty, it)).collect();
        let kind = match (ty, value) {
            (_, Value::Int(number)) => return int(span, *number),
            (_, Value::Bool(truth)) => return boolean(span, *truth),
            (_, Value::Str(text)) => ExprKind::Str(SmolStr::new(text)),
            (Ty::Duration, _) => ExprKind::Duration(Micros::of(value).us),
            (Ty::List(element), Value::List(items)) => ExprKind::List(all(element, items)),
            (Ty::Set(element), Value::Set(items)) => ExprKind::Set(all(element, items)),
            (Ty::Map(key_ty, value_ty), Value::Map(entries)) => {
                let mut entry = |(key, value): &(Value, Value)| {
                    (self.literal_of(span, key_ty, key), self.literal_of(span, value_ty, value))
                };
                ExprKind::Map(entries.iter().map(&mut entry).collect())
            }
            (Ty::Tuple(tys), Value::Data(_, parts)) => ExprKind::Tuple(self.literals_of(span, tys, parts)),
            (Ty::Data(id, args), Value::Data(tag, fields)) => {
                let def = &self.checker.program.types[*id];
                let args = Vec::from_iter(def.params.iter().copied().zip(args.iter().cloned()));
                let declared = def.ctors[*tag as usize].fields.iter();
                let tys = Vec::from_iter(declared.map(|(_, ty)| crate::check::subst(ty, &args)));
                ExprKind::Make(CtorRef::Data(*id, *tag), self.literals_of(span, &tys, fields))
            }
            _ => return error(span),
        };
        make(span, ty.clone(), kind)
    }

    fn literals_of(&mut self, span: Span, tys: &[Ty], values: &[Value]) -> Vec<Expr> {
        tys.iter().zip(values).map(|(ty, value)| self.literal_of(span, ty, value)).collect()
    }
}
