//! The handshake at the beginning of a connection.
//!
//! Both ends send a greeting with their identity and protocol. Each then accepts or rejects the other. If the cluster has a secret,
//! each also proves that it knows it, with an HMAC over both greetings, which contain a fresh nonce each.
//! This keeps out strangers and misconfigured nodes. Only TLS protects against someone who can change the
//! traffic.

use super::Stream;
use super::frame::{self, Frames};
use super::nonces::{Dialled, Nonce};
use super::trust::{Certificate, Trust};
use crate::cluster::Cluster;
use crate::translation::Translation;
use anyhow::{Context, Result, bail, ensure};
use ring::hmac;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncWrite, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::net::TcpStream;

/// The first bytes of a greeting, in every version.
const MAGIC: [u8; 4] = *b"vrdi";
/// The version of this handshake and of the protocol after it.
const VERSION: u8 = 1;
/// The longest greeting, in bytes.
const GREETING_MAX: usize = 1024;
/// A handshake that takes longer is aborted.
const PATIENCE: Duration = Duration::from_secs(5);

/// An end of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Party {
    /// The node with this index.
    Node(u32),
    /// A client.
    Client {
        /// Whether it wants unrequested outputs.
        listens: bool,
    },
    /// A node that starts, or a tool of an operator.
    Operator,
}

/// The greeting of an end of a connection.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// The name of the cluster.
    pub(crate) cluster: String,
    /// [`crate::Process::PROTOCOL`].
    pub(crate) protocol: u64,
    /// The sender: a node or a client.
    pub(crate) party: Party,
    /// Whether it will prove that it knows a secret.
    pub(crate) secret: bool,
    /// It makes the greeting unique.
    pub(crate) nonce: Nonce,
    /// [`Introduction::wire`], in little-endian order. Earlier releases have more random bytes here.
    pub(crate) wire: [u8; 8],
    /// The number of the backup that a node's cluster was restored from, in little-endian order.
    pub(crate) backup: [u8; 8],
}

/// The proof of an end that accepts the other, or why it rejects it.
type Answer = Result<Vec<u8>, String>;

/// The receiving side of a connection.
pub(crate) type Incoming = Frames<ReadHalf<Box<dyn Stream>>>;

/// A connection after its handshake.
pub(crate) struct Greeted {
    pub(crate) party: Party,
    pub(crate) frames: Incoming,
    pub(crate) writer: WriteHalf<Box<dyn Stream>>,
    /// How to understand the other end, if it runs the program before this one.
    pub(crate) before: Option<Translation>,
    /// See [`Introduction::backup`].
    pub(crate) backup: u64,
    /// What shows whether the end that connected is an operator or a node.
    pub(crate) evidence: Evidence,
}

/// What a handshake has shown.
pub(crate) struct Evidence {
    /// The certificate of the other end, if that one connected with TLS.
    pub(crate) certificate: Option<Certificate>,
    /// The greeting of this end.
    pub(super) own: Vec<u8>,
    /// The greeting of the other end.
    pub(super) other: Vec<u8>,
    /// The nonce of the other end.
    pub(crate) nonce: Nonce,
    /// Keeps the nonce of this end among those that it has [dialled](Dialled).
    _own_nonce: Arc<Nonce>,
}

/// How an end of a connection introduces itself.
#[derive(Clone)]
pub(crate) struct Introduction {
    pub(crate) cluster: String,
    pub(crate) protocol: u64,
    /// [`crate::Process::WIRE`]. With 0, the other end must have the same protocol.
    pub(crate) wire: u64,
    /// How to understand the program before this one, for those who can.
    pub(crate) before: Option<Translation>,
    pub(crate) party: Party,
    pub(crate) trust: Trust,
    pub(crate) dialled: Dialled,
    /// The number of the backup that the cluster was restored from; 0 if it was not, and [`UNKNOWN`] if this is not a node or has not
    /// taken part yet.
    pub(crate) backup: u64,
}

pub(crate) use crate::conversation::UNKNOWN;

/// The other end runs another program.
#[derive(Debug)]
struct OtherProgram {
    theirs: u64,
    ours: u64,
}

impl fmt::Display for OtherProgram {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the programs were emitted from systems that differ (protocols {:016x} and {:016x}): run the same on \
             all nodes and clients",
            self.theirs, self.ours
        )
    }
}

impl std::error::Error for OtherProgram {}

/// One end does not accept the other for another reason, such as its cluster or its secret.
#[derive(Debug)]
struct Rejection(String);

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Rejection {}

/// Whether a handshake has failed although the other end is there, because the two do not accept each other.
pub(crate) fn is_rejection(error: &anyhow::Error) -> bool {
    error.is::<OtherProgram>() || error.is::<Rejection>()
}

impl Introduction {
    /// Connects to an address, and performs the handshake. The other end must be one that `expected` accepts.
    ///
    /// # Errors
    /// If there is no connection, or one of the ends rejects the other.
    pub(crate) async fn greet(&self, address: &str, expected: impl Fn(Party) -> bool) -> Result<Greeted> {
        let greet = async |before: Option<Translation>| {
            let greeting = async {
                let (reader, writer) = tokio::io::split(self.trust.connect(address).await?);
                let frames = Frames::new(reader, GREETING_MAX);
                self.exchange(frames, writer, self.dialled.draw()?, None, before, &expected).await
            };
            tokio::time::timeout(PATIENCE, greeting).await.context("no greeting within five seconds")?
        };
        match greet(None).await {
            Err(error) if self.knows(&error) => greet(self.before).await,
            greeted => greeted,
        }
    }

    /// Performs the handshake on a connection that was accepted. The other end must be one that `expected` accepts.
    ///
    /// # Errors
    /// If one of the ends rejects the other.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
        expected: impl Fn(Party) -> bool,
    ) -> Result<Greeted> {
        let greeting = async {
            let (stream, certificate) = self.trust.accept(stream).await?;
            let (reader, writer) = tokio::io::split(stream);
            let mut frames = Frames::new(reader, GREETING_MAX);
            let (mut greeting, mut before) = (None, None);
            // The answer depends on the program of the other end.
            if let Some(earlier) = self.before {
                let bytes: Vec<u8> = frames.read().await.context("no greeting")?;
                before =
                    hello(&bytes).is_ok_and(|hello| hello.protocol == earlier.protocol).then_some(earlier);
                greeting = Some(bytes);
            }
            let nonce = Arc::new(Nonce::draw()?);
            let mut greeted = self.exchange(frames, writer, nonce, greeting, before, expected).await?;
            greeted.evidence.certificate = certificate;
            Ok(greeted)
        };
        tokio::time::timeout(PATIENCE, greeting).await.context("no greeting within five seconds")?
    }

    /// Whether an attempt failed because the other end runs the program before this one.
    fn knows(&self, error: &anyhow::Error) -> bool {
        let other = error.downcast_ref::<OtherProgram>();
        other.zip(self.before).is_some_and(|(other, before)| other.theirs == before.protocol)
    }

    /// Connects to a node at its port for clients, and performs the handshake.
    ///
    /// # Errors
    /// As [`Self::greet`].
    pub(crate) async fn greet_node(&self, cluster: &Cluster, index: usize) -> Result<Greeted> {
        let place = cluster.nodes.get(index).context("the cluster file has no such node")?;
        self.greet(&place.clients, |party| party == Party::Node(index as u32)).await
    }

    /// Exchanges the greetings. `greeting` is that of the other end, if it has arrived already, and `before` is how to understand it if it
    /// runs the program before this one.
    async fn exchange(
        &self,
        mut frames: Incoming,
        mut writer: WriteHalf<Box<dyn Stream>>,
        nonce: Arc<Nonce>,
        greeting: Option<Vec<u8>>,
        before: Option<Translation>,
        expected: impl Fn(Party) -> bool,
    ) -> Result<Greeted> {
        let protocol = before.map_or(self.protocol, |before| before.protocol);
        let mine = Hello {
            cluster: self.cluster.clone(),
            protocol,
            party: self.party,
            secret: self.trust.secret.is_some(),
            nonce: *nonce,
            wire: self.wire.to_le_bytes(),
            backup: self.backup.to_le_bytes(),
        };
        let mine_bytes = postcard::to_vec(&(MAGIC, VERSION, &mine))?;
        send(&mut writer, &mine_bytes).await?;
        let their_bytes: Vec<u8> = match greeting {
            Some(greeting) => greeting,
            None => frames.read().await.context("no greeting")?,
        };

        let judged = self.judge(&their_bytes, protocol, &expected);
        let proof = self.trust.secret.as_ref().map(|key| proof(key, &mine_bytes, &their_bytes));
        let answer = match &judged {
            Ok(_) => Answer::Ok(proof.map_or_else(Vec::new, |proof| proof.as_ref().to_vec())),
            Err(reason) => Answer::Err(reason.to_string()),
        };
        send(&mut writer, &answer).await?;
        let theirs = judged?;
        let answer: Answer = frames.read().await.context("it closed the connection after the greetings")?;
        let proof = answer.map_err(|reason| Rejection(format!("it refused: {reason}")))?;
        if let Some(key) = &self.trust.secret {
            ensure!(
                proves(key, &their_bytes, &mine_bytes, &proof),
                Rejection("it does not know the cluster's secret".into())
            );
        }

        let backup = u64::from_le_bytes(theirs.backup);
        let evidence = Evidence {
            certificate: None,
            own: mine_bytes,
            other: their_bytes,
            nonce: theirs.nonce,
            _own_nonce: nonce,
        };
        Ok(Greeted { party: theirs.party, frames, writer, before, backup, evidence })
    }

    /// Accepts or rejects the sender of a greeting.
    fn judge(&self, greeting: &[u8], protocol: u64, expected: impl Fn(Party) -> bool) -> Result<Hello> {
        let hello = hello(greeting)?;
        let cluster = &self.cluster;
        ensure!(
            hello.cluster == *cluster,
            Rejection(format!("the cluster `{}` meets the cluster `{cluster}`", hello.cluster))
        );
        let has_same_wire = self.wire != 0 && hello.wire == self.wire.to_le_bytes();
        ensure!(
            hello.protocol == protocol || has_same_wire,
            OtherProgram { theirs: hello.protocol, ours: protocol }
        );
        ensure!(
            hello.secret == self.trust.secret.is_some(),
            Rejection("one end has a secret in its cluster file, the other has none".into())
        );
        let Hello { party, .. } = hello;
        ensure!(
            party != self.party && expected(party),
            "{} is not who belongs here: compare the addresses in the cluster files",
            match party {
                Party::Node(index) => format!("node number {index}"),
                Party::Client { .. } => "a client".into(),
                Party::Operator => "a tool".into(),
            }
        );
        Ok(hello)
    }
}

/// Reads a greeting.
fn hello(greeting: &[u8]) -> Result<Hello> {
    let Ok((([b'v', b'r', b'd', b'i'], version), hello)) =
        postcard::take_from_bytes::<([u8; 4], u8)>(greeting)
    else {
        bail!("this is a port of a Verdi cluster, which something else connected to")
    };
    ensure!(version == VERSION, "version {version} of the runtime's protocol meets version {VERSION}");
    Ok(frame::decode(hello)?)
}

/// Sends a value as a frame.
pub(crate) async fn send<T: Serialize>(writer: &mut (impl AsyncWrite + Unpin), value: &T) -> io::Result<()> {
    let mut bytes = Vec::new();
    frame::encode(&mut bytes, value);
    writer.write_all(&bytes).await?;
    writer.flush().await
}

/// The proof of an end. Its own greeting comes first, so that the other end's proof cannot be sent back to it.
pub(super) fn proof(key: &hmac::Key, own: &[u8], other: &[u8]) -> hmac::Tag {
    hmac::sign(key, &postcard::to_vec(&(own, other)).unwrap_or_default())
}

pub(super) fn proves(key: &hmac::Key, own: &[u8], other: &[u8], proof: &[u8]) -> bool {
    hmac::verify(key, &postcard::to_vec(&(own, other)).unwrap_or_default(), proof).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Security;
    use tokio::net::TcpListener;

    fn node(index: u32, protocol: u64, wire: u64) -> Introduction {
        let trust = Trust::new(&Security::default()).unwrap();
        let party = Party::Node(index);
        Introduction {
            cluster: "test".into(),
            protocol,
            wire,
            before: None,
            party,
            trust,
            dialled: Dialled::default(),
            backup: 0,
        }
    }

    #[tokio::test]
    async fn nodes_connect_if_their_protocols_or_their_known_wires_are_equal() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();

        for (first, second, connects) in [
            (node(0, 1, 7), node(1, 2, 7), true),
            (node(0, 1, 7), node(1, 2, 8), false),
            (node(0, 1, 0), node(1, 2, 0), false),
            (node(0, 1, 7), node(1, 1, 0), true),
        ] {
            let accepting = async { second.accept(listener.accept().await.unwrap().0, |_| true).await };
            let (greeted, accepted) = tokio::join!(first.greet(&address, |_| true), accepting);
            assert_eq!(
                [greeted.is_ok(), accepted.is_ok()],
                [connects; 2],
                "{} and {}",
                first.wire,
                second.wire
            );
        }
    }
}
