//! Random runs of an indexed model, at the speed of cached steps: for models that are too large to search,
//! and to find deep bugs early.
//!
//! A run depends on the seed, on its number, and on the rounds of runs before its own, but not on the number
//! of workers. `schedule` contains what distinguishes the strategies.

mod bounds;
mod candidates;
pub(crate) mod draw;
mod nearest;
mod real_runs;
pub(crate) mod rng;
mod rounds;
pub(crate) mod runner;
mod sampler;
mod schedule;
mod scout;
mod walk;

pub(crate) use bounds::reached_bounds;
pub use candidates::Candidate;
pub use nearest::nearest_worlds;
pub use real_runs::{RealRun, real_runs};
pub(crate) use sampler::StepKey;
pub use sampler::{Changes, Sampler, StepOutcome};
pub(crate) use scout::scout;
pub use walk::{Walk, WalkEnd};

use crate::progress::{Go, Progress};
use crate::{Options, Outcome, Stats};
use rounds::Rounds;
use schedule::{Coverage, Novelty, Pct, Uniform};
use std::fmt;
use std::str::FromStr;
use verdi_core::PacketStore;
use verdi_machine::IndexedModel;

/// How the next step of a random run is chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// A random rule, then one of its choices: each with the same probability.
    #[default]
    Uniform,
    /// The enabled step with the highest random priority. At `depth - 1` random steps, the priority of the
    /// chosen one drops below all others.
    Pct {
        /// The number of steps whose order a bug needs.
        depth: u32,
    },
    /// Like uniform, but most runs begin with a part of an earlier run that covered something new.
    Coverage,
    /// Most runs go on from where an earlier one has brought a node into a new state.
    Novelty,
}

/// The default for [`Strategy::Pct`].
const DEPTH: u32 = 3;

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Uniform => f.write_str("uniform"),
            Self::Pct { depth: DEPTH } => f.write_str("pct"),
            Self::Pct { depth } => write!(f, "pct:{depth}"),
            Self::Coverage => f.write_str("coverage"),
            Self::Novelty => f.write_str("novelty"),
        }
    }
}

impl FromStr for Strategy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let depth = match text.split_once(':') {
            Some(("pct", depth)) => depth.parse().ok(),
            _ => None,
        };
        match (text, depth) {
            ("uniform", _) => Ok(Self::Uniform),
            ("coverage", _) => Ok(Self::Coverage),
            ("novelty", _) => Ok(Self::Novelty),
            ("pct", _) => Ok(Self::Pct { depth: DEPTH }),
            (_, Some(depth @ 1..=1000)) => Ok(Self::Pct { depth }),
            _ => Err(format!(
                "`{text}` is not one of uniform, pct, pct:DEPTH (up to 1000), coverage and novelty"
            )),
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

/// Makes random runs of an indexed model, and checks the properties in each of their worlds. The order of
/// search in `options` is ignored. The same options find the same, with any number of workers, unless time,
/// memory or `progress` stops the search early.
pub fn sample_indexed(
    model: &dyn IndexedModel,
    sampling: &SamplingOptions,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Outcome {
    let progress = Progress::new(options, progress);
    match sampling.strategy {
        Strategy::Uniform => Rounds::new(model, options, sampling, progress, Uniform).run(),
        Strategy::Pct { depth } => Rounds::new(model, options, sampling, progress, Pct::new(depth)).run(),
        Strategy::Coverage => Rounds::new(model, options, sampling, progress, Coverage::new()).run(),
        Strategy::Novelty => {
            let has_queues = model.shape().packets == PacketStore::Fifo;
            Rounds::new(model, options, sampling, progress, Novelty::new(has_queues)).run()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strategies_are_read_and_shown() {
        for text in ["uniform", "pct", "pct:1", "pct:12", "coverage", "novelty"] {
            assert_eq!(text.parse::<Strategy>().map(|strategy| strategy.to_string()), Ok(text.to_owned()));
        }
        for wrong in ["", "Uniform", "pct:", "pct:0", "pct:1001", "pct:x", "coverage:3"] {
            assert!(wrong.parse::<Strategy>().is_err(), "{wrong}");
        }
    }
}
