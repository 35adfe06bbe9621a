//! One end of a connection, which never blocks.

use bytes::{Buf, BytesMut};
use mio::net::TcpStream;
use mio::{Interest, Registry, Token};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr};
use std::time::Duration;

/// The most bytes of one request or answer.
pub(super) const MESSAGE_MAX: usize = 64 << 20;

const CONNECT_TIME: Duration = Duration::from_secs(5);

/// How a connection ends: with an end of file, or with an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Fin,
    Reset,
}

pub(super) struct Socket {
    stream: TcpStream,
    /// What has been read, and is no whole message yet.
    pub(super) input: BytesMut,
    /// How the peer has ended the connection, once all its bytes are read.
    pub(super) end: Option<End>,
    /// Whether reading or writing has failed, so that the peer gets nothing more.
    pub(super) has_failed: bool,
    /// Whether this side has sent its FIN.
    pub(super) is_shut_down: bool,
    /// The system reports a reset only once, and may report it to a write.
    was_reset: bool,
}

impl Socket {
    pub(super) fn new(mut stream: TcpStream, registry: &Registry, token: Token) -> io::Result<Self> {
        registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE)?;
        // It fails only if the connection has ended, which the first read tells.
        let _ = stream.set_nodelay(true);
        Ok(Self {
            stream,
            input: BytesMut::new(),
            end: None,
            has_failed: false,
            is_shut_down: false,
            was_reset: false,
        })
    }

    pub(super) fn connect(address: SocketAddr, registry: &Registry, token: Token) -> io::Result<Self> {
        let stream = std::net::TcpStream::connect_timeout(&address, CONNECT_TIME)?;
        stream.set_nonblocking(true)?;
        Self::new(TcpStream::from_std(stream), registry, token)
    }

    /// Reads all that has come, or more than [`MESSAGE_MAX`].
    pub(super) fn read(&mut self) {
        let mut buffer = [0; 1 << 14];
        while self.end.is_none() && self.input.len() <= MESSAGE_MAX {
            match self.stream.read(&mut buffer) {
                Ok(length @ 1..) => self.input.extend_from_slice(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Ok(0) if !self.was_reset => self.end = Some(End::Fin),
                Ok(_) | Err(_) => {
                    self.end = Some(End::Reset);
                    self.has_failed = true;
                }
            }
        }
    }

    /// Writes as much as the peer takes. What a closed connection cannot take is lost.
    pub(super) fn write(&mut self, output: &mut BytesMut) {
        while !output.is_empty() {
            match self.stream.write(output) {
                Ok(length @ 1..) => output.advance(length),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                failure => {
                    self.was_reset |= failure.is_err_and(|error| error.kind() == ErrorKind::ConnectionReset);
                    self.has_failed = true;
                    output.clear();
                }
            }
        }
    }

    /// Sends a FIN. The peer can still answer.
    pub(super) fn shut_down(&mut self) {
        if !std::mem::replace(&mut self.is_shut_down, true) {
            // It fails only if the connection has ended already.
            let _ = self.stream.shutdown(Shutdown::Write);
        }
    }

    /// Whether a local process is known to hold the other end open. TCP sends the same FIN for `close` as for
    /// a half-close, but Linux lists a closed socket without an inode.
    pub(super) fn is_peer_open(&self) -> bool {
        let (Ok(peer), Ok(own)) = (self.stream.peer_addr(), self.stream.local_addr()) else { return false };
        let [peer, own] = [peer, own].map(|address| format!(":{:04X}", address.port()));
        let is_open_peer = |row: &str| match row.split_whitespace().collect::<Vec<_>>()[..] {
            [_, local, remote, _, _, _, _, _, _, inode, ..] => {
                local.ends_with(&peer) && remote.ends_with(&own) && inode != "0"
            }
            _ => false,
        };

        ["/proc/net/tcp", "/proc/net/tcp6"]
            .into_iter()
            .any(|path| std::fs::read_to_string(path).is_ok_and(|table| table.lines().any(is_open_peer)))
    }

    /// Closes the connection so that the peer gets an error, and no end of file.
    pub(super) fn reset(self) {
        // It fails only if the connection has ended already.
        let _ = socket2::SockRef::from(&self.stream).set_linger(Some(Duration::ZERO));
    }
}
