//! Tests of the reference searches on small models, against a naive oracle.

mod against_oracle;
mod faults;
mod graph;
mod known_counts;
mod limits;
mod oracle;
mod replays;
mod shrinking;
mod toys;
mod walk;

use verdi_explore::{Answer, Go, Options, Order, Outcome, Run};
use verdi_machine::Model;

/// Searches without a time limit.
fn search<M: Model>(model: &M, options: &Options) -> Outcome {
    verdi_explore::explore(model, options, &mut |_| Go::On)
}

fn breadth_first() -> Options {
    Options::default()
}

fn depth_first() -> Options {
    Options { search: Order::DepthFirst, ..Options::default() }
}

fn counting_all(options: Options) -> Options {
    Options { count_all: true, ..options }
}

fn found(answer: &Answer) -> Option<&Run> {
    match answer {
        Answer::Found(run) => Some(run),
        Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
    }
}
