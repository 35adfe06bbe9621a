//! A search that moves worlds to the disk ends with the same results as one in memory.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::{Subject, Tally};
use verdi_core::{Program, PropertyKind};
use verdi_explore::{Answer, Coverage, DiskFolder, Go, Options, Outcome, Stats, StopReason, explore_indexed};
use verdi_interp::Interp;
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::models::{self, peer};
use verdi_tests::shard;

pub(super) const ON_DISK: &str = "continued on the disk";

/// An empty folder that belongs to one test.
fn test_folder(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("disk-{name}"));
    let _ = fs::remove_dir_all(&path);
    fs::create_dir_all(&path).expect("the folder can be made");
    path
}

fn search(machine: &Machine, options: &Options) -> Outcome {
    explore_indexed(|| IndexedMachine::new(machine), options, &mut |_| Go::On)
}

/// The same with a limit on memory. No file may remain.
fn search_on_disk(machine: &Machine, options: &Options, memory: u64, path: &Path) -> Outcome {
    let disk = Some(Arc::new(DiskFolder::open(path).expect("the folder is there")));
    let outcome = search(machine, &Options { memory_max: Some(memory), disk, ..options.clone() });
    let files = fs::read_dir(path).expect("the folder is there").count();
    assert_eq!(files, 0, "files are left");
    outcome
}

/// The results that are the same in every run of a search.
fn timeless(outcome: &Outcome) -> String {
    let Stats { distinct, transitions, levels, queue, .. } = outcome.stats;
    let found = (&outcome.answers, &outcome.fault, &outcome.coverage);
    format!("{distinct} {transitions} {levels} {queue} {found:?}")
}

/// The same, but with the lengths of runs instead of the runs.
fn lengths(outcome: &Outcome) -> String {
    let Stats { distinct, transitions, levels, .. } = outcome.stats;
    let runs: Vec<Option<usize>> = outcome
        .answers
        .iter()
        .map(|answer| match answer {
            Answer::Found(run) => Some(run.choices.len()),
            _ => None,
        })
        .collect();
    format!("{distinct} {transitions} {levels} {runs:?} {:?}", outcome.coverage)
}

fn compare_in_little_memory(name: &str, program: Program, options: &Options, memory: &[u64]) -> Outcome {
    let folder = tempfile::tempdir().expect("there is a place for files");
    let machine = Machine::new(Interp::new(program));
    let in_memory = search(&machine, options);
    for workers in [1, 2] {
        for memory in memory {
            let outcome =
                search_on_disk(&machine, &Options { workers, ..options.clone() }, *memory, folder.path());
            let what = format!("{name}: {workers} workers, {memory} bytes");
            assert!(outcome.stats.on_disk > 0, "{what}: all of it fitted");
            assert_eq!(timeless(&outcome), timeless(&in_memory), "{what}");
        }
    }
    in_memory
}

#[test]
fn counts_are_those_of_the_search_in_memory() {
    for (file, title, distinct, fits_a_word) in shard([
        ("lock.verdi", "lock(4, 2)", 184_464, true),
        ("raft.verdi", "raft(1, 1, 1)", 117_664, false),
        ("two_phase.verdi", "2pc(7)", 296_448, true),
    ]) {
        let options = Options { count_all: true, ..Options::default() };
        let in_memory = compare_in_little_memory(title, peer(file, title), &options, &[1, 2 << 20]);
        assert_eq!(in_memory.stats.distinct, distinct);
        assert_eq!(in_memory.stats.fingerprints, !fits_a_word, "{title}");
    }
}

/// Only a search with thousands of worlds uses the disk, so it is compared with the fast search of the whole check.
pub(super) fn compare(subject: &Subject, tally: &mut Tally) {
    let Subject { place, whole, .. } = subject;
    // Most programs with clocks have too many worlds in absolute times, and finding that out takes long.
    if whole.clocks.is_some() || subject.program().depth_max == whole.depth_max {
        return;
    }
    let machine = Machine::new(Interp::new(whole.clone()));
    let folder = tempfile::tempdir().expect("there is a place for files");
    // With interchangeable nodes, even a single one, the search does not pack worlds into words.
    for (count_all, symmetric) in [(false, vec![]), (false, vec![vec![0]]), (true, vec![])] {
        let options = Options { count_all, symmetric, ..Options::default() };
        let in_memory = search(&machine, &Options { worlds_max: Some(60_000), ..options.clone() });
        if in_memory.is_stopped() {
            return;
        }
        for workers in [1, 2].into_iter().filter(|_| in_memory.stats.distinct >= 6_000) {
            let options = Options { workers, ..options.clone() };
            let outcome = search_on_disk(&machine, &options, 1 << 18, folder.path());
            // A search with fingerprints may find another run of the same length first.
            let same = if options.symmetric.is_empty() { timeless } else { lengths };
            assert_eq!(same(&outcome), same(&in_memory), "{place}: {options:?}");
            tally.count(ON_DISK, outcome.stats.on_disk > 0);
        }
    }
}

const GROWING: &str = r#"
system Count(most: int) {
  node Counter[3] {
    input Up
    state n: int = 0
    on input Up when n < most { n := n + 1 }
  }
  invariant low: forall c in Counter: c.n < 66
}

system Notes(most: int) {
  message Note
  node Sink { on message Note {} }
  node Sender[2] {
    input Write
    state left: int = most
    on input Write when left > 0 {
      left := left - 1
      send Note to Sink
    }
  }
}

system Picks {
  node One {
    input Pick(n: int)
    state picked: Option<int> = None
    on input Pick(n) when picked == None { picked := Some(n) }
  }
  invariant others: One.picked != Some(13999)
}

/// Everything that was sent stays deliverable.
network soup {
  packets: set
  fair rule input(n in nodes, i in inputs(n)) { input i at n }
  fair rule deliver(p in packets) { deliver p }
}

/// Its last world has so many packets that it does not fit into a word.
system Grid(most: int, watchers: int) {
  message Last
  node Walker {
    input Right | Down | End
    state x: int = 0
    state y: int = 0
    state over: bool = false
    on input Right when x < most { x := x + 1 }
    on input Down when y < most { y := y + 1 }
    on input End when !over && x == most && y == most {
      over := true
      broadcast Last to Watcher
    }
  }
  node Watcher[watchers] {
    on message Last { }
  }
  invariant walking: !Walker.over
}

check "late" Grid(most: 299, watchers: 60) {
  under soup
  violates walking
}

check "states" Count(most: 69) {
  under async
  violates low
}

check "copies" Notes(most: 33) {
  under async
  holds no_fault
}

check "successors" Picks {
  under async
  domain Pick.n = 0..14000
  violates others
}
"#;

fn growing(title: &str) -> Program {
    models::of_text(GROWING).into_iter().find(|(name, _)| name == title).expect("the check is there").1
}

#[test]
fn worlds_on_disk_are_repacked_when_the_layout_changes() {
    let options = Options { count_all: true, ..Options::default() };
    let in_memory = compare_in_little_memory("states", growing("states"), &options, &[1 << 18]);
    assert_eq!(in_memory.stats.distinct, 70_u128.pow(3));
    assert!(matches!(&in_memory.answers[0], Answer::Found(run) if run.choices.len() == 66));
    let in_memory = compare_in_little_memory("copies", growing("copies"), &options, &[1 << 18, 1 << 20]);
    // For each sender, the notes that it has not sent yet, and those in flight.
    assert_eq!(in_memory.stats.distinct, (35 * 34 / 2_u128).pow(2));
}

#[test]
#[ignore = "long"]
fn a_search_continues_when_worlds_outgrow_their_words() {
    let options = Options { count_all: true, ..Options::default() };
    let in_memory = compare_in_little_memory("late", growing("late"), &options, &[1 << 18]);
    assert!(in_memory.stats.fingerprints);
    assert_eq!(in_memory.stats.distinct, 300 * 300 + 1);
    assert!(matches!(&in_memory.answers[0], Answer::Found(run) if run.choices.len() == 599));
    let with_two = search(&Machine::new(Interp::new(growing("late"))), &Options { workers: 2, ..options });
    assert_eq!(timeless(&with_two), timeless(&in_memory));
}

#[test]
fn a_world_may_have_more_successors_than_a_small_table_has_room_for() {
    let (path, program) = (test_folder("wide"), growing("successors"));
    // The search ends at the world in which the last number was picked. Every world has 14,000 successors.
    let background = program.properties.iter().filter(|(_, property)| property.kind == PropertyKind::NoFault);
    let options = Options { background: background.map(|(id, _)| id).collect(), ..Options::default() };
    let machine = Machine::new(Interp::new(program));
    let in_memory = search(&machine, &options);
    assert_eq!(in_memory.stats.distinct, 14_001);
    for workers in [1, 8] {
        let outcome = search_on_disk(&machine, &Options { workers, ..options.clone() }, 1, &path);
        assert_eq!(timeless(&outcome), timeless(&in_memory), "{workers} workers");
    }
}

#[test]
fn limits_and_interruptions_leave_nothing_behind() {
    let (path, machine) =
        (test_folder("limits"), Machine::new(Interp::new(peer("lock.verdi", "lock(4, 2)"))));
    let options = Options { worlds_max: Some(100_000), count_all: true, ..Options::default() };
    let outcome = search_on_disk(&machine, &options, 1 << 18, &path);
    assert_eq!(outcome.coverage, Coverage::Stopped(StopReason::Worlds));
    assert_eq!(outcome.stats.distinct, 100_000);
    let max = Options { worlds_max: Some(184_464), ..options.clone() };
    let outcome = search_on_disk(&machine, &max, 1 << 18, &path);
    assert!(matches!(outcome.coverage, Coverage::Complete(_)), "that is all of them");
    let disk = Some(Arc::new(DiskFolder::open(&path).expect("the folder is there")));
    let options = Options { worlds_max: None, memory_max: Some(1 << 18), disk, ..options };
    let stop = |stats: &Stats| if stats.on_disk > 0 { Go::Stop } else { Go::On };
    // It has so many worlds that progress is reported long before the end, even on a fast machine.
    let machine = Machine::new(Interp::new(peer("lock.verdi", "lock(5, 2)")));
    let outcome = explore_indexed(|| IndexedMachine::new(&machine), &options, &mut |stats| stop(stats));
    assert_eq!(outcome.coverage, Coverage::Stopped(StopReason::Interrupted));
    drop(options);
    assert_eq!(fs::read_dir(&path).expect("the folder is there").count(), 0, "files are left");
}
