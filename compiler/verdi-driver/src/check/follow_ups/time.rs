//! Repeats a check with `clocks` if it relies on a timer that is restarted.

use super::pass::{FollowUp, WORLDS_MAX, is_pass, withdraw};
use crate::check::result::SearchResult;
use crate::check::rules::is_timeout;
use crate::check::search::doubts::restarted_timers;
use crate::numbers::alternatives;
use crate::results::{CheckReport, Row, Verdict};
use std::collections::BTreeSet;
use verdi_core::{Micros, Program, PropertyKind};
use verdi_explore::replay;
use verdi_hir::{hir, lower};

impl FollowUp<'_> {
    /// Withdraws the pass of each liveness property that relies on a restarted timer, unless it also passes
    /// with `clocks`.
    pub(super) fn doubt_restarts(self, report: &mut CheckReport) {
        let program = self.result.machine.program();
        if self.result.graph.needs_timers.is_empty() {
            return;
        }
        let timed = hir::Check { clocks: Some(hir::Clocks::bare(self.check.span)), ..self.check.clone() };
        let lowering = lower::Options { clocks: Default::default(), ..self.lowering.clone() };
        let rows = self.repeat(timed, &lowering, WORLDS_MAX).map(|it| it.rows).unwrap_or_default();

        for (id, timers) in &self.result.graph.needs_timers {
            let property = &program.properties[*id].name;
            if !rows.iter().any(|row| row.property == *property && is_pass(row)) {
                withdraw_for_timers(report, property, &timer_names(program, timers), "clocks");
            }
        }
    }

    /// Withdraws the pass of each invariant of settled worlds that fails if restarted timers cannot outrun
    /// their restarts, or that a short search cannot decide then. That takes limits on delay and lateness;
    /// the shortest timer stands in for the delay.
    pub(super) fn doubt_restarts_while_settling(self, report: &mut CheckReport) {
        let program = self.result.machine.program();
        let restarted = restarted_timers(program);
        let passes = |row: &&Row| row.kind == Some(PropertyKind::SettledInvariant) && is_pass(row);
        let claims = Vec::from_iter(report.rows.iter().filter(passes).map(|row| row.property.clone()));
        let fires = program.network.rules.keys().any(|rule| is_timeout(program, rule));
        let delay = program.timers.iter().map(|timer| timer.from_us as i64).filter(|us| *us > 0).min();
        let Some(delay) = delay.filter(|_| fires && !restarted.is_empty() && !claims.is_empty()) else {
            return;
        };

        let timed = hir::Check { clocks: Some(hir::Clocks::bare(self.check.span)), ..self.check.clone() };
        let clocks = lower::ClockArguments { delay: Some(delay), late: Some(0), ..Default::default() };
        let checked = self.repeat(timed, &lower::Options { clocks, ..self.lowering.clone() }, WORLDS_MAX);
        let rows = checked.as_ref().map_or(&[][..], |checked| &checked.rows);
        let clause = format!("clocks(delay: {}, late: 0s)", Micros::exact(delay));
        for own in report.rows.iter_mut().filter(|row| claims.contains(&row.property)) {
            let is_decided = |row: &Row| is_pass(row) || row.verdict == Verdict::Violated;
            if !rows.iter().any(|row| row.property == own.property && is_decided(row)) {
                let timers = timer_names(program, &restarted);
                let reason = format!(
                    "it may need {timers} to fire although it is restarted forever: add `{clause}` to decide it"
                );
                withdraw(own, reason);
            }
        }

        let Some(SearchResult { machine, outcome, .. }) = checked.map(|it| it.result) else {
            return;
        };
        for (property, answer) in machine.program().properties.values().zip(&outcome.answers) {
            let run = answer.run().filter(|_| claims.iter().any(|claim| *claim == property.name));
            let Some(world) = run.and_then(|run| replay(&machine, &run.choices).ok()?.pop()) else {
                continue;
            };

            let armed = (0..world.node_count()).flat_map(|node| world.node(node).armed());
            let names =
                BTreeSet::from_iter(armed.map(|timer| &machine.program().timers[*timer as usize].name));
            let mut unfired = restarted.clone();
            unfired.retain(|timer| names.contains(&program.timers[*timer as usize].name));
            if !unfired.is_empty() {
                withdraw_for_timers(report, &property.name, &timer_names(program, &unfired), &clause);
            }
        }
    }
}

/// Makes a pass inconclusive that needs some timers to fire. `clause` would model their durations.
fn withdraw_for_timers(report: &mut CheckReport, property: &str, timers: &str, clause: &str) {
    for row in report.rows.iter_mut().filter(|row| row.property == property && is_pass(row)) {
        let reason = format!(
            "it holds only if {timers} fires although it is restarted forever: add `{clause}` to decide it"
        );
        withdraw(row, reason);
    }
}

/// Some timers as alternatives: `` `a` or `b` ``.
fn timer_names(program: &Program, timers: &BTreeSet<u32>) -> String {
    let name = |timer: &u32| format!("`{}`", program.timers[*timer as usize].name);
    alternatives(BTreeSet::from_iter(timers.iter().map(name)).iter()).unwrap_or_default()
}
