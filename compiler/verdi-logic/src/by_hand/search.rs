//! The search for a way to ask in which a solver refutes some formulas. It may leave formulas out and choose limits, and adds nothing.

use super::hints::{Core, Fingerprints};
use crate::induction::{Problem, WORK_OF_CONDITION};
use crate::logic::smtlib::Script;
use crate::logic::{Family, Head, Term, scratch};
use crate::solver::external::Attempt;
use crate::solver::refutes;
use crate::translate::ASSIGNED;
use std::collections::BTreeSet;

/// With so many attempts a core is tried, before it counts as outdated.
const ATTEMPTS_OF_CORE: usize = 3;

/// A way to ask. Each has a limit of its own.
#[derive(Clone, Copy)]
pub(super) enum Way {
    Whole(Attempt),
    /// See [`focused`].
    Focused(Attempt),
    BuiltIn,
}

impl Way {
    pub(super) const QUICK: Self = Self::Focused(Attempt::QUICK);

    /// The first that refutes some formulas, of which the last denies a goal. Other solvers are best when `uses` has selected the
    /// formulas. Otherwise they can take minutes for what the built-in one does in a second.
    pub(super) fn find(formulas: &[Term], are_selected: bool, problem: Problem<'_>) -> Option<Self> {
        let mut ways = Vec::from_iter(Attempt::thorough(*formulas.last()?).into_iter().map(Self::Whole));
        if focused(formulas).len() < formulas.len() {
            ways.insert(2, Self::Focused(Attempt::FOCUSED_AGAIN));
            ways.insert(0, Self::Focused(Attempt::FOCUSED));
        }
        // The same formulas would make it overrun again.
        let overruns = problem.external.overruns();
        let ways = ways.into_iter().take_while(|_| problem.external.overruns() == overruns);
        let [first, last] = [!are_selected, are_selected].map(|it| it.then_some(Self::BuiltIn));
        first.into_iter().chain(ways).chain(last).find(|way| way.refutes(formulas, problem))
    }

    pub(super) fn refutes(self, formulas: &[Term], Problem { work, external, .. }: Problem<'_>) -> bool {
        let refutes = || match self {
            Self::Whole(attempt) => external.refutes_with(formulas, attempt, &work.afresh()),
            Self::Focused(attempt) => external.refutes_with(&focused(formulas), attempt, &work.afresh()),
            Self::BuiltIn => work.afresh().with_at_most(WORK_OF_CONDITION, |work| refutes(formulas, work)),
        };
        !work.is_stopped() && scratch(refutes) == Some(true)
    }

    /// A core of formulas that it has refuted, if a solver names one that suffices. Its `claims` are left empty.
    pub(super) fn core(self, formulas: &[Term], problem: Problem<'_>) -> Option<Core> {
        let (asked, attempt) = match self {
            Self::Whole(attempt) => (formulas.to_vec(), attempt),
            Self::Focused(attempt) => (focused(formulas), attempt),
            Self::BuiltIn => return None,
        };
        let core = |attempt: Attempt| {
            let (script, mut fingerprints) = (Script::new(&asked, attempt.totals), Fingerprints::default());
            let needed = problem.external.core(&script, attempt, &problem.work.afresh())?;
            let facts = needed.into_iter().map(|fact| fingerprints.of_fact(fact)).collect();
            let core = Core { attempt: 0, totals: attempt.totals, facts, claims: Vec::new() };
            let attempt = core.first_success(formulas, Attempt::LIMITS_OF_CORE.len(), problem)?;
            Some(Core { attempt, ..core })
        };
        // A solver that keeps track of a core takes another path, which may be longer.
        attempt.repeated().find_map(|attempt| scratch(|| core(attempt)).flatten())
    }
}

impl Core {
    /// Whether a solver refutes those of some formulas that it names.
    pub(super) fn refutes(&self, formulas: &[Term], problem: Problem<'_>) -> bool {
        scratch(|| self.first_success(formulas, ATTEMPTS_OF_CORE, problem)).flatten().is_some()
    }

    /// The first of so many attempts, from its own on, that refutes them.
    fn first_success(&self, formulas: &[Term], attempts: usize, problem: Problem<'_>) -> Option<usize> {
        let (mut script, mut fingerprints) = (Script::new(formulas, self.totals), Fingerprints::default());
        script.retain(|fact| self.facts.contains(&fingerprints.of_fact(fact)));
        let count = Attempt::LIMITS_OF_CORE.len();
        (0..attempts).map(|later| (self.attempt % count + later) % count).find(|at| {
            problem.external.refutes(&|| script.text(), Attempt::of_core(*at), &problem.work.afresh())
        })
    }
}

/// Leaves out what is said with quantifiers about values in loops that the last formula does not mention. That mostly distracts a solver.
fn focused(formulas: &[Term]) -> Vec<Term> {
    let of_loops = |formula: &Term| -> BTreeSet<Family> {
        let family = |it: Term| {
            if let Head::Apply(symbol) = it.node().head { Some(symbol.data().family) } else { None }
        };
        formula
            .subterms(|_| true)
            .into_iter()
            .filter_map(family)
            .filter(|it| it.is_called(ASSIGNED))
            .collect()
    };
    let mentioned = formulas.last().map(of_loops).unwrap_or_default();
    let matters =
        |it: &Term| !it.has_quantifier() || of_loops(it).last().is_none_or(|it| mentioned.contains(it));
    formulas.iter().copied().filter(matters).collect()
}
