//! Reductions: worlds and steps that the search of a check may leave out without changing a verdict.

mod collapse;
mod liveness;
mod por;
mod symmetry;

use crate::options::{CheckOptions, CollapseUse, EngineKind, PorUse, SearchOrder, SymmetryUse};
use anyhow::bail;
use collapse::CollapseReduction;
use por::PartialOrderReduction;
use std::sync::Arc;
use symmetry::SymmetryReduction;
use verdi_core::reduce::{EarlyInputs, Reason};
use verdi_core::{Expect, Program, Property, PropertyKind, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{DeadPacketUse, Outcome, Stats, expected_collisions};
use verdi_machine::Influences;

/// Reductions that are not in use are suggested after searches of at least this many worlds.
const SUGGEST_FROM: u128 = 20_000;

/// Checks that the search supports the reductions that are requested by name.
///
/// # Errors
/// It does not.
pub(crate) fn validate(options: &CheckOptions) -> anyhow::Result<()> {
    let is_fast = options.engine == EngineKind::Jit && options.search == SearchOrder::Bfs;
    let takes_out_dead = options.collapse == CollapseUse::Dead;
    let unsupported = match options.por {
        PorUse::On | PorUse::Auto => Some("--por"),
        PorUse::Off => takes_out_dead.then_some("--collapse dead"),
    };
    if let Some(flag) = unsupported.filter(|_| !is_fast) {
        bail!("`{flag}` requires a breadth-first search with `--engine jit`");
    }
    if takes_out_dead && (options.checkpoint.is_some() || options.resume.is_some()) {
        bail!(
            "`--collapse dead` cannot be combined with `--checkpoint` or `--resume`, because a checkpoint does not say \
             which packets still have an effect"
        );
    }
    Ok(())
}

/// The reductions that the search of a check uses.
pub(crate) struct Reductions {
    collapse: CollapseReduction,
    symmetry: SymmetryReduction,
    por: PartialOrderReduction,
    early_inputs: Option<Arc<EarlyInputs>>,
}

impl Reductions {
    /// The reductions for the program of a check, which is declared at `span`.
    ///
    /// # Errors
    /// A requested reduction cannot be shown to be sound.
    pub(crate) fn of(
        program: &Arc<Program>,
        options: &CheckOptions,
        span: Span,
    ) -> Result<Self, Vec<Diagnostic>> {
        let options = &liveness::without_reductions(program, options, span)?;
        let options = &match options.reduce {
            true => {
                CheckOptions { symmetry: SymmetryUse::Auto, collapse: CollapseUse::Auto, ..options.clone() }
            }
            false => options.clone(),
        };
        let collapse = CollapseReduction::of(program, options, span)?;
        let searched = collapse.searched(program);
        let symmetry =
            SymmetryReduction::of(searched, options, collapse.dead_packets() != DeadPacketUse::Keep);
        let por = PartialOrderReduction::of(searched, options, span)?;
        let may_be_early = options.reduce
            && options.por == PorUse::Off
            && collapse.dead_packets() != DeadPacketUse::Keep
            && searched.properties.values().any(needs_all_worlds);
        let early_inputs = may_be_early.then(|| EarlyInputs::of(searched)).flatten().map(Arc::new);
        Ok(Self { collapse, symmetry, por, early_inputs })
    }

    /// The program to search instead of `program`.
    pub(crate) fn searched<'a>(&'a self, program: &'a Arc<Program>) -> &'a Arc<Program> {
        self.collapse.searched(program)
    }

    /// What the search does with packets that have no effect any more.
    pub(crate) fn dead_packets(&self) -> DeadPacketUse {
        self.collapse.dead_packets()
    }

    /// Whether the search leaves out steps that only use up a packet or a firing of a bounded rule.
    pub(crate) fn skips_futile(&self) -> bool {
        self.dead_packets() == DeadPacketUse::TakeOutIfWorthwhile
    }

    /// The inputs that are given at the start.
    pub(crate) fn early_inputs(&self) -> Option<Arc<EarlyInputs>> {
        self.early_inputs.clone()
    }

    /// The groups of interchangeable nodes, for symmetry reduction.
    pub(crate) fn symmetric(&self) -> Vec<Vec<u32>> {
        self.symmetry.groups()
    }

    /// Whether a property may fault in only some orders of these nodes.
    pub(crate) fn has_provisos(&self) -> bool {
        self.symmetry.has_provisos()
    }

    /// The groups of interchangeable nodes that a large search uses without being asked.
    pub(crate) fn interchangeable(&self) -> Vec<Vec<u32>> {
        self.symmetry.interchangeable()
    }

    /// Those that are too small for this. See [`Options::small_groups`](verdi_explore::Options::small_groups).
    pub(crate) fn small_groups(&self) -> Vec<Vec<u32>> {
        self.symmetry.small_groups()
    }

    /// Which nodes influence each other, for partial-order reduction. `None` if it is not in use.
    pub(crate) fn influences(&self) -> Option<Arc<Influences>> {
        self.por.influences()
    }

    /// Whether a search has left out worlds or steps, or has explored them in sets.
    pub(crate) fn were_used(&self, stats: &Stats) -> bool {
        let counts = [stats.dead_packets, stats.reduced, stats.sets];
        counts != [0; 3]
            || stats.omitted > 0
            || stats.skipped_futile
            || stats.had_head_start
            || self.collapse.leaves_out_rules()
            || !self.symmetric().is_empty()
    }

    /// Turns the runs of the searched program into runs of the original one. Returns whether they may have unnecessary
    /// steps.
    pub(crate) fn restore_runs(&self, outcome: &mut Outcome) -> bool {
        self.collapse.restore_runs(outcome)
    }

    /// Notes about the reductions that were used or could be.
    pub(crate) fn notes(&self, program: &Arc<Program>, stats: &Stats) -> Vec<String> {
        let mut notes = self.symmetry.notes(self.searched(program), stats);
        notes.extend(self.collapse.notes(program, stats));
        notes.extend(
            stats.had_head_start.then(|| "inputs that only send requests were given at the start".to_owned()),
        );
        notes.extend(self.por.note(stats));
        notes.extend(collisions(stats));
        notes
    }
}

/// Whether a property is expected to have no run. Other searches end early, and would have to be repeated without early inputs.
fn needs_all_worlds(property: &Property) -> bool {
    matches!(
        (property.kind, property.expect),
        (PropertyKind::Invariant, Expect::Holds) | (PropertyKind::Reach, Expect::Violates)
    )
}

/// The error for a flag that requests a reduction which cannot be shown to be sound.
fn unsound(flag: &str, span: Span, reasons: &[Reason]) -> Diagnostic {
    let message = format!("`{flag}` could change the results");
    let error = Diagnostic::error(codes::V0705, span, message).label("in this check");
    reasons.iter().fold(error, |error, why| error.also(why.span, why.text.clone()))
}

/// For fewer worlds, the probability that two share a fingerprint is less than one in a billion.
const COLLISIONS_FROM: u64 = 150_000;

/// A note about the expected number of collisions, if the visited set has only fingerprints.
fn collisions(stats: &Stats) -> Option<String> {
    let visited = stats.visited();
    let expected = expected_collisions(visited);
    (stats.fingerprints && visited > COLLISIONS_FROM).then(|| {
        format!(
            "worlds were distinguished by 64-bit fingerprints: {expected:.1e} pairs are expected to share one \
             (`--engine interp` stores whole worlds)"
        )
    })
}
