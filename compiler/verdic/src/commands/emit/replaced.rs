//! What `emit` does for the data of a crate that it overwrites.

use super::{earlier, write};
use std::path::{Path, PathBuf};
use verdi_driver::emission::{Compatibility, Earlier, Package};

/// The folder within a crate that has the modules of overwritten crates.
const FOLDER: &str = "replaced";

/// A crate that is about to be overwritten.
pub(super) struct Replaced {
    code: Earlier,
    compatibility: Compatibility,
}

impl Replaced {
    /// The crate in `out`, unless there is none or the new crate takes over from it.
    pub(super) fn find(out: &Path, new: &Package, upgraded: Option<&Earlier>) -> Option<Self> {
        let code = earlier(out).ok()?;
        let is_upgraded = upgraded.is_some_and(|upgraded| upgraded.is_same_crate(&code));
        let compatibility = new.compatibility(&code);
        (!is_upgraded).then_some(Self { code, compatibility })
    }

    /// Keeps the crate's code if its data needs that code. Returns a note for the user, which may be empty.
    pub(super) fn preserve(&self, out: &Path) -> anyhow::Result<String> {
        Ok(match self.compatibility {
            Compatibility::Full => String::new(),
            Compatibility::AfterCleanStop => format!(
                "note: the new program cannot replay the journals of the crate that was in `{}`. If that crate \
                 is deployed, stop its nodes cleanly before you replace their program, or emit again with \
                 `--upgrade-from {}`\n",
                out.display(),
                self.copy_into(&out.join(FOLDER))?.display()
            ),
            Compatibility::NeedsUpgrade => format!(
                "note: the new program may refuse or misread the data of the crate that was in `{}`. If that \
                 crate is deployed, emit again with `--upgrade-from {}`, which has a copy of its code\n",
                out.display(),
                self.copy_into(&out.join(FOLDER))?.display()
            ),
        })
    }

    /// Writes what `--upgrade-from` reads to a new numbered folder, and returns that folder.
    fn copy_into(&self, parent: &Path) -> anyhow::Result<PathBuf> {
        let entries = parent.read_dir().into_iter().flatten().flatten();
        let last = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok()).max();
        let folder = parent.join((u64::from(last.unwrap_or(0)) + 1).to_string());

        for (name, text) in self.code.files() {
            write(&folder.join("src").join(name), &text)?;
        }
        Ok(folder)
    }
}
