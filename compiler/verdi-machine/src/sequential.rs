//! Sequential machines: systems of one node that handle one input at a time.
//!
//! A machine is the sequential specification for histories of concurrent operations.

use crate::machine::chooser::Chooser;
use crate::{Effect, Engine, Event, Fault, Machine, NodeState};
use std::sync::Arc;
use verdi_core::{FaultKind, FuncId, Program, Value};

/// The result of an input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// The state after the input.
    pub state: Arc<NodeState>,
    /// The outputs to the caller, in order, as values of the program's output type.
    pub outputs: Vec<Value>,
}

/// A sequential machine. Its program comes from `verdi_hir::lower::lower_machine`: it has one node, which
/// sends nothing and has no timers.
pub struct Sequential {
    machine: Machine,
    initial: Arc<NodeState>,
}

impl Sequential {
    /// The machine of the engine's program.
    ///
    /// # Errors
    /// The fault of an initial value or of the start handler.
    pub fn new(engine: impl Engine + 'static) -> Result<Self, Fault> {
        let machine = Machine::new(engine);
        let initial = Arc::new(machine.initial_step().1?.node(0).clone());
        Ok(Self { machine, initial })
    }

    /// The program.
    pub fn program(&self) -> &Program {
        self.machine.program()
    }

    /// The state before any input.
    pub fn initial(&self) -> Arc<NodeState> {
        Arc::clone(&self.initial)
    }

    /// Gives the machine an input of a caller. A state that is not shared is changed without a copy.
    ///
    /// # Errors
    /// The fault of the handler. An output to another caller is a fault too: it would answer an operation
    /// that has ended, or none.
    pub fn apply(&self, state: Arc<NodeState>, caller: u32, input: Value) -> Result<Applied, Fault> {
        let event = Event::Input { caller, body: input };
        let reaction = self.machine.react(0, &event, state, &mut Chooser::default())?;
        let mut outputs = Vec::new();
        for effect in reaction.effects {
            match effect {
                Effect::Output { to: Some(to), body } if to == caller => outputs.push(body),
                Effect::Output { to, .. } => return Err(self.answers_another(caller, to.unwrap_or(0))),
                Effect::Send { .. }
                | Effect::Release { .. }
                | Effect::StartTimer(_)
                | Effect::StopTimer(_) => {}
            }
        }
        Ok(Applied { state: reaction.state, outputs })
    }

    fn answers_another(&self, caller: u32, to: u32) -> Fault {
        let handlers = self.program().kind_of(0).on_input;
        let span = handlers.map(|func: FuncId| self.program().functions[func].span).unwrap_or_default();
        let detail = smol_str::format_smolstr!("an input of caller {caller} is answered to caller {to}");
        Fault { kind: FaultKind::Assert, span, detail }
    }
}
