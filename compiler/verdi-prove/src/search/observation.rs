//! Worlds that small instances reach.

use super::probe::{Packets, Probe};
use super::seen::Seen;
use super::step::{Memory, rows};
use crate::bit::Bit;
use crate::evaluator::world::{World, routes};
use crate::evaluator::{Evaluator, Result};
use crate::instance::{Instance, Reader, orders};
use crate::numbers::Numbers;
use crate::subject::Subject;
use rustc_hash::{FxHashMap, FxHashSet};
use verdi_hir::hir::{self, Code};

/// The worlds of each small instance that are looked at.
const WORLDS_MAX: usize = 200;

/// Observations of instances with one to `most` nodes of each kind, and of one with different numbers.
pub(crate) fn observations<'a>(
    subject: Subject<'a>,
    check: &hir::Check,
    network: hir::NetworkId,
    most: u32,
) -> Result<Vec<Observation<'a>>> {
    let mut observations = Vec::new();
    for count in 1..=most {
        let orders = orders(subject.system, count);
        for order in 0..orders {
            let instance = Instance::new(subject.program, subject.system, check, network, count, order);
            let observe = |it: Instance| Observation::new(subject, &it, Some(count), WORLDS_MAX / orders);
            observations.extend(instance.map(observe).transpose()?);
        }
    }
    let uneven = Instance::uneven(subject.program, check, network);
    let uneven = uneven.map(|it| Observation::new(subject, &it, None, WORLDS_MAX)).transpose()?;
    observations.extend(uneven);
    Ok(observations)
}

/// The worlds that a small instance reaches.
pub(crate) struct Observation<'a> {
    evaluator: Evaluator<'a>,
    /// How many nodes of each kind it has, if these numbers are the same.
    pub(crate) nodes: Option<u32>,
    packets: Packets,
    /// Each with a number for the state of each node, by kind: equal ones mean equal states.
    worlds: Vec<(World, Vec<Vec<u64>>)>,
}

impl<'a> Observation<'a> {
    fn new(subject: Subject<'a>, instance: &Instance, nodes: Option<u32>, worlds: usize) -> Result<Self> {
        let mut evaluator = Evaluator::new(subject, &instance.size())?;
        let blank = evaluator.initial_world(&routes(&subject.system.members))?;
        let reader = Reader::new(instance.machine.program(), &blank);
        let worlds = instance.worlds(worlds, subject.work).into_iter();
        let worlds = worlds
            .filter_map(|world| Some((reader.world(&mut evaluator, &blank, &world)?, reader.states(&world))));
        let worlds = worlds.collect();
        Ok(Self { packets: Packets::of(&blank), evaluator, nodes, worlds })
    }

    /// The values of some numbers in all worlds.
    pub(crate) fn numbers(&mut self, numbers: &Numbers) -> Result<Vec<Vec<i64>>> {
        let rows = self.worlds.iter().map(|(world, _)| numbers.in_world(&mut self.evaluator, world));
        rows.filter_map(Result::transpose).collect()
    }

    /// Whether a property holds in all worlds.
    pub(super) fn hold(&mut self, code: &Code) -> Result<bool> {
        // Most properties depend on nothing but the states of nodes.
        let mut known = FxHashSet::default();
        for (world, states) in &self.worlds {
            if known.insert(states) && self.evaluator.property(world, code, false)?.holds != Bit::TRUE {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Adds which facts hold together, for all choices of the variables in all worlds.
    pub(super) fn add_rows(&mut self, probe: &Probe, seen: &mut Seen) -> Result<()> {
        let mut facts = FxHashMap::default();
        for (world, states) in &self.worlds {
            let memory = Memory { states, facts: &mut facts };
            let rows = rows(&mut self.evaluator, &self.packets, world, probe, Some(memory))?;
            rows.into_iter().for_each(|row| seen.add(row.holds));
        }
        Ok(())
    }
}
