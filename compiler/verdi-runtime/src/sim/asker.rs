//! Whom a simulated node answers.

/// The recipient of an answer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Asker {
    pub(super) client: usize,
    /// The connection of the client, and its number for the input. Operators have connection 0, and do not wait.
    pub(super) connection: u64,
    pub(super) number: u64,
    /// The process that the client is connected to.
    pub(super) life: u64,
    /// The call that the input belongs to, unless it opens a session.
    pub(super) call: Option<u64>,
}
