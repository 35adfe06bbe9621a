//! All nodes of a system, with real folders, a reliable network and virtual time.
//!
//! `tests/data/releases/record.py` compiles this file too, so it uses only what every release has.

use crate::disk::Folder;
use crate::journal::{Journal, JournalError, Opened, Sizes, Snapshot};
use crate::process::{Identity, named};
use crate::{Caller, Event, Node, Process};
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::path::Path;
use std::time::Duration;

pub const NAME: &str = "test";
pub const SIZES: Sizes = Sizes { segment: 4 << 10, log: 1 << 30 };

/// How long the nodes run after their start and after each input. It suffices for an election.
const SETTLING_TIME: Duration = Duration::from_secs(3);
const SETTLING_STEPS_MAX: usize = 10_000;

/// Callers with smaller numbers are not tied to the program that took their input.
const FIRST_CALLER: u64 = 1 << 41;

/// `Node::retry`, which the first releases lack.
pub type Retry<P> = fn(&mut Node<P>) -> Option<Event<P>>;

pub struct Cluster<P: Process> {
    pub hosts: Vec<Opened<P, Folder>>,
    pub outputs: Vec<P::Output>,
    /// Events, each with the index of its node.
    queue: VecDeque<(usize, Event<P>)>,
    now: Duration,
    retry: Retry<P>,
}

impl<P: Process> Cluster<P> {
    /// Starts or reboots all nodes.
    pub fn start(hosts: Vec<Opened<P, Folder>>, retry: Retry<P>) -> Self {
        let events = hosts.iter().map(|host| if host.fresh { Event::Start } else { Event::Reboot });
        let queue = events.enumerate().collect();
        let mut cluster = Self { hosts, outputs: Vec::new(), queue, now: Duration::ZERO, retry };
        cluster.settle();
        cluster
    }

    /// Sends the inputs of a file of JSON, which lists pairs of a node's name or number and an input.
    /// Snapshots are taken before the last input, so that events follow them.
    pub fn send_inputs(&mut self, file: &Path, takes_snapshots: bool) {
        let inputs: Value = std::fs::read_to_string(file).unwrap().parse().unwrap();
        let inputs = inputs.as_array().unwrap();

        for (position, pair) in inputs.iter().enumerate() {
            if takes_snapshots && position + 1 == inputs.len() {
                self.take_snapshots();
            }

            let node = pair[0].as_str().unwrap();
            let index: usize = node.parse().unwrap_or_else(|_| named::<P::Node>(node).unwrap().index());
            let request = FIRST_CALLER + self.hosts[index].node.at();
            let caller = Caller(request * self.hosts.len() as u64 + index as u64);
            let input = serde_json::from_value(pair[1].clone()).unwrap();
            self.queue.push_back((index, Event::Input { caller, input }));
            self.settle();
        }
    }

    pub fn states(&self) -> Value {
        self.hosts.iter().map(|host| state(host.node.process())).collect()
    }

    /// Writes `backup/backup` in a folder. `head` is the first line.
    pub fn write_backup(&self, folder: &Path, head: &str) {
        let scratch = folder.join("scratch");
        let mut backup = format!("{head}\n").into_bytes();
        for Opened { node, .. } in &self.hosts {
            let at = node.at();
            Snapshot::of(node).write(&Folder::create(&scratch).unwrap()).unwrap();
            let snapshot = std::fs::read(scratch.join(format!("snapshot-{at:020}.new"))).unwrap();
            let section = format!(r#"{{"node":"{}","at":{at},"bytes":{}}}"#, node.me(), snapshot.len());
            backup.extend(section.bytes().chain([b'\n']).chain(snapshot));
            std::fs::remove_dir_all(&scratch).unwrap();
        }

        std::fs::create_dir(folder.join("backup")).unwrap();
        std::fs::write(folder.join("backup/backup"), backup).unwrap();
    }

    fn take_snapshots(&mut self) {
        for Opened { node, journal, .. } in &mut self.hosts {
            let written = Snapshot::of(&*node).write(journal.disk()).unwrap();
            journal.adopt(written).unwrap();
        }
    }

    /// Runs the nodes for a while, and then writes their events.
    fn settle(&mut self) {
        let end = self.now + SETTLING_TIME;
        for _ in 0..SETTLING_STEPS_MAX {
            if let Some((index, event)) = self.queue.pop_front() {
                self.handle(index, event);
                continue;
            }

            let hosts = self.hosts.iter().enumerate();
            let next = hosts.filter_map(|(index, host)| Some((host.node.deadline()?, index))).min();
            let Some((deadline, index)) = next.filter(|(deadline, _)| *deadline <= end) else { break };
            self.now = self.now.max(deadline);
            if let Some(timer) = self.hosts[index].node.due(self.now) {
                self.handle(index, Event::Timeout(timer));
            }
        }

        for host in &mut self.hosts {
            if let Some(batch) = host.node.take_batch() {
                host.journal.append(&batch).unwrap();
            }
        }
    }

    fn handle(&mut self, index: usize, event: Event<P>) {
        let node = &mut self.hosts[index].node;
        node.handle(event, self.now).unwrap();

        // No node crashes before its events are written, so effects need not wait for the disk.
        node.stored(node.at());
        while let Some(released) = node.release() {
            for (to, message) in released.sends {
                self.queue.push_back((to.index(), Event::Message { source: node.me(), message }));
            }
            self.outputs.extend(released.outputs.into_iter().map(|(_, output)| output));
        }
        while let Some(event) = (self.retry)(node) {
            self.queue.push_back((index, event));
        }
    }
}

/// Runs a new cluster on `inputs.json` in a folder. Leaves the nodes' folders in `source`, as a crash does,
/// and their first and last states in `states.json`. These states are equal in every run.
pub fn run<P: Process>(
    folder: &Path,
    source: &str,
    open: fn(&Path, P::Node) -> Opened<P, Folder>,
    retry: Retry<P>,
) -> Cluster<P> {
    let hosts = nodes::<P>().into_iter().map(|me| open(&folder.join(source), me)).collect();
    let mut cluster = Cluster::start(hosts, retry);
    cluster.send_inputs(&folder.join("inputs.json"), source == "snapshot");

    let states = json!({ "initial": initial_states::<P>(), "last": cluster.states() });
    std::fs::write(folder.join("states.json"), states.to_string()).unwrap();
    cluster
}

pub fn nodes<P: Process>() -> Vec<P::Node> {
    (0..P::Node::NAMES.len()).filter_map(P::Node::from_index).collect()
}

pub fn node_folder(parent: &Path, index: usize) -> Folder {
    Folder::create(parent.join(index.to_string())).unwrap()
}

pub fn open_journal<P: Process>(disk: Folder, me: P::Node) -> Result<Opened<P, Folder>, JournalError> {
    Journal::open_sized::<P>(disk, NAME, me, me.index() as u64, SIZES)
}

pub fn initial_states<P: Process>() -> Value {
    nodes::<P>().into_iter().map(|me| state(&P::new(me).unwrap())).collect()
}

/// The fields of a node, without the name of its kind.
pub fn state<P: Process>(process: &P) -> Value {
    let member = serde_json::to_value(process).unwrap();
    member.as_object().unwrap().values().next().unwrap().clone()
}
