//! Seeded random runs.

use super::{OnStep, RunReport};
use crate::Error;
use crate::check::evidence::explain_world;
use crate::check::prepare::{lowering_options, prepare};
use crate::limits::{budget, stopped_by};
use crate::options::CheckOptions;
use crate::reporter::Reporter;
use crate::session::Session;
use crate::trace::{Builder, Ending, Layer, fault_text};
use verdi_core::PropertyKind;
use verdi_explore::{Walk, WalkEnd};
use verdi_hir::hir;
use verdi_interp::Interp;
use verdi_machine::{Machine, Meter, Model, resident_bytes};

/// Runs the system of a check with random choices, until a property is violated, `options.steps` steps are taken, or a limit is
/// reached.
///
/// # Errors
/// The options name a network that does not exist.
pub fn run_random(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
    reporter: &dyn Reporter,
    on_step: OnStep<'_>,
) -> Result<RunReport, Error> {
    let lowering = lowering_options(session, options)?;
    let prepared = prepare(session, check, &lowering)?;
    let machine = Machine::new(Interp::new(prepared.lowered.program));
    let mut budget = budget(options.time, options.memory, 1, reporter);
    // The trace gets half of what is left: its text may take as much again.
    budget.memory.iter_mut().for_each(|limit| limit.bytes = limit.ceiling.midpoint(resident_bytes()));
    let run = RandomRun {
        session,
        machine: &machine,
        builder: Builder::new(&machine),
        ending: Ending::default(),
        meter: Meter::new(budget),
        report: RunReport::new(check, prepared.network),
    };
    Ok(run.finish(options, on_step))
}

struct RandomRun<'a> {
    session: &'a Session,
    machine: &'a Machine,
    builder: Builder<'a>,
    /// The explanation of the first violation.
    ending: Ending,
    meter: Meter,
    report: RunReport,
}

impl RandomRun<'_> {
    fn finish(mut self, options: &CheckOptions, on_step: OnStep<'_>) -> RunReport {
        match Walk::new(self.machine, options.seed) {
            Err(fault) => {
                self.report.stop_reason =
                    format!("the first world cannot be computed: {}", fault_text(&fault));
            }
            Ok(walk) => self.walk(walk, options.steps as usize, on_step),
        }
        self.report.trace =
            self.builder.finish(if self.report.is_cut_short { Layer::All } else { options.layer });
        self.report.trace.ending = self.ending;
        self.report
    }

    fn walk(&mut self, mut walk: Walk<'_, Machine>, steps_max: usize, on_step: OnStep<'_>) {
        self.check_world();
        on_step(&self.report, self.builder.trace());
        while self.report.violated.is_empty() && self.builder.trace().len() < steps_max {
            if let (Err(limit), None) = (self.meter.poll(), walk.end()) {
                let what = stopped_by(limit);
                self.report.stop_reason =
                    format!("the run {what} after {} steps", self.builder.trace().len());
                self.report.is_cut_short = true;
                return;
            }
            let Some(choice) = walk.next() else { break };
            self.builder.step(&choice);
            self.check_world();
            on_step(&self.report, self.builder.trace());
        }
        self.report.stop_reason = match walk.end() {
            _ if !self.report.violated.is_empty() => "the run stopped because a property failed".to_owned(),
            Some(end) => end_text(end),
            None => format!("the run stopped after {} steps", self.builder.trace().len()),
        };
        if let Some(WalkEnd::Fault(..)) = walk.end() {
            self.report.violated.push(PropertyKind::NO_FAULT.into());
        }
    }

    /// Evaluates the invariants and `reaches` claims in the last world.
    fn check_world(&mut self) {
        let Some(world) = self.builder.world() else { return };
        for (id, property) in &self.machine.program().properties {
            let is_reach = match property.kind {
                PropertyKind::Invariant => false,
                PropertyKind::Reach => true,
                PropertyKind::NoFault
                | PropertyKind::NoDeadlock
                | PropertyKind::LeadsTo
                | PropertyKind::Eventually(_) => continue,
            };
            let name = property.name.to_string();
            match (is_reach, self.machine.holds(id, world)) {
                (_, Err(fault)) => {
                    self.ending.headline = format!("`{name}` has a runtime error: {}", fault_text(&fault));
                    self.report.violated.push(PropertyKind::NO_FAULT.into());
                }
                (false, Ok(false)) => {
                    if self.ending.headline.is_empty() {
                        self.ending = explain_world(self.machine, &self.session.files, id, world);
                    }
                    self.report.violated.push(name);
                }
                (true, Ok(true)) if self.report.reached.iter().all(|(reached, _)| *reached != name) => {
                    self.report.reached.push((name, self.builder.trace().len()));
                }
                (false, Ok(true)) | (true, Ok(_)) => {}
            }
        }
    }
}

fn end_text(end: &WalkEnd) -> String {
    match end {
        WalkEnd::Deadlock => "the run ended because no rule is enabled".into(),
        WalkEnd::HeldBack(_) => "the run ended because the bounds prevent every further step".into(),
        WalkEnd::Depth => "the run ended at the bound on depth".into(),
        WalkEnd::Constraint => "the run ended because the constraint is false".into(),
        WalkEnd::Fault(fault, _) => format!("the run ended in a runtime error: {}", fault_text(fault)),
    }
}
