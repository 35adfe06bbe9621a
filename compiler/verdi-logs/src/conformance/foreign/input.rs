//! Reads the lines of a log as people have them: compressed, coloured, in any encoding, or cut off.

use crate::decoded::decoded;
use anyhow::Context;
use flate2::read::MultiGzDecoder;
use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::path::Path;
use std::rc::Rc;

/// The first bytes of a gzip file.
const GZIP: [u8; 2] = [0x1f, 0x8b];

const ESCAPE: char = '\x1b';

pub(super) struct LogFile {
    /// What reports call it.
    pub(super) name: String,
    input: Box<dyn BufRead>,
    /// The number of lines that have been read.
    pub(super) count: u64,
    /// Whether its compressed data has ended too early.
    pub(super) is_cut: Rc<Cell<bool>>,
    bytes: Vec<u8>,
}

/// A stream that ends where a compressed one is cut off.
struct UntilCut {
    input: Box<dyn Read>,
    is_cut: Rc<Cell<bool>>,
}

impl Read for UntilCut {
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

impl LogFile {
    /// `-` is standard input.
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        let is_stdin = path == Path::new("-");
        let name = if is_stdin { "stdin".to_owned() } else { path.display().to_string() };
        let cannot = || format!("cannot read `{name}`");
        let mut raw: Box<dyn Read> =
            if is_stdin { Box::new(io::stdin()) } else { Box::new(File::open(path).with_context(cannot)?) };

        let mut start = Vec::new();
        raw.by_ref().take(GZIP.len() as u64).read_to_end(&mut start).with_context(cannot)?;
        let is_compressed = start == GZIP;
        let whole = io::Cursor::new(start).chain(raw);
        let plain: Box<dyn Read> =
            if is_compressed { Box::new(MultiGzDecoder::new(whole)) } else { Box::new(whole) };
        let is_cut = Rc::default();
        let input = Box::new(decoded(UntilCut { input: plain, is_cut: Rc::clone(&is_cut) }));
        Ok(Self { name, input, count: 0, is_cut, bytes: Vec::new() })
    }

    /// The next line, and whether it has its line break.
    pub(super) fn next(&mut self) -> anyhow::Result<Option<(String, bool)>> {
        self.bytes.clear();
        let read = self.input.read_until(b'\n', &mut self.bytes);
        if read.with_context(|| format!("cannot read `{}`", self.name))? == 0 {
            return Ok(None);
        }

        self.count += 1;
        let text = String::from_utf8_lossy(&self.bytes);
        // Joined files have byte-order marks in between, and a power failure leaves zeros.
        let text = text.trim_start_matches(['\u{feff}', '\0']).trim_end();
        Ok(Some((without_colours(text), self.bytes.ends_with(b"\n"))))
    }
}

/// A text without the control sequences of terminals.
fn without_colours(text: &str) -> String {
    let mut parts = text.split(ESCAPE);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let after_sequence =
            part.strip_prefix('[').and_then(|rest| rest.split_once(|it| ('@'..='~').contains(&it)));
        plain += after_sequence.map_or(part, |(_, rest)| rest);
    }
    plain
}
