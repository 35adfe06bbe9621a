//! Starts and kills processes, and brings everything back to its first state between runs.

use super::free_port::FreePort;
use super::link::{Link, Origin};
use super::process::Process;
use super::servers::TICK;
use super::{Network, Seen};
use crate::lines::fill::Filled;
use crate::protocols::Answer;
use crate::rules::NodeId;
use crate::watch::Halt;
use anyhow::{Context, anyhow};
use std::time::{Duration, Instant};
use verdi_hir::hir::{Hole, Piece, Protocol, Role};
use verdi_lines::term::Term;

/// How a process is started.
pub(super) struct Launch {
    command: String,
    /// The command with its values in place.
    pub(super) shown: String,
    pub(super) environment: Vec<(String, String)>,
}

/// Which processes a run gets anew.
#[derive(Clone, Debug, Default)]
pub(crate) struct Restart {
    /// Those that are in the middle of something, or must not remember anything.
    pub(crate) stale: Vec<NodeId>,
    /// Those that act as soon as they run. The run starts them itself.
    pub(crate) self_starting: Vec<NodeId>,
}

impl Network<'_, '_> {
    pub(super) fn launch(&self, node: NodeId) -> Launch {
        let rules = self.hub.rules;
        let value = |hole: &Hole| match *hole {
            Hole::Port => Term::Int(self.hub.addresses[node].map_or(0, |address| address.port().into())),
            Hole::Address { kind, index, is_port } => {
                let port = self
                    .ports
                    .iter()
                    .find(|port| port.asker == node && Some(port.service) == rules.node_of(kind, index));
                Term::Word(
                    port.map(
                        |it| if is_port { it.address.port().to_string() } else { it.address.to_string() },
                    )
                    .unwrap_or_default(),
                )
            }
            _ => rules.scope(node).value(hole).unwrap_or_else(Term::unit),
        };
        let mapped = &rules.nodes[node].mapped;
        let Role::Process(command) = &mapped.role else { unreachable!("only processes are started") };
        let filled = Filled::new(command, value);
        let (command, mut environment) = filled.command();
        environment.extend(
            mapped
                .environment
                .iter()
                .map(|(name, text)| (name.to_string(), Filled::new(text, value).expanded())),
        );
        Launch { command, shown: filled.expanded(), environment }
    }

    /// Starts a process. If it `acts_at_once`, its requests are held from the first on, and else once it is ready.
    pub(crate) fn start(&mut self, node: NodeId, acts_at_once: bool) -> anyhow::Result<()> {
        let name = self.hub.rules.name(node);
        let port = FreePort::claim().context("cannot listen on loopback")?;
        self.hub.addresses[node] = Some(port.address);
        self.claimed_ports.insert(node, port);
        let launch = self.launch(node);
        let process = Process::start(&launch.command, &self.folder, &launch.environment);
        self.processes.insert(node, process.with_context(|| format!("cannot start `{name}`"))?);
        self.starts += 1;
        self.hub.history.forget_process(node);
        let listens = self.hub.rules.nodes[node].listens();
        self.hub.holds[node] = acts_at_once || !listens;
        self.starting.extend(listens.then_some(node));
        Ok(())
    }

    /// Waits until a process answers HTTP, unless it has. An open port is too early: servers bind before they load.
    pub(crate) fn await_start(&mut self, node: NodeId) -> Result<(), Halt> {
        let began = Instant::now();
        let name = self.hub.rules.name(node);
        let probe = self.hub.rules.scope(node).fill(&[Piece::Text("GET /".to_owned())]);
        let mut link = None;
        while self.starting.contains(&node) {
            let id = match link {
                Some(id) => id,
                None => *link.insert(self.send_http(Origin::Driver, node, &probe, None)?),
            };
            let answer = self.links.get_mut(&id).and_then(|link| link.answer.take());
            if let Some(answer) = &answer {
                self.links.remove(&id);
                link = None;
                if answer.line != Answer::CLOSED {
                    self.starting.retain(|other| *other != node);
                    self.hub.holds[node] = true;
                    break;
                }
            }
            if began.elapsed() > self.options.start_patience() {
                let port = self.hub.addresses[node].map_or(0, |address| address.port());
                let seconds = self.options.start_patience().as_secs_f64();
                let what = if answer.is_some() { "does not listen" } else { "does not answer `GET /`" };
                let advice =
                    "it must serve HTTP at 127.0.0.1:{port}; if it needs more time, raise `--patience`";
                return Err(anyhow!("`{name}` {what} on its port {port} after {seconds}s: {advice}").into());
            }
            self.pump(TICK / 4, || format!("waiting for {name} to start"))?;
        }
        Ok(())
    }

    /// Kills a process. Its servers keep their connections until the run ends.
    pub(crate) fn kill(&mut self, node: NodeId) -> Result<(), Halt> {
        self.processes.remove(&node);
        self.starting.retain(|other| *other != node);
        self.hub.addresses[node] = None;
        self.links.retain(|_, link| link.service != node || link.asker().is_some());
        let own: Vec<_> =
            self.links.iter().filter(|(_, link)| link.asker() == Some(node)).map(|(id, _)| *id).collect();
        own.into_iter().try_for_each(|link| self.cut(link))?;
        // Those that have called it hear nothing more, as in the model.
        self.links.values_mut().filter(|link| link.service == node).for_each(Link::lose_server);
        self.hub.sightings.retain(|it| it.from != node || matches!(it.what, Seen::Answer { .. }));
        self.pump(Duration::ZERO, String::new)
    }

    pub(crate) fn is_running(&self, node: NodeId) -> bool {
        self.processes.contains_key(&node)
    }

    /// Where a process listens.
    pub(crate) fn address_of(&self, node: NodeId) -> Option<std::net::SocketAddr> {
        self.hub.addresses[node]
    }

    /// Ends what is left of a run, and restores the first state. Processes and their pools stay if they can.
    pub(crate) fn reset(&mut self, restart: &Restart) -> Result<(), Halt> {
        let rules = self.hub.rules;
        self.hub.forget_deferred();
        for node in rules.processes() {
            let is_stale = self.has_ended(node)
                || self.hub.history.needs_restarts
                || restart.stale.contains(&node)
                || restart.self_starting.contains(&node);
            if self.processes.contains_key(&node)
                && (is_stale || self.owes_response(node) || self.is_stuck(node))
            {
                self.kill(node)?;
            }
        }
        self.close_links(|link| link.asker().is_some() && !link.has_client())?;
        self.links.values_mut().for_each(|link| link.is_kept = false);

        rules.processes().try_for_each(|node| self.await_start(node))?;
        self.end_run()?;
        if self.hub.history.runs == 0 {
            self.back_up_named()?;
        } else {
            self.rewind()?;
        }

        // Processes start one by one, because their migrations could race.
        let absent: Vec<NodeId> = rules
            .processes()
            .filter(|node| !self.processes.contains_key(node) && !restart.self_starting.contains(node))
            .collect();
        for node in &absent {
            self.start(*node, false)?;
            self.await_start(*node)?;
        }
        if !absent.is_empty() {
            self.mark_start()?;
        }
        self.before_resets()?;

        for (id, node) in rules.nodes.iter().enumerate().filter(|(id, _)| !restart.self_starting.contains(id))
        {
            if node.protocol() != Protocol::Http && !self.hub.databases.contains_key(&id) {
                self.choose_database(id)?;
            }
            self.run_resets(id)?;
        }
        self.hub.passed.clear();
        self.begin_run();
        Ok(())
    }

    /// Whether a process has a request or a transaction open that the last run has accounted for.
    fn is_stuck(&self, node: NodeId) -> bool {
        let is_new = |id| {
            self.hub
                .sightings
                .iter()
                .any(|it| matches!(it.what, Seen::Request { exchange, .. } if exchange == id))
        };
        self.links.values().filter(|link| link.asker() == Some(node) && link.has_client()).any(|link| {
            link.open
                .iter()
                .find(|it| it.is_mapped)
                .map_or(link.is_in_transaction(), |first| !is_new(first.id))
        })
    }
}
