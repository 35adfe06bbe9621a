//! A search that is interrupted and resumed ends with the same results as an uninterrupted one.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use verdi_core::{PacketStore, Program};
use verdi_explore::{
    CheckpointError, Checkpoints, Coverage, Go, Options, Outcome, SearchIdentity, Stats, StopReason, digest,
    explore_indexed, explore_with_checkpoints,
};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{effort, models, on_all_cores, root, shown, some_programs};

/// A file that belongs to one test.
fn checkpoint_file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.checkpoint"))
}

fn identity(machine: &Machine) -> SearchIdentity {
    vec![("program".into(), digest(&machine.program().to_string()))]
}

fn explore_with(machine: &Machine, options: &Options, saves: &mut Checkpoints) -> Outcome {
    let load = |ids: &[u8]| IndexedMachine::load(machine, ids);
    let outcome =
        explore_with_checkpoints(|| IndexedMachine::new(machine), load, options, saves, &mut |_| Go::On);
    assert!(saves.failure().is_none(), "{:?}", saves.failure());
    outcome.expect("the checkpoint is of this search")
}

/// The results that are the same in every run of a search.
fn timeless(outcome: &Outcome) -> String {
    let Stats { distinct, transitions, levels, .. } = outcome.stats;
    let found = (&outcome.answers, &outcome.undecided, &outcome.fault, &outcome.coverage);
    format!("{distinct} {transitions} {levels} {found:?}")
}

/// The kind of search space in a checkpoint with an empty identity.
fn kind(file: &Path) -> u64 {
    let bytes = fs::read(file).expect("there is a checkpoint");
    let identity = u64::from_le_bytes(bytes[16..24].try_into().expect("a word has eight bytes"));
    assert_eq!(identity, 0);
    u64::from_le_bytes(bytes[24..32].try_into().expect("a word has eight bytes"))
}

/// Interrupts a search at several numbers of worlds, and resumes it. Returns the kinds of search spaces in
/// the checkpoints.
fn compare(what: &str, machine: &Machine, max: u64, parts: u64, file: &Path) -> Vec<u64> {
    let mut kinds = Vec::new();
    // With interchangeable nodes, even a single one, the search does not pack worlds into words.
    let symmetric = vec![vec![0]];
    let ways = [
        Options::default(),
        Options { count_all: true, ..Options::default() },
        Options { count_all: true, symmetric, ..Options::default() },
        Options { count_all: true, parents_max: 20, ..Options::default() },
    ];
    for way in ways {
        let options = |workers| Options { workers, ..way.clone() };
        let limited = Options { worlds_max: Some(max), ..options(1) };
        let uninterrupted = explore_indexed(|| IndexedMachine::new(machine), &limited, &mut |_| Go::On);
        if uninterrupted.coverage == Coverage::Stopped(StopReason::Worlds) {
            continue;
        }
        let distinct = uninterrupted.stats.visited();
        for limit in (1..parts).map(|part| distinct * part / parts).chain([distinct - 1]) {
            // Without `count_all`, a search may answer all properties before it reaches the limit.
            let _ = fs::remove_file(file);
            let mut saves = Checkpoints::new(SearchIdentity::new()).save_to(file, Duration::MAX);
            explore_with(machine, &Options { worlds_max: Some(limit), ..options(1) }, &mut saves);
            if !file.exists() {
                continue;
            }
            kinds.push(kind(file));
            for workers in [1, 2] {
                let mut saves = Checkpoints::new(SearchIdentity::new()).resume(file).expect("it is whole");
                let outcome = explore_with(machine, &options(workers), &mut saves);
                assert_eq!(
                    timeless(&outcome),
                    timeless(&uninterrupted),
                    "{what}: {limit} worlds, {workers} workers"
                );
            }
        }
    }
    kinds
}

#[test]
fn resumed_searches_end_with_the_same_results() {
    let mut kinds_found: BTreeMap<u64, usize> = BTreeMap::new();
    let (mut queues, mut bounded) = (0, 0);
    let folders = [
        ("examples", effort(1_000, 5_000), 3),
        ("tests/suite/net", 5_000, 3),
        ("tests/suite/peers", effort(10_000, 60_000), 2),
    ];
    let paths = |(folder, max, parts)| some_programs(folder).into_iter().map(move |path| (path, max, parts));
    let searches = folders.into_iter().flat_map(paths).flat_map(|(path, max, parts)| {
        let place = shown(&path);
        let what = move |(title, program)| (format!("{place}: {title}"), program, max, parts);
        models::of(&path).into_iter().map(what)
    });
    let searches: Vec<_> = searches.enumerate().collect();
    let found = on_all_cores(&searches, |(number, (what, program, max, parts))| {
        let file = checkpoint_file(&format!("ends_the_same_{number}"));
        let kinds = compare(what, &Machine::new(Interp::new(program.clone())), *max, *parts, &file);
        let _ = fs::remove_file(file);
        kinds
    });
    for ((_, (_, program, ..)), kinds) in searches.iter().zip(found) {
        queues += usize::from(program.network.packets == PacketStore::Fifo && !kinds.is_empty());
        bounded += usize::from(!program.bounds.is_empty() && !kinds.is_empty());
        kinds.into_iter().for_each(|kind| *kinds_found.entry(kind).or_default() += 1);
    }
    println!("{kinds_found:?}, {queues} with queues, {bounded} with bounds");
    let of = |kind| kinds_found.get(&kind).copied().unwrap_or(0);
    assert!(of(64) >= effort(15, 50) && of(128) >= effort(1, 5) && of(0) >= effort(1, 5), "{kinds_found:?}");
    assert!(queues >= effort(1, 3) && bounded >= 5, "{queues} with queues, {bounded} with bounds");
}

/// A check of a model that other tools were run on.
fn peer(file: &str, title: &str) -> Program {
    let found = models::of(&root().join("tests/suite/peers").join(file));
    found.into_iter().find(|(name, _)| name == title).expect("the check is there").1
}

/// Interrupts a search again and again, each time after a fraction of its total time, and resumes it with
/// another number of workers. Returns the number of pieces.
fn compare_in_pieces(program: Program, file: &Path) -> usize {
    let machine = Machine::new(Interp::new(program));
    let options = |workers| Options { count_all: true, workers, ..Options::default() };
    let uninterrupted = explore_indexed(|| IndexedMachine::new(&machine), &options(1), &mut |_| Go::On);
    let piece = uninterrupted.stats.elapsed / 5;
    let _ = fs::remove_file(file);
    for pieces in 1.. {
        let mut saves = Checkpoints::new(identity(&machine)).save_to(file, Duration::from_millis(7));
        if pieces > 1 {
            saves = saves.resume(file).expect("it is whole");
        }
        // The time limit grows, so that a slow machine makes progress too.
        let until = Some(Instant::now() + piece * (1 + pieces / 50));
        let outcome =
            explore_with(&machine, &Options { until, ..options(1 + pieces as usize % 3) }, &mut saves);
        if outcome.coverage != Coverage::Stopped(StopReason::Time) {
            assert_eq!(timeless(&outcome), timeless(&uninterrupted));
            return pieces as usize;
        }
    }
    unreachable!("a search ends")
}

#[test]
fn a_search_in_many_pieces_has_the_same_results() {
    let file = checkpoint_file("pieces");
    for (of, title) in [("lock.verdi", "lock(4, 2)"), ("raft.verdi", "raft(1, 1, 1)")] {
        let pieces = compare_in_pieces(peer(of, title), &file);
        println!("{title}: {pieces} pieces");
        assert!(pieces > 3, "{title} took only {pieces} pieces");
    }
}

/// A checkpoint from the middle of a search.
fn interrupted_search(name: &str) -> (PathBuf, Machine) {
    let (file, machine) =
        (checkpoint_file(name), Machine::new(Interp::new(peer("lock.verdi", "lock(2, 2)"))));
    let options = Options { worlds_max: Some(150), ..Options::default() };
    let mut saves = Checkpoints::new(identity(&machine)).save_to(&file, Duration::MAX);
    explore_with(&machine, &options, &mut saves);
    (file, machine)
}

#[test]
fn truncated_or_changed_checkpoints_are_rejected() {
    let (file, machine) = interrupted_search("damaged");
    let bytes = fs::read(&file).expect("there is a checkpoint");
    let open = |bytes: &[u8]| {
        fs::write(&file, bytes).expect("the file can be written");
        Checkpoints::new(identity(&machine)).resume(&file)
    };
    assert!(open(&bytes).is_ok());
    for length in (0..bytes.len()).step_by(7) {
        let refused = open(&bytes[..length]).expect_err("it is cut off");
        assert!(
            matches!(refused, CheckpointError::NotACheckpoint | CheckpointError::Damaged),
            "{length}: {refused:?}"
        );
    }
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1 << (at % 8);
        let refused = open(&damaged).expect_err("a bit is another");
        let expected = match at {
            0..8 => matches!(refused, CheckpointError::NotACheckpoint),
            8..16 => matches!(refused, CheckpointError::OtherFormat(_)),
            _ => matches!(refused, CheckpointError::Damaged),
        };
        assert!(expected, "{at}: {refused:?}");
    }
    let longer: Vec<u8> = bytes.iter().copied().chain([0; 8]).collect();
    assert!(matches!(open(&longer), Err(CheckpointError::Damaged)));
}

#[test]
fn checkpoints_of_other_searches_are_rejected_with_the_difference() {
    let (file, machine) = interrupted_search("another");
    let other = Machine::new(Interp::new(peer("lock.verdi", "lock(3, 2)")));
    let refused = Checkpoints::new(identity(&other)).resume(&file).expect_err("it is of another program");
    assert!(matches!(&refused, CheckpointError::Differs { what, .. } if what == "program"), "{refused:?}");
    let more = identity(&machine).into_iter().chain([("order".to_owned(), "backwards".to_owned())]).collect();
    let refused = Checkpoints::new(more).resume(&file).expect_err("it says nothing of an order");
    assert_eq!(refused.to_string(), "its order is another: nothing there, backwards here");
    let missing = Checkpoints::new(identity(&machine)).resume(&checkpoint_file("nowhere"));
    assert!(matches!(missing, Err(CheckpointError::Unreadable(_))));
}

#[test]
fn a_checkpoint_that_cannot_be_written_does_not_end_the_search() {
    let (_, machine) = interrupted_search("unwritten");
    let file = checkpoint_file("no/such/folder");
    let mut saves = Checkpoints::new(identity(&machine)).save_to(&file, Duration::ZERO);
    let options = Options { count_all: true, ..Options::default() };
    let load = |ids: &[u8]| IndexedMachine::load(&machine, ids);
    let outcome =
        explore_with_checkpoints(|| IndexedMachine::new(&machine), load, &options, &mut saves, &mut |_| {
            Go::On
        });
    assert_eq!(outcome.expect("it begins").stats.distinct, 306);
    assert!(saves.failure().is_some());
}
