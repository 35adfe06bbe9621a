//! Tries reductions on small searches, to find one that helps.
//!
//! Two trials are compared only if both have the same bound on depth. A trial without one counts only if it
//! comes to its end, with far fewer worlds than the large search has. No trial counts that has a runtime
//! error.

use super::{Subject, WORLDS_MAX};
use crate::check::reductions::Reductions;
use crate::check::request::{Groups, Wanted};
use crate::check::time;
use crate::notes::{Note, SizeNote};
use crate::options::CollapseUse;
use std::cell::OnceCell;
use std::sync::Arc;
use verdi_core::{Program, reduce};
use verdi_explore::{Coverage, DeadPacketUse, Go, Options, Outcome, WaitReduction};
use verdi_interp::Interp;
use verdi_machine::Machine;
use verdi_search::Searcher;

/// A reduction is advised if it leaves at most this part of the worlds.
const REDUCTION_PART: f64 = 0.5;

/// The bound on depth of the trial that finds out how deep the others can go. With some bound, each of its
/// levels is one step.
const DEPTH_MAX: u64 = 1 << 16;

/// Small searches of a program.
pub(super) struct Trials<'a> {
    subject: Subject<'a>,
    limits: Options,
    baseline: OnceCell<Option<Baseline>>,
}

/// How many worlds the search visits as it is, for runs of up to some length.
#[derive(Clone, Copy)]
struct Baseline {
    depth: u64,
    worlds: f64,
}

/// So many times fewer worlds are visited for runs of up to some length.
struct Gain {
    factor: f64,
    depth: u64,
}

/// A search that was tried.
struct Trial {
    program: Arc<Program>,
    outcome: Outcome,
}

impl Trial {
    /// The number of its worlds, if it has visited all. A runtime error cuts runs off that the real search
    /// may follow: it begins again without strict properties, or with a longer memory of instants.
    fn worlds(&self) -> Option<u64> {
        let Self { program, outcome } = self;
        let is_whole = matches!(outcome.coverage, Coverage::Complete(_))
            && !outcome.has_fault(program)
            && time::undecided(&Machine::new(Interp::new(Arc::clone(program))), outcome).is_none();
        is_whole.then(|| outcome.stats.visited())
    }
}

impl<'a> Trials<'a> {
    pub(super) fn new(subject: Subject<'a>, limits: Options) -> Self {
        Self { subject, limits, baseline: OnceCell::new() }
    }

    /// A clause or flag that makes the search much smaller, and changes no verdict.
    pub(super) fn best_reduction(&self) -> Option<Note> {
        self.try_reduce().or_else(|| self.try_symmetric()).or_else(|| self.try_collapse())
    }

    fn try_reduce(&self) -> Option<Note> {
        let Subject { program, reductions, request, span, .. } = self.subject;
        let mut more = reductions.with_reduce(program, request, span)?;
        let mut whole = self.whole_search(program, &more);
        // The real search would give up this symmetry, too.
        if whole.outcome.has_fault(program)
            && let Some(plain) = more.without_strict_properties()
        {
            whole = self.whole_search(program, &plain);
            more = plain;
        }
        if let Some(worlds) = whole.worlds() {
            return Some(Note::Size(SizeNote::ReduceWouldEnd { worlds }));
        }
        let Gain { factor, depth } = self.gain(more.searched(program), &more)?;
        Some(Note::Size(SizeNote::ReduceWouldShrink { factor, depth }))
    }

    /// Tries `symmetric` where the search does not swap nodes by itself.
    fn try_symmetric(&self) -> Option<Note> {
        let Subject { program, reductions, request, span, .. } = self.subject;
        if self.subject.swaps_unasked() || request.reductions.symmetry != Groups::Declared {
            return None;
        }
        let symmetry = reduce::symmetry(program);
        let undeclared = symmetry.suggestion(program);
        let groups =
            symmetry.groups.iter().filter(|it| undeclared.contains(&it.kind) && it.provisos.is_empty());
        let kind = groups.min_by_key(|group| std::cmp::Reverse(group.nodes.len()))?.kind;
        let mut declared = Program::clone(program);
        declared.symmetric.push((kind, span));
        let declared = Arc::new(declared);
        let more = reductions.for_variant(&declared, request, span)?;
        let Gain { factor, depth } = self.gain(more.searched(&declared), &more)?;
        let clause = format!("symmetric {}", program.kinds[kind].name);
        Some(Note::Size(SizeNote::ReductionWouldShrink { clause, factor, depth }))
    }

    /// Tries `--collapse auto` where `reduce` would give way to `--symmetry`.
    fn try_collapse(&self) -> Option<Note> {
        let Subject { program, request, span, .. } = self.subject;
        if request.reductions.are_open() || request.reductions.collapse != CollapseUse::Off {
            return None;
        }
        let wanted = Wanted { collapse: CollapseUse::Auto, ..request.reductions };
        let more = Reductions::of(program, request, wanted, span).ok()?;
        let Gain { factor, depth } = self.gain(more.searched(program), &more)?;
        Some(Note::Size(SizeNote::ReductionWouldShrink {
            clause: "--collapse auto".to_owned(),
            factor,
            depth,
        }))
    }

    /// The gain of another search over the large one, if it is large enough to be advised.
    fn gain(&self, searched: &Arc<Program>, reductions: &Reductions) -> Option<Gain> {
        let Baseline { depth, worlds: all } = (*self.baseline.get_or_init(|| self.measure_baseline()))?;
        let trial = self.search(searched, reductions, Some(depth), self.limits.worlds_max);
        let worlds = trial.worlds()? as f64;
        (worlds <= REDUCTION_PART * all).then_some(Gain { factor: all / worlds, depth })
    }

    fn measure_baseline(&self) -> Option<Baseline> {
        let (searched, reductions) = (self.subject.searched(), self.subject.reductions);
        let deepest = self.search(searched, reductions, Some(DEPTH_MAX), self.limits.worlds_max);
        // The last level is incomplete.
        let depth = deepest.outcome.stats.levels.checked_sub(2)?;
        let worlds = self.search(searched, reductions, Some(depth), self.limits.worlds_max).worlds()?;
        Some(Baseline { depth, worlds: worlds as f64 })
    }

    /// A search of a program without a bound on depth. It may have twice as many worlds as the other trials.
    fn whole_search(&self, program: &Arc<Program>, reductions: &Reductions) -> Trial {
        let worlds_max = self.limits.worlds_max.map(|max| WORLDS_MAX.min(2 * max));
        self.search(reductions.searched(program), reductions, None, worlds_max)
    }

    /// A search that uses at once what a large one would, and nothing that its storage rules out.
    fn search(
        &self,
        searched: &Arc<Program>,
        reductions: &Reductions,
        depth: Option<u64>,
        worlds_max: Option<u64>,
    ) -> Trial {
        let mut options = Options { worlds_max, ..reductions.applied_to(self.limits.clone()) };
        if options.dead_packets == DeadPacketUse::TakeOutIfWorthwhile {
            options.dead_packets = DeadPacketUse::TakeOut;
        }
        if options.reduces_waits == WaitReduction::IfLarge {
            options.reduces_waits = WaitReduction::Always;
        }
        if self.subject.swaps_unasked() {
            options.symmetric.append(&mut options.interchangeable);
            if searched.calls.is_some() {
                options.symmetric.append(&mut options.small_groups);
            }
        }
        let depth_max = depth.into_iter().chain(searched.depth_max).min();
        let program = Arc::new(Program { depth_max, ..Program::clone(searched) });
        let outcome = Searcher::new(&program).fast(&options, &mut |_| Go::On);
        Trial { program, outcome }
    }
}
