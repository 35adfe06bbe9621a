use crate::process::Identity;
use anyhow::{Result, ensure};
use std::fmt::Write;

/// A cluster file with all nodes of a system on this machine. Each node has three ports, starting at `port`.
///
/// # Errors
/// If there are not enough ports from `port` on.
pub fn template<N: Identity>(name: &str, port: u16) -> Result<String> {
    ensure!(usize::from(port) + 3 * N::NAMES.len() <= 65_536, "there are not enough ports from {port} on");
    let mut text = format!(
        "# Where the nodes are. The same file serves all nodes and clients.
name = {name:?}

# Who may connect: whoever knows the secret, whoever has a certificate, or (without either) everybody.
# [security]
# secret = {{ file = \"secret\" }}
# tls = {{ authority = \"ca.pem\", certificate = \"node.pem\", key = \"node.key\" }}
# Who may change the members and make backups: whoever has one of these, or (without either) whoever may connect.
# operator_secret = {{ file = \"operator-secret\" }}
# operator_certificates = [\"admin.pem\"]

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
