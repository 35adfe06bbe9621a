//! Emits an edited workflow with `--upgrade-from`, and follows what `verdic emit` advises.

use super::changes::{Change, Direction, FILL_ON_INPUT};
use super::program::Workflow;
use crate::emitted::advice::{commands_in, words};
use crate::emitted::stored::{ProgramId, Programs, emit, emit_with_notes};
use crate::emitted::{Modules, as_earlier};
use serde::{Deserialize, Serialize};

/// A workflow before and after a change.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    pub(super) old: Workflow,
    pub(super) change: Change,
    pub(super) new: Workflow,
}

/// The programs of an edit.
#[derive(Serialize, Deserialize)]
pub(super) struct Upgrade {
    pub(super) old: ProgramId,
    pub(super) new: ProgramId,
    /// What `verdic emit` has said about the new one.
    pub(super) notes: Vec<String>,
}

/// The programs of the workflows before their edits, so that each is compiled once.
#[derive(Default)]
pub(super) struct Originals(Vec<(Workflow, Modules, ProgramId)>);

impl Originals {
    fn get(&mut self, programs: &mut Programs, workflow: &Workflow) -> Result<(Modules, ProgramId), String> {
        if let Some((_, modules, program)) = self.0.iter().find(|(known, ..)| known == workflow) {
            return Ok((modules.clone(), *program));
        }

        let modules = emit(&workflow.text(), &workflow.system(), None)?;
        let program = programs.add_live(modules.clone());
        self.0.push((workflow.clone(), modules.clone(), program));
        Ok((modules, program))
    }

    /// Adds the programs of an edit. Unless its author `reads_notes`, options are left to the operator.
    pub(super) fn upgrade(
        &mut self,
        programs: &mut Programs,
        edit: &Edit,
        reads_notes: bool,
    ) -> Result<Upgrade, String> {
        let (modules, old) = self.get(programs, &edit.old)?;
        let earlier = as_earlier(modules);
        let emit = |workflow: &Workflow, options: &[String]| {
            emit_with_notes(&workflow.text(), &workflow.system(), Some(&earlier), options)
        };

        let mut edited = edit.new.clone();
        if edit.change == Change::FillOnReboot {
            let refusal = emit(&edited, &[]).err().ok_or("`emit` accepts an `on reboot` that never runs")?;
            if !refusal.contains("`on reboot`") || !refusal.contains("handler of an input") {
                return Err(format!("`emit` does not say how to fill the field: {refusal}"));
            }
            edited.replacements.push(FILL_ON_INPUT);
        }

        let (mut modules, mut notes) = emit(&edited, &[])?;
        if edit.change.is_harmless(Direction::Upgrade) && notes.iter().any(|it| it.contains("will not start"))
        {
            return Err(format!("`emit` warns of a harmless edit: {notes:?}"));
        }

        let options = advised_options(edit.change, &notes);
        if reads_notes && !options.is_empty() {
            (modules, notes) = emit(&edited, &options)?;
        }
        Ok(Upgrade { old, new: programs.add_live(modules), notes })
    }
}

/// The options in some notes that suit a change. Its author does not search for the new name of a wait.
fn advised_options(change: Change, notes: &[String]) -> Vec<String> {
    let Some(option) = change.option() else { return Vec::new() };
    let mut options = Vec::new();

    for mut advice in notes.iter().flat_map(|note| commands_in(note)) {
        if let Change::Rename(_, new_name) = change {
            advice = advice.replace("=NAME'", &format!("={new_name}'"));
        }
        if advice.starts_with(option) && !advice.ends_with("=WAIT'") {
            options.extend(words(&advice));
        }
    }
    options
}
