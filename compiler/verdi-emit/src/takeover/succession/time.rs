//! How a timed machine takes over. A time in the log does not say which program it is for, so timers fire as in the program that has the
//! state.

use super::{MachineFunctions, Succession};
use crate::Emitter;
use crate::external::fill;
use crate::signature::Signature;

impl Emitter<'_> {
    /// The templates of the functions that nodes call for `S.advance` and `S.due`, and of a statement that starts the machine `new` at the
    /// time of the machine `it`. They are empty if the machine is not timed.
    ///
    /// # Errors
    /// If the earlier machine is not.
    pub(super) fn time_functions(
        &self,
        succession: &Succession,
        own: &MachineFunctions,
    ) -> Result<(String, String), String> {
        let (Some(advance), Some((clock, _))) = (&own.advance, self.time_fields(succession.machine.state))
        else {
            return Ok(Default::default());
        };
        let before = &succession.code_before;
        let advance_before = before.advance.as_ref().ok_or(
            "its machine has no clock or timers and this one has, so its nodes could not read the times in the log",
        )?;
        let old = |it: &Signature| succession.path_before(it);
        let new = |it: &Signature| format!("super::{}::{}", self.names.functions, it.name);
        let attempt = advance_before.call(&old(advance_before), [("before", false), ("time", false)]);
        let attempt = if advance_before.faults { attempt } else { format!("Ok::<_, Fault>({attempt})") };
        let advanced = |machine: &str, time: &str| {
            advance.call(&new(advance), [(machine, false), (time, false)]) + advance.question_mark()
        };
        let mut text = fill(ADVANCE, &[("attempt", &attempt), ("advanced", &advanced("machine", "time"))]);
        if let Some(due) = &own.due {
            let due_before =
                before.due.as_ref().map_or("None".to_owned(), |it| it.call(&old(it), [("before", true)]));
            text += &fill(
                DUE,
                &[("due_before", &due_before), ("due", &due.call(&new(due), [("machine", true)]))],
            );
        }
        Ok((text, format!("let (new, _) = {};", advanced("new", &format!("it.{clock}")))))
    }
}

const ADVANCE: &str = r#"
/// Lets time pass. If a timer of the earlier program faults, this one takes over: nodes that still run that program stop here.
///
/// # Errors
/// Returns the fault of the machine.
pub fn advance(
    machine: <Machine>,
    time: verdi_runtime::Time,
) -> Result<(<Machine>, List<(Caller, super::types::Output)>), Fault> {
    if !matches!(machine, Versioned::Now(_)) {
        let before = match &machine {
            Versioned::Before(before, _) => before.clone(),
            _ => <init_before>,
        };
        if let Ok((after, outputs)) = <attempt> {
            let outputs = outputs
                .iter()
                .map(|(to, it)| Some((to.renumbered(<nodes_before>, <nodes>).unwrap_or(*to), <output>(it)?)))
                .collect::<Option<List<_>>>();
            return Ok((Versioned::before(after), outputs.ok_or_else(unknown)?));
        }
    }
    let machine = machine.now()?;
    let (after, outputs) = <advanced>;
    Ok((Versioned::Now(after), outputs))
}
"#;

const DUE: &str = r#"
/// When the next timer is due.
pub fn due(machine: &<Machine>) -> Option<verdi_runtime::Time> {
    match machine {
        Versioned::Initial => due(&Versioned::Now(machine.clone().now().ok()?)),
        Versioned::Before(before, _) => <due_before>,
        Versioned::Now(machine) => <due>,
    }
}
"#;
