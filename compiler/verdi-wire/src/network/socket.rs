//! One end of a connection, which never blocks.

use bytes::{Buf, BytesMut};
use mio::net::TcpStream;
use mio::{Interest, Registry, Token};
use std::io::{self, ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::time::Duration;

/// The most bytes of one request or answer.
pub(super) const MESSAGE_MAX: usize = 64 << 20;

const CONNECT_TIME: Duration = Duration::from_secs(5);

pub(super) struct Socket {
    stream: TcpStream,
    /// What has been read, and is no whole message yet.
    pub(super) input: BytesMut,
    /// Whether the peer has closed the connection.
    pub(super) has_ended: bool,
}

impl Socket {
    pub(super) fn new(mut stream: TcpStream, registry: &Registry, token: Token) -> io::Result<Self> {
        registry.register(&mut stream, token, Interest::READABLE | Interest::WRITABLE)?;
        // It fails only if the connection has ended, which the first read tells.
        let _ = stream.set_nodelay(true);
        Ok(Self { stream, input: BytesMut::new(), has_ended: false })
    }

    pub(super) fn connect(address: SocketAddr, registry: &Registry, token: Token) -> io::Result<Self> {
        let stream = std::net::TcpStream::connect_timeout(&address, CONNECT_TIME)?;
        stream.set_nonblocking(true)?;
        Self::new(TcpStream::from_std(stream), registry, token)
    }

    /// Reads all that has come, or more than [`MESSAGE_MAX`].
    pub(super) fn read(&mut self) {
        let mut buffer = [0; 1 << 14];
        while !self.has_ended && self.input.len() <= MESSAGE_MAX {
            match self.stream.read(&mut buffer) {
                Ok(length @ 1..) => self.input.extend_from_slice(&buffer[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Ok(0) | Err(_) => self.has_ended = true,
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
                Ok(0) | Err(_) => output.clear(),
            }
        }
    }

    /// Closes the connection so that the peer gets an error, and no end of file.
    pub(super) fn reset(self) {
        // It fails only if the connection has ended already.
        let _ = socket2::SockRef::from(&self.stream).set_linger(Some(Duration::ZERO));
    }
}
