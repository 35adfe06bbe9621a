//! RESP2 and RESP3. A script is shown by its text, however it was sent, and `MULTI` to `EXEC` is one line.
//!
//! The line of a command is needed before the server has answered the commands ahead of it. So the codec
//! assumes that `SELECT` and `MULTI` succeed, and corrects itself by what the server has confirmed.

mod commands;
mod connection;
mod replies;
mod scripts;

pub(crate) use commands::command;
pub(crate) use scripts::Scripts;

use super::{Answer, Breach, Codec, Outgoing, Request, Session, text_of};
use bytes::BytesMut;
use commands::{Command, CommandReader};
use connection::{Connection, Effect};
use replies::{Reply, ReplyReader};
use scripts::Need;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;
use verdi_lines::as_value;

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

const NO_SCRIPT: &str = "-NOSCRIPT No matching script. Please use EVAL.\r\n";

#[derive(Debug, Default)]
pub(crate) struct Redis {
    commands: CommandReader,
    replies: ReplyReader,
    /// All connections to a server share them.
    scripts: Rc<RefCell<Scripts>>,
    /// Whether the driver is the client, so that no rule sees the commands.
    is_driver: bool,
    session: Session,
    /// The database that the next command will use.
    database: String,
    /// The transaction that the next command will join.
    transaction: Option<Transaction>,
    /// Whether the server will read no further command.
    is_finished: bool,
    /// An `EVALSHA` that waits until the server has said whether it has the script.
    parked: Option<Command>,
    confirmed: Connection,
    unanswered: VecDeque<Unanswered>,
    /// Pushes that have come before the answer to the oldest request.
    pushed: BytesMut,
}

#[derive(Debug, Default)]
struct Transaction {
    /// The commands from `MULTI` on.
    lines: Vec<String>,
    /// The database of its last `SELECT`.
    database: Option<String>,
}

#[derive(Debug, Default)]
struct Unanswered {
    effect: Effect,
    expected: Expected,
    /// Whether a rule may hold the request.
    has_line: bool,
}

#[derive(Debug, Default, PartialEq, Eq)]
enum Expected {
    #[default]
    Reply,
    /// Redis skips an empty command.
    Nothing,
    /// The reply to a `SCRIPT EXISTS` that was sent in place of an `EVALSHA` with this hash.
    Probe(String),
    /// The reply to the client's `SCRIPT EXISTS` with these hashes.
    Existence(Vec<String>),
}

impl Redis {
    /// The codec for a connection of a process.
    pub(crate) fn new(scripts: Rc<RefCell<Scripts>>) -> Self {
        Self {
            scripts,
            session: Session { database: Some(DEFAULT_DATABASE.to_owned()), ..Session::default() },
            database: DEFAULT_DATABASE.to_owned(),
            ..Self::default()
        }
    }

    /// The codec for a connection of the driver.
    pub(crate) fn for_driver(scripts: Rc<RefCell<Scripts>>) -> Self {
        Self { is_driver: true, ..Self::new(scripts) }
    }

    /// Makes a request that no rule sees.
    fn unseen_request(&mut self, bytes: BytesMut, expected: Expected) -> Request {
        self.unanswered.push_back(Unanswered { expected, ..Unanswered::default() });
        Request { bytes, ..Request::default() }
    }

    /// Makes the request for a command that has at least one word.
    fn command_request(&mut self, mut words: Vec<String>, mut bytes: BytesMut) -> Request {
        words[0].make_ascii_uppercase();
        self.scripts.borrow_mut().observe(&words[0], &words[1..]);
        let line = self.show(&words);

        let need = self.script_need(&words, &line);
        if need != Need::Nothing {
            let hash = words[1].clone();
            // Behind a request that is held, a parked command would hide the rest of its pipeline.
            if need == Need::Presence && !self.unanswered.iter().any(|it| it.has_line) {
                self.parked = Some(Command { bytes, words: Some(words) });
            }
            return self.unseen_request(command(&["SCRIPT", "EXISTS", hash.as_str()]), Expected::Probe(hash));
        }

        // Only a reply shows that a command has run. So the codec drops unwanted replies, not the server.
        let name = words[0].as_str();
        let effect = Effect::of(name, &words[1..]);
        if matches!(effect, Effect::Replies(_)) && self.transaction.is_none() {
            bytes = command(&["CLIENT", "REPLY", "ON"]);
        }

        let line = self.assume(&effect, line).filter(|_| !HOUSEKEEPING.contains(&name));
        let uses_database = line.is_some() && !SERVER_COMMANDS.contains(&name);
        if uses_database {
            self.session.database = Some(self.database.clone());
            self.session.has_logged_in = true;
        }

        let expected = self.expected_for(&words);
        self.unanswered.push_back(Unanswered { effect, expected, has_line: line.is_some() });
        Request { bytes, line, uses_database, ..Request::default() }
    }

    /// The line of a command. An unknown script is shown as its hash.
    fn show(&self, words: &[String]) -> String {
        let scripts = self.scripts.borrow();
        let mut shown: Vec<String> = words.iter().map(|word| as_value(word)).collect();
        if let [name, script, ..] = words
            && name.starts_with("EVAL")
        {
            let text = scripts.text(script).filter(|_| name.starts_with("EVALSHA"));
            if text.is_some() || self.transaction.is_none() {
                shown[0] = name.replace("SHA", "");
            }
            shown[1] = as_value(&without_layout(text.unwrap_or(script)));
        }
        shown.join(" ")
    }

    /// Whether the next command comes from a process, and the server will run it at once.
    fn can_ask_for_script(&self) -> bool {
        !self.is_driver && self.transaction.is_none()
    }

    /// What has yet to be learned before rules can see a command.
    fn script_need(&self, words: &[String], line: &str) -> Need {
        let [name, hash, _, ..] = words else { return Need::Nothing };
        let scripts = self.scripts.borrow();
        let is_by_hash = matches!(name.as_str(), "EVALSHA" | "EVALSHA_RO");
        if !is_by_hash || !self.can_ask_for_script() || scripts.text(hash).is_some() {
            return Need::Nothing;
        }

        match scripts.need(line.to_owned()) {
            Need::Presence if scripts.is_loaded(hash) => Need::Nothing,
            need => need,
        }
    }

    fn expected_for(&self, words: &[String]) -> Expected {
        match words {
            [name, verb, hashes @ ..]
                if name == "SCRIPT" && verb.eq_ignore_ascii_case("EXISTS") && self.can_ask_for_script() =>
            {
                Expected::Existence(hashes.to_vec())
            }
            _ => Expected::Reply,
        }
    }

    /// Assumes that the server will accept a command. Returns the line of what it will then run, if anything.
    fn assume(&mut self, effect: &Effect, line: String) -> Option<String> {
        match (effect, self.transaction.take()) {
            (Effect::Quit, _) => self.is_finished = true,
            (Effect::Discard, _) => {}
            (Effect::Reset, _) => {
                self.database = DEFAULT_DATABASE.to_owned();
                return Some(line);
            }
            (Effect::Exec, Some(transaction)) => {
                if let Some(database) = transaction.database {
                    self.database = database;
                }
                return Some(format!("{}; {line}", transaction.lines.join("; ")));
            }
            (_, Some(mut transaction)) => {
                if let Effect::Select(database) = effect {
                    transaction.database = Some(database.clone());
                }
                transaction.lines.push(line);
                self.transaction = Some(transaction);
            }
            (Effect::Multi, None) => {
                self.transaction = Some(Transaction { lines: vec![line], database: None })
            }
            (Effect::Select(database), None) => {
                self.database.clone_from(database);
                self.session.database = Some(database.clone());
            }
            (_, None) => return Some(line),
        }
        None
    }

    /// Replaces assumptions by what the server has confirmed, once no request is left that changes it.
    fn correct_assumptions(&mut self) {
        if self.unanswered.iter().any(|it| it.effect != Effect::None) {
            return;
        }

        if !self.confirmed.is_in_transaction() {
            self.transaction = None;
        }
        if self.database != self.confirmed.database() {
            self.database = self.confirmed.database().to_owned();
            self.session.database = Some(self.database.clone());
        }
        self.session.has_logged_in |= self.confirmed.selected.is_some();
    }

    /// Reads up to the reply to the oldest request. The reply is empty if there is none, or only pushes.
    fn read_reply(&mut self, input: &mut BytesMut) -> Result<Option<Reply>, Breach> {
        let Some(oldest) = self.unanswered.front_mut() else { return Ok(None) };
        if oldest.expected == Expected::Nothing || self.confirmed.ignores(&oldest.effect) {
            return Ok(Some(Reply::default()));
        }

        while let Some(reply) = self.replies.next(input)? {
            if !self.confirmed.is_push(&reply, &oldest.effect) {
                return Ok(Some(reply));
            }

            self.pushed.unsplit(reply.bytes);
            let changed = self.confirmed.confirm(&reply.values);
            if let Effect::Subscription { family, count } = &mut oldest.effect
                && changed == Some(*family)
            {
                match *count {
                    0 if self.confirmed.is_subscribed(*family) => {}
                    0 | 1 => return Ok(Some(Reply::default())),
                    _ => *count -= 1,
                }
            }
        }
        Ok(None)
    }

    /// The answer to an `EVALSHA` that does not go to the server, given the reply to its probe.
    fn refuse_script(&self, hash: &str, reply: &Reply) -> BytesMut {
        // The server would have given these errors for any command.
        if ["NOAUTH", "LOADING", "BUSY"].iter().any(|code| reply.line.starts_with(&format!("ERROR {code}"))) {
            return reply.bytes.clone();
        }

        if reply.line != "[0]" {
            self.scripts.borrow_mut().deny(hash);
        }
        NO_SCRIPT.into()
    }

    /// Learns from a reply to the client's `SCRIPT EXISTS`, and hides the scripts whose texts are needed.
    fn filter_scripts(&self, hashes: &[String], reply: &Reply) -> BytesMut {
        let mut scripts = self.scripts.borrow_mut();
        let mut text = format!("*{}\r\n", hashes.len());
        for (hash, value) in hashes.iter().zip(&reply.values) {
            let exists = matches!(value.as_deref(), Some(b"1"));
            if exists {
                scripts.mark_loaded(hash);
            }
            let is_denied = exists && scripts.wants_texts() && scripts.deny(hash);
            text.push_str(if exists && !is_denied { ":1\r\n" } else { ":0\r\n" });
        }
        text.as_str().into()
    }
}

impl Codec for Redis {
    fn request(&mut self, input: &mut BytesMut, _: &mut Outgoing) -> Result<Option<Request>, Breach> {
        if self.is_finished {
            input.clear();
        }
        let next = match self.parked {
            Some(_) if !self.unanswered.is_empty() => None,
            Some(_) => self.parked.take(),
            None => self.commands.next(input)?,
        };

        Ok(next.map(|Command { bytes, words }| match words {
            Some(words) if words.is_empty() => self.unseen_request(bytes, Expected::Nothing),
            Some(words) => self.command_request(words, bytes),
            None => {
                self.is_finished = true;
                self.unseen_request(bytes, Expected::Reply)
            }
        }))
    }

    fn answer(&mut self, input: &mut BytesMut, _: bool) -> Result<Option<Answer>, Breach> {
        let Some(mut reply) = self.read_reply(input)? else { return Ok(None) };
        let Unanswered { effect, expected, .. } = self.unanswered.pop_front().unwrap_or_default();
        let mut bytes = self.pushed.split();

        match expected {
            Expected::Probe(hash) => {
                // The probe of a parked command is the last request.
                let parked = self.parked.take_if(|_| self.unanswered.is_empty());
                if parked.is_some() && reply.line == "[1]" {
                    self.scripts.borrow_mut().mark_loaded(&hash);
                    self.parked = parked;
                    return Ok(Some(Answer { bytes, ..Answer::default() }));
                }
                reply.bytes = self.refuse_script(&hash, &reply);
            }
            Expected::Existence(hashes) if !reply.is_error() => {
                reply.bytes = self.filter_scripts(&hashes, &reply)
            }
            Expected::Existence(_) | Expected::Reply | Expected::Nothing => {}
        }

        // The server has run no command of the transaction, because a watched key has changed.
        let is_aborted = effect == Effect::Exec && reply.line == "nil";
        let has_effect = effect != Effect::None;
        if self.confirmed.complete(effect, &reply) {
            bytes.unsplit(reply.bytes.split());
        }
        if has_effect {
            self.correct_assumptions();
        }

        let cells = reply.values.iter().map(|value| value.as_deref().map(text_of)).collect();
        Ok(Some(Answer {
            bytes,
            cells,
            is_error: reply.has_error || is_aborted,
            line: reply.line,
            ..Answer::default()
        }))
    }

    fn stream(&mut self, _: &mut BytesMut, out: &mut Outgoing) {
        out.to_client.unsplit(self.pushed.split());
    }

    fn idle(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<(), Breach> {
        while let Some(push) = self.replies.next(input)? {
            self.confirmed.confirm(&push.values);
            out.to_client.unsplit(push.bytes);
        }
        Ok(())
    }

    fn session(&self) -> Option<&Session> {
        Some(&self.session)
    }

    fn next_database(&self) -> Option<&str> {
        Some(self.confirmed.database())
    }
}

/// A script without indentation and empty lines. The line breaks stay, because they end comments.
fn without_layout(script: &str) -> String {
    let lines = script.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" "));
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn send(codec: &mut Redis, inline: &str) -> Option<String> {
        let mut input = BytesMut::from(format!("{inline}\r\n").as_str());
        codec.request(&mut input, &mut Outgoing::default()).unwrap().unwrap().line
    }

    /// Returns the line of the answer. In `replies`, a space stands for the end of a line.
    fn exchange(codec: &mut Redis, inline: &str, replies: &str) -> String {
        send(codec, inline);
        let mut input = BytesMut::from(replies.replace(' ', "\r\n").as_str());
        let answer = codec.answer(&mut input, false).unwrap().unwrap();
        assert!(input.is_empty());
        answer.line
    }

    fn login(codec: &Redis) -> Option<&str> {
        codec.session.database.as_deref().filter(|_| codec.session.has_logged_in)
    }

    #[test]
    fn a_script_is_shown_by_its_text_once_that_is_known() {
        let codec = &mut Redis::default();
        let by_hash = "evalsha e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0";
        assert_eq!(send(codec, by_hash).unwrap(), by_hash.replace("evalsha", "EVAL"));
        assert_eq!(send(codec, "script load 'return 1'"), None);
        assert_eq!(send(codec, by_hash).unwrap(), "EVAL 'return 1' 0");
    }

    #[test]
    fn a_transaction_is_one_line_and_a_password_is_none() {
        let codec = &mut Redis::default();
        for inline in ["AUTH secret", "MULTI", "INCR a", "MULTI", "SET b 'x y'"] {
            assert_eq!(send(codec, inline), None);
        }
        assert_eq!(send(codec, "EXEC").unwrap(), "MULTI; INCR a; MULTI; SET b 'x y'; EXEC");
    }

    #[test]
    fn a_refused_multi_queues_nothing() {
        let codec = &mut Redis::default();
        exchange(codec, "MULTI", "-NOPERM ");
        assert_eq!(send(codec, "INCR a").unwrap(), "INCR a");
    }

    #[test]
    fn data_that_looks_like_a_message_is_an_answer() {
        let codec = &mut Redis::default();
        exchange(codec, "SUBSCRIBE a b", "*3 +subscribe +a :1 *3 +subscribe +b :2 ");
        assert_eq!(exchange(codec, "PING x", "*3 +message +a +1 *2 +pong +x "), "[pong, x]");
        exchange(codec, "UNSUBSCRIBE", "*3 +unsubscribe +a :1 *3 +unsubscribe +b :0 ");
        assert_eq!(exchange(codec, "LRANGE k 0 2", "*3 +message +a +1 "), "[message, a, 1]");
    }

    #[test]
    fn the_database_is_the_one_that_the_server_has_selected() {
        let codec = &mut Redis::new(Rc::default());
        exchange(codec, "SELECT 99", "-ERR ");
        assert_eq!(login(codec), None);
        exchange(codec, "SELECT 1", "+OK ");

        for (result, database) in [("*-1 ", "1"), ("*1 -ERR ", "1"), ("*1 +OK ", "2")] {
            exchange(codec, "MULTI", "+OK ");
            exchange(codec, "SELECT 2", "+QUEUED ");
            exchange(codec, "EXEC", result);
            assert_eq!(login(codec), Some(database));
        }

        // A pool resets its connections, which is no use of database 0.
        exchange(codec, "RESET", "+RESET ");
        assert_eq!(login(codec), Some("2"));
        send(codec, "GET k");
        assert_eq!(login(codec), Some("0"));
    }
}
