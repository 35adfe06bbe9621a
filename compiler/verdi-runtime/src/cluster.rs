//! The cluster file, which is the same on every machine. It says where the nodes of a system are, and how they authenticate each
//! other.

mod template;

use crate::process::Identity;
use anyhow::{Context, Result, bail};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml::Spanned;

pub use template::template;
pub(crate) use template::{SECRET_FILES, template_with_secrets};

/// A cluster file that was read and checked.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The name. Nodes and clients of other clusters are rejected.
    pub name: String,
    /// Where each node is, in the order of the system's identities.
    pub nodes: Vec<Place>,
    /// How nodes send messages to each other.
    pub transport: Transport,
    /// Who may connect.
    pub security: Security,
    /// The limits of messages, connections and requests.
    pub limits: Limits,
    /// What is logged.
    pub log: Log,
}

/// The addresses and the folder of a node. Addresses have the form `host:port`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// For the other nodes.
    pub peers: String,
    /// For clients that speak the binary protocol.
    pub clients: String,
    /// For HTTP: inputs as JSON, health and metrics.
    pub http: Option<String>,
    /// The folder for its log and snapshots.
    pub data: PathBuf,
    /// The address to listen at, such as `0.0.0.0`, if the hosts above are not addresses of the node's own machine.
    pub listen: Option<std::net::IpAddr>,
    /// Whether a new cluster begins without this node. The others refuse it as long as it is marked so.
    #[serde(default)]
    pub spare: bool,
}

/// How nodes send messages to each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Transport {
    /// A connection between each pair of nodes. Messages arrive in order, but are lost if the connection breaks.
    #[default]
    Tcp,
    /// A datagram for each message. Datagrams can be lost, duplicated and reordered, so the system must have been checked under such a
    /// network.
    Udp,
}

/// Who may connect, and who may give operators' commands. Without a secret and certificates, anyone can, so
/// nodes listen only at loopback addresses.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Security {
    /// A secret that all nodes and clients know.
    pub secret: Option<Secret>,
    /// Certificates, which nodes and clients require of each other.
    pub tls: Option<Tls>,
    /// A secret that only nodes and operators know.
    pub operator_secret: Option<Secret>,
    /// Files in PEM format, each of which begins with the certificate of an operator.
    pub operator_certificates: Option<Vec<PathBuf>>,
}

impl Security {
    /// Whether a connection needs neither a secret nor a certificate.
    pub(crate) fn admits_anybody(&self) -> bool {
        self.secret.is_none() && self.tls.is_none()
    }

    /// Whether changes of members, changes of the leader and backups need the secret or the certificate of an operator.
    pub fn has_operators(&self) -> bool {
        self.operator_secret.is_some() || self.operator_certificates.is_some()
    }
}

/// A secret that nodes share with clients or with operators.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Secret {
    /// The secret itself.
    Text(String),
    /// The file that contains it. White space around it is ignored.
    File(PathBuf),
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret")
    }
}

/// Files in PEM format.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    /// The certificate of the authority that signed those of the cluster's nodes and clients.
    pub authority: PathBuf,
    /// The certificate of this node or client.
    pub certificate: PathBuf,
    /// The private key of the certificate.
    pub key: PathBuf,
}

/// Limits that keep the memory of a node bounded.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// The longest message between nodes, in bytes. Longer ones are not sent.
    pub message_bytes: usize,
    /// The longest input of a client, in bytes.
    pub input_bytes: usize,
    /// How much may wait to be sent on a connection, in bytes. Beyond this, messages to a node are dropped, and nothing more is read
    /// from a client.
    pub queue_bytes: usize,
    /// The number of inputs of a connection that may wait for their outputs. Beyond this, nothing more is read from it.
    pub open_requests: usize,
    /// How many bytes of inputs a node may have taken that are not applied yet. Beyond this, it reads no more from clients, and declines
    /// inputs over HTTP after a second.
    pub pending_bytes: usize,
    /// The number of connections of clients.
    pub connections: usize,
    /// How long an input may wait for its output, in milliseconds.
    pub request_ms: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            message_bytes: 1 << 30,
            input_bytes: 1 << 20,
            queue_bytes: 64 << 20,
            open_requests: 4096,
            pending_bytes: 8 << 20,
            connections: 1024,
            request_ms: 5000,
        }
    }
}

impl Limits {
    /// How long an input may wait for its output.
    pub fn request_time(&self) -> Duration {
        Duration::from_millis(self.request_ms)
    }
}

/// What is logged.
#[derive(Clone, Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    /// `error`, `warn`, `info`, `debug` or `trace`.
    pub level: String,
    /// Whether each node writes a log of all its events next to its data folder, for `verdic trace check`.
    pub events: bool,
    /// Whether `GET /state` returns the state of a node.
    pub state: bool,
}

impl Default for Log {
    fn default() -> Self {
        Self { level: "info".into(), events: false, state: false }
    }
}

/// The file as it is written. The names of nodes have their position in the file, for error messages.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    name: String,
    #[serde(default)]
    transport: Transport,
    #[serde(default)]
    security: Security,
    #[serde(default)]
    limits: Limits,
    #[serde(default)]
    log: Log,
    nodes: BTreeMap<Spanned<String>, Place>,
}

impl Cluster {
    /// Reads a cluster file. Paths in it are relative to its folder.
    ///
    /// # Errors
    /// If the file is invalid: the error names the line, and how to fix it.
    pub fn read<N: Identity>(path: &Path) -> Result<Self> {
        let text = std::fs::read_to_string(path).with_context(|| {
            format!("cannot read the cluster file `{}`; `init` writes one for this host", path.display())
        })?;
        let mut cluster =
            Self::parse::<N>(&text).with_context(|| format!("in the cluster file `{}`", path.display()))?;
        let folder = path.parent().unwrap_or(Path::new(""));
        cluster.paths_from(folder);
        Ok(cluster)
    }

    /// Checks the text of a cluster file.
    ///
    /// # Errors
    /// As [`Self::read`].
    pub fn parse<N: Identity>(text: &str) -> Result<Self> {
        let File { name, transport, security, limits, log, nodes } = toml::from_str(text)?;
        let names = N::NAMES;
        if let Some(stranger) = nodes.keys().find(|name| !names.contains(&name.get_ref().as_str())) {
            bail!(
                "line {}: the system has no node `{}`; its nodes are {}",
                line(text, stranger.span()),
                stranger.get_ref(),
                names.join(", ")
            );
        }
        let mut places: BTreeMap<String, Place> =
            nodes.into_iter().map(|(name, place)| (name.into_inner(), place)).collect();
        let nodes = names.iter().map(|name| {
            places
                .remove(*name)
                .with_context(|| format!("the node `{name}` is missing: add a table [nodes.\"{name}\"]"))
        });
        let nodes = nodes.collect::<Result<Vec<_>>>()?;
        distinct(&nodes)?;
        if transport == Transport::Udp && security.tls.is_some() {
            bail!("`transport = \"udp\"` does not support TLS: use a secret, or `transport = \"tcp\"`");
        }
        if security.operator_certificates.is_some() && security.tls.is_none() {
            bail!("`operator_certificates` needs TLS: add `tls` to [security], or use `operator_secret`");
        }
        Ok(Self { name, nodes, transport, security, limits, log })
    }

    fn paths_from(&mut self, folder: &Path) {
        for place in &mut self.nodes {
            place.data = folder.join(&place.data);
        }
        for secret in [&mut self.security.secret, &mut self.security.operator_secret] {
            if let Some(Secret::File(path)) = secret {
                *path = folder.join(&*path);
            }
        }
        for path in self.security.operator_certificates.iter_mut().flatten() {
            *path = folder.join(&*path);
        }
        if let Some(tls) = &mut self.security.tls {
            for path in [&mut tls.authority, &mut tls.certificate, &mut tls.key] {
                *path = folder.join(&*path);
            }
        }
    }
}

fn distinct(nodes: &[Place]) -> Result<()> {
    let mut seen = std::collections::BTreeSet::new();
    for place in nodes {
        for address in [Some(&place.peers), Some(&place.clients), place.http.as_ref()].into_iter().flatten() {
            if address
                .rsplit_once(':')
                .is_none_or(|(host, port)| host.is_empty() || port.parse::<u16>().is_err())
            {
                bail!("`{address}` is not an address: write host and port, such as \"127.0.0.1:7100\"");
            }
            if !seen.insert(address) {
                bail!(
                    "the address `{address}` is given twice: each port can serve only one purpose of one node"
                );
            }
        }
    }
    let mut folders = std::collections::BTreeSet::new();
    // Nodes on different machines may use the same path.
    let host = |place: &Place| place.peers.rsplit_once(':').map(|(host, _)| host.to_owned());
    match nodes.iter().find(|place| !folders.insert((host(place), &place.data))) {
        Some(place) => bail!("two nodes on one host have the same data folder `{}`", place.data.display()),
        None => Ok(()),
    }
}

fn line(text: &str, span: Range<usize>) -> usize {
    text.as_bytes().iter().take(span.start).filter(|byte| **byte == b'\n').count() + 1
}

#[cfg(test)]
mod tests;
