//! Constant propagation across calls: what a function does if some of its arguments are known.
//!
//! A function is followed once, in the order of its text. A local is known if all assignments that may reach
//! it so far give it one value. Every answer holds for all runs of the code, apart from the limits on work
//! and size.

use super::facts::Faults;
use super::fold::fold;
use crate::{Ambient, Block, FieldId, FuncId, Label, LocalId, NodeAction, Operand, Program, Rvalue};
use crate::{Stmt, StmtKind, Value};
use cranelift_entity::SecondaryMap;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A call inside so many blocks and calls is not followed, so that any stack suffices.
const DEPTH_MAX: usize = 100;

/// After so many calls, further ones are followed without their arguments. There could be exponentially many.
const CALLS_MAX: usize = 2_000;

/// What some code may do besides computing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// It writes a field, sends, gives an output, or starts or stops a timer.
    pub acts: bool,
    /// It chooses, or turns out not to be enabled.
    pub chooses: bool,
    /// It has a runtime error.
    pub faults: bool,
}

impl Effects {
    const NONE: Self = Self { acts: false, chooses: false, faults: false };
    const ANY: Self = Self { acts: true, chooses: true, faults: true };

    fn add(&mut self, other: Self) {
        self.acts |= other.acts;
        self.chooses |= other.chooses;
        self.faults |= other.faults;
    }
}

/// What a call may do, if its node has some fields with known values.
pub fn effects_of_call(
    program: &Program,
    func: FuncId,
    args: &[Value],
    fields: &[(FieldId, Value)],
) -> Effects {
    let mut folding = Folding { fields, ..Folding::new(program, &|_| true) };
    let effects = folding.call(func, args.iter().cloned().map(Some).collect()).effects;
    // A known field may have had another value after that.
    if effects.acts { Effects::ANY } else { effects }
}

/// What is known of a statement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Finding {
    /// The condition of this `If` always has a value.
    Decided(bool),
    /// It has no effect, apart from the local that it assigns.
    Inert,
}

/// What is known of a call.
#[derive(Default)]
pub(super) struct Summary {
    result: Option<Value>,
    effects: Effects,
    findings: BTreeMap<*const Stmt, Finding>,
}

impl Summary {
    /// The statement must be borrowed from the program.
    pub(super) fn of(&self, stmt: &Stmt) -> Option<Finding> {
        self.findings.get(&std::ptr::from_ref(stmt)).copied()
    }
}

/// The values that some assignments give.
#[derive(Clone, Default)]
enum Values {
    #[default]
    None,
    One(Value),
    Many,
}

impl Values {
    fn with(self, value: Option<Value>) -> Self {
        match (self, value) {
            (Self::None, Some(value)) => Self::One(value),
            (Self::One(known), Some(value)) if known == value => Self::One(known),
            _ => Self::Many,
        }
    }

    fn known(self) -> Option<Value> {
        if let Self::One(value) = self { Some(value) } else { None }
    }
}

/// The assignments to a local so far.
#[derive(Clone, Default)]
struct Assignments {
    /// The last one, and the stretch that it is in.
    last: Option<(Option<Value>, usize)>,
    /// The earlier ones that may still be read.
    earlier: Values,
}

/// A call that is being followed.
struct Frame<'p> {
    faults: Faults<'p>,
    locals: SecondaryMap<LocalId, Assignments>,
    /// The number of the current *stretch*: code that each run goes through from its start, without a branch.
    stretch: usize,
    /// The scopes that reachable statements leave.
    left: BTreeSet<Label>,
    results: Values,
    summary: Summary,
}

impl Frame<'_> {
    fn assign(&mut self, local: LocalId, value: Option<Value>) {
        let Assignments { last, earlier } = &mut self.locals[local];
        // Within a stretch, an assignment overwrites the one before it.
        if let Some((before, stretch)) = last.replace((value, self.stretch))
            && stretch != self.stretch
        {
            *earlier = std::mem::take(earlier).with(before);
        }
    }

    fn record(&mut self, stmt: &Stmt, finding: Finding) {
        self.summary.findings.insert(stmt, finding);
    }

    fn add_effects(&mut self, stmt: &Stmt, effects: Effects) {
        self.summary.effects.add(effects);
        if effects == Effects::NONE {
            self.record(stmt, Finding::Inert);
        }
    }
}

/// Follows the calls of a program, and remembers them.
pub(super) struct Folding<'p> {
    program: &'p Program,
    /// Whether calls of a function are followed. The others may do anything.
    is_followed: &'p dyn Fn(FuncId) -> bool,
    fields: &'p [(FieldId, Value)],
    calls: BTreeMap<(FuncId, Vec<Option<Value>>), Rc<Summary>>,
    depth: usize,
}

impl<'p> Folding<'p> {
    pub(super) fn new(program: &'p Program, is_followed: &'p dyn Fn(FuncId) -> bool) -> Self {
        Self { program, is_followed, fields: &[], calls: BTreeMap::new(), depth: 0 }
    }

    /// Follows a call, of whose arguments some are known.
    pub(super) fn call(&mut self, func: FuncId, mut args: Vec<Option<Value>>) -> Rc<Summary> {
        if self.depth > DEPTH_MAX || !(self.is_followed)(func) {
            return Rc::new(Summary { effects: Effects::ANY, ..Summary::default() });
        }
        if self.calls.len() > CALLS_MAX {
            args.fill(None);
        }
        let key = (func, args);
        if let Some(known) = self.calls.get(&key) {
            return Rc::clone(known);
        }

        let function = &self.program.functions[func];
        let mut frame = Frame {
            faults: Faults::new(self.program, function),
            locals: SecondaryMap::new(),
            stretch: 0,
            left: BTreeSet::new(),
            results: Values::None,
            summary: Summary::default(),
        };
        for (param, value) in function.locals.keys().zip(&key.1) {
            frame.assign(param, value.clone());
        }
        self.block(&mut frame, &function.body);

        let summary = Rc::new(Summary { result: frame.results.known(), ..frame.summary });
        self.calls.insert(key, Rc::clone(&summary));
        summary
    }

    fn known(&self, frame: &Frame<'_>, operand: Operand) -> Option<Value> {
        match operand {
            Operand::Const(id) => Some(self.program.consts[id].value.clone()),
            Operand::Local(local) => {
                let Assignments { last, earlier } = &frame.locals[local];
                earlier.clone().with(last.as_ref()?.0.clone()).known()
            }
        }
    }

    fn all_known(&self, frame: &Frame<'_>, operands: &[Operand]) -> Option<Vec<Value>> {
        operands.iter().map(|operand| self.known(frame, *operand)).collect()
    }

    fn known_field(&self, field: FieldId) -> Option<Value> {
        self.fields.iter().find(|(known, _)| *known == field).map(|(_, value)| value.clone())
    }

    /// Returns whether the end of the block can be reached.
    fn block(&mut self, frame: &mut Frame<'_>, block: &Block) -> bool {
        self.depth += 1;
        let goes_on = block.stmts.iter().all(|stmt| self.stmt(frame, stmt));
        self.depth -= 1;
        goes_on
    }

    /// Follows a block that a run may enter or not.
    fn branch(&mut self, frame: &mut Frame<'_>, block: &Block) -> bool {
        frame.stretch += 1;
        let goes_on = self.block(frame, block);
        frame.stretch += 1;
        goes_on
    }

    /// Returns whether the next statement can be reached.
    fn stmt(&mut self, frame: &mut Frame<'_>, stmt: &Stmt) -> bool {
        match &stmt.kind {
            StmtKind::Assign(local, Rvalue::Choose(list)) => {
                frame.summary.effects.chooses = true;
                frame.assign(*local, None);
                return self.known(frame, *list).is_none_or(|list| list.size() > 0);
            }
            StmtKind::Assign(local, Rvalue::Call(callee, args)) => {
                let result = self.follow_call(frame, stmt, *callee, args);
                frame.assign(*local, result);
            }
            StmtKind::Assign(local, value) => {
                let known = self.value(frame, value);
                let faults = known.is_none() && frame.faults.may_occur_in(stmt);
                frame.add_effects(stmt, Effects { faults, ..Effects::NONE });
                frame.assign(*local, known);
            }
            StmtKind::Call(callee, args) => {
                self.follow_call(frame, stmt, *callee, args);
            }

            StmtKind::If(condition, then, other) => {
                let Some(holds) = self.known(frame, *condition).map(|it| it.as_bool()) else {
                    return self.branch(frame, then) | self.branch(frame, other);
                };
                frame.record(stmt, Finding::Decided(holds));
                return self.block(frame, if holds { then } else { other });
            }
            StmtKind::For { element, body, .. } => {
                // A local that has no value yet gets one in each round before it is read.
                for local in body.walk().filter_map(Stmt::assigns) {
                    if frame.locals[local].last.is_some() {
                        frame.locals[local].earlier = Values::Many;
                    }
                }
                frame.locals[*element].earlier = Values::Many;
                self.branch(frame, body);
            }
            StmtKind::Scope(label, body) => {
                let goes_on = self.block(frame, body);
                // A run that has left this scope has not passed the assignments on the ways out of other
                // scopes.
                frame.stretch += usize::from(frame.left.contains(label));
                return goes_on || frame.left.contains(label);
            }
            StmtKind::Leave(label) => {
                frame.left.insert(*label);
                return false;
            }
            StmtKind::Return(value) => {
                let known = value.and_then(|value| self.known(frame, value));
                frame.results = std::mem::take(&mut frame.results).with(known);
                return false;
            }

            StmtKind::Assert(condition, _) => {
                let faults = self.known(frame, *condition) != Some(Value::Bool(true));
                frame.add_effects(stmt, Effects { faults, ..Effects::NONE });
            }
            StmtKind::Node(NodeAction::StoreField(field, value))
                if self.known_field(*field).is_some_and(|it| Some(it) == self.known(frame, *value)) => {}
            StmtKind::Node(_) | StmtKind::Rule(_) => frame.summary.effects.acts = true,
        }
        true
    }

    /// Follows the call in a statement, and returns its result if that is known.
    fn follow_call(
        &mut self,
        frame: &mut Frame<'_>,
        stmt: &Stmt,
        callee: FuncId,
        args: &[Operand],
    ) -> Option<Value> {
        let called = self.call(callee, args.iter().map(|arg| self.known(frame, *arg)).collect());
        frame.add_effects(stmt, called.effects);
        called.result.clone()
    }

    fn value(&self, frame: &Frame<'_>, value: &Rvalue) -> Option<Value> {
        match value {
            Rvalue::Use(operand) => self.known(frame, *operand),
            Rvalue::Op(op, operands) => fold(*op, &self.all_known(frame, operands)?),
            Rvalue::List(items) => Some(Value::list(self.all_known(frame, items)?)),
            Rvalue::Make(tag, fields) => Some(Value::data(*tag, self.all_known(frame, fields)?)),
            Rvalue::Is(operand, tag) => Some(Value::Bool(self.known(frame, *operand)?.tag() == *tag)),
            Rvalue::Get(operand, tag, at) => {
                let whole = self.known(frame, *operand).filter(|whole| whole.tag() == *tag)?;
                Some(whole.fields()[*at as usize].clone())
            }
            Rvalue::NodeIs(node, kind) => {
                Some(Value::Bool(self.program.node_is(self.known(frame, *node)?.as_node(), *kind)))
            }
            Rvalue::Read(Ambient::Field(field)) => self.known_field(*field),
            Rvalue::Read(_) | Rvalue::Call(..) | Rvalue::Choose(_) => None,
        }
    }
}
