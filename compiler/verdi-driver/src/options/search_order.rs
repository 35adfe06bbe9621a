//! `--search`, `--simulate` and `--swarm`: three flags for one choice.

use super::headings::SEARCH;
use clap::builder::PossibleValue;
use clap::{ArgMatches, Args, Command, FromArgMatches, ValueEnum, value_parser};
use verdi_explore::Strategy;

/// The order in which worlds are explored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SearchOrder {
    /// Breadth first.
    #[default]
    Bfs,
    /// Depth first.
    Dfs,
    /// Random runs, in which the strategy chooses the steps.
    Random(Strategy),
    /// This number of bitstate searches, depth first.
    Swarm(u64),
}

impl SearchOrder {
    /// Random runs with the default strategy.
    pub const RANDOM: Self = Self::Random(Strategy::Bursts);

    /// Whether the seed decides what it finds.
    pub fn is_seeded(self) -> bool {
        matches!(self, Self::Random(_) | Self::Swarm(_))
    }

    /// The name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Bfs => "bfs",
            Self::Dfs => "dfs",
            Self::Random(_) => "random",
            Self::Swarm(_) => "swarm",
        }
    }
}

/// The values of `--search`. The other orders have flags of their own.
impl ValueEnum for SearchOrder {
    fn value_variants<'a>() -> &'a [Self] {
        &[Self::Bfs, Self::Dfs, Self::RANDOM]
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let help = match *self {
            Self::Bfs => "Breadth first, which finds the shortest counterexamples",
            Self::Dfs => "Depth first",
            Self::RANDOM => "Random runs, the same as `--simulate`",
            Self::Random(_) | Self::Swarm(_) => return None,
        };
        Some(PossibleValue::new(self.name()).help(help))
    }
}

/// The flags that choose a [`SearchOrder`]. At most one of them can be given.
#[derive(Args)]
struct SearchFlags {
    /// Order in which worlds are explored
    #[arg(long, value_enum, default_value_t, value_name = "ORDER", help_heading = SEARCH, hide_short_help = true)]
    search: SearchOrder,
    /// Make random runs instead of exploring every world
    ///
    /// STRATEGY chooses the steps of a run. With `bursts`, the default and the same as `--search random`, inputs, timeouts and
    /// faults wait until earlier work has finished, and some packets are lost or held back. With `uniform`, all rules have the
    /// same chance.
    #[arg(
        long,
        value_name = "STRATEGY",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "bursts",
        conflicts_with = "search",
        help_heading = SEARCH
    )]
    simulate: Option<Strategy>,
    /// Run several bitstate searches, for a state space that does not fit into memory
    ///
    /// SEARCHES is 4 by default. A world takes three bits, and each search misses some worlds. The default
    /// of `--memory` is then at most 1 GiB.
    #[arg(
        long,
        value_name = "SEARCHES",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "4",
        value_parser = value_parser!(u64).range(1..),
        conflicts_with_all = ["search", "simulate", "symmetry", "worlds_max", "checkpoint", "resume"],
        help_heading = SEARCH,
        hide_short_help = true
    )]
    swarm: Option<u64>,
}

impl FromArgMatches for SearchOrder {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let SearchFlags { search, simulate, swarm } = SearchFlags::from_arg_matches(matches)?;
        Ok(simulate.map(Self::Random).or(swarm.map(Self::Swarm)).unwrap_or(search))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for SearchOrder {
    fn augment_args(command: Command) -> Command {
        SearchFlags::augment_args(command)
    }

    fn augment_args_for_update(command: Command) -> Command {
        SearchFlags::augment_args_for_update(command)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::parsed;
    use super::*;

    #[test]
    fn three_flags_choose_the_order_of_a_search() {
        let order = |flags: &[&str]| parsed(flags).search;
        assert_eq!(order(&[]), SearchOrder::Bfs);
        assert_eq!(order(&["--search", "dfs"]), SearchOrder::Dfs);
        assert_eq!(order(&["--search", "random"]), SearchOrder::RANDOM);
        assert_eq!(order(&["--simulate"]), order(&["--search", "random"]));
        assert_eq!(order(&["--simulate=uniform"]), SearchOrder::Random(Strategy::Uniform));
        assert_eq!(order(&["--swarm"]), SearchOrder::Swarm(4));
    }
}
