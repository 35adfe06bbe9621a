//! A workflow is edited while its handlers wait and its timers are armed. The edit is deployed by an upgrade
//! or a restore, and is taken back. In the end, every accepted claim must have been paid exactly once.
//!
//! A program may refuse an edit that is not harmless. It must then change no file, `verdic emit` must have
//! named what does not fit, and the advice must work: an option, or letting the program before finish its
//! claims.

mod changes;
mod client;
mod deadlines;
mod operator;
mod pinned;
mod program;
mod upgrade;

use super::stored::Programs;
use changes::Change;
use operator::{Operator, Plan};
use program::{Workflow, pick};
use upgrade::{Edit, Originals};
use verdi_runtime::Random;
use verdi_tests::{assert_reached, seeds};

const WORKFLOWS: u64 = 40;
const EDITS_PER_WORKFLOW: usize = 5;

/// The changes that can move a wait have many places, so they are drawn more often.
const FREQUENT: [Change; 3] = [Change::InsertWait, Change::RemoveWait, Change::SwapSteps];

/// Different edits of one workflow. The seed decides the first change, so that consecutive seeds have all.
fn draw_edits(seed: u64) -> Vec<Edit> {
    let mut random = Random::new(seed);
    let mut change = Change::ALL[seed as usize % Change::ALL.len()];
    let mut old = Workflow::draw(&mut random);
    while change.candidates(&old).is_empty() {
        old = Workflow::draw(&mut random);
    }

    let mut edits: Vec<Edit> = Vec::new();
    while edits.len() < EDITS_PER_WORKFLOW {
        let mut candidates = change.candidates(&old);
        candidates.retain(|new| edits.iter().all(|edit| edit.new != *new));
        if !candidates.is_empty() {
            edits.push(Edit { old: old.clone(), change, new: pick(&mut random, &candidates).clone() });
        }

        let changes: &[Change] = if random.chance(0.3) { &FREQUENT } else { &Change::ALL };
        change = *pick(&mut random, changes);
    }
    edits
}

#[test]
#[ignore = "long"]
fn two_hundred_edits_of_workflows_lose_and_repeat_no_work() {
    let mut programs = Programs::new();
    let mut originals = Originals::default();
    let mut upgrades = Vec::new();
    let mut faults = Vec::new();

    for seed in seeds(WORKFLOWS) {
        for (position, edit) in draw_edits(seed).into_iter().enumerate() {
            let reads_notes = position % 2 == 1;
            match originals.upgrade(&mut programs, &edit, reads_notes) {
                Ok(upgrade) => upgrades.push((seed, edit, upgrade)),
                Err(fault) => faults.push(format!("seed {seed}: {fault}\n  {edit:?}")),
            }
        }
    }

    let executable = programs.build();
    let mut passages = Vec::new();
    for (seed, edit, upgrade) in &upgrades {
        for plan in Plan::ALL {
            match Operator::new(&executable, edit, upgrade, plan, *seed).run() {
                Ok(report) => passages.extend(report.rollback.into_iter().chain([report.upgrade])),
                Err(fault) => faults.push(format!("seed {seed}, {plan:?}: {fault}\n  {edit:?}")),
            }
        }
    }

    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
    let refused = passages.iter().filter(|passage| !passage.refusals.is_empty()).count();
    assert_reached("changes of program that were refused", refused, 3);
    assert_reached("changes of program that were not refused", passages.len() - refused, 40);
}
