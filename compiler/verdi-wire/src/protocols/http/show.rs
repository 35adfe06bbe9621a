//! Shows a request as its method, target, body and headers, and a response as its status and body.

use super::content;
use super::head::{Headers, RequestHead, ResponseHead};
use crate::lines::fill::is_json;
use percent_encoding::percent_decode_str;
use verdi_lines::as_value;
use verdi_lines::headers::COMPRESSED;

pub(super) fn request(head: &RequestHead, body: String) -> String {
    let mut shown: Vec<_> = head.headers.0.iter().filter(|(name, _)| !is_hidden(name)).collect();
    shown.sort();
    let start = [head.method.clone(), target(&head.target), body];
    line(start.into_iter().chain(shown.iter().map(|(name, value)| format!("{name}: {value};"))))
}

/// Of the headers, the line has only the target of a redirection.
pub(super) fn response(head: &ResponseHead, body: String) -> String {
    let location = head.headers.get("location").filter(|_| head.status / 100 == 3);
    line([head.status.to_string(), body].into_iter().chain(location.map(|to| format!("location: {to};"))))
}

/// A body in one line. The fields of a form are decoded and sorted.
pub(super) fn body(headers: &Headers, bytes: Vec<u8>) -> String {
    let Some(text) = content::text(headers, bytes) else { return COMPRESSED.to_owned() };
    let is_form = headers.get("content-type").is_some_and(|kind| kind.to_lowercase().contains("urlencoded"));
    if !is_form || is_json(&text) {
        return text.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    }

    let mut fields = form(&text);
    fields.sort();
    fields.join("&")
}

/// Headers that say nothing about what a request does. Lines leave them out, so patterns need not skip them.
fn is_hidden(name: &str) -> bool {
    const NAMES: [&str; 8] =
        ["host", "connection", "keep-alive", "expect", "transfer-encoding", "te", "cookie", "authorization"];
    NAMES.contains(&name)
        || ["accept", "content-", "sec-fetch-", "proxy-"].iter().any(|start| name.starts_with(start))
        || ["user-agent", "telemetry", "api-key", "apikey", "auth-token", "access-token", "secret"]
            .iter()
            .any(|end| name.ends_with(end))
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
