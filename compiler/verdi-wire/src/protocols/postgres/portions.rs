//! The rows of a write, for a client that asks for only some at a time.
//!
//! The server runs a write with `RETURNING` to its end, whatever the limit, but counts only the rows that it
//! sends. So the codec fetches all rows, and hands them to the client as the server would have.

use super::frames::Frame;
use bytes::{BufMut, BytesMut};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

/// The limit that the server gets instead of the client's. With 0, it would take the portal for finished.
pub(super) const ALL_ROWS: [u8; 4] = i32::MAX.to_be_bytes();

const PORTAL_SUSPENDED: &[u8] = b"s\0\0\0\x04";

/// What one `Execute` of a write gives to the client.
#[derive(Clone, Default)]
pub(super) struct Portion {
    /// The rows that the client has yet to get. All executions of a portal share them.
    rest: Rc<RefCell<VecDeque<BytesMut>>>,
    pub(super) limit: Option<usize>,
    /// Whether the portal has run before.
    pub(super) is_resumed: bool,
}

impl Portion {
    pub(super) fn holds_rows(&self) -> bool {
        !self.rest.borrow().is_empty()
    }

    /// Passes on a message of the server.
    pub(super) fn relay(&self, frame: &Frame, out: &mut BytesMut) {
        let mut rest = self.rest.borrow_mut();
        match frame.tag() {
            b'D' if self.limit.is_some() => rest.push_back(frame.bytes().into()),
            b'C' => {
                let count = rest.len().min(self.limit.unwrap_or(usize::MAX));
                out.extend(rest.drain(..count).flatten());
                if self.limit == Some(count) {
                    out.extend_from_slice(PORTAL_SUSPENDED);
                } else if self.is_resumed {
                    write_completion(frame, count, out);
                } else {
                    out.extend_from_slice(frame.bytes());
                }
            }
            _ => out.extend_from_slice(frame.bytes()),
        }
    }
}

/// Writes a `CommandComplete` with another number of rows.
fn write_completion(frame: &Frame, count: usize, out: &mut BytesMut) {
    let old = frame.fields().text().unwrap_or_default();
    let tag = format!("{}{count}\0", old.trim_end_matches(|sign: char| sign.is_ascii_digit()));
    out.put_u8(b'C');
    out.put_u32(tag.len() as u32 + 4);
    out.extend_from_slice(tag.as_bytes());
}
