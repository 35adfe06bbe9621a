/// Messages, each with the number of the process that sent it.
pub type Received = Vec<(usize, Vec<u8>)>;

/// Another process cannot be reached any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerLost;

/// The processes that share a search. They exchange messages in rounds: a message arrives in the round in which it was sent, and no process
/// begins a round before all have ended the one before.
pub trait Peers {
    /// The number of this process, from 0.
    fn index(&self) -> usize;

    /// The number of all processes.
    fn count(&self) -> usize;

    /// Sends a message to another process.
    ///
    /// # Errors
    /// A process is lost. This is true of all methods, and then of all later calls.
    fn send(&mut self, to: usize, message: Vec<u8>) -> Result<(), PeerLost>;

    /// The messages that have arrived since the last call.
    ///
    /// # Errors
    /// See [`Self::send`].
    fn receive(&mut self) -> Result<Received, PeerLost>;

    /// Ends the round, in which this process sends no more. It must be called until it returns `None`: then all processes have ended the
    /// round, and all their messages were returned.
    ///
    /// # Errors
    /// See [`Self::send`].
    fn end_round(&mut self) -> Result<Option<Received>, PeerLost>;
}
