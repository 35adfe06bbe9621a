//! Time waits for a step that `late` or `delay` makes urgent. If it waits for ever, a check covers less than its author expects.

use crate::check::rules::fires;
use crate::check::verdict::bound_text;
use crate::notes::Note;
use crate::trace::list;
use indexmap::IndexMap;
use verdi_core::{Clocks, Fire, Program};
use verdi_explore::{Coverage, Limits};
use verdi_machine::{Choice, Fired, Machine, Model, World};

/// A loop in which no time passes is looked for among so many worlds.
const WORLDS_MAX: usize = 500;

/// Notes on what can stop time in a search that has visited every world.
pub(in crate::check) fn notes(machine: &Machine, coverage: &Coverage) -> Vec<Note> {
    let program = machine.program();
    let (Some(clocks), Coverage::Complete(limits)) = (&program.clocks, coverage) else { return Vec::new() };
    let mut notes = bounds(program, clocks, limits);
    if notes.is_empty() && clocks.late.is_some() && !limits.depth {
        notes.extend(endless_instant(machine).map(|steps| Note::TimeStops { steps: list(program, &steps) }));
    }
    notes
}

/// A note for each bound that has held back a step which time waits for.
fn bounds(program: &Program, clocks: &Clocks, limits: &Limits) -> Vec<Note> {
    let notes = limits.held_back.iter().map(|at| &program.bounds[*at]).filter_map(|bound| {
        let late =
            clocks.late.is_some() && fires(program, bound.rule, |it| matches!(it, Fire::Timeout { .. }));
        let delay = clocks.delay.is_some() && fires(program, bound.rule, |it| matches!(it, Fire::Deliver(_)));
        let limit = late.then_some("late").or(delay.then_some("delay"))?;
        Some(Note::BoundStopsTime { bound: bound_text(program, bound), limit })
    });
    notes.collect()
}

/// The timeouts that are enabled in a world from which no run leads to a tick. It may miss such a world.
fn endless_instant(machine: &Machine) -> Option<Vec<Choice>> {
    let (program, first) = (machine.program(), machine.initial().ok()?);
    let mut worlds: IndexMap<_, World> = IndexMap::from([(machine.key(&first), first)]);
    // By world: its successors, or `None` if time may go on from there.
    let mut timeless: Vec<Option<Vec<usize>>> = Vec::new();
    while timeless.len() < worlds.len() && worlds.len() < WORLDS_MAX {
        let world = worlds[timeless.len()].clone();
        if machine.expandable(&world) != Ok(true) {
            timeless.push(None);
            continue;
        }
        let choices = machine.choices(&world);
        let held_back = choices.held_back.iter().map(|bound| program.bounds[*bound].rule);
        let may_tick =
            choices.enabled.iter().map(|it| it.rule).chain(held_back).any(|it| program.passes_time(it));
        let successors =
            Vec::from_iter(choices.enabled.iter().map(|choice| match machine.fire(&world, choice) {
                Fired::World(after) => Some(worlds.insert_full(machine.key(&after), after).0),
                Fired::Fault(_) | Fired::TooManyPackets => None,
            }));
        timeless.push(if may_tick { None } else { successors.into_iter().collect() });
    }
    let leads_out = |timeless: &[Option<Vec<usize>>], at: usize| {
        timeless[at].iter().flatten().any(|next| timeless.get(*next).is_none_or(Option::is_none))
    };
    while let Some(at) = (0..timeless.len()).rfind(|at| leads_out(&timeless, *at)) {
        timeless[at] = None;
    }
    let mut steps = machine.choices(&worlds[timeless.iter().rposition(Option::is_some)?]).enabled;
    steps.retain(|step| fires(program, step.rule, |it| matches!(it, Fire::Timeout { .. })));
    Some(steps).filter(|steps| !steps.is_empty())
}
