//! Nodes without their data, and clusters that begin with a backup.

use crate::runtime::cluster::Running;
use crate::runtime::store::{Output, Server, Store};
use crate::runtime::{found, get, put};
use verdi_runtime::backup::{backup, restore};
use verdi_runtime::process::Identity;

#[test]
fn a_node_that_has_lost_its_data_does_not_take_part() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(2).unwrap();
    let data = nodes.cluster.nodes[2].data.clone();
    std::fs::rename(&data, data.with_extension("old")).unwrap();
    nodes.resume(2);
    nodes.wait_for(2, "its data folder is new");
    assert_eq!(nodes.call(get("a")), Ok(found("1")));
    nodes.stop(2).unwrap();
    std::fs::remove_dir_all(&data).unwrap();
    std::fs::rename(data.with_extension("old"), &data).unwrap();
    nodes.resume(2);
    nodes.wait_for(2, "ready");
}

#[test]
fn a_spare_node_takes_part_only_after_its_mark_is_removed() {
    let mut nodes = Running::start_some("", &[]);
    nodes.cluster.nodes[2].spare = true;
    (0..2).for_each(|index| nodes.resume(index));
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));

    nodes.resume(2);
    nodes.wait_for(2, "Refused by Server[0], Server[1]: Server[2] is marked as spare");

    nodes.cluster.nodes[2].spare = false;
    for index in 0..2 {
        nodes.wait_for(index, "ready");
        nodes.stop(index).unwrap();
        nodes.resume(index);
    }
    nodes.wait_for(2, "ready");
}

#[test]
fn a_node_does_not_start_if_one_that_has_run_is_marked_as_spare() {
    let mut nodes = Running::start("");
    nodes.stop(0).unwrap();
    nodes.cluster.nodes[2].spare = true;

    let node = Server::from_index(0).unwrap();
    let served = verdi_runtime::serve::serve_until::<Store>(nodes.cluster.clone(), node, async {});
    let error = served.unwrap_err().to_string();
    assert!(error.contains("Server[2] has run, but is marked as spare"), "{error}");
}

#[test]
fn a_spare_node_that_is_up_does_not_hold_up_a_new_cluster() {
    let mut nodes = Running::start_some("", &[]);
    nodes.cluster.nodes[2].spare = true;
    (0..3).rev().for_each(|index| nodes.resume(index));
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
}

#[test]
fn a_new_cluster_waits_for_all_its_nodes() {
    let mut nodes = Running::start_some("", &[0, 1]);
    nodes.wait_for(0, "Server[2] does not answer");
    assert_eq!(nodes.http(0, "POST /input", r#"{"Get":{"key":"a"}}"#).0, 503);
    nodes.resume(2);
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
}

#[test]
fn a_new_cluster_begins_with_a_backup() {
    let mut nodes = Running::start("[log]\nstate = true");
    for key in ["a", "b"] {
        assert_eq!(nodes.call(put(key, "1")), Ok(Output::Stored));
    }
    let file = nodes.folder.path().join("backup");
    let mut sizes = Vec::new();
    backup::<Store>(&nodes.cluster, &file, &[], |_, bytes| sizes.push(bytes)).unwrap();
    assert!(sizes.len() == 3 && sizes.iter().all(|bytes| *bytes > 0), "{sizes:?}");
    assert_eq!(nodes.call(put("a", "2")), Ok(Output::Stored));

    let error = restore::<Store>(&nodes.cluster, &file, &[]).unwrap_err();
    assert!(format!("{error:#}").contains("another process is using"), "{error:#}");
    (0..3).for_each(|index| nodes.stop(index).unwrap());
    let error = restore::<Store>(&nodes.cluster, &file, &[]).unwrap_err();
    assert!(format!("{error:#}").contains("already contains data"), "{error:#}");

    // One restored node cannot join the old cluster.
    let old: Vec<_> = nodes.cluster.nodes.iter().map(|place| place.data.clone()).collect();
    std::fs::rename(&old[2], old[2].with_extension("old")).unwrap();
    restore::<Store>(&nodes.cluster, &file, &[Server::from_index(2).unwrap()]).unwrap();
    (0..3).for_each(|index| nodes.resume(index));
    assert_eq!(nodes.call(put("b", "2")), Ok(Output::Stored));
    let state = nodes.http(2, "GET /state", "").1;
    assert!(!state.contains(r#""2""#), "{state}");

    (0..3).for_each(|index| nodes.stop(index).unwrap());
    for folder in &old {
        std::fs::remove_dir_all(folder).unwrap();
    }
    restore::<Store>(&nodes.cluster, &file, &[]).unwrap();
    (0..3).for_each(|index| nodes.resume(index));
    for key in ["a", "b"] {
        assert_eq!(nodes.call(get(key)), Ok(found("1")));
    }
}

#[test]
fn stopped_nodes_are_copied_from_their_folders() {
    let mut nodes = Running::start("");
    let file = nodes.folder.path().join("backup");

    for (stopped, value) in [(1, "one is stopped"), (3, "all are stopped")] {
        assert_eq!(nodes.call(put("a", value)), Ok(Output::Stored));
        for index in 0..3 {
            nodes.wait_for(index, "ready");
        }
        for index in 0..3 {
            nodes.stop(index).unwrap();
            if index + 1 == stopped {
                backup::<Store>(&nodes.cluster, &file, &[], |_, _| {}).unwrap();
            }
        }

        for place in &nodes.cluster.nodes {
            std::fs::remove_dir_all(&place.data).unwrap();
        }
        assert!(restore::<Store>(&nodes.cluster, &file, &[]).unwrap().is_empty());
        for index in 0..3 {
            nodes.resume(index);
        }
        assert_eq!(nodes.call(get("a")), Ok(found(value)));
    }
}

#[test]
fn a_damaged_backup_is_refused() {
    let mut nodes = Running::start("");
    let file = nodes.folder.path().join("backup");
    backup::<Store>(&nodes.cluster, &file, &[], |_, _| {}).unwrap();
    (0..3).for_each(|index| nodes.stop(index).unwrap());
    let whole = std::fs::read(&file).unwrap();
    for len in [0, 10, whole.len() / 2, whole.len() - 1] {
        for place in &nodes.cluster.nodes {
            std::fs::remove_dir_all(&place.data).unwrap_or_default();
        }
        std::fs::write(&file, &whole[..len]).unwrap();
        assert!(restore::<Store>(&nodes.cluster, &file, &[]).is_err(), "{len} of {} bytes", whole.len());
    }
}

#[test]
fn a_folder_with_only_its_marks_is_not_taken_for_a_new_one() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(1).unwrap();
    for file in std::fs::read_dir(&nodes.cluster.nodes[1].data).unwrap().map(Result::unwrap) {
        if file.file_name() != "folders" {
            std::fs::remove_file(file.path()).unwrap();
        }
    }
    let me = Server::from_index(1).unwrap();
    let error = verdi_runtime::serve::serve_until::<Store>(nodes.cluster.clone(), me, async {}).unwrap_err();
    assert!(format!("{error:#}").contains("has no file `identity`"), "{error:#}");
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_logs_and_backups() {
    use std::os::unix::fs::PermissionsExt;
    let mut nodes = Running::start("[log]\nevents = true");
    let file = nodes.folder.path().join("backup");
    backup::<Store>(&nodes.cluster, &file, &[], |_, _| {}).unwrap();
    nodes.stop(0).unwrap();
    let data = &nodes.cluster.nodes[0].data;
    for path in [file, data.with_added_extension("events.jsonl"), data.join("log-00000000000000000001")] {
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o077, 0, "{}", path.display());
    }
}
