use crate::bench::{self, Load, Template};
use crate::cluster::Cluster;
use crate::service::Service;
use anyhow::{Result, anyhow};
use clap::Args;
use std::io::Write;
use std::time::Duration;

/// What `bench` can be told.
#[derive(Debug, Args)]
pub(super) struct Options {
    /// The workload, such as 'put $key $value:128' or '9*get $key' (sent nine times as often). $key is a
    /// random key, $next is each key in turn, $value:N is a string of N letters, and $int:N is a number
    /// below N
    #[arg(required = true, value_name = "INPUT")]
    inputs: Vec<String>,
    /// Number of distinct keys that $key picks from
    #[arg(long, default_value_t = 10_000)]
    keys: u64,
    /// Number of concurrent clients, each with one request in flight
    #[arg(long, default_value_t = 64)]
    clients: usize,
    /// Number of connections that the clients share
    #[arg(long, default_value_t = 1)]
    connections: usize,
    /// Send this many inputs per second, however long the responses take (open loop)
    #[arg(long)]
    rate: Option<f64>,
    /// How long to measure, in seconds
    #[arg(long, default_value_t = 10.0)]
    seconds: f64,
    /// How long to run before measuring
    #[arg(long, default_value_t = 2.0, value_name = "SECONDS")]
    warm_up: f64,
    /// Stop after this many inputs
    #[arg(long)]
    count: Option<u64>,
    /// The node to send to [default: the one that answers fastest]
    #[arg(long)]
    node: Option<String>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn bench<S: Service>(cluster: &Cluster, options: &Options) -> Result<()> {
    let duration =
        |seconds| Duration::try_from_secs_f64(seconds).map_err(|error| anyhow!("{seconds} s: {error}"));
    let load = Load::<S> {
        templates: options.inputs.iter().map(|input| Template::parse::<S>(input)).collect::<Result<_>>()?,
        keys: options.keys,
        clients: options.clients,
        connections: options.connections,
        rate: options.rate,
        warm_up: duration(options.warm_up)?,
        time: duration(options.seconds)?,
        count: options.count,
        node: options.node.as_deref().map(super::find::<S>).transpose()?,
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let report = runtime.block_on(bench::run(cluster, &load))?;
    let mut out = std::io::stdout();
    if options.json {
        writeln!(out, "{}", serde_json::to_string(&report)?)?;
    } else {
        write!(out, "{report}")?;
    }
    Ok(())
}
