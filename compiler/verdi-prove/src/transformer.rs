//! Proofs about transformers, once for all systems that they can be applied to.
//!
//! 1. A transformer becomes an ordinary system that says nothing of its subject (`any_subject`). What is proved of this system
//!    holds around every subject.
//! 2. Each step has to correspond to one step of the subject, or to none (`refinement`): its `lift` says which packets of the
//!    subject are in flight before and after.
//! 3. The subject's network has to allow this step (`networks`).
//!
//! A machine has no packets, so less is to be shown of a transformer that takes one (`machine`).

mod any_subject;
mod lifted;
mod machine;
mod networks;
mod refinement;
mod signs;
mod unsupported;

use crate::arguments::Arguments;
use crate::certificate::Certificate;
use crate::evaluator::{Refusal, Result};
use crate::external::ExternalSolvers;
use crate::houdini::{Goal, inductive};
use crate::outcome::Outcome;
use crate::proof::{Certify, keep_inductive};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use crate::work::Work;
use any_subject::{AnySubject, Input};
use machine::{has_only_reached_states, refines_machine};
use networks::{Allowed, event_class};
use refinement::{Refines, refines};
use smol_str::SmolStr;
use verdi_hir::hir::{Code, EventClass, NetworkId, Program, Transformer, TransformerId};

pub use machine::speaks_of_nodes;
pub use networks::is_within;

/// What was found about a transformer, around any system.
#[derive(Clone, Debug)]
pub struct TransformerProof {
    /// The network of the subject.
    pub from: NetworkId,
    /// The network of the transformed system.
    pub to: NetworkId,
    /// Its invariants, in source order.
    pub invariants: Vec<(SmolStr, Outcome)>,
    /// Whether each step corresponds to steps of the subject, or to none. If it is open: a step that may not, if one is known.
    pub refines: Outcome,
    /// Whether what holds in all worlds of the subject also holds in those of the transformed system. This is so if it refines the
    /// subject, and can be so if not.
    pub carries: bool,
    /// Whether the subject may have timers.
    pub timers: bool,
    /// Whether something is open because there was too much to do.
    pub reached_limit: bool,
    /// Whether there are certificates for all that is proved, if they were asked for.
    pub certified: bool,
}

/// The name of the refinement in certificates.
const REFINES: &str = "refines";

/// Proves the invariants of a transformer around any system, and that each step of the transformed system corresponds to steps of
/// its subject or to none: then whatever holds in all worlds of the subject under one network holds under the other.
///
/// # Errors
/// It cannot be translated.
pub fn prove_transformer(
    program: &Program,
    transformer: TransformerId,
    external: &ExternalSolvers,
    work: &Work<'_>,
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let declared = &program.transformers[transformer];
    let (Some(from), Some(to)) = (declared.from, declared.to) else {
        let what = "a transformer that does not name its networks".to_owned();
        return Err(Refusal { span: declared.span, what });
    };
    match declared.machine {
        true => Ok(around_machine(program, declared, [from, to])),
        false => around_system(program, transformer, [from, to], external, work, certify),
    }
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
    let invariants = invariants(&transformer.members).into_iter().map(|Declared { name, span, .. }| {
        let what = format!("without `proof {} {{ … }}`, an invariant for any machine", transformer.name);
        (name.clone(), Outcome::Refused(Refusal { span, what }))
    });
    let invariants = invariants.collect();
    // A machine has no timers.
    let (timers, reached_limit, certified) = (true, false, true);
    TransformerProof { from, to, invariants, refines, carries, timers, reached_limit, certified }
}

fn around_system(
    program: &Program,
    transformer: TransformerId,
    [from, to]: [NetworkId; 2],
    external: &ExternalSolvers,
    work: &Work<'_>,
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let allowed = Allowed::between(&program.networks[from], &program.networks[to])?;
    let any = AnySubject::new(program, transformer, to)?;
    let subject = Subject {
        program: &any.program,
        system: &any.program.systems[any.system],
        network: &any.program.networks[any.network],
        arguments: &Arguments::default(),
        work,
        certifies: false,
        external,
    };
    // Without `on timeout inner`, a timer of the subject would expire without its handler.
    let has_timeouts =
        subject.network.rules.iter().any(|rule| event_class(rule) == Some(EventClass::Timeout));
    let timers = allowed.timeouts && (!has_timeouts || any.inputs.contains(&Input::Timeout));
    let invariants = invariants(&subject.system.members);
    let mut result = inductive(subject, &goals(&invariants), &mut |_| {})?;
    let proved = invariants.iter().zip(&result.proved).filter(|(_, proved)| **proved);
    let proved: Vec<Declared<'_>> = proved.map(|(invariant, _)| *invariant).collect();
    keep_inductive(subject, &invariants, &goals(&invariants), &mut result)?;
    let mut ignore = |_: &str, _: Certificate| {};
    let certifies = certify.is_some();
    let certify: Certify<'_> = match certify {
        Some(certify) => certify,
        None => &mut ignore,
    };
    let mut certified = true;
    if certifies {
        let work = work.afresh();
        let subject = Subject { work: &work, certifies, ..subject };
        let mut certify = |it: Certificate| certify(proved[it.invariant].name, it);
        let again = inductive(subject, &goals(&proved), &mut certify)?;
        certified = again.proved.iter().all(|proved| *proved);
    }
    let codes: Vec<&Code> = proved.iter().map(|invariant| invariant.code).collect();
    let refinement_work = work.afresh();
    let subject = Subject { work: &refinement_work, certifies, ..subject };
    let refines = match refines(&any, subject, &allowed, &codes, &mut |it| certify(REFINES, it))? {
        Refines::Proved => Outcome::Proved,
        Refines::Open(violation) => Outcome::open(violation),
    };
    let reached_limit = work.is_exhausted() || refinement_work.is_exhausted();
    let names = invariants.iter().map(|invariant| invariant.name.clone());
    let invariants = names.zip(result.outcomes()).take(any.declared).collect();
    let carries = matches!(refines, Outcome::Proved);
    Ok(TransformerProof { from, to, invariants, refines, carries, timers, reached_limit, certified })
}

fn goals<'c>(invariants: &[Declared<'c>]) -> Vec<Goal<'c>> {
    invariants.iter().map(|invariant| Goal { code: invariant.code, needs: None, is_given: false }).collect()
}
