//! Ports of loopback for the servers that tests start. The tests of the runtime and of emitted crates include
//! this file too.

use std::net::{Ipv4Addr, TcpListener, UdpSocket};

/// The first of `count` consecutive TCP ports on which nothing listens, and which no other test gets.
pub(crate) fn free_ports(count: u16) -> u16 {
    // The system gives only higher ports to outgoing connections, so none takes that of a node that is down.
    let start = 10_000 + (std::process::id() % 200 * 100) as u16;
    for first in start..32_000 {
        if let Some(reservations) = (first..first + count).map(reserve).collect::<Option<Vec<_>>>() {
            reservations.leak();
            return first;
        }
    }
    panic!("no port is free")
}

/// A test reserves a TCP port by keeping the UDP port of the same number until its process ends.
fn reserve(port: u16) -> Option<UdpSocket> {
    let address = (Ipv4Addr::LOCALHOST, port);
    UdpSocket::bind(address).ok().filter(|_| TcpListener::bind(address).is_ok())
}
