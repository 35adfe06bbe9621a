//! A first pass over all logs, which collects what has to be known before they are followed.

use super::log::{LogEntry, Reader, Start};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;
use verdi_core::Value;
use verdi_machine::Meter;
use verdi_machine::{Event, LoggedEvent};
use xxhash_rust::xxh3::xxh3_128;

/// The result of the first pass.
#[derive(Debug, Default)]
pub(super) struct Survey {
    /// All callers, sorted. A caller's position is its number in the model, which preserves the order of callers.
    callers: Vec<u64>,
    pub(super) arrivals: Arrivals,
    /// The number of events.
    pub(super) events: u64,
    /// The number of events that a crash cut off.
    pub(super) torn: u64,
}

/// What the first pass finds in one log.
#[derive(Debug)]
pub(super) struct LogSummary {
    /// The node of the log; `None` if the log is empty.
    pub(super) node: Option<u32>,
    /// For each restart of the node, the position of the last event that it remembered. `None` if it started without
    /// any state: then nothing that it did before was visible to others.
    pub(super) remembered: Vec<Option<u64>>,
    /// The number of its events. A log may grow after the first pass.
    pub(super) events: u64,
    /// The last start before its first reboot. Earlier ones were undone.
    pub(super) start: Start,
}

impl Survey {
    /// Reads a log to its end, or until the reporter stops it.
    pub(super) fn read(&mut self, mut log: Reader<'_>, meter: &Meter) -> anyhow::Result<LogSummary> {
        let mut callers = BTreeSet::from([0]);
        let mut summary =
            LogSummary { node: None, remembered: Vec::new(), events: 0, start: Start::default() };
        let mut has_rebooted = false;
        while let Some(LogEntry { place, node, n, event, chosen, clock_us, .. }) =
            log.next(&mut |caller| {
                callers.insert(caller);
                0
            })?
        {
            let is_first = summary.node.is_none();
            if *summary.node.get_or_insert(node) != node {
                anyhow::bail!(
                    "{place} is from a different node than the lines before it: the log of each node must be a \
                     separate file"
                );
            }
            has_rebooted |= event == Event::Reboot;
            if event == Event::Start && !has_rebooted {
                summary.start = (clock_us.unwrap_or(0), chosen);
            }
            match event {
                Event::Start if !is_first => summary.remembered.push(None),
                Event::Reboot if !is_first => summary.remembered.push(Some(n.saturating_sub(1))),
                Event::Message { src, body } => self.arrivals.add(&LoggedEvent::packet(src, node, body)),
                Event::Start | Event::Reboot | Event::Input { .. } | Event::Timeout(_) | Event::Crash => {}
            }
            summary.events += 1;
            if meter.poll().is_err() {
                break;
            }
        }
        self.events += summary.events;
        self.torn += log.torn;
        callers.extend(&self.callers);
        self.callers = callers.into_iter().collect();
        Ok(summary)
    }

    /// The number of a caller in the model. 0 stands for no caller, as in programs.
    pub(super) fn caller(&self, caller: u64) -> u32 {
        self.callers.binary_search(&caller).map_or(0, |at| at as u32)
    }
}

/// How often each packet will still arrive. Packets that differ only in callers count as one, because the first pass
/// does not know the numbers of callers yet. So some stay in flight longer than necessary.
#[derive(Debug, Default)]
pub(super) struct Arrivals(FxHashMap<u128, u32>);

impl Arrivals {
    fn add(&mut self, packet: &Value) {
        *self.0.entry(hash_of(packet)).or_default() += 1;
    }

    /// Counts an arrival. Returns how many are still to come.
    pub(super) fn take(&mut self, packet: &Value) -> u32 {
        self.0.get_mut(&hash_of(packet)).map_or(0, |left| {
            *left = left.saturating_sub(1);
            *left
        })
    }

    pub(super) fn left(&self, packet: &Value) -> u32 {
        self.0.get(&hash_of(packet)).copied().unwrap_or(0)
    }
}

/// The fingerprint of a packet without its callers.
fn hash_of(packet: &Value) -> u128 {
    let mut bytes = Vec::new();
    encode(&without_callers(packet), &mut bytes);
    xxh3_128(&bytes)
}

/// A value as the first pass reads it. Sets and maps of callers get smaller, and may get another order.
fn without_callers(value: &Value) -> Value {
    let all = |items: &[Value]| items.iter().map(without_callers).collect();
    match value {
        Value::Caller(_) => Value::Caller(0),
        Value::List(items) => Value::list(all(items)),
        Value::Set(items) => Value::set(all(items)),
        Value::Map(pairs) => Value::map(
            pairs.iter().map(|(key, value)| (without_callers(key), without_callers(value))).collect(),
        ),
        Value::Data(tag, fields) => Value::data(*tag, all(fields)),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) => value.clone(),
    }
}

/// Writes a value with its kind and its length, so that different values have different bytes.
fn encode(value: &Value, into: &mut Vec<u8>) {
    let (kind, number) = match value {
        Value::Bool(truth) => (0, u64::from(*truth)),
        Value::Int(n) => (1, n.cast_unsigned()),
        Value::Node(node) => (2, u64::from(*node)),
        Value::Caller(caller) => (3, u64::from(*caller)),
        Value::Str(text) => (4, text.len() as u64),
        Value::List(items) => (5, items.len() as u64),
        Value::Set(items) => (6, items.len() as u64),
        Value::Map(pairs) => (7, pairs.len() as u64),
        Value::Data(tag, fields) => (8, u64::from(*tag) << 32 | fields.len() as u64),
    };
    into.push(kind);
    into.extend(number.to_le_bytes());
    match value {
        Value::Bool(_) | Value::Int(_) | Value::Node(_) | Value::Caller(_) => {}
        Value::Str(text) => into.extend(text.bytes()),
        Value::List(items) | Value::Set(items) => items.iter().for_each(|item| encode(item, into)),
        Value::Map(pairs) => {
            pairs.iter().flat_map(|(key, value)| [key, value]).for_each(|item| encode(item, into))
        }
        Value::Data(_, fields) => fields.iter().for_each(|field| encode(field, into)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_that_differ_only_in_their_nesting_are_counted_separately() {
        let list = |items: &[i64]| Value::list(items.iter().copied().map(Value::Int).collect());
        let packets = [
            Value::tuple(vec![list(&[1, 2]), list(&[])]),
            Value::tuple(vec![list(&[1]), list(&[2])]),
            Value::tuple(vec![list(&[]), list(&[1, 2])]),
            Value::tuple(vec![Value::list(vec![Value::Caller(1)]), list(&[1, 2])]),
        ];
        let mut arrivals = Arrivals::default();
        packets.iter().for_each(|packet| arrivals.add(packet));
        assert_eq!(packets.map(|packet| arrivals.left(&packet)), [1; 4]);
    }

    #[test]
    fn both_passes_count_a_set_of_callers_alike() {
        let packet = |callers: [u32; 2]| {
            Value::set(
                callers
                    .into_iter()
                    .zip([2, 1])
                    .map(|(c, n)| Value::tuple(vec![Value::Caller(c), Value::Int(n)]))
                    .collect(),
            )
        };
        let mut arrivals = Arrivals::default();
        arrivals.add(&packet([0, 0]));
        assert_eq!(arrivals.left(&packet([1, 2])), 1);
    }
}
