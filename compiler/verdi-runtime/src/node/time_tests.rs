//! The clock of a node, and when its timers and waits are due.

use super::{Event, Node};
use crate::choices::{choose_wait, condition, offered};
use crate::data::check;
use crate::disk::Simulated;
use crate::journal::{Journal, Opened, Sizes, Snapshot};
use crate::process::{Effects, Handled, Purpose, Schedule, Timer};
use crate::testing::Server;
use crate::waits::{Changes, Place};
use crate::{Caller, Durable, Duration, Fault, List, Map, Process, Time};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Alarm {
    Ring,
    Sleep,
    Resume,
}

impl Timer for Alarm {
    const ALL: &'static [Self] = &[Self::Ring, Self::Sleep, Self::Resume];

    fn name(self) -> &'static str {
        ["ring", "sleep", "#resume"][self as usize]
    }

    fn schedule(self) -> Schedule {
        let delay = ms(if self == Self::Ring { 100 } else { 0 });
        Schedule { every: false, from: delay, to: delay }
    }

    fn purpose(self) -> Purpose {
        [Purpose::Declared, Purpose::EndsWaits, Purpose::Resumes][self as usize]
    }
}

/// Each number is one of milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum Order {
    Look,
    Note,
    Start,
    StartAfter(i64),
    Sleep(i64),
    AwaitClock(i64),
    /// Yields, and then faults unless a time was noted.
    Yield,
}

/// Tells the time. The ticket of a wait is its number of milliseconds, and is the output at its end.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Watch {
    noted: Durable<List<Time>>,
    booted: Time,
    waits: Map<i64, (Alarm, Time)>,
}

impl Process for Watch {
    type Node = Server;
    type Message = ();
    type Input = Order;
    type Output = i64;
    type Timer = Alarm;

    const SYSTEM: &'static str = "Watch";
    const PROTOCOL: u64 = 1;
    const DURABLE: bool = true;
    const CHOOSES: bool = true;
    const READS_CLOCK: bool = true;
    const PLACES: &'static [Place<Alarm>] = &[
        Place { name: "after sleep", source: "watch.verdi:1", timer: Some(Alarm::Sleep) },
        Place { name: "after condition", source: "watch.verdi:2", timer: Some(Alarm::Resume) },
    ];

    fn new(_: Server) -> Result<Self, Fault> {
        Ok(Self { noted: Durable::new(List::from([Time::now()])), booted: Time::now(), waits: Map::new() })
    }

    fn timers(&self) -> &'static [Alarm] {
        Alarm::ALL
    }

    fn start(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn input(&mut self, order: Order, _: Caller, fx: &mut Effects<Self>) -> Handled {
        match order {
            Order::Look => fx.output(Time::now().as_micros() / 1_000),
            Order::Note => self.noted.push(Time::now()),
            Order::Start => fx.keep_armed(Alarm::Ring),
            Order::StartAfter(length) => {
                fx.set_countdown(Alarm::Ring, Duration::from_millis(length));
                fx.keep_armed(Alarm::Ring);
            }
            Order::Sleep(length) => {
                self.waits.insert(length, (Alarm::Sleep, Time::default()));
                fx.begin_wait(Alarm::Sleep, length, Duration::from_millis(length));
            }
            Order::AwaitClock(until) => self.waits.insert(until, (Alarm::Resume, date(until))),
            Order::Yield => self.waits.insert(0, (Alarm::Resume, date(0))),
        }
        Ok(true)
    }

    fn message(&mut self, (): (), _: Server, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn timeout(&mut self, timer: Alarm, fx: &mut Effects<Self>) -> Handled {
        if timer == Alarm::Ring {
            fx.output(0);
            return Ok(true);
        }
        let ready = offered(&self.waits, |ticket| ticket).filter(|(_, (of, until))| {
            *of == timer && (timer == Alarm::Sleep || condition(is_past(*until), false))
        });
        let ticket = choose_wait(&ready.map(|(ticket, _)| *ticket).collect(), |ticket: &i64| *ticket)?;
        check(ticket != 0 || self.noted.len() > 1, "a time was noted")?;
        self.waits.remove(&ticket);
        fx.end_wait(timer, ticket);
        fx.output(ticket);
        Ok(true)
    }

    fn note_changes(&self, before: Option<&Self>, changes: &mut Changes) {
        for (ticket, (timer, until)) in changes.waits(before.map(|it| &it.waits), &self.waits, |it| *it) {
            let condition = changes.begin(ticket, usize::from(timer == Alarm::Resume));
            condition.reads(&until);
            condition.watch_instant(|| Ok(until));
        }
    }

    fn reboot(&mut self, _: &mut Effects<Self>) -> Handled {
        Ok(false)
    }

    fn crash(&mut self) -> Result<(), Fault> {
        *self = Self { noted: self.noted.clone(), ..Self::new(Server(0))? };
        Ok(())
    }

    fn take_changed(&mut self) -> bool {
        self.noted.take_changed()
    }
}

fn is_past(time: Time) -> Result<bool, Fault> {
    check(time >= date(0), "the time is valid")?;
    Ok(time == date(0) || time <= Time::now())
}

fn ms(length: u64) -> std::time::Duration {
    std::time::Duration::from_millis(length)
}

fn date(ms: i64) -> Time {
    Time::from_micros(ms * 1_000)
}

fn give(node: &mut Node<Watch>, input: Order, at_ms: u64) {
    node.handle(Event::Input { caller: Caller(1), input }, ms(at_ms)).unwrap();
}

fn released(node: &mut Node<Watch>) -> Vec<i64> {
    std::iter::from_fn(|| node.release()).flat_map(|it| it.outputs).map(|(_, output)| output).collect()
}

/// Gives orders at their times, and lets timers fire until none is left. Returns each output after its time.
fn outputs(orders: &[(u64, Order)]) -> Vec<(u64, i64)> {
    let mut node = Node::<Watch>::new(Server(0), 1).unwrap();
    node.handle(Event::Start, ms(0)).unwrap();
    node.stored(u64::MAX);
    let (mut orders, mut seen) = (orders.iter().peekable(), Vec::new());
    loop {
        let deadline = node.deadline();
        if let Some((at, order)) = orders.next_if(|(at, _)| deadline.is_none_or(|it| ms(*at) <= it)) {
            give(&mut node, *order, *at);
            continue;
        }
        let Some(now) = deadline else { return seen };
        if let Some(timer) = node.due(now) {
            node.handle(Event::Timeout(timer), now).unwrap();
        }
        seen.extend(released(&mut node).into_iter().map(|output| (now.as_millis() as u64, output)));
    }
}

#[test]
fn a_timer_is_armed_anew_only_with_a_duration() {
    use Order::{Start, StartAfter};
    assert_eq!(outputs(&[(0, Start), (50, Start)]), [(100, 0)]);
    assert_eq!(outputs(&[(0, Start), (50, StartAfter(500)), (60, Start)]), [(550, 0)]);
    assert_eq!(outputs(&[(0, StartAfter(500)), (50, StartAfter(-1)), (60, Start)]), [(50, 0), (160, 0)]);
}

#[test]
fn each_wait_ends_after_its_own_duration() {
    let orders =
        [(0, Order::Sleep(100)), (10, Order::Sleep(300)), (20, Order::Sleep(30)), (60, Order::Sleep(99))];
    assert_eq!(outputs(&orders), [(50, 30), (100, 100), (159, 99), (310, 300)]);
}

#[test]
fn a_wait_for_the_clock_ends_without_another_event() {
    assert_eq!(outputs(&[(0, Order::AwaitClock(95))]), [(95, 95)]);
}

#[test]
fn the_clock_follows_the_machine_only_forwards() {
    let mut node = Node::<Watch>::new(Server(0), 1).unwrap();
    node.stored(u64::MAX);
    for (at_ms, machine_ms) in [(0, 5_000), (10, 1_000), (20, 9_000), (30, 0)] {
        node.follow_clock(date(machine_ms), ms(at_ms));
        give(&mut node, Order::Look, at_ms);
    }
    assert_eq!(released(&mut node), [5_000, 5_010, 9_000, 9_010]);
}

#[test]
fn recovery_repeats_the_clock_and_no_time_that_was_seen_comes_again() {
    for takes_snapshot in [false, true] {
        let disk = Simulated::new(1);
        let sizes = Sizes { segment: 1 << 10, log: 1 << 10 };
        let open = || Journal::open_sized::<Watch>(disk.clone(), "cluster", Server(0), 1, sizes).unwrap();
        let Opened { mut node, mut journal, .. } = open();
        node.follow_clock(date(5_000), ms(0));
        node.handle(Event::Start, ms(0)).unwrap();
        give(&mut node, Order::Note, 7);
        journal.append(&node.take_batch().unwrap()).unwrap();
        node.stored(node.at());

        give(&mut node, Order::Look, 1_500);
        assert!(released(&mut node).is_empty(), "this time is not reserved");
        journal.append(&node.take_batch().unwrap()).unwrap();
        node.stored(node.at());
        if takes_snapshot {
            journal.adopt(Snapshot::of(&node).write(&disk).unwrap()).unwrap();
        }
        give(&mut node, Order::Look, 2_400);
        assert_eq!(released(&mut node), [6_500, 7_400]);

        drop(journal);
        disk.cut_power();
        let mut node = open().node;
        assert_eq!(*node.process().noted, List::from([date(5_000), date(5_007)]));
        assert_eq!((node.process().booted, node.clock_lead(date(7_450))), (date(5_000), ms(50)));
        node.follow_clock(date(0), ms(0));
        node.handle(Event::Reboot, ms(0)).unwrap();
        assert_eq!(node.process().booted, date(7_500));
    }
}

#[test]
fn a_condition_that_faults_blocks_no_other_and_is_noted_once() {
    let mut node = Node::<Watch>::new(Server(0), 1).unwrap();
    node.stored(u64::MAX);
    for until in [-1, -2, 5] {
        give(&mut node, Order::AwaitClock(until), 10);
        node.handle(Event::Timeout(Alarm::Resume), ms(10)).unwrap();
    }

    assert_eq!(released(&mut node), [5]);
    assert_eq!(node.condition_faults().len(), 1);
}

#[test]
fn an_idle_node_tries_a_thread_again_that_has_faulted() {
    let fire = |node: &mut Node<Watch>, at_ms: u64| {
        assert_eq!(node.deadline(), Some(ms(at_ms)));
        let timer = node.due(ms(at_ms)).unwrap();
        node.handle(Event::Timeout(timer), ms(at_ms))
    };
    let mut node = Node::<Watch>::new(Server(0), 1).unwrap();
    give(&mut node, Order::Yield, 0);
    assert!(fire(&mut node, 0).is_err() && node.has_rolled_back());

    // Other threads do not wait for the retry.
    give(&mut node, Order::Note, 1);
    give(&mut node, Order::AwaitClock(5), 1);
    assert_eq!(fire(&mut node, 1), Ok(false));
    assert_eq!(fire(&mut node, 5), Ok(true));

    assert_eq!(fire(&mut node, 60_000), Ok(true));
}
