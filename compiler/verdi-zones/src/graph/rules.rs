//! The edges of the network's rules.

use super::urgency::Urgent;
use super::{Builder, Edge};
use crate::code::Path;
use crate::code::term::may_be_equal;
use crate::finding::Finding;
use crate::work::Halt;
use crate::zone::Atom;
use crate::{Obstacle, Reason};
use verdi_core::{FaultKind, RuleId, Value};
use verdi_explore::{ErrorHorizon, FaultSite};
use verdi_machine::{Choice, Fault, Milestones, PacketMove, Step, TimedSubject, World};

/// What a rule does on one path.
enum Attempt {
    Disabled,
    /// A domain or the guard has a runtime error.
    Failed(Fault),
    Taken(Box<Step<World>>, Option<TimedSubject>),
}

impl Builder<'_, '_, '_> {
    /// Adds all steps that take no time, and notes where the subjects of urgent ones are enabled.
    pub(super) fn add_rules(&mut self, urgent: &mut [Urgent]) -> Result<(), Halt> {
        let program = self.graph.program;
        for (id, rule) in &program.network.rules {
            if program.passes_time(id) || program.start == Some(id) {
                continue;
            }

            let may_hold_time = !urgent.is_empty() && self.graph.machine.timed_subject(id).is_some();
            let attempts = self.paths(rule.span, |it| it.attempt(id))?;
            for (path, (_, attempt)) in &attempts {
                // Time would wait for a step that only other offsets enable.
                if may_hold_time && path.is_loose && !matches!(attempt, Attempt::Taken(_, Some(_))) {
                    self.add_obstacle(
                        &path.guard,
                        Obstacle { span: rule.span, reason: Reason::LooseUrgency },
                    );
                }

                let is_drawn = |packet: &Value| attempts.iter().any(|(_, (args, _))| args.contains(packet));
                match attempt {
                    Attempt::Disabled => {}
                    Attempt::Failed(fault) => self.add_error(&path.guard, None, fault),
                    Attempt::Taken(step, _) if self.selects_by_position(step, &is_drawn) => {
                        self.add_obstacle(
                            &path.guard,
                            Obstacle { span: rule.span, reason: Reason::SimilarPackets },
                        );
                    }
                    Attempt::Taken(step, subject) => self.add_step(path, step, subject.as_ref(), urgent)?,
                }
            }
        }
        Ok(())
    }

    /// Draws the values of a rule's binders. Returns whether there are any, and its guard holds for them.
    pub(super) fn draw(&self, firing: &mut Choice) -> Result<bool, Fault> {
        let machine = &self.graph.machine;
        let rule = &self.graph.program.network.rules[firing.rule];
        for binder in &rule.binders {
            let domain = machine.evaluate(&self.world, binder.domain, &firing.args)?;
            let Some(drawn) = self.graph.code.pick(domain.as_list()) else { return Ok(false) };
            firing.args.push(drawn);
        }
        rule.guard.map_or(Ok(true), |guard| Ok(machine.evaluate(&self.world, guard, &firing.args)?.as_bool()))
    }

    /// What a rule draws, and what comes of it.
    fn attempt(&self, rule: RuleId) -> (Vec<Value>, Attempt) {
        let machine = &self.graph.machine;
        let mut firing = Choice { rule, args: Vec::new() };
        match self.draw(&mut firing) {
            Ok(true) if !machine.overtakes(&self.world, &firing) => {}
            Ok(_) => return (firing.args, Attempt::Disabled),
            Err(fault) => return (firing.args, Attempt::Failed(fault)),
        }

        // A step that a bound forbids only shows whether it would be enabled.
        let take = || machine.step_picking(&self.world, &firing, &|_, among| self.graph.code.pick(among));
        let step =
            if self.forbidding_bounds(&firing).is_empty() { take() } else { Milestones::unrecorded(take) };
        let is_refused = step.after.as_ref().is_err_and(|fault| fault.kind == FaultKind::NothingToChoose);
        if is_refused && !step.ran.iter().any(|ran| ran.event.is_forced()) {
            return (firing.args, Attempt::Disabled);
        }
        let subject = machine.subject_of(&self.world, &step);
        (firing.args, Attempt::Taken(Box::new(step), subject))
    }

    /// Whether the machine might take another packet than the one that a step takes. It sorts equal packets
    /// by age, and removes the first of equal ones from a queue. That does not matter if the rule treats
    /// both alike.
    fn selects_by_position(&self, step: &Step<World>, is_drawn: &dyn Fn(&Value) -> bool) -> bool {
        let packets = &self.instance.world.packets;
        let moved = step.moved.iter().map(|(PacketMove::Added(packet) | PacketMove::Removed(packet))| packet);

        moved.clone().any(|taken| {
            let Some(position) = packets.iter().position(|packet| packet == taken) else { return false };
            let is_similar = |(at, other): &(usize, &Value)| match self.graph.shapes.keeps_order(taken) {
                true => *at < position && may_be_equal(taken, other),
                false => taken.fields()[..3] == other.fields()[..3],
            };
            let mut similar = packets.iter().enumerate().filter(is_similar).map(|(_, other)| other);
            let is_own = step.choice.args.contains(taken);
            similar.any(|other| !(moved.clone().any(|it| it == other) || is_own && is_drawn(other)))
        })
    }

    fn add_step(
        &mut self,
        path: &Path,
        step: &Step<World>,
        subject: Option<&TimedSubject>,
        urgent: &mut [Urgent],
    ) -> Result<(), Halt> {
        // Time waits for a step even if a bound forbids it.
        let is_held_back = self.add_bounds(&path.guard, &step.choice);
        let mut subjects = Vec::new();
        for own in urgent.iter_mut().filter(|it| Some(&it.subject) == subject) {
            own.enable(&path.guard);
            subjects.push(own.var());
        }

        let program = self.graph.program;
        match &step.after {
            _ if is_held_back => {}
            Err(fault) => self.add_error(&path.guard, Some(&step.choice), fault),
            Ok(after) if program.packets_max.is_some_and(|max| after.packet_count() > max) => {
                self.add_finding(&path.guard, None, Finding::TooManyPackets);
            }
            Ok(after) => {
                let handler =
                    step.ran.first().and_then(|it| program.kind_of(it.node).handlers.get(it.handler?));
                let target =
                    self.target(after.parts(), handler.map_or(self.graph.code.clocks.span, |it| it.span))?;
                self.steps
                    .edges
                    .push(Edge { subjects, ..Edge::new(&path.guard, Some(&step.choice), target) });
            }
        }
        Ok(())
    }

    pub(super) fn add_error(&mut self, guard: &[Atom], choice: Option<&Choice>, fault: &Fault) {
        let horizon = ErrorHorizon::of(fault, FaultSite::Step).unwrap_or(ErrorHorizon::Program);
        self.add_finding(guard, choice, Finding::Error(horizon));
    }
}
