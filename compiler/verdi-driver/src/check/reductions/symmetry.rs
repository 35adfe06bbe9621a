//! Symmetry reduction (`--symmetry`): treats worlds that differ only by swapping interchangeable nodes as one.

use super::SUGGEST_FROM;
use crate::numbers::grouped;
use crate::options::{CheckOptions, EngineKind, SearchOrder, SymmetryUse};
use verdi_core::reduce::{self, Group, Symmetry};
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

fn sizes(groups: &[Group]) -> impl Iterator<Item = usize> + Clone {
    groups.iter().map(|group| group.nodes.len())
}

fn nodes_of(groups: &[Group]) -> Vec<Vec<u32>> {
    groups.iter().map(|group| group.nodes.clone()).collect()
}

/// The groups that a search uses, and those that it may use without being asked.
fn choose(program: &Program, options: &CheckOptions, takes_out_dead: bool) -> (Vec<Group>, Vec<Group>) {
    let (has_declared, is_auto) = (!program.symmetric.is_empty(), options.symmetry == SymmetryUse::Auto);
    let may_pay = takes_out_dead || is_worthwhile(program.kinds.values().map(|kind| kind.nodes.len()));
    if options.symmetry == SymmetryUse::Off || !(is_auto || has_declared || may_pay) {
        return (Vec::new(), Vec::new());
    }
    let symmetry = reduce::symmetry(program);
    // A checkpoint of version 0.1.0 knows only groups that have all nodes of a kind.
    let is_saved = options.checkpoint.is_some() || options.resume.is_some();
    let all = |symmetry: Symmetry| if is_saved { symmetry.groups } else { symmetry.into_all_groups(program) };
    if is_auto && !options.reduce {
        return (all(symmetry), Vec::new());
    }
    // Nothing else is used that changes a verdict or takes longer.
    let is_declared = |group: &Group| program.symmetric.iter().any(|(kind, _)| *kind == group.kind);
    let is_safe = |group: &Group| is_declared(group) || group.provisos.is_empty();
    let whole: Vec<Group> = symmetry.groups.iter().filter(|group| is_safe(group)).cloned().collect();
    match is_worthwhile(sizes(&whole)) {
        true if options.reduce => (whole, Vec::new()),
        _ if has_declared => (whole.into_iter().filter(is_declared).collect(), Vec::new()),
        false if takes_out_dead || is_worthwhile(symmetry.sizes_max()) => {
            (Vec::new(), all(symmetry).into_iter().filter(is_safe).collect())
        }
        _ => (Vec::new(), whole),
    }
}

/// The groups of interchangeable nodes in a check.
pub(super) struct SymmetryReduction {
    /// The groups that the search uses.
    used: Vec<Group>,
    /// The groups that it may use without being asked.
    unasked: Vec<Group>,
    /// Whether the search supports symmetry reduction.
    is_supported: bool,
    /// Whether the options forbid it.
    is_off: bool,
}

impl SymmetryReduction {
    /// Lowering has checked that the kinds declared `symmetric` are. `takes_out_dead`: whether the search may take dead packets out of flight.
    pub(super) fn of(program: &Program, options: &CheckOptions, takes_out_dead: bool) -> Self {
        let has_liveness = program.properties.values().any(|property| property.kind.is_live());
        let is_fast = options.engine == EngineKind::Jit && options.search == SearchOrder::Bfs;
        // Histories are not renamed. One is kept even if a parameter switches off all code that reads it.
        let is_supported = is_fast && !has_liveness && !program.keeps_trace;
        let (used, unasked) =
            if is_supported { choose(program, options, takes_out_dead) } else { Default::default() };
        Self { used, unasked, is_supported, is_off: options.symmetry == SymmetryUse::Off }
    }

    /// The groups of interchangeable nodes that a large search uses without being asked.
    pub(super) fn interchangeable(&self) -> Vec<Vec<u32>> {
        if is_worthwhile(sizes(&self.unasked)) { nodes_of(&self.unasked) } else { Vec::new() }
    }

    /// Those that are too small for this.
    pub(super) fn small_groups(&self) -> Vec<Vec<u32>> {
        if renaming_count(sizes(&self.unasked)) < ORDERS_MIN { nodes_of(&self.unasked) } else { Vec::new() }
    }

    /// The groups of interchangeable nodes that the search uses.
    pub(super) fn groups(&self) -> Vec<Vec<u32>> {
        nodes_of(&self.used)
    }

    pub(super) fn has_provisos(&self) -> bool {
        self.used.iter().any(|group| !group.provisos.is_empty())
    }

    /// Notes about the kinds that were used, or could be.
    pub(super) fn notes(&self, program: &Program, stats: &Stats) -> Vec<String> {
        let mut notes = Vec::new();
        let used: Vec<KindId> = self.used.iter().map(|group| group.kind).collect();
        if !used.is_empty() {
            let of = describe(program, &self.used);
            notes.push(format!("worlds that differ only by swapping {of} are counted as one"));
            let proviso = "whether a property faults was tested in several orders of these nodes, not in all";
            notes.extend(self.has_provisos().then(|| proviso.to_owned()));
        } else if !self.is_supported && !program.symmetric.is_empty() {
            notes.push("`symmetric` has no effect on this search: every world is counted".to_owned());
        }
        if stats.omitted > 0 {
            let (visited, of) = (grouped(stats.distinct - stats.omitted), describe(program, &self.unasked));
            notes.push(format!(
                "{visited} of these worlds were visited: the others differ only by swapping {of}"
            ));
        }
        if !self.is_supported
            || self.is_off
            || stats.omitted > 0
            || stats.sets > 0
            || stats.distinct < SUGGEST_FROM
        {
            return notes;
        }
        let mut others = reduce::symmetry(program).suggestion(program);
        others.retain(|kind| !used.contains(kind));
        if !others.is_empty() {
            let first = &program.kinds[others[0]].name;
            notes.push(format!(
                "the nodes of {} are interchangeable: `symmetric {first}` in the check would make the search smaller",
                names(program, others.iter().copied())
            ));
        }
        notes
    }
}

fn names(program: &Program, kinds: impl Iterator<Item = KindId>) -> String {
    kinds.map(|kind| format!("`{}`", program.kinds[kind].name)).collect::<Vec<_>>().join(", ")
}

/// The nodes of some groups in words: "`Server` nodes other than `Server[0]`".
fn describe(program: &Program, groups: &[Group]) -> String {
    let of_kinds = groups.iter().flat_map(|group| &program.kinds[group.kind].nodes).map(|node| node.as_u32());
    let named = of_kinds.filter(|node| !groups.iter().any(|group| group.nodes.contains(node)));
    let named: Vec<String> = named.map(|node| format!("`{}`", program.node_name(node))).collect();
    let but = if named.is_empty() { String::new() } else { format!(" other than {}", named.join(", ")) };
    format!("{} nodes{but}", names(program, groups.iter().map(|group| group.kind)))
}
