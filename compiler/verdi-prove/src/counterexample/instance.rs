//! The instance that an example is a world of.

use crate::arguments::constant;
use crate::instance::plain_check;
use crate::subject::Subject;
use crate::timing::lower_timed;
use verdi_core::{Micros, Op, Program, Span, Value, show};
use verdi_hir::hir::{self, Check, ClaimKind, Code, CtorRef, Domain, Expr, ExprKind, PropertyRef, Ty};
use verdi_hir::lower::{self, LoweredCheck, substitute};
use verdi_logic::scope::Example;

/// The instance with the arguments and inputs of an example. Its first properties are some conditions.
pub(super) fn lowered(
    subject: Subject<'_>,
    example: &Example,
    conditions: Vec<Code>,
    probes: Vec<Code>,
) -> Option<LoweredCheck> {
    let Subject { program, system, .. } = subject;
    let (id, _) = program.systems.iter().find(|(_, it)| it.is(system))?;
    let (network, _) = program.networks.iter().find(|(_, it)| std::ptr::eq(*it, subject.network))?;
    let (span, literals) =
        (system.span, Literals { program, span: system.span, unit_us: subject.time.unit_us });
    let mut args = Vec::new();
    for ((at, param), value) in system.params.iter().enumerate().zip(&example.arguments) {
        args.push(match (subject.arguments.get(at), &param.default) {
            // A default may read the parameters before it, which an argument cannot.
            (Some(given), Some(default)) if given.body.span == default.body.span => None,
            (Some(given), _) => Some(given.clone()),
            (None, _) => Some(constant(literals.of(value, &param.ty)?)),
        });
    }
    let mut domains = Vec::new();
    for (input, variant) in (0..).zip(&system.members.inputs) {
        for (field, (_, ty)) in (0..).zip(&variant.fields) {
            let values = example.inputs.iter().filter_map(|(_, body)| match body {
                Value::Data(tag, fields) if *tag == input => fields.get(field as usize).cloned(),
                _ => None,
            });
            let values = literals.of(&Value::list(values.collect()), &Ty::List(Box::new(ty.clone())))?;
            domains.push(Domain { input, field, values: constant(values), span });
        }
    }
    let callers = example.inputs.iter().map(|it| i64::from(it.0) + 1).max().unwrap_or(1);
    let conditions = conditions.into_iter().map(|code| ClaimKind::Reaches("condition".into(), code));
    // A check that names no property has all those of the system.
    let claims = conditions.chain([ClaimKind::Holds(PropertyRef::NoFault)]);
    let check = Check {
        domains,
        clients: Some(constant(literals.of(&Value::Int(callers), &Ty::Int)?)),
        claims: claims.map(|kind| hir::Claim { span, kind }).collect(),
        ..plain_check(system, hir::Subject::System(id, Vec::new(), args), network)
    };

    let without = system.members.proof.iter().flat_map(|proof| &proof.without);
    let without = without.map(|at| system.members.inputs[*at as usize].name.clone()).collect();
    lower_timed(
        program,
        &check,
        subject.time,
        lower::Options { without, probes, ignores_downtime: true, ..lower::Options::default() },
    )
}

/// The text of an argument. The instance has it as a constant, whose type has the names of constructors.
pub(super) fn argument_text(program: &Program, ty: &Ty, value: &Value, unit_us: i64) -> Option<String> {
    if *ty == Ty::Duration {
        return Some(Micros::exact(value.as_int().checked_mul(unit_us)?).to_string());
    }
    program.consts.values().find(|it| it.value == *value).map(|it| show(program, it.ty, value))
}

struct Literals<'p> {
    program: &'p hir::Program,
    span: Span,
    unit_us: i64,
}

impl Literals<'_> {
    /// `None` if no expression has this value.
    fn of(&self, value: &Value, ty: &Ty) -> Option<Expr> {
        let expr = |ty: Ty, kind| Expr { span: self.span, ty, kind };
        let each = |values: &[Value], ty| values.iter().map(|it| self.of(it, ty)).collect::<Option<_>>();
        let kind = match (value, ty) {
            (Value::Bool(truth), _) => ExprKind::Bool(*truth),
            (Value::Int(units), Ty::Duration) => ExprKind::Duration(units.checked_mul(self.unit_us)?),
            (Value::Int(_), Ty::Time) => return None,
            (Value::Int(number), _) => ExprKind::Int(*number),
            (Value::Str(text), _) => ExprKind::Str(text.as_ref().into()),
            (Value::Caller(0), _) => ExprKind::FirstCaller,
            (Value::Node(node), _) => {
                let nodes = expr(Ty::List(Box::new(Ty::Node)), ExprKind::Nodes(None));
                ExprKind::Op(Op::ListIndex, vec![nodes, expr(Ty::Int, ExprKind::Int((*node).into()))])
            }
            (Value::List(elements), Ty::List(ty)) => ExprKind::List(each(elements, ty)?),
            (Value::Set(elements), Ty::Set(ty)) => ExprKind::Set(each(elements, ty)?),
            (Value::Map(entries), Ty::Map(key, value)) => {
                let entries = entries.iter().map(|it| self.of(&it.0, key).zip(self.of(&it.1, value)));
                ExprKind::Map(entries.collect::<Option<_>>()?)
            }
            (Value::Data(_, fields), Ty::Tuple(types)) => ExprKind::Tuple(
                fields.iter().zip(types).map(|(it, ty)| self.of(it, ty)).collect::<Option<_>>()?,
            ),
            (Value::Data(tag, fields), Ty::Data(id, args)) => {
                let declared = &self.program.types[*id];
                let args = declared.params.iter().copied().zip(args.iter().cloned()).collect();
                let fields = fields.iter().zip(&declared.ctors.get(*tag as usize)?.fields);
                let fields = fields.map(|(it, (_, ty))| self.of(it, &substitute(ty, &args)));
                ExprKind::Make(CtorRef::Data(*id, *tag), fields.collect::<Option<_>>()?)
            }
            _ => return None,
        };
        Some(expr(ty.clone(), kind))
    }
}

/// Conditions that all hold if and only if an expression does, where each is evaluated after those before it. Each has the place of a
/// conjunct, and keeps the quantifiers and premises around it.
pub(super) fn conjuncts(expr: &Expr) -> Vec<Expr> {
    let inside = |inner: &Expr, around: &dyn Fn(Box<Expr>) -> ExprKind| -> Vec<Expr> {
        let whole = |part: Expr| Expr { span: part.span, ty: Ty::Bool, kind: around(Box::new(part)) };
        conjuncts(inner).into_iter().map(whole).collect()
    };
    let parts = match &expr.kind {
        // The second may use what the first binds.
        ExprKind::And(a, b) => [conjuncts(a), inside(b, &|part| ExprKind::Implies(a.clone(), part))].concat(),
        ExprKind::Implies(a, b) => inside(b, &|part| ExprKind::Implies(a.clone(), part)),
        ExprKind::Quantifier(true, clauses, body) => {
            inside(body, &|part| ExprKind::Quantifier(true, clauses.clone(), part))
        }
        ExprKind::Block(statements, Some(last))
            if statements.iter().all(|it| matches!(it.kind, hir::StmtKind::Let(..))) =>
        {
            inside(last, &|part| ExprKind::Block(statements.clone(), Some(part)))
        }
        _ => Vec::new(),
    };
    if parts.len() > 1 { parts } else { vec![expr.clone()] }
}
