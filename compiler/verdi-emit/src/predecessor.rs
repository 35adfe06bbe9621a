//! Programs without a machine that take over from an earlier one.
//!
//! The new crate contains the modules of the earlier one. The runtime replays old journals and reads old
//! backups with them, and then copies the durable fields by name. No translation is emitted.

use crate::earlier::Earlier;
use crate::names::Names;

/// The earlier program of a system without a machine.
pub(crate) struct Predecessor {
    /// The name of the module that contains it.
    name: String,
    text: String,
}

impl Predecessor {
    /// # Errors
    /// Why the earlier crate cannot be taken over.
    pub(crate) fn new(names: &mut Names, earlier: &Earlier) -> Result<Self, String> {
        if earlier.has_machine() {
            return Err("it replicates a machine, and this system does not".to_owned());
        }
        Ok(Self { name: names.modules.unique("before".to_owned()), text: earlier.as_module() })
    }

    /// The name and the text of its module.
    pub(crate) fn module(&self) -> (String, String) {
        (self.name.clone(), self.text.clone())
    }

    /// The constant through which the runtime finds it.
    pub(crate) fn constant(&self) -> String {
        let ty = "verdi_runtime::journal::Predecessor";
        format!(
            "const PREDECESSOR: Option<{ty}> = Some({ty}::of::<super::{}::system::Member>());\n",
            self.name
        )
    }
}
