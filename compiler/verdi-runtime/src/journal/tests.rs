use super::doubt::{self, Reach};
use super::end::{BLOCK, BLOCKS};
use super::{Journal, JournalError, Opened, Sizes, Snapshot, log_name};
use crate::disk::{Disk, Folder, Simulated};
use crate::node::{Event, Node, Position};
use crate::testing::{Add, Numbers, Server};
use crate::{Caller, Random};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

const SIZES: Sizes = Sizes { segment: 600, log: 10_000 };

/// A node that adds numbers, and what its state was after each event.
struct Run {
    disk: Simulated,
    states: BTreeMap<Position, Numbers>,
    /// The last event that the journal said was on the disk.
    promised: Position,
    random: Random,
}

impl Run {
    fn new(seed: u64) -> Self {
        let (disk, random) = (Simulated::new(seed), Random::new(seed));
        Self { disk, states: BTreeMap::new(), promised: 0, random }
    }

    /// Opens the journal, and holds the node against what it was.
    fn open(&mut self) -> Result<Opened<Numbers, Simulated>, JournalError> {
        let opened = Journal::open_sized::<Numbers>(self.disk.clone(), "test", Server(0), 1, SIZES)?;
        let at = opened.node.at();
        assert!(self.promised <= at, "{} was promised, and {at} came back", self.promised);
        assert_eq!(opened.fresh, at == 0);
        if at > 0 {
            assert_eq!(opened.node.process(), &self.states[&at]);
        }
        self.states.split_off(&(at + 1));
        Ok(opened)
    }

    /// Opens it, adds numbers, and makes snapshots when they are due, until it is enough or something fails.
    fn go_on(&mut self, batches: u64) -> Result<(), JournalError> {
        let Opened { mut node, mut journal, fresh } = self.open()?;
        self.handle(&mut node, if fresh { Event::Start } else { Event::Reboot });
        let mut written = None;
        for _ in 0..batches {
            for _ in 0..self.random.below(4) {
                let input = Add(self.random.below(100) as i64);
                self.handle(&mut node, Event::Input { caller: Caller(1), input });
            }
            // It may know more than the log, and count at any time later.
            if journal.snapshot_due() {
                written = Some(Snapshot::of(&node).write(journal.disk())?);
            }
            if self.random.chance(0.3)
                && let Some(written) = written.take()
            {
                journal.adopt(written)?;
            }
            if let Some(batch) = node.take_batch() {
                journal.append(&batch)?;
                if batch.sync {
                    self.promised = batch.up_to;
                }
            }
        }
        Ok(())
    }

    /// Goes on until the log has some segments. Returns the name of the newest.
    fn fill_segments(&mut self, count: usize) -> String {
        loop {
            let mut segments = self.disk.list().unwrap();
            segments.retain(|name| name.starts_with("log-"));
            if segments.len() >= count {
                return segments.pop().unwrap();
            }
            self.go_on(1).unwrap();
        }
    }

    fn handle(&mut self, node: &mut Node<Numbers>, event: Event<Numbers>) {
        node.handle(event, Duration::ZERO).unwrap();
        self.states.insert(node.at(), node.process().clone());
    }
}

/// Where the frames of a segment end, without any zeros.
fn written(segment: &[u8]) -> usize {
    segment[..segment.len() - (BLOCKS * BLOCK) as usize].iter().rposition(|byte| *byte != 0).unwrap() + 1
}

#[test]
fn a_node_comes_back_as_it_was() {
    let mut run = Run::new(1);
    for _ in 0..20 {
        run.go_on(30).unwrap();
        run.disk.restart();
    }
    assert!(run.disk.list().unwrap().iter().any(|name| name.starts_with("snapshot-")));
    assert!(run.disk.list().unwrap().len() < 10, "old files are removed: {:?}", run.disk.list());
}

#[test]
fn a_crash_at_any_operation_loses_nothing_promised() {
    for seed in 0..40 {
        for operations in 1..120 {
            let mut run = Run::new(seed);
            run.disk.stop_after(operations);
            let _ = run.go_on(40);
            for more in 1..4 {
                if seed % 2 == 0 {
                    run.disk.restart()
                } else {
                    run.disk.cut_power()
                }
                run.disk.stop_after(operations % 7 + more);
                let _ = run.go_on(40);
            }
            run.disk.cut_power();
            run.go_on(3).unwrap();
        }
    }
}

#[test]
fn a_new_program_takes_over_whenever_it_is_interrupted() {
    type New = Numbers<true, 2>;
    let take_over =
        |disk: &Simulated| super::take_over::<New, Simulated>(disk, "test", Server(0), Server(0), SIZES);
    let mut both = [false; 2];
    for seed in 0..20 {
        let mut run = Run::new(seed);
        run.go_on(60).unwrap();
        run.disk.restart();
        let numbers = run.open().unwrap().node.process().numbers.clone();
        for operations in 1..60 {
            let disk = run.disk.fork();
            disk.stop_after(operations);
            let ended = take_over(&disk).is_ok();
            if operations % 2 == 0 {
                disk.restart()
            } else {
                disk.cut_power()
            }
            // Until the new program has all it needs, the earlier one can go on.
            let copy = disk.fork();
            let goes_on = Journal::open_sized::<Numbers>(copy, "test", Server(0), 1, SIZES).is_ok();
            assert!(!(ended && goes_on));
            both[usize::from(goes_on)] = true;
            assert!(!(take_over(&disk).unwrap() && ended), "seed {seed}, {operations} operations");
            let Opened { mut node, mut journal, fresh } =
                Journal::open_sized::<New>(disk.clone(), "test", Server(0), 1, SIZES).unwrap();
            assert!(!fresh && node.process().numbers == numbers);
            // The first snapshot of its own takes the place of the one that it began with.
            node.handle(Event::Reboot, Duration::ZERO).unwrap();
            journal.append(&node.take_batch().unwrap()).unwrap();
            journal.adopt(Snapshot::of(&node).write(&disk).unwrap()).unwrap();
            assert!(disk.list().unwrap().iter().all(|name| !name.ends_with(".new")));
            let opened = Journal::open_sized::<New>(disk, "test", Server(0), 1, SIZES).unwrap();
            assert!(opened.node.process().numbers == numbers);
        }
    }
    assert_eq!(both, [true; 2]);
    let empty = Simulated::new(1);
    assert!(!take_over(&empty).unwrap());
}

#[test]
fn a_second_take_over_can_be_interrupted_before_any_snapshot() {
    type Third = Numbers<true, 3>;
    let take_over =
        |disk: &Simulated| super::take_over::<Third, _>(disk, "test", Server(0), Server(0), SIZES);
    let mut run = Run::new(5);
    run.go_on(10).unwrap();
    let numbers = run.open().unwrap().node.process().numbers.clone();
    super::take_over::<Numbers<true, 2>, _>(&run.disk, "test", Server(0), Server(0), SIZES).unwrap();
    for (operations, loses_power) in (1..80).flat_map(|count| [(count, false), (count, true)]) {
        let disk = run.disk.fork();
        disk.stop_after(operations);
        let _ = take_over(&disk);
        if loses_power {
            disk.cut_power()
        } else {
            disk.restart()
        }
        take_over(&disk).unwrap();
        let opened = Journal::open_sized::<Third>(disk, "test", Server(0), 1, SIZES).unwrap();
        assert!(opened.node.process().numbers == numbers, "{operations} operations");
    }
}

#[test]
fn a_write_can_end_at_any_byte() {
    let mut run = Run::new(3);
    let Opened { mut node, mut journal, .. } = run.open().unwrap();
    run.handle(&mut node, Event::Start);
    journal.append(&node.take_batch().unwrap()).unwrap();
    let log = log_name(Some(1));
    for number in 0..8 {
        let before = run.disk.fork();
        run.handle(&mut node, Event::Input { caller: Caller(1), input: Add(number) });
        journal.append(&node.take_batch().unwrap()).unwrap();
        let after = run.disk.change(&log, |bytes| bytes.clone()).unwrap();
        let written = written(&after);
        for end in 0..=written + 1 {
            let torn = before.fork();
            torn.change(&log, |bytes| bytes[..end].copy_from_slice(&after[..end])).unwrap();
            let opened = Journal::open::<Numbers>(torn, "test", Server(0), 1).unwrap();
            let at = node.at() - u64::from(end < written);
            assert_eq!((opened.node.at(), opened.node.process()), (at, &run.states[&at]), "cut at {end}");
        }
    }
}

#[test]
fn damage_is_never_taken_for_a_cut_write() {
    let (mut refused, mut harmless) = (0, 0);
    for seed in 0..60 {
        let mut run = Run::new(seed);
        run.go_on(5 + seed).unwrap();
        let names = run.disk.list().unwrap();
        for _ in 0..200 {
            let disk = run.disk.fork();
            let name = &names[run.random.below(names.len() as u64) as usize];
            let random = &mut run.random;
            disk.change(name, |bytes| {
                let at = random.below(bytes.len() as u64) as usize
                    % if random.chance(0.7) { 600 } else { usize::MAX };
                match random.below(4) {
                    0 => bytes.truncate(at),
                    1 => bytes[at..].iter_mut().take(64).for_each(|byte| *byte = random.draw() as u8),
                    _ => bytes[at] ^= 1 << random.below(8),
                }
            });
            match Journal::open_sized::<Numbers>(disk, "test", Server(0), 1, SIZES) {
                Err(_) => refused += 1,
                Ok(opened) => {
                    harmless += 1;
                    let at = opened.node.at();
                    assert!(at >= run.promised, "{name}: {at}, and {} was promised", run.promised);
                    assert_eq!(opened.node.process(), &run.states[&at]);
                }
            }
        }
    }
    assert!(refused > 1000 && harmless > 1000, "{refused} refused, {harmless} harmless");
}

#[test]
fn a_missing_last_write_is_refused_or_leaves_a_doubt() {
    let reach = Reach { term: 3, index: 8 };
    for (entries, is_closed) in [(None, false), (Some(reach), false), (Some(reach), true)] {
        let mut run = Run::new(4);
        run.go_on(3).unwrap();
        let Opened { mut node, mut journal, .. } = run.open().unwrap();
        let log = run.fill_segments(1);
        let start = journal.len as usize;
        run.handle(&mut node, Event::Input { caller: Caller(1), input: Add(7) });
        journal.append_entries(&node.take_batch().unwrap(), entries).unwrap();
        if is_closed {
            journal.close().unwrap();
        }
        let end = run.disk.change(&log, |bytes| written(bytes)).unwrap();
        for at in 0..end {
            let damaged = run.disk.fork();
            damaged.change(&log, |bytes| bytes[at..end].fill(0));
            let open =
                || Journal::open_sized::<Numbers>(damaged.clone(), "test", Server(0), 1, SIZES).map(drop);
            match open() {
                Err(error) => assert!(matches!(error, JournalError::Damaged { .. }), "{error}"),
                Ok(()) => {
                    assert!(entries.is_some() && !is_closed && at + 8 >= start, "zeros from {at} on");
                    // It outlasts the segment that showed it.
                    open().unwrap();
                    assert_eq!(doubt::read(&damaged).unwrap(), Some(reach));
                }
            }
        }
        run.open().unwrap();
        assert_eq!(doubt::read(&run.disk).unwrap(), None);
    }
}

#[cfg(feature = "net")]
#[test]
fn a_stopped_node_is_read_without_a_write_even_if_its_end_is_unknown() {
    let read = |disk: &Simulated, me| {
        let read_only = disk.fork();
        read_only.stop_after(0);
        super::stopped::read::<Numbers, _>(&read_only, "test", me)
    };
    let mut run = Run::new(4);
    assert!(read(&run.disk, Server(0)).unwrap().is_none());

    run.go_on(5).unwrap();
    run.disk.create("log.new", 0).unwrap();
    let intact = read(&run.disk, Server(0)).unwrap().unwrap();
    assert!(!intact.is_in_doubt && intact.snapshot.process == run.states[&run.promised]);
    assert!(read(&run.disk, Server(1)).is_err());

    let log = run.fill_segments(1);
    run.disk.change(&log, |bytes| bytes[BLOCK as usize..].fill(0)).unwrap();
    let salvaged = read(&run.disk, Server(0)).unwrap().unwrap();
    assert!(salvaged.is_in_doubt && salvaged.snapshot.process == intact.snapshot.process);

    run.disk.change(&log, |bytes| bytes[4] ^= 1).unwrap();
    assert!(read(&run.disk, Server(0)).is_err());
}

#[test]
fn any_call_may_fail() {
    for (seed, call) in (0..4).flat_map(|seed| (1..150).map(move |call| (seed, call))) {
        let mut run = Run::new(seed);
        run.go_on(40).unwrap();
        run.disk.fail_call(call);
        for _ in 0..3 {
            if let Err(error) = run.go_on(10) {
                assert!(matches!(error, JournalError::Disk { .. }), "seed {seed}, call {call}: {error}");
            }
        }
        run.disk.fail_call(u64::MAX);
        run.disk.cut_power();
        run.go_on(1).unwrap();
    }
}

#[test]
fn a_node_starts_on_a_disk_without_room_for_a_whole_segment() {
    let mut run = Run::new(2);
    run.go_on(5).unwrap();
    run.disk.set_room(6 << 20);
    let opened = Journal::open::<Numbers>(run.disk.clone(), "test", Server(0), 1).unwrap();
    assert_eq!((opened.node.at(), opened.journal.capacity), (run.promised, 1 << 20));
}

#[test]
fn settled_damage_is_refused() {
    for seed in 0..300 {
        let mut run = Run::new(seed);
        run.go_on(10).unwrap();
        let Some((name, at)) = run.disk.damage() else { continue };
        let error = run.open().map(|_| ()).unwrap_err();
        assert!(
            matches!(&error, JournalError::Damaged { file, .. } if file.ends_with(&name)),
            "{name}, {at}: {error}"
        );
    }
}

fn change_identity(disk: &Simulated, change: impl FnOnce(&mut serde_json::Map<String, serde_json::Value>)) {
    let rewrite = |bytes: &mut Vec<u8>| {
        let mut identity: serde_json::Map<_, _> = serde_json::from_slice(bytes).unwrap();
        identity.remove("checksum");
        change(&mut identity);
        *bytes = serde_json::to_vec(&identity).unwrap();
    };
    disk.change("identity", rewrite).unwrap();
}

/// Makes the identity one of an earlier release, which expects no record of the end of the log.
fn forget_end(disk: &Simulated) {
    change_identity(disk, |it| drop(it["newest"].as_object_mut().unwrap().remove("has_end").unwrap()));
}

/// Whether a copy of a folder is refused as damaged if its newest segment is all zeros.
fn refuses_zeros(disk: &Simulated) -> bool {
    let disk = disk.fork();
    let last = disk.list().unwrap().into_iter().rfind(|name| name.starts_with("log-")).unwrap();
    disk.change(&last, |bytes| bytes.fill(0)).unwrap();
    match Journal::open_sized::<Numbers>(disk, "test", Server(0), 1, SIZES) {
        Ok(_) => false,
        Err(JournalError::Damaged { file, .. }) if file.ends_with(&last) => true,
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn a_newest_segment_of_zeros_is_damage() {
    let mut run = Run::new(8);
    run.fill_segments(2);
    assert!(refuses_zeros(&run.disk));
    // Older versions say less about it, or nothing.
    forget_end(&run.disk);
    change_identity(&run.disk, |it| drop(it["newest"].as_object_mut().unwrap().remove("filled").unwrap()));
    assert!(refuses_zeros(&run.disk));
    change_identity(&run.disk, |identity| drop(identity.remove("newest")));
    assert!(refuses_zeros(&run.disk));
}

#[test]
fn a_segment_after_a_snapshot_may_be_empty_until_it_is_synced() {
    let mut run = Run::new(8);
    run.go_on(3).unwrap();
    let (node, scratch) = (run.open().unwrap().node, Simulated::new(1));
    Snapshot::of(&node).write_to(&scratch, "state").unwrap();
    run.disk = Simulated::new(2);
    let state = &mut scratch.open("state").unwrap();
    Journal::restore::<Numbers>(run.disk.clone(), "test", Server(0), node.at(), state, SIZES).unwrap();
    let Opened { mut node, mut journal, .. } = run.open().unwrap();
    let earlier = run.disk.fork();
    forget_end(&earlier);
    assert!(!refuses_zeros(&earlier));
    run.handle(&mut node, Event::Input { caller: Caller(1), input: Add(1) });
    journal.append(&node.take_batch().unwrap()).unwrap();
    forget_end(&run.disk);
    assert!(refuses_zeros(&run.disk));
}

#[test]
fn a_log_is_only_replayed_by_the_handlers_that_wrote_it() {
    let mut run = Run::new(8);
    run.go_on(3).unwrap();
    let handlers = |disk: &Simulated| super::identity::read(disk).unwrap().unwrap().handlers;
    change_identity(&run.disk, |identity| identity["handlers"] = 9.into());
    let error = run.open().unwrap_err().to_string();
    assert!(error.contains("other handlers") && error.contains("`--upgrade-from`"), "{error}");
    // A folder that an older version wrote does not say.
    change_identity(&run.disk, |identity| drop(identity.remove("handlers")));
    run.open().unwrap();
    assert_eq!(handlers(&run.disk), 1);
    super::take_over::<Numbers<true, 2>, _>(&run.disk, "test", Server(0), Server(0), SIZES).unwrap();
    assert_eq!(handlers(&run.disk), 2);
}

#[test]
fn the_newest_segment_is_missed() {
    let mut run = Run::new(9);
    let newest = run.fill_segments(3);
    let open = |disk: Simulated| {
        Journal::open_sized::<Numbers>(disk, "test", Server(0), 1, SIZES).map(|opened| opened.node.at())
    };

    let removed = run.disk.fork();
    removed.remove(&newest).unwrap();
    let error = open(removed).unwrap_err().to_string();
    assert!(error.contains("has no log of the events from"), "{error}");

    for len in [100, 2 * BLOCK as usize, 3 * BLOCK as usize - 1] {
        let cut = run.disk.fork();
        cut.change(&newest, |bytes| bytes.truncate(len)).unwrap();
        let error = open(cut).unwrap_err().to_string();
        assert!(error.contains(&format!("{newest}` is damaged")), "{error}");
    }

    // A folder that an older version wrote does not say which segment is the newest. Opening it adds that.
    let old = run.disk.fork();
    let forget = || change_identity(&old, |identity| assert!(identity.remove("newest").is_some()));
    forget();
    assert_eq!(open(old.clone()).unwrap(), open(run.disk).unwrap());
    forget();
}

#[test]
fn after_a_failed_sync_nothing_is_written() {
    let mut run = Run::new(5);
    let Opened { mut node, mut journal, .. } = run.open().unwrap();
    run.handle(&mut node, Event::Start);
    journal.append(&node.take_batch().unwrap()).unwrap();
    run.handle(&mut node, Event::Input { caller: Caller(1), input: Add(1) });
    run.disk.fail_sync();
    let batch = node.take_batch().unwrap();
    assert!(journal.append(&batch).unwrap_err().to_string().contains("it is unknown what is on the disk"));
    assert!(matches!(journal.append(&batch), Err(JournalError::Stopped)));

    // What the system still has in memory can be read, though it is not on the disk. Whoever builds on it writes it
    // anew.
    let opened = run.open().unwrap();
    assert_eq!(opened.node.at(), 2);
    run.promised = 2;
    run.disk.cut_power();
    run.open().unwrap();
}

#[test]
fn a_full_disk_stops_the_node_and_is_survived() {
    let mut run = Run::new(6);
    run.go_on(10).unwrap();
    run.disk.set_full(true);
    let error = run.go_on(10).unwrap_err().to_string();
    assert!(error.contains("make room on the disk"), "{error}");
    run.disk.set_full(false);
    run.go_on(10).unwrap();
}

#[test]
fn what_is_no_fresh_start_is_none() {
    let mut run = Run::new(7);
    run.go_on(100).unwrap();
    let open = |disk: &Simulated, cluster, me| {
        let opened = Journal::open_sized::<Numbers>(disk.clone(), cluster, me, 1, SIZES);
        opened.map(|_| ()).unwrap_err().to_string()
    };
    let remove = |prefix| {
        let disk = run.disk.fork();
        for name in disk.list().unwrap().iter().filter(|name| name.starts_with(prefix)) {
            disk.remove(name).unwrap();
        }
        open(&disk, "test", Server(0))
    };
    assert!(open(&run.disk, "test", Server(1)).contains("belongs to Server[0] of the cluster `test`"));
    assert!(open(&run.disk, "another", Server(0)).contains("and not to Server[0] of the cluster `another`"));
    assert!(remove("identity").contains("has no file `identity`, although its node has run"));
    assert!(remove("log").contains("has no log of the events from"));
    assert!(remove("snapshot").contains("has no log of the events from 1 on"));

    let empty = Simulated::new(1);
    let Opened { mut node, mut journal, .. } =
        Journal::open::<Numbers>(empty.clone(), "test", Server(0), 1).unwrap();
    node.handle(Event::Start, Duration::ZERO).unwrap();
    journal.append(&node.take_batch().unwrap()).unwrap();
    empty.change(&log_name(Some(1)), |bytes| bytes.fill(0)).unwrap();
    assert!(open(&empty, "test", Server(0)).contains("has no event in its log"));
}

#[test]
fn a_real_folder_works_and_belongs_to_one() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("new").join("node");
    let mut state = None;
    for round in 0..3 {
        let disk = Folder::create(&path).unwrap();
        assert!(Folder::create(&path).unwrap_err().to_string().contains("another process"));
        let Opened { mut node, mut journal, fresh } =
            Journal::open_sized::<Numbers>(disk, "test", Server(0), 1, SIZES).unwrap();
        assert_eq!(fresh, round == 0);
        assert!(state.is_none_or(|state| state == *node.process()));
        node.handle(if fresh { Event::Start } else { Event::Reboot }, Duration::ZERO).unwrap();
        for number in 0..100 {
            node.handle(Event::Input { caller: Caller(1), input: Add(number) }, Duration::ZERO).unwrap();
            journal.append(&node.take_batch().unwrap()).unwrap();
            if journal.snapshot_due() {
                journal.adopt(Snapshot::of(&node).write(journal.disk()).unwrap()).unwrap();
            }
        }
        state = Some(node.process().clone());
    }
}

/// The folder was written by the first release. It has a snapshot and events after it.
#[test]
fn a_folder_of_format_version_1_opens_whole() {
    let written = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/journal_version_1");
    let folder = tempfile::tempdir().unwrap();
    for file in std::fs::read_dir(written).unwrap().flatten() {
        std::fs::copy(file.path(), folder.path().join(file.file_name())).unwrap();
    }
    let mut numbers: Vec<i64> = (0..40).chain(0..40).collect();
    for _ in 0..3 {
        let disk = Folder::create(folder.path()).unwrap();
        let Opened { mut node, mut journal, fresh } =
            Journal::open_sized::<Numbers>(disk, "test", Server(0), 1, SIZES).unwrap();
        assert!(!fresh);
        assert!(node.process().numbers.iter().eq(&numbers));
        node.handle(Event::Input { caller: Caller(1), input: Add(7) }, Duration::ZERO).unwrap();
        journal.append(&node.take_batch().unwrap()).unwrap();
        numbers.push(7);
    }
}
