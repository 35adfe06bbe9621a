//! A port that stays free until the process that it is for listens on it.
//!
//! The system hands out its ephemeral ports to anyone who asks, also while a process is still loading. So the
//! port is below that range. Drives that run side by side stay apart, because each derives the port from an
//! ephemeral port of UDP, which it holds.

use socket2::{Domain, Socket, Type};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};

/// How far a port is below the one that it is derived from. That is about the size of the ephemeral range.
const DISTANCE: u16 = 29_000;

/// Many servers have their usual ports below this one.
const PORT_MIN: u16 = 12_000;

const ATTEMPTS_MAX: usize = 200;

pub(super) struct FreePort {
    pub(super) address: SocketAddr,
    _claim: Option<UdpSocket>,
}

impl FreePort {
    pub(super) fn claim() -> io::Result<Self> {
        for _ in 0..ATTEMPTS_MAX {
            let claim = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
            let port = claim.local_addr()?.port().saturating_sub(DISTANCE);
            if port >= PORT_MIN
                && let Ok(address) = try_port(port)
            {
                return Ok(Self { address, _claim: Some(claim) });
            }
        }

        // With an unusual range, any port has to do.
        Ok(Self { address: try_port(0)?, _claim: None })
    }
}

/// Binds a port for a moment. It does so without `SO_REUSEADDR`, which the process may not set either.
fn try_port(port: u16) -> io::Result<SocketAddr> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into())?;
    socket.local_addr()?.as_socket().ok_or_else(|| io::ErrorKind::AddrNotAvailable.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;
    use std::net::TcpListener;

    #[test]
    fn nobody_else_is_given_a_claimed_port() {
        let claimed = Vec::from_iter((0..200).map(|_| FreePort::claim().unwrap()));
        let addresses = BTreeSet::from_iter(claimed.iter().map(|port| port.address));
        assert_eq!(addresses.len(), claimed.len());

        for _ in 0..2_000 {
            let other = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
            assert!(!addresses.contains(&other.local_addr().unwrap()));
        }
    }
}
