use bytes::{Buf, BytesMut};
use serde::Serialize;
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt};

/// The greatest number of bytes that are read at once.
const CHUNK: usize = 64 << 10;

/// The frames that arrive on a connection.
pub(crate) struct Frames<R> {
    reader: R,
    buffer: BytesMut,
    /// The length of the frame that was returned last. It is still in the buffer.
    returned: usize,
    /// The longest frame to accept, in bytes.
    max: usize,
}

impl<R: AsyncRead + Unpin> Frames<R> {
    pub(crate) fn new(reader: R, max: usize) -> Self {
        Self { reader, buffer: BytesMut::new(), returned: 0, max }
    }

    /// Changes the greatest length that is accepted.
    pub(crate) fn accept(&mut self, max: usize) {
        self.max = max;
    }

    /// The next frame that has arrived in full.
    ///
    /// # Errors
    /// [`io::ErrorKind::InvalidData`] if it is longer than allowed.
    pub(crate) fn next(&mut self) -> io::Result<Option<&[u8]>> {
        self.buffer.advance(std::mem::take(&mut self.returned));
        let Some((len, rest)) = self.buffer.split_first_chunk::<4>() else { return Ok(None) };
        let len = u32::from_le_bytes(*len) as usize;
        if len > self.max {
            let reason = format!("a frame of {len} bytes, where {} are allowed", self.max);
            return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
        }
        let Some(frame) = rest.get(..len) else { return Ok(None) };
        self.returned = 4 + len;
        Ok(Some(frame))
    }

    /// The length of the frame that is still arriving, if enough of it is there to know.
    pub(crate) fn arriving(&self) -> Option<usize> {
        let (len, _) = self.buffer.get(self.returned..)?.split_first_chunk::<4>()?;
        Some(u32::from_le_bytes(*len) as usize)
    }

    /// Waits for more bytes. The buffer grows as they arrive, never by an announced length.
    ///
    /// # Errors
    /// [`io::ErrorKind::UnexpectedEof`] at the end of the stream, or why it broke.
    pub(crate) async fn more(&mut self) -> io::Result<()> {
        self.buffer.reserve(CHUNK);
        match self.reader.read_buf(&mut self.buffer).await? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(()),
        }
    }

    /// The next frame, as a value.
    ///
    /// # Errors
    /// If the stream ends or breaks, or the frame is not such a value.
    pub(crate) async fn read<T: serde::de::DeserializeOwned>(&mut self) -> io::Result<T> {
        while self.next()?.is_none() {
            self.more().await?;
        }
        // `next` has found the frame, which is at the front of the buffer.
        let frame = self.buffer.get(4..self.returned).unwrap_or_default();
        decode(frame)
    }
}

/// Reads a value that must take up all of the bytes.
pub(crate) fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Ok(value),
        Ok(_) => Err(io::Error::new(io::ErrorKind::InvalidData, "a frame with bytes left over")),
        Err(error) => Err(undecodable(error)),
    }
}

/// Reads a value from the beginning of the bytes.
pub(crate) fn decode_front<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    let read = postcard::take_from_bytes(bytes);
    read.map(|(value, _)| value).map_err(undecodable)
}

pub(crate) fn malformed(why: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("a frame that is no message: {why}"))
}

/// The decoder's own errors are names that mean nothing to an operator.
pub(crate) fn undecodable(_: impl std::error::Error) -> io::Error {
    malformed("its bytes cannot be decoded")
}

/// Appends a frame, and returns its length in bytes.
pub(crate) fn encode<T: Serialize>(buffer: &mut Vec<u8>, value: &T) -> usize {
    let start = buffer.len();
    buffer.extend_from_slice(&[0; 4]);
    // This cannot fail: the buffer is a vector, and all values of the language can be serialized.
    let _ = postcard::to_extend(value, buffer);
    let len = buffer.len() - start - 4;
    if let Some(head) = buffer.get_mut(start..start + 4) {
        head.copy_from_slice(&(len as u32).to_le_bytes());
    }
    len
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn frames_arrive_whole_however_they_are_cut() {
        let mut bytes = Vec::new();
        let sent = ["", "a", "longer than the others"];
        for text in sent {
            encode(&mut bytes, &text);
        }
        for cut in 0..=bytes.len() {
            let (front, back) = bytes.split_at(cut);
            let mut frames = Frames::new(AsyncReadExt::chain(front, back), 100);
            for text in sent {
                assert_eq!(frames.read::<String>().await.unwrap(), text);
            }
            assert_eq!(frames.read::<String>().await.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
        }
    }

    #[tokio::test]
    async fn a_huge_length_takes_no_memory() {
        let mut frames = Frames::new(&[255_u8; 64][..], 1 << 20);
        assert_eq!(frames.read::<String>().await.unwrap_err().kind(), io::ErrorKind::InvalidData);
        assert!(frames.buffer.capacity() <= CHUNK);
    }

    #[test]
    fn bytes_after_a_value_are_refused() {
        assert!(decode::<u8>(&[1]).is_ok());
        assert!(decode::<u8>(&[1, 2]).is_err());
        assert!(decode::<u8>(&[]).is_err());
    }
}
