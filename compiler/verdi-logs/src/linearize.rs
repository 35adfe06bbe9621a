//! Decides whether a history of concurrent calls is linearizable: whether the calls can be ordered, each at a moment
//! between its invocation and its return, such that a sequential machine gives every recorded answer.
//!
//! The search is that of Wing and Gong ("Testing and verifying concurrent objects", 1993): one of the calls that were
//! invoked before the first pending return is next. Like that of Lowe ("Testing for linearizability", 2017), it remembers
//! each set of taken calls together with the state after them, and never continues from one twice.
//!
//! Most orders need not be tried, because another one that is still to be tried does everything they can:
//!
//! - A call that only reads is taken as soon as the machine gives its answer. Later calls cannot notice.
//! - Among calls of the same operation, the one that returns first is taken.
//! - A call that overwrites the state is not taken right before another such call, because nothing would see it. If it
//!   turns out later that it must have been taken, it is put right before the last such call, provided it had been
//!   invoked by then.
//! - A call is not taken if some read could never give its answer afterwards.
//! - A call that never returned is not taken if it neither changes nor hides anything, or if the next call makes up for it.
//!   And a set of calls is not continued if a known one differs only in having fewer of these calls.
//!
//! `search` is the search itself; `sources` decides which writes a read may see; `timeline` holds the calls that are not
//! taken yet, and `visited` the sets of calls that were.

mod search;
mod sources;
mod timeline;
mod visited;

use search::{OrderSearch, SearchEnd};
use sources::sources;
use timeline::{BEGIN, Moment, Timeline};

/// A call. No two invocations or returns of a history happen at the same moment, but for calls that follow each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Call {
    /// When it was invoked.
    pub invoked: u64,
    /// When it returned. `None` if it never did: it may have taken effect at any later moment, or not at all.
    pub returned: Option<u64>,
    /// The input together with the recorded answer. The machine cannot distinguish calls of the same
    /// operation.
    pub operation: u32,
    /// Whether it takes effect after the call before it, which has the same invocation and return. Such calls
    /// have operations of their own, with the effect [`Effect::Changes`].
    pub follows: bool,
}

/// What an operation does in every state in which the machine gives the recorded answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// It does not change the state.
    Reads,
    /// It leads to the same state from everywhere, and the machine gives the recorded answer in every state
    /// or in none.
    Overwrites,
    /// It leads to the same state from everywhere, but the machine gives the recorded answer only in some
    /// states. Without a recorded answer it may do nothing instead.
    Sets,
    /// Anything else.
    Changes,
}

/// The sequential specification of one history.
pub trait Specification {
    /// The state before any call.
    fn initial(&mut self) -> u32;

    /// What an operation does.
    fn effect(&self, operation: u32) -> Effect;

    /// The state after an operation; `None` if the machine does not give the recorded answer.
    fn apply(&mut self, state: u32, operation: u32) -> Option<u32>;

    /// Whether the machine may give the recorded answer of an operation that reads, in a state or after
    /// further calls that change it.
    fn can_agree(&mut self, state: u32, operation: u32) -> bool;
}

/// When to give up.
pub struct LinearizeBudget<'a> {
    /// The maximum number of remembered sets of calls.
    pub remembered_max: u64,
    /// Whether to stop. It is called for every step.
    pub stop: &'a mut dyn FnMut() -> bool,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Linearized {
    /// An order of calls: all that returned, and those of the others that must have taken effect.
    Yes(Vec<usize>),
    /// There is no such order.
    No(DeadEnd),
    /// The search gave up.
    GivenUp(GivenUp),
}

/// Why a search was given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GivenUp {
    /// There is too much to remember.
    Memory,
    /// The budget's callback requested it.
    Stopped,
}

/// The point that no order gets past.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadEnd {
    /// The call whose return no order gets past. If there are several, the one that returned last.
    pub blocked: usize,
    /// An order that gets past all earlier returns.
    pub order: Vec<usize>,
    /// The state after that order.
    pub state: u32,
    /// The calls that could have been next if the machine had given their answers, by invocation.
    pub candidates: Vec<usize>,
}

/// Decides whether the calls of a history are linearizable. Also returns the number of sets of calls that
/// were remembered.
pub fn linearize(
    calls: &[Call],
    spec: &mut impl Specification,
    budget: &mut LinearizeBudget<'_>,
) -> (Linearized, u64) {
    let mut remembered = 0;
    let Some(sources) = sources(calls, spec, budget.stop) else {
        return (Linearized::GivenUp(GivenUp::Stopped), 0);
    };
    let mut search = |goal: Moment| {
        let mut search = OrderSearch::new(calls, spec, &sources, goal);
        let ended = search.run(budget);
        remembered += search.visited.len();
        (ended, search.dead_end())
    };
    let found = match search(Moment::MAX) {
        (SearchEnd::Found, dead_end) => Linearized::Yes(dead_end.order),
        (SearchEnd::GivenUp(why), _) => Linearized::GivenUp(why),
        (SearchEnd::NoOrder(blamed), _) => {
            // Binary search for the first return that no order gets past. It is usually the one that was blamed.
            let returns = Timeline::new(calls).returns();
            let place = |blamed: Moment| returns.partition_point(|(place, _)| *place < blamed);
            let (mut passed, mut end) = (0, place(blamed));
            let mut guess = end.checked_sub(1);
            while passed < end {
                let middle = guess.take().unwrap_or(passed.midpoint(end));
                match search(returns[middle].0).0 {
                    SearchEnd::Found => passed = middle + 1,
                    SearchEnd::NoOrder(blamed) => end = place(blamed),
                    SearchEnd::GivenUp(_) => break,
                }
            }
            let goal = passed.checked_sub(1).map_or(BEGIN, |last| returns[last].0);
            Linearized::No(DeadEnd { blocked: returns[end].1, ..search(goal).1 })
        }
    };
    (found, remembered)
}
