//! The meaning of a system as formulas. This is the only part of a proof that knows Verdi.
//!
//! Code runs once, for all values at the same time. Both branches of an `if` run, and each effect applies only where the `path` holds. What is
//! not followed exactly becomes an *unknown*: a function of which less is known than is true. That costs proofs, and never soundness.

mod clocks;
mod contracts;
mod errors;
mod expression;
mod ghost;
mod lift;
mod loops;
mod machine;
mod monitors;
mod operation;
mod operations;
mod pattern;
mod queues;
mod rounds;
mod sketch;
mod statement;
mod step;
mod subject;
mod thread_views;
mod types;
mod waiting_loops;
mod waits;
mod world;

pub(crate) use ghost::{Assertion, Obligations};
pub(crate) use machine::OF_MACHINE;
pub use machine::around_any_machine;
pub(crate) use queues::place;
pub use queues::uses_packet_order;
pub(crate) use step::Step;
pub(crate) use subject::{Noted, Notes};
pub(crate) use types::{first_caller, string};
pub(crate) use world::World;

use crate::Problem;
use crate::logic::{Head, Sort, Term, all, exists, forall};
use crate::solver::refutes;
use crate::solver::work::Work;
use crate::value::{Part, Type, Value};
use ghost::Known;
pub(crate) use loops::ASSIGNED;
use statement::Slot;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;
use step::Cases;
use verdi_core::Span;
use verdi_hir::hir::{
    Code, Expr, ExprKind, FieldId, KindId, Label, NetVar, Pattern, PatternKind, ProofClaim, Ty, TyParamId,
};

pub(crate) struct Translator<'p> {
    pub(crate) problem: Problem<'p>,
    pub(crate) params: Vec<Value>,
    /// The number of nodes of each kind. `None` for a single node.
    counts: Vec<Option<Term>>,
    /// Whether each kind has any. A sort is never empty, so otherwise it has one value that is no node.
    has_nodes: Vec<Term>,
    /// What is known of the parameters.
    pub(crate) requirements: Vec<Term>,
    /// The variables of a world: those of the [problem](Problem::variables), and then the ghost state of the proof.
    variables: Rc<[NetVar]>,
    /// The types lack these constructors, so the code behind them is never translated. No network or client can make one, and the
    /// translation gives up if it comes to code that does. So by induction, no world has one.
    unmade: verdi_hir::Unmade,
    world: World,
    /// The monitor that runs a handler, by position.
    monitor: Option<u32>,
    /// The node that runs a handler.
    node: Option<Running>,
    frame: Frame,
    /// When the current code runs.
    path: Term,
    /// The variables of the quantifiers and loops around it.
    scope: Vec<Term>,
    /// How many quantifiers and loops around it run their rounds in no known order. One over a filtered list
    /// of known elements adds no variable to the scope.
    unordered_loops: usize,
    /// What the innermost of these loops assigns.
    changing: Option<Vec<Slot>>,
    faults: Faults,
    cases: Cases,
    depth_of_type: Cell<u32>,
    /// What is being translated.
    pub(crate) place: Rc<Cell<Span>>,
    /// What was translated so far, if that is recorded.
    pub(crate) translated: Option<Translated>,
    /// The places of the runtime errors that were not excluded so far, if these are recorded.
    pub(crate) errors: Option<BTreeSet<Span>>,
    /// Those of a proof of linearizability.
    records: Option<operations::Records>,
    known: Known,
    pub(crate) obligations: Obligations,
    /// Whether the first world is being made, whether ghost code runs, and whether the code is in no function.
    is_start: bool,
    is_ghost: bool,
    is_in_handler: bool,
    /// Whether a rule runs, rather than an invariant or a `lift`.
    is_in_rule: bool,
    /// Whether a rule draws its packet, or the packets of a thread are read; see [`Self::seen_packets`].
    sees_calls: bool,
    /// What the instant or duration 1 stands for.
    unit_us: i64,
}

/// The places of the code that has become a part of some formulas.
#[derive(Clone, Debug, Default)]
pub struct Translated {
    /// Expressions and statements.
    pub code: BTreeSet<Span>,
    /// Each `if` without `else` whose condition may be false.
    pub skipped: BTreeSet<Span>,
}

/// What code can change.
struct Saved(World, Option<Running>, Frame, Term, Faults, Known);

/// A node while it handles an event.
#[derive(Clone)]
struct Running {
    kind: KindId,
    node: Value,
    /// Who gets the outputs that name no caller.
    caller: Value,
    /// See [`world::States::state`].
    state: Vec<Value>,
}

/// The call of a function, a proc or a handler.
#[derive(Clone)]
struct Frame {
    locals: Vec<Option<Value>>,
    types: Vec<(TyParamId, Type)>,
    /// When it has returned, and with what.
    returned: Term,
    result: Option<Value>,
    /// The scopes around the current code, the innermost last, each with when it has been left.
    left: Vec<(Label, Term)>,
}

impl Frame {
    fn new(locals: usize, types: Vec<(TyParamId, Type)>) -> Self {
        Self { locals: vec![None; locals], types, returned: Term::FALSE, result: None, left: Vec::new() }
    }

    /// When the current code is skipped because of a `return`, `break` or `continue`.
    fn jumped(&self) -> Term {
        self.left.iter().fold(self.returned, |jumped, (_, left)| jumped | *left)
    }
}

/// When code faults. A quantifier may end before it reaches the element that would, so there are two answers.
#[derive(Clone, Copy)]
struct Faults {
    possible: Term,
    certain: Term,
}

impl Faults {
    const NONE: Self = Self { possible: Term::FALSE, certain: Term::FALSE };
}

impl<'p> Translator<'p> {
    pub(crate) fn new(problem: Problem<'p>) -> Self {
        Self::with_requirements(problem, requirements_of_proof(problem))
    }

    /// One for a proof by hand, with all its obligations.
    pub(crate) fn for_proof(problem: Problem<'p>) -> Self {
        let this = Self::new(problem);
        Self { records: this.find_records(), ..this }
    }

    /// One that counts time in [units](crate::Time::unit_us), so that small ints are enough. It is not for proofs.
    pub(crate) fn in_units(problem: Problem<'p>) -> Self {
        let blank = Self { unit_us: problem.time.unit_us, ..Self::blank(problem) };
        blank.with_parameters(requirements_of_proof(problem))
    }

    fn blank(problem: Problem<'p>) -> Self {
        let proof = &problem.system.members.proof;
        Self {
            problem,
            params: Vec::new(),
            counts: Vec::new(),
            has_nodes: Vec::new(),
            requirements: Vec::new(),
            variables: problem
                .variables()
                .into_iter()
                .chain(proof.iter().flat_map(|it| it.state.clone()))
                .collect(),
            unmade: verdi_hir::Unmade::of(problem.system),
            world: World::empty(),
            monitor: None,
            node: None,
            frame: Frame::new(0, Vec::new()),
            path: Term::TRUE,
            scope: Vec::new(),
            unordered_loops: 0,
            changing: None,
            faults: Faults::NONE,
            cases: Cases::default(),
            depth_of_type: Cell::new(0),
            place: Rc::default(),
            translated: None,
            errors: None,
            records: None,
            known: Known::default(),
            obligations: Obligations::default(),
            is_start: false,
            is_ghost: false,
            is_in_handler: true,
            is_in_rule: false,
            sees_calls: false,
            unit_us: 1,
        }
    }

    /// A translator with the same parameters and nodes, for claims about the worlds of this one.
    pub(crate) fn fork<'w>(&self, work: &'w Work<'w>) -> Translator<'w>
    where
        'p: 'w,
    {
        let (params, counts, has_nodes) = (self.params.clone(), self.counts.clone(), self.has_nodes.clone());
        let blank = Translator::blank(Problem { work, ..self.problem });
        Translator { params, counts, has_nodes, unit_us: self.unit_us, ..blank }
    }

    /// With some requirements besides those of the system.
    pub(crate) fn with_requirements(problem: Problem<'p>, of_proof: &[Code]) -> Self {
        Self::blank(problem).with_parameters(of_proof)
    }

    fn with_parameters(self, of_proof: &[Code]) -> Self {
        let (problem, mut this) = (self.problem, self);
        for (param, argument) in problem.system.params.iter().zip(problem.arguments) {
            let value = match argument {
                Some(code) if !is_generic(&param.ty) => this.call(code, Vec::new(), Vec::new()),
                _ => this.ty(&param.ty).unknown(&param.name, &[]).0,
            };
            this.params.push(value);
        }
        for kind in problem.system.members.kinds.values() {
            let count = kind.count.as_ref().map(|code| this.call(code, Vec::new(), Vec::new()).term());
            // A proof is for one node or more where a parameter says how many there are.
            let least = Term::int(kind.is_counted_by_parameter().into());
            this.requirements.extend(count.map(|count| least.at_most(count)));
            this.counts.push(count);
        }
        let given = all(this.requirements.iter().copied());
        let has_nodes = |count: &Option<Term>| match count.map(|it| Term::ONE.at_most(it)) {
            Some(has_nodes) if !refutes(&[given, !has_nodes], problem.work) => has_nodes,
            _ => Term::TRUE,
        };
        this.has_nodes = this.counts.iter().map(has_nodes).collect();
        this.declare_kinds();
        for code in problem.system.members.requires.iter().chain(of_proof) {
            let required = this.call(code, Vec::new(), Vec::new()).term();
            this.requirements.push(required);
        }
        // A parameter that can have only one value gets it.
        for required in all(this.requirements.iter().copied()).conjuncts() {
            let node = required.node();
            let sides = match node.head {
                Head::Equal => [node.args[0], node.args[1]],
                Head::Not => [node.args[0], Term::FALSE],
                _ => [required, Term::TRUE],
            };
            for [param, value] in [sides, [sides[1], sides[0]]] {
                let is_constant = [Term::TRUE, Term::FALSE].contains(&value) || value.as_int().is_some();
                let own = this.params.iter_mut().filter(|it| is_constant && **it == param.into());
                own.for_each(|it| *it = value.into());
            }
        }
        this
    }

    /// Whether an invariant is true in a world, and cannot fault there.
    pub(crate) fn holds(&mut self, invariant: &Code, world: &World) -> Term {
        let parameter = Term::variable(Sort::Int);
        forall(&[parameter], self.holds_for(invariant, world, parameter))
    }

    /// The same with a variable for the parameter that a lemma may have.
    pub(crate) fn holds_for(&mut self, claim: &Code, world: &World, parameter: Term) -> Term {
        self.begin(world);
        self.scope.extend(claim.params.first().map(|_| parameter));
        let holds = self.call(claim, vec![parameter.into()], Vec::new()).term() & !self.faults.possible;
        self.scope.clear();
        holds
    }

    /// When the last invariant may fault.
    pub(crate) fn may_fault(&self) -> Term {
        self.faults.possible
    }

    /// Begins the translation of an expression or a statement.
    fn enter(&mut self, span: Span) {
        self.place.set(span);
        self.translated.iter_mut().for_each(|it| _ = it.code.insert(span));
    }

    fn saved(&self) -> Saved {
        Saved(
            self.world.clone(),
            self.node.clone(),
            self.frame.clone(),
            self.path,
            self.faults,
            self.known.clone(),
        )
    }

    fn restore(&mut self, saved: Saved) {
        Saved(self.world, self.node, self.frame, self.path, self.faults, self.known) = saved;
    }

    fn begin(&mut self, world: &World) {
        (self.world, self.path, self.faults) = (world.clone(), Term::TRUE, Faults::NONE);
        (self.frame, self.known) = (Frame::new(0, Vec::new()), Known::default());
    }

    fn fault_if(&mut self, condition: Term) {
        self.note_error(condition);
        self.add_faults(Faults { possible: condition, certain: condition });
    }

    fn add_faults(&mut self, Faults { possible, certain }: Faults) {
        self.faults.possible = self.faults.possible | self.path & possible;
        self.faults.certain = self.faults.certain | self.path & certain;
    }

    /// Runs code only if a condition holds.
    fn when<T>(&mut self, condition: Term, run: impl FnOnce(&mut Self) -> T) -> T {
        let (outer, jumped) = (self.path, self.frame.jumped());
        self.path = outer & condition;
        let result = run(self);
        self.path = if self.frame.jumped() == jumped { outer } else { outer & !self.frame.jumped() };
        result
    }

    /// Runs code for each element of a part, whose variables are fresh. Its faults, packets and outputs are those of all elements. What
    /// else it changes is left to the caller.
    fn for_all<T>(&mut self, part: &Part, run: impl FnOnce(&mut Self) -> T) -> T {
        let (path, depth, sent) = (self.path, self.scope.len(), self.world.packets.len());
        let faults = std::mem::replace(&mut self.faults, Faults::NONE);
        let (facts, events) = (self.known.facts.len(), self.known.events.unordered.len());
        self.path = path & part.guard;
        self.scope.extend(&part.variables);
        let result = self.in_unordered_loop(run);
        self.scope.truncate(depth);
        self.path = path;
        self.faults =
            Faults { possible: faults.possible | exists(&part.variables, self.faults.possible), ..faults };
        self.known.facts.iter_mut().skip(facts).for_each(|fact| *fact = forall(&part.variables, *fact));
        let events = self.known.events.unordered.iter_mut().skip(events);
        for more in self.world.packets.iter_mut().skip(sent).chain(events) {
            more.variables.extend(&part.variables);
        }
        result
    }

    /// Runs code that stands for any round of a loop, whatever rounds come before it.
    fn in_unordered_loop<T>(&mut self, run: impl FnOnce(&mut Self) -> T) -> T {
        self.unordered_loops += 1;
        let result = run(self);
        self.unordered_loops -= 1;
        result
    }

    /// Whether the current code may run several times at its node in one step, or in another order than it is
    /// translated in. The start is a loop over the nodes, which does not count.
    fn is_in_unordered_loop(&self) -> bool {
        self.unordered_loops > usize::from(self.is_start)
    }

    /// Runs code in a frame of its own, and returns its result.
    fn invoke(&mut self, code: &Code, args: Vec<Value>, types: Vec<(TyParamId, Type)>) -> Value {
        self.in_frame(code, args, types, |this| {
            let last = this.branch(Term::TRUE, &code.body);
            match (this.frame.result.take(), last) {
                // A body that always returns has no value. Only its type tells, because `()` and `None` are the same `Value`.
                (Some(early), Some(last)) if code.body.ty != Ty::Tuple(Vec::new()) => {
                    Value::select(this.frame.returned, &early, &last)
                }
                (Some(only), _) | (None, Some(only)) => only,
                (None, None) => this.ty(&code.body.ty).filler(),
            }
        })
    }

    fn in_frame<T>(
        &mut self,
        code: &Code,
        args: Vec<Value>,
        types: Vec<(TyParamId, Type)>,
        run: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let (outer, path) =
            (std::mem::replace(&mut self.frame, Frame::new(code.locals.len(), types)), self.path);
        for (param, arg) in code.params.iter().zip(args) {
            self.frame.locals[param.as_u32() as usize] = Some(arg);
        }
        let result = run(self);
        (self.frame, self.path) = (outer, path);
        result
    }

    /// The same for code without effects. Its result does not mention the path.
    fn call(&mut self, code: &Code, args: Vec<Value>, types: Vec<(TyParamId, Type)>) -> Value {
        let outer = (
            std::mem::replace(&mut self.path, Term::TRUE),
            std::mem::replace(&mut self.faults, Faults::NONE),
            std::mem::replace(&mut self.is_in_handler, false),
        );
        let (result, own) = (self.invoke(code, args, types), self.faults);
        (self.path, self.faults, self.is_in_handler) = outer;
        self.add_faults(own);
        result
    }

    /// Any value of a type, for each value of the variables in scope.
    fn unknown(&self, ty: &Type, name: &str) -> Value {
        ty.unknown(name, &self.scope).0
    }
}

/// The fields that an invariant of a proof defines: each with the pattern for its node, and its value.
pub(crate) fn definitions(claim: &ProofClaim) -> Vec<(&Pattern, KindId, FieldId, &Expr)> {
    let ExprKind::Quantifier(true, clauses, body) = &claim.code.body.kind else { return Vec::new() };
    let ([(pattern, source)], None, false) =
        (&clauses.binders[..], &clauses.filter, claim.is_lemma || claim.is_of_system)
    else {
        return Vec::new();
    };
    let definition = |(place, value)| {
        let Expr { kind: ExprKind::NodeField(node, kind, field), ty, .. } = place else { return None };
        let is_of_node =
            matches!((&pattern.kind, &node.kind), (PatternKind::Bind(a), ExprKind::Local(b)) if a == b);
        let is_for_all = matches!(source.kind, ExprKind::Nodes(Some(all)) if all == kind);
        let value: &Expr = value;
        (is_of_node && is_for_all && ty == value.ty).then_some((pattern, kind, field, value))
    };
    ghost::equations(body)
        .into_iter()
        .map(|(place, value)| (place.clone(), value))
        .filter_map(definition)
        .collect()
}

fn requirements_of_proof(problem: Problem<'_>) -> &[Code] {
    problem.system.members.proof.as_ref().map_or(&[], |it| &it.requires)
}

/// Whether a type has a type parameter. A proof is for all types, and so for all values of them.
fn is_generic(ty: &Ty) -> bool {
    matches!(ty, Ty::Param(_)) || ty.parts().any(is_generic)
}
