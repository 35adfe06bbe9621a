//! The names that no variable can have in Rust.
//!
//! The fingerprint of a machine's logic includes the names of its variables. A new function in the library
//! must not change it, so a function of the services takes a name only in systems that call it.

use crate::names::{NameScope, snake};
use crate::package::imported;
use rustc_hash::FxHashSet;
use verdi_diagnostics::Files;
use verdi_hir::hir::{Expr, ExprKind, FnDef, FnId, Program, SystemId};
use verdi_hir::known::services::FOLDER;
use verdi_hir::visit::{TreeNode, preorder_with_calls};

/// The functions of the services whose names released crates avoid, even without a call.
const RELEASED: [&str; 7] =
    ["distinct", "is_met", "overlay", "precedes", "replay", "successors", "with_copies"];

/// The names of imports, functions and parameters in the crate of a system.
pub(crate) fn names(program: &Program, system: SystemId, files: &Files) -> NameScope {
    let called = called_functions(program, system);
    let needs_call = |def: &FnDef| {
        program.library_files.contains(&def.span.file)
            && files.name(def.span.file).contains(FOLDER)
            && !RELEASED.contains(&def.name.as_str())
    };
    let functions = program.fns.iter().filter(|(id, def)| match def.system {
        Some(owner) => owner == system,
        None => called.contains(id) || !needs_call(def),
    });
    let params = program.systems[system].params.iter().map(|param| &param.name);

    let mut reserved: NameScope = imported().chain(["fx"]).collect();
    for name in functions.map(|(_, def)| &def.name).chain(params) {
        reserved.unique(snake(name));
    }
    reserved
}

/// What the nodes and functions of a system call, directly or not.
fn called_functions(program: &Program, system: SystemId) -> FxHashSet<FnId> {
    let own = program.fns.values().filter(|def| def.system == Some(system));
    let mut bodies: Vec<&Expr> = own.map(|def| &def.code.body).collect();
    for kind in program.systems[system].members.kinds.values() {
        bodies.extend(kind.fields.values().map(|field| &field.init.body));
        bodies.extend(kind.procs.values().map(|proc| &proc.code.body));
        bodies.extend(kind.handlers.iter().flat_map(|it| it.guard.iter().chain([&it.code.body])));
    }

    let mut called = FxHashSet::default();
    preorder_with_calls(program, bodies, |node| {
        if let TreeNode::Expr(Expr { kind: ExprKind::Call(id, ..), .. }) = node {
            called.insert(*id);
        }
    });
    called
}
