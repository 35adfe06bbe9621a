//! The text of a new cluster file.

use crate::process::Identity;
use anyhow::{Result, ensure};
use std::fmt::Write;

/// The files that [`template_with_secrets`] names: for all nodes and clients, and for operators.
pub(crate) const SECRET_FILES: [&str; 2] = ["secret", "operator-secret"];

/// A cluster file with all nodes of a system on this machine. Each node has three ports, starting at `port`.
/// It has no secret, so every user of the machine may connect.
///
/// # Errors
/// If there are not enough ports from `port` on.
pub fn template<N: Identity>(name: &str, port: u16) -> Result<String> {
    with_security::<N>(name, port, "")
}

/// A [`template`] that names the [`SECRET_FILES`].
pub(crate) fn template_with_secrets<N: Identity>(name: &str, port: u16) -> Result<String> {
    let [clients, operators] = SECRET_FILES;
    let security = format!(
        r#"
[security]
# Nodes and clients need this to connect. Over HTTP, send `Authorization: Bearer SECRET`.
secret = {{ file = "{clients}" }}
# Only for nodes and operators: changes of the members and backups need it.
operator_secret = {{ file = "{operators}" }}
# Certificates also encrypt the connections.
# tls = {{ authority = "ca.pem", certificate = "node.pem", key = "node.key" }}
# operator_certificates = ["admin.pem"]
"#
    );
    with_security::<N>(name, port, &security)
}

fn with_security<N: Identity>(name: &str, port: u16, security: &str) -> Result<String> {
    ensure!(usize::from(port) + 3 * N::NAMES.len() <= 65_536, "there are not enough ports from {port} on");
    let mut text = format!(
        "# Where the nodes are. The same file serves all nodes and clients.
name = {name:?}
{security}
[log]
level = \"info\"
# Each node records its events, for `verdic trace check`.
events = false
"
    );

    for (index, name) in N::NAMES.iter().enumerate() {
        let at = usize::from(port) + 3 * index;
        let folder: String = name.chars().map(|c| if c.is_alphanumeric() { c } else { '-' }).collect();
        let folder = folder.trim_end_matches('-').to_lowercase();
        // Writing into a string cannot fail.
        let _ = write!(
            text,
            "
[nodes.{name:?}]
peers = \"127.0.0.1:{at}\"
clients = \"127.0.0.1:{}\"
http = \"127.0.0.1:{}\"
data = \"data/{folder}\"
",
            at + 1,
            at + 2
        );
    }
    Ok(text)
}
