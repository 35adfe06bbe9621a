use super::candidates::{Candidate, CandidateCache, NONE};
use crate::cache::IndexedView;
use crate::cache::ObserverCache;
use crate::conditions::Conditions;
use std::sync::Arc;
use verdi_core::{PacketStore, RuleId};
use verdi_machine::{Fault, IndexedModel, IndexedWorld, Mover, TimeFlow, Update, WorldMoves};

/// A world that is changed in place, one step at a time.
///
/// Enabled steps are cached by the ids they depend on. Unless handlers choose, a firing runs only when it is taken for the first time.
pub struct Sampler<'p> {
    model: &'p dyn IndexedModel,
    cache: CandidateCache,
    initial: IndexedWorld,
    world: IndexedWorld,
    /// The world before the last step, if that step may have to be undone.
    previous: IndexedWorld,
    enabled: Vec<Candidate>,
    faults: Vec<(RuleId, Fault)>,
    /// The firings that would be enabled without their bounds.
    held_back: Vec<Candidate>,
    moves: Arc<WorldMoves>,
    /// Those of the initial world, which every run begins with. There may be very many first worlds.
    first_moves: Option<Arc<WorldMoves>>,
    mover: Mover,
    conditions: Conditions,
    observers: Option<ObserverCache>,
}

/// Identifies a step on all threads: by its firing, the state of its target, and its choice with what the handler has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct StepKey([u32; 3]);

/// The result of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepOutcome {
    /// The world changed.
    Moved(Changes),
    /// Nothing happened: the next world would hold more packets than the bound on packets allows.
    TooManyPackets,
    /// Nothing happened: the step faults.
    Fault(Fault),
}

/// The parts of a world that a step changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The node whose state changed.
    pub node: Option<u32>,
    /// Whether the variables changed.
    pub vars: bool,
    /// Whether the packets changed.
    pub packets: bool,
    /// Whether the trace changed.
    pub trace: bool,
    /// Whether a bounded firing was used up.
    pub counters: bool,
    /// Whether any part may have changed, whatever the other fields say.
    pub all: bool,
}

impl Changes {
    /// Whether the step led to another world.
    pub fn any(self) -> bool {
        self != Self::default()
    }
}

impl<'p> Sampler<'p> {
    /// Starts in the initial world.
    ///
    /// # Errors
    /// There is no initial world.
    pub fn new(model: &'p dyn IndexedModel) -> Result<Self, Fault> {
        let initial = model.initial()?;
        Ok(Self {
            model,
            cache: CandidateCache::default(),
            world: initial.clone(),
            previous: initial.clone(),
            initial,
            enabled: Vec::new(),
            faults: Vec::new(),
            held_back: Vec::new(),
            moves: Arc::default(),
            first_moves: None,
            mover: Mover::default(),
            conditions: Conditions::new(model.shape()),
            observers: ObserverCache::new(model.shape()),
        })
    }

    /// Returns to the initial world.
    pub fn restart(&mut self) {
        self.world.clone_from(&self.initial);
    }

    /// Moves to another world. The enabled steps stay those of the last [`Self::find_enabled`].
    pub(crate) fn set_world(&mut self, world: &IndexedWorld) {
        self.world.clone_from(world);
    }

    /// The current world.
    pub fn world(&self) -> &IndexedWorld {
        &self.world
    }

    /// Finds the enabled steps of the current world. Their order has no meaning.
    pub fn find_enabled(&mut self) {
        self.enabled.clear();
        self.faults.clear();
        self.held_back.clear();
        let (shape, vars) = (self.model.shape(), self.world.vars);
        let nodes = self.world.nodes.len();
        for node in 0..=nodes {
            let state = self.world.nodes.get(node).copied().unwrap_or(0);
            let row = self.cache.at_node(self.model, vars, node as u32, state);
            self.add_row(row);
        }
        match shape.packets {
            PacketStore::Bag | PacketStore::Set => self.add_packets(vars),
            PacketStore::Fifo => self.add_queues(vars),
        }
        let find = || Arc::new(self.model.world_moves(&self.world));
        if shape.start.is_some() && self.world == self.initial {
            let moves = Arc::clone(self.first_moves.get_or_insert_with(find));
            self.add_moves(moves);
        } else if shape.has_later_world_rules {
            self.add_moves(find());
        }
    }

    /// The steps that the last [`Self::find_enabled`] found.
    pub fn enabled(&self) -> &[Candidate] {
        &self.enabled
    }

    /// The faults of guards and domains that the last [`Self::find_enabled`] found.
    pub fn faults(&self) -> &[(RuleId, Fault)] {
        &self.faults
    }

    /// The counters that a step has to decrement. Those of world rules are not listed.
    pub(super) fn counters_of(&self, step: &Candidate) -> &[u32] {
        &self.cache.counters[step.counters.0 as usize..step.counters.1 as usize]
    }

    /// Those that are 0 and hold back a step, after [`Self::find_enabled`].
    pub(super) fn used_up(&self) -> impl Iterator<Item = u32> {
        let counters = self.held_back.iter().flat_map(|step| self.counters_of(step));
        counters.copied().filter(|counter| self.world.remaining[*counter as usize] == 0)
    }

    /// The positions of the bounds that hold back a step, after [`Self::find_enabled`]. They may repeat.
    pub(crate) fn blocking_bounds(&self) -> impl Iterator<Item = u32> {
        let of_firings = self.used_up().map(|counter| self.model.shape().counter_bounds[counter as usize]);
        of_firings.chain(self.moves.held_back.iter().copied())
    }

    /// How time flows in the world of the last [`Self::find_enabled`].
    pub(crate) fn time_flow(&self) -> TimeFlow {
        self.moves.time
    }

    /// The update of an enabled step, unless it faults or is a step of a world rule.
    pub(crate) fn update_of(&mut self, at: usize) -> Option<&Update> {
        let candidate = Some(self.enabled[at]).filter(|it| it.firing != NONE)?;
        let update = self.position_of_update(&candidate);
        self.cache.updated(update).as_ref().ok()
    }

    fn position_of_update(&mut self, candidate: &Candidate) -> usize {
        match candidate.update {
            NONE => self.cache.update(self.model, candidate.firing, self.target_state(candidate)),
            update => update as usize,
        }
    }

    /// Removes a step that leads nowhere. Another one takes its position.
    pub fn discard(&mut self, at: usize) {
        self.enabled.swap_remove(at);
    }

    /// Adds the enabled candidates of a row.
    #[inline]
    fn add_row(&mut self, row: usize) {
        let chooses = self.model.shape().chooses;
        for at in 0..self.cache.rows[row].candidates.len() {
            let candidate = self.cache.rows[row].candidates[at];
            if let Some(needs) = self.cache.needs.get(candidate.needs as usize) {
                match self.conditions.are_met(self.model, needs, &IndexedView(&self.world)) {
                    Ok(true) => {}
                    Ok(false) => continue,
                    Err(fault) => {
                        self.add_fault(*fault);
                        continue;
                    }
                }
            }
            let (first, end) = candidate.counters;
            let counters = &self.cache.counters[first as usize..end as usize];
            let is_allowed = counters.iter().all(|counter| self.world.remaining[*counter as usize] > 0);
            if chooses {
                self.add_outcomes(candidate, is_allowed);
            } else if is_allowed {
                self.enabled.push(candidate);
            } else {
                self.held_back.push(candidate);
            }
        }
        self.faults.extend_from_slice(&self.cache.rows[row].faults);
    }

    /// Adds a candidate for each outcome of a firing, if its bounds allow it. That it has too many is a fault even if they do not.
    fn add_outcomes(&mut self, firing: Candidate, is_allowed: bool) {
        match self.cache.outcomes(self.model, firing.firing, self.target_state(&firing)) {
            Err(fault) => self.add_fault((RuleId::from_u32(firing.rule), *fault)),
            Ok((first, end)) if is_allowed => {
                let outcomes = self.cache.outcomes[first as usize..end as usize].iter();
                self.enabled.extend(outcomes.map(|&(choice, hash, update)| Candidate {
                    choice,
                    hash,
                    update,
                    ..firing
                }));
            }
            Ok((first, end)) => self.held_back.extend((first < end).then_some(firing)),
        }
    }

    fn add_fault(&mut self, fault: (RuleId, Fault)) {
        if !self.faults.contains(&fault) {
            self.faults.push(fault);
        }
    }

    fn add_packets(&mut self, vars: u32) {
        let mut previous = NONE;
        for at in 0..self.world.packets.len() {
            let packet = self.world.packets[at];
            if packet != previous {
                let row = self.cache.driven(self.model, vars, packet, true);
                self.add_row(row);
            }
            previous = packet;
        }
    }

    fn add_queues(&mut self, vars: u32) {
        let mut start = 0;
        while let Some(first) = self.world.packets.get(start) {
            let queue = self.mover.ends(self.model, *first);
            let mut at = start;
            while let Some(packet) = self.world.packets.get(at).copied()
                && self.mover.ends(self.model, packet) == queue
            {
                if !self.world.packets[start..at].contains(&packet) {
                    let row = self.cache.driven(self.model, vars, packet, at == start);
                    self.add_row(row);
                }
                at += 1;
            }
            start = at;
        }
    }

    fn add_moves(&mut self, moves: Arc<WorldMoves>) {
        self.faults.extend_from_slice(&moves.faults);
        for (at, (choice, _)) in moves.moves.iter().enumerate() {
            self.enabled.push(self.cache.world_move(self.model, *choice, at));
        }
        self.moves = moves;
    }

    /// The key of an enabled step. `None` for a step of a world rule, which may depend on more.
    pub(crate) fn local_step(&self, at: usize) -> Option<StepKey> {
        let candidate = &self.enabled[at];
        (candidate.firing != NONE)
            .then(|| StepKey([candidate.firing, self.target_state(candidate), candidate.choice]))
    }

    fn target_state(&self, candidate: &Candidate) -> u32 {
        self.world.nodes.get(candidate.target as usize).copied().unwrap_or(0)
    }

    /// Takes one of the enabled steps.
    pub fn take(&mut self, at: usize) -> StepOutcome {
        let candidate = self.enabled[at];
        let max = self.model.shape().packets_max.filter(|_| !self.model.is_start(candidate.choice));
        let changes = if candidate.firing == NONE {
            match &self.moves.moves[candidate.target as usize].1 {
                Err(fault) => return StepOutcome::Fault(fault.clone()),
                Ok(after) => {
                    self.previous.clone_from(&self.world);
                    self.world.clone_from(after);
                    Changes { all: self.world != self.previous, ..Changes::default() }
                }
            }
        } else {
            if max.is_some() {
                self.previous.clone_from(&self.world);
            }
            let update = self.position_of_update(&candidate);
            if let Err(fault) = self.cache.updated(update) {
                return StepOutcome::Fault(fault.clone());
            }
            self.apply(&candidate, update)
        };
        if max.is_some_and(|max| self.world.packets.len() as u64 > max) {
            std::mem::swap(&mut self.world, &mut self.previous);
            return StepOutcome::TooManyPackets;
        }
        StepOutcome::Moved(changes)
    }

    /// Applies an update to the world.
    fn apply(&mut self, candidate: &Candidate, at: usize) -> Changes {
        let mut changes = self.apply_state(candidate, at);
        if let (true, Ok(update)) = (self.model.shape().has_trace, self.cache.updated(at)) {
            let previous = self.world.trace;
            self.world.trace = match &mut self.observers {
                Some(observers) => observers.after(self.model, &IndexedView(&self.world), &update.events),
                None => update.events.iter().fold(previous, |trace, event| self.model.history(trace, *event)),
            };
            changes.trace = self.world.trace != previous;
        }
        changes
    }

    /// Applies an update to the world, except for its events.
    fn apply_state(&mut self, candidate: &Candidate, at: usize) -> Changes {
        let (first, end) = candidate.counters;
        for counter in &self.cache.counters[first as usize..end as usize] {
            let remaining = &mut self.world.remaining[*counter as usize];
            *remaining = remaining.saturating_sub(1);
        }
        let mut changes = Changes { counters: first != end, ..Changes::default() };
        let Ok(update) = self.cache.updated(at) else { return changes };
        let (world, target) = (&mut self.world, Some(candidate.target).filter(|node| *node != NONE));
        let (releases, moves_packets) = (!update.releases.is_empty(), !update.packets.is_empty());
        changes.vars = update.vars.is_some_and(|vars| vars != world.vars);
        changes.node = target.filter(|node| update.state.is_some_and(|it| it != world.nodes[*node as usize]));
        if releases || moves_packets {
            self.previous.packets.clone_from(&world.packets);
        }
        if releases {
            self.previous.nodes.clone_from(&world.nodes);
        }
        self.mover.apply(self.model, world, target, update);
        changes.packets = (releases || moves_packets) && world.packets != self.previous.packets;
        let is_released = |node: &u32| {
            Some(*node) != changes.node && world.nodes[*node as usize] != self.previous.nodes[*node as usize]
        };
        changes.all = releases && self.model.shape().holders.iter().any(is_released);
        changes
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.cache.bytes()
            + self.mover.bytes()
            + self.conditions.bytes()
            + self.observers.as_ref().map_or(0, ObserverCache::bytes)
    }
}
