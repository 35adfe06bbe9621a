//! Reads logs and traces as UTF-8 with line feeds, whichever editor or shell has saved them.

use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::{self, BufRead, BufReader, Read};

/// The number of bytes that are read at once.
const CHUNK: usize = 1 << 16;

const UNMARKED: &str = "it is UTF-16 without a byte-order mark: save it as UTF-8";
const LONE_CR: &str = r"it has a CR that no LF follows: replace each CR with LF, as `tr '\r' '\n'` does";
const MIXED: &str = "it begins as UTF-16, but a part of it is not: save all of it as UTF-8";

/// Decodes a stream as its byte-order mark says, and removes the mark. CR LF becomes LF. Bytes that are not
/// UTF-8 are passed on: a crash may have cut a character.
///
/// UTF-16 without a mark or with other text after it, and CR alone, are errors. Readers would skip such
/// lines as noise or as comments.
pub fn decoded(from: impl Read) -> impl BufRead {
    let from = Unmixed { from, mark: Vec::new(), separators: 0 };
    let from = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(from);
    BufReader::with_capacity(CHUNK, Lines { from, is_at_start: true, is_after_cr: false, problem: None })
}

/// Refuses UTF-16 with a line of ASCII in it: printable bytes with several separators among them. In UTF-16,
/// each separator has a zero beside it.
struct Unmixed<R> {
    from: R,
    /// The first two bytes.
    mark: Vec<u8>,
    /// The number of separators since the last byte that is not printable.
    separators: usize,
}

impl<R: Read> Read for Unmixed<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let count = self.from.read(into)?;
        self.mark.extend(into[..count].iter().take(2 - self.mark.len()));
        if !matches!(self.mark[..], [0xff, 0xfe] | [0xfe, 0xff]) || into.is_empty() {
            return Ok(count);
        }

        // The end of the stream ends its last line.
        for &byte in if count == 0 { b"\n" } else { &into[..count] } {
            match byte {
                b'\n' | b'\r' if self.separators > 1 => {
                    return Err(io::Error::new(io::ErrorKind::InvalidData, MIXED));
                }
                b' ' | b'\t' | b':' | b',' => self.separators += 1,
                b'!'..=b'~' => {}
                _ => self.separators = 0,
            }
        }
        Ok(count)
    }
}

/// Removes each CR before an LF, and refuses text whose lines cannot be found.
struct Lines<R> {
    from: R,
    is_at_start: bool,
    is_after_cr: bool,
    /// It is reported once the bytes before it have been read.
    problem: Option<&'static str>,
}

impl<R> Lines<R> {
    /// Edits the next bytes, and returns how many remain.
    fn edit(&mut self, bytes: &mut [u8]) -> usize {
        if std::mem::take(&mut self.is_at_start)
            && matches!(bytes, [1..0x80, 0, _, 0, ..] | [0, 1..0x80, 0, _, ..])
        {
            self.problem = Some(UNMARKED);
            return 0;
        }
        if !self.is_after_cr && !bytes.contains(&b'\r') {
            return bytes.len();
        }

        let mut kept = 0;
        for at in 0..bytes.len() {
            if self.is_after_cr && !matches!(bytes[at], b'\r' | b'\n') {
                self.problem = Some(LONE_CR);
                break;
            }
            self.is_after_cr = bytes[at] == b'\r';
            bytes[kept] = bytes[at];
            kept += usize::from(!self.is_after_cr);
        }
        kept
    }
}

impl<R: Read> Read for Lines<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        loop {
            if let Some(problem) = self.problem {
                return Err(io::Error::new(io::ErrorKind::InvalidData, problem));
            }

            // A whole chunk shows how the text begins, and whether a short compressed log is cut off.
            let count = io::copy(&mut self.from.by_ref().take(into.len() as u64), &mut &mut *into)? as usize;
            let kept = self.edit(&mut into[..count]);
            if kept > 0 || count == 0 {
                return Ok(kept);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The text, or the error.
    fn read(bytes: &[u8]) -> String {
        io::read_to_string(decoded(bytes)).unwrap_or_else(|error| error.to_string())
    }

    fn encodings(text: &str) -> [Vec<u8>; 3] {
        let wide = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect();
        [wide(u16::to_le_bytes), wide(u16::to_be_bytes), text.into()]
    }

    #[test]
    fn characters_and_line_ends_may_cross_chunks() {
        for before in CHUNK - 12..=CHUNK {
            let begin = "a".repeat(before);
            for bytes in encodings(&format!("\u{feff}{begin}\r\n😀\r\r\né\r")) {
                assert!(read(&bytes) == format!("{begin}\n😀\né"), "after {before} characters");
            }
            for bytes in encodings(&format!("\u{feff}{begin}\rb\n")) {
                assert!(read(&bytes) == LONE_CR, "after {before} characters");
            }
        }
    }

    #[test]
    fn utf_8_that_is_appended_to_utf_16_is_an_error() {
        let first = encodings("\u{feff}0 :ok :write 1\n");
        for (wide, more) in first.iter().zip(encodings("2 :invoke :read nil\n")).take(2) {
            for appended in ["1 :ok :read 0\n", "1 :ok :read 10\r\n", "1 :ok :read 10", "1 :ok :read 0\né\n"]
            {
                assert_eq!(read(&[wide, appended.as_bytes()].concat()), MIXED, "{appended:?}");
            }
            assert_eq!(read(&[wide, &b"1 :ok :read 0\n"[..], &more].concat()), MIXED);
        }
    }

    #[test]
    fn text_in_other_scripts_is_read() {
        for text in ["ਪੰਜਾਬੀ", "a\u{fffd}", "服务器不可用，请稍后重试上传", "もう一度試してください\n"]
        {
            assert_eq!(encodings(&format!("\u{feff}{text}")).map(|bytes| read(&bytes)), [text; 3]);
        }
    }

    #[test]
    fn utf_16_needs_its_mark() {
        assert_eq!(encodings("ab\n").map(|bytes| read(&bytes)), [UNMARKED, UNMARKED, "ab\n"]);
    }
}
