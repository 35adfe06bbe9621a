//! Who waits for what at the end of a run: each thread with the source of its wait, and what keeps it there.

use super::calls::{Part, has_internals, part_of_call};
use super::threads::Thread;
use super::{Builder, Names};
use std::collections::BTreeSet;
use verdi_core::{ColdSort, FileId, Fire, Span, TyId, Value};
use verdi_diagnostics::Files;
use verdi_machine::{Choice, Machine, Model, World};
use verdi_syntax::one_line;

/// A thread that waits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Waiter {
    /// The name of its node.
    pub node: String,
    /// Its own name.
    pub thread: String,
    /// The file of its wait.
    pub file: String,
    /// The line of its wait.
    pub line: usize,
    /// The source of its wait.
    pub source: String,
    /// Whether it is known never to run again in this run.
    pub is_forever: bool,
    /// All of this in a sentence.
    pub text: String,
    /// The procs that it is in, the values that its wait names, and what has become of its requests.
    pub reasons: Vec<String>,
}

/// The threads that wait after a run. Those that have not run after step `settled` never will. A thread that owes an
/// answer to another is among the reasons of that one.
pub(crate) fn waiters(
    machine: &Machine,
    files: &Files,
    choices: &[Choice],
    settled: Option<usize>,
) -> Vec<Waiter> {
    let program = machine.program();
    if !program.waits() {
        return Vec::new();
    }
    let mut builder = Builder::for_people(machine);
    choices.iter().for_each(|choice| builder.step(choice));
    let (Some(world), Some(names)) = (builder.world(), builder.names()) else { return Vec::new() };
    let threads = &names.threads;
    let is_asked =
        |thread: &Thread| thread.asker.as_ref().is_some_and(|(at, it)| threads.position(*at, it).is_some());
    let mut listed: Vec<&Thread> = threads.waiting.iter().filter(|thread| !is_asked(thread)).collect();
    listed.cold_sort_by_key(|thread| thread.node);
    let own = listed.iter().filter(|thread| !has_internals(program.kind_of(thread.node)));
    let home = own.filter_map(|thread| program.wait_spans.get(&thread.wait.place.tag())?.last()).next();
    let (enabled, refused) = (machine.choices(world).enabled, machine.refused(world));
    let end = LastWorld { machine, files, world, names, enabled, refused, home: home.map(|span| span.file) };
    listed.into_iter().filter_map(|thread| end.waiter(thread, settled)).collect()
}

struct LastWorld<'a> {
    machine: &'a Machine,
    files: &'a Files,
    world: &'a World,
    names: &'a Names<'a>,
    enabled: Vec<Choice>,
    /// The steps that only their handlers keep from being enabled.
    refused: Vec<Choice>,
    /// The file whose lines need no file name.
    home: Option<FileId>,
}

impl LastWorld<'_> {
    fn waiter(&self, thread: &Thread, settled: Option<usize>) -> Option<Waiter> {
        let span = *self.spans(thread).first()?;
        let (node, source) = (self.machine.program().node_name(thread.node), self.source(span));
        let is_forever = settled.is_some_and(|step| thread.since <= step);
        let (name, line) = (&thread.name, self.line(span));
        let text = match (thread.wait.spawned(self.names.printer()).is_some(), is_forever) {
            (true, true) => format!("{name} at {node} never begins ({line})"),
            (true, false) => format!("{name} at {node} has not begun ({line})"),
            (false, true) => format!("{name} at {node} waits forever at {line}: `{source}`"),
            (false, false) => format!("{name} at {node} waits at {line}: `{source}`"),
        };
        Some(Waiter {
            text,
            node: node.to_owned(),
            thread: thread.name.clone(),
            file: self.files.name(span.file).to_owned(),
            line: self.files.position(span.file, span.start).0,
            source,
            is_forever,
            reasons: self.reasons(thread, is_forever),
        })
    }

    fn spans(&self, thread: &Thread) -> &[Span] {
        self.machine.program().wait_spans.get(&thread.wait.place.tag()).map_or(&[], Vec::as_slice)
    }

    fn source(&self, span: Span) -> String {
        one_line(self.files.slice(span))
    }

    fn line(&self, span: Span) -> String {
        let (line, _) = self.files.position(span.file, span.start);
        if Some(span.file) == self.home {
            format!("line {line}")
        } else {
            format!("{}:{line}", self.files.name(span.file))
        }
    }

    fn reasons(&self, thread: &Thread, is_forever: bool) -> Vec<String> {
        let Some((wait, awaiting)) = self.spans(thread).split_first() else { return Vec::new() };
        let mut reasons = Vec::new();
        // A spawned thread awaits its proc without an `await` in the source.
        let awaiting = awaiting.iter().filter(|span| self.files.slice(**span).starts_with("await"));
        let procs: Vec<String> =
            awaiting.map(|it| format!("in `{}` ({})", self.source(*it), self.line(*it))).collect();
        if !procs.is_empty() && !has_internals(self.machine.program().kind_of(thread.node)) {
            reasons.push(procs.join(", "));
        }
        if thread.requests.is_empty() {
            reasons.extend(self.values(
                &self.source(*wait),
                thread.node,
                (thread.wait.ty, &thread.wait.place),
            ));
        }
        reasons.extend(
            thread
                .requests
                .iter()
                .flat_map(|(peer, request)| self.request(thread, *peer, request, is_forever)),
        );
        reasons
    }

    /// The values of the variables and the fields of a node that some source names. The variables are the
    /// fields of a place or a request.
    fn values(&self, source: &str, node: u32, (ty, holder): (TyId, &Value)) -> Option<String> {
        let (program, printer) = (self.machine.program(), self.names.printer());
        let variable = |name: &str| {
            let mut variables = printer.ctor(ty, holder)?.fields.iter().zip(holder.fields());
            let ((_, ty), value) = variables.find(|((label, _), _)| label == name)?;
            Some(format!("{name} = {}", printer.show(*ty, value)))
        };
        let field = |name: &str| {
            let mut fields = program.kind_of(node).fields.iter().rev();
            let (id, field) = fields.find(|(_, it)| it.declared_name() == Some(name))?;
            let value = self.names.field(node, field, self.world.node(node).field(id));
            Some(format!("{}.{name} = {value}", program.node_name(node)))
        };
        let mut seen = BTreeSet::new();
        let named = verdi_syntax::free_names(source).into_iter().filter(|name| seen.insert(*name));
        let values: Vec<String> = named.filter_map(|name| variable(name).or_else(|| field(name))).collect();
        (!values.is_empty()).then(|| format!("where {}", values.join(", ")))
    }

    /// What has become of a request of a thread.
    fn request(&self, thread: &Thread, peer: u32, request: &Value, is_forever: bool) -> Vec<String> {
        let (program, ticket) = (self.machine.program(), &thread.wait.ticket);
        let (asked, text) = (program.node_name(peer), self.names.message(request));
        let owes = |it: &&Thread| {
            it.node == peer
                && it.asker.as_ref().is_some_and(|(at, held)| (*at, held) == (thread.node, ticket))
        };
        if let Some(serving) = self.names.threads.waiting.iter().find(owes) {
            let wait = self.spans(serving).first();
            let wait = wait.map(|span| format!(" at {}: `{}`", self.line(*span), self.source(*span)));
            let held = format!("{asked} holds {text} back{}", wait.unwrap_or_default());
            return [vec![held], self.reasons(serving, false)].concat();
        }
        let is = |packet: &Value, ends: [u32; 2], part: Part<'_>| {
            let fields = packet.fields();
            [fields[0].as_node(), fields[1].as_node()] == ends
                && part_of_call(program, &fields[2]) == Some(part)
        };
        let is_request = |packet: &Value| is(packet, [thread.node, peer], Part::Request(Some(ticket)));
        let packets = self.world.packets();
        if packets.iter().any(|packet| is(packet, [peer, thread.node], Part::Answer(ticket))) {
            return vec![format!("the answer of {asked} to {text} is in flight")];
        }
        if !packets.iter().any(is_request) {
            return vec![format!("neither {text} nor an answer from {asked} is in flight")];
        }
        let delivers = |choice: &Choice| {
            choice.packets(program).any(is_request)
                && program.fires(choice.rule, |it| matches!(it, Fire::Deliver(..)))
        };
        match (self.guard(peer, request), self.enabled.iter().any(delivers)) {
            (Some(guard), true) if is_forever => {
                vec![format!("{text} never reaches {asked}, which takes it only `when {guard}`")]
            }
            (None, true) if is_forever => vec![format!("{text} stays in flight to {asked}")],
            (_, true) => vec![format!("{text} is on its way to {asked}")],
            (Some(guard), false) if self.refused.iter().any(delivers) => {
                let refused =
                    format!("no step can deliver {text} to {asked}, which takes it only `when {guard}`");
                let values = self.values(&guard, peer, (program.special.message, request));
                [refused].into_iter().chain(values).collect()
            }
            (_, false) => vec![format!("no step can deliver {text} to {asked}")],
        }
    }

    /// The source of the condition under which a node takes a request.
    fn guard(&self, node: u32, request: &Value) -> Option<String> {
        let program = self.machine.program();
        let handler =
            program.kind_of(node).handlers.iter().find(|handler| handler.request == Some(request.tag()))?;
        Some(self.source(handler.span).split_once(" when ")?.1.to_owned())
    }
}
