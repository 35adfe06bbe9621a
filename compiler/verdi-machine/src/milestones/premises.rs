//! Whether the left side of each `==>` in a claim is true after something has happened.
//!
//! A *premise* is a watched statement that runs if such a left side is true. A world has *changed* if its
//! declared fields differ from those of every initial world. Searches cache the values of claims, so the flag
//! of a premise does not say in which worlds it was true. While a premise is true somewhere but not yet in a
//! world that has changed, its claim is therefore evaluated once more in such worlds, by an engine with flags
//! of its own.

use super::{Milestone, Milestones, StmtId};
use crate::env::WorldEnv;
use crate::{Engine, Machine, World};
use rustc_hash::FxHashSet;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};
use verdi_core::{FieldRole, FuncId, Value};

pub(super) struct Premises {
    /// What was passed in worlds that have changed.
    after_change: Arc<Milestones>,
    /// Records in `after_change`.
    engine: Box<dyn Engine>,
    /// By the function of a part of a claim, if it has premises.
    parts: BTreeMap<FuncId, Arc<[Flags]>>,
    /// The declared fields of each initial world.
    initial_fields: OnceLock<FxHashSet<Vec<Value>>>,
}

/// The positions of the two flags of a premise.
#[derive(Clone, Copy, Debug)]
struct Flags {
    anywhere: usize,
    after_change: usize,
}

/// The premises of one part of a claim.
#[derive(Clone, Debug)]
pub struct PartPremises {
    anywhere: Arc<Milestones>,
    after_change: Arc<Milestones>,
    flags: Arc<[Flags]>,
}

/// What is known of some premises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PremiseStatus {
    /// Each was true in a world that has changed.
    Confirmed,
    /// Some were never true so far, and the others are confirmed.
    Open,
    /// One was true, but perhaps only in worlds that have not changed.
    Unconfirmed,
}

impl PartPremises {
    /// What all threads have recorded so far.
    #[inline]
    pub fn status(&self) -> PremiseStatus {
        let mut status = PremiseStatus::Confirmed;
        for flags in self.flags.iter().filter(|flags| !self.after_change.is_set(flags.after_change)) {
            if self.anywhere.is_set(flags.anywhere) {
                return PremiseStatus::Unconfirmed;
            }
            status = PremiseStatus::Open;
        }
        status
    }
}

impl Milestones {
    /// Makes some of the watched statements premises. `recording` makes an engine that records milestones.
    #[must_use]
    pub fn with_premises(
        self,
        premises: &BTreeSet<StmtId>,
        recording: fn(&Arc<Self>) -> Box<dyn Engine>,
    ) -> Self {
        if premises.is_empty() {
            return self;
        }
        let after_change = Arc::new(Self::new(Arc::clone(&self.program), premises));
        let flags_of = |premise: &StmtId| Flags {
            anywhere: self.positions[&Milestone::Ran(*premise)],
            after_change: after_change.positions[&Milestone::Ran(*premise)],
        };

        let mut parts = BTreeMap::new();
        let invariants = self.program.properties.values().filter(|property| property.kind.is_invariant());
        for part in invariants.flat_map(|property| &property.parts) {
            let functions = self.program.with_callees([part.func]);
            let flags: Arc<[Flags]> =
                premises.iter().filter(|it| functions.contains(&it.func)).map(flags_of).collect();
            if !flags.is_empty() {
                parts.insert(part.func, flags);
            }
        }

        let engine = recording(&after_change);
        Self {
            premises: Some(Premises { after_change, engine, parts, initial_fields: OnceLock::new() }),
            ..self
        }
    }

    /// Records that the flag at a position was set in a world that has changed, if it belongs to a premise.
    pub fn set_flag_after_change(&self, position: usize) {
        let Some(premises) = &self.premises else { return };
        for flags in premises.parts.values().flat_map(|it| it.iter()).filter(|it| it.anywhere == position) {
            premises.after_change.set_flag(flags.after_change);
        }
    }

    /// The premises that were true in a world that has changed.
    pub fn passed_after_change(&self) -> BTreeSet<Milestone> {
        self.premises.as_ref().map(|premises| premises.after_change.passed()).unwrap_or_default()
    }
}

impl Machine {
    /// The premises of the part of a claim with this function, if it has any and they are recorded.
    pub(crate) fn premises_of(&self, part: FuncId) -> Option<PartPremises> {
        let milestones = self.engine().milestones()?;
        let premises = milestones.premises.as_ref()?;
        Some(PartPremises {
            flags: Arc::clone(premises.parts.get(&part)?),
            anywhere: Arc::clone(milestones),
            after_change: Arc::clone(&premises.after_change),
        })
    }

    /// Returns whether a world has changed, and if so, records which premises of a part are true in it. In a
    /// program without declared fields, every world counts.
    pub(crate) fn confirm_premises(&self, part: FuncId, world: &World) -> bool {
        let Some(premises) = self.engine().milestones().and_then(|it| it.premises.as_ref()) else {
            return false;
        };
        let initial = premises.initial_fields.get_or_init(|| self.initial_fields());
        let fields = self.declared_fields(world);

        let has_changed = self.has_started(world) && (fields.is_empty() || !initial.contains(&fields));
        if has_changed {
            // The search reports a runtime error of the claim.
            let _ = premises.engine.call(part, &[], &mut WorldEnv::new(&self.tables, world));
        }
        has_changed
    }

    fn initial_fields(&self) -> FxHashSet<Vec<Value>> {
        self.initial_worlds().flatten().map(|world| self.declared_fields(&world)).collect()
    }

    /// The values of the fields that the source declares, for all nodes.
    pub fn declared_fields(&self, world: &World) -> Vec<Value> {
        let of_node = |node: u32| {
            let fields = self.program().kind_of(node).fields.iter();
            let declared = fields.filter(|(_, field)| field.role == FieldRole::Plain);
            declared.map(move |(id, _)| world.node(node).field(id).clone())
        };
        (0..world.node_count()).flat_map(of_node).collect()
    }
}

impl fmt::Debug for Premises {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Premises").field("parts", &self.parts).finish_non_exhaustive()
    }
}
