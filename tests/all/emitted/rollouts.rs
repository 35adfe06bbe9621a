//! An edit is rolled out to a running cluster under load, and is then taken back. The operator runs the
//! commands that errors advise. In the end, every acknowledged write must have taken effect exactly once.
//!
//! Each system has the inputs `Save(id)` and `Report`. A report asserts the invariants of its node, and lists
//! the writes that the node holds intact.

mod changes;
mod operator;

use super::stored::{Executable, ProgramId, Programs, emit_with};
use super::{Modules, as_earlier};
use changes::{Change, Edited, Intent};
use operator::Operator;
use std::fs;
use verdi_runtime::Random;
use verdi_tests::{assert_reached, root, seeds};

#[derive(Clone, Copy)]
struct Subject {
    file: &'static str,
    system: &'static str,
    /// The kind of the nodes that take writes.
    front: &'static str,
    /// The kinds whose nodes together hold each write once. Each replica of a machine holds all writes.
    holders: &'static [&'static str],
    is_machine: bool,
}

const JOBS: Subject = Subject {
    file: "jobs",
    system: "reliable_durable(Jobs(3))",
    front: "Front",
    holders: &["Worker"],
    is_machine: false,
};
const BANK: Subject =
    Subject { file: "bank", system: "reliable_durable(Bank)", front: "Teller", holders: &["Vault"], ..JOBS };
const BILLING: Subject =
    Subject { file: "billing", system: "Billing", front: "Api", holders: &["Api", "Ledger"], ..JOBS };
const RAFT: Subject = Subject {
    file: "users",
    system: "raft(Users, snapshot_every: 7)",
    front: "Replica",
    holders: &["Replica"],
    is_machine: true,
};
const SESSIONS: Subject = Subject { system: "raft(sessions(Users), snapshot_every: 7, reads: true)", ..RAFT };
const PAIR: Subject =
    Subject { system: "primary_backup_durable(Users)", front: "Primary", holders: &["Primary"], ..RAFT };

/// An edit, with the programs that deploy it and take it back.
struct Rollout {
    name: String,
    subject: Subject,
    change: Change,
    intent: Intent,
    seed: u64,
    old: ProgramId,
    new: ProgramId,
    /// Whether `new` was emitted with `--upgrade-from`.
    is_upgrade: bool,
    /// For a machine: the old source as an upgrade of the new program.
    undoing: Option<ProgramId>,
}

/// The program of a subject before any edit.
struct Original {
    subject: Subject,
    text: String,
    modules: Modules,
    program: ProgramId,
}

impl Original {
    fn new(programs: &mut Programs, subject: Subject) -> Self {
        let path = root().join(format!("tests/all/emitted/rollouts/{}.verdi", subject.file));
        let text = fs::read_to_string(path).unwrap();
        let modules = emit_with(&text, subject.system, None, &[]).unwrap();
        Self { subject, text, program: programs.add_live(modules.clone()), modules }
    }

    /// Makes a change at a random place. `None` if the program has no place for it.
    fn edit(&self, programs: &mut Programs, change: Change, seed: u64) -> Option<Result<Rollout, String>> {
        let mut random = Random::new(seed);
        let mut candidates = change.candidates(&self.text, self.subject);
        candidates.sort_by_cached_key(|_| random.draw());
        let edited = candidates.into_iter().find(|it| emit_with(&it.text, &it.system, None, &[]).is_ok())?;

        let name = format!("seed {seed}, {}, {change:?} at line {}", self.subject.system, edited.line);
        let is_upgrade = self.subject.is_machine || random.chance(0.5);
        let rollout = self.emit_edited(programs, &edited, is_upgrade).map(|(new, undoing)| Rollout {
            name: name.clone(),
            subject: self.subject,
            change,
            intent: edited.intent,
            seed,
            old: self.program,
            new,
            is_upgrade,
            undoing,
        });
        Some(rollout.map_err(|error| format!("{name}: {error}")))
    }

    /// Returns the edited program, and for a machine the program that undoes the edit.
    fn emit_edited(
        &self,
        programs: &mut Programs,
        edited: &Edited,
        is_upgrade: bool,
    ) -> Result<(ProgramId, Option<ProgramId>), String> {
        let Edited { text, system, intent, .. } = edited;
        let new = match is_upgrade {
            true => emit_as_advised(text, system, &self.modules, intent)?,
            false => emit_with(text, system, None, &[])?,
        };

        let mut undoing = None;
        if self.subject.is_machine {
            let modules = emit_as_advised(&self.text, self.subject.system, &new, &intent.reversed())?;
            undoing = Some(programs.add_live(modules));
        }
        Ok((programs.add_live(new), undoing))
    }
}

/// Emits an upgrade. If that is refused, adds the options that the error advises.
fn emit_as_advised(text: &str, system: &str, earlier: &Modules, intent: &Intent) -> Result<Modules, String> {
    let earlier = as_earlier(earlier.clone());
    emit_with(text, system, Some(&earlier), &[]).or_else(|error| {
        let options = intent.choose_advice(&error).ok_or(error)?;
        emit_with(text, system, Some(&earlier), &options)
    })
}

/// Runs the rollouts of some edits, each with a number of schedules. Returns the number of edits.
fn roll_out(edits: &[(Subject, Change, u64)], schedules: u64) -> usize {
    let mut programs = Programs::new();
    let mut originals: Vec<Original> = Vec::new();
    let mut rollouts = Vec::new();
    let mut faults = Vec::new();

    for &(subject, change, seed) in edits {
        let known = originals.iter().position(|original| original.subject.system == subject.system);
        let at = known.unwrap_or_else(|| {
            originals.push(Original::new(&mut programs, subject));
            originals.len() - 1
        });
        match originals[at].edit(&mut programs, change, seed) {
            Some(Ok(rollout)) => rollouts.push(rollout),
            Some(Err(fault)) => faults.push(fault),
            None => faults.push(format!("{} has no place for {change:?}", subject.system)),
        }
    }

    let executable: Executable = programs.build();
    for rollout in &rollouts {
        for schedule in 0..schedules {
            if let Err(fault) = Operator::new(&executable, rollout, schedule).run() {
                faults.push(format!("{}, schedule {schedule}: {fault}", rollout.name));
            }
        }
    }

    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
    rollouts.len()
}

#[test]
#[ignore = "long"]
fn edits_under_a_transformer_lose_no_write() {
    roll_out(&[(JOBS, Change::RemoveNode, 0), (BANK, Change::SwapBranches, 0)], 3);
}

#[test]
#[ignore = "long"]
fn a_renamed_field_of_a_machine_loses_no_write() {
    roll_out(&[(PAIR, Change::RenameState, 1)], 3);
}

#[test]
#[ignore = "long"]
fn two_hundred_edits_and_their_rollbacks_lose_no_write() {
    let mut all = Vec::new();
    for subject in [JOBS, BANK, BILLING, RAFT, SESSIONS, PAIR] {
        all.extend(Change::of(subject).into_iter().map(|change| (subject, change)));
    }

    let mut edits = Vec::new();
    for seed in seeds(200) {
        let (subject, change) = all[seed as usize % all.len()];
        edits.push((subject, change, seed));
    }
    assert_reached("edits", roll_out(&edits, 3), 20);
}
