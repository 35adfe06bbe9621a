//! A system that makes calls: its first packets, its tickets and its faults.

use super::{Clients, Cluster, Settings};
use crate::data::{add, check};
use crate::process::Handled;
use crate::testing::{Resend, Server};
use crate::{Caller, Effects, Event, Fault, List, Node, Process};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const NOW: Duration = Duration::ZERO;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Message {
    Request { ticket: i64, amount: i64 },
    Answer { ticket: i64 },
}

/// Calls the first server at each start, reboot and input.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Worker {
    tickets: i64,
    waits: List<i64>,
}

impl Worker {
    fn call(&mut self, amount: i64, fx: &mut Effects<Self>) -> Handled {
        self.tickets += 1;
        self.waits.push(self.tickets);
        fx.send(Message::Request { ticket: self.tickets, amount: add(amount, 1)? }, Server(0));
        Ok(true)
    }

    fn end_wait(&mut self, ticket: i64) {
        self.waits = self.waits.iter().copied().filter(|other| *other != ticket).collect();
    }
}

impl Process for Worker {
    type Node = Server;
    type Message = Message;
    type Input = i64;
    type Output = ();
    type Timer = Resend;

    const SYSTEM: &'static str = "Worker";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;
    const CHOOSES: bool = true;

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self { tickets: 0, waits: List::new() })
    }

    fn timers(&self) -> &'static [Resend] {
        &[]
    }

    fn start(&mut self, fx: &mut Effects<Self>) -> Handled {
        self.call(0, fx)
    }

    fn input(&mut self, amount: i64, _: Caller, fx: &mut Effects<Self>) -> Handled {
        self.call(amount, fx)
    }

    fn message(&mut self, message: Message, source: Server, fx: &mut Effects<Self>) -> Handled {
        match message {
            Message::Request { ticket, amount } => {
                check(add(amount, 1)? > 0, "the amount is positive")?;
                fx.send(Message::Answer { ticket }, source);
            }
            Message::Answer { ticket } => self.end_wait(ticket),
        }
        Ok(true)
    }

    fn timeout(&mut self, _: Resend, _: &mut Effects<Self>) -> Handled {
        check(!self.waits.is_empty(), "a handler waits")?;
        Ok(true)
    }

    fn reboot(&mut self, fx: &mut Effects<Self>) -> Handled {
        self.call(0, fx)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        self.waits = List::new();
        Ok(())
    }

    /// Only the start has to be stored.
    fn take_changed(&mut self) -> bool {
        self.tickets == 1
    }

    fn ticket_counter(&mut self) -> Option<&mut i64> {
        Some(&mut self.tickets)
    }
}

/// A cluster without failures, with a client for each of the inputs.
fn cluster(seed: u64, inputs: &[i64]) -> Cluster<Worker> {
    let clients = Clients::new(inputs.len(), inputs.iter().copied());
    Cluster::new(Settings { failures: Vec::new(), ..Settings::new(seed, clients) })
}

fn node(tickets: i64) -> Node<Worker> {
    Node::restored(Server(1), Worker { tickets, waits: List::new() }, 1, 0)
}

fn input(input: i64) -> Event<Worker> {
    Event::Input { caller: Caller(1), input }
}

#[test]
fn calls_of_a_start_or_reboot_are_answered() {
    for seed in 0..20 {
        let mut cluster = cluster(seed, &[]);
        for restarted in [0..0, 1..2, 0..3] {
            for server in &mut cluster.servers[restarted] {
                server.restart(&mut cluster.world, |_| ());
            }

            let until = cluster.world.now + Duration::from_secs(5);
            while cluster.world.now < until {
                assert!(cluster.step());
            }
            for state in cluster.states() {
                assert!(state.is_some_and(|it| it.tickets > 0 && it.waits.is_empty()), "{seed}: {state:?}");
            }
        }
    }
}

#[test]
fn only_the_first_call_of_a_block_needs_the_disk() {
    let mut node = node(999_998);
    for needs_disk in [false, true, false] {
        node.handle(input(0), NOW).unwrap();
        assert_eq!(node.take_batch().unwrap().sync, needs_disk);
    }
}

#[test]
fn a_reboot_skips_the_reserved_tickets_also_in_a_replay() {
    let mut rebooted = node(7);
    rebooted.handle(Event::Reboot, NOW).unwrap();
    assert_eq!((rebooted.process().tickets, rebooted.release()), (1_000_001, None));

    let mut replayed = node(7);
    replayed.replay(postcard::from_bytes(&rebooted.take_batch().unwrap().records).unwrap()).unwrap();
    assert_eq!(replayed.process(), rebooted.process());

    // A reboot in the journal of an earlier release.
    replayed.replay(Event::Reboot).unwrap();
    assert_eq!(replayed.process().tickets, 1_000_002);
}

#[test]
fn an_input_that_faults_leaves_nothing_behind() {
    let mut failed = node(7);
    assert!(failed.handle(input(i64::MAX), NOW).is_err() && failed.has_rolled_back());
    assert_eq!(failed.process(), node(7).process());
    assert_eq!((failed.take_batch(), failed.release()), (None, None));
}

#[test]
fn a_call_that_faults_stops_no_node() {
    for (amount, is_reported) in [(i64::MAX - 1, false), (-5, true)] {
        let outcome = cluster(0, &[amount]).run();
        assert_eq!(outcome.stopped, vec![None; 3]);
        assert_eq!(outcome.wrong.is_some(), is_reported, "{:?}", outcome.wrong);
    }
}

#[test]
fn a_declared_timer_that_faults_is_not_rolled_back() {
    let mut node = node(0);
    assert!(node.handle(Event::Timeout(Resend), NOW).is_err() && !node.has_rolled_back());
}
