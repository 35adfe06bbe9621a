//! Which clauses the wanted invariants need.

use crate::atoms::signs;
use crate::exclusion::{Examples, Exclusion, Found, Grammar};
use crate::runs::{Instance, Runs};
use crate::shape::Shapes;
use crate::term::Clause;
use crate::text::text;
use crate::threads::{single_threads, waits_without_quorums};
use crate::vocabulary::Vocabulary;
use crate::world::World;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_hir::hir::Code;
use verdi_logic::finite::{Checked, Counterexample, Finite, Goal, Scope, within};
use verdi_logic::{Problem, Uses};

/// How far the search goes. If it fails, it begins again with the next stage, and keeps what it has found.
#[derive(Clone, Copy)]
struct Stage {
    /// The most nodes of a kind in counterexamples.
    nodes: i64,
    /// The runs of each instance that are added.
    runs: usize,
    grammar: Grammar,
    /// Its part of the work of a proof.
    share: f64,
}

const SHORT: Grammar = Grammar { cost_max: 11, irrelevant_cost: 1, has_totals: true };
const LONG: Grammar = Grammar { cost_max: 21, ..SHORT };

/// Larger worlds have more that does not matter.
const FOCUSED: Grammar = Grammar { irrelevant_cost: 20, ..LONG };

const STAGES: [Stage; 7] = [
    Stage { nodes: 3, runs: 40, grammar: Grammar { has_totals: false, ..SHORT }, share: 0.05 },
    Stage { nodes: 3, runs: 60, grammar: SHORT, share: 0.1 },
    Stage { nodes: 3, runs: 500, grammar: LONG, share: 1.0 },
    Stage { nodes: 3, runs: 500, grammar: LONG, share: 1.0 },
    Stage { nodes: 4, runs: 100, grammar: FOCUSED, share: 1.0 },
    Stage { nodes: 5, runs: 200, grammar: FOCUSED, share: 1.0 },
    Stage { nodes: 5, runs: 200, grammar: FOCUSED, share: 1.0 },
];

/// When a stage uses up its work, the next one begins without the clauses that cost more. They are the likeliest to be false.
const KEPT_COST_MAX: u32 = 8;

/// The most worlds that are added for each run of a stage.
const WORLDS_PER_RUN: usize = 60;

/// The most packets in counterexamples.
const PACKETS: i64 = 3;

/// The most nodes of a kind, and the most packets, in the narrow scope. A clause about two threads is
/// unfolded for each pair of a node, a thread and a packet, so the usual scope takes over ten times the work.
const NARROW: i64 = 2;

/// A stage has so many times its share in the narrow scope. Each place of a wait adds steps and clauses.
const NARROW_SHARES: f64 = 2.0;

/// The strings and callers in counterexamples that the code does not name.
const UNNAMED: i64 = 2;

/// The most constants of the code that counterexamples have besides small numbers.
const CONSTANTS_MAX: usize = 3;

/// The work of reading some invariants.
const WORK_OF_READING: u64 = 10_000;

/// Reads invariants from their texts. `None` if one has an error.
type Read<'r> = &'r dyn Fn(&[String]) -> Option<Vec<Code>>;

/// What invariants are looked for.
#[derive(Clone, Copy)]
pub struct Task<'t> {
    /// The system. The search ends when its work is used up.
    pub problem: Problem<'t>,
    /// The goals that it declares, each with its name and whether it is wanted. The others may help.
    pub declared: &'t [(&'t SmolStr, Goal, bool)],
    /// Small instances of it, with different numbers of nodes.
    pub instances: &'t [Instance],
    /// Whether the search ends as soon as a run violates one of those that are wanted.
    pub needs_all: bool,
    /// Reads more invariants of it. `None` if one has an error.
    pub read: Read<'t>,
}

/// Invariants that are inductive in a small scope, together with some declared ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The positions of these, of which at least one is wanted.
    pub declared: Vec<usize>,
    /// The new ones, in Verdi.
    pub found: Vec<String>,
    /// For each declared invariant and then for the first new ones: which of these it needs in the scope.
    pub uses: Vec<Uses>,
    /// Whether more nodes have changed nothing, or are not expected to. Then a proof is worth more work.
    pub is_likely: bool,
}

/// Makes proposals until `accept` returns `true`, or the work is used up. It gives up an invariant that a run violates. The result is the same
/// on every machine.
pub fn propose(task: Task<'_>, accept: &mut dyn FnMut(&Proposal) -> bool) -> Ended {
    let shapes = Shapes::of(task.problem);
    let declared = task.declared.iter().map(|it| Candidate::new(it.1.clone(), None, 0));
    let (mut runs, mut candidates) = (Runs::new(task.instances, &shapes), Vec::from_iter(declared));
    let (mut best, mut nodes, mut failed) = (Best::default(), STAGES[0].nodes, None);
    let (mut is_complete, wanted) = (false, || task.declared.iter().filter(|it| it.2));
    let is_refuted = |runs: &Runs<'_>| task.needs_all && wanted().any(|it| runs.violated.contains(it.0));
    let mut is_narrow = waits_without_quorums(task.problem.system);

    for stage in STAGES {
        let is_repeated = failed == Some((stage.nodes, stage.grammar));
        if stage.nodes != nodes || is_repeated || task.problem.work.is_stopped() {
            continue;
        }
        task.problem
            .work
            .afresh()
            .with_share(1.0, |work| runs.extend(stage.runs, WORLDS_PER_RUN * stage.runs, is_refuted, work));
        if is_refuted(&runs) {
            return Ended::Exhausted;
        }

        let mut search = |is_narrow: bool| {
            let share = if is_narrow { (NARROW_SHARES * stage.share).min(1.0) } else { stage.share };
            task.problem.work.afresh().with_share(share, |work| {
                let task = Task { problem: Problem { work, ..task.problem }, ..task };
                Search { task, shapes: &shapes, runs: &runs, candidates: &mut candidates, is_narrow }
                    .run(stage, &mut best, accept)
            })
        };
        let mut end = search(is_narrow);
        if is_narrow && matches!(end, End::Rejected) {
            is_narrow = false;
            end = search(is_narrow);
        }

        is_complete = matches!(end, End::Failed);
        match end {
            End::Accepted if best.proved == wanted().count() => return Ended::Proved,
            End::Accepted => return Ended::Exhausted,
            End::Rejected => nodes += 1,
            End::Failed => failed = Some((stage.nodes, stage.grammar)),
            End::Unfinished => candidates.retain(|it| it.cost <= KEPT_COST_MAX),
        }
    }
    if let Some(last) = best.rejected {
        let is_for_all = last.declared.iter().filter(|at| task.declared[**at].2).count() == wanted().count();
        if accept(&Proposal { is_likely: true, ..last }) && is_for_all {
            return Ended::Proved;
        }
    }
    if is_complete { Ended::Exhausted } else { Ended::AtLimit }
}

/// How a search has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// A proposal for all wanted invariants was accepted.
    Proved,
    /// It has tried all that it can say.
    Exhausted,
    /// Its work is used up.
    AtLimit,
}

/// What the stages have achieved so far.
#[derive(Default)]
struct Best {
    /// The most invariants that a proposal has proved.
    proved: usize,
    /// A better proposal that has had only a quick attempt at a proof.
    rejected: Option<Proposal>,
}

enum End {
    /// Nothing is left to prove.
    Accepted,
    /// Something is inductive in the scope, but has no proof.
    Rejected,
    /// There is an invariant that the clauses of the stage do not support.
    Failed,
    /// The work is used up.
    Unfinished,
}

/// A declared invariant, or a clause with its text.
struct Candidate {
    goal: Goal,
    clause: Option<(Clause, String)>,
    cost: u32,
    is_given_up: bool,
    /// Then no clause can help it, in any stage.
    fails_at_start: bool,
    /// For each step that it was checked for, the candidates that it needs there.
    supports: Vec<Option<Vec<usize>>>,
}

impl Candidate {
    fn new(goal: Goal, clause: Option<(Clause, String)>, cost: u32) -> Self {
        Self { goal, clause, cost, is_given_up: false, fails_at_start: false, supports: Vec::new() }
    }

    /// The text of its clause. `None` for a declared invariant.
    fn text(&self) -> Option<String> {
        self.clause.as_ref().map(|(_, text)| text.clone())
    }
}

struct Search<'s> {
    task: Task<'s>,
    shapes: &'s Shapes,
    runs: &'s Runs<'s>,
    /// The declared invariants come first.
    candidates: &'s mut Vec<Candidate>,
    /// Whether counterexamples have the size [`NARROW`], instead of that of the stage.
    is_narrow: bool,
}

impl Search<'_> {
    fn run(&mut self, stage: Stage, best: &mut Best, accept: &mut dyn FnMut(&Proposal) -> bool) -> End {
        let (Task { problem, declared, .. }, Shapes { numbers, texts, .. }) = (self.task, self.shapes);
        for (at, candidate) in self.candidates.iter_mut().enumerate() {
            candidate.is_given_up = match &candidate.clause {
                Some((clause, _)) => {
                    !clause.holds_in_all(self.runs.worlds.iter().map(|it| &it.0), problem.work)
                }
                None => candidate.fails_at_start || self.runs.violated.contains(declared[at].0),
            };
        }
        self.candidates.retain(|it| !it.is_given_up || it.clause.is_none());
        if self.goals().count() <= best.proved {
            return End::Accepted;
        }
        // More nodes leave less time for numbers.
        let small = -1..=if stage.nodes == STAGES[0].nodes { 4 } else { 3 };
        let constants = numbers.iter().copied().filter(|it| !small.contains(it)).take(CONSTANTS_MAX);
        let numbers = BTreeSet::from_iter(constants.chain(small.clone())).into_iter().collect();
        let scope = Scope {
            nodes: if self.is_narrow { NARROW } else { stage.nodes },
            packets: if self.is_narrow { NARROW } else { PACKETS },
            numbers,
            texts: texts.clone(),
            unnamed: UNNAMED,
            is_elastic: false,
        };
        within(problem, &scope, |finite| self.in_scope(finite, stage, best, accept)).unwrap_or(match problem
            .work
            .is_exhausted()
        {
            true => End::Unfinished,
            // The system may need more nodes.
            false => End::Rejected,
        })
    }

    /// The wanted invariants that are not given up.
    fn goals(&self) -> impl Iterator<Item = usize> {
        (0..self.task.declared.len())
            .filter(|at| self.task.declared[*at].2 && !self.candidates[*at].is_given_up)
    }

    fn in_scope(
        &mut self,
        finite: &mut Finite<'_>,
        stage: Stage,
        best: &mut Best,
        accept: &mut dyn FnMut(&Proposal) -> bool,
    ) -> End {
        let Task { problem, instances, .. } = self.task;
        for candidate in self.candidates.iter_mut() {
            finite.add(candidate.goal.clone());
            candidate.supports = vec![None; finite.steps()];
        }
        let known_params =
            (0..self.shapes.params.len()).filter(|at| instances.iter().all(|it| it.params[*at].is_some()));
        let vocabulary = Vocabulary::new(problem, self.shapes, finite, known_params.collect());
        let mut goals = Vec::from_iter(self.goals());
        let known = self.candidates.len();
        self.add_single_threads(finite);
        let exclusion = &mut Exclusion::new(&vocabulary, stage.grammar);
        self.strengthen(finite, exclusion);
        let reached = self.goals().count();
        if problem.work.is_exhausted() {
            return End::Unfinished;
        }
        if reached > best.proved {
            // A majority of four nodes shows little more than one of three.
            let is_likely = self.candidates.len() == known && stage.nodes % 2 == 1
                || waits_without_quorums(problem.system)
                || vocabulary.groups().next().is_none()
                || stage.nodes == STAGES[STAGES.len() - 1].nodes;
            let proposal = Proposal { is_likely, ..self.proposal(finite) };
            let is_accepted = accept(&proposal)
                || is_likely
                    && !self.is_narrow
                    && self
                        .with_helpers(&proposal, finite, exclusion, &vocabulary)
                        .is_some_and(|it| accept(&it));
            if !is_accepted {
                best.rejected = (!is_likely).then_some(proposal);
                return End::Rejected;
            }
            *best = Best { proved: reached, rejected: None };
        }

        goals.retain(|at| !self.candidates[*at].fails_at_start);
        if reached == goals.len() { End::Accepted } else { End::Failed }
    }

    fn add_single_threads(&mut self, finite: &mut Finite<'_>) {
        let problem = self.task.problem;
        let clauses = single_threads(self.shapes, problem.system);
        let clauses =
            clauses.filter(|it| it.holds_in_all(self.runs.worlds.iter().map(|it| &it.0), problem.work));
        let found =
            clauses.map(|clause| (text(&clause, problem), clause)).map(|(text, clause)| (clause, text, 0));
        let new = found
            .filter(|it| self.candidates.iter().all(|known| known.text().as_ref() != Some(&it.1)))
            .collect();
        self.add(finite, new);
    }

    /// A proposal with the [helpers](Self::helpers) that it lacks, among them clauses about the order of nodes. `None` if it has all.
    fn with_helpers(
        &mut self,
        proposal: &Proposal,
        finite: &mut Finite<'_>,
        exclusion: &Exclusion<'_>,
        vocabulary: &Vocabulary<'_>,
    ) -> Option<Proposal> {
        let problem = self.task.problem;
        let ordered = exclusion.ordered(Examples { reached: &self.runs.worlds, conceded: &[] });
        let ordered = ordered.into_iter().map(|clause| {
            let text = text(&clause, problem);
            (clause, text, 0)
        });
        self.add(finite, ordered.collect());
        let more = self.helpers(finite, vocabulary).into_iter().filter(|it| !proposal.found.contains(it));
        let found = [proposal.found.clone(), more.collect()].concat();
        (found.len() > proposal.found.len()).then(|| Proposal { found, uses: Vec::new(), ..proposal.clone() })
    }

    /// Simple clauses that the scope does not need: those that are inductive in it, and the signs of ints. With any number of nodes, a goal may
    /// be too hard without them. And the scope may have too few numbers to show that a sign matters.
    fn helpers(&self, finite: &mut Finite<'_>, vocabulary: &Vocabulary<'_>) -> Vec<String> {
        let (needed, candidates) = (self.needed(), &self.candidates);
        let is_spare = |at: &usize| {
            !needed.contains(at) && !candidates[*at].is_given_up && candidates[*at].cost <= KEPT_COST_MAX
        };
        let mut spare = Vec::from_iter((self.task.declared.len()..candidates.len()).filter(is_spare));
        let mut assumed = Vec::new();
        while assumed.len() != needed.len() + spare.len() {
            assumed = [&needed[..], &spare].concat();
            spare.retain(|at| {
                (0..finite.steps()).all(|step| matches!(finite.check(step, *at, &assumed), Checked::Holds(_)))
            });
        }
        let spare = spare.iter().filter_map(|at| candidates[*at].text());
        let signs = signs(vocabulary, &self.runs.worlds).into_iter().map(|it| text(&it, self.task.problem));
        BTreeSet::from_iter(spare.chain(signs)).into_iter().collect()
    }

    /// The goals, and the candidates that they need.
    fn needed(&self) -> Vec<usize> {
        let mut needed: Vec<usize> = self.goals().collect();
        let mut at = 0;
        while let Some(next) = needed.get(at) {
            for support in self.candidates[*next].supports.iter().flatten().flatten() {
                if !needed.contains(support) {
                    needed.push(*support);
                }
            }
            at += 1;
        }
        needed
    }

    /// Goes on until what is needed is inductive.
    fn strengthen(&mut self, finite: &mut Finite<'_>, exclusion: &mut Exclusion<'_>) {
        let mut conceded = Vec::new();
        while !self.task.problem.work.is_exhausted() {
            let given_up: Vec<bool> = self.candidates.iter().map(|it| it.is_given_up).collect();
            for support in self.candidates.iter_mut().flat_map(|it| &mut it.supports) {
                support.take_if(|it| it.iter().any(|at| given_up[*at]));
            }
            let needed = self.needed();
            let unchecked =
                |at: &usize| Some((*at, self.candidates[*at].supports.iter().position(Option::is_none)?));
            let Some((goal, step)) = needed.iter().find_map(unchecked) else { return };
            match self.check(finite, step, goal, &needed) {
                Checked::Holds(support) => self.candidates[goal].supports[step] = Some(support),
                Checked::Unknown => self.candidates[goal].is_given_up = true,
                Checked::Fails(counterexample) => {
                    if let Some(after) = self.exclude(finite, exclusion, (counterexample, step), &conceded) {
                        self.candidates[goal].is_given_up = true;
                        self.candidates[goal].fails_at_start = step == 0;
                        for candidate in self.candidates.iter_mut() {
                            candidate.is_given_up |=
                                candidate.clause.as_ref().is_some_and(|it| !it.0.holds(&after));
                        }
                        conceded.push(after);
                    }
                }
            }
        }
    }

    /// Checks a candidate with all others, and leaves out of its support what it can of those that are not needed yet.
    fn check(&self, finite: &mut Finite<'_>, step: usize, goal: usize, needed: &[usize]) -> Checked {
        let is_spare = |at: &usize| !self.candidates[*at].is_given_up && !needed.contains(at);
        let mut spare: Vec<usize> = (0..self.candidates.len()).filter(is_spare).collect();
        spare.sort_by_key(|at| self.candidates[*at].cost);
        let mut support = match finite.check(step, goal, &[needed, &spare].concat()) {
            Checked::Holds(support) => support,
            other => return other,
        };
        for left_out in spare.iter().rev() {
            if support.contains(left_out) {
                let others = spare.iter().filter(|it| *it != left_out && support.contains(it));
                if let Checked::Holds(less) =
                    finite.check(step, goal, &needed.iter().chain(others).copied().collect::<Vec<_>>())
                {
                    support = less;
                }
            }
        }
        Checked::Holds(support)
    }

    /// Adds candidates that exclude the world before a step. If there are none, it returns the world after it.
    fn exclude(
        &mut self,
        finite: &mut Finite<'_>,
        exclusion: &mut Exclusion<'_>,
        (counterexample, step): (Counterexample, usize),
        conceded: &[World],
    ) -> Option<World> {
        let [(before, relevance), (after, _)] =
            finite.worlds(counterexample).map(|it| World::of(&it, self.shapes));
        if step == 0 {
            return Some(after);
        }
        let known = self.candidates.iter().filter_map(Candidate::text).collect();
        let found = exclusion.exclude(
            (&before, &relevance),
            Examples { reached: &self.runs.worlds, conceded },
            &known,
        );
        (!self.add(finite, found)).then_some(after)
    }

    /// Makes candidates of some clauses. Returns whether there are any.
    fn add(&mut self, finite: &mut Finite<'_>, found: Vec<Found>) -> bool {
        let texts: Vec<String> = found.iter().map(|it| it.1.clone()).collect();
        let Some(codes) = (!texts.is_empty()).then(|| (self.task.read)(&texts)).flatten() else {
            return false;
        };
        self.task.problem.work.add(WORK_OF_READING);
        for ((clause, text, cost), code) in found.into_iter().zip(codes) {
            let goal = Goal::Invariant(code);
            finite.add(goal.clone());
            self.candidates.push(Candidate {
                supports: vec![None; finite.steps()],
                ..Candidate::new(goal, Some((clause, text)), cost)
            });
        }
        true
    }

    /// What is needed, without the clauses that the others can do without.
    fn proposal(&mut self, finite: &mut Finite<'_>) -> Proposal {
        let mut clauses: Vec<usize> =
            self.needed().into_iter().filter(|at| *at >= self.task.declared.len()).collect();
        clauses.sort_by_key(|at| self.candidates[*at].cost);
        for left_out in clauses.into_iter().rev() {
            let mut others = self.needed();
            others.retain(|it| *it != left_out);
            'others: for goal in others.iter().copied() {
                for (step, support) in self.candidates[goal].supports.iter_mut().enumerate() {
                    if support.as_ref().is_some_and(|it| it.contains(&left_out)) {
                        let Checked::Holds(other) = finite.check(step, goal, &others) else { break 'others };
                        *support = Some(other);
                    }
                }
            }
        }
        let mut needed = self.needed();
        needed.sort_by_key(|at| (self.candidates[*at].cost, *at));
        let found = needed.iter().filter_map(|at| self.candidates[*at].text()).collect();
        let count = self.task.declared.len();
        let all = Vec::from_iter((0..count).chain(needed.iter().copied().filter(|at| *at >= count)));
        let position = |at: &usize| all.iter().position(|it| it == at);
        let uses = |at: &usize| {
            self.candidates[*at]
                .supports
                .iter()
                .map(|it| it.iter().flatten().filter_map(position).collect())
                .collect()
        };
        let uses = all.iter().map(uses).collect();
        needed.retain(|at| *at < count);
        Proposal { declared: needed, found, uses, is_likely: false }
    }
}
