//! Counts of what the calls of a search run and cause.

use std::collections::BTreeMap;
use verdi_core::FuncId;

/// What all distinct calls run and cause.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    /// How often each statement ran, function by function.
    pub ran: Vec<u64>,
    /// How often each statement ran in a step that then turned out not to be enabled.
    pub put_off: Vec<u64>,
    /// How often the condition of each `if` was true, and how many elements each loop took.
    pub entered: Vec<u64>,
    /// How often each event happened.
    pub happened: BTreeMap<CountedEvent, u64>,
    /// How often each function was called by the engine itself.
    pub called: Vec<u64>,
    /// How often the result had an effect: `true`, a list with elements, or a handler.
    pub answered: Vec<u64>,
    /// The functions that ran in a [trial](verdi_machine::Env::is_trial), and whether one of these came to an end.
    pub tried: BTreeMap<FuncId, bool>,
}

/// An event that is counted. Messages, inputs, outputs and timers are given by their position in the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CountedEvent {
    /// A message was sent.
    Sent(u32),
    /// A message arrived.
    Delivered(u32),
    /// A handler accepted a message or an input.
    Taken(FuncId, u32),
    /// An input arrived.
    Given(u32),
    /// An output was given to a client.
    Output(u32),
    /// A timer fired.
    Timeout(u32),
    /// A node crashed.
    Crash,
    /// A node restarted.
    Reboot,
}

/// The statements that one call runs, in order.
#[derive(Debug, Default)]
pub(super) struct ExecutedStatements {
    pub(super) ran: Vec<u32>,
    pub(super) entered: Vec<u32>,
}

impl Counts {
    pub(super) fn add_put_off(&mut self, steps: &ExecutedStatements) {
        for site in &steps.ran {
            self.put_off[*site as usize] += 1;
        }
    }

    pub(super) fn add(
        &mut self,
        func: FuncId,
        steps: &ExecutedStatements,
        happened: &[CountedEvent],
        answered: bool,
    ) {
        for site in &steps.ran {
            self.ran[*site as usize] += 1;
        }
        for site in &steps.entered {
            self.entered[*site as usize] += 1;
        }
        for event in happened {
            *self.happened.entry(*event).or_default() += 1;
        }
        self.called[func.as_u32() as usize] += 1;
        self.answered[func.as_u32() as usize] += u64::from(answered);
    }
}
