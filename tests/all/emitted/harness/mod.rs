//! Lets emitted programs write and open stored data, and reports what they find.
//!
//! This is a module of a copy of `verdi-runtime`, not of the tests. The public interface has backups and
//! upgrades only together with the network, which takes much longer to compile for each program.

mod cluster;
pub mod live;

use crate::backup::beginning::Beginning;
use crate::backup::format::Head;
use crate::disk::Folder;
use crate::folders::Folders;
use crate::folders::first_states::FirstStates;
use crate::journal::{JournalError, Opened, Snapshot};
use crate::process::Identity;
use crate::{Node, Process};
use cluster::{Cluster, NAME, SIZES, initial_states, node_folder, nodes, open_journal, state};
use serde_json::{Value, json};
use std::path::Path;

/// Runs an action if the first argument of the process is its number. The second is its folder.
pub fn offer(number: usize, action: fn(&Path)) {
    let arguments: Vec<String> = std::env::args().collect();
    if arguments[1] == number.to_string() {
        action(Path::new(&arguments[2]));
    }
}

/// Writes the folders after a crash without and with a snapshot, those after a clean stop, and a backup.
pub fn record<P: Process>(folder: &Path) {
    let run =
        |source| cluster::run::<P>(folder, source, |parent, me| open::<P>(parent, me).unwrap(), Node::retry);
    run("log");
    run("snapshot");

    let mut stopping = run("stopped");
    let head = Head::new::<P>(NAME, 1, &nodes::<P>(), P::LOGIC);
    stopping.write_backup(folder, &serde_json::to_string(&head).unwrap());
    for host in &mut stopping.hosts {
        host.journal.close_with(Snapshot::of(&host.node)).unwrap();
    }
}

/// Opens the data in a folder, and prints a report.
pub fn reopen<P: Process>(folder: &Path) {
    println!("{}", open_all::<P>(folder).0);
}

/// Like [`reopen`], but if no node refuses, all run on with the inputs of `inputs.json`.
pub fn resume<P: Process>(folder: &Path) {
    let (mut report, hosts) = open_all::<P>(folder);
    if hosts.len() == P::Node::NAMES.len() {
        let mut cluster = Cluster::start(hosts, Node::retry);
        cluster.send_inputs(&folder.join("inputs.json"), false);
        report["resumed"] = cluster.states();
        report["outputs"] = json!(cluster.outputs);
    }
    println!("{report}");
}

/// Returns the report, and the nodes that have not refused.
fn open_all<P: Process>(folder: &Path) -> (Value, Vec<Opened<P, Folder>>) {
    let restored = restore::<P>(folder);
    let mut outcomes = Vec::new();
    let mut hosts = Vec::new();

    for me in nodes::<P>() {
        if let Err(error) = &restored {
            outcomes.push(refusal(&format!("{error:#}"), false));
            continue;
        }

        match open::<P>(folder, me).map(|host| state(host.node.process())) {
            Ok(first) => {
                // What the first start has converted must survive a crash.
                let host = open::<P>(folder, me).unwrap();
                outcomes.push(json!({ "Opened": [first, state(host.node.process())] }));
                hosts.push(host);
            }
            Err(error) => {
                outcomes
                    .push(refusal(&error.to_string(), matches!(error, JournalError::OtherHandlers { .. })));
            }
        }
    }
    (json!({ "initial": initial_states::<P>(), "outcomes": outcomes }), hosts)
}

fn refusal(message: &str, is_other_handlers: bool) -> Value {
    json!({ "Refused": { "message": message, "is_other_handlers": is_other_handlers } })
}

/// Restores the backup in a folder, if there is one.
fn restore<P: Process>(folder: &Path) -> anyhow::Result<()> {
    let Ok(bytes) = std::fs::read(folder.join("backup")) else { return Ok(()) };
    let beginning =
        Beginning::<P>::read(&mut bytes.as_slice(), "backup", &nodes::<P>(), P::LOGIC, &Default::default())?;
    beginning.write(NAME, SIZES, 1, |me| Ok(node_folder(folder, me.index())))
}

/// Takes the steps by which a node that starts accepts its folder.
fn open<P: Process>(parent: &Path, me: P::Node) -> Result<Opened<P, Folder>, JournalError> {
    let disk = node_folder(parent, me.index());
    crate::succession::prepare_folder::<P>(&disk, NAME, me)?;
    let host = open_journal::<P>(disk.clone(), me)?;

    let mut folders = Folders::open(disk, 1, host.fresh)?;
    folders.admit_program(P::LOGIC, P::Node::NAMES.iter().copied())?;
    folders.admit_first_states(FirstStates::of::<P>())?;
    Ok(host)
}
