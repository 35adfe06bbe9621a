//! Cuts what a client sends into commands, exactly where Redis does.

use crate::protocols::{Breach, text_of};
use bytes::BytesMut;

/// The longest inline command, or line with a length, that Redis waits for.
const LINE_MAX: usize = 64 << 10;

/// The longest argument that Redis takes by default.
const ARGUMENT_MAX: usize = 512 << 20;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Command {
    pub(super) bytes: BytesMut,
    /// `None` after a protocol error, which Redis reports before it closes the connection.
    pub(super) words: Option<Vec<String>>,
}

/// Keeps its place in an incomplete command, so that a long one takes linear time.
#[derive(Debug, Default)]
pub(super) struct CommandReader {
    words: Vec<String>,
    /// The offset after the last complete word.
    end: usize,
}

enum Stop {
    Incomplete,
    Malformed,
}

impl CommandReader {
    /// Takes the command at the start of the input, if it is complete.
    pub(super) fn next(&mut self, input: &mut BytesMut) -> Result<Option<Command>, Breach> {
        let read = match input.first() {
            None => return Ok(None),
            Some(b'*') => self.read_array(input),
            Some(_) if is_other_protocol(input) => return Err(Breach::at(input)),
            Some(_) => self.read_inline(input),
        };
        if matches!(read, Err(Stop::Incomplete)) {
            return Ok(None);
        }

        let Self { words, end } = std::mem::take(self);
        Ok(Some(match read {
            Ok(()) => Command { bytes: input.split_to(end), words: Some(words) },
            Err(_) => Command { bytes: input.split(), words: None },
        }))
    }

    fn read_array(&mut self, input: &[u8]) -> Result<(), Stop> {
        let (count, first) = header(input, b'*')?;
        if count > i64::from(i32::MAX) {
            return Err(Stop::Malformed);
        }

        self.end = self.end.max(first);
        while self.words.len() < usize::try_from(count).unwrap_or(0) {
            let rest = &input[self.end..];
            let (length, start) = header(rest, b'$')?;
            let length =
                usize::try_from(length).ok().filter(|it| *it <= ARGUMENT_MAX).ok_or(Stop::Malformed)?;
            let word = rest.get(start..start + length + 2).ok_or(Stop::Incomplete)?;
            self.words.push(text_of(&word[..length]));
            self.end += start + word.len();
        }
        Ok(())
    }

    fn read_inline(&mut self, input: &[u8]) -> Result<(), Stop> {
        let length = line_length(input, b'\n')?;
        self.end = length + 1;

        let mut rest = input[..length].trim_ascii();
        while !rest.is_empty() {
            let (word, after) = inline_word(rest).ok_or(Stop::Malformed)?;
            self.words.push(text_of(&word));
            rest = after.trim_ascii_start();
        }
        Ok(())
    }
}

/// Whether the client speaks TLS, PostgreSQL or HTTP, so that it has been given the wrong address.
fn is_other_protocol(input: &[u8]) -> bool {
    let line = input.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let is_http = line.ends_with(b" HTTP/1.1\r") && line.windows(2).any(|pair| pair == b" /");
    is_http || matches!(input, [0x15 | 0x16, 0x03, ..] | [0, ..])
}

fn line_length(input: &[u8], terminator: u8) -> Result<usize, Stop> {
    let stop = if input.len() > LINE_MAX { Stop::Malformed } else { Stop::Incomplete };
    input.iter().position(|byte| *byte == terminator).ok_or(stop)
}

/// The number in a line such as `$5`, and the offset of the next line.
fn header(input: &[u8], kind: u8) -> Result<(i64, usize), Stop> {
    let length = line_length(input, b'\r')?;
    if input.len() < length + 2 {
        return Err(Stop::Incomplete);
    }
    if input[0] != kind {
        return Err(Stop::Malformed);
    }

    // Redis refuses `+1` and `01`.
    let digits = text_of(&input[1..length]);
    let number = digits.parse::<i64>().ok().filter(|number| number.to_string() == digits);
    Ok((number.ok_or(Stop::Malformed)?, length + 2))
}

/// The first word of an inline command, and the rest. `None` if its quotes are unbalanced.
fn inline_word(line: &[u8]) -> Option<(Vec<u8>, &[u8])> {
    let plain = line.iter().position(|byte| b" \t\r\"'".contains(byte)).unwrap_or(line.len());
    let mut word = line[..plain].to_vec();
    let Some(quote @ (b'"' | b'\'')) = line.get(plain).copied() else { return Some((word, &line[plain..])) };

    let mut rest = &line[plain + 1..];
    while *rest.first()? != quote {
        let (byte, length) = match (quote, rest) {
            (b'"', [b'\\', b'x', high, low, ..]) if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                (u8::from_str_radix(&text_of(&rest[2..4]), 16).ok()?, 4)
            }
            (b'"', [b'\\', escaped, ..]) => (unescape(*escaped), 2),
            (b'\'', [b'\\', b'\'', ..]) => (b'\'', 2),
            _ => (rest[0], 1),
        };
        word.push(byte);
        rest = &rest[length..];
    }
    rest.get(1).is_none_or(u8::is_ascii_whitespace).then_some((word, &rest[1..]))
}

fn unescape(letter: u8) -> u8 {
    match letter {
        b'n' => b'\n',
        b'r' => b'\r',
        b't' => b'\t',
        b'b' => 0x08,
        b'a' => 0x07,
        other => other,
    }
}

/// The bytes of a command. Its words may be binary.
pub(crate) fn command(words: &[impl AsRef<[u8]>]) -> BytesMut {
    let mut bytes = BytesMut::from(format!("*{}\r\n", words.len()).as_str());
    for word in words {
        let word = word.as_ref();
        bytes.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
        bytes.extend_from_slice(word);
        bytes.extend_from_slice(b"\r\n");
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The words of a command that arrives byte by byte.
    fn words(text: &str) -> Option<String> {
        let mut reader = CommandReader::default();
        let mut input = BytesMut::new();
        let command = text.bytes().find_map(|byte| {
            input.extend_from_slice(&[byte]);
            reader.next(&mut input).unwrap()
        });
        let command = command.unwrap();
        assert_eq!(command.bytes, text);
        command.words.map(|words| words.join("|"))
    }

    #[test]
    fn arrays_and_inline_commands_have_words() {
        for (text, expected) in [
            ("*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n", "GET|\r\n"),
            (" SET  a\"b c\\x41\\n\" 'it\\'s\\n' \"\"\n", "SET|ab cA\n|it's\\n|"),
            ("\r\n", ""),
            ("*-1\r\n", ""),
        ] {
            assert_eq!(words(text).unwrap(), expected);
        }
    }

    #[test]
    fn protocol_errors_have_no_words() {
        for text in ["*x\r\n", "*01\r\n", "*1\r\n\r\n", "*1\r\n$-1\r\n", "GET \"a\r\n", "GET 'a'b\r\n"] {
            assert_eq!(words(text), None);
        }
    }

    #[test]
    fn other_protocols_are_refused() {
        for text in ["GET / HTTP/1.1\r\n", "\x16\x03\x01", "\0\0\0\x08"] {
            assert!(CommandReader::default().next(&mut text.into()).is_err());
        }
    }
}
