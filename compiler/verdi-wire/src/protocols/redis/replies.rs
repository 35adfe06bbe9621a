//! Cuts what a server sends into replies. RESP3 is shown as RESP2 would be, so that one rule serves both.
//!
//! A reply is flattened while it is read, so any size and any nesting take linear time and no recursion.

use crate::protocols::{Breach, text_of};
use bytes::BytesMut;
use verdi_lines::as_value;

/// The first bytes of all types, of a chunk (`;`), and of the end of a streamed aggregate (`.`).
const KINDS: &[u8] = b"+-:$*_#,(!=%~>|;.";

#[derive(Debug, Default)]
pub(super) struct Reply {
    pub(super) bytes: BytesMut,
    /// The first byte of its type.
    pub(super) kind: u8,
    pub(super) line: String,
    /// Its scalars in order, without those of attributes. `nil` and errors are `None`.
    pub(super) values: Vec<Option<Vec<u8>>>,
    /// For an aggregate: where each element begins in `values`.
    starts: Vec<usize>,
    /// Whether it is or contains an error, as the reply to an `EXEC` may.
    pub(super) has_error: bool,
}

impl Reply {
    pub(super) fn is_error(&self) -> bool {
        matches!(self.kind, b'-' | b'!')
    }

    /// The scalars of each element of an aggregate.
    pub(super) fn elements(&self) -> impl Iterator<Item = &[Option<Vec<u8>>]> {
        let ends = self.starts.iter().copied().skip(1).chain([self.values.len()]);
        self.starts.iter().zip(ends).map(|(start, end)| &self.values[*start..end])
    }
}

/// Keeps its place in an incomplete reply.
#[derive(Debug, Default)]
pub(super) struct ReplyReader {
    reply: Reply,
    /// The offset of the first byte that has not been read.
    end: usize,
    /// How many bytes from `end` on are known to have no line feed.
    searched: usize,
    /// The aggregates that are not complete, the outermost first.
    open: Vec<Aggregate>,
    /// The chunks of a streamed string so far.
    chunks: Option<Vec<u8>>,
    is_complete: bool,
}

#[derive(Debug)]
struct Aggregate {
    /// The number of its elements. `None` if it is streamed.
    length: Option<usize>,
    read: usize,
    /// Attributes precede the value that they describe, and are no element of the aggregate around them.
    is_attributes: bool,
    /// Whether it is attributes, or inside them.
    is_hidden: bool,
}

impl ReplyReader {
    /// Takes the reply at the start of the input, if it is complete.
    pub(super) fn next(&mut self, input: &mut BytesMut) -> Result<Option<Reply>, Breach> {
        // When the server ends, the link takes away the bytes of an incomplete reply.
        if input.is_empty() {
            return Ok(None);
        }

        while !self.is_complete {
            let rest = &input[self.end..];
            let Some((content, length)) = self.token(rest)? else { return Ok(None) };
            self.add(rest[0], content).ok_or_else(|| Breach::at(rest))?;
            self.end += length;
            self.searched = 0;
        }

        let Self { reply, end, .. } = std::mem::take(self);
        Ok(Some(Reply { bytes: input.split_to(end), ..reply }))
    }

    /// The content of the scalar or header at the start, and its whole length.
    fn token<'i>(&mut self, input: &'i [u8]) -> Result<Option<(Content<'i>, usize)>, Breach> {
        let garbled = || Breach::at(input);
        if input.first().is_some_and(|kind| !KINDS.contains(kind)) {
            return Err(garbled());
        }
        self.searched += input[self.searched..].iter().take_while(|byte| **byte != b'\n').count();
        if self.searched == input.len() {
            return Ok(None);
        }

        let line = input[1..self.searched].strip_suffix(b"\r").ok_or_else(garbled)?;
        let start = self.searched + 1;
        let has_blob = match input[0] {
            b'$' => line != b"-1" && line != b"?",
            b';' => line != b"0",
            kind => matches!(kind, b'!' | b'='),
        };
        if !has_blob {
            return Ok(Some((Content::Line(line), start)));
        }

        let end = count(line).and_then(|length| length.checked_add(start + 2)).ok_or_else(garbled)?;
        let Some(blob) = input.get(start..end) else { return Ok(None) };
        Ok(Some((Content::Blob(blob.strip_suffix(b"\r\n").ok_or_else(garbled)?), end)))
    }

    /// Adds a token to the reply. Returns `None` if it is not allowed here.
    fn add(&mut self, kind: u8, content: Content<'_>) -> Option<()> {
        use Content::{Blob, Line};
        match (kind, content) {
            (b';', Blob(chunk)) => self.chunks.as_mut()?.extend_from_slice(chunk),
            (b';', Line(_)) => {
                let text = self.chunks.take()?;
                self.add_scalar(b'$', Some(text));
            }
            _ if self.chunks.is_some() => return None,
            (b'$', Line(b"?")) => self.chunks = Some(Vec::new()),
            (b'_', _) | (b'$' | b'*', Line(b"-1")) => self.add_scalar(kind, None),
            (b'*' | b'~' | b'%', Line(b"?")) => self.open_aggregate(kind, None),
            (b'*' | b'~' | b'>', Line(length)) => self.open_aggregate(kind, Some(count(length)?)),
            (b'%' | b'|', Line(pairs)) => self.open_aggregate(kind, Some(count(pairs)?.checked_mul(2)?)),
            (b'.', _) => {
                let streamed = self.open.last_mut().filter(|last| last.length.is_none())?;
                streamed.length = Some(streamed.read);
            }
            (_, Line(text) | Blob(text)) => self.add_scalar(kind, Some(scalar(kind, text)?)),
        }

        while let Some(closed) = self.open.pop_if(|last| last.length == Some(last.read)) {
            if !closed.is_hidden {
                self.reply.line.push(']');
            }
            if !closed.is_attributes {
                self.end_element();
            }
        }
        Some(())
    }

    fn is_hidden(&self) -> bool {
        self.open.last().is_some_and(|last| last.is_hidden)
    }

    fn open_aggregate(&mut self, kind: u8, length: Option<usize>) {
        let is_attributes = kind == b'|';
        let is_hidden = is_attributes || self.is_hidden();
        if !is_hidden {
            self.begin_element(kind, "[");
        }
        self.open.push(Aggregate { length, read: 0, is_attributes, is_hidden });
    }

    fn add_scalar(&mut self, kind: u8, value: Option<Vec<u8>>) {
        if !self.is_hidden() {
            let is_error = matches!(kind, b'-' | b'!');
            let shown = match value.as_deref().map(text_of) {
                Some(text) if is_error => format!("ERROR {text}"),
                Some(text) => as_value(&text),
                None => "nil".to_owned(),
            };
            self.begin_element(kind, &shown);
            self.reply.has_error |= is_error;
            self.reply.values.push(value.filter(|_| !is_error));
        }
        self.end_element();
    }

    fn begin_element(&mut self, kind: u8, shown: &str) {
        match self.open.len() {
            0 => self.reply.kind = kind,
            1 => self.reply.starts.push(self.reply.values.len()),
            _ => {}
        }
        if self.open.last().is_some_and(|last| last.read > 0) {
            self.reply.line.push_str(", ");
        }
        self.reply.line.push_str(shown);
    }

    fn end_element(&mut self) {
        match self.open.last_mut() {
            Some(last) => last.read += 1,
            None => self.is_complete = true,
        }
    }
}

#[derive(Clone, Copy)]
enum Content<'i> {
    /// The rest of the line after the type.
    Line(&'i [u8]),
    /// The bytes whose length the line gives.
    Blob(&'i [u8]),
}

fn count(digits: &[u8]) -> Option<usize> {
    str::from_utf8(digits).ok()?.parse().ok()
}

/// The value of a scalar. `None` if its type does not allow the text.
fn scalar(kind: u8, text: &[u8]) -> Option<Vec<u8>> {
    Some(match (kind, text) {
        (b'#', b"t") => b"1".to_vec(),
        (b'#', b"f") => b"0".to_vec(),
        (b'#', _) => return None,
        (b',', _) => {
            text_of(text).parse::<f64>().map_or_else(|_| text.to_vec(), |it| it.to_string().into_bytes())
        }
        (b':', [b'+', digits @ ..]) => digits.to_vec(),
        // A format, such as `txt:`, comes first.
        (b'=', _) => text.get(4..)?.to_vec(),
        _ => text.to_vec(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The line of a reply that arrives byte by byte. A space stands for the end of a line.
    fn line(text: &str) -> Result<String, Breach> {
        let text = text.replace(' ', "\r\n");
        let mut reader = ReplyReader::default();
        let mut input = BytesMut::new();
        for byte in text.bytes() {
            input.extend_from_slice(&[byte]);
            if let Some(reply) = reader.next(&mut input)? {
                assert_eq!(reply.bytes, text);
                return Ok(reply.line);
            }
        }
        panic!("{text:?} is incomplete")
    }

    #[test]
    fn every_type_has_a_line() {
        for (text, expected) in [
            ("*4 $1 a $-1 +b :2 ", "[a, nil, b, 2]"),
            ("%2 $1 a _ +b :+2 ", "[a, nil, b, 2]"),
            ("*4 *-1 $3 nil $0  *0 ", "[nil, 'nil', '', []]"),
            ("~2 %1 ~1 #t #f %0 ", "[[[1], 0], []]"),
            ("*3 ,1.5e2 ,-inf (12345678901234567890123 ", "[150, -inf, 12345678901234567890123]"),
            ("*3 =5 txt:a !2 NO -ERR ", "[a, ERROR NO, ERROR ERR]"),
            ("|1 +ttl *1 :1 *2 :2 |0 |1 +a +b :3 ", "[2, 3]"),
            ("*? $? ;2 ab ;1 c ;0 %? +a ~? . . . ", "[abc, [a, []]]"),
        ] {
            assert_eq!(line(text).unwrap(), expected);
        }
    }

    #[test]
    fn what_is_no_reply_is_refused() {
        for text in
            ["HTTP", "+a\n", "$1 abc", "*x ", "*1 . ", ";0 ", "$? :1 ", "#x ", "$18446744073709551615 "]
        {
            assert!(line(text).is_err(), "{text}");
        }
    }

    #[test]
    fn long_and_deep_replies_are_read_only_once() {
        const COUNT: usize = 200_000;
        assert_eq!(line(&format!("*{COUNT} {}", ":1 ".repeat(COUNT))).unwrap().len(), 3 * COUNT);
        assert_eq!(line(&format!("{}:1 ", "*1 ".repeat(COUNT))).unwrap().len(), 2 * COUNT + 1);
    }
}
