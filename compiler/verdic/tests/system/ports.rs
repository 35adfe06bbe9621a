//! Ports of loopback for the servers that tests start. The tests of the runtime and of emitted crates include
//! this file too.

use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::ops::Range;

/// The system gives only higher ports to outgoing connections, so none takes that of a node that is down.
const PORTS: Range<u16> = 10_000..21_000;

/// The first of `count` consecutive ports on which nothing listens, and which no other test gets.
pub(crate) fn free_ports(count: u16) -> u16 {
    let start = PORTS.start + (std::process::id() % 100 * 100) as u16;
    for first in start..PORTS.end - count {
        if let Some(reservations) = (first..first + count).map(reserve).collect::<Option<Vec<_>>>() {
            reservations.leak();
            return first;
        }
    }
    panic!("no port is free")
}

/// Each port has a twin above [`PORTS`]. A test reserves the port by holding the twin until its process ends.
fn reserve(port: u16) -> Option<UdpSocket> {
    let twin = UdpSocket::bind((Ipv4Addr::LOCALHOST, port - PORTS.start + PORTS.end)).ok()?;
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
    Some(twin)
}
