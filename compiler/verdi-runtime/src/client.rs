//! A client of a system. It keeps a connection to one of the nodes, with many inputs in progress. If the connection is lost, or the
//! node is silent or declines an input, the client switches to the next node.

mod driver;

use crate::cluster::Cluster;
use crate::conversation::Payload;
use crate::net::handshake::{Introduction, Party, UNKNOWN};
use crate::net::nonces::Dialled;
use crate::net::trust::Trust;
use crate::process::Process;
use crate::service::{Number, Service};
use anyhow::Result;
use driver::{Driver, Request};
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot, watch};

pub use crate::conversation::CallError;

/// The number of inputs that may wait for the connection.
const QUEUE: usize = 1024;

/// A client. Its clones share a connection and a session.
#[derive(Debug)]
pub struct Client<S: Service> {
    requests: mpsc::Sender<Request<S>>,
    patience: Duration,
    /// Closed when the task of the client has ended.
    ended: watch::Receiver<()>,
}

/// The settings of a client.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// The index of the first node to connect to.
    pub node: usize,
    /// How long a call may take, including all attempts.
    pub patience: Duration,
    /// If a node is silent for this long while inputs wait, the client switches to the next one. That one has twice as long, and so on.
    pub silence: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self { node: 0, patience: Duration::from_secs(10), silence: Duration::from_secs(1) }
    }
}

impl<S: Service> Clone for Client<S> {
    fn clone(&self) -> Self {
        Self { requests: self.requests.clone(), patience: self.patience, ended: self.ended.clone() }
    }
}

impl<S: Service> Client<S> {
    /// A client of a cluster. It connects with its first call. Its tasks run on the tokio runtime that this is called on.
    ///
    /// # Errors
    /// If the secret or the certificates that the cluster file names cannot be used.
    pub fn new(cluster: &Cluster, options: Options) -> Result<Self> {
        let introduction = introduction::<S>(cluster, false)?;
        let (requests, queue) = mpsc::channel(QUEUE);
        let nodes = cluster.nodes.iter().map(|place| place.clients.clone()).collect();
        let driver = Driver::new(nodes, introduction, options, cluster.limits.input_bytes, queue);
        let (running, ended) = watch::channel(());
        tokio::spawn(async move {
            driver.run().await;
            drop(running);
        });
        Ok(Self { requests, patience: options.patience, ended })
    }

    /// Waits until all clones are dropped, and the session has forgotten the large answers that it kept for repetitions. A client that is
    /// only dropped does the same, but not if its runtime ends first.
    pub async fn close(self) {
        let Self { requests, mut ended, .. } = self;
        drop(requests);
        // Nothing is ever sent, so this ends with an error.
        let _ = ended.changed().await;
    }

    /// Sends a command and waits for the output. If the system has sessions, the command takes effect once, even if it has to be
    /// sent several times.
    ///
    /// # Errors
    /// If there is no output in time.
    pub async fn call(&self, command: S::Command) -> Result<S::Output, CallError> {
        let payload = if S::SESSIONS && S::is_numbered(&command) {
            Payload::Numbered(Box::new(move |number| S::numbered(command.clone(), number)))
        } else {
            // The number is ignored.
            let input = S::numbered(command, Number { client: 0, number: 0, done: 0 });
            if S::SESSIONS { Payload::Repeatable(input) } else { Payload::Once(input) }
        };
        self.request(payload).await
    }

    /// Sends an input as it is, and only once.
    ///
    /// # Errors
    /// If there is no output in time.
    pub async fn input(&self, input: S::Input) -> Result<S::Output, CallError> {
        self.request(Payload::Once(input)).await
    }

    async fn request(&self, payload: Payload<S::Input>) -> Result<S::Output, CallError> {
        let (answer, answered) = oneshot::channel();
        let request = Request { payload, answer, until: Instant::now() + self.patience };
        // Both steps fail only if the runtime of the client has stopped.
        let stopped = || CallError::Unknown("the client has stopped".into());
        self.requests.send(request).await.map_err(|_| stopped())?;
        answered.await.map_err(|_| stopped())?
    }
}

/// Receives the output of a call.
type AnswerSender<S> = oneshot::Sender<Result<<S as Process>::Output, CallError>>;

/// How a client introduces itself to the nodes of a cluster. If it `listens`, it also gets unrequested outputs.
pub(crate) fn introduction<P: Process>(cluster: &Cluster, listens: bool) -> Result<Introduction> {
    Ok(Introduction {
        cluster: cluster.name.clone(),
        protocol: P::PROTOCOL,
        wire: P::WIRE,
        before: None,
        party: Party::Client { listens },
        trust: Trust::new(&cluster.security)?,
        dialled: Dialled::default(),
        backup: UNKNOWN,
    })
}

/// How a tool of an operator introduces itself. It also understands nodes that run the program before this one.
pub(crate) fn operator<P: Process>(cluster: &Cluster) -> Result<Introduction> {
    Ok(Introduction { party: Party::Operator, before: P::BEFORE, ..introduction::<P>(cluster, false)? })
}
