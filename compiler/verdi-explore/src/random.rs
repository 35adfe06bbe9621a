//! Random runs of an indexed model, at the speed of cached steps: for models that are too large to search,
//! and to find deep bugs early.
//!
//! A run depends only on the seed and on its number. So it is the same for any number of workers, and after
//! the caches have been emptied.

mod batches;
mod bounds;
mod bursts;
mod candidates;
pub(crate) mod draw;
mod nearest;
mod real_runs;
pub(crate) mod rng;
mod roles;
pub(crate) mod runner;
mod sampler;
mod schedule;
mod scout;
mod style;
mod walk;

pub use batches::RandomSearch;
pub(crate) use bounds::reached_bounds;
pub use candidates::Candidate;
pub use nearest::nearest_worlds;
pub use real_runs::{RealRun, real_runs};
pub(crate) use sampler::StepKey;
pub use sampler::{Changes, Sampler, StepOutcome};
pub(crate) use scout::scout;
pub use walk::{Walk, WalkEnd};

use std::fmt;
use std::str::FromStr;

/// How the next step of a random run is chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// Inputs, timeouts and faults wait until earlier work has finished, and some packets are disturbed.
    #[default]
    Bursts,
    /// A random rule, then one of its choices: each with the same probability.
    Uniform,
}

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Bursts => "bursts",
            Self::Uniform => "uniform",
        })
    }
}

impl FromStr for Strategy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "bursts" => Ok(Self::Bursts),
            "uniform" => Ok(Self::Uniform),
            _ => Err("the strategies are `bursts` and `uniform`; `--simulate` alone makes bursts".to_owned()),
        }
    }
}

/// Which random runs to make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SamplingOptions {
    /// How the next step is chosen.
    pub strategy: Strategy,
    /// The number of runs.
    pub runs: u64,
    /// The maximum number of steps of each run.
    pub steps: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strategies_are_read_and_shown() {
        for text in ["bursts", "uniform"] {
            assert_eq!(text.parse::<Strategy>().map(|strategy| strategy.to_string()), Ok(text.to_owned()));
        }
        for wrong in ["", "Uniform", "pct"] {
            assert!(wrong.parse::<Strategy>().is_err(), "{wrong}");
        }
    }
}
