//! Leaps: many ticks as one step; see [`Choice::ticks`].
//!
//! A leap takes ordinary ticks, and skips those between two that go alike. Until a packet or a countdown
//! reaches a limit, each time that code computes is a linear function of the present. So if all comparisons
//! have the same results in two ticks, they also have them in each tick between.

mod watch;

use super::Machine;
use super::time::{COUNTDOWN_ROLES, countdowns};
use crate::{Choice, Fault, Model, World};
use std::sync::Arc;
use verdi_core::{Clocks, Countdown, FaultKind, FieldRole, Value};
use watch::{WatchedEngine, logged};

/// No leap takes a clock beyond this, so that later ticks cannot overflow it.
const CLOCK_MAX_US: i64 = i64::MAX / 2;

/// A test of a world inside a leap. The world belongs to the machine that is passed with it.
type Test<'a> = &'a dyn Fn(&Machine, &World) -> bool;

/// Why a leap has not come to its end.
enum Stop {
    /// The world after so many ticks has passed the test.
    Found(u64),
    Fault(Fault),
}

/// One tick of a leap.
struct Probe {
    after: World,
    is_wanted: bool,
    /// The comparisons of all code. `None` if they are unknown, or a monitor has changed.
    log: Option<Vec<Value>>,
}

impl Machine {
    /// The number of ticks up to the first world inside a leap that `is_wanted` accepts. The worlds before
    /// and after the leap do not count. `is_wanted` must examine a world only through the machine that it is
    /// given.
    pub fn find_in_leap(&self, world: &World, leap: &Choice, is_wanted: Test<'_>) -> Option<u64> {
        match self.run_ticks(world, self.leap_length(world, leap)?, is_wanted) {
            Err(Stop::Found(ticks)) => Some(ticks),
            Ok(_) | Err(Stop::Fault(_)) => None,
        }
    }

    /// Whether each tick of a leap is enabled, and the constraint holds between them.
    pub(super) fn is_leap_enabled(&self, world: &World, leap: &Choice) -> bool {
        let Some(count) = self.leap_length(world, leap) else { return false };
        let tick = Choice::ticks(self.program(), 1);
        let is_blocked = |machine: &Machine, inside: &World| {
            machine.expandable(inside) != Ok(true) || !machine.is_enabled(inside, &tick)
        };

        let mut counters = self.tables.bounds.counters(tick.rule, &[]);
        counters.all(|(_, counter)| u64::from(world.remaining[counter]) >= count)
            && self.is_enabled(world, &tick)
            && self.find_in_leap(world, leap, &is_blocked).is_none()
    }

    /// Takes the ticks of a leap, whether or not they are enabled.
    #[cold]
    pub(super) fn run_leap(&self, world: &mut World, leap: &Choice) -> Result<(), Fault> {
        let count = self.leap_length(world, leap).ok_or_else(|| Fault {
            kind: FaultKind::TooLarge,
            span: self.leap_clocks().span,
            detail: "the number of ticks is out of range".into(),
        })?;

        match self.run_ticks(world, count, &|_, _| false) {
            Ok(after) => *world = self.assemble(after.parts()),
            Err(Stop::Fault(fault)) => return Err(fault),
            Err(Stop::Found(_)) => unreachable!("no world is wanted"),
        }
        Ok(())
    }

    fn leap_clocks(&self) -> &Clocks {
        self.program().clocks.as_ref().unwrap_or_else(|| unreachable!("ticks need clocks"))
    }

    /// The number of ticks of a leap, unless it is malformed or too long for the clocks.
    fn leap_length(&self, world: &World, leap: &Choice) -> Option<u64> {
        let count = leap.tick_count(self.program());
        if count == 0 || !leap.is_leap(self.program()) {
            return None;
        }

        let latest = (0..world.node_count()).filter_map(|node| self.clock(world, node)).max().unwrap_or(0);
        let end = (count as i64).checked_mul(self.leap_clocks().step)?.checked_add(latest)?;
        (end <= CLOCK_MAX_US).then_some(count)
    }

    /// The world after some ticks. Its parts are not interned.
    fn run_ticks(&self, world: &World, count: u64, is_wanted: Test<'_>) -> Result<World, Stop> {
        let machine: &Machine = self.inside_leaps.get_or_init(|| {
            let mut machine = Self::without_keys(WatchedEngine(Arc::clone(&self.engine)));
            machine.budget = Arc::clone(&self.budget);
            Box::new(machine)
        });
        let tick = Choice::ticks(self.program(), 1);

        let mut world = world.clone();
        let mut done = 0;
        let mut rounds = 0;
        let mut stride = count;
        while done < count {
            self.budget.poll(rounds);
            rounds += 1;

            done += 1;
            let near = machine.probe(&world, (done < count).then_some(is_wanted)).map_err(Stop::Fault)?;
            if near.is_wanted {
                return Err(Stop::Found(done));
            }
            let steady = self.steady_ticks(&world).saturating_sub(1).min(self.steady_ticks(&near.after));
            world = near.after;

            // The last tick is not tested, so it is taken by itself.
            let span = steady.min(stride).min((count - done).saturating_sub(1));
            if span > 1 && near.log.is_some() {
                let mut skipped = world.clone();
                let far = machine.skip_ticks(&mut skipped, &tick, span - 1);
                match far.and_then(|()| machine.probe(&skipped, Some(is_wanted))) {
                    Ok(far) if !far.is_wanted && far.log == near.log => {
                        world = far.after;
                        done += span;
                        stride = stride.saturating_mul(2);
                    }
                    _ => stride = (span / 2).max(2),
                }
            }
        }
        Ok(world)
    }

    /// Takes a tick, and tests the world after it.
    fn probe(&self, world: &World, test: Option<Test<'_>>) -> Result<Probe, Fault> {
        let mut after = world.clone();
        let (is_wanted, log) = logged(|| {
            let ticked = self.run_rule(&mut after, &Choice::ticks(self.program(), 1)).2;
            ticked.map(|()| test.is_some_and(|test| test(self, &after)))
        });
        let log = log.filter(|_| after.observers.value == world.observers.value);
        Ok(Probe { after, is_wanted: is_wanted?, log })
    }

    /// How many ticks can pass before the one in which a packet or a countdown reaches its next limit.
    fn steady_ticks(&self, world: &World) -> u64 {
        let clocks = self.leap_clocks();
        let mut nearest_us = i64::MAX;

        if let Some(delay) = clocks.delay {
            for packet in world.packets().iter().filter(|packet| !self.is_old(packet)) {
                nearest_us = nearest_us.min(delay - packet.fields()[3].as_int());
            }
        }

        for node in 0..world.node_count() {
            let kind = self.program().kind_of(node);
            for role in COUNTDOWN_ROLES {
                for (key, countdown) in countdowns(kind, world.node(node), role) {
                    let late = clocks.late_in(kind, role, key).unwrap_or(0);
                    let Countdown { left, slack, over } = Countdown::of(countdown);
                    let distance_us = match role {
                        // A pause counts only while its thread is ready, which shows after one tick.
                        FieldRole::Pauses => (over > 0).then_some(late - over),
                        _ => [left, slack, late - over].into_iter().find(|us| *us > 0),
                    };
                    nearest_us = nearest_us.min(distance_us.unwrap_or(i64::MAX));
                }
            }
        }
        ((nearest_us - 1).max(0) / clocks.step).unsigned_abs()
    }

    /// Takes [steady ticks](Self::steady_ticks) at once.
    fn skip_ticks(&self, world: &mut World, tick: &Choice, count: u64) -> Result<(), Fault> {
        for (_, counter) in self.tables.bounds.counters(tick.rule, &[]) {
            let remaining = &mut Arc::make_mut(&mut world.remaining)[counter];
            *remaining = remaining.saturating_sub(u32::try_from(count).unwrap_or(u32::MAX));
        }
        self.pass_time(world, tick, count, true)
    }
}
