//! What happens to a node, and how its journal records that.

use super::tickets;
use crate::Time;
use crate::choices::Choices;
use crate::process::{Caller, Effects, Handled, Process};
use serde::{Deserialize, Serialize};

/// Something that happens to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(bound = "")]
pub enum Event<P: Process> {
    /// The node runs for the first time.
    Start,
    /// An input of a client arrives.
    Input {
        /// The request that it belongs to.
        caller: Caller,
        /// The input.
        input: P::Input,
    },
    /// A message arrives.
    Message {
        /// The sender.
        source: P::Node,
        /// The message.
        message: P::Message,
    },
    /// A timer fires.
    Timeout(P::Timer),
    /// The node comes back from a crash: it has lost its volatile state.
    Reboot,
    /// In a journal: an event, and the positions of the elements that its handler chose.
    ///
    /// Without positions, it marks a reboot that skips the reserved tickets. The reboots in the journals of
    /// earlier releases skip none, and these releases never wrote an empty list. If such a reboot has a
    /// time, the node has lost its folder, and the time determines its next ticket.
    Choosing(#[serde(deserialize_with = "crate::data::bounded::nested")] Box<Event<P>>, Vec<u32>),
    /// In the journal of a system that reads the clock or is `logged`: the time of an event.
    At(Time, #[serde(deserialize_with = "crate::data::bounded::nested")] Box<Event<P>>),
    /// In a journal: a timer fires for one wait.
    Ending {
        /// The timer.
        timer: P::Timer,
        /// The ticket of the wait.
        ticket: i64,
        /// The positions of the elements that the handler chose.
        positions: Vec<u32>,
    },
    /// In a journal: an event, with the values that it got [from outside](crate::external) the model.
    Given(Vec<Vec<u8>>, #[serde(deserialize_with = "crate::data::bounded::nested")] Box<Event<P>>),
}

/// The position of [`Event::At`] among the variants.
pub(super) const AT: u32 = 6;

impl<P: Process> Event<P> {
    /// The event without what a journal adds to it.
    fn plain(&self) -> &Self {
        match self {
            Self::Choosing(event, _) | Self::At(_, event) | Self::Given(_, event) => event.plain(),
            plain => plain,
        }
    }

    pub(super) fn is_restart(&self) -> bool {
        matches!(self.plain(), Self::Start | Self::Reboot)
    }

    /// The timer that fires, unless it does so for a wait.
    pub(super) fn timer(&self) -> Option<P::Timer> {
        if let Self::Timeout(timer) = self.plain() { Some(*timer) } else { None }
    }

    pub(super) fn happen(self, me: P::Node, process: &mut P, fx: &mut Effects<P>) -> Handled {
        match self {
            Self::Start => start(me, process, fx),
            Self::Input { caller, input } => process.input(input, caller, fx),
            Self::Message { source, message } => process.message(message, source, fx),
            Self::Timeout(timer) => process.timeout(timer, fx),
            Self::Reboot => {
                process.crash()?;
                tickets::make_unique(process);
                process.reboot(fx)
            }
            Self::Choosing(event, positions) if positions.is_empty() => {
                match *event {
                    Self::Reboot => tickets::skip_block(process),
                    Self::At(time, _) => tickets::skip_to_time(process, time),
                    _ => {}
                }
                event.happen(me, process, fx)
            }
            Self::Choosing(event, positions) => {
                Choices::given(&positions).during(|| event.happen(me, process, fx))
            }
            Self::Ending { timer, ticket, positions } => {
                Choices::given(&positions).offering(Some(ticket)).during(|| process.timeout(timer, fx))
            }
            Self::At(_, event) => event.happen(me, process, fx),
            Self::Given(values, event) => {
                crate::external::replaying(values, || event.happen(me, process, fx))
            }
        }
    }
}

/// Runs [`Event::Start`]. Initial values read the time of this event.
pub(crate) fn start<P: Process>(me: P::Node, process: &mut P, fx: &mut Effects<P>) -> Handled {
    if P::READS_CLOCK {
        *process = P::new(me)?;
    }
    tickets::make_unique(process);
    process.start(fx)
}
