//! What a reader may wrongly assume of timers: that they fire in order, and that they fire at all.

use super::Case;
use super::rerun::{Change, Failure};
use crate::check::rules::is_timeout;
use crate::trace::{Event, Step};
use verdi_core::{Micros, PropertyKind, Value};
use verdi_machine::{Choice, Effect, Model};

/// How a timer was armed in a run.
struct Arming {
    /// The number of the step.
    step: usize,
    /// The least and the greatest duration, in microseconds.
    from_us: i64,
    to_us: i64,
}

impl Case<'_> {
    /// For a run without clocks: a remark if it needs a long timer to fire before a short one of its node
    /// that was armed no later.
    pub(super) fn ignored_durations(&self) -> Option<String> {
        let program = self.program();
        if program.clocks.is_some() || self.trace.back.is_some() {
            return None;
        }

        self.trace.steps[1..].iter().find_map(|step| self.overtaken_timer(step))
    }

    fn overtaken_timer(&self, step: &Step) -> Option<String> {
        let timers = &self.program().timers;
        let (Event::Timeout { at, .. }, Some(&(_, fired))) = (&step.event, step.timers.first()) else {
            return None;
        };
        let node = *at as u32;
        let long = match timers[fired as usize].ends_waits() {
            true => self.as_declared(fired, self.start_of_wait(step)?.number),
            false => self.arming(node, fired, step.number)?,
        };

        let armed = self.worlds[step.number - 1].node(node).armed().iter().copied();
        armed.filter(|other| !timers[*other as usize].ends_waits()).find_map(|other| {
            let short = self.arming(node, other, step.number)?;
            let is_due_first = (1..long.from_us).contains(&short.to_us) && short.step <= long.step;
            (is_due_first && self.needs_order(other, step.number)).then(|| {
                format!(
                    "durations were ignored: in step {}, `{}` ({}) fires before `{}` ({}). \
                     Add `clocks(late: 0s)` to enforce them",
                    step.number,
                    timers[fired as usize].name,
                    Micros::exact(long.from_us),
                    timers[other as usize].name,
                    Micros::exact(short.to_us),
                )
            })
        })
    }

    /// How a timer got the deadline that it has before a step. `None` if the run does not show that.
    fn arming(&self, node: u32, timer: u32, before: usize) -> Option<Arming> {
        let program = self.program();
        for step in self.trace.steps[..before].iter().rev() {
            let number = step.number;
            let count = |effect: Effect| self.effects(number, node).filter(|it| **it == effect).count();
            let starts = count(Effect::StartTimer(timer));
            let is_stopped = count(Effect::StopTimer(timer)) > 0;

            let restarts = self.sites[number].restarts.iter().filter(|it| (it.0, it.1) == (node, timer));
            if let Some(&(.., us)) = restarts.clone().next_back() {
                // A `stop` and a plain `start` may have followed.
                let is_last = !is_stopped || starts == restarts.count();
                return is_last.then_some(Arming { step: number, from_us: us, to_us: us });
            }

            let fires =
                step.event.node() == Some(node as usize) && step.timers.iter().any(|it| it.1 == timer);
            if number == 0
                || fires
                || is_stopped
                || !self.worlds[number - 1].node(node).armed().contains(&timer)
            {
                // A transformer may keep a deadline in a crash, and a test may leave one in the first world.
                let is_kept = program.transformed.is_some() && matches!(step.event, Event::Reboot { .. });
                let begins = starts > 0 || program.timers[timer as usize].every;
                return (begins && !is_kept).then(|| self.as_declared(timer, number));
            }
        }
        None
    }

    fn as_declared(&self, timer: u32, step: usize) -> Arming {
        let timer = &self.program().timers[timer as usize];
        Arming { step, from_us: timer.from_us as i64, to_us: timer.to_us as i64 }
    }

    /// Whether the run may pass if another timer of the node fires just before a timeout.
    fn needs_order(&self, timer: u32, timeout: usize) -> bool {
        let mut wanted = self.trace.choice(timeout).clone();
        wanted.args.truncate(wanted.drawn(self.program()).len());
        for (position, _) in &self.trace.steps[timeout].timers {
            wanted.args[*position] = Value::unit(timer);
        }

        let enabled: Vec<Choice> = self.machine.enabled_like(&self.worlds[timeout - 1], &wanted);
        let fails =
            |choice| matches!(self.rerun(Change::Insert { choice, before: timeout }), Err(Failure::Violated));
        !enabled.first().is_some_and(fails)
    }

    /// For a run that goes quiet: a remark if a timer of the user is armed, but the network fires none.
    pub(super) fn unfired_timer(&self) -> Option<String> {
        let program = self.program();
        let kind = program.properties[self.property].kind;
        let fires = program.network.rules.keys().any(|rule| is_timeout(program, rule));
        if fires || !(kind.needs_graph() || kind == PropertyKind::NoDeadlock) {
            return None;
        }

        let world = self.worlds.last()?;
        let mut own_nodes = (0..world.node_count()).filter(|node| !self.trace.is_service[*node as usize]);
        let (node, timer) = own_nodes.find_map(|node| Some((node, *world.node(node).armed().first()?)))?;
        Some(format!(
            "the timer `{}` of {} is armed, but `{}` fires no timers; use `under timed`",
            program.timers[timer as usize].name,
            program.node_name(node),
            program.network.name,
        ))
    }
}
