//! Pairs each answer with its request.

use super::Call;
use super::calls::{Part, part_of_call};
use super::printer::ValuePrinter;
use verdi_core::Value;
use verdi_machine::{Event, NodeEvent};

/// The requests that have arrived with a ticket: the asker, the node that is asked, the ticket, and `Write(1, None)`.
#[derive(Default)]
pub(super) struct Requests(Vec<(u32, u32, Value, String)>);

impl Requests {
    /// Notes a request. For an answer that a handler waits for, returns the whole call.
    pub(super) fn after(&mut self, printer: ValuePrinter<'_>, ran: &NodeEvent) -> Option<Call> {
        let (Event::Message { src, body }, program) = (&ran.event, printer.program) else { return None };
        let ticket = match part_of_call(program, body)? {
            Part::Request(ticket) => {
                self.0.push((
                    *src,
                    ran.node,
                    ticket?.clone(),
                    printer.without_labels(program.special.message, body),
                ));
                return None;
            }
            Part::Answer(ticket) => ticket,
        };
        let (.., request) = self.0.iter().rfind(|it| (it.0, it.1, &it.2) == (ran.node, *src, ticket))?;
        let place = program.kind_of(ran.node).handlers.get(ran.handler?)?.name.to_string();
        let answer = match printer.ctor(program.special.message, body)?.fields.as_slice() {
            [(_, ty), _ticket] => printer.show(*ty, &body.fields()[0]),
            _ => "done".to_owned(),
        };
        Some(Call { place, request: request.clone(), answer })
    }
}
