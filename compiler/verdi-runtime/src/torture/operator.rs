use crate::client;
use crate::cluster::Cluster;
use crate::engine::Refusal;
use crate::net::handshake::Introduction;
use crate::net::request::Request;
use crate::process::Identity;
use crate::serve::operator::{ask, conditions};
use crate::service::Service;
use crate::status::Status;
use anyhow::Result;
use std::cell::Cell;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a node may take to answer.
const PATIENCE: Duration = Duration::from_millis(500);
/// The pause between two looks at the cluster.
const PAUSE: Duration = Duration::from_millis(200);

/// Replaces nodes that have lost their disks, as the guide for operators says: they start with an empty folder, are removed from the
/// members, and are added again when they take part.
pub(super) struct Operator<'a, S: Service> {
    cluster: &'a Cluster,
    introduction: Introduction,
    /// See [`super::Settings::members`].
    members: &'a [(S::Input, S::Input)],
    /// The node that is being replaced.
    node: Cell<Option<usize>>,
}

impl<'a, S: Service> Operator<'a, S> {
    pub(super) fn new(cluster: &'a Cluster, members: &'a [(S::Input, S::Input)]) -> Result<Self> {
        let introduction = client::operator::<S>(cluster)?;
        Ok(Self { cluster, introduction, members, node: Cell::new(None) })
    }

    /// Whether the system has members, so that nodes can be replaced.
    pub(super) fn can_replace(&self) -> bool {
        !self.members.is_empty()
    }

    /// Whether a node is being replaced.
    pub(super) fn is_busy(&self) -> bool {
        self.node.get().is_some()
    }

    /// Begins to replace a node, which has an empty disk.
    pub(super) fn replace(&self, node: usize) {
        self.node.set(Some(node));
    }

    /// Replaces nodes forever.
    pub(super) async fn run(&self) {
        loop {
            if let Some(node) = self.node.get()
                && self.go_on(node).await
            {
                self.node.set(None);
            }
            sleep(PAUSE).await;
        }
    }

    /// Waits until a node says that it takes part.
    pub(super) async fn wait_until_in(&self, node: usize) {
        loop {
            let all = conditions(&self.introduction, self.cluster, PATIENCE).await;
            if all.get(node).and_then(Option::as_ref).is_some_and(|status| status.waits_for.is_empty()) {
                return;
            }
            sleep(PAUSE).await;
        }
    }

    /// Takes the next step, as far as the nodes answer. Returns whether the node is a member again.
    async fn go_on(&self, node: usize) -> bool {
        let mut all = conditions(&self.introduction, self.cluster, PATIENCE).await;
        let Some(own) = all.remove(node) else { return false };
        let Some((remove, add)) = self.members.get(node) else { return true };
        let (name, takes_part) =
            (S::Node::NAMES.get(node).copied().unwrap_or_default(), own.waits_for.is_empty());
        let is_member =
            |status: &Option<Status>| status.as_ref().is_some_and(|status| status.has_member(name));
        if takes_part && all.iter().all(is_member) {
            return true;
        }
        let input = postcard::to_vec(if takes_part { add } else { remove }).unwrap_or_default();
        let request = Request::Instruct(input);
        for other in (0..self.cluster.nodes.len()).filter(|other| *other != node) {
            let accepted = ask::<Result<(), Refusal>>(&self.introduction, self.cluster, other, &request);
            if let Ok(Ok(Ok(()))) = timeout(PATIENCE, accepted).await {
                break;
            }
        }
        false
    }
}
