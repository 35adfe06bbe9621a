//! A node inside another program.

use super::{Answer, Host};
use crate::cluster::Cluster;
use crate::data::bytes::bytes;
use crate::process::Process;
use anyhow::{Context, Result};
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::{Mutex, mpsc, oneshot};

/// The number of calls that may wait for the node's thread.
const QUEUE: usize = 1024;

/// The size of the stack of the node's thread, in bytes. It is that of a main thread, on which handlers run otherwise.
const STACK: usize = 8 << 20;

/// A node that runs on a thread of its own. Clones stand for the same node, which stops when the last one is dropped.
#[derive(Clone, Debug)]
pub struct Handle<P: Process> {
    calls: mpsc::Sender<Call<P>>,
    stop: mpsc::Sender<()>,
    /// The result of the node, until somebody has taken it.
    result: Arc<Mutex<Option<oneshot::Receiver<Result<()>>>>>,
}

enum Call<P: Process> {
    Input(P::Input, oneshot::Sender<Answer<P::Output>>),
    State(oneshot::Sender<P>),
}

/// Starts a node on a thread of its own. Returns when its ports and its data are open; it may still have to wait for other nodes. It does
/// not react to signals.
///
/// # Errors
/// If the node cannot start.
pub async fn spawn<P: Process>(cluster: Cluster, me: P::Node) -> Result<Handle<P>> {
    let (calls, queue) = mpsc::channel(QUEUE);
    let (stop, mut stopped) = mpsc::channel(1);
    let (ended, result) = oneshot::channel();
    let (opened, is_open) = oneshot::channel();
    let run = move || {
        let stop = async { stopped.recv().await.unwrap_or_default() };
        let result = super::run_here::<P>(cluster, me, stop, |host| {
            host.tasks.clone().spawn(take_calls(host, queue));
            // The caller may have given up, here and below.
            let _ = opened.send(());
        });
        let _ = ended.send(result);
    };
    let thread = std::thread::Builder::new().name(me.to_string()).stack_size(STACK);
    thread.spawn(run).context("cannot start the thread of the node")?;
    let handle = Handle { calls, stop, result: Arc::new(Mutex::new(Some(result))) };
    if is_open.await.is_err() {
        handle.shutdown().await?;
    }
    Ok(handle)
}

impl<P: Process> Handle<P> {
    /// Gives the node an input as it is, and only once. Operators' commands need no secret here.
    ///
    /// A node that has stopped declines it. If the node stops meanwhile, the answer is [`Answer::TimedOut`]: the outcome is unknown.
    pub async fn input(&self, input: P::Input) -> Answer<P::Output> {
        let (asker, answer) = oneshot::channel();
        if self.calls.send(Call::Input(input, asker)).await.is_err() {
            return Answer::Declined;
        }
        answer.await.unwrap_or(Answer::TimedOut)
    }

    /// A copy of the node's state, or `None` if the node has stopped. It may be behind that of other nodes, and have changes that are not
    /// on the disk yet.
    pub async fn state(&self) -> Option<P> {
        let (asker, state) = oneshot::channel();
        self.calls.send(Call::State(asker)).await.ok()?;
        state.await.ok()
    }

    /// Waits until the node has stopped, for whatever reason. [`Self::shutdown`] then returns the reason.
    pub async fn stopped(&self) {
        self.calls.closed().await;
    }

    /// Stops the node, and waits until its ports are closed. A snapshot that is being written keeps the data folder locked until it is done.
    ///
    /// # Errors
    /// If the node has stopped because of a fault or a disk error. Only the first call returns the error.
    pub async fn shutdown(&self) -> Result<()> {
        // This fails if the node has stopped, or is about to.
        let _ = self.stop.try_send(());
        let mut result = self.result.lock().await;
        let Some(awaited) = result.as_mut() else { return Ok(()) };
        let ended = awaited.await;
        *result = None;
        ended.context("the thread of the node has panicked")?
    }
}

async fn take_calls<P: Process>(host: Rc<Host<P>>, mut calls: mpsc::Receiver<Call<P>>) {
    while let Some(call) = calls.recv().await {
        match call {
            Call::Input(input, asker) => {
                let host = host.clone();
                host.tasks.clone().spawn(async move {
                    let bytes = bytes(&input) as usize;
                    let answer = host.call(input, bytes).await;
                    asker.send(answer.map_or(Answer::Declined, |answer| answer.unwrap_or(Answer::TimedOut)))
                });
            }
            // The caller may have given up.
            Call::State(asker) => drop(asker.send(host.engine.borrow().node().process().clone())),
        }
        host.give_way().await;
    }
}
