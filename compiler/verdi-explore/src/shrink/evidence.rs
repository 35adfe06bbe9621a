use crate::{FaultSite, Run};
use verdi_core::{PropertyId, PropertyKind};
use verdi_machine::{Choice, Fault, Model};

/// What the last world of a run shows. Every shorter run has to show the same.
pub(super) enum Evidence {
    /// The property is violated.
    Violated(PropertyId),
    /// The property is satisfied.
    Reached(PropertyId),
    Deadlock,
    /// A choice is enabled whose step faults.
    Step(Choice, Fault),
    /// A guard, a domain, a property or the constraint faults.
    Fault(FaultSite, Fault),
}

impl Evidence {
    /// The evidence of a run, and the choices that lead to the world that shows it.
    pub(super) fn of<'r, M: Model>(
        model: &M,
        property: PropertyId,
        run: &'r Run,
    ) -> Option<(Self, &'r [Choice])> {
        let kind = *model.properties().get(property.as_u32() as usize)?;
        let choices = run.choices.as_slice();
        let evidence = match (&run.fault, kind) {
            (Some((fault, FaultSite::Step)), _) => {
                let (last, choices) = choices.split_last()?;
                return Some((Self::Step(last.clone(), fault.clone()), choices));
            }
            (Some((fault, site)), _) => Self::Fault(*site, fault.clone()),
            (None, PropertyKind::Invariant) => Self::Violated(property),
            (None, PropertyKind::Reach) => Self::Reached(property),
            (None, PropertyKind::NoDeadlock) => Self::Deadlock,
            (
                None,
                PropertyKind::NoFault
                | PropertyKind::LeadsTo
                | PropertyKind::Eventually(_)
                | PropertyKind::SettledInvariant
                | PropertyKind::SettledReach,
            ) => {
                return None;
            }
        };
        Some((evidence, choices))
    }

    /// Whether a world shows it.
    pub(super) fn given_by<M: Model>(&self, model: &M, world: &M::World) -> bool {
        match self {
            Self::Violated(property) => model.holds(*property, world) == Ok(false),
            Self::Reached(property) => model.holds(*property, world) == Ok(true),
            Self::Deadlock => {
                model.expandable(world) == Ok(true) && model.is_dead(world, &model.choices(world))
            }
            Self::Step(..) | Self::Fault(..) => self.fault(model, world).is_some(),
        }
    }

    /// The run whose choices lead to a world that shows it.
    pub(super) fn run<M: Model>(&self, model: &M, mut choices: Vec<Choice>) -> Run {
        // The detail may name values, which may differ from those of the longer run.
        let found = |choices: &[Choice], fault: &Fault| {
            let world = crate::replay(model, choices).ok().and_then(|mut worlds| worlds.pop());
            world.and_then(|world| self.fault(model, &world)).unwrap_or_else(|| fault.clone())
        };
        let fault = match self {
            Self::Violated(_) | Self::Reached(_) | Self::Deadlock => None,
            Self::Fault(site, fault) => Some((found(&choices, fault), *site)),
            Self::Step(last, fault) => {
                let found = found(&choices, fault);
                choices.push(last.clone());
                Some((found, FaultSite::Step))
            }
        };
        Run { choices, fault }
    }

    /// The fault that a world shows, if it has the same kind and place.
    fn fault<M: Model>(&self, model: &M, world: &M::World) -> Option<Fault> {
        let same =
            |fault: &Fault, expected: &Fault| fault.kind == expected.kind && fault.span == expected.span;
        match self {
            Self::Step(choice, expected) => match crate::step(model, world, choice) {
                Err(crate::ReplayFailure::Fault(fault)) if same(&fault, expected) => Some(fault),
                _ => None,
            },
            Self::Fault(FaultSite::Property(property), expected) => {
                model.holds(*property, world).err().filter(|fault| same(fault, expected))
            }
            Self::Fault(FaultSite::Constraint, expected) => {
                model.expandable(world).err().filter(|fault| same(fault, expected))
            }
            Self::Fault(FaultSite::Rule(rule), expected) => {
                let is_expandable = model.expandable(world) == Ok(true);
                let mut faults = model.choices(world).faults.into_iter().filter(|_| is_expandable);
                faults.find(|(at, fault)| at == rule && same(fault, expected)).map(|(_, fault)| fault)
            }
            // The evidence of a faulting step is `Self::Step`.
            Self::Fault(FaultSite::Step, _) => None,
            Self::Violated(_) | Self::Reached(_) | Self::Deadlock => None,
        }
    }
}
