//! Finds the code that constants do not switch off, by constant propagation through Core.
//!
//! The result only decides what is worth mentioning. Where the analysis gives up, it takes code to be dead,
//! and nothing is said about that.

use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{
    Context, FuncId, KindId, Label, LocalId, Op, Operand, Program, Rvalue, Span, Stmt, StmtKind, Value,
};
use verdi_machine::{Milestone, Milestones};

/// The most statements that an analysis visits, and the most calls that it follows one inside the other.
const STATEMENTS_MAX: u32 = 500_000;
const CALLS_MAX: usize = 64;

/// What is known of a value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Known {
    Value(Value),
    Constructor(u32),
    Nothing,
}

impl Known {
    fn tag(&self) -> Option<u32> {
        match self {
            Self::Value(Value::Data(tag, _)) | Self::Constructor(tag) => Some(*tag),
            Self::Value(_) | Self::Nothing => None,
        }
    }

    /// What is known of a value that is this one or another.
    fn join(self, other: &Self) -> Self {
        if self == *other {
            return self;
        }
        self.tag().filter(|tag| other.tag() == Some(*tag)).map_or(Self::Nothing, Self::Constructor)
    }

    pub(super) fn is_empty_list(&self) -> bool {
        matches!(self, Self::Value(Value::List(items)) if items.is_empty())
    }
}

/// The live code that begins at the functions and handlers that were entered so far.
pub(super) struct LiveCode<'a> {
    program: &'a Program,
    milestones: &'a Milestones,
    /// What the search has passed. The code after a wait is live only if that wait has ended in this way.
    passed: &'a BTreeSet<Milestone>,
    /// The constructors of the messages that it makes.
    pub(super) messages: BTreeSet<u32>,
    /// The timers that it starts.
    pub(super) timers: BTreeSet<(KindId, u32)>,
    /// Its waits, each with a kind that has it.
    pub(super) waits: BTreeMap<Span, KindId>,
    results: BTreeMap<(FuncId, Vec<Known>), Option<Known>>,
    statements_left: u32,
    open_calls: usize,
}

/// A function that is being analysed. A variable has one entry, which covers all paths so far.
struct Frame {
    func: FuncId,
    locals: FxHashMap<LocalId, Variable>,
    /// Grows wherever paths may part or meet.
    forks: u32,
    /// The scopes that some path leaves.
    left: BTreeSet<Label>,
    /// What the paths so far return; `None` if none does.
    result: Option<Known>,
}

struct Variable {
    known: Known,
    /// [`Frame::forks`] at its last assignment, if that is the only one whose value it can have.
    only_assigned_at: Option<u32>,
}

impl Frame {
    fn new(func: FuncId) -> Self {
        Self { func, locals: FxHashMap::default(), forks: 0, left: BTreeSet::new(), result: None }
    }

    fn assign(&mut self, local: LocalId, known: Known) {
        let variable = match self.locals.get(&local) {
            // Another path may keep the earlier value.
            Some(earlier) if earlier.only_assigned_at != Some(self.forks) => {
                Variable { known: known.join(&earlier.known), only_assigned_at: None }
            }
            Some(_) | None => Variable { known, only_assigned_at: Some(self.forks) },
        };
        self.locals.insert(local, variable);
    }
}

impl<'a> LiveCode<'a> {
    pub(super) fn new(milestones: &'a Milestones, passed: &'a BTreeSet<Milestone>) -> Self {
        Self {
            program: milestones.program(),
            milestones,
            passed,
            messages: BTreeSet::new(),
            timers: BTreeSet::new(),
            waits: BTreeMap::new(),
            results: BTreeMap::new(),
            statements_left: STATEMENTS_MAX,
            open_calls: 0,
        }
    }

    /// Enters the code of a handler, which is a statement of `dispatch`. Returns whether it can come to its
    /// end.
    pub(super) fn enter_handler(&mut self, dispatch: FuncId, code: &Stmt) -> bool {
        let mut frame = Frame::new(dispatch);
        self.stmt(&mut frame, code);
        frame.result.is_some()
    }

    /// Enters a function with any arguments. Returns its result, or `None` if it cannot return.
    pub(super) fn enter_function(&mut self, func: FuncId) -> Option<Known> {
        self.call(func, vec![Known::Nothing; self.program.functions[func].params])
    }

    fn call(&mut self, func: FuncId, args: Vec<Known>) -> Option<Known> {
        let key = (func, args);
        if let Some(known) = self.results.get(&key) {
            return known.clone();
        }
        if self.open_calls == CALLS_MAX {
            return None;
        }
        let mut frame = Frame::new(func);
        for (arg, position) in key.1.iter().zip(0..) {
            frame.assign(LocalId::from_u32(position), arg.clone());
        }
        let program = self.program;
        self.open_calls += 1;
        if self.stmts(&mut frame, &program.functions[func].body.stmts) {
            frame.result = Some(Known::Nothing);
        }
        self.open_calls -= 1;
        self.results.insert(key, frame.result.clone());
        frame.result
    }

    /// Returns whether some path goes on after the statements.
    fn stmts(&mut self, frame: &mut Frame, stmts: &[Stmt]) -> bool {
        stacker::maybe_grow(64 << 10, 1 << 20, || stmts.iter().all(|stmt| self.stmt(frame, stmt)))
    }

    /// Returns whether some path goes on after the statement.
    fn stmt(&mut self, frame: &mut Frame, stmt: &Stmt) -> bool {
        if self.statements_left == 0 || !self.pass(frame.func, stmt) {
            return false;
        }
        self.statements_left -= 1;
        match &stmt.kind {
            StmtKind::Assign(local, value) => {
                let Some(known) = self.rvalue(frame, *local, value) else { return false };
                frame.assign(*local, known);
                true
            }
            StmtKind::Call(func, args) => {
                let args = self.operands(frame, args);
                self.call(*func, args).is_some()
            }
            StmtKind::If(condition, then, otherwise) => match self.operand(frame, *condition) {
                Known::Value(Value::Bool(true)) => self.stmts(frame, &then.stmts),
                Known::Value(Value::Bool(false)) => self.stmts(frame, &otherwise.stmts),
                _ => {
                    let after_then = self.fork(frame, &then.stmts);
                    self.fork(frame, &otherwise.stmts) || after_then
                }
            },
            StmtKind::For { element, list, body, .. } => {
                if !self.operand(frame, *list).is_empty_list() {
                    // A round may read what an earlier one has assigned.
                    for local in body.walk().filter_map(Stmt::assigns).chain([*element]) {
                        if let Some(variable) = frame.locals.get_mut(&local) {
                            *variable = Variable { known: Known::Nothing, only_assigned_at: None };
                        }
                    }
                    self.fork(frame, &body.stmts);
                }
                true
            }
            StmtKind::Scope(label, body) => {
                let comes_to_end = self.stmts(frame, &body.stmts);
                frame.left.remove(label) || comes_to_end
            }
            StmtKind::Leave(label) => {
                frame.left.insert(*label);
                false
            }
            StmtKind::Return(value) => {
                let known = value.map_or(Known::Nothing, |value| self.operand(frame, value));
                frame.result = Some(match &frame.result {
                    Some(earlier) => known.join(earlier),
                    None => known,
                });
                false
            }
            StmtKind::Assert(condition, _) => {
                self.operand(frame, *condition) != Known::Value(Value::Bool(false))
            }
            StmtKind::Node(_) | StmtKind::Rule(_) => true,
        }
    }

    /// Like [`Self::stmts`], for statements that only some paths run.
    fn fork(&mut self, frame: &mut Frame, stmts: &[Stmt]) -> bool {
        frame.forks += 1;
        let goes_on = self.stmts(frame, stmts);
        frame.forks += 1;
        goes_on
    }

    /// Notes the milestone of a statement. Returns whether the statement is live.
    fn pass(&mut self, func: FuncId, stmt: &Stmt) -> bool {
        match (self.milestones.at(func, stmt), self.program.functions[func].context) {
            (Some(Milestone::Started(kind, timer)), _) => {
                self.timers.insert((kind, timer));
            }
            (Some(Milestone::WaitBegan(wait)), Context::Node(kind)) => {
                self.waits.entry(wait).or_insert(kind);
            }
            (Some(end @ (Milestone::WaitAnswered(_) | Milestone::WaitResumed(_))), _) => {
                return self.passed.contains(&end);
            }
            _ => {}
        }
        true
    }

    /// What is assigned to a local; `None` if the path ends here.
    fn rvalue(&mut self, frame: &Frame, local: LocalId, value: &Rvalue) -> Option<Known> {
        let known = self.operands(frame, &value.operands());
        let constant = |known: &Known| match known {
            Known::Value(value) => Some(value.clone()),
            Known::Constructor(_) | Known::Nothing => None,
        };
        let values: Option<Vec<Value>> = known.iter().map(constant).collect();
        let zero = Known::Value(Value::Int(0));
        let result = match value {
            Rvalue::Use(_) => return known.into_iter().next(),
            Rvalue::Call(func, _) => return self.call(*func, known),
            Rvalue::Make(tag, _) => {
                if self.program.functions[frame.func].locals[local].ty == self.program.special.message {
                    self.messages.insert(*tag);
                }
                let made = values.map(|fields| Value::data(*tag, fields));
                return Some(made.map_or(Known::Constructor(*tag), Known::Value));
            }
            Rvalue::Choose(_) if known[0].is_empty_list() => return None,
            // A limit of 0 switches off what has to count up to it, as in `when restarts < limit`.
            Rvalue::Op(Op::Lt, _) if values.is_none() && known[1] == zero => Some(Value::Bool(false)),
            Rvalue::Op(Op::Gt, _) if values.is_none() && known[0] == zero => Some(Value::Bool(false)),
            Rvalue::Op(op, _) => values.and_then(|args| verdi_interp::apply(self.program, *op, args)),
            Rvalue::List(_) => values.map(Value::list),
            Rvalue::Is(_, tag) => known[0].tag().map(|own| Value::Bool(own == *tag)),
            Rvalue::Get(_, tag, field) => match &known[0] {
                Known::Value(Value::Data(own, fields)) if own == tag => fields.get(*field as usize).cloned(),
                _ => None,
            },
            Rvalue::NodeIs(..) | Rvalue::Read(_) | Rvalue::Choose(_) => None,
        };
        Some(result.map_or(Known::Nothing, Known::Value))
    }

    fn operands(&self, frame: &Frame, operands: &[Operand]) -> Vec<Known> {
        operands.iter().map(|operand| self.operand(frame, *operand)).collect()
    }

    fn operand(&self, frame: &Frame, operand: Operand) -> Known {
        match operand {
            Operand::Const(id) => Known::Value(self.program.consts[id].value.clone()),
            Operand::Local(local) => frame.locals.get(&local).map_or(Known::Nothing, |it| it.known.clone()),
        }
    }
}
