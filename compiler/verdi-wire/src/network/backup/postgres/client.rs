//! A blocking connection for simple queries and `COPY`.

use crate::network::backup::{Source, check_size};
use crate::protocols::postgres::{Login, Postgres, query};
use crate::protocols::{Codec, Outgoing};
use anyhow::{Context, Result, anyhow, bail};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Message};
use postgres_protocol::message::frontend;
use std::fmt;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;

/// With these settings, values survive as text, and rows come completely and in their order. They end with
/// their transaction, because a connection pooler gives the session to other clients.
pub(super) const SETTINGS: &str = "SET LOCAL transaction_isolation = 'repeatable read';
    SET LOCAL transaction_read_only = off; SET LOCAL extra_float_digits = 3; SET LOCAL DateStyle = ISO;
    SET LOCAL IntervalStyle = postgres; SET LOCAL xmloption = content; SET LOCAL array_nulls = on;
    SET LOCAL standard_conforming_strings = on; SET LOCAL row_security = off;
    SET LOCAL synchronize_seqscans = off; SET LOCAL client_min_messages = error; SET LOCAL jit = off;
    SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = 0";

/// If the user may act as a replica, triggers, rules and foreign keys stay quiet. Otherwise `obstacles.sql`
/// lists them.
pub(super) const TRY_REPLICA: &str =
    "DO 'BEGIN SET LOCAL session_replication_role = replica; EXCEPTION WHEN insufficient_privilege THEN END'";

const CHUNK_SIZE: usize = 1 << 14;

#[derive(Debug, Default)]
pub(in crate::network::backup) struct ServerError {
    code: String,
    message: String,
}

impl ServerError {
    fn read(body: &ErrorResponseBody) -> Result<Self> {
        let mut error = Self::default();
        let mut fields = body.fields();
        while let Some(field) = fields.next()? {
            let text = String::from_utf8_lossy(field.value_bytes()).into_owned();
            match field.type_() {
                b'C' => error.code = text,
                b'M' => error.message = text,
                _ => {}
            }
        }
        Ok(error)
    }

    /// Whether it is a lock timeout, a serialization failure or a deadlock.
    pub(in crate::network::backup) fn is_conflict(&self) -> bool {
        ["55P03", "40001", "40P01"].contains(&self.code.as_str())
    }

    /// Whether a constraint may have refused a row: by its result, or by an error in its expression.
    pub(super) fn is_refusal(&self) -> bool {
        ["22", "23", "P0"].iter().any(|class| self.code.starts_with(class))
    }
}

impl fmt::Display for ServerError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.message)
    }
}

impl std::error::Error for ServerError {}

#[derive(Default)]
struct Output {
    rows: Vec<Vec<String>>,
    copied: Vec<u8>,
}

/// After an error, a client must be dropped. That rolls its transaction back.
pub(super) struct Client {
    stream: TcpStream,
    input: BytesMut,
    /// The statements with which each transaction begins.
    settings: String,
    is_in_transaction: bool,
}

impl Client {
    pub(super) fn connect(source: &Source) -> Result<Self> {
        let login = Login {
            user: source.account.user.clone().context("its user is unknown")?,
            password: source.account.password.clone(),
            database: source.database.clone(),
            options: Vec::new(),
        };
        let mut client = Self {
            stream: source.connect()?,
            input: BytesMut::new(),
            settings: format!("{SETTINGS}; SET LOCAL lock_timeout = '100ms'"),
            is_in_transaction: false,
        };
        let mut out = Outgoing::default();
        let mut codec = Postgres::logging_in(login, &mut out);
        while !codec.is_ready() {
            if let Some(refusal) = codec.session().and_then(|session| session.refusal.as_ref()) {
                bail!("{refusal}");
            }
            client.stream.write_all(&out.to_server.split())?;
            client.receive()?;
            codec
                .idle(&mut client.input, &mut out)
                .map_err(|_| anyhow!("the server does not speak the PostgreSQL protocol"))?;
        }

        source.logins.count(source.protocol, source.socket, &source.database);
        client.stream.set_read_timeout(Some(source.answer_time()))?;
        let role = client.column(&format!("{TRY_REPLICA}; SHOW session_replication_role"))?;
        if role == ["replica"] {
            client.add_setting("session_replication_role = replica");
        }
        Ok(client)
    }

    pub(super) fn add_setting(&mut self, setting: &str) {
        self.settings += &format!("; SET LOCAL {setting}");
    }

    /// Runs a statement that must not be part of a transaction.
    pub(super) fn run_alone(&mut self, sql: &str) -> Result<()> {
        self.stream.write_all(&query(sql))?;
        self.read_output(&[]).map(drop)
    }

    pub(super) fn run(&mut self, sql: &str) -> Result<()> {
        self.copy_in(sql, &[])
    }

    /// The rows of all statements. `NULL` is the empty text.
    pub(super) fn rows<const N: usize>(&mut self, sql: &str) -> Result<Vec<[String; N]>> {
        let rows = self.exchange(sql, &[])?.rows.into_iter();
        rows.map(|row| <[String; N]>::try_from(row).map_err(|_| anyhow!("a row has unexpected columns")))
            .collect()
    }

    pub(super) fn column(&mut self, sql: &str) -> Result<Vec<String>> {
        Ok(self.rows::<1>(sql)?.into_iter().flatten().collect())
    }

    pub(super) fn copy_out(&mut self, sql: &str) -> Result<Vec<u8>> {
        Ok(self.exchange(sql, &[])?.copied)
    }

    pub(super) fn copy_in(&mut self, sql: &str, data: &[u8]) -> Result<()> {
        self.exchange(sql, data).map(drop)
    }

    fn exchange(&mut self, sql: &str, data: &[u8]) -> Result<Output> {
        // The statements of one query are one transaction, which a `BEGIN` among them continues.
        let settings = if self.is_in_transaction { "" } else { self.settings.as_str() };
        self.stream.write_all(&query(&format!("{settings}; {sql}")))?;
        self.read_output(data)
    }

    fn read_output(&mut self, data: &[u8]) -> Result<Output> {
        let mut output = Output::default();
        let mut size = 0;
        loop {
            match Message::parse(&mut self.input)? {
                None => self.receive()?,
                Some(Message::ReadyForQuery(body)) => {
                    self.is_in_transaction = body.status() != b'I';
                    return Ok(output);
                }
                Some(Message::ErrorResponse(body)) => return Err(ServerError::read(&body)?.into()),
                Some(Message::DataRow(body)) => {
                    size += body.buffer().len();
                    output.rows.push(cells(&body)?);
                }
                Some(Message::CopyData(body)) => output.copied.extend_from_slice(body.data()),
                Some(Message::CopyInResponse(_)) => self.send_data(data)?,
                Some(_) => {}
            }
            check_size(size + output.copied.len())?;
        }
    }

    fn send_data(&mut self, data: &[u8]) -> Result<()> {
        let mut bytes = BytesMut::new();
        for chunk in data.chunks(CHUNK_SIZE) {
            frontend::CopyData::new(chunk)?.write(&mut bytes);
        }
        frontend::copy_done(&mut bytes);
        Ok(self.stream.write_all(&bytes)?)
    }

    fn receive(&mut self) -> Result<()> {
        let mut buffer = [0; CHUNK_SIZE];
        match self.stream.read(&mut buffer) {
            Ok(0) => bail!("the connection has ended"),
            Ok(length) => self.input.extend_from_slice(&buffer[..length]),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error).context("the server does not answer"),
        }
        Ok(())
    }
}

fn cells(row: &DataRowBody) -> Result<Vec<String>> {
    let mut cells = Vec::new();
    let mut ranges = row.ranges();
    while let Some(range) = ranges.next()? {
        cells.push(String::from_utf8_lossy(&row.buffer()[range.unwrap_or_default()]).into_owned());
    }
    Ok(cells)
}
