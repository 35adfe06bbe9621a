mod contents;

use super::{Disk, File};
use crate::Random;
use contents::Contents;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{Cursor, Error, ErrorKind, Result, Write};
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
    lying: bool,
    fail_write: bool,
    fail_sync: bool,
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
            lying: false,
            fail_write: false,
            fail_sync: false,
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

    /// Flips a bit in synced data that is followed by more synced data. Damage there can be distinguished from an interrupted write.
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

    /// Flips a bit or zeroes a sector among the last written bytes of a file. Returns whether there was one.
    pub(crate) fn damage_end(&self) -> bool {
        let state = &mut *self.state();
        let chosen = state.random.below(state.names.len() as u64) as usize;
        let contents = state.names.values().nth(chosen).and_then(|id| state.files.get_mut(id));
        contents.is_some_and(|contents| contents.damage_end(&mut state.random))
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
    type Reader = Cursor<Vec<u8>>;

    fn list(&self) -> Result<Vec<String>> {
        Ok(self.state().names.keys().cloned().collect())
    }

    fn open(&self, name: &str) -> Result<Self::Reader> {
        let state = self.state();
        Ok(Cursor::new(state.files[&state.find(name)?].data.clone()))
    }

    fn create(&self, name: &str, size: u64) -> Result<SimulatedFile> {
        let mut state = self.state();
        state.begin_whole()?;
        if state.full {
            return Err(ErrorKind::StorageFull.into());
        }
        let id = state.next;
        state.next += 1;
        state.files.insert(id, Contents::new(size as usize));
        state.names.insert(name.to_owned(), id);
        drop(state);
        Ok(SimulatedFile { disk: self.clone(), id, at: 0 })
    }

    fn rename(&self, from: &str, to: &str) -> Result<()> {
        let mut state = self.state();
        state.begin_whole()?;
        let id = state.find(from)?;
        state.names.remove(from);
        state.names.insert(to.to_owned(), id);
        Ok(())
    }

    fn remove(&self, name: &str) -> Result<()> {
        let mut state = self.state();
        state.begin_whole()?;
        state.find(name)?;
        state.names.remove(name);
        Ok(())
    }

    fn sync(&self) -> Result<()> {
        let state = &mut *self.state();
        state.begin_whole()?;
        if !state.lying {
            state.names_kept = state.names.clone();
            state.files.retain(|id, _| state.names.values().any(|named| named == id));
        }
        Ok(())
    }
}

/// A file of a [`Simulated`] disk.
#[derive(Debug)]
pub struct SimulatedFile {
    disk: Simulated,
    id: u64,
    at: usize,
}

impl Write for SimulatedFile {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        let state = &mut *self.disk.state();
        let fails = state.begin()?;
        let part = if fails { state.random.below(bytes.len() as u64 + 1) as usize } else { bytes.len() };
        if state.full {
            return Err(ErrorKind::StorageFull.into());
        }
        if std::mem::take(&mut state.fail_write) {
            return Err(Error::other("input/output error"));
        }
        if let Some(contents) = state.files.get_mut(&self.id) {
            contents.write(self.at, &bytes[..part]);
        }
        self.at += part;
        if fails { Err(no_power()) } else { Ok(part) }
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl File for SimulatedFile {
    fn sync(&mut self) -> Result<()> {
        let state = &mut *self.disk.state();
        state.begin_whole()?;
        let Some(contents) = state.files.get_mut(&self.id) else { return Ok(()) };
        if std::mem::take(&mut state.fail_sync) {
            contents.lose();
            return Err(Error::other("input/output error"));
        }
        if !state.lying {
            contents.sync();
        }
        Ok(())
    }
}
