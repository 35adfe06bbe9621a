//! The journal of a node: what it stores on its disk, and how it recovers from there.
//!
//! Handlers are deterministic, so it is enough to store the events of a node. They are in a *log*, which is divided into segments. From
//! time to time, a *snapshot* of the whole state is written, so that older segments can be removed. The folder contains
//!
//! - `identity`: which node and which handlers the folder belongs to, whether the node has ever run, and the newest part of its log. So
//!   a lost log is not mistaken for a fresh start, nor for the end of the log;
//! - `log-N`: the events from position N on;
//! - `snapshot-N`: the state after the event at position N;
//! - `successor.new`: the state with which a program took over from one with other types, until there is a snapshot;
//! - `doubt`, while the node may have lost entries of a replicated log;
//! - `restoring`, while a backup is being restored, and `restored-N.new` from then until the node starts;
//! - `before-migration-N`: a folder with copies of the files that a migration has replaced. Nothing reads it.
//!
//! A file is written under a temporary name, synced, and renamed. Only then are the files that it replaces removed.
//!
//! Recovery must tell a write that a crash interrupted from one that was damaged later. So the end of the log
//! is recorded in a distant block: what that record counts as synced and the log lacks is damage.
//!
//! - Without a replicated log, the record is written after the sync, before the events take effect. It
//!   survives the process at once, and a loss of power once the next sync or the system has flushed it.
//! - Entries of a replicated log share one sync with their record, because other nodes have them too. If they
//!   are missing, the node is in doubt until a leader has repaired its log.
//! - Other writes of a replica, such as votes, are followed by a second sync for their record.
//!
//! Folders of earlier releases have no such record. There, damage shows only if a later frame says that the damaged part was synced.

pub(crate) mod doubt;
mod end;
mod frame;
mod identity;
mod migration;
mod recovery;
pub(crate) mod restoring;
mod snapshot;
#[cfg_attr(not(feature = "net"), allow(dead_code, reason = "only commands read stopped nodes"))]
pub(crate) mod stopped;
mod successor;
#[cfg(test)]
mod tests;

pub use crate::journal_error::JournalError;
pub use crate::predecessor::Predecessor;
pub(crate) use migration::{Migration, Plan};
pub use snapshot::{Snapshot, Written};
pub(crate) use snapshot::{migrated_state_in, schema_in, snapshot_in, state_in};
pub(crate) use successor::{hand_back, take_over};

use crate::disk::{Disk, File};
use crate::journal_error::Doing;
use crate::node::{Batch, Node, Position};
use crate::process::Process;
use crate::record;
use crate::schema::Schema;
use doubt::Reach;
use end::{End, EndBlocks};
use frame::Frame;
use identity::{Identity, Segment};
use std::io::{ErrorKind, Read, Write};

/// If the disk has no room for a segment, one of this fraction of its size is tried.
const SMALLER: u64 = 32;

/// The log of a node, open for writing. After an error it is unknown what is on the disk, so the journal writes nothing more and the
/// node must stop.
#[derive(Debug)]
pub struct Journal<D: Disk> {
    disk: D,
    sizes: Sizes,
    identity: Identity,
    /// The segment that is being written; `None` before the first event.
    segment: Option<D::File>,
    /// The bytes of its frames, and the most that it has room for.
    len: u64,
    capacity: u64,
    /// Where the segment records the end of the log; `None` if the disk cannot overwrite.
    end_blocks: Option<EndBlocks>,
    /// Whether the node has a replicated log. Then no write takes effect before its record is synced.
    is_replica: bool,
    /// The first position of each segment, in order.
    segments: Vec<Position>,
    /// The last event that was appended, and the last that is certain to be on the disk.
    at: Position,
    synced: Position,
    /// The snapshot that recovery would start from.
    snapshot: Option<Written>,
    /// A newer snapshot, which counts as soon as the log has reached its position.
    next_snapshot: Option<Written>,
    snapshot_asked: bool,
    failed: bool,
    /// Whether it writes nothing; see [`Self::open_extern`].
    is_detached: bool,
}

/// The result of [`Journal::open`].
#[derive(Debug)]
pub struct Opened<P: Process, D: Disk> {
    /// The node in its last state.
    pub node: Node<P>,
    /// Its journal.
    pub journal: Journal<D>,
    /// Whether the node has never run. If so, its next event must be [`Event::Start`](crate::Event::Start), otherwise
    /// [`Event::Reboot`](crate::Event::Reboot).
    pub fresh: bool,
}

/// The sizes of segments, and of the log before a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sizes {
    /// The size of a segment in bytes. It is reserved when the segment is created.
    pub segment: u64,
    /// A snapshot is due when the log has this many bytes, and at least as many as the last snapshot. Each event counts as 512
    /// additional bytes, because replaying an event takes about as long as reading 512 bytes.
    pub log: u64,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { segment: 32 << 20, log: 128 << 20 }
    }
}

impl<D: Disk> Journal<D> {
    /// Opens the journal of a node of a cluster, and restores the node. The delays of its timers are drawn from `seed`.
    ///
    /// # Errors
    /// If the files belong to another cluster, node or protocol, or to other handlers; if a log or snapshot is missing or damaged; if a
    /// restore was interrupted; and errors of the disk.
    pub fn open<P: Process>(
        disk: D,
        cluster: &str,
        me: P::Node,
        seed: u64,
    ) -> Result<Opened<P, D>, JournalError> {
        Self::open_sized(disk, cluster, me, seed, Sizes::default())
    }

    /// The same with other sizes.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn open_sized<P: Process>(
        disk: D,
        cluster: &str,
        me: P::Node,
        seed: u64,
        sizes: Sizes,
    ) -> Result<Opened<P, D>, JournalError> {
        // A process that was killed may have renamed a file without a sync. What this one builds on that must not outlast it.
        disk.sync().doing("sync", &disk, String::new)?;
        restoring::check(&disk)?;
        migration::migrate::<P, D>(&disk, cluster, me, sizes)?;
        let identity = identity::take::<P, D>(&disk, cluster, me)?;
        let fresh = !identity.begun;
        let mut journal = Self::new(disk, sizes, identity);
        let node = if fresh || !P::DURABLE {
            if !P::DURABLE && journal.identity.newest.is_none() {
                journal.identity.begun = true;
                identity::write(&journal.disk, &journal.identity)?;
            }
            Node::new(me, seed).map_err(JournalError::Fault)?
        } else {
            journal.recover(me, seed)?
        };
        journal.is_replica = P::replicated_log(node.process()).is_some();
        Ok(Opened { node, journal, fresh })
    }

    /// Opens the folder of an extern node. Its state is only that of a model, so once the node has run, its
    /// journal is neither read nor written, whatever program it belongs to.
    #[cfg(feature = "net")]
    pub(crate) fn open_extern<P: Process>(
        disk: D,
        cluster: &str,
        me: P::Node,
        seed: u64,
    ) -> Result<Opened<P, D>, JournalError> {
        restoring::check(&disk)?;
        let wanted = Identity::new::<P>(cluster, me);
        match identity::read(&disk)?.filter(|found| found.is_same_node(&wanted)) {
            Some(found) if found.begun => {
                let journal = Self { is_detached: true, ..Self::new(disk, Sizes::default(), found) };
                Ok(Opened { node: Node::new(me, seed).map_err(JournalError::Fault)?, journal, fresh: false })
            }
            Some(_) => identity::write(&disk, &wanted).and_then(|()| Self::open(disk, cluster, me, seed)),
            None => Self::open(disk, cluster, me, seed),
        }
    }

    fn new(disk: D, sizes: Sizes, identity: Identity) -> Self {
        Self {
            disk,
            sizes,
            identity,
            segment: None,
            len: 0,
            capacity: 0,
            end_blocks: None,
            is_replica: false,
            segments: Vec::new(),
            at: 0,
            synced: 0,
            snapshot: None,
            next_snapshot: None,
            snapshot_asked: false,
            failed: false,
            is_detached: false,
        }
    }

    /// Writes the journal of a node that begins with a snapshot, into an empty folder. The snapshot is `source`, and was taken at this
    /// position.
    ///
    /// # Errors
    /// If the snapshot is damaged, and errors of the disk. Then the folder cannot be used.
    pub fn restore<P: Process>(
        disk: D,
        cluster: &str,
        me: P::Node,
        at: Position,
        source: &mut impl Read,
        sizes: Sizes,
    ) -> Result<(), JournalError> {
        let new = snapshot::new_name(at);
        let written = disk.create(&new, 0).and_then(|mut file| {
            std::io::copy(source, &mut file)?;
            file.sync()
        });
        written.doing("write", &disk, || new.clone())?;
        record::settle(&disk, &new, &snapshot::name(at))?;
        let (_, snapshot) = snapshot::read::<P, D>(&disk, at, snapshot::name(at))?;
        Self::begin_after(disk, Identity::new::<P>(cluster, me), snapshot, sizes)
    }

    /// Writes the journal of a node that begins with a state, into a folder without one.
    ///
    /// # Errors
    /// Those of the disk. Then the folder cannot be used.
    pub(crate) fn begin_with<P: Process>(
        disk: D,
        cluster: &str,
        me: P::Node,
        first: &Snapshot<P>,
        sizes: Sizes,
    ) -> Result<(), JournalError> {
        let at = first.at;
        let snapshot = first.write(&disk)?;
        record::settle(&disk, &snapshot::new_name(at), &snapshot::name(at))?;
        Self::begin_after(disk, Identity::new::<P>(cluster, me), snapshot, sizes)
    }

    fn begin_after(disk: D, identity: Identity, snapshot: Written, sizes: Sizes) -> Result<(), JournalError> {
        let mut journal = Self::new(disk, sizes, identity);
        journal.at = snapshot.at;
        // The identity is written last. Without it, the folder is not taken for that of a new node.
        journal.next_segment(&[], snapshot.at)
    }

    /// Restores the node and continues its log. Events that are not known to be synced are written again: that they can be read does not
    /// mean that they are on the disk.
    fn recover<P: Process>(&mut self, me: P::Node, seed: u64) -> Result<Node<P>, JournalError> {
        let recovered = recovery::recover(&self.disk, me, seed, &self.identity)?;
        self.remove_unfinished()?;
        if let Some(reach) = recovered.doubt {
            doubt::raise(&self.disk, reach)?;
        }
        (self.snapshot, self.segments) = (recovered.snapshot, recovered.segments);
        (self.at, self.synced) = (recovered.tail_from - 1, recovered.tail_from - 1);
        self.next_segment(&recovered.tail, recovered.node.at())?;
        self.clean()?;
        Ok(recovered.node)
    }

    /// Removes the files that a crash has left under their temporary names.
    fn remove_unfinished(&self) -> Result<(), JournalError> {
        for name in self.disk.list().doing("list", &self.disk, String::new)? {
            let is_needed = self.identity.taken_over.is_some() && name == successor::FIRST;
            if name.ends_with(".new") && !is_needed {
                self.disk.remove(&name).doing("remove", &self.disk, || name)?;
            }
        }
        Ok(())
    }

    /// Writes events. If the batch asks for a sync, the events are on the disk when this returns. Batches must be appended in the order
    /// in which they were taken from the node.
    ///
    /// # Errors
    /// Those of the disk: the node must stop.
    pub fn append(&mut self, batch: &Batch) -> Result<(), JournalError> {
        self.append_entries(batch, None)
    }

    /// The same, and faster if there is a `reach`. Then the batch must promise nothing but a replicated log that goes this far.
    pub(crate) fn append_entries(&mut self, batch: &Batch, reach: Option<Reach>) -> Result<(), JournalError> {
        self.guarded(|journal| {
            if journal.capacity.saturating_sub(journal.len) < frame::bytes(&batch.records) {
                journal.sync()?;
                journal.next_segment(&batch.records, batch.up_to)?;
            } else {
                journal.write(&batch.records, batch.up_to)?;
                if batch.sync {
                    journal.sync_with_end(reach)?;
                }
            }
            journal.replace_snapshot()
        })
    }

    /// Whether a snapshot is due. After it has returned true, it returns false until a snapshot is adopted.
    pub fn snapshot_due(&mut self) -> bool {
        let (at, bytes) = self.snapshot.as_ref().map_or((0, 0), |snapshot| (snapshot.at, snapshot.bytes));
        let older = (self.segments.len() as u64).saturating_sub(1);
        let log = older * self.sizes.segment + self.at.saturating_sub(at) * 512;
        let due = log >= bytes.max(self.sizes.log) && !self.snapshot_asked;
        self.snapshot_asked |= due;
        due
    }

    /// Makes recovery start from a snapshot, as soon as the log has reached its position, and removes the files that this replaces.
    ///
    /// # Errors
    /// Those of the disk: the node must stop.
    pub fn adopt(&mut self, snapshot: Written) -> Result<(), JournalError> {
        self.guarded(|journal| {
            journal.next_snapshot = Some(snapshot);
            journal.replace_snapshot()
        })
    }

    /// Syncs the log, and leaves no doubt about its end. Nothing can be written afterwards.
    ///
    /// # Errors
    /// Those of the disk. Then the folder is as after a crash.
    pub fn close(&mut self) -> Result<(), JournalError> {
        let closed = self.guarded(|journal| {
            journal.sync()?;
            for _ in 0..end::BLOCKS {
                journal.record_end(Reach::default())?;
                journal.sync_segment()?;
            }
            Ok(())
        });
        self.failed = true;
        closed
    }

    /// Closes the journal with the `last` state of its node, so that the folder has no events to replay and
    /// another program can open it. All events of the node must have been appended. Otherwise, or if the
    /// system has a machine, this is [`Self::close`].
    ///
    /// # Errors
    /// Those of the disk. Then the folder is as after a crash.
    pub fn close_with<P: Process>(&mut self, last: Snapshot<P>) -> Result<(), JournalError> {
        self.close()?;
        let is_covered = self.snapshot.as_ref().is_some_and(|snapshot| snapshot.at == self.at);
        let has_events = self.segment.is_some() && (self.len > 0 || !is_covered);
        if !has_events || last.at != self.at || Schema::for_migration::<P>().is_none() {
            return Ok(());
        }

        // Another thread may be writing a snapshot of the same position under the usual name.
        let new = "last.new";
        let written = last.write_to(&self.disk, new).doing("write", &self.disk, || new.into())?;
        self.install_snapshot(new, written)?;
        self.next_segment(&[], self.at)?;
        self.clean()
    }

    /// The disk that it is on.
    pub fn disk(&self) -> &D {
        &self.disk
    }

    fn guarded(
        &mut self,
        act: impl FnOnce(&mut Self) -> Result<(), JournalError>,
    ) -> Result<(), JournalError> {
        if self.failed {
            return Err(JournalError::Stopped);
        }
        let done = if self.is_detached { Ok(()) } else { act(self) };
        self.failed = done.is_err();
        done
    }

    fn write(&mut self, events: &[u8], up_to: Position) -> Result<(), JournalError> {
        let Some(segment) = &mut self.segment else { return Ok(()) };
        let frame = Frame { first: self.at + 1, synced: self.synced, events };
        let written = frame.to_bytes(self.len).and_then(|frame| segment.write_all(&frame));
        written.doing("write", &self.disk, || log_name(self.segments.last().copied()))?;
        self.len += frame::bytes(events);
        self.at = up_to;
        Ok(())
    }

    fn sync(&mut self) -> Result<(), JournalError> {
        if self.synced < self.at { self.sync_segment() } else { Ok(()) }
    }

    fn sync_segment(&mut self) -> Result<(), JournalError> {
        let Some(segment) = &mut self.segment else { return Ok(()) };
        segment.sync().doing("sync", &self.disk, || log_name(self.segments.last().copied()))?;
        if let Some(blocks) = &mut self.end_blocks {
            blocks.note_sync();
        }

        let has_events = std::mem::replace(&mut self.synced, self.at) < self.at;
        if let Some(newest) = self.identity.newest.as_mut().filter(|newest| has_events && !newest.filled) {
            newest.filled = true;
            identity::write(&self.disk, &self.identity)?;
        }
        Ok(())
    }

    /// Syncs the log and records its end, in one of the three ways that the module describes.
    fn sync_with_end(&mut self, reach: Option<Reach>) -> Result<(), JournalError> {
        if let Some(reach) = reach {
            self.record_end(reach)?;
            return self.sync_segment();
        }

        self.sync()?;
        self.record_end(Reach::default())?;
        if self.is_replica && self.end_blocks.is_some() { self.sync_segment() } else { Ok(()) }
    }

    fn record_end(&mut self, reach: Reach) -> Result<(), JournalError> {
        let (Some(segment), Some(blocks)) = (&mut self.segment, &mut self.end_blocks) else { return Ok(()) };
        let written = blocks.write(segment, End { synced: self.synced, written: self.at, reach });
        written.doing("write", &self.disk, || log_name(self.segments.last().copied()))
    }

    /// Starts a segment with these events, and syncs them. All earlier events must be on the disk.
    fn next_segment(&mut self, events: &[u8], up_to: Position) -> Result<(), JournalError> {
        let (first, new) = (self.at + 1, "log.new");
        let create = |size: u64| {
            let capacity = size.max(frame::bytes(events));
            Ok((self.disk.create(new, end::file_size(capacity))?, capacity))
        };
        let created = create(self.sizes.segment).or_else(|error: std::io::Error| match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => create(self.sizes.segment / SMALLER),
            _ => Err(error),
        });
        let (mut segment, capacity) = created.doing("create", &self.disk, || new.into())?;
        // Nothing reads the file before it is synced.
        let end = End { synced: up_to, written: up_to, reach: Reach::default() };
        self.end_blocks = match EndBlocks::create(&mut segment, capacity, end) {
            Err(error) if error.kind() == ErrorKind::Unsupported => None,
            created => Some(created.doing("write", &self.disk, || new.into())?),
        };
        let has_end = self.end_blocks.is_some();
        (self.segment, self.len, self.capacity) = (Some(segment), 0, capacity);
        if !events.is_empty() {
            self.write(events, up_to)?;
        }
        self.at = up_to;
        // An empty segment is synced as well, because its length has to survive.
        if let Some(segment) = &mut self.segment {
            segment.sync().doing("sync", &self.disk, || new.into())?;
        }
        self.synced = up_to;
        record::settle(&self.disk, new, &log_name(Some(first)))?;
        self.identity.begun = true;
        self.identity.newest = Some(Segment { first, bytes: capacity, filled: !events.is_empty(), has_end });
        identity::write(&self.disk, &self.identity)?;
        self.segments.retain(|segment| *segment < first);
        self.segments.push(first);
        Ok(())
    }

    fn replace_snapshot(&mut self) -> Result<(), JournalError> {
        let Some(next) = self.next_snapshot.take_if(|next| next.at <= self.at) else { return Ok(()) };
        self.sync()?;
        self.install_snapshot(&snapshot::new_name(next.at), next)
    }

    /// Makes recovery start from the snapshot in the file `new`.
    fn install_snapshot(&mut self, new: &str, next: Written) -> Result<(), JournalError> {
        record::settle(&self.disk, new, &snapshot::name(next.at))?;
        self.snapshot = Some(next);
        self.snapshot_asked = false;
        if self.identity.taken_over.take().is_some() {
            identity::write(&self.disk, &self.identity)?;
            self.disk.remove(successor::FIRST).doing("remove", &self.disk, || successor::FIRST.into())?;
        }
        self.clean()
    }

    /// Removes segments and snapshots that recovery would not read.
    fn clean(&mut self) -> Result<(), JournalError> {
        let Some(at) = self.snapshot.as_ref().map(|snapshot| snapshot.at) else { return Ok(()) };
        let needed = self.segments.iter().rposition(|first| *first <= at + 1).unwrap_or(0);
        self.segments.drain(..needed);
        let first = self.segments.first().copied().unwrap_or(0);
        for name in self.disk.list().doing("list", &self.disk, String::new)? {
            let old_log = position(&name, LOG).is_some_and(|log| log < first);
            if old_log || position(&name, snapshot::SNAPSHOT).is_some_and(|snapshot| snapshot < at) {
                self.disk.remove(&name).doing("remove", &self.disk, || name)?;
            }
        }
        Ok(())
    }
}

const LOG: &str = "log-";

/// The name of a copy within a data folder, before its number.
pub(crate) const COPY: &str = "before-migration-";

/// The name of a segment. Names sort by position.
fn log_name(first: Option<Position>) -> String {
    format!("{LOG}{:020}", first.unwrap_or_default())
}

fn position(name: &str, prefix: &str) -> Option<Position> {
    name.strip_prefix(prefix)?.parse().ok()
}
