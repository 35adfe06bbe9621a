//! Whether a transformer passes on the inputs and outputs of its subject, each once and unchanged.
//!
//! An input is handed to the subject with its caller. Each call of the subject is followed by one loop over
//! its outputs. A round of that loop gives its own output, and no other piece of a step gives any.

use super::any_subject::{AnySubject, Input};
use super::loops::Loop;
use super::refinement::{at_most_one, events};
use crate::induction::{Problem, Proof, Request, prove_with};
use crate::logic::{Term, all, any, forall};
use crate::translate::Notes;
use verdi_hir::hir::{EventClass, FiredEvent};

/// The field `outputs` of `S.Effects`.
const OUTPUTS: u32 = 1;

impl AnySubject {
    /// Proves invariants of this system. [`Proof::refines`] then says whether it forwards inputs and outputs,
    /// given that its states refine those of the subject.
    ///
    /// # Errors
    /// As [`prove`](crate::prove).
    pub fn prove_forwarding(&self, problem: Problem<'_>, request: Request<'_>) -> super::Result<Proof> {
        prove_with(
            problem,
            request,
            Some(&|_, _, step| {
                let holds = self.forwards_inputs(&step.notes) & self.forwards_outputs(&step.notes);
                // At the start, the notes have a variable for the node.
                if step.since.is_none() { forall(&holds.node().free, holds) } else { holds }
            }),
        )
    }

    fn forwards_inputs(&self, notes: &Notes) -> Term {
        if !self.allowed.inputs {
            return Term::TRUE;
        }
        if self.tags(Input::OfSubject).next().is_none() {
            return Term::FALSE;
        }

        let mut keeps_caller = Vec::new();
        for call in notes.calls.iter().filter(|it| it.what == EventClass::Input) {
            for input in events(notes, FiredEvent::Input) {
                keeps_caller.push(call.when & input.when & call.values[1].equals(&input.values[2]));
            }
        }
        any(self.inputs_like(notes, Input::OfSubject).map(|it| it.0)).implies(any(keeps_caller))
    }

    fn forwards_outputs(&self, notes: &Notes) -> Term {
        let called = any(notes.calls.iter().map(|it| it.when));
        let loops = notes.loops.iter().filter(|it| it.what.kind == Loop::Effects(OUTPUTS));
        let loops = Vec::from_iter(loops.map(|it| it.when));
        let loops_once = at_most_one(&loops) & called.equals(any(loops));

        let rounds = Vec::from_iter(self.inputs_like(notes, Input::Effect(OUTPUTS)));
        let mut is_own = Vec::new();
        for (when, body) in &notes.outputs {
            let matches = body.iter().flat_map(|body| rounds.iter().map(|it| it.0 & it.2.equals(body)));
            is_own.push(when.implies(any(matches)));
        }

        let given = Vec::from_iter(notes.outputs.iter().map(|it| it.0));
        let gives_one = at_most_one(&given) & any(rounds.iter().map(|it| it.0)).implies(any(given));
        loops_once & all(is_own) & gives_one
    }
}
