//! Copies a stopped node from its data folder. The folder stays locked, so the node stands still as the
//! running nodes do, in the state that a crash has left.

use crate::cluster::Cluster;
use crate::disk::Folder;
use crate::engine::all;
use crate::folders::first_states::FirstStates;
use crate::folders::{Folders, Standing, check_first_states, check_program};
use crate::journal;
use crate::node::Position;
use crate::process::{Effects, Identity, Process};
use anyhow::{Context, Result, ensure};

/// What a backup needs of a stopped node.
pub(super) struct Stopped {
    pub(super) at: Position,
    /// The bytes of its snapshot.
    pub(super) state: Vec<u8>,
    pub(super) standing: Standing,
    /// Whether it has committed entries that the others have lost.
    pub(super) is_witness: bool,
    _locked: Folder,
}

impl Stopped {
    /// Reads the folder of a node. `None` if the folder is not on this host, or is in use.
    ///
    /// # Errors
    /// If the folder is damaged, belongs to another node or program, or is not that of a member.
    pub(super) fn read<P: Process>(cluster: &Cluster, node: P::Node) -> Result<Option<Self>> {
        let place = cluster.nodes.get(node.index()).context("the cluster file has no such node")?;
        let Some(folder) = Folder::open_unused(&place.data)? else { return Ok(None) };

        check_program(&folder, P::LOGIC)?;
        check_first_states(&folder, &FirstStates::of::<P>())?;
        let last = journal::stopped::read::<P, Folder>(&folder, &cluster.name, node)?;
        let last = last.context("the node has never run there")?;
        let folders = Folders::inspect(folder.clone())?;
        ensure!(folders.joins().is_none(), "the node is not a member yet");

        tracing::info!("{node} does not answer, and is copied from `{folder}`");
        if last.is_in_doubt {
            tracing::warn!("the end of the log of {node} is uncertain, so its copy may lack its last writes");
        }

        let relies_on = members(&last.snapshot.process);
        Ok(Some(Self {
            at: last.snapshot.at,
            state: last.snapshot.to_bytes()?,
            standing: Standing { relies_on, ..folders.standing(node.name(), false, P::LOGIC) },
            is_witness: folders.is_witness(),
            _locked: folder,
        }))
    }
}

/// The members that a stopped node would know after its reboot.
fn members<P: Process>(stored: &P) -> Vec<String> {
    let mut state = stored.clone();
    if state.replicated_log().is_some() {
        // If this faults, the node reports it when it starts.
        let _ = state.reboot(&mut Effects::new());
    }
    all::<P>().filter(|node| state.relies_on(*node)).map(|node| node.name().to_owned()).collect()
}
