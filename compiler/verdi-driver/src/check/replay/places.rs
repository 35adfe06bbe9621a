//! Finds the waits that a trace means, in a program that was edited since.
//!
//! A ticket in a trace has the name of a place and the variables of the wait. If the program has a place of
//! that name, only variables that both have must agree. Any other name, such as `line 9` in an older trace,
//! fits every wait with the same values, but stands for the same place throughout. A wait that is resumed may
//! also have other variables, because it may be in a service of an earlier release. If several waits fit, the
//! reading whose steps have the effects that the trace records is taken.

use super::file::{SavedStep, effects};
use super::numbers::renumbered;
use super::processes::readings;
use super::{begins_with, enabled_for};
use crate::trace::values::{is_name, json_name};
use crate::trace::{Layer, choice_args, choice_from, steps_json, trace_of};
use serde_json::Value as Json;
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::{DataRole, TICKET_PLACE};
use verdi_machine::{Choice, Machine, Model, World};

/// The most readings of one trace that are tried.
const READINGS_MAX: usize = 256;

/// For each name of a place in the trace, the name in the program.
type Renaming = BTreeMap<String, String>;

/// Adds to `start` the choices for as many steps as are possible. It adds none if no step names a place.
pub(super) fn follow(machine: &Machine, start: Vec<Choice>, steps: &[SavedStep]) -> Vec<Choice> {
    if steps.iter().all(|step| places(&mut step.args.clone()).is_empty()) {
        return start;
    }

    let waits = machine.program().types.all_data().filter(|(_, data)| data.role == DataRole::Wait);
    let names = waits.flat_map(|(_, data)| &data.ctors).map(|ctor| json_name(ctor.stored_name())).collect();
    let reader = Reader { machine, start, steps, names };
    let mut forks = Vec::new();
    let mut best = reader.read(&mut forks);
    if forks.is_empty() {
        return best;
    }

    let mut least = reader.distance(&best);
    for _ in 1..READINGS_MAX {
        if least == Distance::default() || !backtrack(&mut forks) {
            break;
        }
        let choices = reader.read(&mut forks);
        let distance = reader.distance(&choices);
        if distance < least {
            least = distance;
            best = choices;
        }
    }
    best
}

/// A step that fits several waits.
struct Fork {
    taken: usize,
    count: usize,
}

/// Selects the next reading in depth-first order. Returns whether there is one.
fn backtrack(forks: &mut Vec<Fork>) -> bool {
    let Some(last) = forks.iter().rposition(|fork| fork.taken + 1 < fork.count) else { return false };
    forks.truncate(last + 1);
    forks[last].taken += 1;
    true
}

/// How far a reading is from the trace.
#[derive(Default, PartialEq, Eq, PartialOrd, Ord)]
struct Distance {
    missing_steps: usize,
    steps_with_other_effects: usize,
}

/// The variables that must agree if a trace names a place that the program lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Variables {
    All,
    Shared,
}

struct Reader<'a> {
    machine: &'a Machine,
    start: Vec<Choice>,
    steps: &'a [SavedStep],
    /// The names of the program's places.
    names: BTreeSet<String>,
}

impl Reader<'_> {
    /// Takes steps until one is not possible. It decides as `forks` say, and appends the forks after those.
    fn read(&self, forks: &mut Vec<Fork>) -> Vec<Choice> {
        let mut choices = self.start.clone();
        let take = |world: World, enabled: &[Choice], choice: &Choice| {
            self.machine.step(&world, self.completed(enabled, choice)?).after.ok()
        };
        let mut world = self.machine.initial().ok();
        if let Some(start) = self.start.first() {
            world = world.and_then(|before| {
                let enabled = self.machine.enabled_like(&before, start);
                take(before, &enabled, start)
            });
        }

        let mut renaming = Renaming::new();
        let mut forks_passed = 0;
        for step in self.steps {
            let Some(before) = world else { break };
            let literal = choice_from(self.machine.program(), &step.rule, &step.args).ok();
            let enabled = enabled_for(self.machine, &before, literal.as_ref());
            let candidates = self.all_candidates(step, &enabled, &renaming);

            let mut taken = 0;
            if candidates.len() > 1 {
                if forks_passed == forks.len() {
                    forks.push(Fork { taken, count: candidates.len() });
                }
                taken = forks[forks_passed].taken;
                forks_passed += 1;
            }

            let Some((choice, extended)) = candidates.into_iter().nth(taken) else { break };
            renaming = extended;
            world = take(before, &enabled, &choice);
            choices.push(choice);
        }
        choices
    }

    /// The first enabled choice that begins with the values of a saved one.
    fn completed<'c>(&self, enabled: &'c [Choice], saved: &Choice) -> Option<&'c Choice> {
        enabled.iter().find(|it| it.rule == saved.rule && begins_with(self.machine.program(), it, saved))
    }

    /// The candidates of each reading of a step, without repetitions.
    fn all_candidates(
        &self,
        step: &SavedStep,
        enabled: &[Choice],
        renaming: &Renaming,
    ) -> Vec<(Choice, Renaming)> {
        let mut all: Vec<(Choice, Renaming)> = Vec::new();
        for reading in readings(step) {
            let mut found = self.candidates(&reading, enabled, renaming);
            if found.is_empty() {
                found = self.renumbered_candidates(&reading, enabled, renaming);
            }

            // A reading with fewer chosen values adds nothing if one with all of them fits.
            let is_new = |(choice, _): &(Choice, Renaming)| {
                all.iter().all(|(known, _)| !begins_with(self.machine.program(), known, choice))
            };
            found.retain(is_new);
            all.extend(found);
        }
        all
    }

    /// The choices that a step may mean, each with the renaming after it. The literal reading is the first.
    fn candidates(
        &self,
        step: &SavedStep,
        enabled: &[Choice],
        renaming: &Renaming,
    ) -> Vec<(Choice, Renaming)> {
        let program = self.machine.program();
        let saved = Place::all_in(step.args.clone());
        let literal = choice_from(program, &step.rule, &step.args).ok();
        let mut choices = Vec::from_iter(literal.filter(|it| self.completed(enabled, it).is_some()));

        if choices.is_empty() || saved.iter().any(|place| !self.names.contains(&place.name)) {
            for choice in enabled.iter().filter_map(|it| self.with_places_of(step, it, Variables::All)) {
                if !choices.contains(&choice) {
                    choices.push(choice);
                }
            }
        }
        if choices.is_empty() && step.rule == "resume" {
            choices.extend(enabled.iter().filter_map(|it| self.with_places_of(step, it, Variables::Shared)));
            choices.dedup();
        }

        let with_renaming = |choice: Choice| {
            let extended = extend(renaming, &saved, &Place::all_in(choice_args(program, &choice)))?;
            Some((choice, extended))
        };
        choices.into_iter().filter_map(with_renaming).collect()
    }

    /// The candidates of a step that has [other numbers](renumbered) today.
    fn renumbered_candidates(
        &self,
        step: &SavedStep,
        enabled: &[Choice],
        renaming: &Renaming,
    ) -> Vec<(Choice, Renaming)> {
        let mut found = Vec::new();
        for choice in enabled {
            let renamed = renumbered(step, &choice_args(self.machine.program(), choice));
            found.extend(self.candidates(&renamed, std::slice::from_ref(choice), renaming));
        }
        found.dedup();
        found
    }

    /// A step with the places of an enabled choice, if they fit and the two differ in nothing else.
    fn with_places_of(&self, step: &SavedStep, enabled: &Choice, compared: Variables) -> Option<Choice> {
        let program = self.machine.program();
        let mut args = step.args.clone();
        let mut enabled_args = choice_args(program, enabled);
        for (saved, current) in places(&mut args).into_iter().zip(places(&mut enabled_args)) {
            if !self.fits(&Place::new(saved), &Place::new(current), compared) {
                return None;
            }
            *saved = current.take();
        }

        let choice = choice_from(program, &step.rule, &args).ok()?;
        (choice.rule == enabled.rule && begins_with(program, enabled, &choice)).then_some(choice)
    }

    fn fits(&self, saved: &Place, current: &Place, compared: Variables) -> bool {
        let mut variables = saved.variables.iter();
        let agrees = variables.all(|(name, value)| current.variables.get(name).is_none_or(|it| it == value));
        if self.names.contains(&saved.name) {
            agrees && saved.name == current.name
        } else {
            agrees && (compared == Variables::Shared || saved.sorted_values() == current.sorted_values())
        }
    }

    fn distance(&self, choices: &[Choice]) -> Distance {
        let count = choices.len() - self.start.len();
        let mut complete = choices.to_vec();
        super::complete_choices(self.machine, &mut complete);
        let replayed = steps_json(&trace_of(self.machine, &complete, Layer::All));

        // The steps are paired from the end, because the start may be listed before them.
        let replayed = replayed.as_array().into_iter().flatten().rev();
        let pairs = self.steps[..count].iter().rev().zip(replayed);
        Distance {
            missing_steps: self.steps.len() - count,
            steps_with_other_effects: pairs.filter(|(saved, step)| saved.effects != effects(step)).count(),
        }
    }
}

/// Adds pairs of places to a renaming. `None` if it would no longer be one-to-one.
fn extend(renaming: &Renaming, saved: &[Place], current: &[Place]) -> Option<Renaming> {
    let mut renaming = renaming.clone();
    for (saved, current) in saved.iter().zip(current) {
        if renaming.iter().any(|(from, to)| (*from == saved.name) != (*to == current.name)) {
            return None;
        }
        renaming.insert(saved.name.clone(), current.name.clone());
    }
    Some(renaming)
}

/// What a ticket says about its wait.
struct Place {
    name: String,
    variables: BTreeMap<String, Json>,
}

impl Place {
    fn new(json: &Json) -> Self {
        let Some((name, fields)) = json.as_object().and_then(|object| object.iter().next()) else {
            return Self { name: json_name(json.as_str().unwrap_or_default()), variables: BTreeMap::new() };
        };
        let fields = fields.as_object().into_iter().flatten();
        let variables = fields.map(|(label, value)| (json_name(label), value.clone())).collect();
        Self { name: json_name(name), variables }
    }

    /// The values of the variables, whatever their names are.
    fn sorted_values(&self) -> Vec<String> {
        let mut values: Vec<String> = self.variables.values().map(ToString::to_string).collect();
        values.sort();
        values
    }

    fn all_in(mut args: Vec<Json>) -> Vec<Self> {
        places(&mut args).into_iter().map(|json| Self::new(json)).collect()
    }
}

/// The places of all tickets in the arguments of a step, in order.
fn places(args: &mut [Json]) -> Vec<&mut Json> {
    values_of(args, TICKET_PLACE)
}

/// What the arguments of a step have under the name of a field or constructor, in order.
pub(super) fn values_of<'a>(args: &'a mut [Json], name: &str) -> Vec<&'a mut Json> {
    let mut found = Vec::new();
    for json in args {
        match json {
            Json::Array(items) => found.extend(values_of(items, name)),
            Json::Object(fields) => {
                for (label, value) in fields.iter_mut() {
                    if is_name(label, name) {
                        found.push(value);
                    } else {
                        found.extend(values_of(std::slice::from_mut(value), name));
                    }
                }
            }
            Json::Null | Json::Bool(_) | Json::Number(_) | Json::String(_) => {}
        }
    }
    found
}
