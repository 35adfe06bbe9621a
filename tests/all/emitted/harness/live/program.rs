//! Programs and their nodes, without their types. They take the steps that `serve` and the command line take.

use super::super::cluster::{NAME, SIZES};
use super::commands;
use crate::disk::Folder;
use crate::engine::{self, Action, Answer, Engine, Packet, PacketOf, Stop, Visit};
use crate::folders::Standing;
use crate::journal::doubt::Reach;
use crate::journal::{Journal, Opened, Snapshot};
use crate::node::Batch;
use crate::process::{Identity, named};
use crate::succession::{Encoded, Translation, prepare_folder};
use crate::{Process, Time, clock};
use serde_json::{Value, json};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::path::Path;
use std::time::Duration;

thread_local! {
    static PROGRAMS: RefCell<BTreeMap<usize, &'static dyn Program>> = const { RefCell::new(BTreeMap::new()) };
}

/// Makes a program known under a number.
pub fn register<P: Process>(number: usize) {
    PROGRAMS.with_borrow_mut(|programs| programs.insert(number, &Typed::<P>(PhantomData)));
}

pub(super) fn program(number: usize) -> &'static dyn Program {
    PROGRAMS.with_borrow(|programs| programs[&number])
}

/// What two programs compare when they connect.
#[derive(Clone, Copy)]
pub(super) struct Greeting {
    pub(super) protocol: u64,
    wire: u64,
    pub(super) before: Option<Translation>,
}

impl Greeting {
    pub(super) fn has_format_of(&self, other: &Self) -> bool {
        self.protocol == other.protocol || self.wire != 0 && self.wire == other.wire
    }

    pub(super) fn succeeds(&self, other: &Self) -> bool {
        self.before.is_some_and(|before| before.protocol == other.protocol)
    }

    pub(super) fn connects_to(&self, other: &Self) -> bool {
        self.has_format_of(other) || self.succeeds(other) || other.succeeds(self)
    }
}

pub(super) type Hosts<'a> = BTreeMap<&'a str, &'a mut dyn Host>;

pub(super) trait Program {
    fn nodes(&self) -> &'static [&'static str];
    fn greeting(&self) -> Greeting;
    fn start(&self, root: &Path, node: &str, date: Time, random: u64) -> Result<Box<dyn Host>, String>;
    fn command(&self, root: &Path, words: &[String], running: &mut Hosts<'_>) -> Result<String, String>;
}

/// What a node asks of the cluster.
pub(super) enum Outgoing {
    Send { target: String, bytes: Vec<u8>, for_earlier: Option<Vec<u8>> },
    Visit(String, Box<Standing>),
    Answer(Value),
}

/// A node that runs.
pub(super) trait Host {
    /// Stores the batch of the last turn, and takes the next. An error says why the node stops.
    fn turn(&mut self, date: Time, now: Duration) -> Result<Vec<Outgoing>, String>;
    /// Returns the answer, if it is known at once.
    fn input(&mut self, input: Value, now: Duration) -> Result<Option<Value>, String>;
    fn receive(&mut self, source: &str, bytes: &[u8], before: Option<Translation>, now: Duration);
    fn welcome(&mut self, visitor: Standing, now: Duration) -> Visit;
    fn visited(&mut self, node: &str, visit: Visit, now: Duration);
    fn disconnected(&mut self, node: &str);
    fn complaint(&self) -> Option<String>;
    /// Forgets a lost node, and returns the standing and the snapshot of this one.
    fn survive(&mut self, lost: &str) -> Result<(Standing, Vec<u8>), String>;
    fn stop(self: Box<Self>);
}

struct Typed<P>(PhantomData<P>);

pub(super) fn folder(root: &Path, node: impl Identity) -> Folder {
    Folder::create(root.join(node.name())).unwrap()
}

impl<P: Process> Program for Typed<P> {
    fn nodes(&self) -> &'static [&'static str] {
        P::Node::NAMES
    }

    fn greeting(&self) -> Greeting {
        Greeting { protocol: P::PROTOCOL, wire: P::WIRE, before: P::BEFORE }
    }

    fn start(&self, root: &Path, node: &str, date: Time, random: u64) -> Result<Box<dyn Host>, String> {
        let me: P::Node = named(node).unwrap();
        let disk = folder(root, me);
        let settings = engine::Settings {
            logic: P::LOGIC.to_vec(),
            spare: Vec::new(),
            request_time: Duration::from_secs(5),
            pending_bytes: 1 << 20,
            started_us: date.as_micros() as u64,
            date,
            mark: random,
            events: None,
            runs_extern_code: false,
            forgetful: false,
        };

        let started = clock::during(date, || prepare_folder::<P>(&disk, NAME, me)).0.and_then(|_| {
            let Opened { node, journal, fresh } =
                Journal::open_sized::<P>(disk.clone(), NAME, me, random, SIZES)?;
            Ok(Served { engine: Engine::start(node, fresh, disk, settings)?, journal, batch: None })
        });
        Ok(Box::new(started.map_err(|error| error.to_string())?))
    }

    fn command(&self, root: &Path, words: &[String], running: &mut Hosts<'_>) -> Result<String, String> {
        let lines = match words[0].as_str() {
            "backup" => commands::backup::<P>(root, &words[1]),
            "restore" => commands::restore::<P>(root, &words[1], &words[2..]),
            "migrate" => commands::migrate::<P>(root, &words[1..]),
            "replace" => commands::replace::<P>(root, named(&words[1]).unwrap(), running),
            other => return Err(format!("there is no command {other}")),
        };
        lines.map(|lines| lines.join("\n")).map_err(|error| format!("{error:#}"))
    }
}

struct Served<P: Process> {
    engine: Engine<P, Folder, ()>,
    journal: Journal<Folder>,
    /// The batch that the disk will write next. It is lost if the node is killed.
    batch: Option<(Batch, Option<Reach>)>,
}

impl<P: Process> Served<P> {
    fn store(&mut self) {
        if let Some((batch, reach)) = self.batch.take() {
            self.journal.append_entries(&batch, reach).unwrap();
            self.engine.stored(batch.up_to);
        }
    }
}

impl<P: Process> Host for Served<P> {
    fn turn(&mut self, date: Time, now: Duration) -> Result<Vec<Outgoing>, String> {
        self.store();
        self.engine.follow_clock(date, now);
        let mut actions = Vec::new();
        self.engine.turn(now, &mut actions).map_err(|stop| match stop {
            Stop::Fault(fault) => fault.describe::<P>(),
            Stop::Journal(error) => error.to_string(),
        })?;

        let mut outgoing = Vec::new();
        for action in actions {
            match action {
                Action::Send(to, packet) => outgoing.push(Outgoing::Send {
                    target: to.to_string(),
                    bytes: postcard::to_vec(&packet).unwrap(),
                    for_earlier: P::BEFORE.and_then(|before| for_earlier::<P>(&packet, &before)),
                }),
                Action::Visit(to, standing) => outgoing.push(Outgoing::Visit(to.to_string(), standing)),
                Action::Answer((), Answer::Output(output)) => {
                    outgoing.push(Outgoing::Answer(json!(Answer::Output(P::current_output(output)))));
                }
                Action::Answer((), answer) => outgoing.push(Outgoing::Answer(json!(answer))),
                Action::Write(batch, reach) => self.batch = Some((batch, reach)),
                Action::Announce(_) | Action::Info(_) | Action::Warn(_) => {}
            }
        }
        Ok(outgoing)
    }

    fn input(&mut self, input: Value, now: Duration) -> Result<Option<Value>, String> {
        let input = serde_json::from_value(input).map_err(|error| error.to_string())?;
        Ok(match self.engine.input(input, 0, (), false, now) {
            Ok(()) => None,
            Err(_) => Some(json!(Answer::<()>::Declined)),
        })
    }

    fn receive(&mut self, source: &str, bytes: &[u8], before: Option<Translation>, now: Duration) {
        let translated = before.map(|before| from_earlier(bytes, &before).unwrap());
        let packet = postcard::from_bytes(translated.as_deref().unwrap_or(bytes)).unwrap();
        self.engine.packet(named(source).unwrap(), packet, now);
    }

    fn welcome(&mut self, visitor: Standing, now: Duration) -> Visit {
        Visit::Answered(Box::new(self.engine.receive(visitor, now)), self.engine.report(now))
    }

    fn visited(&mut self, node: &str, visit: Visit, now: Duration) {
        self.engine.visited(named(node).unwrap(), visit, now);
    }

    fn disconnected(&mut self, node: &str) {
        named(node).into_iter().for_each(|node| self.engine.disconnected(node));
    }

    fn complaint(&self) -> Option<String> {
        self.engine.unready()
    }

    fn survive(&mut self, lost: &str) -> Result<(Standing, Vec<u8>), String> {
        self.engine.forget(named(lost).unwrap())?;
        Ok((self.engine.standing(), Snapshot::of(self.engine.node()).to_bytes().unwrap()))
    }

    fn stop(mut self: Box<Self>) {
        self.store();
        if let Some(batch) = self.engine.take_last_batch() {
            self.journal.append(&batch).unwrap();
        }
        self.journal.close_with(Snapshot::of(self.engine.node())).unwrap();
    }
}

fn for_earlier<P: Process>(packet: &PacketOf<P>, before: &Translation) -> Option<Vec<u8>> {
    let earlier: Packet<Encoded, Encoded> = match packet {
        Packet::Message(it) => {
            Packet::Message(Encoded((before.message_before)(&postcard::to_vec(it).ok()?)?))
        }
        Packet::Output(caller, it) => {
            let output = (before.output_before)(&postcard::to_vec(it).ok()?)?;
            Packet::Output(before.caller_before(*caller)?, Encoded(output))
        }
    };
    postcard::to_vec(&earlier).ok()
}

fn from_earlier(bytes: &[u8], before: &Translation) -> Option<Vec<u8>> {
    let packet: Packet<Encoded, Encoded> = match postcard::take_from_bytes(bytes).ok()? {
        (Packet::Message(()), message) => Packet::Message(Encoded((before.message)(message)?)),
        (Packet::Output(caller, ()), output) => {
            Packet::Output(before.caller(caller)?, Encoded((before.output)(output)?))
        }
    };
    postcard::to_vec(&packet).ok()
}
