//! A search that several processes share has the results of the reference search.

use super::{Subject, Tally, peer};
use std::path::Path;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;
use verdi_core::reduce;
use verdi_explore::{
    Answer, Coverage, Go, LevelFiles, Options, Outcome, PeerLost, Peers, Received, SearchIdentity, Stats,
    StopReason, WaitReduction, explore_if_small, explore_indexed, explore_with_peers,
};
use verdi_interp::Interp;
use verdi_jit::{CompiledMachine, Jit};
use verdi_machine::{IndexedMachine, Machine};
use verdi_tests::{agree, models, waiting};

pub(super) const SHARED: &str = "shared among processes";

/// Carries messages between threads that stand for processes.
struct PostOffice {
    state: Mutex<State>,
    changed: Condvar,
    /// After this many rounds, a process is lost.
    rounds_max: u64,
}

#[derive(Default)]
struct State {
    /// By process: the round and the sender of each message, and the message.
    boxes: Vec<Vec<(u64, usize, Vec<u8>)>>,
    /// By process: the number of rounds that it ended.
    ended: Vec<u64>,
}

struct Process<'a> {
    office: &'a PostOffice,
    index: usize,
    round: u64,
}

impl PostOffice {
    fn new(processes: usize, rounds_max: u64) -> Self {
        let state = State { boxes: vec![Vec::new(); processes], ended: vec![0; processes] };
        Self { state: Mutex::new(state), changed: Condvar::new(), rounds_max }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Process<'_> {
    fn take(&self, state: &mut State) -> Received {
        let of_round = |message: &mut (u64, usize, Vec<u8>)| message.0 == self.round;
        let taken = state.boxes[self.index].extract_if(.., of_round);
        taken.map(|(_, from, message)| (from, message)).collect()
    }
}

impl Peers for Process<'_> {
    fn index(&self) -> usize {
        self.index
    }

    fn count(&self) -> usize {
        self.office.state().ended.len()
    }

    fn send(&mut self, to: usize, message: Vec<u8>) -> Result<(), PeerLost> {
        self.office.state().boxes[to].push((self.round, self.index, message));
        self.office.changed.notify_all();
        Ok(())
    }

    fn receive(&mut self) -> Result<Received, PeerLost> {
        Ok(self.take(&mut self.office.state()))
    }

    fn end_round(&mut self) -> Result<Option<Received>, PeerLost> {
        if self.round == self.office.rounds_max {
            return Err(PeerLost);
        }
        let mut state = self.office.state();
        state.ended[self.index] = self.round + 1;
        self.office.changed.notify_all();
        loop {
            let received = self.take(&mut state);
            if !received.is_empty() {
                return Ok(Some(received));
            }
            if state.ended.iter().all(|ended| *ended > self.round) {
                self.round += 1;
                return Ok(None);
            }
            state = self.office.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

/// Several processes that search a program together.
struct DistributedSearch<'a> {
    machine: &'a Machine,
    options: &'a Options,
    anchors: &'a [u32],
    processes: usize,
    /// Where each process saves its part.
    folder: &'a Path,
}

impl DistributedSearch<'_> {
    /// The outcomes of all processes, which lose each other after `rounds_max` rounds. `go` is what the progress callback of the first one returns.
    fn run(&self, rounds_max: u64, go: Go) -> Vec<Outcome> {
        let Self { machine, options, anchors, processes, folder } = *self;
        let office = PostOffice::new(processes, rounds_max);
        let search = |index: usize| {
            let peers = Process { office: &office, index, round: 0 };
            let files =
                LevelFiles::new(&folder.join(index.to_string()), Duration::ZERO, SearchIdentity::new());
            let mut progress = |_: &Stats| if index == 0 { go } else { Go::On };
            // Ids differ between processes, because each meets other worlds first. Engines may differ too.
            if index.is_multiple_of(2) {
                let jit = || Jit::compiling_after(16, machine.program().clone());
                let make = || CompiledMachine::new(machine, jit());
                let load = |ids: &[u8]| CompiledMachine::load(machine, jit(), ids);
                explore_with_peers(make, load, options, anchors, peers, &files, &mut progress)
            } else {
                let make = || IndexedMachine::new(machine);
                let load = |ids: &[u8]| IndexedMachine::load(machine, ids);
                explore_with_peers(make, load, options, anchors, peers, &files, &mut progress)
            }
        };
        thread::scope(|scope| {
            let search = &search;
            let threads: Vec<_> = (0..processes).map(|index| scope.spawn(move || search(index))).collect();
            threads.into_iter().map(|thread| thread.join().expect("no process panics")).collect()
        })
    }
}

/// Shares the search of a program among one to three processes, if it is large enough.
pub(super) fn compare(subject: &Subject, tally: &mut Tally) {
    if subject.has_liveness() {
        return;
    }
    let Subject { place, machine, reference, .. } = subject;
    let program = machine.program();
    let groups = reduce::symmetry(program)
        .into_all_groups(program)
        .into_iter()
        .filter(|group| group.provisos.is_empty());
    let interchangeable = groups.map(|group| group.nodes).collect();
    let options = Options { count_all: true, large_from: 30, interchangeable, ..Options::default() };
    let alone = explore_if_small(|| IndexedMachine::new(machine), &options, &mut |_| Go::On);
    let anchors = match alone {
        Ok(small) => {
            agree::assert_same(&format!("{place}: alone"), &small, reference);
            return;
        }
        Err(anchors) => anchors,
    };
    let without_symmetry = Options { interchangeable: Vec::new(), ..options.clone() };
    let ways = [(1, &options), (3, &options), (2, &options), (3, &without_symmetry)];
    // The size of the search picks two of them.
    for (processes, options) in ways.into_iter().skip(reference.stats.visited() as usize % 2 * 2).take(2) {
        let options = Options { workers: 1 + processes % 2, ..options.clone() };
        let folder = tempfile::tempdir().expect("there is a place for files");
        let search = DistributedSearch {
            machine,
            options: &options,
            anchors: &anchors,
            processes,
            folder: folder.path(),
        };
        let outcomes = search.run(u64::MAX, Go::On);
        agree::assert_same(&format!("{place}: {processes} processes"), &outcomes[0], reference);
        agree::assert_runs_replay(place, machine, &outcomes[0]);
        // The first round finds out what was saved, and each level has two.
        let lost = search.run(1 + reference.stats.levels, Go::On);
        assert_eq!(lost[0].coverage, Coverage::Stopped(StopReason::PeerLost), "{place}");
        let outcomes = search.run(u64::MAX, Go::On);
        agree::assert_same(&format!("{place}: {processes} processes, resumed"), &outcomes[0], reference);
        assert_eq!(folder.path().read_dir().expect("it is there").count(), 0, "{place}: files are removed");
    }
    tally.count(SHARED, true);
}

#[test]
fn all_processes_stop_if_one_does() {
    let machine = peer("two_phase.verdi", "2pc(8)");
    let folder = tempfile::tempdir().expect("there is a place for files");
    let options = &Options::default();
    let search =
        DistributedSearch { machine: &machine, options, anchors: &[0], processes: 2, folder: folder.path() };
    let outcomes = search.run(u64::MAX, Go::Stop);
    for outcome in outcomes {
        assert_eq!(outcome.coverage, Coverage::Stopped(StopReason::Interrupted));
    }
}

#[test]
fn processes_share_the_reduced_search_of_a_system_that_waits() {
    let lengths = |outcome: &Outcome| -> Vec<Option<usize>> {
        let length =
            |answer: &Answer| if let Answer::Found(run) = answer { Some(run.choices.len()) } else { None };
        outcome.answers.iter().map(length).collect()
    };
    let mut compared = 0;
    for seed in 0..24 {
        let machine = &Machine::new(Interp::new(models::of_text(&waiting::write(seed)).swap_remove(0).1));
        let options =
            &Options { count_all: true, reduces_waits: WaitReduction::Always, ..Options::default() };
        let few = Options { worlds_max: Some(1_000), ..options.clone() };
        let alone = explore_indexed(|| IndexedMachine::new(machine), &few, &mut |_| Go::On);
        // Only a search in one process takes steps lazily in spite of `bound packets` or `on step`.
        let assumes = alone.stats.reduced_waits.is_some_and(|reduced| reduced.is_lazy)
            && verdi_machine::what_prevents_lazy_steps(machine.program(), true).is_some();
        if alone.is_stopped() || alone.stats.reduced_waits.is_none() || assumes {
            continue;
        }
        let folder = tempfile::tempdir().expect("there is a place for files");
        let anchors: Vec<u32> = (0..machine.program().nodes.len() as u32).collect();
        let search =
            DistributedSearch { machine, options, anchors: &anchors, processes: 2, folder: folder.path() };
        // They are lost after two levels, and go on from their files.
        search.run(5, Go::On);
        let shared = search.run(u64::MAX, Go::On).swap_remove(0);
        assert_eq!(
            (shared.stats.distinct, &shared.coverage),
            (alone.stats.distinct, &alone.coverage),
            "seed {seed}"
        );
        assert_eq!(lengths(&shared), lengths(&alone), "seed {seed}");
        agree::assert_runs_replay(&format!("seed {seed}"), machine, &shared);
        compared += 1;
    }
    assert!(compared >= 10, "{compared}");
}
