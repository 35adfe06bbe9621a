use super::identity::{self, Identity};
use super::migration::is_interrupted;
use super::snapshot::{self, Snapshot};
use super::{Journal, JournalError, LOG, Opened, Sizes};
use crate::disk::{Disk, File};
use crate::journal_error::Doing;
use crate::process::Process;
use crate::succession::Successor;
use crate::{Fault, Time, clock, record};
use anyhow::Context;

/// The first snapshot of a program that takes over from an earlier one. It has this name until there is another, because a file that is
/// being renamed could be lost. If a crash comes before the new program owns the folder, the earlier one removes a file with this ending.
pub(super) const FIRST: &str = "successor.new";

/// Turns the journal of an earlier program into one of this program. Returns whether there was one.
///
/// The state that the node had last is written beside the old files. Once the identity names the new program, these are removed. If a crash
/// comes between, the next start does the rest. The initial values of new fields read [`Time::now`].
///
/// # Errors
/// As [`Journal::open`].
pub(crate) fn take_over<S: Successor, D: Disk>(
    disk: &D,
    cluster: &str,
    before: <S::Before as Process>::Node,
    me: S::Node,
    sizes: Sizes,
) -> Result<bool, JournalError> {
    let Some(found) = identity::read(disk)? else { return Ok(false) };
    if found.protocol == S::PROTOCOL && is_interrupted(&found) {
        return start_log(disk, found, sizes).map(|()| true);
    }
    if found.protocol != S::Before::PROTOCOL {
        return Ok(false);
    }
    // If both programs have the same types, only the handlers tell whose folder it is.
    if found.protocol == S::PROTOCOL
        && (found.handlers == S::HANDLERS || found.has_other_handlers::<S::Before>())
    {
        return Ok(false);
    }
    let Opened { node, fresh, .. } =
        Journal::open_sized::<S::Before>(disk.clone(), cluster, before, 0, sizes)?;
    let identity = Identity::new::<S>(cluster, me);
    if fresh {
        return identity::write(disk, &identity).map(|()| true);
    }

    // A replica believes its host only when a majority agrees.
    let confirmed = node.clock().filter(|_| node.process().replicated_log().is_some());
    let clock = confirmed.unwrap_or_else(|| node.clock().unwrap_or_default().max(Time::now()));
    let process = clock::during(clock, || S::state(node.process())).0.map_err(JournalError::Fault)?;
    let process = process.ok_or_else(|| JournalError::Foreign {
        folder: disk.to_string(),
        found: found.to_string(),
        wanted: identity.to_string(),
    })?;
    replace_journal(disk, identity, &Snapshot { clock, ..Snapshot::new(node.at(), process) }, sizes)
        .map(|()| true)
}

/// Turns the journal of this program into one of the program before it. Returns whether there was one.
///
/// # Errors
/// As [`Journal::open`], and if the earlier program cannot hold the state.
pub(crate) fn hand_back<S: Successor, D: Disk>(
    disk: &D,
    cluster: &str,
    before: <S::Before as Process>::Node,
    me: S::Node,
    sizes: Sizes,
) -> anyhow::Result<bool> {
    let Some(found) = identity::read(disk)? else { return Ok(false) };
    if found.protocol == S::Before::PROTOCOL && found.protocol != S::PROTOCOL {
        if is_interrupted(&found) {
            start_log(disk, found, sizes)?;
        }
        return Ok(false);
    }

    let Opened { node, fresh, .. } = Journal::open_sized::<S>(disk.clone(), cluster, me, 0, sizes)?;
    let identity = Identity::new::<S::Before>(cluster, before);
    if fresh {
        identity::write(disk, &identity)?;
        return Ok(true);
    }

    let clock = node.clock().unwrap_or_default();
    let process = clock::during(clock, || lossless_state_before(node.process())).0?;
    let process =
        process.with_context(|| format!("the earlier program cannot hold the state in `{disk}`"))?;
    replace_journal(disk, identity, &Snapshot { clock, ..Snapshot::new(node.at(), process) }, sizes)?;
    Ok(true)
}

/// The state of a node in the earlier program, if upgrading it again gives the same durable state.
fn lossless_state_before<S: Successor>(state: &S) -> Result<Option<S::Before>, Fault> {
    let Some(before) = state.state_before()? else { return Ok(None) };
    let mut durable = state.clone();
    durable.crash()?;
    Ok((S::state(&before)? == Some(durable)).then_some(before))
}

/// Gives a folder to the program of `identity`, with a first state. The folder belongs to the earlier program
/// until the identity is written.
pub(super) fn replace_journal<P: Process, D: Disk>(
    disk: &D,
    mut identity: Identity,
    first: &Snapshot<P>,
    sizes: Sizes,
) -> Result<(), JournalError> {
    release_first(disk)?;
    first.write_to(disk, FIRST).doing("write", disk, || FIRST.into())?;
    disk.sync().doing("sync", disk, String::new)?;

    identity.begun = true;
    identity.taken_over = Some(first.at);
    identity::write(disk, &identity)?;
    start_log(disk, identity, sizes)
}

/// Copies the file [`FIRST`] to an ordinary snapshot, if the earlier program still needs it.
fn release_first<D: Disk>(disk: &D) -> Result<(), JournalError> {
    let Some(mut earlier) = identity::read(disk)? else { return Ok(()) };
    let Some(at) = earlier.taken_over.take() else { return Ok(()) };
    let new = snapshot::new_name(at);
    let copied = disk.create(&new, 0).and_then(|mut file| {
        std::io::copy(&mut disk.open(FIRST)?, &mut file)?;
        file.sync()
    });
    copied.doing("write", disk, || new.clone())?;

    record::settle(disk, &new, &snapshot::name(at))?;
    identity::write(disk, &earlier)
}

/// Removes the files of the earlier program, and starts the log of the new one.
pub(super) fn start_log<D: Disk>(disk: &D, identity: Identity, sizes: Sizes) -> Result<(), JournalError> {
    let mut names = disk.list().doing("list", disk, String::new)?;
    names.retain(|name| name.starts_with(LOG) || name.starts_with(snapshot::SNAPSHOT));
    for name in names {
        disk.remove(&name).doing("remove", disk, || name)?;
    }
    let at = identity.taken_over.unwrap_or_default();
    let mut journal = Journal::new(disk.clone(), sizes, identity);
    journal.at = at;
    journal.next_segment(&[], at)
}
