//! Turns what a client sends into exchanges, and finds their rules.

use super::{Exchange, ExchangeId, Link, Stage, Written};
use crate::network::socket::MESSAGE_MAX;
use crate::network::{Hub, Passed, Seen, Sighting};
use crate::protocols::{Answer, Request};
use crate::rules::{Rule, first_reading};
use bytes::BytesMut;
use std::rc::Rc;
use std::time::Instant;
use verdi_lines::Line;
use verdi_lines::term::Term;

impl Link {
    /// Adds a request of the driver. `call` is there if the model plays the asker.
    pub(in crate::network) fn ask(
        &mut self,
        mut bytes: BytesMut,
        call: Option<Written>,
        hub: &mut Hub<'_>,
    ) -> anyhow::Result<()> {
        while let Some(request) = self.next_request(&mut bytes, hub)? {
            let line = call.as_ref().map(|call| Rc::new(Line::new(call.line.clone())));
            self.push(
                request,
                line,
                call.as_ref().map(|call| call.rule),
                call.as_ref().map(|call| &call.term),
                hub,
            );
        }
        self.advance(hub)
    }

    pub(super) fn read_requests(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let Some(mut client) = self.client.take() else { return Ok(()) };
        client.read();
        while let Some(request) = self.next_request(&mut client.input, hub)? {
            self.classify(request, hub)?;
        }
        if client.input.len() > MESSAGE_MAX {
            return Err(self.too_long(true, hub));
        }

        if client.end.is_some() {
            self.has_hung_up = true;
            // Some clients connect again without TLS.
            if let (Err(breach), Some(asker)) = (self.codec.hang_up(), self.asker()) {
                let error = self.breach(&breach, true, hub).to_string();
                hub.tls_errors.entry((asker, self.service)).or_insert(Some(error));
            }
        }
        self.client = Some(client);
        Ok(())
    }

    /// Takes a request from the input. What the codec replies by itself follows the answers that are due.
    fn next_request(&mut self, input: &mut BytesMut, hub: &Hub<'_>) -> anyhow::Result<Option<Request>> {
        let released = self.out.to_client.len();
        let request = self.codec.request(input, &mut self.out).map_err(|it| self.breach(&it, true, hub))?;
        if let Some(last) = self.open.back_mut() {
            last.trailer.extend_from_slice(&self.out.to_client[released..]);
            self.out.to_client.truncate(released);
        }
        Ok(request)
    }

    /// Finds the rule for a request of a process.
    fn classify(&mut self, request: Request, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let calls = &hub.rules.nodes[self.service].calls;
        let line = request.line.clone().map(|text| {
            Rc::new(
                Line::new(text)
                    .with_headers(request.headers.clone())
                    .with_qualified(request.qualified.clone()),
            )
        });
        let mut rule = line.as_ref().and_then(|line| first_reading(calls, line));
        if request.boundaries.is_only_end && !self.predicted.is_mapped() && !hub.is_recording {
            rule = None;
        }

        if let Some(begin) = request.boundaries.begins.as_ref().filter(|_| hub.is_recording) {
            let rule = begin_rule(calls, begin).map(|(rule, _)| rule);
            let begin = Rc::new(Line::new(begin.clone()));
            hub.pass(Passed {
                asker: self.asker().unwrap_or(self.service),
                service: self.service,
                line: begin,
                rule,
                answer: "BEGIN".to_owned(),
                answered_at: Instant::now(),
            });
        }
        if let Some(begin) = self.predicted.apply(&request.boundaries, rule.is_some() && !hub.is_recording) {
            if let (Some(asker), Some(statement)) = (self.asker(), self.predicted.early_snapshot()) {
                let shown = hub.rules.show_request(self.service, &Line::new(statement.to_owned()));
                hub.early_snapshot = Some((asker, shown));
            }

            // The server has had the `BEGIN`, so only the model takes this step.
            let (rule, line) = begin_rule(calls, &begin).unzip();
            let answer = Some(Answer { line: "BEGIN".to_owned(), ..Answer::default() });
            self.push(Request { answer, ..Request::default() }, line, rule, None, hub);
        }

        if let Some(line) = line.as_ref().filter(|_| rule.is_none()) {
            self.predicted.pass(&line.text);
        }

        if rule.is_some() && request.uses_database {
            hub.compare_databases(self.service, self.database())?;
        }
        self.push(request, line, rule, None, hub);
        Ok(())
    }

    fn push(
        &mut self,
        request: Request,
        line: Option<Rc<Line>>,
        rule: Option<usize>,
        written: Option<&Term>,
        hub: &mut Hub<'_>,
    ) {
        self.serial += 1;
        let id = ExchangeId { link: self.id, serial: self.serial };
        let mut is_mapped = false;
        if let (Some(asker), Some(rule), Some(line)) = (self.asker(), rule, &line) {
            let is_poll =
                hub.rules.nodes[asker].polls_with(&hub.rules.nodes[self.service].calls[rule].source.name);
            is_mapped = !hub.is_recording && (is_poll || hub.holds[asker] || written.is_some());
            if is_mapped {
                hub.undecoded = request.undecoded.clone().or(hub.undecoded.take());
                let what =
                    Seen::Request { exchange: id, rule, is_poll, is_old: false, written: written.cloned() };
                hub.see(Sighting { from: asker, to: Some(self.service), line: Rc::clone(line), what });
            }
        }

        let database = self.database().filter(|_| request.uses_database).map(str::to_owned);
        self.open.push_back(Exchange {
            id,
            request,
            line,
            rule,
            database,
            stage: Stage::Waiting,
            trailer: BytesMut::new(),
            server_end: None,
            is_mapped,
            holds_request: is_mapped,
            holds_answer: is_mapped,
            is_abandoned: false,
            since: Instant::now(),
            streams_since: None,
        });
    }
}

/// The rule for a `BEGIN`, with the line that it reads. One without modes stands for all.
fn begin_rule(calls: &[Rule], begin: &str) -> Option<(usize, Rc<Line>)> {
    [begin, "BEGIN"].into_iter().find_map(|text| {
        let line = Line::new(text.to_owned());
        Some((first_reading(calls, &line)?, Rc::new(line)))
    })
}
