use super::{Answer, Refusal};
use crate::process::{Caller, Identity};
use std::collections::VecDeque;
use std::time::Duration;

/// The unanswered inputs. The number of a caller contains the index of its node, so that every node knows where to send an output.
pub(super) struct Requests<A> {
    me: u64,
    nodes: u64,
    /// The number of the first unanswered input. Callers stay below 2^53 for the next hundred years in a cluster of three: JSON has no more.
    first: u64,
    waiting: VecDeque<Option<Request<A>>>,
    /// The bytes of the inputs that wait and have not been applied.
    pending: usize,
    /// The bytes of the inputs that have timed out since any was applied. The handlers still keep them.
    overdue: usize,
}

struct Request<A> {
    asker: A,
    until: Duration,
    /// The size of the input, until it is applied.
    bytes: usize,
    is_in_session: bool,
}

impl<A> Requests<A> {
    pub(super) fn new<N: Identity>(me: N, first: u64) -> Self {
        let (me, nodes) = (me.index() as u64, N::NAMES.len() as u64);
        Self { me, nodes, first, waiting: VecDeque::new(), pending: 0, overdue: 0 }
    }

    /// Adds an input, and returns the caller that stands for it.
    pub(super) fn open(&mut self, asker: A, bytes: usize, until: Duration, is_in_session: bool) -> Caller {
        let number = self.first + self.waiting.len() as u64;
        self.waiting.push_back(Some(Request { asker, until, bytes, is_in_session }));
        self.pending += bytes;
        Caller(number * self.nodes + self.me)
    }

    /// The node that a caller is connected to. `None` for [`Caller::ANYBODY`].
    pub(super) fn owner(&self, caller: Caller) -> Option<usize> {
        (caller != Caller::ANYBODY).then_some((caller.number() % self.nodes) as usize)
    }

    fn place(&mut self, caller: Caller) -> Option<&mut Option<Request<A>>> {
        let at = (caller.number() / self.nodes).checked_sub(self.first);
        self.waiting.get_mut(at.filter(|_| caller.number() % self.nodes == self.me)? as usize)
    }

    /// Notes that an input of any node was applied. Its client may go on waiting, as for a lock.
    pub(super) fn applied(&mut self, caller: Caller) {
        self.overdue = 0;
        if let Some(Some(request)) = self.place(caller) {
            let bytes = std::mem::take(&mut request.bytes);
            self.pending -= bytes;
        }
    }

    /// Removes an input, and returns the recipient of its answer. `None` if it has been answered already, or is of another node.
    pub(super) fn close(&mut self, caller: Caller) -> Option<A> {
        let request = self.place(caller)?.take()?;
        self.pending -= request.bytes;
        self.skip();
        Some(request.asker)
    }

    /// Removes an input that no handler of the machine has taken, and returns its answer with the recipient.
    pub(super) fn decline<O>(&mut self, caller: Caller) -> Option<(A, Answer<O>)> {
        // The session has used up the request's number, so no other node would take it either.
        let is_final = self.place(caller)?.as_ref()?.is_in_session;
        let answer = if is_final { Answer::Failed(Refusal::Unhandled.to_string()) } else { Answer::Declined };
        Some((self.close(caller)?, answer))
    }

    /// Removes an input whose time is up. `is_kept` is whether the handlers keep it until it is applied.
    pub(super) fn expired(&mut self, now: Duration, is_kept: bool) -> Option<A> {
        let late = self.waiting.front_mut()?.take_if(|request| request.until <= now)?;
        self.pending -= late.bytes;
        self.overdue += if is_kept { late.bytes } else { 0 };
        self.skip();
        Some(late.asker)
    }

    /// The number of inputs since the first unanswered one. Some of them may be answered.
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// The bytes of the inputs that were taken and have not been applied.
    pub(super) fn backlog(&self) -> usize {
        self.pending + self.overdue
    }

    fn skip(&mut self) {
        while let Some(None) = self.waiting.front() {
            self.waiting.pop_front();
            self.first += 1;
        }
    }
}
