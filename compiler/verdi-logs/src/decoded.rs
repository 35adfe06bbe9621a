//! Reads logs and traces as UTF-8 with line feeds, whichever editor or shell has saved them.

use std::io::{self, BufRead, Read};

/// The number of bytes that are read at once.
const CHUNK: usize = 1 << 16;

/// Decodes a stream. UTF-16 is recognized by its byte-order mark, or by a first character in ASCII. The mark is
/// removed, and CR and CRLF become LF. Bytes that are not UTF-8 are passed on: a crash may have cut a character.
#[derive(Debug)]
pub struct Decoded<R> {
    from: R,
    encoding: Option<Encoding>,
    /// Bytes that are read but not decoded yet.
    raw: Vec<u8>,
    text: Vec<u8>,
    consumed: usize,
    is_after_cr: bool,
}

#[derive(Clone, Copy, Debug)]
enum Encoding {
    Utf8,
    Utf16(fn([u8; 2]) -> u16),
}

impl Encoding {
    /// The encoding of a stream that begins with these bytes, and the length of its mark.
    fn of(begin: &[u8]) -> (Self, usize) {
        match begin {
            [0xff, 0xfe, ..] => (Self::Utf16(u16::from_le_bytes), 2),
            [0xfe, 0xff, ..] => (Self::Utf16(u16::from_be_bytes), 2),
            [1..0x80, 0, _, 0, ..] => (Self::Utf16(u16::from_le_bytes), 0),
            [0, 1..0x80, 0, _, ..] => (Self::Utf16(u16::from_be_bytes), 0),
            [0xef, 0xbb, 0xbf, ..] => (Self::Utf8, 3),
            _ => (Self::Utf8, 0),
        }
    }
}

impl<R: Read> Decoded<R> {
    /// Decodes what a reader gives.
    pub fn new(from: R) -> Self {
        Self { from, encoding: None, raw: Vec::new(), text: Vec::new(), consumed: 0, is_after_cr: false }
    }

    /// Decodes the next chunk. Returns `false` at the end of the stream.
    fn decode(&mut self) -> io::Result<bool> {
        let has_more = self.from.by_ref().take(CHUNK as u64).read_to_end(&mut self.raw)? > 0;
        let encoding = *self.encoding.get_or_insert_with(|| {
            let (encoding, mark) = Encoding::of(&self.raw);
            self.raw.drain(..mark);
            encoding
        });
        self.text = match encoding {
            Encoding::Utf8 => std::mem::take(&mut self.raw),
            Encoding::Utf16(unit) => self.narrow(unit, has_more)?,
        };
        self.consumed = 0;
        if self.is_after_cr || self.text.contains(&b'\r') {
            self.text.retain_mut(|byte| {
                let is_second_half =
                    std::mem::replace(&mut self.is_after_cr, *byte == b'\r') && *byte == b'\n';
                if self.is_after_cr {
                    *byte = b'\n';
                }
                !is_second_half
            });
        }
        Ok(has_more)
    }

    /// Converts the complete characters among the raw bytes from UTF-16.
    fn narrow(&mut self, unit: fn([u8; 2]) -> u16, has_more: bool) -> io::Result<Vec<u8>> {
        let mut units: Vec<u16> = self.raw.as_chunks().0.iter().copied().map(unit).collect();
        units.pop_if(|last| (0xd800..0xdc00).contains(last));
        self.raw.drain(..units.len() * 2);
        let text = String::from_utf16(&units).ok().filter(|_| has_more || self.raw.is_empty());
        let wrong = || {
            io::Error::new(
                io::ErrorKind::InvalidData,
                "it begins as UTF-16, but the rest is not valid UTF-16",
            )
        };
        text.map(String::into_bytes).ok_or_else(wrong)
    }
}

impl<R: Read> BufRead for Decoded<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.consumed == self.text.len() && self.decode()? {}
        Ok(&self.text[self.consumed..])
    }

    fn consume(&mut self, amount: usize) {
        self.consumed += amount;
    }
}

impl<R: Read> Read for Decoded<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.fill_buf()?.read(into)?;
        self.consume(read);
        Ok(read)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decoded(bytes: &[u8]) -> Option<String> {
        io::read_to_string(Decoded::new(bytes)).ok()
    }

    #[test]
    fn characters_and_line_ends_may_cross_chunks() {
        for before in (CHUNK / 2 - 8..CHUNK / 2).chain(CHUNK - 12..CHUNK) {
            let begin = "a".repeat(before);
            let (text, plain) = (format!("{begin}\r\n😀\r\r\né\r"), format!("{begin}\n😀\n\né\n"));
            for text in [format!("\u{feff}{text}"), text] {
                let wide =
                    |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
                for bytes in [wide(u16::to_le_bytes), wide(u16::to_be_bytes), text.clone().into_bytes()] {
                    assert!(decoded(&bytes).as_ref() == Some(&plain), "after {before} characters");
                }
            }
        }
    }

    #[test]
    fn half_a_character_of_utf_16_is_an_error() {
        assert_eq!(decoded(b"\xff\xfea\0b"), None);
        assert_eq!(decoded(b"\xff\xfea\0\x3d\xd8"), None);
    }
}
