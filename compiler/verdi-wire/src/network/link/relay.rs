//! Moves the oldest exchange of a link to the server and back, and passes on the end of the connection.

use super::{Exchange, Link, Origin, Stage};
use crate::lines::fill::Filled;
use crate::network::commits::Sender;
use crate::network::socket::{End, MESSAGE_MAX, Socket};
use crate::network::{Hub, Passed, Seen, Sighting};
use crate::protocols::{Answer, Breach, Outgoing, http};
use std::rc::Rc;
use std::time::Instant;
use verdi_hir::hir::{Piece, Protocol};
use verdi_lines::Line;

impl Link {
    /// Answers the first exchange in place of a service that the model plays.
    pub(in crate::network) fn play(&mut self, response: &Filled) -> String {
        let request = self.open.front().map(|first| &first.request.bytes[..]).unwrap_or_default();
        let answer = self.codec.answer(&mut http::response(&response.message(1), request), true);
        let answer = answer.ok().flatten().unwrap_or_else(Answer::closed);
        let line = answer.line.clone();
        if let Some(first) = self.open.front_mut() {
            first.stage = Stage::Answered(answer);
        }
        line
    }

    /// Moves the first exchange on. Returns whether it has.
    pub(super) fn step(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<bool> {
        let is_sent = self.sent().is_some();
        let mut answer = None;
        let mut end = is_sent.then_some(End::Fin);
        // No event announces the rest of a stream whose reading has stopped at the limit.
        let mut has_unread = false;
        if let Some(mut server) = self.server.take() {
            server.read();
            has_unread = server.input.len() > MESSAGE_MAX;
            let read = match is_sent {
                true => self.read_answer(&mut server).map(|found| answer = found),
                false => self.read_unasked(&mut server),
            };
            read.map_err(|it| self.breach(&it, false, hub))?;
            if server.input.len() > MESSAGE_MAX {
                return Err(self.too_long(false, hub));
            }

            server.write(&mut self.out.to_server);
            end = server.end;
            hub.is_run_spoiled |= end.is_some()
                && !server.is_shut_down
                && self.open.iter().any(|it| !it.request.is_farewell)
                && hub.late_resets.contains(&self.service);
            self.server = Some(server);
        }

        let lingering_end = self.lingering_end();
        let is_ready = self.codec.is_ready() || end.is_some();
        let Some(first) = self.open.front() else {
            self.end = self.end.or(end).or(lingering_end);
            return Ok(false);
        };
        match &first.stage {
            Stage::Waiting if !first.holds_request && is_ready && hub.demand(self).is_none() => {
                hub.record_visit(self);
                self.send(hub)?
            }
            Stage::Sent(_) if answer.is_some() || end.is_some() => {
                self.open[0].server_end = end;
                self.receive(answer.unwrap_or_else(Answer::closed), hub)
            }
            Stage::Answered(_) if !first.holds_answer => self.finish(hub),
            _ => return Ok(has_unread),
        }
        Ok(true)
    }

    /// Reads the answer of the first exchange. Unless it is held, the client gets its parts as they come.
    fn read_answer(&mut self, server: &mut Socket) -> Result<Option<Answer>, Breach> {
        if let Some(answer) = self.codec.answer(&mut server.input, server.end.is_some())? {
            return Ok(Some(answer));
        }

        // The last bytes of a server usually say why it has closed the connection.
        if server.end.is_some() {
            let mut last = Outgoing::default();
            self.codec.stream(&mut server.input, &mut last);
            last.to_client.unsplit(server.input.split());
            return Ok(Some(Answer { bytes: last.to_client, ..Answer::closed() }));
        }

        if self.client.is_some() && !self.open[0].holds_answer {
            let released = self.out.to_client.len();
            self.codec.stream(&mut server.input, &mut self.out);
            if self.out.to_client.len() > released {
                self.open[0].streams_since.get_or_insert_with(Instant::now);
            }
        }
        Ok(None)
    }

    /// Passes on what the server sends between requests, but not ahead of an answer that is still here.
    fn read_unasked(&mut self, server: &mut Socket) -> Result<(), Breach> {
        let released = self.out.to_client.len();
        self.codec.idle(&mut server.input, &mut self.out)?;
        if let Some(first) = self.open.front_mut().filter(|first| matches!(first.stage, Stage::Answered(_))) {
            first.trailer.extend_from_slice(&self.out.to_client[released..]);
            self.out.to_client.truncate(released);
        }
        Ok(())
    }

    fn send(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        let service = &hub.rules.nodes[self.service];
        let first = &mut self.open[0];
        if let Some(answer) = first.request.answer.take() {
            self.receive(answer, hub);
        } else if self.end.is_some() || first.request.is_farewell && self.is_kept {
            self.receive(Answer::closed(), hub);
        } else if first.line.is_some() && std::mem::take(&mut self.is_doomed) {
            self.codec.interject(&["SELECT 1 / 0"], &mut self.out);
        } else if !service.is_played() {
            first.stage = Stage::Sent(Instant::now());
            self.out.to_server.unsplit(first.request.bytes.split());
            // A server of HTTP would close a connection whose request is held.
            if service.protocol() == Protocol::Http
                && let Err(error) = self.connect(hub)
                && !service.is_process()
            {
                return Err(hub.unreachable(self.service, &error));
            }
        } else if first.is_mapped {
            first.stage = Stage::Taken;
        } else {
            let status = if hub.is_recording { "200 {}" } else { "404 {}" };
            let sample = first.rule.map(|rule| service.calls[rule].sample_response());
            self.play(
                &sample
                    .unwrap_or_else(|| hub.rules.scope(self.service).fill(&[Piece::Text(status.to_owned())])),
            );
        }
        Ok(())
    }

    fn receive(&mut self, answer: Answer, hub: &mut Hub<'_>) {
        if hub.rules.nodes[self.service].protocol() == Protocol::Http && !self.codec.is_tunnel() {
            self.leave_server(&answer);
        }

        let to = self.asker();
        let first = &mut self.open[0];
        if let Some(asker) = to {
            first.note_writes(Sender { link: self.id, asker, service: self.service }, &answer, hub);
        }

        let what = match self.origin {
            Origin::Node(_) if first.is_mapped && !first.is_abandoned => {
                Some(Seen::Answer { exchange: first.id, rule: first.rule, is_error: answer.is_error })
            }
            Origin::Stimulus { caller } => Some(Seen::Response { caller }),
            Origin::Node(_) | Origin::Driver => None,
        };
        if let Some(what) = what {
            hub.undecoded = answer.undecoded.clone().or(hub.undecoded.take());
            let line = Line::new(answer.line.clone()).with_headers(answer.headers.clone());
            hub.see(Sighting { from: self.service, to, line: Rc::new(line), what });
        }
        first.stage = Stage::Answered(answer);
    }

    fn finish(&mut self, hub: &mut Hub<'_>) {
        let Some(first) = self.open.pop_front() else { return };
        let Exchange { stage: Stage::Answered(mut answer), line, rule, is_mapped, .. } = first else {
            return;
        };

        if self.end.is_none() && self.origin != Origin::Driver {
            self.out.to_client.unsplit(answer.bytes.split());
            self.out.to_client.unsplit(first.trailer);
        }
        if answer.is_last {
            self.end = self.end.or(first.server_end).or(Some(End::Fin));
        }

        self.reported.confirm(first.request.boundaries, rule.is_some() && !hub.is_recording, answer.outcome);
        if let Some(line) = first.request.line.as_ref().filter(|_| rule.is_none()) {
            self.reported.pass(line);
        }
        if self.open.is_empty() {
            self.predicted.clone_from(&self.reported);
        }
        if let Some(path) = hub.search_paths.get_mut(&self.id) {
            // The implicit transaction of a pipeline lasts until its `Sync` or its first error.
            let is_over = !self.reported.is_open() && (answer.is_error || answer.outcome.is_open.is_some());
            path.confirm(answer.is_error, is_over);
        }

        match (self.origin, line) {
            (Origin::Driver, _) => self.answer = Some(answer),
            (Origin::Node(asker), Some(line)) if !is_mapped => {
                let answered_at = first.streams_since.unwrap_or_else(Instant::now);
                hub.pass(Passed {
                    asker,
                    service: self.service,
                    line,
                    rule,
                    answer: answer.line,
                    answered_at,
                });
            }
            _ => {}
        }
    }

    /// Tells the server that the client sends no more, once the server has all requests.
    pub(super) fn pass_hang_up(&mut self, hub: &mut Hub<'_>) -> anyhow::Result<()> {
        // A request that blocks or streams may end only because its client has left.
        let is_last_running = self.open.len() == 1
            && self.sent().is_some_and(|(sent, _)| !sent.is_mapped && sent.line.is_some());
        let is_gone = self.client.as_ref().is_none_or(|client| client.has_failed);
        if (self.open.is_empty() || is_last_running) && self.out.to_server.is_empty() && !self.is_kept {
            // A database is waited for, because its statement could otherwise run on into the next run.
            if is_gone && self.session().is_none() {
                self.server = None;
                while self.step(hub)? {}
            } else if let Some(server) = &mut self.server {
                server.shut_down();
            }
        }

        // In these cases, no server will end the connection.
        if self.open.is_empty() && (self.is_kept || self.server.is_none()) {
            self.end = self.end.or(Some(End::Fin));
        }
        Ok(())
    }
}

impl Exchange {
    /// Tells [`Hub::commits`] what the answer of a database says about writes.
    fn note_writes(&self, sender: Sender, answer: &Answer, hub: &mut Hub<'_>) {
        let service = &hub.rules.nodes[sender.service];
        let protocol = service.protocol();
        if protocol == Protocol::Postgres {
            hub.commits.follow(sender, &self.request.statements, self.is_mapped, answer);
        }
        if let (Some(rule), Some(line), true) = (self.rule, &self.line, self.is_mapped)
            && service.calls[rule].source.answers.is_empty()
        {
            hub.commits.follow_uncompared(sender, protocol, &line.text, &answer.line);
        }
    }
}
