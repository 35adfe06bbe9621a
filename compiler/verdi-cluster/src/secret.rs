use anyhow::{Context, bail};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;
use std::fmt;
use std::io::{self, Read, Write};
use std::path::Path;

/// The first bytes on each connection.
const GREETING: [u8; 8] = *b"verdi-s1";

/// The least number of characters.
const LENGTH_MIN: usize = 16;

type Nonce = [u8; 32];

/// What all processes of a cluster know, and nobody else.
#[derive(Clone)]
pub struct Secret(Vec<u8>);

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}

/// Why two processes do not trust each other.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// The other one does not speak this protocol.
    Stranger,
    /// It has another secret.
    OtherSecret,
    Connection(io::Error),
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Self {
        Self::Connection(error)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Stranger => f.write_str("it is not a `verdic worker` of this version"),
            Self::OtherSecret => f.write_str("it uses a different secret"),
            Self::Connection(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                f.write_str("it closed the connection")
            }
            Self::Connection(error) => write!(f, "{error}"),
        }
    }
}

impl Secret {
    /// The variable that has the secret if no file does.
    pub const VARIABLE: &str = "VERDI_SECRET";

    /// Reads the secret from a file, or else from [`Self::VARIABLE`]. Spaces and line ends around it do not matter.
    ///
    /// # Errors
    /// There is none, or it is too short.
    pub fn read(file: Option<&Path>) -> anyhow::Result<Self> {
        let (text, place) = match file {
            Some(file) => {
                let text = std::fs::read_to_string(file)
                    .with_context(|| format!("cannot read `{}`", file.display()))?;
                (text, format!("`{}`", file.display()))
            }
            None => match std::env::var(Self::VARIABLE) {
                Ok(text) => (text, Self::VARIABLE.to_owned()),
                Err(_) => bail!(
                    "there is no secret: name a file with one, or set {}. `openssl rand -hex 32` makes one",
                    Self::VARIABLE
                ),
            },
        };
        let text = text.trim();
        if text.len() < LENGTH_MIN {
            bail!(
                "the secret in {place} is too short: it needs at least {LENGTH_MIN} characters. `openssl \
                 rand -hex 32` makes one"
            );
        }
        Ok(Self(text.as_bytes().to_vec()))
    }

    /// Shows the process that accepts a connection that this one has the secret, and finds out whether that one has it.
    pub(crate) fn call(&self, stream: &mut (impl Read + Write)) -> Result<(), Refusal> {
        let own = nonce()?;
        stream.write_all(&GREETING)?;
        stream.write_all(&own)?;
        let (other, proof) = (read::<32>(stream)?, read::<32>(stream)?);
        self.proof(b"answer", &own, &other).verify(&proof.into()).map_err(|_| Refusal::OtherSecret)?;
        stream.write_all(&self.proof(b"call", &own, &other).finalize().into_bytes())?;
        Ok(())
    }

    /// The counterpart of [`Self::call`].
    pub(crate) fn answer(&self, stream: &mut (impl Read + Write)) -> Result<(), Refusal> {
        if read::<8>(stream)? != GREETING {
            return Err(Refusal::Stranger);
        }
        let (other, own) = (read::<32>(stream)?, nonce()?);
        stream.write_all(&own)?;
        stream.write_all(&self.proof(b"answer", &other, &own).finalize().into_bytes())?;
        let proof = read::<32>(stream)?;
        self.proof(b"call", &other, &own).verify(&proof.into()).map_err(|_| Refusal::OtherSecret)
    }

    /// What only a process with the secret can compute from the random numbers of both.
    fn proof(&self, role: &[u8], caller: &Nonce, answerer: &Nonce) -> Hmac<Sha256> {
        let mac = Hmac::<Sha256>::new_from_slice(&self.0);
        let mut mac = mac.unwrap_or_else(|_| unreachable!("a key may have any length"));
        [role, caller, answerer].into_iter().for_each(|part| mac.update(part));
        mac
    }
}

fn nonce() -> io::Result<Nonce> {
    let mut nonce = Nonce::default();
    getrandom::fill(&mut nonce).map_err(io::Error::other)?;
    Ok(nonce)
}

fn read<const N: usize>(stream: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use std::os::unix::net::UnixStream;

    /// What the caller and the answerer find out.
    fn meet(caller: &str, answerer: &str) -> (Result<(), Refusal>, Result<(), Refusal>) {
        let [caller, answerer] = [caller, answerer].map(|text| Secret(text.as_bytes().to_vec()));
        let (mut one, mut other) = UnixStream::pair().unwrap();
        std::thread::scope(|scope| {
            let answer = scope.spawn(move || answerer.answer(&mut other));
            let call = caller.call(&mut one);
            drop(one);
            (call, answer.join().unwrap())
        })
    }

    #[test]
    fn processes_need_the_same_secret() {
        assert!(matches!(meet("a secret", "a secret"), (Ok(()), Ok(()))));
        assert!(matches!(meet("a secret", "another"), (Err(Refusal::OtherSecret), Err(_))));
    }

    #[test]
    fn an_answer_cannot_be_used_as_a_call() {
        let secret = Secret(b"a secret".to_vec());
        let (one, two) = (Nonce::default(), [7; 32]);
        let answer = secret.proof(b"answer", &one, &two).finalize().into_bytes();
        assert!(secret.proof(b"call", &one, &two).verify(&answer).is_err());
    }

    #[test]
    fn strangers_are_recognized() {
        let (mut one, mut other) = UnixStream::pair().unwrap();
        one.write_all(b"GET / HTTP/1.1\r\n").unwrap();
        assert!(matches!(Secret(Vec::new()).answer(&mut other), Err(Refusal::Stranger)));
    }
}
