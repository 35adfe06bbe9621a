//! What a reader may wrongly assume of timers: that they fire in order, and that they fire at all.

use super::Case;
use super::rerun::{Change, Failure};
use crate::check::rules::is_timeout;
use crate::trace::Event;
use verdi_core::{Micros, PropertyKind, Value};
use verdi_machine::{Choice, Model};

impl Case<'_> {
    /// For a run without clocks: a remark if it needs a long timer to fire before a short one of its node
    /// that was armed no later.
    pub(super) fn ignored_durations(&self) -> Option<String> {
        let program = self.program();
        if program.clocks.is_some() || self.trace.back.is_some() {
            return None;
        }

        for step in &self.trace.steps[1..] {
            let (Event::Timeout { at, .. }, Some(&(_, fired))) = (&step.event, step.timers.first()) else {
                continue;
            };
            let node = *at as u32;
            let long = &program.timers[fired as usize];
            let since = self.armed_since(node, fired, step.number);

            for &other in self.worlds[step.number - 1].node(node).armed() {
                let short = &program.timers[other as usize];
                let is_due_first = (1..long.from_us).contains(&short.to_us) && !short.ends_waits();
                if is_due_first
                    && self.armed_since(node, other, step.number) <= since
                    && self.needs_order(other, step.number)
                {
                    let [first, second] = [long.from_us, short.to_us].map(|us| Micros::exact(us as i64));
                    return Some(format!(
                        "durations were ignored: in step {}, `{}` ({first}) fires before `{}` ({second}). \
                         Add the clause `clocks` to enforce them",
                        step.number, long.name, short.name,
                    ));
                }
            }
        }
        None
    }

    /// The number of the step that has armed a timer which is armed before another step.
    fn armed_since(&self, node: u32, timer: u32, before: usize) -> usize {
        let fires = |number: usize| {
            let step = &self.trace.steps[number];
            step.event.node() == Some(node as usize) && step.timers.iter().any(|(_, it)| *it == timer)
        };
        let arms =
            |number: &usize| fires(*number) || !self.worlds[number - 1].node(node).armed().contains(&timer);
        (1..before).rfind(arms).unwrap_or(0)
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
