//! Core's statements as positions for counters.

use verdi_core::{Block, FuncId, Function, Program, Span, Stmt, StmtKind};

/// The kind of a statement, as far as counting is concerned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// An assignment to a local.
    Assign,
    /// An `if`.
    If,
    /// A loop.
    Loop,
    /// A group of statements, which is not counted itself.
    Scope,
    /// A return.
    Return,
    /// Any other statement.
    Other,
}

/// A statement of a function.
#[derive(Clone, Copy, Debug)]
pub struct Site {
    /// Its text.
    pub span: Span,
    /// What sort of statement it is.
    pub class: Class,
    /// The position of the statement that directly contains it.
    pub parent: Option<usize>,
}

/// The statements of a function, at the positions that [`verdi_interp::Tracer`] reports.
pub fn sites(function: &Function) -> Vec<Site> {
    let count = |block: &Block| block.stmts.len();
    let mut sites = Vec::new();
    // The parent of each statement that is still to come in the open blocks, the next one last.
    let mut parents = vec![None; count(&function.body)];
    for stmt in function.body.walk() {
        let parent = parents.pop().flatten();
        parents.extend(std::iter::repeat_n(Some(sites.len()), stmt.blocks().map(count).sum()));
        sites.push(Site { span: stmt.span, class: class(stmt), parent });
    }
    sites
}

fn class(stmt: &Stmt) -> Class {
    match &stmt.kind {
        StmtKind::Assign(..) => Class::Assign,
        StmtKind::If(..) => Class::If,
        StmtKind::For { .. } => Class::Loop,
        StmtKind::Scope(..) => Class::Scope,
        StmtKind::Return(_) => Class::Return,
        StmtKind::Call(..) | StmtKind::Leave(_) | StmtKind::Assert(..) => Class::Other,
        StmtKind::Node(_) | StmtKind::Rule(_) => Class::Other,
    }
}

/// The position of each function's first counter, and the number of counters.
pub(super) fn bases(program: &Program) -> (Vec<u32>, usize) {
    let mut next = 0;
    let bases = program.functions.values().map(|function| {
        let base = next;
        next += sites(function).len();
        base as u32
    });
    (bases.collect(), next)
}

/// The position of a function's first counter.
pub(super) fn base(bases: &[u32], func: FuncId) -> u32 {
    bases[func.as_u32() as usize]
}
