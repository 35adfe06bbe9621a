//! Messages on standard input and output. Unlike the transport of `lsp_server`, it survives a message that it cannot read.

use crate::server::{Ending, serve};
use anyhow::{Context, bail};
use crossbeam_channel::{Receiver, Sender, select, unbounded};
use lsp_server::{Connection, ErrorCode, Message};
use serde_json::{Value, json};
use std::io::{self, BufRead, Read, Write};

/// The most bytes of a line of a header.
const HEADER_BYTES_MAX: u64 = 4096;

/// Serves an editor on standard input and output until it ends the connection.
///
/// # Errors
/// The input is not a sequence of messages, or the output cannot be written.
pub fn serve_stdio() -> anyhow::Result<Ending> {
    let ((received, receiver), (sender, to_send)) = (unbounded(), unbounded());
    let (end, ended) = unbounded();
    let reader = std::thread::spawn(move || read_all(&mut io::stdin().lock(), &received));
    let writer = std::thread::spawn(move || write_all(&to_send, &ended));
    let ending = serve(Connection { sender, receiver });
    drop(end);
    // A thread that panicked has reported it.
    match writer.join() {
        // If the editor is gone, the input ends too.
        Ok(Err(error)) if error.kind() != io::ErrorKind::BrokenPipe => {
            return Err(error).context("cannot write to standard output");
        }
        _ => {}
    }
    // After `exit`, the reader may still wait for input.
    if ending == Ending::Disconnected {
        reader.join().unwrap_or(Ok(()))?;
    }
    Ok(ending)
}

fn read_all(input: &mut impl BufRead, received: &Sender<Message>) -> anyhow::Result<()> {
    while let Some(content) = content(input)? {
        match message(&content) {
            Ok(Some(message)) => _ = received.send(message),
            Ok(None) => {}
            Err(response) => {
                let text = response.to_string();
                let mut output = io::stdout().lock();
                write!(output, "Content-Length: {}\r\n\r\n{text}", text.len())
                    .and_then(|()| output.flush())?;
            }
        }
    }
    Ok(())
}

/// Writes messages until `ended` is closed. It does not wait for the runs in the background, which keep their senders.
fn write_all(messages: &Receiver<Message>, ended: &Receiver<()>) -> io::Result<()> {
    let write = |message: Message| message.write(&mut io::stdout().lock());
    loop {
        select! {
            recv(messages) -> message => match message {
                Ok(message) => write(message)?,
                Err(_) => return Ok(()),
            },
            recv(ended) -> _ => return messages.try_iter().try_for_each(write),
        }
    }
}

/// The content of the next message; `None` at the end of the input.
fn content(input: &mut impl BufRead) -> anyhow::Result<Option<Vec<u8>>> {
    let mut length = None;
    loop {
        let mut line = String::new();
        if input.by_ref().take(HEADER_BYTES_MAX).read_line(&mut line).context("cannot read a header")? == 0 {
            return Ok(None);
        }
        match line.split_once(':') {
            Some((name, value)) if name.eq_ignore_ascii_case("Content-Length") => {
                length = value.trim().parse().ok()
            }
            Some(_) => {}
            None if line.trim().is_empty() => break,
            None => bail!("the input has a line that is not a header of the Language Server Protocol"),
        }
    }
    let length: u64 = length.context("a message has no valid `Content-Length`")?;
    let mut content = Vec::new();
    let read = input.take(length).read_to_end(&mut content).context("cannot read a message")?;
    Ok((read as u64 == length).then_some(content))
}

/// A message, or the response that says what is wrong with it. A response that cannot be read is not answered.
fn message(content: &[u8]) -> Result<Option<Message>, Value> {
    let error = |id: &Value, code: ErrorCode, message: &str| json!({ "jsonrpc": "2.0", "id": id, "error": { "code": code as i32, "message": message } });
    let text = without_lone_surrogates(&String::from_utf8_lossy(content));
    let value: Value = serde_json::from_str(&text)
        .map_err(|reason| error(&Value::Null, ErrorCode::ParseError, &reason.to_string()))?;
    let id = value["id"].clone();
    let is_response = value.get("result").or(value.get("error")).is_some();
    match serde_json::from_value(value) {
        // A request whose id is not valid would be read as a notification.
        Ok(message) if id.is_null() || !matches!(message, Message::Notification(_)) => Ok(Some(message)),
        _ if is_response => Ok(None),
        _ => Err(error(&id, ErrorCode::InvalidRequest, "this is neither a request nor a notification")),
    }
}

/// Replaces each half of a surrogate pair that stands alone in JSON by U+FFFD. Editors can hold one, and Rust cannot.
/// Both are one unit of UTF-16, so positions stay right.
fn without_lone_surrogates(json: &str) -> String {
    let unit = |text: &str| u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok();
    let (mut out, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(at) = rest.find('\\') {
        out.push_str(&rest[..at]);
        rest = &rest[at..];
        let (length, is_lone) = match (unit(rest), rest.get(6..).and_then(unit)) {
            (Some(0xd800..=0xdbff), Some(0xdc00..=0xdfff)) => (12, false),
            (Some(0xd800..=0xdfff), _) => (6, true),
            _ => (if rest.starts_with("\\\\") { 2 } else { 1 }, false),
        };
        out.push_str(if is_lone { "\\ufffd" } else { &rest[..length] });
        rest = &rest[length..];
    }
    out + rest
}

#[cfg(test)]
mod tests {
    use super::without_lone_surrogates;

    #[test]
    fn only_lone_surrogates_are_replaced() {
        let json = r"\ud83d \ud83d\ude00 \ude00\ud83d\u0041 \\ud83d \u00e9 \ud8 \";
        assert_eq!(
            without_lone_surrogates(json),
            r"\ufffd \ud83d\ude00 \ufffd\ufffd\u0041 \\ud83d \u00e9 \ud8 \"
        );
    }
}
