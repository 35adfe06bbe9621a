use super::clients::Clients;
use super::links::Link;
use super::machines::Machine;
use super::{Settings, backup};
use crate::Random;
use crate::cluster::Cluster;
use crate::engine::all;
use crate::process::is_plain_extern;
use crate::service::Service;
use crate::sim::Restored;
use anyhow::{Context, Result};
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// When the backup is made and when it is restored, in percent of the time with failures.
const BACKUP: Range<u64> = 10..50;
const RESTORE: Range<u64> = 60..90;

/// The pause before the next attempt to make a backup.
const PAUSE: Duration = Duration::from_millis(300);
/// After this time, clients have read all that ended nodes have sent.
const READ: Duration = Duration::from_millis(500);

/// Makes a backup while clients use the cluster. Some time later, a new cluster with that backup takes its place.
pub(super) struct Restoration {
    cluster: Cluster,
    file: PathBuf,
    recovery: Duration,
    backup_at: Duration,
    restore_at: Duration,
    /// When the backup was made.
    made: Option<Range<Duration>>,
    restored: Option<Restored>,
}

impl Restoration {
    /// Draws the times. Event logs cannot be followed across a restoration, and a backup belongs to one program.
    /// In a plain system, it also lacks the state of an extern node's model.
    pub(super) fn new<S: Service>(
        settings: &Settings<S>,
        cluster: &Cluster,
        machines: &[Machine],
        random: &mut Random,
    ) -> Self {
        let mut cluster = cluster.clone();
        for (place, machine) in cluster.nodes.iter_mut().zip(machines) {
            place.data.clone_from(&machine.data);
        }

        let has_extern = all::<S>().any(is_plain_extern::<S>);
        let is_possible = S::DURABLE && !settings.events && settings.successor.is_none() && !has_extern;
        let mut draw = |percent: Range<u64>| {
            let drawn = percent.start + random.below(percent.end - percent.start);
            if is_possible { settings.time.mul_f64(drawn as f64 / 100.0) } else { Duration::MAX }
        };
        Self {
            cluster,
            file: settings.folder.join("backup"),
            recovery: settings.recovery,
            backup_at: draw(BACKUP),
            restore_at: draw(RESTORE),
            made: None,
            restored: None,
        }
    }

    /// Makes the backup or restores it, if it is time for that. Returns what happened to the cluster.
    pub(super) async fn go_on<S: Service>(
        &mut self,
        machines: &mut [Machine],
        links: &[Link],
        clients: &Clients<'_, S>,
    ) -> Result<Option<&'static str>> {
        let now = clients.now();
        match &self.made {
            None if now > self.backup_at => {
                links.iter().for_each(Link::repair);
                for machine in machines {
                    machine.repair().await?;
                }
                self.made = Some(self.back_up(clients).await?);
                Ok(None)
            }
            Some(made) if self.restored.is_none() && now > self.restore_at => {
                let backup = made.clone();
                for machine in machines.iter_mut() {
                    machine.erase().await?;
                }
                sleep(READ).await;
                self.restored = Some(Restored { backup, at: clients.now() });
                backup::restore::<S>(&self.cluster, &self.file, &[]).context("cannot restore the backup")?;
                for machine in machines {
                    machine.start().await?;
                }
                Ok(Some("clusters restored from a backup"))
            }
            _ => Ok(None),
        }
    }

    /// Makes the backup, and returns when. Nodes that have just been started need a moment.
    async fn back_up<S: Service>(&self, clients: &Clients<'_, S>) -> Result<Range<Duration>> {
        let until = Instant::now() + self.recovery;
        loop {
            let (start, cluster, file) = (clients.now(), self.cluster.clone(), self.file.clone());
            let made =
                tokio::task::spawn_blocking(move || backup::backup::<S>(&cluster, &file, &[], |_, _| {}));
            match made.await? {
                Ok(()) => return Ok(start..clients.now()),
                Err(error) if Instant::now() > until => return Err(error.context("cannot make a backup")),
                Err(_) => sleep(PAUSE).await,
            }
        }
    }

    /// When the cluster was restored.
    pub(super) fn restored(self) -> Option<Restored> {
        self.restored
    }
}
