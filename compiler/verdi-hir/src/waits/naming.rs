//! Names of waits that depend on no line.
//!
//! The *path* of a wait has its kind, its handler, the procs that lead to it, and what it waits for:
//! `Db, on call Put, in write, in acquire 2, after condition`. Equal parts are numbered from the second on.
//!
//! Stored data names a wait by its path, and reports name it by its line. The identifiers of emitted variants
//! also contain lines, so `known/released_lines.rs` fixes those lines for the library.
//! `verdi-driver/src/check/replay/places.rs` finds the waits of a saved trace in a program that was edited
//! since.

use super::Rewriter;
use super::split::Cut;
use crate::hir::{Program, WaitFor};
use crate::known::released_lines;
use rustc_hash::FxHashMap;
use smol_str::{SmolStr, format_smolstr};
use std::collections::BTreeSet;
use verdi_core::FileId;

/// A handler, or a copy of a proc, that has waits.
pub(super) struct Owner {
    /// The name of the handler or proc.
    pub(super) name: SmolStr,
    /// The beginning of the paths of its waits.
    pub(super) path: SmolStr,
}

/// What a wait is called.
pub(super) struct WaitNames {
    /// What it waits for: the name of a call or proc, or a word such as `sleep`.
    pub(super) awaited: SmolStr,
    /// No other wait of the system has this path.
    pub(super) path: SmolStr,
    /// The line in the names of Core. For a wait of the library, it is one of the [`released_lines`].
    pub(super) line: u32,
}

/// The name of the service in each file of the library that has one.
pub(super) fn services(program: &Program) -> FxHashMap<FileId, SmolStr> {
    let nodes = program.systems.values().filter(|system| system.is_node);
    let services = nodes.filter(|node| program.library_files.contains(&node.span.file));
    services.map(|node| (node.span.file, node.name.clone())).collect()
}

impl Rewriter<'_> {
    /// Names one of the waits of an owner. `all` has all of its waits.
    pub(super) fn name_wait(&mut self, owner: &Owner, cut: &Cut, all: &[Cut]) -> WaitNames {
        let awaited = self.awaited_by(cut);
        let preposition = if matches!(cut.wait.until, WaitFor::Proc(_)) { "in" } else { "after" };
        let mut path = format_smolstr!("{}, {preposition} {awaited}", owner.path);

        let count = self.system.path_counts.entry(path.clone()).or_default();
        *count += 1;
        if *count > 1 {
            path = format_smolstr!("{path} {count}");
        }

        WaitNames { awaited, path, line: self.released_line(owner, cut, all).unwrap_or(cut.wait.line) }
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

    fn released_line(&self, owner: &Owner, cut: &Cut, all: &[Cut]) -> Option<u32> {
        let service = self.system.services.get(&cut.span.file)?;
        if self.awaits_guard(cut) {
            return released_lines::of_guard(service, &owner.name);
        }

        let written = all.iter().filter(|other| !self.awaits_guard(other));
        let starts: BTreeSet<u32> = written.map(|other| other.span.start).collect();
        released_lines::of_wait(service, &owner.name, starts.range(..cut.span.start).count())
    }
}
