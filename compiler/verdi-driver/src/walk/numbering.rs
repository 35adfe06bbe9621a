//! The number that stands for a step in a [path](super::Path).
//!
//! A step that the page lists has its position in the list. The other numbers count from [`UNLISTED`]. A leap
//! adds its ticks. A start adds a number with one digit for each value that it chooses, the lowest first.

use crate::check::replay::begins_with;
use std::cell::{Cell, RefCell};
use verdi_core::{Micros, TyId, Value};
use verdi_machine::{Choice, Choices, Machine, Model, World};

/// No world has so many steps.
const UNLISTED: usize = 100_000_000;

/// The greatest integer that JavaScript represents exactly.
const NUMBER_MAX: u64 = (1 << 53) - 1;

/// The most settings of the clocks that are listed.
const SETTINGS_MAX: usize = 10_000;

/// Whether the first clocks can be set in too many ways to list them.
pub(super) fn has_many_starts(machine: &Machine) -> bool {
    offsets_per_clock(machine).saturating_pow(machine.offset_count().saturating_sub(1) as u32) > SETTINGS_MAX
}

/// The steps that the page offers. If the clocks can be set in too many ways, it offers only the first start.
pub(super) fn listed(machine: &Machine, world: &World) -> Choices {
    match machine.program().start {
        Some(rule) if has_many_starts(machine) && !machine.has_started(world) => {
            let enabled = machine.enabled_like(world, &Choice { rule, args: Vec::new() });
            Choices { enabled, ..Choices::default() }
        }
        _ => machine.choices(world),
    }
}

/// The step that a trace means, with its number. `None` if it is not possible or the number is too large.
pub(super) fn find(machine: &Machine, world: &World, saved: Choice) -> Option<(usize, Choice)> {
    let is_meant = |known: &Choice| {
        known.rule == saved.rule
            && known.args.len() == saved.args.len()
            && begins_with(machine.program(), known, &saved)
    };
    let mut enabled = listed(machine, world).enabled;
    let exact = enabled.iter().position(|known| *known == saved);

    match exact.or_else(|| enabled.iter().position(is_meant)) {
        Some(position) => Some((position, enabled.swap_remove(position))),
        None => Some((unlisted_number(machine, world, &saved)?, saved)),
    }
}

fn unlisted_number(machine: &Machine, world: &World, choice: &Choice) -> Option<usize> {
    if !machine.is_enabled(world, choice) {
        return None;
    }

    let code = match machine.has_started(world) {
        true => usize::try_from(choice.tick_count(machine.program())).ok()?,
        false => encode_start(machine, world, choice)?,
    };
    code.checked_add(UNLISTED).filter(|number| *number as u64 <= NUMBER_MAX)
}

/// The step that has a number, if it is possible.
pub(super) fn choice_of(machine: &Machine, world: &World, number: usize) -> Option<Choice> {
    let Some(code) = number.checked_sub(UNLISTED) else {
        // A saved address may name any start by its position.
        let choices = if number == 0 { listed(machine, world) } else { machine.choices(world) };
        return choices.enabled.into_iter().nth(number);
    };

    let tick_us = machine.program().clocks.as_ref()?.step;
    let choice = match machine.has_started(world) {
        true if code == 0 => return None,
        true => Choice::ticks(machine.program(), code as u64),
        false => decode_start(machine, world, code, tick_us)?,
    };
    machine.is_enabled(world, &choice).then_some(choice)
}

fn offsets_per_clock(machine: &Machine) -> usize {
    let ticks = machine.program().clocks.as_ref().map_or(0, |clocks| clocks.skew / clocks.step);
    usize::try_from(ticks).unwrap_or(usize::MAX).saturating_add(1)
}

fn encode_start(machine: &Machine, world: &World, start: &Choice) -> Option<usize> {
    let tick_us = machine.program().clocks.as_ref()?.step;
    // Each digit with its base.
    let digits = RefCell::new(Vec::<(usize, usize)>::new());
    let pick = |_: TyId, among: &[Value]| {
        let position = digits.borrow().len();
        let (_, value) = start.chosen(machine.program()).nth(position)?;
        let digit = match position < machine.offset_count() {
            true => (usize::try_from(Micros::of(value).us / tick_us).ok()?, offsets_per_clock(machine)),
            false => (among.iter().position(|it| it == value)?, among.len()),
        };
        digits.borrow_mut().push(digit);
        Some(value.clone())
    };
    machine.step_picking(world, &Choice { rule: start.rule, args: Vec::new() }, &pick);

    let mut highest_first = digits.take().into_iter().rev();
    highest_first.try_fold(0_usize, |code, (digit, base)| code.checked_mul(base)?.checked_add(digit))
}

fn decode_start(machine: &Machine, world: &World, code: usize, tick_us: i64) -> Option<Choice> {
    let rest = Cell::new(code);
    let position = Cell::new(0_usize);
    let pick = |_: TyId, among: &[Value]| {
        let is_offset = position.replace(position.get() + 1) < machine.offset_count();
        let base = if is_offset { offsets_per_clock(machine) } else { among.len() };
        let digit = rest.replace(rest.get().checked_div(base)?) % base;
        Some(if is_offset {
            Value::from(Micros::exact(digit as i64 * tick_us))
        } else {
            among[digit].clone()
        })
    };

    let firing = Choice { rule: machine.program().start?, args: Vec::new() };
    let start = machine.step_picking(world, &firing, &pick).choice;
    (rest.get() == 0).then_some(start)
}
