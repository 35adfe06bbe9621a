//! Symmetry reduction (`--symmetry`): treats worlds that differ only by swapping interchangeable nodes as one.

use super::names::Names;
use crate::check::request::{Groups, Wanted};
use crate::internal::assert_verified;
use crate::notes::{Note, ReductionNote, Swapped};
use std::sync::Arc;
use verdi_core::reduce::symmetry::{may_swap_domains, swappable_domains};
use verdi_core::reduce::{self, Group, Symmetry};
use verdi_core::{KindId, Program};
use verdi_explore::{Feature, ORDERS_MIN, Options, Plan, Stats, renaming_count};

/// Values link the nodes that hold them. With more orders, that could slow down or end the swapping of nodes.
const ORDERS_WITH_VALUES_MAX: u64 = 240;

/// Whether it saves time to recognize worlds that differ only by the order of nodes, in groups of these sizes.
pub(in crate::check) fn is_worthwhile(groups: impl Iterator<Item = usize>) -> bool {
    renaming_count(groups) >= ORDERS_MIN
}

fn sizes(groups: &[Group]) -> impl Iterator<Item = usize> + Clone {
    groups.iter().map(|group| group.nodes.len())
}

fn nodes_of(groups: &[Group]) -> Vec<Vec<u32>> {
    groups.iter().map(|group| group.nodes.clone()).collect()
}

/// The nodes of some groups if it saves time to recognize their orders, and none otherwise.
pub(in crate::check) fn worthwhile(groups: &[Group]) -> Vec<Vec<u32>> {
    if is_worthwhile(sizes(groups)) { nodes_of(groups) } else { Vec::new() }
}

/// The groups whose worlds count as one, and those that a large search uses automatically.
fn choose(
    program: &Program,
    symmetry: Symmetry,
    wanted: Wanted,
    pairs_pay: bool,
) -> (Vec<Group>, Vec<Group>) {
    let has_declared = !program.symmetric.is_empty();
    let all = |symmetry: Symmetry| symmetry.into_all_groups(program);
    if wanted.symmetry == Groups::All {
        return (all(symmetry), Vec::new());
    }
    // Nothing else is used that changes a verdict or takes longer.
    let is_declared = |group: &Group| program.symmetric.iter().any(|(kind, _)| *kind == group.kind);
    let is_safe = |group: &Group| is_declared(group) || group.provisos.is_empty();
    let whole: Vec<Group> = symmetry.groups.iter().filter(|group| is_safe(group)).cloned().collect();
    match is_worthwhile(sizes(&whole)) {
        true if wanted.symmetry == Groups::Worthwhile => (whole, Vec::new()),
        _ if has_declared => (whole.into_iter().filter(is_declared).collect(), Vec::new()),
        false if pairs_pay || is_worthwhile(symmetry.sizes_max()) => {
            (Vec::new(), all(symmetry).into_iter().filter(is_safe).collect())
        }
        _ => (Vec::new(), whole),
    }
}

/// The groups of interchangeable nodes in a check.
#[derive(Clone, Default)]
pub(super) struct SymmetryReduction {
    /// The groups whose worlds count as one.
    used: Vec<Group>,
    /// The groups that a large search uses, and whose worlds it counts all the same.
    automatic: Vec<Group>,
    /// Whether the plan has symmetry, and whether the flags want none.
    is_planned: bool,
    is_off: bool,
    /// If the groups are those of a program with strict properties or with nodes for names: that program, and
    /// the reduction without it. Its faults are not those of the check.
    pub(super) rewritten: Option<(Arc<Program>, Box<Self>)>,
    /// Present if the rewritten program has nodes for names.
    pub(super) names: Option<Arc<Names>>,
}

impl SymmetryReduction {
    /// Lowering has checked that the kinds declared `symmetric` are. `takes_out_dead`: whether the search may take dead packets out of flight.
    pub(super) fn of(program: &Program, wanted: Wanted, plan: &Plan, takes_out_dead: bool) -> Self {
        let is_off = wanted.symmetry == Groups::None;
        let none = Self { is_planned: plan.uses(Feature::Symmetry), is_off, ..Self::default() };
        let is_wanted = wanted.asks_for_symmetry() || !program.symmetric.is_empty();
        // Two nodes pay where worlds are not packed into words anyway.
        let has_pair = program.kinds.values().any(|kind| kind.nodes.len() > 1);
        let swaps_values = plan.uses(Feature::DomainValues)
            && (program.symmetric.is_empty() || wanted.asks_for_symmetry())
            && may_swap_domains(program);
        let pairs_pay = swaps_values || takes_out_dead || has_pair && program.calls.is_some();
        let may_pay = pairs_pay || is_worthwhile(program.kinds.values().map(|kind| kind.nodes.len()));
        if !none.is_planned || !(is_wanted || may_pay) {
            return none;
        }
        let of = |program: &Program, symmetry: Symmetry| {
            let (used, automatic) = choose(program, symmetry, wanted, pairs_pay);
            Self { used, automatic, ..none.clone() }
        };
        let symmetry = reduce::symmetry(program);
        let plain = of(program, symmetry.clone());
        // Groups that the user has asked for are used with their provisos.
        if plain.has_provisos() {
            return plain;
        }

        let mut best = plain.clone();
        let mut consider = |rewritten: Program, symmetry: Symmetry, names: Option<Arc<Names>>| {
            let wider = of(&rewritten, symmetry);
            if wider.orders() > best.orders() && (pairs_pay || wider.orders() >= ORDERS_MIN) {
                best =
                    Self { rewritten: Some((Arc::new(rewritten), Box::new(plain.clone()))), names, ..wider };
            }
            best.orders()
        };
        let tells_nodes_apart = !symmetry.refused.is_empty();
        let mut orders = plain.orders();
        if let Some((strict, symmetry)) = made_strict(program, symmetry) {
            orders = consider(strict, symmetry, None);
        }

        let mut consider_names = |domains: &[usize]| {
            let (named, names) = Names::replace(program, domains)?;
            let symmetry = reduce::symmetry(&named);
            let (named, symmetry) = made_strict(&named, symmetry.clone()).unwrap_or((named, symmetry));
            Some(consider(named, symmetry, Some(Arc::new(names))))
        };
        if tells_nodes_apart && plan.uses(Feature::Ids) {
            orders = consider_names(&[]).unwrap_or(orders);
        }
        if swaps_values {
            try_domains(program, orders, consider_names);
        }
        best
    }

    /// The number of orders of nodes that a search may treat as one.
    fn orders(&self) -> u64 {
        renaming_count(sizes(&self.used).chain(sizes(&self.automatic)))
    }

    /// The options of a search with these groups.
    pub(super) fn applied_to(&self, options: Options) -> Options {
        let are_small = renaming_count(sizes(&self.automatic)) < ORDERS_MIN;
        Options {
            symmetric: nodes_of(&self.used),
            has_provisos: self.has_provisos(),
            interchangeable: worthwhile(&self.automatic),
            small_groups: if are_small { nodes_of(&self.automatic) } else { Vec::new() },
            ..options
        }
    }

    /// Whether worlds that differ only by swapping nodes count as one.
    pub(super) fn counts_classes(&self) -> bool {
        !self.used.is_empty()
    }

    pub(super) fn has_provisos(&self) -> bool {
        self.used.iter().any(|group| !group.provisos.is_empty())
    }

    /// Notes about the kinds that were used.
    pub(super) fn notes(&self, program: &Program, stats: &Stats) -> Vec<Note> {
        let describe = |groups: &[Group]| swapped(program, groups, self.names.as_deref());
        let mut notes = Vec::new();
        if stats.lost_symmetry {
            let groups = if self.used.is_empty() { &self.automatic } else { &self.used };
            notes.push(Note::Reduction(ReductionNote::SymmetryGivenUp(describe(groups))));
        } else if !self.used.is_empty() {
            notes.push(Note::Reduction(ReductionNote::CountedAsOne(describe(&self.used))));
            notes.extend(
                self.has_provisos().then_some(Note::Reduction(ReductionNote::FaultsTestedInSomeOrders)),
            );
        } else if stats.reduced_waits.is_some_and(|reduced| reduced.swaps_nodes)
            || stats.is_abstract && !self.automatic.is_empty()
        {
            notes.push(Note::Reduction(ReductionNote::CountedAsOne(describe(&self.automatic))));
        } else if !self.is_planned && !self.is_off && !program.symmetric.is_empty() {
            notes.push(Note::Reduction(ReductionNote::SymmetricHasNoEffect));
        }
        if stats.omitted > 0 {
            notes.push(Note::Reduction(ReductionNote::VisitedSome {
                visited: stats.distinct - stats.omitted,
                swapped: describe(&self.automatic),
            }));
        }
        notes
    }
}

/// Adds domains one at a time, because one whose order matters can cost other groups their symmetry.
/// `consider` tries some domains, and returns the most orders so far.
fn try_domains(program: &Program, mut orders: u64, mut consider: impl FnMut(&[usize]) -> Option<u64>) {
    let mut kept = Vec::new();
    for (domain, size) in swappable_domains(program).into_iter().enumerate() {
        if orders.saturating_mul(renaming_count(std::iter::once(size))) > ORDERS_WITH_VALUES_MAX {
            continue;
        }

        let tried = [kept.as_slice(), &[domain]].concat();
        if let Some(more) = consider(&tried).filter(|more| *more > orders) {
            orders = more;
            kept = tried;
        }
    }
}

/// The program with strict properties and its symmetry, if some group has provisos.
fn made_strict(program: &Program, symmetry: Symmetry) -> Option<(Program, Symmetry)> {
    let groups = symmetry.into_all_groups(program);
    if groups.iter().all(|group| group.provisos.is_empty()) {
        return None;
    }

    let strict = reduce::with_strict_properties(program, &groups);
    assert_verified(&strict);
    let symmetry = reduce::symmetry(&strict);
    Some((strict, symmetry))
}

fn names(program: &Program, kinds: impl Iterator<Item = KindId>) -> Vec<String> {
    kinds.map(|kind| program.kinds[kind].name.to_string()).collect()
}

fn swapped(program: &Program, groups: &[Group], replaced: Option<&Names>) -> Swapped {
    let is_domain = |kind: &KindId| replaced.is_some_and(|replaced| replaced.is_domain(*kind));
    let kinds = groups.iter().map(|group| group.kind);
    let of_kinds = groups.iter().flat_map(|group| &program.kinds[group.kind].nodes).map(|node| node.as_u32());
    let named = of_kinds.filter(|node| !groups.iter().any(|group| group.nodes.contains(node)));
    Swapped {
        kinds: names(program, kinds.clone().filter(|kind| !is_domain(kind))),
        domains: names(program, kinds.filter(is_domain)),
        except: named.map(|node| program.node_name(node).to_string()).collect(),
    }
}
