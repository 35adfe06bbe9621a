//! HTTP/1.0 and HTTP/1.1, as RFC 9112 describes them.
//!
//! The codec adds one message of its own: rules need the body of a request before the server may see that
//! request, so the codec says `100 Continue` in the server's place.

mod body;
mod content;
mod head;
mod show;
mod write;

pub(crate) use write::{request, response};

use super::{Answer, Breach, Codec, Outgoing, Request};
use body::Body;
use bytes::BytesMut;
use head::{RequestHead, ResponseHead, allows_body};
use std::collections::VecDeque;
use std::mem::take;

const CONTINUE: &str = "HTTP/1.1 100 Continue\r\n\r\n";

#[derive(Debug, Default)]
pub(crate) struct Http {
    /// The request whose body is arriving.
    request: Option<(RequestHead, Body)>,
    /// How many bytes of the client's input have been read. They stay there until the request is complete.
    request_length: usize,
    /// Whether the client has been told to send the body of `request`.
    has_continued: bool,
    /// The requests without a response, the oldest first.
    pending: VecDeque<Pending>,
    /// The response whose body is arriving.
    response: Option<(ResponseHead, Body)>,
    /// How many bytes of the server's input have been read, including interim responses.
    response_length: usize,
    /// Whether the connection has switched to another protocol.
    is_tunnel: bool,
}

/// What a request means for its response.
#[derive(Clone, Copy, Debug, Default)]
struct Pending {
    is_head: bool,
    is_last: bool,
    is_upgrade: bool,
    /// Whether the client has got the codec's `100 Continue`, so that the server's would be a second one.
    has_continued: bool,
}

impl Http {
    fn read_request_head(&mut self, input: &[u8]) -> Result<(), Breach> {
        let Some((head, length)) = RequestHead::parse(input)? else { return Ok(()) };
        if head.method == "CONNECT" {
            return Err(Breach::Tls);
        }

        let body = Body::delimited_by(&head.headers)?.unwrap_or_default();
        self.request = Some((head, body));
        self.request_length = length;
        Ok(())
    }

    fn take_request(&mut self, input: &mut BytesMut) -> Option<Request> {
        let (head, body) = self.request.take_if(|(_, body)| body.is_complete())?;
        self.pending.push_back(Pending {
            is_head: head.method == "HEAD",
            is_last: head.is_last(),
            is_upgrade: head.headers.get("upgrade").is_some(),
            has_continued: take(&mut self.has_continued),
        });

        let line = show::request(&head, show::body(&head.headers, body.content));
        Some(Request {
            bytes: input.split_to(take(&mut self.request_length)),
            line: Some(line),
            headers: head.headers.0,
            ..Request::default()
        })
    }

    /// Reads interim responses, and the head of the final one.
    fn read_response_head(&mut self, input: &mut BytesMut) -> Result<(), Breach> {
        let pending = self.pending.front().copied().unwrap_or_default();
        while self.response.is_none() {
            let Some((head, length)) = ResponseHead::parse(&input[self.response_length..])? else { break };
            if head.status == 100 && pending.has_continued {
                let rest = input.split_off(self.response_length);
                input.extend_from_slice(&rest[length..]);
                continue;
            }
            // A tunnel would hide all further requests from the rules.
            if head.status == 101 && head.headers.lists("upgrade", "h2c") {
                return Err(Breach::at(b"upgrade: h2c"));
            }

            self.response_length += length;
            if !head.is_interim() {
                let body = if allows_body(head.status) && !pending.is_head {
                    Body::delimited_by(&head.headers)?.unwrap_or_else(Body::until_close)
                } else {
                    Body::default()
                };
                self.response = Some((head, body));
            }
        }
        Ok(())
    }

    fn take_answer(&mut self, input: &mut BytesMut, has_ended: bool) -> Option<Answer> {
        let (head, body) = self
            .response
            .take_if(|(_, body)| body.is_complete() || has_ended && body.ends_with_connection())?;
        let pending = self.pending.pop_front().unwrap_or_default();

        self.is_tunnel = head.status == 101;
        let is_last =
            body.ends_with_connection() || head.headers.end_connection(head.is_http_1_0 || pending.is_last);
        let text = show::body(&head.headers, body.content);
        let line = show::response(&head, text.clone());
        let mut headers = head.headers.0;
        headers.extend(body.trailers.0);

        Some(Answer {
            bytes: input.split_to(take(&mut self.response_length)),
            line,
            headers,
            cells: vec![Some(text)],
            is_error: head.status >= 400,
            is_last: is_last && !self.is_tunnel,
            ..Answer::default()
        })
    }
}

impl Codec for Http {
    fn request(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<Option<Request>, Breach> {
        if self.is_tunnel {
            out.to_server.unsplit(input.split());
            return Ok(None);
        }
        // Only the response tells which protocol comes next.
        if self.pending.back().is_some_and(|pending| pending.is_upgrade) {
            return Ok(None);
        }

        if self.request.is_none() {
            self.read_request_head(input)?;
        }
        let Some((head, body)) = &mut self.request else { return Ok(None) };
        self.request_length += body.read(&input[self.request_length..])?;

        if !body.is_complete() && head.expects_continue() && !self.has_continued {
            // As an exchange of its own, it stays behind the responses to earlier requests.
            self.has_continued = true;
            let answer = Answer { bytes: CONTINUE.into(), ..Answer::default() };
            return Ok(Some(Request { answer: Some(answer), ..Request::default() }));
        }
        Ok(self.take_request(input))
    }

    fn answer(&mut self, input: &mut BytesMut, has_ended: bool) -> Result<Option<Answer>, Breach> {
        self.read_response_head(input)?;
        if let Some((_, body)) = &mut self.response {
            self.response_length += body.read(&input[self.response_length..])?;
        }
        Ok(self.take_answer(input, has_ended))
    }

    fn stream(&mut self, input: &mut BytesMut, out: &mut Outgoing) {
        out.to_client.unsplit(input.split_to(take(&mut self.response_length)));
    }

    fn idle(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<(), Breach> {
        out.to_client.unsplit(input.split());
        Ok(())
    }

    fn is_tunnel(&self) -> bool {
        self.is_tunnel
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_read_once_it_is_whole() {
        let text = "POST /a%20b?q=1+2 HTTP/1.1\r\nHost: h\r\nAuthorization: secret\r\nX-B: 2\r\nX-A: 1\r\n\
                    Content-Type: application/x-www-form-urlencoded\r\nTransfer-Encoding: chunked\r\n\r\n\
                    4\r\nz=1&\r\n5\r\na=%2F\r\n0\r\n\r\n";
        let read = |text: &str| Http::default().request(&mut text.into(), &mut Outgoing::default()).unwrap();
        assert!((0..text.len()).all(|end| read(&text[..end]).is_none()));
        let request = read(&format!("{text}GET")).unwrap();
        assert_eq!(request.line.unwrap(), "POST /'a b'?q='1 2' a=/&z=1 x-a: 1; x-b: 2;");
        assert_eq!(request.bytes, text);
    }

    #[test]
    fn a_response_without_a_length_ends_with_its_connection() {
        let mut input =
            "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 302 Found\r\nLocation: /home\r\n\r\nsee\n  there".into();
        assert!(Http::default().answer(&mut input, false).unwrap().is_none());
        let answer = Http::default().answer(&mut input, true).unwrap().unwrap();
        assert_eq!((answer.line.as_str(), answer.is_last), ("302 see there location: /home;", true));
    }

    const CHUNKED: &str = "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n\
                           2;a=b\r\nab\r\n1\r\nc\r\n0\r\nX-Sum: 3\r\n\r\n";

    #[test]
    fn a_response_that_is_streamed_byte_by_byte_stays_whole() {
        let mut codec = Http::default();
        let mut input = BytesMut::new();
        let mut out = Outgoing::default();
        let answer = CHUNKED.bytes().find_map(|byte| {
            codec.stream(&mut input, &mut out);
            input.extend_from_slice(&[byte]);
            codec.answer(&mut input, false).unwrap()
        });

        let answer = answer.unwrap();
        assert_eq!(answer.line, "200 abc");
        assert_eq!(answer.headers[1], ("x-sum".to_owned(), "3".to_owned()));
        assert_eq!(answer.bytes, "X-Sum: 3\r\n\r\n");
        out.to_client.unsplit(answer.bytes);
        assert_eq!(out.to_client, CHUNKED);
    }

    #[test]
    fn a_truncated_response_is_no_answer() {
        for end in 0..CHUNKED.len() {
            assert!(Http::default().answer(&mut BytesMut::from(&CHUNKED[..end]), true).unwrap().is_none());
        }
    }

    #[test]
    fn a_response_that_cannot_be_followed_is_refused() {
        for text in [
            "HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc",
            "HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n",
        ] {
            assert!(Http::default().answer(&mut text.into(), false).is_err(), "{text}");
        }
    }
}
