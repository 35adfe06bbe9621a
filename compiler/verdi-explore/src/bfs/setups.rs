//! The setups of a plan: each has its reductions, and the encodings of worlds that are tried for it.

use crate::plan::{Feature, Plan};
use crate::reduce::symmetry::FACTORIAL_MAX;
use crate::reduce::waits::Waits;
use crate::tuning::{PACKED_FIRINGS_MAX, WAITS_REDUCED_FROM};
use crate::{CheckpointError, DeadPacketUse, Options, WaitReduction};
use verdi_core::{PacketStore, PropertyKind};
use verdi_machine::{IndexedModel, Shape};

/// The most interchangeable nodes whose links are compared.
pub(crate) const LINKED_NODES_MAX: usize = 16;

/// Where a search keeps its worlds, apart from [`Options::disk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Storage {
    Memory,
    /// It is saved to a checkpoint, or resumed from one.
    Saved,
    /// Several processes share it.
    Shared,
}

/// The plan of a fast search.
pub(crate) fn plan(model: &dyn IndexedModel, options: &Options, storage: Storage) -> Plan {
    let shape = model.shape();
    let packs_no_worlds = options.dead_packets != DeadPacketUse::Keep || shape.has_tickets;
    let uses_small_groups = packs_no_worlds && !options.small_groups.is_empty();
    Plan::new([
        (Feature::WorldRules, shape.has_rules_that_read_worlds()),
        (Feature::Waits, shape.shares_promises),
        (Feature::Tickets, shape.has_tickets),
        (Feature::Ordered, shape.sorts_queues),
        (Feature::PacketContents, depends_on_packet_contents(shape)),
        (Feature::ManyInputs, has_many_bounded_firings(model)),
        (Feature::Disk, options.disk.is_some()),
        (Feature::Checkpoint, storage == Storage::Saved),
        (Feature::Hosts, storage == Storage::Shared),
        (Feature::WorldLimit, options.worlds_max.is_some()),
        (Feature::DeadPackets, options.dead_packets == DeadPacketUse::TakeOut),
        (Feature::DeadPacketsIfWorthwhile, options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile),
        (Feature::FutileSteps, options.skips_futile),
        (Feature::Symmetry, !options.symmetric.is_empty()),
        (Feature::AutomaticSymmetry, !options.interchangeable.is_empty() || uses_small_groups),
        (Feature::Symbolic, true),
        (Feature::Columns, true),
        (Feature::Words, true),
        (Feature::MoreParents, true),
        (Feature::EagerSteps, options.takes_eager_steps),
        (Feature::OnlyRuns, options.expected.len() + options.background.len() >= shape.properties.len()),
    ])
}

/// See [`Feature::ManyInputs`].
fn has_many_bounded_firings(model: &dyn IndexedModel) -> bool {
    let shape = model.shape();
    if shape.has_tickets || shape.counters.iter().all(|most| *most == 0) {
        return false;
    }

    let Ok(first) = model.initial() else { return false };
    first.nodes.iter().enumerate().any(|(node, state)| {
        let firings = model.undriven(first.vars, node, *state);
        let bounded = firings.firings.iter().filter(|it| !it.counters.is_empty() && !shape.never_allows(it));
        bounded.count() > PACKED_FIRINGS_MAX
    })
}

/// See [`Feature::PacketContents`].
fn depends_on_packet_contents(shape: &Shape) -> bool {
    shape.packets != PacketStore::Bag
        || shape.observer_reads.is_some()
        || shape.properties.contains(&PropertyKind::NoDeadlock)
        || shape.predicates.iter().any(|predicate| predicate.packet_contents)
}

/// The options without what a plan leaves out.
pub(crate) fn within(plan: &Plan, options: &Options) -> Options {
    let takes_out_dead = plan.uses(Feature::DeadPackets) || plan.uses(Feature::DeadPacketsIfWorthwhile);
    Options {
        dead_packets: if takes_out_dead { options.dead_packets } else { DeadPacketUse::Keep },
        skips_futile: plan.uses(Feature::FutileSteps),
        expected: if plan.uses(Feature::MoreParents) { options.expected.clone() } else { Vec::new() },
        disk: options.disk.clone().filter(|_| plan.uses(Feature::Disk)),
        ..options.clone()
    }
}

/// One way to make a search. The next one follows if none of its encodings fits, or if it gives way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Setup {
    pub(crate) symmetry: Symmetry,
    /// The fastest one first.
    pub(crate) encodings: Vec<Encoding>,
    pub(crate) takes_out_dead: bool,
    /// See [`Options::reduces_waits`].
    pub(crate) reduces_waits: bool,
    /// Whether it takes eager steps. Another search then finds the shortest runs to unexpected findings.
    pub(crate) is_eager: bool,
    /// Whether lazy steps may rest on assumptions. The next setup follows if one of them is false.
    pub(crate) may_assume: bool,
    /// It ends in favour of the next one if it has more worlds.
    pub(crate) gives_way_at: Option<u64>,
}

/// The nodes that a setup treats as interchangeable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Symmetry {
    pub(crate) groups: Vec<Vec<u32>>,
    /// Whether the worlds that are not visited are counted all the same.
    pub(crate) counts_all: bool,
    /// Whether nobody has asked for it, so that it is given up if it takes too much memory.
    pub(crate) is_automatic: bool,
}

/// How worlds are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// In words of 64 bits, and then in records.
    Words,
    Records(SymmetryStrategy),
}

/// How records are recognized that differ only by swapping interchangeable nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SymmetryStrategy {
    /// They are not.
    None,
    /// By trying all renamings.
    Renamings,
    /// By a sum for each node. It fails if they mention each other in other ways than these.
    Columns(Links),
}

/// How interchangeable nodes are assumed to mention each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Links {
    None,
    Pairs,
    Any,
}

/// How a checkpoint stores its worlds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SavedKind {
    pub(crate) encoding: Encoding,
    /// See [`Setup::reduces_waits`].
    pub(crate) reduces_waits: bool,
}

impl SavedKind {
    const ENCODINGS: [Encoding; 6] = [
        Encoding::Words,
        Encoding::Records(SymmetryStrategy::None),
        Encoding::Records(SymmetryStrategy::Renamings),
        Encoding::Records(SymmetryStrategy::Columns(Links::None)),
        Encoding::Records(SymmetryStrategy::Columns(Links::Pairs)),
        Encoding::Records(SymmetryStrategy::Columns(Links::Any)),
    ];

    pub(crate) fn to_word(self) -> u64 {
        let position = Self::ENCODINGS.iter().take_while(|it| **it != self.encoding).count();
        2 * position as u64 + u64::from(self.reduces_waits)
    }

    pub(crate) fn of_word(word: u64) -> Option<Self> {
        let encoding = *Self::ENCODINGS.get(usize::try_from(word / 2).ok()?)?;
        Some(Self { encoding, reduces_waits: word % 2 == 1 })
    }
}

/// The setups and encodings from those of a checkpoint on. `None` if it has others.
pub(crate) fn from_saved(mut setups: Vec<Setup>, saved: SavedKind) -> Option<Vec<Setup>> {
    let first =
        setups.iter().position(|it| it.gives_way_at.is_none() && it.encodings.contains(&saved.encoding))?;
    setups.drain(..first);

    let encodings = &mut setups[0].encodings;
    encodings.drain(..encodings.iter().position(|it| *it == saved.encoding)?);
    Some(setups)
}

/// The setups of a search in one process, in order. The options must be [`within`] the plan.
pub(crate) fn setups(plan: &Plan, options: &Options) -> Vec<Setup> {
    let setup = |symmetry: Symmetry, encodings| Setup {
        symmetry,
        encodings,
        takes_out_dead: false,
        reduces_waits: false,
        is_eager: false,
        may_assume: false,
        gives_way_at: None,
    };
    let mut setups = Vec::new();
    if options.dead_packets != DeadPacketUse::Keep {
        let symmetry = symmetry(plan, options, options.groups_for_records());
        let encodings = all_records(plan, options, &symmetry);
        setups.push(Setup { takes_out_dead: true, ..setup(symmetry, encodings) });
    }
    let requested = symmetry(plan, options, &[]);
    let words = plan.uses(Feature::Words).then_some(Encoding::Words);
    let encodings = words.into_iter().chain(all_records(plan, options, &requested)).collect();
    let requested = setup(requested, encodings);
    if options.reduces_waits != WaitReduction::Never {
        let gives_way_at = Some(WAITS_REDUCED_FROM.min(options.large_from));
        let small =
            (options.reduces_waits == WaitReduction::IfLarge).then_some(Setup { gives_way_at, ..requested });
        let reduced = waits_setup(plan, options);
        // A checkpoint does not say whether an assumption has failed.
        let optimistic =
            (!plan.uses(Feature::Checkpoint)).then(|| Setup { may_assume: true, ..reduced.clone() });
        return small.into_iter().chain(optimistic).chain([reduced]).collect();
    }
    let groups =
        if plan.uses(Feature::Tickets) { options.groups_for_records() } else { &options.interchangeable };
    let automatic = symmetry(plan, options, groups);
    if automatic.counts_all {
        let encodings = symmetric_records(plan, options, &automatic);
        setups.push(Setup { gives_way_at: Some(options.large_from), ..requested.clone() });
        setups.push(setup(automatic, encodings));
    }
    setups.push(requested);
    setups
}

/// The only setup of a search that several processes share.
pub(crate) fn shared_setup(plan: &Plan, options: &Options) -> Setup {
    if options.reduces_waits != WaitReduction::Never {
        return waits_setup(plan, options);
    }
    let symmetry = symmetry(plan, options, &options.interchangeable);
    let encodings = all_records(plan, options, &symmetry);
    Setup {
        symmetry,
        encodings,
        takes_out_dead: false,
        reduces_waits: false,
        is_eager: false,
        may_assume: false,
        gives_way_at: None,
    }
}

/// When the search of a model is reduced. One that is resumed from a checkpoint of some kind goes on as it began.
///
/// # Errors
/// It began reduced, and now must not be.
pub(crate) fn wait_reduction(
    model: &dyn IndexedModel,
    options: &Options,
    saved: Option<SavedKind>,
) -> Result<WaitReduction, CheckpointError> {
    let stays_small = options.worlds_max.is_some_and(|max| max <= WAITS_REDUCED_FROM.min(options.large_from));
    Ok(match (options.reduces_waits, saved.map(|it| it.reduces_waits)) {
        (WaitReduction::Never, Some(true)) => {
            let [what, saved, current] = ["--no-reduce", "off", "on"].map(str::to_owned);
            return Err(CheckpointError::Differs { what, saved, current });
        }
        (_, Some(true)) => WaitReduction::Always,
        (WaitReduction::Never, _) | (_, Some(false)) => WaitReduction::Never,
        (WaitReduction::IfLarge, _) if stays_small => WaitReduction::Never,
        (wanted, None) if Waits::can_be_reduced(model) => wanted,
        (_, None) => WaitReduction::Never,
    })
}

/// The reduced search of a system that waits. It does not count all worlds anyway, so it has symmetry from the
/// beginning.
fn waits_setup(plan: &Plan, options: &Options) -> Setup {
    let is_automatic = options.symmetric.is_empty();
    let groups = if is_automatic { options.groups_for_records() } else { &options.symmetric };
    let symmetry = Symmetry { groups: groups.to_vec(), counts_all: false, is_automatic };
    let encodings = all_records(plan, options, &symmetry);
    Setup {
        symmetry,
        encodings,
        takes_out_dead: false,
        reduces_waits: true,
        is_eager: plan.uses(Feature::EagerSteps),
        may_assume: false,
        gives_way_at: None,
    }
}

/// The symmetry that was asked for, or else that of some groups if the plan allows it.
fn symmetry(plan: &Plan, options: &Options, automatic: &[Vec<u32>]) -> Symmetry {
    match plan.uses(Feature::AutomaticSymmetry) && !automatic.is_empty() {
        true => Symmetry { groups: automatic.to_vec(), counts_all: true, is_automatic: true },
        false => Symmetry { groups: options.symmetric.clone(), ..Symmetry::default() },
    }
}

/// The encodings that use a symmetry.
fn symmetric_records(plan: &Plan, options: &Options, symmetry: &Symmetry) -> Vec<Encoding> {
    let groups = &symmetry.groups;
    let sizes = || groups.iter().map(Vec::len);
    let has_many =
        sizes().sum::<usize>() <= LINKED_NODES_MAX && renaming_count(sizes()) > options.few_renamings;
    let links: &[Links] = match (plan.uses(Feature::Columns), has_many) {
        (false, _) => &[],
        (true, false) => &[Links::None],
        (true, true) => &[Links::None, Links::Pairs, Links::Any],
    };

    // The renamings of very many nodes are divided until they save next to nothing.
    let tries_renamings = !symmetry.is_automatic || sizes().sum::<usize>() <= FACTORIAL_MAX;
    let strategies = links
        .iter()
        .copied()
        .map(SymmetryStrategy::Columns)
        .chain(tries_renamings.then_some(SymmetryStrategy::Renamings));
    strategies.filter(|_| !groups.is_empty()).map(Encoding::Records).collect()
}

/// The same, and then plain records unless the symmetry was asked for.
fn all_records(plan: &Plan, options: &Options, symmetry: &Symmetry) -> Vec<Encoding> {
    let mut encodings = symmetric_records(plan, options, symmetry);
    if symmetry.is_automatic || symmetry.groups.is_empty() {
        encodings.push(Encoding::Records(SymmetryStrategy::None));
    }
    encodings
}

/// The number of renamings within groups of interchangeable nodes of these sizes, or `u64::MAX` if there are more.
pub fn renaming_count(sizes: impl Iterator<Item = usize>) -> u64 {
    sizes.flat_map(|size| 1..=size as u64).fold(1, u64::saturating_mul)
}
