//! A copy of a session in which the library's services notice no crashes, as in the releases up to 0.3.0.

use super::Session;
use verdi_syntax::ast::{self, Event, Item, NodeItem, SystemBody, SystemDecl, SystemItem};

impl Session {
    /// The session without the `on down` of the library. `None` if no system has a node that watches.
    pub fn without_watching_services(&self) -> Option<Self> {
        self.program.systems.values().find(|system| !system.members.watchers.is_empty())?;
        let mut session = self.parsed_copy();
        session.diagnostics.clear();

        let library = session.units.iter_mut().filter(|unit| self.is_library(unit.file));
        for item in library.flat_map(|unit| &mut unit.module.items) {
            let Item::System(SystemDecl { body: SystemBody::Members(members), .. }) = item else { continue };
            for member in members {
                if let SystemItem::Node(node) = member {
                    disable_down_handlers(node);
                }
            }
        }

        Some(session.analysed()).filter(|it| !it.has_errors())
    }
}

/// An instance does not get a handler whose guard is `false`.
fn disable_down_handlers(node: &mut ast::NodeDecl) {
    for item in &mut node.items {
        if let NodeItem::Handler(handler @ ast::Handler { event: Event::Down { .. }, .. }) = item {
            handler.guard =
                Some(ast::Expr { span: handler.span, depth: 1, kind: ast::ExprKind::Bool(false) });
        }
    }
}
