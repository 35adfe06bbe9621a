//! The errors for a connection that cannot be followed.

use super::Link;
use crate::network::Hub;
use crate::network::socket::MESSAGE_MAX;
use crate::protocols::Breach;
use anyhow::anyhow;
use verdi_diagnostics::render::clip;
use verdi_hir::hir::Protocol;

impl Link {
    /// Who has sent something: the client if `is_client`, or else the server.
    fn sender(&self, is_client: bool, hub: &Hub<'_>) -> String {
        let service = hub.rules.name(self.service);
        match self.asker().filter(|_| is_client) {
            Some(asker) => format!("`{}`, on a connection to `{service}`,", hub.rules.name(asker)),
            None if is_client => format!("a rule for `{service}`"),
            None => format!("`{service}`"),
        }
    }

    pub(super) fn breach(&self, breach: &Breach, is_client: bool, hub: &Hub<'_>) -> anyhow::Error {
        let sender = self.sender(is_client, hub);
        let (name, without_tls) = match hub.rules.nodes[self.service].protocol() {
            Protocol::Postgres => ("the PostgreSQL protocol", "`sslmode=disable`"),
            Protocol::Redis => ("the Redis protocol", "`redis://`"),
            Protocol::Http => ("HTTP/1.1", "`http://`"),
        };
        match breach {
            Breach::Tls => anyhow!(
                "{sender} requires TLS, which `drive` cannot inspect; turn it off for the test, as with \
                 {without_tls}"
            ),
            Breach::SharedPortal => {
                anyhow!(
                    "{sender} uses `FETCH` or `MOVE` on the rows of a write, which `drive` does not support"
                )
            }
            Breach::Garbled(bytes) => {
                const SHOWN_MAX: usize = 60;
                let start = clip(&hub.rules.secrets.scrub(bytes), SHOWN_MAX, false);
                anyhow!("{sender} has sent \"{start}\", which is not {name}")
            }
        }
    }

    pub(super) fn too_long(&self, is_client: bool, hub: &Hub<'_>) -> anyhow::Error {
        anyhow!("{} has sent a message of more than {} MiB", self.sender(is_client, hub), MESSAGE_MAX >> 20)
    }
}
