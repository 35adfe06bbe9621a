//! Proofs with the invariants that [`verdi_infer`] proposes. The exact translation decides each of them, with the built-in solver.

use crate::arguments::{Arguments, constant, set_argument, sizes};
use crate::exact::{self, Certificates, Effort};
use crate::external::ExternalSolvers;
use crate::instance::{evaluate, next, unbounded};
use crate::options::SearchOptions;
use crate::outcome::Proof;
use crate::structure::invariants;
use crate::subject::Subject;
use verdi_core::Value;
use verdi_hir::hir::{self, Check, Claim, ClaimKind, Domain, Expr, ExprKind, PropertyKind, PropertyRef, Ty};
use verdi_hir::lower;
use verdi_infer::{Instance, Proposal, Task, propose};
use verdi_interp::Interp;
use verdi_logic::Problem;
use verdi_machine::Machine;

/// The part of the work of a proof that the search may take.
const SHARE: f64 = 0.65;

/// For each instance: its most nodes of a kind, and the numbers in its inputs.
const INSTANCES: [(usize, &[i64]); 8] = [
    (1, &[0, 1, 2, 3]),
    (2, &[1, 2]),
    (2, &[-1, 0, 1, 5]),
    (3, &[0, 1, 2]),
    (3, &[-2, 1, 3, 4]),
    (4, &[1, 2, 3]),
    (5, &[1, 2]),
    (5, &[0, 1, 7]),
];

/// How many choices of arguments are tried for each. Most may violate what the system requires.
const TRIES: usize = 6;
const PACKETS_MAX: u64 = 24;

/// The proof of the most wanted invariants that the search leads to, if it has any.
pub(crate) fn prove(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    search: SearchOptions<'_>,
    with_conditions: bool,
) -> Option<(Proof, Certificates)> {
    let (Subject { program, system, network, .. }, external) = (subject, &ExternalSolvers::default());
    let own = invariants(&system.members);
    let declared: Vec<_> =
        own.iter().map(|it| (it.name, it.code, wanted(it.name) && !it.inductive)).collect();
    declared.iter().find(|it| it.2)?;
    let with = |found: &[String], wanted: &dyn Fn(&str) -> bool| {
        let program = (search.extend)(found)?;
        let (system, network) = (subject.system_in(&program)?, &program.networks[search.network]);
        let extended = Subject { program: &program, system, network, external, ..subject };
        let (proof, certificates) = exact::prove(extended, wanted, Effort::Full, with_conditions)?;
        Some((Proof { found: found.to_vec(), ..proof }, certificates))
    };
    let is_wanted = |name: &str| own.iter().any(|it| it.name == name) && wanted(name);
    let is_readable = |text: &&String| (search.extend)(std::slice::from_ref(*text)).is_some();
    let remembered: Vec<String> = search.remembered.iter().filter(is_readable).cloned().collect();
    let remembered = (!remembered.is_empty()).then(|| with(&remembered, &is_wanted)).flatten();
    if remembered.as_ref().is_some_and(|it| it.0.proved().count() == it.0.properties.len()) {
        return remembered;
    }
    let read = |texts: &[String]| {
        let program = (search.extend)(texts)?;
        Some(
            invariants(&subject.system_in(&program)?.members)[own.len()..]
                .iter()
                .map(|it| it.code.clone())
                .collect(),
        )
    };
    let arguments: Vec<_> = (0..system.params.len()).map(|at| subject.arguments.get(at)).collect();
    let (instances, mut best) = (instances(subject, search), None::<(Proof, Certificates)>);
    let mut accept = |Proposal { declared: supported, found }: &Proposal| {
        let Some((proof, certificates)) = with(found, &is_wanted) else { return false };
        let is_proved = |at: &usize| !declared[*at].2 || proof.proved().any(|name| name == declared[*at].0);
        let is_accepted = supported.iter().all(is_proved);
        if proof.proved().count() > best.as_ref().map_or(0, |it| it.0.proved().count()) {
            best = Some((proof, certificates));
        }
        is_accepted
    };
    subject.work.afresh().with_share(SHARE, |work| {
        let problem = Problem { program, system, network, arguments: &arguments, work, external };
        propose(Task { problem, declared: &declared, instances: &instances, read: &read }, &mut accept);
    });
    best
}

/// Instances with other values for the parameters that the proof leaves open. That of the check takes the place of those that do not exist.
fn instances(subject: Subject<'_>, search: SearchOptions<'_>) -> Vec<Instance> {
    let mut random = 1;
    let mut instance = |(nodes, numbers): (usize, &[i64])| {
        let checks = (0..TRIES)
            .map(|attempt| with_other_arguments(subject, search.check, nodes, attempt, &mut random));
        checks.chain([unbounded(search.check)]).find_map(|check| instance(subject, search, check, numbers))
    };
    INSTANCES.into_iter().filter_map(&mut instance).collect()
}

fn ints(system: &hir::System, values: &[i64]) -> Expr {
    let int = |value: &i64| Expr { span: system.span, ty: Ty::Int, kind: ExprKind::Int(*value) };
    Expr {
        span: system.span,
        ty: Ty::List(Box::new(Ty::Int)),
        kind: ExprKind::List(values.iter().map(int).collect()),
    }
}

fn with_other_arguments(
    subject: Subject<'_>,
    check: &Check,
    nodes: usize,
    attempt: usize,
    random: &mut u64,
) -> Check {
    let (Subject { program, system, .. }, mut check) = (subject, unbounded(check));
    let sizes = sizes(program, system);
    for (at, param) in system.params.iter().enumerate().filter(|it| subject.arguments.get(it.0).is_none()) {
        let number = match sizes.contains(&at) {
            true if attempt == 0 && (sizes.len() == 1 || next(random, 3) > 0) => nodes,
            true => 1 + next(random, nodes + attempt / 2),
            false => next(random, nodes + 2),
        };
        let kind = match &param.ty {
            Ty::Int => ExprKind::Int(number as i64),
            Ty::Bool => ExprKind::Bool(next(random, 2) == 0),
            Ty::List(element) if sizes.contains(&at) && **element == Ty::Int => {
                let mut numbers: Vec<i64> = (0..number as i64).collect();
                (1..number).for_each(|at| numbers.swap(at, next(random, at + 1)));
                ints(system, &numbers).kind
            }
            _ => continue,
        };
        set_argument(program, &mut check.subject, at, Expr { span: system.span, ty: param.ty.clone(), kind });
    }
    check
}

/// The instance of a check, with all invariants and these numbers in its inputs. `None` if there is none, or if it lacks a kind of nodes.
fn instance(
    subject: Subject<'_>,
    search: SearchOptions<'_>,
    mut check: Check,
    numbers: &[i64],
) -> Option<Instance> {
    let Subject { program, system, .. } = subject;
    let properties = (0..)
        .zip(&system.members.properties)
        .filter(|it| matches!(it.1.kind, PropertyKind::Invariant { .. }));
    check.claims = properties
        .map(|it| Claim { span: check.span, kind: ClaimKind::Holds(PropertyRef::Property(it.0)) })
        .collect();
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
    let options = lower::Options {
        network: Some(search.network),
        packets_max: Some(PACKETS_MAX),
        ..lower::Options::default()
    };
    let lowered = lower::lower_check(program, &check, &options, &evaluate).ok()?.program;
    let arguments = Arguments::all(program, &check.subject);
    let params = (0..system.params.len()).map(|at| literal(&arguments.get(at)?.body)).collect();
    let has_nodes = lowered.kinds.values().all(|kind| !kind.nodes.is_empty());
    has_nodes.then(|| Instance { machine: Machine::without_keys(Interp::new(lowered)), params })
}

/// The value of an expression that needs no computation.
fn literal(expr: &Expr) -> Option<Value> {
    match &expr.kind {
        ExprKind::Int(number) => Some(Value::Int(*number)),
        ExprKind::Bool(truth) => Some(Value::Bool(*truth)),
        ExprKind::List(elements) => Some(Value::list(elements.iter().map(literal).collect::<Option<_>>()?)),
        _ => None,
    }
}
