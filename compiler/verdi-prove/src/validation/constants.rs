//! The same program with small numbers. A branch that no small world reaches is often behind a large one.

use super::Branches;
use verdi_hir::hir::{Expr, ExprKind, Members, Program, PropertyKind};
use verdi_hir::visit::VisitorMut;

/// Greater numbers are replaced, and by this one.
const SMALL_MAX: i64 = 3;
const REPLACEMENT: i64 = 2;

/// The program with small numbers in the code that was translated. `None` if it has no others.
pub(super) fn shrunk(program: &Program, branches: &Branches) -> Option<Program> {
    let (mut program, mut shrink) = (program.clone(), Shrink { branches, has_changed: false });
    program.fns.values_mut().for_each(|function| shrink.visit_code(&mut function.code));
    for system in program.systems.values_mut() {
        shrink.members(&mut system.members);
        system.written.iter_mut().for_each(|written| shrink.members(&mut written.members));
    }
    for transformer in program.transformers.values_mut() {
        shrink.members(&mut transformer.members);
        transformer.lift.iter_mut().flat_map(|it| &mut it.1).for_each(|code| shrink.visit_code(code));
    }
    shrink.has_changed.then_some(program)
}

struct Shrink<'b> {
    branches: &'b Branches,
    has_changed: bool,
}

impl Shrink<'_> {
    fn members(&mut self, members: &mut Members) {
        for kind in members.kinds.values_mut() {
            kind.fields.values_mut().for_each(|field| self.visit_code(&mut field.init));
            kind.procs.values_mut().for_each(|procedure| self.visit_code(&mut procedure.code));
            for handler in &mut kind.handlers {
                handler.guard.iter_mut().for_each(|guard| self.visit_expr(guard));
                self.visit_code(&mut handler.code);
            }
        }
        for call in &mut members.calls {
            call.guard.iter_mut().for_each(|guard| self.visit_expr(guard));
            self.visit_code(&mut call.code);
        }
        for property in &mut members.properties {
            if let PropertyKind::Invariant { code, .. } = &mut property.kind {
                self.visit_code(code);
            }
        }
    }
}

impl VisitorMut for Shrink<'_> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if let ExprKind::Int(number) = &mut expr.kind
            && !(-SMALL_MAX..=SMALL_MAX).contains(number)
            && self.branches.is_translated(expr.span)
        {
            *number = number.signum() * REPLACEMENT;
            self.has_changed = true;
        }
        self.walk_expr(expr);
    }
}
