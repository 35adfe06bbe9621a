//! The calls of a client, without clock and network. Calls and answers go in; inputs to send and results come out. The caller provides
//! the connections, which can be real or simulated.

#[cfg(test)]
mod tests;

use crate::data::bytes::bytes;
use crate::engine::Answer;
use crate::service::{Number, Told};
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::time::Duration;

const LATE: &str = "there was no output in time";

/// A client that has nothing more to ask lets its session forget answers of more than so many bytes.
const LARGE: i64 = 1 << 10;

/// What a node that has not started says instead of the number of its cluster.
pub(crate) const UNKNOWN: u64 = u64::MAX;

/// Why a call has no output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallError {
    /// The input had no effect: it was too long, each attempt was declined, or the machine faulted at it. The text says why.
    Declined(String),
    /// It is unknown whether the input took effect: an attempt was not answered, and no later one had an output.
    Unknown(String),
}

impl fmt::Display for CallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Declined(reason) => write!(f, "no node accepted the input, and it had no effect: {reason}"),
            Self::Unknown(reason) => write!(f, "{reason}: it is unknown whether the input took effect"),
        }
    }
}

impl std::error::Error for CallError {}

/// How a system keeps sessions.
pub(crate) struct Sessions<I, O> {
    /// The input that opens one.
    pub(crate) register: I,
    /// The information about a session in an output.
    pub(crate) told: fn(&O) -> Option<Told>,
}

/// What a call sends.
pub(crate) enum Payload<I> {
    /// An input that is made from its number in the session. It takes effect once, however often it is sent.
    Numbered(Box<dyn Fn(Number) -> I + Send>),
    /// An input that does no harm if it arrives twice.
    Repeatable(I),
    /// An input that is only sent again if it was declined.
    Once(I),
}

/// A call as it was made.
struct Request<I, T> {
    payload: Payload<I>,
    /// `None` for the calls of the client itself: it registers, or releases answers.
    ticket: Option<T>,
    until: Duration,
}

/// A call that waits for its output.
struct Call<I, T> {
    request: Request<I, T>,
    number: Number,
    /// Whether it was sent on the current connection, and has no answer.
    is_open: bool,
    /// Whether an attempt has ended that was not declined. It may take effect at any time.
    is_in_doubt: bool,
}

impl<I, T> Call<I, T> {
    fn repeats(&self) -> bool {
        !matches!(self.request.payload, Payload::Once(_))
    }

    fn may_have_effect(&self) -> bool {
        self.is_open || self.is_in_doubt
    }
}

/// The calls of a client, with inputs `I` and outputs `O`. Each has a ticket `T`, which comes back with its result.
pub(crate) struct Conversation<I, O, T> {
    sessions: Option<Sessions<I, O>>,
    /// The number of this client, once it has registered.
    client: Option<i64>,
    /// The number by which nodes tell a restored cluster from the one before, once a node has said it.
    cluster: Option<u64>,
    /// The call that registers the client, while it waits for its number, and the requests that wait for it.
    registering: Option<u64>,
    postponed: Vec<Request<I, T>>,
    /// The last call with a large answer, until a later one tells the session to forget that.
    remembered: Option<Call<I, T>>,
    next: u64,
    calls: BTreeMap<u64, Call<I, T>>,
    /// The first call that was not sent on the current connection. `None` without a connection.
    unsent: Option<u64>,
    /// Whether the current node has left a call to the others.
    is_turned_away: bool,
    /// When the node last showed that it is there, and how long it may take for the next sign: now, and after an answer.
    last_heard: Duration,
    silence: Duration,
    least_silence: Duration,
    results: VecDeque<(T, Result<O, CallError>)>,
}

impl<I: Clone, O: Serialize, T> Conversation<I, O, T> {
    /// A client without a connection. It leaves a node that is silent for this long.
    pub(crate) fn new(sessions: Option<Sessions<I, O>>, silence: Duration) -> Self {
        Self {
            sessions,
            client: None,
            cluster: None,
            registering: None,
            postponed: Vec::new(),
            remembered: None,
            next: 1,
            calls: BTreeMap::new(),
            unsent: None,
            is_turned_away: false,
            last_heard: Duration::ZERO,
            silence,
            least_silence: silence,
            results: VecDeque::new(),
        }
    }

    /// Whether no call waits.
    pub(crate) fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    /// Makes a call, which fails if it has no output by `until`.
    pub(crate) fn call(&mut self, payload: Payload<I>, ticket: T, until: Duration, now: Duration) {
        if self.is_idle() {
            self.heard(now);
        }
        self.accept(Request { payload, ticket: Some(ticket), until });
    }

    /// Lets the session forget large answers, if no call waits. For that, the call with the last of them is repeated as one that is done.
    pub(crate) fn release(&mut self, now: Duration) {
        let Some(call) = self.remembered.take_if(|_| self.calls.is_empty()) else { return };
        let Payload::Numbered(input) = call.request.payload else { return };
        let payload = Payload::Repeatable(input(Number { done: self.next as i64, ..call.number }));
        self.heard(now);
        self.accept(Request { payload, ticket: None, until: now + 2 * self.least_silence });
    }

    /// Reports a new connection, and the number of the cluster in the greeting of its node.
    ///
    /// # Errors
    /// Why this node cannot be used. The caller must [disconnect](Self::disconnected), and try the next one.
    pub(crate) fn connected(&mut self, cluster: u64, now: Duration) -> Result<(), &'static str> {
        if cluster == UNKNOWN {
            // It may be about to join a restored cluster, in which the number of this client belongs to another.
            return Err("the node does not take part in the cluster yet");
        }
        self.expire(LATE, now);
        if self.cluster.replace(cluster).is_some_and(|before| before != cluster) {
            self.leave_session();
        }
        self.unsent = Some(0);
        self.heard(now);
        Ok(())
    }

    /// The next input to send on the connection, with the number that its answer will have. From now on, it may take effect.
    pub(crate) fn next_input(&mut self) -> Option<(u64, I)> {
        let (id, call) = self.calls.range_mut(self.unsent?..).next()?;
        self.unsent = Some(id + 1);
        call.is_open = true;
        let input = match &call.request.payload {
            Payload::Numbered(input) => input(call.number),
            Payload::Repeatable(input) | Payload::Once(input) => input.clone(),
        };
        Some((*id, input))
    }

    /// The next call that has ended.
    pub(crate) fn next_result(&mut self) -> Option<(T, Result<O, CallError>)> {
        self.results.pop_front()
    }

    /// Reports that the node has shown that it is there.
    pub(crate) fn heard(&mut self, now: Duration) {
        self.last_heard = now;
    }

    /// Reports an answer. After those that have arrived together, ask whether the client [may stay](Self::may_stay).
    pub(crate) fn answered(&mut self, id: u64, answer: Answer<O>, now: Duration) {
        self.heard(now);
        self.silence = self.least_silence;
        let Some(call) = self.calls.get_mut(&id) else { return };
        call.is_open = false;
        call.is_in_doubt |= matches!(answer, Answer::TimedOut | Answer::Accepted);
        match answer {
            Answer::Output(output) => self.finish(id, output),
            Answer::Declined => self.is_turned_away = true,
            Answer::TimedOut if call.repeats() => self.is_turned_away = true,
            Answer::TimedOut | Answer::Accepted => self.fail(id, LATE),
            Answer::Failed(fault) => self.fail(id, &fault),
        }
    }

    /// Checks that the node takes inputs.
    ///
    /// # Errors
    /// As [`Self::connected`].
    pub(crate) fn may_stay(&self) -> Result<(), &'static str> {
        // Calls that cannot be repeated would be lost by switching to another node.
        if self.is_turned_away && self.calls.values().all(|call| call.repeats() || !call.is_open) {
            return Err("the node does not accept inputs at the moment");
        }
        Ok(())
    }

    /// Ends the calls whose time is up. Call it regularly while there is a connection.
    ///
    /// # Errors
    /// As [`Self::connected`].
    pub(crate) fn tick(&mut self, now: Duration) -> Result<(), &'static str> {
        self.expire(LATE, now);
        if now.saturating_sub(self.last_heard) > self.least_silence {
            self.release(now);
        }
        if self.sessions.is_some() && !self.is_idle() && now.saturating_sub(self.last_heard) > self.silence {
            // All inputs are sent again. If nodes are silent because they are busy, that must not be what keeps them so.
            self.silence = self.silence.saturating_mul(2);
            return Err("the node does not respond");
        }
        self.may_stay()
    }

    /// Reports that the connection has ended, or could not be made. Calls fail if their time is up, or if they may have taken effect and
    /// cannot be repeated.
    pub(crate) fn disconnected(&mut self, reason: &str, now: Duration) {
        (self.unsent, self.is_turned_away) = (None, false);
        for call in self.calls.values_mut() {
            call.is_in_doubt |= std::mem::take(&mut call.is_open);
        }
        self.fail_if(reason, |call| call.is_in_doubt && !call.repeats());
        self.expire(reason, now);
    }

    /// Gives a request its number. One that needs a session waits until the client has registered.
    fn accept(&mut self, request: Request<I, T>) {
        if let (Payload::Numbered(_), None, Some(sessions)) = (&request.payload, self.client, &self.sessions)
        {
            let until = request.until;
            self.postponed.push(request);
            if let Some(call) = self.registering.and_then(|id| self.calls.get_mut(&id)) {
                call.request.until = call.request.until.max(until);
            } else {
                // A second session that is never used does no harm.
                let payload = Payload::Repeatable(sessions.register.clone());
                self.registering = Some(self.next);
                self.accept(Request { payload, ticket: None, until });
            }
            return;
        }
        let id = self.next;
        self.next += 1;
        let done = self.calls.keys().next().copied().unwrap_or(id);
        let number = Number { client: self.client.unwrap_or_default(), number: id as i64, done: done as i64 };
        if matches!(request.payload, Payload::Numbered(_)) {
            self.remembered.take_if(|call| call.number.number < number.done);
        }
        self.calls.insert(id, Call { request, number, is_open: false, is_in_doubt: false });
    }

    /// Handles the result of the registration: the postponed requests are made, or fail.
    fn registered(&mut self, client: Result<i64, &str>) {
        self.registering = None;
        self.client = client.ok();
        for request in std::mem::take(&mut self.postponed) {
            match client {
                Ok(_) => self.accept(request),
                Err(reason) => self.decline(request, reason),
            }
        }
    }

    /// A restored cluster does not know the session, or gives its number to another client. Calls that cannot have taken effect move to a
    /// new session, and the others fail.
    fn leave_session(&mut self) {
        (self.client, self.remembered) = (None, None);
        // A release has the number of the client in it.
        self.calls.retain(|id, call| call.request.ticket.is_some() || self.registering == Some(*id));
        let is_numbered = |call: &Call<I, T>| matches!(call.request.payload, Payload::Numbered(_));
        self.fail_if("the cluster was restored from a backup", |call| {
            is_numbered(call) && call.may_have_effect()
        });
        let moved: Vec<_> = self.calls.extract_if(.., |_, call| is_numbered(call)).collect();
        for (_, call) in moved {
            self.accept(call.request);
        }
    }

    fn finish(&mut self, id: u64, output: O) {
        let Some(mut call) = self.calls.remove(&id) else { return };
        let told = self.sessions.as_ref().and_then(|sessions| (sessions.told)(&output));
        let repeats = call.repeats();
        let is_large = matches!(call.request.payload, Payload::Numbered(_)) && bytes(&output) > LARGE;
        match (told, call.request.ticket.take()) {
            (_, None) if self.registering != Some(id) => {}
            (Some(Told::Registered(client)), None) => self.registered(Ok(client)),
            (_, None) => self.registered(Err("the system does not give this client a number")),
            (Some(Told::Expired), Some(ticket)) if repeats => {
                self.client.take_if(|client| *client == call.number.client);
                let reason = "the session has expired, because too many others are open";
                self.results.push_back((ticket, Err(CallError::Unknown(reason.into()))));
            }
            (_, Some(ticket)) => self.results.push_back((ticket, Ok(output))),
        }
        if is_large && self.remembered.as_ref().is_none_or(|other| other.number.number < call.number.number) {
            self.remembered = Some(call);
        }
    }

    fn expire(&mut self, reason: &str, now: Duration) {
        let late: Vec<_> = self.postponed.extract_if(.., |request| request.until <= now).collect();
        for request in late {
            self.decline(request, reason);
        }
        self.fail_if(reason, |call| call.request.until <= now);
    }

    fn fail_if(&mut self, reason: &str, fails: impl Fn(&Call<I, T>) -> bool) {
        let lost: Vec<u64> = self.calls.iter().filter(|(_, call)| fails(call)).map(|(id, _)| *id).collect();
        for id in lost {
            self.fail(id, reason);
        }
    }

    fn fail(&mut self, id: u64, reason: &str) {
        let Some(call) = self.calls.remove(&id) else { return };
        let error = if call.may_have_effect() { CallError::Unknown } else { CallError::Declined };
        match call.request.ticket {
            Some(ticket) => self.results.push_back((ticket, Err(error(reason.into())))),
            None if self.registering == Some(id) => self.registered(Err(reason)),
            None => {}
        }
    }

    /// Ends a request that was not sent.
    fn decline(&mut self, request: Request<I, T>, reason: &str) {
        self.results.extend(request.ticket.map(|ticket| (ticket, Err(CallError::Declined(reason.into())))));
    }
}
