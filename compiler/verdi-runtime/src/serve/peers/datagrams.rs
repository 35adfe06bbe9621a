use super::Peers;
use crate::cluster::Place;
use crate::engine::{Counters, PacketOf, all};
use crate::net::frame::undecodable;
use crate::net::handshake::Introduction;
use crate::process::{Identity, Process};
use crate::serve::{Host, listen_address};
use crate::translation::Translation;
use anyhow::{Context, Result};
use ring::hmac;
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::UdpSocket;

/// The greatest length of a datagram, in bytes.
const LONGEST: usize = 65_507;
/// The length of a datagram's proof, in bytes: half of an HMAC-SHA256.
const PROOF: usize = 16;

const LOOK_UP: Duration = Duration::from_secs(30);

/// The address to use for a name that has several. All nodes must choose the same kind, because a socket has only one.
fn preferred(found: impl Iterator<Item = SocketAddr>) -> Option<SocketAddr> {
    found.min_by_key(SocketAddr::is_ipv6)
}

/// A packet and its sender.
type Received<P> = (<P as Process>::Node, PacketOf<P>);

/// Sends each message as a datagram. It contains a proof that the sender belongs to the cluster, the protocol of the system, the index of
/// the sender, and the message.
pub(in crate::serve) struct Datagrams {
    socket: UdpSocket,
    me: u32,
    protocol: u64,
    before: Option<Translation>,
    /// The nodes that run the program before this one.
    earlier: RefCell<HashSet<usize>>,
    /// Derived from the secret of the cluster. Without one, it is derived from the name, which separates clusters but keeps nobody out.
    key: hmac::Key,
    nodes: RefCell<Vec<Option<SocketAddr>>>,
    scratch: RefCell<Vec<u8>>,
    /// Whether a message was too long.
    has_dropped: Cell<bool>,
    /// Whether a datagram has come from another address than that of its node.
    has_refused: Cell<bool>,
}

impl Datagrams {
    pub(super) async fn open<P: Process>(
        place: &Place,
        me: P::Node,
        introduction: &Introduction,
    ) -> Result<Self> {
        let address = listen_address(place, &place.peers);
        let cannot = || format!("cannot use the UDP port {address}");
        let found = tokio::net::lookup_host(&address).await.with_context(cannot)?;
        let own = preferred(found).with_context(cannot)?;
        let socket = UdpSocket::bind(own).await.with_context(cannot)?;
        let name = || hmac::Key::new(hmac::HMAC_SHA256, introduction.cluster.as_bytes());
        Ok(Self {
            socket,
            me: me.index() as u32,
            protocol: P::PROTOCOL,
            before: introduction.before,
            earlier: RefCell::default(),
            key: introduction.trust.secret.clone().unwrap_or_else(name),
            nodes: RefCell::new(vec![None; P::Node::NAMES.len()]),
            scratch: RefCell::default(),
            has_dropped: Cell::new(false),
            has_refused: Cell::new(false),
        })
    }

    /// Sends a packet. It is dropped if it is too long or the system does not accept it, because a network may lose messages.
    pub(super) fn send<T: Serialize>(&self, to: usize, packet: &T, counters: &Counters) {
        let mut datagram = self.scratch.borrow_mut();
        datagram.clear();
        datagram.resize(PROOF, 0);
        // This cannot fail: the buffer is a vector, and all values of the language can be serialized.
        let protocol = self.before(to).map_or(self.protocol, |before| before.protocol);
        let _ = postcard::to_extend(&(protocol, self.me, packet), &mut *datagram);
        if let Some((proof, body)) = datagram.split_at_mut_checked(PROOF) {
            proof.copy_from_slice(hmac::sign(&self.key, body).as_ref().get(..PROOF).unwrap_or_default());
        }
        let address = self.nodes.borrow().get(to).copied().flatten();
        match address.map(|address| self.socket.try_send_to(&datagram, address)) {
            Some(Ok(_)) => counters.messages_sent.add(1),
            _ => counters.messages_dropped.add(1),
        }
        if datagram.len() > LONGEST && !self.has_dropped.replace(true) {
            let len = datagram.len();
            tracing::error!(
                "a message of {len} bytes does not fit into a datagram, and is not sent: use `transport = \"tcp\"`"
            );
        }
    }

    /// How to understand a node, if it runs the program before this one.
    pub(in crate::serve) fn before(&self, node: usize) -> Option<Translation> {
        self.before.filter(|_| self.earlier.borrow().contains(&node))
    }

    /// Sets whether a node runs the program before this one.
    pub(in crate::serve) fn set_earlier(&self, node: usize, is_earlier: bool) {
        let mut earlier = self.earlier.borrow_mut();
        if is_earlier {
            earlier.insert(node)
        } else {
            earlier.remove(&node)
        };
    }

    /// Receives packets, and keeps the addresses of the nodes up to date.
    pub(super) async fn run<P: Process>(host: Rc<Host<P>>) {
        if let Peers::Datagrams(datagrams) = &*host.peers {
            tokio::join!(datagrams.look_up(&host), datagrams.receive(&host));
        }
    }

    async fn look_up<P: Process>(&self, host: &Host<P>) {
        // A new socket refuses datagrams until it is known to be writable. An error shows again when sending.
        let _ = self.socket.writable().await;
        loop {
            for (peer, place) in all::<P>().zip(&host.cluster.nodes) {
                match tokio::net::lookup_host(&place.peers).await.map(preferred) {
                    Ok(found) => {
                        if let Some(node) = self.nodes.borrow_mut().get_mut(peer.index()) {
                            *node = found;
                        }
                        host.change(|engine, _| engine.set_link_open(peer, found.is_some()));
                    }
                    Err(error) => tracing::warn!("cannot find {}: {error}", place.peers),
                }
            }
            tokio::time::sleep(LOOK_UP).await;
        }
    }

    async fn receive<P: Process>(&self, host: &Host<P>) {
        let mut buffer = vec![0; LONGEST];
        loop {
            let (len, address) = match self.socket.recv_from(&mut buffer).await {
                Ok(received) => received,
                // This is the error of an earlier datagram, usually because its destination is down.
                Err(_) => {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                    continue;
                }
            };
            host.moving().await;
            match self.open_datagram::<P>(buffer.get(..len).unwrap_or_default()) {
                // Clients have the key too. If they may not do everything, the address tells nodes from them.
                Ok((source, _)) if host.cluster.security.has_operators() && !self.is_at(source, address) => {
                    host.counters.strangers.add(1);
                    if !self.has_refused.replace(true) {
                        tracing::warn!(
                            "drops datagrams of {source} from {address}, which is not its address for peers. If \
                             the network translates addresses, use `transport = \"tcp\"`"
                        );
                    }
                }
                Ok((source, packet)) => host.change(|engine, now| engine.packet(source, packet, now)),
                Err(error) => {
                    host.counters.strangers.add(1);
                    tracing::debug!("dropped a datagram from {address}: {error}");
                }
            }
        }
    }

    fn is_at(&self, node: impl Identity, address: SocketAddr) -> bool {
        let canonical = |address: SocketAddr| (address.ip().to_canonical(), address.port());
        self.nodes.borrow()[node.index()].map(canonical) == Some(canonical(address))
    }

    fn open_datagram<P: Process>(&self, datagram: &[u8]) -> io::Result<Received<P>> {
        let stranger = |reason| io::Error::new(io::ErrorKind::InvalidData, reason);
        let (proof, body) = datagram.split_at_checked(PROOF).ok_or_else(|| stranger("it is too short"))?;
        // All bytes are compared, so that the time does not reveal anything about the correct proof.
        let right = hmac::sign(&self.key, body);
        let differs = right.as_ref().iter().zip(proof).fold(0, |differs, (a, b)| differs | (a ^ b));
        if differs != 0 {
            return Err(stranger("it comes from another cluster, or uses a different secret"));
        }
        let ((protocol, source), packet) =
            postcard::take_from_bytes::<(u64, u32)>(body).map_err(undecodable)?;
        let before = self.before.filter(|before| before.protocol == protocol);
        if protocol != self.protocol && before.is_none() {
            return Err(stranger("it comes from a program that was emitted from another system"));
        }
        let source = P::Node::from_index(source as usize).ok_or_else(|| stranger("there is no such node"))?;
        Ok((source, PacketOf::<P>::read(packet, before)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_agree_on_an_address() {
        let both = ["[::1]:7", "127.0.0.1:7"].map(|address| address.parse().unwrap());
        assert_eq!(preferred(both.into_iter()), preferred(both.into_iter().rev()));
        assert_eq!(preferred(both[..1].iter().copied()), Some(both[0]));
    }
}
