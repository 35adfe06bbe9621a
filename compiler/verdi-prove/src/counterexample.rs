//! Why invariants have no proof: a step that breaks one, from a small scope and confirmed by the interpreter, or a step that nobody decides.

mod instance;
mod refinement;
mod replay;
mod shown;

use crate::options::SearchOptions;
use crate::outcome::{Obstacle, Outcome, Proof, PropertyProof};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use replay::Claim;
use std::collections::BTreeMap;
use verdi_logic::scope::{Failures, with_failures};
use verdi_logic::transformer::Runnable;

/// The part of the work of a proof that this may take.
const SHARE: f64 = 0.15;

/// Gives each invariant that is not proved its obstacle.
pub(crate) fn explain(subject: Subject<'_>, search: Option<SearchOptions<'_>>, proof: &mut Proof) {
    let is_open = |it: &&mut PropertyProof| !matches!(it.outcome, Outcome::Proved);
    let open: Vec<&mut PropertyProof> = proof.properties.iter_mut().filter(is_open).collect();
    if open.is_empty() {
        return;
    }
    // The world before a step has the invariants that were found, too.
    let extended = search.filter(|_| !proof.found.is_empty());
    let extended = extended.and_then(|search| Some(((search.extend)(&proof.found)?, search.network)));
    let with_found = extended.as_ref().and_then(|(program, network)| {
        Some(Subject {
            program,
            system: subject.system_in(program)?,
            network: &program.networks[*network],
            ..subject
        })
    });
    let names: Vec<&str> = open.iter().map(|it| it.name.as_str()).collect();
    let obstacles = obstacles(with_found.unwrap_or(subject), None, &names);
    for (property, obstacle) in open.into_iter().zip(obstacles) {
        property.outcome = Outcome::Open(obstacle.map(Box::new));
    }
}

/// One for each invariant that is `open`, unless the work is used up.
pub(crate) fn obstacles(
    subject: Subject<'_>,
    transformer: Option<&Runnable<'_>>,
    open: &[&str],
) -> Vec<Option<Obstacle>> {
    let declared = invariants(&subject.system.members);
    let open: Vec<usize> =
        (0..declared.len()).filter(|at| open.contains(&declared[*at].name.as_str())).collect();
    with_search(subject, transformer, |search| search.run(&open)).unwrap_or_default()
}

/// A step of a transformer that its subject cannot follow, from a world with all invariants.
pub(crate) fn obstacle_to_refinement(subject: Subject<'_>, transformer: &Runnable<'_>) -> Option<Obstacle> {
    let violation = with_search(subject, Some(transformer), |search| {
        let all = Vec::from_iter(0..search.declared.len());
        let claim = search.claim(&all);
        search.failures.counterexample(all.len(), &all, &mut |it| refinement::misfit_in(&claim, it))
    });
    Some(Obstacle::Step(Box::new(violation??)))
}

/// Runs a search with its share of the work. `None` if the system cannot be translated within that.
fn with_search<T>(
    subject: Subject<'_>,
    transformer: Option<&Runnable<'_>>,
    run: impl FnOnce(Search<'_>) -> T,
) -> Option<T> {
    let declared = &invariants(&subject.system.members);
    let codes: Vec<_> = declared.iter().map(|it| it.code).collect();
    let search = |failures: &Failures<'_>| {
        run(Search { subject, transformer, declared, failures, found: BTreeMap::new() })
    };
    subject.work.afresh().with_share(SHARE, |work| {
        let any = transformer.map(|it| it.any);
        Subject { work, ..subject }.with_problem(|problem| with_failures(problem, &codes, any, search)).ok()
    })
}

struct Search<'s> {
    subject: Subject<'s>,
    /// Given if the system is a transformer around any subject.
    transformer: Option<&'s Runnable<'s>>,
    declared: &'s [Declared<'s>],
    failures: &'s Failures<'s>,
    /// By the positions of the invariants.
    found: BTreeMap<usize, Obstacle>,
}

impl Search<'_> {
    /// The world before a step has as many invariants as possible: all at first, and then those for which no step is known.
    fn run(mut self, open: &[usize]) -> Vec<Option<Obstacle>> {
        let others: Vec<usize> = (0..self.declared.len()).filter(|at| !open.contains(at)).collect();
        while !open.iter().all(|at| self.found.contains_key(at)) && (self.add(open) || self.add(&others)) {}
        let undecided = |goal: usize| {
            let step = self.failures.undecided(goal, &self.assumed(goal))?.to_owned();
            Some(Obstacle::Undecided { invariant: self.declared[goal].name.clone(), step })
        };
        let own: Vec<Option<Obstacle>> =
            open.iter().map(|at| self.found.get(at).cloned().or_else(|| undecided(*at))).collect();
        if own.iter().all(Option::is_some) {
            return own;
        }
        // Those that no step breaks rest on another one.
        let other = own.iter().flatten().find(|it| matches!(it, Obstacle::Undecided { .. })).cloned();
        own.into_iter().map(|it| it.or_else(|| other.clone())).collect()
    }

    /// Looks for a step for each of some invariants that has none yet. Returns whether there is any.
    fn add(&mut self, goals: &[usize]) -> bool {
        let step = |goal: &usize| {
            let assumed = self.assumed(*goal);
            let claim = self.claim(&assumed);
            let violation =
                self.failures.counterexample(*goal, &assumed, &mut |it| claim.refuted_by(*goal, it))?;
            Some((*goal, Obstacle::Step(Box::new(violation))))
        };
        let found: Vec<_> = goals.iter().filter(|at| !self.found.contains_key(at)).filter_map(step).collect();
        let is_new = !found.is_empty();
        self.found.extend(found);
        is_new
    }

    fn claim<'c>(&'c self, assumed: &'c [usize]) -> Claim<'c> {
        let subject = self.transformer.map_or(self.subject, |it| self.subject.running(it));
        Claim { subject, transformer: self.transformer, declared: self.declared, assumed }
    }

    /// An `inductive` invariant may rest only on others that are.
    fn assumed(&self, goal: usize) -> Vec<usize> {
        let may_help = |at: &usize| self.declared[*at].inductive || !self.declared[goal].inductive;
        (0..self.declared.len()).filter(|at| !self.found.contains_key(at)).filter(may_help).collect()
    }
}
