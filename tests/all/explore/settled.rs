//! The graph has as many settled worlds as a separate search from each world finds.

use std::collections::HashSet;
use verdi_core::Memory;
use verdi_explore::{Go, LivenessQuestion, Options, explore_liveness};
use verdi_interp::Interp;
use verdi_machine::{Fired, IndexedMachine, Machine, Model, World};
use verdi_tests::{assert_reached, liveness, models, seeds};

/// Larger systems are left out.
const WORLDS_MAX: u64 = 150;

fn reachable_worlds(machine: &Machine) -> Vec<World> {
    let mut worlds = Vec::new();
    let mut known = HashSet::new();
    let mut open = Vec::from_iter(machine.initial().ok());
    while let Some(world) = open.pop() {
        if !known.insert(machine.key(&world)) {
            continue;
        }
        if machine.expandable(&world) == Ok(true) {
            for choice in machine.choices(&world).enabled {
                if let Fired::World(after) = machine.fire(&world, &choice) {
                    open.push(after);
                }
            }
        }
        worlds.push(world);
    }
    worlds
}

/// Returns whether some worlds are settled and others are not. `None` if the system is left out.
fn compare(text: &str) -> Option<bool> {
    let (_, mut program) = models::of_text(text).swap_remove(0);
    program.depth_max = None;
    if let Some(clocks) = &mut program.clocks {
        clocks.memory = Some(Memory { us: 3 * clocks.step, longer: Vec::new() });
    }
    let machine = Machine::new(Interp::new(program));

    let question = LivenessQuestion { keeps_worlds: true, ..LivenessQuestion::default() };
    let options = Options { worlds_max: Some(WORLDS_MAX), ..Options::default() };
    let outcome = explore_liveness(&IndexedMachine::new(&machine), question, &options, &mut |_| Go::On);
    if outcome.stats.distinct > WORLDS_MAX.into() || outcome.has_forgotten {
        return None;
    }

    let worlds = reachable_worlds(&machine);
    let settled = worlds.iter().filter(|world| machine.is_settled(world) == Some(true)).count();
    assert_eq!(outcome.settling.worlds, settled, "{text}");
    Some(0 < settled && settled < worlds.len())
}

#[test]
fn both_searches_for_settled_worlds_agree_on_generated_systems() {
    let compared = seeds(480).into_iter().filter_map(|seed| compare(&liveness::with_clients(seed, 1)));
    assert_reached("systems with both sorts of worlds", compared.filter(|has_both| *has_both).count(), 5);
}
