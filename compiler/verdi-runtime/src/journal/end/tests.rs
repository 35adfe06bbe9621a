use super::{BLOCK, BLOCKS, End, read_segment};
use crate::Caller;
use crate::disk::{Disk, Simulated, SimulatedReader};
use crate::journal::doubt::{self, Reach};
use crate::journal::{Journal, JournalError, Opened, Sizes, log_name};
use crate::node::Event;
use crate::testing::{Add, Numbers, Server};
use std::io::{self, Read, Seek, SeekFrom};
use std::time::Duration;

type Running = Opened<Numbers, Simulated>;

/// Block 0 of a segment has its frames, and blocks 1 and 2 have the records.
const SIZES: Sizes = Sizes { segment: BLOCK, log: 1 << 20 };

fn open(disk: &Simulated) -> Result<Running, JournalError> {
    Journal::open_sized::<Numbers>(disk.clone(), "test", Server(0), 1, SIZES)
}

fn start() -> (Simulated, Running) {
    let disk = Simulated::new(1);
    let mut opened = open(&disk).unwrap();
    opened.node.handle(Event::Start, Duration::ZERO).unwrap();
    opened.journal.append(&opened.node.take_batch().unwrap()).unwrap();
    (disk, opened)
}

fn add(opened: &mut Running, reach: Option<Reach>) {
    opened.node.handle(Event::Input { caller: Caller(1), input: Add(7) }, Duration::ZERO).unwrap();
    opened.journal.append_entries(&opened.node.take_batch().unwrap(), reach).unwrap();
}

fn edit_log<T>(disk: &Simulated, edit: impl FnOnce(&mut Vec<u8>) -> T) -> T {
    disk.change(&log_name(Some(1)), edit).unwrap()
}

/// A copy of a disk with zeros between two offsets of the log.
fn erased(disk: &Simulated, from: u64, to: u64) -> Simulated {
    let copy = disk.fork();
    edit_log(&copy, |bytes| bytes[from as usize..to as usize].fill(0));
    copy
}

fn without_block(disk: &Simulated, block: u64) -> Simulated {
    erased(disk, block * BLOCK, (block + 1) * BLOCK)
}

fn is_refused(disk: &Simulated) -> bool {
    matches!(open(disk), Err(JournalError::Damaged { .. }))
}

#[test]
fn either_block_may_be_lost_after_any_write() {
    for (is_replica, reach) in [(false, None), (true, None), (true, Some(Reach { term: 1, index: 1 }))] {
        let (disk, mut opened) = start();
        opened.journal.is_replica = is_replica;

        for _ in 0..4 {
            add(&mut opened, reach);
            let at = opened.node.at();

            let mut recorded = [1, 2].map(|block| {
                let damaged = without_block(&disk, block);
                let (end, _) = edit_log(&damaged, |bytes| End::read(bytes)).unwrap();
                assert_eq!(open(&damaged).unwrap().node.at(), at);
                assert_eq!(doubt::read(&damaged).unwrap(), None);
                end.written
            });
            recorded.sort_unstable();
            assert_eq!(recorded, [at - 1, at]);
        }
        assert!(is_refused(&erased(&disk, BLOCK, 3 * BLOCK)));
    }
}

#[test]
fn after_a_clean_stop_either_block_reveals_a_missing_write() {
    let (disk, mut opened) = start();
    let last_write = opened.journal.len;
    add(&mut opened, None);
    opened.journal.close().unwrap();
    disk.cut_power();

    for block in 1..=BLOCKS {
        assert!(is_refused(&erased(&without_block(&disk, block), last_write, BLOCK)));
    }
}

#[test]
fn a_write_needs_one_sync_and_its_loss_is_noticed_after_a_kill() {
    let (disk, mut opened) = start();
    let last_write = opened.journal.len;

    // The frame, the sync and the record are three operations.
    disk.stop_after(4);
    add(&mut opened, None);
    disk.restart();

    assert!(is_refused(&erased(&disk, last_write, BLOCK)));
}

#[test]
fn a_loss_of_power_hides_at_most_the_last_write_and_no_vote() {
    for is_replica in [false, true] {
        let (mut disk, mut opened) = start();
        opened.journal.is_replica = is_replica;
        let protected_write = opened.journal.len;
        add(&mut opened, None);
        if !is_replica {
            add(&mut opened, None);
        }

        for _ in 0..20 {
            // Each fork has another seed than its origin.
            disk = disk.fork();
            let crashed = disk.fork();
            crashed.cut_power();
            assert!(is_refused(&erased(&crashed, protected_write, BLOCK)));
            assert_eq!(open(&crashed).unwrap().node.at(), opened.node.at());
        }
    }
}

#[test]
fn a_segment_of_an_earlier_release_has_one_block() {
    let (disk, mut opened) = start();
    let last_write = opened.journal.len;
    add(&mut opened, None);
    opened.journal.close().unwrap();
    edit_log(&disk, |bytes| drop(bytes.drain(BLOCK as usize..2 * BLOCK as usize)));

    assert!(is_refused(&erased(&disk, last_write, BLOCK)));
    assert_eq!(open(&disk).unwrap().node.at(), opened.node.at());
}

/// A file with a block that the disk cannot read.
struct BadBlock {
    file: SimulatedReader,
    block: u64,
}

impl Read for BadBlock {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let offset = self.file.stream_position()?;
        if offset / BLOCK == self.block {
            return Err(io::Error::other("bad block"));
        }
        let len = buffer.len().min((BLOCK - offset % BLOCK) as usize);
        self.file.read(&mut buffer[..len])
    }
}

impl Seek for BadBlock {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.seek(to)
    }
}

#[test]
fn only_a_block_with_records_may_be_unreadable() {
    let (disk, _) = start();
    let read = |block| read_segment(&mut BadBlock { file: disk.open(&log_name(Some(1))).unwrap(), block });

    assert!(read(0).is_err());
    for block in 1..=BLOCKS {
        assert_eq!(read(block).unwrap(), edit_log(&without_block(&disk, block), |bytes| bytes.clone()));
    }
}
