//! Strict properties: those that fault in a world if they would in any order of the nodes.
//!
//! A quantifier stops at the first node that decides it, and a sum of large terms may overflow in only some orders. Its strict form looks at
//! all nodes, and asserts that each term is small. It has the value of the property wherever it does not fault, so a search in which nothing
//! faults has the answers of the original program. Whether the result is symmetric is left to the analysis.

use super::domain::TERM_BITS;
use super::{Group, Hazard};
use crate::walk::is_closed;
use crate::*;
use std::collections::{BTreeMap, BTreeSet};

/// Terms are less than this in magnitude.
const TERM_LIMIT: i64 = 1 << (TERM_BITS - 1);

/// The program with strict properties, as far as the provisos of these groups require it.
pub fn with_strict_properties(program: &Program, groups: &[Group]) -> Program {
    let hazards = groups.iter().flat_map(|group| &group.hazards).copied().collect();
    let mut rewriter = Rewriter { program: program.clone(), hazards, copies: BTreeMap::new() };
    let mut properties = program.properties.clone();
    for part in properties.values_mut().flat_map(|property| &mut property.parts) {
        part.func = rewriter.copy(part.func);
    }
    let constraint = program.constraint.map(|func| rewriter.copy(func));
    Program { properties, constraint, ..rewriter.program }
}

struct Rewriter {
    program: Program,
    hazards: Vec<Hazard>,
    /// Functions are copied, because handlers may call them too.
    copies: BTreeMap<FuncId, FuncId>,
}

impl Rewriter {
    /// The strict form of a function.
    fn copy(&mut self, func: FuncId) -> FuncId {
        if let Some(copy) = self.copies.get(&func) {
            return *copy;
        }
        let mut function = self.program.functions[func].clone();
        let mut body = function.body.clone();
        let labels = body.walk().filter_map(|stmt| match stmt.kind {
            StmtKind::For { label, .. } | StmtKind::Scope(label, _) => Some(label.0 + 1),
            _ => None,
        });
        let mut next_label = labels.max().unwrap_or(0);
        self.block(&mut body, &mut function, &mut next_label);
        let name = format!("{} (strict)", function.name).into();
        let copy = self.program.functions.push(Function { name, body, ..function });
        self.copies.insert(func, copy);
        copy
    }

    /// Rewrites a block. `function` still has its original body.
    fn block(&mut self, block: &mut Block, function: &mut Function, next_label: &mut u32) {
        for mut stmt in std::mem::take(&mut block.stmts) {
            let span = stmt.span;
            match &mut stmt.kind {
                StmtKind::Assign(_, Rvalue::Call(callee, _)) | StmtKind::Call(callee, _) => {
                    *callee = self.copy(*callee);
                }
                StmtKind::Assign(_, Rvalue::Op(Op::Add | Op::Sub, operands)) => {
                    if let Some(at) = (0..2).find(|at| self.hazards.contains(&Hazard::Term(span, *at))) {
                        operands[at] = self.small_term(span, operands[at], function, block);
                    }
                }
                StmtKind::Scope(label, body)
                    if self.stops_early(body) && only_sets_flag(function, *label) =>
                {
                    go_on(body, *label, None, next_label);
                }
                _ => {}
            }
            stmt.blocks_mut().for_each(|inner| self.block(inner, function, next_label));
            block.stmts.push(stmt);
        }
    }

    fn stops_early(&self, block: &Block) -> bool {
        let is_hazard = |stmt: &Stmt| self.hazards.contains(&Hazard::EarlyExit(stmt.span));
        block.walk().any(|stmt| matches!(stmt.kind, StmtKind::For { .. }) && is_hazard(stmt))
    }

    /// Appends statements that fault unless a term is small. Returns it in a form in which the analysis sees that.
    fn small_term(&mut self, span: Span, term: Operand, function: &mut Function, to: &mut Block) -> Operand {
        let (types, limit) =
            ([self.program.special.int, self.program.special.bool], self.program.int(TERM_LIMIT));
        let [rest, is_small] = types.map(|ty| function.locals.push(Local { name: "".into(), ty }));
        let kinds = [
            StmtKind::Assign(rest, Rvalue::Op(Op::Rem, vec![term, limit])),
            StmtKind::Assign(is_small, Rvalue::Op(Op::Eq, vec![Operand::Local(rest), term])),
            StmtKind::Assert(Operand::Local(is_small), "the term is small".into()),
        ];
        to.stmts.extend(kinds.map(|kind| Stmt { span, kind }));
        Operand::Local(rest)
    }
}

/// Whether all that a scope leaves behind is a flag, which is set to one constant just before each `Leave` and nowhere else. Then more rounds
/// of its loops do not change the result.
fn only_sets_flag(function: &Function, label: Label) -> bool {
    let scope = function.body.walk().find_map(|stmt| match &stmt.kind {
        StmtKind::Scope(own, body) if *own == label => Some(body),
        _ => None,
    });
    let Some(scope) = scope else { return false };
    let leaves = |stmt: &Stmt| matches!(stmt.kind, StmtKind::Leave(target) if target == label);
    let blocks = scope.walk().flat_map(Stmt::blocks);
    let before_leaves = blocks.flat_map(|block| block.stmts.windows(2)).filter(|pair| leaves(&pair[1]));
    let settings = before_leaves.filter_map(|pair| match pair[0].kind {
        StmtKind::Assign(flag, Rvalue::Use(Operand::Const(value))) => Some((flag, value)),
        _ => None,
    });
    let settings: Vec<(LocalId, ConstId)> = settings.collect();
    let Some(&(flag, value)) = settings.first() else { return false };
    let count = |block: &Block, is: &dyn Fn(&Stmt) -> bool| block.walk().filter(|stmt| is(stmt)).count();
    let others: BTreeSet<LocalId> =
        scope.walk().filter_map(Stmt::assigns).filter(|local| *local != flag).collect();
    let reads_other = |stmt: &Stmt| {
        stmt.operands()
            .iter()
            .any(|operand| matches!(operand, Operand::Local(local) if others.contains(local)))
    };
    settings.iter().all(|setting| *setting == (flag, value))
        && count(scope, &leaves) == settings.len()
        && count(scope, &|stmt| stmt.assigns() == Some(flag)) == settings.len()
        && count(&function.body, &reads_other) == count(scope, &reads_other)
        && is_closed(scope.walk(), Some(label))
}

/// Lets the loops of a block go on with their next round instead of leaving a scope. `round` is the label that ends the innermost one.
fn go_on(block: &mut Block, scope: Label, round: Option<Label>, next_label: &mut u32) {
    for stmt in &mut block.stmts {
        let span = stmt.span;
        match &mut stmt.kind {
            StmtKind::Leave(target) if *target == scope => *target = round.unwrap_or(scope),
            StmtKind::For { body, .. } => {
                let round = Label(*next_label);
                *next_label += 1;
                go_on(body, scope, Some(round), next_label);
                let kind = StmtKind::Scope(round, std::mem::take(body));
                body.stmts.push(Stmt { span, kind });
            }
            _ => stmt.blocks_mut().for_each(|inner| go_on(inner, scope, round, next_label)),
        }
    }
}
