//! The steps of a search. A step is a call or a *run*: many calls that overlap no others, and so have only one order.
//!
//! The machine goes through a run in place. Otherwise each call would copy the state, and a history of one client that
//! fills a queue would take quadratic time.

use crate::histories::calls::RecordedCall;
use crate::linearize::Call;
use std::ops::Range;

/// Shorter runs are not worth hiding their reads from the search.
const RUN_MIN: usize = 8;

/// The steps of a part.
#[derive(Default)]
pub(super) struct Steps {
    /// The steps as the search sees them.
    pub(super) timed: Vec<Call>,
    /// For each step, the position of its first call in the part.
    starts: Vec<usize>,
}

impl Steps {
    pub(super) fn push(&mut self, start: usize, step: Call) {
        self.starts.push(start);
        self.timed.push(step);
    }

    /// The calls of some steps, by their positions in the history.
    pub(super) fn calls_of(&self, part: &[usize], steps: &[usize]) -> Vec<usize> {
        let calls = |step: &usize| {
            &part[self.starts[*step]..self.starts.get(step + 1).copied().unwrap_or(part.len())]
        };
        steps.iter().flat_map(calls).copied().collect()
    }
}

/// The runs of a part, as ranges of positions in it. They contain only calls that `can_join`.
pub(super) fn runs(
    calls: &[RecordedCall],
    part: &[usize],
    can_join: impl Fn(usize) -> bool,
) -> Vec<Range<usize>> {
    let (mut runs, mut run) = (Vec::new(), 0..0);
    let (mut start, mut busy_until) = (0, None);
    for operation in part.chunk_by(|_, next| calls[*next].follows) {
        let (call, end) = (&calls[operation[0]], start + operation.len());
        let returned = call.returned.unwrap_or(u64::MAX);
        let next = part.get(end).map_or(u64::MAX, |next| calls[*next].invoked);
        let is_alone = busy_until < Some(call.invoked) && returned < next;
        busy_until = busy_until.max(Some(returned));
        for at in start..end {
            if !(is_alone && can_join(at)) {
                runs.extend(Some(run).filter(|run| run.len() >= RUN_MIN));
                run = at + 1..at + 1;
            }
            run.end = at + 1;
        }
        start = end;
    }
    runs.extend(Some(run).filter(|run| run.len() >= RUN_MIN));
    runs
}
