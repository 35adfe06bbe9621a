//! The edges of the network's rules.

use super::urgency::Urgent;
use super::{Builder, Edge};
use crate::code::Path;
use crate::finding::Finding;
use crate::work::Halt;
use crate::zone::{Atom, Var};
use verdi_core::{FaultKind, RuleId, Value};
use verdi_explore::{ErrorHorizon, FaultSite};
use verdi_machine::{Choice, Fault, Milestones, Step, TimedSubject, World};

/// What a rule does on one path.
struct Attempt {
    drawn: Vec<Value>,
    /// Whether what it draws, or its guard, depends on the offsets of loose clocks.
    is_drawn_loosely: bool,
    /// `None` if it is disabled. An error is one of a domain or of the guard.
    step: Result<Option<Step<World>>, Fault>,
    subject: Option<TimedSubject>,
}

impl Builder<'_, '_, '_> {
    /// Adds all steps that take no time, and notes where the subjects of urgent ones are enabled.
    pub(super) fn add_rules(&mut self, urgent: &mut [Urgent]) -> Result<(), Halt> {
        let program = self.graph.program;
        for (id, rule) in &program.network.rules {
            if program.passes_time(id) || program.start == Some(id) {
                continue;
            }

            let attempts = self.paths(rule.span, |it| it.attempt(id))?;
            for (path, attempt) in &attempts {
                match &attempt.step {
                    Ok(None) => {}
                    Err(fault) => self.add_error(&path.guard, None, fault),
                    Ok(Some(step)) => {
                        // Time waits for a step even if a bound forbids it.
                        let mut subjects = Vec::new();
                        for own in
                            urgent.iter_mut().filter(|it| Some(&it.subject) == attempt.subject.as_ref())
                        {
                            own.enable(certainly_enabled(path, attempt, &attempts));
                            subjects.push(own.var());
                        }
                        self.add_step(path, step, subjects)?;
                    }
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

    fn attempt(&self, rule: RuleId) -> Attempt {
        let machine = &self.graph.machine;
        let mut firing = Choice { rule, args: Vec::new() };
        let is_enabled =
            self.draw(&mut firing).map(|holds| holds && !machine.overtakes(&self.world, &firing));
        let is_drawn_loosely = self.graph.code.is_path_loose();

        let step = is_enabled.map(|is_enabled| if is_enabled { self.take(&firing) } else { None });
        let subject = step.iter().flatten().find_map(|step| machine.subject_of(&self.world, step));
        Attempt { drawn: firing.args, is_drawn_loosely, step, subject }
    }

    /// The step of a firing, unless its handler refuses it.
    fn take(&self, firing: &Choice) -> Option<Step<World>> {
        let take =
            || self.graph.machine.step_picking(&self.world, firing, &|_, among| self.graph.code.pick(among));
        // A step that a bound forbids only shows whether it would be enabled.
        let step =
            if self.forbidding_bounds(firing).is_empty() { take() } else { Milestones::unrecorded(take) };

        let is_refused = step.after.as_ref().is_err_and(|fault| fault.kind == FaultKind::NothingToChoose);
        (!is_refused || step.ran.iter().any(|ran| ran.event.is_forced())).then_some(step)
    }

    fn add_step(&mut self, path: &Path, step: &Step<World>, subjects: Vec<Var>) -> Result<(), Halt> {
        if self.add_bounds(&path.guard, &step.choice) {
            return Ok(());
        }

        let program = self.graph.program;
        match &step.after {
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

/// Where the subject of an attempt has a step with all offsets of loose clocks. Time must not wait for a step
/// that only other offsets enable.
fn certainly_enabled<'p>(path: &'p Path, attempt: &Attempt, all: &[(Path, Attempt)]) -> &'p [Atom] {
    let mut alternatives = all.iter().filter(|(path, other)| path.is_loose() && other.drawn == attempt.drawn);
    let may_be_disabled = path.is_loose()
        && (attempt.is_drawn_loosely || alternatives.any(|(_, other)| other.subject != attempt.subject));
    if may_be_disabled { &path.certain } else { &path.guard }
}
