//! Finds the invariants that a proof needs.
//!
//! 1. Facts about nodes and packets are evaluated in worlds that small instances reach.
//! 2. If a step from some world breaks a property, the world has to be excluded: by a combination of a few facts that it has,
//!    and that no world seen so far has. This is a new invariant, which has to be proved in the same way.
//! 3. If nothing that can be said excludes the world, it counts as reached, and so does the world after the step. Invariants
//!    that do not hold there are given up.
//!
//! No world that counts as reached violates an invariant which can be said with these facts and which every step preserves.
//! So whether a property is proved for small instances does not depend on the order of steps, or on which invariants are tried
//! first.

mod observation;
mod order;
mod probe;
mod seen;
mod step;

use crate::evaluator::world::World;
use crate::evaluator::{Result, Size};
use crate::instance::Instance;
use crate::options::Extend;
use crate::outcome::SearchEnd;
use crate::structure::is_ring;
use crate::subject::Subject;
use crate::vocabulary::{FREE_MAX, Vocabulary, templates};
use observation::Observation;
pub(crate) use observation::observations;
use probe::{Probe, probes};
use rustc_hash::FxHashMap;
use seen::{LITERALS_MAX, Literals, Seen};
use std::collections::BTreeSet;
use std::ops::Range;
use step::{Broken, StepSearch, Target};
use verdi_hir::hir::{self, Code};

/// The most nodes of each kind in instances whose worlds are looked at.
pub(crate) const NODES_MAX: u32 = 4;
/// The same if there have to be nodes outside two majorities.
const NODES_WITH_OUTSIDERS: u32 = 5;
/// How complicated a clause may be: the facts that it joins, the packets that it speaks of, and further nodes.
const LEVEL_MAX: usize = 5;
/// The most invariants of small instances that are given up in turn, because others do not have them.
const REFUTED_MAX: usize = 6;
/// How many clauses that exclude a world are looked at, to find one that every step preserves.
const TRIES: usize = 150;

/// An invariant that was found.
#[derive(Clone, Debug)]
pub(crate) struct Found {
    /// In Verdi.
    pub(crate) text: String,
    /// The texts of those that its proof needs in small instances, if that is known.
    pub(crate) needs: Option<BTreeSet<String>>,
}

/// What a search is about.
pub(crate) struct Properties<'c> {
    /// What is to be proved.
    pub(crate) goals: Vec<&'c Code>,
    /// What is proved already.
    pub(crate) known: Vec<&'c Code>,
    pub(crate) scope: &'c Scope,
}

/// What earlier searches have shown.
#[derive(Default)]
pub(crate) struct Scope {
    /// Invariants that small instances have, and others do not.
    refuted: BTreeSet<String>,
    /// Whether there have to be nodes outside two majorities.
    with_outsiders: bool,
}

impl Scope {
    /// Takes note that what was found does not support the properties, perhaps because of an invariant that only small instances have. Returns
    /// whether another search may find something else.
    pub(crate) fn learn(&mut self, refuted: Option<String>, has_quorums: bool) -> bool {
        let is_larger = has_quorums && !std::mem::replace(&mut self.with_outsiders, true);
        let is_new =
            refuted.is_some_and(|text| self.refuted.len() < REFUTED_MAX && self.refuted.insert(text));
        is_new || is_larger
    }
}

/// Finds invariants with which the given ones are inductive. `None` if there are none that it can say, or if it reached a limit.
pub(crate) fn find(
    subject: Subject<'_>,
    check: &hir::Check,
    network: hir::NetworkId,
    properties: &Properties<'_>,
    extend: Extend<'_>,
) -> Result<(SearchEnd, Option<Vec<Found>>)> {
    let members = &subject.system.members;
    let templates = templates(subject.program, subject.system, subject.network);
    let sources: Vec<String> = templates.iter().map(|template| template.probe(members)).collect();
    let extended = extend(&sources);
    let Some(probes) = extended.and_then(|extended| probes(&extended, subject, templates)) else {
        return Ok((SearchEnd::Failed, None));
    };
    let most = if properties.scope.with_outsiders { NODES_WITH_OUTSIDERS } else { NODES_MAX };
    let observations = observations(subject, check, network, most)?;
    // What has to hold for any number of nodes is looked for with few nodes of each kind: one, because what is said of two says nothing
    // there, then two and three. On a ring, all of three are neighbours, and a single node is its own.
    let follows = Vocabulary::new(subject.program, subject.system, subject.network).names_ordered();
    let on_ring = members.kinds.keys().any(|kind| is_ring(subject.program, subject.system, kind));
    let even =
        |count| members.kinds.values().map(|kind| if kind.count.is_some() { count } else { 1 }).collect();
    let mut sizes: Vec<Vec<u32>> = if on_ring { [1, 3, 4] } else { [1, 2, 3] }.map(even).into();
    sizes.extend(properties.scope.with_outsiders.then(|| even(NODES_WITH_OUTSIDERS)));
    sizes.extend(Instance::uneven(subject.program, check, network).map(|instance| instance.counts));
    let (steps, small) = steps(subject, sizes, properties, follows)?;
    let mut search = InvariantSearch {
        seen: vec![None; probes.len()],
        probes,
        observations,
        reached: Vec::new(),
        goals: properties.goals.len(),
        refuted: &properties.scope.refuted,
        steps,
        small,
        on_ring,
        follows,
        clauses: Vec::new(),
        positions: FxHashMap::default(),
        alive: Vec::new(),
        proofs: FxHashMap::default(),
    };
    Ok(match search.run()? {
        None => (SearchEnd::Limit, None),
        Some(false) => (SearchEnd::Complete, None),
        Some(true) => {
            let text = |clause: usize| {
                let (probe, literals) = &search.clauses[clause];
                search.probes[*probe].template.clause(members, literals)
            };
            let found = |clause: usize| {
                let needs = search.uses(Target::Clause(clause)).map(text).collect();
                Found { text: text(clause), needs: Some(needs) }
            };
            let mut all: Vec<Found> = search.needed().into_iter().map(found).collect();
            if search.follows {
                let inherited = search.inherited(subject, extend)?;
                all.extend(inherited.into_iter().map(|text| Found { text, needs: None }));
            }
            (SearchEnd::Complete, Some(all))
        }
    })
}

/// The steps of instances with some numbers of nodes, and how many of them are not those of the last one. If the properties have to
/// follow from clauses, each instance also has a standstill.
fn steps<'a>(
    subject: Subject<'a>,
    sizes: Vec<Vec<u32>>,
    properties: &Properties<'_>,
    follows: bool,
) -> Result<(Vec<StepSearch<'a>>, usize)> {
    let (mut steps, mut small) = (Vec::new(), 0);
    for counts in sizes {
        let size = Size::Exactly(counts, Vec::new());
        small = steps.len();
        while let Some(step) = StepSearch::new(subject, &size, steps.len() - small, properties)? {
            steps.push(step);
        }
        if follows {
            steps.push(StepSearch::standstill(subject, &size, properties)?);
        }
    }
    Ok((steps, small))
}

/// A clause that may be an invariant, with the position of its template.
struct Candidate {
    clause: (usize, Literals),
    /// See [`Template::cost`](crate::vocabulary::Template::cost).
    cost: usize,
    /// See [`Seen::surprise`].
    surprise: f64,
}

struct InvariantSearch<'a> {
    probes: Vec<Probe>,
    /// What was seen for each template that was needed so far.
    seen: Vec<Option<Seen>>,
    observations: Vec<Observation<'a>>,
    /// The worlds that count as reached, each with the step that led there.
    reached: Vec<(usize, World)>,
    /// The number of properties.
    goals: usize,
    /// See [`Properties`].
    refuted: &'a BTreeSet<String>,
    steps: Vec<StepSearch<'a>>,
    /// How many of them are those of the smaller instance.
    small: usize,
    /// Whether nodes form a ring. Then most of a world does not matter for a violation, so the part that does is found out first. In
    /// other systems this costs more than it gains.
    on_ring: bool,
    /// Whether the properties have to follow from clauses that hold in the same world. So it is where nodes have an order: see [`order`].
    follows: bool,
    /// All clauses that were tried, each with the position of its template.
    clauses: Vec<(usize, Literals)>,
    positions: FxHashMap<(usize, Literals), usize>,
    /// Whether each holds in all worlds seen so far, and excludes one that had to be.
    alive: Vec<bool>,
    /// The clauses because of which a step does not break something.
    proofs: FxHashMap<(usize, Target), Vec<usize>>,
}

impl InvariantSearch<'_> {
    /// Whether the properties can be proved. `None` if a limit was reached.
    fn run(&mut self) -> Result<Option<bool>> {
        while let Some((step, target)) = self.next() {
            let assumed: Vec<usize> = (0..self.alive.len()).filter(|clause| self.alive[*clause]).collect();
            for clause in &assumed {
                let (probe, literals) = &self.clauses[*clause];
                self.steps[step].add(*clause, &self.probes[*probe], literals)?;
            }
            let found = match self.steps[step].breaks(target, &assumed) {
                Broken::Unknown => return Ok(None),
                Broken::Never(used) => {
                    self.proofs.insert((step, target), used);
                    continue;
                }
                Broken::By(found) => *found,
            };
            if self.steps[step].induction.evaluator.circuit.is_exhausted() {
                return Ok(None);
            }
            let mut clause = None;
            if self.on_ring {
                let cause = self.steps[step].cause(&found);
                clause = self.clause_against(step, &cause, &assumed)?;
            }
            if clause.is_none() {
                clause = self.clause_against(step, &found.before, &assumed)?;
            }
            if let Some(clause) = clause {
                if std::mem::replace(&mut self.alive[clause], true) {
                    // The facts of the world are not certain.
                    return Ok(None);
                }
            } else if matches!(target, Target::Goal(_)) {
                return Ok(Some(false));
            } else {
                self.reach(step, found.after)?;
            }
        }
        Ok(Some(true))
    }

    /// The next step that may break something: the newest clause first, because what it helps to prove depends on it. If the properties
    /// have to follow from clauses, only a standstill can break them.
    fn next(&self) -> Option<(usize, Target)> {
        let clauses = (0..self.alive.len()).rev().filter(|clause| self.alive[*clause]).map(Target::Clause);
        let targets: Vec<Target> = clauses.chain((0..self.goals).map(Target::Goal)).collect();
        let is_open = |it: &(usize, Target)| {
            !self.proofs.get(it).is_some_and(|used| used.iter().all(|clause| self.alive[*clause]))
        };
        let fits = |it: &(usize, Target)| {
            !self.follows || matches!(it.1, Target::Goal(_)) == self.steps[it.0].is_standstill
        };
        let mut all = targets.iter().flat_map(|target| (0..self.steps.len()).map(|step| (step, *target)));
        all.find(|it| fits(it) && is_open(it))
    }

    /// A clause that excludes a world, and holds in all that were seen: if possible one that every step preserves together with
    /// those that are `assumed`, or at least every step of the smaller instances.
    fn clause_against(&mut self, step: usize, world: &World, assumed: &[usize]) -> Result<Option<usize>> {
        let (mut simplest, mut preserved_by_most) = (None, None);
        for Candidate { clause, .. } in self.candidates_against(step, world)? {
            let position = *self.positions.entry(clause.clone()).or_insert(self.clauses.len());
            if position == self.clauses.len() {
                self.clauses.push(clause);
                self.alive.push(false);
            }
            simplest = simplest.or(Some(position));
            if self.is_preserved(position, assumed, 0..self.small)? {
                if self.is_preserved(position, assumed, self.small..self.steps.len())? {
                    return Ok(Some(position));
                }
                preserved_by_most = preserved_by_most.or(Some(position));
            }
        }
        Ok(preserved_by_most.or(simplest))
    }

    /// The simplest clauses that exclude a world, and hold in all that were seen: the most surprising ones first.
    fn candidates_against(&mut self, step: usize, world: &World) -> Result<Vec<Candidate>> {
        let mut found: Vec<Candidate> = Vec::new();
        let mut least = usize::MAX;
        let mut order: Vec<usize> = (0..self.probes.len()).collect();
        order.sort_by_key(|probe| self.probes[*probe].template.level());
        for probe in order {
            let level = self.probes[probe].template.level();
            if level >= least {
                break;
            }
            self.observe(probe)?;
            let Some(seen) = &self.seen[probe] else { continue };
            let template = &self.probes[probe].template;
            for row in self.steps[step].rows(world, &self.probes[probe])? {
                let most = if template.free == FREE_MAX { LITERALS_MAX } else { LITERALS_MAX - 1 };
                let clauses = seen.clauses_against(row, (LEVEL_MAX - level).min(least - level).min(most));
                for literals in clauses.into_iter().filter(|literals| template.is_whole(literals)) {
                    let members = &self.steps[step].induction.evaluator.system.members;
                    if !self.refuted.is_empty() && self.refuted.contains(&template.clause(members, &literals))
                    {
                        continue;
                    }
                    let (cost, surprise) = (template.cost(&literals), seen.surprise(&literals));
                    least = least.min(cost);
                    found.push(Candidate { cost, surprise, clause: (probe, literals) });
                }
            }
        }
        found.retain(|candidate| candidate.cost == least);
        found.sort_by(|one, other| other.surprise.total_cmp(&one.surprise));
        found.truncate(TRIES);
        Ok(found)
    }

    /// Whether each of some steps preserves a clause, together with others.
    fn is_preserved(&mut self, clause: usize, assumed: &[usize], steps: Range<usize>) -> Result<bool> {
        let together: Vec<usize> = assumed.iter().copied().chain([clause]).collect();
        for step in &mut self.steps[steps] {
            for position in &together {
                let (probe, literals) = &self.clauses[*position];
                step.add(*position, &self.probes[*probe], literals)?;
            }
            if !matches!(step.breaks(Target::Clause(clause), &together), Broken::Never(_)) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Notes what was seen for a template.
    fn observe(&mut self, position: usize) -> Result<()> {
        if self.seen[position].is_some() {
            return Ok(());
        }
        let probe = &self.probes[position];
        let mut seen = Seen::default();
        for observation in &mut self.observations {
            observation.add_rows(probe, &mut seen)?;
        }
        for (step, world) in &self.reached {
            self.steps[*step].rows(world, probe)?.into_iter().for_each(|row| seen.add(row.holds));
        }
        self.seen[position] = Some(seen);
        Ok(())
    }

    /// Takes a world for reached.
    fn reach(&mut self, step: usize, world: World) -> Result<()> {
        for (probe, seen) in self.probes.iter().zip(&mut self.seen) {
            let Some(seen) = seen else { continue };
            self.steps[step].rows(&world, probe)?.into_iter().for_each(|row| seen.add(row.holds));
        }
        self.reached.push((step, world));
        for (alive, (probe, clause)) in self.alive.iter_mut().zip(&self.clauses) {
            *alive = *alive && self.seen[*probe].as_ref().is_some_and(|seen| seen.allows(clause));
        }
        Ok(())
    }

    /// The clauses because of which no step breaks something.
    fn uses(&self, target: Target) -> impl Iterator<Item = usize> {
        let proofs = (0..self.steps.len()).filter_map(move |step| self.proofs.get(&(step, target)));
        proofs.flatten().copied()
    }

    /// The clauses that the properties need, and those that these need.
    fn needed(&self) -> BTreeSet<usize> {
        let mut needed = BTreeSet::new();
        let mut open: Vec<Target> = (0..self.goals).map(Target::Goal).collect();
        while let Some(target) = open.pop() {
            let used = self.uses(target).filter(|clause| needed.insert(*clause));
            open.extend(used.map(Target::Clause));
        }
        needed
    }
}
