//! The code of a search, and where it records which parts it has run.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use verdi_core::{FuncId, Program};
use verdi_machine::{Milestone, Milestones};
use verdi_search::SharedCode;

/// The compiled code of a program, which the jobs of an attempt share.
#[derive(Clone)]
pub(in crate::check) struct Code {
    /// Where the searches of worlds record what they run, if they do.
    pub(super) milestones: Option<Arc<Milestones>>,
    pub(super) compiled: SharedCode,
    /// The text of the program without its bounds, if the code may be shared with another.
    text: Option<Arc<str>>,
}

impl Code {
    pub(super) fn new(milestones: Option<Milestones>) -> Self {
        let milestones = milestones.map(Arc::new);
        Self { compiled: SharedCode::new(milestones.clone()), milestones, text: None }
    }

    /// The code of the `last` round, if only the bounds of its program differ. Both then record to the same
    /// flags, because all their runs are runs of the check.
    pub(super) fn shared(program: &Program, milestones: Option<Milestones>, last: &mut Option<Self>) -> Self {
        let text = Some(Program { bounds: Vec::new(), ..program.clone() }.to_string().into());
        let code = match (milestones, last.take().filter(|last| last.text == text)) {
            (Some(own), Some(Self { milestones: Some(earlier), compiled, .. })) => {
                Self { milestones: Some(Arc::new(own.with_flags_of(&earlier))), compiled, text }
            }
            (milestones, _) => Self { text, ..Self::new(milestones) },
        };
        last.insert(code).clone()
    }
}

/// What a search records for its notes.
pub(crate) struct Recording {
    pub(crate) milestones: Arc<Milestones>,
    /// Those of real runs of the same program with compacted logs, if an abstract search would need that.
    pub(super) of_compacted: OnceLock<Arc<Milestones>>,
    /// Those of an abstract search or of joined zones, if there are any. They may be in no real run.
    pub(super) of_abstract_worlds: OnceLock<Arc<Milestones>>,
    /// Whether the search may ask which packets are dead. It then delivers them in states that they never
    /// meet, and which ones depends on its threads.
    pub(crate) tries_packets: bool,
}

impl Recording {
    pub(super) fn new(milestones: Arc<Milestones>, tries_packets: bool) -> Self {
        Self { milestones, of_compacted: OnceLock::new(), of_abstract_worlds: OnceLock::new(), tries_packets }
    }

    /// What `read` finds in the milestones of all real runs.
    pub(crate) fn real(&self, read: fn(&Milestones) -> BTreeSet<Milestone>) -> BTreeSet<Milestone> {
        let mut found = read(&self.milestones);
        found.extend(self.of_compacted.get().into_iter().flat_map(|it| self.shared(it, read)));
        found
    }

    /// What `read` finds in other milestones, without the statements of functions that were rewritten.
    fn shared(
        &self,
        other: &Milestones,
        read: fn(&Milestones) -> BTreeSet<Milestone>,
    ) -> BTreeSet<Milestone> {
        let own = self.milestones.program();
        let is_kept = |func: FuncId| {
            Arc::ptr_eq(own, other.program())
                || own.functions.get(func).is_some_and(|it| it.body == other.program().functions[func].body)
        };
        let mut found = read(other);
        found.retain(|milestone| !matches!(milestone, Milestone::Ran(stmt) if !is_kept(stmt.func)));
        found
    }

    /// The milestones that abstract worlds have passed, and no real one so far.
    pub(crate) fn unconfirmed(&self) -> BTreeSet<Milestone> {
        let Some(possible) = self.of_abstract_worlds.get() else { return BTreeSet::new() };
        let lacking = |read| &self.shared(possible, read) - &self.real(read);
        &lacking(Milestones::passed) | &lacking(Milestones::passed_after_change)
    }
}
