//! The edges of ticks and slips.

use super::urgency::{Cell, Urgent, cells};
use super::{Builder, Edge, Target};
use crate::Reason;
use crate::code::Path;
use crate::code::term::Term;
use crate::finding::Finding;
use crate::shape::Successor;
use crate::work::Halt;
use crate::zone::{Atom, NOW, Source, Var};
use std::sync::Arc;
use verdi_core::{FieldRole, RuleId, Value};
use verdi_machine::{Choice, NodeState, WorldParts};

/// What the monitors make of a world in which time has just passed.
struct Observation {
    path: Path,
    /// `None` if their states stay as they are.
    target: Option<Target>,
}

impl Builder<'_, '_, '_> {
    pub(super) fn add_time(&mut self, urgent: &[Urgent]) -> Result<(), Halt> {
        self.steps.at_limit = urgent.iter().map(|it| it.at_limit).collect();
        let cells = cells(urgent).map_err(|reason| self.graph.code.obstacle(reason))?;

        if let Some(rule) = self.graph.code.clocks.slip {
            for (path, firing) in self.firings(rule)? {
                self.add_slip(&cells, &path, &firing)?;
            }
        }
        for (path, firing) in self.firings(self.graph.code.clocks.tick)? {
            self.add_ticks(&cells, &path, &firing)?;
        }
        Ok(())
    }

    /// The firings of `tick` or `slip`, which have no guards.
    fn firings(&self, rule: RuleId) -> Result<Vec<(Path, Choice)>, Halt> {
        let paths = self.graph.code.paths(self.graph.code.clocks.span, self.graph.work, || {
            let mut firing = Choice { rule, args: Vec::new() };
            (self.draw(&mut firing) == Ok(true)).then(|| {
                self.graph.machine.record_time_step(&self.world, &firing);
                firing
            })
        })?;
        Ok(paths.into_iter().filter_map(|(path, firing)| Some((path, firing?))).collect())
    }

    fn add_ticks(&mut self, cells: &[Cell], path: &Path, firing: &Choice) -> Result<(), Halt> {
        let observations = self.observations()?;
        let has_only_deadlines = observations.iter().all(|it| it.target.is_none())
            && matches!(cells, [cell] if cell.blocked.is_empty() && cell.atoms.iter().all(|it| it.plus == NOW));

        for cell in cells {
            let guard = self.add_horizon(&cell.atoms);
            self.add_milestones(&guard, &path.flags);
            if has_only_deadlines {
                // A tick from the last point of the cell leads one beyond it.
                let beyond = |it: &Atom| Atom { max: it.max + i64::from(it.minus != NOW), ..*it };
                self.steps.deadlines = Some(guard.iter().map(beyond).collect());
            }

            let sources = (0..self.var_count()).map(|var| Source::exact(var, 0)).collect();
            let later =
                one_tick_later(Successor { shape: self.shape, sources, renaming: None }, &cell.blocked);
            for observation in &observations {
                let edge = self.observed_edge(&guard, firing, &later, observation);
                if !has_only_deadlines {
                    self.steps.edges.push(Edge { waits: observation.target.is_none(), ..edge });
                }
            }
        }
        Ok(())
    }

    /// Adds the edges for `bound tick`. Returns the part of a cell that is before the horizon.
    fn add_horizon(&mut self, cell: &[Atom]) -> Vec<Atom> {
        let Some(horizon) = self.horizon() else { return cell.to_vec() };
        let is_reached = Atom::age_at_least(horizon, 0);

        let program = self.graph.program;
        let tick = self.graph.code.clocks.tick;
        let least = program.bounds_on(tick).map(|bound| bound.limit).min();
        for (position, bound) in program.bounds.iter().enumerate() {
            if bound.rule == tick && Some(bound.limit) == least {
                self.add_finding(&[cell, &[is_reached]].concat(), None, Finding::Bound(position));
            }
        }
        [cell, &[is_reached.negated()]].concat()
    }

    /// A slip is an ordinary step that takes one tick.
    fn add_slip(&mut self, cells: &[Cell], drawn: &Path, firing: &Choice) -> Result<(), Halt> {
        let code = Arc::clone(&self.graph.code);
        for cell in cells {
            if self.add_bounds(&cell.atoms, firing) {
                continue;
            }
            self.add_milestones(&cell.atoms, &drawn.flags);

            for (path, after) in self.paths(code.clocks.span, |it| it.slipped(firing))? {
                // `bound tick` does not count it.
                let horizon = self.horizon().map(|var| Source::exact(var, 1));
                let added = after.and_then(|it| self.graph.shapes.add(it, Some(&self.instance), horizon));
                let later = one_tick_later(added.map_err(|reason| code.obstacle(reason))?, &cell.blocked);

                let guard = [&cell.atoms[..], &path.guard].concat();
                for observation in Builder::new(self.graph, later.shape).observations()? {
                    let edge = self.observed_edge(&guard, firing, &later, &observation);
                    self.steps.edges.push(edge);
                }
            }
        }
        Ok(())
    }

    /// The world in which a slip has changed the offset of a clock, and moved the countdowns that still run.
    fn slipped(&self, firing: &Choice) -> Result<WorldParts, Reason> {
        let code = &self.graph.code;
        let node = firing.args[0].as_node();
        let gain_us = (firing.args[1].as_int() - 1) * code.clocks.step;
        let moved = |tuple: &Value, us: i64| {
            let mut fields = tuple.fields().to_vec();
            fields[0] = Term::of(&fields[0]).plus(Term::constant(us))?.into();
            Ok(Value::tuple(fields))
        };

        let state = self.world.node(node);
        let mut fields = Vec::new();
        for (id, field) in &self.graph.program.kind_of(node).fields {
            let mut value = state.field(id).clone();
            if field.role == FieldRole::Clock {
                value = moved(&value, gain_us)?;
            } else if matches!(field.role, FieldRole::Countdowns | FieldRole::Deadlines) {
                for (_, countdown) in Arc::make_mut(value.map_mut()) {
                    let to_end = Term::of(&countdown.fields()[0]).plus(Term::of(&countdown.fields()[1]))?;
                    if !code.is_at_most(to_end, Term::constant(gain_us.max(0)))? {
                        *countdown = moved(countdown, -gain_us)?;
                    }
                }
            }
            fields.push(value);
        }

        let mut world = self.instance.world.clone();
        world.nodes[node as usize] = Arc::new(NodeState::new(fields, state.armed().to_vec()));
        for (_, counter) in self.graph.machine.counters_of(firing) {
            world.remaining[counter] -= 1;
        }
        Ok(world)
    }

    /// What `on step` does if a step of time leads to this shape.
    fn observations(&mut self) -> Result<Vec<Observation>, Halt> {
        let mut observers = self.graph.program.observers.values();
        let Some(observer) = observers.find(|it| it.monitor().is_some_and(|it| it.on_step.is_some())) else {
            return Ok(vec![Observation { path: Path::default(), target: None }]);
        };

        let observe = || self.graph.machine.observed(&self.world).parts();
        let mut all = Vec::new();
        for (path, after) in self.graph.code.paths(observer.span, self.graph.work, observe)? {
            let target = match path.obstacle {
                Some(obstacle) => Some(Target::Obstacle(obstacle)),
                None if after.observers == self.instance.world.observers => None,
                None => Some(self.target(after, observer.span)?),
            };
            all.push(Observation { path, target });
        }
        Ok(all)
    }

    /// The edge of a step of time to `later`, followed by an observation there. Adds its milestones.
    fn observed_edge(
        &mut self,
        guard: &[Atom],
        firing: &Choice,
        later: &Successor,
        seen: &Observation,
    ) -> Edge {
        let tests = seen.path.guard.iter().map(|atom| atom.before(&later.sources));
        let guard: Vec<Atom> = guard.iter().copied().chain(tests).collect();
        self.add_milestones(&guard, &seen.path.flags);

        let target = match &seen.target {
            None => Target::Shape(later.clone()),
            Some(Target::Shape(last)) => Target::Shape(chained(later, last)),
            Some(other) => other.clone(),
        };
        Edge::new(&guard, Some(firing), target)
    }
}

/// Advances the present of a successor, and with it the pauses that are blocked.
fn one_tick_later(mut successor: Successor, blocked: &[Var]) -> Successor {
    for source in successor.sources.iter_mut().filter(|it| it.var == NOW || blocked.contains(&it.var)) {
        *source = Source::exact(NOW, 1);
    }
    successor
}

fn chained(first: &Successor, second: &Successor) -> Successor {
    let renaming = match (&first.renaming, &second.renaming) {
        (Some(first), Some(second)) => Some(first.iter().map(|node| second[*node as usize]).collect()),
        (first, second) => first.clone().or(second.clone()),
    };
    let sources = second.sources.iter().map(|source| source.before(&first.sources)).collect();
    Successor { shape: second.shape, sources, renaming }
}
