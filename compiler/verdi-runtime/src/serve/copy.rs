//! Sends the state of a node for a backup. It takes no space on the disk, and little memory.

use super::Host;
use crate::engine::{Engine, HOLD_MAX};
use crate::journal::{Snapshot, Written};
use crate::net::handshake::send;
use crate::net::request::{CHUNK, Copied};
use crate::process::Process;
use std::io::{self, Write};
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};

/// How many chunks may wait for the connection.
const CHUNKS_QUEUED: usize = 4;

pub(super) async fn send_state<P: Process>(
    host: &Host<P>,
    writer: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    let Some(snapshot) = host.change(Engine::copy) else {
        let reason =
            format!("the node was paused for more than {} ms, and has resumed", HOLD_MAX.as_millis());
        return send(writer, &Copied::Err(reason)).await;
    };
    let ((tell_size, size), (queue, mut chunks)) = (oneshot::channel(), mpsc::channel(CHUNKS_QUEUED));
    // Encoding the state takes a while, and must not keep the node from working.
    std::thread::Builder::new()
        .name("backup".into())
        .spawn(move || encode(&snapshot, tell_size, Chunks(queue)))?;
    let written = match size.await.unwrap_or_else(|_| Err(io::Error::other("the thread has ended"))) {
        Ok(written) => written,
        Err(error) => {
            tracing::warn!("cannot write the copy for a backup: {error}");
            return send(writer, &Copied::Err(format!("cannot write the copy: {error}"))).await;
        }
    };
    tracing::info!("sends {} bytes for a backup", written.bytes());
    send(writer, &Copied::Ok((written.position(), written.bytes()))).await?;
    let mut left = written.bytes();
    let changed = || io::Error::other("the state was not encoded twice in the same way");
    while let Some(chunk) = chunks.recv().await {
        left = left.checked_sub(chunk.len() as u64).ok_or_else(changed)?;
        writer.write_all(&(chunk.len() as u32).to_le_bytes()).await?;
        writer.write_all(&chunk).await?;
    }
    if left == 0 { writer.flush().await } else { Err(changed()) }
}

/// The size goes first, so the state is encoded twice.
fn encode<P: Process>(
    snapshot: &Snapshot<P>,
    tell_size: oneshot::Sender<io::Result<Written>>,
    chunks: Chunks,
) {
    if tell_size.send(snapshot.write_into(io::sink(), Write::flush)).is_ok() {
        // The receiver notices if bytes are missing, unless it has gone.
        let _ = snapshot.write_into(chunks, Write::flush);
    }
}

struct Chunks(mpsc::Sender<Vec<u8>>);

impl Write for Chunks {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(chunk) = bytes.chunks(CHUNK).next() else { return Ok(0) };
        self.0.blocking_send(chunk.to_vec()).map_err(|_| io::ErrorKind::BrokenPipe)?;
        Ok(chunk.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
