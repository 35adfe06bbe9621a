//! The first step of a random run.

use rustc_hash::FxBuildHasher;
use std::cell::Cell;
use std::hash::BuildHasher;
use verdi_core::{TyId, Value};
use verdi_machine::{Choice, Machine, Model, World};

/// How many random starts are tried. A start may fault, or have nothing to choose from.
const TRIES: usize = 8;

/// The choices of a random run in a world. If the nodes have yet to choose how they start, only one start is
/// drawn, because the number of starts is exponential in the number of nodes.
pub fn sampled_choices(machine: &Machine, world: &World, seed: u64) -> Vec<Choice> {
    random_start(machine, world, seed).map_or_else(|| machine.choices(world).enabled, |start| vec![start])
}

/// One way in which the nodes can start. `None` if they have started, or if all starts must be listed.
pub(crate) fn random_start(machine: &Machine, world: &World, seed: u64) -> Option<Choice> {
    let start = Choice { rule: machine.program().start?, args: Vec::new() };
    // The offsets of clocks are listed only when all starts are.
    if machine.has_started(world) || machine.program().clocks.is_some() {
        return None;
    }

    let random = Cell::new(seed);
    let pick = |_: TyId, among: &[Value]| {
        random.set(FxBuildHasher.hash_one((random.get(), among.len())));
        among.get((random.get() as u32 as usize).checked_rem(among.len())?).cloned()
    };
    let mut steps = (0..TRIES).map(|_| machine.step_picking(world, &start, &pick));
    steps.find(|step| step.after.is_ok()).map(|step| step.choice)
}
