//! The transfer functions of control flow: calls, branches, scopes and loops.

use super::Hazard;
use super::analysis::{Analysis, Exit, Frame, Jump, ShuffledLoop, State, Target};
use super::domain::{ANY_BITS, AbstractValue, Dependence, OrderCause};
use super::writes::EFFECT_CELLS;
use crate::reduce::Reason;
use crate::*;

/// The most statements that are followed for one function of the machine before it is refused.
const STEPS_MAX: u64 = 4_000_000;

/// The deepest nesting of blocks and calls that is followed.
const NESTING_MAX: usize = 1000;

/// The most rounds of a loop in a fixed order that are followed until what is known stays the same.
const ROUNDS_MAX: usize = 12;

impl<'a> Analysis<'a> {
    /// Follows a call. Returns what is known about its result.
    pub(super) fn call(
        &mut self,
        span: Span,
        func: FuncId,
        args: Vec<AbstractValue>,
        state: &mut State,
    ) -> Result<Option<AbstractValue>, Reason> {
        let function = &self.program.functions[func];
        let outside = self.places + EFFECT_CELLS;
        let mut inside = State { cells: state.cells[..outside].to_vec() };
        inside.cells.extend(args);
        inside.cells.resize(outside + function.locals.len(), AbstractValue::UNSET);
        let loops = self.loops.len();
        self.frames.push(Frame { function, loops, targets: Vec::new(), returned: None, value: None });
        let end = match self.takes_arguments && self.frames.len() == 1 {
            true => self.case(function, inside)?,
            false => self.block(&function.body, Some(inside), span)?,
        };
        if let Some(end) = end {
            self.emit(span, Jump::Return, end, None);
        }
        let frame = self.frames.pop();
        if let Some(Frame { returned: Some(after), value, .. }) = frame {
            state.cells[..outside].copy_from_slice(&after.cells[..outside]);
            return Ok(value);
        }
        Ok(None)
    }

    /// Follows a part of a [case](super::cases), whose arguments are renamed with the world.
    fn case(&mut self, function: &'a Function, start: State) -> Result<Option<State>, Reason> {
        let mut state = Some(start);
        for stmt in &function.body.stmts {
            let Some(mut now) = state else { break };
            state = match super::cases::argument(self.program, stmt) {
                Some((local, id)) if self.renaming.touches(&self.program.consts[id].value) => {
                    now.cells[self.local(local).0] = self.renamed(function.locals[local].ty);
                    Some(now)
                }
                _ => self.stmt(stmt, now)?,
            };
        }
        Ok(state)
    }

    /// Ends a path that continues elsewhere. If it leaves a shuffled loop, it is kept until the whole loop has been
    /// followed.
    fn emit(&mut self, span: Span, to: Jump, mut state: State, value: Option<AbstractValue>) {
        let on_order = Dependence::OnOrder(span, OrderCause::Rounds);
        let loops = self.loops.len();
        let last = self.frames.len() - 1;
        let frame = &mut self.frames[last];
        let place = match to {
            Jump::Label(label) => {
                let Some(target) = frame.targets.iter_mut().rev().find(|target| target.label == label) else {
                    return;
                };
                (target.loops == loops).then_some(&mut target.state)
            }
            Jump::Return => (frame.loops == loops).then_some(&mut frame.returned),
        };
        let Some(place) = place else {
            return self.loops[loops - 1].exits.push(Exit { to, state, value });
        };
        if to == Jump::Return {
            // The caller reads no locals, so they need not be joined.
            state.cells.truncate(self.places + EFFECT_CELLS);
        }
        *place = join(place.take(), Some(state), on_order);
        if let (Jump::Return, Some(value)) = (to, value) {
            frame.value = Some(frame.value.map_or(value, |known| known.or(value, on_order)));
        }
    }

    pub(super) fn block(
        &mut self,
        block: &'a Block,
        start: Option<State>,
        span: Span,
    ) -> Result<Option<State>, Reason> {
        self.nesting += 1;
        if self.nesting > NESTING_MAX {
            return self.refuse(span, "this is nested too deeply to analyze");
        }
        let mut state = start;
        for stmt in &block.stmts {
            let Some(now) = state else { break };
            state = self.stmt(stmt, now)?;
        }
        self.nesting -= 1;
        Ok(state)
    }

    fn stmt(&mut self, stmt: &'a Stmt, mut state: State) -> Result<Option<State>, Reason> {
        let span = stmt.span;
        self.steps += 1;
        if self.steps > STEPS_MAX {
            return self.refuse(span, "this is too large to analyze");
        }
        match &stmt.kind {
            StmtKind::If(cond, then, other) => {
                let known = self.equivariant(span, *cond, &state)?;
                if let Some(holds) = self.decided(known) {
                    return self.block(if holds { then } else { other }, Some(state), span);
                }
                let then = self.block(then, Some(state.clone()), span)?;
                let other = self.block(other, Some(state), span)?;
                let on_order = Dependence::OnOrder(span, OrderCause::Rounds);
                return Ok(join(then, other, on_order));
            }
            StmtKind::Scope(label, body) => {
                self.open(*label);
                let end = self.block(body, Some(state), span)?;
                return Ok(self.close(span, end));
            }
            StmtKind::For { label, element, list, body } => {
                let list = self.operand(span, *list, &state)?;
                let list = self.check_settled(span, list)?;
                return match list.dependence {
                    Dependence::Shuffled(distinct) => {
                        self.shuffled(span, *label, *element, (list, distinct), body, state)
                    }
                    Dependence::Unset
                    | Dependence::Constant(_)
                    | Dependence::EmptyList
                    | Dependence::Equivariant
                    | Dependence::Drawn(_)
                    | Dependence::DrawnPair(_)
                    | Dependence::MadeOfDraws(..)
                    | Dependence::Accumulated(..)
                    | Dependence::OnOrder(..) => self.in_order(span, *label, *element, list, body, state),
                };
            }
            StmtKind::Leave(label) => {
                self.emit(span, Jump::Label(*label), state, None);
                return Ok(None);
            }
            StmtKind::Return(value) => {
                let value = value.map(|value| self.operand(span, value, &state)).transpose()?;
                self.emit(span, Jump::Return, state, value);
                return Ok(None);
            }
            StmtKind::Assign(local, value) => {
                let ty = self.frame().function.locals[*local].ty;
                let known = self.value(stmt, value, ty, &mut state)?;
                state.cells[self.local(*local).0] = known;
            }
            StmtKind::Call(func, args) => {
                let args = args.iter().map(|arg| self.operand(span, *arg, &state));
                let args = args.collect::<Result<_, _>>()?;
                self.call(span, *func, args, &mut state)?;
            }
            StmtKind::Assert(cond, _) => {
                self.equivariant(span, *cond, &state)?;
                self.may_fault(span, "this `assert` may fail");
            }
            StmtKind::Node(action) => self.node_action(span, action, &mut state)?,
            StmtKind::Rule(action) => self.rule_action(span, action, &mut state)?,
        }
        Ok(Some(state))
    }

    /// Begins a scope or loop.
    pub(super) fn open(&mut self, label: Label) {
        let loops = self.loops.len();
        self.frame().targets.push(Target { label, loops, state: None });
    }

    /// Ends the innermost scope or loop. Joins the paths that reach its end with those that left it early.
    pub(super) fn close(&mut self, span: Span, end: Option<State>) -> Option<State> {
        let left = self.frame().targets.pop().and_then(|target| target.state);
        let on_order = Dependence::OnOrder(span, OrderCause::Rounds);
        join(end, left, on_order)
    }

    /// Follows a loop over a list whose order is renamed with the world.
    fn in_order(
        &mut self,
        span: Span,
        label: Label,
        element: LocalId,
        list: AbstractValue,
        body: &'a Block,
        state: State,
    ) -> Result<Option<State>, Reason> {
        let mut head = state;
        for _ in 0..ROUNDS_MAX {
            self.open(label);
            let mut start = head.clone();
            let ty = self.frame().function.locals[element].ty;
            let drawn = AbstractValue {
                dependence: Dependence::Equivariant,
                has_nodes: list.has_nodes && self.renamed(ty).has_nodes,
                bits: list.bits,
            };
            start.cells[self.local(element).0] = drawn;
            let end = self.block(body, Some(start), span)?;
            let on_order = Dependence::OnOrder(span, OrderCause::Rounds);
            let mut next = join(Some(head.clone()), end, on_order).unwrap_or_else(|| head.clone());
            if next == head {
                return Ok(self.close(span, Some(head)));
            }
            self.close(span, None);
            for (next, before) in next.cells.iter_mut().zip(&head.cells) {
                // An int that grows once may continue to grow.
                next.bits = if next.bits == before.bits { next.bits } else { ANY_BITS };
            }
            head = next;
        }
        self.refuse(span, "this loop is too complex to analyze")
    }

    /// Continues after a shuffled loop that paths leave early. Which round leaves it depends on the order of the nodes,
    /// so all ways out must have the same result.
    pub(super) fn exits(&mut self, mut looped: ShuffledLoop) -> Result<(), Reason> {
        let span = looped.span;
        let Some(first) = looped.exits.pop() else { return Ok(()) };
        if looped.exits.iter().any(|exit| exit.to != first.to) {
            return self.refuse(
                span,
                format!("which exit this loop takes depends on the order of the nodes of `{}`", self.name),
            );
        }
        if let Some(reason) = looped.fault {
            let text =
                format!("{}, in a loop over the nodes of `{}` that stops early", reason.text, self.name);
            let reason = Reason::new(reason.span, text);
            if !self.lenient {
                return Err(reason);
            }
            self.provisos.push(reason);
            self.hazards.push(Hazard::EarlyExit(span));
        }
        let on_order = Dependence::OnOrder(span, OrderCause::Rounds);
        let same = |known: AbstractValue, others: Vec<AbstractValue>| {
            let fixed = matches!(known.dependence, Dependence::Constant(_));
            let all = fixed && others.iter().all(|other| other.dependence == known.dependence);
            if all { known } else { known.with(on_order) }
        };
        let mut state = first.state;
        for cell in looped.written {
            let others = looped.exits.iter().map(|exit| exit.state.cells[cell.0]).collect();
            state.cells[cell.0] = same(state.cells[cell.0], others);
        }
        let values = looped.exits.iter().filter_map(|exit| exit.value).collect();
        let value = first.value.map(|value| same(value, values));
        self.emit(span, first.to, state, value);
        Ok(())
    }
}

/// What is known where two paths join; `None` is a path that does not get there.
pub(super) fn join(a: Option<State>, b: Option<State>, on_order: Dependence) -> Option<State> {
    match (a, b) {
        (Some(mut a), Some(b)) => {
            // Most locals have no value yet, or the same one.
            let may_change =
                |(a, b): &(&mut AbstractValue, &AbstractValue)| **b != AbstractValue::UNSET && **a != **b;
            for (a, b) in a.cells.iter_mut().zip(&b.cells).filter(may_change) {
                *a = a.or(*b, on_order);
            }
            Some(a)
        }
        (a, b) => a.or(b),
    }
}
