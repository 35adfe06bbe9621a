//! Removes the code that the parameters of a service rule out, such as that of other isolation levels.
//!
//! Much of a service's code is of this kind. Without it, there is less to analyse, to compile and to run. The
//! pass only deletes statements, so other passes find the shapes that lowering has made.

use super::folding::{Finding, Folding, Summary};
use crate::{Block, Context, FuncId, Function, Label, LocalId, Operand, Program, Stmt, StmtKind};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// The program in which the library's pure functions and functions of nodes are pruned. It has the same
/// worlds and steps, apart from the limits on work and size.
pub fn pruned(program: &Program) -> Program {
    let is_pruned = |func: FuncId| {
        let function = &program.functions[func];
        matches!(function.context, Context::Node(_) | Context::Pure)
            && program.library_files.contains(&function.span.file)
    };
    // The arguments of a service are pure functions without parameters.
    let is_followed = |func: FuncId| {
        let function = &program.functions[func];
        is_pruned(func) || function.context == Context::Pure && function.params == 0
    };

    let mut folding = Folding::new(program, &is_followed);
    let mut pruned = program.clone();
    for (func, function) in program.functions.iter().filter(|(func, _)| is_pruned(*func)) {
        let summary = folding.call(func, vec![None; function.params]);
        pruned.functions[func].body = pruned_body(function, &summary);
    }
    pruned
}

fn pruned_body(function: &Function, summary: &Summary) -> Block {
    let mut pruner =
        Pruner { summary, left: BTreeSet::new(), is_needed: SecondaryMap::new(), reads: SecondaryMap::new() };
    let mut body = Block::default();
    pruner.copy_reachable(&function.body, &mut body);
    pruner.remove_unused(&mut body);
    body
}

struct Pruner<'a> {
    summary: &'a Summary,
    /// The scopes that a statement leaves.
    left: BTreeSet<Label>,
    /// Whether some assignment to a local has an effect.
    is_needed: SecondaryMap<LocalId, bool>,
    /// The number of statements that read each local.
    reads: SecondaryMap<LocalId, usize>,
}

impl Pruner<'_> {
    /// Copies the statements that can run. Returns whether the end of the block can be reached.
    fn copy_reachable(&mut self, from: &Block, to: &mut Block) -> bool {
        from.stmts.iter().all(|stmt| self.copy_stmt(stmt, to))
    }

    /// Returns whether the next statement can be reached.
    fn copy_stmt(&mut self, stmt: &Stmt, to: &mut Block) -> bool {
        let finding = self.summary.of(stmt);
        let mut copy = |block: &Block| {
            let mut copied = Block::default();
            let goes_on = self.copy_reachable(block, &mut copied);
            (copied, goes_on)
        };

        let (kind, goes_on) = match (&stmt.kind, finding) {
            (StmtKind::If(_, then, other), Some(Finding::Decided(holds))) => {
                return self.copy_reachable(if holds { then } else { other }, to);
            }
            (StmtKind::If(condition, then, other), _) => {
                let [(then, then_goes_on), (other, other_goes_on)] = [then, other].map(copy);
                (StmtKind::If(*condition, then, other), then_goes_on || other_goes_on)
            }
            (&StmtKind::For { label, element, list, ref body }, _) => {
                (StmtKind::For { label, element, list, body: copy(body).0 }, true)
            }
            (StmtKind::Scope(label, body), _) => {
                let (mut body, mut goes_on) = copy(body);
                goes_on |= self.left.contains(label);
                body.stmts.pop_if(|last| last.kind == StmtKind::Leave(*label));
                (StmtKind::Scope(*label, body), goes_on)
            }
            (StmtKind::Leave(label), _) => {
                self.left.insert(*label);
                (stmt.kind.clone(), false)
            }
            (StmtKind::Return(_), _) => (stmt.kind.clone(), false),

            (StmtKind::Call(..) | StmtKind::Assert(..), Some(Finding::Inert)) => return true,
            (StmtKind::Assign(local, _), _) => {
                self.is_needed[*local] |= finding != Some(Finding::Inert);
                (stmt.kind.clone(), true)
            }
            (StmtKind::Call(..) | StmtKind::Assert(..) | StmtKind::Node(_) | StmtKind::Rule(_), _) => {
                (stmt.kind.clone(), true)
            }
        };

        for local in locals_read(to.stmts.push_mut(Stmt { span: stmt.span, kind })) {
            self.reads[local] += 1;
        }
        goes_on
    }

    /// Removes the assignments that nothing reads, and the statements that are then empty. It goes backwards,
    /// because their operands may become unused in turn.
    fn remove_unused(&mut self, block: &mut Block) {
        let mut kept = Vec::with_capacity(block.stmts.len());
        while let Some(mut stmt) = block.stmts.pop() {
            for inner in stmt.blocks_mut().rev() {
                self.remove_unused(inner);
            }

            let is_unused = match &stmt.kind {
                StmtKind::Assign(local, _) => self.reads[*local] == 0 && !self.is_needed[*local],
                StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => {
                    stmt.blocks().all(|inner| inner.stmts.is_empty())
                }
                StmtKind::Call(..) | StmtKind::Leave(_) | StmtKind::Return(_) | StmtKind::Assert(..) => false,
                StmtKind::Node(_) | StmtKind::Rule(_) => false,
            };
            if !is_unused {
                kept.push(stmt);
                continue;
            }
            for local in locals_read(&stmt) {
                self.reads[local] -= 1;
            }
        }

        kept.reverse();
        block.stmts = kept;
    }
}

fn locals_read(stmt: &Stmt) -> impl Iterator<Item = LocalId> + use<> {
    stmt.operands().into_iter().filter_map(|operand| match operand {
        Operand::Local(local) => Some(local),
        Operand::Const(_) => None,
    })
}
