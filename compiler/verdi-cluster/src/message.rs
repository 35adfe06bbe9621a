//! What processes tell each other before a search.

use anyhow::{Context, bail};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;
use verdi_core::{Program, PropertyId};
use verdi_explore::{LevelFiles, Options, SavedLevel, SearchIdentity, digest};

/// The maximum size of a message in bytes. The largest part is the program.
const SIZE_MAX: u64 = 1 << 30;

/// How long a process waits for the next message.
const PATIENCE: Duration = Duration::from_secs(20);

/// Identifies a search.
pub(crate) type SearchId = [u8; 16];

/// The first message on a connection to a worker.
#[derive(Deserialize, Serialize)]
pub(crate) enum Request {
    /// Take part in a search. A [`Job`] follows.
    Search,
    /// This connection is for the messages of a search, from the process with this number.
    Peer { search: SearchId, from: usize },
}

/// What a worker answers to [`Request::Search`].
#[derive(Deserialize, Serialize)]
pub(crate) enum Reply {
    /// It is connected to all other processes, and has saved these levels of the search.
    Ready(Vec<SavedLevel>),
    /// It takes part in another search.
    Busy,
    /// It has another version.
    OtherVersion(String),
    /// It cannot reach another worker.
    Unreachable { worker: String, why: String },
}

/// A search, as a worker needs it.
#[derive(Clone, Deserialize, Serialize)]
pub(crate) struct Job {
    pub(crate) version: String,
    pub(crate) search: SearchId,
    /// What is searched, for the worker's log.
    pub(crate) title: String,
    /// The number of the process that gets this.
    pub(crate) index: usize,
    /// The addresses of all workers. The process that begins the search has number 0, the first worker number 1.
    pub(crate) workers: Vec<String>,
    pub(crate) program: Program,
    pub(crate) anchors: Vec<u32>,
    pub(crate) options: SharedOptions,
    /// Given if the search of a system that waits is reduced: [`Options::small_groups`]. It is no part of the
    /// identity, because a search that is resumed goes on as it began.
    pub(crate) reduces_waits: Option<Vec<Vec<u32>>>,
    pub(crate) checkpoint_every: Duration,
    /// Whether the user may resume the search later, so that its files have to outlast other searches.
    pub(crate) is_kept: bool,
}

impl Job {
    /// The files in which a process saves its part. Their paths begin with `base`.
    pub(crate) fn files(&self, base: &Path) -> LevelFiles {
        LevelFiles::new(base, self.checkpoint_every, self.identity())
    }

    /// What distinguishes the part of this process from all others.
    pub(crate) fn identity(&self) -> SearchIdentity {
        let program = self.program.text_without_lines();
        let text = format!("{} {:?} {:?} {program}", env!("CARGO_PKG_VERSION"), self.options, self.anchors);
        let of = format!("{} of {}", self.index, self.workers.len() + 1);
        vec![("search".to_owned(), digest(&text)), ("process".to_owned(), of)]
    }
}

/// The options that all processes of a search have in common.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct SharedOptions {
    count_all: bool,
    background: Vec<u32>,
    symmetric: Vec<Vec<u32>>,
    interchangeable: Vec<Vec<u32>>,
}

impl SharedOptions {
    pub(crate) fn of(options: &Options) -> Self {
        Self {
            count_all: options.count_all,
            background: options.background.iter().map(|property| property.as_u32()).collect(),
            symmetric: options.symmetric.clone(),
            interchangeable: options.interchangeable.clone(),
        }
    }

    /// The options of a process with its own limits.
    pub(crate) fn with(self, limits: Options) -> Options {
        Options {
            count_all: self.count_all,
            background: self.background.into_iter().map(PropertyId::from_u32).collect(),
            has_provisos: !self.symmetric.is_empty(),
            symmetric: self.symmetric,
            interchangeable: self.interchangeable,
            ..limits
        }
    }
}

/// Changes with the messages of a search.
const PROTOCOL: u32 = 21;

/// The version of `verdic`. All processes need the same one.
pub(crate) fn version() -> String {
    format!("{} (protocol {PROTOCOL})", env!("CARGO_PKG_VERSION"))
}

/// Prepares a connection: it ends after some time if the other process does not answer.
pub(crate) fn prepare(stream: &TcpStream) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    stream.set_write_timeout(Some(PATIENCE))
}

/// Sends a message.
pub(crate) fn send(stream: &mut impl Write, message: &impl Serialize) -> anyhow::Result<()> {
    let bytes = postcard::to_vec(message).context("a message cannot be written")?;
    stream.write_all(&(bytes.len() as u64).to_le_bytes())?;
    stream.write_all(&bytes)?;
    Ok(())
}

/// Receives a message.
pub(crate) fn receive<T: DeserializeOwned>(stream: &mut impl Read) -> anyhow::Result<T> {
    let mut size = [0; 8];
    stream.read_exact(&mut size)?;
    let size = u64::from_le_bytes(size);
    if size > SIZE_MAX {
        bail!("a message of {size} bytes is too large");
    }
    let mut bytes = Vec::new();
    stream.take(size).read_to_end(&mut bytes)?;
    postcard::from_bytes(&bytes).context("a message is malformed")
}
