//! The examples of the repository, and the other files that commands of the book read. `build.rs` lists them.

pub(super) const EXAMPLES: &[Example] = include!(concat!(env!("OUT_DIR"), "/examples.rs"));

/// A file or a folder that `verdic new --example` writes.
pub(super) struct Example {
    /// Its name in the repository, such as `paxos.verdi` or `wallet`.
    pub(super) file_name: &'static str,
    pub(super) contents: Contents,
}

pub(super) enum Contents {
    File(&'static str),
    /// The name and the text of each file.
    Folder(&'static [(&'static str, &'static str)]),
}

impl Example {
    /// Its name on the command line, which has no extension.
    pub(super) fn name(&self) -> &'static str {
        self.file_name.split_once('.').map_or(self.file_name, |(stem, _)| stem)
    }
}
