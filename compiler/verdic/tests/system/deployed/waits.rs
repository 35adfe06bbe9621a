//! The nodes of `waits.verdi`, driven by hand. This is compiled as a test of its emitted crate.

use guarded::{Input, Member, Message, Node as Id, Output};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;
use verdi_runtime::events::EventLog;
use verdi_runtime::process::Identity;
use verdi_runtime::{Caller, Event, Node};

/// Both nodes, on a network without delays that can be cut.
struct Pair {
    nodes: [(Node<Member>, EventLog<Vec<u8>>, Vec<u8>); 2],
    in_flight: VecDeque<(Id, Id, Message)>,
    is_cut: bool,
    now: Duration,
    /// Each with the millisecond in which it was given.
    outputs: Vec<(u128, Output)>,
}

impl Pair {
    fn new(seed: u64) -> Self {
        let nodes = Id::ALL.map(|id| (Node::new(id, seed).unwrap(), EventLog::new(Vec::new()), Vec::new()));
        let (in_flight, outputs) = (VecDeque::new(), Vec::new());
        let mut pair = Self { nodes, in_flight, is_cut: false, now: Duration::ZERO, outputs };
        Id::ALL.into_iter().for_each(|id| pair.happen(id, Event::Start));
        pair
    }

    fn happen(&mut self, id: Id, event: Event<Member>) {
        let (node, log, journal) = &mut self.nodes[id.index()];
        log.begin(node, &event, self.now).unwrap();
        let handled = node.handle(event, self.now);
        log.end(node, &handled).unwrap();
        handled.unwrap();
        if let Some(batch) = node.take_batch() {
            journal.extend(batch.records);
            node.stored(batch.up_to);
        }
        while let Some(released) = node.release() {
            let sends = released.sends.into_iter().filter(|_| !self.is_cut);
            self.in_flight.extend(sends.map(|(to, message)| (id, to, message)));
            self.outputs.extend(released.outputs.into_iter().map(|(_, it)| (self.now.as_millis(), it)));
        }
    }

    fn input(&mut self, input: Input) {
        self.happen(Id::FRONT, Event::Input { caller: Caller(1), input });
    }

    /// Does all that is due until a time.
    fn run_until(&mut self, ms: u64) {
        let end = Duration::from_millis(ms);
        loop {
            let retried = Id::ALL.into_iter().find_map(|id| Some((id, self.nodes[id.index()].0.retry()?)));
            let next =
                Id::ALL.into_iter().filter_map(|id| Some((self.nodes[id.index()].0.deadline()?, id))).min();
            if let Some((id, event)) = retried {
                self.happen(id, event);
            } else if let Some((source, to, message)) = self.in_flight.pop_front() {
                self.happen(to, Event::Message { source, message });
            } else if let Some((at, id)) = next.filter(|(at, _)| *at <= end) {
                self.now = self.now.max(at);
                let timer = self.nodes[id.index()].0.due(self.now).unwrap();
                self.happen(id, Event::Timeout(timer));
            } else {
                return self.now = end;
            }
        }
    }

    fn keeper(&self) -> (i64, Vec<i64>) {
        let Member::Keeper(keeper) = self.nodes[0].0.process() else {
            panic!("the first node is the keeper")
        };
        (keeper.side, keeper.durable.drawn.iter().copied().collect())
    }
}

#[test]
fn each_wait_ends_its_own_duration_after_it_began() {
    let mut pair = Pair::new(0);
    pair.is_cut = true;
    for (at, input) in [(0, Input::Nap { id: 1 }), (400, Input::Work { id: 2 }), (700, Input::Nap { id: 3 })]
    {
        pair.run_until(at);
        pair.input(input);
    }
    pair.run_until(60_000);
    let ended =
        [(1000, Output::Woke { id: 1 }), (1700, Output::Woke { id: 3 }), (5400, Output::GaveUp { id: 2 })];
    assert_eq!(pair.outputs, ended);
    assert_eq!(pair.nodes[1].0.deadline(), None);
}

#[test]
fn the_folders_of_earlier_programs_are_its_own() {
    assert_eq!(<Member as verdi_runtime::Process>::PROTOCOL, 0xe437_4ece_b542_f8cf);
}

#[test]
fn a_wait_needs_no_sync() {
    let mut pair = Pair::new(0);
    let front = &mut pair.nodes[1].0;
    front.handle(Event::Input { caller: Caller(1), input: Input::Work { id: 1 } }, Duration::ZERO).unwrap();
    assert!(!front.needs_disk() && front.release().is_some());

    front.handle(Event::Reboot, Duration::ZERO).unwrap();
    assert!(front.needs_disk(), "a reboot reserves the next block of tickets");
}

#[test]
fn requests_wait_for_their_guard_in_order() {
    let mut pair = Pair::new(0);
    (1..=3).for_each(|id| pair.input(Input::Work { id }));
    pair.run_until(60_000);
    assert_eq!(pair.outputs, [1, 2, 3].map(|id| (0, Output::Worked { id })));
}

#[test]
fn a_message_is_put_off_until_there_is_a_choice_and_recovery_repeats_it() {
    let (mut sides, mut sums) = (BTreeSet::new(), BTreeSet::new());
    for seed in 0..40 {
        let mut pair = Pair::new(seed);
        pair.input(Input::Deal);
        pair.run_until(0);
        let (side, drawn) = pair.keeper();
        sides.insert(side);
        sums.insert(drawn);
        let (mut recovered, mut journal) =
            (Node::<Member>::new(Id::KEEPER, 99).unwrap(), &pair.nodes[0].2[..]);
        while let Ok((event, rest)) = postcard::take_from_bytes(journal) {
            recovered.replay(event).unwrap();
            journal = rest;
        }
        assert_eq!(recovered.process(), pair.nodes[0].0.process());
    }
    assert_eq!((sides, sums), ([1, 2, 3].into(), [vec![30], vec![40], vec![50]].into()));
}

/// `verdic trace check` reads them afterwards.
#[test]
fn logs_of_a_busy_run_are_written() {
    let mut pair = Pair::new(5);
    for round in 1..=6 {
        [Input::Deal, Input::Work { id: round }, Input::Nap { id: round }]
            .into_iter()
            .for_each(|it| pair.input(it));
        pair.is_cut = round == 4;
        pair.run_until(700 * round as u64);
        if round == 2 {
            pair.happen(Id::KEEPER, Event::Reboot);
        }
    }
    pair.run_until(60_000);
    assert_eq!(pair.outputs.len(), 12);
    for (node, log, _) in pair.nodes {
        std::fs::write(format!("{}.jsonl", node.me()), log.into_inner()).unwrap();
    }
}
