use super::metrics::Latencies;
use crate::disk::Folder;
use crate::engine::Engine;
use crate::journal::doubt::Reach;
use crate::journal::{Journal, JournalError, Sizes, Snapshot, Written};
use crate::node::{Batch, Node, Position};
use crate::process::Process;
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// The interval at which a node that writes looks at the space on its disk.
const LOOK: Duration = Duration::from_secs(1);

/// The thread that writes and syncs the log. Meanwhile the node continues, and its next events collect.
pub(super) struct Log {
    jobs: mpsc::Sender<Job>,
    done: UnboundedReceiver<Result<Done, JournalError>>,
    disk: Folder,
    latencies: Latencies,
    thread: Option<JoinHandle<()>>,
}

impl Drop for Log {
    /// Waits for the thread to end, so that the data folder can be opened again.
    fn drop(&mut self) {
        let _ = self.jobs.send(Job::Stop(Box::new(Journal::close)));
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

enum Job {
    Append(Batch, Option<Reach>),
    Adopt(Result<Written, JournalError>),
    Stop(Close),
}

type Close = Box<dyn FnOnce(&mut Journal<Folder>) -> Result<(), JournalError> + Send>;

/// A result of the thread.
pub(super) enum Done {
    /// Events up to a position are on the disk.
    Stored { up_to: Position, bytes: usize, took: Duration, snapshot_due: bool },
    /// A snapshot took the place of the log before it.
    Adopted,
}

impl Log {
    pub(super) fn new(journal: Journal<Folder>, latencies: Latencies) -> std::io::Result<Self> {
        let disk = journal.disk().clone();
        let (jobs, queue) = mpsc::channel();
        let (results, done) = unbounded_channel();
        let thread =
            std::thread::Builder::new().name("log".into()).spawn(move || work(journal, &queue, &results))?;
        Ok(Self { jobs, done, disk, latencies, thread: Some(thread) })
    }

    /// Gives the thread a batch.
    pub(super) fn append(&self, batch: Batch, reach: Option<Reach>) {
        // This fails only if the thread has ended after an error, which `done` returns.
        let _ = self.jobs.send(Job::Append(batch, reach));
    }

    /// Ends the log of a node with its last state, and waits for the disk.
    pub(super) fn close<P: Process, A>(self, engine: &mut Engine<P, Folder, A>) {
        if let Some(batch) = engine.take_last_batch() {
            self.append(batch, None);
        }
        let last = Snapshot::of(engine.node());
        let _ = self.jobs.send(Job::Stop(Box::new(|journal| journal.close_with(last))));
    }

    /// Waits for the next result of the thread.
    ///
    /// # Errors
    /// If the disk failed. The node must stop.
    pub(super) async fn done(&mut self) -> Result<Done, JournalError> {
        match self.done.recv().await {
            Some(done) => done,
            None => std::future::pending().await,
        }
    }

    /// Updates the node after a result of the thread.
    pub(super) fn follow<P: Process, A>(&self, done: &Done, engine: &mut Engine<P, Folder, A>) {
        let counters = engine.counters().clone();
        match done {
            Done::Stored { up_to, bytes, took, snapshot_due } => {
                engine.stored(*up_to);
                counters.log_writes.add(1);
                counters.log_bytes.add(*bytes as u64);
                counters.log_us.add(took.as_micros() as u64);
                self.latencies.log_write(*took);
                if *snapshot_due {
                    self.take_snapshot(engine.node());
                }
            }
            Done::Adopted => counters.snapshots.add(1),
        }
    }

    fn take_snapshot<P: Process>(&self, node: &Node<P>) {
        let (snapshot, disk, jobs) = (Snapshot::of(node), self.disk.in_background(), self.jobs.clone());
        let write = move || drop(jobs.send(Job::Adopt(snapshot.write(&disk))));
        if let Err(error) = std::thread::Builder::new().name("snapshot".into()).spawn(write) {
            tracing::warn!("no thread for a snapshot: {error}; the log grows until the next start");
        }
    }
}

/// Warns when the disk begins to be too small for the log until its next snapshot. Returns whether it is.
fn report_space(disk: &Folder, was_tight: bool) -> bool {
    let tight = disk.free_bytes().filter(|free| *free < Sizes::default().log);
    if let Some(free) = tight.filter(|_| !was_tight) {
        tracing::warn!(
            "the disk of `{disk}` has only {} MiB left, and the node stops when it is full",
            free >> 20
        );
    }
    tight.is_some()
}

fn work(
    mut journal: Journal<Folder>,
    queue: &mpsc::Receiver<Job>,
    results: &UnboundedSender<Result<Done, JournalError>>,
) {
    let (mut look_at, mut is_tight) = (Instant::now(), false);
    for job in queue {
        let done = match job {
            Job::Append(batch, reach) => {
                let start = Instant::now();
                if start >= look_at {
                    look_at = start + LOOK;
                    is_tight = report_space(journal.disk(), is_tight);
                }
                journal.append_entries(&batch, reach).map(|()| Done::Stored {
                    up_to: batch.up_to,
                    bytes: batch.records.len(),
                    took: start.elapsed(),
                    snapshot_due: journal.snapshot_due(),
                })
            }
            Job::Stop(close) => {
                return close(&mut journal).unwrap_or_else(|error| {
                    tracing::warn!("the data folder is left as after a crash: {error}")
                });
            }
            Job::Adopt(written) => written.and_then(|written| journal.adopt(written)).map(|()| Done::Adopted),
        };
        let failed = done.is_err();
        if results.send(done).is_err() || failed {
            return;
        }
    }
}
