//! Serialization of all tables of an indexed model, for checkpoints.

use super::IndexedMachine;
use super::codec::{Reader, Writer};
use super::table::{HeapSize, Table};
use super::traces::TraceTables;
use crate::world::ObserverState;
use crate::{Choice, Machine, NodeState};
use rustc_hash::FxHasher;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use verdi_core::{FaultKind, FileId, Program, RuleId, Span, Value};

/// The reason why saved tables cannot be loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BadSave {
    /// They belong to another program, or to another version of this one.
    OtherProgram,
    /// They are damaged.
    Damaged,
}

impl fmt::Display for BadSave {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::OtherProgram => "it was saved for a different program",
            Self::Damaged => "it is damaged",
        })
    }
}

impl std::error::Error for BadSave {}

/// The start of every save. It changes with the format.
const FORMAT: &[u8] = b"verdi-parts-2\n";

/// The size of a hash in bytes.
const HASH: usize = 8;

fn hash(bytes: &[u8]) -> [u8; HASH] {
    let mut hasher = FxHasher::default();
    bytes.hash(&mut hasher);
    hasher.finish().to_le_bytes()
}

/// Identifies a program.
fn program_hash(program: &Program) -> [u8; HASH] {
    hash(program.text_without_lines().as_bytes())
}

impl<'m> IndexedMachine<'m> {
    /// The indexed model of a machine with the ids of a save.
    ///
    /// # Errors
    /// The bytes are not the result of `save` for the same program.
    pub fn load(machine: &'m Machine, bytes: &[u8]) -> Result<Self, BadSave> {
        Self::new(machine).with_saved(bytes)
    }

    /// Restores the ids of a save. The model must not have any ids yet.
    ///
    /// # Errors
    /// The bytes are not the result of `save` for the same program.
    pub fn with_saved(self, bytes: &[u8]) -> Result<Self, BadSave> {
        let (body, check) = bytes.split_last_chunk::<HASH>().ok_or(BadSave::Damaged)?;
        let rest = body.strip_prefix(FORMAT).filter(|_| hash(body) == *check).ok_or(BadSave::Damaged)?;

        let tables = rest.strip_prefix(&program_hash(self.machine.program())).ok_or(BadSave::OtherProgram)?;
        let mut reader = Reader { bytes: tables };
        self.read(&mut reader).filter(|()| reader.bytes.is_empty()).ok_or(BadSave::Damaged)?;
        Ok(self)
    }

    /// Serializes all tables. Other threads may add rows meanwhile.
    pub(super) fn write(&self) -> Vec<u8> {
        // A row refers only to older rows of other tables. Therefore tables that refer to others are copied
        // before those: whatever a copied row refers to is copied too.
        let firings = self.write_firings();
        let traces = table(&self.traces.pairs, pair);
        let observers = table(&self.traces.observers, |writer, states| {
            writer.values(&states.iter().map(encode_observer).collect::<Vec<_>>());
        });
        let histories = table(&self.traces.histories, pair);
        let choices = table(&self.choices, |writer, choice| {
            writer.number(u64::from(choice.rule.as_u32()));
            writer.values(&choice.args);
        });
        let mut bytes = FORMAT.to_vec();
        bytes.extend(program_hash(self.machine.program()));
        bytes.extend(table(&self.vars, |writer, vars| writer.values(vars)));
        for table in [&self.packets, &self.events] {
            bytes.extend(self::table(table, Writer::value));
        }
        for kind in 0..self.machine.program().kinds.len() as u32 {
            // A decoded state is many times as large as its row, so only one exists at a time.
            let ids = Vec::from_iter(0..self.states.count(kind));
            bytes.extend(rows(&ids, |writer, id| write_state(writer, &self.states.get(kind, *id))));
        }
        for projections in self.projection_tables() {
            bytes.extend(table(projections, |writer, values| writer.values(values)));
        }
        bytes.extend([choices, histories, observers, traces, firings].into_iter().flatten());
        bytes.extend(hash(&bytes));
        bytes
    }

    /// The effects of firings are not saved. They are computed again from the variables and the choice.
    fn write_firings(&self) -> Vec<u8> {
        rows(&self.scripts.keys(), |writer, &(vars, choice)| {
            writer.number(vars.map_or(0, |vars| u64::from(vars) + 1));
            writer.number(u64::from(choice));
        })
    }

    fn read(&self, reader: &mut Reader<'_>) -> Option<()> {
        let program = self.machine.program();
        read_table(&self.vars, reader, |reader| {
            reader.values().filter(|vars| vars.len() == program.network.vars.len())
        })?;
        read_table(&self.packets, reader, Reader::value)?;
        read_table(&self.events, reader, Reader::value)?;
        for (id, kind) in &program.kinds {
            for state in 0..reader.count()? {
                let read = read_state(reader).filter(|state| state.fields.len() == kind.fields.len())?;
                if self.states.id(id.as_u32(), Arc::new(read)) as usize != state {
                    return None;
                }
            }
        }
        for projections in self.projection_tables() {
            read_table(projections, reader, Reader::values)?;
        }
        read_table(&self.choices, reader, |reader| {
            let rule = RuleId::from_u32(reader.number_u32()?);
            let binders = program.network.rules.get(rule)?.binders.len();
            let args = reader.values().filter(|args| args.len() >= binders)?;
            Some(Choice { rule, args })
        })?;
        self.read_traces(reader)?;
        self.read_firings(reader)
    }

    fn read_traces(&self, reader: &mut Reader<'_>) -> Option<()> {
        let (events, TraceTables { histories, observers, pairs, .. }) = (self.events.len(), &self.traces);
        read_table(histories, reader, |reader| {
            let row = (reader.number_u32()?, reader.number_u32()?);
            // A history extends one with a smaller id.
            (row.0 as usize <= histories.len() && (row.1 as usize) < events).then_some(row)
        })?;
        let count = self.machine.program().observers.len();
        read_table(observers, reader, |reader| {
            let states: Vec<ObserverState> =
                reader.values()?.iter().map(decode_observer).collect::<Option<_>>()?;
            (states.len() == count).then_some(states)
        })?;
        read_table(pairs, reader, |reader| {
            let row = (reader.number_u32()?, reader.number_u32()?);
            (row.0 as usize <= histories.len() && (row.1 as usize) < observers.len()).then_some(row)
        })
    }

    fn read_firings(&self, reader: &mut Reader<'_>) -> Option<()> {
        for id in 0..reader.count()? {
            let vars = reader.number_u32()?.checked_sub(1);
            let choice = reader.number_u32()?;
            let exists = |id: u32, len: usize| (id as usize) < len;
            if !exists(choice, self.choices.len()) || !vars.is_none_or(|vars| exists(vars, self.vars.len())) {
                return None;
            }
            if self.scripts.insert((vars, choice), self.script_of((vars, choice))).0 as usize != id {
                return None;
            }
        }
        Some(())
    }
}

fn pair(writer: &mut Writer, (first, second): &(u32, u32)) {
    writer.number(u64::from(*first));
    writer.number(u64::from(*second));
}

pub(super) fn write_state(writer: &mut Writer, state: &NodeState) {
    writer.values(&state.fields);
    writer.number(state.armed.len() as u64);
    state.armed.iter().for_each(|timer| writer.number(u64::from(*timer)));
}

pub(super) fn read_state(reader: &mut Reader<'_>) -> Option<NodeState> {
    let fields = reader.values()?;
    let armed = (0..reader.count()?).map(|_| reader.number_u32()).collect::<Option<_>>()?;
    Some(NodeState { fields, armed })
}

fn table<T: Hash + Eq + HeapSize>(table: &Table<T>, write: impl Fn(&mut Writer, &T)) -> Vec<u8> {
    rows(&table.rows(), |writer, row| write(writer, row.as_ref()))
}

/// The number of rows, then each row.
fn rows<T>(rows: &[T], write: impl Fn(&mut Writer, &T)) -> Vec<u8> {
    let mut writer = Writer::default();
    writer.number(rows.len() as u64);
    rows.iter().for_each(|row| write(&mut writer, row));
    writer.bytes
}

/// Reads the rows of a table. The table may already contain the first ones.
fn read_table<'a, T: Hash + Eq + HeapSize>(
    table: &Table<T>,
    reader: &mut Reader<'a>,
    read: impl Fn(&mut Reader<'a>) -> Option<T>,
) -> Option<()> {
    for id in 0..reader.count()? {
        let row: Arc<T> = Arc::new(read(reader)?);
        if table.id(row) as usize != id {
            return None;
        }
    }
    Some(())
}

/// The kinds of faults, by their number in the format.
const FAULTS: [FaultKind; 8] = [
    FaultKind::Overflow,
    FaultKind::DivisionByZero,
    FaultKind::IndexOutOfRange,
    FaultKind::MissingKey,
    FaultKind::Empty,
    FaultKind::TooLarge,
    FaultKind::Assert,
    FaultKind::OutOfFuel,
];

/// Encodes the state of an observer, or its fault, as one value.
pub(super) fn encode_observer(state: &ObserverState) -> Value {
    match state {
        Ok(state) => Value::data(0, vec![state.clone()]),
        Err(fault) => {
            let kind = FAULTS.iter().position(|kind| *kind == fault.kind).unwrap_or_default();
            let Span { file, start, end } = fault.span;
            let numbers = [kind as i64, file.0.into(), start.into(), end.into()];
            let numbers = numbers.into_iter().map(Value::Int);
            Value::data(1, numbers.chain([Value::Str(fault.detail.as_str().into())]).collect())
        }
    }
}

/// The inverse of [`encode_observer`].
pub(super) fn decode_observer(value: &Value) -> Option<ObserverState> {
    let Value::Data(tag, fields) = value else { return None };
    match (tag, &**fields) {
        (0, [state]) => Some(Ok(state.clone())),
        (1, [Value::Int(kind), Value::Int(file), Value::Int(start), Value::Int(end), Value::Str(detail)]) => {
            let [file, start, end] = [file, start, end].map(|number| u32::try_from(*number).ok());
            let span = Span::new(FileId(file?), start?, end?);
            let kind = *FAULTS.get(usize::try_from(*kind).ok()?)?;
            Some(Err(crate::Fault { kind, span, detail: detail.as_ref().into() }))
        }
        _ => None,
    }
}
