//! Repeats a check with more exact time: with `clocks` if it relies on a timer that is restarted, and with
//! half the tick if it compares instants.

use super::{FollowUp, is_pass};
use crate::check::prepare::prepare;
use crate::check::request::Request;
use crate::check::{self, time};
use crate::notes::Note;
use crate::numbers::alternatives;
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::results::{CheckReport, Row, Verdict};
use std::collections::BTreeSet;
use verdi_core::{
    DataStyle, Expect, Micros, NodeAction, Operand, Program, PropertyKind, Stmt, StmtKind, TICK,
};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir::{self, ClaimKind};
use verdi_hir::lower;

/// The most worlds of a repeated check. They take about a second at most.
const WORLDS_MAX: u64 = 100_000;

impl FollowUp<'_> {
    /// A warning for each liveness property that relies on a restarted timer, and fails with `clocks`.
    pub(super) fn restarts(self, report: &mut CheckReport) -> Vec<Diagnostic> {
        let program = self.result.machine.program();
        if self.result.graph.needs_timers.is_empty() {
            return Vec::new();
        }
        let timed = hir::Check { clocks: Some(hir::Clocks::bare(self.check.span)), ..self.check.clone() };
        let rows =
            self.repeat(timed, &lower::Options { clocks: Default::default(), ..self.lowering.clone() });

        let mut warnings = Vec::new();
        for (id, timers) in &self.result.graph.needs_timers {
            let property = &program.properties[*id];
            let names = BTreeSet::from_iter(
                timers.iter().map(|timer| format!("`{}`", program.timers[*timer as usize].name)),
            );
            let timers = alternatives(names.iter()).unwrap_or_default();
            match rows.iter().find(|row| row.property == property.name) {
                Some(row) if is_pass(row) => {}
                Some(row) if row.verdict == Verdict::Violated => {
                    let message =
                        format!("this holds only if {timers} fires although it is restarted forever");
                    let warning = Diagnostic::warning(codes::V0752, property.span, message)
                        .label("violated once time is modelled");
                    warnings.push(warning.note(format!("add `clocks` to \"{}\"", self.check.title)));
                }
                Some(_) | None => {
                    report.notes.push(Note::RestartsUndecided { property: property.name.to_string(), timers })
                }
            }
        }
        warnings
    }

    /// The warning about a pass that half the tick turns into a violation.
    pub(super) fn coarse_tick(self, report: &mut CheckReport) -> Option<Diagnostic> {
        let program = self.result.machine.program();
        let clocks = program.clocks.as_ref()?;
        let has_tick = self.check.clocks.as_ref()?.tick.is_some() || self.lowering.clocks.tick.is_some();
        if has_tick || clocks.step % 2 != 0 || !self.uses_instants(program) {
            return None;
        }

        let mut lowering = self.lowering.clone();
        lowering.clocks.tick = Some(clocks.step / 2);
        if let Some(ticks) = time::ticks_max(program) {
            lowering.bounds.retain(|bound| bound.rule != TICK);
            lowering.bounds.push(lower::ExtraBound {
                rule: TICK.into(),
                limit: ticks.saturating_mul(2),
                per_node: false,
            });
        }
        let mut rows = self.repeat(self.check.clone(), &lowering);
        // The implicit `no_fault` has no row while it holds.
        rows.retain(|row| match report.rows.iter().find(|own| own.property == row.property) {
            Some(own) => is_pass(own),
            None => row.kind == Some(PropertyKind::NoFault) && row.expect == Expect::Holds,
        });

        let tick = Micros::exact(clocks.step / 2).to_string();
        let Some(violated) = rows.iter().find(|row| row.verdict == Verdict::Violated) else {
            if rows.is_empty() || !rows.iter().all(is_pass) {
                report.notes.push(Note::ShorterTickUndecided { tick });
            }
            return None;
        };
        let message = format!("`{}` is violated with `tick: {tick}`", violated.property);
        let warning = Diagnostic::warning(codes::V0753, clocks.span, message)
            .label(format!("time passes in steps of {} here", Micros::exact(clocks.step)));
        let bound = if time::ticks_max(program).is_some() { ", and double `bound tick`" } else { "" };
        Some(warning.note(format!(
            "to see the run, add `tick: {tick}` to the `clocks` of \"{}\"{bound}",
            self.check.title
        )))
    }

    /// Whether the user's code computes an instant. Timers alone cannot tell a moment between two ticks.
    fn uses_instants(self, program: &Program) -> bool {
        let mut own =
            program.functions.values().filter(|function| !self.session.is_library(function.span.file));
        own.any(|function| {
            let mut assigned = function
                .body
                .walk()
                .filter(|stmt| !self.session.is_library(stmt.span.file))
                .filter_map(Stmt::assigns);
            assigned.any(|local| program.types.style(function.locals[local].ty) == Some(DataStyle::Time))
        })
    }

    /// The verdicts of a short search of a variant of the check. There are none if it is refused.
    fn repeat(self, mut check: hir::Check, lowering: &lower::Options) -> Vec<Row> {
        check.claims.retain(|claim| !matches!(claim.kind, ClaimKind::Refines(..)));
        let options = CheckOptions { worlds_max: Some(WORLDS_MAX), ..CheckOptions::default() };
        let mut request =
            Request { wants_advice: false, ..Request::new(&options, &Unobserved).for_check(&check) };
        request.base.budget = self.request.base.budget.clone();
        request.base.memory_max = self.request.base.memory_max;

        let Ok(Ok(prepared)) = request.base.budget.spend(|| prepare(self.session, &check, lowering)) else {
            return Vec::new();
        };
        let checked = check::run(self.session, &check, prepared, &request, &options, &mut Unobserved);
        checked.map(|checked| checked.report.rows).unwrap_or_default()
    }
}

struct Unobserved;

impl Reporter for Unobserved {
    fn takes_advice(&self) -> bool {
        false
    }
}

/// The declared timers whose time one step may begin anew, in a program without clocks: by `start … after`,
/// or by `stop` and `start`. Such a timer stays armed, so fairness lets it fire.
pub(in crate::check) fn restarted_timers(program: &Program) -> BTreeSet<u32> {
    if program.clocks.is_some() {
        return BTreeSet::new();
    }
    let dispatchers =
        program.kinds.values().flat_map(|kind| [kind.on_input, kind.on_message, kind.on_timeout]).flatten();

    let mut timers = program.restarted_timers.clone();
    for handler in dispatchers.flat_map(|func| &program.functions[func].body.stmts) {
        let own = || std::iter::once(handler).chain(handler.blocks().flat_map(|block| block.walk()));
        let called = program.with_callees(own().filter_map(Stmt::callee));

        let mut started = BTreeSet::new();
        let mut stopped = BTreeSet::new();
        for stmt in own().chain(called.into_iter().flat_map(|func| program.functions[func].body.walk())) {
            match stmt.kind {
                StmtKind::Node(NodeAction::StartTimer(Operand::Const(timer))) => {
                    started.insert(program.consts[timer].value.tag())
                }
                StmtKind::Node(NodeAction::StopTimer(Operand::Const(timer))) => {
                    stopped.insert(program.consts[timer].value.tag())
                }
                _ => continue,
            };
        }
        timers.extend(&started & &stopped);
    }
    timers.retain(|timer| !program.timers[*timer as usize].ends_waits());
    timers
}
