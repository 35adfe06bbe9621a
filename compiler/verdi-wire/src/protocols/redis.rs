//! RESP2 and RESP3. A script is shown by its text, however it was sent, and `MULTI` to `EXEC` is one line.

use super::{Answer, Breach, Codec, Outgoing, Request, Session, hex, text_of};
use crate::lines::as_value;
use crate::term::Cell;
use bytes::BytesMut;
use redis_protocol::resp2::types::OwnedFrame as Resp2;
use redis_protocol::resp3::types::OwnedFrame as Resp3;
use redis_protocol::{resp2, resp3};
use sha1::{Digest, Sha1};
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

/// Commands that drivers send for themselves. Some have passwords.
const HOUSEKEEPING: [&str; 10] =
    ["AUTH", "CLIENT", "COMMAND", "HELLO", "INFO", "PING", "QUIT", "READONLY", "SCRIPT", "SELECT"];

/// Commands about the server as a whole, which clients may send before they select their database.
const SERVER_COMMANDS: &[&str] = &[
    "ACL",
    "ASKING",
    "BGREWRITEAOF",
    "BGSAVE",
    "CLUSTER",
    "CONFIG",
    "DEBUG",
    "ECHO",
    "FUNCTION",
    "LASTSAVE",
    "LATENCY",
    "LOLWUT",
    "MEMORY",
    "MODULE",
    "MONITOR",
    "PUBSUB",
    "READWRITE",
    "REPLCONF",
    "RESET",
    "ROLE",
    "SAVE",
    "SENTINEL",
    "SLOWLOG",
    "TIME",
    "UNWATCH",
    "WAIT",
    "WAITAOF",
];

/// The database of a connection that has not sent `SELECT`.
pub(crate) const DEFAULT_DATABASE: &str = "0";

/// How lists nest at most. The library reads them recursively.
const DEPTH_MAX: usize = 64;

/// The scripts that any connection has sent, by their hashes.
pub(crate) type Scripts = Rc<RefCell<BTreeMap<String, String>>>;

#[derive(Debug, Default)]
pub(crate) struct Redis {
    scripts: Scripts,
    session: Session,
    /// The commands since `MULTI`.
    queued: Option<Vec<String>>,
    /// The database of the last `SELECT` among the queued commands.
    queued_database: Option<String>,
    /// Whether the connection has ever subscribed, so that the server may send messages that nobody has asked for.
    has_subscribed: bool,
    /// For each request without an answer, whether it has one besides such messages.
    unanswered: VecDeque<bool>,
    /// Messages of the server that have come before an answer.
    pushed: BytesMut,
}

/// A message of either version.
enum Reply {
    Value(Cell),
    Error(String),
    List(Vec<Reply>),
}

impl Redis {
    pub(crate) fn new(scripts: Scripts) -> Self {
        Self {
            scripts,
            session: Session { database: Some(DEFAULT_DATABASE.to_owned()), ..Session::default() },
            ..Self::default()
        }
    }

    fn command(&mut self, mut words: Vec<String>, bytes: BytesMut) -> Request {
        let mut request = Request { bytes, ..Request::default() };
        words[0].make_ascii_uppercase();
        let known = match (words[0].as_str(), &words[1..]) {
            ("EVAL" | "EVAL_RO", [script, ..]) => Some(script),
            ("SCRIPT", [load, script]) if load.eq_ignore_ascii_case("LOAD") => Some(script),
            _ => None,
        };
        self.scripts.borrow_mut().extend(known.map(|script| (hex(&Sha1::digest(script)), script.clone())));
        if let ("EVALSHA" | "EVALSHA_RO", Some(hash)) = (words[0].as_str(), words.get(1)) {
            match self.scripts.borrow().get(&hash.to_lowercase()) {
                Some(script) => (words[0], words[1]) = (words[0].replace("SHA", ""), script.clone()),
                // The server may know the script from an earlier time. This makes the client send its text.
                None if self.queued.is_none() => {
                    let bytes = "-NOSCRIPT No matching script. Please use EVAL.\r\n".into();
                    return Request { answer: Some(Answer { bytes, ..Answer::default() }), ..request };
                }
                None => {}
            }
        }
        if let ("SCRIPT", [exists, hashes @ ..]) = (words[0].as_str(), &words[1..])
            && exists.eq_ignore_ascii_case("EXISTS")
            && self.queued.is_none()
            && !hashes.iter().all(|hash| self.scripts.borrow().contains_key(&hash.to_lowercase()))
        {
            let bytes = format!("*{}\r\n{}", hashes.len(), ":0\r\n".repeat(hashes.len())).as_str().into();
            return Request { answer: Some(Answer { bytes, ..Answer::default() }), ..request };
        }
        self.unanswered.push_back(!is_subscription(&words[0]));
        if words[0].starts_with("EVAL") && words.len() > 1 {
            words[1] = words[1].split_whitespace().collect::<Vec<_>>().join(" ");
        }
        let line = words.iter().map(|word| as_value(word)).collect::<Vec<_>>().join(" ");
        match (words[0].as_str(), &mut self.queued) {
            ("MULTI", _) => {
                self.queued = Some(vec![line]);
                self.queued_database = None;
            }
            ("DISCARD", _) => self.queued = None,
            ("EXEC", Some(_)) => {
                self.session.database = self.queued_database.take().or(self.session.database.take());
                request.line = self.queued.take().map(|queued| format!("{}; {line}", queued.join("; ")))
            }
            ("SELECT", Some(queued)) => {
                queued.push(line);
                self.queued_database = words.get(1).cloned();
            }
            (_, Some(queued)) => queued.push(line),
            ("SELECT", None) => {
                self.session.database = words.get(1).cloned();
                self.session.has_logged_in = true;
            }
            (name, None) => {
                self.has_subscribed |= is_subscription(name);
                request.line = Some(line).filter(|_| !HOUSEKEEPING.contains(&name));
            }
        }

        request.uses_database = request.line.is_some() && !SERVER_COMMANDS.contains(&words[0].as_str());
        self.session.has_logged_in |= request.uses_database;
        request
    }
}

impl Codec for Redis {
    fn request(&mut self, input: &mut BytesMut, _: &mut Outgoing) -> Result<Option<Request>, Breach> {
        let Some((words, length)) = words(input)? else { return Ok(None) };
        Ok(Some(self.command(words, input.split_to(length))))
    }

    fn answer(&mut self, input: &mut BytesMut, _: bool) -> Result<Option<Answer>, Breach> {
        if self.unanswered.pop_front_if(|has_answer| !*has_answer).is_some() {
            return Ok(Some(Answer::default()));
        }
        while let Some((reply, length)) = decode(input)? {
            let is_push = input[0] == b'>' || self.has_subscribed && reply.is_message();
            self.pushed.unsplit(input.split_to(length));
            if !is_push {
                self.unanswered.pop_front();
                let is_error = matches!(reply, Reply::Error(_));
                return Ok(Some(Answer {
                    bytes: self.pushed.split(),
                    line: reply.show(),
                    cells: reply.cells(),
                    is_error,
                    is_last: false,
                }));
            }
        }
        Ok(None)
    }

    fn idle(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<(), Breach> {
        while let Some((_, length)) = decode(input)? {
            out.to_client.unsplit(input.split_to(length));
        }
        Ok(())
    }

    fn session(&self) -> Option<&Session> {
        Some(&self.session)
    }
}

fn is_subscription(command: &str) -> bool {
    command.to_uppercase().ends_with("SUBSCRIBE")
}

/// Whether the message at the start has lists within lists beyond [`DEPTH_MAX`], as far as it has come.
fn is_too_deep(mut input: &[u8]) -> bool {
    let mut open: Vec<usize> = Vec::new();
    while let Some(end) = input.iter().position(|byte| *byte == b'\n').filter(|_| open.len() <= DEPTH_MAX) {
        let count =
            str::from_utf8(&input[1.min(end)..end]).ok().and_then(|text| text.trim().parse::<usize>().ok());
        let (kind, rest) = (input[0], &input[end + 1..]);
        input = match count.filter(|_| b"$!=".contains(&kind)) {
            Some(length) => rest.get(length.saturating_add(2)..).unwrap_or_default(),
            None => rest,
        };
        open.last_mut().into_iter().for_each(|left| *left -= 1);
        match (kind, count) {
            (b'*' | b'~' | b'>', Some(count @ 1..)) => open.push(count),
            (b'%', Some(count @ 1..)) => open.push(count.saturating_mul(2)),
            // Attributes come before the value that they belong to.
            (b'|', Some(count)) => open.push(count.saturating_mul(2).saturating_add(1)),
            _ => {
                while open.pop_if(|left| *left == 0).is_some() {}
                if open.is_empty() {
                    break;
                }
            }
        }
    }
    open.len() > DEPTH_MAX
}

/// The words of the command at the start, of which there is at least one, and its length.
fn words(input: &[u8]) -> Result<Option<(Vec<String>, usize)>, Breach> {
    // Health checks send this one without an array around it.
    const INLINE_PING: &[u8] = b"PING\r\n";
    if input.starts_with(INLINE_PING) {
        return Ok(Some((vec!["PING".to_owned()], INLINE_PING.len())));
    }
    if INLINE_PING.starts_with(input) {
        return Ok(None);
    }
    let first_element = input.split(|byte| *byte == b'\n').nth(1).and_then(|line| line.first());
    if input[0] != b'*' || first_element.is_some_and(|kind| *kind != b'$') {
        return Err(Breach::at(input));
    }
    let Some((reply, length)) = decode(input)? else { return Ok(None) };
    let words: Option<Vec<String>> = reply.cells().into_iter().collect();
    words
        .filter(|words| !words.is_empty())
        .map(|words| Some((words, length)))
        .ok_or_else(|| Breach::at(input))
}

fn decode(input: &[u8]) -> Result<Option<(Reply, usize)>, Breach> {
    if input.is_empty() {
        return Ok(None);
    }
    if is_too_deep(input) {
        return Err(Breach::at(input));
    }
    // Neither version contains the other: they differ in how they write `nil`.
    match resp2::decode::decode(input) {
        Ok(found) => Ok(found.map(|(frame, length)| (Reply::from(frame), length))),
        Err(_) => match resp3::decode::complete::decode(input) {
            Ok(found) => Ok(found.map(|(frame, length)| (Reply::from(frame), length))),
            Err(_) => Err(Breach::at(input)),
        },
    }
}

/// The bytes of a command.
pub(crate) fn command(words: &[String]) -> BytesMut {
    let arguments: String = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
    format!("*{}\r\n{arguments}", words.len()).as_str().into()
}

impl Reply {
    /// Whether it is what a server of RESP2 sends to a subscriber.
    fn is_message(&self) -> bool {
        let Self::List(items) = self else { return false };
        let is_kind =
            |kind: &str| ["message", "pmessage", "smessage"].contains(&kind) || is_subscription(kind);
        matches!(&items[..], [Self::Value(Some(kind)), _, _, ..] if is_kind(kind))
    }

    fn show(&self) -> String {
        match self {
            Self::Value(cell) => cell.as_deref().map_or_else(|| "nil".to_owned(), as_value),
            Self::Error(text) => format!("ERROR {text}"),
            Self::List(items) => format!("[{}]", items.iter().map(Self::show).collect::<Vec<_>>().join(", ")),
        }
    }

    fn cells(self) -> Vec<Cell> {
        match self {
            Self::Value(cell) => vec![cell],
            Self::Error(_) => vec![None],
            Self::List(items) => items.into_iter().flat_map(Self::cells).collect(),
        }
    }

    fn list<T: Into<Self>>(items: impl IntoIterator<Item = T>) -> Self {
        Self::List(items.into_iter().map(Into::into).collect())
    }
}

impl From<Resp2> for Reply {
    fn from(frame: Resp2) -> Self {
        match frame {
            Resp2::SimpleString(bytes) | Resp2::BulkString(bytes) => Self::Value(Some(text_of(&bytes))),
            Resp2::Integer(number) => Self::Value(Some(number.to_string())),
            Resp2::Null => Self::Value(None),
            Resp2::Error(text) => Self::Error(text),
            Resp2::Array(items) => Self::list(items),
        }
    }
}

impl From<Resp3> for Reply {
    /// As RESP2 has it, so that one rule serves both.
    fn from(frame: Resp3) -> Self {
        match frame {
            Resp3::BlobString { data, .. }
            | Resp3::SimpleString { data, .. }
            | Resp3::BigNumber { data, .. }
            | Resp3::VerbatimString { data, .. }
            | Resp3::ChunkedString(data) => Self::Value(Some(text_of(&data))),
            Resp3::Number { data, .. } => Self::Value(Some(data.to_string())),
            Resp3::Double { data, .. } => Self::Value(Some(data.to_string())),
            Resp3::Boolean { data, .. } => Self::Value(Some(u8::from(data).to_string())),
            Resp3::Null | Resp3::Hello { .. } => Self::Value(None),
            Resp3::BlobError { data, .. } => Self::Error(text_of(&data)),
            Resp3::SimpleError { data, .. } => Self::Error(data),
            Resp3::Array { data, .. } | Resp3::Push { data, .. } => Self::list(data),
            Resp3::Set { data, .. } => Self::list(data),
            // The library collects the entries from the last to the first.
            Resp3::Map { data, .. } => {
                Self::list(data.into_iter().rev().flat_map(|(key, value)| [key, value]))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn send(codec: &mut Redis, words: &[&str]) -> Request {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        codec.request(&mut command(&words), &mut Outgoing::default()).unwrap().unwrap()
    }

    #[test]
    fn a_script_is_shown_by_its_text() {
        let mut codec = Redis::default();
        let by_hash = ["evalsha", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "0"];
        assert!(send(&mut codec, &by_hash).answer.unwrap().bytes.starts_with(b"-NOSCRIPT"));
        assert_eq!(send(&mut codec, &["script", "load", "return 1"]).line, None);
        assert_eq!(send(&mut codec, &by_hash).line.unwrap(), "EVAL 'return 1' 0");
    }

    #[test]
    fn a_transaction_is_one_line_and_a_password_is_none() {
        let mut codec = Redis::default();
        for words in [&["AUTH", "secret"][..], &["MULTI"], &["INCR", "a"], &["SET", "b", "x y"]] {
            assert_eq!(send(&mut codec, words).line, None);
        }
        assert_eq!(send(&mut codec, &["EXEC"]).line.unwrap(), "MULTI; INCR a; SET b 'x y'; EXEC");
    }

    #[test]
    fn commands_are_seen_after_a_subscription() {
        let mut codec = Redis::default();
        send(&mut codec, &["SUBSCRIBE", "news"]);
        assert_eq!(send(&mut codec, &["INCR", "a"]).line.unwrap(), "INCR a");
        let mut input = "*3\r\n+subscribe\r\n+news\r\n:1\r\n:7\r\n".into();
        assert_eq!(codec.answer(&mut input, false).unwrap().unwrap().line, "");
        assert_eq!(codec.answer(&mut input, false).unwrap().unwrap().line, "7");
    }

    #[test]
    fn a_script_exists_only_once_its_text_is_known() {
        let answer = send(&mut Redis::default(), &["SCRIPT", "EXISTS", "ab"]).answer.unwrap();
        assert_eq!(answer.bytes, "*1\r\n:0\r\n");
    }

    #[test]
    fn lists_within_too_many_lists_are_refused() {
        let nested = |depth: usize| {
            decode(format!("{}:1\r\n", "*2\r\n$2\r\n*\n\r\n".repeat(depth)).as_bytes()).is_ok()
        };
        assert!(nested(DEPTH_MAX) && !nested(100_000));
    }

    #[test]
    fn both_versions_give_the_same_line() {
        for text in
            ["*4\r\n$1\r\na\r\n$-1\r\n+b\r\n:2\r\n", ">1\r\n+news\r\n%2\r\n$1\r\na\r\n_\r\n+b\r\n:2\r\n"]
        {
            let read = |text: &str| Redis::default().answer(&mut text.into(), false).unwrap();
            assert!((0..text.len()).all(|end| read(&text[..end]).is_none()));
            let answer = read(text).unwrap();
            assert_eq!((answer.line.as_str(), &answer.bytes[..]), ("[a, nil, b, 2]", text.as_bytes()));
        }
    }
}
