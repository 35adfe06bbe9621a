//! Reads the lines of files as people have them: compressed, coloured, in any encoding, or cut off.

use super::{Damage, Line, Place};
use crate::decoded::decoded;
use anyhow::{Context, bail};
use flate2::read::MultiGzDecoder;
use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The first bytes of a gzip file.
const GZIP: &[u8] = &[0x1f, 0x8b];

/// The forms that are not read: the offset and bytes of each signature, what it means, and the remedy.
const UNREAD: [(usize, &[u8], &str, &str); 12] = [
    (0, b"\x28\xb5\x2f\xfd", "compressed with zstd", "pipe it through `zstd -dc`"),
    (0, b"\xfd7zXZ\0", "compressed with xz", "pipe it through `xz -dc`"),
    (4, b"1AY&SY", "compressed with bzip2", "pipe it through `bzip2 -dc`"),
    (0, b"\x04\x22\x4d\x18", "compressed with lz4", "pipe it through `lz4 -dc`"),
    (0, b"\x1f\x9d", "compressed with `compress`", "pipe it through `gzip -dc`"),
    (0, GZIP, "compressed with gzip twice", "pipe it through `gzip -dc`"),
    (0, b"PK\x03\x04", "a zip archive", "unpack it"),
    (0, b"7z\xbc\xaf\x27\x1c", "a 7z archive", "unpack it"),
    (257, b"ustar", "a tar archive", "unpack it"),
    (0, b"LPKSHHRH", "a binary journal of systemd", "read it with `journalctl --file FILE -o json --all`"),
    (0, b"__CURSOR=", "in the export format of journald", "use `journalctl -o json --all`"),
    (0, b"ElfFile\0", "an event log of Windows", "export it as text or JSON"),
];

/// So many bytes contain every signature.
const SIGNATURE_END: u64 = 262;

const ESCAPE: char = '\x1b';

/// The lines of several files, one after the other.
pub(super) struct FileLines {
    waiting: std::vec::IntoIter<(usize, PathBuf)>,
    open: Option<OpenFile>,
}

struct OpenFile {
    name: String,
    input: Box<dyn BufRead>,
    /// The last line that was read.
    place: Place,
    /// Whether its compressed data has ended too early.
    is_cut: Rc<Cell<bool>>,
    bytes: Vec<u8>,
}

/// A stream that ends where a compressed one is cut off.
struct UntilCut<R> {
    input: R,
    is_cut: Rc<Cell<bool>>,
}

impl<R: Read> Read for UntilCut<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.input.read(buffer) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                self.is_cut.set(true);
                Ok(0)
            }
            result => result,
        }
    }
}

/// What reports call a file.
pub(crate) fn name_of(path: &Path) -> String {
    if path == Path::new("-") { "stdin".to_owned() } else { path.display().to_string() }
}

impl FileLines {
    pub(super) fn new(files: Vec<(usize, PathBuf)>) -> Self {
        Self { waiting: files.into_iter(), open: None }
    }

    fn read(&mut self) -> anyhow::Result<Option<Line>> {
        loop {
            if let Some(file) = &mut self.open
                && let Some(line) = file.read().with_context(|| format!("cannot read `{}`", file.name))?
            {
                return Ok(Some(line));
            }

            let Some((position, path)) = self.waiting.next() else { return Ok(None) };
            let file = OpenFile::new(position, &path);
            self.open = Some(file.with_context(|| format!("cannot read `{}`", name_of(&path)))?);
        }
    }
}

impl Iterator for FileLines {
    type Item = anyhow::Result<Line>;

    fn next(&mut self) -> Option<Self::Item> {
        self.read().transpose()
    }
}

impl OpenFile {
    fn new(position: usize, path: &Path) -> anyhow::Result<Self> {
        let raw: Box<dyn Read> =
            if path == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(path)?) };
        let is_cut = Rc::default();
        let (mut start, mut input) = peek(raw)?;
        if start.starts_with(GZIP) {
            let plain = UntilCut { input: MultiGzDecoder::new(input), is_cut: Rc::clone(&is_cut) };
            (start, input) = peek(Box::new(plain))?;
        }

        for (offset, signature, form, remedy) in UNREAD {
            // A text may have `ustar` anywhere, but a header of tar is full of zeros.
            let is_binary = offset < 8 || start.contains(&0);
            if is_binary && start.get(offset..).is_some_and(|rest| rest.starts_with(signature)) {
                bail!("it is {form}: {remedy}");
            }
        }

        let place = Place { file: position, line: 0 };
        Ok(Self { name: name_of(path), input: Box::new(decoded(input)), place, is_cut, bytes: Vec::new() })
    }

    fn read(&mut self) -> io::Result<Option<Line>> {
        self.bytes.clear();
        self.place.line += 1;
        if self.input.read_until(b'\n', &mut self.bytes)? == 0 {
            // The decoder would report its end again.
            self.input = Box::new(io::empty());
            let mark = Line { place: self.place, damage: Some(Damage::CutOff), ..Line::default() };
            return Ok(self.is_cut.take().then_some(mark));
        }

        let damage = (!self.bytes.ends_with(b"\n")).then_some(Damage::Unfinished);
        let text = cleaned(&String::from_utf8_lossy(&self.bytes));
        Ok(Some(Line { place: self.place, text, damage, ..Line::default() }))
    }
}

/// The first bytes of a stream, and the whole stream.
fn peek(mut input: Box<dyn Read>) -> io::Result<(Vec<u8>, Box<dyn Read>)> {
    let mut start = Vec::new();
    input.by_ref().take(SIGNATURE_END).read_to_end(&mut start)?;
    Ok((start.clone(), Box::new(io::Cursor::new(start).chain(input))))
}

/// A line without its break, and without the control sequences of terminals.
pub(super) fn cleaned(text: &str) -> String {
    // Joined files have byte-order marks in between, a power failure leaves zeros, and RFC 7464 puts a
    // record separator before each value.
    let mut parts = text.trim_start_matches(['\u{feff}', '\0', '\x1e']).trim_end_matches('\n').split(ESCAPE);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let after_sequence =
            part.strip_prefix('[').and_then(|rest| rest.split_once(|it| ('@'..='~').contains(&it)));
        plain += after_sequence.map_or(part, |(_, rest)| rest);
    }
    plain
}
