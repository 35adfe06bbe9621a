//! Proofs by hand. Their code stands beside that of the system, so whatever reads a handler does not meet it.

use super::{Code, Expr, ExprKind, LocalId, NetVar, Span, Stmt, StmtKind};
use crate::visit::VisitorMut;
use smol_str::SmolStr;
use std::collections::BTreeMap;

/// All that is written for the proof of a system or transformer.
#[derive(Clone, Debug, Default)]
pub struct Proof {
    /// Ghost state that all nodes share. It is read and assigned as a variable of the network is, by a name that none of these can have.
    pub state: Vec<NetVar>,
    /// The arguments that it is for.
    pub requires: Vec<Code>,
    /// The inputs that it assumes not to occur, by position in [`Members::inputs`](super::Members::inputs).
    pub without: Vec<u32>,
    /// Its invariants and lemmas in source order, and then the other invariants of the system that it does not leave out.
    pub claims: Vec<ProofClaim>,
    /// The claims that all its conditions use.
    pub always_used: Vec<SmolStr>,
    /// Those that the conditions of a claim use, by the place of its name. The same for `assert` and `keeps`, by that of the expression.
    pub uses: BTreeMap<Span, Vec<SmolStr>>,
    /// What is added to the handlers and procs.
    pub annotations: Annotations,
    /// Whether it only guides a search for invariants. Its claims and assertions are then assumed, so what
    /// follows from them is a proposal.
    pub is_sketch: bool,
}

impl NetVar {
    /// Its name in the source, if it is [ghost state](Proof::state).
    pub fn ghost_name(&self) -> Option<&str> {
        self.name.strip_prefix("ghost ")
    }
}

/// An invariant or a lemma.
#[derive(Clone, Debug)]
pub struct ProofClaim {
    /// Its name.
    pub name: SmolStr,
    /// The name in its declaration.
    pub span: Span,
    /// Whether it follows from the invariants and the lemmas before it, in the same world.
    pub is_lemma: bool,
    /// Whether the system declares it.
    pub is_of_system: bool,
    /// A `bool`. A lemma may have an int as a parameter: it is claimed for all values.
    pub code: Code,
}

/// Ghost code. It has the variables of the code that it belongs to, and assigns only its own and the state of the proof.
#[derive(Clone, Debug, Default)]
pub struct Annotations {
    /// By the place of a block: statements, each with the number of the block's statements that run before it.
    pub statements: BTreeMap<Span, Vec<(usize, Stmt)>>,
    /// By the place of a loop's body.
    pub loops: BTreeMap<Span, Keeps>,
    /// By the place of a proc's body.
    pub contracts: BTreeMap<Span, Contract>,
    /// By the place of an empty block: `bool`s that hold there if all `assert`s are proved. Only the
    /// rewriting of waits adds them.
    pub assumptions: BTreeMap<Span, Vec<Expr>>,
}

impl Annotations {
    /// Only the declarations of the ghost variables that a wait may save, with empty blocks as their values.
    #[must_use]
    pub fn declarations(&self) -> Self {
        let mut kept = Self::default();
        for (block, stmts) in self.statements.iter().filter(|(block, _)| block.start == block.end) {
            for (position, stmt) in stmts {
                let StmtKind::Let(pattern, value) = &stmt.kind else { continue };
                let value = Expr { kind: ExprKind::Block(Vec::new(), None), ..value.clone() };
                let declaration = Stmt { span: stmt.span, kind: StmtKind::Let(pattern.clone(), value) };
                kept.statements.entry(*block).or_default().push((*position, declaration));
            }
        }
        kept
    }

    /// The expressions of all `keeps`, `requires` and `ensures`.
    pub(crate) fn clauses_mut(&mut self) -> impl Iterator<Item = &mut Expr> {
        self.clauses_of(|_| true)
    }

    /// The clauses of the loops and procs with these bodies.
    fn clauses_of(&mut self, is_selected: impl Fn(Span) -> bool + Copy) -> impl Iterator<Item = &mut Expr> {
        let loops = self.loops.iter_mut().filter(move |(body, _)| is_selected(**body));
        let contracts = self.contracts.iter_mut().filter(move |(body, _)| is_selected(**body));
        let of_loops =
            loops.flat_map(|(_, it)| it.olds.iter_mut().map(|old| &mut old.1).chain(&mut it.conditions));
        of_loops.chain(contracts.flat_map(|(_, it)| {
            it.olds.iter_mut().map(|old| &mut old.1).chain(&mut it.requires).chain(&mut it.ensures)
        }))
    }

    /// Visits the statements and clauses of the selected blocks.
    pub(crate) fn visit(&mut self, visitor: &mut impl VisitorMut, is_selected: impl Fn(Span) -> bool + Copy) {
        let blocks = self.statements.iter_mut().filter(|(block, _)| is_selected(**block));
        for (_, stmt) in blocks.flat_map(|(_, stmts)| stmts) {
            visitor.visit_stmt(stmt);
        }
        for clause in self.clauses_of(is_selected) {
            visitor.visit_expr(clause);
        }
        for (_, facts) in self.assumptions.iter_mut().filter(|(block, _)| is_selected(**block)) {
            visitor.walk_exprs(facts);
        }
    }

    /// The ghost statements of all blocks in some code.
    pub fn statements_in(&self, code: &Expr) -> Vec<&Stmt> {
        let mut found = Vec::new();
        crate::visit::preorder(code, |node| {
            if let crate::visit::TreeNode::Expr(Expr { span, kind: ExprKind::Block(..), .. }) = node {
                found.extend(self.statements.get(span).into_iter().flatten().map(|it| &it.1));
            }
        });
        found
    }
}

/// What holds before and after each round of a loop.
#[derive(Clone, Debug)]
pub struct Keeps {
    /// The `bool`s. If there are none, it is all invariants.
    pub conditions: Vec<Expr>,
    /// The variables for `old(e)`, with their values before the loop.
    pub olds: Vec<(LocalId, Expr)>,
    /// Of a loop over a list: `rounds`, their number so far. Otherwise `visited`, the set of their elements or keys.
    pub progress: LocalId,
}

/// What a proc needs and what it does. It is proved once, and is all that is known of a call.
#[derive(Clone, Debug)]
pub struct Contract {
    /// The `bool`s that hold before each call.
    pub requires: Vec<Expr>,
    /// Those that hold after it.
    pub ensures: Vec<Expr>,
    /// Whether all invariants hold before and after it.
    pub keeps_invariants: bool,
    /// The variables for `old(e)`, with their values before the call.
    pub olds: Vec<(LocalId, Expr)>,
    /// `result`, if the proc has one.
    pub result: Option<LocalId>,
}
