//! Compares the reports of `verdic` with the findings of the interpreter.

use std::collections::BTreeSet;
use std::path::Path;

use verdi_core::Program;
use verdi_driver::options::{CheckOptions, SymmetryUse};
use verdi_driver::report::{CheckReport, Limit, Row, Verdict};

use super::{CheckResult, Findings, visible};
use crate::models;
use crate::run::{self, Checked};

/// The options of `verdic` under which the results are comparable.
fn options(worlds_max: usize) -> CheckOptions {
    CheckOptions {
        zones: verdi_driver::options::ZoneUse::Off,
        symmetry: SymmetryUse::Off,
        workers: Some(1),
        tests: false,
        // With waits, `verdic` may have more worlds than the interpreter.
        worlds_max: Some(10 * worlds_max as u64),
        ..CheckOptions::default()
    }
}

/// The results of comparing a program.
#[derive(Debug, Default)]
pub struct Comparison {
    /// The findings of the checks that were compared.
    pub checks: Vec<Findings>,
    /// A line for each difference.
    pub differences: Vec<String>,
    /// The checks that were not compared, with the reason.
    pub unsupported: Vec<String>,
}

/// Compares the checks of a file that have at most `worlds_max` worlds. `verdic` explores all worlds.
///
/// # Errors
/// The file cannot be read.
pub fn compare_file(path: &Path, worlds_max: usize) -> std::io::Result<Comparison> {
    let results = super::explore_checks(path, &std::fs::read_to_string(path)?, worlds_max);
    let checked = results.iter().map(|result| {
        let check = result.findings.is_ok().then(|| result.title.clone());
        check.map(|check| {
            run::check_with(
                path,
                &CheckOptions { check: Some(check), count_all: true, ..options(worlds_max) },
            )
        })
    });
    let checked: Vec<_> = checked.collect();
    Ok(compare(results, |at| checked[at].as_ref(), || models::as_written(path)))
}

/// Compares the checks of a text that have at most `worlds_max` worlds. Without `count_all`, the search of `verdic` ends as
/// soon as all properties are decided.
pub fn compare_text(text: &str, worlds_max: usize, count_all: bool) -> Comparison {
    let results = super::explore_checks(Path::new("program.verdi"), text, worlds_max);
    let checked = run::check_text(text, &CheckOptions { count_all, ..options(worlds_max) });
    compare(results, |_| Some(&checked), || models::of_text(text))
}

fn compare<'c>(
    results: Vec<CheckResult>,
    checked: impl Fn(usize) -> Option<&'c Checked>,
    compile: impl FnOnce() -> Vec<(String, Program)>,
) -> Comparison {
    let programs = std::cell::LazyCell::new(compile);
    let mut compared = Comparison::default();
    for (at, CheckResult { title, row, findings }) in results.into_iter().enumerate() {
        let (findings, checked) = match (findings, checked(at)) {
            (Ok(findings), Some(checked)) => (findings, checked),
            (findings, _) => {
                compared.unsupported.push(format!("{title:?}: {}", findings.err().unwrap_or_default()));
                continue;
            }
        };
        let is_its = |name: &str| name == title || name.starts_with(&format!("{title} ("));
        let found = match checked.report.checks.iter().filter(|report| is_its(&report.name)).nth(row) {
            Some(report) => {
                let of_states = findings.visible.as_ref().and_then(|here| {
                    let mut rows = programs.iter().filter(|(name, _)| is_its(name));
                    let (_, program) = rows.nth(row).expect("a check with a report has a program");
                    visible::difference(here, &visible::of_compiled(program, 10 * findings.worlds))
                });
                of_states.into_iter().chain(differences(&findings, report)).collect()
            }
            None => vec![format!("rejected: {:#?}", checked.surprises())],
        };
        compared.checks.push(findings);
        compared.differences.extend(found.into_iter().map(|difference| format!("{title:?}: {difference}")));
    }
    compared
}

fn differences(findings: &Findings, report: &CheckReport) -> Vec<String> {
    let mut found = Vec::new();
    let mut differ = |what: &str, here: String, there: String| {
        if here != there {
            found.push(format!("{what}: {here} by the interpreter, {there} by verdic"));
        }
    };
    // Only a check that expects a runtime error has verdicts beside it.
    let is_cut_short = findings.has_error_horizon
        && report.rows.iter().any(|row| row.property == "no_fault" && !row.expected);
    for (at, answer) in findings.answers.iter().enumerate().filter(|(_, answer)| answer.is_supported) {
        let before = findings.namesakes_before(at, answer);
        let mut rows = report.rows.iter().filter(|row| is_named(row, &answer.name));
        let row = rows.nth(before);
        // What is proved holds in the instance, too.
        let holds = |verdict: &str| verdict == "exhaustive" || verdict == "bounded";
        // Where instants are forgotten, the worlds may end before the bound on the depth.
        let is_stronger =
            |row: &Row| row.verdict == Verdict::Proved || findings.is_endless && holds(row.verdict.name());
        if row.is_some_and(is_stronger) && holds(&findings.verdict(answer)) {
            continue;
        }
        // The interpreter does not look for runs in which time stops.
        if row.is_some_and(|row| row.time_stops) && answer.found.is_none() {
            continue;
        }
        let mut verdict = findings.verdict(answer);
        if is_cut_short && (verdict == "bounded" || verdict == "unreached") {
            verdict = "inconclusive".to_owned();
        }
        differ(&answer.name, verdict, row.map_or("nothing".to_owned(), shown));
    }
    let fault = report.rows.iter().find(|row| row.property == "no_fault" && row.trace.is_some());
    let steps: BTreeSet<usize> = fault.filter(|row| !row.time_stops).map(steps_of).into_iter().collect();
    // A search that ends early may not have reached a fault.
    let missed = steps.is_empty() && !findings.faults.is_empty() && report.options.count_all;
    if !steps.is_subset(&findings.faults) || missed {
        differ("the run to a fault", format!("{:?}", findings.faults), format!("{steps:?}"));
    }
    // The report of a refinement includes the worlds and limits of a second search.
    let refines = report.rows.iter().any(|row| row.property.starts_with("refines "));
    if !report.options.count_all || refines || findings.is_endless {
        return found;
    }
    if !findings.histories && findings.visible.is_none() {
        differ("the number of worlds", findings.worlds.to_string(), report.work.distinct.to_string());
    }
    let (errors, limits): (Vec<&Limit>, Vec<&Limit>) =
        report.limits.iter().partition(|limit| **limit == Limit::RuntimeError);
    differ("an error horizon", findings.has_error_horizon.to_string(), (!errors.is_empty()).to_string());

    let limits: Vec<String> = limits.iter().map(ToString::to_string).collect();
    let limits = limits.iter().filter_map(|limit| limit.split(' ').next());
    let limits: BTreeSet<String> = limits.map(str::to_owned).collect();
    // The interpreter keeps variables that a waiting handler no longer needs, so it may have deeper worlds.
    let mut held_back = findings.held_back.clone();
    held_back.retain(|limit| limit != "depth" || !findings.has_waits || limits.contains(limit));
    differ("what is held back", format!("{held_back:?}"), format!("{limits:?}"));
    found
}

/// Whether a row is about a property with this name. If several layers have one, the row has a prefix.
fn is_named(row: &Row, name: &str) -> bool {
    row.property.rsplit(['.', ' ']).next() == Some(name)
}

fn steps_of(row: &Row) -> usize {
    row.trace.as_ref().map_or(0, |trace| trace.steps.len().saturating_sub(1))
}

fn shown(row: &Row) -> String {
    match &row.trace {
        Some(_) => format!("{} in {} steps", row.verdict.name(), steps_of(row)),
        None => row.verdict.name().to_owned(),
    }
}
