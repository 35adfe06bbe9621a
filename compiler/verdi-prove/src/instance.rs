//! Instances of a system with other arguments than those of its checks.

use crate::arguments::{Arguments, constant, set_argument};
use crate::structure::listed_kind;
use verdi_core::{FaultKind, FuncId, Program, Value as CoreValue};
use verdi_hir::hir::{self, Domain, Expr, ExprKind, Ty};
use verdi_interp::Interp;
use verdi_machine::{Engine, Env};

/// A check of the same system with `count` nodes of each kind that a parameter counts, without claims and bounds. Its clocks
/// slip as often as before.
pub fn small_check(
    program: &hir::Program,
    system: &hir::System,
    check: &hir::Check,
    count: u32,
) -> hir::Check {
    let mut check = with_slips_only(check);
    for kind in system.members.kinds.values() {
        if let Some(ExprKind::Param(position)) = kind.count.as_ref().map(|code| &code.body.kind) {
            set_argument(program, &mut check.subject, *position as usize, int(system, count.into()));
        }
    }
    for (position, param) in system.params.iter().enumerate() {
        if listed_kind(&system.members, position as u32).is_some() && param.ty == Ty::List(Box::new(Ty::Int))
        {
            set_argument(
                program,
                &mut check.subject,
                position,
                ints(system, &Vec::from_iter(0..count.into())),
            );
        }
    }
    check
}

/// A check that says nothing but its subject, which is an instance of a system, and its network.
pub(crate) fn plain_check(
    system: &hir::System,
    subject: hir::Subject,
    network: hir::NetworkId,
) -> hir::Check {
    hir::Check {
        row: None,
        only: None,
        ordered: Vec::new(),
        from: None,
        clocks: None,
        title: system.name.clone(),
        span: system.span,
        origin: hir::CheckOrigin::Implicit,
        subject,
        subject_text: system.name.clone(),
        network: Some(network),
        bounds: Vec::new(),
        packets_max: None,
        depth_max: None,
        domains: Vec::new(),
        assumed_domains: Vec::new(),
        clients: None,
        constraints: Vec::new(),
        symmetric: Vec::new(),
        reduce: false,
        proves: Vec::new(),
        claims: Vec::new(),
    }
}

pub(crate) fn int(system: &hir::System, value: i64) -> Expr {
    Expr { span: system.span, ty: Ty::Int, kind: ExprKind::Int(value) }
}

pub(crate) fn ints(system: &hir::System, values: &[i64]) -> Expr {
    let kind = ExprKind::List(values.iter().map(|value| int(system, *value)).collect());
    Expr { span: system.span, ty: Ty::List(Box::new(Ty::Int)), kind }
}

/// An argument for a parameter: a number, a duration of one unit less than that, a random bool, or so many ints in random order if it `is_size`. `None` for other types.
pub(crate) fn argument(
    system: &hir::System,
    ty: &Ty,
    (number, unit_us): (usize, i64),
    is_size: bool,
    random: &mut u64,
) -> Option<Expr> {
    match ty {
        Ty::Int => Some(int(system, number as i64)),
        Ty::Duration => {
            let kind = ExprKind::Duration((number as i64 - 1).checked_mul(unit_us)?);
            Some(Expr { span: system.span, ty: Ty::Duration, kind })
        }
        Ty::Bool => {
            Some(Expr { span: system.span, ty: Ty::Bool, kind: ExprKind::Bool(next(random, 2) == 0) })
        }
        Ty::List(element) if is_size && **element == Ty::Int => {
            let mut numbers: Vec<i64> = (0..number as i64).collect();
            (1..number).for_each(|at| numbers.swap(at, next(random, at + 1)));
            Some(ints(system, &numbers))
        }
        _ => None,
    }
}

/// Makes these numbers the domain of each int in an input.
pub(crate) fn set_numbers(system: &hir::System, check: &mut hir::Check, numbers: &[i64]) {
    for (input, variant) in (0..).zip(&system.members.inputs) {
        let fields = (0..).zip(&variant.fields).filter(|(_, (_, ty))| *ty == Ty::Int);
        // Each step lists all combinations.
        let numbers = if fields.clone().count() > 2 { &numbers[..2] } else { numbers };
        for (field, _) in fields {
            check.domains.retain(|domain| (domain.input, domain.field) != (input, field));
            check.domains.push(Domain {
                input,
                field,
                values: constant(ints(system, numbers)),
                span: system.span,
            });
        }
    }
}

/// Adds a second text to each domain that has one. Otherwise all texts in runs would seem to be equal.
pub(crate) fn add_texts(check: &mut hir::Check) {
    for domain in &mut check.domains {
        if let ExprKind::List(values) = &mut domain.values.body.kind
            && let [only @ Expr { kind: ExprKind::Str(text), .. }] = &values[..]
        {
            values.push(Expr { kind: ExprKind::Str(format!("{text}'").into()), ..only.clone() });
        }
    }
}

/// For each `bool` that a check gives its system: the check with the other value.
pub fn with_other_switches(program: &hir::Program, check: &hir::Check) -> Vec<hir::Check> {
    let arguments = Arguments::of(program, &check.subject);
    let count = program.system_of(&check.subject).map_or(0, |it| program.systems[it].params.len());
    let switched = |at: usize| {
        let given @ Expr { kind: ExprKind::Bool(value), .. } = &arguments.get(at)?.body else { return None };
        let mut check = check.clone();
        set_argument(program, &mut check.subject, at, Expr { kind: ExprKind::Bool(!value), ..given.clone() });
        Some(check)
    };
    (0..count).filter_map(switched).collect()
}

/// A check without claims, and without bounds except those that allow its clocks to slip.
pub(crate) fn with_slips_only(check: &hir::Check) -> hir::Check {
    let slips = check.bounds.iter().filter(|it| it.rule == verdi_core::SLIP && check.clocks.is_some());
    hir::Check { bounds: slips.cloned().collect(), ..unbounded(check) }
}

/// A check without claims and bounds.
pub(crate) fn unbounded(check: &hir::Check) -> hir::Check {
    hir::Check {
        bounds: Vec::new(),
        packets_max: None,
        depth_max: None,
        constraints: Vec::new(),
        symmetric: Vec::new(),
        proves: Vec::new(),
        claims: Vec::new(),
        ordered: Vec::new(),
        from: None,
        ..check.clone()
    }
}

/// Whether a fault is none in a proof, where ints, collections and calls have no limits.
pub(crate) fn is_of_limit(fault: &verdi_machine::Fault) -> bool {
    matches!(fault.kind, FaultKind::Overflow | FaultKind::TooLarge | FaultKind::OutOfFuel)
}

/// A number below `below`, the same in every run.
pub(crate) fn next(state: &mut u64, below: usize) -> usize {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) as usize % below.max(1)
}

pub(crate) fn evaluate(
    program: &Program,
    func: FuncId,
) -> Result<CoreValue, (FaultKind, verdi_core::Span, smol_str::SmolStr)> {
    struct Nothing;
    impl Env for Nothing {}
    match Interp::new(program.clone()).call(func, &[], &mut Nothing) {
        Ok(value) => Ok(value.unwrap_or(CoreValue::Bool(false))),
        Err(fault) => Err((fault.kind, fault.span, fault.detail)),
    }
}
