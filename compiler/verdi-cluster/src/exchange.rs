//! The messages of a search, as a dataflow: the number of a round is the timestamp of its messages.

use serde::{Deserialize, Serialize};
use socket2::{SockRef, TcpKeepalive};
use std::cell::{Cell, RefCell};
use std::net::{Shutdown, TcpStream};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::rc::Rc;
use std::time::{Duration, Instant};
use timely::WorkerConfig;
use timely::communication::allocator::ProcessBuilder;
use timely::communication::allocator::zero_copy::initialize::{
    CommsGuard, initialize_networking_from_sockets,
};
use timely::communication::{Allocator, Hooks};
use timely::container::CapacityContainerBuilder;
use timely::dataflow::channels::pact::Exchange;
use timely::dataflow::operators::generic::operator::Operator;
use timely::dataflow::operators::{Input, Probe};
use timely::dataflow::{InputHandle, ProbeHandle};
use timely::worker::Worker;
use verdi_explore::{PeerLost, Peers, Received};

/// A connection that has been idle for some time is probed. It is lost if so many probes get no answer.
const IDLE: Duration = Duration::from_secs(20);
const PROBE_INTERVAL: Duration = Duration::from_secs(10);
const PROBES: u32 = 3;

/// How long a process waits for the others before it asks whether to go on waiting.
const WAIT: Duration = Duration::from_millis(10);

/// A message with the numbers of the processes that send and receive it.
#[derive(Clone, Deserialize, Serialize)]
struct Envelope {
    to: u64,
    from: u64,
    #[serde(with = "serde_bytes")]
    message: Vec<u8>,
}

/// The processes of a search, connected to each other.
pub(crate) struct Connected<'a> {
    index: usize,
    count: usize,
    round: u64,
    /// The messages that have arrived, each with its round.
    arrived: Rc<RefCell<Vec<(u64, Envelope)>>>,
    /// `None` once a process is lost.
    dataflow: Option<Dataflow>,
    /// Other handles of the connections, to close them.
    sockets: Vec<TcpStream>,
    /// Whether to stop waiting for the other processes. They count as lost then.
    gives_up: &'a dyn Fn() -> bool,
}

struct Dataflow {
    input: InputHandle<u64, CapacityContainerBuilder<Vec<Envelope>>>,
    probe: ProbeHandle<u64>,
    worker: Worker,
    threads: CommsGuard,
}

thread_local! {
    /// Whether this thread runs code that panics if a connection is lost.
    static MAY_LOSE_CONNECTION: Cell<bool> = const { Cell::new(false) };
}

/// Whether a panic only says that a connection was lost, which the search reports.
pub fn reports_lost_connection(_: &PanicHookInfo<'_>) -> bool {
    // These threads belong to timely, and carry the messages of a connection.
    let carries_messages = std::thread::current().name().is_some_and(|name| name.starts_with("timely:"));
    carries_messages || MAY_LOSE_CONNECTION.get()
}

/// Runs code of timely, which panics if a connection is lost.
fn attempt<T>(work: impl FnOnce() -> T) -> Result<T, PeerLost> {
    MAY_LOSE_CONNECTION.set(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    MAY_LOSE_CONNECTION.set(false);
    result.map_err(|_| PeerLost)
}

/// Notices within a minute that the machine at the other end is gone.
fn keep_alive(socket: &TcpStream) -> std::io::Result<()> {
    let keepalive = TcpKeepalive::new().with_time(IDLE).with_interval(PROBE_INTERVAL).with_retries(PROBES);
    SockRef::from(socket).set_tcp_keepalive(&keepalive)?;
    // There are no probes while data waits to be acknowledged. It would be sent again for a quarter of an hour.
    #[cfg(target_os = "linux")]
    SockRef::from(socket).set_tcp_user_timeout(Some(IDLE + PROBE_INTERVAL * PROBES))?;
    socket.set_read_timeout(None)?;
    socket.set_write_timeout(None)
}

impl<'a> Connected<'a> {
    /// Process `index`. `sockets` has a connection to each process but this one. `gives_up` is asked while it waits for them.
    ///
    /// # Errors
    /// A connection was lost already.
    pub(crate) fn new(
        index: usize,
        sockets: Vec<Option<TcpStream>>,
        gives_up: &'a dyn Fn() -> bool,
    ) -> std::io::Result<Self> {
        sockets.iter().flatten().try_for_each(keep_alive)?;
        let copies = sockets.iter().flatten().map(TcpStream::try_clone).collect::<Result<Vec<_>, _>>()?;
        let (count, hooks) = (sockets.len(), Hooks::default());
        let threads = ProcessBuilder::new_typed_vector(1, hooks.refill.clone(), None);
        let (mut builders, threads) = initialize_networking_from_sockets(threads, sockets, index, 1, hooks)?;
        let builder = builders.pop().ok_or(std::io::ErrorKind::NotConnected)?;
        let arrived = Rc::new(RefCell::new(Vec::new()));
        let inbox = Rc::clone(&arrived);
        let dataflow = attempt(move || {
            let mut worker =
                Worker::new(WorkerConfig::default(), Allocator::Tcp(builder.build()), Some(Instant::now()));
            let (input, probe) = worker.dataflow::<u64, _, _>(move |scope| {
                let (input, messages) = scope.new_input::<Vec<Envelope>>();
                let delivered = messages.unary::<CapacityContainerBuilder<Vec<()>>, _, _, _>(
                    Exchange::new(|envelope: &Envelope| envelope.to),
                    "deliver",
                    move |_, _| {
                        move |input, _| {
                            input.for_each_stamp(|stamp, batches| {
                                let Some(round) = stamp.least().copied() else { return };
                                let envelopes = batches.flat_map(|batch| batch.drain(..));
                                inbox.borrow_mut().extend(envelopes.map(|envelope| (round, envelope)));
                            });
                        }
                    },
                );
                (input, delivered.probe().0)
            });
            Dataflow { input, probe, worker, threads }
        });
        let dataflow = dataflow.map_err(|PeerLost| std::io::ErrorKind::ConnectionReset)?;
        Ok(Self { index, count, round: 0, arrived, dataflow: Some(dataflow), sockets: copies, gives_up })
    }

    /// Lets the dataflow work. If a process is lost, this is the end of it.
    fn run<T>(&mut self, work: impl FnOnce(&mut Dataflow) -> T) -> Result<T, PeerLost> {
        let result = attempt(|| self.dataflow.as_mut().map(work)).and_then(|result| result.ok_or(PeerLost));
        if result.is_err() {
            self.close();
        }
        result
    }

    /// Closes all connections, so that the threads that carry messages end.
    fn close(&mut self) {
        for socket in &self.sockets {
            // It may be closed already.
            let _ = socket.shutdown(Shutdown::Both);
        }
        if let Some(Dataflow { input, probe, worker, threads }) = self.dataflow.take() {
            // Each of these panics if a thread that it uses did.
            let _ = attempt(|| drop((input, probe)));
            let _ = attempt(|| drop(worker));
            let _ = attempt(|| drop(threads));
        }
    }

    /// Takes the messages of the current round.
    fn take_arrived(&self) -> Received {
        let mut arrived = self.arrived.borrow_mut();
        let of_round = arrived.extract_if(.., |(round, _)| *round == self.round);
        of_round.map(|(_, envelope)| (envelope.from as usize, envelope.message)).collect()
    }
}

impl Peers for Connected<'_> {
    fn index(&self) -> usize {
        self.index
    }

    fn count(&self) -> usize {
        self.count
    }

    fn send(&mut self, to: usize, message: Vec<u8>) -> Result<(), PeerLost> {
        let envelope = Envelope { to: to as u64, from: self.index as u64, message };
        self.run(|dataflow| {
            dataflow.input.send(envelope);
            dataflow.input.flush();
            dataflow.worker.step();
        })
    }

    fn receive(&mut self) -> Result<Received, PeerLost> {
        self.run(|dataflow| dataflow.worker.step())?;
        Ok(self.take_arrived())
    }

    fn end_round(&mut self) -> Result<Option<Received>, PeerLost> {
        let next = self.round + 1;
        loop {
            let is_over = self.run(|dataflow| {
                dataflow.input.advance_to(next);
                dataflow.input.flush();
                dataflow.worker.step_or_park(Some(WAIT));
                !dataflow.probe.less_than(&next)
            })?;
            let received = self.take_arrived();
            if !received.is_empty() {
                return Ok(Some(received));
            }
            if is_over {
                self.round = next;
                return Ok(None);
            }
            if (self.gives_up)() {
                self.close();
                return Err(PeerLost);
            }
        }
    }
}

impl Drop for Connected<'_> {
    /// Waits until the other processes have everything that was sent to them, unless it gives up.
    fn drop(&mut self) {
        let Some(Dataflow { input, probe, mut worker, threads }) = self.dataflow.take() else { return };
        let shut_down = || self.sockets.iter().for_each(|socket| drop(socket.shutdown(Shutdown::Both)));
        let mut ended = attempt(|| drop((input, probe)));
        while ended.is_ok() && worker.has_dataflows() {
            ended = if (self.gives_up)() {
                Err(PeerLost)
            } else {
                attempt(|| _ = worker.step_or_park(Some(WAIT)))
            };
        }
        if ended.is_err() {
            shut_down();
        }
        let _ = attempt(|| drop(worker));
        // The threads that carry messages end when the other processes close their connections.
        std::thread::scope(|scope| {
            let closing = scope.spawn(|| attempt(|| drop(threads)));
            while !closing.is_finished() {
                if (self.gives_up)() {
                    shut_down();
                }
                std::thread::sleep(WAIT / 10);
            }
        });
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn a_lost_machine_is_noticed_within_a_minute() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        keep_alive(&stream).unwrap();
        let socket = SockRef::from(&stream);
        let probing = socket.tcp_keepalive_interval().unwrap() * socket.tcp_keepalive_retries().unwrap();
        let minute = Duration::from_secs(60);
        assert!(socket.tcp_keepalive_time().unwrap() + probing < minute);
        assert!(socket.tcp_user_timeout().unwrap().is_some_and(|timeout| timeout < minute));
    }
}
