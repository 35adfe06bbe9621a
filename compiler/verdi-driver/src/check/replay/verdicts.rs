//! Decides the properties of a check in every world of a replayed run.

use crate::check::evidence::trace_for;
use crate::check::lasso::replay_lasso;
use crate::check::search::target::implicit_no_fault;
use crate::check::settled;
use crate::check::time::forgetful_runs;
use crate::check::time::standstill::Standstill;
use crate::results::{Row, Verdict};
use crate::trace::{Layer, Trace, trace_of};
use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use verdi_core::{Expect, PropertyId, PropertyKind, Span};
use verdi_diagnostics::Files;
use verdi_explore::{FaultSite, ReplayError, ReplayFailure, Run};
use verdi_hir::hir;
use verdi_machine::{Choice, Fault, Machine, Model, World};

/// See [`settled::value_after`].
type SettledValue = Option<Result<bool, Fault>>;

/// Whether some choices are a run of a machine whose last step or world answers a property.
pub(in crate::check) fn answers(machine: &Machine, files: &Files, id: PropertyId, run: &Run) -> bool {
    match verdi_explore::replay(machine, &run.choices) {
        Ok(_) => Judge::new(machine, files, run, None, Layer::All).is_found_at(id, run.choices.len()),
        Err(ReplayError { at, why: ReplayFailure::Fault(_) }) => {
            at + 1 == run.choices.len() && machine.program().properties[id].kind == PropertyKind::NoFault
        }
        Err(_) => false,
    }
}

/// A run with its worlds.
pub(super) struct Judge<'a> {
    machine: &'a Machine,
    files: &'a Files,
    run: &'a Run,
    /// For an infinite run: the number of choices before its cycle.
    back: Option<usize>,
    layer: Layer,
    /// The world after each number of choices, up to a fault.
    worlds: Vec<World>,
    /// The machines that forget instants, each with its version of `worlds`.
    forgetful: OnceCell<Vec<(Machine, Vec<World>)>>,
    /// The values of the claims about settled worlds, by the position of the world.
    settled_values: RefCell<BTreeMap<(PropertyId, usize), SettledValue>>,
}

impl<'a> Judge<'a> {
    pub(super) fn new(
        machine: &'a Machine,
        files: &'a Files,
        run: &'a Run,
        back: Option<usize>,
        layer: Layer,
    ) -> Self {
        let mut choices = run.choices.iter();
        let next = |world: &World| machine.step(world, choices.next()?).after.ok();
        let worlds = std::iter::successors(machine.initial().ok(), next).collect();
        Self {
            machine,
            files,
            run,
            back,
            layer,
            worlds,
            forgetful: OnceCell::new(),
            settled_values: RefCell::default(),
        }
    }

    /// Adds a row for each property that the run violates or reaches, or that a stop of time leaves
    /// undecided.
    pub(super) fn add_rows(&self, check: &hir::Check, rows: &mut Vec<Row>) {
        let program = self.machine.program();
        // As in a search, the implicit `no_fault` is undecided only if it is the only property.
        let implicit = implicit_no_fault(program, check).filter(|_| program.properties.len() > 1);

        let mut open = Vec::new();
        for (id, property) in &program.properties {
            // A refinement may have met the runtime error already.
            if property.kind == PropertyKind::NoFault
                && rows.iter().any(|row| row.kind == Some(property.kind))
            {
                continue;
            }
            if let Some((verdict, trace)) = self.finding(id) {
                let expected = (verdict == Verdict::Violated) == (property.expect == Expect::Violates);
                rows.push(Row { trace: Some(trace), ..Row::new(property, verdict, expected) });
            } else if self.settled_values.borrow().iter().any(|((of, _), value)| *of == id && value.is_none())
            {
                let reason =
                    Some("too many worlds follow this run to tell whether it has settled".to_owned());
                rows.push(Row { reason, ..Row::new(property, Verdict::Inconclusive, false) });
            } else if Some(id) != implicit {
                open.push(id);
            }
        }
        self.add_standstill(&open, rows);

        // If nothing fails, the report shows the whole run.
        let steps = self.run.choices.len() - program.uncounted_steps();
        let ends_early = |row: &Row| row.trace.as_ref().is_some_and(|trace| trace.len() < steps);
        if rows.iter().all(|row| row.verdict == Verdict::Reached && ends_early(row)) {
            rows.insert(0, self.nothing_fails());
        }
    }

    /// The verdict on a property that the run violates or reaches, and the shortest prefix that shows it.
    fn finding(&self, id: PropertyId) -> Option<(Verdict, Trace)> {
        let Self { machine, files, run, layer, .. } = *self;
        let kind = machine.program().properties[id].kind;
        if kind.is_live() {
            let (_, trace) = replay_lasso(machine, files, id, &run.choices, self.back?, layer)?;
            return Some((Verdict::Violated, trace));
        }

        // The world before the nodes have started is no world of the system.
        let mut positions = machine.program().uncounted_steps()..self.worlds.len();
        let is_no_fault = kind == PropertyKind::NoFault;
        let up_to = |at: usize| Run {
            choices: run.choices[..at].to_vec(),
            fault: if is_no_fault { self.fault_at(at) } else { None },
        };
        let found = positions.find_map(|at| match self.is_found_at(id, at) {
            true => Some(up_to(at)),
            false => self.found_in_leap(id, at),
        });
        let prefix = match found {
            Some(prefix) => prefix,
            None if is_no_fault && run.fault.is_some() => run.clone(),
            None => return None,
        };

        let verdict = if kind.is_reach() { Verdict::Reached } else { Verdict::Violated };
        Some((verdict, trace_for(machine, files, id, &prefix, layer)))
    }

    /// If a leap follows the world at a position: the run up to the first world inside it in which a claim
    /// is violated or reached or, for `no_fault`, has a fault.
    fn found_in_leap(&self, id: PropertyId, at: usize) -> Option<Run> {
        let program = self.machine.program();
        let kind = program.properties[id].kind;
        let is_plain = |kind: PropertyKind| matches!(kind, PropertyKind::Invariant | PropertyKind::Reach);
        let is_found = |machine: &Machine, world: &World| match kind {
            PropertyKind::NoFault => program
                .properties
                .iter()
                .any(|(claim, it)| is_plain(it.kind) && machine.holds(claim, world).is_err()),
            _ => is_plain(kind) && machine.holds(id, world) == Ok(kind.is_reach()),
        };
        let ticks = self.machine.find_in_leap(&self.worlds[at], self.run.choices.get(at)?, &is_found)?;

        let shorter = Choice::ticks(program, ticks);
        let fault = match kind {
            PropertyKind::NoFault => {
                let inside = self.machine.step(&self.worlds[at], &shorter).after.ok()?;
                fault_in(self.machine, &self.worlds[..=at], &inside)
            }
            _ => None,
        };
        Some(Run { choices: self.run.choices[..at].iter().cloned().chain([shorter]).collect(), fault })
    }

    /// Whether the world at a position violates or reaches a property. A fault in the evaluation of a
    /// property violates only `no_fault`.
    fn is_found_at(&self, id: PropertyId, at: usize) -> bool {
        let world = &self.worlds[at];
        match self.machine.program().properties[id].kind {
            PropertyKind::Invariant => self.machine.holds(id, world) == Ok(false),
            PropertyKind::Reach => self.machine.holds(id, world) == Ok(true),
            PropertyKind::SettledInvariant => self.settled_value(id, at) == Some(Ok(false)),
            PropertyKind::SettledReach => self.settled_value(id, at) == Some(Ok(true)),
            PropertyKind::NoFault => self.fault_at(at).is_some(),
            PropertyKind::NoDeadlock => self.is_deadlock(at),
            PropertyKind::LeadsTo | PropertyKind::Eventually(_) => false,
        }
    }

    fn settled_value(&self, id: PropertyId, at: usize) -> SettledValue {
        let find = || settled::value_after(self.machine, id, &self.run.choices[..at], &self.worlds[at]);
        self.settled_values.borrow_mut().entry((id, at)).or_insert_with(find).clone()
    }

    fn fault_at(&self, at: usize) -> Option<(Fault, FaultSite)> {
        let mut settled = self.machine.program().properties.iter().filter(|(_, it)| it.kind.is_settled());
        fault_in(self.machine, &self.worlds[..at], &self.worlds[at]).or_else(|| {
            settled.find_map(|(id, _)| Some((self.settled_value(id, at)?.err()?, FaultSite::Property(id))))
        })
    }

    /// Whether the world at a position is a deadlock. With endless time, ticks go on in a deadlock, but
    /// change nothing that is remembered.
    fn is_deadlock(&self, at: usize) -> bool {
        let forgetful = self.forgetful.get_or_init(|| {
            let runs = forgetful_runs(self.machine, &self.run.choices[..self.worlds.len() - 1]);
            let with_worlds = runs.filter_map(|(machine, choices)| {
                let worlds = verdi_explore::replay(&machine, &choices).ok()?;
                Some((machine, worlds))
            });
            with_worlds.collect()
        });

        let is_dead = |machine: &Machine, world: &World| machine.is_dead(world, &machine.choices(world));
        is_dead(self.machine, &self.worlds[at])
            || forgetful.iter().any(|(machine, worlds)| is_dead(machine, &worlds[at]))
    }

    /// If time stops in the run, adds a row for each property without a finding. The first row shows the run.
    fn add_standstill(&self, open: &[PropertyId], rows: &mut Vec<Row>) {
        if open.is_empty() {
            return;
        }
        let Some(standstill) = Standstill::in_run(self.machine, &self.run.choices, &self.worlds) else {
            return;
        };

        let mut trace = standstill.trace(self.machine, self.layer);
        for &id in open {
            rows.push(Row {
                reason: Some(standstill.reason()),
                time_stops: matches!(standstill, Standstill::After(_)),
                trace: trace.take(),
                ..Row::new(&self.machine.program().properties[id], Verdict::Inconclusive, false)
            });
        }
    }

    /// The row of a run that violates nothing.
    fn nothing_fails(&self) -> Row {
        let mut trace = trace_of(self.machine, &self.run.choices, self.layer);
        trace.ending.headline = match self.back {
            Some(_) => "no property fails on this infinite run, or the run is not fair".to_owned(),
            None => "no property fails in this run".to_owned(),
        };
        Row {
            property: "replay".into(),
            kind: None,
            expect: Expect::Holds,
            verdict: Verdict::Sampled,
            expected: true,
            reason: None,
            time_stops: false,
            searched_within: Vec::new(),
            trace: Some(trace),
            span: Span::default(),
        }
    }
}

/// The first fault in a world that follows the `earlier` ones of a run. The order is that of a search:
/// properties, the constraint, rules.
pub(crate) fn fault_in(machine: &Machine, earlier: &[World], world: &World) -> Option<(Fault, FaultSite)> {
    let properties = machine.program().properties.iter().find_map(|(id, property)| {
        let fault = match property.kind {
            PropertyKind::Invariant | PropertyKind::Reach => machine.holds(id, world).err(),
            // Whether their errors count depends on what follows the world.
            PropertyKind::SettledInvariant | PropertyKind::SettledReach => None,
            PropertyKind::LeadsTo => (0..property.parts.len() / 2)
                .find_map(|case| fault_of_case(machine, (id, case), earlier, world)),
            PropertyKind::NoFault | PropertyKind::NoDeadlock | PropertyKind::Eventually(_) => {
                (0..property.parts.len()).find_map(|part| machine.part_holds(id, part, world).err())
            }
        };
        Some((fault?, FaultSite::Property(id)))
    });
    properties.or_else(|| match machine.expandable(world) {
        Err(fault) => Some((fault, FaultSite::Constraint)),
        Ok(false) => None,
        Ok(true) => {
            let mut faults = machine.choices(world).faults.into_iter();
            faults.next().map(|(rule, fault)| (fault, FaultSite::Rule(rule)))
        }
    })
}

/// The fault of one case of `p ~> q`. That of `q` counts only if `p` has been true, and `q` false since then.
fn fault_of_case(
    machine: &Machine,
    (property, case): (PropertyId, usize),
    earlier: &[World],
    world: &World,
) -> Option<Fault> {
    let trigger = |world: &World| machine.part_holds(property, 2 * case, world);
    let goal = |world: &World| machine.part_holds(property, 2 * case + 1, world);
    let is_triggered = match trigger(world) {
        Ok(holds) => holds,
        Err(fault) => return Some(fault),
    };

    let fault = goal(world).err()?;
    let mut unmet = earlier.iter().rev().take_while(|it| machine.has_started(it) && goal(it) == Ok(false));
    (is_triggered || unmet.any(|it| trigger(it) == Ok(true))).then_some(fault)
}
