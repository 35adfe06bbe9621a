//! Repeats a check with `clocks` if it relies on a timer that is restarted.

use super::{FollowUp, is_pass};
use crate::check::prepare::prepare;
use crate::check::request::Request;
use crate::check::{self, Checked};
use crate::notes::{GapNote, Note};
use crate::numbers::alternatives;
use crate::options::{CheckOptions, ZoneUse};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Verdict};
use std::collections::BTreeSet;
use verdi_core::{NodeAction, Operand, Program, Stmt, StmtKind};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::hir::{self, ClaimKind};
use verdi_hir::lower;

/// The most worlds of a repeated check. They take about a second at most.
pub(super) const WORLDS_MAX: u64 = 100_000;

impl FollowUp<'_> {
    /// A warning for each liveness property that relies on a restarted timer, and fails with `clocks`.
    pub(super) fn restarts(self, report: &mut CheckReport) -> Vec<Diagnostic> {
        let program = self.result.machine.program();
        if self.result.graph.needs_timers.is_empty() {
            return Vec::new();
        }
        let timed = hir::Check { clocks: Some(hir::Clocks::bare(self.check.span)), ..self.check.clone() };
        let lowering = lower::Options { clocks: Default::default(), ..self.lowering.clone() };
        let rows = self.repeat(timed, &lowering, WORLDS_MAX).map(|it| it.report.rows).unwrap_or_default();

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
                Some(_) | None => report.notes.push(Note::Gap(GapNote::RestartsUndecided {
                    property: property.name.to_string(),
                    timers,
                })),
            }
        }
        warnings
    }

    /// A short search of a variant of the check, with ticks. `None` if it is refused.
    pub(super) fn repeat(
        self,
        mut check: hir::Check,
        lowering: &lower::Options,
        worlds_max: u64,
    ) -> Option<Checked> {
        check.claims.retain(|claim| !matches!(claim.kind, ClaimKind::Refines(..)));
        let options =
            CheckOptions { worlds_max: Some(worlds_max), zones: ZoneUse::Off, ..CheckOptions::default() };
        let mut request =
            Request { wants_advice: false, ..Request::new(&options, &Unobserved).for_check(&check) };
        request.base.budget = self.request.base.budget.clone();
        request.base.memory_max = self.request.base.memory_max;

        let prepared = request.base.budget.spend(|| prepare(self.session, &check, lowering)).ok()?.ok()?;
        check::run(self.session, &check, prepared, &request, &options, &mut Unobserved).ok()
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
