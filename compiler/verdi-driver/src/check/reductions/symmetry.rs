//! Symmetry reduction (`--symmetry`): treats worlds that differ only by swapping interchangeable nodes as one.

use super::SUGGEST_FROM;
use crate::numbers::grouped;
use crate::options::{CheckOptions, EngineKind, SearchOrder, SymmetryUse};
use verdi_core::reduce::{self, Group};
use verdi_core::{KindId, Program};
use verdi_explore::{Stats, renaming_count};

/// With fewer orders of interchangeable nodes, a search that recognizes them takes about as long as one that visits all worlds.
const ORDERS_MIN: u64 = 6;
/// The number of orders must fit into 64 bits.
const NODES_MAX: usize = 20;

/// Whether it saves time to recognize worlds that differ only by the order of nodes, in groups of these sizes.
fn is_worthwhile(groups: impl Iterator<Item = usize> + Clone) -> bool {
    let nodes: usize = groups.clone().sum();
    renaming_count(groups) >= ORDERS_MIN && nodes <= NODES_MAX
}

/// The kinds of interchangeable nodes in a check.
pub(super) struct SymmetryReduction {
    /// The groups that the search uses.
    used: Vec<Group>,
    /// The groups that a large search uses without being asked.
    interchangeable: Vec<Group>,
    /// Whether the search supports symmetry reduction.
    is_supported: bool,
}

impl SymmetryReduction {
    /// Lowering has checked that the kinds declared `symmetric` are.
    pub(super) fn of(program: &Program, options: &CheckOptions) -> Self {
        let has_liveness = program.properties.values().any(|property| property.kind.is_live());
        let is_supported =
            options.engine == EngineKind::Jit && options.search == SearchOrder::Bfs && !has_liveness;
        let is_declared = |kind: KindId| program.symmetric.iter().any(|(declared, _)| *declared == kind);
        let is_requested = |kind: KindId| match options.symmetry {
            SymmetryUse::Off => false,
            SymmetryUse::Declared => is_declared(kind),
            SymmetryUse::Auto => true,
        };
        let mut used = Vec::new();
        if is_supported && program.kinds.keys().any(is_requested) {
            used = reduce::symmetry(program).groups;
            used.retain(|group| is_requested(group.kind));
            // `--reduce` leaves out what changes anything else or takes longer.
            let is_declared = |group: &Group| is_declared(group.kind);
            if options.reduce {
                used.retain(|group| is_declared(group) || group.provisos.is_empty());
                if !is_worthwhile(used.iter().map(|group| group.nodes.len())) {
                    used.retain(is_declared);
                }
            }
        }
        let may_choose = options.symmetry == SymmetryUse::Declared && program.symmetric.is_empty();
        let mut interchangeable = Vec::new();
        if is_supported && may_choose && is_worthwhile(program.kinds.values().map(|kind| kind.nodes.len())) {
            interchangeable = reduce::symmetry(program).groups;
            interchangeable.retain(|group| group.provisos.is_empty());
            if !is_worthwhile(interchangeable.iter().map(|group| group.nodes.len())) {
                interchangeable.clear();
            }
        }
        Self { used, interchangeable, is_supported }
    }

    /// The groups of interchangeable nodes that a large search uses without being asked.
    pub(super) fn interchangeable(&self) -> Vec<Vec<u32>> {
        self.interchangeable.iter().map(|group| group.nodes.clone()).collect()
    }

    /// The groups of interchangeable nodes that the search uses.
    pub(super) fn groups(&self) -> Vec<Vec<u32>> {
        self.used.iter().map(|group| group.nodes.clone()).collect()
    }

    /// Notes about the kinds that were used, or could be.
    pub(super) fn notes(&self, program: &Program, stats: &Stats) -> Vec<String> {
        let names = |kinds: &[KindId]| {
            let names: Vec<String> =
                kinds.iter().map(|kind| format!("`{}`", program.kinds[*kind].name)).collect();
            names.join(", ")
        };
        let mut notes = Vec::new();
        let used: Vec<KindId> = self.used.iter().map(|group| group.kind).collect();
        if !used.is_empty() {
            let of = names(&used);
            notes.push(format!("worlds that differ only by swapping {of} nodes are counted as one"));
        } else if !self.is_supported && !program.symmetric.is_empty() {
            notes.push("`symmetric` has no effect on this search: every world is counted".to_owned());
        }
        if stats.omitted > 0 {
            let kinds: Vec<KindId> = self.interchangeable.iter().map(|group| group.kind).collect();
            let (visited, of) = (grouped(stats.distinct - stats.omitted), names(&kinds));
            notes.push(format!(
                "{visited} of these worlds were visited: the others differ only by swapping {of} nodes"
            ));
        }
        if !self.is_supported || stats.omitted > 0 || stats.sets > 0 || stats.distinct < SUGGEST_FROM {
            return notes;
        }
        let mut others = reduce::symmetry(program).suggestion(program);
        others.retain(|kind| !used.contains(kind));
        if !others.is_empty() {
            let first = names(&others[..1]).replace('`', "");
            notes.push(format!(
                "the nodes of {} are interchangeable: `symmetric {first}` in the check would make the search smaller",
                names(&others)
            ));
        }
        notes
    }
}
