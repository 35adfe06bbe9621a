//! Fetches the states from which a lost node is replaced. Only their relations with that node count, and
//! these no longer change, so the nodes need not stand still together.

use super::stopped::Stopped;
use super::{copy_at_once, write_state};
use crate::client;
use crate::cluster::Cluster;
use crate::folders::Standing;
use crate::journal::{schema_in, state_in};
use crate::maintenance::Survivor;
use crate::net::handshake::{Greeted, Introduction, send};
use crate::net::operators::Credentials;
use crate::net::request::{CHUNK, Request};
use crate::process::{Identity, Process};
use crate::schema::Schema;
use anyhow::{Context, Result, ensure};
use std::io::Cursor;

const SAME_PROGRAM: &str = "all nodes must run this program";

/// The states of some nodes, which then take no more packets that the `lost` node has sent.
///
/// # Errors
/// If a node neither answers nor has a usable folder on this host.
pub(crate) fn survivors<P: Process>(
    cluster: &Cluster,
    lost: P::Node,
    nodes: &[P::Node],
) -> Result<Vec<Survivor<P>>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let operator = Introduction { before: None, wire: 0, ..client::operator::<P>(cluster)? };

    let mut survivors = Vec::new();
    for &node in nodes {
        let survivor = runtime.block_on(survivor::<P>(cluster, &operator, lost, node)).with_context(|| {
            format!("cannot read the state of {node}. Start it, or add `--also-lost '{node}'` if it has no data either")
        });
        survivors.push(survivor?);
    }
    Ok(survivors)
}

async fn survivor<P: Process>(
    cluster: &Cluster,
    operator: &Introduction,
    lost: P::Node,
    node: P::Node,
) -> Result<Survivor<P>> {
    let (standing, bytes) = match operator.greet_node(cluster, node.index()).await {
        Ok(mut greeted) => {
            Credentials::new(&cluster.security)?.show(&mut greeted).await?;
            fetch(greeted, lost).await?
        }
        Err(silence) => {
            let Stopped { standing, state, .. } = Stopped::read::<P>(cluster, node)?.ok_or(silence)?;
            (standing, state)
        }
    };

    let schemas = schema_in(Cursor::new(&bytes))?.zip(Schema::of::<P>());
    ensure!(schemas.is_none_or(|(theirs, own)| own.is_equivalent(&theirs)), SAME_PROGRAM);
    Ok(Survivor { standing, state: state_in(bytes).context(SAME_PROGRAM)? })
}

async fn fetch(mut greeted: Greeted, lost: impl Identity) -> Result<(Standing, Vec<u8>)> {
    send(&mut greeted.writer, &Request::Forget(lost.name().to_owned())).await?;
    greeted.frames.accept(CHUNK);
    let answer = greeted.frames.read::<Result<Standing, String>>().await.context(SAME_PROGRAM)?;
    let standing = answer.map_err(anyhow::Error::msg)?;

    let mut bytes = Vec::new();
    for copy in copy_at_once(vec![greeted]).await? {
        write_state(copy, &mut bytes).await?;
    }
    Ok((standing, bytes))
}
