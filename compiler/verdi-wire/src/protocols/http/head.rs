//! The first line and the headers of a message.

use crate::protocols::{Breach, text_of};
use httparse::{EMPTY_HEADER, Header, ParserConfig, Status};

/// Headers in their order, with their names in lower case.
#[derive(Debug, Default)]
pub(super) struct Headers(pub(super) Vec<(String, String)>);

#[derive(Debug)]
pub(super) struct RequestHead {
    pub(super) method: String,
    pub(super) target: String,
    pub(super) is_http_1_0: bool,
    pub(super) headers: Headers,
}

#[derive(Debug)]
pub(super) struct ResponseHead {
    pub(super) status: u16,
    pub(super) is_http_1_0: bool,
    pub(super) headers: Headers,
}

/// A part of a message with its length in bytes, or `None` if it is incomplete.
type Parsed<T> = Result<Option<(T, usize)>, Breach>;

impl Headers {
    fn of(parsed: &[Header<'_>]) -> Self {
        let field = |header: &Header<'_>| {
            (header.name.to_lowercase(), text_of(header.value).replace(['\r', '\n'], ""))
        };
        Self(parsed.iter().map(field).collect())
    }

    /// Reads the trailers that follow the last chunk.
    pub(super) fn parse(bytes: &[u8]) -> Parsed<Self> {
        with_room(bytes, |room| {
            Ok(match httparse::parse_headers(bytes, room)? {
                Status::Complete((length, parsed)) => Some((Self::of(parsed), length)),
                Status::Partial => None,
            })
        })
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.trim())
    }

    /// The elements of a list, in lower case. A list may be spread over several headers of one name.
    pub(super) fn list(&self, name: &str) -> Vec<String> {
        let named = self.0.iter().filter(|(known, _)| known == name);
        let elements = named.flat_map(|(_, value)| value.split(','));
        elements.map(|it| it.trim().to_lowercase()).filter(|it| !it.is_empty()).collect()
    }

    pub(super) fn lists(&self, name: &str, element: &str) -> bool {
        self.list(name).iter().any(|it| it == element)
    }

    /// Whether the connection ends after the message (RFC 9112, 9.3).
    pub(super) fn end_connection(&self, by_default: bool) -> bool {
        self.lists("connection", "close") || by_default && !self.lists("connection", "keep-alive")
    }
}

impl RequestHead {
    pub(super) fn parse(bytes: &[u8]) -> Parsed<Self> {
        with_room(bytes, |room| {
            let mut parsed = httparse::Request::new(room);
            let Status::Complete(length) = parsed.parse(bytes)? else { return Ok(None) };
            let head = Self {
                method: parsed.method.unwrap_or_default().to_owned(),
                target: parsed.path.unwrap_or_default().to_owned(),
                is_http_1_0: parsed.version == Some(0),
                headers: Headers::of(parsed.headers),
            };
            Ok(Some((head, length)))
        })
    }

    /// Whether the server is to close the connection after its response.
    pub(super) fn is_last(&self) -> bool {
        self.headers.end_connection(self.is_http_1_0)
    }

    /// Whether the client may wait for `100 Continue` before it sends the body.
    pub(super) fn expects_continue(&self) -> bool {
        !self.is_http_1_0 && self.headers.lists("expect", "100-continue")
    }
}

impl ResponseHead {
    /// Accepts the obsolete forms that clients accept too.
    pub(super) fn parse(bytes: &[u8]) -> Parsed<Self> {
        let mut config = ParserConfig::default();
        config.allow_obsolete_multiline_headers_in_responses(true);
        config.allow_spaces_after_header_name_in_responses(true);
        config.allow_multiple_spaces_in_response_status_delimiters(true);

        with_room(bytes, |room| {
            let mut parsed = httparse::Response::new(room);
            let Status::Complete(length) = config.parse_response(&mut parsed, bytes)? else {
                return Ok(None);
            };
            let head = Self {
                status: parsed.code.unwrap_or_default(),
                is_http_1_0: parsed.version == Some(0),
                headers: Headers::of(parsed.headers),
            };
            Ok(Some((head, length)))
        })
    }

    /// Whether another response to the same request follows.
    pub(super) fn is_interim(&self) -> bool {
        matches!(self.status, 100 | 102..=199)
    }
}

/// Whether a response with this status can have a body.
pub(super) fn allows_body(status: u16) -> bool {
    !matches!(status, 100..=199 | 204 | 304)
}

/// Calls `parse` with more and more room for headers, until they fit.
fn with_room<'b, T>(
    bytes: &'b [u8],
    parse: impl Fn(&mut [Header<'b>]) -> Result<T, httparse::Error>,
) -> Result<T, Breach> {
    const HEADERS_MAX: usize = 1 << 16;
    let mut count = 64;
    loop {
        let mut room: Vec<Header<'b>> = vec![EMPTY_HEADER; count];
        match parse(&mut room) {
            Err(httparse::Error::TooManyHeaders) if count < HEADERS_MAX => count *= 4,
            result => return result.map_err(|_| Breach::at(bytes)),
        }
    }
}
