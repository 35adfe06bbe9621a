//! Reductions: worlds and steps that the search of a check may leave out without changing a verdict.

mod collapse;
mod names;
mod slice;
mod symmetry;

use super::plan;
use super::request::{Request, Wanted};
use crate::internal::assert_verified;
use crate::notes::{Note, ReductionNote, SetupNote};
use crate::options::{CollapseUse, SymbolicChoice};
use collapse::CollapseReduction;
use slice::SliceReduction;
use std::sync::Arc;
use symmetry::SymmetryReduction;
pub(super) use symmetry::{is_worthwhile, worthwhile};
use verdi_core::{Program, Span};
use verdi_diagnostics::Diagnostic;
use verdi_explore::{
    Answer, DeadPacketUse, Feature, Options, Outcome, Plan, Run, Stats, WaitReduction, expected_collisions,
};

/// The reductions that the search of a check uses.
#[derive(Clone)]
pub(crate) struct Reductions {
    wanted: Wanted,
    pub(super) plan: Plan,
    waits: WaitReduction,
    collapse: CollapseReduction,
    /// The program after that, without the dead code of its services.
    pruned: Option<Arc<Program>>,
    slice: Option<Arc<SliceReduction>>,
    symmetry: SymmetryReduction,
    /// Notes on what was asked for, and does not go with the rest.
    left_out: Vec<Note>,
}

impl Reductions {
    /// The reductions for the program of a check, which is declared at `span`.
    ///
    /// # Errors
    /// A requested reduction cannot be shown to be sound, or a flag does not go with the program.
    pub(crate) fn of(
        program: &Arc<Program>,
        request: &Request,
        wanted: Wanted,
        span: Span,
    ) -> Result<Self, Vec<Diagnostic>> {
        let plan = Plan::new(plan::features(program, request, wanted));
        if let Some(error) = plan::conflict(&plan, program, span) {
            return Err(vec![error]);
        }
        let collapse = CollapseReduction::of(program, wanted.collapse, &plan, span)?;
        let searched = collapse.searched(program);
        let pruned = plan.uses(Feature::Pruning).then(|| without_dead_code(searched)).flatten();
        let searched = pruned.as_ref().unwrap_or(searched);
        let slice = plan.uses(Feature::Slicing).then(|| SliceReduction::of(searched, span)).flatten();
        let searched = slice.as_ref().map_or(searched, SliceReduction::searched);
        let takes_out_dead = collapse.dead_packets != DeadPacketUse::Keep;
        let symmetry = SymmetryReduction::of(searched, wanted, &plan, takes_out_dead);
        let left_out = plan::notes(&plan, |feature| match feature {
            Feature::Symmetry => wanted.asks_for_symmetry(),
            Feature::DeadPacketsIfWorthwhile | Feature::FutileSteps => collapse.may_leave_out_packets,
            // Nobody has to ask for these.
            Feature::SecondTry
            | Feature::ReducedWaits
            | Feature::EagerSteps
            | Feature::Pruning
            | Feature::Slicing
            | Feature::Zones
            | Feature::Abstract
            | Feature::Rounds
            | Feature::Ids
            | Feature::DomainValues => false,
            _ => true,
        });
        let waits = if plan.uses(Feature::ReducedWaits) { wanted.waits } else { WaitReduction::Never };
        Ok(Self { wanted, waits, plan, collapse, pruned, slice: slice.map(Arc::new), symmetry, left_out })
    }

    /// Those of `--reduce`, if the flags leave the choice open and it would add any.
    pub(super) fn with_reduce(&self, program: &Arc<Program>, request: &Request, span: Span) -> Option<Self> {
        let more = self
            .wanted
            .are_open()
            .then(|| Self::of(program, request, self.wanted.with_reduce(), span).ok())??;
        let [own, other] = [self, &more].map(|reductions| reductions.applied_to(Options::default()));
        let nodes =
            |options: &Options| options.symmetric.iter().chain(&options.interchangeable).flatten().count();
        let has_messages =
            program.types.as_data(program.special.message).is_some_and(|it| !it.1.ctors.is_empty());
        let skips_steps = other.skips_futile && (has_messages || !program.bounds.is_empty());
        (more.collapse.leaves_out_rules() || skips_steps || nodes(&other) > nodes(&own)).then_some(more)
    }

    /// Those that the search would have if its check had other clauses, which make `program` of it.
    pub(super) fn for_variant(&self, program: &Arc<Program>, request: &Request, span: Span) -> Option<Self> {
        let other = Self::of(program, request, self.wanted, span).ok()?;
        Some(other.without_strict_properties().filter(|_| !self.has_strict_properties()).unwrap_or(other))
    }

    /// Whether some of the symmetry needs a rewritten program: strict properties, or nodes for names.
    pub(super) fn has_strict_properties(&self) -> bool {
        self.symmetry.rewritten.is_some()
    }

    /// The reductions without that symmetry, if there is any.
    pub(super) fn without_strict_properties(&self) -> Option<Self> {
        Some(Self {
            symmetry: SymmetryReduction::clone(&self.symmetry.rewritten.as_ref()?.1),
            ..self.clone()
        })
    }

    /// The program to search instead of `program`.
    pub(crate) fn searched<'a>(&'a self, program: &'a Arc<Program>) -> &'a Arc<Program> {
        match (&self.symmetry.rewritten, &self.slice) {
            (Some((rewritten, _)), _) => rewritten,
            (None, Some(slice)) => slice.searched(),
            (None, None) => self.pruned.as_ref().unwrap_or(self.collapse.searched(program)),
        }
    }

    /// The options of a search with these reductions.
    pub(super) fn applied_to(&self, options: Options) -> Options {
        Options {
            dead_packets: self.collapse.dead_packets,
            skips_futile: self.collapse.skips_futile,
            reduces_waits: self.waits,
            takes_eager_steps: self.plan.uses(Feature::EagerSteps),
            visits_all: self.wanted.waits == WaitReduction::Never,
            ..self.symmetry.applied_to(options)
        }
    }

    /// Some options with the groups that are interchangeable in the program as it is, unless all worlds are
    /// to be visited.
    pub(super) fn with_own_symmetry(&self, options: Options) -> Options {
        let own = self.symmetry.rewritten.as_ref().map_or(&self.symmetry, |(_, plain)| plain);
        if self.wanted.waits == WaitReduction::Never { options } else { own.applied_to(options) }
    }

    pub(super) fn symbolic(&self) -> SymbolicChoice {
        self.wanted.symbolic
    }

    /// Whether a property may fault in only some orders of interchangeable nodes.
    pub(crate) fn has_provisos(&self) -> bool {
        self.symmetry.has_provisos()
    }

    /// Whether a search has left out worlds or steps, or has explored them in sets.
    pub(crate) fn were_used(&self, stats: &Stats) -> bool {
        let counts = [stats.dead_packets, stats.sets];
        counts != [0; 2]
            || stats.is_abstract
            || stats.omitted > 0
            || stats.skipped_futile
            || stats.reduced_waits.is_some()
            || self.collapse.leaves_out_rules()
            || self.is_pruned_or_sliced()
            || self.symmetry.counts_classes()
    }

    pub(super) fn is_pruned_or_sliced(&self) -> bool {
        self.pruned.is_some() || self.is_sliced()
    }

    pub(super) fn is_sliced(&self) -> bool {
        self.slice.is_some()
    }

    /// Puts unread data back into the runs of an outcome, after their numbers. Returns whether it has kept
    /// all findings.
    pub(super) fn restore_data(&self, outcome: &mut Outcome) -> bool {
        self.slice.as_ref().is_none_or(|slice| slice.restore(outcome))
    }

    /// Puts numbers back where the searched program has nodes for them. Each run needs this once, before it
    /// is replayed on any other program.
    pub(crate) fn restore_numbers<'a>(
        &self,
        answers: impl Iterator<Item = &'a mut Answer>,
        fault: Option<&mut Run>,
    ) {
        if let Some(names) = &self.symmetry.names {
            names.restore(answers, fault);
        }
    }

    /// Turns the runs of the searched program into runs of the original one. Returns whether they may have unnecessary
    /// steps.
    pub(crate) fn restore_runs(&self, outcome: &mut Outcome) -> bool {
        self.collapse.restore_runs(outcome)
    }

    /// Notes about the reductions that were used.
    pub(crate) fn notes(&self, program: &Arc<Program>, stats: &Stats) -> Vec<Note> {
        let mut notes = self.symmetry.notes(self.searched(program), stats);
        notes.extend(self.collapse.notes(program, stats));
        notes.extend(self.slice.iter().flat_map(|slice| slice.notes()));
        notes.extend(stats.reduced_waits.map(|_| Note::Reduction(ReductionNote::ReducedWaits)));
        notes.extend(stats.has_detours.then_some(Note::Reduction(ReductionNote::Detours)));
        // Lazy steps do what `--collapse auto` cannot for a system that waits.
        let is_made_up_for = |note: &Note| {
            stats.reduced_waits.is_some()
                && self.wanted.collapse == CollapseUse::Auto
                && matches!(note, Note::Setup(SetupNote::LeftOut { obstacle: Feature::Waits, .. }))
        };
        notes.extend(self.left_out.iter().filter(|note| !is_made_up_for(note)).cloned());
        notes.extend(collisions(stats));
        if stats.sets > 0 {
            notes.push(Note::Reduction(ReductionNote::Symbolic { sets: stats.sets }));
        } else if self.wanted.symbolic == SymbolicChoice::On {
            notes.push(Note::Reduction(ReductionNote::SymbolicNotApplied));
        }
        notes
    }
}

/// The pruned program, if it differs.
fn without_dead_code(program: &Program) -> Option<Arc<Program>> {
    let pruned = verdi_core::reduce::pruned(program);
    let mut functions = pruned.functions.values().zip(program.functions.values());
    if functions.all(|(one, other)| one.body == other.body) {
        return None;
    }

    assert_verified(&pruned);
    Some(Arc::new(pruned))
}

/// For fewer worlds, the probability that two share a fingerprint is less than one in a billion.
const COLLISIONS_FROM: u64 = 150_000;

/// A note about the expected number of collisions, if the visited set has only fingerprints.
fn collisions(stats: &Stats) -> Option<Note> {
    let visited = stats.visited();
    let expected = expected_collisions(visited);
    (stats.fingerprints && visited > COLLISIONS_FROM)
        .then_some(Note::Reduction(ReductionNote::Collisions { expected }))
}
