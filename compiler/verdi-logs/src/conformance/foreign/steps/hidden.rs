//! The steps that no rule maps, and that may therefore happen between any two lines.

use super::super::rules::Rules;
use super::super::state::{State, Successor};
use super::super::values::is_irrefutable;
use super::{Packets, Stepper};
use crate::conformance::networks::LibraryNetwork;
use verdi_core::{Fire, Program, RuleId, Value};
use verdi_hir::hir::LogRole;
use verdi_machine::{Choice, Event, LoggedEvent, World};

/// The rules of the network that may have hidden steps.
pub(super) fn hiding_rules(
    program: &Program,
    rules: &Rules<'_>,
    shortcuts: Option<LibraryNetwork>,
) -> Vec<RuleId> {
    let is_left_out = |id: &RuleId| {
        shortcuts.is_some_and(|network| {
            let gives_inputs = program.fires(*id, |fire| matches!(fire, Fire::Input { .. }));
            [network.loss, network.copy].contains(&Some(*id)) || gives_inputs && rules.maps_all_inputs
        })
    };
    program.network.rules.keys().filter(|id| !is_left_out(id)).collect()
}

impl Stepper<'_> {
    /// Whether a state may have hidden steps, apart from packets that arrive again. This runs no handler.
    pub(in super::super) fn may_hide(&self, state: &State) -> bool {
        // A user's rule may read a clock.
        self.shortcuts.is_none() && self.program().time_of_steps.is_some()
            || self.hiding_rules.iter().any(|rule| !self.hidden_firings(&state.world, *rule).is_empty())
    }

    /// The states after one hidden step, those whose step has an effect first. `times` has the timestamps of
    /// the lines around it.
    pub(in super::super) fn after_hidden(
        &self,
        state: &State,
        packets: Packets,
        times: [Option<i64>; 2],
    ) -> Vec<Successor> {
        let has_two_times =
            self.program().time_of_steps.is_some() && times[1].is_some() && times[0] != times[1];
        let mut successors = Vec::new();
        for (attempt, time_us) in times.into_iter().take(1 + usize::from(has_two_times)).enumerate() {
            let mut timed = state.clone();
            self.set_clocks(&mut timed.world, time_us);
            let mut take = |from: &Successor, firing: Choice| {
                if self.reads_clock(&timed.world, &firing) || attempt == 0 {
                    successors.extend(self.take_hidden(&timed, from, firing, time_us));
                }
            };

            if packets == Packets::InFlight {
                let from = Successor::at(timed.clone());
                let firings =
                    self.hiding_rules.iter().flat_map(|rule| self.hidden_firings(&timed.world, *rule));
                firings.flat_map(|it| self.with_each_caller(&timed, it)).for_each(|it| take(&from, it));
                continue;
            }
            for packet in state.delivered.packets() {
                let (node, event) = arrival(packet);
                let Some(from) =
                    (!self.is_logged(node, &event)).then(|| self.with_copy(&timed, packet)).flatten()
                else {
                    continue;
                };
                let firings = self.firings_for(&from.state.world, &LoggedEvent::Event(node, event));
                firings.into_iter().for_each(|firing| take(&from, firing));
            }
        }
        successors.sort_by_key(|it| !it.has_effect);
        successors
    }

    fn take_hidden(
        &self,
        state: &State,
        from: &Successor,
        firing: Choice,
        time_us: Option<i64>,
    ) -> Vec<Successor> {
        let mut successors = Vec::new();
        for choice in self.completions(&from.state.world, firing) {
            let Ok((successor, ran)) = self.step(from, choice, None, time_us) else { continue };
            let has_line = ran.iter().any(|it| self.is_logged(it.node, &it.event));
            let mut after = successor.state.clone();
            self.set_clocks(&mut after.world, time_us);
            if !has_line && !self.is_idle(state, &after, &ran) {
                successors.push(successor);
            }
        }
        successors
    }

    /// The firings of a rule whose steps have no lines. A firing that a bound counts is excluded.
    fn hidden_firings(&self, world: &World, rule: RuleId) -> Vec<Choice> {
        let mut firings = self.firings_of(world, rule);
        firings.retain(|firing| {
            if !self.machine.counters_of(firing).is_empty() {
                return false;
            }
            let Some((node, event)) =
                self.machine.drawn_event(rule, &firing.args).or_else(|| self.own_event(world, firing))
            else {
                return true;
            };
            if let Event::Input { body, .. } = &event
                && !self.maps_each_value(node, body)
            {
                self.note_samples(body.tag());
            }
            !self.is_logged(node, &event)
        });
        firings
    }

    /// The event of a firing of the network. The start has one at each node.
    fn own_event(&self, world: &World, firing: &Choice) -> Option<(u32, Event)> {
        self.machine.has_started(world).then(|| self.event_of(world, firing))?
    }

    /// Whether a hidden step may depend on its time. No line has that, so a failure is then in doubt.
    fn reads_clock(&self, world: &World, firing: &Choice) -> bool {
        if self.kinds_with_clocks.is_empty() || !self.machine.has_started(world) {
            return false;
        }

        let reads = |(node, event): (u32, Event)| {
            event != Event::Crash && self.kinds_with_clocks.contains(&self.kind_id(node))
        };
        let may_read = self.shortcuts.is_none() || self.event_of(world, firing).is_some_and(reads);
        if may_read {
            self.doubt(|| {
                "a step without a line may read `now`, and only the times of the lines around it were tried"
                    .to_owned()
            });
        }
        may_read
    }

    /// Whether a rule maps the inputs with the constructor of one, whatever their values are.
    fn maps_each_value(&self, node: u32, input: &Value) -> bool {
        let name = self.values.ctor(self.program().special.input, input).shown_name();
        let mut rules = self.rules.of(node).into_iter().flat_map(|kind| kind.with_role(LogRole::Input));
        rules.any(|rule| rule.source.name == name && rule.source.fields.iter().all(is_irrefutable))
    }

    /// Whether a rule maps an event, so that it happens only at a line.
    pub(super) fn is_logged(&self, node: u32, event: &Event) -> bool {
        let program = self.program();
        let Some(kind) = self.rules.of(node) else { return false };
        kind.rules.iter().filter(|rule| kind.maps_step(rule)).any(|rule| {
            let source = rule.source;
            match (rule.role, event) {
                (LogRole::Input, Event::Input { body, .. }) => self
                    .values
                    .bind_event(&source.name, &source.fields, program.special.input, body)
                    .is_some(),
                (LogRole::Message | LogRole::Call, Event::Message { body, .. }) => {
                    self.bind_message(rule.role, source, body).is_some()
                }
                (LogRole::Timeout, Event::Timeout(timer)) => {
                    program.timers[*timer as usize].name == source.name
                }
                // A watcher may notice a crash before the line of the restart.
                (LogRole::Crash, Event::Crash) => !self.rules.watched.contains(&node),
                (LogRole::Crash, Event::Reboot) => true,
                _ => false,
            }
        })
    }
}

/// The receiver of a packet, and its event.
pub(super) fn arrival(packet: &Value) -> (u32, Event) {
    let fields = packet.fields();
    (fields[1].as_node(), Event::Message { src: fields[0].as_node(), body: fields[2].clone() })
}
