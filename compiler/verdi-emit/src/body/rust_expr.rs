//! Rust expressions as text, with the properties that are needed to combine them.

use verdi_hir::hir::LocalId;

/// How tightly an expression binds, from loosest to tightest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    /// Blocks, `if`, ranges.
    Block,
    Or,
    And,
    Compare,
    Unary,
    /// Names, calls, literals.
    Atom,
}

/// Who owns the value of an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ownership {
    /// The surrounding code.
    Owned,
    /// The variable or field that the expression names.
    Place,
    /// Another place: the expression is a reference to the value.
    Reference,
    /// Another place: the expression is an `Option<&T>`.
    OptionalReference,
}

/// A Rust expression.
#[derive(Clone, Debug)]
pub(super) struct RustExpr {
    text: String,
    precedence: Precedence,
    pub(super) ownership: Ownership,
    /// Whether it ends with braces, as in `a == P { x }`. Before a block it needs parentheses.
    braces: bool,
    /// Whether the value may be moved out of its place, because nothing reads it again.
    pub(super) movable: bool,
    /// The variable that contains the place.
    pub(super) variable: Option<LocalId>,
}

impl RustExpr {
    pub(super) fn atom(text: String) -> Self {
        Self {
            text,
            precedence: Precedence::Atom,
            ownership: Ownership::Owned,
            braces: false,
            movable: false,
            variable: None,
        }
    }

    pub(super) fn unary(text: String) -> Self {
        Self { precedence: Precedence::Unary, ..Self::atom(text) }
    }

    pub(super) fn block(text: String) -> Self {
        Self { precedence: Precedence::Block, ..Self::atom(text) }
    }

    pub(super) fn place(text: String) -> Self {
        Self { ownership: Ownership::Place, ..Self::atom(text) }
    }

    pub(super) fn reference(text: String) -> Self {
        Self { ownership: Ownership::Reference, ..Self::atom(text) }
    }

    /// A constructor with fields.
    pub(super) fn literal(text: String) -> Self {
        Self { braces: true, ..Self::unary(text) }
    }

    /// `a op b`.
    pub(super) fn infix(a: &RustExpr, op: &str, b: &RustExpr, precedence: Precedence) -> Self {
        // `||` and `&&` are associative. Comparisons cannot be chained.
        let operand = match precedence {
            Precedence::Or | Precedence::And => precedence,
            Precedence::Block | Precedence::Compare | Precedence::Unary | Precedence::Atom => {
                Precedence::Unary
            }
        };
        let text = format!("{} {op} {}", a.operand(operand), b.operand(operand));
        let braces = |expr: &RustExpr| expr.braces && expr.precedence >= operand;
        Self { precedence, braces: braces(a) || braces(b), ..Self::atom(text) }
    }

    /// `a && b && …`, of terms that have the parentheses they need.
    pub(super) fn conjunction(terms: &[String]) -> Self {
        let precedence = if terms.len() == 1 { Precedence::Compare } else { Precedence::And };
        Self { precedence, ..Self::atom(terms.join(" && ")) }
    }

    pub(super) fn with_ownership(self, ownership: Ownership) -> Self {
        Self { ownership, ..self }
    }

    /// Records the variable that contains the place, and whether the value may be moved out.
    pub(super) fn of_variable(self, variable: Option<LocalId>, movable: bool) -> Self {
        Self { variable, movable, ..self }
    }

    /// The text as a whole expression.
    pub(super) fn text(&self) -> String {
        self.text.clone()
    }

    /// The text as an operand: in parentheses if it binds more loosely than `precedence`.
    pub(super) fn operand(&self, precedence: Precedence) -> String {
        if self.precedence < precedence { format!("({})", self.text) } else { self.text.clone() }
    }

    /// The text as an operand in the head of an `if`, `match` or `for`.
    pub(super) fn before_block(&self, precedence: Precedence) -> String {
        if self.braces || self.precedence < precedence {
            format!("({})", self.text)
        } else {
            self.text.clone()
        }
    }

    /// The text as the operand of a `match` or `if let`. Rust warns of parentheses around a block there.
    pub(super) fn scrutinee(&self) -> String {
        let is_block = ["{", "if ", "match "].iter().any(|start| self.text.starts_with(start));
        if self.precedence == Precedence::Block && is_block {
            self.text()
        } else {
            self.before_block(Precedence::Compare)
        }
    }

    /// The `Result` of an expression that can fault: its text without the `?`.
    pub(super) fn as_result(&self) -> Option<&str> {
        self.text.strip_suffix('?').filter(|_| self.precedence == Precedence::Atom)
    }
}
