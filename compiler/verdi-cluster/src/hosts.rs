use crate::Secret;
use anyhow::{Context, bail};
use serde::Deserialize;
use std::fs;
use std::path::{Path, PathBuf};

/// The most workers of a search.
const WORKERS_MAX: usize = 255;

/// The workers that share searches, and the secret that they have in common.
#[derive(Clone, Debug)]
pub struct Hosts {
    pub(crate) workers: Vec<String>,
    pub(crate) secret: Secret,
}

/// The file that lists the workers.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    /// The address of each worker, with its port.
    workers: Vec<String>,
    /// The file with the secret, relative to this one. Default: the variable [`Secret::VARIABLE`] has it.
    secret_file: Option<PathBuf>,
}

impl Hosts {
    /// Reads a file such as
    ///
    /// ```toml
    /// workers = ["10.0.0.2:7411", "10.0.0.3:7411"]
    /// secret_file = "secret"
    /// ```
    ///
    /// # Errors
    /// A file cannot be read, or something is missing.
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let shown = path.display();
        let text = fs::read_to_string(path).with_context(|| format!("cannot read `{shown}`"))?;
        let File { workers, secret_file } = toml::from_str(&text).map_err(|error| {
            anyhow::anyhow!("`{shown}` is not a valid hosts file: {}", error.to_string().trim_end())
        })?;
        if workers.is_empty() {
            bail!("`{shown}` lists no workers: write `workers = [\"10.0.0.2:7411\"]`");
        }
        if workers.len() > WORKERS_MAX {
            bail!("`{shown}` lists {} workers, but a search can use at most {WORKERS_MAX}", workers.len());
        }
        if let Some(address) = workers.iter().find(|address| !has_port(address)) {
            bail!("`{shown}` has no port for the worker `{address}`: write `{address}:7411`");
        }
        if let Some((at, address)) =
            workers.iter().enumerate().find(|(at, address)| workers[..*at].contains(address))
        {
            bail!("`{shown}` lists the worker `{address}` again as number {}", at + 1);
        }
        let secret_file = secret_file.map(|file| path.parent().unwrap_or(Path::new("")).join(file));
        Ok(Self { workers, secret: Secret::read(secret_file.as_deref())? })
    }
}

fn has_port(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
}
