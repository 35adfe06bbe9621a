//! The warning about a `raft` that the runtime recognizes only in part.

use super::applied;
use crate::session::Session;
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir::{Check, Program, SystemId};
use verdi_hir::known::raft::{Mismatch, Replica};

const WITHOUT_LOG: &str =
    "nodes will not repair a damaged log, agree on the time, or restore a cluster from its best log";
const WITHOUT_ELECTIONS: &str = "nodes will not repair a damaged log, or agree on the time";
const WITHOUT_CHANGES: &str = "nodes will not know whether a change of members is committed";
const WITHOUT_MEMBERS: &str = "nodes will not know who is a member";
const WITHOUT_LEADERSHIP: &str = "nodes and operators may not know who leads or joins";
const WITHOUT_ASSERTION: &str = "a node may fail to protect committed entries that the others have lost";

/// A warning for each feature of the runtime that the system of a check loses by differing from `raft`.
pub fn unrecognized_raft(session: &Session, check: &Check) -> Vec<Diagnostic> {
    let Ok(lowered) = applied(session, &check.subject, &check.subject_text) else { return Vec::new() };
    let program: &Program = &session.program;
    let Some(replica) = Replica::find(program, &program.systems[lowered.system].members) else {
        return wrapped_raft(program, lowered.system).into_iter().collect();
    };
    if let Err(mismatch) = replica.log() {
        return vec![warning(&mismatch, WITHOUT_LOG)];
    }

    let features = [
        (replica.elections().err(), WITHOUT_ELECTIONS),
        (replica.change_of_members().err(), WITHOUT_CHANGES),
        (replica.current_members().err(), WITHOUT_MEMBERS),
        (replica.leadership().err(), WITHOUT_LEADERSHIP),
        (replica.loss_assertion().err(), WITHOUT_ASSERTION),
    ];
    features.into_iter().filter_map(|(mismatch, harm)| Some(warning(&mismatch?, harm))).collect()
}

fn warning(mismatch: &Mismatch, harm: &str) -> Diagnostic {
    let message = "this copy of `raft` differs from what the runtime expects";
    Diagnostic::warning(codes::V0765, mismatch.span, message)
        .label(format!("expected {}", mismatch.expected))
        .note(harm)
        .note("declare it as the library does, and keep your own data in additional fields")
}

/// The warning about a transformer around `raft`, which hides the replica's state from the runtime.
fn wrapped_raft(program: &Program, system: SystemId) -> Option<Diagnostic> {
    let (transformer, subject) = program.systems[system].transformed?;
    if Replica::find(program, &program.systems[subject].members).is_none() {
        return wrapped_raft(program, subject);
    }

    let message = format!("`{}` hides `raft` from the runtime", program.transformers[transformer].name);
    let machine = &program.systems[verdi_hir::innermost(program, system)];
    let report = Diagnostic::warning(codes::V0765, machine.span, message).label("`raft` replicates this");
    Some(report.note(WITHOUT_LOG).note("make `raft` the outermost transformer"))
}
