use std::cell::Cell;

/// A number that only grows.
#[derive(Debug, Default)]
pub(crate) struct Counter(Cell<u64>);

impl Counter {
    pub(crate) fn add(&self, more: u64) {
        self.0.set(self.0.get() + more);
    }
}

macro_rules! counters {
    ($($(#[doc = $help:literal])+ $name:ident,)+) => {
        /// The counters of a node since its start.
        #[derive(Debug, Default)]
        pub(crate) struct Counters {
            $($(#[doc = $help])+ pub(crate) $name: Counter,)+
        }

        impl Counters {
            pub(crate) fn all(&self) -> impl Iterator<Item = (&'static str, &'static str, u64)> {
                [$((stringify!($name), concat!($($help),+), self.$name.0.get()),)+].into_iter()
            }
        }
    };
}

counters! {
    /// Inputs of clients.
    inputs,
    /// Inputs that no handler took.
    inputs_declined,
    /// Inputs that had no output in time.
    inputs_timed_out,
    /// Timeouts of the replicated machine that had a runtime error.
    timers_failed,
    /// Steps of handlers that had a runtime error, and were rolled back.
    handlers_failed,
    /// Calls of an extern node that returned an error, panicked, or found the queue full.
    calls_failed,
    /// Outputs that nobody waited for.
    outputs_unclaimed,
    /// Messages to other nodes.
    messages_sent,
    /// Messages that were dropped: their node is away, or takes them too slowly.
    messages_dropped,
    /// Messages from other nodes.
    messages_received,
    /// Connections and datagrams of strangers.
    strangers,
    /// Frames that were no message; their connections were closed.
    frames_malformed,
    /// Batches of events that were written to the log.
    log_writes,
    /// Bytes that were written to the log.
    log_bytes,
    /// Microseconds that writing to the log took, syncs included.
    log_us,
    /// Snapshots that were taken.
    snapshots,
}
