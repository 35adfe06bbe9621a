//! Says why a counterexample fails. No verdict depends on this.
//!
//! Each statement comes from an experiment on the interpreter, and is only about this one run. The work is
//! counted, so the same run always gets the same reasons.
//!
//! | module | job |
//! | --- | --- |
//! | `engine` | the interpreter with a limit on its work, which notes where code reads, writes and sends |
//! | `rerun` | takes the steps of the run again, without one or in another order |
//! | `goals` | whether such a run has reached the goal of a liveness property |
//! | `writes` | who wrote the values that the property has read |
//! | `stale_reads` | operands that were read before a wait |
//! | `faults` | the faults without which the run does not fail |
//! | `races` | the pairs of steps that do not fail in the other order |
//! | `delays` | the packet or timer that has to be late |
//! | `timers` | timers that fire out of order, or cannot fire |
//! | `services` | steps of a service that a reader may not expect, or that the real one may not allow |
//! | `words` | the names and the source lines of steps |
//!
//! The result is a list of `Reason`s in the `Trace`, from which all reports and the page take it.
//! `trace/brief.rs` shortens a run for the terminal.

mod delays;
mod engine;
mod faults;
mod goals;
mod races;
mod rerun;
mod services;
mod stale_reads;
mod timers;
mod words;
mod writes;

use crate::results::{Row, Verdict};
use crate::session::Session;
use crate::trace::{Reason, ReasonKind, SourceLine, Trace};
use engine::{MeteredEngine, Sites};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_core::{Program, PropertyId, PropertyKind};
use verdi_machine::{Effect, Explanation, Machine, Model, NodeEvent, Source, World};

/// The work for all counterexamples of a check, in statements of the interpreter.
const WORK_MAX: u64 = 4_000_000;

/// Adds the reasons to each counterexample among the rows of a check of a program.
pub fn add_reasons<'r>(session: &Session, program: &Program, rows: impl IntoIterator<Item = &'r mut Row>) {
    let mut failures = Vec::new();
    for row in rows {
        let is_violated = matches!(row.verdict, Verdict::Violated | Verdict::Confirmed);
        let property = program.properties.iter().find(|(_, property)| property.name == row.property);
        if let (true, Some((id, _)), Some(trace)) = (is_violated, property, &mut row.trace) {
            failures.push((id, trace));
        }
    }

    let share = WORK_MAX / failures.len().max(1) as u64;
    for (property, trace) in failures {
        explain_within(session, program, property, trace, share);
    }
}

/// Adds the reasons to a run that violates a property.
pub(crate) fn explain(session: &Session, program: &Program, property: PropertyId, trace: &mut Trace) {
    explain_within(session, program, property, trace, WORK_MAX);
}

fn explain_within(session: &Session, program: &Program, property: PropertyId, trace: &mut Trace, work: u64) {
    let engine = Arc::new(MeteredEngine::new(program, work));
    let machine = Machine::new(Arc::clone(&engine));
    let Some(case) = Case::new(session, &engine, &machine, property, trace) else {
        trace.reasons = Vec::from_iter(engine.is_spent().then(not_all_tried));
        return;
    };

    let forced = case.steps_without_choice();
    let remark = case.unfired_timer().or_else(|| case.ignored_durations());
    let doubts = Vec::from_iter(case.abandoned_receive().into_iter().chain(case.ignored_commit()));
    let reasons = [case.reasons(), doubts].concat();

    let Case { reads, claim, .. } = case;
    trace.reads = reads;
    trace.ending.claim = claim;
    trace.ending.details.extend(remark);
    trace.reasons = reasons;
    for number in forced {
        trace.steps[number].had_no_choice = true;
    }
}

/// A run that violates a property.
struct Case<'a> {
    session: &'a Session,
    engine: &'a MeteredEngine,
    machine: &'a Machine,
    property: PropertyId,
    trace: &'a Trace,
    /// The world after each step, by its number. A last step that faults has none.
    worlds: Vec<World>,
    /// Where each step reads, writes and sends.
    sites: Vec<Sites>,
    /// The events of each step, with their effects.
    events: Vec<Vec<NodeEvent>>,
    /// What the property has read of the last world.
    reads: Vec<Source>,
    /// The line of an invariant that is false.
    claim: Option<SourceLine>,
    /// Whether a changed run has ended before it could be judged.
    has_undecided_rerun: Cell<bool>,
}

impl<'a> Case<'a> {
    /// `None` if the run cannot be replayed.
    fn new(
        session: &'a Session,
        engine: &'a MeteredEngine,
        machine: &'a Machine,
        property: PropertyId,
        trace: &'a Trace,
    ) -> Option<Self> {
        let ((started, first), at_start) = engine.with_sites(|| machine.initial_step());
        let mut worlds = vec![first.ok()?];
        let mut sites = vec![at_start.without_releases(&started)];
        let mut events = vec![started];
        for choice in &trace.choices {
            let (step, of_step) = engine.with_sites(|| machine.step(&worlds[worlds.len() - 1], choice));
            sites.push(of_step.without_releases(&step.ran));
            events.push(step.ran);
            match step.after {
                Ok(after) => worlds.push(after),
                Err(_) => break,
            }
        }

        let uncounted = machine.program().uncounted_steps();
        if engine.is_spent() || sites.len() != trace.steps.len() + uncounted {
            return None;
        }
        worlds.drain(..uncounted);
        sites.drain(..uncounted);
        events.drain(..uncounted);

        let mut case = Self {
            session,
            engine,
            machine,
            property,
            trace,
            worlds,
            sites,
            events,
            reads: Vec::new(),
            claim: None,
            has_undecided_rerun: Cell::new(false),
        };
        if let Some(explanation) = case.false_invariant() {
            case.reads = explanation.reads.iter().map(|read| read.source).collect();
            case.claim = case.user_line(explanation.span);
        }
        Some(case)
    }

    fn program(&self) -> &'a Program {
        self.machine.program()
    }

    /// What the handlers of a node have done in a step, in order.
    fn effects(&self, number: usize, node: u32) -> impl Iterator<Item = &Effect> {
        self.events[number].iter().filter(move |event| event.node == node).flat_map(|event| &event.effects)
    }

    /// Why the property is false in the last world, if it is an invariant.
    fn false_invariant(&self) -> Option<Explanation> {
        let is_invariant = self.program().properties[self.property].kind.is_invariant();
        self.machine.explain(self.property, self.worlds.get(self.trace.len()).filter(|_| is_invariant)?)
    }

    fn reasons(&self) -> Vec<Reason> {
        if self.trace.back.is_some() {
            let needs = [self.faults_of_infinite_run(), self.races()].concat();
            return needs.into_iter().chain(self.engine.is_spent().then(not_all_tried)).collect();
        }

        if self.trace.is_empty() {
            return Vec::new();
        }

        let mut reasons = self.deciding_writes();
        let mut needs = self.needed_faults();
        needs.extend(self.older_informer());
        let races = self.races();
        let delay = self.needed_delay(&races);
        needs.extend(races.into_iter().chain(delay));
        if self.engine.is_spent() || needs.is_empty() && self.trace.len() > races::STEPS_MAX {
            needs.push(not_all_tried());
        } else if needs.is_empty() && self.trace.len() > 1 && !self.has_finished() {
            needs.push(self.no_race());
        }

        let written: Vec<usize> = reasons.iter().flat_map(|reason| &reason.steps).copied().collect();
        for number in written.into_iter().chain([self.trace.len()]).collect::<BTreeSet<_>>() {
            reasons.extend(self.stale_reads(number));
        }
        reasons.extend(needs);
        reasons
    }

    /// Whether the run ends in a deadlock only because all work is done.
    fn has_finished(&self) -> bool {
        let is_deadlock = self.program().properties[self.property].kind == PropertyKind::NoDeadlock;
        is_deadlock && self.program().waits() && self.trace.ending.waiting.is_empty()
    }

    fn no_race(&self) -> Reason {
        let without = if self.faults().next().is_some() { "without any one fault, and " } else { "" };
        let text = match self.has_undecided_rerun.get() {
            true => "no race was found, but some of the experiments were cut short".to_owned(),
            false => {
                format!("no race was found: this run also fails {without}in the other orders that were tried")
            }
        };
        Reason::new(ReasonKind::Remark, text, Vec::new(), Vec::new())
    }

    /// The numbers of the steps whose handlers choose, but among one value.
    fn steps_without_choice(&self) -> Vec<usize> {
        let mut found = Vec::new();
        for step in
            self.trace.steps.iter().filter(|step| step.request().is_some() && !step.choosing.is_empty())
        {
            let firing = self.trace.choice(step.number).firing(self.program());
            let mut drawn = firing.clone();
            drawn.args.truncate(firing.drawn(self.program()).len());

            let mut outcomes = self.machine.enabled_like(&self.worlds[step.number - 1], &drawn);
            outcomes.retain(|outcome| outcome.firing(self.program()) == firing);
            found.extend((outcomes.len() == 1 && !self.engine.is_spent()).then_some(step.number));
        }
        found
    }
}

fn not_all_tried() -> Reason {
    let text = "this run is too large to try it without each fault and in each order".to_owned();
    Reason::new(ReasonKind::Remark, text, Vec::new(), Vec::new())
}
