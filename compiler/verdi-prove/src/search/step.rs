//! Whether a step preserves a clause or a property, if others hold before it.

use super::Properties;
use super::probe::{Packets, Probe};
use super::seen::{Literals, Row};
use crate::arithmetic::Linear;
use crate::bit::Bit;
use crate::circuit::{Answer, Solution};
use crate::evaluator::world::World;
use crate::evaluator::{Evaluator, Result, Size};
use crate::induction::Induction;
use crate::subject::Subject;
use rustc_hash::FxHashMap;
use std::collections::hash_map::Entry;

/// What a step may break.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Target {
    /// A property that is to be proved, by position.
    Goal(usize),
    /// A clause, by position.
    Clause(usize),
}

/// The answer to [`StepSearch::breaks`].
pub(super) enum Broken {
    /// There is no such step, because of these clauses.
    Never(Vec<usize>),
    By(Box<Counterexample>),
    /// A limit was reached.
    Unknown,
}

/// A step that breaks something.
pub(super) struct Counterexample {
    pub(super) before: World,
    pub(super) after: World,
    solution: Solution,
    /// What holds because something is broken.
    violated: Bit,
}

/// A clause as it is in the solver of a step.
struct Encoded {
    /// Implies that it holds before the step.
    assumed: Bit,
    /// Implies that it is violated afterwards. `None` if the step cannot change it.
    violated: Option<Bit>,
}

/// A step of a small instance. Each step has a solver of its own, which then stays small.
pub(super) struct StepSearch<'a> {
    pub(super) induction: Induction<'a>,
    packets: Packets,
    /// The step itself, and the properties before it.
    fixed: Vec<Bit>,
    /// For each property whether it is violated afterwards.
    violated: Vec<Bit>,
    clauses: FxHashMap<usize, Encoded>,
    /// See [`StepSearch::standstill`].
    pub(super) is_standstill: bool,
}

impl<'a> StepSearch<'a> {
    /// `None` if there are no more steps.
    pub(super) fn new(
        subject: Subject<'a>,
        size: &Size,
        position: usize,
        properties: &Properties<'_>,
    ) -> Result<Option<Self>> {
        let count = properties.goals.len() + properties.known.len();
        let step = Induction::new(subject, size, count, position)?;
        step.map(|induction| Self::of(induction, properties, false)).transpose()
    }

    /// No step: the properties have to follow from clauses that hold in the same world.
    pub(super) fn standstill(subject: Subject<'a>, size: &Size, properties: &Properties<'_>) -> Result<Self> {
        let count = properties.goals.len() + properties.known.len();
        Self::of(Induction::standstill(subject, size, count)?, properties, true)
    }

    fn of(mut induction: Induction<'a>, properties: &Properties<'_>, is_standstill: bool) -> Result<Self> {
        let Properties { goals, known, .. } = properties;
        let mut fixed = vec![induction.step.possible, !induction.step.faults];
        let mut violated = Vec::new();
        for (position, code) in goals.iter().enumerate() {
            if !is_standstill {
                fixed.push(induction.holds_before(position, code)?);
            }
            violated.push(!induction.holds_after(position, code)?.holds);
        }
        for (position, code) in known.iter().enumerate() {
            fixed.push(induction.holds_before(goals.len() + position, code)?);
        }
        let packets = Packets::of(&induction.before);
        Ok(Self { induction, packets, fixed, violated, clauses: FxHashMap::default(), is_standstill })
    }

    /// Adds a clause to the solver.
    pub(super) fn add(&mut self, position: usize, probe: &Probe, clause: &Literals) -> Result<()> {
        if self.clauses.contains_key(&position) {
            return Ok(());
        }
        let (before, after) = (self.induction.before.clone(), self.induction.step.after.clone());
        let evaluator = &mut self.induction.evaluator;
        let assumed = evaluator.circuit.fresh();
        let mut violations: Vec<Bit> = Vec::new();
        let bindings = probe.bindings(evaluator, &before);
        let before = literals(evaluator, &before, &self.packets, probe, &bindings, clause)?;
        let after = literals(evaluator, &after, &self.packets, probe, &bindings, clause)?;
        let circuit = &mut evaluator.circuit;
        for (before, after) in before.into_iter().zip(after) {
            if before != after && !after.contains(&Bit::TRUE) {
                violations.push(circuit.all(after.iter().map(|literal| !*literal)));
            }
            circuit.require_any(&[&[!assumed], before.as_slice()].concat());
        }
        let violated = (!violations.is_empty()).then(|| circuit.any(violations));
        self.clauses.insert(position, Encoded { assumed, violated });
        Ok(())
    }

    /// Looks for a step that breaks something, from a world in which the properties and some clauses hold. They and the
    /// target have been added.
    pub(super) fn breaks(&mut self, target: Target, assumed: &[usize]) -> Broken {
        let violated = match target {
            Target::Goal(position) => Some(self.violated[position]),
            Target::Clause(position) => self.clauses[&position].violated,
        };
        let Some(violated) = violated else { return Broken::Never(Vec::new()) };
        let bits = assumed.iter().map(|clause| self.clauses[clause].assumed);
        let assumptions: Vec<Bit> = self.fixed.iter().copied().chain([violated]).chain(bits).collect();
        match self.induction.evaluator.circuit.solve(&assumptions) {
            Answer::Unknown => Broken::Unknown,
            Answer::Satisfiable(solution) => {
                let Induction { before, step, .. } = &self.induction;
                let (before, after) = (before.within(&solution), step.after.within(&solution));
                Broken::By(Box::new(Counterexample { before, after, solution, violated }))
            }
            Answer::Unsatisfiable(core) => {
                let used = assumed.iter().filter(|clause| core.contains(&self.clauses[clause].assumed));
                Broken::Never(used.copied().collect())
            }
        }
    }

    /// What the world before the step has that leads to the violation, whatever else is in it.
    pub(super) fn cause(&mut self, found: &Counterexample) -> World {
        let Counterexample { solution, violated, .. } = found;
        let Induction { evaluator, before, step, .. } = &mut self.induction;
        let circuit = &mut evaluator.circuit;
        let breaks = circuit.all([step.possible, !step.faults, *violated]);
        let bits = before.bits().into_iter().filter(|bit| bit.known().is_none());
        let all: Vec<Bit> = bits.map(|bit| if solution.value(bit) { bit } else { !bit }).collect();
        let Answer::Unsatisfiable(core) = circuit.solve(&[&[!breaks][..], &all].concat()) else {
            // Something else decides it, too.
            return found.before.clone();
        };
        let (needed, _) = circuit.needed(&[!breaks], &all, core);
        let fixed = |bit: Bit| match (needed.contains(&bit), needed.contains(&!bit)) {
            (true, _) => Bit::TRUE,
            (_, true) => Bit::FALSE,
            _ => bit,
        };
        before.map(&fixed, &Linear::clone)
    }

    /// See [`rows`].
    pub(super) fn rows(&mut self, world: &World, probe: &Probe) -> Result<Vec<Row>> {
        rows(&mut self.induction.evaluator, &self.packets, world, probe, None)
    }
}

/// What is known of facts that depend on nothing but the states of nodes.
pub(super) struct Memory<'m> {
    /// A number for the state of each node, by kind: equal ones mean equal states.
    pub(super) states: &'m [Vec<u64>],
    /// For each group of facts and the states that it depends on, which of them hold.
    pub(super) facts: &'m mut FxHashMap<(u128, u64), Row>,
}

/// The facts of a template in a world, for each choice of its variables.
pub(super) fn rows(
    evaluator: &mut Evaluator<'_>,
    packets: &Packets,
    world: &World,
    probe: &Probe,
    mut memory: Option<Memory<'_>>,
) -> Result<Vec<Row>> {
    evaluator.world.clone_from(world);
    let mut rows = Vec::new();
    // For each group of facts and the values of its variables.
    let mut known: FxHashMap<u128, Row> = FxHashMap::default();
    for binding in probe.bindings(evaluator, world) {
        if probe.bind(evaluator, &binding)? != Bit::TRUE {
            continue;
        }
        let mut row = Row::default();
        for (position, group) in probe.groups.iter().enumerate() {
            let instance = probe.instance(&binding, position);
            let mut evaluate = || probe.row(evaluator, packets, &binding, group);
            let states = |memory: &Memory<'_>| group.states(&binding, memory.states);
            let part = *match known.entry(instance) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => {
                    new.insert(match memory.as_ref().and_then(states).zip(memory.as_mut()) {
                        Some((states, memory)) => match memory.facts.entry((instance, states)) {
                            Entry::Occupied(known) => *known.get(),
                            Entry::Vacant(new) => *new.insert(evaluate()?),
                        },
                        None => evaluate()?,
                    })
                }
            };
            row = Row { holds: row.holds | part.holds, known: row.known | part.known };
        }
        rows.push(row);
    }
    rows.sort_unstable();
    rows.dedup();
    Ok(rows)
}

/// The literals of a clause in a world, for each choice of its variables.
fn literals(
    evaluator: &mut Evaluator<'_>,
    world: &World,
    packets: &Packets,
    probe: &Probe,
    bindings: &[super::probe::Binding],
    clause: &Literals,
) -> Result<Vec<Vec<Bit>>> {
    evaluator.world.clone_from(world);
    let mut all = Vec::new();
    for binding in bindings {
        let mut literals = vec![!probe.bind(evaluator, binding)?];
        for (fact, holds) in clause {
            let fact = probe.fact(evaluator, packets, binding, *fact)?;
            literals.push(if *holds { fact } else { !fact });
        }
        all.push(literals);
    }
    Ok(all)
}
