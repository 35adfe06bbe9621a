//! What the declarations of a system say of its nodes and invariants.

use smol_str::SmolStr;
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{self, Code, Expr, ExprKind, LocalId, Pattern, PatternKind, PropertyKind};
use verdi_hir::visit::VisitorMut;

/// The kind that has as many nodes as a parameter has elements.
pub(crate) fn listed_kind(members: &hir::Members, param: u32) -> Option<KindId> {
    let counts = |kind: &hir::Kind| match kind.count.as_ref().map(|code| &code.body.kind) {
        Some(ExprKind::Op(Op::ListLen, args)) => {
            matches!(args.as_slice(), [Expr { kind: ExprKind::Param(it), .. }] if *it == param)
        }
        _ => false,
    };
    members.kinds.iter().find(|(_, kind)| counts(kind)).map(|(id, _)| id)
}

/// An expression without its place in the source and the names of its variables: equal ones mean the same. `None` if it uses variables from
/// outside.
pub(crate) fn shape(expr: &Expr) -> Option<String> {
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

/// A declared invariant.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'s> {
    pub(crate) name: &'s SmolStr,
    pub(crate) span: Span,
    pub(crate) code: &'s Code,
    /// Whether no other invariants may help to prove it but those that are inductive, too.
    pub(crate) inductive: bool,
}

/// The invariants of a system or transformer.
pub(crate) fn invariants(members: &hir::Members) -> Vec<Declared<'_>> {
    let declared = members.properties.iter();
    let invariants = declared.filter_map(|property| match &property.kind {
        PropertyKind::Invariant { code, inductive } => {
            Some(Declared { name: &property.name, span: property.span, code, inductive: *inductive })
        }
        PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    });
    invariants.collect()
}
