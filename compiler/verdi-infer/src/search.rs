//! Which clauses the wanted invariants need.

use crate::exclusion::{Examples, Exclusion};
use crate::runs::{Instance, Runs};
use crate::shape::Shapes;
use crate::term::Clause;
use crate::vocabulary::Vocabulary;
use crate::world::World;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_hir::hir::Code;
use verdi_logic::Problem;
use verdi_logic::finite::{Checked, Counterexample, Finite, Scope, within};

/// How far the search goes. If it fails, it begins again with the next stage, and keeps what it has found.
struct Stage {
    /// The runs of each instance that are added.
    runs: usize,
    cost_max: u32,
    has_totals: bool,
}

const STAGES: [Stage; 3] = [
    Stage { runs: 40, cost_max: 11, has_totals: false },
    Stage { runs: 30, cost_max: 11, has_totals: true },
    Stage { runs: 40, cost_max: 17, has_totals: true },
];

/// The most nodes of a kind and the most packets in counterexamples, and the first stage. The second scope is for proposals that only hold in the first.
const SCOPES: [(i64, i64, usize); 2] = [(3, 3, 0), (5, 3, STAGES.len() - 1)];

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
    /// The invariants that it declares, each with its name and whether it is wanted. The others may help.
    pub declared: &'t [(&'t SmolStr, &'t Code, bool)],
    /// Small instances of it, with different numbers of nodes.
    pub instances: &'t [Instance],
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
}

/// Makes proposals until `accept` returns `true`, or the work is used up. It gives up an invariant that a run violates. The result is the same
/// on every machine.
pub fn propose(task: Task<'_>, accept: &mut dyn FnMut(&Proposal) -> bool) {
    let shapes = Shapes::of(task.problem);
    let declared = task.declared.iter().map(|it| Candidate::new(it.1.clone(), None, 0));
    let mut search = Search {
        task,
        shapes: &shapes,
        runs: Runs::new(task.instances),
        candidates: declared.collect(),
        stages: 0,
    };
    for (nodes, packets, stage) in SCOPES {
        search.add_runs(stage);
        // More nodes leave less time for numbers.
        let small = -1..=if stage == 0 { 4 } else { 3 };
        let constants = shapes.numbers.iter().copied().filter(|it| !small.contains(it)).take(CONSTANTS_MAX);
        let numbers = BTreeSet::from_iter(constants.chain(small.clone())).into_iter().collect();
        let scope = Scope { nodes, packets, numbers, texts: shapes.texts.clone() };
        if search.goals().next().is_none() {
            return;
        }
        match within(task.problem, &scope, |finite| search.in_scope(finite, accept)) {
            Ok(End::Accepted | End::Failed) => return,
            Ok(End::Rejected) | Err(_) => {}
        }
    }
}

enum End {
    Accepted,
    /// Something is inductive in the scope, but has no proof.
    Rejected,
    Failed,
}

/// A declared invariant, or a clause with its text.
struct Candidate {
    code: Code,
    clause: Option<(Clause, String)>,
    cost: u32,
    is_given_up: bool,
    /// For each step that it was checked for, the candidates that it needs there.
    supports: Vec<Option<Vec<usize>>>,
}

impl Candidate {
    fn new(code: Code, clause: Option<(Clause, String)>, cost: u32) -> Self {
        Self { code, clause, cost, is_given_up: false, supports: Vec::new() }
    }
}

struct Search<'s> {
    task: Task<'s>,
    shapes: &'s Shapes,
    runs: Runs<'s>,
    /// The declared invariants come first.
    candidates: Vec<Candidate>,
    /// How many stages have got their runs.
    stages: usize,
}

impl Search<'_> {
    /// Makes the runs of a stage. Afterwards, only the candidates that a run violates are given up.
    fn add_runs(&mut self, stage: usize) {
        while self.stages <= stage {
            self.runs.extend(STAGES[self.stages].runs, self.task.problem.work);
            self.stages += 1;
        }
        for (at, candidate) in self.candidates.iter_mut().enumerate() {
            candidate.is_given_up = match &candidate.clause {
                Some((clause, _)) => {
                    !clause.holds_in_all(self.runs.worlds.iter().map(|it| &it.0), self.task.problem.work)
                }
                None => self.runs.violated.contains(self.task.declared[at].0),
            };
        }
    }

    /// The wanted invariants that are not given up.
    fn goals(&self) -> impl Iterator<Item = usize> {
        (0..self.task.declared.len())
            .filter(|at| self.task.declared[*at].2 && !self.candidates[*at].is_given_up)
    }

    fn in_scope(&mut self, finite: &mut Finite<'_>, accept: &mut dyn FnMut(&Proposal) -> bool) -> End {
        let Task { problem, instances, .. } = self.task;
        for candidate in &mut self.candidates {
            finite.add(candidate.code.clone());
            candidate.supports = vec![None; finite.steps()];
        }
        let known_params =
            (0..self.shapes.params.len()).filter(|at| instances.iter().all(|it| it.params[*at].is_some()));
        let vocabulary = Vocabulary::new(problem, self.shapes, finite, known_params.collect());
        let (first, mut best) = (self.stages - 1, 0);
        for (at, stage) in STAGES.iter().enumerate().skip(first) {
            if at > first {
                self.add_runs(at);
            }
            let goals = self.goals().count();
            self.strengthen(finite, &mut Exclusion::new(&vocabulary, stage.cost_max, stage.has_totals));
            let reached = self.goals().count();
            if problem.work.is_exhausted() {
                break;
            }
            if reached > best {
                best = reached;
                match (accept(&self.proposal(finite)), reached == goals) {
                    (true, true) => return End::Accepted,
                    (true, false) => {}
                    (false, _) => return End::Rejected,
                }
            }
        }
        End::Failed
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
                        for candidate in &mut self.candidates {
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
        let known = self.candidates.iter().filter_map(|it| Some(it.clause.as_ref()?.1.clone())).collect();
        let found = exclusion.exclude(
            (&before, &relevance),
            Examples { reached: &self.runs.worlds, conceded },
            &known,
        );
        let texts: Vec<String> = found.iter().map(|it| it.1.clone()).collect();
        let Some(codes) = (!texts.is_empty()).then(|| (self.task.read)(&texts)).flatten() else {
            return Some(after);
        };
        self.task.problem.work.add(WORK_OF_READING);
        for ((clause, text, cost), code) in found.into_iter().zip(codes) {
            finite.add(code.clone());
            self.candidates.push(Candidate {
                supports: vec![None; finite.steps()],
                ..Candidate::new(code, Some((clause, text)), cost)
            });
        }
        None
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
        let found =
            needed.iter().filter_map(|at| Some(self.candidates[*at].clause.as_ref()?.1.clone())).collect();
        needed.retain(|at| *at < self.task.declared.len());
        Proposal { declared: needed, found }
    }
}
