//! Why invariants have no proof: a step that breaks one, from a small scope and confirmed by the interpreter, or a step that nobody decides.

mod instance;
mod refinement;
mod replay;
mod shown;

use crate::options::{OnBlame, SearchOptions};
use crate::outcome::{Obstacle, Outcome, Proof, PropertyProof};
use crate::structure::{Declared, invariants};
use crate::subject::Subject;
use replay::Claim;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use verdi_logic::scope::{Failures, Sought, with_failures};
use verdi_logic::transformer::Runnable;

/// The part of the work of a proof that this may take.
const SHARE: f64 = 0.15;

/// By the names of the invariants.
pub(crate) type Obstacles = BTreeMap<SmolStr, Obstacle>;

/// What small worlds show at once: the `open` invariants that a step violates although all others hold, and
/// those that rest on them. The former are reported as soon as they are known.
pub(crate) fn blame(
    subject: Subject<'_>,
    transformer: Option<&Runnable<'_>>,
    open: &[&str],
    on_blame: OnBlame<'_>,
) -> Obstacles {
    let blamed = with_search(subject, transformer, open, |mut search| {
        let in_each_step = |sizes| Sought { sizes, is_for_each: true };
        if search.add_causes(&in_each_step(Sought::SMALL)) || search.add_causes(&in_each_step(Sought::MEDIUM))
        {
            let causes = search.found.iter().map(|(at, it)| (search.declared[*at].name.clone(), it.clone()));
            on_blame(&Vec::from_iter(causes));
        }
        search.add_consequences(Sought::SMALL);
        search.obstacles()
    });
    blamed.unwrap_or_default()
}

/// Gives each invariant that is not proved its obstacle. What was `blamed` stands, unless more is known now.
pub(crate) fn explain(
    subject: Subject<'_>,
    search: Option<SearchOptions<'_>>,
    mut blamed: Obstacles,
    proof: &mut Proof,
) {
    let is_open = |it: &&mut PropertyProof| !matches!(it.outcome, Outcome::Proved);
    let open: Vec<&mut PropertyProof> = proof.properties.iter_mut().filter(is_open).collect();
    let names: Vec<&str> = open.iter().map(|it| it.name.as_str()).collect();
    let is_known = proof.found.is_empty() && names.iter().all(|name| blamed.contains_key(*name));
    if !names.is_empty() && !is_known && !subject.work.is_stopped() {
        let later = obstacles_with(subject, search, &proof.found, &names);
        // If the work has run out, the causes may be missing.
        if later.values().any(|it| matches!(it, Obstacle::Step(_))) || !subject.work.is_stopped() {
            blamed.retain(|_, _| proof.found.is_empty());
            for (name, obstacle) in later {
                blamed.entry(name).or_insert(obstacle);
            }
        }
    }

    for obstacle in blamed.values_mut() {
        if let Obstacle::RestsOn(causes) = obstacle {
            causes.retain(|cause| names.contains(&cause.as_str()));
        }
    }
    blamed.retain(|_, obstacle| !matches!(obstacle, Obstacle::RestsOn(causes) if causes.is_empty()));
    for property in open {
        property.outcome = Outcome::Open(blamed.remove(&property.name).map(Box::new));
    }
}

fn obstacles_with(
    subject: Subject<'_>,
    search: Option<SearchOptions<'_>>,
    found: &[String],
    open: &[&str],
) -> Obstacles {
    // The world before a step has the invariants that were found, too.
    let extended = search.filter(|_| !found.is_empty());
    let extended = extended.and_then(|search| Some(((search.extend)(found)?, search.network)));
    let with_found = extended.as_ref().and_then(|(program, network)| {
        Some(Subject {
            program,
            system: subject.system_in(program)?,
            network: &program.networks[*network],
            ..subject
        })
    });
    obstacles(with_found.unwrap_or(subject), None, open)
}

/// One for each invariant that is `open`, unless the work is used up. Some are of others that these rest on.
pub(crate) fn obstacles(
    subject: Subject<'_>,
    transformer: Option<&Runnable<'_>>,
    open: &[&str],
) -> Obstacles {
    let search = |mut search: Search<'_>| {
        search.add_causes(&Sought { sizes: Sought::ALL, is_for_each: false });
        search.add_consequences(Sought::ALL);
        search.with_undecided()
    };
    open.first().and_then(|_| with_search(subject, transformer, open, search)).unwrap_or_default()
}

/// A step of a transformer that its subject cannot follow, from a world with all invariants.
pub(crate) fn obstacle_to_refinement(
    subject: Subject<'_>,
    transformer: &Runnable<'_>,
    sizes: Range<usize>,
) -> Option<Obstacle> {
    let mut found = with_search(subject, Some(transformer), &[], |search| {
        let all = Vec::from_iter(0..search.declared.len());
        let claim = search.claim(&all);
        let sought = Sought { sizes, is_for_each: false };
        search.failures.counterexamples(all.len(), &all, &sought, &mut |it| refinement::misfit_in(&claim, it))
    })?;
    Some(Obstacle::Step(Box::new(found.pop()?.1)))
}

/// Runs a search with its share of the work. `None` if the system cannot be translated within that.
fn with_search<T>(
    subject: Subject<'_>,
    transformer: Option<&Runnable<'_>>,
    open: &[&str],
    run: impl FnOnce(Search<'_>) -> T,
) -> Option<T> {
    let declared = &invariants(&subject.system.members);
    let codes: Vec<_> = declared.iter().map(|it| it.code).collect();
    let open = &Vec::from_iter((0..declared.len()).filter(|at| open.contains(&declared[*at].name.as_str())));
    let search = |failures: &Failures<'_>| {
        run(Search { subject, transformer, declared, open, failures, found: BTreeMap::new() })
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
    /// The positions of the invariants that are to be explained.
    open: &'s [usize],
    failures: &'s Failures<'s>,
    /// By the positions of the invariants.
    found: BTreeMap<usize, Obstacle>,
}

impl Search<'_> {
    /// Tests each open invariant against each step, from worlds with all others. Returns whether any fails.
    fn add_causes(&mut self, sought: &Sought) -> bool {
        let found =
            Vec::from_iter(self.open.iter().filter_map(|at| Some((*at, self.obstacle(*at, sought)?))));
        self.found.extend(found);
        !self.found.is_empty()
    }

    /// Finds the invariants that fail without those which have failed. Those that are not open come last.
    fn add_consequences(&mut self, sizes: Range<usize>) {
        let sought = Sought { sizes, is_for_each: false };
        let others = Vec::from_iter((0..self.declared.len()).filter(|at| !self.open.contains(at)));
        // Without a cause, the open ones would only be tested as before.
        let mut has_tried_others = self.found.is_empty();
        let mut goals = if has_tried_others { &others } else { self.open };

        while !self.open.iter().all(|at| self.found.contains_key(at)) {
            let count = self.found.len();
            for goal in goals {
                if !self.found.contains_key(goal) {
                    self.found.extend(self.obstacle(*goal, &sought).map(|it| (*goal, it)));
                }
            }
            if self.found.len() > count {
                goals = self.open;
                has_tried_others = false;
            } else if std::mem::replace(&mut has_tried_others, true) {
                break;
            } else {
                goals = &others;
            }
        }
    }

    /// A step that violates an invariant, or the open ones with such steps that it is found to rest on.
    fn obstacle(&self, goal: usize, sought: &Sought) -> Option<Obstacle> {
        let assumed = self.assumed(goal);
        let mut claim = self.claim(&assumed);
        let found = self.failures.counterexamples(goal, &assumed, sought, &mut |example| {
            // The steps after the first are only named.
            claim.refuted_by(goal, example).inspect(|_| claim.is_shown = false)
        });
        let (titles, violations): (Vec<String>, Vec<_>) = found.into_iter().unzip();
        let mut violation = violations.into_iter().next()?;
        let failure = violation.failure.as_mut()?;

        let mut causes = BTreeSet::new();
        for (at, obstacle) in self.found.iter().filter(|(at, _)| self.open.contains(at)) {
            let name = self.declared[*at].name;
            match obstacle {
                _ if !failure.excluded_by.contains(name) || !self.may_rest_on(goal, *at) => {}
                Obstacle::RestsOn(further) => causes.extend(further),
                _ => _ = causes.insert(name),
            }
        }
        if !causes.is_empty() {
            return Some(Obstacle::RestsOn(causes.into_iter().cloned().collect()));
        }

        // Otherwise it rests on an invariant that is not open, and these steps are not to blame.
        let is_cause = !self
            .found
            .keys()
            .any(|at| self.may_rest_on(goal, *at) && failure.excluded_by.contains(self.declared[*at].name));
        for title in titles.into_iter().filter(|_| is_cause) {
            if !failure.steps.contains(&title) {
                failure.steps.push(title);
            }
        }
        Some(Obstacle::Step(Box::new(violation)))
    }

    fn obstacles(&self) -> Obstacles {
        self.found.iter().map(|(at, obstacle)| (self.declared[*at].name.clone(), obstacle.clone())).collect()
    }

    /// The obstacles, with one for each open invariant that no step violates if a condition is undecided.
    fn with_undecided(&self) -> Obstacles {
        let mut obstacles = self.obstacles();
        let left = Vec::from_iter(self.open.iter().filter(|at| !self.found.contains_key(at)));
        let undecided = Vec::from_iter(left.iter().map(|goal| {
            let step = self.failures.undecided(**goal, &self.assumed(**goal))?.to_owned();
            Some(Obstacle::Undecided { invariant: self.declared[**goal].name.clone(), step })
        }));

        // Those that no step breaks rest on another one.
        let other = undecided.iter().flatten().next().cloned();
        for (goal, own) in left.into_iter().zip(undecided) {
            obstacles.extend(own.or_else(|| other.clone()).map(|it| (self.declared[*goal].name.clone(), it)));
        }
        obstacles
    }

    fn claim<'c>(&'c self, assumed: &'c [usize]) -> Claim<'c> {
        let subject = self.transformer.map_or(self.subject, |it| self.subject.running(it));
        Claim { subject, transformer: self.transformer, declared: self.declared, assumed, is_shown: true }
    }

    /// The world before a step has all invariants that have not failed, as far as they may help.
    fn assumed(&self, goal: usize) -> Vec<usize> {
        (0..self.declared.len())
            .filter(|at| !self.found.contains_key(at) && self.may_rest_on(goal, *at))
            .collect()
    }

    /// An `inductive` invariant may rest only on others that are.
    fn may_rest_on(&self, goal: usize, other: usize) -> bool {
        self.declared[other].inductive || !self.declared[goal].inductive
    }
}
