//! Proofs of the declared invariants by the exact translation of [`verdi_logic`].

use crate::certificate::Certificate;
use crate::external::ExternalSolvers;
use crate::outcome::{Outcome, Proof, PropertyProof, SearchEnd};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use verdi_logic::{Condition, Problem, Request, Verdict};

/// The parts of the work of a proof that each effort may take.
const QUICK_SHARE: f64 = 0.02;
const FULL_SHARE: f64 = 0.1;

/// Conditions, each with the name of its invariant.
pub(crate) type Certificates = Vec<(String, Certificate)>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effort {
    /// All that are wanted or none, with the built-in procedure.
    Quick,
    /// As many as possible, with all solvers.
    Full,
}

/// `None` if the system cannot be translated.
pub(crate) fn prove(
    subject: Subject<'_>,
    wanted: &dyn Fn(&str) -> bool,
    effort: Effort,
    with_conditions: bool,
) -> Option<(Proof, Certificates)> {
    let Subject { program, system, network, .. } = subject;
    let (declared, no_solvers) = (invariants(&system.members), ExternalSolvers::default());
    declared.iter().find(|it| wanted(it.name))?;
    let arguments: Vec<_> = (0..system.params.len()).map(|at| subject.arguments.get(at)).collect();
    let (share, external) =
        if effort == Effort::Quick { (QUICK_SHARE, &no_solvers) } else { (FULL_SHARE, subject.external) };
    let together = |declared: &[Declared<'_>]| {
        let invariants: Vec<_> = declared.iter().map(|it| it.code).collect();
        let wanted: Vec<usize> = (0..declared.len()).filter(|at| wanted(declared[*at].name)).collect();
        let least = if effort == Effort::Quick { wanted.len() } else { wanted.len().min(1) };
        let request = Request { invariants: &invariants, wanted: &wanted, least, with_conditions };
        let prove = |work: &_| {
            verdi_logic::prove(
                Problem { program, system, network, arguments: &arguments, work, external },
                request,
            )
        };
        subject.work.afresh().with_share(share, |work| prove(work)).ok()
    };
    let proof = together(&declared)?;
    // These may rest only on each other.
    let inductive: Vec<Declared<'_>> = declared.iter().copied().filter(|it| it.inductive).collect();
    let mut alone = match inductive.len() {
        count if count == 0 || count == declared.len() => Vec::new().into_iter(),
        _ => together(&inductive)?.verdicts.into_iter(),
    };
    let (mut properties, mut certificates) = (Vec::new(), certified("packet-routes", proof.routes));
    for (Declared { name, span, inductive, .. }, verdict) in declared.into_iter().zip(proof.verdicts) {
        let is_proved =
            !(inductive && matches!(alone.next(), Some(Verdict::Open))) && verdict != Verdict::Open;
        certificates.extend(certified(name, verdict));
        let outcome = if is_proved { Outcome::Proved } else { Outcome::Open(None) };
        properties.extend(wanted(name).then(|| PropertyProof { name: name.clone(), span, outcome }));
    }
    Some((
        Proof { properties, found: Vec::new(), search: SearchEnd::Complete, certified: true },
        certificates,
    ))
}

fn certified(name: &str, verdict: Verdict) -> Certificates {
    let Verdict::Proved(conditions) = verdict else { return Vec::new() };
    let certificate =
        |(number, Condition { title, script })| Certificate { invariant: 0, number, title, formula: script };
    conditions.into_iter().enumerate().map(|it| (name.to_owned(), certificate(it))).collect()
}
