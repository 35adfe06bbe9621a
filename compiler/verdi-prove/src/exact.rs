//! Asks [`verdi_logic`] whether the declared invariants are inductive.

use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use crate::{ExternalSolvers, Refusal};
use verdi_logic::{Problem, Proof, Request, Uses, Verdict};

/// The part of the work of a proof that a quick attempt may take.
const QUICK_SHARE: f64 = 0.04;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effort {
    /// All that are wanted or none, with the built-in procedure.
    Quick,
    /// As many as possible, with all solvers.
    Full,
}

/// What is asked of the invariants of a system.
#[derive(Clone, Copy)]
pub(crate) struct Query<'q> {
    /// Whether one matters, by its name.
    pub(crate) wanted: &'q dyn Fn(&str) -> bool,
    /// The names of those that are known to have no proof.
    pub(crate) given_up: &'q [&'q str],
    pub(crate) effort: Effort,
    /// See [`Request::uses`].
    pub(crate) uses: &'q [Uses],
    pub(crate) with_conditions: bool,
}

impl Query<'_> {
    /// The error says what cannot be translated.
    pub(crate) fn ask(self, subject: Subject<'_>) -> Result<Proof, Refusal> {
        self.ask_with(subject, &verdi_logic::prove)
    }

    /// The same with another kind of proof.
    pub(crate) fn ask_with(
        self,
        subject: Subject<'_>,
        prove: &dyn Fn(Problem<'_>, Request<'_>) -> Result<Proof, Refusal>,
    ) -> Result<Proof, Refusal> {
        let declared = invariants(&subject.system.members);
        let mut proof = self.together(subject, &declared, prove)?;
        // These may rest only on each other.
        let inductive: Vec<Declared<'_>> = declared.iter().copied().filter(|it| it.inductive).collect();
        if (1..declared.len()).contains(&inductive.len()) {
            let alone = Self { uses: &[], with_conditions: false, ..self }.together(
                subject,
                &inductive,
                &verdi_logic::prove,
            )?;
            let verdicts = proof.verdicts.iter_mut().zip(&declared).filter(|it| it.1.inductive);
            for ((verdict, _), alone) in verdicts.zip(alone.verdicts).filter(|it| !it.1.is_proved()) {
                *verdict = alone;
            }
        }
        Ok(proof)
    }

    fn together(
        self,
        subject: Subject<'_>,
        declared: &[Declared<'_>],
        prove: &dyn Fn(Problem<'_>, Request<'_>) -> Result<Proof, Refusal>,
    ) -> Result<Proof, Refusal> {
        let (Self { uses, with_conditions, .. }, no_solvers) = (self, ExternalSolvers::default());
        let invariants: Vec<_> = declared.iter().map(|it| it.code).collect();
        let (given_up, mut wanted): (Vec<usize>, Vec<usize>) =
            (0..declared.len()).partition(|at| self.given_up.contains(&declared[*at].name.as_str()));
        wanted.retain(|at| (self.wanted)(declared[*at].name));
        let (share, external, least) = match self.effort {
            Effort::Quick => (QUICK_SHARE, &no_solvers, wanted.len()),
            Effort::Full => (1.0, subject.external, wanted.len().min(1)),
        };
        let request = Request {
            invariants: &invariants,
            wanted: &wanted,
            given_up: &given_up,
            uses,
            least,
            retries: self.effort == Effort::Full,
            with_conditions,
        };
        subject.work.afresh().with_share(share, |work| {
            let proof = Subject { work, external, ..subject }.with_problem(|problem| prove(problem, request));
            proof.or_else(|refusal| {
                if work.is_exhausted() { Ok(Proof::of_nothing(declared.len())) } else { Err(refusal) }
            })
        })
    }
}

/// Passes on the conditions of some verdicts, each with its name.
pub(crate) fn certify_all<'v>(
    verdicts: impl Iterator<Item = (&'v str, &'v Verdict)>,
    certify: crate::Certify<'_>,
) {
    for (name, verdict) in verdicts {
        if let Verdict::Proved(conditions) = verdict {
            certify(name, conditions);
        }
    }
}

/// The name of [`Proof::routes`] in certificates.
pub(crate) const ROUTES: &str = "packet-routes";
