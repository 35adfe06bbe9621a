use crate::code::{At, Code, Instr, NO_STMT};
use crate::last;
use std::collections::BTreeMap;
use verdi_core::{Block, FuncId, Label, LocalId, Operand, Program, Rvalue, Span, Stmt, StmtKind};
use verdi_machine::Milestones;

/// Turns the body of a function into instructions.
pub(crate) fn flatten(program: &Program, func: FuncId, milestones: Option<&Milestones>) -> Code {
    let function = &program.functions[func];
    let mut layout = Layout {
        candidate_lists: function.candidate_lists(program),
        milestones: milestones.map(|milestones| (milestones, func)),
        ..Layout::default()
    };
    layout.todo.push(Todo::Stmts(&function.body.stmts));
    while let Some(todo) = layout.todo.pop() {
        layout.resume(todo);
    }
    layout.add(function.span, NO_STMT, Instr::Return(None));
    last::find(program, function, &mut layout.code);
    layout.code.accumulators = function.accumulators();
    layout.code
}

/// The target of a jump that is not known yet.
const LATER: At = At::MAX;

#[derive(Default)]
struct Layout<'a> {
    code: Code,
    /// What remains to be done, the next thing last: the stack that recursion would use.
    todo: Vec<Todo<'a>>,
    /// The enclosing scopes and loops, the innermost last.
    open: Vec<Open>,
    /// The number of statements that were begun.
    stmts: u32,
    candidate_lists: BTreeMap<LocalId, LocalId>,
    /// The [`Instr::RepeatChoice`] whose `choose` is the next one.
    repeat: Option<At>,
    /// The milestones to record, and the function that is laid out.
    milestones: Option<(&'a Milestones, FuncId)>,
}

/// Something that remains to be done.
enum Todo<'a> {
    /// Lay out these statements.
    Stmts(&'a [Stmt]),
    /// Lay out the second branch of an `If`, whose first is complete.
    Else { branch: At, other: &'a Block, span: Span },
    /// Set the target of the jump at this position.
    Land(At),
    /// End a loop, whose body is complete.
    EndLoop { next: At, span: Span },
    /// End a scope, whose body is complete.
    EndScope,
}

/// An enclosing scope or loop.
struct Open {
    label: Label,
    is_loop: bool,
    /// The jumps that leave it.
    exits: Vec<At>,
}

impl<'a> Layout<'a> {
    fn here(&self) -> At {
        self.code.instrs.len()
    }

    /// Adds an instruction of the statement that was begun last.
    fn emit(&mut self, span: Span, instr: Instr) -> At {
        self.add(span, self.stmts - 1, instr)
    }

    fn add(&mut self, span: Span, stmt: u32, instr: Instr) -> At {
        self.code.instrs.push(instr);
        self.code.spans.push(span);
        self.code.stmts.push(stmt);
        self.code.last.push(Vec::new());
        self.here() - 1
    }

    fn resume(&mut self, todo: Todo<'a>) {
        match todo {
            Todo::Stmts([]) => {}
            Todo::Stmts([first, rest @ ..]) => {
                self.todo.push(Todo::Stmts(rest));
                self.stmt(first);
            }
            Todo::Else { branch, other, span } => self.otherwise(branch, other, span),
            Todo::Land(at) => self.land(at),
            Todo::EndLoop { next, span } => {
                self.add(span, NO_STMT, Instr::Jump { to: next, leaves: 0 });
                self.land(next);
                self.close();
            }
            Todo::EndScope => self.close(),
        }
    }

    /// Begins the second branch, after a jump over it at the end of the first.
    fn otherwise(&mut self, branch: At, other: &'a Block, span: Span) {
        if other.stmts.is_empty() {
            return self.land(branch);
        }
        let over = self.add(span, NO_STMT, Instr::Jump { to: LATER, leaves: 0 });
        self.land(branch);
        self.todo.push(Todo::Land(over));
        self.todo.push(Todo::Stmts(&other.stmts));
    }

    /// Sets the target of the jump at a position to the next instruction.
    fn land(&mut self, from: At) {
        let here = self.here();
        if let Instr::Jump { to, .. }
        | Instr::Branch { otherwise: to, .. }
        | Instr::RepeatChoice { end: to, .. }
        | Instr::LoopNext { end: to, .. } = &mut self.code.instrs[from]
        {
            *to = here;
        }
    }

    /// Ends the innermost scope or loop. The jumps that leave it continue at the next instruction.
    fn close(&mut self) {
        for exit in self.open.pop().map(|open| open.exits).unwrap_or_default() {
            self.land(exit);
        }
    }

    fn stmt(&mut self, stmt: &'a Stmt) {
        if let Some(&chosen) = stmt.empties().and_then(|list| self.candidate_lists.get(&list)) {
            self.repeat = Some(self.add(stmt.span, NO_STMT, Instr::RepeatChoice { chosen, end: LATER }));
        }
        if let Some(flag) = self.milestones.and_then(|(milestones, func)| milestones.flag_at(func, stmt)) {
            self.add(stmt.span, NO_STMT, Instr::SetFlag(flag));
        }
        let first = self.here();
        self.stmts += 1;
        self.lay_out(stmt);
        if let Some(repeat) =
            self.repeat.take_if(|_| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Choose(_))))
        {
            self.land(repeat);
        }
        // The first instruction of a statement reads all its operands.
        let locals = stmt.operands().into_iter().filter_map(|operand| match operand {
            Operand::Local(local) => Some(local),
            Operand::Const(_) => None,
        });
        if let Some(reads) = self.code.last.get_mut(first) {
            reads.extend(locals);
        }
    }

    fn lay_out(&mut self, stmt: &'a Stmt) {
        let span = stmt.span;
        let instr = match &stmt.kind {
            StmtKind::If(cond, then, other) => {
                let branch = self.emit(span, Instr::Branch { cond: *cond, otherwise: LATER });
                self.todo.push(Todo::Else { branch, other, span });
                return self.todo.push(Todo::Stmts(&then.stmts));
            }
            StmtKind::For { label, element, list, body } => {
                self.emit(span, Instr::LoopStart(*list));
                let next = self.emit(span, Instr::LoopNext { element: *element, end: LATER });
                return self.enter(*label, true, Todo::EndLoop { next, span }, body);
            }
            StmtKind::Scope(label, body) => return self.enter(*label, false, Todo::EndScope, body),
            StmtKind::Leave(label) => return self.leave(*label, span),
            StmtKind::Assign(local, Rvalue::Call(func, args)) => {
                Instr::Call(Some(*local), *func, args.clone())
            }
            StmtKind::Assign(local, value) => Instr::Assign(*local, value.clone()),
            StmtKind::Call(func, args) => Instr::Call(None, *func, args.clone()),
            StmtKind::Return(value) => Instr::Return(*value),
            StmtKind::Assert(cond, why) => Instr::Assert(*cond, why.clone()),
            StmtKind::Node(action) => Instr::Node(action.clone()),
            StmtKind::Rule(action) => Instr::Rule(action.clone()),
        };
        self.emit(span, instr);
    }

    fn enter(&mut self, label: Label, is_loop: bool, end: Todo<'a>, body: &'a Block) {
        self.open.push(Open { label, is_loop, exits: Vec::new() });
        self.todo.push(end);
        self.todo.push(Todo::Stmts(&body.stmts));
    }

    fn leave(&mut self, label: Label, span: Span) {
        let Some(target) = self.open.iter().rposition(|open| open.label == label) else { return };
        let leaves = self.open[target..].iter().filter(|open| open.is_loop).count();
        let jump = self.emit(span, Instr::Jump { to: LATER, leaves });
        self.open[target].exits.push(jump);
    }
}
