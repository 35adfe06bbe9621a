//! Gives data folders to this program, or back to the program before it.

use crate::disk::Folder;
use crate::journal::{COPY, Journal, JournalError, Migration, Opened, Plan, Sizes, Snapshot, stopped};
use crate::journal_error::Doing;
use crate::process::{self, Identity, Process};
use crate::schema::{Changes, Misfits, counted};
use anyhow::{Result, bail, ensure};
use std::fmt::Write;

/// Migrates the folders of some nodes. No folder changes unless all of them fit. `command` is how the
/// operator has asked for this, without the options for `changes`.
pub(crate) fn migrate<P: Process>(
    cluster: &str,
    folders: &[(P::Node, Folder)],
    command: &str,
    changes: &Changes,
) -> Result<Vec<String>> {
    ensure!(
        !process::has_machine::<P>(),
        "this system has a state machine: emit it with `--upgrade-from`, which also takes `--rename` and `--discard`"
    );

    let mut migrations = Vec::new();
    let mut misfits = Misfits::default();
    let mut unfit_folder = None;
    for (node, folder) in folders {
        let mut migration = None;
        if !process::is_plain_extern::<P>(*node) {
            match Plan::<P>::new(folder, cluster, *node, changes)? {
                // The folder is either this program's own, or one that it must refuse.
                Plan::Unchanged => drop(stopped::read::<P, _>(folder, cluster, *node)?),
                Plan::Migration(planned) => migration = Some(*planned),
                Plan::Misfits(found) => {
                    misfits.extend(found);
                    unfit_folder.get_or_insert(folder);
                }
            }
        }
        migrations.push(migration);
    }
    if let Some(folder) = unfit_folder {
        return Err(JournalError::misfit(folder, misfits.advice(command, changes)).into());
    }

    let mut lines = Vec::new();
    for ((node, folder), migration) in folders.iter().zip(migrations) {
        lines.push(match migration {
            Some(migration) => format!("{node}: migrated{}", apply_with_copy(migration, folder)?),
            None => format!("{node}: unchanged"),
        });
    }
    Ok(lines)
}

/// Migrates the folder of a node that starts, if it needs that. Returns what to add to the log's line about
/// it.
pub(crate) fn migrate_at_start<P: Process>(
    folder: &Folder,
    cluster: &str,
    me: P::Node,
) -> Result<Option<String>, JournalError> {
    match Plan::<P>::at_start(folder, cluster, me)? {
        None => Ok(None),
        Some(migration) if migration.discarded.is_empty() => {
            migration.apply(folder, Sizes::default()).map(|()| Some(String::new()))
        }
        Some(migration) => apply_with_copy(migration, folder).map(Some),
    }
}

/// Copies the folder and then changes it. Returns a clause that says what was discarded, and where the copy
/// is.
fn apply_with_copy<P: Process>(migration: Migration<P>, folder: &Folder) -> Result<String, JournalError> {
    let mut report = String::new();
    for (name, values) in &migration.discarded {
        let _ = write!(report, "; discarded {} of `{name}`", counted(*values));
    }

    let copy = folder.copy_into_subfolder(COPY).doing("copy", folder, String::new)?;
    migration.apply(folder, Sizes::default())?;
    Ok(format!("{report}; the earlier files are in `{}`", copy.display()))
}

/// Makes the folder of a node one that the program before this one can open.
pub(crate) fn migrate_back<P: Process>(folder: &Folder, cluster: &str, me: P::Node) -> Result<String> {
    if process::has_machine::<P>() {
        let is_changed = match P::BEFORE {
            Some(before) => (before.hand_back)(folder, cluster, me.index())?,
            None if P::LOGIC.len() > 1 => crate::succession::check_unpromised::<P>(folder).map(|()| false)?,
            None => bail!("this program was not emitted with `--upgrade-from`, so it knows no earlier one"),
        };
        return Ok(format!("{me}: {}", if is_changed { "migrated back" } else { "unchanged" }));
    }

    // Another program reads the last state by name, but cannot replay the log.
    let is_own = !process::is_plain_extern::<P>(me) && stopped::is_written_by::<P, _>(folder)?;
    if !is_own {
        return Ok(format!("{me}: unchanged"));
    }
    let Opened { node, mut journal, .. } = Journal::open::<P>(folder.clone(), cluster, me, 0)?;
    journal.close_with(Snapshot::of(&node))?;
    Ok(format!("{me}: ready for the earlier program"))
}
