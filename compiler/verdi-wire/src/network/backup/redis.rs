//! The keys of one database of Redis, as `DUMP` gives them, with their expiries.

use super::{Backup, Source, check_size};
use anyhow::{Context, Result, bail, ensure};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::rc::Rc;

type Keys = BTreeMap<Vec<u8>, Entry>;

/// The values of a reply without their nesting, or its error. `nil` has none.
type Reply = Result<Vec<Vec<u8>>>;

struct Entry {
    dump: Vec<u8>,
    /// The time that the key had left when it was read, or 0 if it does not expire.
    left_ms: u64,
    /// The Unix time at which the key expires, or 0.
    expiry_ms: u64,
}

pub(super) struct RedisBackup {
    source: Source,
    original: Rc<Keys>,
    start: Rc<Keys>,
}

impl RedisBackup {
    pub(super) fn take(source: Source) -> Result<Self> {
        let mut client = Client::connect(&source)?;
        let original = Rc::new(client.read_keys()?);

        // The server checks the rights to a command when it queues it.
        let key = original.keys().next().map_or(&b"verdic"[..], Vec::as_slice);
        client.call(&[b"MULTI"])?;
        client.call(&[b"RESTORE", key, b"0", b""])?;
        client.call(&[b"DEL", key])?;
        client.call(&[b"DISCARD"])?;
        Ok(Self { source, start: Rc::clone(&original), original })
    }

    /// Each run gets the time that keys had left, so that none expires from one run to the next.
    fn put_back(&self, saved: &Keys, is_final: bool) -> Result<()> {
        let mut client = Client::connect(&self.source)?;
        let mut commands = Vec::new();
        let mut unchanged = BTreeSet::new();
        client.scan(|key, now| {
            match saved.get(&key) {
                None => commands.push(command(&[b"DEL", &key])),
                Some(old) if old.dump != now.dump || old.expiry_ms != now.expiry_ms => {}
                Some(old) if old.expiry_ms != 0 && !is_final => {}
                Some(_) => {
                    unchanged.insert(key);
                }
            }
            Ok(())
        })?;
        let changed = saved.iter().filter(|(key, _)| !unchanged.contains(*key));
        commands.extend(changed.map(|(key, entry)| entry.restore_command(key, is_final)));

        client.call(&[b"MULTI"])?;
        for reply in client.pipeline(&commands)? {
            reply?;
        }
        client.call(&[b"EXEC"]).map(drop)
    }
}

impl Backup for RedisBackup {
    fn mark_start(&mut self) -> Result<()> {
        self.start = Rc::new(Client::connect(&self.source)?.read_keys()?);
        Ok(())
    }

    fn rewind(&mut self) -> Result<bool> {
        self.put_back(&self.start, false).map(|()| true)
    }

    fn restore(&mut self, is_final: bool) -> Result<Option<String>> {
        self.put_back(&self.original, is_final).map(|()| None)
    }

    fn script(&self) -> (Vec<u8>, &'static str) {
        let mut script = command(&[b"SELECT", self.source.database.as_bytes()]);
        script.extend(self.original.iter().flat_map(|(key, entry)| entry.restore_command(key, true)));
        (script, "redis-cli --pipe")
    }
}

impl Entry {
    fn restore_command(&self, key: &[u8], is_final: bool) -> Vec<u8> {
        if is_final {
            let expiry = self.expiry_ms.to_string();
            command(&[b"RESTORE", key, expiry.as_bytes(), &self.dump, b"REPLACE", b"ABSTTL"])
        } else {
            command(&[b"RESTORE", key, self.left_ms.to_string().as_bytes(), &self.dump, b"REPLACE"])
        }
    }
}

/// The numbers of all databases of a server, each with whether it may have keys.
pub(in crate::network) fn databases(source: &Source) -> Result<Vec<(String, bool)>> {
    let mut client = Client::connect(source)?;
    let describe = |number: String| {
        client.call(&[b"SELECT", number.as_bytes()]).ok()?;
        Some((number, !client.call(&[b"RANDOMKEY"]).is_ok_and(|keys| keys.is_empty())))
    };
    Ok((0..u16::MAX).map(|number| number.to_string()).map_while(describe).collect())
}

/// A connection on which the server reports every command that it runs.
pub(in crate::network) struct Monitor(Client);

impl Monitor {
    pub(in crate::network) fn start(source: &Source) -> Result<Self> {
        let mut client = Client::connect(source)?;
        client.call(&[b"MONITOR"])?;
        Ok(Self(client))
    }

    /// Whether a script has run a certain kind of command since the last call.
    pub(in crate::network) fn has_script_run(&mut self, is_meant: fn(&str) -> bool) -> Result<bool> {
        let mut is_found = false;
        let mut report = self.0.call(&[b"PING"])?.concat();
        while report != b"PONG" {
            // A report reads `1700000000.5 [3 lua] "select" "3"`.
            is_found |= String::from_utf8_lossy(&report)
                .split_once("] ")
                .is_some_and(|(origin, words)| origin.ends_with(" lua") && is_meant(&words.replace('"', "")));
            report = self.0.reply()??.concat();
        }
        Ok(is_found)
    }
}

struct Client(BufReader<TcpStream>);

impl Client {
    fn connect(source: &Source) -> Result<Self> {
        let stream = source.connect()?;
        // There is a connection for each run. Closed ones must not use up the ports.
        socket2::SockRef::from(&stream).set_linger(Some(std::time::Duration::ZERO))?;

        let mut client = Self(BufReader::new(stream));
        if let Some(password) = &source.account.password {
            let words = ["AUTH"].into_iter().chain(source.account.user.as_deref()).chain([password.as_str()]);
            client.call(&words.map(str::as_bytes).collect::<Vec<_>>())?;
        }
        client.call(&[b"SELECT", source.database.as_bytes()])?;
        client.0.get_ref().set_read_timeout(Some(source.answer_time()))?;
        Ok(client)
    }

    fn read_keys(&mut self) -> Result<Keys> {
        let mut keys = Keys::new();
        let mut size = 0;
        self.scan(|key, entry| {
            size += key.len() + entry.dump.len() + size_of::<Entry>();
            keys.insert(key, entry);
            check_size(size)
        })?;
        Ok(keys)
    }

    fn scan(&mut self, mut visit: impl FnMut(Vec<u8>, Entry) -> Result<()>) -> Result<()> {
        const QUESTIONS: [&str; 3] = ["PTTL", "PEXPIRETIME", "DUMP"];
        let mut cursor = b"0".to_vec();
        loop {
            let mut keys = self.call(&[b"SCAN", &cursor, b"COUNT", b"500"])?;
            ensure!(!keys.is_empty(), "the answer to `SCAN` is empty");
            cursor = keys.remove(0);

            let questions =
                keys.iter().flat_map(|key| QUESTIONS.map(|name| command(&[name.as_bytes(), key])));
            self.0.get_mut().write_all(&questions.collect::<Vec<_>>().concat())?;
            let now_ms = u64::try_from(std::time::UNIX_EPOCH.elapsed()?.as_millis())?;
            for key in keys {
                let left_ms = milliseconds(&self.reply()??);
                let expiry_ms = match self.reply()? {
                    Ok(values) => milliseconds(&values),
                    // Before version 7, Redis tells only the time that is left.
                    Err(_) if left_ms > 0 => now_ms + left_ms,
                    Err(_) => 0,
                };
                if let Some(dump) = self.reply()??.pop() {
                    visit(key, Entry { dump, left_ms, expiry_ms })?;
                }
            }
            if cursor == b"0" {
                return Ok(());
            }
        }
    }

    fn call(&mut self, words: &[&[u8]]) -> Reply {
        self.0.get_mut().write_all(&command(words))?;
        self.reply()?
    }

    fn pipeline(&mut self, commands: &[Vec<u8>]) -> Result<Vec<Reply>> {
        self.0.get_mut().write_all(&commands.concat())?;
        commands.iter().map(|_| self.reply()).collect()
    }

    /// Reads a reply of RESP2. The outer error is one of the connection.
    fn reply(&mut self) -> Result<Reply> {
        let mut values = Vec::new();
        let mut error = None;
        let mut missing: usize = 1;
        while missing > 0 {
            missing -= 1;
            let mut line = String::new();
            self.0.read_line(&mut line).context("the server does not answer")?;
            let (kind, rest) = line.trim_end().split_at_checked(1).context("the connection has ended")?;
            match (kind, rest.parse::<usize>()) {
                ("+" | ":", _) => values.push(rest.as_bytes().to_vec()),
                ("-", _) => error = Some(anyhow::Error::msg(rest.to_owned())),
                ("*", Ok(count)) => missing = missing.saturating_add(count),
                ("$", Ok(length)) => {
                    let mut value = Vec::new();
                    self.0.by_ref().take(length as u64).read_to_end(&mut value)?;
                    self.0.read_exact(&mut [0; 2])?;
                    values.push(value);
                }
                ("*" | "$", Err(_)) => {}
                _ => bail!("the server does not speak the Redis protocol"),
            }
        }
        Ok(error.map_or(Ok(values), Err))
    }
}

/// A time in a reply. It is 0 only for a key without an expiry, for which Redis answers a negative number.
fn milliseconds(values: &[Vec<u8>]) -> u64 {
    let number = values.first().and_then(|value| str::from_utf8(value).ok()?.parse::<u64>().ok());
    number.map_or(0, |number| number.max(1))
}

/// The type of `words` lets literals of any length stand side by side.
fn command(words: &[&[u8]]) -> Vec<u8> {
    crate::protocols::redis::command(words).into()
}
