//! The names that a run gives to its threads and handles, and the fields of a world in these words.

use super::ThreadChange;
use super::calls::ended_ticket;
use super::handles::Handles;
use super::printer::ValuePrinter;
use super::threads::{Threads, Turn};
use verdi_core::{Field, FieldRole, HIDDEN, Program, Shorthand, Value};
use verdi_machine::{Choice, NodeEvent, World};

/// The threads and handles after some steps of a run.
pub(crate) struct Names<'a> {
    program: &'a Program,
    pub(super) handles: Handles,
    pub(super) threads: Threads,
}

/// What a step does to threads.
#[derive(Default)]
pub(super) struct Followed {
    /// The name of the thread that it continues.
    pub(super) thread: Option<String>,
    pub(super) changes: Vec<ThreadChange>,
}

impl<'a> Names<'a> {
    pub(super) fn new(program: &'a Program) -> Self {
        Self { program, handles: Handles::new(program), threads: Threads::new(program) }
    }

    pub(super) fn printer(&self) -> ValuePrinter<'_> {
        printer(self.program, &self.handles)
    }

    /// Follows a step. The first has no world before it, and one that faults has none after it.
    pub(super) fn follow(
        &mut self,
        number: usize,
        choice: Option<&Choice>,
        ran: &[NodeEvent],
        [before, after]: [Option<&World>; 2],
    ) -> Followed {
        let mut followed = Followed::default();
        if let (None, Some(first), Some(_)) = (before, after, &self.program.prefix) {
            self.threads.inherit(printer(self.program, &self.handles), first);
            return followed;
        }
        for ran in ran {
            if let (Some(before), Some(after)) = (before, after) {
                self.handles.follow(self.program, ran, before, after);
            }
            let turn = Turn { printer: printer(self.program, &self.handles), number, choice, ran };
            if let Some(at) = self.threads.continued(&turn, after) {
                followed.thread = Some(self.threads.waiting[at].name.clone());
            }
            if let Some(after) = after {
                followed.changes.extend(self.threads.follow(&turn, after));
            }
        }
        followed
    }

    /// The name of the thread that a timeout or `resume` would continue.
    pub(crate) fn thread_of(&self, choice: &Choice) -> Option<&str> {
        let (node, ticket) = ended_ticket(self.program, choice)?;
        Some(&self.threads.waiting[self.threads.position(node, ticket)?].name)
    }

    /// The name in the source of a field that a service keeps to itself, if the field is about handles. It then says
    /// what clients hold, and is shown.
    pub(crate) fn revealed(&self, field: &Field) -> Option<String> {
        let is_revealed = field.role == FieldRole::Internal && self.handles.may_be_in(self.program, field.ty);
        is_revealed.then(|| field.name.replace(HIDDEN, ""))
    }

    /// The value of a field of a node in the last world.
    pub(crate) fn field(&self, node: u32, field: &Field, value: &Value) -> String {
        let printer = self.printer();
        if field.role == FieldRole::Waits {
            let own = self.threads.waiting.iter().filter(|thread| thread.node == node);
            let waits = own.map(|thread| match thread.place(printer) {
                Some(place) => format!("{}: {place}", thread.name),
                None => thread.name.clone(),
            });
            format!("[{}]", waits.collect::<Vec<_>>().join(", "))
        } else if field.role == FieldRole::Internal {
            printer.without_blanks(field.ty, value)
        } else {
            printer.show(field.ty, value)
        }
    }

    /// The message of a packet.
    pub(crate) fn message(&self, body: &Value) -> String {
        self.printer().message(body)
    }
}

fn printer<'a>(program: &'a Program, handles: &'a Handles) -> ValuePrinter<'a> {
    ValuePrinter { program, shorthand: Shorthand { folds: &[], names: Some(&handles.names) } }
}
