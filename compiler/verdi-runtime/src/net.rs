//! Connections between nodes, and between nodes and clients: framing, authentication, and queues.
//!
//! A connection begins with a [handshake](handshake) and then carries frames in both directions. A frame is its length (4 bytes,
//! little-endian), and a value in postcard's format.

pub(crate) mod frame;
pub(crate) mod handshake;
pub(crate) mod nonces;
pub(crate) mod operators;
pub(crate) mod outbox;
pub(crate) mod request;
pub(crate) mod trust;

use anyhow::{Context, Result};
use socket2::{SockRef, TcpKeepalive};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

/// A connection is closed if the other end acknowledges nothing for this long.
const VANISHED: Duration = Duration::from_secs(10);

/// Both directions of a connection, with or without TLS.
pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// Connects to `host:port`.
pub(crate) async fn connect(address: &str) -> Result<TcpStream> {
    let stream = TcpStream::connect(address).await.with_context(|| format!("cannot connect to {address}"))?;
    tune(&stream)?;
    Ok(stream)
}

/// Disables Nagle's algorithm, because senders batch frames themselves, and sets the time after which a vanished peer is detected.
pub(crate) fn tune(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = SockRef::from(stream);
    socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(VANISHED / 2).with_interval(VANISHED / 10))?;
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(VANISHED))?;
    Ok(())
}
