//! A simulation of a whole cluster in virtual time. Nodes, journals, backups and clients run the same code as on real machines. The disks are
//! simulated, and so are the network, which loses, repeats, delays and reorders messages, all kinds of failures, and an operator who makes
//! mistakes. A run depends only on its seed. Periods in which nothing happens are skipped.
//!
//! ```text
//! let outcome = Cluster::<Store>::new(Settings::new(seed, clients)).run();
//! ```

mod asker;
#[cfg(test)]
mod call_tests;
mod clients;
mod clock;
mod failures;
mod guide;
mod history;
mod network;
mod operator;
mod referee;
mod server;
#[cfg(test)]
mod tests;

pub use clients::{Clients, Sessions};
pub use failures::{Failure, mix};
#[cfg(feature = "net")]
pub(crate) use history::Restored;
pub use history::{Moment, What, write_history};
pub use network::Network;

use crate::Random;
use crate::engine::{Answer, PacketOf, Visit};
use crate::folders::Standing;
use crate::members::Change;
use crate::process::{Identity, Process};
use asker::Asker;
use clients::Crowd;
use network::Links;
use operator::Operator;
use referee::Referee;
use server::Server;
use std::collections::BTreeMap;
use std::time::Duration;

/// The settings of a simulation.
#[derive(Clone, Debug)]
pub struct Settings<P: Process> {
    /// The seed of all random choices.
    pub seed: u64,
    /// How long there are failures.
    pub time: Duration,
    /// How long the cluster runs without failures after that, so that it can recover. One with members runs on until it has.
    pub calm: Duration,
    /// The clients.
    pub clients: Clients<P>,
    /// The network without failures.
    pub network: Network,
    /// The failures, with the average time between two of a kind.
    pub failures: Vec<(Failure, Duration)>,
    /// The numbers of the planned [steps](Outcome::steps) that happen, to find out which of them matter. `None` for all.
    pub only: Option<Vec<usize>>,
    /// By node: the inputs that remove it from the members of the system, and add it again. A node without them cannot lose its disk.
    pub members: Vec<(P::Input, P::Input)>,
    /// Whether to record the [events](crate::events) of each node.
    pub events: bool,
    /// Releases effects before the events that they depend on are on the disk. This is a deliberate error, to test that it is found.
    pub hasty: bool,
    /// Lets a node take part that has forgotten what others rely on: with an empty disk, or a copy of its own that is old. This is another
    /// such error.
    pub forgetful: bool,
}

impl<P: Process> Settings<P> {
    /// A minute in which each failure that a system must survive happens about every ten seconds, and then ten seconds without failures.
    pub fn new(seed: u64, clients: Clients<P>) -> Self {
        Self {
            seed,
            time: Duration::from_secs(60),
            calm: Duration::from_secs(10),
            clients,
            network: Network::default(),
            failures: Failure::SURVIVABLE.iter().map(|failure| (*failure, Duration::from_secs(10))).collect(),
            only: None,
            members: Vec::new(),
            events: false,
            hasty: false,
            forgetful: false,
        }
    }
}

/// The result of a simulation.
#[derive(Clone, Debug)]
pub struct Outcome<P: Process> {
    /// The requests of clients and their answers, in order.
    pub history: Vec<Moment<P>>,
    /// The state of each node at the end; `None` if it is down.
    pub states: Vec<Option<P>>,
    /// Why a node stopped for good: a fault of a handler, or damaged files.
    pub stopped: Vec<Option<Stopped>>,
    /// The [event log](crate::events) of each node, if it was requested.
    pub events: Vec<Vec<u8>>,
    /// The number of failures of each kind.
    pub failures: BTreeMap<Failure, u64>,
    /// The failures and commands that happened, each with its number in the plan of the run.
    pub steps: Vec<(usize, String)>,
    /// An error that the history does not show, such as a cluster that never serves again.
    pub wrong: Option<String>,
    /// The number of events at all nodes together.
    pub handled: u64,
}

/// Why a node stopped for good.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stopped {
    /// The error of the node.
    pub reason: String,
    /// Whether it had to stop, because its files are damaged or its program is the wrong one.
    pub rightly: bool,
}

/// A cluster during its simulation.
pub struct Cluster<P: Process> {
    world: World<P>,
    servers: Vec<Server<P>>,
    crowd: Crowd<P>,
    operator: Operator,
}

impl<P: Process> std::fmt::Debug for Cluster<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cluster").field("now", &self.world.now).finish_non_exhaustive()
    }
}

/// The state that all parts of a simulation share.
struct World<P: Process> {
    settings: Settings<P>,
    random: Random,
    now: Duration,
    /// The actions to come, by time, and then in the order in which they were scheduled.
    agenda: BTreeMap<(Duration, u64), Next<P>>,
    arranged: u64,
    links: Links,
    failures: BTreeMap<Failure, u64>,
    steps: Vec<(usize, String)>,
    referee: Referee,
}

/// What reaches a node.
enum Arrival<P: Process> {
    Packet(P::Node, PacketOf<P>),
    /// The connection with a node is closed.
    Closed(P::Node),
    Input(Asker, P::Input),
    /// A visit of another node, and the end of one there. Each has a number.
    Visit {
        visitor: P::Node,
        number: u64,
        standing: Box<Standing>,
    },
    Visited {
        host: P::Node,
        number: u64,
        visit: Visit,
    },
    /// It is time for a turn of this process.
    Turn {
        life: u64,
    },
}

/// A scheduled action. `life` is the process that scheduled it; the action is dropped if that process has ended.
enum Next<P: Process> {
    /// Something reaches a node.
    Arrive { node: usize, arrival: Arrival<P> },
    /// A node's disk writes the next batch.
    Write { node: usize, life: u64 },
    /// A node's snapshot is written.
    Adopt { node: usize, life: u64, snapshot: crate::journal::Written },
    /// A node's process ends, if it still runs.
    End { node: usize, life: u64 },
    /// A node's process starts.
    Begin { node: usize },
    /// A client goes on.
    Client { client: usize },
    /// A client gets an answer.
    Answer { asker: Asker, answer: Answer<P::Output> },
    /// A step of the plan happens. Its details are drawn from its own seed, so that it is the same without the others.
    Fail { step: usize, failure: Failure, seed: u64 },
    /// A command of the operator is repeated, until it is done or this time has come.
    Instruct { change: Change<P::Node>, until: Duration },
    /// The operator starts a node with the program of this number.
    Install { node: usize, program: usize },
    /// The operator looks after the cluster.
    Tend,
    /// A failure ends.
    Mend { failure: Failure, node: usize },
}

impl<P: Process> World<P> {
    fn arrange(&mut self, after: Duration, next: Next<P>) {
        self.arranged += 1;
        self.agenda.insert((self.now + after, self.arranged), next);
    }

    /// A random time between two.
    fn between(&mut self, from: Duration, to: Duration) -> Duration {
        from + Duration::from_micros(self.random.below(to.saturating_sub(from).as_micros() as u64 + 1))
    }

    fn count(&mut self, failure: Failure) {
        *self.failures.entry(failure).or_default() += 1;
    }

    /// Whether failures are over.
    fn is_calm(&self) -> bool {
        self.now >= self.settings.time
    }
}

impl<P: Process> Cluster<P> {
    /// A cluster before its first step.
    pub fn new(settings: Settings<P>) -> Self {
        let nodes = P::Node::NAMES.len();
        let mut world = World {
            random: Random::new(settings.seed),
            now: Duration::ZERO,
            agenda: BTreeMap::new(),
            arranged: 0,
            links: Links::new(nodes),
            failures: BTreeMap::new(),
            steps: Vec::new(),
            referee: Referee::default(),
            settings,
        };
        let servers =
            (0..nodes).filter_map(P::Node::from_index).map(|me| Server::new(me, &mut world)).collect();
        let crowd = Crowd::new(&mut world);
        failures::plan(&mut world);
        let operator = Operator::new(&mut world);
        Self { world, servers, crowd, operator }
    }

    /// Performs the next action. Returns false if there is none before the end.
    pub fn step(&mut self) -> bool {
        let end = self.world.settings.time + self.world.settings.calm;
        let is_due = |((at, _), _): &_| *at <= end || self.operator.is_recovering;
        let Some(((now, _), next)) = self.world.agenda.pop_first().filter(is_due) else { return false };
        let world = &mut self.world;
        world.now = now;
        match next {
            Next::Arrive { node, arrival } => self.servers[node].arrive(arrival, world),
            Next::Write { node, life } => self.servers[node].write(life, world),
            Next::Adopt { node, life, snapshot } => self.servers[node].adopt(life, snapshot, world),
            Next::End { node, life } => self.servers[node].end(life, world),
            Next::Begin { node } => self.servers[node].begin(world),
            Next::Client { client } => self.crowd.wake(client, &self.servers, world),
            Next::Answer { asker, answer } => self.crowd.answer(asker, answer, world),
            Next::Fail { step, failure, seed } => {
                failures::fail(step, failure, seed, &mut self.operator, &mut self.servers, world);
            }
            Next::Instruct { change, until } => operator::instruct(change, until, &mut self.servers, world),
            Next::Install { node, program } => self.operator.install(program, &mut self.servers[node], world),
            Next::Tend => self.operator.tend(&mut self.servers, &self.crowd, world),
            Next::Mend { failure, node } => failures::mend(failure, node, &mut self.servers, world),
        }
        true
    }

    /// The state of each node; `None` if it is down.
    pub fn states(&self) -> impl Iterator<Item = Option<&P>> {
        self.servers.iter().map(Server::state)
    }

    /// Runs the simulation to its end.
    pub fn run(mut self) -> Outcome<P> {
        while self.step() {}
        Outcome {
            history: self
                .operator
                .restored
                .iter()
                .fold(self.crowd.into_history(), |history, restored| restored.remember(history)),
            states: self.servers.iter().map(|server| server.state().cloned()).collect(),
            stopped: self.servers.iter().map(|server| server.stopped().cloned()).collect(),
            handled: self.servers.iter().map(Server::handled).sum(),
            events: self.servers.into_iter().map(Server::into_events).collect(),
            failures: self.world.failures,
            steps: self.world.steps,
            wrong: self.world.referee.wrong,
        }
    }
}
