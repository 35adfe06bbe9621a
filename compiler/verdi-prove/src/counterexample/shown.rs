//! A step of the interpreter in words, with the nodes and fields that matter.

use crate::violation::{Failure, ShownEvent, ShownPacket, ShownWorld, Violation};
use smol_str::SmolStr;
use verdi_core::{Program, Value, show};
use verdi_logic::transformer::{Happening, Runnable};
use verdi_machine::{Event, Source, Step, World};

/// Of a node with at most so many fields, all are shown.
const FIELDS_MAX: usize = 4;

pub(super) struct Shown<'s> {
    program: &'s Program,
    /// The initial world, and those before and after the step.
    worlds: [&'s World; 3],
    /// `None` at the start.
    step: Option<&'s Step<World>>,
    /// What the failing part reads.
    reads: Vec<Source>,
    transformer: Option<&'s Runnable<'s>>,
    nodes: Vec<u32>,
}

impl<'s> Shown<'s> {
    pub(super) fn new(
        program: &'s Program,
        worlds: [&'s World; 3],
        step: Option<&'s Step<World>>,
        reads: Vec<Source>,
        transformer: Option<&'s Runnable<'s>>,
    ) -> Self {
        let mut this = Self { program, worlds, step, reads, transformer, nodes: Vec::new() };
        this.nodes = (0..worlds[0].node_count()).filter(|node| this.takes_part(*node)).collect();
        this
    }

    fn takes_part(&self, node: u32) -> bool {
        let is_end = |packet: &Value| packet.fields()[..2].contains(&Value::Node(node));
        self.worlds[1..].iter().any(|world| world.packets().iter().any(is_end))
            || self
                .step
                .into_iter()
                .flat_map(|step| &step.ran)
                .any(|ran| ran.node == node || matches!(ran.event, Event::Message { src, .. } if src == node))
            || self.sources(node).into_iter().any(|source| self.matters(source))
    }

    /// The parts of the state of a node.
    fn sources(&self, node: u32) -> Vec<Source> {
        let (kind, id) =
            (self.program.kind_of(node), self.program.nodes[verdi_core::NodeId::from_u32(node)].kind);
        let timers = (!kind.timers.is_empty()).then_some(Source::Timers(node));
        let shown = kind.fields.iter().filter(|(_, field)| field.shown_name().is_some());
        shown.map(|(field, _)| Source::Field(node, id, field)).chain(timers).collect()
    }

    /// Whether the failing part reads it, or it is not as at the start.
    fn matters(&self, source: Source) -> bool {
        let [initial, before, after] = self.worlds.map(|world| self.named(world, source));
        initial != before || before != after || self.reads.contains(&source)
    }

    fn is_shown(&self, source: Source) -> bool {
        matches!(source, Source::Field(node, ..) if self.nodes.contains(&node) && self.program.kind_of(node).fields.len() <= FIELDS_MAX)
            || self.matters(source)
    }

    /// The name of a part of a world, and its value.
    fn named(&self, world: &World, source: Source) -> (SmolStr, String) {
        let program = self.program;
        let (name, value) = match source {
            Source::Field(node, kind, id) => {
                let name = program.kinds[kind].fields[id].shown_name().unwrap_or_default();
                (name, world.node(node).field(id).clone())
            }
            Source::Timers(node) => {
                ("timers", Value::list(world.node(node).armed().iter().copied().map(Value::unit).collect()))
            }
            Source::Var(id) => (program.network.vars[id].name.as_str(), world.var(id).clone()),
            Source::Packets => ("packets", Value::List(world.packets())),
            Source::Trace => ("trace", Value::list(world.trace().to_vec())),
            Source::Monitor(id) => (
                program.observers[id].name.as_str(),
                Value::list(world.monitor(id).into_iter().cloned().collect()),
            ),
        };
        (name.into(), source.show(program, &value))
    }

    fn globals(&self) -> Vec<Source> {
        let trace = self.program.keeps_trace.then_some(Source::Trace);
        let shown = self.program.network.vars.iter().filter(|(id, _)| !self.program.is_start_flag(*id));
        shown
            .map(|(id, _)| Source::Var(id))
            .chain(self.program.observers.keys().map(Source::Monitor))
            .chain(trace)
            .collect()
    }

    pub(super) fn violation(&self, failure: Option<Failure>) -> Violation {
        let states = (0..self.worlds[0].node_count()).flat_map(|node| self.sources(node));
        let is_partial = !states.chain(self.globals()).all(|source| self.is_shown(source));
        let (rule, event, step) = match self.step {
            Some(step) => {
                let rule = self.program.network.rules[step.choice.rule].name.clone();
                let (event, text) = self.event(step);
                let is_of_subject = step.ran.first().is_some_and(|ran| self.of_subject(&ran.event).is_some());
                let step = if is_of_subject { text } else { format!("{rule} {text}").trim_end().to_owned() };
                (rule, event, step)
            }
            None => ("start".into(), ShownEvent::Start, "start".to_owned()),
        };
        Violation {
            nodes: self.nodes.iter().map(|node| self.program.node_name(*node).into()).collect(),
            before: self.world(self.worlds[1]),
            rule,
            step,
            event,
            after: self.world(self.worlds[2]),
            failure: failure.map(|failure| Failure { is_partial, ..failure }),
            of_subject: None,
            arguments: Vec::new(),
        }
    }

    fn world(&self, world: &World) -> ShownWorld {
        let shown = |sources: Vec<Source>| {
            sources.into_iter().filter(|it| self.is_shown(*it)).map(|it| self.named(world, it)).collect()
        };
        let packet =
            |it: &Value| self.packet(it.fields()[0].as_node(), it.fields()[1].as_node(), &it.fields()[2]);
        ShownWorld {
            states: self.nodes.iter().map(|node| shown(self.sources(*node))).collect(),
            vars: shown(self.globals()),
            packets: world.packets().iter().map(packet).collect(),
        }
    }

    fn position(&self, node: u32) -> usize {
        self.nodes.partition_point(|it| *it < node)
    }

    fn packet(&self, src: u32, dst: u32, body: &Value) -> ShownPacket {
        let body = show(self.program, self.program.special.message, body);
        ShownPacket { src: self.position(src), dst: self.position(dst), body }
    }

    /// The words for an input that stands for something which the subject of a transformer gets or does.
    fn of_subject(&self, event: &Event) -> Option<String> {
        let Event::Input { body, .. } = event else { return None };
        let name = |node: &Value| self.program.node_name(node.as_node());
        Some(match self.transformer?.happening(body) {
            Happening::Own => return None,
            Happening::Input(input) => format!("the subject's input {}", name(input)),
            Happening::Timeout(timer) => format!("the subject's timer {} fires", name(timer)),
            Happening::Send(body, dst) => format!("the subject sends {} to {}", name(body), name(dst)),
            Happening::Output => "the subject gives an output".to_owned(),
            Happening::Round => "a round of the loop".to_owned(),
        })
    }

    /// The event of a step, and the words for it after the name of the rule.
    fn event(&self, step: &Step<World>) -> (ShownEvent, String) {
        let program = self.program;
        let travel = |src: u32, dst: u32, body: &Value| {
            let body = show(program, program.special.message, body);
            format!("{body} from {} to {}", program.node_name(src), program.node_name(dst))
        };
        let Some(ran) = step.ran.first() else {
            let binders = program.network.rules[step.choice.rule].binders.iter().zip(&step.choice.args);
            let args = binders.map(|(binder, arg)| match binder.ty == program.special.packet {
                true => travel(arg.fields()[0].as_node(), arg.fields()[1].as_node(), &arg.fields()[2]),
                false => show(program, binder.ty, arg),
            });
            return (ShownEvent::Network, args.collect::<Vec<_>>().join(", "));
        };
        let (at, name) = (self.position(ran.node), program.node_name(ran.node));
        match &ran.event {
            Event::Input { caller, body } => {
                let from = if *caller == 0 { String::new() } else { format!(" from caller {caller}") };
                let own = || show(program, program.special.input, body) + &from;
                let input = self.of_subject(&ran.event).unwrap_or_else(own);
                (ShownEvent::Input(at, input.clone()), format!("{input} at {name}"))
            }
            Event::Message { src, body } => {
                (ShownEvent::Deliver(self.packet(*src, ran.node, body)), travel(*src, ran.node, body))
            }
            Event::Timeout(timer) => {
                let timer = &program.timers[*timer as usize].name;
                (ShownEvent::Timeout(at, timer.to_string()), format!("{timer} at {name}"))
            }
            Event::Crash => (ShownEvent::Crash(at), name.to_owned()),
            Event::Reboot => (ShownEvent::Reboot(at), name.to_owned()),
            Event::Start => (ShownEvent::Start, name.to_owned()),
        }
    }
}
