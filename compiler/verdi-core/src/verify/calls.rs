//! The call graph.

use super::Verifier;
use crate::{Block, FuncId, RuleAction, StmtKind};
use cranelift_entity::SecondaryMap;

impl Verifier<'_> {
    /// Checks that the call graph is acyclic. Returns for each function whether it may fire an event.
    pub(super) fn calls(&mut self) -> SecondaryMap<FuncId, bool> {
        let functions = &self.program.functions;
        let mut fires = SecondaryMap::with_capacity(functions.len());
        let mut waiting: Vec<(FuncId, Body)> =
            functions.iter().map(|(id, f)| (id, Body::of(&f.body))).collect();
        let mut done: SecondaryMap<FuncId, bool> = SecondaryMap::with_capacity(functions.len());
        loop {
            let before = waiting.len();
            waiting.retain(|(id, found)| {
                let ready = found.calls.iter().all(|callee| done[*callee] || !functions.is_valid(*callee));
                if ready {
                    done[*id] = true;
                    fires[*id] = found.fires || found.calls.iter().any(|callee| fires[*callee]);
                }
                !ready
            });
            if waiting.len() == before {
                break;
            }
        }
        for (id, _) in waiting {
            (self.function, self.span) = (Some(id), Some(functions[id].span));
            self.error("it calls itself, directly or through others, or a function that does");
        }
        fires
    }
}

/// The calls of a function, and whether it fires events itself.
#[derive(Default)]
struct Body {
    calls: Vec<FuncId>,
    fires: bool,
}

impl Body {
    fn of(body: &Block) -> Self {
        let mut found = Self::default();
        for stmt in body.walk() {
            found.calls.extend(stmt.callee());
            found.fires |= matches!(stmt.kind, StmtKind::Rule(RuleAction::Fire(_)));
        }
        found
    }
}
