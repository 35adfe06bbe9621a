//! What the flags ask of the search of a check. They are resolved here, once; nothing that searches sees a flag.

use crate::coverage::Points;
use crate::limits::{budget, default_limit};
use crate::notes::{Note, SetupNote};
use crate::options::{
    BoundFlag, CheckOptions, CollapseUse, EngineKind, Layer, SearchOrder, SymbolicChoice, SymmetryUse,
    ZoneUse,
};
use crate::reporter::Reporter;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use verdi_explore::{Options, Order, SamplingOptions, WaitReduction};
use verdi_hir::hir::Check;

/// The default limit on the memory of bitstate searches, in bytes.
const BITSTATE_BYTES: u64 = 1 << 30;

/// A search as the user wants it.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) method: Method,
    pub(crate) engine: EngineKind,
    pub(crate) reductions: Wanted,
    pub(crate) zones: ZoneUse,
    pub(crate) measures_coverage: bool,
    pub(crate) storage: Storage,
    /// The order, the seed, the threads and the limits, without any reduction.
    pub(crate) base: Options,
    /// The layers of a transformed system that traces show.
    pub(crate) layer: Layer,
    /// The bounds that replace those of the check.
    pub(crate) bounds: Vec<BoundFlag>,
    pub(crate) depth: Option<u64>,
    /// Notes on flags and clauses that have no effect.
    pub(crate) notes: Vec<Note>,
    /// The places for which the search records witnesses, if anyone asks for them.
    pub(crate) watched: Option<Arc<Points>>,
    /// Whether anyone reads what would make the search smaller.
    pub(crate) wants_advice: bool,
    /// Whether rounds may take turns with the search. Searches that verdic makes for its own ends have none.
    pub(crate) has_rounds: bool,
    /// Given if zones get only so much work, and no verdict rests on their pass.
    pub(crate) trial_of_zones: Option<u64>,
}

/// The search that explores the worlds.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Method {
    Fast,
    Reference,
    Random(SamplingOptions),
    Bitstate { searches: u64, bytes: u64 },
}

/// The reductions that are wanted. Which of them are sound depends on the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Wanted {
    pub(crate) symmetry: Groups,
    pub(crate) collapse: CollapseUse,
    pub(crate) symbolic: SymbolicChoice,
    pub(crate) waits: WaitReduction,
    /// Whether the dead code of services, and data that nothing reads, are left out.
    pub(crate) slices: bool,
    /// Whether the user has said that nothing may be added to these.
    pub(crate) are_final: bool,
}

/// The groups of interchangeable nodes whose worlds count as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Groups {
    None,
    Declared,
    /// Those that save time and change no verdict.
    Worthwhile,
    All,
}

/// Where worlds are kept besides the memory of this process.
#[derive(Clone, Debug)]
pub(crate) struct Storage {
    pub(crate) disk: Option<PathBuf>,
    /// The file that lists the workers.
    pub(crate) hosts: Option<PathBuf>,
    pub(crate) save_to: Option<PathBuf>,
    pub(crate) save_every: Duration,
    pub(crate) resume_from: Option<PathBuf>,
}

impl Request {
    /// The request of some flags. Its time begins now.
    pub(crate) fn new(options: &CheckOptions, reporter: &dyn Reporter) -> Self {
        // Every flag is listed, so that a new one cannot be forgotten. Those that are ignored select or lower the checks.
        let CheckOptions {
            check: _,
            generic: _,
            system: _,
            under: _,
            clocks: _,
            tests: _,
            coverage,
            bounds,
            depth,
            engine,
            workers,
            search,
            seed,
            runs,
            steps,
            count_all,
            reduce,
            no_reduce,
            symmetry,
            collapse,
            symbolic,
            zones,
            worlds_max,
            memory,
            time,
            disk,
            hosts,
            checkpoint,
            checkpoint_every,
            resume,
            layer,
            large_from,
        } = options.clone();
        let workers = workers.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from));
        let memory_max = memory.unwrap_or_else(default_limit);
        let method = match (search, engine) {
            (SearchOrder::Bfs, EngineKind::Jit) => Method::Fast,
            (SearchOrder::Bfs | SearchOrder::Dfs, _) => Method::Reference,
            (SearchOrder::Random(strategy), _) => Method::Random(SamplingOptions { strategy, runs, steps }),
            (SearchOrder::Swarm(searches), _) => {
                Method::Bitstate { searches, bytes: memory.unwrap_or(memory_max.min(BITSTATE_BYTES)) }
            }
        };
        let reductions = Wanted {
            symmetry: match symmetry {
                SymmetryUse::Off => Groups::None,
                SymmetryUse::Declared if reduce => Groups::Worthwhile,
                SymmetryUse::Declared => Groups::Declared,
                SymmetryUse::Auto => Groups::All,
            },
            collapse: if reduce { CollapseUse::Auto } else { collapse },
            symbolic,
            waits: match (reduce, no_reduce || count_all) {
                (true, _) => WaitReduction::Always,
                (false, false) => WaitReduction::IfLarge,
                (false, true) => WaitReduction::Never,
            },
            slices: true,
            are_final: no_reduce,
        };
        let base = Options {
            search: if search == SearchOrder::Dfs { Order::DepthFirst } else { Order::BreadthFirst },
            seed,
            worlds_max,
            memory_max: Some(memory_max),
            budget: budget(time, memory, workers, reporter),
            workers,
            count_all,
            large_from: large_from.unwrap_or(Options::default().large_from),
            ..Options::default()
        };
        let storage =
            Storage { disk, hosts, save_to: checkpoint, save_every: checkpoint_every, resume_from: resume };
        Self {
            method,
            engine,
            reductions,
            zones,
            measures_coverage: coverage,
            storage,
            base,
            layer,
            bounds,
            depth,
            notes: Vec::new(),
            watched: None,
            wants_advice: true,
            has_rounds: false,
            trial_of_zones: None,
        }
    }

    /// Adds what the clauses of a check ask for. Flags come first.
    #[must_use]
    pub(crate) fn for_check(mut self, check: &Check) -> Self {
        if check.reduce && self.reductions.are_open() {
            self.reductions = self.reductions.with_reduce();
        } else if check.reduce && !self.reductions.are_final && self.reductions.symmetry != Groups::Worthwhile
        {
            self.notes.push(Note::Setup(SetupNote::ClauseReduceOverridden));
        }
        self
    }

    pub(crate) fn is_fast(&self) -> bool {
        matches!(self.method, Method::Fast)
    }

    /// Whether the engine compiles. The interpreter gives a second opinion, without shortcuts.
    pub(crate) fn is_compiled(&self) -> bool {
        self.engine == EngineKind::Jit
    }

    /// Whether the search visits every world, given the time.
    pub(crate) fn is_exhaustive(&self) -> bool {
        matches!(self.method, Method::Fast | Method::Reference)
    }
}

impl Wanted {
    /// Whether the user has left it open which worlds and steps are left out.
    pub(crate) fn are_open(self) -> bool {
        !self.are_final && self.symmetry == Groups::Declared && self.collapse == CollapseUse::Off
    }

    /// What `reduce` makes of them.
    #[must_use]
    pub(crate) fn with_reduce(self) -> Self {
        Self {
            symmetry: Groups::Worthwhile,
            collapse: CollapseUse::Auto,
            waits: WaitReduction::Always,
            ..self
        }
    }

    /// Whether nodes are to be swapped that the check does not declare `symmetric`.
    pub(crate) fn asks_for_symmetry(self) -> bool {
        matches!(self.symmetry, Groups::Worthwhile | Groups::All)
    }
}

impl Storage {
    /// Whether worlds are kept only in the memory of this process.
    pub(crate) fn is_in_memory(&self) -> bool {
        self.disk.is_none() && self.hosts.is_none() && !self.has_checkpoint()
    }

    /// Whether the search is saved, or resumed.
    pub(crate) fn has_checkpoint(&self) -> bool {
        self.save_to.is_some() || self.resume_from.is_some()
    }
}
