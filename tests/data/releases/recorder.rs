//! Writes the folders and the backup of a system. `record.py` makes this a module of a release's runtime.

#[path = "recorder_cluster.rs"]
mod cluster;

use crate::Process;
use crate::disk::Folder;
use crate::journal::Opened;
use crate::process::Identity;
use std::path::Path;

pub fn record<P: Process>(folder: &str) {
    let folder = Path::new(folder);
    cluster::run::<P>(folder, "log", open::<P>, |_| None);

    let cluster = cluster::run::<P>(folder, "snapshot", open::<P>, |_| None);
    if let Some(head) = backup_head::<P>() {
        cluster.write_backup(folder, &head);
    }

    // Earlier releases write nothing when they stop.
    #[cfg(not(any(release = "1", release = "2", release = "3", release = "4")))]
    for host in &mut cluster::run::<P>(folder, "stopped", open::<P>, |_| None).hosts {
        host.journal.close_with(crate::journal::Snapshot::of(&host.node)).unwrap();
    }
}

fn open<P: Process>(parent: &Path, me: P::Node) -> Opened<P, Folder> {
    cluster::open_journal::<P>(cluster::node_folder(parent, me.index()), me).unwrap()
}

/// The first release has no backups.
#[cfg(release = "1")]
fn backup_head<P: Process>() -> Option<String> {
    None
}

/// The second release writes this line inside its network code.
#[cfg(release = "2")]
fn backup_head<P: Process>() -> Option<String> {
    Some(format!(
        r#"{{"backup":1,"system":"{}","protocol":{},"cluster":"{}","number":1,"nodes":{}}}"#,
        P::SYSTEM,
        P::PROTOCOL,
        cluster::NAME,
        serde_json::to_string(P::Node::NAMES).unwrap()
    ))
}

#[cfg(not(any(release = "1", release = "2")))]
fn backup_head<P: Process>() -> Option<String> {
    let head = crate::backup::format::Head::new::<P>(cluster::NAME, 1, &cluster::nodes::<P>(), P::LOGIC);
    Some(serde_json::to_string(&head).unwrap())
}
