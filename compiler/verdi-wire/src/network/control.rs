//! What a run does to requests and answers that are held, and what it asks about them.

use super::link::{Exchange, Link, Origin, Written};
use super::{ExchangeId, LinkId, Network, Seen, travelling};
use crate::lines::fill::Filled;
use crate::protocols::{Outgoing, http};
use crate::rules::NodeId;
use crate::watch::Halt;
use std::time::Instant;
use verdi_lines::term::Term;

/// A request whose answer the model still waits for, although its process has closed the connection.
pub(crate) struct GivenUp {
    pub(crate) asker: NodeId,
    pub(crate) service: NodeId,
    pub(crate) text: String,
}

impl Network<'_, '_> {
    fn change(&mut self, id: ExchangeId, change: impl FnOnce(&mut Exchange)) -> anyhow::Result<()> {
        let link = self.links.get_mut(&id.link);
        if let Some(exchange) = link.and_then(|link| link.open.iter_mut().find(|it| it.id == id)) {
            change(exchange);
        }
        self.advance(id.link)
    }

    /// A request that is open, in words.
    pub(crate) fn describe(&self, id: ExchangeId) -> Option<String> {
        let link = self.links.get(&id.link)?;
        let line = link.open.iter().find(|it| it.id == id)?.line.as_ref()?;
        Some(travelling(self.hub.rules, link.asker()?, link.service, line))
    }

    /// Lets a request go to its service.
    pub(crate) fn deliver(&mut self, id: ExchangeId) -> anyhow::Result<()> {
        self.change(id, |exchange| exchange.holds_request = false)
    }

    /// Lets an answer go to its process.
    pub(crate) fn hand_back(&mut self, id: ExchangeId) -> anyhow::Result<()> {
        self.change(id, |exchange| exchange.holds_answer = false)
    }

    /// Lets everything pass from now on, until the processes are replaced.
    pub(crate) fn release_all(&mut self) -> anyhow::Result<()> {
        self.hub.holds.fill(false);
        for exchange in self.links.values_mut().flat_map(|link| &mut link.open) {
            exchange.is_mapped &= !exchange.holds_request;
            exchange.holds_request = false;
            exchange.holds_answer = false;
        }
        Vec::from_iter(self.links.keys().copied()).into_iter().try_for_each(|link| self.advance(link))
    }

    /// Gives the answer of a service that the model plays. Returns its line.
    pub(crate) fn play(&mut self, id: ExchangeId, response: &Filled) -> anyhow::Result<String> {
        let line = self.links.get_mut(&id.link).map(|link| link.play(response));
        self.hand_back(id)?;
        Ok(line.unwrap_or_default())
    }

    /// The model has ceased to wait for an answer. The process gets it whenever it comes, unless it `is_withheld`.
    pub(crate) fn abandon(&mut self, id: ExchangeId, is_withheld: bool) -> anyhow::Result<()> {
        let Some(link) = self.links.get_mut(&id.link) else { return Ok(()) };
        let Some(exchange) = link.open.iter_mut().find(|it| it.id == id && !it.is_abandoned) else {
            return Ok(());
        };
        exchange.abandon();
        exchange.holds_answer = is_withheld;
        link.is_kept = true;
        self.advance(id.link)
    }

    /// Resets the connection of a process.
    pub(crate) fn cut(&mut self, link: LinkId) -> anyhow::Result<()> {
        self.links.get_mut(&link).into_iter().for_each(Link::cut);
        self.hub.sightings.retain(|it| it.exchange().is_none_or(|exchange| exchange.link != link));
        self.advance(link)
    }

    /// Whether no mapped request is ahead of this one on its connection.
    pub(crate) fn is_first(&self, id: ExchangeId) -> bool {
        let first = self.links.get(&id.link).and_then(|link| link.open.iter().find(|it| it.is_mapped));
        first.is_none_or(|first| first.id >= id)
    }

    /// The exchanges on a connection that the model has accounted for and waits for.
    pub(crate) fn awaited_on(&self, link: LinkId) -> impl Iterator<Item = ExchangeId> {
        let is_new = |id: &ExchangeId| {
            self.hub
                .sightings
                .iter()
                .any(|it| matches!(it.what, Seen::Request { exchange, .. } if exchange == *id))
        };
        let open = self.links.get(&link).into_iter().flat_map(|link| &link.open);
        open.filter(|it| it.is_awaited()).map(|it| it.id).filter(move |id| !is_new(id))
    }

    /// Whether the service has the request, and has not answered it.
    pub(crate) fn is_unanswered(&self, id: ExchangeId) -> bool {
        self.links.get(&id.link).and_then(Link::sent).is_some_and(|(sent, _)| sent.id == id)
    }

    pub(crate) fn given_up(&self) -> impl Iterator<Item = GivenUp> {
        self.links.values().filter_map(|link| {
            let exchange = link.open.iter().find(|it| it.is_awaited()).filter(|_| link.has_given_up())?;
            let asker = link.asker()?;
            let line = self.hub.rules.show_request(link.service, exchange.line.as_ref()?);
            let (name, seconds) = (self.hub.rules.name(asker), exchange.since.elapsed().as_secs_f64());
            Some(GivenUp {
                asker,
                service: link.service,
                text: format!("{name} closed its connection {seconds:.2}s after {line}"),
            })
        })
    }

    /// Sends a request that makes a process act. An input has a `caller`.
    pub(crate) fn stimulate(
        &mut self,
        node: NodeId,
        request: &Filled,
        caller: Option<u32>,
    ) -> Result<(), Halt> {
        self.await_start(node)?;
        self.send_http(Origin::Stimulus { caller }, node, request, None)?;
        Ok(())
    }

    /// Sends a call over HTTP for a node that the model plays. It is held like any other.
    pub(crate) fn call_for(
        &mut self,
        asker: NodeId,
        service: NodeId,
        rule: usize,
        call: &Term,
        request: &Filled,
    ) -> anyhow::Result<()> {
        self.send_http(Origin::Node(asker), service, request, Some((rule, call.clone()))).map(drop)
    }

    pub(super) fn send_http(
        &mut self,
        origin: Origin,
        node: NodeId,
        request: &Filled,
        call: Option<(usize, Term)>,
    ) -> anyhow::Result<LinkId> {
        let id = self.add_link(origin, node, None, Box::<http::Http>::default(), Outgoing::default())?;
        let call = call.map(|(rule, term)| Written { rule, term, line: request.without_headers() });
        self.ask(id, self.encode(node, request), call)?;
        Ok(id)
    }

    pub(super) fn ask(
        &mut self,
        id: LinkId,
        bytes: bytes::BytesMut,
        call: Option<Written>,
    ) -> anyhow::Result<()> {
        self.links.get_mut(&id).map_or(Ok(()), |link| link.ask(bytes, call, &mut self.hub))?;
        self.advance(id)
    }

    /// Whether a process has yet to respond to a request of the driver.
    pub(crate) fn owes_response(&self, node: NodeId) -> bool {
        self.open_stimuli(node) > 0
    }

    /// When the latest answer began of which a node has got only a part.
    pub(crate) fn latest_stream(&self) -> Option<Instant> {
        let of_nodes = self.links.values().filter(|link| link.asker().is_some());
        of_nodes.filter_map(|link| link.open.front()?.streams_since).max()
    }

    /// How many requests of the driver a process has yet to respond to.
    pub(crate) fn open_stimuli(&self, node: NodeId) -> usize {
        self.links
            .values()
            .filter(|link| matches!(link.origin, Origin::Stimulus { .. }) && link.service == node)
            .count()
    }

    /// How many mapped calls a node has got, and has yet to answer.
    pub(crate) fn open_calls(&self, node: NodeId) -> usize {
        self.links
            .values()
            .filter(|link| link.service == node && link.sent().is_some_and(|(sent, _)| sent.is_mapped))
            .count()
    }

    /// Whether a process has begun a transaction that has no mapped statement yet.
    pub(crate) fn has_unmapped_transaction(&self, node: NodeId) -> bool {
        self.links
            .values()
            .any(|link| link.asker() == Some(node) && link.has_client() && link.is_before_transaction())
    }
}
