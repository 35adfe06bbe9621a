//! Names of waits that depend on no line.
//!
//! The *path* of a wait has its kind, its handler, the procs that lead to it, and what it waits for:
//! `Db, on call Put, in write, in acquire 2, after condition`. Equal parts are numbered from the second on.
//!
//! Stored data names a wait by its path, and reports name it by its line.
//! `verdi-driver/src/check/replay/places.rs` finds the waits of a saved trace in a program that was edited
//! since.

use super::Rewriter;
use super::split::Cut;
use crate::hir::WaitFor;
use smol_str::{SmolStr, format_smolstr};

/// What a wait is called.
pub(super) struct WaitNames {
    /// What it waits for: the name of a call or proc, or a word such as `sleep`.
    pub(super) awaited: SmolStr,
    /// No other wait of the system has this path.
    pub(super) path: SmolStr,
}

impl Rewriter<'_> {
    /// Names a wait. `owner` is the beginning of the paths in its handler, or in its copy of a proc.
    pub(super) fn name_wait(&mut self, owner: &str, cut: &Cut) -> WaitNames {
        let awaited = self.awaited_by(cut);
        let preposition = if matches!(cut.wait.until, WaitFor::Proc(_)) { "in" } else { "after" };
        let mut path = format_smolstr!("{owner}, {preposition} {awaited}");

        let count = self.system.path_counts.entry(path.clone()).or_default();
        *count += 1;
        if *count > 1 {
            path = format_smolstr!("{path} {count}");
        }

        WaitNames { awaited, path }
    }

    fn awaited_by(&self, cut: &Cut) -> SmolStr {
        match cut.wait.until {
            WaitFor::Answer(call) | WaitFor::Answers(call, _) => {
                self.system.calls[call as usize].request.name.clone()
            }
            WaitFor::Proc(id) => self.procs[id].name.clone(),
            // Only numbered tickets have this wait, so it must not be counted among the conditions.
            WaitFor::Condition if self.awaits_guard(cut) => "guard".into(),
            WaitFor::Condition => "condition".into(),
            WaitFor::Step if cut.wait.timeout_us.is_some() => "sleep".into(),
            WaitFor::Step => match self.threads.iter().find(|(id, _)| self.procs[**id].span == cut.span) {
                Some((_, spawned)) => format_smolstr!("spawn {spawned}"),
                None => "yield".into(),
            },
        }
    }

    fn awaits_guard(&self, cut: &Cut) -> bool {
        self.system.calls.iter().any(|call| call.span == cut.span)
    }
}
