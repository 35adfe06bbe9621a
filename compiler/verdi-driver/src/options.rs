//! The options of a check.
//!
//! Each option is declared once. A field of [`CheckOptions`] is also a flag of `verdic check`: its doc comment is the help
//! text (the first paragraph alone for `-h`), and its default is the flag's.

mod clocks;
mod command;
mod search_order;

use crate::numbers::parse_size;
use clap::builder::TypedValueParser;
use clap::{ArgAction, Args, Command, FromArgMatches, ValueEnum, value_parser};
use smol_str::SmolStr;
use std::fmt::{self, Display};
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;
use verdi_explore::StopReason;

pub use crate::trace::Layer;
pub use clocks::ClocksFlag;
pub use command::{flag_text, quote};
pub use search_order::SearchOrder;
pub use verdi_explore::Strategy;
pub use verdi_search::EngineKind;

/// Headings of the options in `verdic check --help`.
pub mod headings {
    /// Which checks and tests are run, and under which network.
    pub const SUBJECT: &str = "What to check";
    /// How worlds are explored.
    pub const SEARCH: &str = "How to search";
    /// What is not explored because it cannot change a verdict.
    pub const REDUCTIONS: &str = "Reductions";
    /// What stops a search early.
    pub const LIMITS: &str = "Limits";
    /// Checkpoints.
    pub const CHECKPOINTS: &str = "Saving and resuming";
}
use headings::{CHECKPOINTS, LIMITS, REDUCTIONS, SEARCH, SUBJECT};

/// The name of a value on the command line.
pub fn flag_value(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

/// The nodes that symmetry reduction swaps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SymmetryUse {
    /// No nodes, so that every world is counted.
    Off,
    /// The nodes that a check declares `symmetric`.
    #[default]
    Declared,
    /// All nodes that are found to be interchangeable.
    Auto,
}

/// What is done about faults of packets that need not be explored, because everything that they make possible also happens
/// without them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum CollapseUse {
    /// Explore every fault, unless a check says `reduce`.
    #[default]
    Off,
    /// Explore no drops, because a packet can stay in flight forever instead.
    Drops,
    /// Explore neither duplicates nor drops, and keep every packet in flight instead.
    Duplicates,
    /// Remove packets that can no longer have an effect.
    Dead,
    /// Leave out as much as is shown to be sound for each check.
    Auto,
}

/// Whether worlds that differ only in their packets are explored together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SymbolicChoice {
    /// Visit worlds one by one.
    Off,
    /// In all checks that allow it.
    On,
    /// In checks where it turns out to be faster.
    #[default]
    Auto,
}

/// Whether checks with `clocks` are searched with zones, whose cost does not depend on the tick.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ZoneUse {
    /// Alternate between ticks and zones, and use the search that finishes first.
    #[default]
    Auto,
    /// Use only zones. A property that they cannot decide is inconclusive.
    Only,
    /// Search tick by tick.
    Off,
}

/// `RULE=N` or `RULE=N/node`; the rule may be `depth` or `packets`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundFlag {
    /// The rule, or the name of a bound of the check that counts only some firings, such as `crash Db`.
    pub rule: SmolStr,
    /// The most times.
    pub limit: u64,
    /// Whether each node has a count of its own.
    pub per_node: bool,
}

impl BoundFlag {
    pub(crate) const DEPTH: &str = "depth";
    pub(crate) const PACKETS: &str = "packets";

    /// Whether it bounds a rule, and not the depth or the packets.
    pub(crate) fn is_on_rule(&self) -> bool {
        self.rule != Self::DEPTH && self.rule != Self::PACKETS
    }

    /// Whether it is for a bound of the check that counts only some firings.
    pub(crate) fn is_selective(&self) -> bool {
        self.rule.contains(' ')
    }
}

impl std::str::FromStr for BoundFlag {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong =
            || format!("`{text}` is not a bound: write `drop=1`, or `input=2/node` for two at each node");
        let (rule, limit) = text.split_once('=').ok_or_else(wrong)?;
        let (limit, per_node) = match limit.split_once('/') {
            Some((limit, "node")) => (limit, true),
            Some(_) => return Err(wrong()),
            None => (limit, false),
        };
        let limit = limit.trim().parse().map_err(|_| wrong())?;
        // A check has `<=` here.
        let rule = rule.trim_end_matches('<').trim();
        if rule.is_empty() {
            return Err(wrong());
        }
        Ok(Self { rule: rule.into(), limit, per_node })
    }
}

impl Display for BoundFlag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}{}", self.rule, self.limit, if self.per_node { "/node" } else { "" })
    }
}

/// How checks are run. The default is that of a command line without any flag.
#[derive(Clone, Debug, Args)]
pub struct CheckOptions {
    /// Run only the checks whose name contains this text
    #[arg(long, value_name = "TEXT", help_heading = SUBJECT)]
    pub check: Option<String>,
    /// The transformer that is checked around the most general system, and the files that may declare it.
    #[arg(skip)]
    pub generic: Option<(String, Vec<PathBuf>)>,
    /// Use this system instead of the checks' own, as in `seq_num(LockServ(clients: 2))`
    ///
    /// The checks keep their networks, domains, bounds and claims.
    #[arg(long, value_name = "EXPR", help_heading = SUBJECT)]
    pub system: Option<String>,
    /// Use this network instead of the checks' own
    #[arg(long, value_name = "NETWORK", help_heading = SUBJECT)]
    pub under: Option<String>,
    /// Bound a rule, as in `drop=1` or `input=2/node`
    ///
    /// This replaces the bound of a check on the same rule, or adds one. `depth` and `packets` can be bounded too.
    /// `'crash Db=1'` replaces the limit of the check's `bound crash Db`.
    #[arg(long = "bound", value_name = "RULE=N[/node]", help_heading = SUBJECT)]
    pub bounds: Vec<BoundFlag>,
    /// Replace arguments of the checks' `clocks`, as in `skew=2s,delay=500ms`
    #[arg(long, value_name = "NAME=DURATION,...", help_heading = SUBJECT, hide_short_help = true)]
    pub clocks: Option<ClocksFlag>,
    /// Whether tests are run too.
    #[arg(
        long = "no-tests",
        action = ArgAction::SetFalse,
        help = "Do not run the tests",
        help_heading = SUBJECT,
        hide_short_help = true
    )]
    pub tests: bool,

    /// Engine that runs the handlers and explores the worlds
    #[arg(long, value_enum, default_value_t, value_name = "ENGINE", help_heading = SEARCH, hide_short_help = true)]
    pub engine: EngineKind,
    /// Number of search threads [default: one per core]
    #[arg(
        long,
        value_name = "N",
        value_parser = value_parser!(u16).range(1..=1024).map(usize::from),
        help_heading = SEARCH,
        hide_short_help = true
    )]
    pub workers: Option<usize>,
    /// Share large searches with the workers that this file lists
    ///
    /// `verdic worker` runs on the other hosts.
    #[arg(
        long,
        value_name = "FILE.toml",
        conflicts_with = "worlds_max",
        help_heading = SEARCH,
        hide_short_help = true
    )]
    pub hosts: Option<PathBuf>,
    /// The order in which worlds are explored.
    #[command(flatten)]
    pub search: SearchOrder,
    /// Visit as few worlds as possible
    ///
    /// This uses every sound reduction that makes the search smaller, such as symmetry. The report counts only
    /// the worlds that were visited.
    #[arg(long, conflicts_with_all = ["symmetry", "collapse"], help_heading = SEARCH)]
    pub reduce: bool,
    /// Visit and count every world, even if the system uses `await`
    ///
    /// By default, a large search of such a system leaves out worlds that make no difference to any claim.
    /// This flag also overrides the clause `reduce`, and turns off zones and the abstract search, which ends
    /// checks whose packets pile up or whose versions keep rising.
    #[arg(long, conflicts_with = "reduce", help_heading = SEARCH, hide_short_help = true)]
    pub no_reduce: bool,
    /// Seed of random runs and bitstate searches
    #[arg(long, value_name = "N", default_value_t = 0, help_heading = SEARCH, hide_short_help = true)]
    pub seed: u64,
    /// Number of the runs of `--simulate`
    #[arg(long, value_name = "N", default_value_t = 1000, help_heading = SEARCH, hide_short_help = true)]
    pub runs: u64,
    /// Maximum number of steps in a run of `--simulate`
    #[arg(long, value_name = "N", default_value_t = 200, help_heading = SEARCH, hide_short_help = true)]
    pub steps: u64,
    /// Count every world, even after all properties are decided
    ///
    /// If there are infinitely many worlds, the search then ends only at a limit such as `--time`.
    #[arg(long, help_heading = SEARCH, hide_short_help = true)]
    pub count_all: bool,

    /// Treat worlds that differ only by swapping interchangeable nodes as one
    #[arg(long, value_enum, default_value_t, value_name = "NODES", help_heading = REDUCTIONS, hide_short_help = true)]
    pub symmetry: SymmetryUse,
    /// Do not explore drops and duplicates if nothing depends on them
    #[arg(long, value_enum, default_value_t, value_name = "FAULTS", help_heading = REDUCTIONS, hide_short_help = true)]
    pub collapse: CollapseUse,
    /// Group worlds that differ only in their packets into sets
    #[arg(long, value_enum, default_value_t, value_name = "WHEN", help_heading = REDUCTIONS, hide_short_help = true)]
    pub symbolic: SymbolicChoice,
    /// Group worlds that differ only in their times into zones
    #[arg(long, value_enum, default_value_t, value_name = "WHEN", help_heading = REDUCTIONS, hide_short_help = true)]
    pub zones: ZoneUse,

    /// Maximum number of steps in a run
    #[arg(long, value_name = "N", help_heading = LIMITS)]
    pub depth: Option<u64>,
    /// Maximum number of distinct worlds for each check
    #[arg(long = "max-worlds", value_name = "N", help_heading = LIMITS, hide_short_help = true)]
    pub worlds_max: Option<u64>,
    /// Maximum memory [default: 70 % of what is available]
    ///
    /// The limit is for each check. SIZE is written as `512M`, `4G` or a number of bytes.
    #[arg(long, value_name = "SIZE", value_parser = parse_size, help_heading = LIMITS)]
    pub memory: Option<u64>,
    /// Folder in which a search continues when the memory is full
    ///
    /// The files of the search are removed at the end.
    #[arg(long, value_name = "DIR", help_heading = LIMITS, hide_short_help = true)]
    pub disk: Option<PathBuf>,
    /// Maximum number of seconds for each check
    ///
    /// This includes the time that it takes to find the counterexamples.
    #[arg(long, value_name = "SECONDS", value_parser = seconds, help_heading = LIMITS)]
    pub time: Option<Duration>,

    /// Save the search to this file from time to time, and when it is stopped early
    #[arg(long, value_name = "FILE", help_heading = CHECKPOINTS, hide_short_help = true)]
    pub checkpoint: Option<PathBuf>,
    /// Minimum number of seconds between two checkpoints
    ///
    /// Checkpoints that take long to write are written less often.
    #[arg(
        long,
        value_name = "SECONDS",
        value_parser = seconds,
        default_value = "60",
        requires = "checkpoint",
        help_heading = CHECKPOINTS,
        hide_short_help = true
    )]
    pub checkpoint_every: Duration,
    /// Continue the search that `--checkpoint` saved to this file
    #[arg(long, value_name = "FILE", help_heading = CHECKPOINTS, hide_short_help = true)]
    pub resume: Option<PathBuf>,

    /// Whether the report shows what ran and what never did.
    #[arg(skip)]
    pub coverage: bool,
    /// The layers of a transformed system that traces show.
    #[arg(skip)]
    pub layer: Layer,
    /// Replaces [`verdi_explore::Options::large_from`], so that tests can take the paths of large searches.
    #[arg(skip)]
    pub large_from: Option<u64>,
}

/// A positive number of seconds, or of the unit after it.
///
/// # Errors
/// The text is no such number.
pub fn seconds(text: &str) -> Result<Duration, String> {
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = match &text[number.len()..] {
        "" | "s" => Some(1.0),
        "m" | "min" => Some(60.0),
        "h" => Some(3600.0),
        _ => None,
    };
    let seconds = number.parse::<f64>().ok().zip(unit).map(|(number, unit)| number * unit);
    match seconds {
        Some(seconds) if seconds > 0.0 && seconds < 1e9 => Ok(Duration::from_secs_f64(seconds)),
        _ => Err(format!("`{text}` is not a positive number of seconds, such as `90` or `5m`")),
    }
}

impl Default for CheckOptions {
    fn default() -> Self {
        static DEFAULT: LazyLock<CheckOptions> = LazyLock::new(|| {
            let command = CheckOptions::augment_args(Command::new("check"));
            let matches = command.try_get_matches_from(["check"]);
            matches
                .and_then(|matches| CheckOptions::from_arg_matches(&matches))
                .unwrap_or_else(|error| unreachable!("no flag of a check is required: {error}"))
        });
        DEFAULT.clone()
    }
}

impl CheckOptions {
    /// The options without the limit that stopped a search early.
    #[must_use]
    pub(crate) fn without(&self, reason: StopReason) -> Self {
        let mut options = self.clone();
        match reason {
            StopReason::Time => options.time = None,
            StopReason::Memory => options.memory = None,
            StopReason::Worlds => options.worlds_max = None,
            StopReason::Interrupted
            | StopReason::Endless
            | StopReason::NeedsTicks
            | StopReason::Uncovered
            | StopReason::PeerLost
            | StopReason::Disk(_)
            | StopReason::Asymmetry(_) => {}
        }
        options
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The options that flags yield.
    pub(super) fn parsed(flags: &[&str]) -> CheckOptions {
        let command = CheckOptions::augment_args(Command::new("check").no_binary_name(true));
        CheckOptions::from_arg_matches(&command.try_get_matches_from(flags).unwrap()).unwrap()
    }

    #[test]
    fn bounds_are_read_and_shown() {
        for text in ["drop=1", "input=2/node", "depth=10"] {
            assert_eq!(text.parse::<BoundFlag>().unwrap().to_string(), text);
        }
        assert_eq!("drop <= 1".parse::<BoundFlag>().unwrap().to_string(), "drop=1");
        for wrong in ["drop", "drop=", "=1", "drop=1/x", "drop=-1"] {
            assert!(wrong.parse::<BoundFlag>().is_err(), "{wrong}");
        }
    }
}
