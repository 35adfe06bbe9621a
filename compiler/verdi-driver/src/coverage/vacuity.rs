//! Warnings about vacuous claims and about code that no check runs.

use super::collector::CoverageCollector;
use super::index::Index;
use super::points::{DrawKind, FunctionPoint};
use super::report::{FunctionKind, RuleState};
use super::rules::{self, Trigger};
use super::source::CountSource;
use crate::results::{CheckReport, Limit, Verdict};
use crate::session::Session;
use crate::trace::Trace;
use verdi_core::{Program, PropertyKind};
use verdi_diagnostics::{Code, Diagnostic, codes};
use verdi_hir::hir;
use verdi_search::recording::Counts;

/// The most warnings with the same code.
const EACH_MAX: usize = 3;

/// The warnings about all checks together.
pub fn warnings(session: &Session, collector: &CoverageCollector) -> Vec<Diagnostic> {
    let mut out = Vec::new();
    push_first(&mut out, codes::V0730, implications(session, collector));
    push_first(&mut out, codes::V0731, draws(session, collector));
    push_first(&mut out, codes::V0732, handlers(session, collector));
    push_first(&mut out, codes::V0733, rules(collector));
    push_first(&mut out, codes::V0736, unsupported_handlers(session, collector));
    out
}

/// Whether everything in a program whose absence is warned of has happened: in earlier checks, or according to these counts.
pub(super) fn rules_out_warnings(earlier: &CoverageCollector, program: &Program, counts: &Counts) -> bool {
    let points = &earlier.points;
    let index = Index::new(program, points, Some(counts));
    let happened = |before: u64, place: &CountSource, event: &CountSource| {
        before > 0 || index.count(place).is_none() || index.count(event) > Some(0)
    };
    let mut implications = points.implications.iter().zip(&earlier.implications);
    let mut draws = points.draws.iter().zip(&earlier.draws);
    let mut handlers = points.functions.iter().zip(&earlier.functions).filter(|(point, _)| is_handler(point));
    handlers.all(|(point, tally)| happened(tally.ran.unwrap_or(0), &point.counter, &point.counter))
        && implications.all(|(point, (_, applied))| happened(*applied, &point.evaluated, &point.applied))
        && draws.all(|(point, (_, drawn))| happened(*drawn, &point.evaluated, &point.drawn))
        && (rules::rules(program, Some(counts)).iter())
            .all(|(id, rule)| rule.state != RuleState::NeverEnabled || !points.is_own_rule(program, *id))
}

fn is_handler(point: &FunctionPoint) -> bool {
    point.kind == FunctionKind::Handler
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

fn implications(session: &Session, collector: &CoverageCollector) -> Vec<Diagnostic> {
    let counted = collector.points.implications.iter().zip(&collector.implications);
    let vacuous =
        counted.filter(|(_, (tally, applied))| tally.is_known() && tally.ran > Some(0) && *applied == 0);
    vacuous
        .map(|(point, _)| {
            let left = one_line(session, point.left);
            Diagnostic::warning(
                codes::V0730,
                point.left,
                format!("`{left}` is never true, so this claims nothing"),
            )
            .label("never true in any world that the checks reach")
        })
        .collect()
}

fn draws(session: &Session, collector: &CoverageCollector) -> Vec<Diagnostic> {
    let counted = collector.points.draws.iter().zip(&collector.draws);
    let empty = counted.filter(|(_, (tally, drawn))| tally.is_known() && tally.ran > Some(0) && *drawn == 0);
    empty
        .filter(|(point, _)| !session.is_library(point.source.file))
        .map(|(point, _)| {
            let source = one_line(session, point.source);
            let (message, label) = match point.kind {
                DrawKind::Collection => (
                    format!("`{source}` is always empty, so this `forall` claims nothing"),
                    "nothing is drawn here",
                ),
                DrawKind::Filter => (
                    format!("`{source}` is never true, so this `forall` claims nothing"),
                    "no element passes this filter",
                ),
                DrawKind::Binder => (
                    format!("`{source}` is always empty, so this property claims nothing"),
                    "nothing is drawn here",
                ),
                DrawKind::Nodes => (
                    format!("`{source}` is always empty, so this claims nothing about its nodes"),
                    "nothing is drawn here",
                ),
            };
            Diagnostic::warning(codes::V0731, point.source, message).label(label)
        })
        .collect()
}

fn handlers(session: &Session, collector: &CoverageCollector) -> Vec<Diagnostic> {
    let counted = collector.points.functions.iter().zip(&collector.functions);
    let idle = counted.filter(|(point, tally)| {
        // The subject of a transformer has a hidden timer even if it only has guarded calls, which never use
        // it.
        let is_shown = is_handler(point) && !point.resumes;
        is_shown && tally.is_idle() && !is_explained(session, point) && !is_offered(session, point)
    });
    idle.map(|(point, _)| {
        Diagnostic::warning(codes::V0732, point.span, format!("`{}` never ran", point.name))
            .label("no check makes this handler run")
    })
    .collect()
}

/// Handlers for events that none of the checks' networks cause.
fn unsupported_handlers(session: &Session, collector: &CoverageCollector) -> Vec<Diagnostic> {
    let counted = collector.points.functions.iter().zip(&collector.trigger_support);
    let denied = counted.filter(|(point, chance)| {
        is_handler(point)
            && !chance.given
            && !chance.denied.is_empty()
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

fn rules(collector: &CoverageCollector) -> Vec<Diagnostic> {
    let idle = collector
        .rules
        .values()
        .filter(|rule| rule.count.state == RuleState::NeverEnabled && rule.tally.is_idle() && rule.is_own);
    idle.map(|rule| {
        let count = &rule.count;
        let message = format!("the rule `{}` of `{}` could never fire", count.name, count.network);
        Diagnostic::warning(codes::V0733, count.span, message)
            .label("not enabled in any world that the checks reach")
    })
    .collect()
}

/// The warnings about one check.
pub fn check_warnings(check: &hir::Check, report: &CheckReport) -> Vec<Diagnostic> {
    let mut out = Vec::new();
    for row in &report.rows {
        // One of several first worlds does show something.
        let is_chosen = |trace: &Trace| trace.steps.iter().any(|step| !step.choosing.is_empty());
        let at_once = row.trace.as_ref().is_some_and(|trace| trace.is_empty() && !is_chosen(trace));
        if row.kind == Some(PropertyKind::Reach) && row.verdict == Verdict::Reached && at_once {
            let message =
                format!("`{}` is true before anything happens, so reaching it shows nothing", row.property);
            out.push(Diagnostic::warning(codes::V0734, row.span, message).label("true in the initial world"));
        }
    }
    let stays = report.work.distinct == 1 && report.limits.contains(&Limit::Constraint);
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
fn one_line(session: &Session, span: verdi_diagnostics::Span) -> String {
    verdi_syntax::one_line(session.files.slice(span))
}
