//! A search that is interrupted and resumed ends with the same results as an uninterrupted one.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{Subject, Tally};
use verdi_core::PacketStore;
use verdi_explore::{
    CheckpointError, Checkpoints, Coverage, Go, Options, Outcome, SearchIdentity, Stats, StopReason, digest,
    explore_in_turns, explore_indexed, run_alone,
};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, IndexedModel, Machine};
use verdi_tests::models::peer;
use verdi_tests::shard;

pub(super) const IN_WORDS: &str = "resumed in words";
pub(super) const IN_RECORDS: &str = "resumed in records";
pub(super) const WITH_QUEUES: &str = "resumed with queues";
pub(super) const WITH_BOUNDS: &str = "resumed with bounds";

/// A file that belongs to one test.
fn checkpoint_file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.checkpoint"))
}

fn identity(machine: &Machine) -> SearchIdentity {
    vec![("program".into(), digest(&machine.program().to_string()))]
}

fn try_explore(
    machine: &Machine,
    options: &Options,
    saves: &mut Checkpoints,
) -> Result<Outcome, CheckpointError> {
    let make = || Box::new(IndexedMachine::new(machine)) as Box<dyn IndexedModel>;
    let load = |ids: &[u8]| Ok(Box::new(IndexedMachine::load(machine, ids)?) as Box<dyn IndexedModel>);
    run_alone(async |turn| explore_in_turns(&make, &load, saves, turn, options, &mut |_| Go::On).await)
}

fn explore_with(machine: &Machine, options: &Options, saves: &mut Checkpoints) -> Outcome {
    let outcome = try_explore(machine, options, saves);
    assert!(saves.failure().is_none(), "{:?}", saves.failure());
    outcome.expect("the checkpoint is of this search")
}

/// The results that are the same in every run of a search.
fn timeless(outcome: &Outcome) -> String {
    let Stats { distinct, transitions, levels, .. } = outcome.stats;
    let found = (&outcome.answers, &outcome.fault, &outcome.coverage);
    format!("{distinct} {transitions} {levels} {found:?}")
}

/// The kind of search space in a checkpoint with an empty identity.
fn kind(file: &Path) -> u64 {
    let bytes = fs::read(file).expect("there is a checkpoint");
    let identity = u64::from_le_bytes(bytes[16..24].try_into().expect("a word has eight bytes"));
    assert_eq!(identity, 0);
    u64::from_le_bytes(bytes[24..32].try_into().expect("a word has eight bytes"))
}

/// Interrupts a search at several numbers of worlds, and resumes it.
pub(super) fn compare(subject: &Subject, tally: &mut Tally) {
    let Subject { place, machine, .. } = subject;
    let folder = tempfile::tempdir().expect("there is a place for files");
    let file = &folder.path().join("checkpoint");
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
        let uninterrupted = explore_indexed(|| IndexedMachine::new(machine), &options(1), &mut |_| Go::On);
        let distinct = uninterrupted.stats.visited();
        for (limit, workers) in [(distinct / 3, 2), (distinct * 2 / 3, 1), (distinct.saturating_sub(1), 2)] {
            // Without `count_all`, a search may answer all properties before it reaches the limit.
            let _ = fs::remove_file(file);
            let mut saves = Checkpoints::new(SearchIdentity::new()).save_to(file, Duration::MAX);
            explore_with(machine, &Options { worlds_max: Some(limit), ..options(1) }, &mut saves);
            if !file.exists() {
                continue;
            }
            tally.count(if kind(file) == 0 { IN_RECORDS } else { IN_WORDS }, true);
            tally.count(WITH_QUEUES, machine.program().network.packets == PacketStore::Fifo);
            tally.count(WITH_BOUNDS, !machine.program().bounds.is_empty());
            let mut saves = Checkpoints::new(SearchIdentity::new()).resume(file).expect("it is whole");
            let outcome = explore_with(machine, &options(workers), &mut saves);
            assert_eq!(
                timeless(&outcome),
                timeless(&uninterrupted),
                "{place}: {limit} worlds, {workers} workers"
            );
        }
    }
}

/// Each piece has a fifth of the worlds, and is saved again and again. The last one has several workers.
#[test]
fn a_search_in_many_pieces_has_the_same_results() {
    let folder = tempfile::tempdir().expect("there is a place for files");
    let file = folder.path().join("checkpoint");
    for (of, title) in shard([("lock.verdi", "lock(4, 2)"), ("raft.verdi", "raft(1, 1, 1)")]) {
        let machine = Machine::new(Interp::new(peer(of, title)));
        let options = Options { count_all: true, ..Options::default() };
        let uninterrupted = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |_| Go::On);
        let saves = || Checkpoints::new(identity(&machine)).save_to(&file, Duration::ZERO);
        let mut next = saves();
        for piece in 1..5 {
            let worlds_max = Some(uninterrupted.stats.visited() * piece / 5);
            let outcome = explore_with(&machine, &Options { worlds_max, ..options.clone() }, &mut next);
            assert_eq!(outcome.coverage, Coverage::Stopped(StopReason::Worlds), "{title}");
            next = saves().resume(&file).expect("it is whole");
        }
        let outcome = explore_with(&machine, &Options { workers: 3, ..options }, &mut next);
        assert_eq!(timeless(&outcome), timeless(&uninterrupted), "{title}");
        // Now the file has a search that several workers were in the middle of.
        let outcome = explore_with(
            &machine,
            &Options { count_all: true, ..Options::default() },
            &mut saves().resume(&file).expect("it is whole"),
        );
        assert_eq!(timeless(&outcome), timeless(&uninterrupted), "{title}");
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
            8..16 => matches!(refused, CheckpointError::OtherVersion),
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
    assert_eq!(refused.to_string(), "its order differs: nothing in the checkpoint, backwards now");
    let missing = Checkpoints::new(identity(&machine)).resume(&checkpoint_file("nowhere"));
    assert!(matches!(missing, Err(CheckpointError::Unreadable(_))));
}

#[test]
fn a_checkpoint_that_cannot_be_written_does_not_end_the_search() {
    let (_, machine) = interrupted_search("unwritten");
    let file = checkpoint_file("no/such/folder");
    let mut saves = Checkpoints::new(identity(&machine)).save_to(&file, Duration::ZERO);
    let options = Options { count_all: true, ..Options::default() };
    let outcome = try_explore(&machine, &options, &mut saves);
    assert_eq!(outcome.expect("it begins").stats.distinct, 306);
    assert!(saves.failure().is_some());
}
