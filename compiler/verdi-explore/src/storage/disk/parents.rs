use super::folder::{DiskFolder, TempFile};
use crate::StopReason;
use crate::reduce::waits::Trail;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};

/// For each world, by its number, its parent and the choice that led from there. The first worlds are in a
/// file, the others in memory.
#[derive(Debug, Default)]
pub(crate) struct ParentLog {
    file: Option<(File, TempFile)>,
    written: u32,
    recent: Vec<(u32, u32)>,
    pub(crate) trail: Trail,
}

impl ParentLog {
    /// Appends worlds to the file; `false` if there are too many to number.
    pub(super) fn write(&mut self, parents: &[(u32, u32)], folder: &DiskFolder) -> Result<bool, StopReason> {
        let written = u32::try_from(parents.len()).ok().and_then(|more| self.written.checked_add(more));
        let Some(written) = written else { return Ok(false) };
        let file = match &mut self.file {
            Some((file, _)) => file,
            none => &mut none.insert(folder.create("ways")?).0,
        };
        file.seek(SeekFrom::Start(u64::from(self.written) * 8))?;
        for parents in parents.chunks(1 << 13) {
            let bytes: Vec<u8> = parents
                .iter()
                .flat_map(|(parent, choice)| (u64::from(*parent) | u64::from(*choice) << 32).to_le_bytes())
                .collect();
            file.write_all(&bytes)?;
        }
        self.written = written;
        Ok(true)
    }

    /// The number of worlds in the file.
    pub(super) fn written(&self) -> u32 {
        self.written
    }

    /// Adds the worlds that are only in memory, and what the choices mean.
    pub(crate) fn with_recent(self, recent: Vec<(u32, u32)>, trail: Trail) -> Self {
        Self { recent, trail, ..self }
    }

    pub(crate) fn get(&self, world: u32) -> Result<(u32, u32), StopReason> {
        let found = match &self.file {
            Some((file, _)) if world < self.written => {
                let (mut file, mut bytes) = (file, [0; 8]);
                file.seek(SeekFrom::Start(u64::from(world) * 8))?;
                file.read_exact(&mut bytes)?;
                let both = u64::from_le_bytes(bytes);
                (both as u32, (both >> 32) as u32)
            }
            _ => self.recent[(world - self.written) as usize],
        };
        // A parent is visited before its child, so anything else is damaged.
        if found.0 < world { Ok(found) } else { Err(StopReason::Disk(io::ErrorKind::InvalidData)) }
    }
}
