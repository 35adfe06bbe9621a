//! The meaning of a system as formulas. This is the only part of a proof that knows Verdi.
//!
//! Code runs once, for all values at the same time. Both branches of an `if` run, and each effect applies only where the `path` holds. What is
//! not followed exactly becomes an *unknown*: a function of which less is known than is true. That costs proofs, and never soundness.

mod expression;
mod loops;
mod operation;
mod pattern;
mod statement;
mod step;
mod types;
mod world;

pub(crate) use step::Step;
pub(crate) use types::{first_caller, string};
pub(crate) use world::World;

use crate::Problem;
use crate::logic::{Term, all, any, exists, give_up};
use crate::solver::refutes;
use crate::value::{Part, Type, Value};
use step::Cases;
use verdi_core::Op;
use verdi_hir::hir::{Code, Expr, ExprKind, KindId, TyParamId};

pub(crate) struct Translator<'p> {
    pub(crate) problem: Problem<'p>,
    params: Vec<Value>,
    /// The number of nodes of each kind. `None` for a single node.
    counts: Vec<Option<Term>>,
    /// What is known of the parameters.
    pub(crate) requirements: Vec<Term>,
    world: World,
    /// The node that runs a handler.
    node: Option<Running>,
    frame: Frame,
    /// When the current code runs.
    path: Term,
    /// The variables of the quantifiers and loops around it.
    scope: Vec<Term>,
    faults: Faults,
    cases: Cases,
}

/// A node while it handles an event.
struct Running {
    kind: KindId,
    node: Value,
    /// Who gets the outputs that name no caller.
    caller: Value,
    /// See [`world::States::state`].
    state: Vec<Value>,
}

/// The call of a function, a proc or a handler.
struct Frame {
    locals: Vec<Option<Value>>,
    types: Vec<(TyParamId, Type)>,
    /// When it has returned, and with what.
    returned: Term,
    result: Option<Value>,
}

impl Frame {
    fn new(locals: usize, types: Vec<(TyParamId, Type)>) -> Self {
        Self { locals: vec![None; locals], types, returned: Term::FALSE, result: None }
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
        let mut this = Self {
            problem,
            params: Vec::new(),
            counts: Vec::new(),
            requirements: Vec::new(),
            world: World::empty(),
            node: None,
            frame: Frame::new(0, Vec::new()),
            path: Term::TRUE,
            scope: Vec::new(),
            faults: Faults::NONE,
            cases: Cases::default(),
        };
        for (param, argument) in problem.system.params.iter().zip(problem.arguments) {
            let value = match argument {
                Some(code) => this.call(code, Vec::new(), Vec::new()),
                None => this.ty(&param.ty).unknown(&param.name, &[]).0,
            };
            this.params.push(value);
        }
        for kind in problem.system.members.kinds.values() {
            let count = kind.count.as_ref().map(|code| this.call(code, Vec::new(), Vec::new()).term());
            // A proof is for one node or more where a parameter says how many there are.
            let least = Term::int(kind.count.as_ref().is_some_and(|code| is_parameter(&code.body)).into());
            this.requirements.extend(count.map(|count| least.at_most(count)));
            this.counts.push(count);
        }
        // A sort is never empty.
        let is_empty = any(this.counts.iter().flatten().map(|count| count.less_than(Term::ONE)));
        if !refutes(&[all(this.requirements.iter().copied()), is_empty], problem.work) {
            give_up("a kind that may have no nodes");
        }
        this.declare_kinds();
        for code in &problem.system.members.requires {
            let required = this.call(code, Vec::new(), Vec::new()).term();
            this.requirements.push(required);
        }
        this
    }

    /// Whether an invariant is true in a world, and cannot fault there.
    pub(crate) fn holds(&mut self, invariant: &Code, world: &World) -> Term {
        self.begin(world);
        self.call(invariant, Vec::new(), Vec::new()).term() & !self.faults.possible
    }

    fn begin(&mut self, world: &World) {
        (self.world, self.path, self.faults) = (world.clone(), Term::TRUE, Faults::NONE);
        self.frame = Frame::new(0, Vec::new());
    }

    fn fault_if(&mut self, condition: Term) {
        self.add_faults(Faults { possible: condition, certain: condition });
    }

    fn add_faults(&mut self, Faults { possible, certain }: Faults) {
        self.faults.possible = self.faults.possible | self.path & possible;
        self.faults.certain = self.faults.certain | self.path & certain;
    }

    /// Runs code only if a condition holds.
    fn when<T>(&mut self, condition: Term, run: impl FnOnce(&mut Self) -> T) -> T {
        let (outer, returned) = (self.path, self.frame.returned);
        self.path = outer & condition;
        let result = run(self);
        self.path = if self.frame.returned == returned { outer } else { outer & !self.frame.returned };
        result
    }

    /// Runs code for each element of a part, whose variables are fresh. Its faults and the packets that it sends are those of all elements. What
    /// else it changes is left to the caller.
    fn for_all<T>(&mut self, part: &Part, run: impl FnOnce(&mut Self) -> T) -> T {
        let (path, depth, sent) = (self.path, self.scope.len(), self.world.packets.len());
        let faults = std::mem::replace(&mut self.faults, Faults::NONE);
        self.path = path & part.guard;
        self.scope.extend(&part.variables);
        let result = run(self);
        self.scope.truncate(depth);
        self.path = path;
        self.faults =
            Faults { possible: faults.possible | exists(&part.variables, self.faults.possible), ..faults };
        for packets in self.world.packets.iter_mut().skip(sent) {
            packets.variables.extend(&part.variables);
        }
        result
    }

    /// Runs code in a frame of its own, and returns its result.
    fn invoke(&mut self, code: &Code, args: Vec<Value>, types: Vec<(TyParamId, Type)>) -> Value {
        self.in_frame(code, args, types, |this| {
            let last = this.branch(Term::TRUE, &code.body);
            match (this.frame.result.take(), last) {
                (Some(early), Some(last)) if last != Value::unit() => {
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
        );
        let (result, own) = (self.invoke(code, args, types), self.faults);
        (self.path, self.faults) = outer;
        self.add_faults(own);
        result
    }

    /// Any value of a type, for each value of the variables in scope.
    fn unknown(&self, ty: &Type, name: &str) -> Value {
        ty.unknown(name, &self.scope).0
    }
}

/// Whether a number is a parameter, or the length of one.
fn is_parameter(number: &Expr) -> bool {
    match &number.kind {
        ExprKind::Param(_) => true,
        ExprKind::Op(Op::ListLen, args) => is_parameter(&args[0]),
        _ => false,
    }
}
