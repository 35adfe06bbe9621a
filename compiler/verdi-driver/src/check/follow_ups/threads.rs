//! Threads that hang, and threads that a crash ends for good.

use super::pass::{FollowUp, is_pass, withdraw};
use super::places::places;
use crate::check::advice::never::Record;
use crate::check::advice::never::events::{Event, Support, support};
use crate::check::ledger::exact_worlds_max;
use crate::check::reductions::Reductions;
use crate::check::request::Wanted;
use crate::check::rules::{NetworkFault, gives_inputs};
use crate::check::search::doubts::is_disconnect;
use crate::check::search::target::phase_title;
use crate::check::verdict::bound_text;
use crate::notes::{GapNote, Note, stop_reason};
use crate::reporter::Reporter;
use crate::results::CheckReport;
use crate::trace::trace_of;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use verdi_core::{Bound, Context, Durability, Fairness, FieldRole, KindId, Program, PropertyKind, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Go, Hang, HangQuestion, HangsUnknown, Options, Stats, StopReason};
use verdi_machine::{Machine, Milestone};
use verdi_search::Searcher;

/// The search for hangs may visit so many worlds, or as many as the main search did.
const HANG_WORLDS: u64 = 500_000;

impl FollowUp<'_> {
    /// A warning for each `loop` whose thread a crash has ended at a node without `on reboot`.
    pub(super) fn lost_loops(self) -> Vec<Diagnostic> {
        let Some(record) = Record::of(self.result) else { return Vec::new() };
        let program = record.milestones.program();

        let mut warnings = Vec::new();
        for (id, kind) in &program.kinds {
            let loses_threads = kind
                .fields
                .values()
                .any(|it| it.role == FieldRole::Waits && it.durability == Durability::Volatile);
            let reboots = record.passed.contains(&Milestone::Crashed(id))
                && support(program, id, Event::Reboot) == Support::Allowed;
            if !loses_threads || !reboots {
                continue;
            }

            let begun = begun_waits(&record, id);
            let places =
                places(self.session, program).into_values().filter(|place| begun.contains(&place.span));
            let loops = places.filter_map(|place| place.unrestarted_loop);
            if let Some(lost) = loops.filter(|span| !self.session.is_library(span.file)).min() {
                let message =
                    format!("no `on reboot` starts this loop again after a crash of `{}`", kind.name);
                let warning =
                    Diagnostic::warning(codes::V0750, lost, message).label("a crash ends its thread");
                warnings
                    .push(warning.note(
                        "start the thread in `on reboot`, or write `on reboot {}` if this is intended",
                    ));
            }
        }
        warnings
    }

    /// The warning about a thread that hangs although the search has found no deadlock. If all threads hang,
    /// the pass is withdrawn.
    pub(super) fn hang(self, report: &mut CheckReport, reporter: &mut dyn Reporter) -> Option<Diagnostic> {
        let claim =
            report.rows.iter_mut().find(|row| row.kind == Some(PropertyKind::NoDeadlock) && is_pass(row))?;
        let machine = self.result.forgetful.as_ref().unwrap_or(&self.result.machine);
        let mut busy_places = BTreeMap::new();
        let mut idle_places = BTreeSet::new();
        for (ctor, place) in places(self.session, machine.program()) {
            if place.is_busy {
                busy_places.insert(ctor, place.input_handler);
            } else if !place.serves_call {
                idle_places.insert(ctor);
            }
        }
        if busy_places.is_empty() {
            return None;
        }

        let program = Arc::new(without_crashes_and_drops(machine.program()));
        let input_bounds = Vec::from_iter(
            (0..program.bounds.len()).filter(|at| gives_inputs(&program, program.bounds[*at].rule)),
        );
        let question = HangQuestion {
            busy_places: &busy_places,
            idle_places: &idle_places,
            input_bounds: &input_bounds,
            is_fault: &|choice| is_disconnect(&program, choice),
        };
        let stats = &self.result.outcome.stats;
        let worlds_max =
            if stats.is_abstract { exact_worlds_max(stats) } else { stats.visited().max(HANG_WORLDS) };
        let options = Options { worlds_max: Some(worlds_max), ..self.request.base.clone() };
        let wanted = Wanted { slices: false, ..self.request.reductions };
        let options = match Reductions::of(&program, self.request, wanted, self.check.span) {
            Ok(reductions) => reductions.with_own_symmetry(options),
            Err(_) => options,
        };

        let mut progress = |stats: &Stats| {
            reporter.progress(&phase_title(&self.check.title, &program, stats.phase), stats);
            Go::On
        };
        let found = options.budget.spend(|| Searcher::new(&program).hang(question, &options, &mut progress));
        reporter.done();
        match found.unwrap_or_else(|limit| Err(HangsUnknown::Stopped(limit.into()))) {
            Ok(hang) => {
                let hang = hang?;
                if hang.is_total {
                    let reason =
                        "all threads can hang, although other steps remain possible: see warning V0751";
                    withdraw(claim, reason.to_owned());
                }
                let warning = self.hang_warning(machine, &hang, &input_bounds);
                Some(warning.also(claim.span, "other steps remain possible, so this is not violated"))
            }
            Err(HangsUnknown::Stopped(reason @ (StopReason::Time | StopReason::Interrupted))) => {
                withdraw(claim, format!("{} before it could tell whether threads hang", stop_reason(reason)));
                None
            }
            Err(HangsUnknown::Bounds(bounds)) => {
                let limits = bounds.iter().map(|at| bound_text(&program, &program.bounds[*at])).collect();
                report.notes.push(Note::Gap(GapNote::HangsBeyond { limits }));
                None
            }
            Err(HangsUnknown::Stopped(reason)) => {
                report.notes.push(Note::Gap(GapNote::HangsUndecided(reason)));
                None
            }
        }
    }

    fn hang_warning(self, machine: &Machine, hang: &Hang, input_bounds: &[usize]) -> Diagnostic {
        let program = machine.program();
        let message = format!("a thread of `{}` can wait here forever", program.node_name(hang.node));
        let mut warning = Diagnostic::warning(codes::V0751, program.wait_spans[&hang.place][0], message)
            .label("it cannot continue unless a fault occurs");

        let trace = trace_of(machine, &hang.run, self.request.layer);
        let steps = trace.steps.iter().filter(|step| step.number > 0);
        let steps: String =
            steps.map(|step| format!("\n{}. {}", step.number, trace.headline(step))).collect();
        let when = if steps.is_empty() { "from the start" } else { "after these steps:" };
        warning = warning.note(format!("in \"{}\", it hangs {when}{steps}", self.check.title));

        let bounds = Vec::from_iter(input_bounds.iter().map(|at| bound_text(program, &program.bounds[*at])));
        if !bounds.is_empty() {
            warning = warning.note(format!(
                "it still hangs after as many extra inputs as {} allows; more were not tried",
                bounds.join(", ")
            ));
        }
        warning
    }
}

/// The waits that the nodes of a kind have begun.
fn begun_waits(record: &Record<'_>, kind: KindId) -> BTreeSet<Span> {
    let functions =
        record.milestones.program().functions.iter().filter(|(_, it)| it.context == Context::Node(kind));
    let all = functions
        .flat_map(|(func, it)| it.body.walk().filter_map(move |stmt| record.milestones.at(func, stmt)));
    let begun = all.filter_map(|milestone| match milestone {
        Milestone::WaitBegan(span) if record.passed.contains(&milestone) => Some(span),
        _ => None,
    });
    begun.collect()
}

/// The search for hangs follows no fault. Bounds of 0 keep the worlds after the commonest ones out of its
/// graph.
fn without_crashes_and_drops(program: &Program) -> Program {
    let mut healthy = program.clone();
    for (id, rule) in program.network.rules.iter().filter(|(_, rule)| rule.fairness == Fairness::None) {
        if matches!(NetworkFault::of(program, id), Some(NetworkFault::Crash | NetworkFault::Drop)) {
            healthy.bounds.push(Bound { rule: id, only: None, limit: 0, per_node: false, span: rule.span });
        }
    }
    healthy
}
