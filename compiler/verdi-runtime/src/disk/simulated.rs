mod contents;

use super::{Disk, File};
use crate::Random;
use contents::Contents;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{Cursor, Error, ErrorKind, Read, Result, Seek, SeekFrom, Write};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A folder in memory that can be made to fail as disks do. The details of failures depend only on its seed.
#[derive(Clone, Debug)]
pub struct Simulated(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    random: Random,
    files: BTreeMap<u64, Contents>,
    /// The files by name, as programs see them.
    names: BTreeMap<String, u64>,
    /// The files by name, as of the last sync.
    names_kept: BTreeMap<String, u64>,
    next: u64,
    full: bool,
    /// The greatest size that a file can be created with.
    largest_file: u64,
    lying: bool,
    fail_write: bool,
    fail_sync: bool,
    /// The number of calls up to one that fails.
    fail_call: Option<u64>,
    has_descriptors: bool,
    /// The number of operations left before the power fails.
    left: Option<u64>,
}

impl Simulated {
    /// An empty folder on a disk that works.
    pub fn new(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(State {
            random: Random::new(seed),
            files: BTreeMap::new(),
            names: BTreeMap::new(),
            names_kept: BTreeMap::new(),
            next: 0,
            full: false,
            largest_file: u64::MAX,
            lying: false,
            fail_write: false,
            fail_sync: false,
            fail_call: None,
            has_descriptors: true,
            left: None,
        })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets whether the disk is full.
    pub fn set_full(&self, full: bool) {
        self.state().full = full;
    }

    /// Sets the greatest size that the disk has room for in a new file.
    pub(crate) fn set_room(&self, bytes: u64) {
        self.state().largest_file = bytes;
    }

    /// Sets whether syncs do nothing, but report success.
    pub fn set_lying(&self, lying: bool) {
        self.state().lying = lying;
    }

    /// Makes the next write fail.
    pub fn fail_write(&self) {
        self.state().fail_write = true;
    }

    /// Makes the next sync of a file fail. The data that it should have synced is never written to the disk, though it can be read until
    /// the power fails.
    pub fn fail_sync(&self) {
        self.state().fail_sync = true;
    }

    /// Makes the call with this number fail, whatever it does. 1 is the next.
    pub(crate) fn fail_call(&self, number: u64) {
        self.state().fail_call = Some(number);
    }

    /// Sets whether files and the folder can be opened.
    pub(crate) fn set_descriptors(&self, has_descriptors: bool) {
        self.state().has_descriptors = has_descriptors;
    }

    /// Makes the power fail during the operation with this number, where 1 is the next. It and all operations after it fail.
    pub fn stop_after(&self, operations: u64) {
        self.state().left = Some(operations);
    }

    /// Whether the power has failed.
    pub fn stopped(&self) -> bool {
        self.state().left == Some(0)
    }

    /// Simulates that the process is restarted. Everything it wrote is still there.
    pub fn restart(&self) {
        self.state().left = None;
    }

    /// Simulates a loss of power. Data that was not synced may be there, missing, or there in part.
    pub fn cut_power(&self) {
        self.state().cut_power();
    }

    /// Flips a bit in synced data that is followed by more synced data.
    /// Returns the file and the offset, if there is such a bit.
    pub fn damage(&self) -> Option<(String, u64)> {
        let state = &mut *self.state();
        let places: Vec<_> =
            state.names.iter().map(|(name, id)| (name, *id, state.files[id].settled)).collect();
        let mut at = state.random.below(places.iter().map(|(_, _, size)| *size as u64).sum());
        let (name, id, _) = places.into_iter().find(|(_, _, size)| {
            let here = at < *size as u64;
            at -= if here { 0 } else { *size as u64 };
            here
        })?;
        let bit = 1 << state.random.below(8);
        state.files.get_mut(&id)?.data[at as usize] ^= bit;
        Some((name.clone(), at))
    }

    /// Damages a block of any file, often the end of the newest part of the log. Returns whether there was one.
    pub(crate) fn damage_block(&self) -> bool {
        let state = &mut *self.state();
        let any = state.names.values().nth(state.random.below(state.names.len() as u64) as usize);
        let newest = state.names.values().max_by_key(|id| (state.files[id].settled > 0, **id));
        let chosen = if state.random.chance(0.5) { newest } else { any };
        let contents = chosen.and_then(|id| state.files.get_mut(id));
        contents.is_some_and(|contents| contents.damage_block(&mut state.random))
    }

    /// Changes the contents of a file.
    #[cfg(any(test, feature = "fuzz"))]
    pub(crate) fn change<T>(&self, name: &str, change: impl FnOnce(&mut Vec<u8>) -> T) -> Option<T> {
        let state = &mut *self.state();
        let id = state.names.get(name)?;
        state.files.get_mut(id).map(|contents| change(&mut contents.data))
    }

    /// The files, by name.
    #[cfg(feature = "fuzz")]
    pub(crate) fn names(&self) -> Vec<String> {
        self.state().names.keys().cloned().collect()
    }

    /// Another disk with the same contents.
    pub(crate) fn fork(&self) -> Self {
        let state = self.state();
        let copy = Self::new(state.random.clone().draw());
        {
            let mut other = copy.state();
            other.files = state.files.clone();
            other.names = state.names.clone();
            other.names_kept = state.names_kept.clone();
            other.next = state.next;
        }
        copy
    }
}

impl State {
    /// Counts a call, which may be the one that fails.
    fn call(&mut self) -> Result<()> {
        self.fail_call = self.fail_call.map(|left| left.saturating_sub(1));
        self.fail_call.take_if(|left| *left == 0).map_or(Ok(()), |_| Err(io_error()))
    }

    /// Counts a call that opens something.
    fn call_opening(&mut self) -> Result<()> {
        self.call()?;
        if self.has_descriptors { Ok(()) } else { Err(Error::other("too many open files")) }
    }

    /// Counts an operation. Returns whether the power fails during it.
    fn begin(&mut self) -> Result<bool> {
        match &mut self.left {
            None => Ok(false),
            Some(0) => Err(no_power()),
            Some(left) => {
                *left -= 1;
                Ok(*left == 0)
            }
        }
    }

    /// Counts an operation on names. These are atomic: if the power fails, the operation is not done.
    fn begin_whole(&mut self) -> Result<()> {
        if self.begin()? { Err(no_power()) } else { Ok(()) }
    }

    fn find(&self, name: &str) -> Result<u64> {
        self.names.get(name).copied().ok_or_else(|| ErrorKind::NotFound.into())
    }

    fn cut_power(&mut self) {
        self.left = None;
        let mut names = std::mem::take(&mut self.names_kept);
        let changed: Vec<String> = names.keys().chain(self.names.keys()).cloned().collect();
        for name in changed {
            if names.get(&name) != self.names.get(&name) && self.random.chance(0.5) {
                match self.names.get(&name) {
                    Some(id) => names.insert(name, *id),
                    None => names.remove(&name),
                };
            }
        }
        self.files.retain(|id, _| names.values().any(|kept| kept == id));
        for contents in self.files.values_mut() {
            contents.cut_power(&mut self.random);
        }
        self.names_kept = names.clone();
        self.names = names;
    }
}

fn io_error() -> Error {
    Error::other("input/output error")
}

fn no_power() -> Error {
    Error::other("the power has failed")
}

impl fmt::Display for Simulated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("simulated")
    }
}

impl Disk for Simulated {
    type File = SimulatedFile;
    type Reader = SimulatedReader;

    fn list(&self) -> Result<Vec<String>> {
        let mut state = self.state();
        state.call_opening()?;
        Ok(state.names.keys().cloned().collect())
    }

    fn open(&self, name: &str) -> Result<Self::Reader> {
        let mut state = self.state();
        state.call_opening()?;
        let bytes = Cursor::new(state.files[&state.find(name)?].data.clone());
        Ok(SimulatedReader { disk: self.clone(), bytes })
    }

    fn create(&self, name: &str, size: u64) -> Result<SimulatedFile> {
        let mut state = self.state();
        state.begin_whole()?;
        state.call_opening()?;
        if state.full || size > state.largest_file {
            return Err(ErrorKind::StorageFull.into());
        }
        let id = state.next;
        state.next += 1;
        state.files.insert(id, Contents::new(size as usize));
        state.names.insert(name.to_owned(), id);
        drop(state);
        Ok(SimulatedFile { disk: self.clone(), id })
    }

    fn rename(&self, from: &str, to: &str) -> Result<()> {
        let mut state = self.state();
        state.begin_whole()?;
        state.call()?;
        let id = state.find(from)?;
        state.names.remove(from);
        state.names.insert(to.to_owned(), id);
        Ok(())
    }

    fn remove(&self, name: &str) -> Result<()> {
        let mut state = self.state();
        state.begin_whole()?;
        state.call()?;
        state.find(name)?;
        state.names.remove(name);
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        let state = &mut *self.state();
        state.begin_whole()?;
        state.call_opening()?;
        if !state.lying {
            state.names_kept = state.names.clone();
            state.files.retain(|id, _| state.names.values().any(|named| named == id));
        }
        Ok(())
    }
}

/// A file of a [`Simulated`] disk that is read.
#[derive(Debug)]
pub struct SimulatedReader {
    disk: Simulated,
    bytes: Cursor<Vec<u8>>,
}

impl Read for SimulatedReader {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        self.disk.state().call()?;
        self.bytes.read(buffer)
    }
}

impl Seek for SimulatedReader {
    fn seek(&mut self, to: SeekFrom) -> Result<u64> {
        self.bytes.seek(to)
    }
}

/// A file of a [`Simulated`] disk that is written.
#[derive(Debug)]
pub struct SimulatedFile {
    disk: Simulated,
    id: u64,
}

impl SimulatedFile {
    fn put(&self, bytes: &[u8], write: impl FnOnce(&mut Contents, &[u8])) -> Result<()> {
        let state = &mut *self.disk.state();
        let fails = state.begin()?;
        let part = if fails { state.random.below(bytes.len() as u64 + 1) as usize } else { bytes.len() };
        if state.full {
            return Err(ErrorKind::StorageFull.into());
        }
        if std::mem::take(&mut state.fail_write) || state.call().is_err() {
            return Err(io_error());
        }
        if let Some(contents) = state.files.get_mut(&self.id) {
            write(contents, &bytes[..part]);
        }
        if fails { Err(no_power()) } else { Ok(()) }
    }
}

impl Write for SimulatedFile {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        self.put(bytes, Contents::append).map(|()| bytes.len())
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl File for SimulatedFile {
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> Result<()> {
        self.put(bytes, |contents, bytes| contents.write(offset as usize, bytes))
    }

    fn sync(&mut self) -> Result<()> {
        let state = &mut *self.disk.state();
        state.begin_whole()?;
        let fails = state.call().is_err();
        let Some(contents) = state.files.get_mut(&self.id) else { return Ok(()) };
        if std::mem::take(&mut state.fail_sync) || fails {
            contents.lose();
            return Err(io_error());
        }
        if !state.lying {
            contents.sync();
        }
        Ok(())
    }
}
