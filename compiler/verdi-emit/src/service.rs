//! The module with the interface for clients: the available commands, and the input for each command.

use crate::Emitter;
use crate::names::{input_patterns, variants};
use std::fmt::Write;
use verdi_hir::hir::{SystemId, Ty, Variant};
use verdi_hir::known::{self, sessions};

const NO_SESSIONS: &str = "fn is_numbered(_command: &Input) -> bool { false }\n\nfn numbered(command: Input, _number: Number) -> Input { command }\n\nfn register() -> Option<Input> { None }\n\nfn told(_output: &Output) -> Option<Told> { None }\n";

impl Emitter<'_> {
    pub(crate) fn service_module(&mut self) -> String {
        let members = &self.system.members;
        let has = |all: &[Variant], name: &str, fields: &[&str]| {
            all.iter().any(|one| one.name == name && one.fields.iter().map(|(label, _)| label).eq(fields))
        };
        // Any system with the inputs and outputs of the library's `sessions` has sessions.
        let has_sessions = has(&members.inputs, sessions::REGISTER, &[])
            && has(&members.outputs, sessions::REGISTERED, &sessions::REGISTERED_FIELDS)
            && has(&members.outputs, sessions::EXPIRED, &[]);
        let is_carrier = |input: &&Variant| {
            has_sessions
                && input.fields.iter().map(|(label, _)| label).eq(sessions::REQUEST_FIELDS.iter())
                && matches!(input.fields.last(), Some((_, Ty::Input)))
        };
        let carrier = members.inputs.iter().position(|input| is_carrier(&input));
        let mut commands = String::new();
        let is_own = |input: &&Variant| {
            carrier
                .is_some_and(|at| members.inputs[at].name == input.name || input.name == sessions::REGISTER)
        };
        for input in members.inputs.iter().filter(|input| !is_own(input)) {
            let doc = self.source.doc(input.span);
            let fields: Vec<String> = input
                .fields
                .iter()
                .map(|(label, ty)| format!("({:?}, Kind::{})", label.as_str(), kind(ty)))
                .collect();
            let _ = writeln!(
                commands,
                "Constructor {{ name: {:?}, doc: {:?}, fields: &[{}] }},",
                input.name,
                doc.first().map_or("", String::as_str),
                fields.join(", ")
            );
        }
        let sessions = match carrier {
            Some(carrier) => self.sessions(carrier),
            None => NO_SESSIONS.to_owned(),
        };
        let text = format!(
            "impl verdi_runtime::Service for Member {{\ntype Command = Input;\n\nconst COMMANDS: &'static [Constructor] = &[{commands}];\nconst SESSIONS: bool = {};\n\n{sessions}}}\n",
            carrier.is_some()
        );
        self.module("service", "The interface for clients.", "", &text)
    }

    /// The methods that recognize a request of the library's `sessions`, and one with an input that its
    /// machine does not have.
    pub(crate) fn session_requests(&self) -> String {
        let subject = |system: &SystemId| Some(self.program.systems[*system].transformed?.1);
        let mut layers = std::iter::successors(Some(self.applied.system), subject);
        let Some((_, machine)) =
            layers.find_map(|it| self.library_transformer(it).filter(|(name, _)| *name == known::SESSIONS))
        else {
            return String::new();
        };
        // The inputs of a subject come first.
        let (inputs, own) = (&self.system.members.inputs, self.program.systems[machine].members.inputs.len());
        let names = variants(inputs);
        let Some(request) = (own..inputs.len()).find(|at| inputs[*at].name == sessions::REQUEST) else {
            return String::new();
        };
        format!(
            "\nfn is_misplaced(input: &Input) -> bool {{ matches!(input, Input::{0} {{ input, .. }} if matches!(**input, {1})) }}\n\
             \nfn is_in_session(input: &Input) -> bool {{ matches!(input, Input::{0} {{ .. }}) }}\n",
            names[request],
            input_patterns(inputs)[own..].join(" | ")
        )
    }

    /// The methods for a system with sessions. Reads are sent directly, and other commands within the session.
    fn sessions(&self, carrier: usize) -> String {
        // The machine is the subject of the layer that declares the carrier. The inputs of a subject come first.
        let mut machine = &self.program.systems[self.applied.system];
        while let Some((_, subject)) = machine.transformed.filter(|_| carrier < machine.members.inputs.len())
        {
            machine = &self.program.systems[subject];
        }

        let names = variants(&self.system.members.inputs);
        let patterns = input_patterns(&self.system.members.inputs);
        let changes: Vec<&str> = machine
            .members
            .inputs
            .iter()
            .enumerate()
            .filter(|(at, _)| !verdi_hir::is_read(self.program, machine, *at as u32))
            .map(|(at, _)| &*patterns[at])
            .collect();
        let (command, changes) = match changes.is_empty() {
            true => ("_command", "false".to_owned()),
            false => ("command", format!("matches!(command, {})", changes.join(" | "))),
        };
        format!(
            "fn is_numbered({command}: &Input) -> bool {{ {changes} }}\n\nfn numbered(command: Input, number: Number) -> Input {{ if !Self::is_numbered(&command) {{ return command; }} Input::{} {{ client: number.client, number: number.number, done: number.done, input: Box::new(command) }} }}\n\nfn register() -> Option<Input> {{ Some(Input::Register) }}\n\nfn told(output: &Output) -> Option<Told> {{ if let Output::Registered {{ client }} = output {{ return Some(Told::Registered(*client)); }} matches!(output, Output::Expired).then_some(Told::Expired) }}\n",
            names[carrier]
        )
    }
}

/// How a field is written on a command line.
fn kind(ty: &Ty) -> &'static str {
    match ty {
        Ty::Int | Ty::Time => "Int",
        Ty::Duration => "Duration",
        Ty::Bool => "Bool",
        Ty::Str | Ty::Node | Ty::Kind(..) | Ty::Wrapper(..) => "Text",
        Ty::Caller
        | Ty::List(_)
        | Ty::Set(_)
        | Ty::Map(..)
        | Ty::Tuple(_)
        | Ty::Data(..)
        | Ty::Message
        | Ty::Input
        | Ty::Output
        | Ty::Timer
        | Ty::Packet
        | Ty::Invocation
        | Ty::Event
        | Ty::Subject(_)
        | Ty::Effects
        | Ty::Param(_)
        | Ty::Fn(_)
        | Ty::Infer(_)
        | Ty::Error => "Json",
    }
}
