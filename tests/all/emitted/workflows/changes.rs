//! Edits of a workflow, and what their author may expect of them.

use super::program::{Intake, Step, Workflow};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Change {
    /// Moves all code to other lines.
    Comment,
    EditBank,
    EditDurations,
    /// Corrects the timer that fails.
    FixAudit,
    AddField,
    RemoveField,
    /// Gives a field another type by way of a new field, which `on reboot` fills.
    FillOnReboot,
    /// The old name and the new one.
    Rename(&'static str, &'static str),
    AddPeriodicTimer,
    RemovePeriodicTimer,
    RemoveTimer,
    MakePeriodic,
    InsertWait,
    RemoveWait,
    SwapSteps,
    /// Pays with a message in place of a call, or the reverse.
    PayOtherwise,
    AddLogged,
    RemoveLogged,
    AddReliable,
    RemoveReliable,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Direction {
    Upgrade,
    Rollback,
}

pub(super) const RENAME_INTERNAL_FIELD: Change = Change::Rename("_paid", "_novel");
pub(super) const RENAME_TIMER: Change = Change::Rename("batch", "novel");
const RENAME_PROC: Change = Change::Rename("settle", "novel");

const BAG: [(&str, &str); 4] = [
    ("for claim in tray", "for claim in bag"),
    ("tray.push(claim)", "bag.insert(claim)"),
    ("tray.clear()", "bag.clear()"),
    (
        "timer batch",
        "durable state bag: Set<int> = set[]\n\
         on reboot {\nfor id in tray { bag.insert(id) }\ntray.clear()\nstart batch\n}\ntimer batch",
    ),
];

/// What turns the result of [`Change::FillOnReboot`] into the program that `verdic emit` advises.
pub(super) const FILL_ON_INPUT: (&str, &str) =
    ("on reboot {", "input Refill\non input Refill {\noutput Done");

impl Change {
    pub(super) const ALL: [Self; 24] = [
        Self::Comment,
        Self::EditBank,
        Self::EditDurations,
        Self::FixAudit,
        Self::AddField,
        Self::RemoveField,
        Self::FillOnReboot,
        RENAME_INTERNAL_FIELD,
        RENAME_TIMER,
        RENAME_PROC,
        Self::Rename("closed", "novel"),
        Self::Rename("claim", "novel"),
        Self::AddPeriodicTimer,
        Self::RemovePeriodicTimer,
        Self::RemoveTimer,
        Self::MakePeriodic,
        Self::InsertWait,
        Self::RemoveWait,
        Self::SwapSteps,
        Self::PayOtherwise,
        Self::AddLogged,
        Self::RemoveLogged,
        Self::AddReliable,
        Self::RemoveReliable,
    ];

    /// The results of this change at each place where it applies.
    pub(super) fn candidates(self, old: &Workflow) -> Vec<Workflow> {
        let keeps_timer = old.is_logged && old.has_batch_timer();
        let has_both_transformers = old.is_logged && old.is_reliable;
        let mut new = old.clone();

        match self {
            Self::InsertWait | Self::RemoveWait | Self::SwapSteps | Self::PayOtherwise => {
                return self.steps(old).into_iter().map(|steps| Workflow { steps, ..old.clone() }).collect();
            }

            Self::Comment => new.replacements.push(("node Office", "// A remark.\nnode Office")),
            Self::EditBank => new.replacements.push(("_paid.push(id)", "_paid := [id] ++ _paid")),
            Self::EditDurations => new.replacements.push(("00ms", "50ms")),
            Self::FixAudit => new.replacements.push(("assert approved >= 0", "approved := max(approved, 0)")),
            Self::AddField => {
                new.replacements.push(("state filed", "state novel: int = 7\ndurable state filed"))
            }
            Self::RemoveField => {
                new.replacements = vec![("durable state filed: int = 0", ""), ("filed += 1", "")]
            }
            Self::FillOnReboot if keeps_timer && old.intake == Intake::Batch => {
                new.replacements = BAG.to_vec()
            }
            Self::Rename(name, new_name) => new.replacements.push((name, new_name)),

            Self::AddPeriodicTimer => new.has_audit = true,
            Self::RemovePeriodicTimer => new.has_audit = false,
            Self::RemoveTimer if keeps_timer => new.intake = Intake::Handler,
            Self::MakePeriodic if keeps_timer => {
                new.replacements = vec![("batch after", "batch every"), ("start batch", "")];
            }

            Self::AddLogged => new.is_logged = true,
            Self::RemoveLogged if has_both_transformers => new.is_logged = false,
            Self::AddReliable => new.is_reliable = true,
            Self::RemoveReliable if has_both_transformers => new.is_reliable = false,
            _ => {}
        }

        let is_edited = new.text() != old.text() || new.system() != old.system();
        Vec::from_iter(is_edited.then_some(new))
    }

    /// The results of a change of the steps.
    fn steps(self, old: &Workflow) -> Vec<Vec<Step>> {
        let mut all = Vec::new();
        for (at, step) in old.steps.iter().enumerate() {
            let mut replace = |count: usize, by: &[Step]| {
                all.push([&old.steps[..at], by, &old.steps[at + count..]].concat());
            };

            match (self, *step) {
                (Self::InsertWait, _) => {
                    for added in Step::OPTIONAL.into_iter().filter(|added| !old.steps.contains(added)) {
                        replace(1, &[added, *step]);
                        replace(1, &[*step, added]);
                    }
                }
                (Self::RemoveWait, _) if Step::OPTIONAL.contains(step) => replace(1, &[]),
                (Self::SwapSteps, _) if at + 1 < old.steps.len() => replace(2, &[old.steps[at + 1], *step]),
                (Self::PayOtherwise, Step::Pay) if !old.has_reusable_bank => replace(1, &[Step::Transfer]),
                (Self::PayOtherwise, Step::Transfer) => replace(1, &[Step::Pay]),
                _ => {}
            }
        }
        all
    }

    /// Whether no stored value and no waiting handler gives a reason to refuse it.
    pub(super) fn is_harmless(self, direction: Direction) -> bool {
        match self {
            Self::Comment | Self::EditBank | Self::EditDurations | Self::FixAudit | Self::AddField => true,
            Self::AddPeriodicTimer | Self::RemovePeriodicTimer | Self::MakePeriodic => true,
            Self::FillOnReboot | Self::InsertWait | Self::AddLogged | Self::AddReliable => {
                direction == Direction::Upgrade
            }
            Self::RemoveField | Self::RemoveWait | Self::RemoveLogged | Self::RemoveReliable => {
                direction == Direction::Rollback
            }
            Self::Rename(..) | Self::RemoveTimer | Self::SwapSteps | Self::PayOtherwise => false,
        }
    }

    /// Whether a node may still refuse it when all claims are closed. A loop always waits, and the fields of
    /// a transformer never become empty.
    pub(super) fn may_be_impossible(self, old: &Workflow) -> bool {
        let ends_loop = old.intake == Intake::Loop && [RENAME_PROC, Self::RemoveLogged].contains(&self);
        ends_loop || matches!(self, Self::AddReliable | Self::RemoveReliable)
    }

    /// The option with which its author agrees, if a message advises it.
    pub(super) fn option(self) -> Option<&'static str> {
        match self {
            Self::Rename(..) => Some("--rename"),
            Self::RemoveField => Some("--discard"),
            _ => None,
        }
    }
}
