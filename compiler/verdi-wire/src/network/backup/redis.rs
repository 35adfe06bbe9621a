//! The keys of one database of Redis, as `DUMP` gives them, with their expiries.

mod client;

use super::clients::{Census, ClientList};
use super::{Backup, Restored, Salvage, Source, check_size};
use anyhow::{Context, Result, ensure};
use client::{Client, command, read_reply};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

type Keys = BTreeMap<Vec<u8>, Entry>;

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
    fn put_back(&self, saved: &Keys, is_final: bool, salvage: Option<&mut Salvage>) -> Result<()> {
        let mut client = Client::connect(&self.source)?;
        let mut commands = Vec::new();
        let mut unchanged = BTreeSet::new();
        let mut additions = Vec::new();
        client.scan(|key, now| {
            if salvage.is_some() && self.is_addition(&key, &now) {
                additions.push((key.clone(), now.dump.clone()));
            }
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

        if let Some(salvage) = salvage {
            self.salvage_keys(&additions, salvage)?;
        }
        client.call(&[b"MULTI"])?;
        for reply in client.pipeline(&commands)? {
            reply?;
        }
        client.call(&[b"EXEC"]).map(drop)
    }

    fn is_addition(&self, key: &[u8], entry: &Entry) -> bool {
        self.original.get(key).is_none_or(|old| old.dump != entry.dump)
    }

    /// Saves keys with their dumps. Each value gets a new key, so that loading the file overwrites nothing.
    fn salvage_keys(&self, additions: &[(Vec<u8>, Vec<u8>)], salvage: &mut Salvage) -> Result<()> {
        salvage.begin();
        let mut script = Vec::new();
        for (key, dump) in additions {
            if let Some(number) = salvage.add(&[key, dump]) {
                let name = [format!("verdic_saved:{number}:").as_bytes(), key].concat();
                script.extend(command(&[b"RESTORE", &name, b"0", dump]));
            }
        }
        salvage.write(&command(&[b"SELECT", self.source.database.as_bytes()]), &script)
    }
}

impl Backup for RedisBackup {
    fn mark_start(&mut self) -> Result<()> {
        self.start = Rc::new(Client::connect(&self.source)?.read_keys()?);
        Ok(())
    }

    fn rewind(&mut self, salvage: Option<&mut Salvage>) -> Result<bool> {
        self.put_back(&self.start, false, salvage).map(|()| true)
    }

    fn before_reset(&mut self, salvage: Option<&mut Salvage>) -> Result<()> {
        let Some(salvage) = salvage else { return Ok(()) };
        let mut additions = Vec::new();
        Client::connect(&self.source)?.scan(|key, now| {
            if self.is_addition(&key, &now) {
                additions.push((key, now.dump));
            }
            Ok(())
        })?;
        self.salvage_keys(&additions, salvage)
    }

    fn restore(&mut self, is_final: bool, salvage: Option<&mut Salvage>) -> Result<Restored> {
        self.put_back(&self.original, is_final, salvage).map(|()| Restored::default())
    }

    fn script(&self) -> Vec<u8> {
        let mut script = command(&[b"SELECT", self.source.database.as_bytes()]);
        script.extend(command(&[b"FLUSHDB"]));
        script.extend(self.original.iter().flat_map(|(key, entry)| entry.restore_command(key, true)));
        script
    }

    fn has_data_of(&self, mut script: &[u8]) -> bool {
        let now_ms = now_ms();
        let mut count = 0;
        while !script.is_empty() {
            let Ok(Ok(words)) = read_reply(&mut script) else { return false };
            let [_restore, key, expiry, dump, ..] = words.as_slice() else { continue };
            let expiry_ms = String::from_utf8_lossy(expiry).parse::<u64>().unwrap_or(0);
            match self.original.get(key) {
                Some(entry) if entry.dump == *dump && entry.expiry_ms == expiry_ms => count += 1,
                None if (1..=now_ms).contains(&expiry_ms) => {}
                _ => return false,
            }
        }
        count == self.original.len()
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

pub(super) fn can_log_in(source: &Source) -> bool {
    Client::connect(source).is_ok()
}

pub(super) fn is_empty(source: &Source) -> Result<bool> {
    Ok(Client::connect(source)?.call(&[b"DBSIZE"])? == [b"0"])
}

/// A connection that asks about the other connections of its server.
pub(super) struct Activity(Client);

impl Activity {
    pub(super) fn connect(source: &Source) -> Result<Self> {
        Client::connect(source).map(Self)
    }

    fn text(&mut self, words: &[&[u8]]) -> Result<String> {
        Ok(String::from_utf8_lossy(&self.0.call(words)?.concat()).into_owned())
    }
}

impl ClientList for Activity {
    fn set_name(&mut self, name: &str) -> Result<()> {
        self.0.call(&[b"CLIENT", b"SETNAME", name.as_bytes()]).map(drop)
    }

    fn count_named(&mut self, name: &str) -> Result<usize> {
        Ok(self.text(&[b"CLIENT", b"LIST"])?.matches(&format!(" name={name} ")).count())
    }

    fn census(&mut self) -> Result<Census> {
        let stats = self.text(&[b"INFO", b"stats"])?;
        let logins = stats.lines().find_map(|line| line.strip_prefix("total_connections_received:"));
        let logins = logins.context("the server does not count its connections")?.parse()?;

        let own = self.text(&[b"CLIENT", b"ID"])?;
        let mut idle_times = BTreeMap::new();
        for client in self.text(&[b"CLIENT", b"LIST"])?.lines() {
            let field =
                |name: &str| client.split(' ').find_map(|it| it.strip_prefix(name)).unwrap_or_default();
            if field("id=") != own && !field("flags=").contains('S') {
                // The server subtracts whole seconds, so the time may be up to one second too long.
                let idle = Duration::from_secs(field("idle=").parse::<u64>()?.saturating_sub(1));
                idle_times.insert(field("id=").parse()?, idle);
            }
        }
        Ok(Census { logins, idle_times })
    }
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

impl Client {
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
            self.send(&questions.collect::<Vec<_>>())?;
            let now_ms = now_ms();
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
}

/// A time in a reply. It is 0 only for a key without an expiry, for which Redis answers a negative number.
fn milliseconds(values: &[Vec<u8>]) -> u64 {
    let number = values.first().and_then(|value| str::from_utf8(value).ok()?.parse::<u64>().ok());
    number.map_or(0, |number| number.max(1))
}

fn now_ms() -> u64 {
    std::time::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as u64)
}
