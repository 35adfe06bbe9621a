use super::queues::Queues;
use super::setups::Setup;
use super::wide::WideFirings;
use crate::reduce::eager::EagerRules;
use crate::reduce::futile::FutileSteps;
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::reduce::waits::{Lazy, Waits};
use crate::storage::checkpoint::WordWriter;
use crate::{Options, StopReason};
use rustc_hash::FxHashMap;
use std::io;
use std::sync::{Arc, PoisonError, RwLock};
use verdi_core::PacketStore;
use verdi_machine::{Firings, IndexedModel, Shape};

/// The model, with what all workers share of it: the contents of queues, and the firings that packets drive.
///
/// Workers arrange firings in tables of their own, so a lock is taken only when a worker meets something for the
/// first time.
pub(crate) struct Memo<'p> {
    pub(crate) model: &'p dyn IndexedModel,
    /// The contents of the queues between nodes; none unless packets are kept in queues.
    pub(crate) queues: Queues,
    /// Whether the initial world already has more packets than the bound on packets allows after a step. Then even
    /// steps that add no packet may be forbidden.
    pub(crate) is_crowded: bool,
    /// The variables of the initial world, if a rule leads from there to the first worlds.
    unstarted: Option<u32>,
    /// Given if the search leaves out futile steps.
    pub(crate) futile: Option<FutileSteps>,
    /// Given if it is the reduced search of a system that waits.
    pub(crate) waits: Option<Waits<'p>>,
    /// Given if the search may use symmetry. `model` is then that of the guard.
    guard: Option<&'p SymmetryGuard<'p>>,
    pub(super) wide: WideFirings,
    driven: RwLock<FxHashMap<(u32, u32, bool), Arc<Firings>>>,
}

impl<'p> Memo<'p> {
    pub(crate) fn new(model: &'p dyn IndexedModel, options: &Options) -> Self {
        let shape = model.shape();
        let is_crowded = shape.packets_max.is_some_and(|max| {
            shape.start.is_some() || model.initial().is_ok_and(|initial| initial.packets.len() as u64 > max)
        });
        let nodes = if shape.packets == PacketStore::Fifo { shape.kinds.len() } else { 0 };
        let futile = options.skips_futile.then(FutileSteps::default);
        Self {
            model,
            futile,
            waits: None,
            queues: Queues::new(nodes),
            is_crowded,
            unstarted: shape.start.and_then(|_| Some(model.initial().ok()?.vars)),
            guard: None,
            wide: WideFirings::default(),
            driven: RwLock::default(),
        }
    }

    /// The same with the reductions of a setup.
    pub(crate) fn of_setup(setup: &Setup, guard: &'p SymmetryGuard<'p>, options: &Options) -> Self {
        let waits = setup.reduces_waits.then(|| Waits::of(guard.model(), setup));
        let mut memo = Self { guard: Some(guard), waits, ..Self::new(guard.model(), options) };
        // A lazy search is given up at the first world with too many packets.
        memo.is_crowded &= memo.lazy().is_none();
        memo
    }

    /// Given if the search takes steps lazily.
    #[inline]
    pub(crate) fn lazy(&self) -> Option<&Lazy> {
        self.waits.as_ref()?.lazy.as_ref()
    }

    /// Given if the search takes eager steps.
    #[inline]
    pub(crate) fn eager(&self) -> Option<&EagerRules<'p>> {
        self.waits.as_ref()?.eager.as_ref()
    }

    /// See [`Lazy::is_refuted`].
    pub(crate) fn is_refuted(&self) -> bool {
        self.lazy().is_some_and(Lazy::is_refuted)
    }

    /// See [`Waits::renumbering`].
    #[inline]
    pub(crate) fn renumbering(&self) -> Option<&Vec<Option<u32>>> {
        self.waits.as_ref()?.renumbering.as_ref()
    }

    /// Why the search must stop, if its nodes have turned out not to be interchangeable.
    pub(crate) fn asymmetry(&self) -> Option<StopReason> {
        self.guard?.asymmetry().map(StopReason::Asymmetry)
    }

    /// Whether some variables are those of the world before the first worlds.
    #[inline]
    pub(crate) fn is_unstarted(&self, vars: u32) -> bool {
        self.unstarted == Some(vars)
    }

    /// Whether world rules may be enabled under some variables.
    #[inline]
    pub(crate) fn has_world_moves(&self, shape: &Shape, vars: u32) -> bool {
        shape.has_later_world_rules || self.is_unstarted(vars)
    }

    /// See [`IndexedModel::driven`].
    pub(crate) fn driven(&self, vars: u32, packet: u32, head: bool) -> Arc<Firings> {
        let key = (vars, packet, head);
        if let Some(known) = self.driven.read().unwrap_or_else(PoisonError::into_inner).get(&key) {
            return Arc::clone(known);
        }
        let firings = Arc::new(self.model.driven(vars, packet, head));
        // Another worker may have been faster; its answer is equal.
        let mut driven = self.driven.write().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(driven.entry(key).or_insert(firings))
    }

    /// The approximate size of the model and of all that is remembered, in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        let driven = self.driven.read().unwrap_or_else(PoisonError::into_inner).len();
        driven as u64 * 128 + self.model.bytes() + self.queues.bytes()
    }

    /// Writes everything that has an id: the tables of the model, then the contents of queues.
    pub(crate) fn save_ids(&self, out: &mut WordWriter) -> io::Result<()> {
        out.bytes(&self.model.storage().save())?;
        self.queues.save(out)
    }
}
