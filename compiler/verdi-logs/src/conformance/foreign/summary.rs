//! The verdict of a search in words, and what it has not compared.

use super::LoggedProgram;
use super::rules::{KindRules, Rule};
use super::run::KEPT_MAX;
use super::search::{End, Outcome, STALL_MAX, WINDOW};
use super::steps::Stepper;
use crate::conformance::{ConformanceReport, UnexplainedEvent};
use std::collections::BTreeSet;
use verdi_core::{Durability, Expect};
use verdi_diagnostics::render::printable;
use verdi_driver::limits::stopped_by;
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::{CheckReport, Row, Verdict};
use verdi_driver::trace::{Layer, Trace, trace_of};
use verdi_hir::hir::{LogRole, Members, PatternKind, Piece, Variant};

/// What a report on the logs of a `program` has besides its verdicts.
#[derive(Clone, Debug)]
pub struct Summary {
    /// Its last lines: the counts, and what was not compared.
    pub lines: Vec<String>,
    /// The verdicts in the form of a check's, with the run if that was kept.
    pub check: CheckReport,
}

/// A report with all that a search has found.
pub(super) fn completed(
    mut report: ConformanceReport,
    program: LoggedProgram<'_>,
    outcome: Outcome<'_>,
    end: End,
) -> ConformanceReport {
    add_verdict(&mut report, &outcome, &end);
    report.doubt_other_inputs(outcome.run.machine.program());

    let mut lines = vec![counts(&outcome, matches!(end, End::Explained))];
    lines.extend(
        outcome.lines.cut_files().map(|name| format!("`{name}` is cut off: its end was not checked")),
    );
    let unmapped = &outcome.lines.tally.unmapped;
    if let Some(commonest) = unmapped.commonest() {
        lines.push(format!("passed unchecked: {}, such as `{commonest}`", amount(unmapped.count, "line")));
    }
    if matches!(end, End::Explained) {
        lines.extend(gaps(program, outcome.stepper));
    }

    let Outcome { mut run, has_alternatives, .. } = outcome;
    if run.choices.as_ref().is_some_and(|choices| choices.len() >= KEPT_MAX) {
        lines.push(format!("`--out` has only the first {} steps", grouped(KEPT_MAX as u64)));
    }
    let trace = run.choices.take().map(|choices| trace_of(run.machine, &choices, Layer::default()));
    run.add_to(&mut report);
    if has_alternatives && report.invariants > 0 {
        lines.push(
            "the lines may allow other runs; invariants were checked only in the one that was found"
                .to_owned(),
        );
    }

    let check = as_check(&report, program, trace);
    ConformanceReport { foreign: Some(Summary { lines, check }), ..report }
}

fn add_verdict(report: &mut ConformanceReport, outcome: &Outcome<'_>, end: &End) {
    let lines = &outcome.lines;
    let (miss, line) = match (end, &outcome.stuck) {
        (End::Explained, _) if lines.tally.mapped == 0 => {
            return report.undecided.push("no rule maps any line; `--record` drafts rules".to_owned());
        }
        (End::Explained, _) => return,
        (End::Stopped(limit), None) => {
            return report.undecided.push(format!("the check {}", stopped_by(*limit)));
        }
        (_, None) => return report.undecided.push("the model has no first world".to_owned()),
        (_, Some(stuck)) => stuck,
    };

    let mut why = Vec::new();
    if let Some((step, place)) = miss.as_ref().and_then(|it| it.step.as_ref()) {
        let place = place.filter(|it| *it != line.place).map(|it| format!(" ({})", lines.place_text(it)));
        why.push(format!("the nearest step: {step}{}", place.unwrap_or_default()));
    }
    why.extend(miss.iter().flat_map(|it| &it.why).cloned());
    let why = Vec::from_iter(why.iter().map(|it| printable(it).to_string()));

    let place = lines.place_text(line.place);
    let event = printable(&line.shown).to_string();
    let doubt = match (end, outcome.stepper.doubt.get()) {
        (End::Stopped(limit), _) => format!("the check {}", stopped_by(*limit)),
        (_, Some(doubt)) => printable(doubt).to_string(),
        (End::Stalled, _) => {
            format!("the search gave up after {} more states; {}", grouped(STALL_MAX), advice(outcome))
        }
        _ if line.may_be_cut => "the log ends inside this line, so it may be cut off".to_owned(),
        _ if !outcome.sampled.is_empty() => format!("only some values were tried; {}", advice(outcome)),
        _ if outcome.is_cut => {
            format!("choices over {} lines back were not revised", grouped(WINDOW))
        }
        _ => return report.unexplained = Some(UnexplainedEvent { place, event, why }),
    };
    let head = [format!("nothing was found that explains {place}: {event}")];
    report.undecided.push([&head[..], &why, &[doubt]].concat().join("\n"));
}

/// What would make a search exhaustive.
fn advice(outcome: &Outcome<'_>) -> String {
    let values = Vec::from_iter(outcome.sampled.iter().map(|it| format!("`{it}`")));
    if values.is_empty() {
        return "let the lines name their nodes, senders and values, and add rules for the other steps"
            .to_owned();
    }
    format!("let the lines show {}, or give a check a `domain` with all values", values.join(", "))
}

fn counts(outcome: &Outcome<'_>, is_explained: bool) -> String {
    let mut parts = Vec::from_iter(is_explained.then(|| amount(outcome.lines.tally.mapped, "mapped line")));
    parts.push(amount(outcome.run.steps, "step"));
    let hidden = outcome.run.hidden.iter().map(|(rule, count)| format!("{} {rule}", grouped(*count)));
    let hidden = Vec::from_iter(hidden).join(", ");
    parts.extend((!hidden.is_empty()).then(|| format!("without a line: {hidden}")));
    parts.join(" · ")
}

/// The lines about the parts of the model that no rule reads, and about the rules that no line has matched.
fn gaps(program: LoggedProgram<'_>, stepper: &Stepper<'_>) -> Vec<String> {
    let members = &program.session.program.systems[program.mapping.system].members;
    let mut uncompared = BTreeSet::new();
    let mut unused = Vec::new();
    for (id, declared) in &members.kinds {
        let mut logged = program.mapping.logs.iter().zip(&stepper.rules.kinds);
        let Some((_, kind)) = logged.find(|(logged, _)| logged.kind == id) else {
            uncompared.insert(format!("all of `{}`", declared.name));
            continue;
        };

        let lacks = |role: LogRole, name: &str| kind.with_role(role).all(|rule| rule.source.name != name);
        for field in
            declared.fields.values().filter(|it| !it.role.is_hidden() && it.durability != Durability::Ghost)
        {
            uncompared.extend(
                lacks(LogRole::State, &field.name).then(|| format!("`{}.{}`", declared.name, field.name)),
            );
        }
        for output in declared.outputs.iter().map(|at| &members.outputs[*at as usize].name) {
            uncompared.extend(lacks(LogRole::Output, output).then(|| format!("the output `{output}`")));
        }
        uncompared.extend(unread_arguments(members, kind));
        unused.extend(
            kind.rules
                .iter()
                .filter(|rule| !has_matched(kind, rule))
                .map(|it| format!("`{}`", it.source.name)),
        );
    }

    unused.dedup();
    let lists = [("not compared", Vec::from_iter(uncompared)), ("no line matched", unused)];
    let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
    lists.map(|(title, list)| format!("{title}: {}", list.join(", "))).collect()
}

/// Whether a line has matched a rule, or another one for the same thing.
fn has_matched(kind: &KindRules<'_>, rule: &Rule<'_>) -> bool {
    kind.with_role(rule.role).any(|other| other.source.name == rule.source.name && other.is_used.get())
}

/// The fields of inputs, outputs, messages and calls that some matching rule has left out.
fn unread_arguments(members: &Members, kind: &KindRules<'_>) -> Vec<String> {
    let mut unread = Vec::new();
    for Rule { role, source, .. } in kind.rules.iter().filter(|rule| rule.is_used.get()) {
        let variants: Vec<&Variant> = match role {
            LogRole::Input => members.inputs.iter().collect(),
            LogRole::Output => members.outputs.iter().collect(),
            LogRole::Message => members.messages.iter().collect(),
            LogRole::Call => members.calls.iter().map(|call| &call.request).collect(),
            _ => continue,
        };
        let Some(variant) = variants.iter().find(|it| it.name == source.name) else { continue };

        let is_shown = |local| {
            source.line.iter().any(|it| matches!(it, Piece::Hole(hole) if hole.variable() == Some(local)))
        };
        for (pattern, (label, _)) in source.fields.iter().zip(&variant.fields) {
            let is_unread = match pattern.kind {
                PatternKind::Wildcard => true,
                PatternKind::Bind(local) => !is_shown(local),
                _ => false,
            };
            unread.extend(is_unread.then(|| format!("`{}.{label}`", source.name)));
        }
        if *role == LogRole::Call && source.answers.is_empty() {
            unread.push(format!("the answer to `{}`", source.name));
        }
    }
    unread
}

/// The verdicts as rows. The first has the run.
fn as_check(report: &ConformanceReport, program: LoggedProgram<'_>, trace: Option<Trace>) -> CheckReport {
    let span = program.check.span;
    let row = |property: &str, verdict: Verdict, reason: String| Row {
        property: property.to_owned(),
        kind: None,
        expect: Expect::Holds,
        verdict,
        expected: verdict == Verdict::Agrees,
        reason: Some(reason),
        time_stops: false,
        searched_within: Vec::new(),
        trace: None,
        span,
    };
    let (verdict, reason) = match &report.unexplained {
        Some(it) => (Verdict::Differs, format!("{}: {}\n{}", it.place, it.event, it.why.join("\n"))),
        None if report.undecided.is_empty() => (Verdict::Agrees, "the logs are explained".to_owned()),
        None => (Verdict::Inconclusive, report.undecided.join("\n")),
    };

    let file = program.session.file_of(program.mapping.span);
    let mut check = CheckReport::new(program.check, file, &report.network, &program.options());
    check.rows.push(Row { trace, ..row("conformance", verdict, reason) });
    for violation in &report.violations {
        let reason = format!("{} after {}", violation.ending.headline, violation.place);
        check.rows.push(row(&violation.property, Verdict::Violated, reason));
    }
    check
}
