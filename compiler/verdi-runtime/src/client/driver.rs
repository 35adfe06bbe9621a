//! Runs the [`Conversation`] of a client on real connections.

use super::{AnswerSender, Options};
use crate::conversation::{Conversation, Payload, Sessions};
use crate::engine::Answer;
use crate::net::frame::{self, decode};
use crate::net::handshake::{Greeted, Incoming, Introduction, Party};
use crate::service::Service;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt;
use tokio::sync::mpsc;

/// The pause before the next node is tried.
const BACK_OFF: Duration = Duration::from_millis(20);
/// The interval at which calls that have waited for too long are removed.
const SWEEP: Duration = Duration::from_millis(50);

/// A call that a user of the client makes.
pub(super) struct Request<S: Service> {
    pub(super) payload: Payload<S::Input>,
    pub(super) answer: AnswerSender<S>,
    pub(super) until: Instant,
}

/// The task of a client.
pub(super) struct Driver<S: Service> {
    nodes: Vec<String>,
    introduction: Introduction,
    options: Options,
    /// The longest input that nodes read.
    input_bytes: usize,
    queue: mpsc::Receiver<Request<S>>,
    /// Whether there will be no more requests.
    closed: bool,
    started: Instant,
    conversation: Conversation<S::Input, S::Output, AnswerSender<S>>,
}

impl<S: Service> Driver<S> {
    pub(super) fn new(
        nodes: Vec<String>,
        introduction: Introduction,
        options: Options,
        input_bytes: usize,
        queue: mpsc::Receiver<Request<S>>,
    ) -> Self {
        let sessions = S::register().map(|register| Sessions { register, told: S::told });
        let conversation = Conversation::new(sessions, options.silence);
        Self {
            nodes,
            introduction,
            options,
            input_bytes,
            queue,
            closed: false,
            started: Instant::now(),
            conversation,
        }
    }

    /// Runs until the last call is answered and there can be no more requests.
    pub(super) async fn run(mut self) {
        let mut node = self.options.node;
        while !self.is_done() {
            if self.conversation.is_idle() {
                let request = self.queue.recv().await;
                self.accept(request);
                continue;
            }
            let Some(address) = self.nodes.get(node % self.nodes.len().max(1)) else { return };
            let greeting = self.introduction.greet(address, |party| matches!(party, Party::Node(_)));
            let left = match tokio::time::timeout(self.options.silence, greeting).await {
                Ok(Ok(greeted)) => self.converse(greeted).await,
                Ok(Err(error)) => Err(format!("{error:#}")),
                Err(_) => Err("the node does not respond".into()),
            };
            if let Err(reason) = left {
                tracing::debug!("on to the next node: {reason}");
                node += 1;
                // The time of these requests runs as well.
                while let Ok(request) = self.queue.try_recv() {
                    self.accept(Some(request));
                }
                self.conversation.disconnected(&reason, self.started.elapsed());
                self.deliver();
                tokio::time::sleep(BACK_OFF).await;
            }
        }
    }

    /// Makes calls on a connection, until there is nothing left to do, or a reason to switch to another node.
    async fn converse(&mut self, greeted: Greeted) -> Result<(), String> {
        let Greeted { mut frames, mut writer, backup, .. } = greeted;
        frames.accept(u32::MAX as usize);
        self.conversation.connected(backup, self.started.elapsed())?;
        let lost = |error| format!("the connection was lost: {error}");
        let (mut unsent, mut written) = (Vec::new(), 0);
        let mut sweep = tokio::time::interval(SWEEP);
        loop {
            if written == unsent.len() {
                unsent.clear();
                written = 0;
            }
            self.release_at_end();
            self.encode_inputs(&mut unsent);
            self.deliver();
            if self.is_done() {
                return Ok(());
            }
            let rest = unsent.get(written..).unwrap_or_default();
            tokio::select! {
                arrived = frames.more() => {
                    arrived.map_err(lost)?;
                    self.read_answers(&mut frames)?;
                }
                sent = writer.write(rest), if !rest.is_empty() => {
                    written += sent.map_err(lost)?;
                    // The node reads, and may have to read much before it can answer.
                    self.conversation.heard(self.started.elapsed());
                    // TLS only sends what is flushed.
                    writer.flush().await.map_err(lost)?;
                }
                request = self.queue.recv(), if !self.closed => self.accept(request),
                _ = sweep.tick() => self.conversation.tick(self.started.elapsed())?,
            }
        }
    }

    /// Appends the inputs that are to be sent. One that is too long fails here: each node would close the
    /// connection, and so hold up all other calls.
    fn encode_inputs(&mut self, unsent: &mut Vec<u8>) {
        while let Some(input) = self.conversation.next_input() {
            let start = unsent.len();
            let len = frame::encode(unsent, &input);
            if len > self.input_bytes {
                unsent.truncate(start);
                let reason = format!("it has {len} bytes, and `input_bytes` allows {}", self.input_bytes);
                self.conversation.answered(input.0, Answer::Failed(reason), self.started.elapsed());
            }
        }
    }

    fn is_done(&self) -> bool {
        self.closed && self.conversation.is_idle()
    }

    fn accept(&mut self, request: Option<Request<S>>) {
        match request {
            Some(Request { payload, answer, until }) => {
                let until = until.saturating_duration_since(self.started);
                self.conversation.call(payload, answer, until, self.started.elapsed());
            }
            None => self.closed = true,
        }
        self.release_at_end();
    }

    fn release_at_end(&mut self) {
        if self.closed {
            self.conversation.release(self.started.elapsed());
        }
    }

    /// Reads the answers that have arrived.
    fn read_answers(&mut self, frames: &mut Incoming) -> Result<(), String> {
        let now = self.started.elapsed();
        self.conversation.heard(now);
        let senseless = |error| format!("the node's answer is invalid: {error}");
        while let Some(frame) = frames.next().map_err(senseless)? {
            let (id, answer) = decode(frame).map_err(senseless)?;
            self.conversation.answered(id, answer, now);
        }
        Ok(self.conversation.may_stay()?)
    }

    /// Hands the results of calls to those who made them.
    fn deliver(&mut self) {
        while let Some((answer, result)) = self.conversation.next_result() {
            // The caller may have given up.
            let _ = answer.send(result);
        }
    }
}
