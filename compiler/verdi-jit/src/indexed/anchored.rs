//! The firings at a node, computed once for all states that the rules cannot distinguish.

use super::CompiledMachine;
use super::column::Column;
use crate::shared::Shared;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use verdi_core::{KindId, Ty};
use verdi_machine::{Firings, Footprint, IndexedModel as _, NodeRef, StatePart};

/// The cached firings at nodes.
#[derive(Default)]
pub(super) struct Anchors {
    /// By kind of node: the words of a state that domains and guards may read, as pairs of offset and length.
    reads: Vec<Vec<(usize, usize)>>,
    firings: RwLock<BTreeMap<Key, Arc<Firings>>>,
    /// By variables and node, where nothing of the state is read. These need no lock.
    constant: Column<Box<[OnceLock<Arc<Firings>>]>>,
}

/// The variables, the node, and the words that are read of its state.
type Key = (u32, u32, Box<[u64]>);

impl Anchors {
    pub(super) fn new(shared: &Shared) -> Self {
        let program = &shared.program;
        let mut parts: BTreeSet<StatePart> = BTreeSet::new();
        for rule in program.network.rules.values() {
            // Only rules whose first binder is a node can be anchored.
            if rule.binders.first().is_some_and(|binder| *program.types.get(binder.ty) == Ty::Node) {
                let domains = rule.binders.iter().skip(1).map(|binder| binder.domain);
                for func in domains.chain(rule.guard) {
                    let states = Footprint::of(program, func).states;
                    parts.extend(
                        states
                            .into_iter()
                            .filter(|(node_ref, _)| *node_ref == NodeRef::Param(0))
                            .map(|(_, part)| part),
                    );
                }
            }
        }
        let of_kind = |kind: KindId| {
            let words = |part: &StatePart| match part {
                StatePart::Field(of, field) => (*of == kind).then(|| shared.field(kind, *field)),
                StatePart::Timers => Some((shared.fields_words(kind), program.timers.len().div_ceil(64))),
            };
            parts.iter().filter_map(words).filter(|(_, count)| *count > 0).collect()
        };
        Self {
            reads: program.kinds.keys().map(of_kind).collect(),
            firings: RwLock::default(),
            constant: Column::default(),
        }
    }
}

impl CompiledMachine<'_> {
    pub(super) fn find_anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings> {
        let kind = self.shape().kinds[node as usize];
        let reads = &self.anchors.reads[kind as usize];
        if reads.is_empty() {
            let nodes = || self.shape().kinds.iter().map(|_| OnceLock::new()).collect();
            let firings = &self.anchors.constant.get_or(vars, nodes)[node as usize];
            return Arc::clone(firings.get_or_init(|| self.indexed.anchored(vars, node, state)));
        }
        let words = self.states.words(kind, state);
        let key_words: Box<[u64]> =
            reads.iter().flat_map(|(from, count)| &words[*from..from + count]).copied().collect();
        let key = (vars, node, key_words);
        let firings = self.anchors.firings.read().unwrap_or_else(PoisonError::into_inner).get(&key).cloned();
        firings.unwrap_or_else(|| {
            let found = self.indexed.anchored(vars, node, state);
            let mut firings = self.anchors.firings.write().unwrap_or_else(PoisonError::into_inner);
            firings.insert(key, Arc::clone(&found));
            found
        })
    }
}
