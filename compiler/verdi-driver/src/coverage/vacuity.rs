//! Warnings about vacuous claims and about code that no check runs.

use super::index::covers;
use super::points::FunctionPoint;
use super::rules::Trigger;
use super::witnesses::{Need, Status, Witnesses};
use crate::results::{CheckReport, Limit, Verdict};
use crate::session::Session;
use crate::trace::Trace;
use std::collections::BTreeSet;
use verdi_core::{ColdSort, PropertyKind, Span, is_hidden};
use verdi_diagnostics::{Code, Diagnostic, codes};
use verdi_hir::hir;

/// The most warnings with the same code.
const EACH_MAX: usize = 3;

/// The warnings about all checks together. With `is_thorough`, also those that a correct program may get.
pub(crate) fn warnings(session: &Session, witnesses: &Witnesses, is_thorough: bool) -> Vec<Diagnostic> {
    let mut all = claims(session, witnesses, is_thorough);
    all.extend(handlers(session, witnesses));
    all.extend(rules(witnesses));
    all.extend(unsupported_handlers(session, witnesses));
    all.cold_sort_by_key(|warning| warning.code.to_string());

    let mut out = Vec::new();
    for same in all.chunk_by(|one, next| one.code == next.code) {
        push_first(&mut out, same[0].code, same.to_vec());
    }
    out
}

/// Adds the first warnings of a list. The last of them mentions the number of others.
fn push_first(out: &mut Vec<Diagnostic>, code: Code, all: Vec<Diagnostic>) {
    let more = all.len().saturating_sub(EACH_MAX);
    out.extend(all.into_iter().take(EACH_MAX));
    if let (Some(last), true) = (out.last_mut(), more > 0) {
        last.notes.push(format!(
            "there are {more} more warnings {code}: `--coverage` shows the code that they refer to"
        ));
    }
}

fn claims(session: &Session, witnesses: &Witnesses, is_thorough: bool) -> Vec<Diagnostic> {
    let mut out = Vec::new();
    let mut reported = BTreeSet::new();
    for (&(source, need, property), status) in &witnesses.claims {
        // A claim that all is released or undone is tested exactly where the fields have their initial
        // values.
        let lacks_premise =
            witnesses.claims.get(&(source, Need::Premise, property)) == Some(&Status::Missing);
        let is_left_out = need == Need::PremiseAfterChange && (lacks_premise || !is_thorough);
        if *status != Status::Missing || is_left_out || !reported.insert((source, need)) {
            continue;
        }

        let warning = missing_witness(need, source, &one_line(session, source));
        let is_shared =
            witnesses.claims.keys().any(|key| (key.0, key.1) == (source, need) && key.2 != property);
        out.push(if is_shared { warning.also(property, "in this claim") } else { warning });
    }

    for (word, limits) in &witnesses.unsettled_by {
        for warning in out.iter_mut().filter(|warning| covers(warning.primary.span, *word)) {
            warning.notes.extend(prevented_step(&Vec::from_iter(limits.iter().cloned())));
        }
    }

    for ((word, limits), checks) in &witnesses.never_settled {
        let mut warning =
            Diagnostic::warning(codes::V0730, *word, "`settled` is never true, so this claims nothing");
        warning.notes.extend(prevented_step(limits));
        out.push(warning.label(format!("no world of \"{}\" is settled", checks.join("\" or \""))));
    }
    out
}

/// The note about the limits that keep worlds from being settled, if there are any.
fn prevented_step(limits: &[String]) -> Option<String> {
    (!limits.is_empty())
        .then(|| format!("a step that the system would still take is prevented by {}", limits.join(", ")))
}

fn missing_witness(need: Need, source: Span, text: &str) -> Diagnostic {
    let warning =
        |code: Code, message: String, label: &str| Diagnostic::warning(code, source, message).label(label);
    let empty = |consequence: &str| {
        warning(
            codes::V0731,
            format!("`{text}` is always empty, so {consequence}"),
            "this never has an element",
        )
    };
    let unawaited = |label: &str| {
        warning(codes::V0738, format!("no run has to wait for `{text}`, so it claims nothing"), label)
    };

    match need {
        Need::Premise => warning(
            codes::V0730,
            format!("`{text}` is never true, so this claims nothing"),
            "never true in any world that the checks reach",
        ),
        Need::PremiseAfterChange => warning(
            codes::V0730,
            format!("`{text}` is true only where all fields have their initial values"),
            "true only before anything happens, or after every change is undone",
        ),
        Need::Element => empty("this `forall` claims nothing"),
        Need::Binder => empty("this property claims nothing"),
        Need::Node => empty("this claims nothing about its nodes"),
        Need::Filter => warning(
            codes::V0731,
            format!("`{text}` is never true, so this `forall` claims nothing"),
            "no element passes this filter",
        ),
        Need::Case => warning(
            codes::V0731,
            format!("`{text}` is never true, so this property claims nothing"),
            "no values pass this filter",
        ),
        Need::InitialWait => unawaited("its goal is true before anything happens")
            .note("`always eventually` claims that the goal becomes true again"),
        Need::TriggeredWait => unawaited("whenever its left side is true, its right side is already true"),
        Need::Wait => unawaited("its goal is true in every world"),
        Need::Assertion => {
            warning(codes::V0738, "this `assert` of a monitor never ran".into(), "no check reaches this line")
        }
        Need::MonitorHandler => {
            warning(codes::V0738, "this handler of a monitor never ran".into(), "no check makes it run")
        }
        Need::Answer => warning(
            codes::V0738,
            "no operation was answered, so this claims nothing".into(),
            "a history without answers is always linearizable",
        ),
        Need::Tick => warning(codes::V0739, "time never passed in this check".into(), "no run has a tick"),
    }
}

fn handlers(session: &Session, witnesses: &Witnesses) -> Vec<Diagnostic> {
    let counted = witnesses.points.functions.iter().zip(&witnesses.handlers);
    let idle = counted.filter(|(point, (status, _))| {
        // The subject of a transformer has a hidden timer even if it only has guarded calls, which never use
        // it.
        *status == Status::Missing
            && !point.resumes
            && !is_hidden(&point.name)
            && !is_explained(session, point)
            && !is_offered(session, point)
    });
    idle.map(|(point, _)| {
        Diagnostic::warning(codes::V0732, point.span, format!("`{}` never ran", point.name))
            .label("no check makes this handler run")
    })
    .collect()
}

/// Handlers for events that none of the checks' networks cause.
fn unsupported_handlers(session: &Session, witnesses: &Witnesses) -> Vec<Diagnostic> {
    let counted =
        witnesses.points.functions.iter().zip(witnesses.handlers.iter().map(|(_, support)| support));
    let denied = counted.filter(|(point, chance)| {
        !chance.given
            && !chance.denied.is_empty()
            && !is_hidden(&point.name)
            && !is_explained(session, point)
            && !is_offered(session, point)
    });
    denied
        .map(|(point, chance)| {
            let networks: Vec<String> = chance.denied.iter().map(|name| format!("`{name}`")).collect();
            let what = match point.trigger {
                Some(Trigger::Timeout) => "no timer fires",
                Some(Trigger::Message) => "no packet arrives",
                Some(Trigger::Reboot) => "no node reboots",
                Some(Trigger::Crash) => "no node crashes",
                Some(Trigger::Input | Trigger::Start) | None => "there are no inputs",
            };
            let message = format!("`{}` cannot run: under {} {what}", point.name, networks.join(" and "));
            Diagnostic::warning(codes::V0736, point.span, message).label("not tested by any check")
        })
        .collect()
}

/// Whether a handler is one of a node at the top of a file. No system has to use all that it offers.
fn is_offered(session: &Session, handler: &FunctionPoint) -> bool {
    let nodes =
        session.program.systems.values().filter(|system| system.is_node).map(|system| &system.members);
    nodes.into_iter().any(|node| {
        let handlers = node.kinds.values().flat_map(|kind| &kind.handlers).map(|it| it.span);
        handlers.chain(node.calls.iter().map(|it| it.span)).any(|span| span == handler.span)
    })
}

/// Whether checking has already warned about the reason why a handler never runs.
fn is_explained(session: &Session, handler: &FunctionPoint) -> bool {
    session.diagnostics.iter().any(|known| {
        let at = known.primary.span;
        let here =
            at.file == handler.span.file && handler.whole.start <= at.start && at.end <= handler.whole.end;
        let of_subject = [codes::V0603, codes::V0607].contains(&known.code)
            && handler.subject.as_ref().is_some_and(|subject| session.files.slice(at) == subject);
        here || of_subject
    })
}

fn rules(witnesses: &Witnesses) -> Vec<Diagnostic> {
    let idle = witnesses.rules.iter().filter(|(_, status)| **status == Status::Missing);
    idle.map(|((network, span, name), _)| {
        Diagnostic::warning(codes::V0733, *span, format!("the rule `{name}` of `{network}` could never fire"))
            .label("not enabled in any world that the checks reach")
    })
    .collect()
}

/// The warnings about one check.
pub(crate) fn check_warnings(check: &hir::Check, report: &CheckReport) -> Vec<Diagnostic> {
    let mut out = Vec::new();
    for row in &report.rows {
        // One of several first worlds does show something.
        let is_chosen = |trace: &Trace| trace.steps.iter().any(|step| !step.choosing.is_empty());
        let at_once = row.trace.as_ref().is_some_and(|trace| trace.is_empty() && !is_chosen(trace));
        if row.kind.is_some_and(PropertyKind::is_reach) && row.verdict == Verdict::Reached && at_once {
            let message =
                format!("`{}` is true before anything happens, so reaching it shows nothing", row.property);
            out.push(Diagnostic::warning(codes::V0734, row.span, message).label("true in the initial world"));
        }
    }
    let stays =
        !report.work.counts_zones && report.work.distinct == 1 && report.limits.contains(&Limit::Constraint);
    if let (Some(constraint), true) = (check.constraints.first(), stays) {
        let message = "this constraint is false in the initial world, so nothing was explored";
        out.push(
            Diagnostic::warning(codes::V0735, constraint.body.span, message)
                .label("false before anything happens"),
        );
    }
    out
}

/// Source text on one line.
fn one_line(session: &Session, span: Span) -> String {
    verdi_syntax::one_line(session.files.slice(span))
}
