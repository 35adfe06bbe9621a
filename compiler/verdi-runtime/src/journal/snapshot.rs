use super::frame::checksum;
use super::{JournalError, Position};
use crate::Time;
use crate::data::apart::{self, Parts, PartsRead};
use crate::disk::{Disk, File};
use crate::journal_error::{Doing, path};
use crate::node::{Deadlines, Node};
use crate::process::Process;
use crate::schema::{self, Migrated, MigrationError, Reading, Schema, StoredState};
use std::cell::RefCell;
use std::io::{self, BufWriter, Error, Read, Seek, SeekFrom, Write};
use std::rc::Rc;

/// The state of a node after some event. Taking a snapshot is cheap even if the state is large, because they share memory.
#[derive(Clone, Debug)]
pub struct Snapshot<P: Process> {
    pub(crate) at: Position,
    pub(crate) process: P,
    /// The time of that event. It is only stored if the system reads the clock.
    pub(super) clock: Time,
    pub(crate) deadlines: Deadlines,
}

/// A snapshot that is on the disk. Recovery uses it after [`Journal::adopt`](super::Journal::adopt).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    pub(super) at: Position,
    pub(super) bytes: u64,
}

impl Written {
    /// The position of the event after which the state was as in the snapshot.
    pub fn position(&self) -> Position {
        self.at
    }

    /// The size of the file.
    pub fn bytes(&self) -> u64 {
        self.bytes + 8
    }
}

pub(super) const SNAPSHOT: &str = "snapshot-";

pub(super) fn name(at: Position) -> String {
    format!("{SNAPSHOT}{at:020}")
}

pub(super) fn new_name(at: Position) -> String {
    name(at) + ".new"
}

impl<P: Process> Snapshot<P> {
    /// The current state of a node.
    pub fn of(node: &Node<P>) -> Self {
        let clock = node.clock().unwrap_or_default();
        Self { at: node.at(), process: node.process().clone(), clock, deadlines: node.deadlines() }
    }

    /// A state without a past: its clock may begin at any time, and none of its deadlines is known.
    pub(crate) fn new(at: Position, process: P) -> Self {
        Self { at, process, clock: Time::default(), deadlines: Deadlines::default() }
    }

    /// Writes the snapshot. This can be done on any thread.
    ///
    /// The file consists of the large collections of the state in parts, a part with the rest of the state, a
    /// part with the schema and the deadlines if there is one, and the offset of the rest (8 bytes). Each
    /// part has its length (4), its checksum as in the log (4), and its bytes.
    ///
    /// # Errors
    /// Those of the disk: the node must stop.
    pub fn write<D: Disk>(&self, disk: &D) -> Result<Written, JournalError> {
        let name = new_name(self.at);
        self.write_to(disk, &name).doing("write", disk, || name)
    }

    /// Writes the snapshot into a file with this name.
    ///
    /// # Errors
    /// Those of the disk.
    pub fn write_to<D: Disk>(&self, disk: &D, name: &str) -> io::Result<Written> {
        self.write_into(disk.create(name, 0)?, File::sync)
    }

    /// The bytes of the file.
    pub(crate) fn to_bytes(&self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.write_into(Vec::new(), |written| {
            std::mem::swap(written, &mut bytes);
            Ok(())
        })?;
        Ok(bytes)
    }

    /// Writes the bytes of the file to anything, which `finish` gets in the end.
    pub(crate) fn write_into<W: Write + 'static>(
        &self,
        sink: W,
        finish: impl FnOnce(&mut W) -> io::Result<()>,
    ) -> io::Result<Written> {
        let file = BufWriter::with_capacity(1 << 18, sink);
        let parts = Rc::new(RefCell::new(PartsFile { file, at: 0 }));
        let rest = match P::READS_CLOCK {
            true => apart::to_bytes(&(&self.process, self.clock), Box::new(Rc::clone(&parts)))?,
            false => apart::to_bytes(&self.process, Box::new(Rc::clone(&parts)))?,
        };
        let mut parts = parts.borrow_mut();
        let rest_at = parts.at;
        parts.write_part(&rest)?;
        if let Some(schema) = Schema::of::<P>() {
            parts.write_part(&schema.to_bytes(&self.deadlines)?)?;
        }
        parts.file.write_all(&rest_at.to_le_bytes())?;
        parts.file.flush()?;
        finish(parts.file.get_mut())?;
        Ok(Written { at: self.at, bytes: parts.at })
    }
}

/// Reads the state after an event from a file with this name.
pub(super) fn read<P: Process, D: Disk>(
    disk: &D,
    at: Position,
    name: String,
) -> Result<(Snapshot<P>, Written), JournalError> {
    let file = disk.open(&name).doing("open", disk, || name.clone())?;
    match parse(file) {
        Ok((snapshot, bytes)) => Ok((Snapshot { at, ..snapshot }, Written { at, bytes })),
        Err((source, offset)) => match source.kind() {
            io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
                if disk.open(&name).is_ok_and(|file| schema_in(file).is_ok()) {
                    return Err(JournalError::OtherHandlers { folder: disk.to_string() });
                }
                Err(JournalError::Damaged { file: path(disk, &name), offset })
            }
            _ => Err(source).doing("read", disk, || name),
        },
    }
}

/// The state in the bytes of a snapshot. `None` if they are damaged.
pub(crate) fn state_in<P: Process>(bytes: Vec<u8>) -> Option<P> {
    snapshot_in(bytes).map(|snapshot| snapshot.process)
}

/// The snapshot with these bytes, at position 0. `None` if they are damaged.
pub(crate) fn snapshot_in<P: Process>(bytes: Vec<u8>) -> Option<Snapshot<P>> {
    parse(io::Cursor::new(bytes)).ok().map(|(snapshot, _)| snapshot)
}

/// Verifies all checksums of a snapshot, and returns its schema. Earlier releases have written none.
pub(crate) fn schema_in(file: impl Read + Seek) -> io::Result<Option<Schema>> {
    let mut parts = PartsFile { file, at: 0 };
    let rest_at = parts.seek_rest()?;
    let mut part = Vec::new();
    parts.seek(0)?;
    while parts.at < rest_at {
        parts.read_part(&mut part)?;
    }

    parts.seek(rest_at)?;
    parts.read_part(&mut part)?;
    Ok(parts.read_schema()?.map(|(schema, _)| schema))
}

/// Reads the snapshot of another program by name; see [`schema::migrate`].
pub(crate) fn migrated_state_in<P: Process>(
    bytes: Vec<u8>,
    reading: &Reading<'_>,
    me: P::Node,
) -> Result<Migrated<P>, MigrationError> {
    let mut parts = PartsFile { file: io::Cursor::new(bytes), at: 0 };
    let mut rest = Vec::new();
    let mut read = || -> io::Result<Deadlines> {
        parts.seek_rest()?;
        parts.read_part(&mut rest)?;
        let deadlines = parts.read_deadlines()?;
        parts.seek(0).map(|()| deadlines)
    };
    let deadlines = read().map_err(|_| MigrationError::Damaged)?;
    let parts = Box::new(Rc::new(RefCell::new(parts)));
    schema::migrate(StoredState { bytes: &rest, parts, deadlines }, reading, me)
}

/// Returns a snapshot at position 0 and the size of its parts, or an error and its offset.
fn parse<P: Process>(file: impl Read + Seek + 'static) -> Result<(Snapshot<P>, u64), (Error, u64)> {
    let parts = Rc::new(RefCell::new(PartsFile { file, at: 0 }));
    let read = || -> io::Result<(Snapshot<P>, u64)> {
        let mut rest = Vec::new();
        let rest_at = parts.borrow_mut().seek_rest()?;
        parts.borrow_mut().read_part(&mut rest)?;
        let deadlines = parts.borrow_mut().read_deadlines()?;
        let bytes = parts.borrow().at;
        parts.borrow_mut().seek(0)?;
        let (process, clock) = match P::READS_CLOCK {
            true => apart::from_bytes(&rest, Box::new(Rc::clone(&parts)))?,
            false => (apart::from_bytes(&rest, Box::new(Rc::clone(&parts)))?, Time::default()),
        };
        if parts.borrow().at == rest_at {
            Ok((Snapshot { at: 0, process, clock, deadlines }, bytes))
        } else {
            Err(io::ErrorKind::InvalidData.into())
        }
    };
    read().map_err(|error| (error, parts.borrow().at))
}

#[derive(Debug)]
struct PartsFile<F> {
    file: F,
    at: u64,
}

impl<F: Write> Parts for Rc<RefCell<PartsFile<BufWriter<F>>>> {
    fn write(&mut self, part: &[u8]) -> io::Result<()> {
        self.borrow_mut().write_part(part)
    }
}

impl<F: Write> PartsFile<BufWriter<F>> {
    fn write_part(&mut self, part: &[u8]) -> io::Result<()> {
        let len = u32::try_from(part.len()).map_err(|_| Error::other("a value has more than 4 GiB"))?;
        self.file.write_all(&len.to_le_bytes())?;
        self.file.write_all(&checksum(self.at, part).to_le_bytes())?;
        self.file.write_all(part)?;
        self.at += 8 + u64::from(len);
        Ok(())
    }
}

impl<R: Read + Seek + 'static> PartsRead for Rc<RefCell<PartsFile<R>>> {
    fn read(&mut self, part: &mut Vec<u8>) -> io::Result<()> {
        self.borrow_mut().read_part(part)
    }
}

impl<R: Read + Seek> PartsFile<R> {
    fn seek(&mut self, at: u64) -> io::Result<()> {
        self.at = self.file.seek(SeekFrom::Start(at))?;
        Ok(())
    }

    /// Moves to the part with the rest of the state, and returns its offset.
    fn seek_rest(&mut self) -> io::Result<u64> {
        let mut at = [0; 8];
        let end = self.file.seek(SeekFrom::End(0))?;
        self.seek(end.saturating_sub(8))?;
        self.file.read_exact(&mut at)?;
        let at = u64::from_le_bytes(at);
        self.seek(at.min(end))?;
        Ok(at)
    }

    /// Reads the part that follows the rest of the state, if there is one.
    fn read_schema(&mut self) -> io::Result<Option<(Schema, Deadlines)>> {
        let end = self.file.seek(SeekFrom::End(-8))?;
        if self.at == end {
            return Ok(None);
        }

        let mut schema = Vec::new();
        self.seek(self.at)?;
        self.read_part(&mut schema)?;
        let schema = Schema::from_bytes(&schema).filter(|_| self.at == end);
        schema.map(Some).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    fn read_deadlines(&mut self) -> io::Result<Deadlines> {
        Ok(self.read_schema()?.map(|(_, deadlines)| deadlines).unwrap_or_default())
    }

    fn read_part(&mut self, part: &mut Vec<u8>) -> io::Result<()> {
        let mut header = [0; 8];
        self.file.read_exact(&mut header)?;
        let [a, b, c, d, sum @ ..] = header;
        let len = u32::from_le_bytes([a, b, c, d]);
        part.clear();
        // The buffer only grows with the bytes that are there, even if the length is damaged.
        self.file.by_ref().take(len.into()).read_to_end(part)?;
        if part.len() != len as usize || checksum(self.at, part) != u32::from_le_bytes(sum) {
            return Err(io::ErrorKind::InvalidData.into());
        }
        self.at += 8 + u64::from(len);
        Ok(())
    }
}
