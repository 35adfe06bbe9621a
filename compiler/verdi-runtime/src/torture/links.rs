use crate::Random;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::sleep;

/// The condition of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Open,
    /// Connections break, and new ones are rejected.
    Cut,
    /// Nothing arrives until the link is open again. Then everything does.
    Blocked,
    /// Everything takes this much longer.
    Slow(Duration),
}

/// A proxy for the connections of one node to another.
#[derive(Debug)]
pub(super) struct Link {
    /// The port to connect to.
    pub(super) port: u16,
    condition: watch::Sender<Condition>,
}

impl Link {
    /// Forwards connections from one port of this host to another.
    pub(super) async fn open(from: u16, to: u16) -> io::Result<Self> {
        let listener = TcpListener::bind(("127.0.0.1", from)).await?;
        let (condition, now) = watch::channel(Condition::Open);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let now = now.clone();
                // Connections are expected to break.
                tokio::spawn(async move { drop(connect(stream, to, now).await) });
            }
        });
        Ok(Self { port: from, condition })
    }

    /// Draws a new condition. Returns the failure, if it is one.
    pub(super) fn change(&self, random: &mut Random) -> Option<&'static str> {
        let (condition, name) = match random.below(10) {
            0 => (Condition::Cut, "connections cut"),
            1 => (Condition::Blocked, "connections held up"),
            2 => (Condition::Slow(Duration::from_millis(1 + random.below(200))), "connections slowed down"),
            _ => (Condition::Open, ""),
        };
        self.condition.send_replace(condition);
        (condition != Condition::Open).then_some(name)
    }

    pub(super) fn repair(&self) {
        self.condition.send_replace(Condition::Open);
    }
}

async fn connect(stream: TcpStream, to: u16, mut now: watch::Receiver<Condition>) -> io::Result<()> {
    if *now.borrow() == Condition::Cut {
        return Ok(());
    }
    let other = TcpStream::connect(("127.0.0.1", to)).await?;
    stream.set_nodelay(true)?;
    other.set_nodelay(true)?;
    let ((from_here, to_here), (from_there, to_there)) = (stream.into_split(), other.into_split());
    let (there, here) = (carry(from_here, to_there, now.clone()), carry(from_there, to_here, now.clone()));
    tokio::select! {
        ended = there => ended,
        ended = here => ended,
        _ = now.wait_for(|condition| *condition == Condition::Cut) => Ok(()),
    }
}

async fn carry(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut now: watch::Receiver<Condition>,
) -> io::Result<()> {
    let mut bytes = vec![0; 64 << 10];
    loop {
        let count = from.read(&mut bytes).await?;
        if count == 0 {
            return Ok(());
        }
        let condition = *now.borrow();
        if let Condition::Slow(by) = condition {
            sleep(by).await;
        }
        // This fails when the torture is over.
        let _ = now.wait_for(|condition| *condition != Condition::Blocked).await;
        to.write_all(&bytes[..count]).await?;
    }
}
