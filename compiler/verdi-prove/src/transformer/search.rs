//! The search for the invariants that the proof of a transformer needs.

use super::REFINES;
use super::attempt::{Attempt, Prover};
use crate::arguments::constant;
use crate::exact::Effort;
use crate::inferred::instances;
use crate::instance::{int, plain_check};
use crate::options::Extend;
use crate::outcome::SearchEnd;
use crate::structure::invariants;
use smol_str::SmolStr;
use std::rc::Rc;
use verdi_hir::hir::{self, Check, Code, Ty};
use verdi_infer::{Ended, Proposal, Task, propose};
use verdi_logic::finite::Goal;
use verdi_logic::transformer::{AnySubject, Runnable};

/// The argument of an int without a default, in the instance from which the others are made.
const ANY_NUMBER: i64 = 2;

/// Looks for invariants with which an attempt proves more than the `best` one, which it then replaces.
pub(super) fn improve(best: &mut Attempt, prover: Prover<'_>, extend: Extend<'_>) -> SearchEnd {
    let any = Rc::clone(&best.any);
    let known = invariants(&any.program.systems[any.system].members);
    let refines = SmolStr::new(REFINES);
    let mut declared = Vec::new();
    for it in &known {
        declared.push((it.name, Goal::Invariant(it.code.clone()), prover.declares(it.name) && !it.inductive));
    }
    declared.push((&refines, Goal::Refinement(Rc::clone(&any)), true));

    let is_proved = |attempt: &Attempt, at: usize| match known.get(at) {
        Some(invariant) => attempt.proves(invariant.name),
        None => attempt.proof.refines.is_proved(),
    };
    let wanted = Vec::from_iter((0..declared.len()).filter(|at| declared[*at].2));
    let count = |attempt: &Attempt| wanted.iter().filter(|at| is_proved(attempt, **at)).count();
    if count(best) == wanted.len() {
        return SearchEnd::Complete;
    }

    // What was found stands between the invariants of the transformer and its helpers.
    let first_found = known.iter().filter(|it| prover.declares(it.name)).count();
    let read = &|texts: &[String]| -> Option<Vec<Code>> {
        let extended = prover.around_any(&extend(texts)?).ok()?;
        let all = invariants(&extended.program.systems[extended.system].members);
        let found = all.iter().skip(first_found).take(texts.len());
        (all.len() == known.len() + texts.len()).then(|| found.map(|it| it.code.clone()).collect())
    };
    let mut accept = |proposal: &Proposal| {
        let effort = if proposal.is_likely { Effort::Full } else { Effort::Quick };
        let Some(program) = extend(&proposal.found) else { return false };
        let Ok(mut attempt) = prover.attempt(&program, proposal.found.clone(), effort) else { return false };

        let mut verdicts = attempt.proof.verdicts.iter().skip(first_found);
        attempt.found.retain(|_| verdicts.next().is_some_and(|it| it.is_proved()));
        let is_accepted = proposal.declared.iter().all(|at| !wanted.contains(at) || is_proved(&attempt, *at));
        if count(&attempt) > count(best) {
            *best = attempt;
        }
        is_accepted
    };

    let runnable = Runnable::new(&any);
    let end = prover.with_subject(&any, |subject| {
        let instances = &instances(subject.running(&runnable), &check_of(&any), any.network);
        subject.with_problem(|problem| {
            propose(Task { problem, declared: &declared, instances, needs_all: false, read }, &mut accept)
        })
    });
    if end == Ended::AtLimit { SearchEnd::Limit } else { SearchEnd::Complete }
}

/// A check of a transformer around any subject, with sample values in its inputs.
fn check_of(any: &AnySubject) -> Check {
    let system = &any.program.systems[any.system];
    let argument = |param: &hir::Param| {
        (param.default.is_none() && param.ty == Ty::Int).then(|| constant(int(system, ANY_NUMBER)))
    };
    let subject = hir::Subject::System(any.system, Vec::new(), system.params.iter().map(argument).collect());

    let mut check = plain_check(system, subject, any.network);
    for (input, variant) in (0..).zip(&system.members.inputs) {
        for (field, (_, ty)) in (0..).zip(&variant.fields) {
            if !has_only_nodes(ty) {
                check.assumed_domains.push((input, field));
            }
        }
    }
    check
}

/// Whether a type is made of nodes and values of the subject, so that a check tries all its values.
fn has_only_nodes(ty: &Ty) -> bool {
    match ty {
        Ty::Tuple(parts) => parts.iter().all(has_only_nodes),
        other => matches!(other, Ty::Kind(..)),
    }
}
