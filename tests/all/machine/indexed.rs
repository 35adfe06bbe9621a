//! Compares the indexed model with its machine, on every program of the project.

mod filters;
mod naive;
mod renamed;
mod starts;
mod walk;

use verdi_interp::Interp;
use verdi_machine::{BadSave, IndexedMachine, IndexedModel, Machine};
use verdi_tests::models::as_written as models;
use verdi_tests::{assert_reached, programs, sample};
use walk::Walk;

/// Compares all checks of the programs in a folder. Returns the numbers of checks and of worlds.
fn compare_folder(folder: &str, max: usize) -> (usize, usize) {
    let (mut checks, mut worlds) = (0, 0);
    for path in sample(folder) {
        for (title, program) in models(&path) {
            let machine = Machine::new(Interp::new(program));
            worlds += Walk::new(&machine, format!("{}: {title}", path.display())).visit(max);
            checks += 1;
        }
    }
    (checks, worlds)
}

/// The number of worlds that are visited for each check.
const WORLDS_MAX: usize = 2_000;

#[test]
#[ignore = "long"]
fn agrees_with_the_machine_on_the_examples() {
    let (checks, worlds) = compare_folder("examples", WORLDS_MAX);
    assert_reached("checks", checks, 1);
    assert_reached("worlds", worlds, 937);
}

#[test]
#[ignore = "long"]
fn agrees_with_the_machine_on_the_language() {
    let (checks, worlds) = compare_folder("tests/suite/lang", WORLDS_MAX);
    assert_reached("checks", checks, 1);
    assert_reached("worlds", worlds, 21);
}

#[test]
fn agrees_with_the_machine_on_networks() {
    let (checks, worlds) = compare_folder("tests/suite/net", WORLDS_MAX);
    assert_reached("checks", checks, 1);
    assert_reached("worlds", worlds, 50);
}

#[test]
#[ignore = "long"]
fn agrees_with_the_machine_on_models_of_other_tools() {
    let (checks, worlds) = compare_folder("tests/suite/peers", WORLDS_MAX);
    assert_reached("checks", checks, 1);
    assert_reached("worlds", worlds, 156);
}

#[test]
fn waits_and_choices_need_no_world_rules() {
    for path in programs("examples") {
        for (title, program) in models(&path).into_iter().filter(|(_, it)| it.ordered.is_none()) {
            let has_clocks = program.clocks.is_some();
            let machine = Machine::new(Interp::new(program));
            let indexed = IndexedMachine::new(&machine);
            assert_eq!(indexed.shape().has_later_world_rules, has_clocks, "{}: {title}", path.display());
        }
    }
}

/// A renaming that exchanges two nodes of the same kind, if there are any.
fn exchange(indexed: &impl IndexedModel) -> Option<Vec<u32>> {
    let kinds = &indexed.shape().kinds;
    let first = kinds.windows(2).position(|pair| pair[0] == pair[1])?;
    let mut renaming: Vec<u32> = (0..kinds.len() as u32).collect();
    renaming.swap(first, first + 1);
    Some(renaming)
}

#[test]
fn renaming_twice_changes_nothing() {
    let mut compared = 0;
    for path in ["examples", "tests/suite/net", "tests/suite/lang"].into_iter().flat_map(sample) {
        for (title, program) in models(&path) {
            let machine = Machine::new(Interp::new(program));
            let mut walk = Walk::new(&machine, format!("{}: {title}", path.display()));
            let Some(renaming) = exchange(&walk.indexed) else { continue };
            compared += walk.renamed(&renaming, 300, false);
        }
    }
    assert_reached("worlds changed", compared, 62);
}

#[test]
fn renaming_commutes_with_steps() {
    let mut compared = 0;
    // In these systems, the nodes of a kind behave equally and have the same inputs.
    for name in ["lock_server", "lock_server_bug", "two_phase_commit", "two_phase_commit_bug"] {
        let path =
            programs("examples").into_iter().find(|path| path.file_stem().is_some_and(|stem| stem == name));
        let path = path.expect("the example is there");
        for (title, program) in models(&path) {
            let machine = Machine::new(Interp::new(program));
            let mut walk = Walk::new(&machine, format!("{}: {title}", path.display()));
            let Some(renaming) = exchange(&walk.indexed) else { continue };
            compared += walk.renamed(&renaming, 300, true);
        }
    }
    assert!(compared >= 1_000, "only {compared} worlds changed");
}

#[test]
#[ignore = "long"]
fn saved_tables_are_restored_with_the_same_ids() {
    let mut saved = 0;
    for path in ["examples", "tests/suite/net", "tests/suite/lang"].into_iter().flat_map(sample) {
        for (title, program) in models(&path) {
            let machine = Machine::new(Interp::new(program));
            let place = format!("{}: {title}", path.display());
            let mut walk = Walk::new(&machine, place.clone());
            walk.visit(300);
            let bytes = walk.indexed.storage().save();
            let loaded =
                IndexedMachine::load(&machine, &bytes).unwrap_or_else(|why| panic!("{place}: {why}"));
            assert_eq!(loaded.storage().save(), bytes, "{place}");
            walk.compare_with(&loaded, 300);
            assert_eq!(walk.indexed.storage().save(), bytes, "{place}: no new ids");
            saved += bytes.len();
        }
    }
    assert_reached("bytes", saved, 1250);
}

#[test]
fn damaged_or_foreign_saves_are_refused() {
    let paths = programs("examples");
    let find = |name: &str| paths.iter().find(|path| path.ends_with(name)).expect("the example is there");
    let [lock, ring] = ["lock_server.verdi", "ring_election.verdi"].map(|name| {
        let (_, program) = models(find(name)).swap_remove(0);
        Machine::new(Interp::new(program))
    });
    let mut walk = Walk::new(&lock, "lock server".into());
    walk.visit(20);
    let bytes = walk.indexed.storage().save();
    assert_eq!(IndexedMachine::load(&ring, &bytes).err(), Some(BadSave::OtherProgram));
    for at in 0..bytes.len() {
        assert_eq!(IndexedMachine::load(&lock, &bytes[..at]).err(), Some(BadSave::Damaged), "cut at {at}");
        let mut wrong = bytes.clone();
        wrong[at] ^= 1;
        assert_eq!(IndexedMachine::load(&lock, &wrong).err(), Some(BadSave::Damaged), "changed at {at}");
    }
}

/// The machine of a check.
fn check(folder: &str, file: &str, title: &str) -> Machine {
    let path = programs(folder).into_iter().find(|path| path.ends_with(file)).expect("the program is there");
    let (_, program) = models(&path).into_iter().find(|(name, _)| name == title).expect("the check is there");
    Machine::new(Interp::new(program))
}

#[test]
fn a_predicate_reads_the_nodes_it_mentions() {
    let machine =
        check("examples", "lock_server.verdi", "the lock server is safe when packets are only reordered");
    let indexed = IndexedMachine::new(&machine);
    let names = indexed.shape().predicates.iter().map(|predicate| {
        let property = predicate.property.expect("there is no constraint");
        (machine.program().properties[property].name.to_string(), predicate.nodes.clone())
    });
    let expected = [
        ("mutual_exclusion", vec![1, 2, 3]),
        ("holder_is_first", vec![0, 1, 2, 3]),
        ("contention", vec![0]),
        ("second_turn", vec![0, 2]),
    ];
    let names: Vec<_> = names.collect();
    for (name, nodes) in expected {
        let found = names.iter().find(|(found, _)| found == name);
        assert_eq!(found, Some(&(name.to_owned(), nodes)), "{names:?}");
    }
    let nothing_else = |it: &verdi_machine::Predicate| !it.vars && !it.packets && !it.trace;
    assert!(indexed.shape().predicates.iter().all(nothing_else));
}

#[test]
fn only_rules_that_draw_two_packets_are_world_rules() {
    let machine = check("tests/suite/net", "own_faults.verdi", "a window of faults");
    let walk = Walk::new(&machine, "own faults".into());
    let mut names: Vec<&str> = walk
        .world_rules(500)
        .into_iter()
        .map(|id| machine.program().network.rules[id].name.as_str())
        .collect();
    names.dedup();
    assert_eq!(names, ["swap", "corrupt"]);
}

#[test]
fn threads_may_query_at_once() {
    let mut worlds = 0;
    for path in sample("examples") {
        let (title, program) = models(&path).swap_remove(0);
        let machine = Machine::new(Interp::new(program));
        let walk = Walk::new(&machine, format!("{}: {title}", path.display()));
        let reached = std::thread::scope(|scope| {
            let threads: Vec<_> = (0..4).map(|_| scope.spawn(|| walk.reached(300))).collect();
            threads.into_iter().map(|thread| thread.join().expect("it ends")).collect::<Vec<_>>()
        });
        assert!(reached.iter().all(|found| *found == reached[0]), "{}", walk.place);
        worlds += reached[0].len();
    }
    assert_reached("worlds", worlds, 31);
}
