//! A plain breadth-first search of the machine, one tick at a time.

use std::collections::{BTreeSet, HashSet, VecDeque};

use verdi_core::{Memory, Program, PropertyKind, UNDECIDED};
use verdi_explore::{Among, Go, Options, find_standstill};
use verdi_interp::Interp;
use verdi_machine::{Fault, Fired, IndexedMachine, Machine, Milestone, Milestones, Model, World};

use super::milestones_of;
use super::view::View;

/// Something that a run comes to. A search that goes on never takes a fact back.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fact {
    /// The invariant of this name is false, or the `reaches` is true.
    Answered(String),
    /// The claim of this name is answered, or has a runtime error.
    AnsweredOrFaulty(String),
    /// A runtime error, in a claim or elsewhere.
    Fault,
    /// A runtime error ends a run.
    ErrorHorizon,
    Bound(usize),
    TooManyPackets,
    Constraint,
}

/// What a search with ticks has found.
#[derive(Default)]
pub(super) struct Ticks {
    pub(super) facts: BTreeSet<Fact>,
    pub(super) views: BTreeSet<View>,
    pub(super) milestones: BTreeSet<Milestone>,
    pub(super) is_complete: bool,
    /// Only a complete search finds this.
    pub(super) time_stops: bool,
}

/// The search has needed an instant that it had forgotten.
struct Forgotten;

fn require_remembered(fault: &Fault) -> Result<(), Forgotten> {
    if fault.detail == UNDECIDED { Err(Forgotten) } else { Ok(()) }
}

impl Ticks {
    /// Searches with the shortest of a few memories that is long enough, or else with all instants.
    pub(super) fn search(program: &Program, worlds_max: usize) -> Self {
        let clocks = program.clocks.as_ref().expect("the program has clocks");
        let offsets = (clocks.skew / clocks.step + 1) as usize;
        // The machine lists all first worlds at once.
        if offsets.saturating_pow(program.nodes.len().saturating_sub(1) as u32) > worlds_max {
            return Self::default();
        }

        let may_forget = program.bounds_on(clocks.tick).next().is_none();
        let longest = clocks.longest + clocks.skew;
        let lengths = [0, longest, 2 * longest].into_iter().filter(|_| may_forget);
        let mut memories = lengths.map(|us| Some(Memory { us, longer: Vec::new() })).chain([None]);
        let found = memories.find_map(|memory| {
            let mut program = program.clone();
            program.clocks.as_mut()?.memory = memory;
            Self::try_search(&program, worlds_max).ok()
        });
        found.expect("the last search forgets nothing")
    }

    fn try_search(program: &Program, worlds_max: usize) -> Result<Self, Forgotten> {
        let milestones = milestones_of(program);
        let machine = Machine::new(Interp::recording(&milestones));
        let mut found = Self::default();
        let mut queue = VecDeque::new();
        match machine.initial() {
            Ok(world) => queue.push_back(world),
            Err(fault) => found.add_error(&fault)?,
        }

        let mut seen = HashSet::new();
        let mut may_stand_still = false;
        while seen.len() <= worlds_max {
            let Some(world) = queue.pop_front() else { break };
            if machine.has_started(&world) && !found.visit(&machine, &world)? {
                continue;
            }
            may_stand_still = may_stand_still || Milestones::unrecorded(|| machine.may_stand_still(&world));
            let successors = found.expand(&machine, &world)?;
            queue.extend(successors.into_iter().filter(|after| seen.insert(machine.key(after))));
        }

        found.milestones = milestones.passed();
        found.is_complete = queue.is_empty();
        if found.is_complete && may_stand_still {
            let model = IndexedMachine::new(&machine);
            let run = find_standstill(&model, Among::All, &Options::default(), &mut |_| Go::On);
            found.time_stops = run.expect("nothing limits the search").is_some();
        }
        Ok(found)
    }

    /// Adds what a world shows. Returns whether the constraint lets it have steps.
    fn visit(&mut self, machine: &Machine, world: &World) -> Result<bool, Forgotten> {
        self.views.insert(View::of(machine, world));
        for (id, property) in &machine.program().properties {
            if !matches!(property.kind, PropertyKind::Invariant | PropertyKind::Reach) {
                continue;
            }
            if let Some(fault) = machine.failure(world, id) {
                require_remembered(&fault)?;
            }
            let fact = match machine.holds(id, world) {
                Ok(value) if value != property.kind.is_reach() => continue,
                Ok(_) => Fact::Answered(property.name.to_string()),
                Err(fault) => require_remembered(&fault).map(|()| Fact::Fault)?,
            };
            self.facts.extend([fact, Fact::AnsweredOrFaulty(property.name.to_string())]);
        }

        match machine.expandable(world) {
            Ok(true) => return Ok(true),
            Ok(false) => _ = self.facts.insert(Fact::Constraint),
            Err(fault) => self.add_error(&fault)?,
        }
        Ok(false)
    }

    fn expand(&mut self, machine: &Machine, world: &World) -> Result<Vec<World>, Forgotten> {
        let choices = machine.choices(world);
        self.facts.extend(choices.held_back.iter().copied().map(Fact::Bound));
        for (_, fault) in &choices.faults {
            self.add_error(fault)?;
        }

        let mut successors = Vec::new();
        for choice in &choices.enabled {
            match machine.fire(world, choice) {
                Fired::World(after) => successors.push(after),
                Fired::TooManyPackets => _ = self.facts.insert(Fact::TooManyPackets),
                Fired::Fault(fault) => self.add_error(&fault)?,
            }
        }
        Ok(successors)
    }

    fn add_error(&mut self, fault: &Fault) -> Result<(), Forgotten> {
        self.facts.extend([Fact::Fault, Fact::ErrorHorizon]);
        require_remembered(fault)
    }
}
