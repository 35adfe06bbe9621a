//! Removes the calls of services that a system does not make, so that they cost it nothing.
//!
//! A user's node keeps all its calls, unless it declares [`DROPS_UNUSED_CALLS`].

use super::instances::Instance;
use super::unused_procs::remove_unused_procs;
use crate::check::Checker;
use crate::check::resolve::index::List;
use crate::check::resolve::owner::Owner;
use crate::hir::{Expr, ExprKind, Members, SystemId, Wait, WaitFor};
use crate::known::services::DROPS_UNUSED_CALLS;
use crate::visit::VisitorMut;

impl Checker<'_> {
    /// Removes the calls that a system does not need, and the procs that only they reach. Nothing but its
    /// waits may refer to a call yet.
    pub(crate) fn remove_unused_calls(&mut self, system: SystemId) {
        let has_lost_handlers = self.remove_idle_handlers(system);
        let optional = self.optional_calls(system);
        if optional.is_empty() && !has_lost_handlers {
            return;
        }
        let members = &mut self.program.systems[system].members;
        let mut made = Vec::new();
        for_each_made_call(members, |call| made.push(*call));
        let unused: Vec<u32> = optional.into_iter().filter(|call| !made.contains(call)).collect();
        for_each_made_call(members, |call| {
            let earlier = unused.iter().filter(|removed| **removed < *call).count();
            *call -= earlier as u32;
        });
        let calls = (0_u32..).zip(std::mem::take(&mut members.calls));
        members.calls = calls.filter(|(at, _)| !unused.contains(at)).map(|(_, call)| call).collect();
        self.index.forget(List::Calls(Owner::System(system)));

        let kinds: Vec<_> = self.tailored_instances(system).iter().map(|instance| instance.kind).collect();
        for kind in kinds {
            remove_unused_procs(&mut self.program.systems[system].members, kind);
        }
        self.remove_unused_fields(system);
    }

    /// The instances in a system that lose the code which it does not need.
    fn tailored_instances(&self, system: SystemId) -> Vec<&Instance<'_>> {
        let is_tailored = |node: SystemId| {
            self.program.library_files.contains(&self.program.systems[node].span.file)
                || self
                    .program
                    .fns
                    .values()
                    .any(|def| def.system == Some(node) && def.name == DROPS_UNUSED_CALLS)
        };
        self.declared.instances.iter().filter(|it| it.system == system && is_tailored(it.node)).collect()
    }

    /// The positions of the calls that a system has only if it makes them.
    fn optional_calls(&self, system: SystemId) -> Vec<u32> {
        let calls = &self.program.systems[system].members.calls;
        let mut optional = Vec::new();
        for instance in self.tailored_instances(system) {
            let own = (0_u32..).zip(calls).filter(|(_, call)| call.kind == instance.kind);
            optional.extend(own.map(|(at, _)| at));
        }
        optional
    }
}

/// Calls `f` with the position of the call in each wait for an answer.
fn for_each_made_call(members: &mut Members, f: impl FnMut(&mut u32)) {
    let mut visitor = MadeCalls(f);
    for kind in members.kinds.values_mut() {
        for handler in &mut kind.handlers {
            visitor.visit_code(&mut handler.code);
        }
        for proc in kind.procs.values_mut() {
            visitor.visit_code(&mut proc.code);
        }
    }
    for call in &mut members.calls {
        visitor.visit_code(&mut call.code);
    }
}

struct MadeCalls<F>(F);

impl<F: FnMut(&mut u32)> VisitorMut for MadeCalls<F> {
    fn visit_expr(&mut self, expr: &mut Expr) {
        self.walk_expr(expr);
        if let ExprKind::Wait(Wait { until: WaitFor::Answer(call) | WaitFor::Answers(call, _), .. }, _) =
            &mut expr.kind
        {
            self.0(call);
        }
    }
}
