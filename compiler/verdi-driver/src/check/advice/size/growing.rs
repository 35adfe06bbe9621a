//! Finds the parts of a world that keep growing, by measuring them along a few long random runs.
//!
//! The first levels of a search are too shallow to show this. Most runs avoid some steps, as in swarm
//! testing: requests may pile up only while a server does not reboot. The result is for advice, and starts
//! the rounds.

use super::Subject;
use super::extent::Extent;
use super::multiplier::{describe_field, describe_packets};
use crate::notes::{Line, Note, Quantity, SizeNote};
use rustc_hash::FxBuildHasher;
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::sync::Arc;
use verdi_core::{
    Context, FieldId, FieldRole, FuncId, KindId, ObserverId, ObserverKind, Program, RuleId, Rvalue, Span,
    StmtKind, VarId,
};
use verdi_machine::platform::Instant;
use verdi_machine::{Budget, Choice, Fired, Machine, Model, World, hash_words};
use verdi_search::MeteredEngine;

/// A run is measured after each so many steps.
const STEPS_PER_SAMPLE: usize = 8;

/// The number of samples of a whole run, and the fewest that show a trend.
const SAMPLES_MAX: usize = 100;
const SAMPLES_MIN: usize = 8;

/// A run has come to rest if no size changes for so many samples.
const STILL_SAMPLES: usize = 16;

/// A run is cut short after this many statements, or after it has listed this many choices.
const STATEMENTS_MAX: u64 = 300_000;
const CHOICES_MAX: usize = 10_000;

/// The number of runs that avoid a random half of all choices.
const HALVED_RUNS: usize = 3;

/// A quantity counts as growing only if it gains this much.
const GAIN_MIN: u64 = 8;

/// The most parts that a report names.
const NOTES_MAX: usize = 3;

/// A part of a world that can grow.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Field(KindId, FieldId),
    /// The packets whose message has this constructor.
    Packets(u32),
    Monitor(ObserverId),
    Var(VarId),
    History,
}

/// The steps that a run takes only if no others are enabled.
#[derive(Clone, Copy)]
enum Avoided {
    Nothing,
    Rule(RuleId),
    Half,
    /// The steps of the nodes of a kind, which are then slower than their clients.
    Kind(KindId),
}

/// The sizes in one world.
type Sample = BTreeMap<(Quantity, Part), u64>;

/// The size of a part at the end of a run of some steps.
struct Growth {
    size: u64,
    steps: usize,
}

/// A note for each part that keeps growing in some run. Collections come before packets and numbers.
pub(super) fn growing_parts(subject: Subject<'_>, budget: &Budget) -> Vec<Note> {
    let program = with_all_instants(subject.searched());
    let mut found = BTreeMap::new();
    let mut number = 0;
    while let Some(samples) = samples_of_run(&program, number, budget) {
        for (key, growth) in growth_in(&samples.unwrap_or_default()) {
            found.entry(key).or_insert(growth);
        }
        number += 1;
    }

    let mut named = Vec::new();
    let mut notes = Vec::new();
    for ((quantity, part), Growth { size, steps }) in found {
        let Some(name) = name_of(&program, part).filter(|name| !named.contains(name)) else { continue };
        let line =
            source_of(&program, part, subject.span).map(|span| Line::of(subject.files, span, subject.span));
        named.push(name.clone());
        notes.push(Note::Size(SizeNote::KeepsGrowing { part: name, line, quantity, size, steps }));
    }
    notes.truncate(NOTES_MAX);
    notes
}

/// Whether the random run with a number suggests that worlds keep growing. So does one that is too costly to
/// show a trend. `None` if there is no such run.
pub(in crate::check) fn grows_in_run(program: &Program, number: u64, budget: &Budget) -> Option<bool> {
    let samples = samples_of_run(&with_all_instants(program), number, budget)?;
    Some(samples.is_some_and(|samples| samples.len() < SAMPLES_MIN || !growth_in(&samples).is_empty()))
}

/// A forgotten instant could end a run.
fn with_all_instants(program: &Program) -> Arc<Program> {
    let mut program = program.clone();
    if let Some(clocks) = &mut program.clocks {
        clocks.memory = None;
    }
    Arc::new(program)
}

/// What [`sample_run`] gives for the run with a number. `None` after the last run, or without time.
fn samples_of_run(program: &Arc<Program>, number: u64, budget: &Budget) -> Option<Option<Vec<Sample>>> {
    let mut runs = vec![Avoided::Nothing];
    runs.extend(program.network.rules.keys().map(Avoided::Rule));
    runs.extend([Avoided::Half; HALVED_RUNS]);
    runs.extend(program.kinds.keys().map(Avoided::Kind));

    let avoided = *runs.get(number as usize).filter(|_| program.depth_max.is_none())?;
    budget.spend(|| sample_run(program, avoided, number, budget)).ok()
}

/// The parts that keep growing in the samples of a run.
fn growth_in(samples: &[Sample]) -> BTreeMap<(Quantity, Part), Growth> {
    let mut found = BTreeMap::new();
    for (key, size) in samples.last().into_iter().flatten() {
        let sizes: Vec<u64> = samples.iter().map(|sample| sample.get(key).copied().unwrap_or(0)).collect();
        if keeps_growing(&sizes) {
            found.insert(*key, Growth { size: *size, steps: samples.len() * STEPS_PER_SAMPLE });
        }
    }
    found
}

/// The samples of a random run. `None` if it comes to rest or to an end, or if the time does.
fn sample_run(program: &Arc<Program>, avoided: Avoided, seed: u64, budget: &Budget) -> Option<Vec<Sample>> {
    let engine = Arc::new(MeteredEngine::new(Arc::clone(program)).with_limit(4 * STATEMENTS_MAX));
    let machine = Machine::without_keys(Arc::clone(&engine));
    let is_avoided = |choice: &Choice| match avoided {
        Avoided::Nothing => false,
        Avoided::Rule(rule) => choice.rule == rule,
        Avoided::Half => hash_words([seed, FxBuildHasher.hash_one(choice)]).is_multiple_of(2),
        Avoided::Kind(kind) => program.network.rules[choice.rule].acts_on.is_some_and(|acts_on| {
            program.kinds[kind].nodes.iter().any(|node| node.as_u32() == acts_on.node(&choice.args))
        }),
    };

    let mut world = machine.initial().ok()?;
    let mut samples = Vec::new();
    let mut listed = 0;
    for step in 1..=SAMPLES_MAX * STEPS_PER_SAMPLE {
        let is_over = budget.is_interrupted() || budget.is_late(Instant::now());
        if is_over || machine.expandable(&world) != Ok(true) {
            return None;
        }

        // Rules are shuffled first, so that one with many choices does not crowd out the others.
        let mut choices = machine.choices(&world).enabled;
        let shuffled = |word: u64| hash_words([seed, step as u64, word]);
        choices.sort_by_cached_key(|it| {
            (is_avoided(it), shuffled(u64::from(it.rule.as_u32())), shuffled(FxBuildHasher.hash_one(it)))
        });
        world = choices.iter().find_map(|choice| match machine.fire(&world, choice) {
            Fired::World(after) => Some(after),
            Fired::TooManyPackets | Fired::Fault(_) => None,
        })?;

        if step.is_multiple_of(STEPS_PER_SAMPLE) {
            let Some(sample) = measure(program, &world) else { break };
            samples.push(sample);
            if samples.last_chunk::<STILL_SAMPLES>().is_some_and(|last| last.iter().all(|it| *it == last[0]))
            {
                return None;
            }
        }
        listed += choices.len();
        if engine.statements() > STATEMENTS_MAX || listed > CHOICES_MAX {
            break;
        }
    }
    Some(samples)
}

/// The sizes of the parts of a world. `None` if a value is too large to be measured.
fn measure(program: &Program, world: &World) -> Option<Sample> {
    let mut sample = Sample::new();
    sample.insert((Quantity::Elements, Part::History), world.trace().len() as u64);

    let packets = world.packets();
    let mut values = Vec::new();
    for packet in packets.iter() {
        let message = &packet.fields()[2];
        let part = Part::Packets(message.tag());
        *sample.entry((Quantity::InFlight, part)).or_default() += 1;
        values.push((part, program.special.message, message));
    }

    // The other hidden fields count time, or grow only with the waits.
    for (id, node) in &program.nodes {
        for (at, field) in &program.kinds[node.kind].fields {
            if matches!(field.role, FieldRole::Plain | FieldRole::Internal | FieldRole::Waits) {
                values.push((Part::Field(node.kind, at), field.ty, world.node(id.as_u32()).field(at)));
            }
        }
    }
    for (id, observer) in &program.observers {
        if let ObserverKind::Monitor(monitor) = &observer.kind {
            values.extend(world.monitor(id).map(|state| (Part::Monitor(id), monitor.state, state)));
        }
    }
    values.extend(program.network.vars.iter().map(|(id, var)| (Part::Var(id), var.ty, world.var(id))));

    for (part, ty, value) in values {
        let Extent { elements, magnitude } = Extent::of(&program.types, ty, value)?;
        for (quantity, size) in [(Quantity::Elements, elements), (Quantity::Magnitude, magnitude)] {
            let greatest = sample.entry((quantity, part)).or_default();
            *greatest = size.max(*greatest);
        }
    }
    Some(sample)
}

/// Whether each quarter of a run has a higher peak than the one before, and the gain at the end is at least
/// twice that of the first quarter.
fn keeps_growing(sizes: &[u64]) -> bool {
    if sizes.len() < SAMPLES_MIN {
        return false;
    }

    let gain = |size: &u64| size.saturating_sub(sizes[0]);
    let peaks: Vec<u64> =
        sizes.chunks_exact(sizes.len() / 4).filter_map(|it| it.iter().max()).map(gain).collect();
    let needed = GAIN_MIN.max(peaks[0].saturating_mul(2));
    peaks.is_sorted_by(|earlier, later| earlier < later) && gain(&sizes[sizes.len() - 1]) >= needed
}

fn name_of(program: &Program, part: Part) -> Option<String> {
    Some(match part {
        Part::Field(kind, field) => {
            describe_field(&program.kinds[kind].name, &program.kinds[kind].fields[field])
        }
        Part::Packets(tag) => {
            describe_packets(&program.types.as_data(program.special.message)?.1.ctors[tag as usize])
        }
        Part::Monitor(id) => format!("the monitor `{}`", program.observers[id].name),
        Part::Var(id) => format!("the network's `{}`", program.network.vars[id].name),
        Part::History => "the history `trace`".to_owned(),
    })
}

/// Where a part is declared. For packets, it is the first place that makes their message.
fn source_of(program: &Program, part: Part, check: Span) -> Option<Span> {
    let declaration = |init: FuncId| (init, program.functions[init].span);
    let (func, span) = match part {
        Part::Field(kind, field) => declaration(program.kinds[kind].fields[field].init),
        Part::Var(id) => declaration(program.network.vars[id].init),
        Part::Packets(tag) => first_sender(program, tag, check)?,
        Part::Monitor(id) => return Some(program.observers[id].span),
        Part::History => return None,
    };

    // For a node from a library, the user's own line is the one that declares the instance.
    let Context::Node(kind) = program.functions[func].context else { return Some(span) };
    let node = program.functions[program.kinds[kind].inputs].span;
    Some(if span.file == check.file || span.file == node.file { span } else { node })
}

/// The first statement that makes a message, with its function. The check's own file comes first.
fn first_sender(program: &Program, tag: u32, check: Span) -> Option<(FuncId, Span)> {
    let mut places = Vec::new();
    for (id, function) in program.functions.iter().filter(|(_, it)| it.context != Context::World) {
        for stmt in function.body.walk() {
            if let StmtKind::Assign(local, Rvalue::Make(made, _)) = &stmt.kind
                && *made == tag
                && function.locals[*local].ty == program.special.message
            {
                places.push((id, stmt.span));
            }
        }
    }
    places.into_iter().min_by_key(|(_, span)| (span.file != check.file, span.start))
}
