//! The start of a connection. The password of a program passes; the driver answers for its own.

use super::answers::error_line;
use super::frames::{Fields, Frame};
use crate::protocols::{Breach, Outgoing, Session};
use bytes::BytesMut;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;
use std::io;

/// What the first message of a client has in place of a version, if it asks for TLS or GSSAPI.
const ENCRYPTION_REQUESTS: [u32; 2] = [80_877_103, 80_877_104];

/// What the first message has in place of a version, if it cancels the statement of another connection.
const CANCEL_REQUEST: u32 = 80_877_102;

/// The lengths of a first message that the server accepts.
const STARTUP_LENGTHS: std::ops::RangeInclusive<u32> = 8..=10_000;

/// Who the driver is.
pub(crate) struct Login {
    pub(crate) user: String,
    pub(crate) password: Option<String>,
    pub(crate) database: String,
    /// Further settings, as in [`Session::options`].
    pub(crate) options: Vec<(String, String)>,
}

#[derive(Default)]
pub(super) struct Greeting {
    pub(super) session: Session,
    stage: Stage,
    login: Option<Login>,
    scram: Option<ScramSha256>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Silent,
    RefusedEncryption,
    Started,
    Over,
}

impl Greeting {
    pub(super) fn of_driver(login: Login, out: &mut Outgoing) -> Self {
        let parameters = [
            ("user", &*login.user),
            ("database", &login.database),
            ("application_name", "verdic"),
            ("client_encoding", "UTF8"),
        ];
        let options = login.options.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let refusal = frontend::startup_message(options.chain(parameters), &mut out.to_server)
            .err()
            .map(|error| error.to_string());
        let session = Session { database: Some(login.database.clone()), refusal, ..Session::default() };
        Self { session, stage: Stage::Started, login: Some(login), scram: None }
    }

    pub(super) fn is_over(&self) -> bool {
        self.stage == Stage::Over
    }

    /// Whether the last that the client has said is that it wants encryption.
    pub(super) fn was_refused_tls(&self) -> bool {
        self.stage == Stage::RefusedEncryption
    }

    /// Reads the messages without a tag. Returns whether they are over.
    pub(super) fn read_client(&mut self, input: &mut BytesMut, out: &mut Outgoing) -> Result<bool, Breach> {
        while matches!(self.stage, Stage::Silent | Stage::RefusedEncryption) {
            let Some(length) = Fields(input).long() else { return Ok(false) };
            if !STARTUP_LENGTHS.contains(&length) {
                return Err(if self.was_refused_tls() && input[0] == b'X' {
                    Breach::Tls
                } else {
                    Breach::at(input)
                });
            }
            if input.len() < length as usize {
                return Ok(false);
            }

            let message = input.split_to(length as usize);
            let mut fields = Fields(&message[4..]);
            let version = fields.long().unwrap_or_default();
            if ENCRYPTION_REQUESTS.contains(&version) {
                out.to_client.extend_from_slice(b"N");
                self.stage = Stage::RefusedEncryption;
                continue;
            }

            if version != CANCEL_REQUEST {
                self.read_parameters(fields);
            }
            out.to_server.unsplit(message);
            self.stage = Stage::Started;
        }
        Ok(true)
    }

    fn read_parameters(&mut self, mut fields: Fields<'_>) {
        while let Some((name, value)) = fields.text().zip(fields.text()) {
            match name.as_str() {
                "user" => self.session.user = Some(value),
                "database" => self.session.database = Some(value).filter(|name| !name.is_empty()),
                "application_name" | "client_encoding" | "replication" => {}
                extension if extension.starts_with("_pq_.") => {}
                _ => self.session.options.push((name, value)),
            }
        }
        self.session.database = self.session.database.take().or_else(|| self.session.user.clone());
    }

    pub(super) fn read_server(&mut self, frame: &Frame, out: &mut Outgoing) -> Result<(), Breach> {
        match frame.tag() {
            b'K' => self.session.backend = frame.fields().long().map(u32::cast_signed),
            b'Z' => {
                self.stage = Stage::Over;
                self.session.has_logged_in = true;
            }
            b'E' => self.session.refusal = Some(error_line(frame)?),
            b'R' => {
                if let Err(error) = self.authenticate(frame.message()?, &mut out.to_server) {
                    self.session.refusal = Some(error.to_string());
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn authenticate(&mut self, challenge: Message, out: &mut BytesMut) -> io::Result<()> {
        let Some(login) = &self.login else { return Ok(()) };
        let password = || {
            login
                .password
                .as_deref()
                .map(str::as_bytes)
                .ok_or_else(|| io::Error::other("it asks for a password"))
        };
        match (challenge, &mut self.scram) {
            (Message::AuthenticationOk, _) => Ok(()),
            (Message::AuthenticationCleartextPassword, _) => frontend::password_message(password()?, out),
            (Message::AuthenticationMd5Password(body), _) => frontend::password_message(
                md5_hash(login.user.as_bytes(), password()?, body.salt()).as_bytes(),
                out,
            ),
            (Message::AuthenticationSasl(_), scram) => {
                let scram = scram.insert(ScramSha256::new(password()?, ChannelBinding::unsupported()));
                frontend::sasl_initial_response(SCRAM_SHA_256, scram.message(), out)
            }
            (Message::AuthenticationSaslContinue(body), Some(scram)) => {
                scram.update(body.data())?;
                frontend::sasl_response(scram.message(), out)
            }
            (Message::AuthenticationSaslFinal(body), Some(scram)) => scram.finish(body.data()),
            _ => Err(io::Error::other(
                "it does not offer password authentication, and `drive` has no other way to log in",
            )),
        }
    }
}
