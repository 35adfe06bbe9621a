//! The errors of journals. They are apart from the journal because the interface of a process mentions them.

use crate::Fault;
use crate::disk::Disk;
use std::fmt;
use std::io;

/// What to do about a folder that has lost data.
const REPLACE: &str = "start the node with an empty folder, and run `remove-server` and `add-server` for it. \
                       If the system lacks these commands, move the folder away and run `replace` for the node, \
                       or `restore` a backup. Never put a copy of the folder back";

/// `ENFILE` and `EMFILE`, which have no [`io::ErrorKind`].
const TOO_MANY_FILES: [i32; 2] = [23, 24];

/// Why a journal cannot be opened or written. The node must stop, or must not start.
#[derive(Debug)]
pub enum JournalError {
    /// An operation on a file failed.
    Disk {
        /// The operation, such as `write`.
        action: &'static str,
        /// The file, with its folder.
        file: String,
        /// The error of the system.
        source: io::Error,
    },
    /// The folder belongs to another node, cluster or system.
    Foreign {
        /// The folder.
        folder: String,
        /// Whom it belongs to.
        found: String,
        /// Whom it was opened for.
        wanted: String,
    },
    /// The log was written by a program with the same types and other or unknown handlers.
    OtherHandlers {
        /// The folder.
        folder: String,
    },
    /// A restore has begun to write the folder, and has not finished.
    PartlyRestored {
        /// The folder.
        folder: String,
    },
    /// The inputs in the folder were applied by handlers, or to a first state, that this program lacks.
    OtherLogic {
        /// The folder.
        folder: String,
    },
    /// A required file is missing.
    Missing {
        /// The folder.
        folder: String,
        /// What is missing.
        what: String,
    },
    /// The contents of a file have changed since they were written.
    Damaged {
        /// The file, with its folder.
        file: String,
        /// The offset of the damaged part, in bytes.
        offset: u64,
    },
    /// A handler faulted at an event in the log, or an initial value could not be computed.
    Fault(Fault),
    /// The journal has failed before.
    Stopped,
}

/// Says which stored fields a program cannot keep, and what to do.
#[derive(Debug)]
struct Misfit(String);

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Misfit {}

fn is_misfit(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|inner| inner.is::<Misfit>())
}

impl JournalError {
    /// The error for stored fields that do not fit. A variant of its own would break the users' matches.
    pub(crate) fn misfit(disk: &impl fmt::Display, advice: String) -> Self {
        let source = io::Error::new(io::ErrorKind::InvalidData, Misfit(advice));
        Self::Disk { action: "migrate", file: disk.to_string(), source }
    }
}

impl fmt::Display for JournalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Disk { file, source, .. } if is_misfit(source) => {
                write!(f, "`{file}` was written by another program, and {source}")
            }
            Self::Disk { action, file, source } => {
                write!(f, "cannot {action} `{file}`: {source}. ")?;
                f.write_str(match source.kind() {
                    io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                        "The node stops, but has lost nothing that it promised to keep: make room on the disk and \
                         start it again"
                    }
                    io::ErrorKind::PermissionDenied => {
                        "Allow the node's user to read and write the folder, and start the node again"
                    }
                    io::ErrorKind::NotADirectory | io::ErrorKind::AlreadyExists => {
                        "A file is in the way: check `data` in the cluster file"
                    }
                    _ if source.raw_os_error().is_some_and(|code| cfg!(unix) && TOO_MANY_FILES.contains(&code)) => {
                        "The node stops, but has lost nothing that it promised to keep: raise the limit on open files \
                         and start it again"
                    }
                    _ => {
                        "The node stops, because it is unknown what is on the disk now: look for disk errors in the \
                         system's log before you start it again"
                    }
                })
            }
            Self::Foreign { folder, found, wanted } => write!(
                f,
                "`{folder}` belongs to {found}, and not to {wanted}: each node needs a folder of its own. If this \
                 program replaces that one, emit it with `--upgrade-from` and the earlier crate. If you are going \
                 back from that program, let it run `migrate --back` first"
            ),
            Self::OtherHandlers { folder } => write!(
                f,
                "`{folder}` was written by a program with other handlers, or by one that did not record them, so \
                 this one might replay its log differently: \
                 emit this program with `--upgrade-from` and the earlier crate. If the earlier program has the \
                 command `migrate` and no state machine, you can instead start it once and stop it with SIGTERM, \
                 or let it run `migrate --back`"
            ),
            Self::PartlyRestored { folder } => {
                write!(
                    f,
                    "the restore of a backup into `{folder}` was interrupted: run `restore` again. If `replace` was interrupted, run that again"
                )
            }
            Self::OtherLogic { folder } => write!(
                f,
                "`{folder}` belongs to a program whose machine has other handlers or another initial state, \
                 so this program would compute different results for \
                 past inputs. Start the program that the cluster runs, or emit this one from it with `--upgrade-from`"
            ),
            Self::Missing { folder, what } => write!(
                f,
                "`{folder}` has no {what}, although its node has run before. Starting from scratch would break the \
                 node's promises to others: {REPLACE}"
            ),
            Self::Damaged { file, offset } => write!(
                f,
                "`{file}` is damaged from byte {offset} on, although the data there had been synced. Continuing \
                 without it would break the node's promises to others: {REPLACE}"
            ),
            Self::Fault(fault) => write!(f, "the node cannot recover: {fault}"),
            Self::Stopped => f.write_str("the journal has failed before and can no longer be written"),
        }
    }
}

impl std::error::Error for JournalError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Disk { source, .. } if !is_misfit(source) => Some(source),
            Self::Fault(fault) => Some(fault),
            _ => None,
        }
    }
}

/// Adds the operation and the file to an error of the system.
pub(crate) trait Doing<T> {
    fn doing<D: Disk>(
        self,
        action: &'static str,
        disk: &D,
        name: impl FnOnce() -> String,
    ) -> Result<T, JournalError>;
}

impl<T> Doing<T> for io::Result<T> {
    fn doing<D: Disk>(
        self,
        action: &'static str,
        disk: &D,
        name: impl FnOnce() -> String,
    ) -> Result<T, JournalError> {
        self.map_err(|source| JournalError::Disk { action, file: path(disk, &name()), source })
    }
}

/// The path of a file, for messages.
pub(crate) fn path<D: Disk>(disk: &D, name: &str) -> String {
    format!("{disk}/{name}")
}

#[cfg(test)]
mod tests {
    use super::JournalError;

    #[test]
    fn nobody_is_told_to_put_a_folder_back() {
        let missing = JournalError::Missing { folder: "data".into(), what: "log".into() };
        for error in [missing, JournalError::Damaged { file: "data/log".into(), offset: 0 }] {
            assert!(error.to_string().contains("with an empty folder"), "{error}");
        }
    }
}
