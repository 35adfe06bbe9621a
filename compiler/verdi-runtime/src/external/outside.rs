//! The values that an event gets from outside the model: the answers of the user's code, and random numbers.
//!
//! On a real host, the journal records them with the event. A replay takes them from there, so it never runs
//! the user's code. Anywhere else there are none, and the model answers.

use super::Call;
use crate::process::{Identity, Wire};
use crate::stored::encoded;
use crate::{Fault, FaultKind, Random};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

/// The source of the values of a node's events.
#[derive(Debug, Default)]
pub(crate) enum Outside {
    #[default]
    Model,
    Journal(VecDeque<Vec<u8>>),
    Host(Box<Host>),
}

#[derive(Debug)]
pub(crate) struct Host {
    random: Random,
    /// What the user's code has returned for the calls whose events have yet to happen, by their keys.
    results: BTreeMap<String, Vec<u8>>,
    /// The values of the current event, each with its key if it is a result.
    used: Vec<(Option<String>, Vec<u8>)>,
    /// The call without whose result the current event cannot happen.
    wanted: Option<Call>,
    /// Stands for the number of a request that has none.
    packet_hash: i64,
}

thread_local! {
    static CURRENT: RefCell<Outside> = const { RefCell::new(Outside::Model) };
}

impl Outside {
    pub(crate) fn host(seed: u64) -> Self {
        let random = Random::new(seed);
        Self::Host(Box::new(Host {
            random,
            results: BTreeMap::new(),
            used: Vec::new(),
            wanted: None,
            packet_hash: 0,
        }))
    }

    fn as_host(&mut self) -> Option<&mut Host> {
        if let Self::Host(host) = self { Some(host) } else { None }
    }

    /// Runs one attempt at an event.
    pub(crate) fn during<T>(&mut self, handler: impl FnOnce() -> T) -> T {
        match self {
            Self::Model => return handler(),
            Self::Journal(_) => {}
            Self::Host(host) => (host.used, host.wanted) = (Vec::new(), None),
        }
        CURRENT.set(std::mem::take(self));
        let result = handler();
        *self = CURRENT.take();
        result
    }

    /// Notes the packet whose event follows.
    pub(crate) fn note_packet(&mut self, packet: &impl Wire) {
        if let Some(host) = self.as_host() {
            host.packet_hash = crate::schema::hash(packet).cast_signed();
        }
    }

    /// Whether the last event was put off for a call.
    pub(crate) fn wants_call(&self) -> bool {
        matches!(self, Self::Host(host) if host.wanted.is_some())
    }

    pub(crate) fn take_call(&mut self) -> Option<Call> {
        self.as_host()?.wanted.take()
    }

    pub(crate) fn add_result(&mut self, key: String, result: Vec<u8>) {
        if let Some(host) = self.as_host() {
            host.results.insert(key, result);
        }
    }

    /// The values of an event that has happened.
    pub(crate) fn take_used(&mut self) -> Vec<Vec<u8>> {
        let Some(host) = self.as_host() else { return Vec::new() };
        let mut values = Vec::new();
        for (key, value) in std::mem::take(&mut host.used) {
            key.and_then(|key| host.results.remove(&key));
            values.push(value);
        }
        values
    }
}

/// Runs an event from a journal with its values.
pub(crate) fn replaying<T>(values: Vec<Vec<u8>>, event: impl FnOnce() -> T) -> T {
    Outside::Journal(values.into()).during(event)
}

/// A random number, unless the model runs.
pub(crate) fn draw() -> Option<u64> {
    CURRENT.with_borrow_mut(|outside| match outside {
        Outside::Model => None,
        Outside::Journal(values) => postcard::from_bytes(&values.pop_front()?).ok(),
        Outside::Host(host) => {
            let number = host.random.draw();
            host.used.push((None, encoded(&number)));
            Some(number)
        }
    })
}

/// The number of the ticket of a request to an extern node, if the asker expects no answer. It only makes the
/// request's key, and is negative. `None` where the model runs.
pub fn one_way_ticket() -> Option<i64> {
    draw().map(|number| number.cast_signed() | i64::MIN)
}

/// What the user's code makes of a request under a transformer: its answer, if the asker expects one. `None`
/// if the model has to handle the request. `ticket` is the number of the request's ticket.
///
/// # Errors
/// If the user's code has yet to return. The node then puts the event off.
#[track_caller]
pub fn answer<M: Wire, N: Identity>(
    request: &M,
    [asker, me]: [N; 2],
    ticket: Option<i64>,
) -> Result<Option<Option<M>>, Fault> {
    let result = CURRENT.with_borrow_mut(|outside| match outside {
        Outside::Model => Ok(None),
        Outside::Journal(values) => Ok(values.pop_front()),
        Outside::Host(host) => {
            // The asker has stored a request without a number before this node was extern.
            let number = ticket.unwrap_or_else(|| host.packet_hash.wrapping_add(host.used.len() as i64));
            let key = key(asker, me, number);
            let Some(result) = host.results.get(&key).cloned() else {
                host.wanted = Some(Call { asker: asker.index(), request: encoded(request), key });
                return Err(());
            };
            host.used.push((Some(key), result.clone()));
            Ok(Some(result))
        }
    });

    let Some(result) = result.or(Err(FaultKind::NothingToChoose.here()))? else { return Ok(None) };
    let answer: Option<M> = postcard::from_bytes(&result)
        .or(Err(FaultKind::Assert("the answer of a call can be read").here()))?;
    Ok(Some(answer.filter(|_| ticket >= Some(0))))
}

/// The key of a call, such as `shop-bank-1f3a9c0e5d7b2468`.
fn key<N: Identity>(asker: N, callee: N, number: i64) -> String {
    let words = |node: N| node.name().replace('[', "-").replace(']', "").to_ascii_lowercase();
    format!("{}-{}-{number:016x}", words(asker), words(callee))
}
