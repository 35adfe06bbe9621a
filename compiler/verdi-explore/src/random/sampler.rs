use super::candidates::{Candidate, CandidateCache, NONE};
use crate::cache::IndexedView;
use crate::cache::ObserverCache;
use crate::conditions::Conditions;
use verdi_core::{PacketStore, RuleId};
use verdi_machine::{Fault, IndexedModel, IndexedWorld, Update, WorldMoves};

/// A world that is changed in place, one step at a time.
///
/// Enabled steps are cached by the ids they depend on. A firing runs only when it is taken for the first
/// time.
pub struct Sampler<'p> {
    model: &'p dyn IndexedModel,
    cache: CandidateCache,
    initial: IndexedWorld,
    world: IndexedWorld,
    /// The world before the last step, if that step may have to be undone.
    previous: IndexedWorld,
    enabled: Vec<Candidate>,
    faults: Vec<(RuleId, Fault)>,
    moves: WorldMoves,
    conditions: Conditions,
    observers: Option<ObserverCache>,
}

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
        let mut observers = ObserverCache::new(model.shape());
        // Each node is a group of its own.
        let groups: Vec<usize> = (0..initial.nodes.len()).collect();
        observers.iter_mut().for_each(|observers| observers.set_groups(&groups));
        Ok(Self {
            model,
            cache: CandidateCache::default(),
            world: initial.clone(),
            previous: initial.clone(),
            initial,
            enabled: Vec::new(),
            faults: Vec::new(),
            moves: WorldMoves::default(),
            conditions: Conditions::new(model.shape()),
            observers,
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
        let vars = self.world.vars;
        let nodes = self.world.nodes.len();
        for node in 0..=nodes {
            let state = self.world.nodes.get(node).copied().unwrap_or(0);
            let row = self.cache.at_node(self.model, vars, node as u32, state);
            self.add_row(row);
        }
        match self.model.shape().packets {
            PacketStore::Bag | PacketStore::Set => self.add_packets(vars),
            PacketStore::Fifo => self.add_queues(vars),
        }
        if self.model.shape().has_world_rules {
            self.add_world_moves();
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

    /// Removes a step that leads nowhere. Another one takes its position.
    pub fn discard(&mut self, at: usize) {
        self.enabled.swap_remove(at);
    }

    /// Adds the enabled candidates of a row.
    #[inline]
    fn add_row(&mut self, row: usize) {
        let row = &self.cache.rows[row];
        for candidate in &row.candidates {
            if let Some(needs) = self.cache.needs.get(candidate.needs as usize) {
                let are_met = self.conditions.are_met(self.model, needs, &IndexedView(&self.world));
                if are_met != Ok(true) {
                    self.faults.extend(
                        are_met.err().map(|fault| *fault).filter(|fault| !self.faults.contains(fault)),
                    );
                    continue;
                }
            }
            let (first, end) = candidate.counters;
            let counters = &self.cache.counters[first as usize..end as usize];
            if counters.iter().all(|counter| self.world.remaining[*counter as usize] > 0) {
                self.enabled.push(*candidate);
            }
        }
        self.faults.extend_from_slice(&row.faults);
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
            let queue = self.cache.ends(self.model, *first);
            let mut at = start;
            while let Some(packet) = self.world.packets.get(at).copied()
                && self.cache.ends(self.model, packet) == queue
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

    fn add_world_moves(&mut self) {
        self.moves = self.model.world_moves(&self.world);
        self.faults.append(&mut self.moves.faults);
        for (at, (choice, _)) in self.moves.moves.iter().enumerate() {
            self.enabled.push(self.cache.world_move(self.model, *choice, at));
        }
    }

    /// A number that identifies a step by its firing and the state of its target.
    pub(super) fn step_key(&self, candidate: &Candidate) -> u64 {
        match candidate.firing {
            NONE => u64::MAX - u64::from(candidate.choice),
            firing => u64::from(firing) << 32 | u64::from(self.target_state(candidate)),
        }
    }

    /// The number that identifies an enabled step by its firing and the state of its target. `None` for a
    /// step of a world rule, which may depend on more.
    pub(crate) fn local_step(&self, at: usize) -> Option<u64> {
        let candidate = &self.enabled[at];
        (candidate.firing != NONE).then(|| self.step_key(candidate))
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
            let update = self.cache.update(self.model, candidate.firing, self.target_state(&candidate));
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
        let Ok(Update { vars, state, packets, .. }) = self.cache.updated(at) else { return changes };
        if let Some(vars) = *vars {
            changes.vars = vars != self.world.vars;
            self.world.vars = vars;
        }
        if let Some(state) = *state
            && let Some(own) = self.world.nodes.get_mut(candidate.target as usize)
        {
            changes.node = (*own != state).then_some(candidate.target);
            *own = state;
        }
        if packets.is_empty() {
            return changes;
        }
        self.previous.packets.clone_from(&self.world.packets);
        match self.model.shape().packets {
            PacketStore::Fifo => self.move_in_queues(at),
            store => {
                let model = self.model;
                for op in packets {
                    op.apply(&mut self.world.packets, store, |packet| model.ends(packet));
                }
            }
        }
        changes.packets = self.world.packets != self.previous.packets;
        changes
    }

    fn move_in_queues(&mut self, update: usize) {
        let ops = self.cache.updated(update).as_ref().map_or(Vec::new(), |update| update.packets.clone());
        let Self { cache, model, world, .. } = self;
        for op in ops {
            op.apply(&mut world.packets, PacketStore::Fifo, |packet| cache.ends(*model, packet));
        }
    }

    /// The approximate size in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        self.cache.bytes() + self.conditions.bytes() + self.observers.as_ref().map_or(0, ObserverCache::bytes)
    }
}
