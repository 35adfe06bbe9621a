//! Finds the end of a body, and collects its content as it arrives (RFC 9112, 6 and 7).

use super::content::CONTENT_MAX;
use super::head::Headers;
use crate::protocols::Breach;
use httparse::Status;

#[derive(Debug, Default)]
pub(super) struct Body {
    next: Part,
    /// At most [`CONTENT_MAX`] bytes, without the framing of chunks.
    pub(super) content: Vec<u8>,
    pub(super) trailers: Headers,
}

/// What comes next in a body. Numbers count the bytes that are missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Part {
    Content(u64),
    UntilClose,
    ChunkSize,
    Chunk(u64),
    ChunkEnd,
    Trailers,
    #[default]
    End,
}

impl Body {
    /// The body that headers announce, if they say where it ends.
    pub(super) fn delimited_by(headers: &Headers) -> Result<Option<Self>, Breach> {
        let coding = headers.list("transfer-encoding").into_iter().rfind(|it| it != "identity");
        let lengths = headers.list("content-length");
        let next = match (coding.as_deref(), lengths.first()) {
            (Some("chunked"), _) => Part::ChunkSize,
            (None, Some(first)) => match first.parse::<u64>() {
                Ok(length) if lengths.iter().all(|it| it == first) => Part::Content(length),
                _ => return Err(Breach::at(format!("content-length: {}", lengths.join(", ")).as_bytes())),
            },
            _ => return Ok(None),
        };
        Ok(Some(Self { next, ..Self::default() }))
    }

    pub(super) fn until_close() -> Self {
        Self { next: Part::UntilClose, ..Self::default() }
    }

    pub(super) fn ends_with_connection(&self) -> bool {
        self.next == Part::UntilClose
    }

    pub(super) fn is_complete(&self) -> bool {
        self.next == Part::End
    }

    /// Reads on. Returns how many bytes it has used.
    pub(super) fn read(&mut self, bytes: &[u8]) -> Result<usize, Breach> {
        let mut used = 0;
        while let Some((length, next)) = self.read_part(&bytes[used..])? {
            used += length;
            self.next = next;
        }
        Ok(used)
    }

    /// Returns how many bytes it has used and what follows them, unless it can make no progress.
    fn read_part(&mut self, bytes: &[u8]) -> Result<Option<(usize, Part)>, Breach> {
        Ok(match self.next {
            Part::End => None,
            Part::Content(0) => Some((0, Part::End)),
            Part::Chunk(0) => Some((0, Part::ChunkEnd)),
            _ if bytes.is_empty() => None,
            Part::Content(missing) => Some(self.take_content(bytes, missing, Part::Content)),
            Part::Chunk(missing) => Some(self.take_content(bytes, missing, Part::Chunk)),
            Part::UntilClose => Some(self.take_content(bytes, u64::MAX, |_| Part::UntilClose)),
            Part::ChunkSize => match httparse::parse_chunk_size(bytes).map_err(|_| Breach::at(bytes))? {
                Status::Complete((length, 0)) => Some((length, Part::Trailers)),
                Status::Complete((length, size)) => Some((length, Part::Chunk(size))),
                Status::Partial => None,
            },
            Part::ChunkEnd => match bytes {
                [b'\r'] => None,
                [b'\r', b'\n', ..] => Some((2, Part::ChunkSize)),
                _ => return Err(Breach::at(bytes)),
            },
            Part::Trailers => {
                let Some((trailers, length)) = Headers::parse(bytes)? else { return Ok(None) };
                self.trailers = trailers;
                Some((length, Part::End))
            }
        })
    }

    fn take_content(&mut self, bytes: &[u8], missing: u64, rest: fn(u64) -> Part) -> (usize, Part) {
        let length = bytes.len().min(usize::try_from(missing).unwrap_or(usize::MAX));
        let kept = length.min(CONTENT_MAX - self.content.len());
        self.content.extend_from_slice(&bytes[..kept]);
        (length, rest(missing - length as u64))
    }
}
