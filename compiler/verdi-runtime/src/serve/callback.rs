//! Checks that a connection comes from the node that it names.
//!
//! Clients have the secret and the certificates of nodes, and a copy of a node even has its folder. Only the
//! node itself is at its address. So it is asked there whether it has opened the connection.

use super::Host;
use crate::net::handshake::{Introduction, Party, send};
use crate::net::nonces::Nonce;
use crate::net::request::Request;
use crate::process::{Identity, Process};
use anyhow::{Context, Result, ensure};
use std::time::Duration;

/// How long a node may take to answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// Checks that a node has sent the greeting with this nonce.
pub(super) async fn confirm<P: Process>(host: &Host<P>, node: P::Node, nonce: Nonce) -> Result<()> {
    // There are no folders to copy, and every client may do anything.
    if !P::DURABLE && !host.cluster.security.has_operators() {
        return Ok(());
    }

    let address = &host.cluster.nodes[node.index()].clients;
    let asked = tokio::time::timeout(PATIENCE, ask(host, node, nonce)).await;
    let is_own = asked.context("it is too slow").flatten().with_context(|| {
        format!(
            "{node} does not confirm the connection at {address}. All nodes must reach it there, so if it has \
             moved, change its addresses in their cluster files"
        )
    })?;
    ensure!(
        is_own,
        "{node} is another process, which runs at {address}. To look at a copy of its data, `restore` a backup \
         into a cluster with another name and other addresses"
    );
    Ok(())
}

/// A node of an earlier release cannot say. While it runs, any greeting of such a release counts as its own.
async fn ask<P: Process>(host: &Host<P>, node: P::Node, nonce: Nonce) -> Result<bool> {
    let introduction = Introduction { party: Party::Operator, ..host.introduction.clone() };
    let mut greeted = introduction.greet_node(&host.cluster, node.index()).await?;
    if !greeted.evidence.nonce.is_marked() {
        return Ok(!nonce.is_marked());
    }

    send(&mut greeted.writer, &Request::Vouch(nonce)).await?;
    Ok(greeted.frames.read().await?)
}
