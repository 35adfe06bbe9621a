//! Gives each step of a route its earliest time, and takes it on the ordinary machine. No run is reported
//! that the machine refuses, or that does not show its finding there.

use crate::Reason;
use crate::code::term::{Clamp, Term, map_terms};
use crate::finding::Finding;
use crate::graph::{Graph, Target};
use crate::search::Route;
use crate::shape::{Renaming, ShapeId};
use crate::work::Halt;
use crate::zone::{Atom, NOW, Source, Ticks, Var, raise_to_satisfy};
use std::sync::Arc;
use verdi_core::{Clocks, Value};
use verdi_explore::{FaultSite, Run};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fault, Fired, Machine, Model, World, renamed};

/// A step whose time is still open.
struct Planned {
    choice: Option<Choice>,
    /// Each variable as the end of a wait, plus a constant. Wait 0 ends at the start.
    vars: Vec<Source>,
    /// The place of the packet that it draws among the `ordered` ones of its queue, from 1. Otherwise 0.
    place: usize,
}

/// The run of the machine that follows a route to its finding.
pub(crate) fn run_of(graph: &mut Graph<'_, '_>, route: &Route, finding: Finding) -> Result<Run, Halt> {
    let no_run = graph.code.obstacle(Reason::NoRun);
    let (plan, constraints) = plan(graph, route)?;

    let mut times: Vec<Ticks> = vec![0; plan.len() + 1];
    for round in 0.. {
        graph.work.spend(4 * constraints.len())?;
        if !raise_to_satisfy(&mut times, constraints.iter().chain(constraints.iter().rev())) {
            break;
        }
        if times[0] > 0 || round > times.len() {
            return Err(no_run.into());
        }
    }

    let machine = Machine::without_keys(Interp::new(Arc::clone(graph.program)));
    let world = machine.initial().map_err(|_| no_run)?;
    let replay =
        Replay { machine, clocks: &graph.code.clocks, world, choices: Vec::new(), fault: None, now: 0 };
    Ok(replay.follow(route, &plan, &times, finding).ok_or(no_run)?)
}

/// The steps of a route, and the bounds that its guards put on the distances between the ends of its waits.
fn plan(graph: &mut Graph<'_, '_>, route: &Route) -> Result<(Vec<Planned>, Vec<Atom>), Halt> {
    let mut vars = route.start.successor.sources.clone();
    let mut real_nodes: Vec<u32> = (0..graph.program.nodes.len() as u32).collect();
    follow_renaming(&mut real_nodes, route.start.successor.renaming.as_ref());

    let mut plan = Vec::new();
    let mut constraints = Vec::new();
    for (wait, hop) in (1..).zip(&route.hops) {
        let steps = graph.steps(hop.shape)?;
        let edge = &steps.edges[hop.edge];
        let cell = if hop.waits { steps.deadlines.as_ref() } else { edge.waits.then_some(&edge.guard) };
        if let Some(cell) = cell {
            constraints.extend(cell.iter().map(|atom| atom.before(&vars)));
            constraints.push(Atom { plus: vars[NOW].var, minus: wait, max: -vars[NOW].max });
            vars[NOW] = Source::exact(wait, 0);
            constraints.extend(cell.iter().map(|atom| atom.before(&vars)));
        }
        constraints.extend(edge.guard.iter().map(|atom| atom.before(&vars)));

        let place = edge.choice.as_ref().and_then(|choice| place_in_queue(graph, hop.shape, choice));
        let rename = |arg: &Value| renamed(&real_nodes, arg).unwrap_or_else(|| arg.clone());
        let choice = edge
            .choice
            .as_ref()
            .map(|it| Choice { rule: it.rule, args: it.args.iter().map(rename).collect() });
        plan.push(Planned { choice, vars: vars.clone(), place: place.unwrap_or(0) });
        if let Target::Shape(next) = &edge.target {
            vars = next.sources.iter().map(|source| source.before(&vars)).collect();
            follow_renaming(&mut real_nodes, next.renaming.as_ref());
        }
    }
    Ok((plan, constraints))
}

/// Keeps track of the real node that each node of the current shape stands for.
pub(crate) fn follow_renaming(real_nodes: &mut [u32], renaming: Option<&Renaming>) {
    let before = real_nodes.to_vec();
    for (real, new) in before.into_iter().zip(renaming.into_iter().flat_map(|it| it.iter())) {
        real_nodes[*new as usize] = real;
    }
}

fn place_in_queue(graph: &Graph<'_, '_>, shape: ShapeId, choice: &Choice) -> Option<usize> {
    let ordered = graph.program.ordered.as_ref()?;
    let packet = choice.packets(graph.program).find(|packet| ordered.has(packet))?;
    let packets = graph.shapes.instance(shape).world.packets;
    let mut queue = packets.iter().filter(|other| other.fields()[..2] == packet.fields()[..2]);
    Some(queue.position(|other| other == packet)? + 1)
}

struct Replay<'a> {
    machine: Machine,
    clocks: &'a Clocks,
    world: World,
    choices: Vec<Choice>,
    /// That of the last step.
    fault: Option<Fault>,
    now: Ticks,
}

impl Replay<'_> {
    fn follow(mut self, route: &Route, plan: &[Planned], times: &[Ticks], finding: Finding) -> Option<Run> {
        if let Some(start) = &route.start.choice {
            self.take(start.clone())?;
        }

        for step in plan.iter().filter(|it| it.choice.as_ref().is_none_or(|it| it.rule != self.clocks.tick)) {
            let time = |var: Var| times[step.vars[var].var] + step.vars[var].max;
            // No instant of the step may overflow.
            (0..step.vars.len())
                .try_for_each(|var| time(var).checked_mul(self.clocks.step)?.checked_mul(4).map(drop))?;
            if time(NOW) > self.now {
                self.take(Choice::ticks(self.machine.program(), (time(NOW) - self.now).unsigned_abs()))?;
                self.now = time(NOW);
            }

            if let Some(choice) = &step.choice {
                let choice = self.with_place(self.with_numbers(choice, &time), step.place);
                self.now += Ticks::from(self.clocks.passes_in(choice.rule));
                self.take(choice)?;
            }
        }
        self.finish(finding)
    }

    fn with_numbers(&self, choice: &Choice, time: &dyn Fn(Var) -> Ticks) -> Choice {
        let number = |term: Term| {
            let ticks = term.vars.plus.map_or(0, time) - term.vars.minus.map_or(0, time);
            let us = term.us.saturating_add(ticks * self.clocks.step);
            let limit = self.clocks.delay.filter(|_| term.clamp == Clamp::AtDelay);
            Term::constant(limit.map_or(us, |limit| us.min(limit)))
        };
        Choice { rule: choice.rule, args: choice.args.iter().map(|arg| map_terms(arg, &number)).collect() }
    }

    /// Packets with different variables may turn out to be equal. The machine then chooses among the copies.
    fn with_place(&self, choice: Choice, place: usize) -> Choice {
        let int = self.machine.program().special.int;
        let mut placed = (1..=place as i64).rev().map(|place| {
            let args = choice.args.iter().cloned().chain([Choice::typed(int, Value::Int(place))]);
            Choice { rule: choice.rule, args: args.collect() }
        });
        placed.find(|it| self.machine.is_enabled(&self.world, it)).unwrap_or(choice)
    }

    fn take(&mut self, choice: Choice) -> Option<()> {
        let may_go_on = self.fault.is_none() && self.machine.expandable(&self.world) == Ok(true);
        if !may_go_on || !self.machine.is_enabled(&self.world, &choice) {
            return None;
        }

        match self.machine.fire(&self.world, &choice) {
            Fired::World(after) => self.world = after,
            Fired::Fault(fault) => self.fault = Some(fault),
            Fired::TooManyPackets => return None,
        }
        self.choices.push(choice);
        Some(())
    }

    fn finish(self, finding: Finding) -> Option<Run> {
        let Self { machine, world, choices, .. } = self;
        let fault = match (finding, self.fault) {
            (Finding::Claim(id), None) => {
                let is_shown =
                    machine.holds(id, &world) == Ok(machine.program().properties[id].kind.is_reach());
                return is_shown.then_some(Run { choices, fault: None });
            }
            (Finding::ClaimError(id), None) => (machine.holds(id, &world).err()?, FaultSite::Property(id)),
            (Finding::Error(_), Some(fault)) => (fault, FaultSite::Step),
            (Finding::Error(_), None) => match machine.expandable(&world) {
                Err(fault) => (fault, FaultSite::Constraint),
                Ok(_) => {
                    let (rule, fault) = machine.choices(&world).faults.into_iter().next()?;
                    (fault, FaultSite::Rule(rule))
                }
            },
            _ => return None,
        };
        Some(Run { choices, fault: Some(fault) })
    }
}
