//! What the machine does by itself: the functions that it runs in a step, the values that it passes between
//! them, and the ints that it computes with.

use super::{BodyId, Effect, Flow, Place};
use crate::{FieldId, FieldRole, Fire, FuncId, KindId, ObserverId, Part, Rule, RuleAction, VarId};

// The layouts of `SpecialTypes`.
const PACKET_BODY: Part = Part::Field(0, 2);
const PACKET_AGE: Part = Part::Field(0, 3);
const INVOCATION_BODY: Part = Part::Field(0, 1);
const INPUT_BODY: Part = Part::Field(0, 2);
const OUTPUT_BODY: Part = Part::Field(1, 2);

/// A part of a world that holds values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorldPlace {
    /// A field of the nodes of a kind.
    Field(KindId, FieldId),
    /// A packet in flight.
    Packet,
    /// A variable of the network.
    Var(VarId),
    /// The state of a monitor.
    Monitor(ObserverId),
}

/// The functions of all kinds, by event.
#[derive(Default)]
pub(super) struct Handlers {
    start: Vec<BodyId>,
    input: Vec<BodyId>,
    message: Vec<BodyId>,
    timeout: Vec<BodyId>,
    reboot: Vec<BodyId>,
}

impl Flow<'_> {
    pub(in crate::reduce) fn stored(&mut self, holder: WorldPlace) -> Place {
        *self.world.entry(holder).or_insert_with(|| self.places.fresh())
    }

    pub(in crate::reduce) fn message(&mut self) -> Place {
        let packet = self.stored(WorldPlace::Packet);
        self.places.part(packet, PACKET_BODY)
    }

    pub(super) fn output(&mut self) -> Place {
        self.places.part(self.event, OUTPUT_BODY)
    }

    pub(super) fn invocation(&mut self) -> Place {
        let invocation = self.places.fresh();
        let input = self.places.part(self.event, INPUT_BODY);
        self.places.join_part(invocation, INVOCATION_BODY, input);
        invocation
    }

    /// Follows all functions that the machine runs. Returns the outline of any one step or property.
    pub(super) fn run_machine(&mut self) -> Vec<Effect> {
        let program = self.program;
        self.declare_world();
        self.follow_handlers();
        let monitors = self.follow_monitors();

        // Initial values and inputs come back at any time, so they must not exceed the floor. A raise in
        // their code rules its family out, as one in a loop does.
        let initial = vec![Effect::Run(self.follow_initial_values())];
        let mut alternatives = vec![vec![Effect::Loop(initial)]];

        for (id, rule) in &program.network.rules {
            let mut step = self.follow_rule(rule);
            if program.start == Some(id) {
                step.push(Effect::RunAtNodes(self.handlers.start.clone(), program.nodes.len() as i64));
            }
            step.extend_from_slice(&monitors);
            alternatives.push(step);
        }

        let parts = program.properties.values().flat_map(|property| &property.parts);
        for func in parts.map(|part| part.func).chain(program.constraint) {
            alternatives.push(vec![Effect::Call(self.call(func, &[], &[]).body)]);
        }
        vec![Effect::Branch(alternatives)]
    }

    fn declare_world(&mut self) {
        let program = self.program;
        for (kind, info) in &program.kinds {
            for (id, field) in &info.fields {
                let place = self.stored(WorldPlace::Field(kind, id));
                self.origins.add_field(place, kind, id);
                match field.role {
                    FieldRole::Clock | FieldRole::Tickets => self.places.pin(place),
                    FieldRole::Countdowns | FieldRole::Deadlines | FieldRole::Pauses | FieldRole::Notices => {
                        self.places.pin_part(place, Part::Items);
                    }
                    FieldRole::Plain | FieldRole::Internal | FieldRole::Held(_) => {}
                    FieldRole::Waits | FieldRole::Replies | FieldRole::Armed(_) => {}
                    FieldRole::Crashed
                    | FieldRole::Running
                    | FieldRole::Up
                    | FieldRole::Process
                    | FieldRole::Processes => {}
                }
            }
        }

        let packet = self.stored(WorldPlace::Packet);
        self.places.pin_part(packet, PACKET_AGE);
    }

    fn follow_handlers(&mut self) {
        let program = self.program;
        let message = self.message();
        let input = self.places.part(self.event, INPUT_BODY);
        let without_ints = self.places.fresh();
        self.places.pin(without_ints);

        let mut fires = program.functions.values().flat_map(|function| function.body.fires());
        let reboots = fires.any(|fire| matches!(fire, Fire::Reboot(_)));

        let mut handlers = Handlers::default();
        for kind in program.kinds.values() {
            let mut follow = |func: Option<FuncId>, args: &[Place]| Some(self.call(func?, args, &[]).body);
            handlers.start.extend(follow(kind.on_start, &[]));
            handlers.input.extend(follow(kind.on_input, &[without_ints, input]));
            handlers.message.extend(follow(kind.on_message, &[without_ints, message]));
            handlers.timeout.extend(follow(kind.on_timeout, &[without_ints]));
            handlers.reboot.extend(follow(kind.on_reboot.filter(|_| reboots), &[]));
        }
        self.handlers = handlers;
    }

    /// Returns the outline of what the monitors do after a step.
    fn follow_monitors(&mut self) -> Vec<Effect> {
        let program = self.program;
        let mut outline = Vec::new();
        for (id, observer) in &program.observers {
            let Some(monitor) = observer.monitor() else { continue };
            let state = self.stored(WorldPlace::Monitor(id));
            let event = self.event;
            let mut follow = |func: FuncId, args: &[Place]| {
                let instance = self.call(func, args, &[]);
                self.places.join(state, instance.result);

                // The monitor's next handler goes on from this result.
                self.origins.add_sink(instance.result);
                instance.body
            };
            outline.extend(monitor.on_event.map(|func| Effect::ForEachEvent(follow(func, &[state, event]))));
            outline.extend(monitor.on_step.map(|func| Effect::Call(follow(func, &[state]))));
        }
        outline
    }

    fn follow_initial_values(&mut self) -> Vec<BodyId> {
        let program = self.program;
        let inputs = self.places.fresh();
        let invocation = self.invocation();
        self.places.join_part(inputs, Part::Items, invocation);

        let mut values = Vec::new();
        for (kind, info) in &program.kinds {
            values.push((info.inputs, inputs));
            for (id, field) in &info.fields {
                values.push((field.init, self.stored(WorldPlace::Field(kind, id))));
            }
        }
        for (id, var) in &program.network.vars {
            values.push((var.init, self.stored(WorldPlace::Var(id))));
        }
        for (id, observer) in &program.observers {
            if let Some(monitor) = observer.monitor() {
                values.push((monitor.init, self.stored(WorldPlace::Monitor(id))));
            }
        }

        let mut bodies = Vec::new();
        for (func, place) in values {
            let instance = self.call(func, &[], &[]);
            self.places.join(place, instance.result);
            bodies.push(instance.body);
        }
        bodies
    }

    fn follow_rule(&mut self, rule: &Rule) -> Vec<Effect> {
        let mut outline = Vec::new();
        let mut drawn = Vec::new();
        for binder in &rule.binders {
            let domain = self.call(binder.domain, &drawn, &[]);
            drawn.push(self.places.part(domain.result, Part::Items));
            outline.push(Effect::Run(vec![domain.body]));
        }

        for func in rule.guard.into_iter().chain([rule.body]) {
            outline.push(Effect::Call(self.call(func, &drawn, &[]).body));
        }
        outline
    }

    /// Follows an action whose first operand is at `subject`.
    ///
    /// The releases that follow an event add nothing to the stride. Their handler is generated, comes before
    /// any `on message _`, and only forgets tickets.
    pub(super) fn follow_rule_action(&mut self, action: &RuleAction, subject: Place) -> Option<Effect> {
        // A handler, a monitor or the rest of the rule can read the value in the same step.
        self.origins.add_sink(subject);

        let target = match action {
            RuleAction::StoreVar(var, _) => self.stored(WorldPlace::Var(*var)),
            RuleAction::AddPacket(_) | RuleAction::RemovePacket(_) | RuleAction::Fire(Fire::Deliver(_)) => {
                self.stored(WorldPlace::Packet)
            }
            RuleAction::Fire(Fire::Input { .. }) => self.invocation(),
            RuleAction::Fire(Fire::Timeout { .. } | Fire::Crash(_) | Fire::Reboot(_)) => subject,
        };
        self.places.join(target, subject);

        let RuleAction::Fire(fire) = action else { return None };
        match fire {
            Fire::Input { .. } => {
                Some(Effect::Branch(vec![vec![Effect::Event, Effect::Run(self.handlers.input.clone())]]))
            }
            Fire::Deliver(_) => Some(Effect::Run(self.handlers.message.clone())),
            Fire::Timeout { .. } => Some(Effect::Run(self.handlers.timeout.clone())),
            Fire::Reboot(_) => Some(Effect::Run(self.handlers.reboot.clone())),
            Fire::Crash(_) => None,
        }
    }
}
