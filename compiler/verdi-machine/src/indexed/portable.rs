//! Parts of worlds for models of the same program in other processes, where the same parts have other ids.

use super::codec::{Reader, Writer};
use super::saved::{decode_observer, encode_observer, read_state, write_state};
use super::{IndexedMachine, Storage, WorldPart};
use crate::splitmix64;
use crate::world::ObserverState;
use std::sync::Arc;
use verdi_core::{KindId, Value};

const STATE: u64 = 0;
const VARS: u64 = 1;
const PACKET: u64 = 2;
const TRACE: u64 = 3;

impl Storage for IndexedMachine<'_> {
    fn export(&self, part: WorldPart) -> Vec<u8> {
        let mut writer = Writer::default();
        match part {
            WorldPart::State { kind, state } => {
                writer.number(STATE);
                writer.number(kind.into());
                write_state(&mut writer, &self.states.get(kind, state));
            }
            WorldPart::Vars(vars) => {
                writer.number(VARS);
                writer.values(&self.vars.get(vars));
            }
            WorldPart::Packet(packet) => {
                writer.number(PACKET);
                writer.value(&self.packets.get(packet));
            }
            WorldPart::Trace(trace) => {
                writer.number(TRACE);
                writer.values(&self.events_of(trace));
                writer.values(&self.observers_of(trace).iter().map(encode_observer).collect::<Vec<_>>());
            }
        }
        writer.bytes
    }

    fn import(&self, bytes: &[u8]) -> Option<WorldPart> {
        let program = self.machine.program();
        let mut reader = Reader { bytes };
        let part = match reader.number()? {
            STATE => {
                let kind = reader.number_u32()?;
                let fields = program.kinds.get(KindId::from_u32(kind))?.fields.len();
                let state = read_state(&mut reader).filter(|state| state.fields.len() == fields)?;
                WorldPart::State { kind, state: self.states.id(kind, Arc::new(state)) }
            }
            VARS => {
                let vars = reader.values().filter(|vars| vars.len() == program.network.vars.len())?;
                WorldPart::Vars(self.vars.id(vars))
            }
            PACKET => WorldPart::Packet(self.packets.id(reader.value()?)),
            TRACE => {
                let events = reader.values()?.into_iter();
                let history =
                    events.fold(0, |history, event| self.append_event(history, self.events.id(event)));
                let observers: Vec<ObserverState> =
                    reader.values()?.iter().map(decode_observer).collect::<Option<_>>()?;
                (observers.len() == program.observers.len()).then_some(())?;
                WorldPart::Trace(self.trace_id(history, self.traces.observers.id(observers)))
            }
            _ => return None,
        };
        reader.bytes.is_empty().then_some(part)
    }

    fn hash_without_names(&self, kind: u32, state: u32, groups: &[Option<u32>]) -> u64 {
        let state = self.states.get(kind, state);
        let fields = state.fields.iter().fold(kind.into(), |hash, value| join(hash, nameless(value, groups)));
        state.armed.iter().fold(fields, |hash, timer| join(hash, u64::from(*timer)))
    }

    fn state_count(&self, kind: u32) -> u32 {
        self.states.count(kind)
    }

    fn save(&self) -> Vec<u8> {
        self.write()
    }
}

/// Combines two hashes. The order matters.
pub(super) fn join(hash: u64, next: u64) -> u64 {
    splitmix64(hash.rotate_left(17) ^ next)
}

/// The hash of a value in which the nodes of a group have the same name. The order of a set or a map depends on the names, so it does not
/// matter here.
pub(super) fn nameless(value: &Value, groups: &[Option<u32>]) -> u64 {
    let list = |items: &[Value], first: u64| {
        items.iter().fold(join(first, items.len() as u64), |hash, item| join(hash, nameless(item, groups)))
    };
    match value {
        Value::Bool(value) => join(1, u64::from(*value)),
        Value::Int(int) => join(2, int.cast_unsigned()),
        Value::Str(text) => text.bytes().fold(3, |hash, byte| join(hash, u64::from(byte))),
        Value::Node(node) => match groups.get(*node as usize) {
            Some(Some(group)) => join(4, u64::from(*group)),
            _ => join(5, u64::from(*node)),
        },
        Value::Caller(caller) => join(6, u64::from(*caller)),
        Value::List(items) => list(items, 7),
        Value::Set(items) => items.iter().fold(8, |sum: u64, item| sum.wrapping_add(nameless(item, groups))),
        Value::Map(entries) => entries.iter().fold(9, |sum: u64, (key, value)| {
            sum.wrapping_add(join(nameless(key, groups), nameless(value, groups)))
        }),
        Value::Data(tag, fields) => list(fields, join(10, u64::from(*tag))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exchanging_nodes_of_a_group_does_not_change_the_hash() {
        let groups = [None, Some(0), Some(0), None];
        let state = |[one, two]: [u32; 2]| {
            let set = Value::Set(Arc::new(vec![Value::Node(one.min(two)), Value::Node(one.max(two))]));
            Value::Data(
                1,
                vec![Value::Node(one), set, Value::list(vec![Value::Int(3), Value::Node(two)])].into(),
            )
        };
        let hash = |nodes| nameless(&state(nodes), &groups);
        assert_eq!(hash([1, 2]), hash([2, 1]));
        assert_ne!(hash([0, 3]), hash([3, 0]));
        assert_ne!(hash([1, 2]), hash([1, 3]));
    }
}
