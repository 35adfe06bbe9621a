//! The thread pool that runs the [user's code](crate::external) of an extern node.
//!
//! Its threads are detached and outside tokio. So a call may block or use a runtime of its own, a panic ends
//! only that call, and a call that hangs does not keep the node from stopping.

use super::Host;
use crate::external::{Call, Error, Handler, Implementation, Reply};
use crate::process::{Identity, Process};
use anyhow::{Context, Result, anyhow, ensure};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::thread;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{Mutex, mpsc, oneshot};

/// The number of requests that may wait for a thread.
const QUEUED_MAX: usize = 4096;

/// The end of a call.
pub(super) struct Outcome {
    call: Call,
    reply: Reply,
}

/// The outcomes of a pool's calls. Once this is dropped, no queued call begins.
pub(super) type Outcomes = mpsc::Receiver<Outcome>;

pub(super) struct CallPool {
    queue: mpsc::Sender<Call>,
    /// Whether a request has been dropped since the queue was last empty.
    is_overloaded: Cell<bool>,
}

impl CallPool {
    /// Constructs the user's value for a node, and starts the threads.
    pub(super) async fn start<P: Process>(code: Implementation<P>, me: P::Node) -> Result<(Self, Outcomes)> {
        ensure!(code.concurrent_calls > 0, "`CONCURRENT_CALLS` of {me} must be at least 1");
        let (queue, calls) = mpsc::channel(QUEUED_MAX);
        let (finished, outcomes) = mpsc::channel(QUEUED_MAX);
        let (started, has_started) = oneshot::channel();

        // The constructor and the destructor may block too, so the node's thread never holds the value.
        thread::Builder::new().name(format!("{me} start")).spawn(move || {
            let _ = started.send(spawn_workers::<P>(code, me, calls, &finished));
        })?;
        let result = has_started.await.unwrap_or_else(|_| Err(anyhow!("`new` panicked")));
        result.with_context(|| format!("cannot start the code of {me}"))?;

        Ok((Self { queue, is_overloaded: Cell::new(false) }, outcomes))
    }

    /// Queues a request. Gives it back if the queue is full.
    pub(super) fn submit(&self, call: Call) -> Result<(), Call> {
        if self.queue.capacity() == QUEUED_MAX {
            self.is_overloaded.set(false);
        }

        let queued = self.queue.try_send(call).map_err(TrySendError::into_inner);
        if queued.is_err() && !self.is_overloaded.replace(true) {
            tracing::warn!("{QUEUED_MAX} calls are waiting for a thread, so further calls are dropped");
        }
        queued
    }
}

fn spawn_workers<P: Process>(
    code: Implementation<P>,
    me: P::Node,
    calls: mpsc::Receiver<Call>,
    finished: &mpsc::Sender<Outcome>,
) -> Result<()> {
    let Implementation { concurrent_calls, construct } = code;
    let handler = construct(me).map_err(|error| anyhow!(error))?;
    let calls = Arc::new(Mutex::new(calls));

    for _ in 0..concurrent_calls {
        let worker = Worker { handler: handler.clone(), calls: calls.clone(), finished: finished.clone() };
        thread::Builder::new().name(format!("{me} call")).spawn(move || worker.run())?;
    }
    Ok(())
}

struct Worker {
    handler: Handler,
    calls: Arc<Mutex<mpsc::Receiver<Call>>>,
    finished: mpsc::Sender<Outcome>,
}

impl Worker {
    fn run(self) {
        while let Some(call) = self.next_call() {
            // The panic hook has printed the message and its place.
            let reply = catch_unwind(AssertUnwindSafe(|| (self.handler)(&call)))
                .unwrap_or_else(|_| Err(Error::from("the call panicked")));

            // This fails if the node has stopped.
            let _ = self.finished.blocking_send(Outcome { call, reply });
        }
    }

    /// Waits for a request. `None` if the node has stopped.
    fn next_call(&self) -> Option<Call> {
        let call = self.calls.blocking_lock().blocking_recv();
        call.filter(|_| !self.finished.is_closed())
    }
}

/// Sends the answers of calls as they end, and reports those that have failed.
pub(super) async fn send_answers<P: Process>(host: Rc<Host<P>>, mut outcomes: Outcomes) {
    while let Some(Outcome { call, reply }) = outcomes.recv().await {
        if let Err(error) = &reply {
            host.counters.calls_failed.add(1);
            match call.key.as_str() {
                "" => tracing::warn!("{} gets no answer: {error}", P::Node::NAMES[call.asker]),
                key => tracing::warn!("the call {key} will run again: {error}"),
            }
        }
        host.moving().await;
        host.change(|engine, now| engine.finish_call(call, reply.ok(), now));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::external::named;
    use crate::testing::{Message, Numbers, Server};
    use tokio::sync::Semaphore;

    type Code = Implementation<Numbers>;

    fn call(count: i64) -> Call {
        Call { asker: 1, request: crate::stored::encoded(&Message::Have { count }), key: String::new() }
    }

    fn echo(_: &(), request: Message, _: Server, _: &str) -> crate::external::Result<Option<Message>> {
        match request {
            Message::Have { count: 0 } => named("Have", Err(Error::from("no connection"))),
            Message::Have { count: 1 } => panic!("a bug"),
            _ => Ok(Some(request)),
        }
    }

    #[tokio::test]
    async fn an_error_or_a_panic_loses_only_its_own_answer() {
        let (pool, mut outcomes) = CallPool::start(Code::new(1, |_| Ok(()), echo), Server(0)).await.unwrap();
        for count in 0..3 {
            assert!(pool.submit(call(count)).is_ok());
        }

        for reason in ["`Have` failed: no connection", "the call panicked"] {
            assert_eq!(outcomes.recv().await.unwrap().reply.unwrap_err().to_string(), reason);
        }
        let last = outcomes.recv().await.unwrap();
        assert_eq!(last.call, call(2));
        assert_eq!(last.reply.unwrap(), crate::stored::encoded(&Some(Message::Have { count: 2 })));
    }

    #[tokio::test]
    async fn calls_overlap_up_to_the_limit_and_the_queue_is_bounded() {
        static BEGUN: Semaphore = Semaphore::const_new(0);
        static GATE: Mutex<()> = Mutex::const_new(());

        fn block(_: &(), _: Message, _: Server, _: &str) -> crate::external::Result<Option<Message>> {
            BEGUN.add_permits(1);
            drop(GATE.blocking_lock());
            Ok(None)
        }

        let _closed = GATE.lock().await;
        let (pool, _outcomes) = CallPool::start(Code::new(3, |_| Ok(()), block), Server(0)).await.unwrap();
        for count in 0..3 {
            assert!(pool.submit(call(count)).is_ok());
        }
        BEGUN.acquire_many(3).await.unwrap().forget();

        let queued = (0..2 * QUEUED_MAX).filter(|_| pool.submit(call(3)).is_ok()).count();
        assert_eq!(queued, QUEUED_MAX);
        assert_eq!(BEGUN.available_permits(), 0);
    }

    #[tokio::test]
    async fn code_that_cannot_start_says_why() {
        for (code, reason) in [
            (Code::new(1, |_| Err(Error::from("no address")), echo), "Server[0]: no address"),
            (Code::new(1, |_| panic!("a bug"), echo), "`new` panicked"),
            (Code::new(0, |_| Ok(()), echo), "at least 1"),
        ] {
            let Err(error) = CallPool::start(code, Server(0)).await else { panic!("it has started") };
            assert!(format!("{error:#}").ends_with(reason), "{error:#}");
        }
    }
}
