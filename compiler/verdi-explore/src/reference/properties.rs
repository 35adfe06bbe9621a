//! Checks worlds and steps against the properties, and keeps the first run that answers each.

use crate::{Answer, FaultSite, Run};
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::{Choice, Fault, Model};

/// The answers so far. Methods take a function that rebuilds the run to the current world, because few worlds
/// answer anything.
pub(crate) struct PropertyChecker {
    kinds: Vec<PropertyKind>,
    answers: Vec<Answer>,
    /// The properties to evaluate in each world, ascending: the unanswered ones, or all as long as the search
    /// looks for faults.
    open: Vec<PropertyId>,
    /// See [`crate::Options::background`].
    background: Vec<PropertyId>,
    fault: Option<Run>,
}

impl PropertyChecker {
    pub(crate) fn new(kinds: Vec<PropertyKind>, background: &[PropertyId]) -> Self {
        let evaluated = |kind| matches!(kind, PropertyKind::Invariant | PropertyKind::Reach);
        let open = ids(&kinds).filter(|&(_, kind)| evaluated(kind)).map(|(id, _)| id).collect();
        let answers = vec![Answer::NotFound; kinds.len()];
        Self { kinds, answers, open, background: background.to_vec(), fault: None }
    }

    /// Evaluates the properties in a new world.
    pub(crate) fn world<M: Model>(&mut self, model: &M, world: &M::World, path: impl Fn() -> Vec<Choice>) {
        for property in self.open.clone() {
            let violates = self.kinds[property.as_u32() as usize] == PropertyKind::Invariant;
            match model.holds(property, world) {
                Ok(holds) if holds == violates || self.is_answered(property) => {}
                Ok(_) => self.answer(property, Run { choices: path(), fault: None }),
                Err(fault) => {
                    if !self.is_answered(property) {
                        self.answers[property.as_u32() as usize] = Answer::FAULTS;
                    }
                    self.fault(fault, FaultSite::Property(property), &path);
                }
            }
        }
        if !self.seeks_faults() {
            let mut open = std::mem::take(&mut self.open);
            open.retain(|property| !self.is_answered(*property));
            self.open = open;
        }
    }

    /// Whether a fault would answer anything.
    fn seeks_faults(&self) -> bool {
        match self.kinds.contains(&PropertyKind::NoFault) {
            true => !self.unanswered(PropertyKind::NoFault).is_empty(),
            false => self.fault.is_none(),
        }
    }

    /// Records a fault after the choices of a run.
    pub(crate) fn fault(&mut self, fault: Fault, site: FaultSite, path: impl Fn() -> Vec<Choice>) {
        if !self.seeks_faults() {
            return;
        }
        let properties = self.unanswered(PropertyKind::NoFault);
        let run = Run { choices: path(), fault: Some((fault, site)) };
        if properties.is_empty() {
            self.fault = Some(run);
            return;
        }
        for property in properties {
            self.answer(property, run.clone());
        }
    }

    /// Whether a deadlock would answer anything.
    pub(crate) fn seeks_deadlocks(&self) -> bool {
        !self.unanswered(PropertyKind::NoDeadlock).is_empty()
    }

    /// Records a deadlock.
    pub(crate) fn deadlock(&mut self, path: impl Fn() -> Vec<Choice>) {
        for property in self.unanswered(PropertyKind::NoDeadlock) {
            self.answer(property, Run { choices: path(), fault: None });
        }
    }

    /// Whether some property is awaited, and all awaited properties are answered.
    pub(crate) fn done(&self) -> bool {
        let mut kind = ids(&self.kinds).filter(|(id, _)| !self.background.contains(id)).peekable();
        kind.peek().is_some() && kind.all(|(id, _)| self.is_answered(id))
    }

    /// The answers, and the first fault if no property asks for faults.
    pub(crate) fn finish(self) -> (Vec<Answer>, Option<Run>) {
        (self.answers, self.fault)
    }

    fn unanswered(&self, kind: PropertyKind) -> Vec<PropertyId> {
        ids(&self.kinds).filter(|&(id, of)| of == kind && !self.is_answered(id)).map(|(id, _)| id).collect()
    }

    fn is_answered(&self, property: PropertyId) -> bool {
        self.answers[property.as_u32() as usize].is_found()
    }

    fn answer(&mut self, property: PropertyId, run: Run) {
        self.answers[property.as_u32() as usize] = Answer::Found(run);
    }
}

fn ids(kinds: &[PropertyKind]) -> impl Iterator<Item = (PropertyId, PropertyKind)> {
    (0..).map(PropertyId::from_u32).zip(kinds.iter().copied())
}
