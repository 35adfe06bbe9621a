//! The proof of a transformer, once for all systems that it can be applied to.

use crate::arguments::Arguments;
use crate::exact::{Effort, Query, ROUTES, certify_all};
use crate::outcome::{Obstacle, Outcome};
use crate::signs::signs;
use crate::structure::{Declared, invariants};
use crate::{Certify, ExternalSolvers, Refusal, Subject, Work};
use smol_str::SmolStr;
use verdi_hir::hir::{NetworkId, Program, Transformer, TransformerId};
use verdi_logic::Verdict;
use verdi_logic::transformer::{AnySubject, Result, has_only_reached_states, refines_machine};

/// What was found about a transformer, around any system.
#[derive(Clone, Debug)]
pub struct TransformerProof {
    /// The network of the subject.
    pub from: NetworkId,
    /// The network of the transformed system.
    pub to: NetworkId,
    /// Its invariants, in source order.
    pub invariants: Vec<(SmolStr, Outcome)>,
    /// Whether each step corresponds to steps of the subject, or to none.
    pub refines: Outcome,
    /// Whether what holds in all worlds of the subject also holds in those of the transformed system. This is so if it refines the
    /// subject, and can be so if not.
    pub carries: bool,
    /// Whether the subject may have timers.
    pub timers: bool,
}

/// The name of the refinement in certificates.
const REFINES: &str = "refines";

/// What the invariants are that [`AnySubject`] leaves out.
const OF_SUBJECT: &str = "for any system, an invariant about its state, timers, waits, inputs or history";

/// Proves the invariants of a transformer around any system, and that each step of the transformed system corresponds to steps of
/// its subject or to none: then whatever holds in all worlds of the subject under one network holds under the other.
/// These are the networks that it names, unless `both` is given.
///
/// # Errors
/// It cannot be translated.
pub fn prove_transformer(
    program: &Program,
    transformer: TransformerId,
    both: Option<NetworkId>,
    external: &ExternalSolvers,
    work: &Work<'_>,
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let declared = &program.transformers[transformer];
    let (Some(from), Some(to)) = (both.or(declared.from), both.or(declared.to)) else {
        let what = "a transformer that does not name its networks".to_owned();
        return Err(Refusal { span: declared.span, what });
    };
    match declared.machine {
        true => Ok(around_machine(program, declared, [from, to])),
        false => around_system(program, transformer, [from, to], external, work, certify),
    }
}

/// Its monitors are not among them: they see events of the subject.
fn own_invariants(transformer: &Transformer) -> impl Iterator<Item = Declared<'_>> {
    invariants(&transformer.members).into_iter().skip(transformer.members.monitors.len())
}

fn around_machine(
    program: &Program,
    transformer: &Transformer,
    [from, to]: [NetworkId; 2],
) -> TransformerProof {
    let reached = has_only_reached_states(program, transformer, &program.networks[from]);
    let carries = reached.is_ok();
    let refines = match reached.and_then(|()| refines_machine(transformer, &program.networks[to])) {
        Ok(()) => Outcome::Proved,
        Err(refusal) => Outcome::Refused(refusal),
    };
    let invariants = own_invariants(transformer).map(|Declared { name, span, .. }| {
        let what = format!("without `proof {} {{ … }}`, an invariant for any machine", transformer.name);
        (name.clone(), Outcome::Refused(Refusal { span, what }))
    });
    let invariants = invariants.collect();
    // Nothing is shown of the timers of a machine.
    TransformerProof { from, to, invariants, refines, carries, timers: false }
}

fn around_system(
    program: &Program,
    transformer: TransformerId,
    [from, to]: [NetworkId; 2],
    external: &ExternalSolvers,
    work: &Work<'_>,
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let any = &AnySubject::new(program, transformer, [from, to], signs)?;
    let (system, network) = (&any.program.systems[any.system], &any.program.networks[any.network]);
    let (arguments, time) = (&Arguments::default(), crate::Time::default());
    let subject = Subject { program: &any.program, system, network, arguments, time, work, external };
    let query =
        Query { wanted: &|_| false, effort: Effort::Full, uses: &[], with_conditions: certify.is_some() };
    let proof = query.ask_with(subject, &|problem, request| any.prove(problem, request))?;
    let declared = invariants(&system.members);
    let verdicts = || declared.iter().map(|it| it.name.as_str()).zip(&proof.verdicts);
    if let Some(certify) = certify {
        certify_all(verdicts().chain([(ROUTES, &proof.routes), (REFINES, &proof.refines)]), certify);
    }
    let outcome = |name: &str, verdict: &Verdict| match verdict {
        Verdict::Proved(_) => Outcome::Proved,
        Verdict::Open(step) => Outcome::Open(
            step.clone().map(|step| Obstacle::Undecided { invariant: name.into(), step }.into()),
        ),
    };
    let of_invariant = |Declared { name, span, .. }| match verdicts().find(|it| it.0 == name) {
        Some((name, verdict)) => (name.into(), outcome(name, verdict)),
        None => (SmolStr::clone(name), Outcome::Refused(Refusal { span, what: OF_SUBJECT.to_owned() })),
    };
    let invariants = own_invariants(&program.transformers[transformer]).map(of_invariant).collect();
    let (refines, carries) = (outcome("", &proof.refines), proof.refines.is_proved());
    Ok(TransformerProof { from, to, invariants, refines, carries, timers: any.allows_timers() })
}
