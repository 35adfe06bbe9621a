use super::*;
use crate::bfs::word::{mix, unmix};

fn fill(table: &mut VisitedSet, numbers: impl Iterator<Item = u32>) -> usize {
    numbers.filter(|n| table.insert(mix(u64::from(*n))) == Inserted::New).count()
}

/// A table as on Windows and in the browser.
fn on_heap(homes: usize, bytes_max: usize) -> VisitedSet {
    VisitedSet::in_memory(Memory::Heap { lines: Vec::new(), bytes_max }, homes).unwrap()
}

fn grow(table: &mut VisitedSet, homes: usize) -> Result<(), StopReason> {
    table.grow(homes, &mut Crew::new(3), &mut || Ok(()))
}

#[test]
fn growing_in_place_loses_nothing() {
    assert_growing_loses_nothing(VisitedSet::new(1 << 10, 64 << 20).unwrap());
}

#[test]
fn growing_on_the_heap_loses_nothing() {
    assert_growing_loses_nothing(on_heap(1 << 10, 64 << 20));
}

fn assert_growing_loses_nothing(mut table: VisitedSet) {
    let mut known = 0;
    for round in 0..6 {
        let more = table.capacity() as u32;
        assert_eq!(fill(&mut table, 0..more), more as usize - known, "round {round}");
        assert_eq!(fill(&mut table, 0..more), 0, "round {round}");
        known = more as usize;
        let homes = table.homes_within(u64::MAX).unwrap();
        grow(&mut table, homes).unwrap();
        assert_eq!(table.keys().count(), known);
    }
    let mut found: Vec<u32> = table.keys().map(|key| unmix(key) as u32).collect();
    found.sort_unstable();
    assert!(found.into_iter().eq(0..known as u32));
}

#[test]
fn both_copies_of_a_table_on_the_heap_fit_into_the_limit() {
    const LIMIT: u64 = 1_000_000;
    for (own_limit, room) in [(LIMIT as usize, u64::MAX), (usize::MAX, LIMIT)] {
        let mut table = on_heap(1 << 10, own_limit);
        assert_eq!(fill(&mut table, 0..500), 500);

        while let Some(homes) = table.homes_within(room) {
            let before = table.bytes();
            let peak = table.peak_bytes(homes);
            grow(&mut table, homes).unwrap();
            assert_eq!(before + table.bytes(), peak);
            assert!(peak <= LIMIT, "{peak}");
        }

        assert!(table.bytes() > LIMIT / 2, "{}", table.bytes());
        assert_eq!(fill(&mut table, 0..500), 0);
    }
}

#[test]
fn a_table_that_gets_no_memory_keeps_its_keys() {
    let mut table = on_heap(1 << 10, usize::MAX);
    assert_eq!(fill(&mut table, 0..500), 500);

    // No allocation can have more than half of the address space.
    assert_eq!(grow(&mut table, usize::MAX / 10), Err(StopReason::Memory));
    assert_eq!(table.homes(), 1 << 10);
    assert_eq!(fill(&mut table, 0..600), 100);
}

#[test]
fn room_is_reserved_only_within_the_limit() {
    for mut table in [VisitedSet::new(1 << 10, 1 << 20).unwrap(), on_heap(1 << 10, 1 << 20)] {
        assert_eq!(table.reserve(1 << 32), None);
        assert_eq!(table.reserve(20_000), Some(()));
        assert_eq!(fill(&mut table, 0..20_000), 20_000);
    }
}

#[test]
fn zero_is_a_key() {
    let table = VisitedSet::new(64, 1 << 20).unwrap();
    for key in [0, 5] {
        assert_eq!(table.insert(key), Inserted::New);
        assert_eq!(table.insert(key), Inserted::Known);
    }
    assert_eq!(table.keys().count(), 2);
}

#[test]
fn a_batch_keeps_its_order_and_what_found_no_room() {
    let table = VisitedSet::new(64, 0).unwrap();
    let mut keys = vec![7, 0, 3, 7, 0, 5];
    assert_eq!((table.slots().retain_new(&mut keys, |key| *key), &keys[..]), (4, &[7, 0, 3, 5][..]));
    // These have the last line of homes, so only this one and the tail have room for them.
    let all: Vec<u64> = (0..2 * TAIL as u64).map(|n| !n).collect();
    let mut keys = [&[3, 5], &all[..]].concat();
    assert_eq!(table.slots().retain_new(&mut keys, |key| *key), LINE + TAIL);
    assert_eq!(keys, all);
}

#[test]
fn replaced_keys_are_found() {
    let mut table = VisitedSet::new(3 * MOVED_MIN * LINE, 0).unwrap();
    assert_eq!(fill(&mut table, 0..3000), 3000);
    assert!(table.replace_keys(|key| mix(unmix(key) + 1000), &mut Crew::new(3)));
    assert_eq!((fill(&mut table, 1000..4000), table.keys().count()), (0, 3000));
}

#[test]
fn threads_agree_on_who_was_first() {
    let table = VisitedSet::new(1 << 16, 16 << 20).unwrap();
    let batch = |from: u32| {
        let mut keys = (from..from + 100).map(|n| mix(u64::from(n))).collect();
        table.slots().retain_new(&mut keys, |key| *key)
    };
    let count = || (0..30_000).step_by(100).map(batch).sum::<usize>();
    let new: usize = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..2).map(|_| scope.spawn(count)).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).sum()
    });
    assert_eq!(new, 30_000);
}
