use super::doubt::Reach;
use super::end::{BLOCK, End, read_segment};
use super::frame::Frame;
use super::identity::Identity;
use super::{JournalError, LOG, Snapshot, Written, log_name, position, snapshot, successor};
use crate::disk::Disk;
use crate::journal_error::{Doing, path};
use crate::node::{Event, Node, Position};
use crate::process::Process;

/// What was recovered from the disk.
pub(super) struct Recovered<P: Process> {
    pub(super) node: Node<P>,
    pub(super) snapshot: Option<Written>,
    /// The first position of each segment, in order.
    pub(super) segments: Vec<Position>,
    /// The last events, which are not known to be synced, and the position of the first of them.
    pub(super) tail: Vec<u8>,
    pub(super) tail_from: Position,
    /// How far the replicated log went with a last write that is missing.
    pub(super) doubt: Option<Reach>,
}

/// Restores a node from its last snapshot and the events after it. It changes nothing on the disk.
pub(super) fn recover<P: Process, D: Disk>(
    disk: &D,
    me: P::Node,
    seed: u64,
    &Identity { newest, taken_over, .. }: &Identity,
) -> Result<Recovered<P>, JournalError> {
    let names = disk.list().doing("list", disk, String::new)?;
    let at = |prefix| names.iter().filter_map(move |name| position(name, prefix));
    let last = at(snapshot::SNAPSHOT).max().map(|at| (at, snapshot::name(at)));
    let (node, snapshot) = match last.or(taken_over.map(|at| (at, successor::FIRST.to_owned()))) {
        Some((at, name)) => {
            let (Snapshot { process, clock, deadlines, .. }, snapshot) = snapshot::read(disk, at, name)?;
            let mut node = Node::with_deadlines(me, process, at, &deadlines, seed);
            node.resume_clock(clock);
            (node, Some(snapshot))
        }
        None => (Node::new(me, seed).map_err(JournalError::Fault)?, None),
    };

    let segments: Vec<Position> = at(LOG).collect();
    let missing = |from: Position| {
        let what = format!("log of the events from {from} on");
        JournalError::Missing { folder: disk.to_string(), what }
    };
    let Some(begin) = segments.iter().rposition(|first| *first <= node.at() + 1) else {
        return Err(missing(node.at() + 1));
    };
    if let Some(newest) = newest
        && segments.iter().all(|first| *first < newest.first)
    {
        return Err(missing(newest.first));
    }

    let mut replay =
        Replay { disk, node, end: None, next: segments[begin], tail: Vec::new(), tail_from: segments[begin] };
    for (index, first) in segments.iter().enumerate().skip(begin) {
        let size = newest.filter(|newest| newest.first == *first).map_or(0, |newest| newest.bytes);
        replay.segment(*first, segments.get(index + 1).copied(), size)?;
    }
    let Replay { node, end, next, mut tail, mut tail_from, .. } = replay;

    if node.at() == 0 {
        let what = "event in its log".to_owned();
        return Err(JournalError::Missing { folder: disk.to_string(), what });
    }
    // Only a segment that begins right after a snapshot is created without events. Any other has its name once they are synced.
    if let Some(&last) = segments.last()
        && next == last
        && (snapshot.as_ref().is_none_or(|snapshot| snapshot.at + 1 != last)
            || newest.is_some_and(|newest| newest.first == last && newest.filled))
    {
        return Err(JournalError::Damaged { file: path(disk, &log_name(Some(last))), offset: 0 });
    }
    // A later segment is one whose creation was interrupted, or that an earlier release began.
    if let Some(newest) =
        newest.filter(|it| it.has_end && end.is_none() && segments.last() == Some(&it.first))
    {
        let (file, offset) =
            (path(disk, &log_name(Some(newest.first))), newest.bytes.next_multiple_of(BLOCK));
        return Err(JournalError::Damaged { file, offset });
    }

    let doubt = end.filter(|end| end.written > node.at()).map(|end| end.reach);
    if next <= node.at() {
        // The snapshot is newer than the end of the log.
        (tail, tail_from) = (Vec::new(), node.at() + 1);
    }
    Ok(Recovered { node, snapshot, segments, tail, tail_from, doubt })
}

struct Replay<'a, P: Process, D: Disk> {
    disk: &'a D,
    node: Node<P>,
    /// What the segment that was read last says of the end of the log.
    end: Option<End>,
    /// The position of the next event in the log.
    next: Position,
    tail: Vec<u8>,
    tail_from: Position,
}

impl<P: Process, D: Disk> Replay<'_, P, D> {
    /// Replays the events of a segment, up to the first one of the next segment. Unless it has a record of its end, its
    /// file has at least this size.
    fn segment(&mut self, first: Position, until: Option<Position>, size: u64) -> Result<(), JournalError> {
        let name = log_name(Some(first));
        let mut file = self.disk.open(&name).doing("open", self.disk, || name.clone())?;
        let bytes = read_segment(&mut file).doing("read", self.disk, || name.clone())?;
        let damaged = |offset| JournalError::Damaged { file: path(self.disk, &name), offset: offset as u64 };

        let record = End::read(&bytes);
        if record.is_none() && (bytes.len() as u64) < size {
            return Err(damaged(bytes.len()));
        }
        self.end = record.map(|(end, _)| end);
        let frames_end = record.map_or(bytes.len(), |(_, offset)| offset);

        let mut offset = 0;
        while until.is_none_or(|until| self.next < until) {
            let Some(frame) = Frame::read(&bytes, offset).filter(|frame| frame.first == self.next) else {
                // A crash may lose a write and keep a later one, but it never loses a synced write.
                let was_synced =
                    |from| Frame::read(&bytes, from).is_some_and(|later| later.synced >= self.next);
                let written = bytes[..frames_end].iter().rposition(|byte| *byte != 0).unwrap_or(0);
                let is_recorded = self.end.is_some_and(|end| end.synced >= self.next);
                if until.is_some() || is_recorded || (offset..written).any(was_synced) {
                    return Err(damaged(offset));
                }
                break;
            };
            if frame.synced + 1 == frame.first {
                self.tail.clear();
                self.tail_from = frame.first;
            }
            self.tail.extend(frame.events);
            self.frame(frame).ok_or_else(|| damaged(offset))?.map_err(JournalError::Fault)?;
            offset = frame.end(offset);
        }
        Ok(())
    }

    /// Replays the events of a frame that the node has not seen yet. `None` if the bytes are not events.
    fn frame(&mut self, frame: Frame<'_>) -> Option<Result<(), crate::Fault>> {
        let mut events = frame.events;
        while !events.is_empty() {
            let (event, rest) = postcard::take_from_bytes::<Event<P>>(events).ok()?;
            if self.node.at() < self.next
                && let Err(fault) = self.node.replay(event)
            {
                return Some(Err(fault));
            }
            (events, self.next) = (rest, self.next + 1);
        }
        Some(Ok(()))
    }
}
