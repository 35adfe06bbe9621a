//! Whether a crate can open the data of the crate that it overwrites.

use crate::{Earlier, Package};

/// What a program needs in order to open the folders and backups of an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compatibility {
    /// It needs nothing, or there is no data.
    Full,
    /// It reads the durable fields by name, but cannot replay a journal.
    AfterCleanStop,
    /// Without the earlier crate's code, it may refuse or misread the data.
    NeedsUpgrade,
}

impl Package {
    /// What this crate needs in order to open the data of a crate that it does not take over from.
    pub fn compatibility(&self, earlier: &Earlier) -> Compatibility {
        let old = &earlier.manifest;
        let new = &self.manifest;
        if !old.is_durable && old.handlers.is_some() {
            return Compatibility::Full;
        }
        if old.machine.is_some() || new.machine.is_some() {
            let is_unchanged = old.protocol == new.protocol
                && old.handlers == new.handlers
                && old.generations() == new.generations();
            return if is_unchanged { Compatibility::Full } else { Compatibility::NeedsUpgrade };
        }

        // The data of a crate without this fingerprint has no schema either.
        let lacks_schema = old.handlers.is_none();
        let lacks_meanings = old.version == 0 && !old.functions.types.is_empty();
        let loses_predecessor = old.has_predecessor && !new.has_predecessor;
        if lacks_schema || lacks_meanings || loses_predecessor {
            Compatibility::NeedsUpgrade
        } else if old.handlers == new.handlers {
            Compatibility::Full
        } else {
            Compatibility::AfterCleanStop
        }
    }
}
