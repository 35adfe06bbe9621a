//! Keeps the processes of a shared search in step.
//!
//! Each level has two rounds of messages. In the first, processes expand their worlds, and send each other those that the others have. In the
//! second, they send each other their results, so that all of them decide the same.

use super::Levels;
use crate::bfs::space::{Arrival, Interruption, LevelWorker, RestartReason, StateSpace};
use crate::cache::{Finding, Tally};
use crate::storage::peers::{PeerLost, Peers, Received};
use crate::{Asymmetry, StopReason};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use verdi_machine::Shape;
use verdi_machine::platform::Instant;

/// How long worlds wait at most before they are sent.
const INTERVAL: Duration = Duration::from_millis(100);

/// The last byte of a message.
const WORLDS: u8 = 0;
const INTERRUPTION: u8 = 1;
const RESULTS: u8 = 2;

/// The connection to the other processes.
pub(in crate::bfs) struct Link<'p> {
    peers: &'p mut dyn Peers,
    last_exchange: Instant,
    pub(super) elsewhere: Elsewhere,
    /// Whether all processes save the next level.
    pub(super) saves: bool,
}

/// What the other processes had after the last level.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Elsewhere {
    /// The number of visited worlds.
    pub(super) visited: u64,
    /// The number of worlds to expand.
    pub(super) queue: u64,
    /// The memory in bytes.
    pub(super) bytes: u64,
}

/// The interruptions that processes tell each other, by number.
const INTERRUPTIONS: [Interruption; 9] = [
    Interruption::Stop(StopReason::PeerLost),
    Interruption::Stop(StopReason::Interrupted),
    Interruption::Stop(StopReason::Time),
    Interruption::Stop(StopReason::Memory),
    Interruption::RestartReason(RestartReason::Memory),
    Interruption::RestartReason(RestartReason::Mentions),
    Interruption::RestartReason(RestartReason::Width),
    Interruption::Stop(StopReason::Asymmetry(Asymmetry::Distinguished)),
    Interruption::Stop(StopReason::Asymmetry(Asymmetry::Faults)),
];

/// The results of a process for one level.
struct Results {
    tally: Tally,
    elsewhere: Elsewhere,
    interruption: Option<Interruption>,
    /// Whether it is time to save the search. The first process decides.
    saves: bool,
}

impl<'p> Link<'p> {
    pub(in crate::bfs) fn new(peers: &'p mut dyn Peers) -> Self {
        Self { peers, last_exchange: Instant::now(), elsewhere: Elsewhere::default(), saves: false }
    }

    /// When workers should pause for the next exchange.
    pub(super) fn next_exchange(&self) -> Instant {
        self.last_exchange + INTERVAL
    }

    fn send(&mut self, to: usize, kind: u8, mut message: Vec<u8>) -> Result<(), PeerLost> {
        message.push(kind);
        self.peers.send(to, message)
    }

    fn send_to_others(&mut self, kind: u8, message: &[u8]) -> Result<(), PeerLost> {
        let me = self.peers.index();
        (0..self.peers.count())
            .filter(|to| *to != me)
            .try_for_each(|to| self.send(to, kind, message.to_vec()))
    }

    /// Exchanges the results of all processes, and returns them in the order of the processes.
    fn exchange_results(&mut self, shape: &Shape, own: Results) -> Result<Vec<Results>, PeerLost> {
        self.send_to_others(RESULTS, &own.to_bytes())?;
        let mut all: Vec<Option<Results>> = (0..self.peers.count()).map(|_| None).collect();
        all[self.peers.index()] = Some(own);
        while let Some(received) = self.peers.end_round()? {
            for (from, message) in received {
                all[from] = Results::from_bytes(shape, &message);
            }
        }
        all.into_iter().collect::<Option<_>>().ok_or(PeerLost)
    }
}

impl Results {
    fn to_bytes(&self) -> Vec<u8> {
        let Tally {
            transitions,
            dead_packets,
            omitted,
            answers,
            undecided,
            fault: _,
            error: _,
            held_back,
            packets,
            depth,
            constraint,
            time_may_stop,
        } = &self.tally;
        let Elsewhere { visited, queue, bytes } = self.elsewhere;
        let interruption = self.interruption.map_or(0, |interruption| u64::from(number(interruption)) + 1);
        let small = [*dead_packets, visited, queue, bytes, interruption, self.tally.fault_code().into()]
            .map(u64::to_le_bytes);
        let large = [*transitions, *omitted].map(u128::to_le_bytes);
        let flags = answers.iter().map(Option::is_some).chain(undecided.iter().copied());
        let flags = flags.chain([*packets, *depth, *constraint, *time_may_stop, self.saves]);
        let flags = flags.chain(held_back.iter().copied());
        small.into_iter().flatten().chain(large.into_iter().flatten()).chain(flags.map(u8::from)).collect()
    }

    /// Reads what [`Self::to_bytes`] wrote and the kind of the message. Only the existence of findings is known.
    fn from_bytes(shape: &Shape, message: &[u8]) -> Option<Self> {
        let (&RESULTS, message) = message.split_last()? else { return None };
        let (numbers, rest) = message.split_at_checked(6 * size_of::<u64>())?;
        let (transitions, rest) = rest.split_first_chunk()?;
        let (omitted, flags) = rest.split_first_chunk()?;
        let mut numbers = numbers.as_chunks().0.iter().map(|number| u64::from_le_bytes(*number));
        let mut next = || numbers.next();
        let mut tally = Tally::new(shape);
        (tally.transitions, tally.omitted) =
            (u128::from_le_bytes(*transitions), u128::from_le_bytes(*omitted));
        tally.dead_packets = next()?;
        let elsewhere = Elsewhere { visited: next()?, queue: next()?, bytes: next()? };
        let interruption = next()?.checked_sub(1).map(|number| interruption(number as u8));
        let mut flags = flags.iter().map(|flag| *flag != 0);
        let found = |flag: bool| flag.then_some(Finding { world: 0, choice: None, fault: None });
        for answer in &mut tally.answers {
            *answer = found(flags.next()?);
        }
        for undecided in &mut tally.undecided {
            *undecided = flags.next()?;
        }
        tally = tally.with_fault_code(next()? as u32);
        (tally.packets, tally.depth, tally.constraint) = (flags.next()?, flags.next()?, flags.next()?);
        tally.time_may_stop = flags.next()?;
        let saves = flags.next()?;
        tally.held_back = flags.collect();
        Some(Self { tally, elsewhere, interruption, saves })
    }
}

/// The number of an interruption. Any other stops the search as if the process was lost.
fn number(interruption: Interruption) -> u8 {
    INTERRUPTIONS.iter().position(|known| *known == interruption).unwrap_or(0) as u8
}

fn interruption(number: u8) -> Interruption {
    INTERRUPTIONS.get(usize::from(number)).copied().unwrap_or(INTERRUPTIONS[0])
}

impl<S: StateSpace> Levels<'_, '_, S> {
    /// Sends worlds to the processes that have them, and looks up those that have arrived.
    pub(super) fn exchange(&mut self) -> Result<(), Interruption> {
        let Some(link) = &mut self.link else { return Ok(()) };
        for (to, message) in self.space.outgoing(&mut self.workers) {
            link.send(to, WORLDS, message)?;
        }
        let received = link.peers.receive()?;
        self.insert_received(received)?;
        self.link.iter_mut().for_each(|link| link.last_exchange = Instant::now());
        Ok(())
    }

    /// Ends the first round of a level. `interruption` is why this process did not expand all of its worlds, if so.
    pub(super) fn end_exchange(&mut self, interruption: Option<Interruption>) -> Result<(), Interruption> {
        let mut result = match interruption {
            None => self.exchange(),
            Some(interruption) => Err(interruption),
        };
        let Some(link) = &mut self.link else { return result };
        if let Err(interruption) = result {
            link.send_to_others(INTERRUPTION, &[number(interruption)])?;
        }
        while let Some(link) = &mut self.link
            && let Some(received) = link.peers.end_round()?
        {
            // After an interruption, the worlds do not matter any more.
            result = result.and_then(|()| self.insert_received(received));
        }
        result
    }

    /// Adds the results of this process to those of the search, and those of the others. Returns why the search cannot go on, if any process
    /// cannot.
    pub(super) fn merge(
        &mut self,
        mut own: Tally,
        interruption: Option<Interruption>,
    ) -> Result<(), Interruption> {
        let elsewhere = Elsewhere { visited: self.visited(), queue: self.queue, bytes: self.bytes() };
        let saves = self.checkpoints.due();
        let Some(link) = &mut self.link else {
            self.tally.absorb(&mut own);
            return interruption.map_or(Ok(()), Err);
        };
        let me = link.peers.index();
        let all = link
            .exchange_results(self.settings.shape, Results { tally: own, elsewhere, interruption, saves })?;
        link.saves = all[0].saves;
        link.elsewhere = Elsewhere::default();
        let mut first = None;
        for (process, mut results) in all.into_iter().enumerate() {
            self.tally.absorb(&mut results.tally);
            first = first.or(results.interruption);
            if process != me {
                link.elsewhere.visited += results.elsewhere.visited;
                link.elsewhere.queue += results.elsewhere.queue;
                link.elsewhere.bytes += results.elsewhere.bytes;
            }
        }
        first.map_or(Ok(()), Err)
    }

    /// Looks up worlds that other processes sent. An error if one of them was interrupted, or if there is no room.
    fn insert_received(&mut self, received: Received) -> Result<(), Interruption> {
        let mut arrivals = Vec::new();
        for (from, mut message) in received {
            match message.pop() {
                Some(WORLDS) => arrivals.push(self.space.learn(from, &message).ok_or(PeerLost)?),
                Some(INTERRUPTION) => {
                    return Err(message.first().map_or(PeerLost.into(), |number| interruption(*number)));
                }
                _ => return Err(PeerLost.into()),
            }
        }
        while !arrivals.is_empty() {
            let portion = arrivals.split_off(arrivals.len().saturating_sub(4 * self.workers.len()));
            // A world has at least four words.
            self.make_room(portion.iter().map(|arrival| arrival.words.len() as u64 / 4).sum())?;
            self.insert_arrivals(portion);
            // A table that is not full may still lack a slot at its end.
            if !self.flush() {
                self.make_room(0)?;
            }
        }
        Ok(())
    }

    /// Looks up worlds for which there is room, on all threads.
    fn insert_arrivals(&mut self, arrivals: Vec<Arrival>) {
        let (space, shared) = (&self.space, &self.shared);
        let arrivals = Mutex::new(arrivals);
        let next = || arrivals.lock().unwrap_or_else(PoisonError::into_inner).pop();
        let insert = |worker: &mut S::Worker| {
            while let Some(arrival) = next() {
                space.insert_arrival(shared, worker, &arrival);
            }
        };
        std::thread::scope(|scope| {
            let (first, others) = self.workers.split_at_mut(1);
            others.iter_mut().for_each(|worker| drop(scope.spawn(|| insert(worker))));
            first.iter_mut().for_each(insert);
        });
        for worker in &mut self.workers {
            self.shared.add_visited(worker.local());
        }
    }
}
