//! The call graph.

use super::Verifier;
use crate::{FuncId, Stmt};
use cranelift_entity::SecondaryMap;

impl Verifier<'_> {
    /// Checks that the call graph is acyclic. Returns for each function whether it may fire an event.
    pub(super) fn calls(&mut self) -> SecondaryMap<FuncId, bool> {
        let functions = &self.program.functions;
        let mut fires = SecondaryMap::with_capacity(functions.len());
        let mut waiting: Vec<(FuncId, Vec<FuncId>)> =
            functions.iter().map(|(id, f)| (id, f.body.walk().filter_map(Stmt::callee).collect())).collect();
        let mut done: SecondaryMap<FuncId, bool> = SecondaryMap::with_capacity(functions.len());
        loop {
            let before = waiting.len();
            waiting.retain(|(id, calls)| {
                let ready = calls.iter().all(|callee| done[*callee] || !functions.is_valid(*callee));
                if ready {
                    done[*id] = true;
                    let fires_itself = functions[*id].body.fires().next().is_some();
                    fires[*id] = fires_itself || calls.iter().any(|callee| fires[*callee]);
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
