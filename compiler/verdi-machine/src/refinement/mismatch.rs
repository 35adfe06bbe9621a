//! What is known of a step that has no counterpart in the subject.

use super::search::Search;
use super::{LIFTED_STEPS_MAX, Obstacle, RefinementMachine};
use crate::{Choice, Fault, Model, NodeEvent, Step, World};
use verdi_core::{MappingSource, Value};

/// A concrete step without a counterpart in the subject.
#[derive(Clone, Debug)]
pub struct Mismatch {
    /// The subject's world before the step; `None` for a first world.
    pub before: Option<World>,
    /// The subject's world after the step.
    pub after: World,
    /// The inputs and outputs of the step that the subject has too, as values of its event type.
    pub events: Vec<Value>,
    /// Why the step's calls of the subject are no witness.
    pub obstacle: Option<Obstacle>,
    /// Whether a transformer's step might correspond to more steps than were searched.
    pub is_doubtful: bool,
    /// The step of a specification that is most like it.
    pub nearest: Option<NearestStep>,
    /// The steps of a specification that it corresponds to, if they are a few more than `steps` allows.
    pub longer: Vec<Vec<NodeEvent>>,
}

/// A step of a specification.
#[derive(Clone, Debug)]
pub struct NearestStep {
    /// What happens at nodes.
    pub ran: Vec<NodeEvent>,
    /// Its shared inputs and outputs.
    pub events: Vec<Value>,
    /// The world after it.
    pub after: World,
}

impl RefinementMachine<'_> {
    /// The details of the step that led to a broken world.
    ///
    /// # Errors
    /// The fault of the refinement mapping.
    pub fn mismatch(&self, before: Option<(&World, &Choice)>, after: &World) -> Result<Mismatch, Fault> {
        let mut found = Mismatch {
            before: None,
            after: self.lifted(after)?,
            events: Vec::new(),
            obstacle: None,
            is_doubtful: false,
            nearest: None,
            longer: Vec::new(),
        };
        let Some((world, choice)) = before.filter(|(world, _)| self.machine.has_started(world)) else {
            let start = before.map(|(world, choice)| self.machine.step(world, choice).ran);
            found.events = self.shared_events(&start.unwrap_or_else(|| self.machine.initial_step().0));
            return Ok(found);
        };

        let before = self.lifted(world)?;
        found.events = self.events(world, choice, &self.machine.step(world, choice));
        let search = || self.search(before.clone(), &found.after, &found.events, LIFTED_STEPS_MAX);
        match &self.mapping.source {
            MappingSource::Lift(lift) => {
                found.is_doubtful = !(lift.keeps_states || lift.machine) && matches!(search(), Search::Limit);
                found.obstacle = self.replay_calls(world, choice).err().flatten();
            }
            MappingSource::Fields(_) => {
                if let Search::Found(path) = search() {
                    found.longer = path;
                }
                found.nearest = self.nearest_step(&before, &found);
            }
        }
        Ok(Mismatch { before: Some(before), ..found })
    }

    /// The step that has the same input, or else the one after which the fewest fields differ.
    fn nearest_step(&self, before: &World, mismatch: &Mismatch) -> Option<NearestStep> {
        let input = |events: &[Value]| events.first().filter(|event| event.tag() == 0).cloned();
        let steps = self.subject.choices(before).enabled.into_iter().filter_map(|choice| {
            let Step { ran, after, .. } = self.subject.step(before, &choice);
            let is_accepted = ran.iter().any(|it| it.handler.is_some());
            Some(NearestStep {
                events: self.subject_events(&ran),
                ran,
                after: after.ok().filter(|_| is_accepted)?,
            })
        });
        steps.min_by_key(|step| {
            let differences = self.subject.diff(&step.after, &mismatch.after).len();
            (input(&step.events) != input(&mismatch.events), differences, step.events != mismatch.events)
        })
    }
}
