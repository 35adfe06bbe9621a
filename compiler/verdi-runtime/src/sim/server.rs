//! A machine of the simulated cluster. It drives the same [engine](crate::engine) as a real one.

use super::asker::Asker;
use super::clock::{BEGINNING_US, Clock};
use super::{Arrival, Failure, Next, Stopped, World};
use crate::disk::Simulated;
use crate::engine::{self, Action, Answer, Engine, Stop, Visit};
use crate::events::EventLog;
use crate::journal::doubt::Reach;
use crate::journal::{Journal, JournalError, Opened, Sizes, Snapshot, Written};
use crate::node::Batch;
use crate::process::{Identity, Process};
use std::cell::RefCell;
use std::io::Write;
use std::rc::Rc;
use std::time::Duration;

/// The name of the cluster.
pub(super) const CLUSTER: &str = "simulation";

/// Small sizes, so that there are many segments and snapshots in a minute.
pub(super) const SIZES: Sizes = Sizes { segment: 16 << 10, log: 256 << 10 };

/// How long a visit or an input may take, as on real machines.
const VISIT_TIME: Duration = Duration::from_secs(2);
const REQUEST_TIME: Duration = Duration::from_secs(5);

/// A node that always has more to do, as in `loop { yield }`, would stop virtual time. After so many turns in
/// a row, each takes this long.
const INSTANT_TURNS_MAX: u32 = 1_000;
const BUSY_TURN_TIME: Duration = Duration::from_millis(10);

/// Only a wrong date puts a clock so far ahead.
const FAR_AHEAD_US: i64 = 1_800_000_000;

/// So little that nodes do get full.
const PENDING_BYTES: usize = 2 << 10;

pub(super) type SimulatedEngine<P> = Engine<P, Simulated, Asker>;

/// A machine with its disk, its clock, and the process of its node while that runs.
pub(super) struct Server<P: Process> {
    pub(super) me: P::Node,
    pub(super) disk: Simulated,
    pub(super) clock: Clock,
    /// The logics of the program that is installed.
    pub(super) program: Vec<u64>,
    /// The end of its current or last pause.
    pub(super) paused_until: Duration,
    /// Whether its process will end by a loss of power.
    pub(super) loses_power: bool,
    pub(super) slow_disk: bool,
    /// How much longer than usual it will be down the next time.
    pub(super) absence: Duration,
    /// Whether its files were damaged.
    pub(super) damaged: bool,
    /// Since when its folder lacks data that it had as a member: it is empty, damaged, or an old copy.
    pub(super) spoiled: Option<Duration>,
    process: Option<Running<P>>,
    /// The number of processes so far.
    life: u64,
    stopped: Option<Stopped>,
    handled: u64,
    events: Lines,
}

struct Running<P: Process> {
    engine: SimulatedEngine<P>,
    journal: Journal<Simulated>,
    /// What the clock showed at its start, and the number of events that the node had seen.
    started: (Duration, u64),
    /// The batch that the disk will write next.
    batch: Option<(Batch, Option<Reach>)>,
    /// When it will take a turn.
    wake_at: Option<Duration>,
    /// How many turns in a row have asked for the next one at once.
    instant_turns: u32,
    /// By node: the number of the visit that is under way.
    visits: Vec<Option<u64>>,
}

/// An event log in memory, which outlives the process that writes it.
#[derive(Clone, Default)]
struct Lines(Rc<RefCell<Vec<u8>>>);

impl Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl<P: Process> Server<P> {
    pub(super) fn new(me: P::Node, world: &mut World<P>) -> Self {
        world.arrange(Duration::ZERO, Next::Begin { node: me.index() });
        Self {
            me,
            disk: Simulated::new(world.random.draw()),
            clock: Clock::new(),
            program: P::LOGIC.to_vec(),
            paused_until: Duration::ZERO,
            loses_power: false,
            slow_disk: false,
            absence: Duration::ZERO,
            damaged: false,
            spoiled: None,
            process: None,
            life: 0,
            stopped: None,
            handled: 0,
            events: Lines::default(),
        }
    }

    pub(super) fn begin(&mut self, world: &mut World<P>) {
        if self.process.is_some() || self.stopped.is_some() {
            return;
        }
        self.life += 1;
        let date = self.clock.date(world.now);
        let settings = engine::Settings {
            date,
            logic: self.program.clone(),
            spare: Vec::new(),
            request_time: REQUEST_TIME,
            pending_bytes: PENDING_BYTES,
            started_us: BEGINNING_US + world.now.as_micros() as u64,
            mark: world.random.draw(),
            events: world
                .settings
                .events
                .then(|| EventLog::new(Box::new(self.events.clone()) as Box<dyn Write>)),
            runs_extern_code: false,
            forgetful: world.settings.forgetful,
        };
        let opened = Journal::open_sized(self.disk.clone(), CLUSTER, self.me, world.random.draw(), SIZES);
        let lead = opened.as_ref().map_or(Duration::ZERO, |opened| opened.node.clock_lead(date));
        if !lead.is_zero() && lead <= crate::clock::RESERVED {
            return world.arrange(lead, Next::Begin { node: self.me.index() });
        }
        let started = opened.and_then(|Opened { node, journal, fresh }| {
            let started = (self.clock.show(world.now), node.at());
            let engine = Engine::start(node, fresh, self.disk.clone(), settings)?;
            let visits = vec![None; P::Node::NAMES.len()];
            Ok(Running { engine, journal, started, batch: None, wake_at: None, instant_turns: 0, visits })
        });
        match started {
            Ok(running) => {
                self.process = Some(running);
                self.with_engine(world, |_, _| ());
            }
            Err(error) => self.fail(&error, world),
        }
    }

    /// Ends the process, lets the operator change the disk or the program, and starts it again.
    pub(super) fn restart(&mut self, world: &mut World<P>, change: impl FnOnce(&mut Self)) {
        self.leave(world);
        self.disk.restart();
        self.stopped.take_if(|why| why.rightly);
        change(self);
        let after = world.between(Duration::from_millis(1), Duration::from_millis(500));
        world.arrange(after, Next::Begin { node: self.me.index() });
    }

    /// Ends the process by SIGTERM, by SIGKILL or by a loss of power, and starts it again soon.
    pub(super) fn interrupt(&mut self, world: &mut World<P>) {
        let way = world.random.below(3);
        if let Some(running) = self.process.as_mut().filter(|_| way == 0) {
            // If this fails, the folder is as after a crash.
            let _ = running.journal.close();
        }
        self.restart(world, |server| {
            if way == 1 {
                server.disk.cut_power();
            }
        });
    }

    /// Starts the node again with another disk.
    pub(super) fn replace_disk(&mut self, disk: Simulated, world: &mut World<P>) {
        self.restart(world, |server| (server.disk, server.damaged) = (disk, false));
    }

    /// Starts the node again with an empty disk.
    pub(super) fn lose_disk(&mut self, world: &mut World<P>) {
        self.replace_disk(Simulated::new(world.random.draw()), world);
        self.spoiled = Some(world.now);
    }

    /// Handles something from outside.
    pub(super) fn arrive(&mut self, arrival: Arrival<P>, world: &mut World<P>) {
        let node = self.me.index();
        let held = self.process.as_ref().and_then(|running| {
            let until = running.engine.held(self.clock.show(world.now) - running.started.0)?;
            Some(self.clock.until(until + running.started.0, world.now))
        });
        if let Some(after) =
            self.paused_until.checked_sub(world.now).filter(|after| !after.is_zero()).or(held)
        {
            return world.arrange(after, Next::Arrive { node, arrival });
        }
        match arrival {
            Arrival::Packet(source, packet) => {
                self.with_engine(world, |engine, now| engine.packet(source, packet, now));
            }
            Arrival::Closed(source) => {
                self.with_engine(world, |engine, _| engine.disconnected(source));
            }
            Arrival::Input(asker, _) if asker.life != self.life => {}
            Arrival::Input(asker, input) => {
                let taken = self.with_engine(world, |engine, now| {
                    engine.input(input, 0, asker, true, now).map(|_| engine.generation())
                });
                match (taken, asker.call) {
                    (Some(Ok(generation)), Some(call)) => world.referee.taken(call, generation),
                    (Some(Err(_)), _) => world.answer(asker, Answer::Declined),
                    _ => {}
                }
            }
            Arrival::Visit { visitor, number, standing } => {
                let answer = self.with_engine(world, |engine, now| {
                    Visit::Answered(Box::new(engine.receive(*standing, now)), engine.report(now))
                });
                let visit = answer.unwrap_or(Visit::Absent("it is down".into()));
                world.call(self.me, visitor, Arrival::Visited { host: self.me, number, visit });
            }
            Arrival::Visited { host, number, visit } => {
                let running = self.process.as_mut();
                if running
                    .and_then(|running| running.visits[host.index()].take_if(|it| *it == number))
                    .is_some()
                {
                    self.with_engine(world, |engine, now| engine.visited(host, visit, now));
                }
            }
            Arrival::Turn { life } => {
                if let Some(running) = self.process.as_mut().filter(|_| life == self.life) {
                    running.wake_at.take_if(|at| *at <= world.now);
                    self.with_engine(world, |_, _| ());
                }
            }
        }
    }

    /// Tells the engine of something, and takes a turn. `None` if no process runs.
    pub(super) fn with_engine<T>(
        &mut self,
        world: &mut World<P>,
        change: impl FnOnce(&mut SimulatedEngine<P>, Duration) -> T,
    ) -> Option<T> {
        let (node, life) = (self.me.index(), self.life);
        let running = self.process.as_mut()?;
        let now = self.clock.show(world.now) - running.started.0;
        let before = running.engine.node().at();
        running.engine.follow_clock(self.clock.date(world.now), now);
        let result = change(&mut running.engine, now);
        let mut actions = Vec::new();
        let next = match running.engine.turn(now, &mut actions) {
            Ok(next) => next,
            Err(Stop::Fault(fault)) => {
                self.stop(fault.describe::<P>(), false, world);
                return Some(result);
            }
            Err(Stop::Journal(error)) => {
                self.fail(&error, world);
                return Some(result);
            }
        };
        if running.engine.node().at() > before {
            world.referee.applied(self.me.name(), &self.program, running.engine.node().applied());
            world.referee.observe(running.engine.node().process());
            let true_us = BEGINNING_US as i64 + world.now.as_micros() as i64;
            if running.engine.node().clock().is_some_and(|time| time.as_micros() > true_us + FAR_AHEAD_US) {
                world.referee.is_ahead(
                    self.me.name(),
                    running.engine.node().process(),
                    &running.engine.status(0),
                );
            }
        }
        if let Some(fault) = running.engine.background_fault() {
            world.referee.survived::<P>(self.me.name(), fault);
        }

        let mut is_stored = false;
        for action in actions {
            match action {
                Action::Send(to, packet) => world.send(self.me, to, packet),
                // Only the operator gets this answer, and looks at the members instead.
                Action::Answer(_, Answer::Accepted) => {}
                Action::Answer(asker, answer) => {
                    if let (Some(call), Answer::Failed(_) | Answer::Declined) = (asker.call, &answer) {
                        world.referee.failed(call);
                    }
                    world.answer(asker, answer);
                }
                Action::Write(batch, reach) => {
                    if world.settings.hasty {
                        running.engine.hasten(batch.up_to);
                        is_stored = true;
                    }
                    running.batch = Some((batch, reach));
                    let longest = Duration::from_micros(if self.slow_disk { 50_000 } else { 500 });
                    let after = world.between(Duration::from_micros(50), longest);
                    world.arrange(after, Next::Write { node, life });
                }
                Action::Visit(host, standing) => {
                    let (number, visit) = (world.arranged, Visit::Absent("it does not answer".into()));
                    running.visits[host.index()] = Some(number);
                    world.arrange(
                        VISIT_TIME,
                        Next::Arrive { node, arrival: Arrival::Visited { host, number, visit } },
                    );
                    world.call(self.me, host, Arrival::Visit { visitor: self.me, number, standing });
                }
                Action::Announce(_) | Action::Info(_) | Action::Warn(_) => {}
            }
        }
        if let Some(next) = if is_stored { Some(now) } else { next } {
            let mut after = self.clock.until(next + running.started.0, world.now);
            running.instant_turns = if after.is_zero() { running.instant_turns.saturating_add(1) } else { 0 };
            if running.instant_turns > INSTANT_TURNS_MAX {
                after = BUSY_TURN_TIME;
            }
            if running.wake_at.is_none_or(|at| world.now + after < at) {
                running.wake_at = Some(world.now + after);
                world.arrange(after, Next::Arrive { node, arrival: Arrival::Turn { life } });
            }
        }
        Some(result)
    }

    pub(super) fn write(&mut self, life: u64, world: &mut World<P>) {
        let Some(running) = self.process.as_mut().filter(|_| life == self.life) else { return };
        let Some((batch, reach)) = running.batch.take() else { return };
        let written = running.journal.append_entries(&batch, reach).and_then(|()| {
            let due = running.journal.snapshot_due();
            due.then(|| Snapshot::of(running.engine.node()).write(&self.disk)).transpose()
        });
        match written {
            Ok(snapshot) => {
                let node = self.me.index();
                running.engine.stored(batch.up_to);
                if let Some(snapshot) = snapshot {
                    let after = world.between(Duration::ZERO, Duration::from_millis(500));
                    world.arrange(after, Next::Adopt { node, life, snapshot });
                }
                self.arrive(Arrival::Turn { life }, world);
            }
            Err(error) => self.fail(&error, world),
        }
    }

    pub(super) fn adopt(&mut self, life: u64, snapshot: Written, world: &mut World<P>) {
        let Some(running) = self.process.as_mut().filter(|_| life == self.life) else { return };
        if let Err(error) = running.journal.adopt(snapshot) {
            self.fail(&error, world);
        }
    }

    /// Ends the process after an error of its folder. It is started again, unless that would fail as well.
    fn fail(&mut self, error: &JournalError, world: &mut World<P>) {
        match error {
            _ if self.disk.stopped() => self.down(world),
            JournalError::Disk { .. } => self.down(world),
            JournalError::OtherLogic { .. } => self.stop(error.to_string(), true, world),
            JournalError::Fault(_) => self.stop(error.to_string(), false, world),
            _ => self.stop(error.to_string(), self.damaged, world),
        }
    }

    fn stop(&mut self, reason: String, rightly: bool, world: &mut World<P>) {
        self.stopped = Some(Stopped { reason, rightly });
        self.leave(world);
    }

    pub(super) fn end(&mut self, life: u64, world: &mut World<P>) {
        if life == self.life && self.process.is_some() {
            self.down(world);
        }
    }

    /// Ends the process. The others see its connections close, unless the machine loses its power.
    fn leave(&mut self, world: &mut World<P>) {
        let Some(running) = self.process.take() else { return };
        self.handled += running.engine.node().at() - running.started.1;
        for other in engine::all::<P>().filter(|other| *other != self.me && !self.loses_power) {
            world.call(self.me, other, Arrival::Closed(self.me));
        }
    }

    fn down(&mut self, world: &mut World<P>) {
        self.leave(world);
        if std::mem::take(&mut self.loses_power) {
            self.disk.cut_power()
        } else {
            self.disk.restart()
        }
        if !world.is_calm() && world.random.chance(0.2) {
            // It crashes again during its recovery, or soon after.
            self.disk.stop_after(1 + world.random.below(10));
            world.count(Failure::Crash);
        }
        let after = world.between(Duration::from_millis(10), Duration::from_secs(4));
        let after = after + std::mem::take(&mut self.absence);
        world.arrange(after, Next::Begin { node: self.me.index() });
    }

    /// The number of the current process, if one runs.
    pub(super) fn running(&self) -> Option<u64> {
        self.process.as_ref().map(|_| self.life)
    }

    pub(super) fn engine(&self) -> Option<&SimulatedEngine<P>> {
        self.process.as_ref().map(|running| &running.engine)
    }

    pub(super) fn state(&self) -> Option<&P> {
        self.engine().map(|engine| engine.node().process())
    }

    pub(super) fn stopped(&self) -> Option<&Stopped> {
        self.stopped.as_ref()
    }

    pub(super) fn handled(&self) -> u64 {
        self.handled
            + self.process.as_ref().map_or(0, |running| running.engine.node().at() - running.started.1)
    }

    pub(super) fn into_events(self) -> Vec<u8> {
        self.events.0.take()
    }
}
