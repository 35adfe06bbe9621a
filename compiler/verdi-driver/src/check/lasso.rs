//! Counterexamples to liveness properties: fair runs that repeat a cycle forever (lassos).
//!
//! A lasso that a search found is replayed with the reference engine, and explained. Before that, `unrolled` repeats
//! its cycle without any reduction, and `fairness` checks that run against the definition.

mod fairness;
mod unrolled;

use super::evidence::place;
use super::time;
use super::verdict::bound_text;
use crate::numbers::amount;
use crate::trace::{Ending, Layer, Trace, describe, is_ignored, trace_of, waiters};
use fairness::Reason;
use std::collections::BTreeSet;
use unrolled::Unrolled;
use verdi_core::{Eventuality, Fairness, Program, PropertyId, PropertyKind};
use verdi_diagnostics::Files;
use verdi_explore::Lasso;
use verdi_machine::{Choice, Machine, Model, StepClass, World};
use verdi_syntax::one_line;

/// The most fair firings that are listed.
const FIRINGS_MAX: usize = 16;

/// The trace of a lasso that a search of `machine` found.
pub(crate) fn trace_of_lasso(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    lasso: &Lasso,
    layer: Layer,
) -> Trace {
    let (case, real) = (Case::new(machine, property, lasso.case), time::with_all_instants(machine.program()));
    let later = replayable(machine, &real, files, property, lasso);
    let lasso = later.as_ref().unwrap_or(lasso);
    let run = InfiniteRun::new(machine, &real, &lasso.choices, lasso.back);
    let Some(violation) = run.as_ref().and_then(|run| run.violates(&case)) else {
        unreachable!("this is no fair run that violates `{}`, if nothing is reduced: {lasso:?}", case.name)
    };
    violation.trace(files, &case, layer)
}

/// Whether a lasso is a fair run of a machine, and violates a property.
pub(super) fn violates(machine: &Machine, property: PropertyId, lasso: &Lasso) -> bool {
    let real = time::with_all_instants(machine.program());
    let run = InfiniteRun::new(machine, &real, &lasso.choices, lasso.back);
    run.is_some_and(|run| run.violates(&Case::new(machine, property, lasso.case)).is_some())
}

/// Whether one of the bounds from some position on holds back an own step in the cycle of a lasso. A bound on
/// inputs does not count, because clients may stop.
pub(super) fn needs_bound(machine: &Machine, lasso: &Lasso, first_bound: usize) -> bool {
    let worlds = verdi_explore::replay(machine, &lasso.choices).unwrap_or_default();
    let mut held_back = worlds.iter().skip(lasso.back).flat_map(|world| machine.held_back_steps(world));
    held_back.any(|(step, bound)| bound >= first_bound && step.class(machine.program()) == StepClass::Own)
}

/// The same infinite run as a lasso that [`replay_lasso`] accepts. `None` if all sites have the same memory.
///
/// A replay derives the memories of the sites from the run. If a forgotten instant is copied to another site,
/// the cycle may not yet close with those. Each round lets instants grow older, so after some it closes with
/// one memory for all.
fn replayable(
    machine: &Machine,
    real: &Machine,
    files: &Files,
    property: PropertyId,
    lasso: &Lasso,
) -> Option<Lasso> {
    let rounds_max = time::longest_site_memory(machine.program())?.saturating_mul(4);
    let cycle = &lasso.choices[lasso.back..];
    let after = |rounds: usize| {
        let steps = rounds * cycle.len();
        let choices = lasso.choices.iter().chain(cycle.iter().cycle().take(steps)).cloned().collect();
        Lasso { choices, back: lasso.back + steps, case: lasso.case }
    };
    let is_accepted = |it: &Lasso| {
        Unrolled::new(machine, real, &it.choices, it.back).is_some_and(|run| {
            replay_lasso(real, files, property, &run.choices, it.back, Layer::All).is_some()
        })
    };
    let rounds = std::iter::successors(Some(0_usize), |&rounds: &usize| Some(rounds + (rounds / 3).max(1)));
    rounds.take_while(|rounds| *rounds <= rounds_max).map(after).find(is_accepted)
}

/// The trace of an infinite run, if it is fair and violates a property, with the position of the first case that it violates.
pub(crate) fn replay_lasso(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    choices: &[Choice],
    back: usize,
    layer: Layer,
) -> Option<(usize, Trace)> {
    let info = &machine.program().properties[property];
    let cases = info.parts.len() / info.kind.case_parts()?;
    let replay = |searched: &Machine, own: &[Choice]| {
        let run = InfiniteRun::new(searched, machine, own, back)?;
        (0..cases).find_map(|at| {
            let case = Case::new(searched, property, at);
            let Trace { back, ending, .. } = run.violates(&case)?.trace(files, &case, layer);
            Some((at, Trace { back, ending, ..trace_of(machine, choices, layer) }))
        })
    };
    match machine.program().clocks {
        // A cycle closes only up to a shift of all clocks.
        Some(_) => time::forgetful_runs(machine, choices).find_map(|(searched, own)| replay(&searched, &own)),
        None => replay(machine, choices),
    }
}

/// One instance of a liveness property: its quantifiers have drawn their values. It is `trigger ~> goal`, or
/// says how often the goal has to be true.
struct Case<'a> {
    machine: &'a Machine,
    property: PropertyId,
    name: &'a str,
    kind: PropertyKind,
    /// The part of the property on the left of `~>`.
    trigger: Option<usize>,
    /// The part that must become true.
    goal: usize,
}

impl<'a> Case<'a> {
    fn new(machine: &'a Machine, property: PropertyId, case: usize) -> Self {
        let info = &machine.program().properties[property];
        let (trigger, goal) = match info.kind {
            PropertyKind::LeadsTo => (Some(2 * case), 2 * case + 1),
            _ => (None, case),
        };
        Self { machine, property, name: &info.name, kind: info.kind, trigger, goal }
    }

    /// The values that the quantifiers drew.
    fn bindings(&self) -> Option<&str> {
        let program = self.machine.program();
        let first = program.properties[self.property].parts.get(self.trigger.unwrap_or(self.goal))?;
        first.bindings.as_deref()
    }

    fn misses_goal(&self, world: &World) -> bool {
        self.machine.part_holds(self.property, self.goal, world) == Ok(false)
    }

    /// Whether the goal has to become true from the world after this step on.
    fn is_triggered(&self, step: usize, world: &World) -> bool {
        match self.trigger {
            None => step == 0 || self.kind == PropertyKind::Eventually(Eventuality::Repeatedly),
            Some(part) => self.machine.part_holds(self.property, part, world) == Ok(true),
        }
    }
}

/// A fair run whose last world is one that it has visited before, so that it can repeat the steps between them forever.
struct InfiniteRun<'a> {
    /// The machine in which the cycle closes, and its program.
    machine: &'a Machine,
    program: &'a Program,
    /// The one that neither shifts nor forgets instants.
    real: &'a Machine,
    choices: &'a [Choice],
    /// The number of steps before the cycle.
    back: usize,
    worlds: Vec<World>,
    unrolled: Unrolled,
}

/// An infinite run that violates a property.
struct LassoViolation<'a> {
    run: &'a InfiniteRun<'a>,
    /// The step after which the goal has to become true and never does. If it has to stay true: after which it is false in each round.
    since: usize,
}

impl<'a> InfiniteRun<'a> {
    /// `None` if a step is not possible, if the last world is not the one after `back` steps, or if the run is not fair.
    fn new(machine: &'a Machine, real: &'a Machine, choices: &'a [Choice], back: usize) -> Option<Self> {
        let worlds = verdi_explore::replay(machine, choices).ok()?;
        if machine.key(worlds.get(back)?) != machine.key(worlds.last()?) {
            return None;
        }
        let (program, unrolled) = (machine.program(), Unrolled::new(machine, real, choices, back)?);
        fairness::is_fair(program, &unrolled).then_some(Self {
            machine,
            program,
            real,
            choices,
            back,
            worlds,
            unrolled,
        })
    }

    /// Whether the run violates a case.
    fn violates(&self, case: &Case<'_>) -> Option<LassoViolation<'_>> {
        let since = match case.kind {
            PropertyKind::Eventually(Eventuality::Forever) => {
                (self.back..self.worlds.len()).find(|at| case.misses_goal(&self.worlds[*at]))?
            }
            _ => self.waits_since(case)?,
        };
        Some(LassoViolation { run: self, since })
    }

    /// The first step after which the goal of a case has to become true and never does.
    fn waits_since(&self, case: &Case<'_>) -> Option<usize> {
        let last_goal = self.worlds.iter().rposition(|world| !case.misses_goal(world));
        let missing_from = last_goal.map_or(0, |at| at + 1);
        let is_triggered = |at: &usize| case.is_triggered(*at, &self.worlds[*at]);
        (missing_from..self.worlds.len()).find(is_triggered).filter(|_| missing_from <= self.back)
    }

    /// The number by which reports call the step that leads to a world.
    fn number(&self, world: usize) -> usize {
        world.saturating_sub(self.program.uncounted_steps())
    }

    /// Why the cycle is fair to each firing that is enabled in it.
    fn fairness_lines(&self) -> Vec<String> {
        let reasons = fairness::reasons(self.program, &self.unrolled);
        let step = |at: usize| self.number(self.back + at + 1);
        let line = |(firing, reason): &(Choice, Reason)| {
            let reason = match *reason {
                Reason::Taken(at) => format!("is taken in step {}", step(at)),
                Reason::Disabled(at) => format!("is not enabled after step {}", self.number(self.back + at)),
                Reason::WaitEnds(at) => format!("is no longer needed: its wait ends in step {}", step(at)),
            };
            format!("fair: {} {reason}", describe(self.program, firing))
        };
        let mut lines: Vec<String> = reasons.iter().take(FIRINGS_MAX).map(line).collect();
        if reasons.is_empty() {
            lines.push("the run is fair: no fair step is enabled in the part that repeats".to_owned());
        }
        if reasons.len() > FIRINGS_MAX {
            lines.push(format!(
                "the same is true of {}",
                amount((reasons.len() - FIRINGS_MAX) as u64, "more fair step")
            ));
        }
        lines
    }

    /// The bounds that hold back a fair step in the cycle.
    fn bounds(&self) -> BTreeSet<usize> {
        let held_back = self.worlds[self.back..].iter().flat_map(|world| self.machine.held_back_steps(world));
        held_back
            .filter(|(step, _)| step.fairness(self.program) != Fairness::None)
            .map(|(_, bound)| bound)
            .collect()
    }

    /// A note about a firing that the cycle takes only where no handler accepts the event, though a handler would
    /// accept it elsewhere in the cycle. This is fair and surprises readers.
    fn ignored_firing(&self) -> Option<String> {
        // A firing as fairness sees it cannot be taken if it leaves open what is chosen.
        let cycle = (!self.program.chooses_or_releases() && !self.program.has_packet_ages())
            .then_some(&self.worlds[self.back..])?;
        let enabled: Vec<Vec<Choice>> =
            cycle.iter().map(|world| self.machine.choices(world).enabled).collect();
        let is_handled = |at: usize, firing: &Choice| {
            enabled[at].contains(firing) && !is_ignored(&self.machine.step(&cycle[at], firing).ran)
        };
        let fair = self.choices[self.back..].iter().filter(|it| it.fairness(self.program) != Fairness::None);
        fair.collect::<BTreeSet<&Choice>>().iter().find_map(|firing| {
            let mut taken = (0..).zip(&self.choices[self.back..]).filter(|(_, choice)| choice == firing);
            let (first, _) = taken.clone().next()?;
            let elsewhere = (0..cycle.len()).find(|at| is_handled(*at, firing))?;
            taken.all(|(at, _)| !is_handled(at, firing)).then(|| {
                let (step, after) = (self.back + first + 1, self.back + elsewhere);
                let what = describe(self.program, &self.unrolled.choices[self.back + first]);
                format!(
                    "no handler takes {what} in step {step}, although one would after step {after}: \
                     fairness guarantees that a rule fires, not that a handler runs"
                )
            })
        })
    }
}

impl LassoViolation<'_> {
    /// The trace of the run, with an explanation of why it is fair and what never becomes true.
    fn trace(&self, files: &Files, case: &Case<'_>, layer: Layer) -> Trace {
        let (run, program) = (self.run, self.run.program);
        let mut trace = trace_of(run.real, &run.unrolled.choices, layer);
        trace.back = Some(run.number(run.back));
        let mut details = Vec::new();
        details.extend(case.bindings().map(|bindings| format!("for {bindings}")));
        let parts = &program.properties[case.property].parts;
        let source = |part: usize| one_line(files.slice(parts[part].span));
        let goal = source(case.goal);
        let step = run.number(self.since);
        let since = if step == 0 { "at the start".into() } else { format!("after step {step}") };
        details.push(match (case.trigger, case.kind) {
            (Some(part), _) => {
                format!("`{}` is true {since}, and `{goal}` is never true from then on", source(part))
            }
            (None, PropertyKind::Eventually(Eventuality::Forever)) => {
                format!("`{goal}` is false {since}, and the run returns to this world forever")
            }
            (None, _) if step == 0 => format!("`{goal}` is never true"),
            (None, _) => format!("`{goal}` is false {since}, and never true again"),
        });
        details.extend(run.fairness_lines());
        details.extend(run.ignored_firing());
        for bound in run.bounds() {
            let bound = bound_text(program, &program.bounds[bound]);
            details.push(format!(
                "`bound {bound}` prevents a fair rule from firing here, so the rule counts as not enabled"
            ));
        }
        details.push(place(files, program.properties[case.property].span));
        let waiting = waiters(run.real, files, &run.unrolled.choices, trace.back);
        trace.ending = Ending { headline: format!("{} fails", case.name), details, waiting, claim: None };
        trace
    }
}
