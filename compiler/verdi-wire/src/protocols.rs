//! Cuts the bytes of a connection into requests and answers, and shows each as a line.
//!
//! A codec does no I/O, and bytes are passed on as they came. Only `redis::Scripts` knows about rules.
//!
//! A `Link` only delays bytes, and a codec decodes a copy of them. Requests in a pipeline are classified
//! before they run. So the state of a transaction is first predicted, and then corrected by the server's
//! answer.
//!
//! The reader of RESP is our own, because `redis-protocol` refuses some valid replies.
//! `verdic/tests/system/drive/transparency.rs` compares what clients receive with and without the proxy.

pub(crate) mod http;
pub(crate) mod postgres;
pub(crate) mod redis;

use bytes::BytesMut;
use verdi_lines::term::Cell;

/// Reads both directions of one connection. The server gets its requests one at a time, in their order.
pub(crate) trait Codec {
    /// Takes the next request from what the client has sent, if it is complete.
    fn request(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<Option<Request>, Breach>;

    /// Takes the answer to the oldest request from what the server has sent, if it is complete. `has_ended` says
    /// that no more will come.
    fn answer(&mut self, input: &mut BytesMut, has_ended: bool) -> Result<Option<Answer>, Breach>;

    /// Passes on the part of an incomplete answer that has come so far.
    fn stream(&mut self, _input: &mut BytesMut, _out: &mut Outgoing) {}

    /// Whether the connection has switched to another protocol, whose bytes pass unread.
    fn is_tunnel(&self) -> bool {
        false
    }

    /// Passes on what the server sends while it has no request.
    fn idle(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<(), Breach>;

    /// Whether the server takes a request now.
    fn is_ready(&self) -> bool {
        true
    }

    /// Called when the client has closed the connection.
    fn hang_up(&self) -> Result<(), Breach> {
        Ok(())
    }

    /// What is known of the connection.
    fn session(&self) -> Option<&Session> {
        None
    }

    /// The database in which the server will run the oldest request that it has yet to get.
    fn next_database(&self) -> Option<&str> {
        self.session()?.database.as_deref()
    }

    /// Has the server run statements, without a word to the client. It is not ready until it has.
    fn interject(&mut self, _statements: &[&str], _out: &mut Outgoing) {}
}

/// Bytes that are still to be sent.
#[derive(Debug, Default)]
pub(crate) struct Outgoing {
    pub(crate) to_client: BytesMut,
    pub(crate) to_server: BytesMut,
}

#[derive(Debug, Default)]
pub(crate) struct Request {
    pub(crate) bytes: BytesMut,
    /// `None` for the housekeeping of drivers, which no rule sees.
    pub(crate) line: Option<String>,
    /// All its statements of SQL, in order.
    pub(crate) statements: Vec<String>,
    /// A line of SQL with the prefixes of its names.
    pub(crate) qualified: Option<String>,
    /// The headers of an HTTP request that patterns may match.
    pub(crate) headers: Vec<(String, String)>,
    /// The start of a binary value in its line that could not be decoded.
    pub(crate) undecoded: Option<String>,
    pub(crate) boundaries: Boundaries,
    /// Whether it only asks the server to close the connection.
    pub(crate) is_farewell: bool,
    /// Whether it may read or change the database of its connection.
    pub(crate) uses_database: bool,
    /// Its answer, if the server is not to see it.
    pub(crate) answer: Option<Answer>,
}

/// What a request does to the transaction of its connection, if all its statements succeed.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Boundaries {
    /// Whether the request ends a transaction.
    pub(crate) ends: bool,
    /// Whether its line consists of the statement that does so.
    pub(crate) is_only_end: bool,
    /// Whether that statement begins another transaction with the same modes.
    pub(crate) chains: bool,
    /// The `BEGIN` that the request leaves open.
    pub(crate) begins: Option<String>,
}

/// What the server reports about the transaction in an answer.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Outcome {
    /// Whether a `BEGIN` has run.
    pub(crate) has_begun: bool,
    /// Whether a statement has answered `COMMIT`, `ROLLBACK` or `PREPARE TRANSACTION`.
    pub(crate) has_ended: bool,
    /// Whether a transaction is open afterwards. The server does not say so in the middle of a pipeline.
    pub(crate) is_open: Option<bool>,
    pub(crate) copy_failure: Option<CopyFailure>,
}

/// A `COPY` has failed since the last answer, while its data was still coming.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CopyFailure {
    /// Whether its transaction has ended since.
    pub(crate) is_over: bool,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Answer {
    pub(crate) bytes: BytesMut,
    pub(crate) line: String,
    /// The values of its result, row after row.
    pub(crate) cells: Vec<Cell>,
    /// The headers of an HTTP response that patterns may match.
    pub(crate) headers: Vec<(String, String)>,
    /// The start of a binary value in its line that could not be decoded.
    pub(crate) undecoded: Option<String>,
    /// The command tags of the statements of SQL that have succeeded, such as `UPDATE 1`.
    pub(crate) tags: Vec<String>,
    pub(crate) outcome: Outcome,
    pub(crate) is_error: bool,
    /// Whether the connection ends with it.
    pub(crate) is_last: bool,
}

impl Answer {
    /// The line of [`Self::closed`].
    pub(crate) const CLOSED: &str = "closed";

    /// That of a server which has closed the connection instead.
    pub(crate) fn closed() -> Self {
        Self { line: Self::CLOSED.to_owned(), is_error: true, is_last: true, ..Self::default() }
    }
}

/// Who is connected to a server of PostgreSQL or Redis.
#[derive(Clone, Debug, Default)]
pub(crate) struct Session {
    pub(crate) user: Option<String>,
    pub(crate) database: Option<String>,
    /// The settings that a client of PostgreSQL has logged in with, such as `options` and `search_path`.
    pub(crate) options: Vec<(String, String)>,
    /// Whether the client is known to use `database`: PostgreSQL has admitted it there, or it has sent Redis a
    /// `SELECT` or a command that uses the database.
    pub(crate) has_logged_in: bool,
    /// The process of the server.
    pub(crate) backend: Option<i32>,
    /// Why the server has refused the connection.
    pub(crate) refusal: Option<String>,
}

/// Why a connection cannot be followed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Breach {
    /// The peer wants encryption.
    Tls,
    /// These bytes, as text, are no message of the protocol.
    Garbled(String),
    /// A client uses SQL to fetch from a portal whose rows the codec holds.
    SharedPortal,
}

impl Breach {
    fn at(bytes: &[u8]) -> Self {
        // An error shows only the start of the first line, but a secret there has to be whole to be masked.
        const KEPT_MAX: usize = 1 << 14;
        let kept = &bytes[..bytes.len().min(KEPT_MAX)];
        let line = kept.split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default();
        match bytes {
            // A handshake or an alert.
            [0x15 | 0x16, 0x03, ..] => Self::Tls,
            _ => Self::Garbled(line.escape_ascii().to_string()),
        }
    }
}

/// Bytes as text. What is no UTF-8 is shown in hexadecimal, so that different values stay different.
fn text_of(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| format!("\\x{}", hex(bytes)), str::to_owned)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    /// Parts of messages of all three protocols.
    const PARTS: [&[u8]; 18] = [
        b"\0\0\0\x09\0\x03\0\0\0",
        b"Z\0\0\0\x05I",
        b"Q\0\0\0\x06a\0",
        b"B\0\0\0\x08",
        b"P\0\0\0\x08",
        b"D\0\0\0\x08",
        b"E\0\0\0\x08",
        b"T\0\0\0\x08",
        b"S\0\0\0\x04",
        b"\0\0",
        b"\xff\xff",
        b"*1\r\n",
        b"$1\r\na\r\n",
        b"%1\r\n",
        b"\r\n",
        b"POST / HTTP/1.1\r\n",
        b"HTTP/1.1 200 OK\r\n",
        b"transfer-encoding: chunked\r\n\r\nffffffffffffffff",
    ];

    fn bytes() -> impl Strategy<Value = BytesMut> {
        prop::collection::vec(prop::sample::select(&PARTS[..]), 0..10)
            .prop_map(|parts| parts.concat()[..].into())
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 4000, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_bytes_are_taken_or_left_or_refused(requests in bytes(), answers in bytes()) {
            let mut postgres = postgres::Postgres::default();
            postgres.request(&mut PARTS[0].into(), &mut Outgoing::default()).unwrap();
            let codecs: [Box<dyn Codec>; 3] = [Box::new(postgres), Box::<redis::Redis>::default(), Box::<http::Http>::default()];
            for mut codec in codecs {
                let (mut requests, mut answers, out) = (requests.clone(), answers.clone(), &mut Outgoing::default());
                let mut count = 0;
                while let Ok(Some(_)) = codec.request(&mut requests, out) {
                    let _ = codec.answer(&mut answers, true);
                    count += 1;
                    prop_assert!(count < 100, "a codec makes requests of nothing");
                }
                let _ = codec.idle(&mut answers, out);
            }
        }
    }
}
