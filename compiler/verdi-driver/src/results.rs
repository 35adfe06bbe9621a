//! The results of one check and of one test.

use crate::notes::{AddedBound, Note};
use crate::options::{BoundFlag, CheckOptions};
use crate::trace::{ShorterTick, Trace};
use smol_str::SmolStr;
use std::fmt::{self, Display};
use std::time::Duration;
use verdi_core::{Expect, Property, PropertyKind, TICK};
use verdi_diagnostics::Span;
use verdi_explore::Stats;
use verdi_hir::hir::{Check, CheckOrigin};

/// What a check found about a property. A search that a limit stopped early never reports that a property holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The property holds for any number of nodes, packets and steps, in every run without a fault.
    Proved,
    /// The property holds in every reachable world.
    Exhaustive,
    /// The property holds in every world within the bounds.
    Bounded,
    /// The property holds in every world that random runs or bitstate searches visited.
    Sampled,
    /// The property is false in some world.
    Violated,
    /// Some world satisfies a `reaches` claim.
    Reached,
    /// No world within the bounds satisfies a `reaches` claim.
    Unreached,
    /// A limit stopped the search before the property was decided.
    Inconclusive,
    /// A real program has followed a run on which the property is false.
    Confirmed,
    /// A real program has followed every transition that can be forced on it.
    Agrees,
    /// A real program has done what its model does not.
    Differs,
}

impl Verdict {
    /// Whether it says that a property holds.
    pub(crate) fn is_pass(self) -> bool {
        matches!(self, Self::Proved | Self::Exhaustive | Self::Bounded | Self::Sampled)
    }

    /// The verdict's name in text and JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Proved => "proved",
            Self::Exhaustive => "exhaustive",
            Self::Bounded => "bounded",
            Self::Sampled => "sampled",
            Self::Violated => "violated",
            Self::Reached => "reached",
            Self::Unreached => "unreached",
            Self::Inconclusive => "inconclusive",
            Self::Confirmed => "confirmed",
            Self::Agrees => "agrees",
            Self::Differs => "differs",
        }
    }
}

/// The result for one property of a check.
#[derive(Clone, Debug)]
pub struct Row {
    /// The property's name.
    pub property: String,
    /// The property's kind; `None` in a row that is about a whole check, run, replay or drive.
    pub kind: Option<PropertyKind>,
    /// What the check claims about the property.
    pub expect: Expect,
    /// What was found.
    pub verdict: Verdict,
    /// Whether the verdict agrees with the claim.
    pub expected: bool,
    /// Why the property is undecided, or what the verdict is based on.
    pub reason: Option<String>,
    /// Whether the property is undecided because time stops forever in some run.
    pub time_stops: bool,
    /// For an undecided property: the largest added bounds within which no run answers it. It may be empty.
    pub searched_within: Vec<AddedBound>,
    /// The run that shows the verdict.
    pub trace: Option<Trace>,
    /// The declaration of the property, or the clause of the check that claims it.
    pub span: Span,
}

impl Row {
    /// A row that is about a whole check or run, and not about one property.
    pub(crate) fn of_whole(name: &str, check: &Check, verdict: Verdict) -> Self {
        Self {
            property: name.to_owned(),
            kind: None,
            expect: Expect::Holds,
            verdict,
            expected: verdict.is_pass(),
            reason: None,
            time_stops: false,
            searched_within: Vec::new(),
            trace: None,
            span: check.span,
        }
    }

    /// A row without a reason and without a trace.
    pub(crate) fn new(property: &Property, verdict: Verdict, expected: bool) -> Self {
        Self {
            property: property.name.to_string(),
            kind: Some(property.kind),
            expect: property.expect,
            verdict,
            expected,
            reason: None,
            time_stops: false,
            searched_within: Vec::new(),
            trace: None,
            span: property.span,
        }
    }

    /// The tick of its run, if that is not the check's own.
    pub fn shorter_tick(&self) -> Option<ShorterTick> {
        self.trace.as_ref()?.shorter_tick
    }
}

/// The amount of work in a search.
#[derive(Clone, Copy, Debug, Default)]
pub struct Work {
    /// Distinct worlds. 0 for random runs; for bitstate searches, the most that one search distinguished.
    pub distinct: u128,
    /// Whether `distinct` counts zones instead.
    pub counts_zones: bool,
    /// Firings.
    pub transitions: u128,
    /// Levels of a breadth-first search.
    pub levels: u64,
    /// Finished random runs.
    pub runs: u64,
    /// Elapsed time.
    pub elapsed: Duration,
}

impl Work {
    /// What `distinct` counts, in the singular.
    pub fn unit(&self) -> &'static str {
        if self.counts_zones { "zone" } else { "world" }
    }

    /// The work that a search reports in its statistics.
    pub(crate) fn of(stats: &Stats) -> Self {
        let Stats { distinct, counts_zones, transitions, levels, runs, elapsed, .. } = *stats;
        Self { distinct, counts_zones, transitions, levels, runs, elapsed }
    }

    /// The same without the world before [`verdi_core::Program::start`].
    pub(crate) fn without_start(self, program: &verdi_core::Program) -> Self {
        let one = if self.counts_zones { 0 } else { program.uncounted_steps() as u64 };
        Self {
            distinct: self.distinct.saturating_sub(one.into()),
            levels: self.levels.saturating_sub(one),
            ..self
        }
    }
}

/// A limit of a check that has prevented steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Limit {
    /// A bound on a rule.
    Bound {
        /// The bound as it is written in a check, without the word `bound`.
        text: String,
        /// Whether it is the one on all slips of clocks.
        is_on_slips: bool,
    },
    /// `bound packets`.
    Packets(u64),
    /// `bound depth`.
    Depth(u64),
    /// `constraint`.
    Constraint,
    /// `domain`, with the values if they are few.
    Domain(Option<String>),
    /// `only`, with these inputs.
    Only(Vec<SmolStr>),
    /// `strict: false`, for these services.
    Lenient(Vec<SmolStr>),
    /// A runtime error, after which a run does not go on.
    RuntimeError,
}

impl Limit {
    /// Several limits in one line.
    pub fn list<'a>(limits: impl IntoIterator<Item = &'a Self>) -> String {
        limits.into_iter().map(Self::to_string).collect::<Vec<_>>().join(", ")
    }
}

impl Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bound { text, .. } => f.write_str(text),
            Self::Packets(most) => write!(f, "packets <= {most}"),
            Self::Depth(most) => write!(f, "depth <= {most}"),
            Self::Constraint => f.write_str("constraint"),
            Self::RuntimeError => f.write_str("a runtime error"),
            Self::Domain(None) => f.write_str("domain"),
            Self::Domain(Some(values)) => write!(f, "domain {values}"),
            Self::Only(inputs) => write!(f, "only {}", inputs.join(" and ")),
            Self::Lenient(services) => write!(f, "strict: false for {}", services.join(" and ")),
        }
    }
}

/// The result of a check.
#[derive(Clone, Debug)]
pub struct CheckReport {
    /// The path of the file as given on the command line.
    pub file: String,
    /// The check's declaration.
    pub span: Span,
    /// Whether the command line has changed or made the check.
    pub origin: CheckOrigin,
    /// The check's title.
    pub name: String,
    /// The system with its arguments, as written.
    pub system: String,
    /// The network's name.
    pub network: String,
    /// One row for each property that the check names, and one for `no_fault` if it has something to report.
    pub rows: Vec<Row>,
    /// The bounds and other limits of the check that prevented steps.
    pub limits: Vec<Limit>,
    /// What the verdicts assume about time, such as `clocks at most 2s apart`.
    pub assumptions: Vec<String>,
    /// The amount of work.
    pub work: Work,
    /// The seed.
    pub seed: u64,
    /// Notes for the reader of the verdicts.
    pub notes: Vec<Note>,
    /// The command that repeats the check.
    pub again: String,
    /// The options of the run.
    pub options: CheckOptions,
}

impl CheckReport {
    /// Whether a claim is decided, and not as expected.
    pub fn has_failed(&self) -> bool {
        self.rows.iter().any(|row| !row.expected && row.verdict != Verdict::Inconclusive)
    }

    /// The report of a check in a file under a network, before anything is known.
    pub fn new(check: &Check, file: &str, network: &str, options: &CheckOptions) -> Self {
        let mut options = options.clone();
        if check.origin != CheckOrigin::Written {
            options.system.get_or_insert_with(|| check.declared_subject().to_owned());
        }

        Self {
            file: file.to_owned(),
            span: check.span,
            origin: check.origin,
            name: check.title.to_string(),
            system: check.subject_text.to_string(),
            network: network.to_owned(),
            rows: Vec::new(),
            limits: Vec::new(),
            assumptions: Vec::new(),
            work: Work::default(),
            seed: options.seed,
            notes: Vec::new(),
            again: options.command(file, &check.title),
            options,
        }
    }

    /// The options with which the run of a row can be replayed.
    pub(crate) fn options_of(&self, row: &Row) -> CheckOptions {
        let mut options = self.options.clone();
        let Some(tick) = row.shorter_tick() else { return options };

        options.clocks.get_or_insert_default().0.tick = Some(tick.us);
        if let Some(limit) = tick.ticks_max {
            options.bounds.retain(|bound| bound.rule != TICK);
            options.bounds.push(BoundFlag { rule: TICK.into(), limit, per_node: false });
        }
        options
    }
}

/// The result of a test.
#[derive(Clone, Debug)]
pub struct TestReport {
    /// The path of the file as given on the command line.
    pub file: String,
    /// The test's declaration.
    pub span: Span,
    /// The test's title.
    pub name: String,
    /// The system with its arguments, as written.
    pub system: String,
    /// The network's name.
    pub network: String,
    /// Whether it passed.
    pub outcome: TestOutcome,
    /// The steps that were taken.
    pub trace: Trace,
    /// Elapsed time.
    pub elapsed: Duration,
}

/// Whether a test or script passed.
#[derive(Clone, Debug)]
pub enum TestOutcome {
    /// Every step was possible, and every expectation held.
    Passed,
    /// A step was not possible, or an expectation did not hold.
    Failed {
        /// The step.
        span: Span,
        /// The failure in one line.
        message: String,
        /// Further lines that help to understand it.
        details: Vec<String>,
    },
}

/// The exit code of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exit {
    /// Every result is as the program claims.
    AsExpected = 0,
    /// A property, an expectation or a test failed.
    Failed = 1,
    /// The input or the command line is wrong, or output cannot be written.
    BadInput = 2,
    /// Something could not be decided.
    Inconclusive = 3,
    /// A bug in verdic.
    Internal = 4,
}

impl Exit {
    /// The code as a number.
    pub fn code(self) -> u8 {
        self as u8
    }
}
