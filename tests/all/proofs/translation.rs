//! The translation to logic agrees with the interpreter, and proves what is inductive.

use super::load_text;
use super::sources::{all_protocols, files, protocol};
use verdi_core::{FieldRole, TyId, Value};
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
    assert_reached, models, on_all_cores, operations, programs, provable, root, seeds, shard, shown, systems,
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
            program.kind_of(node).fields.iter().take_while(|(_, field)| field.role != FieldRole::Clock);
        // A proof does not know whether a node is up.
        let fields = fields.filter(|(_, field)| field.role != FieldRole::Up);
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

/// Walks through the instance of a check. Nothing that happens may be excluded.
fn walk(problem: Problem<'_>, machine: &Machine, steps: usize, counts: &mut Counts) -> Result<(), String> {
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
    let mut random = Random::new(steps as u64);
    for step in 0..steps {
        let before = sample(machine, &world);
        let choices = machine.choices(&world).enabled;
        let drawn = (0..8).filter_map(|_| random.of(&choices));
        let successors = drawn.filter_map(|choice| Some((choice, successor(machine, &world, choice)?)));
        let Some((choice, after)) = successors.max_by_key(|(_, after)| sample(machine, after) != before)
        else {
            break;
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
        world = after;
    }
    Ok(())
}

/// Compares the first checks of some programs, each with its name and text.
fn walk_all(texts: &[(String, String)], steps: usize) -> Counts {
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
                with_problem(&session, check, true, |problem| walk(problem, &machine, steps, &mut counts));
            walked.transpose().unwrap_or_else(|error| panic!("{name}, \"{}\": {error}\n{text}", check.title));
        }
        counts
    });
    let sum = |of: fn(&Counts) -> usize| all.iter().map(of).sum();
    Counts { allowed: sum(|it| it.allowed), wrong: sum(|it| it.wrong), excluded: sum(|it| it.excluded) }
}

/// Compares a random run of each program, and requires that most false claims are excluded.
fn compare(texts: &[(String, String)], steps: usize) -> Counts {
    let counts = walk_all(texts, steps);
    assert_reached("false claims", counts.wrong, 1);
    // A translation that knows nothing would exclude nothing.
    assert!(counts.allowed > texts.len() && 3 * counts.excluded >= 2 * counts.wrong, "{counts:?}");
    counts
}

/// Compares a random run of each generated system of the shard.
fn compare_generated(write: fn(u64) -> String, seed_count: u64, steps: usize) {
    let source = |seed: u64| (format!("seed {seed}"), write(seed));
    let is_decisive = |counts: Counts| counts.allowed > 1 && counts.excluded > 0;
    let counts = walk_all(&Vec::from_iter(seeds(seed_count).into_iter().map(source)), steps);

    // The few systems of a shard may all stop at once. Then the first system that takes steps is compared.
    if !is_decisive(counts) {
        let has_fallback = (0..seed_count).any(|seed| is_decisive(walk_all(&[source(seed)], steps)));
        assert!(has_fallback, "no false claim is excluded for any of {seed_count} systems");
    }
}

/// A shard has too few generated systems for the ratio that [`compare`] requires.
#[test]
#[ignore = "long"]
fn most_false_claims_about_generated_systems_are_excluded() {
    let writers: [fn(u64) -> String; 2] = [provable::write, |seed| systems::write_small(seed).text];
    for write in writers {
        compare(&Vec::from_iter((20..32).map(|seed| (format!("seed {seed}"), write(seed)))), 6);
    }
}

#[test]
#[ignore = "long"]
fn programs_take_steps_that_the_translation_allows() {
    let texts = files(&["tests/suite/lang", "tests/suite/net"]).into_iter().chain(all_protocols());
    // The formulas of `Database` are so large that a question takes many seconds.
    let is_quick = |(_, text): &(String, String)| !text.contains("= Database<");
    compare(&shard(texts.filter(is_quick)), 6);
}

#[test]
fn every_construct_is_translated_as_the_engine_runs_it() {
    let texts = ["constructs", "computed_bug", "unconsidered"].map(protocol);
    compare(&texts, 30);
}

#[test]
fn generated_systems_take_steps_that_the_translation_allows() {
    compare_generated(provable::write, 20, 6);
    compare_generated(|seed| systems::write_small(seed).text, 20, 6);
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
    let counts = compare(&texts, 12);
    assert!(counts.allowed >= 120, "most steps were not compared: {counts:?}");
}

#[test]
fn clocks_are_translated_as_the_engine_runs_them() {
    let read = |path: String| (path.clone(), std::fs::read_to_string(root().join(path)).unwrap());
    let texts = ["exact/clocks", "exact/slips", "inferred/leases"]
        .map(|name| read(format!("tests/proofs/{name}.verdi")));
    let counts = compare(&texts, 12);
    assert!(counts.allowed >= 60, "most steps were not compared: {counts:?}");
}

#[test]
fn generated_systems_that_wait_take_steps_that_the_translation_allows() {
    compare_generated(|seed| systems::write_with_waits(seed).text, 8, 12);
}

#[test]
fn generated_jumps_and_threads_take_steps_that_the_translation_allows() {
    compare_generated(provable::write_with_jumps, 16, 6);
    compare_generated(|seed| systems::write_with_threads(seed).text, 8, 12);
}

#[test]
fn generated_functions_take_steps_that_the_translation_allows() {
    // The comparison skips a program with errors, whereas `load_text` fails.
    let texts: Vec<String> = (0..16).map(provable::write_with_functions).collect();
    for text in &texts {
        load_text(text);
    }
    for form in ["fn(x", "successor)", "else { return }", "await until"] {
        assert!(texts.iter().filter(|text| text.contains(form)).count() >= 3, "few systems have `{form}`");
    }

    compare_generated(provable::write_with_functions, 16, 6);
}

#[test]
#[ignore = "long"]
fn generated_calls_with_functions_take_steps_that_the_translation_allows() {
    compare_generated(|seed| systems::write_with_functions(seed).text, 16, 12);
}

/// The operations of which the solver need not exclude any wrong value: it knows too little about them.
const APPROXIMATED: [&str; 5] = ["Mul", "StrLen", "StrConcat", "SetSubsets", "SetSubsetsText"];

/// The field `result` in a world of one of [`operations::small_programs`].
fn result_of(world: &Sample) -> &Value {
    world.states[0].last().unwrap()
}

fn with_result(world: &Sample, result: &Value) -> Sample {
    let mut changed = world.clone();
    changed.states[0].pop();
    changed.states[0].push(result.clone());
    changed
}

/// Offers the translation the right result of an operation for all operands, and a wrong one. Returns the
/// number of steps for which only the wrong result is excluded. An undecided step excludes neither.
fn count_decided_steps(name: &str, problem: Problem<'_>, machine: &Machine) -> usize {
    let nodes: Vec<usize> = machine.program().kinds.values().map(|kind| kind.nodes.len()).collect();
    let first = first_worlds(machine).remove(0);
    let before = sample(machine, &first);
    assert_eq!(excludes(problem, &nodes, Claim::Start(&before)), Ok(false), "{name}");

    let choices = machine.choices(&first).enabled;
    let successors = choices.iter().filter_map(|choice| successor(machine, &first, choice));
    let reached: Vec<Sample> = successors.map(|after| sample(machine, &after)).collect();
    let is_excluded = |after: &Sample| excludes(problem, &nodes, Claim::Step(&before, after)) == Ok(true);

    let mut decided = 0;
    for right in &reached {
        assert!(!is_excluded(right), "{name}: this is true, and excluded: {right:?}");

        // The wrong result is that for other operands, or else the `None` of the first world.
        let other = reached.iter().find(|other| result_of(other) != result_of(right));
        let donor = other.filter(|_| !APPROXIMATED.contains(&name)).unwrap_or(&before);
        decided += usize::from(is_excluded(&with_result(right, result_of(donor))));
    }
    decided
}

#[test]
fn operations_have_results_that_the_translation_allows() {
    let mut undecided = Vec::new();
    for (name, text) in operations::small_programs() {
        let session = load_text(&text);
        let check = session.checks().next().unwrap();
        let (_, program) = models::with_tickets(&text, Tickets::Numbered).remove(0);
        let machine = Machine::new(Interp::new(program));

        let decided = with_problem(&session, check, true, |it| count_decided_steps(&name, it, &machine));
        if decided.unwrap() == 0 {
            undecided.push(name);
        }
    }
    assert!(undecided.is_empty(), "no wrong result is excluded for {undecided:?}");
}

/// The invariants that are proved of the first check of a file.
fn proved(path: &std::path::Path) -> Vec<String> {
    let session = Session::load(&Disk, &[path.to_owned()]);
    let proved = with_problem(&session, session.checks().next().unwrap(), false, |problem| {
        let (names, invariants): (Vec<&str>, Vec<&Code>) = invariants(problem).into_iter().unzip();
        let proof = verdi_logic::prove(
            problem,
            Request {
                given_up: &[],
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
