//! How nodes recognize each other's data folders and programs.
//!
//! A node that has lost its disk, or runs on an old copy of it, has forgotten votes and entries that others rely on. So each start of a
//! node leaves a mark in its folder, and the other nodes keep the last mark that they have seen. They talk to a node only if its folder
//! has that mark. A folder that is new belongs to a new cluster, or to a node that the others do not rely on.
//!
//! Replicas agree only if they apply each input by the same logic. So a folder also has the logics that its node has promised to know, and
//! the node neither starts with a program that lacks them, nor talks to one.

pub(crate) mod first_states;
mod objection;
#[cfg(test)]
mod tests;

use crate::disk::Disk;
use crate::journal::JournalError;
use crate::record;
use first_states::FirstStates;
pub(crate) use objection::Objection;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The number of marks that a folder keeps. A node that missed more starts of another one cannot compare them.
const MARKS: usize = 16;

/// A folder that replaces another counts so many more starts, so that it is out of sight also for a node that has seen more of the old one.
const REPLACED: u64 = 1 << 16;

pub(crate) const FILE: &str = "folders";

/// The marks of a folder, as its node shows them to others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Marks {
    /// The number of the backup that the cluster was restored from; 0 if it was not.
    pub(crate) backup: u64,
    /// The number of starts that other nodes have seen. A folder that replaces another counts on from far beyond that one.
    starts: u64,
    /// The marks of the last starts.
    pub(crate) last: Vec<u64>,
}

/// The last start of a node that another one has seen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Seen {
    start: u64,
    mark: u64,
    /// The number of logics that its program shares with that of this node, and how many of them it has promised.
    logics: usize,
    #[serde(default)]
    promised: usize,
    /// Whether the folder was accepted as a replacement, at a time when this node did not rely on the other.
    #[serde(default)]
    replaces: bool,
}

/// The folder and the program of a node. Nodes of the release before this one show only this.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Meeting {
    /// Its name.
    pub(crate) node: String,
    /// Whether it has never run in this folder.
    pub(crate) is_new: bool,
    /// The marks of the folder.
    pub(crate) marks: Marks,
    /// The [`LOGIC`](crate::Process::LOGIC) of its program.
    pub(crate) logic: Vec<u64>,
}

/// What a node shows to others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Standing {
    pub(crate) folder: Meeting,
    /// How many of its logics it has promised, and the position of the one by which new inputs are applied.
    pub(crate) promised: usize,
    pub(crate) generation: usize,
    /// See [`Folders::epoch`].
    pub(crate) epoch: u64,
    /// Whether it has started with a new folder in a running cluster, and is not a member yet.
    pub(crate) is_joining: bool,
    /// What it has seen of the others.
    pub(crate) seen: BTreeMap<String, Seen>,
    /// See [`Contents::origins`].
    pub(crate) origins: BTreeMap<String, u64>,
    /// The members that it knows, whether it leads them, and how far it knows the log to be committed.
    pub(crate) relies_on: Vec<String>,
    pub(crate) leads: bool,
    pub(crate) commit: i64,
    /// Whether the members change after that.
    pub(crate) is_changing: bool,
    /// Its term, if it says.
    pub(crate) term: Option<i64>,
}

impl Standing {
    /// Whether this node has seen a later start of another node than the other's folder records.
    #[cfg(feature = "net")]
    pub(crate) fn has_seen_later_start(&self, other: &Self) -> bool {
        let Meeting { node, marks, .. } = &other.folder;
        self.seen.get(node).is_some_and(|seen| seen.start > marks.starts && !marks.last.contains(&seen.mark))
    }

    /// The number of starts that this node counts for another, if that one has lost a folder before.
    pub(crate) fn starts_after_loss(&self, node: &str) -> Option<u64> {
        self.seen.get(node).map(|seen| seen.start).filter(|start| *start >= REPLACED)
    }

    /// Checks that a node which has run is of the cluster that a backup and some [origins](Contents::origins) belong to.
    pub(crate) fn is_of_cluster(&self, backup: u64, origins: &BTreeMap<String, u64>) -> Result<(), String> {
        let differs = |(name, origin)| origins.get(name).is_some_and(|other| other != origin);
        let why = if self.folder.marks.backup != backup {
            "only one of the two nodes was restored from this backup"
        } else if self.origins.iter().any(differs) {
            "the backup was restored more than once"
        } else {
            return Ok(());
        };
        Err(format!("the data folder of {} belongs to another cluster: {why}", self.folder.node))
    }
}

/// The file. Folders of earlier versions lack the fields that have defaults.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Contents {
    marks: Marks,
    /// Whether another node has seen the newest mark.
    shown: bool,
    /// What this node has seen of the others.
    others: BTreeMap<String, Seen>,
    #[serde(default)]
    promised: Vec<u64>,
    #[serde(default)]
    generation: usize,
    #[serde(default)]
    epoch: Option<u64>,
    #[serde(default)]
    joins: Option<i64>,
    #[serde(default)]
    committed: Option<(i64, i64)>,
    /// In a restored cluster: for each node that is known, a random number of the folder that was restored for it. Nodes tell each other what
    /// they know. Two majorities have a node in common, so two clusters from one backup differ here.
    #[serde(default)]
    origins: BTreeMap<String, u64>,
    #[serde(default)]
    is_witness: bool,
    /// The first states of the program that last ran here. They bind only for the promised logics.
    #[serde(default)]
    first_states: FirstStates,
    /// The nodes that a program has removed, and whose values it has discarded. Their folders are out of
    /// date. Each comes with the number of its starts.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    retired: BTreeMap<String, u64>,
}

impl Contents {
    fn read<D: Disk>(disk: &D) -> Result<Self, JournalError> {
        Ok(record::read(disk, FILE)?.unwrap_or_else(|| Self { shown: true, ..Self::default() }))
    }
}

/// Checks that a program with these logics has what the node of a folder has promised. It changes nothing.
pub(crate) fn check_program<D: Disk>(disk: &D, logic: &[u64]) -> Result<(), JournalError> {
    match logic.starts_with(&Contents::read(disk)?.promised) {
        true => Ok(()),
        false => Err(JournalError::OtherLogic { folder: disk.to_string() }),
    }
}

/// The number of logics that the node of a folder has promised.
pub(crate) fn promised_in<D: Disk>(disk: &D) -> Result<usize, JournalError> {
    Ok(Contents::read(disk)?.promised.len())
}

/// Checks that the machine of a program begins as the machine in a folder did. It changes nothing.
pub(crate) fn check_first_states<D: Disk>(disk: &D, own: &FirstStates) -> Result<(), JournalError> {
    let contents = Contents::read(disk)?;
    match own.conflict(&contents.first_states, contents.promised.len()) {
        true => Err(JournalError::OtherLogic { folder: disk.to_string() }),
        false => Ok(()),
    }
}

/// The file in the folder of a node that has its marks and promises, and those that the node has seen. Every method that changes them
/// returns when they are on the disk, or with its error.
#[derive(Debug)]
pub(crate) struct Folders<D: Disk> {
    disk: D,
    contents: Contents,
}

impl<D: Disk> Folders<D> {
    /// Reads the file without marking a start.
    pub(crate) fn inspect(disk: D) -> Result<Self, JournalError> {
        Ok(Self { contents: Contents::read(&disk)?, disk })
    }

    /// Opens the file, or creates it, and marks a start. `is_new` is whether the node has never run.
    pub(crate) fn open(disk: D, mark: u64, is_new: bool) -> Result<Self, JournalError> {
        let mut folders = Self::inspect(disk)?;
        folders.change(|contents| {
            if is_new {
                // Without data, it has nothing to stand by.
                let (marks, shown) = (std::mem::take(&mut contents.marks), contents.shown);
                *contents = Contents { marks, shown, epoch: Some(epoch(mark)), ..Contents::default() };
            }
            // A mark that nobody has seen yet still stands for the next start.
            if std::mem::take(&mut contents.shown) {
                contents.marks.starts += 1;
                contents.marks.last.push(mark);
                let old = contents.marks.last.len().saturating_sub(MARKS);
                contents.marks.last.drain(..old);
            }
        })?;
        Ok(folders)
    }

    /// Writes the file for a node of a restored cluster, which applies inputs by the last of these logics. Every node of it can compute the
    /// first marks of all others. `random` must differ each time.
    pub(crate) fn restore(
        disk: D,
        backup: u64,
        me: &str,
        nodes: &[&str],
        logic: &[u64],
        random: u64,
    ) -> Result<Self, JournalError> {
        let seen = |node: &str| Seen { start: 1, mark: first_mark(backup, node), ..Seen::default() };
        // A folder that is not used must not bring back an epoch that the others have had.
        let own = first_mark(random, me);
        let others = nodes.iter().filter(|node| **node != me).map(|node| ((*node).to_owned(), seen(node)));
        let contents = Contents {
            marks: Marks { backup, starts: 1, last: vec![first_mark(backup, me)] },
            shown: true,
            others: others.collect(),
            promised: logic.to_vec(),
            generation: logic.len().saturating_sub(1),
            epoch: Some(epoch(own)),
            origins: [(me.to_owned(), own)].into(),
            ..Contents::default()
        };
        let folders = Self { disk, contents };
        folders.write()?;
        Ok(folders)
    }

    /// Writes the file for a node that replaces a lost one in the cluster of `others`. They accept it,
    /// because it counts its starts from far beyond those that they have seen. `random` must differ each
    /// time.
    pub(crate) fn replace(
        disk: D,
        me: &str,
        others: &[&Standing],
        random: u64,
    ) -> Result<Self, JournalError> {
        let mut contents = Contents { epoch: Some(epoch(random)), ..Contents::default() };
        for other in others {
            let Meeting { node, marks, logic, .. } = &other.folder;
            let mark = marks.last.last().copied().unwrap_or_default();
            contents.others.insert(node.clone(), Seen { start: marks.starts, mark, ..Seen::default() });
            contents.marks.starts =
                contents.marks.starts.max(other.seen.get(me).map_or(0, |seen| seen.start));
            contents.marks.backup = marks.backup;
            contents.origins.extend(other.origins.clone());
            contents.epoch = Some(other.epoch);

            contents.generation = contents.generation.max(other.generation);
            if other.promised > contents.promised.len() {
                contents.promised = logic.iter().copied().take(other.promised).collect();
            }
        }
        contents.marks.starts += REPLACED;
        contents.marks.last.push(random);

        let folders = Self { disk, contents };
        folders.write()?;
        Ok(folders)
    }

    /// Checks that a program with these logics may run in the folder. A folder that has promised nothing gets the logic that all other
    /// `members` were seen with, which is the one that earlier versions used.
    pub(crate) fn admit_program<'n>(
        &mut self,
        logic: &[u64],
        members: impl Iterator<Item = &'n str>,
    ) -> Result<(), JournalError> {
        check_program(&self.disk, logic)?;
        if self.contents.promised.is_empty() {
            let known = members.map(|name| self.logics_of(name)).min().unwrap_or(usize::MAX);
            self.switch_to(&logic[..known.max(1).min(logic.len())])?;
        }
        // Beyond the promise, what was seen may be about another program than this one.
        let promised = self.promised();
        for seen in self.contents.others.values_mut() {
            (seen.logics, seen.promised) = (seen.logics.min(promised), seen.promised.min(promised));
        }
        Ok(())
    }

    /// Checks that the machine of a program begins as the machine in the folder did, and records how.
    pub(crate) fn admit_first_states(&mut self, own: FirstStates) -> Result<(), JournalError> {
        check_first_states(&self.disk, &own)?;
        self.change(|contents| contents.first_states = own)
    }

    /// Forgets the nodes that the program no longer has. They may be added again, with new folders.
    pub(crate) fn retain_nodes(&mut self, nodes: &[&str]) -> Result<(), JournalError> {
        self.change(|contents| contents.others.retain(|name, _| nodes.contains(&name.as_str())))
    }

    /// Refuses the present folders of some nodes, should a later program have these nodes again.
    pub(crate) fn retire(&mut self, nodes: Vec<String>) -> Result<(), JournalError> {
        self.change(|contents| {
            for node in nodes {
                let starts = contents.others.get(&node).map_or(0, |seen| seen.start);
                contents.retired.insert(node, starts);
            }
        })
    }

    /// Lets a new folder count its starts as the other nodes do.
    pub(crate) fn count_starts_from(&mut self, starts: u64) -> Result<(), JournalError> {
        self.change(|contents| contents.marks.starts = contents.marks.starts.max(starts))
    }

    /// Makes a new folder one of a cluster that was restored from a backup.
    pub(crate) fn adopt_backup(&mut self, backup: u64) -> Result<(), JournalError> {
        self.change(|contents| contents.marks.backup = backup)
    }

    /// How this node shows its folder. The fields about members are left empty.
    pub(crate) fn standing(&self, node: &str, is_new: bool, logic: &[u64]) -> Standing {
        let marks = self.contents.marks.clone();
        Standing {
            folder: Meeting { node: node.to_owned(), is_new, marks, logic: logic.to_vec() },
            promised: self.promised(),
            generation: self.generation(),
            epoch: self.epoch(),
            is_joining: self.joins().is_some(),
            seen: self.seen_and_retired(),
            origins: self.contents.origins.clone(),
            ..Standing::default()
        }
    }

    fn seen_and_retired(&self) -> BTreeMap<String, Seen> {
        let mut all = self.contents.others.clone();
        for (node, start) in &self.contents.retired {
            all.entry(node.clone()).or_insert(Seen { start: *start, ..Seen::default() });
        }
        all
    }

    /// Whether a node that has run is of the cluster of this one.
    pub(crate) fn is_of_same_cluster(&self, other: &Standing) -> bool {
        other.is_of_cluster(self.contents.marks.backup, &self.contents.origins).is_ok()
    }

    /// The last mark of a node, if it has ever been seen.
    pub(crate) fn mark_of(&self, node: &str) -> Option<u64> {
        self.contents.others.get(node).map(|seen| seen.mark)
    }

    /// Whether it has met a node. A restored folder knows the first mark of each without that.
    #[cfg(feature = "net")]
    pub(crate) fn has_met(&self, node: &str) -> bool {
        self.mark_of(node).is_some_and(|mark| mark != first_mark(self.contents.marks.backup, node))
    }

    /// The number of logics that the program of a node shared with this one when it was last seen.
    pub(crate) fn logics_of(&self, node: &str) -> usize {
        self.contents.others.get(node).map_or(0, |seen| seen.logics)
    }

    /// The number of logics that another node has promised.
    pub(crate) fn promised_by(&self, node: &str) -> usize {
        self.contents.others.get(node).map_or(0, |seen| seen.promised)
    }

    /// The number of logics that this node has promised.
    pub(crate) fn promised(&self) -> usize {
        self.contents.promised.len()
    }

    pub(crate) fn promise(&mut self, logic: &[u64]) -> Result<(), JournalError> {
        self.change(|contents| contents.promised = logic.to_vec())
    }

    /// The position of the logic by which new inputs are applied.
    pub(crate) fn generation(&self) -> usize {
        self.contents.generation
    }

    /// Applies new inputs by the last of these logics.
    pub(crate) fn switch_to(&mut self, logic: &[u64]) -> Result<(), JournalError> {
        self.change(|contents| {
            contents.generation = logic.len().saturating_sub(1);
            if logic.len() > contents.promised.len() {
                contents.promised = logic.to_vec();
            }
        })
    }

    /// A number that is new whenever a cluster is founded or restored. The sessions of clients belong to it.
    pub(crate) fn epoch(&self) -> u64 {
        self.contents.epoch.unwrap_or(self.contents.marks.backup)
    }

    /// Whether the cluster has begun with a backup.
    pub(crate) fn is_restored(&self) -> bool {
        self.contents.marks.backup != 0
    }

    pub(crate) fn set_epoch(&mut self, epoch: u64) -> Result<(), JournalError> {
        if epoch == self.epoch() { Ok(()) } else { self.change(|contents| contents.epoch = Some(epoch)) }
    }

    /// The index and the term of the last entry that the node knew to be committed when it lost its volatile state.
    pub(crate) fn committed(&self) -> Option<(i64, i64)> {
        self.contents.committed
    }

    pub(crate) fn keep_committed(&mut self, index: i64, term: i64) -> Result<(), JournalError> {
        self.change(|contents| contents.committed = contents.committed.max(Some((index, term))))
    }

    /// Whether the node has found that it has committed entries which the others have lost.
    pub(crate) fn is_witness(&self) -> bool {
        self.contents.is_witness
    }

    pub(crate) fn become_witness(&mut self) -> Result<(), JournalError> {
        self.change(|contents| contents.is_witness = true)
    }

    /// Notes that another node accepts this folder.
    pub(crate) fn shown(&mut self) -> Result<(), JournalError> {
        if self.contents.shown { Ok(()) } else { self.change(|contents| contents.shown = true) }
    }

    /// If the node is joining a running cluster: an index of the log at which it was no member.
    pub(crate) fn joins(&self) -> Option<i64> {
        self.contents.joins
    }

    /// Makes a new folder one of the cluster of a leader, with all that the leader has seen.
    pub(crate) fn join(&mut self, me: &str, leader: &Standing) -> Result<(), JournalError> {
        self.change(|contents| {
            let of_leader = contents.others.remove_entry(&leader.folder.node);
            let unknown =
                |(name, seen): (&String, &Seen)| (name.clone(), Seen { logics: 0, promised: 0, ..*seen });
            contents.others = leader.seen.iter().map(unknown).chain(of_leader).collect();
            let own = contents.others.remove(me).map_or(0, |seen| seen.start);
            contents.marks.starts = contents.marks.starts.max(own);
            (contents.marks.backup, contents.origins) = (leader.folder.marks.backup, leader.origins.clone());
            (contents.epoch, contents.joins) = (Some(leader.epoch), Some(leader.commit));
        })
    }

    pub(crate) fn joined(&mut self) -> Result<(), JournalError> {
        self.change(|contents| contents.joins = None)
    }

    /// Decides whether another node may take part with its folder and its program, and notes its newest mark if so. `is_new` says whether
    /// this node has never run, `relies_on` whether it relies on the other, and `logic` how its program applies inputs. The inner error
    /// says why not.
    pub(crate) fn judge(
        &mut self,
        other: &Standing,
        is_new: bool,
        relies_on: bool,
        logic: &[u64],
    ) -> Result<Result<(), Objection>, JournalError> {
        let Meeting { node, marks, .. } = &other.folder;
        let mut seen = self.contents.others.get(node).copied();
        // A new node cannot tell what happened to those that have run. It does know that one which it has seen may have run since.
        let judged = match (is_new, other.folder.is_new) {
            (true, false) => {
                seen = None;
                Ok(())
            }
            _ => self.judge_folder(other, seen, relies_on),
        };
        if let Err(objection) =
            judged.and_then(|()| self.judge_program(other, logic).map_err(Objection::Other))
        {
            return Ok(Err(objection));
        }
        self.contents.retired.remove(node);

        let is_empty = other.folder.is_new || other.is_joining;
        let start = match seen {
            Some(seen) if is_empty && !marks.last.contains(&seen.mark) => seen.start + REPLACED,
            Some(seen) => seen.start,
            None => 0,
        };
        let newest = Seen {
            start: start.max(marks.starts),
            mark: marks.last.last().copied().unwrap_or_default(),
            logics: logic.iter().zip(&other.folder.logic).take_while(|(own, theirs)| own == theirs).count(),
            promised: other.promised,
            replaces: is_empty && (!relies_on || seen.is_some_and(|seen| seen.replaces)),
        };
        let has_news = !is_new && other.origins.keys().any(|name| !self.contents.origins.contains_key(name));
        if has_news {
            self.contents.origins.extend(other.origins.clone());
        }
        if self.contents.others.insert(node.clone(), newest) != Some(newest) || has_news {
            self.write()?;
        }
        Ok(Ok(()))
    }

    fn judge_folder(&self, other: &Standing, seen: Option<Seen>, relies_on: bool) -> Result<(), Objection> {
        let Meeting { node, is_new, marks, .. } = &other.folder;
        let is_same = seen.is_some_and(|seen| marks.last.contains(&seen.mark));
        if !is_new {
            other
                .is_of_cluster(self.contents.marks.backup, &self.contents.origins)
                .map_err(Objection::Other)?;
        }
        if *is_new || other.is_joining {
            let is_founder = *is_new && seen.is_none_or(|seen| is_same && !seen.replaces);
            let is_replacement = other.is_joining && is_same && seen.is_some_and(|seen| seen.replaces);
            if !relies_on || is_founder || is_replacement {
                return Ok(());
            }
            return Err(Objection::NewFolder);
        }
        let is_retired =
            self.contents.retired.get(node).is_some_and(|starts| marks.starts < starts + REPLACED);
        if seen.is_none() && is_retired {
            return Err(Objection::Retired);
        }
        let is_out_of_sight = |seen: Seen| marks.starts >= seen.start + MARKS as u64;
        if is_same || seen.is_none_or(is_out_of_sight) {
            return Ok(());
        }
        Err(Objection::OldCopy)
    }

    /// Checks that each of two programs has what the node of the other has promised.
    pub(crate) fn judge_program(&self, other: &Standing, logic: &[u64]) -> Result<(), String> {
        let (own, theirs) = (self.contents.promised.as_slice(), other.folder.logic.as_slice());
        let promised = theirs.get(..other.promised).unwrap_or(theirs);
        let node = &other.folder.node;
        // A program that does not list its logic has the first.
        let has = |logic: &[u64], promise: &[u64]| {
            logic.starts_with(promise) || logic.is_empty() && promise.len() == 1
        };
        if has(theirs, own) && has(logic, promised) {
            Ok(())
        } else if own.starts_with(theirs) {
            Err(format!(
                "{node} runs an earlier program, and the cluster has agreed on a later one. To roll back, emit the earlier \
                 program again with `--upgrade-from`, and deploy it as an upgrade"
            ))
        } else if promised.starts_with(logic) {
            Err(format!("{node} has agreed on a later program, which the other nodes must run as well"))
        } else {
            Err(format!(
                "{node} runs a program that applies inputs differently, so that replicas would disagree. Emit the new program with \
                 `--upgrade-from`"
            ))
        }
    }

    fn change(&mut self, change: impl FnOnce(&mut Contents)) -> Result<(), JournalError> {
        let before = self.contents.clone();
        change(&mut self.contents);
        if self.contents == before { Ok(()) } else { self.write() }
    }

    fn write(&self) -> Result<(), JournalError> {
        record::write(&self.disk, FILE, &self.contents)
    }
}

/// The mark of a node's folder when a backup is restored.
fn first_mark(backup: u64, node: &str) -> u64 {
    node.bytes().fold(backup, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

/// An epoch. Greetings use the greatest number for a node that has none.
fn epoch(random: u64) -> u64 {
    random >> 1
}
