//! An edited program keeps the durable state that the program before the edit has stored, or refuses it for
//! a right reason.

pub(super) mod generator;
mod subjects;

use super::judge::{MayRefuse, Reader, Source, Verdict};
use super::stored::{ProgramId, Programs, emit};
use super::{Modules, as_earlier};
use generator::{Edit, Item, NEW_NAME};
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;
use subjects::Subject;
use verdi_runtime::Random;
use verdi_tests::{assert_reached, root, seeds};

const SOURCES: [Source; 4] = [Source::Log, Source::Snapshot, Source::Stopped, Source::Backup];

/// How the edited program is emitted.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Mode {
    Plain,
    UpgradeFrom,
}

/// A program and its edits.
struct Case {
    subject: Subject,
    seed: u64,
    random: Random,
    text: String,
    modules: Modules,
    writer: ProgramId,
    /// The edited texts so far, so that no edit counts twice.
    tried: BTreeSet<String>,
    /// The edited programs, each with a description.
    readers: Vec<(String, Reader)>,
}

impl Case {
    fn new(programs: &mut Programs, subject: Subject, seed: u64) -> Self {
        let text = fs::read_to_string(root().join(&subject.file)).unwrap();
        let modules = emit(&text, subject.system, None).unwrap();
        let writer = programs.add(modules.clone(), "record");
        let random = Random::new(seed);
        Self { subject, seed, random, text, modules, writer, tried: BTreeSet::new(), readers: Vec::new() }
    }

    /// Makes an edit at a random place. Returns whether there was a place for it.
    fn add(&mut self, programs: &mut Programs, edit: Edit, mode: Mode) -> bool {
        let Some((line, text, plain)) = self.draw(edit) else { return false };
        let Subject { file, system, is_machine, .. } = &self.subject;
        let name = format!("seed {}, {system}, {edit:?} at {file}:{line}, {mode:?}", self.seed);

        let modules = match mode {
            Mode::Plain => plain,
            Mode::UpgradeFrom => emit(&text, system, Some(&as_earlier(self.modules.clone())))
                .unwrap_or_else(|error| panic!("{name}: {error}")),
        };
        let may_refuse = match (mode, edit) {
            (Mode::UpgradeFrom, _) | (_, Edit::Comment) => MayRefuse::Never,
            _ if *is_machine => MayRefuse::UntilUpgraded,
            (_, Edit::Ghost | Edit::Rename(Item::Variable)) => MayRefuse::Never,
            _ => MayRefuse::JournalOrLostField,
        };

        let program = programs.add(modules, if *is_machine { "resume" } else { "reopen" });
        self.readers.push((name, Reader { program, may_refuse, inputs: json!([]) }));
        true
    }

    /// The line, the text and the modules of a new edit that compiles and concerns the system.
    fn draw(&mut self, edit: Edit) -> Option<(usize, String, Modules)> {
        let mut candidates = edit.candidates(&self.text, self.subject.is_machine);
        while !candidates.is_empty() {
            let (line, text) = candidates.swap_remove(self.random.below(candidates.len() as u64) as usize);
            if !self.tried.insert(text.clone()) {
                continue;
            }

            let Ok(modules) = emit(&text, self.subject.system, None) else { continue };
            let is_relevant = match edit {
                Edit::Ghost | Edit::Comment => true,
                Edit::Add(_) | Edit::Rename(_) => code(&modules).any(|line| line.contains(NEW_NAME)),
                Edit::Constant | Edit::InitialValue | Edit::Move(_) => code(&modules).ne(code(&self.modules)),
            };
            if is_relevant {
                return Some((line, text, modules));
            }
        }
        None
    }
}

/// The lines of some modules, without comments.
fn code(modules: &[(String, String)]) -> impl Iterator<Item = &str> {
    modules.iter().flat_map(|(_, text)| text.lines()).filter(|line| !line.trim_start().starts_with("//"))
}

/// Opens every source with every edited program. Returns how often all nodes have kept their state.
fn run(programs: Programs, cases: &[Case]) -> usize {
    let executable = programs.build();
    let mut kept = 0;
    let mut faults = Vec::new();

    for case in cases {
        let data = tempfile::tempdir().unwrap();
        fs::write(data.path().join("inputs.json"), case.subject.inputs.to_string()).unwrap();
        if let Err(error) = executable.run(case.writer, data.path()) {
            faults.push(format!("{} does not run: {error}", case.subject.system));
            continue;
        }

        for (name, reader) in &case.readers {
            for source in SOURCES {
                match reader.judge(&executable, data.path(), source) {
                    Ok(verdict) => kept += usize::from(verdict != Verdict::Refused),
                    Err(fault) => faults.push(format!("{name}, {source:?}: {fault}")),
                }
            }
        }
    }

    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
    kept
}

/// Runs some edits of a small system, and some of a small machine.
fn run_small(mode: Mode, of_system: &[Edit], of_machine: &[Edit]) -> usize {
    let mut programs = Programs::new();
    let mut cases = Vec::new();
    let machine = subjects::counter("primary_backup_durable(Counter)");

    for (subject, edits) in [(subjects::till(), of_system), (machine, of_machine)] {
        let mut case = Case::new(&mut programs, subject, 0);
        for edit in edits {
            assert!(
                case.add(&mut programs, *edit, mode),
                "{} has no place for {edit:?}",
                case.subject.system
            );
        }
        cases.push(case);
    }
    run(programs, &cases)
}

#[test]
fn each_kind_of_edit_keeps_the_data() {
    let kept = run_small(Mode::Plain, &Edit::all(), &[Edit::InitialValue, Edit::Comment]);
    assert_reached("sources that were kept", kept, 34);
}

#[test]
#[ignore = "long"]
fn an_upgrade_keeps_the_data_after_a_crash_too() {
    let of_system = [Edit::Constant, Edit::Move(Item::Field)];
    let of_machine = [Edit::InitialValue, Edit::Add(Item::Field)];
    assert_eq!(run_small(Mode::UpgradeFrom, &of_system, &of_machine), 16);
}

#[test]
#[ignore = "long"]
fn two_hundred_edits_of_the_examples_keep_the_data() {
    const SEEDS: u64 = 25;
    const EDITS_PER_SEED: usize = 8;

    let subjects = subjects::weighted();
    let mut programs = Programs::new();
    let mut cases = Vec::new();

    for seed in seeds(SEEDS) {
        let mut case = Case::new(&mut programs, subjects[seed as usize % subjects.len()].clone(), seed);
        let mut edits = Edit::all();
        edits.sort_by_cached_key(|_| case.random.draw());

        // Some programs have a place for few kinds of edits. These kinds are repeated at other places.
        for edit in edits.repeat(EDITS_PER_SEED) {
            let upgrades = case.random.chance(if case.subject.is_machine { 0.6 } else { 0.15 });
            // An upgrade cannot know what a renamed field was called.
            let mode =
                if upgrades && edit != Edit::Rename(Item::Field) { Mode::UpgradeFrom } else { Mode::Plain };
            if case.add(&mut programs, edit, mode) && case.readers.len() == EDITS_PER_SEED {
                break;
            }
        }
        assert_eq!(case.readers.len(), EDITS_PER_SEED, "edits of {}", case.subject.system);
        cases.push(case);
    }

    assert_reached("sources that were kept", run(programs, &cases), cases.len() * EDITS_PER_SEED);
}
