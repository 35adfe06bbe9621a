//! The last lines of a report: its counts, and what it has not compared.

use super::LoggedProgram;
use super::rules::{KindRules, Rule, Rules};
use super::run::{KEPT_MAX, Steps};
use super::search::Searcher;
use super::verdict::{self, SKEW_MAX_US};
use crate::conformance::ConformanceReport;
use std::collections::BTreeSet;
use verdi_core::{Durability, Expect};
use verdi_driver::numbers::{amount, grouped};
use verdi_driver::report::{CheckReport, Row, Verdict};
use verdi_driver::trace::Trace;
use verdi_hir::hir::{LogRole, Members, PatternKind, Piece, Variant};
use verdi_machine::Choice;

/// What a report on the logs of a `program` has besides its verdicts.
#[derive(Clone, Debug)]
pub struct Summary {
    /// Its last lines: the counts, and what was not compared.
    pub lines: Vec<String>,
    /// The steps of the run, if they were kept.
    pub run: Option<Vec<Choice>>,
    /// The verdicts in the form of a check's, with that run.
    pub check: CheckReport,
}

/// Adds the signs that something was missed to a verdict, and returns the last lines of its report.
pub(super) fn complete(
    verdict: &mut verdict::Verdict,
    program: LoggedProgram<'_>,
    searcher: &Searcher<'_>,
) -> Vec<String> {
    let verdict::Verdict { report, steps, shift, has_alternatives, .. } = verdict;
    let log = searcher.log;
    let is_explained = report.unexplained.is_none() && report.undecided.is_empty();

    for (stream, content) in log.contents.iter().enumerate() {
        report.undecided.extend(content.gaps.iter().cloned());
        let more = (content.gap_count - content.gaps.len()) as u64;
        let name = log.streams.name(stream);
        report
            .undecided
            .extend((more > 0).then(|| format!("{} of `{name}` like these", amount(more, "more line"))));
    }
    if log.spool.len() == 0 && report.undecided.is_empty() {
        report.undecided.push("no rule maps any line; `--record` drafts rules".to_owned());
    }
    // A line that nearly matches a rule already says why that is silent.
    if report.unexplained.is_none() && report.undecided.is_empty() {
        report.undecided.extend(steps.silent.values().cloned());
    }

    let mut lines = vec![counts(steps, is_explained.then_some(log.spool.len() as u64))];
    if let Some(first) = steps.first_duplicate {
        let count = amount(steps.duplicates, "duplicate");
        lines.push(format!(
            "the run needs {count} from the network, the first for {}",
            log.streams.place_text(first)
        ));
    }
    if is_explained && shift.us > SKEW_MAX_US {
        lines.push(format!("the run assumes that {}", searcher.shift_text(*shift)));
    }
    for files in (0..log.contents.len()).map(|stream| log.streams.files_of(stream)).filter(|it| it.len() > 1)
    {
        let [oldest, newest] = [0, files.len() - 1].map(|at| log.streams.file_name(files[at].0));
        lines.push(format!(
            "read as one log: {}, from `{oldest}` to `{newest}`",
            amount(files.len() as u64, "file")
        ));
    }
    if let Some(commonest) = log.unmapped.commonest() {
        lines
            .push(format!("passed unchecked: {}, such as `{commonest}`", amount(log.unmapped.count, "line")));
    }
    if log.ignored > 0 {
        lines.push(format!("ignored: {}", amount(log.ignored, "line")));
    }
    if is_explained {
        lines.extend(gaps(program, log.rules));
    }

    if steps.choices.as_ref().is_some_and(|choices| choices.len() >= KEPT_MAX) {
        lines.push(format!("`--out` has only the first {} steps", grouped(KEPT_MAX as u64)));
    }
    if is_explained && *has_alternatives && report.invariants > 0 && report.violations.is_empty() {
        lines
            .push("the lines may allow other runs; the invariants hold in the one that was found".to_owned());
    }
    lines
}

fn counts(steps: &Steps, mapped: Option<u64>) -> String {
    let mut parts = Vec::from_iter(mapped.map(|count| amount(count, "mapped line")));
    parts.push(amount(steps.count, "step"));
    let hidden = steps.hidden.iter().map(|(rule, count)| format!("{} {rule}", grouped(*count)));
    let hidden = Vec::from_iter(hidden).join(", ");
    parts.extend((!hidden.is_empty()).then(|| format!("without a line: {hidden}")));
    parts.join(" · ")
}

/// The lines about the parts of the model that no rule reads, and about the rules that no line has matched.
fn gaps(program: LoggedProgram<'_>, rules: &Rules<'_>) -> Vec<String> {
    let members = &program.session.program.systems[program.mapping.system].members;
    let mut uncompared = BTreeSet::new();
    let mut unused = Vec::new();
    for (id, declared) in &members.kinds {
        let mut logged = program.mapping.logs.iter().zip(&rules.kinds);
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
                .filter(|rule| rule.role != LogRole::Ignore && !has_matched(kind, rule))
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
pub(super) fn as_check(
    report: &ConformanceReport,
    program: LoggedProgram<'_>,
    trace: Option<Trace>,
) -> CheckReport {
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
