//! `refines S under A`: searches a system for a step that corresponds to no steps of another.
//!
//! A transformer's `lift`, or the claim's `by { … }`, maps each world to a world of the other system.
//! `verdi_machine::RefinementMachine` defines a model in which a step without a counterpart there leads to a
//! world that violates the property `refines`.

mod calls;
mod carried;
mod mismatch;
mod specification;
mod words;

pub(super) use carried::{Carried, Extent, invariants as carried_invariants};
pub(crate) use mismatch::ending;

use super::evidence::{fault_ending, place};
use super::plan;
use super::reductions::worthwhile;
use super::request::Request;
use super::verdict::{PropertyVerdict, limits, verdict_of};
use crate::internal::assert_verified;
use crate::notes::{Note, ProofNote, stop_reason};
use crate::results::{CheckReport, Limit, Row, Verdict, Work};
use crate::trace::{Ending, Layer, Trace, fault_text, trace_of};
use smol_str::{SmolStr, format_smolstr};
use std::ops::ControlFlow::{self, Break, Continue};
use std::sync::Arc;
use verdi_core::reduce::symmetry_of_refinement;
use verdi_core::{Expect, FieldRole, MappingSource, Program, Property, PropertyId, PropertyKind};
use verdi_diagnostics::Files;
use verdi_explore::{
    Answer, Coverage, FaultSite, Feature, Go, Options, Order, Outcome, Plan, Run, Stats, StopReason, Turn,
};
use verdi_hir::lower::Refinement;
use verdi_interp::Interp;
use verdi_machine::{Fired, Machine, Model, RefinementMachine, RefinementWorld};
use verdi_search::jit;

/// The positions of the properties in [`with_refinement_properties`].
const REFINES: u32 = 0;
const NO_FAULT: u32 = 1;

/// The variants of the search: the fast one with symmetry and without, and the reference search.
const SYMMETRIC: usize = 0;
const PLAIN: usize = 1;
const REFERENCE: usize = 2;

/// The result for a refinement claim.
pub(super) struct RefinementResult {
    row: Row,
    /// The run to a runtime error of the system or of the mapping, if the search has met one.
    fault: Option<Trace>,
    notes: Vec<Note>,
    limits: Vec<Limit>,
    work: Work,
    /// The limit that has stopped the search.
    pub(super) stopped: Option<StopReason>,
    /// The invariants of the subject that hold for the transformed system because the claim does, with the reason.
    carried: Vec<(SmolStr, String)>,
}

/// Decides a refinement claim with a variant of its search, or continues with the variant that has to.
pub(super) async fn decide(
    (program, refinement, variant): (&Program, &Refinement, usize),
    request: &Request,
    files: &Files,
    turn: &Turn,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> ControlFlow<RefinementResult, usize> {
    assert_verified(&refinement.subject);
    let program = Arc::new(with_refinement_properties(program, refinement));
    let subject = Arc::new(refinement.subject.clone());
    let (machine, subject_machine) = (Machine::new(jit(&program)), Machine::new(jit(&subject)));
    let refining = refining(&machine, &subject_machine, refinement);
    let facts = [(Feature::Refinement, true), (Feature::History, program.keeps_trace)];
    let plan = Plan::new(plan::requested(request, request.reductions).into_iter().chain(facts));

    let general = Options { background: vec![PropertyId::from_u32(NO_FAULT)], ..request.base.clone() };
    let outcome = if request.is_fast() && variant != REFERENCE {
        let lift = refinement.mapping.lift().filter(|_| variant == SYMMETRIC && plan.uses(Feature::Symmetry));
        let groups = lift.map(|lift| symmetry_of_refinement(&program, lift, &refinement.subject));
        let options = Options { interchangeable: worthwhile(&groups.unwrap_or_default()), ..general };
        match find_mismatch((&refining, &machine), &program, turn, &options, progress).await {
            Break(outcome) => outcome,
            Continue(variant) => return Continue(variant),
        }
    } else {
        let search = match general.search {
            Order::DepthFirst if program.depth_max.is_none() => Order::BreadthFirst,
            ref order => order.clone(),
        };
        verdi_search::reference_refinement(&refining, &Options { search, ..general }, progress)
    };

    let refines = PropertyId::from_u32(REFINES);
    let PropertyVerdict { mut verdict, mut expected, mut reason } = verdict_of(&program, &outcome, refines);
    let faulting = outcome.answers[NO_FAULT as usize].run();
    let fault = faulting.and_then(|run| trace_of_fault(&machine, files, run, request.layer));
    if verdict != Verdict::Violated && fault.is_some() {
        verdict = Verdict::Inconclusive;
        expected = false;
        reason = Some("a run ends in a runtime error: see `no_fault`".to_owned());
    }
    let trace = match &outcome.answers[REFINES as usize] {
        Answer::Found(run) => {
            let mut trace = trace_of(&machine, &run.choices, request.layer);
            trace.ending = ending("the last step", &machine, &refining, run, refinement);
            Some(trace)
        }
        Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => None,
    };
    let mut row = Row { reason, trace, ..Row::new(&program.properties[refines], verdict, expected) };
    if let Some(run) = outcome.answers[REFINES as usize].run() {
        mismatch::weaken_if_doubtful(&mut row, &machine, &refining, run);
    }
    let limits = limits(&program, &outcome.coverage);
    // The search for the other properties says what goes with them.
    let is_own =
        |feature| plan.left_out.iter().any(|it| (it.feature, it.obstacle) == (feature, Feature::Refinement));
    let mut notes = plan::notes(&plan, is_own);
    if matches!(verdict, Verdict::Exhaustive | Verdict::Bounded) {
        match &refinement.mapping.source {
            MappingSource::Lift(_) => notes.push(theorem(refinement, &program, outcome.stats.transitions)),
            MappingSource::Fields(mapping) => notes.extend(specification::notes(&refining, mapping)),
        }
    }

    let work = Work::of(&outcome.stats);
    let stopped = if let Coverage::Stopped(reason) = outcome.coverage { Some(reason) } else { None };
    Break(RefinementResult { row, fault, notes, limits, work, stopped, carried: Vec::new() })
}

/// Whether all claims of a program are invariants that one of some refinements carries if it holds.
pub(super) fn may_carry_all(
    refinements: &[Refinement],
    program: &Program,
    implicit: Option<PropertyId>,
) -> bool {
    let mut subjects = refinements.iter().filter_map(|refinement| refinement.with_invariants.as_ref());
    subjects.any(|subject| {
        let is_of_subject = |name: &SmolStr| subject.properties.values().any(|it| it.name == *name);
        program.properties.iter().all(|(id, property)| Some(id) == implicit || is_of_subject(&property.name))
    })
}

/// The result for a claim whose search was abandoned.
pub(super) fn stopped(refinement: &Refinement, reason: StopReason) -> RefinementResult {
    let row = Row {
        reason: Some(stop_reason(reason)),
        ..Row::new(&claim(refinement), Verdict::Inconclusive, false)
    };
    RefinementResult {
        row,
        fault: None,
        notes: Vec::new(),
        limits: Vec::new(),
        work: Work::default(),
        stopped: Some(reason),
        carried: Vec::new(),
    }
}

/// Adds a row for a refinement claim that a replayed run violates, or for the runtime error of its mapping.
pub(super) fn replay(
    machine: &Machine,
    refinement: &Refinement,
    run: &Run,
    files: &Files,
    layer: Layer,
    rows: &mut Vec<Row>,
) {
    let subject_machine = Machine::new(Interp::new(refinement.subject.clone()));
    let refining = refining(machine, &subject_machine, refinement);

    let mut reached = refining.initial();
    let mut length = 0;
    while let Some(world) = reached.as_ref().ok().filter(|world| !world.broken) {
        reached = match run.choices.get(length).map(|choice| refining.fire(world, choice)) {
            Some(Fired::World(after)) => Ok(after),
            Some(Fired::Fault(fault)) => Err(fault),
            Some(Fired::TooManyPackets) | None => return,
        };
        length += 1;
    }

    let fault = reached.err().map(|fault| (fault, FaultSite::Step));
    let prefix = Run { choices: run.choices[..length].to_vec(), fault };
    if let Some(trace) = trace_of_fault(machine, files, &prefix, layer) {
        return add_fault(machine.program(), trace, rows);
    }

    let mut trace = trace_of(machine, &prefix.choices, layer);
    trace.ending = ending("the last step", machine, &refining, &prefix, refinement);
    let expected = refinement.expect == Expect::Violates;
    let mut row = Row { trace: Some(trace), ..Row::new(&claim(refinement), Verdict::Violated, expected) };
    mismatch::weaken_if_doubtful(&mut row, machine, &refining, &prefix);
    rows.push(row);
}

/// The trace of a run that ends in a runtime error. `None` if it has none.
fn trace_of_fault(machine: &Machine, files: &Files, run: &Run, layer: Layer) -> Option<Trace> {
    let (fault, site) = run.fault.as_ref()?;
    let is_of_mapping = *site == FaultSite::Step && machine.replay(&run.choices).is_ok();

    let mut trace = trace_of(machine, &run.choices, layer);
    trace.ending = if is_of_mapping {
        let headline = format!("the refinement mapping has a runtime error here: {}", fault_text(fault));
        Ending::new(headline, vec![place(files, fault.span)])
    } else {
        fault_ending(machine.program(), files, run)?
    };
    Some(trace)
}

/// Lets a run violate the `no_fault` of a program, unless the rows have such a run already.
fn add_fault(program: &Program, trace: Trace, rows: &mut Vec<Row>) {
    for property in program.properties.values().filter(|it| it.kind == PropertyKind::NoFault) {
        rows.retain(|row| row.kind != Some(PropertyKind::NoFault) || row.verdict == Verdict::Violated);
        if rows.iter().all(|row| row.kind != Some(PropertyKind::NoFault)) {
            let row = Row::new(property, Verdict::Violated, property.expect == Expect::Violates);
            rows.push(Row { trace: Some(trace.clone()), ..row });
        }
    }
}

/// The world at the end of a run. `None` if the first world or a step fails.
fn last_world(refining: &RefinementMachine<'_>, run: &Run) -> Option<RefinementWorld> {
    let mut world = refining.initial().ok()?;
    for choice in &run.choices {
        let Fired::World(after) = refining.fire(&world, choice) else { return None };
        world = after;
    }
    Some(world)
}

impl RefinementResult {
    pub(super) fn has_passed(&self) -> bool {
        matches!(self.row.verdict, Verdict::Exhaustive | Verdict::Bounded)
    }

    /// What the search for the claim has covered.
    pub(super) fn extent(&self) -> Extent {
        Extent { worlds: self.work.distinct, limits: self.limits.clone() }
    }

    pub(super) fn carry(&mut self, (invariants, note): Carried) {
        self.carried = invariants;
        self.notes.extend(note);
    }

    /// Removes the carried invariants from a program, so that a search need not evaluate them.
    pub(super) fn drop_carried(&self, program: &mut Program) {
        for property in program.properties.values_mut().filter(|property| self.carries(property).is_some()) {
            property.parts.clear();
        }
    }

    /// Why a property holds, if it is a carried invariant.
    fn carries(&self, property: &Property) -> Option<&str> {
        let is_invariant = property.kind == PropertyKind::Invariant && property.expect == Expect::Holds;
        let found = self.carried.iter().find(|(name, _)| is_invariant && *name == property.name);
        found.map(|(_, reason)| reason.as_str())
    }

    /// Whether the search for the claim has decided every property of a program: all are carried invariants, except for
    /// the implicit `no_fault`, which that search has checked too.
    pub(super) fn decides_all(&self, program: &Program, implicit: Option<PropertyId>) -> bool {
        let mut properties = program.properties.iter();
        program.observers.is_empty()
            && properties.all(|(id, property)| Some(id) == implicit || self.carries(property).is_some())
    }

    /// Adds a row for each carried invariant to a report.
    pub(super) fn report_carried(&self, program: &Program, report: &mut CheckReport) {
        report.work = self.work;
        for property in program.properties.values().filter(|property| self.carries(property).is_some()) {
            report.rows.push(Row {
                property: property.name.to_string(),
                kind: Some(property.kind),
                span: property.span,
                ..self.row.clone()
            });
        }
    }

    /// Adds the claim and its runtime error to a report, and the reason to the rows of carried invariants.
    pub(super) fn add_to_report(self, program: &Program, may_time_stop: bool, report: &mut CheckReport) {
        for row in &mut report.rows {
            let mut properties = program.properties.values();
            let property = properties.find(|property| *property.name == *row.property);
            if let Some(reason) = property.and_then(|property| self.carries(property)) {
                // The search of the system itself may have begun before the refinement had ended.
                if row.verdict == Verdict::Inconclusive && !may_time_stop {
                    *row = Row { verdict: self.row.verdict, expected: true, reason: None, ..row.clone() };
                    row.searched_within.clear();
                }
                row.reason.get_or_insert_with(|| reason.to_owned());
            }
        }
        let new: Vec<Limit> =
            self.limits.into_iter().filter(|limit| !report.limits.contains(limit)).collect();
        report.limits.extend(new);
        report.rows.push(self.row);
        if let Some(trace) = self.fault {
            add_fault(program, trace, &mut report.rows);
        }
        report.notes.extend(self.notes);
    }
}

/// Runs the fast search. Continues with another variant if its outcome does not count.
async fn find_mismatch(
    (refining, machine): (&RefinementMachine<'_>, &Machine),
    program: &Arc<Program>,
    turn: &Turn,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> ControlFlow<Outcome, usize> {
    let refines = (program, PropertyId::from_u32(REFINES));
    let mut outcome =
        verdi_search::fast_refinement((refining, machine), refines, turn, options, progress).await;
    if matches!(outcome.coverage, Coverage::Stopped(StopReason::Asymmetry(_))) {
        return Continue(PLAIN);
    }
    if let Answer::Found(run) = &mut outcome.answers[REFINES as usize] {
        append_violating_step(refining, run);
    }
    if let Answer::Found(run) = &mut outcome.answers[NO_FAULT as usize] {
        append_faulting_step(refining, run);
    }

    // The fast search has also checked the steps of the worlds at the bound on depth. A run that needs such a
    // step is not within the bound, so the reference search decides.
    let mut runs = outcome.answers.iter().filter_map(Answer::run);
    let is_within = runs.all(|run| program.depth_max.is_none_or(|most| run.choices.len() as u64 <= most));
    if is_within { Break(outcome) } else { Continue(REFERENCE) }
}

/// Appends the step that violates the claim: the fast search finds only the world before it. The run stays as it is if
/// the first world itself is at fault.
fn append_violating_step(refining: &RefinementMachine<'_>, run: &mut Run) {
    let Some(world) = last_world(refining, run) else { return };
    let violates = |choice: &_| matches!(refining.fire(&world, choice), Fired::World(after) if after.broken);
    run.choices.extend(refining.choices(&world).enabled.into_iter().find(violates));
}

/// Appends the step after which the mapping has a runtime error. To the fast search, that is an error of the
/// claim in the world before it.
fn append_faulting_step(refining: &RefinementMachine<'_>, run: &mut Run) {
    let Some((_, FaultSite::Property(_))) = run.fault else { return };
    let Some(world) = last_world(refining, run) else {
        run.fault = run.fault.take().map(|(fault, _)| (fault, FaultSite::Step));
        return;
    };

    for choice in refining.choices(&world).enabled {
        if let Fired::Fault(fault) = refining.fire(&world, &choice) {
            run.choices.push(choice);
            run.fault = Some((fault, FaultSite::Step));
            return;
        }
    }
}

/// The program with two properties only: the refinement claim and `no_fault`.
fn with_refinement_properties(program: &Program, refinement: &Refinement) -> Program {
    let mut program = program.clone();
    program.properties.clear();
    program.properties.push(claim(refinement));
    program.properties.push(Property {
        name: PropertyKind::NO_FAULT.into(),
        kind: PropertyKind::NoFault,
        expect: Expect::Holds,
        ..claim(refinement)
    });
    program
}

/// The claim as a property. The model evaluates it, so it has no parts.
fn claim(refinement: &Refinement) -> Property {
    Property {
        name: claim_name(&refinement.subject.name, &refinement.network),
        span: refinement.span,
        kind: PropertyKind::Invariant,
        expect: refinement.expect,
        parts: Vec::new(),
    }
}

/// The model that decides a claim.
pub(crate) fn refining<'a>(
    machine: &'a Machine,
    subject: &'a Machine,
    refinement: &'a Refinement,
) -> RefinementMachine<'a> {
    let calls = Box::new(calls::CallRecorder::new(machine.program(), &refinement.mapping));
    RefinementMachine::new(machine, subject, &refinement.mapping, calls)
}

/// How reports name a refinement claim.
pub(crate) fn claim_name(subject: &str, network: &str) -> SmolStr {
    format_smolstr!("refines {subject} under {network}")
}

/// What follows from a claim that holds.
fn theorem(refinement: &Refinement, program: &Program, steps: u128) -> Note {
    Note::Proof(ProofNote::Refines {
        steps,
        system: program.name.to_string(),
        subject: refinement.subject.name.to_string(),
        network: refinement.network.to_string(),
        is_machine: refinement.mapping.lift().is_some_and(|lift| lift.machine),
        watches: refinement.subject.kinds.values().any(|kind| kind.own_field(FieldRole::Crashed).is_some()),
    })
}
