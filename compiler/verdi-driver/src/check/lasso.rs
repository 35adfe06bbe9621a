//! Counterexamples to liveness properties: fair runs that repeat a cycle forever (lassos).
//!
//! A lasso that a search found is replayed with the reference engine, checked against the definition of fairness, and
//! explained.

use super::evidence::place;
use super::time;
use super::verdict::bound_text;
use crate::trace::{Ending, Layer, Trace, describe, is_ignored, trace_of};
use std::collections::BTreeSet;
use verdi_core::{Eventuality, Fairness, Program, PropertyId, PropertyKind};
use verdi_diagnostics::Files;
use verdi_explore::Lasso;
use verdi_machine::{Choice, Machine, Model, World};
use verdi_syntax::one_line;

/// The most fair firings that are listed.
const FIRINGS_MAX: usize = 16;

/// The trace of a lasso that a search found. `shown` differs from `machine` if that forgets instants.
pub(crate) fn trace_of_lasso(
    (machine, shown): (&Machine, &Machine),
    files: &Files,
    property: PropertyId,
    lasso: &Lasso,
    layer: Layer,
) -> Trace {
    let case = Case::new(machine, property, lasso.case);
    let run = InfiniteRun::new(machine, &lasso.choices, lasso.back);
    let Some(violation) = run.as_ref().and_then(|run| run.violates(&case)) else {
        unreachable!("the reference engine does not find `{}` violated by this run: {lasso:?}", case.name)
    };
    let trace = violation.trace(machine, files, &case, layer);
    if std::ptr::eq(machine, shown) {
        return trace;
    }
    let choices = time::translate((machine, &lasso.choices), shown, &|_| true)
        .unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {lasso:?}"));
    Trace { back: trace.back, ending: trace.ending, ..trace_of(shown, &choices, layer) }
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
    if time::is_endless(machine.program()) {
        // A cycle closes only up to a shift of all clocks.
        return time::forgetful_runs(machine, choices).find_map(|(forgetful, own)| {
            let (case, trace) = replay_cycle(&forgetful, files, property, (&own, back), layer)?;
            Some((
                case,
                Trace { back: trace.back, ending: trace.ending, ..trace_of(machine, choices, layer) },
            ))
        });
    }
    replay_cycle(machine, files, property, (choices, back), layer)
}

fn replay_cycle(
    machine: &Machine,
    files: &Files,
    property: PropertyId,
    (choices, back): (&[Choice], usize),
    layer: Layer,
) -> Option<(usize, Trace)> {
    let info = &machine.program().properties[property];
    let cases = info.parts.len() / info.kind.case_parts()?;
    let run = InfiniteRun::new(machine, choices, back)?;
    (0..cases).find_map(|at| {
        let case = Case::new(machine, property, at);
        Some((at, run.violates(&case)?.trace(machine, files, &case, layer)))
    })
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

    /// The values that the quantifiers drew. Lowering puts them into the name of the function.
    fn bindings(&self) -> Option<&str> {
        let program = self.machine.program();
        let first = program.properties[self.property].parts.get(self.trigger.unwrap_or(self.goal))?;
        Some(program.functions[first.func].name.split_once(": ")?.1)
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

/// A run whose last world is one that it has visited before, so that it can repeat the steps between them forever.
struct InfiniteRun<'a> {
    program: &'a Program,
    choices: &'a [Choice],
    /// The number of steps before the cycle.
    back: usize,
    worlds: Vec<World>,
    /// The enabled choices in each world of the cycle, as fairness sees them.
    enabled: Vec<BTreeSet<Choice>>,
    /// The bounds that hold back a fair rule in the cycle.
    bounds: BTreeSet<usize>,
}

/// An infinite run that violates a property.
struct LassoViolation<'a> {
    run: &'a InfiniteRun<'a>,
    /// The step after which the goal has to become true and never does. If it has to stay true: after which it is false in each round.
    since: usize,
}

impl<'a> InfiniteRun<'a> {
    /// `None` if a step is not possible, or if the last world is not the one after `back` steps.
    fn new(machine: &'a Machine, choices: &'a [Choice], back: usize) -> Option<Self> {
        let worlds = verdi_explore::replay(machine, choices).ok()?;
        let last = worlds.last()?;
        if machine.key(worlds.get(back)?) != machine.key(last) {
            return None;
        }
        let (mut enabled, mut bounds) = (Vec::new(), BTreeSet::new());
        let program = machine.program();
        for world in &worlds[back..] {
            let choices = machine.choices(world);
            // It is unknown what a guard that faults would allow.
            if !choices.faults.is_empty() || machine.expandable(world).is_err() {
                return None;
            }
            enabled.push(choices.enabled.iter().map(|choice| choice.as_promised(program)).collect());
            bounds.extend(choices.held_back.into_iter().filter(|at| {
                let rule = program.bounds.get(*at).map(|bound| &program.network.rules[bound.rule]);
                rule.is_some_and(|rule| rule.fairness != Fairness::None)
            }));
        }
        Some(Self { program, choices, back, worlds, enabled, bounds })
    }

    /// Whether the run is fair and violates a case.
    fn violates(&self, case: &Case<'_>) -> Option<LassoViolation<'_>> {
        let since = match case.kind {
            PropertyKind::Eventually(Eventuality::Forever) => {
                (self.back..self.worlds.len()).find(|at| case.misses_goal(&self.worlds[*at]))?
            }
            _ => self.waits_since(case)?,
        };
        let is_fair = self.fair_firings().into_iter().all(|firing| self.fairness_to(firing).is_some());
        let tick = self.program.clocks.as_ref().filter(|it| it.memory.is_some()).map(|it| it.tick);
        let time_passes = tick.is_none_or(|tick| self.choices[self.back..].iter().any(|it| it.rule == tick));
        (is_fair && time_passes).then_some(LassoViolation { run: self, since })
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

    /// The firings of fair rules that are enabled in some world of the cycle.
    fn fair_firings(&self) -> BTreeSet<&Choice> {
        let all = self.enabled.iter().flatten();
        all.filter(|choice| choice.fairness(self.program) != Fairness::None).collect()
    }

    /// Why the cycle is fair to a firing: it is taken or, for weak fairness, disabled somewhere. `None` if the cycle is
    /// not fair.
    fn fairness_to(&self, firing: &Choice) -> Option<String> {
        if let Some(at) =
            self.choices[self.back..].iter().position(|choice| choice.as_promised(self.program) == *firing)
        {
            return Some(format!("is taken in step {}", self.number(self.back + at + 1)));
        }
        let disabled = self.enabled.iter().position(|enabled| !enabled.contains(firing));
        let is_weak = firing.fairness(self.program) == Fairness::Weak;
        disabled
            .filter(|_| is_weak)
            .map(|at| format!("is not enabled after step {}", self.number(self.back + at)))
    }

    /// A note about a firing that the cycle takes only where no handler accepts the event, though a handler would
    /// accept it elsewhere in the cycle. This is fair and surprises readers.
    fn ignored_firing(&self, machine: &Machine, firings: &BTreeSet<&Choice>) -> Option<String> {
        // A firing as fairness sees it cannot be taken if it leaves open what is chosen.
        let cycle = Some(&self.worlds[self.back..])
            .filter(|_| !self.program.chooses_or_releases() && !self.program.has_packet_ages())?;
        let is_handled = |at: usize, firing: &Choice| {
            self.enabled[at].contains(firing) && !is_ignored(&machine.step(&cycle[at], firing).ran)
        };
        firings.iter().find_map(|firing| {
            let mut taken = (0..).zip(&self.choices[self.back..]).filter(|(_, choice)| choice == firing);
            let (first, _) = taken.clone().next()?;
            let elsewhere = (0..cycle.len()).find(|at| is_handled(*at, firing))?;
            taken.all(|(at, _)| !is_handled(at, firing)).then(|| {
                let (step, after) = (self.back + first + 1, self.back + elsewhere);
                let what = describe(self.program, firing);
                format!(
                    "no handler takes {what} in step {step}, although one would after step {after}: fairness is \
                     about firings, not about handlers that run"
                )
            })
        })
    }
}

impl LassoViolation<'_> {
    /// The trace of the run, with an explanation of why it is fair and what never becomes true.
    fn trace(&self, machine: &Machine, files: &Files, case: &Case<'_>, layer: Layer) -> Trace {
        let (run, program) = (self.run, self.run.program);
        let mut trace = trace_of(machine, run.choices, layer);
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
        let firings = run.fair_firings();
        if firings.is_empty() {
            details.push("the run is fair: no fair step is enabled in the part that repeats".to_owned());
        }
        for firing in firings.iter().take(FIRINGS_MAX) {
            if let Some(reason) = run.fairness_to(firing) {
                details.push(format!("fair: {} {reason}", describe(program, firing)));
            }
        }
        if firings.len() > FIRINGS_MAX {
            details.push(format!("the same is true of {} more fair steps", firings.len() - FIRINGS_MAX));
        }
        details.extend(run.ignored_firing(machine, &firings));
        for bound in &run.bounds {
            let bound = bound_text(program, &program.bounds[*bound]);
            details.push(format!(
                "`bound {bound}` prevents a fair rule from firing here, so the rule counts as not enabled"
            ));
        }
        details.push(place(files, program.properties[case.property].span));
        trace.ending = Ending { headline: format!("{} fails", case.name), details };
        trace
    }
}
