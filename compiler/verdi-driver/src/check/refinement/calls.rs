//! Records which handlers of its subject a step of a transformed system runs.

use crate::trace::recorded::{Call, RecordingInterp};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use verdi_core::{InnerHandler, Program, RefinementMapping};
use verdi_machine::{Choice, Event, Machine, SubjectCalls, World};

/// Takes steps again in an interpreter that records. Most checks never need it, so it is made on first use.
pub(super) struct CallRecorder<'a> {
    program: &'a Program,
    mapping: &'a RefinementMapping,
    recording: OnceLock<Option<Mutex<Recording>>>,
}

/// A machine, and the interpreter that records its calls.
struct Recording {
    machine: Machine,
    engine: Arc<RecordingInterp>,
}

impl<'a> CallRecorder<'a> {
    pub(super) fn new(program: &'a Program, mapping: &'a RefinementMapping) -> Self {
        Self { program, mapping, recording: OnceLock::new() }
    }

    fn make(&self) -> Option<Mutex<Recording>> {
        let mut layers = self.program.transformed.clone()?;
        if let Some(lift) = self.mapping.lift() {
            layers.handlers = lift.handlers.clone();
        }
        let engine = Arc::new(RecordingInterp::new(self.program, &layers));
        Some(Mutex::new(Recording { machine: Machine::without_keys(Arc::clone(&engine)), engine }))
    }

    fn record(&self, world: &World, choice: &Choice) -> Vec<Call> {
        let Some(recording) = self.recording.get_or_init(|| self.make()) else { return Vec::new() };
        let Recording { machine, engine } = &*recording.lock().unwrap_or_else(PoisonError::into_inner);

        let nodes = (0..world.node_count()).map(|node| world.node(node).clone()).collect();
        let vars = Vec::from_iter(self.program.network.vars.keys().map(|var| world.var(var).clone()));
        let Ok(copy) = machine.any_world(nodes, &world.packets(), &vars, world.trace()) else {
            return Vec::new();
        };

        engine.take();
        machine.step(&copy, choice);
        engine.take()
    }
}

impl SubjectCalls for CallRecorder<'_> {
    fn of(&self, world: &World, choice: &Choice) -> Vec<(u32, Event)> {
        self.record(world, choice).iter().filter_map(|call| Some((call.node, event_of(call)?))).collect()
    }

    fn accepts_input(&self, world: &World, choice: &Choice) -> Option<bool> {
        let inputs = self.record(world, choice).into_iter().filter(|it| it.handled == InnerHandler::Input);
        inputs.map(|call| !call.is_unhandled).max()
    }
}

fn event_of(Call { handled, args, .. }: &Call) -> Option<Event> {
    Some(match handled {
        InnerHandler::Start => Event::Start,
        InnerHandler::Input => Event::Input { caller: args[1].as_caller(), body: args[0].clone() },
        InnerHandler::Message => Event::Message { src: args[1].as_node(), body: args[0].clone() },
        InnerHandler::Timeout => Event::Timeout(args[0].tag()),
        InnerHandler::Reboot => Event::Reboot,
        InnerHandler::Apply => return None,
    })
}
