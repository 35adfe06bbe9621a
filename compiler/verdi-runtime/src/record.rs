//! The small files of a data folder. Each is a line of JSON, and is replaced as a whole.
//!
//! Its last field, `checksum`, is the CRC-32C of all bytes before that field's comma. Earlier releases neither write nor read it.

use crate::disk::{Disk, File};
use crate::journal_error::{Doing, JournalError, path};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{ErrorKind, Read, Write};

const CHECKSUM: &str = ",\"checksum\":";

#[derive(Deserialize)]
struct Seal {
    checksum: Option<u32>,
}

/// The contents of a file, if it exists.
pub(crate) fn read<T: DeserializeOwned, D: Disk>(disk: &D, name: &str) -> Result<Option<T>, JournalError> {
    let mut bytes = Vec::new();
    match disk.open(name).and_then(|mut file| file.read_to_end(&mut bytes)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.doing("read", disk, || name.into())?,
    };
    parse(&bytes).map(Some).ok_or_else(|| JournalError::Damaged { file: path(disk, name), offset: 0 })
}

fn parse<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let text = std::str::from_utf8(bytes).ok()?;
    let is_right = |sum: u32| {
        text.rsplit_once(CHECKSUM).is_some_and(|(fields, _)| crc32c::crc32c(fields.as_bytes()) == sum)
    };
    let seal: Seal = serde_json::from_str(text).ok()?;
    seal.checksum.is_none_or(is_right).then(|| serde_json::from_str(text).ok())?
}

/// Replaces a file with a struct, and returns when that is certain to survive a loss of power.
pub(crate) fn write<D: Disk>(disk: &D, name: &str, contents: &impl Serialize) -> Result<(), JournalError> {
    let new = format!("{name}.new");
    let written = disk.create(&new, 0).and_then(|mut file| {
        let mut fields = serde_json::to_string(contents)?;
        fields.pop();
        let sum = crc32c::crc32c(fields.as_bytes());
        file.write_all(format!("{fields}{CHECKSUM}{sum}}}\n").as_bytes())?;
        file.sync()
    });
    written.doing("write", disk, || new.clone())?;
    settle(disk, &new, name)
}

/// Gives a synced file its final name.
pub(crate) fn settle<D: Disk>(disk: &D, new: &str, name: &str) -> Result<(), JournalError> {
    disk.rename(new, name).and_then(|()| disk.sync()).doing("rename", disk, || new.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Simulated;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Sample {
        name: String,
        #[serde(default)]
        committed: Option<(i64, i64)>,
    }

    #[test]
    fn no_flipped_bit_changes_what_is_read() {
        let (disk, sample) =
            (Simulated::new(0), Sample { name: format!("{CHECKSUM}1}}"), committed: Some((12, 3)) });
        write(&disk, "sample", &sample).unwrap();
        assert_eq!(read(&disk, "sample").unwrap().as_ref(), Some(&sample));
        for bit in 0..8 * disk.change("sample", |bytes| bytes.len()).unwrap() {
            let copy = disk.fork();
            copy.change("sample", |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
            match read(&copy, "sample") {
                Ok(read) => assert_eq!(read.as_ref(), Some(&sample), "bit {bit}"),
                Err(error) => assert!(matches!(error, JournalError::Damaged { .. }), "bit {bit}: {error}"),
            }
        }
    }
}
