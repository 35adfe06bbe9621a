//! The constructors that no value of a system has, as far as its text tells: the requests of calls that it never makes, the waits in their
//! handlers, and the waits that only a deployed node has. Most of a service from the library is behind them.

use crate::hir::{CtorRef, Expr, ExprKind, System, ThreadOrigin, TypeId};
use crate::visit::{TreeNode, preorder};
use std::collections::BTreeSet;

/// The constructors of requests and waits that the code of a system never makes.
#[derive(Debug, Default)]
pub struct Unmade {
    requests: BTreeSet<u32>,
    /// The type of waits, and those of its constructors that are made. `None` if none is.
    waits: Option<(TypeId, BTreeSet<u32>)>,
}

impl Unmade {
    /// Those of a system whose waits are rewritten.
    pub fn of(system: &System) -> Self {
        let Some(written) = system.written.as_deref() else { return Self::default() };
        let request = |call: u32| system.members.first_request() + 2 * call;
        let mut requests = BTreeSet::from_iter((0..system.members.calls.len() as u32).map(request));
        for kind in system.members.kinds.values() {
            for code in kind.handlers.iter().map(|it| &it.code).chain(kind.procs.values().map(|it| &it.code))
            {
                preorder(&code.body, |it| {
                    if let TreeNode::Expr(Expr { kind: ExprKind::Make(CtorRef::Message(tag), _), .. }) = it {
                        requests.remove(tag);
                    }
                });
            }
        }
        let is_unmade =
            |origin| matches!(origin, ThreadOrigin::Call(call) if requests.contains(&request(call)));
        let made =
            BTreeSet::from_iter(written.places.0.iter().filter(|it| !is_unmade(it.origin)).map(|it| it.ctor));
        Self { requests, waits: (!made.is_empty()).then_some((written.wait, made)) }
    }

    /// Whether this is one of them.
    pub fn contains(&self, ctor: CtorRef) -> bool {
        match ctor {
            CtorRef::Message(tag) => self.requests.contains(&tag),
            CtorRef::Data(ty, tag) => {
                self.waits.as_ref().is_some_and(|it| it.0 == ty && !it.1.contains(&tag))
            }
            _ => false,
        }
    }
}
