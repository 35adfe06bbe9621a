//! A cluster of real processes on this machine. While clients send requests, nodes are killed, stopped and disconnected, and their disks
//! become full. Unlike a simulation, this tests the real operating system, disk and network.
//!
//! From time to time, a new condition is drawn for each node and for each link between two nodes. Once, the cluster is replaced by a backup
//! of itself. At the end, all failures are removed, and every node must recover. `verdic` then judges the
//! history.
//!
//! Extern nodes run their models.

mod clients;
mod links;
mod machines;
mod operator;
mod restoration;

use crate::client::Options;
use crate::cluster::Cluster;
use crate::process::{Identity, has_machine};
use crate::service::Service;
use crate::sim::Moment;
use crate::{Random, backup};
use anyhow::{Context, Result};
use clients::Clients;
use links::Link;
use machines::Machine;
use operator::Operator;
use restoration::Restoration;
use std::collections::BTreeMap;
use std::net::TcpListener;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// The name of the cluster.
const NAME: &str = "torture";
/// The time between two changes of conditions, in milliseconds.
const INTERVAL_MS: std::ops::Range<u64> = 100..2_500;
/// One of so many changes of a node's condition is the loss of its disk.
const DISKS_LOST: u64 = 20;
/// The number of requests that each node must answer at the end.
const LAST_REQUESTS: usize = 20;

/// The settings of a torture.
#[derive(Clone, Debug)]
pub struct Settings<S: Service> {
    /// The seed of the failures. Runs with the same seed still differ, because the timing of processes does.
    pub seed: u64,
    /// How long there are failures.
    pub time: Duration,
    /// How long a node may take to answer after all failures have been removed.
    pub recovery: Duration,
    /// The number of clients. Each sends one request at a time.
    pub clients: usize,
    /// The inputs that clients choose from: each in the form for the history, and as a command.
    pub inputs: Vec<(S::Input, S::Command)>,
    /// The program that runs a node.
    pub program: PathBuf,
    /// By node: the inputs that remove it from the members of the system, and add it again. Without them, no node loses its disk.
    pub members: Vec<(S::Input, S::Input)>,
    /// The program that takes over from it, one node after the other.
    pub successor: Option<PathBuf>,
    /// The folder for the data, files and logs of the nodes.
    pub folder: PathBuf,
    /// Whether to save the [event log](crate::events) of each node there, as `NUMBER.events.jsonl`.
    pub events: bool,
}

/// The result of a torture.
#[derive(Clone, Debug)]
pub struct Outcome<S: Service> {
    /// The requests of clients and their answers, in order.
    pub history: Vec<Moment<S>>,
    /// The failures that were caused, and how often.
    pub done: BTreeMap<&'static str, u64>,
    /// Errors: nodes that stopped by themselves, or did not recover.
    pub wrong: Vec<String>,
}

/// Tortures a cluster.
///
/// # Errors
/// If the cluster cannot be started.
pub async fn run<S: Service>(settings: &Settings<S>) -> Result<Outcome<S>> {
    let mut random = Random::new(settings.seed);
    let names = S::Node::NAMES;
    let places: Vec<[u16; 3]> = names
        .iter()
        .map(|_| Ok([port(&mut random)?, port(&mut random)?, port(&mut random)?]))
        .collect::<Result<_>>()?;
    let (mut links, mut machines) = (Vec::new(), Vec::new());
    for (index, name) in names.iter().enumerate() {
        // A node connects to those with smaller indices. In its cluster file, their ports are those of the links.
        let mut visible = places.clone();
        for earlier in &mut visible[..index] {
            let link = Link::open(port(&mut random)?, earlier[0]).await?;
            earlier[0] = link.port;
            links.push(link);
        }
        machines.push(Machine::new(settings, index, name, &file::<S>(&visible, settings.events))?);
    }
    for machine in &mut machines {
        machine.start().await?;
    }

    let cluster = Cluster::parse::<S::Node>(&file::<S>(&places, false))?;
    let clients = Clients::new(&settings.inputs, settings.seed);
    let operator = Operator::<S>::new(&cluster, &settings.members)?;
    let mut restoration = Restoration::new(settings, &cluster, &machines, &mut random);
    let end = Instant::now() + settings.time;
    let (mut done, mut wrong) = (BTreeMap::new(), Vec::new());
    let torture = async {
        while Instant::now() < end {
            for index in 0..machines.len() {
                // Only one node at a time is away or replaced, so that the others mostly have a majority.
                let all_there = !operator.is_busy() && !machines.iter().any(Machine::is_away);
                let machine = &mut machines[index];
                wrong.extend(machine.stopped_by_itself());
                let what = if all_there && operator.can_replace() && random.below(DISKS_LOST) == 0 {
                    operator.replace(index);
                    Some(machine.lose_disk().await?)
                } else {
                    machine.change(&mut random, all_there).await?
                };
                count(&mut done, what);
            }
            links.iter().for_each(|link| count(&mut done, link.change(&mut random)));
            if !operator.is_busy() {
                count(&mut done, restoration.go_on(&mut machines, &links, &clients).await?);
            }
            let pause = INTERVAL_MS.start + random.below(INTERVAL_MS.end - INTERVAL_MS.start);
            sleep(Duration::from_millis(pause)).await;
        }
        links.iter().for_each(Link::repair);
        for machine in &mut machines {
            count(&mut done, machine.upgrade().await);
            machine.repair().await?;
        }
        let replaced = async {
            while operator.is_busy() {
                sleep(Duration::from_millis(100)).await;
            }
        };
        if timeout(settings.recovery, replaced).await.is_err() {
            wrong.push("a node that has lost its disk could not be replaced".to_owned());
        }
        anyhow::Ok(())
    };
    let torture = async {
        tokio::select! { ended = torture => ended, () = operator.run() => Ok(()) }
    };
    let asking = (0..settings.clients).map(|client| clients.run_until(&cluster, client, end));
    let (tortured, asked) = tokio::join!(torture, futures_util::future::try_join_all(asking));
    tortured.and(asked)?;

    wrong.extend(unrecovered(&cluster, &clients, &operator, settings.recovery).await?);
    wrong.extend(machines.iter_mut().filter_map(Machine::stopped_by_itself));
    for machine in &mut machines {
        machine.kill().await;
    }
    let history = clients.into_history();
    let history = match restoration.restored() {
        Some(restored) => restored.remember(history),
        None => history,
    };
    Ok(Outcome { history, done, wrong })
}

/// What has not recovered from the failures within some time. Each replica of a state machine must answer
/// requests. Other nodes may have no inputs, so they must take part, and the cluster must answer.
async fn unrecovered<S: Service>(
    cluster: &Cluster,
    clients: &Clients<'_, S>,
    operator: &Operator<'_, S>,
    patience: Duration,
) -> Result<Vec<String>> {
    let mut wrong = Vec::new();
    let mut asked = Vec::new();
    for (index, name) in S::Node::NAMES.iter().enumerate() {
        if has_machine::<S>() {
            let nodes = cluster.nodes.iter().skip(index).take(1).cloned().collect();
            asked.push((*name, Cluster { nodes, ..cluster.clone() }));
        } else if timeout(patience, operator.wait_until_in(index)).await.is_err() {
            wrong.push(format!("{name} does not take part after all failures have ended"));
        }
    }
    if asked.is_empty() {
        asked.push(("the cluster", cluster.clone()));
    }

    for (name, nodes) in asked {
        let options = Options { patience, ..Options::default() };
        if let Err(error) = clients.send_all(&nodes, options, LAST_REQUESTS).await? {
            wrong.push(format!("{name} does not answer after all failures have ended: {error}"));
        }
    }
    Ok(wrong)
}

fn count(done: &mut BTreeMap<&'static str, u64>, what: Option<&'static str>) {
    if let Some(what) = what {
        *done.entry(what).or_default() += 1;
    }
}

/// A free port. It is below 32,768, because the system uses ports from there on for outgoing connections. One of these could take the
/// port of a node that is down.
fn port(random: &mut Random) -> Result<u16> {
    let mut ports = std::iter::repeat_with(|| 10_000 + random.below(22_000) as u16).take(1_000);
    ports.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()).context("no port is free on this host")
}

/// The cluster file with these ports for each node: for other nodes, for clients, and for HTTP.
fn file<S: Service>(places: &[[u16; 3]], events: bool) -> String {
    let nodes =
        S::Node::NAMES.iter().zip(places).enumerate().map(|(index, (name, [peers, clients, http]))| {
            format!(
                "\n[nodes.{name:?}]\npeers = \"127.0.0.1:{peers}\"\nclients = \"127.0.0.1:{clients}\"\n\
             http = \"127.0.0.1:{http}\"\ndata = \"data/{index}\"\n"
            )
        });
    format!("name = {NAME:?}\nlog.events = {events}\n{}", nodes.collect::<String>())
}
