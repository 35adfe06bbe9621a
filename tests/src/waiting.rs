//! A generator of small systems that wait, for the tests of the reductions that such systems get.
//!
//! Two in three are races. The others are services, in which more things meet, but each more rarely.
//!
//! In a service, clients call a store, replicas and up to two gateways in a row. All numbers are 0, 1 or 2.
//! Properties read only a few fields, because a step that changes one is never postponed. The other fields
//! reach them through requests and results. Each valuation of what is read has a claim of its own, so a
//! reduction that loses a valuation, or only its shortest run, changes a report.
//!
//! Each service draws on few forms of statements (A. Groce et al., "Swarm testing", 2012). A condition of a
//! reduction is needed only where no other condition fails too, and with all forms one nearly always does.

mod checks;
mod claims;
mod networks;
mod nodes;
mod races;
mod size;
mod statements;

use std::collections::BTreeSet;

use crate::mutate::Random;
use networks::Network;
use statements::{Action, Sink, Wait};

/// The [size](size::estimate) that programs should have: about 1,500 worlds.
const SIZE: i32 = 105;

/// The number of programs from which the one of the best size is taken.
const DRAFTS: usize = 6;

/// The program of a seed: one system, one check, and perhaps a network.
pub fn write(seed: u64) -> String {
    if seed.is_multiple_of(3) { service(seed, Writer::new(seed)) } else { races::write(seed) }
}

/// The program of a service whose handlers spawn threads, wait in loops, or both.
pub fn write_with_threads(seed: u64) -> String {
    let mut writer = Writer::new(seed);
    if seed % 3 != 1 {
        writer.actions.extend([Action::Spawn; 2]);
    }
    if seed % 3 != 2 {
        writer.waits.extend([Wait::Loop; 2]);
    }
    service(seed, writer)
}

/// The program of a service. One in ten claims liveness.
fn service(seed: u64, mut writer: Writer) -> String {
    // The drafts share the network and the forms, so that costly ones are as frequent as others.
    let network = writer.network();
    let drafts = (0..DRAFTS).map(|_| writer.draft(seed, &network));
    drafts.min_by_key(|draft| size::estimate(draft).abs_diff(SIZE)).expect("there are drafts")
}

/// Writes a service.
struct Writer {
    random: Random,
    clients: usize,
    replicas: usize,
    /// The forms that statements are drawn from.
    actions: Vec<Action>,
    waits: Vec<Wait>,
    /// Where handlers leave their results. Properties read it.
    sink: Sink,
    /// How many more waits may be written. This keeps the number of worlds small.
    waits_left: usize,
    /// The names of the nodes, handlers and procedures that the code so far needs.
    used: BTreeSet<&'static str>,
    /// The number of local variables so far, which makes their names unique.
    locals: usize,
}

impl Writer {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let mut actions = vec![Action::Read, Action::Write];
        actions.extend((0..random.below(4)).map(|_| *random.pick(Action::WEIGHTED)));
        let waits = (0..2 + random.below(2)).map(|_| *random.pick(Wait::WEIGHTED)).collect();
        Self {
            clients: 0,
            replicas: 0,
            sink: *random.pick(Sink::WEIGHTED),
            waits_left: 0,
            used: BTreeSet::new(),
            locals: 0,
            actions,
            waits,
            random,
        }
    }

    fn draft(&mut self, seed: u64, network: &Network) -> String {
        self.clients = self.pick(&[1, 1, 1, 1, 2, 2, 2, 2, 3]);
        self.replicas = self.pick(&[2, 3]);
        self.waits_left = self.pick(&[2, 3, 4]);
        self.used = network.rules.iter().copied().collect();
        self.locals = 0;
        let nodes = self.nodes();
        let claims = self.claims(network);
        let liveness = if self.one_in(10) { self.liveness() } else { String::new() };
        let system = format!("system Generated {{\n{nodes}{}{liveness}}}\n", claims.properties);
        let clauses = self.clauses(network, &nodes) + &claims.clauses;
        format!("{}{system}\ncheck \"seed {seed}\" Generated {{\n{clauses}}}\n", network.declaration)
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.random.below(count) == 0
    }

    fn pick<T: Copy>(&mut self, things: &[T]) -> T {
        *self.random.pick(things)
    }

    fn number(&mut self) -> usize {
        self.random.below(3)
    }

    fn uses(&self, name: &str) -> bool {
        self.used.contains(name)
    }
}
