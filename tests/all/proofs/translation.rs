//! The translation to logic agrees with the interpreter, and proves what is inductive.

use verdi_core::{TyId, Value};
use verdi_driver::Session;
use verdi_driver::fs::{Disk, Memory};
use verdi_hir::Tickets;
use verdi_hir::hir::{Check, Code};
use verdi_interp::Interp;
use verdi_logic::agreement::{Claim, Sample, excludes};
use verdi_logic::{Problem, Request, time_to_ints};
use verdi_machine::{Choice, Fired, Machine, Model, World};
use verdi_prove::{Arguments, ExternalSolvers, Timing, Work};
use verdi_tests::mutate::Random;
use verdi_tests::{
    effort, models, on_all_cores, operations, programs, provable, root, shard, shown, systems,
};

/// The most first worlds of a check that are compared.
const FIRST_WORLDS_MAX: usize = 6;

/// Calls a function for the system of a check, with all its arguments or with none. `None` if the check has no network.
fn with_problem<T>(
    session: &Session,
    check: &Check,
    has_arguments: bool,
    f: impl FnOnce(Problem<'_>) -> T,
) -> Option<T> {
    let program = &session.program;
    let (system, network) =
        (&program.systems[program.system_of(&check.subject)?], &program.networks[check.network?]);
    let arguments = Arguments::all(program, &check.subject);
    let arguments: Vec<_> =
        (0..system.params.len()).map(|at| arguments.get(at).filter(|_| has_arguments)).collect();
    Some(f(Problem {
        program,
        system,
        network,
        arguments: &arguments,
        time: Timing::of(program, check, check.network?)?.time,
        work: &Work::default(),
        external: &ExternalSolvers::default(),
    }))
}

fn invariants<'p>(problem: Problem<'p>) -> Vec<(&'p str, &'p Code)> {
    problem.system.members.safety_properties().map(|(name, _, code)| (name.as_str(), code)).collect()
}

fn sample(machine: &Machine, world: &World) -> Sample {
    let program = machine.program();
    let plain = |ty: TyId, value: &Value| time_to_ints(&program.types, ty, value, &|us, _| us);
    let state = |node: u32| {
        // Countdowns follow the clock.
        let fields =
            program.kind_of(node).fields.iter().take_while(|(_, field)| field.name != verdi_core::NOW);
        let fields = fields.map(|(id, field)| plain(field.ty, world.node(node).field(id)));
        fields
            .chain(
                (0..program.timers.len() as u32)
                    .map(|timer| Value::Bool(world.node(node).armed().contains(&timer))),
            )
            .chain(machine.clock(world, node).map(Value::Int))
            .collect()
    };
    let without_age =
        |packet: &Value| Value::tuple(plain(program.special.packet, packet).fields()[..3].to_vec());
    let declared = program.network.vars.iter().filter(|(_, var)| !verdi_core::is_hidden(&var.name));
    Sample {
        states: (0..world.node_count()).map(state).collect(),
        vars: declared.map(|(id, var)| plain(var.ty, world.var(id))).collect(),
        packets: world.packets().iter().map(without_age).collect(),
    }
}

/// The worlds in which a proof begins. If nodes choose how to begin, they follow from a hidden step.
fn first_worlds(machine: &Machine) -> Vec<World> {
    let Ok(world) = machine.initial() else { return Vec::new() };
    if machine.has_started(&world) {
        return vec![world];
    }
    let starts = machine.choices(&world).enabled;
    starts.iter().filter_map(|choice| successor(machine, &world, choice)).collect()
}

fn successor(machine: &Machine, world: &World, choice: &Choice) -> Option<World> {
    if let Fired::World(after) = machine.fire(world, choice) { Some(after) } else { None }
}

/// How many true claims were not excluded, and how many of the false ones were.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    allowed: usize,
    wrong: usize,
    excluded: usize,
}

/// The steps of an instance that are compared.
#[derive(Clone, Copy)]
enum Walk {
    /// A random run with this number of steps.
    Random(usize),
    /// All steps from the first world.
    EachFirstStep,
}

/// Walks through the instance of a check. Nothing that happens may be excluded.
fn walk(problem: Problem<'_>, machine: &Machine, way: Walk, counts: &mut Counts) -> Result<(), String> {
    let program = machine.program();
    let nodes: Vec<usize> = program.kinds.values().map(|kind| kind.nodes.len()).collect();
    let firsts = first_worlds(machine);
    let Some(mut world) = firsts.last().filter(|_| !nodes.contains(&0)).cloned() else { return Ok(()) };
    let mut ask =
        |claim: Claim<'_>, is_true: bool| match (excludes(problem, &nodes, claim), is_true) {
            (Ok(true), true) => Err(format!("{:.2000}", format!("this is true, and excluded: {claim:?}"))),
            (Ok(false), true) => {
                counts.allowed += 1;
                Ok(())
            }
            (Ok(is_excluded), false) => Ok((counts.wrong, counts.excluded) =
                (counts.wrong + 1, counts.excluded + usize::from(is_excluded))),
            (Err(why), _) => {
                eprintln!("not compared, because of {why}");
                Ok(())
            }
        };
    let firsts: Vec<Sample> = firsts.iter().map(|first| sample(machine, first)).collect();
    for first in firsts.iter().step_by(firsts.len().div_ceil(FIRST_WORLDS_MAX)) {
        ask(Claim::Start(first), true)?;
    }
    let all_choices = machine.choices(&world).enabled;
    let steps = match way {
        Walk::Random(steps) => steps,
        Walk::EachFirstStep => all_choices.len(),
    };
    let mut random = Random::new(steps as u64);
    for step in 0..steps {
        let before = sample(machine, &world);
        let choices = match way {
            Walk::Random(_) => machine.choices(&world).enabled,
            Walk::EachFirstStep => all_choices[step..=step].to_vec(),
        };
        let drawn = (0..8).filter_map(|_| random.of(&choices));
        let successors = drawn.filter_map(|choice| Some((choice, successor(machine, &world, choice)?)));
        let Some((choice, after)) = successors.max_by_key(|(_, after)| sample(machine, after) != before)
        else {
            match way {
                Walk::Random(_) => break,
                Walk::EachFirstStep => continue,
            }
        };
        let reached = sample(machine, &after);
        ask(Claim::Step(&before, &reached), true).map_err(|error| format!("{choice:?}: {error}"))?;
        if step == 0 && !firsts.contains(&reached) {
            ask(Claim::Start(&reached), false)?;
        }
        // A sample leaves out the monitors, which the validation compares.
        let monitors = problem.system.members.monitors.len();
        for (name, code) in invariants(problem).into_iter().skip(monitors).filter(|_| step % 3 == 2) {
            let Some(property) = program.properties.values().find(|it| it.name == name) else { continue };
            let parts = property.parts.iter().map(|part| machine.evaluate(&after, part.func, &[]));
            // A fault may be an overflow, which proofs do not consider.
            let Ok(parts) = parts.collect::<Result<Vec<Value>, _>>() else { continue };
            let holds = !parts.contains(&Value::Bool(false));
            ask(Claim::Invariant(&reached, code, holds), true)
                .map_err(|error| format!("`{name}` is {holds}: {error}"))?;
            ask(Claim::Invariant(&reached, code, !holds), false)?;
        }
        if let Walk::Random(_) = way {
            world = after;
        }
    }
    Ok(())
}

/// Compares the first checks of some programs, each with its name and text.
fn compare(texts: &[(String, String)], way: Walk) -> Counts {
    let all = on_all_cores(texts, |(name, text)| {
        let session =
            Session::load(&Memory::new().with("program.verdi", text.as_str()), &["program.verdi".into()]);
        let mut counts = Counts::default();
        if session.has_errors() {
            return counts;
        }
        // A proof numbers the waits, whereas a search uses their tickets again.
        let lowered = models::with_tickets(text, Tickets::Numbered);
        for (check, (_, program)) in session.checks().zip(lowered).take(2) {
            let machine = Machine::new(Interp::new(program));
            let walked =
                with_problem(&session, check, true, |problem| walk(problem, &machine, way, &mut counts));
            walked.transpose().unwrap_or_else(|error| panic!("{name}, \"{}\": {error}\n{text}", check.title));
        }
        counts
    });
    let sum = |of: fn(&Counts) -> usize| all.iter().map(of).sum();
    let counts =
        Counts { allowed: sum(|it| it.allowed), wrong: sum(|it| it.wrong), excluded: sum(|it| it.excluded) };
    // A translation that knows nothing would exclude nothing.
    assert!(counts.allowed > texts.len() && 3 * counts.excluded >= 2 * counts.wrong, "{counts:?}");
    counts
}

fn files(folder: &str) -> Vec<(String, String)> {
    programs(folder).iter().map(|path| (shown(path), std::fs::read_to_string(path).unwrap())).collect()
}

fn generated(write: fn(u64) -> String, seeds: u64) -> Vec<(String, String)> {
    shard(0..seeds).into_iter().map(|seed| (format!("seed {seed}"), write(seed))).collect()
}

#[test]
fn programs_take_steps_that_the_translation_allows() {
    // The protocols are many and alike, so a run takes a shard of a shard of them.
    let protocols = shard(files("tests/proofs/protocols"));
    let texts = ["tests/suite/lang", "tests/suite/net"].into_iter().flat_map(files).chain(protocols);
    // The formulas of `Database` are so large that a question takes many seconds.
    let is_quick = |(_, text): &(String, String)| !text.contains("= Database<");
    compare(&shard(texts.filter(is_quick)), Walk::Random(6));
}

#[test]
fn every_construct_is_translated_as_the_engine_runs_it() {
    let read = |name| {
        (name, std::fs::read_to_string(root().join(format!("tests/proofs/protocols/{name}.verdi"))).unwrap())
    };
    let texts =
        ["constructs", "computed_bug", "unconsidered"].map(read).map(|(name, text)| (name.to_owned(), text));
    compare(&texts, Walk::Random(30));
}

#[test]
fn generated_systems_take_steps_that_the_translation_allows() {
    compare(&generated(provable::write, effort(20, 500)), Walk::Random(6));
    compare(&generated(|seed| systems::write_small(seed).text, effort(20, 500)), Walk::Random(6));
}

#[test]
fn calls_waits_and_choices_are_translated_as_the_engine_runs_them() {
    let read = |path: String| (path.clone(), std::fs::read_to_string(root().join(path)).unwrap());
    let names = [
        "calls",
        "calls_to_several",
        "choices",
        "fair_handlers",
        "jumps",
        "library_nodes",
        "loops_that_wait",
        "pauses",
        "threads",
        "waits",
        "written_order",
    ];
    let texts = names.map(|name| read(format!("tests/suite/lang/{name}.verdi")));
    let counts = compare(&texts, Walk::Random(12));
    assert!(counts.allowed >= 120, "most steps were not compared: {counts:?}");
}

#[test]
fn clocks_are_translated_as_the_engine_runs_them() {
    let read = |path: String| (path.clone(), std::fs::read_to_string(root().join(path)).unwrap());
    let texts = ["exact/clocks", "exact/slips", "inferred/leases"]
        .map(|name| read(format!("tests/proofs/{name}.verdi")));
    let counts = compare(&texts, Walk::Random(12));
    assert!(counts.allowed >= 60, "most steps were not compared: {counts:?}");
}

#[test]
fn generated_systems_that_wait_take_steps_that_the_translation_allows() {
    compare(&generated(|seed| systems::write_with_waits(seed).text, effort(8, 100)), Walk::Random(12));
}

#[test]
fn generated_jumps_and_threads_take_steps_that_the_translation_allows() {
    compare(&generated(provable::write_with_jumps, effort(16, 400)), Walk::Random(6));
    compare(&generated(|seed| systems::write_with_threads(seed).text, effort(8, 100)), Walk::Random(12));
}

#[test]
fn operations_have_results_that_the_translation_allows() {
    // One by one, so that each must have steps that were compared.
    for program in operations::small_programs() {
        compare(&[program], Walk::EachFirstStep);
    }
}

/// The invariants that are proved of the first check of a file.
fn proved(path: &std::path::Path) -> Vec<String> {
    let session = Session::load(&Disk, &[path.to_owned()]);
    let proved = with_problem(&session, session.checks().next().unwrap(), false, |problem| {
        let (names, invariants): (Vec<&str>, Vec<&Code>) = invariants(problem).into_iter().unzip();
        let proof = verdi_logic::prove(
            problem,
            Request {
                invariants: &invariants,
                wanted: &[],
                uses: &[],
                least: 0,
                retries: false,
                with_conditions: false,
            },
        );
        let verdicts =
            names.into_iter().zip(proof.unwrap_or_else(|it| panic!("{}: {}", shown(path), it.what)).verdicts);
        verdicts.filter(|(_, verdict)| verdict.is_proved()).map(|(name, _)| name.to_owned()).collect()
    });
    proved.unwrap()
}

/// In these programs, the invariants and monitors whose names begin with `false_` are violated, and the others are inductive.
#[test]
fn what_is_inductive_is_proved_and_nothing_that_is_false() {
    for path in programs("tests/proofs/exact") {
        let text = std::fs::read_to_string(root().join(&path)).unwrap();
        let after = |keyword| text.split(keyword).skip(1).filter_map(|rest| rest.split([':', ' ']).next());
        let names = after("  monitor ").chain(after("invariant "));
        let (wrong, right): (Vec<&str>, Vec<&str>) = names.partition(|name| name.starts_with("false_"));
        assert_eq!(proved(&path), right, "{}", shown(&path));
        assert!(wrong.iter().all(|name| text.contains(&format!("violates {name}"))), "{}", shown(&path));
        assert_eq!(verdi_tests::run::check(&path).surprises(), Vec::<String>::new(), "{}", shown(&path));
    }
}
