//! What a proof by hand adds to handlers.
//!
//! An `assert` of ghost code and a `keeps` are proved where they stand, and are *facts* for what runs later. A loop that keeps the invariants
//! is a *cut*: they are proved before it and after any round, and then the handler goes on in any world in which they hold, and in which
//! only that has changed which the text of the loop may change.

use super::loops::{ASSIGNED, Writes};
use super::monitors::Events;
use super::operations::Operations;
use super::statement::Slot;
use super::{Step, Translator, World};
use crate::logic::{Head, Sort, Substitution, Term, all, exists, give_up, scratch};
use crate::solver::refutes;
use crate::value::{Part, Table, Type, Value};
use verdi_core::{Op, Span};
use verdi_hir::hir::{Expr, ExprKind, Pattern, PlaceRoot, Proof, StmtKind};
use verdi_hir::visit::{TreeNode, preorder};

/// The most work for finding that a branch never runs, or that a value is well-formed.
const WORK_OF_BRANCH: u64 = 100_000;

/// That an `assert` or `keeps` holds in one case of a step.
pub(crate) struct Assertion {
    /// The place of its expression.
    pub(crate) span: Span,
    pub(crate) title: String,
    /// See [`Step::since`].
    pub(crate) since: Option<usize>,
    pub(crate) given: Term,
    pub(crate) goal: Term,
}

/// What has to be proved besides the invariants after each step.
#[derive(Default)]
pub(crate) struct Obligations {
    pub(crate) assertions: Vec<Assertion>,
    /// The parts of steps that end at a cut.
    pub(crate) parts: Vec<Step>,
    /// The worlds in which the invariants are assumed: that before a step, and those after cuts.
    pub(crate) worlds: Vec<World>,
}

/// What is known within a step.
#[derive(Clone, Default)]
pub(super) struct Known {
    pub(super) facts: Vec<Term>,
    /// For each cut: a constant that says whether it was reached, and the position of its world.
    cuts: Vec<(Term, usize)>,
    /// Whether the code began in a world of which the invariants are not known.
    pub(super) assumes_nothing: bool,
    /// Whether the code only runs to find what it changes, and is then taken back.
    pub(super) is_trial: bool,
    pub(super) operations: Operations,
    pub(super) events: Events,
}

impl<'p> Translator<'p> {
    pub(super) fn proof(&self) -> Option<&'p Proof> {
        self.problem.system.members.proof.as_deref()
    }

    /// Runs the ghost code that follows so many statements of a block. What would be a fault gives some value, and the step goes on.
    pub(super) fn ghost_code(&mut self, block: Span, position: usize) {
        let all = self.proof().and_then(|proof| proof.annotations.statements.get(&block));
        self.noting_answers(|this| {
            for (_, statement) in all.into_iter().flatten().filter(|it| it.0 == position) {
                let outer = std::mem::replace(&mut this.is_ghost, true);
                this.apart(|this| this.statement(statement));
                this.is_ghost = outer;
            }
        });

        let assumed = self.proof().and_then(|proof| proof.annotations.assumptions.get(&block));
        for fact in assumed.filter(|_| self.path != Term::FALSE).into_iter().flatten() {
            let holds = self.without_faults(fact).term();
            self.learn(fact, holds);
        }
    }

    /// That an expression is true here, without a fault.
    pub(super) fn is_true(&mut self, claim: &Expr) -> Term {
        let (holds, faults) = self.apart(|this| this.test(claim));
        holds & !faults.possible
    }

    /// Adds the obligation to prove something here.
    pub(super) fn demand(&mut self, claim: &Expr, when: &str) -> Term {
        let goal = self.is_true(claim);
        self.oblige(claim.span, self.cases.title() + when, goal);
        goal
    }

    /// The same for a formula.
    pub(super) fn oblige(&mut self, span: Span, title: String, goal: Term) {
        let any = |it: &Term| (*it, Type::Atom(it.sort()).unknown("round", &[]).0.term());
        let round: Substitution = self.scope.iter().map(any).collect();
        for (since, given, cuts) in self.since_last_cut() {
            let (given, goal) = (given.replace(&round), goal.replace(&round).replace(&cuts));
            self.obligations.assertions.push(Assertion { span, title: title.clone(), since, given, goal });
        }
    }

    /// Proves a claim here, and then assumes it.
    pub(super) fn ghost_assert(&mut self, claim: &Expr) {
        let goal = self.demand(claim, "");
        self.learn(claim, goal);
    }

    /// Assumes a claim, of which `holds` is the formula. `x == e` becomes the value of `x`.
    fn learn(&mut self, claim: &Expr, holds: Term) {
        self.known.facts.push(self.path.implies(holds));
        for (slot, value) in self.defined_by(claim) {
            // A value of one round must not outlast the loop.
            if self.changing.as_ref().is_none_or(|slots| slots.contains(&slot)) {
                let value = self.without_faults(value);
                self.assign(slot, &value);
            }
        }
    }

    /// The variables and fields `x` of which a claim says `x == e`, each with its `e`.
    fn defined_by<'e>(&self, claim: &'e Expr) -> Vec<(Slot, &'e Expr)> {
        let slot = |place: &Expr| match &place.kind {
            ExprKind::Local(local) => Some(self.slot(&PlaceRoot::Local(*local))),
            ExprKind::Field(field) => Some(self.slot(&PlaceRoot::Field(*field))),
            ExprKind::NetVar(name) => Some(self.slot(&PlaceRoot::NetVar(name.clone()))),
            _ => None,
        };
        let equations = equations(claim).into_iter().filter(|(place, value)| place.ty == value.ty);
        equations.filter_map(|(place, value)| Some((slot(place)?, value))).collect()
    }

    /// The value of an expression that is proved not to fault.
    pub(super) fn without_faults(&mut self, expr: &Expr) -> Value {
        self.apart(|this| this.expr(expr)).0
    }

    /// What holds if the current code runs. Ghost code may have faults.
    fn given(&self) -> Term {
        let no_fault = if self.is_ghost { Term::TRUE } else { !self.faults.certain };
        all(self.cases.given.iter().copied()) & self.path & no_fault
    }

    /// The cases of the last cut so far: its world, what is given then, and the values of the constants of cuts.
    fn since_last_cut(&self) -> Vec<(Option<usize>, Term, Substitution)> {
        let Known { facts, cuts, assumes_nothing, .. } = &self.known;
        let given = self.given() & all(facts.iter().copied()).replace(&self.choices());
        let case = |passed: usize| {
            let last = cuts[..passed].last();
            let later = cuts[passed..].iter().map(|it| (it.0, Term::FALSE));
            let values: Substitution = last.map(|it| (it.0, Term::TRUE)).into_iter().chain(later).collect();
            let since = last.map(|it| it.1).or((!assumes_nothing).then_some(0));
            (since, given.replace(&values) & all(values.iter().map(|it| it.0.equals(it.1))), values)
        };
        (0..=cuts.len()).map(case).filter(|it| it.1 != Term::FALSE).collect()
    }

    /// The ways to reach the current world.
    pub(super) fn steps_so_far(&self, when: &str) -> Vec<Step> {
        let step = |(since, given, cuts): (_, _, Substitution)| Step {
            title: self.cases.title() + when,
            since,
            given,
            after: self.world.replace(&cuts),
            notes: self.cases.notes.clone(),
        };
        self.since_last_cut().into_iter().map(step).collect()
    }

    /// A value as it is where the current code runs: without the choices that the path has made. Only proofs by hand take the time.
    pub(super) fn on_path(&self, value: Value) -> Value {
        if self.proof().is_none() || self.node.is_none() || !self.is_in_handler {
            return value;
        }
        // Facts about it also hold where the code does not run, so it has to be a value there, too.
        let simpler = value.replace(&self.choices());
        let is_value = || {
            let is_value = simpler.is_well_formed();
            let is_not = exists(&is_value.node().free, !is_value);
            is_value == value.is_well_formed()
                || self.problem.work.afresh().with_at_most(WORK_OF_BRANCH, |work| refutes(&[is_not], work))
        };
        if simpler == value || scratch(is_value) == Some(true) { simpler } else { value }
    }

    /// The formulas that the path decides, each with its value.
    pub(super) fn choices(&self) -> Substitution {
        let made = |it: Term| if it.node().head == Head::Not { (!it, Term::FALSE) } else { (it, Term::TRUE) };
        self.path.conjuncts().into_iter().map(made).collect()
    }

    /// Whether a branch with a loop or the call of a proc is found not to run. Only proofs by hand take the time.
    pub(super) fn never_runs(&self, condition: Term, branch: &Expr) -> bool {
        if self.proof().is_none() || self.node.is_none() || condition == Term::FALSE || !self.is_in_handler {
            return false;
        }
        let mut is_large = false;
        preorder(branch, |it| match it {
            TreeNode::Expr(expr) => is_large |= matches!(expr.kind, ExprKind::CallProc(..)),
            TreeNode::Stmt(statement) => is_large |= matches!(statement.kind, StmtKind::For(..)),
            TreeNode::Place(_) | TreeNode::Pattern(_) => {}
        });
        is_large && self.is_impossible(condition)
    }

    /// Whether little work finds that a condition is false here.
    pub(super) fn is_impossible(&self, condition: Term) -> bool {
        let is_plain = |it: &Term| it.node().free.is_empty() && !it.has_quantifier();
        let formulas =
            || (self.given() & condition).conjuncts().into_iter().filter(is_plain).collect::<Vec<_>>();
        self.problem.work.with_at_most(WORK_OF_BRANCH, |work| refutes(&formulas(), work))
    }

    /// Takes for granted what a loop keeps or a proc ensures. `x == e` becomes the value of what that assigns.
    pub(super) fn assume_conditions(&mut self, conditions: &[Expr], assigned: &[Slot]) {
        for claim in conditions {
            for (slot, value) in self.defined_by(claim) {
                if assigned.contains(&slot) && self.path != Term::FALSE {
                    let value = self.without_faults(value);
                    self.stored(slot).into_iter().for_each(|stored| stored.clone_from(&value));
                }
            }
            let holds = self.is_true(claim);
            self.known.facts.push(self.path.implies(holds));
        }
    }

    /// `rounds` or `visited`, before and after the round for an element of a part.
    pub(super) fn progress(&self, collection: &Value, part: &Part, is_map: bool) -> [Value; 2] {
        if let Value::List(list) = collection {
            return [Term::ZERO, Term::ONE].map(|it| (part.variables[0] - list.start() + it).into());
        }
        let (table, own) =
            (collection.table(), if is_map { part.element.field(0) } else { part.element.clone() });
        let earlier =
            self.unknown(&Type::Table(table.key.clone().into(), Type::unit().into()), "visited").table();
        let visited = Table::set(&table.key, |key| match table.key {
            Type::Atom(Sort::Int) => table.has(key) & key.term().less_than(own.term()),
            _ => table.has(key) & earlier.has(key) & !key.equals(&own),
        });
        [visited.clone().into(), visited.with(&own, Some(&Value::unit())).into()]
    }

    /// Whether the current code runs at most once in a step, and the world is complete.
    pub(super) fn may_cut(&self) -> bool {
        self.scope.is_empty() && !self.is_in_unordered_loop() && !self.is_start && !self.is_sketch()
    }

    /// Adds the obligation that the invariants hold here, and goes on in a world of which only they are known, as far as some code may have
    /// changed it. Returns a constant that says whether the code comes here.
    pub(super) fn pass_cut(&mut self, writes: &Writes, when: &str) -> Term {
        self.store_node();
        self.obligations.parts.extend(self.steps_so_far(when));
        let (mut later, any) = (self.world.clone(), self.unknown_world());
        let kind = self.node.as_ref().map_or(0, |it| it.kind.as_u32() as usize);
        for slot in writes.slots.keys() {
            match *slot {
                Slot::State(at) => {
                    let (own, any) = (&mut later.nodes[kind], &any.nodes[kind]);
                    let nodes: Substitution =
                        any.variables.iter().copied().zip(own.variables.iter().copied()).collect();
                    own.state[at] = any.state[at].replace(&nodes);
                }
                Slot::NetVar(at) => later.vars[at].clone_from(&any.vars[at]),
                Slot::Local(_) => {}
            }
        }
        if writes.sends {
            later.packets = any.packets;
        }
        if writes.outputs {
            later.trace = any.trace;
        }
        let (is_reached, later) =
            (self.unknown(&Type::Atom(Sort::Bool), "cut").term(), self.define_fields(later));
        self.known.cuts.push((is_reached, self.obligations.worlds.len()));
        self.known.facts.push(is_reached.equals(self.path));
        self.obligations.worlds.push(later.clone());
        self.world =
            if self.path == Term::TRUE { later } else { World::select(is_reached, &later, &self.world) };
        self.load_node();
        self.note_any_events(writes);
        is_reached
    }

    /// Runs a loop that keeps the invariants.
    pub(super) fn cut(&mut self, pattern: &Pattern, parts: &[Part], body: &Expr, writes: &Writes) {
        if self.is_sketch() {
            return self.sketch_round(pattern, parts, body);
        }
        if !self.may_cut() || writes.jumps() {
            give_up("`keeps invariants` at the start, within another loop, or with `return` or `break`");
        }
        let is_reached = self.pass_cut(writes, ", up to a loop");
        for (slot, (ty, _)) in writes.slots.iter().filter(|it| matches!(it.0, Slot::Local(_))) {
            self.assign(*slot, &self.unknown(ty, ASSIGNED));
        }
        for part in parts {
            let (outer, Part { guard, element, .. }) = (self.saved(), part.any());
            self.path = self.path & is_reached & guard;
            self.path = self.path & self.bind(pattern, &element);
            self.expr(body);
            self.store_node();
            self.obligations.parts.extend(self.steps_so_far(", in a round of a loop"));
            self.restore(outer);
        }
    }

    /// Gives each field the value that an invariant `forall n in Kind: n.field == e && …` of the proof says it has.
    pub(super) fn define_fields(&mut self, mut world: World) -> World {
        for claim in self.proof().into_iter().flat_map(|proof| &proof.claims) {
            for (pattern, kind, field, value) in super::definitions(claim) {
                let (outer, nodes) = (self.saved(), self.any_node(kind));
                (self.world, self.path) = (world.clone(), Term::TRUE);
                let value = self.in_frame(&claim.code, Vec::new(), Vec::new(), |this| {
                    this.bind(pattern, &nodes.element);
                    this.for_all(&nodes, |this| this.without_faults(value))
                });
                self.restore(outer);
                let states = &mut world.nodes[kind.as_u32() as usize];
                let own: Substitution =
                    nodes.variables.into_iter().zip(states.variables.iter().copied()).collect();
                states.state[field.as_u32() as usize] = value.replace(&own);
            }
        }
        world
    }
}

/// The two sides of the equations of which a condition is a conjunction. None follows a part that may bind a variable.
pub(super) fn equations(condition: &Expr) -> Vec<(&Expr, &Expr)> {
    let (mut found, mut next) = (Vec::new(), vec![condition]);
    while let Some(part) = next.pop() {
        match &part.kind {
            ExprKind::And(first, second) => next.extend([&**second, &**first]),
            ExprKind::Op(Op::Eq, sides) => found.push((&sides[0], &sides[1])),
            ExprKind::Is(..) => break,
            _ => {}
        }
    }
    found
}
