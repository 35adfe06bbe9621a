//! Nodes in threads of a test.

use crate::runtime::store::{Input, Output, Server, Store};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::sync::oneshot;
use verdi_runtime::Process;
use verdi_runtime::client::{CallError, Client, Options};
use verdi_runtime::cluster::Cluster;
use verdi_runtime::process::Identity;
use verdi_runtime::serve::serve_until;

/// A sender that stops a node, and the node's thread.
type Node = (oneshot::Sender<()>, JoinHandle<anyhow::Result<()>>);

/// Three nodes that can be stopped and started.
pub(crate) struct Running {
    pub(crate) cluster: Cluster,
    nodes: Vec<Option<Node>>,
    pub(crate) folder: TempDir,
}

impl Running {
    /// Starts a cluster with additional text in its file: first top-level keys, then tables. Returns when all nodes take part: one that has
    /// never done so would wait for all others after a restart.
    pub(crate) fn start(more: &str) -> Self {
        let running = Self::start_some(more, &[0, 1, 2]);
        for index in 0..3 {
            while running.http(index, "GET /ready", "").0 != 200 {
                std::thread::sleep(Duration::from_millis(5));
            }
        }
        running
    }

    /// The same with some of its nodes. The others can be started later.
    pub(crate) fn start_some(more: &str, nodes: &[usize]) -> Self {
        let (top, tables) = more.split_at(more.find('[').unwrap_or(more.len()));
        let folder = TempDir::new().unwrap();
        let mut text = format!("name = \"test\"\n{top}\n{tables}\n");
        for name in Server::NAMES {
            let ports = [free_port(), free_port(), free_port()];
            text += &format!(
                "[nodes.{name:?}]\npeers = \"127.0.0.1:{}\"\nclients = \"127.0.0.1:{}\"\nhttp = \"127.0.0.1:{}\"\n\
                 data = {:?}\n",
                ports[0],
                ports[1],
                ports[2],
                folder.path().join(name),
            );
        }
        let cluster = Cluster::parse::<Server>(&text).unwrap();
        let mut running = Self { cluster, nodes: vec![None, None, None], folder };
        nodes.iter().for_each(|index| running.resume(*index));
        running
    }

    /// Starts or restarts a node, and waits until it accepts connections.
    pub(crate) fn resume(&mut self, index: usize) {
        self.resume_as::<Store>(index);
    }

    /// The same with another program.
    pub(crate) fn resume_as<P: Process<Node = Server>>(&mut self, index: usize) {
        let (stop, stopped) = oneshot::channel::<()>();
        let (cluster, node) = (self.cluster.clone(), Server::from_index(index).unwrap());
        let run = move || serve_until::<P>(cluster, node, async { drop(stopped.await) });
        let thread = std::thread::spawn(run);
        let http = self.cluster.nodes[index].http.as_ref().unwrap();
        while TcpStream::connect(http).is_err() {
            assert!(!thread.is_finished(), "it did not start: {:?}", thread.join());
            std::thread::sleep(Duration::from_millis(5));
        }
        self.nodes[index] = Some((stop, thread));
    }

    /// Stops a node, and returns its result.
    pub(crate) fn stop(&mut self, index: usize) -> anyhow::Result<()> {
        let (stop, thread) = self.nodes[index].take().expect("it runs");
        // This fails if the node has already stopped by itself.
        let _ = stop.send(());
        thread.join().unwrap()
    }

    /// Waits until a node says this about its readiness.
    pub(crate) fn wait_for(&self, index: usize, what: &str) {
        let since = Instant::now();
        loop {
            let (status, body) = self.http(index, "GET /ready", "");
            if body.contains(what) {
                return assert_eq!(status, if what == "ready" { 200 } else { 503 });
            }
            assert!(since.elapsed() < Duration::from_secs(60), "{body}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// The result of a call by a new client. It has a minute, because a busy machine may let nodes wait for seconds.
    pub(crate) fn call(&self, command: Input) -> Result<Output, CallError> {
        call(&self.cluster, command, Duration::from_secs(60))
    }

    /// Why a call by a new client has no output.
    pub(crate) fn failed_call(&self, command: Input) -> CallError {
        failed_call(&self.cluster, command)
    }

    /// The status and body of the response to an HTTP request.
    pub(crate) fn http(&self, index: usize, request: &str, body: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(self.cluster.nodes[index].http.as_ref().unwrap()).unwrap();
        let len = body.len();
        write!(
            stream,
            "{request} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-length: {len}\r\n\r\n{body}"
        )
        .unwrap();
        let mut reply = String::new();
        stream.read_to_string(&mut reply).unwrap();
        let (head, body) = reply.split_once("\r\n\r\n").unwrap();
        (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        for (stop, thread) in self.nodes.drain(..).flatten() {
            let _ = stop.send(());
            let _ = thread.join();
        }
    }
}

/// A port that no other test gets.
pub(crate) fn free_port() -> u16 {
    super::ports::free_ports(1)
}

/// Why a call by a client with this cluster file has no output.
pub(crate) fn failed_call(cluster: &Cluster, command: Input) -> CallError {
    call(cluster, command, Duration::from_secs(2)).unwrap_err()
}

fn call(cluster: &Cluster, command: Input, patience: Duration) -> Result<Output, CallError> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let options = Options { patience, ..Options::default() };
        Client::<Store>::new(cluster, options).unwrap().call(command).await
    })
}
