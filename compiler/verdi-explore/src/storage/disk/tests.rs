use super::folder::DiskFolder;
use super::sorted_run::{Run, Writer};
use super::sorted_runs::Runs;
use super::{FolderError, ParentLog};
use crate::StopReason;
use crate::bfs::visited::{Inserted, VisitedSet};
use crate::bfs::word::{mix, unmix};
use std::collections::BTreeSet;
use std::fs;
use std::io::{ErrorKind, Seek, SeekFrom, Write};
use std::path::PathBuf;
use std::sync::Arc;

/// The path of a folder for one test.
fn path_for(name: &str) -> PathBuf {
    let path = std::env::temp_dir().join(format!("verdi-{}-{name}", std::process::id()));
    fs::create_dir_all(&path).unwrap();
    path
}

fn folder(name: &str) -> (Arc<DiskFolder>, PathBuf) {
    let path = path_for(name);
    (Arc::new(DiskFolder::open(&path).unwrap()), path)
}

/// The keys of every `step`th number below a bound.
fn keys(step: usize, max: u32) -> BTreeSet<u64> {
    (0..max).step_by(step).map(|n| mix(u64::from(n))).collect()
}

fn written(folder: &DiskFolder, keys: impl IntoIterator<Item = u64>) -> Run {
    let mut writer = Writer::new(folder).unwrap();
    keys.into_iter().for_each(|key| writer.push(key).unwrap());
    writer.close().unwrap()
}

fn proceed() -> Result<(), StopReason> {
    Ok(())
}

fn reads_back(folder: &DiskFolder) {
    for max in [0, 1, 2048, 4096, 4097, 50_000] {
        let stored = keys(1, max);
        // A repeated key is stored once.
        let run = written(folder, stored.iter().flat_map(|key| [*key, *key]));
        assert_eq!(run.keys, stored.len() as u64);
        let mut reader = run.reader();
        let read: Vec<u64> = std::iter::from_fn(|| reader.next().unwrap()).collect();
        assert!(read.iter().eq(&stored), "{max}");
        // Few or many keys are looked up, stored or not.
        for step in [1, 7, 5000] {
            let mut reader = run.reader();
            for key in keys(step, 2 * max + 10) {
                assert_eq!(reader.contains(key).unwrap(), stored.contains(&key));
            }
        }
    }
}

#[test]
fn a_run_contains_what_was_written() {
    let (folder, path) = folder("run");
    reads_back(&folder);
    assert_eq!(fs::read_dir(&path).unwrap().count(), 0, "files go with their runs");
    fs::remove_dir(path).unwrap();
}

#[test]
fn a_damaged_run_is_rejected() {
    let (folder, path) = folder("changed");
    let stored = keys(1, 20_000);
    for at in [0, 5, 4096 * 8 + 3, 100_000] {
        let run = written(&folder, stored.iter().copied());
        run.file().seek(SeekFrom::Start(at)).unwrap();
        run.file().write_all(&[0x5a]).unwrap();
        let mut reader = run.reader();
        let damaged = std::iter::from_fn(|| reader.next().transpose()).find_map(Result::err);
        // None of the bytes is 0x5a already.
        assert_eq!(damaged, Some(StopReason::Disk(ErrorKind::InvalidData)), "{at}");
        run.file().set_len(at).unwrap();
        let mut reader = run.reader();
        let cut_off = std::iter::from_fn(|| reader.next().transpose()).find_map(Result::err);
        assert!(cut_off.is_some(), "{at}");
    }
    fs::remove_dir(path).unwrap();
}

fn table_of(keys: &BTreeSet<u64>) -> VisitedSet {
    let table = VisitedSet::new(1 << 12, 8 << 20).unwrap();
    assert!(keys.iter().all(|key| table.insert(*key) == Inserted::New));
    table
}

#[test]
fn a_table_drains_in_key_order() {
    let mut stored = keys(1, 3500);
    stored.extend([0, 9, u64::MAX - 1, u64::MAX]);
    let mut table = table_of(&stored);
    let mut drained = Vec::new();
    let take = |key| {
        drained.push(key);
        proceed()
    };
    table.drain_in_order(take).unwrap();
    assert!(drained.iter().eq(&stored));
    assert_eq!(table.keys().count(), 0);
    assert!(stored.iter().all(|key| table.insert(*key) == Inserted::New), "it can be filled again");
}

/// Runs of numbers by their remainder.
fn runs(folder: &Arc<DiskFolder>, remainders: u32, each: u32) -> Runs {
    let mut runs = Runs::new(Arc::clone(folder));
    for remainder in 0..remainders {
        let mut writer = runs.writer().unwrap();
        let stored: BTreeSet<u64> = (0..each).map(|n| mix(u64::from(n * 20 + remainder))).collect();
        stored.iter().for_each(|key| writer.push(*key).unwrap());
        runs.add(writer, &mut proceed).unwrap();
    }
    runs
}

/// The numbers below a bound that are in no run.
fn unknown(runs: &Runs, max: u32, key: impl Fn(u64) -> u64) -> Vec<u32> {
    let mut queries: Vec<(u64, u32)> = (0..max).map(|n| (key(u64::from(n)), n)).collect();
    queries.sort_unstable();
    let mut known = vec![false; max as usize];
    runs.mark_known(&queries, &mut known, &mut proceed).unwrap();
    (0..max).filter(|n| !known[*n as usize]).collect()
}

#[test]
fn merged_runs_still_contain_every_key() {
    let (folder, path) = folder("merged");
    for remainders in [1, 8, 9, 17, 20] {
        let runs = runs(&folder, remainders, 3000);
        let files = fs::read_dir(&path).unwrap().count();
        assert!((1..=8).contains(&files), "{files} files of {remainders} runs");
        let expected: Vec<u32> = (0..60_000).filter(|n| n % 20 >= remainders).collect();
        assert_eq!(unknown(&runs, 60_000, mix), expected);
    }
    fs::remove_dir(path).unwrap();
}

#[test]
fn runs_can_be_repacked() {
    let (folder, path) = folder("form");
    let runs = runs(&folder, 7, 3000);
    // As if every field were a bit wider, in pieces so small that there are many.
    let runs = runs.convert(|key| mix(unmix(key) << 1), 100, &mut proceed).unwrap();
    let expected: Vec<u32> = (0..60_000).filter(|n| n % 20 >= 7).collect();
    assert_eq!(unknown(&runs, 60_000, |n| mix(n << 1)), expected);
    assert!(fs::read_dir(&path).unwrap().count() <= 8);
    drop(runs);
    fs::remove_dir(path).unwrap();
}

#[test]
fn a_pass_can_be_interrupted() {
    let (folder, path) = folder("interrupted");
    let runs = runs(&folder, 3, 3000);
    let stopped = runs.mark_known(&[(1, 0)], &mut [false], &mut || Err(StopReason::Interrupted));
    assert_eq!(stopped, Err(StopReason::Interrupted));
    drop(runs);
    fs::remove_dir(path).unwrap();
}

#[test]
fn parents_are_read_from_file_and_memory() {
    let (folder, path) = folder("ways");
    let mut log = ParentLog::default();
    let parents = |range: std::ops::Range<u32>| range.map(|n| (n / 3, n + 7)).collect::<Vec<_>>();
    assert_eq!(log.write(&parents(0..20_000), &folder), Ok(true));
    assert_eq!(log.write(&parents(20_000..20_100), &folder), Ok(true));
    let log = log.with_recent(parents(20_100..20_200), Default::default());
    for world in [1, 2, 8191, 8192, 19_999, 20_000, 20_099, 20_100, 20_199] {
        assert_eq!(log.get(world), Ok((world / 3, world + 7)));
    }
    drop(log);
    fs::remove_dir(path).unwrap();
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_is_an_error() {
    let full = fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    let (folder, path) = folder("full");
    let mut writer = Writer::new(&folder).unwrap();
    writer.write_to(full);
    let failed = (0..10_000).find_map(|n| writer.push(n).err()).expect("nothing fits");
    assert_eq!(StopReason::from(failed), StopReason::Disk(ErrorKind::StorageFull));
    drop(writer);
    fs::remove_dir(path).unwrap();
}

#[test]
fn a_folder_belongs_to_one_search_and_is_cleared_when_opened() {
    let path = path_for("folder");
    assert!(matches!(DiskFolder::open(&path.join("nowhere")), Err(FolderError::Missing)));
    let mine = path.join("verdic-search-0.run");
    fs::write(&mine, "a file of somebody else").unwrap();
    assert!(matches!(DiskFolder::open(&mine), Err(FolderError::NotAFolder)));
    // A search that is killed does not remove its files.
    std::mem::forget(DiskFolder::open(&path).unwrap().create("run").unwrap().1);
    assert_eq!(fs::read_dir(&path).unwrap().count(), 2);
    let first = DiskFolder::open(&path).unwrap();
    assert!(mine.exists() && fs::read_dir(&path).unwrap().count() == 1);
    assert!(matches!(DiskFolder::open(&path), Err(FolderError::InUse)));
    drop(first);
    drop(DiskFolder::open(&path).unwrap());
    fs::remove_dir_all(path).unwrap();
}
