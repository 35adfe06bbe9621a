//! The messages that the driver writes itself.

use super::head::{RequestHead, allows_body};
use crate::lines::fill::Message;
use bytes::BytesMut;

/// The bytes of a request to a host.
pub(crate) fn request(message: &Message, host: &str) -> BytesMut {
    let length = message.body.len().to_string();
    let defaults = vec![("host", host), ("connection", "close"), ("content-length", length.as_str())];
    encode(&format!("{} HTTP/1.1", message.head), message, defaults)
}

/// The bytes of a played response to a request. The codec drops a body that the response must not have.
pub(crate) fn response(message: &Message, request: &[u8]) -> BytesMut {
    let length = message.body.len().to_string();
    let mut defaults = Vec::new();
    if message.head.parse::<u16>().is_ok_and(allows_body) {
        defaults.push(("content-length", length.as_str()));
    }
    match RequestHead::parse(request) {
        Ok(Some((head, _))) if head.is_last() => defaults.push(("connection", "close")),
        Ok(Some((head, _))) if head.is_http_1_0 => defaults.push(("connection", "keep-alive")),
        _ => {}
    }
    encode(&format!("HTTP/1.1 {} Played", message.head), message, defaults)
}

/// `defaults` are headers that the message can replace.
fn encode(first_line: &str, message: &Message, mut defaults: Vec<(&str, &str)>) -> BytesMut {
    let Message { headers, body, .. } = message;
    if !body.is_empty() {
        defaults.push(("content-type", message.content_type));
    }
    defaults.retain(|(name, _)| !headers.iter().any(|(given, _)| given.eq_ignore_ascii_case(name)));

    let added = defaults.iter().map(|(name, value)| format!("{name}: {value}\r\n"));
    let given = headers.iter().map(|(name, value)| format!("{name}: {value}\r\n"));
    let lines: String = added.chain(given).collect();
    format!("{first_line}\r\n{lines}\r\n{body}").as_str().into()
}
