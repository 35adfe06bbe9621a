//! One attempt at the proof of a transformer around any system, and why its open claims have no proof.

use super::{REFINES, TransformerTask, own_invariants};
use crate::arguments::Arguments;
use crate::counterexample::{Obstacles, blame, obstacle_to_refinement, obstacles};
use crate::exact::{Effort, Query};
use crate::outcome::{Obstacle, Outcome};
use crate::signs::signs;
use crate::structure::invariants;
use crate::{Subject, Time};
use smol_str::SmolStr;
use std::collections::BTreeMap;
use std::rc::Rc;
use verdi_hir::hir::{NetworkId, Program};
use verdi_logic::scope::Sought;
use verdi_logic::transformer::{AnySubject, Result, Runnable};
use verdi_logic::{Proof, Verdict};

/// What all attempts at one proof share.
#[derive(Clone, Copy)]
pub(super) struct Prover<'p> {
    pub(super) task: TransformerTask<'p>,
    /// The networks of the subject and of the transformed system.
    pub(super) networks: [NetworkId; 2],
    pub(super) with_conditions: bool,
}

pub(super) struct Attempt {
    /// It has the invariants of the transformer, then those that were found, and then its helpers.
    pub(super) any: Rc<AnySubject>,
    pub(super) proof: Proof,
    /// The invariants that were found, in Verdi.
    pub(super) found: Vec<String>,
}

impl Attempt {
    /// The verdict on each invariant, with its name.
    pub(super) fn verdicts(&self) -> impl Iterator<Item = (&str, &Verdict)> {
        let declared = invariants(&self.any.program.systems[self.any.system].members);
        declared.into_iter().map(|it| it.name.as_str()).zip(&self.proof.verdicts)
    }

    pub(super) fn proves(&self, name: &str) -> bool {
        self.verdicts().any(|(own, verdict)| own == name && verdict.is_proved())
    }
}

impl Prover<'_> {
    /// The transformer as an ordinary system. `program` may have more invariants than that of the task.
    pub(super) fn around_any(self, program: &Program) -> Result<AnySubject> {
        AnySubject::new(program, self.task.transformer, self.networks, signs)
    }

    pub(super) fn with_subject<T>(self, any: &AnySubject, run: impl FnOnce(Subject<'_>) -> T) -> T {
        run(Subject {
            program: &any.program,
            system: &any.program.systems[any.system],
            network: &any.program.networks[any.network],
            arguments: &Arguments::default(),
            time: Time::default(),
            work: self.task.work,
            external: self.task.external,
        })
    }

    /// Whether the transformer itself declares an invariant.
    pub(super) fn declares(self, name: &str) -> bool {
        own_invariants(&self.task.program.transformers[self.task.transformer]).any(|it| it.name == name)
    }

    /// `program` is that of the task, with the invariants that were `found`.
    pub(super) fn attempt(self, program: &Program, found: Vec<String>, effort: Effort) -> Result<Attempt> {
        let any = Rc::new(self.around_any(program)?);
        let query = Query {
            wanted: &|_| false,
            given_up: &[],
            effort,
            uses: &[],
            with_conditions: self.with_conditions,
        };
        let proof = self.with_subject(&any, |subject| {
            query.ask_with(subject, &|problem, request| any.prove(problem, request))
        })?;
        Ok(Attempt { any, proof, found })
    }

    /// Whether the inputs and outputs of the subject are forwarded, with the invariants of an attempt.
    pub(super) fn forwarding(self, attempt: &Attempt) -> Result<Verdict> {
        let query = Query {
            wanted: &|_| false,
            given_up: &[],
            effort: Effort::Full,
            uses: &[],
            with_conditions: self.with_conditions,
        };
        let proof = self.with_subject(&attempt.any, |subject| {
            query.ask_with(subject, &|problem, request| attempt.any.prove_forwarding(problem, request))
        })?;
        Ok(proof.refines)
    }

    /// The obstacles that small worlds show at once, which are also reported. That of the refinement has the
    /// name [`REFINES`].
    pub(super) fn blame(self, attempt: &Attempt) -> Obstacles {
        let blamed = self.explain(attempt, |subject, runnable, open| {
            let mut blamed =
                open.first().map(|_| blame(subject, Some(runnable), open, &|_| {})).unwrap_or_default();
            if !attempt.proof.refines.is_proved() {
                let step = obstacle_to_refinement(subject, runnable, Sought::SMALL);
                blamed.extend(step.map(|it| (SmolStr::new(REFINES), it)));
            }
            blamed
        });

        let causes =
            Vec::from_iter(blamed.clone().into_iter().filter(|it| matches!(it.1, Obstacle::Step(_))));
        if !causes.is_empty() {
            (self.task.on_blame)(&causes);
        }
        blamed
    }

    /// The outcomes of the invariants by name, and that of the refinement. What was `blamed` in an earlier
    /// attempt stands if the proof has been stopped.
    pub(super) fn outcomes(
        self,
        attempt: &Attempt,
        blamed: Obstacles,
    ) -> (BTreeMap<SmolStr, Outcome>, Outcome) {
        let outcome = |name: &str, verdict: &Verdict| match verdict {
            Verdict::Proved(_) => Outcome::Proved,
            Verdict::Open(step) => Outcome::Open(
                step.clone().map(|step| Obstacle::Undecided { invariant: name.into(), step }.into()),
            ),
        };
        let mut outcomes =
            BTreeMap::from_iter(attempt.verdicts().map(|it| (it.0.into(), outcome(it.0, it.1))));
        let mut refines = outcome("", &attempt.proof.refines);

        let found = self.explain(attempt, |subject, runnable, open| {
            let mut found = obstacles(subject, Some(runnable), open);
            if !attempt.proof.refines.is_proved() {
                let step = obstacle_to_refinement(subject, runnable, Sought::ALL);
                found.extend(step.map(|it| (SmolStr::new(REFINES), it)));
            }
            found
        });
        let earlier = blamed.into_iter().filter(|_| self.task.work.is_stopped());
        for (name, obstacle) in earlier.chain(found) {
            let outcome = if name == REFINES { Some(&mut refines) } else { outcomes.get_mut(&name) };
            if let Some(Outcome::Open(known)) = outcome {
                *known = Some(obstacle.into());
            }
        }
        (outcomes, refines)
    }

    /// Looks for obstacles, if these are wanted and any claim is open. `find` gets the open invariants.
    fn explain(
        self,
        attempt: &Attempt,
        find: impl FnOnce(Subject<'_>, &Runnable<'_>, &[&str]) -> Obstacles,
    ) -> Obstacles {
        let open = self.open_invariants(attempt);
        if !self.task.explains || open.is_empty() && attempt.proof.refines.is_proved() {
            return Obstacles::new();
        }

        // A helper without a proof may be false, so no counterexample may assume it.
        let mut any = AnySubject::clone(&attempt.any);
        let properties = &mut any.program.systems[any.system].members.properties;
        properties.retain(|it| self.declares(&it.name) || attempt.proves(&it.name));
        let runnable = Runnable::new(&any);

        self.with_subject(&any, |subject| find(subject, &runnable, &open))
    }

    /// The invariants of the transformer that an attempt does not prove.
    pub(super) fn open_invariants(self, attempt: &Attempt) -> Vec<&str> {
        let names = attempt.verdicts().map(|it| it.0);
        names.filter(|name| self.declares(name) && !attempt.proves(name)).collect()
    }
}
