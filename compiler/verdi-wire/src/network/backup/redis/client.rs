//! A blocking connection to Redis.

use crate::network::backup::Source;
use anyhow::{Context, Result, bail};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

/// The values of a reply without their nesting, or its error. `nil` has none.
pub(super) type Reply = Result<Vec<Vec<u8>>>;

pub(super) struct Client(BufReader<TcpStream>);

impl Client {
    pub(super) fn connect(source: &Source) -> Result<Self> {
        let stream = source.connect()?;
        source.logins.count(source.protocol, source.socket, &source.database);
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

    pub(super) fn call(&mut self, words: &[&[u8]]) -> Reply {
        self.0.get_mut().write_all(&command(words))?;
        self.reply()?
    }

    pub(super) fn send(&mut self, commands: &[Vec<u8>]) -> Result<()> {
        Ok(self.0.get_mut().write_all(&commands.concat())?)
    }

    pub(super) fn pipeline(&mut self, commands: &[Vec<u8>]) -> Result<Vec<Reply>> {
        self.send(commands)?;
        commands.iter().map(|_| self.reply()).collect()
    }

    pub(super) fn reply(&mut self) -> Result<Reply> {
        read_reply(&mut self.0)
    }
}

/// Reads a reply of RESP2, or a command. The outer error is one of the connection.
pub(super) fn read_reply(input: &mut impl BufRead) -> Result<Reply> {
    let mut values = Vec::new();
    let mut error = None;
    let mut missing: usize = 1;
    while missing > 0 {
        missing -= 1;
        let mut line = String::new();
        input.read_line(&mut line).context("the server does not answer")?;
        let (kind, rest) = line.trim_end().split_at_checked(1).context("the connection has ended")?;
        match (kind, rest.parse::<usize>()) {
            ("+" | ":", _) => values.push(rest.as_bytes().to_vec()),
            ("-", _) => error = Some(anyhow::Error::msg(rest.to_owned())),
            ("*", Ok(count)) => missing = missing.saturating_add(count),
            ("$", Ok(length)) => {
                let mut value = Vec::new();
                input.by_ref().take(length as u64).read_to_end(&mut value)?;
                input.read_exact(&mut [0; 2])?;
                values.push(value);
            }
            ("*" | "$", Err(_)) => {}
            _ => bail!("the server does not speak the Redis protocol"),
        }
    }
    Ok(error.map_or(Ok(values), Err))
}

/// The type of `words` lets literals of any length stand side by side.
pub(super) fn command(words: &[&[u8]]) -> Vec<u8> {
    crate::protocols::redis::command(words).into()
}
