//! Formulas that were found to contradict each other, and the script with which another solver checks that.
//!
//! The script has only an unsatisfiable core, because a solver gets lost among quantifiers that it does not need. Leaving out too much can only
//! make the check fail. The lemmas are trusted, also when they are stated for all values.
//!
//! A certificate has such a core if the built-in solver decided its condition in an induction. Otherwise it
//! has the whole condition. `logic/smtlib.rs` writes its text. `verdi-driver/src/prove/certificates.rs`
//! writes the files, and implements `--check-with`.

use super::circuit::Answer;
use super::ground::Ground;
use super::work::Work;
use crate::logic::smtlib::{Script, Totals, script, totals_in};
use crate::logic::{Symbol, Term};

/// Formulas that contradict each other.
#[derive(Clone)]
pub(crate) struct Refutation {
    pub(super) formulas: Vec<Term>,
    /// `None` if another solver has found it.
    pub(super) derivation: Option<Derivation>,
}

/// What the built-in procedure has added to the formulas.
#[derive(Clone, Default)]
pub(super) struct Derivation {
    /// What is known of functions and totals, for some arguments. Another solver cannot derive these.
    pub(super) lemmas: Vec<Term>,
    /// Instances of quantifiers and laws of equality, each after its premise. Another solver has to find these itself.
    pub(super) inferences: Vec<(Term, Term)>,
    /// The constants for which quantifiers are false.
    pub(super) witnesses: Vec<Term>,
}

impl Refutation {
    /// One that another solver has found.
    pub(crate) fn external(formulas: Vec<Term>) -> Self {
        Self { formulas, derivation: None }
    }

    /// A script in SMT-LIB. A solver that agrees answers `unsat`.
    pub(crate) fn script(&self, work: &Work<'_>) -> String {
        let Some(Derivation { lemmas, inferences, witnesses }) = &self.derivation else {
            return script(&self.formulas);
        };
        let core = core([&lemmas[..], &self.formulas].concat(), inferences, work);
        // Another solver has witnesses of its own, so a lemma about ours is stated for all values. Only lemmas have any.
        let variables = Vec::from_iter(witnesses.iter().map(|it| (*it, Term::variable(it.sort()))));
        let general = Vec::from_iter(core.iter().map(|it| it.replace(&variables)));
        // One that the symbol of a total stands for cannot be replaced.
        if general.iter().any(|it| depends_on(*it, witnesses)) {
            return script(&core);
        }
        Script::new(&general, Totals::None).text()
    }
}

/// Whether a term has one of some constants, also in the weight of a total.
fn depends_on(term: Term, constants: &[Term]) -> bool {
    let is_in_weight =
        |total: Symbol| total.data().family.summand().is_some_and(|it| depends_on(it.1, constants));
    term.subterms(|_| true).iter().any(|it| constants.contains(it))
        || totals_in(term).into_iter().any(is_in_weight)
}

/// Those of some formulas that the inferences need for a contradiction. Ever shorter runs of them are left out in turn (A. Zeller and
/// R. Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002).
fn core(mut formulas: Vec<Term>, inferences: &[(Term, Term)], work: &Work<'_>) -> Vec<Term> {
    let mut ground = Ground::new(work);
    inferences.iter().for_each(|(premise, formula)| ground.require_if(*premise, *formula, 0));
    let mut are_contradictory = |formulas: &[Term]| {
        let assumptions = Vec::from_iter(formulas.iter().map(|it| ground.assumption(*it)));
        matches!(ground.circuit.solve(&assumptions), Answer::Unsatisfiable)
    };
    let mut run = formulas.len();
    while run > 1 {
        run = run.div_ceil(2);
        let mut at = 0;
        while at < formulas.len() {
            let others = [&formulas[..at], &formulas[formulas.len().min(at + run)..]].concat();
            if are_contradictory(&others) { formulas = others } else { at += run }
        }
    }
    formulas
}
