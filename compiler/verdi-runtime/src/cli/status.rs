use crate::client;
use crate::cluster::Cluster;
use crate::net::request::Request;
use crate::process::{Identity, Process};
use crate::serve::operator::ask;
use crate::status::{Status, WAITING};
use anyhow::{Result, ensure};
use futures_util::future::join_all;
use std::io::Write;

/// Prints the condition of every node. It is an error if none answers.
pub(super) fn status<P: Process>(cluster: &Cluster) -> Result<()> {
    let operator = &client::operator::<P>(cluster)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let nodes = (0..cluster.nodes.len()).map(|index| ask(operator, cluster, index, &Request::Status));
    let all = runtime.block_on(join_all(nodes));
    let is_up = all.iter().any(Result::is_ok);
    let mut out = std::io::stdout();
    for (name, status) in P::Node::NAMES.iter().zip(all) {
        match status {
            Err(error) => writeln!(out, "{name} does not answer: {error:#}")?,
            Ok(Status { waits_for, events, connected, relies_on, state }) => {
                let condition = if waits_for.is_empty() {
                    "takes part".into()
                } else {
                    format!("does not take part ({waits_for})")
                };
                writeln!(out, "{name} {condition}, and relies on {}", relies_on.join(", "))?;
                let (waiting, state): (Vec<_>, Vec<_>) =
                    state.into_iter().partition(|(field, _)| field == WAITING);
                let state = state.into_iter().map(|(field, value)| format!("{field} {value}"));
                let seen = [format!("events {events}"), format!("connected {connected}")];
                writeln!(out, "  {}", seen.into_iter().chain(state).collect::<Vec<_>>().join(", "))?;
                waiting.iter().try_for_each(|(_, line)| writeln!(out, "  {line}"))?;
            }
        }
    }
    ensure!(is_up, "no node answers: `up` starts all nodes on this host, and `serve` starts one");
    Ok(())
}
