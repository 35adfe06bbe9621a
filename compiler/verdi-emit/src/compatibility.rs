//! Whether a crate can open the data of the crate that it overwrites.

use crate::earlier::constant_in;
use crate::{Earlier, Package};

/// The constants that decide which data a program opens.
const FINGERPRINTS: [&str; 4] = ["PROTOCOL", "LOGIC", "HANDLERS", "FIRST_STATES"];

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
        let system = self.files.iter().find(|(path, _)| path == "src/system.rs");
        let new = |name: &str| system.and_then(|(_, text)| constant_in(text, name));
        let old = |name: &str| constant_in(earlier.system(), name);
        // A formatter may wrap a list.
        let compact = |value: Option<String>| value.map(|value| value.replace([' ', ','], ""));
        let is_equal = |name: &str| compact(old(name)) == compact(new(name));

        if old("DURABLE").as_deref() != Some("true") && old("HANDLERS").is_some() {
            return Compatibility::Full;
        }
        if earlier.has_machine() || new("FIRST_STATES").is_some() {
            let is_unchanged = FINGERPRINTS.into_iter().all(is_equal);
            return if is_unchanged { Compatibility::Full } else { Compatibility::NeedsUpgrade };
        }

        // The data of a crate without this fingerprint has no schema either.
        let lacks_schema = old("HANDLERS").is_none();
        let loses_predecessor = old("PREDECESSOR").is_some() && new("PREDECESSOR").is_none();
        if lacks_schema || loses_predecessor {
            Compatibility::NeedsUpgrade
        } else if is_equal("HANDLERS") {
            Compatibility::Full
        } else {
            Compatibility::AfterCleanStop
        }
    }
}
