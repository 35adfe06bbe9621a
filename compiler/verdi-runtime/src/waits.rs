//! What an emitted program tells its node about waiting handlers, so that an event looks only at those that
//! it can wake.
//!
//! After each event, [`Process::note_changes`](crate::Process::note_changes) compares the state with the one
//! before. It reports the waits that have begun or ended, and the changes of the fields that conditions read.
//! Each way of reading a field has a number, its *source*.

use crate::data::Data;
use crate::{Fault, Map, Set, Time};
use serde::Serialize;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::RangeInclusive;

/// A place in the source at which handlers wait.
#[derive(Clone, Copy, Debug)]
pub struct Place<T> {
    /// Its name in stored data and in options, such as `Shop, on input Order, after Charge`.
    pub name: &'static str,
    /// Its file and line.
    pub source: &'static str,
    /// The timer that ends its waits, unless only answers do.
    pub timer: Option<T>,
}

/// A source, and a number or the hash of a key. A condition that watches it is tested when a change covers
/// it.
pub(crate) type Watch = (u32, i64);

/// The source that every event changes.
pub(crate) const ANY_EVENT: u32 = u32::MAX;

/// What the outcome of an `await until` depends on. Equal conditions have the same outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Condition {
    /// The position of its place.
    pub(crate) place: usize,
    /// The encoding of the variables that it reads.
    variables: Vec<u8>,
    pub(crate) watches: Vec<Watch>,
    /// The instants with which it compares the clock.
    pub(crate) instants: Vec<Time>,
    /// Whether it reads the clock in another way.
    pub(crate) polls: bool,
}

/// A value that a condition may compare with a field by `<` or `>`.
pub trait Ordinal {
    /// A number with the same order.
    fn ordinal(&self) -> i64;
}

impl Ordinal for i64 {
    fn ordinal(&self) -> i64 {
        *self
    }
}

impl Ordinal for Time {
    fn ordinal(&self) -> i64 {
        self.as_micros()
    }
}

impl Ordinal for crate::Duration {
    fn ordinal(&self) -> i64 {
        self.as_micros()
    }
}

impl Condition {
    /// It reads this variable, or this part of one.
    pub fn reads(&mut self, variable: &impl Serialize) {
        self.variables.extend(crate::stored::encoded(variable));
    }

    /// It reads all of a field; see [`Changes::field`].
    pub fn watch_field(&mut self, source: u32) {
        self.watches.push((source, 0));
    }

    /// It looks up a key in a field, or tests whether the field is equal to it.
    pub fn watch_key<K: Hash>(&mut self, source: u32, key: impl FnOnce() -> Result<K, Fault>) {
        self.watches.push(key().map_or((ANY_EVENT, 0), |key| (source, hash(&key))));
    }

    /// It compares a field with a limit; see [`Changes::number`].
    pub fn watch_limit<N: Ordinal>(&mut self, source: u32, limit: impl FnOnce() -> Result<N, Fault>) {
        self.watches.push(limit().map_or((ANY_EVENT, 0), |limit| (source, limit.ordinal())));
    }

    /// It compares the clock with an instant.
    pub fn watch_instant(&mut self, instant: impl FnOnce() -> Result<Time, Fault>) {
        match instant() {
            Ok(instant) => self.instants.push(instant),
            Err(_) => self.watch_clock(),
        }
    }

    /// It reads the clock in any way.
    pub fn watch_clock(&mut self) {
        self.polls = true;
    }
}

/// What an event has changed for the waiting handlers of a node.
#[derive(Debug, Default)]
pub struct Changes {
    /// The new waits, by their tickets.
    pub(crate) begun: Vec<(i64, Condition)>,
    pub(crate) ended: Vec<i64>,
    pub(crate) watched: Vec<RangeInclusive<Watch>>,
}

impl Changes {
    /// Notes the waits that have ended, and returns the new ones. `number` gives the number of a ticket.
    pub fn waits<T: Data, W: Data>(
        &mut self,
        before: Option<&Map<T, W>>,
        after: &Map<T, W>,
        number: fn(&T) -> i64,
    ) -> Vec<(i64, W)> {
        let none = Map::new();
        let before = before.unwrap_or(&none);
        let mut begun = Vec::new();
        for ticket in before.differences(after) {
            match after.get(ticket) {
                None => self.ended.push(number(ticket)),
                Some(wait) if !before.contains(ticket) => begun.push((number(ticket), wait.clone())),
                Some(_) => {}
            }
        }
        begun
    }

    /// Notes a new wait at the place with a position in [`Process::PLACES`](crate::Process::PLACES).
    pub fn begin(&mut self, ticket: i64, place: usize) -> &mut Condition {
        &mut self.begun.push_mut((ticket, Condition { place, ..Condition::default() })).1
    }

    /// Notes whether a field has changed at all.
    pub fn field<T: PartialEq>(&mut self, source: u32, before: &T, after: &T) {
        self.watched.extend((before != after).then_some((source, 0)..=(source, 0)));
    }

    /// Notes the values that a field has left and taken.
    pub fn value<T: Hash + PartialEq>(&mut self, source: u32, before: &T, after: &T) {
        if before != after {
            self.keys(source, [before, after]);
        }
    }

    /// Notes the numbers that a field has passed.
    pub fn number<N: Ordinal>(&mut self, source: u32, before: &N, after: &N) {
        let [before, after] = [before, after].map(N::ordinal);
        self.watched
            .extend((before != after).then(|| (source, before.min(after))..=(source, before.max(after))));
    }

    /// Notes the keys of a map that have come, gone or got other values.
    pub fn map<K: Data, V: Data>(&mut self, source: u32, before: &Map<K, V>, after: &Map<K, V>) {
        self.keys(source, before.differences(after));
    }

    /// Notes the elements of a set that have come or gone.
    pub fn set<T: Data>(&mut self, source: u32, before: &Set<T>, after: &Set<T>) {
        self.keys(source, before.differences(after));
    }

    fn keys<'k, K: Hash + 'k>(&mut self, source: u32, keys: impl IntoIterator<Item = &'k K>) {
        self.watched.extend(keys.into_iter().map(|key| (source, hash(key))).map(|watch| watch..=watch));
    }
}

/// Keys with equal hashes only wake each other's conditions.
fn hash(key: &impl Hash) -> i64 {
    let mut hasher = DefaultHasher::new();
    key.hash(&mut hasher);
    hasher.finish().cast_signed()
}
