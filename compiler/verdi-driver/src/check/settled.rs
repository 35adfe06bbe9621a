//! Claims about settled worlds in a single run, as replays and the page need them.

use super::time::{for_infinite_runs, forgetful_runs};
use verdi_core::PropertyId;
use verdi_interp::Interp;
use verdi_machine::{Choice, Fault, Machine, Model, World};

/// The value of a claim about settled worlds in `world`, at which `run` ends. `None` if it depends on too
/// many other worlds.
pub(crate) fn value_after(
    machine: &Machine,
    id: PropertyId,
    run: &[Choice],
    world: &World,
) -> Option<Result<bool, Fault>> {
    let if_unsettled = Ok(machine.program().properties[id].kind.is_invariant());
    let if_settled = machine.holds(id, world);
    Some(if if_settled == if_unsettled || is_settled(machine, run, world)? {
        if_settled
    } else {
        if_unsettled
    })
}

fn is_settled(machine: &Machine, run: &[Choice], world: &World) -> Option<bool> {
    if machine.program().clocks.is_none() {
        return machine.is_settled(world);
    }

    // A run with ticks comes back to a world only if old instants are forgotten.
    let endless = Machine::new(Interp::new(for_infinite_runs(machine.program().clone())));
    forgetful_runs(&endless, run).find_map(|(forgetful, own)| {
        forgetful.is_settled(verdi_explore::replay(&forgetful, &own).ok()?.last()?)
    })
}
