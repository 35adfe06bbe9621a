//! How a crate takes over from an earlier one: `--upgrade-from`.
//!
//! - `manifest` is what a crate says about itself, and `inference` recovers it from a crate that has none.
//! - `earlier` reads a crate, and `types` its types.
//! - `changes` has the options `--rename` and `--discard`, and `stored_names` what they can name.
//! - `upgrade`, `succession` and `predecessor` emit the three kinds of [`Takeover`].
//! - `waits` says which waits and timers of the earlier program cannot go on.
//! - `compatibility` compares a crate with one that it overwrites.
//!
//! The manifest is the file `src/manifest.json` of an emitted crate.
//!
//! `upgrade` serves a program with the same types. `succession` serves one with other types, together with
//! `verdi-runtime/src/succession.rs`. `predecessor` serves a system without a machine, together with
//! `verdi-runtime/src/schema/`.

mod changes;
mod compatibility;
mod earlier;
mod inference;
mod manifest;
mod predecessor;
mod stored_names;
mod succession;
mod types;
mod upgrade;
mod waits;

pub use changes::Changes;
pub use compatibility::Compatibility;
pub use earlier::Earlier;
pub(crate) use manifest::{MANIFEST_FILE, Manifest};

use crate::Emitter;
use predecessor::Predecessor;
use succession::{MachineFunctions, Succession};
use upgrade::Upgrade;
use verdi_diagnostics::{Diagnostic, codes};

/// Why some systems cannot be replaced node by node.
const NO_MACHINE: &str = "it has no machine that several nodes apply inputs to";

/// How the emitted program takes over from an earlier one.
pub(crate) enum Takeover {
    /// Only the way in which the machine handles inputs has changed.
    NewLogic(Upgrade),
    /// The types or the handlers around the machine have changed.
    NewTypes(Box<Succession>),
    /// The system has no machine, so the runtime copies its fields by name.
    WithoutMachine(Predecessor),
}

/// Why an earlier crate cannot be taken over.
pub(crate) struct Refusal {
    reason: String,
    /// What the user can do about it.
    advice: Vec<String>,
}

impl<T: Into<String>> From<T> for Refusal {
    fn from(reason: T) -> Self {
        Self { reason: reason.into(), advice: Vec::new() }
    }
}

impl Refusal {
    fn unknown_name(name: &str) -> Self {
        Self {
            reason: format!("an option names `{name}`, but the earlier program stores nothing that it applies to"),
            advice: vec![
                "name a field with its kind or constructor, as in `Bank.fees`, or a constructor that was removed or renamed"
                    .to_owned(),
            ],
        }
    }

    fn unknown_new_name(old: &str, new: &str) -> Self {
        format!("`{old}` cannot be renamed, because the new program has no `{new}` in its place").into()
    }
}

/// What a crate needs in order to take over from an earlier one.
#[derive(Default)]
pub(crate) struct Successors {
    /// Names and texts.
    pub(crate) modules: Vec<(String, String)>,
    /// What changes for the data, a line each.
    pub(crate) notes: Vec<String>,
    /// Whether some inputs or outputs of the earlier program have no counterpart in this one.
    pub(crate) needs_carriers: bool,
}

impl Emitter<'_> {
    /// Prepares to take over from the earlier crate, if there is one.
    pub(crate) fn take_over(&mut self) -> Result<(), Refusal> {
        let Some(earlier) = self.earlier else { return Ok(()) };
        let Some(machine) = verdi_hir::Replicated::outermost(self.program, self.applied.system) else {
            self.takeover = Some(Takeover::WithoutMachine(Predecessor::new(&mut self.names, earlier)?));
            return Ok(());
        };

        let before = earlier.manifest.machine.as_ref().ok_or(NO_MACHINE)?;
        let defers = before.code.as_ref().is_some_and(|code| code.defers);
        let difference = if earlier.manifest.protocol != self.protocol() || defers != machine.defers {
            "its types differ from those of this system"
        } else if !self.has_handlers_of(earlier) {
            "the code or the parameters of its transformer differ, so that this program would replay its data folders differently"
        } else if !earlier.changes.is_empty() || !earlier.manifest.functions.types.is_empty() {
            "its stored values need to be translated"
        } else {
            self.takeover = Some(Takeover::NewLogic(Upgrade::new(earlier, before)?));
            return Ok(());
        };
        if self.machine.is_some() {
            return Err(format!("{difference}, and its machine is `extern`").into());
        }

        self.takeover =
            Some(Takeover::NewTypes(Box::new(Succession::new(machine, &mut self.names, before)?)));
        Ok(())
    }

    pub(crate) fn upgrade(&self) -> Option<&Upgrade> {
        if let Some(Takeover::NewLogic(upgrade)) = &self.takeover { Some(upgrade) } else { None }
    }

    pub(crate) fn succession(&self) -> Option<&Succession> {
        if let Some(Takeover::NewTypes(succession)) = &self.takeover { Some(succession) } else { None }
    }

    /// The items of `Process` through which the runtime finds the earlier program.
    pub(crate) fn takeover_items(&self) -> String {
        match (&self.takeover, self.earlier) {
            (Some(Takeover::WithoutMachine(predecessor)), Some(earlier)) => predecessor.constants(earlier),
            (Some(Takeover::NewTypes(succession)), _) => succession.items(self.has_carriers),
            _ => String::new(),
        }
    }

    /// The modules for taking over. `modules` are the others of the crate.
    pub(crate) fn successors(
        &self,
        machine: Option<&MachineFunctions>,
        modules: &[(String, String)],
    ) -> Result<Successors, Refusal> {
        let (Some(takeover), Some(earlier)) = (&self.takeover, self.earlier) else {
            return Ok(Successors::default());
        };
        match (takeover, machine) {
            (Takeover::NewLogic(upgrade), _) => {
                Ok(Successors { modules: vec![self.before_module(upgrade)], ..Successors::default() })
            }
            (Takeover::NewTypes(succession), Some(machine)) => {
                self.succession_modules(succession, earlier, machine, modules)
            }
            (Takeover::NewTypes(_), None) => Err(NO_MACHINE.into()),
            (Takeover::WithoutMachine(predecessor), _) => {
                predecessor.successors(self, earlier, &self.side(modules, ""))
            }
        }
    }

    /// Reports why the nodes of the earlier program cannot be replaced.
    pub(crate) fn irreplaceable(&self, refusal: Refusal) -> Diagnostic {
        let message = format!("the earlier program cannot be replaced node by node: {}", refusal.reason);
        let machine = verdi_hir::innermost(self.program, self.applied.system);
        let error = Diagnostic::error(codes::V0762, self.program.systems[machine].span, message);
        refusal.advice.into_iter().fold(error, Diagnostic::note)
    }
}
