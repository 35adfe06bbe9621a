//! A cluster whose nodes run different programs, with real engines and folders, and in virtual time.
//!
//! The test is the operator. It writes an [`Order`] on each line of the standard input, and reads the reply.

mod commands;
mod program;

pub use program::register;

use crate::engine::Visit;
use crate::{Random, Time};
use program::{Greeting, Host, Outgoing, Program, program};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

const STEP: Duration = Duration::from_millis(5);
const LATENCY_STEPS_MAX: u64 = 8;
const BEGINNING_US: i64 = 1_800_000_000_000_000;

#[derive(Deserialize)]
enum Order {
    /// Lists the nodes of a program.
    Nodes(usize),
    Start(String, usize),
    Stop(String),
    Kill(String),
    /// Drops all packets for a node, or for no node.
    Cut(Option<String>),
    /// Lets so many milliseconds pass.
    Run(u64),
    /// Says how many milliseconds have passed.
    Now,
    /// Sends an input. Time passes only until it is answered.
    Input(String, Value),
    /// Says why a node does not serve.
    Complaint(String),
    /// Runs a command of a program.
    Command(usize, Vec<String>),
}

struct Running {
    host: Box<dyn Host>,
    program: &'static dyn Program,
    since: Duration,
}

/// A packet outlives the processes at both of its ends.
struct InFlight {
    arrival: Duration,
    source: String,
    target: String,
    /// The program whose types the bytes have.
    format: Greeting,
    bytes: Vec<u8>,
}

struct Cluster {
    root: PathBuf,
    now: Duration,
    random: Random,
    nodes: BTreeMap<String, Running>,
    /// Why nodes have stopped by themselves.
    faults: BTreeMap<String, String>,
    packets: Vec<InFlight>,
    cut: Option<String>,
    answer: Option<Value>,
}

/// Follows orders if the first argument of the process is `live`. The others are a folder and a seed.
pub fn serve() {
    let arguments: Vec<String> = std::env::args().collect();
    if arguments[1] != "live" {
        return;
    }

    let mut cluster = Cluster {
        root: PathBuf::from(&arguments[2]),
        now: Duration::ZERO,
        random: Random::new(arguments[3].parse().unwrap()),
        nodes: BTreeMap::new(),
        faults: BTreeMap::new(),
        packets: Vec::new(),
        cut: None,
        answer: None,
    };
    for line in std::io::stdin().lines() {
        let reply = cluster.follow(serde_json::from_str(&line.unwrap()).unwrap());
        println!("{}", json!(reply));
    }
}

impl Cluster {
    fn follow(&mut self, order: Order) -> Result<Value, String> {
        match order {
            Order::Nodes(number) => return Ok(json!(program(number).nodes())),
            Order::Start(node, number) => self.start(node, program(number))?,
            Order::Stop(node) => self.remove(&node).into_iter().for_each(|running| running.host.stop()),
            Order::Kill(node) => drop(self.remove(&node)),
            Order::Cut(node) => self.cut = node,
            Order::Run(ms) => (0..ms / STEP.as_millis() as u64).for_each(|_| self.step()),
            Order::Now => return Ok(json!(self.now.as_millis() as u64)),
            Order::Input(node, input) => return self.ask(&node, input),
            Order::Complaint(node) => return Ok(json!(self.complaint(&node))),
            Order::Command(number, words) => return self.command(program(number), &words).map(Value::from),
        }
        Ok(Value::Null)
    }

    fn date(&self) -> Time {
        Time::from_micros(BEGINNING_US + self.now.as_micros() as i64)
    }

    fn start(&mut self, node: String, program: &'static dyn Program) -> Result<(), String> {
        let host = program.start(&self.root, &node, self.date(), self.random.draw())?;
        self.faults.remove(&node);
        self.nodes.insert(node, Running { host, program, since: self.now });
        Ok(())
    }

    fn remove(&mut self, node: &str) -> Option<Running> {
        let removed = self.nodes.remove(node)?;
        for other in self.nodes.values_mut() {
            other.host.disconnected(node);
        }
        Some(removed)
    }

    fn command(&mut self, program: &dyn Program, words: &[String]) -> Result<String, String> {
        let date = self.date();
        let mut running: BTreeMap<&str, &mut dyn Host> = BTreeMap::new();
        for (name, node) in &mut self.nodes {
            running.insert(name, &mut *node.host);
        }
        crate::clock::during(date, || program.command(&self.root, words, &mut running)).0
    }

    fn complaint(&self, node: &str) -> Option<String> {
        match self.nodes.get(node) {
            Some(running) => running.host.complaint(),
            None => Some(self.faults.get(node).cloned().unwrap_or_else(|| "it is down".into())),
        }
    }

    fn ask(&mut self, node: &str, input: Value) -> Result<Value, String> {
        let running = self.nodes.get_mut(node).ok_or("the node is down")?;
        self.answer = running.host.input(input, self.now - running.since)?;
        while self.answer.is_none() && self.nodes.contains_key(node) {
            self.step();
        }
        Ok(self.answer.take().unwrap_or_else(|| json!("TimedOut")))
    }

    fn step(&mut self) {
        self.now += STEP;
        let (arrived, later) =
            std::mem::take(&mut self.packets).into_iter().partition(|it| it.arrival <= self.now);
        self.packets = later;
        arrived.into_iter().for_each(|packet: InFlight| self.deliver(&packet));

        let date = self.date();
        for node in Vec::from_iter(self.nodes.keys().cloned()) {
            let running = self.nodes.get_mut(&node).unwrap();
            match running.host.turn(date, self.now - running.since) {
                Ok(actions) => actions.into_iter().for_each(|action| self.carry_out(&node, action)),
                Err(fault) => {
                    self.remove(&node).unwrap().host.stop();
                    self.faults.insert(node, fault);
                }
            }
        }
    }

    fn deliver(&mut self, packet: &InFlight) {
        let Some(running) = self.nodes.get_mut(&packet.target) else { return };
        let own = running.program.greeting();
        let before = own.before.filter(|before| before.protocol == packet.format.protocol);
        if self.cut.as_ref() != Some(&packet.target)
            && (before.is_some() || own.has_format_of(&packet.format))
        {
            running.host.receive(&packet.source, &packet.bytes, before, self.now - running.since);
        }
    }

    fn carry_out(&mut self, node: &str, action: Outgoing) {
        match action {
            Outgoing::Answer(answer) => self.answer = Some(answer),
            Outgoing::Send { target, bytes, for_earlier } => {
                let own = self.nodes[node].program.greeting();
                let Some(theirs) = self.nodes.get(&target).map(|it| it.program.greeting()) else { return };
                let (format, bytes) =
                    if own.succeeds(&theirs) { (theirs, for_earlier) } else { (own, Some(bytes)) };
                let Some(bytes) = bytes else { return };

                let arrival = self.now + STEP * (1 + self.random.below(LATENCY_STEPS_MAX)) as u32;
                self.packets.push(InFlight { arrival, source: node.to_owned(), target, format, bytes });
            }
            Outgoing::Visit(target, standing) => {
                let own = self.nodes[node].program.greeting();
                let visit = match self.nodes.get_mut(&target) {
                    Some(other) if own.connects_to(&other.program.greeting()) => {
                        other.host.welcome(*standing, self.now - other.since)
                    }
                    _ => Visit::Absent("it is down, or runs another program".into()),
                };
                let visitor = self.nodes.get_mut(node).unwrap();
                visitor.host.visited(&target, visit, self.now - visitor.since);
            }
        }
    }
}
