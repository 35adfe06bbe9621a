//! The worlds of the judge. Instants are absolute, and each packet and wait has a number of its own.

use super::family::{Action, Atom, MEMORY, Role, System, Ticks};

/// The identity of a packet or a wait. They are numbered together, in the order of their births.
pub(super) type Number = usize;

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct World {
    pub(super) now: Ticks,
    /// The number of the next packet or wait.
    pub(super) next: Number,
    /// The server, followed by the clients.
    pub(super) nodes: Vec<Node>,
    /// Oldest first.
    pub(super) packets: Vec<Packet>,
    /// Oldest first.
    pub(super) waits: Vec<Wait>,
    pub(super) is_cut: bool,
    /// How much of each bound of the network is used up.
    pub(super) used: Vec<u8>,
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Node {
    pub(super) x: u8,
    pub(super) busy: u8,
    pub(super) kept: Ticks,
    /// When each timer is due, if it is armed. Empty while the node is down.
    pub(super) timers: Vec<Option<Ticks>>,
    pub(super) is_down: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Packet {
    pub(super) number: Number,
    pub(super) stream: Stream,
    /// The instant that it carries.
    pub(super) at: Ticks,
    /// The wait that a request or an answer belongs to.
    pub(super) call: Option<Number>,
    pub(super) sent: Ticks,
}

/// A packet without its instants, its age and its call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Stream {
    pub(super) src: usize,
    pub(super) dst: usize,
    pub(super) body: Body,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Body {
    Message(u8),
    Request(u8),
    /// The tag of the request, and the value.
    Answer(u8, u8),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Wait {
    pub(super) number: Number,
    pub(super) frame: Frame,
    /// When its timeout is due, if it has one. For `yield` and `await until`, since when it could go on.
    pub(super) due: Option<Ticks>,
}

/// One run of a handler.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Frame {
    pub(super) node: usize,
    /// The position of the handler in its kind.
    pub(super) handler: usize,
    /// The position of the statement that runs or waits.
    pub(super) place: usize,
    pub(super) peer: usize,
    /// The instant in the packet that is handled.
    pub(super) at: Ticks,
    /// The answer to its last call.
    pub(super) got: Option<u8>,
    /// The wait of the peer that is to get its answer.
    pub(super) caller: Option<Number>,
}

impl Wait {
    /// The action that waits.
    pub(super) fn action(&self, system: &System) -> Action {
        system.kind(self.frame.node).handlers[self.frame.handler].body[self.frame.place].action
    }
}

impl World {
    /// The numbers of all packets and waits, ascending.
    pub(super) fn numbers(&self) -> Vec<Number> {
        let packets = self.packets.iter().map(|packet| packet.number);
        let mut numbers: Vec<Number> = packets.chain(self.waits.iter().map(|wait| wait.number)).collect();
        numbers.sort_unstable();
        numbers
    }

    pub(super) fn new_number(&mut self) -> Number {
        self.next += 1;
        self.next - 1
    }

    /// A world with the same futures, of which a system has fewer: it is at instant 0, what is too old to
    /// matter has one age, and numbers have no gaps. All packets and waits stay apart, and keep their order.
    pub(super) fn normalized(&self, system: &System) -> Self {
        let numbers = self.numbers();
        let rank = |number: Number| numbers.partition_point(|other| *other < number);
        let call = |wait: Option<Number>| wait.filter(|number| numbers.contains(number)).map(rank);
        let shifted = |instant: Ticks, age_max: Ticks| Ticks::max(instant - self.now, -age_max);
        let instant = |at: Ticks| shifted(at, if system.has_instants { MEMORY } else { 0 });
        let due = |at: Option<Ticks>| at.map(|at| shifted(at, system.late().unwrap_or(0)));
        let nodes = self.nodes.iter().map(|node| Node {
            kept: instant(node.kept),
            timers: node.timers.iter().copied().map(due).collect(),
            ..*node
        });
        let packets = self.packets.iter().map(|packet| Packet {
            number: rank(packet.number),
            stream: packet.stream,
            at: instant(packet.at),
            call: call(packet.call),
            sent: shifted(packet.sent, system.delay().unwrap_or(0)),
        });
        let waits = self.waits.iter().map(|wait| Wait {
            number: rank(wait.number),
            frame: Frame { at: instant(wait.frame.at), caller: call(wait.frame.caller), ..wait.frame },
            due: due(wait.due),
        });
        Self {
            now: 0,
            next: numbers.len(),
            nodes: nodes.collect(),
            packets: packets.collect(),
            waits: waits.collect(),
            is_cut: self.is_cut,
            used: self.used.clone(),
        }
    }

    /// Whether one of some atoms is true of the client that is this node.
    pub(super) fn satisfies(&self, atoms: &[Atom], client: usize) -> bool {
        let node = |role: Role| if role == Role::Server { 0 } else { client };
        atoms.iter().any(|atom| match *atom {
            Atom::Is(role, value) => self.nodes[node(role)].x == value,
            Atom::KeptIsFresh(role, age) => self.now - self.nodes[node(role)].kept < age,
            Atom::WaitsAtMost(role, most) => {
                self.waits.iter().filter(|wait| wait.frame.node == node(role)).count() <= most
            }
            Atom::PacketsAtMost(most) => self.packets.len() <= most,
        })
    }
}
