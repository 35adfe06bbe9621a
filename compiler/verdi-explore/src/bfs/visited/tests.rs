use super::*;
use crate::bfs::word::{mix, unmix};

fn fill(table: &mut VisitedSet, numbers: impl Iterator<Item = u32>) -> usize {
    numbers.filter(|n| table.insert(mix(u64::from(*n))) == Inserted::New).count()
}

#[test]
fn growing_in_place_loses_nothing() {
    let mut table = VisitedSet::new(1 << 10, 64 << 20).unwrap();
    let mut known = 0;
    for round in 0..6 {
        let more = table.capacity() as u32;
        assert_eq!(fill(&mut table, 0..more), more as usize - known, "round {round}");
        assert_eq!(fill(&mut table, 0..more), 0, "round {round}");
        known = more as usize;
        let homes = table.next_homes().unwrap();
        table.grow(homes, &mut Crew::new(3), &mut || Ok::<_, ()>(())).unwrap();
        assert_eq!(table.keys().count(), known);
    }
    let mut found: Vec<u32> = table.keys().map(|key| unmix(key) as u32).collect();
    found.sort_unstable();
    assert!(found.into_iter().eq(0..known as u32));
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
