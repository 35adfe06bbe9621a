//! Whether two expressions are the same text.

use verdi_core::Span;
use verdi_hir::hir::{Expr, LocalId, Pattern, PatternKind};
use verdi_hir::visit::VisitorMut;

/// An expression without its place in the source and the names of its variables: equal ones mean the same. `None` if it uses variables from
/// outside.
pub fn shape(expr: &Expr) -> Option<String> {
    #[derive(Default)]
    struct Shape {
        bound: Vec<LocalId>,
        is_open: bool,
    }
    impl VisitorMut for Shape {
        fn visit_expr(&mut self, expr: &mut Expr) {
            expr.span = Span::default();
            self.walk_expr(expr);
        }

        fn visit_pattern(&mut self, pattern: &mut Pattern) {
            pattern.span = Span::default();
            if let PatternKind::Bind(local) = &pattern.kind {
                self.bound.push(*local);
            }
            self.walk_pattern(pattern);
        }

        fn visit_local(&mut self, local: &mut LocalId) {
            match self.bound.iter().rposition(|bound| bound == local) {
                Some(position) => *local = LocalId::from_u32(position as u32),
                None => self.is_open = true,
            }
        }
    }
    let (mut shape, mut expr) = (Shape::default(), expr.clone());
    shape.visit_expr(&mut expr);
    (!shape.is_open).then(|| format!("{expr:?}"))
}
