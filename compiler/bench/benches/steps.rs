//! The cost of steps and predicates in both engines, for the first worlds of a check and all that they lead to.

use criterion::{Criterion, Throughput};
use std::collections::HashSet;
use std::hint::black_box;
use std::path::Path;
use std::sync::Arc;
use verdi_core::Program;
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{IndexedMachine, IndexedModel, IndexedWorld, Machine, Mover};

/// The number of worlds that steps are taken from.
const WORLDS: usize = 300;

fn main() {
    let mut criterion = Criterion::default().configure_from_args();
    for (file, check) in [
        ("examples/lock_server.verdi", 0),
        ("examples/paxos.verdi", 0),
        ("examples/two_phase_commit.verdi", 0),
        ("examples/ring_election.verdi", 0),
    ] {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let Some((_, program)) = verdi_tests::models::of(&root.join(file)).into_iter().nth(check) else {
            continue;
        };
        bench(&mut criterion, file, &Arc::new(program));
    }
    criterion.final_summary();
}

fn bench(criterion: &mut Criterion, file: &str, program: &Arc<Program>) {
    let interp = Machine::new(Interp::new(Arc::clone(program)));
    let name = file.trim_start_matches("examples/").trim_end_matches(".verdi");
    let mut group = criterion.benchmark_group(name);
    group.throughput(Throughput::Elements(program.functions.len() as u64));
    group.bench_function(format!("compile {} functions", program.functions.len()), |bencher| {
        bencher.iter(|| black_box(Jit::new(Arc::clone(program)).compile_all()));
    });
    group.finish();
    of_parts(criterion, &format!("{name}/interpreted"), &IndexedMachine::new(&interp));
    of_parts(
        criterion,
        &format!("{name}/native"),
        &CompiledMachine::new(&interp, Jit::new(Arc::clone(program))),
    );
}

fn of_parts(criterion: &mut Criterion, name: &str, model: &impl IndexedModel) {
    let found = Sample::of(model);
    let mut group = criterion.benchmark_group(name);
    group.throughput(Throughput::Elements(found.steps.len() as u64));
    group.bench_function(format!("{} steps", found.steps.len()), |bencher| {
        bencher.iter(|| {
            for (firing, state) in &found.steps {
                let _ = black_box(model.update(*firing, *state));
            }
        });
    });
    for (at, predicate) in model.shape().predicates.iter().enumerate() {
        group.throughput(Throughput::Elements(found.worlds.len() as u64));
        let reads = if predicate.packets { " (packets)" } else { "" };
        group.bench_function(format!("question {at}{reads} of {} worlds", found.worlds.len()), |bencher| {
            bencher.iter(|| {
                for world in &found.worlds {
                    let _ = black_box(model.evaluate(at as u32, world));
                }
            });
        });
    }
    group.finish();
}

/// The first worlds, and all steps from them: firings with the states of their targets.
struct Sample {
    worlds: Vec<IndexedWorld>,
    steps: Vec<(u32, u32)>,
}

impl Sample {
    fn of(model: &impl IndexedModel) -> Self {
        let mut found = Self { worlds: model.initial().into_iter().collect(), steps: Vec::new() };
        let mut seen: HashSet<IndexedWorld> = found.worlds.iter().cloned().collect();
        let (mut steps, mut next) = (HashSet::new(), 0);
        while let Some(world) = found.worlds.get(next).cloned() {
            next += 1;
            let mut firings = model.free(world.vars).firings;
            for (node, state) in world.nodes.iter().enumerate() {
                firings.extend(model.anchored(world.vars, node as u32, *state).firings.iter().cloned());
            }
            for packet in &world.packets {
                firings.extend(model.driven(world.vars, *packet, true).firings);
            }
            for firing in firings {
                if firing.counters.iter().any(|(_, at)| world.remaining[*at as usize] == 0) {
                    continue;
                }
                let state = firing.target.map_or(0, |node| world.nodes[node as usize]);
                if steps.insert((firing.id, state)) {
                    found.steps.push((firing.id, state));
                }
                let after = after(model, &world, firing.id, firing.target, state);
                if let Some(after) = after
                    && seen.len() < WORLDS
                    && seen.insert(after.clone())
                {
                    found.worlds.push(after);
                }
            }
        }
        found
    }
}

/// The world after a step. Bounds do not count it.
fn after(
    model: &impl IndexedModel,
    world: &IndexedWorld,
    firing: u32,
    target: Option<u32>,
    state: u32,
) -> Option<IndexedWorld> {
    let update = model.update(firing, state).ok()?;
    let mut next = world.clone();
    Mover::default().apply(model, &mut next, target, &update);
    Some(next)
}
