//! Waits for a node on a thread that belongs to a tokio runtime, where no second runtime may run.

use crate::cluster::Cluster;
use crate::process::Process;
use anyhow::Result;
use std::sync::{Arc, mpsc};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use tokio::sync::oneshot;

/// Runs a node on a thread of its own, and waits on this one until `stop` completes or the node fails.
pub(super) fn serve_until<P: Process>(
    cluster: Cluster,
    me: P::Node,
    stop: impl Future<Output = ()>,
) -> Result<()> {
    // The runtime of the caller may have no other thread, so the timers and signals of `stop` need their own.
    let (_alive, over) = oneshot::channel::<()>();
    let (built, runtime) = mpsc::channel();
    thread::Builder::new().name("stop".into()).spawn(move || {
        // The caller waits for one of these.
        match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                let _ = built.send(Ok(runtime.handle().clone()));
                let _ = runtime.block_on(over);
            }
            Err(error) => drop(built.send(Err(error))),
        }
    })?;
    let runtime = runtime.recv()??;
    let _entered = runtime.enter();
    wait(async {
        let node = super::spawn::<P>(cluster, me).await?;
        tokio::select! { () = stop => {}, () = node.stopped() => {} }
        node.shutdown().await
    })
}

/// Blocks the thread until a future completes.
fn wait<T>(future: impl Future<Output = T>) -> T {
    // The calling task cannot yield to renew its budget.
    let mut future = std::pin::pin!(tokio::task::unconstrained(future));
    let waker = Waker::from(Arc::new(Parked(thread::current())));
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(value) => return value,
            Poll::Pending => thread::park(),
        }
    }
}

struct Parked(Thread);

impl Wake for Parked {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
