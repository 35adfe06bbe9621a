//! The messages that have arrived at a node and cannot be handled yet. In the model, they are still in
//! flight.

use std::collections::VecDeque;

/// So many messages wait for their handlers to have something to choose from. Older ones are lost. Requests
/// that wait for their guards do not count, but so many copies are kept of each.
const PUT_OFF_MAX: usize = 1024;

/// The messages in the order of their arrival. After each event, they are tried again from the oldest on.
#[derive(Debug)]
pub(super) struct PutOff<M> {
    /// Those that have been tried since the last event.
    tried: VecDeque<Entry<M>>,
    /// The younger ones.
    untried: VecDeque<Entry<M>>,
    /// Given from [`Self::retry`] until its message has run: whether that is a request.
    retried: Option<bool>,
}

#[derive(Debug)]
struct Entry<M> {
    message: M,
    /// Whether it has waited for the guard of a call.
    is_request: bool,
    /// A transformer may send a request again and again while it waits. All copies are tried as one.
    copies: usize,
}

impl<M: Clone + PartialEq> PutOff<M> {
    pub(super) fn new() -> Self {
        Self { tried: VecDeque::new(), untried: VecDeque::new(), retried: None }
    }

    /// Keeps a message that could not be handled. One from [`Self::retry`] goes back to its place.
    pub(super) fn keep(&mut self, message: M, is_request: bool) {
        let retried = self.retried.take();
        let is_request = is_request || retried == Some(true);
        let has_copies = |entry: &&mut Entry<M>| is_request && entry.is_request && entry.message == message;
        let known = match retried {
            Some(_) => self.tried.back_mut().filter(has_copies),
            None => self.tried.iter_mut().chain(&mut self.untried).find(has_copies),
        };
        if let Some(known) = known {
            known.copies = PUT_OFF_MAX.min(known.copies + 1);
            return;
        }
        if retried.is_none() && !is_request {
            self.make_room();
        }
        let entry = Entry { message, is_request, copies: 1 };
        if retried.is_some() || self.untried.is_empty() {
            self.tried.push_back(entry);
        } else {
            self.untried.push_back(entry);
        }
    }

    /// Loses the oldest message that is no request, if no other may be kept.
    fn make_room(&mut self) {
        if self.tried.iter().chain(&self.untried).filter(|entry| !entry.is_request).count() < PUT_OFF_MAX {
            return;
        }
        for entries in [&mut self.tried, &mut self.untried] {
            if let Some(oldest) = entries.iter().position(|entry| !entry.is_request) {
                entries.remove(oldest);
                return;
            }
        }
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&M) -> bool) {
        self.tried.retain(|entry| is_kept(&entry.message));
        self.untried.retain(|entry| is_kept(&entry.message));
    }

    /// Lets all messages be tried again, because an event has happened or time has passed.
    pub(super) fn wake(&mut self) {
        self.retried = None;
        while let Some(entry) = self.tried.pop_back() {
            self.untried.push_front(entry);
        }
    }

    /// Takes out the oldest message that has not been tried since [`Self::wake`].
    pub(super) fn retry(&mut self) -> Option<M> {
        let Entry { message, is_request, copies } = self.untried.pop_front()?;
        if copies > 1 {
            self.tried.push_back(Entry { message: message.clone(), is_request, copies: copies - 1 });
        }
        self.retried = Some(is_request);
        Some(message)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tries messages as a node does after an event. Returns those that were handled, and the number of
    /// tries.
    fn handled(put_off: &mut PutOff<usize>, can_handle: impl Fn(usize) -> bool) -> (Vec<usize>, usize) {
        let (mut handled, mut tries) = (Vec::new(), 0);
        put_off.wake();
        while let Some(message) = put_off.retry() {
            tries += 1;
            if can_handle(message) {
                handled.push(message);
                put_off.wake();
            } else {
                put_off.keep(message, false);
            }
        }
        (handled, tries)
    }

    #[test]
    fn messages_keep_the_order_of_their_arrival() {
        let mut put_off = PutOff::new();
        (1..=4).for_each(|message| put_off.keep(message, true));
        assert_eq!(put_off.retry(), None);
        assert_eq!(handled(&mut put_off, |message| message == 2).0, [2]);
        put_off.wake();
        put_off.keep(5, false);
        assert_eq!(handled(&mut put_off, |_| true).0, [1, 3, 4, 5]);
    }

    #[test]
    fn only_messages_that_are_no_requests_are_lost() {
        let mut put_off = PutOff::new();
        (0..2_000).for_each(|message| put_off.keep(message, true));
        assert_eq!(handled(&mut put_off, |_| false), (Vec::new(), 2_000));
        (2_000..4_000).for_each(|message| put_off.keep(message, false));
        let kept: Vec<usize> = (0..2_000).chain(4_000 - PUT_OFF_MAX..4_000).collect();
        assert_eq!(handled(&mut put_off, |_| true).0, kept);
    }

    #[test]
    fn copies_of_a_request_are_tried_as_one() {
        let mut put_off = PutOff::new();
        for message in [7, 8, 7, 7] {
            put_off.keep(message, true);
        }
        assert_eq!(handled(&mut put_off, |_| false), (Vec::new(), 2));
        assert_eq!(handled(&mut put_off, |_| true).0, [7, 7, 7, 8]);
        (0..2_000).for_each(|_| put_off.keep(7, true));
        assert_eq!(handled(&mut put_off, |_| true).0.len(), PUT_OFF_MAX);
    }
}
