//! Messages as tagged bytes, and their fields. The library reads only those of servers, and only in UTF-8.

use crate::protocols::Breach;
use bytes::{Buf, BytesMut};
use postgres_protocol::message::backend::{Header, Message};

/// The server refuses longer messages.
const LENGTH_MAX: usize = 1 << 30;

/// A whole message: its tag, its length and its body.
pub(super) struct Frame(BytesMut);

impl Frame {
    /// The tag of the next message, if that is complete.
    pub(super) fn peek(input: &[u8]) -> Result<Option<u8>, Breach> {
        Ok(Self::length(input)?.map(|_| input[0]))
    }

    pub(super) fn take(input: &mut BytesMut) -> Result<Option<Self>, Breach> {
        Ok(Self::length(input)?.map(|length| Self(input.split_to(length))))
    }

    fn length(input: &[u8]) -> Result<Option<usize>, Breach> {
        let Some(header) = Header::parse(input).map_err(|_| Breach::at(input))? else { return Ok(None) };
        let length = header.len() as usize + 1;
        // Any four letters are a length of more than 500 MB.
        let is_text = input[1..5].iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace());
        if !header.tag().is_ascii_alphanumeric() || length > LENGTH_MAX || is_text {
            return Err(Breach::at(input));
        }
        Ok(Some(length).filter(|length| *length <= input.len()))
    }

    pub(super) fn tag(&self) -> u8 {
        self.0[0]
    }

    /// Whether it is a notification or a changed setting. These messages of a server belong to no request.
    pub(super) fn is_asynchronous(&self) -> bool {
        matches!(self.tag(), b'A' | b'S')
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub(super) fn fields(&self) -> Fields<'_> {
        Fields(&self.0[5..])
    }

    /// The frame as a message of a server.
    pub(super) fn message(&self) -> Result<Message, Breach> {
        Message::parse(&mut self.0.clone()).ok().flatten().ok_or_else(|| self.garbled())
    }

    pub(super) fn garbled(&self) -> Breach {
        Breach::at(&self.0)
    }
}

/// The rest of a body. Each method returns `None` if it is too short.
pub(super) struct Fields<'f>(pub(super) &'f [u8]);

impl<'f> Fields<'f> {
    pub(super) fn byte(&mut self) -> Option<u8> {
        self.0.try_get_u8().ok()
    }

    pub(super) fn short(&mut self) -> Option<u16> {
        self.0.try_get_u16().ok()
    }

    pub(super) fn long(&mut self) -> Option<u32> {
        self.0.try_get_u32().ok()
    }

    pub(super) fn text(&mut self) -> Option<String> {
        let end = self.0.iter().position(|byte| *byte == 0)?;
        let text = String::from_utf8_lossy(&self.0[..end]).into_owned();
        self.0 = &self.0[end + 1..];
        Some(text)
    }

    /// A value, or `NULL`.
    pub(super) fn value(&mut self) -> Option<Option<&'f [u8]>> {
        let Ok(length) = usize::try_from(self.0.try_get_i32().ok()?) else { return Some(None) };
        self.0.split_off(..length).map(Some)
    }

    /// A count, and so many items.
    pub(super) fn list<T>(&mut self, item: fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.short()?).map(|_| item(self)).collect()
    }
}
