use super::Machine;
use super::event::sends_output;
use crate::{Choice, Choices, Fault, Fired, Milestones, Model, PremiseStatus, TimeFlow, World};
use verdi_core::{PropertyId, PropertyKind};

impl Machine {
    /// Whether the bound on packets forbids a step. It does not apply to a first world.
    pub(crate) fn has_too_many_packets(&self, choice: &Choice, after: &World) -> bool {
        let program = self.program();
        program
            .packets_max
            .is_some_and(|max| after.packet_count() > max && program.start != Some(choice.rule))
    }

    /// The worlds in which runs begin, and the runtime errors that replace some of them.
    pub fn initial_worlds(&self) -> impl Iterator<Item = Result<World, Fault>> + use<'_> {
        let (ready, starts) = match self.initial() {
            Ok(world) if !self.has_started(&world) => {
                let Choices { enabled, faults, .. } = self.choices(&world);
                let faults = faults.into_iter().map(|(_, fault)| Err(fault)).collect();
                (faults, Some(enabled.into_iter().map(move |choice| self.step(&world, &choice).after)))
            }
            only => (vec![only], None),
        };
        ready.into_iter().chain(starts.into_iter().flatten())
    }

    /// Whether one part of a property holds in a world.
    ///
    /// # Errors
    /// The fault of the evaluation.
    pub fn part_holds(&self, property: PropertyId, part: usize, world: &World) -> Result<bool, Fault> {
        let func = self.program().properties[property].parts[part].func;
        Ok(self.evaluate(world, func, &[])?.as_bool())
    }
}

impl Model for Machine {
    type World = World;
    type Key = Box<[u32]>;

    fn initial(&self) -> Result<World, Fault> {
        self.initial_step().1
    }

    fn key(&self, world: &World) -> Box<[u32]> {
        let program = self.program();
        let mut words = Vec::with_capacity(world.nodes.len() + 8 + 2 * world.packet_count() as usize);
        words.extend(world.nodes.iter().map(|node| node.id));
        if !program.network.vars.is_empty() {
            words.push(world.vars.id);
        }
        if program.keeps_trace {
            words.push(world.trace.id);
        }
        if !program.observers.is_empty() {
            words.push(world.observers.id);
        }
        self.tables.bounds.key(&world.remaining, &mut words);
        // The packets are last because only their number of words varies.
        world.packets.key(&mut words);
        words.into()
    }

    fn key_bytes(&self, key: &Box<[u32]>) -> usize {
        // The words, the fat pointer to them, and an estimate of the allocator's overhead.
        size_of_val::<[u32]>(key) + 32
    }

    fn choices(&self, world: &World) -> Choices {
        self.choices_of(world, self.program().network.rules.keys())
    }

    fn enabled_like(&self, world: &World, choice: &Choice) -> Vec<Choice> {
        if choice.is_leap(self.program()) {
            return Vec::from_iter(self.is_leap_enabled(world, choice).then(|| choice.clone()));
        }
        if self.program().start == Some(choice.rule) {
            return Vec::from_iter(self.completed_start(world, choice));
        }
        self.rule_choices(world, choice.rule, &|drawn| choice.args.starts_with(drawn)).enabled
    }

    fn fire(&self, world: &World, choice: &Choice) -> Fired<World> {
        let mut after = world.clone();
        match self.run_rule(&mut after, choice).2 {
            Err(fault) => Fired::Fault(fault),
            Ok(()) if self.has_too_many_packets(choice, &after) => Fired::TooManyPackets,
            Ok(()) => Fired::World(after),
        }
    }

    fn is_idle(&self, world: &World, choice: &Choice) -> bool {
        let mut after = world.clone();
        let (_, ran, result) = self.run_rule(&mut after, choice);
        result.is_ok() && !sends_output(&ran) && after.has_same_system_state(world)
    }

    fn is_stuck(&self, world: &World) -> bool {
        self.may_get_stuck() && Milestones::unrecorded(|| self.is_frozen(world))
    }

    fn may_stand_still(&self, world: &World) -> bool {
        self.time_flow(world) == TimeFlow::MayStop && !Milestones::unrecorded(|| self.finds_relief(world))
    }

    fn expandable(&self, world: &World) -> Result<bool, Fault> {
        let constraint = self.program().constraint;
        constraint.map_or(Ok(true), |func| Ok(self.evaluate(world, func, &[])?.as_bool()))
    }

    fn properties(&self) -> Vec<PropertyKind> {
        self.program().properties.values().map(|property| property.kind).collect()
    }

    fn holds(&self, property: PropertyId, world: &World) -> Result<bool, Fault> {
        for part in &self.program().properties[property].parts {
            if !self.evaluate(world, part.func, &[])?.as_bool() {
                return Ok(false);
            }
            if self.premises_of(part.func).is_some_and(|it| it.status() == PremiseStatus::Unconfirmed) {
                self.confirm_premises(part.func, world);
            }
        }
        Ok(self.failure(world, property).is_none())
    }

    fn depth_max(&self) -> Option<u64> {
        self.program().depth_max
    }
}
