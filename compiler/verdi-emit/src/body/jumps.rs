//! `break` and `continue`. They always have a label, because Rust requires one inside a labelled block.

use super::Body;
use verdi_hir::hir::{Expr, ExprKind, Label, Pattern, Stmt, StmtKind};

impl<'a> Body<'_, 'a> {
    /// Code that can be left early, as a statement.
    pub(super) fn labelled(&mut self, label: Label, body: &'a Expr) -> String {
        if let ExprKind::Block(stmts, None) = &body.kind
            && let [Stmt { kind: StmtKind::For(pattern, source, round), .. }] = &stmts[..]
            && !source.leaves().contains(&label)
        {
            return self.for_stmt(pattern, source, round, Some(label));
        }
        let name = self.fresh("leave");
        self.jumps.push((label, format!("break '{name};\n")));
        let inner = self.effect(body);
        self.jumps.pop();
        format!("'{name}: {{ {inner} }}\n")
    }

    /// A `for`. `whole` is the label of its `break`, if nothing else is in that scope.
    pub(super) fn for_stmt(
        &mut self,
        pattern: &'a Pattern,
        source: &'a Expr,
        body: &'a Expr,
        whole: Option<Label>,
    ) -> String {
        let (round, body) = match &body.kind {
            ExprKind::Scope(round, body) => (Some(*round), &**body),
            _ => (None, body),
        };
        let (outer, mut lead) = (self.jumps.len(), String::new());
        if whole.or(round).is_some() {
            let name = self.fresh("rounds");
            self.jumps.extend(whole.map(|label| (label, format!("break '{name};\n"))));
            self.jumps.extend(round.map(|label| (label, format!("continue '{name};\n"))));
            lead = format!("'{name}: ");
        }
        let text = self.for_loop(pattern, source, &[body], &mut |this| this.effect(body));
        self.jumps.truncate(outer);
        lead + &text
    }

    /// The statement that leaves a scope.
    pub(super) fn jump(&self, label: Label) -> String {
        let scope = self.jumps.iter().rfind(|(open, _)| *open == label);
        scope.unwrap_or_else(|| unreachable!("a jump is inside its loop")).1.clone()
    }
}
