//! Random histories get the verdict of a naive oracle, in every form in which they can be written.

mod model;
mod write;

use super::{NO, Random, YES};
use crate::{Folder, verdic};
use model::{End, Machine, Output, history, is_linearizable};
use std::ops::Range;
use write::{Form, write};

/// A file, and whether its history is linearizable.
fn case(seed: u64, machine: Machine, form: Form) -> (Vec<u8>, bool) {
    let mut random = Random(seed << 8 | form as u64);
    let mut history = history(&mut random, machine, form.keys(machine), form == Form::Drains);
    for operation in history.iter_mut().filter(|operation| operation.end == End::Answered(Output::Failed)) {
        if !form.has_outputs() {
            operation.end = End::NotHappened;
        }
    }
    (write(&mut random, machine, form, &history), is_linearizable(&history))
}

/// Checks the histories of some seeds with one command. Returns what is wrong.
fn compare(seeds: Range<u64>, machine: Machine, form: Form, verdicts: &mut [usize; 2]) -> Vec<String> {
    let folder = Folder::new();
    let file = |seed: u64| {
        let (bytes, is_linearizable) = case(seed, machine, form);
        (seed, folder.file(&format!("seed-{seed}"), bytes), is_linearizable)
    };
    let (files, name): (Vec<_>, _) = (seeds.map(file).collect(), format!("{machine:?}"));
    let histories = files.iter().flat_map(|(_, path, _)| ["--history", path]);
    let ended = verdic(&["check", "--json", "--as", &name].into_iter().chain(histories).collect::<Vec<_>>());
    if ended.out.is_empty() {
        return vec![format!("{form:?} as {name}: {}", ended.err.lines().next().unwrap_or_default())];
    }
    let found = ended.json();
    let reports = found["histories"].as_array().expect("it is a list");
    let wrong = files.iter().filter_map(|(seed, path, is_linearizable)| {
        let verdict = reports
            .iter()
            .find(|report| report["file"] == **path)
            .and_then(|report| report["verdict"].as_str());
        let expected = if *is_linearizable { YES } else { NO };
        verdicts[usize::from(*is_linearizable)] += 1;
        let is_right = verdict.map_or(form.is_damaged(), |verdict| verdict == expected);
        (!is_right).then(|| {
            format!("{form:?} as {name}, seed {seed}: {}, but it is {expected}", verdict.unwrap_or("refused"))
        })
    });
    wrong.collect()
}

fn compare_all(seeds: Range<u64>) {
    let (mut wrong, mut verdicts) = (Vec::new(), [0; 2]);
    for machine in [Machine::Register, Machine::KV, Machine::Queue, Machine::Lock] {
        for form in Form::ALL {
            wrong.extend(compare(seeds.clone(), machine, form, &mut verdicts));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(
        verdicts[0] * 10 > verdicts[1] && verdicts[1] * 10 > verdicts[0],
        "both verdicts are common: {verdicts:?}"
    );
}

#[test]
#[ignore = "long"]
fn every_form_of_a_history_has_the_verdict_of_the_definition() {
    compare_all(0..25);
}

#[test]
#[ignore = "long"]
fn every_form_of_many_histories_has_the_verdict_of_the_definition() {
    compare_all(25..300);
}
