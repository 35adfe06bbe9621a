//! The databases that a drive may change: each is claimed and backed up first, and released at the end.

use super::Network;
use super::backup::{Backup, Claim, Occupied, Salvage, Source, SpareFile, Visitors};
use super::precautions::Precaution;
use super::restore::History;
use crate::rules::NodeId;
use anyhow::{Context, Result, anyhow, bail};
use std::path::Path;
use verdi_driver::options::quote;
use verdi_hir::hir::Protocol;

/// A database that the drive may change.
pub(super) struct Saved {
    /// The first node through which it was used.
    pub(super) server: NodeId,
    pub(super) source: Source,
    /// `None` if it is empty, or the user accepts the loss of its data.
    pub(super) backup: Option<Box<dyn Backup>>,
    /// A spare has none.
    pub(super) claim: Option<Claim>,
    pub(super) salvage: Salvage,
    /// Whether it is restored before each run.
    pub(super) rewinds: bool,
    /// Whether it was only copied in case a script reaches it. It is not restored then.
    pub(super) is_spare: bool,
    pub(super) spare_file: Option<SpareFile>,
    /// Why a spare with keys has no copy.
    pub(super) spare_error: Option<anyhow::Error>,
}

impl Saved {
    /// A spare without a backup.
    pub(super) fn new(server: NodeId, source: Source) -> Self {
        let salvage = Salvage::new(source.clone());
        Self {
            server,
            source,
            backup: None,
            claim: None,
            salvage,
            rewinds: false,
            is_spare: true,
            spare_file: None,
            spare_error: None,
        }
    }

    /// Its backup, with its salvage if other clients may have written.
    pub(super) fn parts(
        &mut self,
        visitors: &mut Visitors,
        history: &History,
    ) -> Option<(&mut dyn Backup, Option<&mut Salvage>)> {
        let backup = self.backup.as_mut()?.as_mut();
        if !visitors.may_have_come(&self.source) {
            return Some((backup, None));
        }
        self.salvage.defined = history.defined(backup.functions());
        Some((backup, Some(&mut self.salvage)))
    }
}

/// How the user gets back the data of a backup on disk.
fn rescue_advice(source: &Source, path: &Path) -> String {
    let shown = quote(&path.to_string_lossy());
    let data = if source.is_redis() { "data" } else { "data, functions and triggers" };
    format!(
        "This command replaces its present {data} with the backup:\n  {} && rm {shown}\n\
         To keep the present data instead, move or delete the backup:\n  rm {shown}",
        source.load_command(path)
    )
}

impl Network<'_, '_> {
    /// Backs up the databases that the `program` names, since a process may also reach them directly.
    pub(super) fn back_up_named(&mut self) -> Result<()> {
        for server in self.servers.keys().copied().collect::<Vec<_>>() {
            let protocol = self.hub.rules.nodes[server].protocol();
            // Redis has no id by which the connection of a process could be told from others later.
            if protocol == Protocol::Redis {
                self.visitors.watch(&self.source(server, crate::protocols::redis::DEFAULT_DATABASE), &[]);
            }

            // A process may have yet to create the database, or to show its user. The first use tries again.
            let named = self.written_account(server).database.filter(|_| protocol != Protocol::Http);
            if let Some(database) = named.filter(|database| self.source(server, database).can_log_in()) {
                self.take_precaution(server, &database, Precaution::BackUp)?;
            }
        }
        Ok(())
    }

    /// Makes sure that a database can be changed. A spare that it has becomes its backup.
    pub(super) fn back_up(&mut self, server: NodeId, database: &str) -> Result<()> {
        let at = self.saved_at(server, database).unwrap_or_else(|| {
            self.saved.push(Saved::new(server, self.source(server, database)));
            self.saved.len() - 1
        });
        let rewinds = self.hub.rules.nodes[server].mapped.resets.is_empty();
        self.secure(at, rewinds)?;

        self.saved[at].rewinds |= rewinds;
        self.saved[at].is_spare = false;
        Ok(())
    }

    /// Claims a database and puts its backup on disk, unless that is done.
    fn secure(&mut self, at: usize, rewinds: bool) -> Result<()> {
        if self.saved[at].claim.is_some() {
            return Ok(());
        }
        let source = self.saved[at].source.clone();
        let name = self.database_name(&self.saved[at]);
        let unusable = || format!("cannot use {name}");

        let mut claim = Claim::take(&source).with_context(unusable)?;
        self.await_logins();
        self.visitors.watch(&source, &self.backends_at(source.socket));

        let saved = &mut self.saved[at];
        let backup = saved.backup.take().map_or_else(|| source.back_up(), Ok);
        if let Ok(present) = &backup {
            claim.remove_if_needless(present.as_ref())?;
        }
        if let Some(path) = claim.path() {
            bail!(
                "an earlier `drive` has not restored {name}, and left a backup. {}",
                rescue_advice(&source, path)
            );
        }

        let stored = backup.and_then(|backup| claim.store(&source, saved.backup.insert(backup).as_ref()));
        let is_left_alone = rewinds && saved.backup.is_none();
        match stored {
            Ok(()) => {}
            Err(error) if error.is::<Occupied>() => return Err(error).with_context(unusable),
            Err(error) if !source.is_empty() => self.risk(
                &format!("`drive` cannot back up {name}: {error:#}"),
                "use a database that is empty, or that it can back up",
            )?,
            Err(error) if is_left_alone && !self.options.allow_data_loss => {
                bail!("`drive` cannot restore {name} between runs: {error:#}; add a `reset`")
            }
            Err(_) => {}
        }
        self.saved[at].claim = Some(claim);
        Ok(())
    }

    /// Stops before a possible loss of data, or only warns of it if the user accepts that.
    pub(super) fn risk(&self, danger: &str, remedy: &str) -> Result<()> {
        if !self.options.allow_data_loss {
            bail!("{danger}; {remedy}, or add `--allow-data-loss` if you can afford to lose the data");
        }
        self.watch.warn(danger);
        Ok(())
    }

    /// Puts the original data back, and deletes the backup if nothing is lost.
    pub(super) fn release(&mut self, mut saved: Saved) -> Result<()> {
        let name = self.database_name(&saved);
        let mut restored = Ok(());
        if !saved.is_spare {
            restored = self.restore(&mut saved, &name);
        }

        if !self.visitors.may_have_come(&saved.source) {
            saved.salvage.discard();
        }
        if let Some(summary) = saved.salvage.summary() {
            self.hub
                .history
                .data_warnings
                .push(format!("another client may have used {name} meanwhile; {summary}"));
        }

        let advice =
            saved.claim.as_ref().and_then(Claim::path).map(|path| rescue_advice(&saved.source, path));
        match (restored, advice) {
            (Ok(()), _) => saved.claim.as_mut().map_or(Ok(()), Claim::remove),
            (Err(error), Some(rescue)) => Err(anyhow!("{name} was not fully restored: {error:#}. {rescue}")),
            (Err(error), None) => Err(error.context(format!("{name} was not fully restored"))),
        }
    }

    fn restore(&mut self, saved: &mut Saved, name: &str) -> Result<()> {
        let Some((backup, salvage)) = saved.parts(&mut self.visitors, &self.hub.history) else {
            return Ok(());
        };
        let restored = backup.restore(true, salvage)?;

        for constraint in restored.invalidated {
            self.hub.history.data_warnings.push(format!(
                "old rows of {name} no longer satisfy the constraint {constraint}, so it is now `NOT VALID`"
            ));
        }
        let Some(differences) = restored.differences else { return Ok(()) };
        let (true, Some(claim), Some(backup)) =
            (self.options.allow_data_loss, &mut saved.claim, &saved.backup)
        else {
            bail!("{differences}")
        };

        let command = saved.source.load_command(&claim.archive(&saved.source, backup.as_ref())?);
        self.hub.history.data_warnings.push(format!(
            "{name} is not as it was: {differences}; this command loads its earlier rows:\n  {command}"
        ));
        Ok(())
    }

    pub(super) fn database_name(&self, saved: &Saved) -> String {
        format!("the database `{}` of `{}`", saved.source.database, self.hub.rules.name(saved.server))
    }

    /// The position of a database among those that are saved. Nodes at one address share their databases.
    pub(super) fn saved_at(&self, server: NodeId, database: &str) -> Option<usize> {
        let socket = self.servers[&server].socket;
        self.saved.iter().position(|it| it.source.socket == socket && it.source.database == database)
    }

    pub(super) fn backup_of(&self, server: NodeId, database: &str) -> Option<&dyn Backup> {
        self.saved[self.saved_at(server, database)?].backup.as_deref()
    }

    pub(super) fn source(&self, server: NodeId, database: &str) -> Source {
        let mut account = self.accounts.get(&server).cloned().unwrap_or_else(|| self.likely_account(server));
        account.user = account.user.or_else(|| self.logins.get(&server)?.user.clone());
        Source {
            protocol: self.hub.rules.nodes[server].protocol(),
            socket: self.servers[&server].socket,
            account,
            database: database.to_owned(),
            patience: self.options.patience,
            logins: self.own_logins.clone(),
        }
    }
}
