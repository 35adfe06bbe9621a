//! The proof of a transformer, once for all systems that it can be applied to.

mod attempt;
mod search;

use crate::exact::{Effort, ROUTES, certify_all};
use crate::options::{Extend, OnBlame};
use crate::outcome::{Obstacle, Outcome, SearchEnd};
use crate::structure::{Declared, invariants};
use crate::{Certify, ExternalSolvers, Refusal, Work};
use attempt::Prover;
use smol_str::SmolStr;
use verdi_hir::hir::{NetworkId, Program, Transformer, TransformerId};
use verdi_logic::Verdict;
use verdi_logic::transformer::{Result, has_only_reached_states, refines_machine};

/// A transformer that is to be proved, and the means for that.
#[derive(Clone, Copy)]
pub struct TransformerTask<'t> {
    /// The program that declares it.
    pub program: &'t Program,
    /// The transformer.
    pub transformer: TransformerId,
    /// Replaces both of the networks that it names.
    pub both: Option<NetworkId>,
    /// Reads the program with additional invariants at the end of the transformer. Without it, none are
    /// searched for.
    pub extend: Option<Extend<'t>>,
    /// Whether a short search finds a bug. It is asked if the written invariants are not enough.
    pub has_bug: &'t dyn Fn() -> bool,
    /// Is called before the search for invariants, with the claims that a step violates.
    pub on_blame: OnBlame<'t>,
    /// Whether an open claim gets the step that is in its way.
    pub explains: bool,
    /// Whether `refines` also claims that inputs and outputs are forwarded. It never does for a machine.
    pub with_forwarding: bool,
    /// Who is asked about what the built-in solver leaves undecided.
    pub external: &'t ExternalSolvers,
    /// The limit of the proof.
    pub work: &'t Work<'t>,
}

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
    /// The invariants that the proofs need besides those of the transformer, in Verdi.
    pub found: Vec<String>,
    /// How the search for them ended.
    pub search: SearchEnd,
}

/// The name of the refinement in certificates.
const REFINES: &str = "refines";

/// The name in certificates of the claim that inputs and outputs are forwarded.
const FORWARDS: &str = "forwards";

/// What the invariants are that [`AnySubject`] leaves out.
const OF_SUBJECT: &str = "for any system, an invariant about its state, timers, waits, inputs or history";

/// Proves the invariants of a transformer around any system, and that each step of the transformed system corresponds to steps of
/// its subject or to none: then whatever holds in all worlds of the subject under one network holds under the other.
///
/// # Errors
/// It cannot be translated.
pub fn prove_transformer(
    task: TransformerTask<'_>,
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let TransformerTask { program, transformer, both, .. } = task;
    let declared = &program.transformers[transformer];
    let (Some(from), Some(to)) = (both.or(declared.from), both.or(declared.to)) else {
        let what = "a transformer that does not name its networks\nWrite `from A to B` after its parameters."
            .to_owned();
        return Err(Refusal { span: declared.span, what });
    };
    match declared.machine {
        true => Ok(around_machine(program, declared, [from, to])),
        false => around_system(task, [from, to], certify),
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
    TransformerProof {
        from,
        to,
        invariants,
        refines,
        carries,
        timers: false,
        found: Vec::new(),
        search: SearchEnd::NotTried,
    }
}

fn around_system(
    task: TransformerTask<'_>,
    networks: [NetworkId; 2],
    certify: Option<Certify<'_>>,
) -> Result<TransformerProof> {
    let prover = Prover { task, networks, with_conditions: certify.is_some() };
    let mut best = prover.attempt(task.program, Vec::new(), Effort::Full)?;
    let is_complete = best.proof.refines.is_proved() && prover.open_invariants(&best).is_empty();
    let has_bug = !is_complete && (task.has_bug)();
    let prover = Prover { task: TransformerTask { explains: task.explains && !has_bug, ..task }, ..prover };
    let blamed = task.extend.map(|_| prover.blame(&best)).unwrap_or_default();
    let search = match task.extend {
        Some(_) if has_bug => SearchEnd::Complete,
        Some(extend) => search::improve(&mut best, prover, extend),
        None => SearchEnd::NotTried,
    };

    let needs_forwarding = task.with_forwarding && best.proof.refines.is_proved();
    let forwarding = needs_forwarding.then(|| prover.forwarding(&best)).transpose()?;

    if let Some(certify) = certify {
        let others = [(ROUTES, &best.proof.routes), (REFINES, &best.proof.refines)];
        let forwards = forwarding.as_ref().map(|verdict| (FORWARDS, verdict));
        certify_all(best.verdicts().chain(others).chain(forwards), certify);
    }

    let (mut outcomes, mut refines) = prover.outcomes(&best, blamed);
    if let Some(Verdict::Open(step)) = forwarding {
        refines = Outcome::Open(step.map(|step| Obstacle::Forwarding { step }.into()));
    }

    let mut invariants = Vec::new();
    for Declared { name, span, .. } in own_invariants(&task.program.transformers[task.transformer]) {
        let refused = || Outcome::Refused(Refusal { span, what: OF_SUBJECT.to_owned() });
        invariants.push((name.clone(), outcomes.remove(name).unwrap_or_else(refused)));
    }
    Ok(TransformerProof {
        from: networks[0],
        to: networks[1],
        invariants,
        refines,
        carries: best.proof.refines.is_proved(),
        timers: best.any.allows_timers(),
        found: best.found,
        search,
    })
}
