//! The layers of a transformed system. Only reports use them: nothing that runs a program does.

use crate::{FuncId, TyId};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::collections::BTreeMap;

/// A transformed system, as layers of transformers around an innermost system.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct TransformedSystem {
    /// The transformers, the outermost first.
    pub layers: Vec<SmolStr>,
    /// The functions that run handlers of the innermost system, with the handler that each runs.
    pub handlers: BTreeMap<FuncId, InnerHandler>,
    /// The types of values that the outermost transformer carries for the system inside: messages, inputs, outputs and
    /// states.
    pub carried: Vec<TyId>,
    /// The type of the innermost machine's state, if the machine is `extern`. A deployed node has the user's own state
    /// there.
    pub external: Option<TyId>,
    /// The position of the innermost system's first timer. All later ones are its too.
    pub timers_from: u32,
}

/// A handler of the innermost system, and the parameters of the function that runs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum InnerHandler {
    /// `on start`: none.
    Start,
    /// `on input`: the input and its caller.
    Input,
    /// `on message`: the message and its source.
    Message,
    /// `on timeout`: the timer.
    Timeout,
    /// `on reboot`: none.
    Reboot,
    /// `apply` of a machine: its state, an input and its caller. The function returns the next state and the outputs.
    Apply,
}

impl TransformedSystem {
    /// The prefix of the fields that a node has from the system inside.
    pub const INNER: &str = "inner.";

    /// The name that a field has in the innermost system, if it comes from there.
    pub fn innermost<'n>(&self, field: &'n crate::Field) -> Option<&'n str> {
        (field.depth as usize == self.layers.len()).then(|| field.unwrapped_name())
    }

    /// The transformers as they are applied, such as `reliable(seq_num)`.
    pub fn around(&self) -> String {
        let open: Vec<&str> = self.layers.iter().map(SmolStr::as_str).collect();
        open.join("(") + &")".repeat(open.len().saturating_sub(1))
    }
}
