//! Walking over statements: [`Block::walk`] visits every one, and the methods of [`Stmt`] say what each one reads,
//! assigns, calls and contains.
//!
//! An analysis that has to see every statement iterates over `walk`. One that follows control flow recurses by itself,
//! and its `match` lists every kind of statement, so that a new kind is a compile error there.

use crate::StmtKind::*;
use crate::{Block, Fire, FuncId, Function, Label, LocalId, Operand, Program, RuleAction, Rvalue, Stmt};
use std::collections::BTreeSet;
use std::iter;

impl Block {
    /// Every statement of the block in the order of the text, nested ones included: each statement comes before those
    /// inside it, and the first branch of an `If` before the second. Nesting of any depth needs no stack.
    ///
    /// A statement's position in the walk of its function's body identifies it: that is how the interpreter reports
    /// which statements run.
    pub fn walk(&self) -> impl Iterator<Item = &Stmt> {
        // The rest of each block that was entered, the innermost last.
        let mut open = vec![self.stmts.iter()];
        iter::from_fn(move || {
            loop {
                match open.last_mut()?.next() {
                    Some(stmt) => {
                        open.extend(stmt.blocks().rev().map(|block| block.stmts.iter()));
                        return Some(stmt);
                    }
                    None => drop(open.pop()),
                }
            }
        })
    }

    /// The events that its statements fire, in the order of [`Block::walk`]; not those of the functions that it calls.
    pub fn fires(&self) -> impl Iterator<Item = &Fire> {
        self.walk().filter_map(|stmt| match &stmt.kind {
            Rule(RuleAction::Fire(fire)) => Some(fire),
            _ => None,
        })
    }
}

/// Whether every path that begins in some code reaches its end, or the end of the scope or loop `own` whose body it is.
/// `code` has all its statements, in the order of [`Block::walk`].
pub(crate) fn is_closed<'s>(code: impl Iterator<Item = &'s Stmt>, own: Option<Label>) -> bool {
    let mut inside = BTreeSet::from_iter(own);
    for stmt in code {
        match &stmt.kind {
            Scope(label, _) | For { label, .. } => {
                inside.insert(*label);
            }
            Leave(label) if inside.contains(label) => {}
            Leave(_) | Return(_) => return false,
            Assign(..) | Call(..) | If(..) | Assert(..) | Node(_) | Rule(_) => {}
        }
    }
    true
}

impl Program {
    /// Some functions and all that they call, directly or not.
    pub fn with_callees(&self, from: impl IntoIterator<Item = FuncId>) -> BTreeSet<FuncId> {
        let (mut found, mut todo) = (BTreeSet::new(), Vec::from_iter(from));
        while let Some(func) = todo.pop() {
            if found.insert(func) {
                todo.extend(self.functions[func].body.walk().filter_map(Stmt::callee));
            }
        }
        found
    }
}

impl Function {
    /// The value that it computes and returns, if it does nothing else: `x = value; return x`.
    pub fn sole_value(&self) -> Option<&Rvalue> {
        match self.body.stmts.as_slice() {
            [
                Stmt { kind: Assign(local, value), .. },
                Stmt { kind: Return(Some(Operand::Local(result))), .. },
            ] if local == result => Some(value),
            _ => None,
        }
    }

    /// Whether it only returns the packets in flight, or the first one of each queue.
    pub fn lists_packets(&self) -> bool {
        use crate::Ambient::{DistinctPackets, Heads, Packets};
        matches!(self.sole_value(), Some(Rvalue::Read(Packets | DistinctPackets | Heads)))
    }
}

impl Stmt {
    /// The blocks directly inside it, in order.
    pub fn blocks(&self) -> impl DoubleEndedIterator<Item = &Block> {
        let blocks = match &self.kind {
            If(_, then, other) => [Some(then), Some(other)],
            For { body, .. } | Scope(_, body) => [Some(body), None],
            Assign(..) | Call(..) | Leave(_) | Return(_) | Assert(..) | Node(_) | Rule(_) => [None, None],
        };
        blocks.into_iter().flatten()
    }

    /// The blocks directly inside it, to be changed.
    pub fn blocks_mut(&mut self) -> impl DoubleEndedIterator<Item = &mut Block> {
        let blocks = match &mut self.kind {
            If(_, then, other) => [Some(then), Some(other)],
            For { body, .. } | Scope(_, body) => [Some(body), None],
            Assign(..) | Call(..) | Leave(_) | Return(_) | Assert(..) | Node(_) | Rule(_) => [None, None],
        };
        blocks.into_iter().flatten()
    }

    /// The operands that the statement itself reads, in order; not those of statements inside it.
    pub fn operands(&self) -> Vec<Operand> {
        match &self.kind {
            Assign(_, value) => value.operands(),
            Call(_, args) => args.clone(),
            If(operand, ..) | For { list: operand, .. } | Assert(operand, _) => vec![*operand],
            Scope(..) | Leave(_) => Vec::new(),
            Return(value) => value.iter().copied().collect(),
            Node(action) => action.operands(),
            Rule(action) => action.operands(),
        }
    }

    /// The local that the statement itself assigns: that of an `Assign`, or the element of a loop.
    pub fn assigns(&self) -> Option<LocalId> {
        match &self.kind {
            Assign(local, _) | For { element: local, .. } => Some(*local),
            Call(..) | If(..) | Scope(..) | Leave(_) | Return(_) | Assert(..) | Node(_) | Rule(_) => None,
        }
    }

    /// The function that the statement itself calls.
    pub fn callee(&self) -> Option<FuncId> {
        match &self.kind {
            Assign(_, value) => value.callee(),
            Call(callee, _) => Some(*callee),
            If(..) | For { .. } | Scope(..) | Leave(_) | Return(_) | Assert(..) | Node(_) | Rule(_) => None,
        }
    }
}

impl Rvalue {
    /// The operands that it reads, in order.
    pub fn operands(&self) -> Vec<Operand> {
        match self {
            Self::Op(_, operands) | Self::List(operands) => operands.clone(),
            Self::Make(_, operands) | Self::Call(_, operands) => operands.clone(),
            Self::Use(operand) | Self::Is(operand, _) | Self::Get(operand, ..) => vec![*operand],
            Self::NodeIs(operand, _) | Self::Choose(operand) => vec![*operand],
            Self::Read(ambient) => ambient.operands(),
        }
    }

    /// The function that it calls.
    pub fn callee(&self) -> Option<FuncId> {
        match self {
            Self::Call(callee, _) => Some(*callee),
            Self::Use(_) | Self::Op(..) | Self::List(_) | Self::Make(..) => None,
            Self::Is(..) | Self::Get(..) | Self::NodeIs(..) | Self::Read(_) | Self::Choose(_) => None,
        }
    }
}
