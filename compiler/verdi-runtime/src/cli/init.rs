//! The command `init`.

use crate::cluster::{SECRET_FILES, template_with_secrets};
use crate::disk::private;
use crate::process::Process;
use anyhow::{Context, Result, ensure};
use ring::rand::{SecureRandom, SystemRandom};
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

/// The number of random bytes in a secret.
const SECRET_BYTES: usize = 32;

/// Writes a cluster file, and beside it the secrets that it names.
pub(super) fn init<P: Process>(path: &Path, name: &str, port: u16) -> Result<()> {
    let text = template_with_secrets::<P::Node>(name, port)?;
    let cannot = || format!("cannot create the cluster file `{}`", path.display());
    ensure!(!path.exists(), "{}: it exists. Remove it, or name another file with `--cluster`", cannot());

    let mut out = std::io::stdout();
    for secret in SECRET_FILES.map(|file| path.with_file_name(file)) {
        let is_new =
            create_secret(&secret).with_context(|| format!("cannot write `{}`", secret.display()))?;
        writeln!(out, "{} {}", if is_new { "wrote" } else { "kept" }, secret.display())?;
    }

    File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes())).with_context(cannot)?;
    Ok(writeln!(out, "wrote {}; `up` starts its nodes", path.display())?)
}

/// Writes a random secret that only its owner can read. Returns false if the file exists: nodes or clients
/// may be using it.
fn create_secret(path: &Path) -> Result<bool> {
    let mut bytes = [0; SECRET_BYTES];
    SystemRandom::new().fill(&mut bytes).ok().context("the operating system provides no random bytes")?;
    let secret = bytes.map(|byte| format!("{byte:02x}")).concat() + "\n";

    let mut file = match private().write(true).create_new(true).open(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(false),
        file => file?,
    };
    file.write_all(secret.as_bytes())?;
    file.sync_all()?;
    Ok(true)
}
