//! The arguments that a check gives its system.

use cranelift_entity::PrimaryMap;
use std::collections::BTreeSet;
use verdi_hir::hir::{Code, Expr, ExprKind, Local, LocalId, Program, Subject, System};
use verdi_hir::visit::preorder_with_calls;
use verdi_hir::visit::{TreeNode, VisitorMut};
use verdi_logic::transformer::shape;

/// The arguments that a proof is for, by the position of their parameters. It covers all values of the other parameters, and by
/// default of all.
#[derive(Clone, Debug, Default)]
pub struct Arguments(Vec<Option<Code>>);

impl Arguments {
    /// All arguments of a subject, with defaults for those that it leaves out. A default may read the parameters before it.
    pub fn all(program: &Program, subject: &Subject) -> Self {
        let Some(system) = program.system_of(subject) else { return Self::default() };
        let mut subject = without_aliases(program, subject);
        let Some(given) = slots(program, &mut subject) else { return Self::default() };
        let params = program.systems[system].params.iter().zip(given);
        Self(params.map(|(param, given)| given.take().or_else(|| param.default.clone())).collect())
    }

    /// The same without those that numbers of nodes depend on, and without those that an alias computes from the same value as one of these.
    pub fn of(program: &Program, subject: &Subject) -> Self {
        let Self(all) = Self::all(program, subject);
        let sizes = program.system_of(subject).map(|system| sizes(program, &program.systems[system]));
        let sizes = sizes.unwrap_or_default();
        // The arguments of an alias are copied with their places.
        let places = |code: &Code| {
            let mut places = Vec::new();
            preorder_with_calls(program, [&code.body], |it| {
                if let TreeNode::Expr(expr) = it {
                    places.push(expr.span);
                }
            });
            places
        };
        let of_sizes: Vec<_> =
            sizes.iter().filter_map(|at| all.get(*at)?.as_ref()).flat_map(places).collect();
        let is_fixed = |position, code: &Code| {
            !sizes.contains(&position) && !places(code).iter().any(|place| of_sizes.contains(place))
        };
        Self(
            all.into_iter()
                .enumerate()
                .map(|(position, it)| it.filter(|code| is_fixed(position, code)))
                .collect(),
        )
    }

    /// The argument for a parameter.
    pub fn get(&self, position: usize) -> Option<&Code> {
        self.0.get(position)?.as_ref()
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.iter().all(Option::is_none)
    }
}

/// Equal arguments have equal values.
impl PartialEq for Arguments {
    fn eq(&self, other: &Self) -> bool {
        let key = |code: &Code| shape(&code.body).ok_or(code.body.span);
        (0..self.0.len().max(other.0.len())).all(|at| self.get(at).map(key) == other.get(at).map(key))
    }
}

/// The positions of the parameters that numbers of nodes depend on.
pub fn sizes(program: &Program, system: &System) -> BTreeSet<usize> {
    let mut read = BTreeSet::new();
    let counts = system.members.kinds.values().filter_map(|kind| Some(&kind.count.as_ref()?.body));
    preorder_with_calls(program, counts, |it| {
        if let TreeNode::Expr(Expr { kind: ExprKind::Param(position), .. }) = it {
            read.insert(*position as usize);
        }
    });
    read
}

/// Sets an argument of a subject, which may be transformed or have another name.
pub(crate) fn set_argument(program: &Program, subject: &mut Subject, position: usize, value: Expr) {
    *subject = without_aliases(program, subject);
    if let Some(slot) = slots(program, subject).and_then(|slots| slots.into_iter().nth(position)) {
        *slot = Some(constant(value));
    }
}

/// The code of an expression without variables.
pub(crate) fn constant(body: Expr) -> Code {
    Code { params: Vec::new(), locals: PrimaryMap::new(), body }
}

/// What a subject gives for each parameter of its system. A transformed system has those of its subject, then those of the transformer.
/// `None` if it names an alias.
fn slots<'s>(program: &Program, subject: &'s mut Subject) -> Option<Vec<&'s mut Option<Code>>> {
    match subject {
        Subject::System(system, _, args) => {
            program.systems[*system].alias.is_none().then(|| args.iter_mut().collect())
        }
        Subject::Transformed(_, inner, args) => {
            Some(slots(program, inner)?.into_iter().chain(args).collect())
        }
        Subject::Error => None,
    }
}

/// The same subject, with the right-hand side of each `system A(…) = B(…)` in the place of `A`. An alias with type parameters stays.
pub fn without_aliases(program: &Program, subject: &Subject) -> Subject {
    expand(program, subject, &[])
}

/// The same inside an alias that has these arguments.
fn expand(program: &Program, subject: &Subject, outer: &[Code]) -> Subject {
    let closed = |args: &[Option<Code>]| -> Vec<Option<Code>> {
        args.iter().map(|arg| Some(inline(arg.as_ref()?, outer))).collect()
    };
    match subject {
        Subject::System(id, types, args) => {
            let (system, args) = (&program.systems[*id], closed(args));
            let Some(alias) = system.alias.as_ref().filter(|_| system.type_params.is_empty()) else {
                return Subject::System(*id, types.clone(), args);
            };
            let mut values = Vec::new();
            for (param, arg) in system.params.iter().zip(args) {
                let Some(value) = arg.or_else(|| Some(inline(param.default.as_ref()?, &values))) else {
                    return Subject::Error;
                };
                values.push(value);
            }
            expand(program, alias, &values)
        }
        Subject::Transformed(transformer, inner, args) => {
            Subject::Transformed(*transformer, Box::new(expand(program, inner, outer)), closed(args))
        }
        Subject::Error => Subject::Error,
    }
}

/// Code with arguments in the place of parameters.
fn inline(code: &Code, args: &[Code]) -> Code {
    struct Inline<'a>(&'a [Code], PrimaryMap<LocalId, Local>);
    struct Shift(u32);
    impl VisitorMut for Inline<'_> {
        fn visit_expr(&mut self, expr: &mut Expr) {
            let ExprKind::Param(position) = expr.kind else { return self.walk_expr(expr) };
            let Some(arg) = self.0.get(position as usize) else { return };
            expr.clone_from(&arg.body);
            Shift(self.1.len() as u32).visit_expr(expr);
            arg.locals.values().for_each(|local| _ = self.1.push(local.clone()));
        }
    }
    impl VisitorMut for Shift {
        fn visit_local(&mut self, local: &mut LocalId) {
            *local = LocalId::from_u32(local.as_u32() + self.0);
        }
    }
    let (mut inline, mut body) = (Inline(args, code.locals.clone()), code.body.clone());
    inline.visit_expr(&mut body);
    Code { params: Vec::new(), locals: inline.1, body }
}
