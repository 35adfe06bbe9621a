//! HTTP/1.1. A request is shown as its method, target, body and headers, and a response as its status and body.

use super::{Answer, Breach, Codec, Outgoing, Request, text_of};
use crate::lines::as_value;
use crate::lines::fill::{Message, is_json};
use bytes::BytesMut;
use httparse::Status;
use percent_encoding::percent_decode_str;
use std::collections::VecDeque;

const HEADERS_MAX: usize = 200;

/// Headers that say nothing about what a request does, or that are secret. Lines leave them out.
fn is_hidden(name: &str) -> bool {
    const NAMES: [&str; 8] =
        ["host", "connection", "keep-alive", "expect", "transfer-encoding", "te", "cookie", "authorization"];
    NAMES.contains(&name)
        || ["accept", "content-", "sec-fetch-", "proxy-"].iter().any(|start| name.starts_with(start))
        || ["user-agent", "telemetry", "api-key", "apikey", "auth-token", "access-token", "secret"]
            .iter()
            .any(|end| name.ends_with(end))
}

#[derive(Debug, Default)]
pub(crate) struct Http {
    /// For each request without an answer, whether its method is `HEAD`.
    heads: VecDeque<bool>,
    /// Whether the client has been told to send the body of the next request.
    has_continued: bool,
}

/// Headers, with their names in lower case.
struct Headers(Vec<(String, String)>);

/// A complete body, and the length of its message.
struct Body {
    content: Vec<u8>,
    end: usize,
}

impl Headers {
    fn of(parsed: &[httparse::Header<'_>]) -> Self {
        Self(parsed.iter().map(|header| (header.name.to_lowercase(), text_of(header.value))).collect())
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.trim())
    }

    fn has(&self, name: &str, part: &str) -> bool {
        self.get(name).is_some_and(|value| value.to_lowercase().contains(part))
    }

    /// Whether they say where the body ends.
    fn delimit_body(&self) -> bool {
        self.has("transfer-encoding", "chunked") || self.get("content-length").is_some()
    }

    fn body(&self, message: &[u8], start: usize) -> Result<Option<Body>, Breach> {
        if self.has("transfer-encoding", "chunked") {
            return chunks(message, start);
        }
        let length: u32 =
            self.get("content-length").unwrap_or("0").parse().map_err(|_| Breach::at(message))?;
        let end = start + length as usize;
        Ok(message.get(start..end).map(|content| Body { content: content.to_vec(), end }))
    }

    /// A body in one line. The fields of a form are decoded and sorted.
    fn show(&self, body: &[u8]) -> String {
        if self.get("content-encoding").is_some_and(|encoding| encoding != "identity") {
            return "(compressed)".to_owned();
        }
        let text = text_of(body);
        if !self.has("content-type", "urlencoded") || is_json(&text) {
            return text.lines().map(str::trim).collect::<Vec<_>>().join(" ");
        }
        let mut fields = form(&text);
        fields.sort();
        fields.join("&")
    }
}

fn chunks(message: &[u8], mut at: usize) -> Result<Option<Body>, Breach> {
    let mut parts = Vec::new();
    loop {
        let Some(rest) = message.get(at..) else { return Ok(None) };
        let Status::Complete((start, size)) =
            httparse::parse_chunk_size(rest).map_err(|_| Breach::at(rest))?
        else {
            return Ok(None);
        };
        let size = u32::try_from(size).map_err(|_| Breach::at(rest))? as usize;
        if size == 0 {
            let trailers =
                httparse::parse_headers(&rest[start..], &mut [httparse::EMPTY_HEADER; HEADERS_MAX]).map(
                    |parsed| if let Status::Complete((length, _)) = parsed { Some(length) } else { None },
                );
            let length = trailers.map_err(|_| Breach::at(rest))?;
            return Ok(length.map(|length| Body { content: parts.concat(), end: at + start + length }));
        }
        parts.extend(rest.get(start..start + size));
        at += start + size + "\r\n".len();
    }
}

fn form(text: &str) -> Vec<String> {
    let field = |text: &str| match url::form_urlencoded::parse(text.as_bytes()).next() {
        Some((name, value)) if text.contains('=') => format!("{name}={}", as_value(&value)),
        _ => text.to_owned(),
    };
    text.split('&').map(field).collect()
}

fn target(text: &str) -> String {
    let (path, query) = text.split_once('?').map_or((text, None), |(path, query)| (path, Some(query)));
    let segment = |text: &str| {
        if text.contains('%') {
            as_value(&percent_decode_str(text).decode_utf8_lossy())
        } else {
            text.to_owned()
        }
    };
    let path = path.split('/').map(segment).collect::<Vec<_>>().join("/");
    query.map_or_else(|| path.clone(), |query| format!("{path}?{}", form(query).join("&")))
}

fn line(parts: impl IntoIterator<Item = String>) -> String {
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ")
}

impl Codec for Http {
    fn request(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<Option<Request>, Breach> {
        let mut room = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut parsed = httparse::Request::new(&mut room);
        let Status::Complete(start) = parsed.parse(input).map_err(|_| Breach::at(input))? else {
            return Ok(None);
        };
        let method = parsed.method.unwrap_or_default().to_owned();
        if method == "CONNECT" {
            return Err(Breach::Tls);
        }
        let headers = Headers::of(parsed.headers);
        let Some(body) = headers.body(input, start)? else {
            if headers.has("expect", "100-continue") && !std::mem::replace(&mut self.has_continued, true) {
                out.to_client.extend_from_slice(b"HTTP/1.1 100 Continue\r\n\r\n");
            }
            return Ok(None);
        };
        self.has_continued = false;
        self.heads.push_back(method == "HEAD");
        let mut shown: Vec<_> = headers.0.iter().filter(|(name, _)| !is_hidden(name)).collect();
        shown.sort();
        let head = [method, target(parsed.path.unwrap_or_default()), headers.show(&body.content)];
        let line =
            line(head.into_iter().chain(shown.iter().map(|(name, value)| format!("{name}: {value};"))));
        Ok(Some(Request { bytes: input.split_to(body.end), line: Some(line), ..Request::default() }))
    }

    fn answer(&mut self, input: &mut BytesMut, has_ended: bool) -> Result<Option<Answer>, Breach> {
        loop {
            let mut room = [httparse::EMPTY_HEADER; HEADERS_MAX];
            let mut parsed = httparse::Response::new(&mut room);
            let Status::Complete(start) = parsed.parse(input).map_err(|_| Breach::at(input))? else {
                return Ok(None);
            };
            let status = parsed.code.unwrap_or_default();
            let headers = Headers::of(parsed.headers);
            let is_old = parsed.version == Some(0);
            if status == 100 || (102..200).contains(&status) {
                drop(input.split_to(start));
                continue;
            }
            let has_body = self.heads.front() != Some(&true) && !matches!(status, 101 | 204 | 304);
            let body = match (has_body, headers.delimit_body()) {
                (false, _) => Some(Body { content: Vec::new(), end: start }),
                (true, true) => headers.body(input, start)?,
                (true, false) => {
                    has_ended.then(|| Body { content: input[start..].to_vec(), end: input.len() })
                }
            };
            let Some(body) = body else { return Ok(None) };
            self.heads.pop_front();
            let text = headers.show(&body.content);
            let location =
                headers.get("location").filter(|_| status / 100 == 3).map(|to| format!("location: {to};"));
            return Ok(Some(Answer {
                bytes: input.split_to(body.end),
                line: line([status.to_string(), text.clone()].into_iter().chain(location)),
                cells: vec![Some(text)],
                is_error: status >= 400,
                is_last: is_old || headers.has("connection", "close") || has_body && !headers.delimit_body(),
            }));
        }
    }

    fn idle(&mut self, _: &mut BytesMut, _: &mut Outgoing) -> Result<(), Breach> {
        Ok(())
    }
}

/// The bytes of a request to a host.
pub(crate) fn request(message: &Message, host: &str) -> BytesMut {
    encode(&format!("{} HTTP/1.1", message.head), message, &[("host", host), ("connection", "close")])
}

/// The bytes of a response.
pub(crate) fn response(message: &Message) -> BytesMut {
    encode(&format!("HTTP/1.1 {} Played", message.head), message, &[])
}

/// `defaults` are headers that the message can replace.
fn encode(first_line: &str, message: &Message, defaults: &[(&str, &str)]) -> BytesMut {
    let Message { headers, body, .. } = message;
    let kind = match body {
        _ if is_json(body)
            || body.parse::<f64>().is_ok()
            || ["true", "false", "null"].contains(&body.as_str()) =>
        {
            "application/json"
        }
        _ if body.contains('=') => "application/x-www-form-urlencoded",
        _ => "text/plain; charset=utf-8",
    };
    let length = body.len().to_string();
    let about_body = [("content-length", length.as_str())]
        .into_iter()
        .chain((!body.is_empty()).then_some(("content-type", kind)));
    let is_given = |name: &str| headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name));
    let added = defaults.iter().copied().chain(about_body).filter(|(name, _)| !is_given(name));
    let all = added.chain(headers.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    let lines: String = all.map(|(name, value)| format!("{name}: {value}\r\n")).collect();
    format!("{first_line}\r\n{lines}\r\n{body}").as_str().into()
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
}
