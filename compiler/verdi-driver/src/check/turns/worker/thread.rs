//! Pauses a search on a thread of its own, which runs only while the caller waits.

use crate::check::search::{ZoneOutcome, ZoneSearch};
use crate::internal::STACK_BYTES;
use std::panic::resume_unwind;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, JoinHandle};
use verdi_explore::StopReason;
use verdi_zones::Progress;

/// A paused search. It ends if this is dropped.
pub(super) struct Paused {
    /// The total work at which the search pauses next, or why it has to stop.
    grants: Sender<Result<u64, StopReason>>,
    pauses: Receiver<Progress>,
    handle: JoinHandle<ZoneOutcome>,
}

impl Paused {
    /// Begins a search that pauses after some work.
    pub(super) fn start(search: ZoneSearch, until: u64) -> Option<Self> {
        let (grants, granted) = mpsc::channel::<Result<u64, StopReason>>();
        let (pause, pauses) = mpsc::channel();
        let run = move || {
            let mut grant: Result<u64, StopReason> = Ok(until);
            search.run(&mut |progress: Progress| {
                if progress.work >= grant? {
                    let next = pause.send(progress).ok().and_then(|()| granted.recv().ok());
                    grant = next.unwrap_or(Err(StopReason::Interrupted));
                }
                grant.map(|_| ())
            })
        };

        let handle = thread::Builder::new().name("zones".into()).stack_size(STACK_BYTES).spawn(run).ok()?;
        Some(Self { grants, pauses, handle })
    }

    /// Lets the search go on until it has done some work in all.
    pub(super) fn resume(&mut self, until: u64) {
        self.grant(Ok(until));
    }

    /// `None` if the search ends first.
    pub(super) fn next_pause(&self) -> Option<Progress> {
        self.pauses.recv().ok()
    }

    fn grant(&self, grant: Result<u64, StopReason>) {
        // A search that has ended needs none.
        let _ = self.grants.send(grant);
    }

    pub(super) fn stop(self, reason: StopReason) -> ZoneOutcome {
        self.grant(Err(reason));
        self.handle.join().unwrap_or_else(|panic| resume_unwind(panic))
    }
}
