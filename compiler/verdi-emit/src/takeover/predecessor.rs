//! Programs without a machine that take over from an earlier one.
//!
//! The new crate contains the modules of the earlier one. The runtime replays old journals and reads old
//! backups with them, and then copies the durable fields by name. No translation is emitted.

use super::changes::Fate;
use super::stored_names::StoredNames;
use super::types::{DurableField, Side};
use super::waits::{StoredWaits, is_reboot_handler};
use super::{Changes, Earlier, Refusal, Successors};
use crate::Emitter;
use crate::former_services::is_obsolete;
use crate::names::Names;
use std::collections::BTreeSet;
use std::fmt::Write;

/// The earlier program of a system without a machine.
pub(crate) struct Predecessor {
    /// The name of the module that contains it.
    module: String,
}

impl Predecessor {
    pub(super) fn new(names: &mut Names, earlier: &Earlier) -> Result<Self, Refusal> {
        if earlier.manifest.machine.is_some() {
            return Err("it replicates a machine, and this system does not".into());
        }
        Ok(Self { module: names.modules.unique("before".to_owned()) })
    }

    /// The constants through which the runtime finds the earlier program and the options.
    pub(super) fn constants(&self, earlier: &Earlier) -> String {
        let ty = "verdi_runtime::journal::Predecessor";
        let module = &self.module;
        let mut text = format!(
            "const PREDECESSOR: Option<{ty}> = Some({ty}::of::<super::{module}::system::Member>());\n"
        );

        let Changes { renamed, discarded } = &earlier.changes.without(is_reboot_handler);
        if !renamed.is_empty() {
            let pairs = Vec::from_iter(renamed);
            let _ = writeln!(text, "const RENAMED: &'static [(&'static str, &'static str)] = &{pairs:?};");
        }
        if !discarded.is_empty() {
            let _ = writeln!(
                text,
                "const DISCARDED: &'static [&'static str] = &{:?};",
                Vec::from_iter(discarded)
            );
        }
        text
    }

    /// The module with the earlier program. `new` has the types of this program.
    pub(super) fn successors(
        &self,
        emitter: &Emitter<'_>,
        earlier: &Earlier,
        new: &Side,
    ) -> Result<Successors, Refusal> {
        let old = Side::new(&self.module, earlier.modules(), "", &earlier.manifest.nodes);
        let waits = StoredWaits::new(emitter, earlier, &old, new);
        check_names(&earlier.changes.without(|name| waits.has(name)), &old, new)?;
        waits.check()?;

        let mut notes = unnamed_fields(&earlier.changes, &old, new);
        notes.extend(lost_transformer(&earlier.changes, &old, new));
        notes.extend(waits.notes());
        Ok(Successors {
            modules: vec![(self.module.clone(), earlier.as_module())],
            notes,
            needs_carriers: false,
        })
    }
}

/// Checks that the options name things that the two programs have. Only a node would notice a misspelt one.
fn check_names(changes: &Changes, old: &Side, new: &Side) -> Result<(), Refusal> {
    let old_names = names_in_durable_fields(old);
    old_names.check_options(changes)?;

    let mut others = BTreeSet::from_iter(old.nodes.iter().cloned());
    for DurableField { kind, label, name, .. } in old.durable_fields() {
        others.extend([format!("{kind}.{label}"), format!("{kind}.{name}")]);
    }
    if let Some(unknown) = changes.old_names().find(|name| !old_names.has(name) && !others.contains(*name)) {
        return Err(Refusal::unknown_name(unknown));
    }

    let new_names = names_in_durable_fields(new);
    let new_fields = new.durable_fields();
    for (old, name) in &changes.renamed {
        let is_field = new_fields.iter().any(|field| field.name == *name || field.label == *name);
        if !is_field && !new_names.has_unqualified(name) {
            return Err(Refusal::unknown_new_name(old, name));
        }
    }
    Ok(())
}

fn names_in_durable_fields(side: &Side) -> StoredNames {
    let mut roots = Vec::new();
    for durable in side.kinds().iter().filter_map(|kind| side.record(kind.durable.as_ref()?)) {
        roots.extend(durable.fields.iter().flat_map(|field| field.ty.names()));
    }
    StoredNames::reached_from(side, roots)
}

/// A note for each durable field of the innermost system that is gone, and that no option names.
fn unnamed_fields(changes: &Changes, old: &Side, new: &Side) -> Vec<String> {
    let kept = new.durable_fields();
    let mut notes = Vec::new();
    for field in old.durable_fields().iter().filter(|field| field.is_users) {
        let is_kept = kept.iter().any(|it| it.kind == field.kind && it.name == field.name);
        let is_named =
            [&field.name, &field.label].iter().any(|name| changes.fate(&[&field.kind], name).0 != Fate::Kept);
        if !is_kept && !is_named && !is_obsolete(&field.name, old.has_former_database(&field.kind, new)) {
            let name = format!("{}.{}", field.kind, field.name);
            notes.push(format!(
                "`{name}` is gone, so nodes that have stored it will not start. Emit again with \
                 `--rename '{name}=NAME'` or `--discard '{name}'`, or run `migrate` on each host"
            ));
        }
    }
    notes
}

/// A note if durable fields of a transformer are gone, and no option names them.
fn lost_transformer(changes: &Changes, old: &Side, new: &Side) -> Option<String> {
    let kept = new.durable_fields();
    let mut names = Vec::new();
    for DurableField { kind, label, .. } in old.durable_fields().iter().filter(|field| !field.is_users) {
        let is_kept = kept.iter().any(|it| it.kind == *kind && it.label == *label && !it.is_users);
        if !is_kept && changes.fate(&[kind], label).0 == Fate::Kept {
            names.push(format!("`{kind}.{label}`"));
        }
    }

    (!names.is_empty()).then(|| {
        format!(
            "a transformer's fields are gone ({}), so nodes that have stored them will not start. Its \
             guarantees depend on them, so keep the transformer in its place",
            names.join(", ")
        )
    })
}
