//! Deploys an edit of a workflow and takes it back, while claims are under way.

use super::changes::{Change, Direction};
use super::client::Client;
use super::program::{AUDIT_MS, BANK, OFFICE, Workflow};
use super::upgrade::{Edit, Upgrade};
use crate::emitted::advice::{commands_in, misfits_in, words};
use crate::emitted::remote::Remote;
use crate::emitted::stored::{Executable, ProgramId, files_in};
use serde_json::{Value, json};
use std::fs;

const NODES: [&str; 2] = [OFFICE, BANK];
const BACKUP: &str = "claims.backup";

/// How the nodes get from one program to the other.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Plan {
    /// They stop cleanly.
    Stop,
    Kill,
    /// They stop cleanly when all claims are closed.
    Idle,
    /// They stop cleanly, and go back before the new program has finished the claims of the old one.
    Undo,
    /// They are killed and backed up, and the new program restores the backup. There is no rollback.
    Restore,
}

impl Plan {
    pub(super) const ALL: [Self; 5] = [Self::Stop, Self::Kill, Self::Idle, Self::Undo, Self::Restore];
}

/// What it took to get from one program to the other.
#[derive(Debug, Default)]
pub(super) struct Passage {
    pub(super) refusals: Vec<String>,
    /// Whether the program before had to finish its claims first.
    pub(super) has_waited: bool,
    pub(super) has_arrived: bool,
}

#[derive(Debug)]
pub(super) struct Report {
    pub(super) upgrade: Passage,
    pub(super) rollback: Option<Passage>,
}

pub(super) struct Operator<'a> {
    cluster: Remote,
    client: Client,
    edit: &'a Edit,
    upgrade: &'a Upgrade,
    plan: Plan,
}

impl<'a> Operator<'a> {
    pub(super) fn new(
        executable: &Executable,
        edit: &'a Edit,
        upgrade: &'a Upgrade,
        plan: Plan,
        seed: u64,
    ) -> Self {
        let seed = seed * 100 + plan as u64;
        let client = Client::new(edit.old.teller(), seed);
        Self { cluster: Remote::new(executable, seed), client, edit, upgrade, plan }
    }

    pub(super) fn run(mut self) -> Result<Report, String> {
        self.prepare().map_err(|fault| format!("before the upgrade, {fault}"))?;
        let upgrade = self.deploy().map_err(|fault| format!("in the upgrade, {fault}"))?;
        if !upgrade.has_arrived || self.plan == Plan::Restore {
            return Ok(Report { upgrade, rollback: None });
        }

        let rollback = self.take_back().map_err(|fault| format!("in the rollback, {fault}"))?;
        Ok(Report { upgrade, rollback: Some(rollback) })
    }

    /// Runs the old program until it has closed some claims, and has others under way.
    fn prepare(&mut self) -> Result<(), String> {
        let edit = self.edit;
        self.start_nodes(self.upgrade.old)?;
        self.client.check(&mut self.cluster)?;
        self.leave_work(&edit.old)?;

        if edit.change == Change::FixAudit {
            self.cluster.order(&json!({ "Input": [OFFICE, { "Approve": { "up_to": -1 } }] }))?;
            self.cluster.wait(2 * AUDIT_MS)?;
            if self.cluster.order(&json!({ "Complaint": OFFICE }))?.is_null() {
                return Err("the audit does not stop the office".into());
            }
        }
        Ok(())
    }

    fn deploy(&mut self) -> Result<Passage, String> {
        let passage = self.pass(Direction::Upgrade)?;
        match self.edit.change {
            Change::FillOnReboot => self.cluster.ask(OFFICE, &json!("Refill")).map(drop)?,
            // Until the audit has corrected the approval, the old program would fail again.
            Change::FixAudit => self.cluster.wait(2 * AUDIT_MS)?,
            _ => {}
        }

        let leaves_work = self.plan == Plan::Undo && passage.has_arrived && self.edit.new.survives_restarts();
        if !leaves_work {
            self.client.check(&mut self.cluster)?;
        }
        Ok(passage)
    }

    fn take_back(&mut self) -> Result<Passage, String> {
        let edit = self.edit;
        if self.plan != Plan::Undo {
            self.leave_work(&edit.new)?;
        }

        let passage = self.pass(Direction::Rollback)?;
        self.client.check(&mut self.cluster)?;
        Ok(passage)
    }

    fn leave_work(&mut self, running: &Workflow) -> Result<(), String> {
        if self.plan == Plan::Idle || !running.survives_restarts() {
            return Ok(());
        }

        // Undelivered requests would hide all other reasons to refuse other transformers.
        let cuts_bank = self.edit.old.system() == self.edit.new.system();
        self.client.leave_work(&mut self.cluster, cuts_bank)
    }

    /// Changes the program. If that is refused, lets the program before finish its claims, and tries again.
    fn pass(&mut self, direction: Direction) -> Result<Passage, String> {
        let mut passage = Passage::default();
        passage.has_arrived = self.switch(direction, &mut passage.refusals)?;
        if !passage.has_arrived {
            self.client.finish_work(&mut self.cluster)?;
            passage.has_waited = true;
            passage.has_arrived = self.switch(direction, &mut passage.refusals)?;
        }

        for refusal in &passage.refusals {
            self.judge(refusal, direction).map_err(|fault| format!("{fault}: {refusal}"))?;
        }
        if !passage.has_arrived && !self.edit.change.may_be_impossible(&self.edit.old) {
            return Err(format!("no advice helps: {:?}", passage.refusals));
        }
        Ok(passage)
    }

    /// Checks that a refusal has a reason, and that the author of the edit was warned of it.
    fn judge(&self, refusal: &str, direction: Direction) -> Result<(), String> {
        let Edit { old, change, new } = self.edit;
        if old.system() != new.system() && refusal.contains("until its requests are delivered") {
            return Ok(());
        }
        if change.is_harmless(direction) {
            return Err("a harmless edit is refused".into());
        }

        let notes = &self.upgrade.notes;
        let is_noted = |name: &str| notes.iter().any(|note| note.contains(&format!("`{name}`")));
        match misfits_in(refusal).into_iter().find(|name| !is_noted(name)) {
            Some(name) if direction == Direction::Upgrade => {
                Err(format!("`emit` has not mentioned `{name}` in {notes:?}"))
            }
            _ => Ok(()),
        }
    }

    /// Restarts all nodes with the other program. If that refuses, goes back, and returns false.
    fn switch(&mut self, direction: Direction, refusals: &mut Vec<String>) -> Result<bool, String> {
        let [from, to] = match direction {
            Direction::Upgrade => [self.upgrade.old, self.upgrade.new],
            Direction::Rollback => [self.upgrade.new, self.upgrade.old],
        };
        self.shut_down(from, direction)?;
        if self.install(to, refusals)? {
            return Ok(true);
        }

        for node in NODES {
            self.cluster.order(&json!({ "Stop": node }))?;
        }
        let mut further = Vec::new();
        if !self.install(from, &mut further)? || !further.is_empty() {
            return Err(format!("after {refusals:?}, the program before refuses too: {further:?}"));
        }
        Ok(false)
    }

    fn shut_down(&mut self, program: ProgramId, direction: Direction) -> Result<(), String> {
        let ending = if matches!(self.plan, Plan::Kill | Plan::Restore) { "Kill" } else { "Stop" };
        for node in NODES {
            self.cluster.order(&json!({ ending: node }))?;
            if self.plan == Plan::Kill && direction == Direction::Rollback {
                self.cluster
                    .order(&json!({ "Command": [program, ["migrate", "--back", "--node", node]] }))?;
            }
        }

        if self.plan == Plan::Restore {
            self.cluster.order(&json!({ "Command": [program, ["backup", BACKUP]] }))?;
            NODES.into_iter().for_each(|node| fs::remove_dir_all(self.cluster.folder(node)).unwrap());
        }
        Ok(())
    }

    /// Lets a program take over the folders or the backup. Returns whether all nodes run it.
    fn install(&mut self, program: ProgramId, refusals: &mut Vec<String>) -> Result<bool, String> {
        if self.plan == Plan::Restore {
            let restore = json!({ "Command": [program, ["restore", BACKUP]] });
            if !self.insist(&restore, program, refusals)? {
                return Ok(false);
            }
            return self.start_nodes(program).map(|()| true);
        }

        for node in NODES {
            if !self.insist(&json!({ "Start": [node, program] }), program, refusals)? {
                return Ok(false);
            }
        }
        self.cluster.wait_for(&NODES).map(|()| true)
    }

    fn start_nodes(&mut self, program: ProgramId) -> Result<(), String> {
        for node in NODES {
            self.cluster.order(&json!({ "Start": [node, program] }))?;
        }
        self.cluster.wait_for(&NODES)
    }

    /// Gives an order. If the program refuses it, runs the advised command that suits the edit. Returns
    /// whether the order was carried out.
    fn insist(
        &mut self,
        order: &Value,
        program: ProgramId,
        refusals: &mut Vec<String>,
    ) -> Result<bool, String> {
        let files = self.files();
        let Err(refusal) = self.cluster.order(order) else { return Ok(true) };
        if misfits_in(&refusal).is_empty() {
            return Err(format!("{order} fails: {refusal}"));
        }
        if self.files() != files {
            return Err(format!("files change, and then {order} is refused: {refusal}"));
        }

        let advice = self.suitable_command(&refusal);
        refusals.push(refusal);
        let Some(command) = advice else { return Ok(false) };

        match self.cluster.order(&json!({ "Command": [program, words(&command)] })) {
            Ok(_) if self.plan == Plan::Restore => Ok(true),
            Ok(_) => self.cluster.order(order).map(|_| true),
            Err(error) if is_about_others(&error, &command) && self.files() == files => Ok(false),
            Err(error) => Err(format!("the advised `{command}` fails: {error}")),
        }
    }

    fn suitable_command(&self, refusal: &str) -> Option<String> {
        let option = self.edit.change.option()?;
        commands_in(refusal).into_iter().find(|command| command.contains(option))
    }

    fn files(&self) -> [Vec<(String, Vec<u8>)>; 2] {
        NODES.map(|node| files_in(&self.cluster.folder(node)))
    }
}

/// Whether a command is refused only for waits whose new names the program could not guess.
fn is_about_others(error: &str, command: &str) -> bool {
    let is_renamed = |name: &&str| ["=", "."].iter().any(|sign| command.contains(&format!("'{name}{sign}")));
    let misfits = misfits_in(error);
    !misfits.is_empty() && !misfits.iter().any(is_renamed)
}
