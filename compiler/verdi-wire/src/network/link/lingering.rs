//! Notices that an HTTP server closes its connection after a response that does not announce it.
//!
//! Each request has its own connection to the server. That connection lingers only while the server has no
//! other request, because a server with one thread serves nobody else meanwhile.

use super::{Link, LinkId};
use crate::network::socket::{End, Socket};
use crate::protocols::Answer;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// A later end is taken for an idle timeout, and not passed on: the driver's own pauses may have caused it.
/// The shortest usual timeout is gunicorn's, of two seconds.
const CLOSE_TIME: Duration = Duration::from_millis(1500);

/// The connection on which the server has sent its latest response.
pub(super) struct Lingering {
    server: Socket,
    since: Instant,
}

impl Link {
    /// Gives up the connection to an HTTP server, which has sent its answer.
    pub(super) fn leave_server(&mut self, answer: &Answer) {
        self.out.to_server.clear();
        self.lingering = None;

        let Some(server) = self.server.take() else { return };
        if self.has_client() && !answer.is_last {
            self.lingering = Some(Lingering { server, since: Instant::now() });
        } else {
            server.reset();
        }
    }

    /// How the server has ended the connection of its latest response, if it has done so at once.
    pub(super) fn lingering_end(&mut self) -> Option<End> {
        let lingering = self.lingering.as_mut()?;
        if lingering.since.elapsed() < CLOSE_TIME {
            lingering.server.read();
        }
        lingering.server.end
    }

    /// Closes the lingering connections that may keep a server from taking a request.
    pub(in crate::network) fn free_servers(links: &mut BTreeMap<LinkId, Self>) {
        let busy: BTreeSet<_> =
            links.values().filter(|link| link.sent().is_some()).map(|link| link.service).collect();
        for link in links.values_mut().filter(|link| busy.contains(&link.service)) {
            if let Some(lingering) = link.lingering.take_if(|it| it.server.end.is_none()) {
                lingering.server.reset();
            }
        }
    }
}
