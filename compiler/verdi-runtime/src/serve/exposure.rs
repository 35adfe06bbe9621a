//! Keeps a node that has neither a secret nor TLS on the loopback interface.

use super::listen_address;
use crate::cluster::{Place, Security};
use anyhow::{Context, Result, ensure};
use tokio::net::lookup_host;

/// Checks that other hosts cannot reach a node whom anybody may connect to. It opens no port.
pub(super) async fn check(security: &Security, place: &Place) -> Result<()> {
    if !security.admits_anybody() {
        return Ok(());
    }

    for address in [&place.peers, &place.clients].into_iter().chain(&place.http) {
        let address = listen_address(place, address);
        let mut found = lookup_host(&address).await.with_context(|| format!("cannot find {address}"))?;
        ensure!(
            found.all(|it| it.ip().to_canonical().is_loopback()),
            "{address} is not a loopback address, and the cluster has no secret, so anybody who reaches it could \
             read and change all data. Run `init` in an empty folder, and copy its two secret files and its table \
             [security] to all nodes and clients. Or set `tls` in [security]"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{Cluster, template};
    use crate::testing::Server;

    #[tokio::test]
    async fn only_a_secret_or_tls_allows_other_addresses() {
        let tls = "[security.tls]\nauthority = \"a\"\ncertificate = \"b\"\nkey = \"c\"";
        let secret = "[security]\nsecret = { file = \"secret\" }";
        let only_operators = "[security]\noperator_secret = { file = \"secret\" }";

        // Each edit is for the last node. The addresses are only parsed.
        for (old, new, is_loopback) in [
            ("127.0.0.1:7106", "127.0.0.2:7106", true),
            ("127.0.0.1:7107", "[::1]:7107", true),
            ("127.0.0.1:7106", "192.0.2.1:7106", false),
            ("127.0.0.1:7107", "[::]:7107", false),
            ("127.0.0.1:7108", "0.0.0.0:7108", false),
            ("server-2\"", "server-2\"\nlisten = \"0.0.0.0\"", false),
        ] {
            for (security, is_safe) in [("", false), (only_operators, false), (secret, true), (tls, true)] {
                let text = template::<Server>("test", 7100).unwrap().replace(old, new) + security;
                let cluster = Cluster::parse::<Server>(&text).unwrap();
                let checked = check(&cluster.security, &cluster.nodes[2]).await;
                assert_eq!(checked.is_ok(), is_loopback || is_safe, "{text}");
            }
        }
    }
}
