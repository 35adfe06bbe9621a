//! Accepts connections on a thread of its own.

use crate::api::Api;
use crate::routes::respond;
use anyhow::Context;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use std::convert::Infallible;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::sync::oneshot;
use verdi_driver::fs::Disk;
use verdi_driver::session::Overrides;

/// The port that is tried first, so that addresses stay the same.
pub const PORT: u16 = 8033;

/// The most threads that compute answers at once. A job has its own.
const THREADS_MAX: usize = 8;

/// The pause after a connection could not be accepted, for example because no file descriptor was free.
const RETRY: Duration = Duration::from_millis(50);

/// A server for the page. It ends when it is dropped.
pub struct Page {
    address: SocketAddr,
    /// The thread of the server, which ends when the sender is dropped.
    running: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl Page {
    /// Serves the page for some files, on this port or, without one, on [`PORT`] if that is free.
    ///
    /// # Errors
    /// The port is taken.
    pub fn new(files: Vec<PathBuf>, overrides: Overrides, port: Option<u16>) -> anyhow::Result<Self> {
        let listen = |port: u16| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
        let listener = match port {
            Some(port) => listen(port).with_context(|| format!("cannot listen on port {port}"))?,
            None => listen(PORT).or_else(|_| listen(0)).context("no port is free")?,
        };
        let address = listener.local_addr()?;
        listener.set_nonblocking(true)?;
        let mut builder = tokio::runtime::Builder::new_current_thread();
        let runtime = builder.enable_all().max_blocking_threads(THREADS_MAX).build()?;
        let listener = {
            let _entered = runtime.enter();
            tokio::net::TcpListener::from_std(listener)?
        };
        runtime.spawn(accept(listener, address, Arc::new(Api::new(Disk, files, overrides))));
        let (stop, stopped) = oneshot::channel();
        let serve = move || {
            let _ = runtime.block_on(stopped);
            // Nobody waits for the answers that are still being computed.
            runtime.shutdown_background();
        };
        let thread = std::thread::Builder::new().spawn(serve).context("cannot start a thread")?;
        Ok(Self { address, running: Some((stop, thread)) })
    }

    /// The address of the page.
    pub fn url(&self) -> String {
        format!("http://{}/", self.address)
    }
}

impl Drop for Page {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.running.take() {
            drop(stop);
            // If it panicked, it has reported that.
            let _ = thread.join();
        }
    }
}

async fn accept(listener: tokio::net::TcpListener, address: SocketAddr, api: Arc<Api>) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(RETRY).await;
            continue;
        };
        let api = Arc::clone(&api);
        let service = service_fn(move |request| {
            let api = Arc::clone(&api);
            async move { Ok::<_, Infallible>(respond(request, api, address).await) }
        });
        // A connection that fails concerns only its browser, so the result is not read.
        tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
    }
}
