//! Deploys an edit, takes it back, and checks the writes after each.

use super::Rollout;
use super::changes::{Change, Intent};
use crate::emitted::remote::Remote;
use crate::emitted::stored::{Executable, ProgramId};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use verdi_runtime::Random;

/// Enough for an election, and for all packets to be sent again.
const SETTLING_MS: u64 = 3_000;

/// How often a node may refuse its folder before the operator gives up.
const REFUSALS_MAX: usize = 3;

type Outcome = Result<(), String>;

/// How far an edit gets before it is taken back.
#[derive(Clone, Copy, PartialEq)]
enum Plan {
    AllNodes,
    OneNode,
    /// One node also loses its disk.
    AllNodesAndLoss,
}

pub(super) struct Operator<'a> {
    cluster: Remote,
    rollout: &'a Rollout,
    plan: Plan,
    random: Random,
    /// The program of each node that should run.
    installed: BTreeMap<String, ProgramId>,
    next_id: i64,
    /// The writes that were acknowledged, and are not on a node that was given up.
    acknowledged: BTreeSet<i64>,
    /// The commands so far, for the report of a fault.
    commands: Vec<String>,
}

impl<'a> Operator<'a> {
    pub(super) fn new(executable: &Executable, rollout: &'a Rollout, schedule: u64) -> Self {
        let seed = rollout.seed * 100 + schedule;
        Self {
            cluster: Remote::new(executable, seed),
            rollout,
            plan: [Plan::AllNodes, Plan::OneNode, Plan::AllNodesAndLoss][schedule as usize % 3],
            random: Random::new(seed),
            installed: BTreeMap::new(),
            next_id: 1,
            acknowledged: BTreeSet::new(),
            commands: Vec::new(),
        }
    }

    pub(super) fn run(mut self) -> Outcome {
        self.deploy_and_undo().map_err(|fault| format!("{fault} (after {:?})", self.commands))
    }

    fn deploy_and_undo(&mut self) -> Outcome {
        let Rollout { old, new, undoing, ref intent, change, .. } = *self.rollout;
        for node in self.nodes_of(old)? {
            self.start(&node, old, &Intent::Keep)?;
        }
        self.wait(SETTLING_MS)?;
        self.write(9)?;
        self.crash_after_write()?;

        if self.plan == Plan::OneNode && change != Change::RemoveNode {
            let nodes = self.nodes_of(old)?;
            let node = self.pick(&nodes);
            self.replace_program(&node, new, intent)?;
            self.replace_program(&node, old, &intent.reversed())?;
            return self.audit("after one node went back");
        }

        self.roll(new, intent)?;
        if change != Change::AddFailingTimer {
            self.audit("after the rollout")?;
            self.lose_disk()?;
        }
        self.roll(undoing.unwrap_or(old), &intent.reversed())?;
        self.audit("after the rollback")
    }

    /// Kills the node that has just acknowledged a write.
    fn crash_after_write(&mut self) -> Outcome {
        let node = self.write_once()?;
        self.cluster.order(&json!({ "Kill": node }))?;
        self.start(&node, self.installed[&node], &Intent::Keep)?;
        self.wait(SETTLING_MS)
    }

    /// Gives all nodes a program, one after the other.
    fn roll(&mut self, program: ProgramId, intent: &Intent) -> Outcome {
        let mut nodes = self.nodes_of(program)?;
        let mut removed: Vec<String> = self.installed.keys().cloned().collect();
        removed.retain(|node| !nodes.contains(node));
        let has_other_nodes = nodes.len() != self.installed.len();
        if has_other_nodes {
            self.stop_all(&removed)?;
        }

        nodes.sort_by_cached_key(|_| self.random.draw());
        for node in nodes {
            match has_other_nodes {
                true => self.start(&node, program, intent)?,
                false => self.replace_program(&node, program, intent)?,
            }
        }
        self.wait(SETTLING_MS)
    }

    /// Stops all nodes when they have no work left. The writes of the `removed` ones are given up.
    fn stop_all(&mut self, removed: &[String]) -> Outcome {
        self.wait(SETTLING_MS)?;
        removed.iter().try_for_each(|node| self.give_up_writes(node))?;
        for node in Vec::from_iter(self.installed.keys().cloned()) {
            self.cluster.order(&json!({ "Stop": node }))?;
        }
        self.installed.retain(|node, _| !removed.contains(node));
        Ok(())
    }

    /// Restarts a node with a program, while packets are in flight and wait to be sent again.
    fn replace_program(&mut self, node: &str, program: ProgramId, intent: &Intent) -> Outcome {
        let mut others: Vec<String> = self.installed.keys().cloned().collect();
        others.retain(|other| !other.starts_with(self.rollout.subject.front) || self.installed.len() > 2);
        let cut = self.pick(&others);
        self.cluster.order(&json!({ "Cut": cut }))?;
        self.write(4)?;

        // Only an upgrade can replay the log of another program.
        let may_crash = self.rollout.is_upgrade && program != self.rollout.old;
        let ending = if may_crash && self.random.chance(0.5) { "Kill" } else { "Stop" };
        self.cluster.order(&json!({ ending: node }))?;
        self.cluster.order(&json!({ "Cut": null }))?;

        self.start(node, program, intent)?;
        self.wait(SETTLING_MS / 2)?;
        self.write(3)
    }

    /// Starts a node, and follows the advice of each refusal.
    fn start(&mut self, node: &str, program: ProgramId, intent: &Intent) -> Outcome {
        let mut refusals = Vec::new();
        while let Err(refusal) = self.cluster.order(&json!({ "Start": [node, program] })) {
            refusals.push(refusal.clone());
            if refusals.len() > REFUSALS_MAX {
                return Err(format!("{node} does not start: {}", refusals.join("\n")));
            }

            let previous = self.installed.get(node).copied().unwrap_or(program);
            if refusal.contains("until its requests are delivered") {
                self.drain(node, previous, intent)?;
                continue;
            }
            let Some(mut words) = intent.choose_advice(&refusal) else {
                return Err(format!("{node} does not start, and advises no command: {refusal}"));
            };
            words.extend(["--node", node].map(String::from));
            self.command(if words.iter().any(|word| word == "--back") { previous } else { program }, &words)?;
        }
        self.installed.insert(node.to_owned(), program);
        Ok(())
    }

    /// Runs all nodes with a program until they have nothing left to send, and stops one of them again.
    fn drain(&mut self, node: &str, program: ProgramId, intent: &Intent) -> Outcome {
        let mut others = self.installed.clone();
        others.retain(|other, installed| other != node && *installed != program);
        for other in others.keys() {
            self.cluster.order(&json!({ "Stop": other }))?;
            self.start(other, program, &intent.reversed())?;
        }

        self.cluster.order(&json!({ "Start": [node, program] }))?;
        self.wait(SETTLING_MS)?;
        self.cluster.order(&json!({ "Stop": node }))?;

        for (other, installed) in others {
            self.cluster.order(&json!({ "Stop": other }))?;
            self.start(&other, installed, intent)?;
        }
        Ok(())
    }

    fn command(&mut self, program: ProgramId, words: &[String]) -> Outcome {
        self.commands.push(words.join(" "));
        self.cluster.order(&json!({ "Command": [program, words] })).map(drop)
    }

    /// Empties the folder of a node that takes no writes, or of either half of a replicated pair.
    fn lose_disk(&mut self) -> Outcome {
        let subject = self.rollout.subject;
        let mut nodes: Vec<String> = self.installed.keys().cloned().collect();
        nodes.retain(|node| !node.starts_with(subject.front) || subject.front == "Primary");
        if self.plan != Plan::AllNodesAndLoss || nodes.is_empty() {
            return Ok(());
        }

        let node = self.pick(&nodes);
        if !subject.is_machine {
            self.give_up_writes(&node)?;
        }
        self.cluster.order(&json!({ "Kill": node }))?;
        std::fs::remove_dir_all(self.cluster.folder(&node)).unwrap();

        // The other nodes keep these writes for the replacement.
        self.write(3)?;
        self.start(&node, self.installed[&node], &Intent::Keep)?;
        self.audit("after the loss of a disk")
    }

    /// Follows the advice of a node that the others do not accept.
    fn bring_in(&mut self, node: &str) -> Outcome {
        let complaint = self.cluster.order(&json!({ "Complaint": node }))?;
        let Some(complaint) = complaint.as_str() else { return Ok(()) };
        let advice = Intent::Keep.choose_advice(complaint);
        let words = advice.ok_or_else(|| format!("{node} does not serve: {complaint}"))?;

        let program = self.installed[node];
        self.cluster.order(&json!({ "Stop": node }))?;
        if complaint.contains("move its folder away") {
            std::fs::remove_dir_all(self.cluster.folder(node)).unwrap();
        }
        self.command(program, &words)?;
        self.start(node, program, &Intent::Keep)?;
        self.wait(SETTLING_MS)
    }

    fn write(&mut self, count: usize) -> Outcome {
        (0..count).try_for_each(|_| self.write_once().map(drop))
    }

    /// Sends a write to any node that takes them, and returns that node.
    fn write_once(&mut self) -> Result<String, String> {
        let fronts = self.nodes_of_kind(self.rollout.subject.front);
        let node = self.pick(&fronts);
        let id = self.next_id;
        self.next_id += 1;

        match self.cluster.order(&json!({ "Input": [node, { "Save": { "id": id } }] })) {
            Ok(answer) if answer == "Accepted" || answer.get("Output").is_some() => {
                self.acknowledged.insert(id);
            }
            Ok(answer) if answer == "Declined" || answer == "TimedOut" => {}
            Err(error) if error == "the node is down" => {}
            other => return Err(format!("{node} answers {other:?} to a write")),
        }
        Ok(node)
    }

    /// Checks that the cluster takes writes, and holds all of them.
    fn audit(&mut self, moment: &str) -> Outcome {
        self.wait(SETTLING_MS)?;
        for node in Vec::from_iter(self.installed.keys().cloned()) {
            self.bring_in(&node).map_err(|fault| format!("{moment}, {fault}"))?;
        }

        let first = self.next_id;
        self.write(12)?;
        if !(first..self.next_id).all(|id| self.acknowledged.contains(&id)) {
            return Err(format!("{moment}, the cluster does not take all writes"));
        }
        self.wait(SETTLING_MS)?;

        let subject = self.rollout.subject;
        for kind in subject.holders {
            let nodes = self.nodes_of_kind(kind);
            for group in nodes.chunks(if subject.is_machine { 1 } else { nodes.len() }) {
                self.check_writes(group).map_err(|fault| format!("{moment}, {group:?} {fault}"))?;
            }
        }
        Ok(())
    }

    fn check_writes(&mut self, nodes: &[String]) -> Outcome {
        let mut held = BTreeSet::new();
        for node in nodes {
            for id in self.report(node)? {
                if !held.insert(id) {
                    return Err(format!("hold the write {id} twice"));
                }
            }
        }

        let lost: Vec<&i64> = self.acknowledged.difference(&held).collect();
        if lost.is_empty() { Ok(()) } else { Err(format!("have lost or changed the writes {lost:?}")) }
    }

    fn give_up_writes(&mut self, node: &str) -> Outcome {
        for id in self.report(node)? {
            self.acknowledged.remove(&id);
        }
        Ok(())
    }

    /// The writes that a node holds.
    fn report(&mut self, node: &str) -> Result<Vec<i64>, String> {
        let answer = self.cluster.order(&json!({ "Input": [node, "Report"] }))?;
        let ids: Value = answer["Output"]["Holds"]["ids"].clone();
        serde_json::from_value(ids).map_err(|_| format!("report {answer}"))
    }

    fn wait(&mut self, ms: u64) -> Outcome {
        self.cluster.wait(ms)
    }

    fn nodes_of(&mut self, program: ProgramId) -> Result<Vec<String>, String> {
        Ok(serde_json::from_value(self.cluster.order(&json!({ "Nodes": program }))?).unwrap())
    }

    fn nodes_of_kind(&self, kind: &str) -> Vec<String> {
        self.installed.keys().filter(|node| node.starts_with(kind)).cloned().collect()
    }

    fn pick(&mut self, nodes: &[String]) -> String {
        nodes[self.random.below(nodes.len() as u64) as usize].clone()
    }
}
