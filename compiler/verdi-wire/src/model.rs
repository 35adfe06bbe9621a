//! The model as the driver can follow it: a graph whose transitions are one action and what must then be seen.
//!
//! It differs from the graph of a check in two ways.
//! - Nobody can hold back a `resume` or the end of a `sleep` in a real node. They join the step before them.
//! - A request whose guard is false can go to its server early, where it has to wait. From then on, the server
//!   takes it as soon as the guard is true.
//!
//! Nothing here does I/O. States are expanded when they are first asked for.

mod doubts;
mod omissions;
mod steps;
mod witness;

pub(crate) use doubts::{Reading, Uncommitted};
pub(crate) use steps::{Action, Call, Effect, Reply};

use crate::rules::{NodeId, Rules};
use crate::uncompared::Uncompared;
use crate::watch::{Halt, Watch};
use anyhow::anyhow;
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use steps::Translator;
use verdi_core::{FieldRole, PropertyId, PropertyKind, Value};
use verdi_driver::numbers::{amount, grouped};
use verdi_machine::{Choice, Fired, Machine, Model, Step, World};

/// The most states. To force all transitions of so many would take days.
const STATES_MAX: usize = 200_000;

/// The most worlds that one action may lead through before all threads wait.
const EAGER_MAX: usize = 10_000;

pub(crate) type StateId = usize;
pub(crate) type EdgeId = usize;

/// The state before the nodes start.
pub(crate) const ROOT: StateId = 0;

/// A transition. Those of one state with the same action are its possible outcomes.
#[derive(Debug)]
pub(crate) struct Edge {
    pub(crate) action: Action,
    /// The step that the action is, if it is one, and those that follow by themselves.
    pub(crate) choices: Vec<Choice>,
    /// What the nodes choose that the model plays. The driver can force that.
    pub(crate) chosen: Vec<Value>,
    pub(crate) effects: Vec<Effect>,
    /// `None` if a step faults.
    pub(crate) target: Option<StateId>,
    /// The watched properties that fail on the way, each after so many choices.
    pub(crate) violated: Vec<(PropertyId, usize)>,
}

struct State {
    /// `None` at the root.
    place: Option<Place>,
    /// Whether a thread goes on by itself, but only the bounds keep the model from following it.
    is_horizon: bool,
    edges: Option<Range<EdgeId>>,
}

/// A world, and what the driver has done besides.
#[derive(Clone)]
struct Place {
    world: World,
    /// The requests in flight that have gone to their servers early, in order.
    early: Vec<Value>,
    /// The number of steps so far, if the check bounds it.
    depth: u64,
}

type Key = (<Machine as Model>::Key, Vec<Value>, u64);

/// A transition that is not finished yet.
#[derive(Clone, Default)]
struct Trail {
    choices: Vec<Choice>,
    chosen: Vec<Value>,
    effects: Vec<Effect>,
    violated: Vec<(PropertyId, usize)>,
}

pub(crate) struct Graph<'a, 'w> {
    pub(crate) machine: &'a Machine,
    translator: Translator<'a>,
    watch: &'a Watch<'w>,
    /// The properties whose violations are of interest.
    pub(crate) watched: Vec<PropertyId>,
    states: Vec<State>,
    ids: FxHashMap<Key, StateId>,
    pub(crate) edges: Vec<Edge>,
    /// Why steps of the model are left out, each with what to do about it.
    pub(crate) unforced: BTreeSet<String>,
    /// What the model does, and no rule can show.
    pub(crate) unmapped: BTreeSet<String>,
    /// What the transitions so far leave out, whichever of them are forced.
    pub(crate) uncompared: BTreeSet<Uncompared>,
}

impl<'a, 'w> Graph<'a, 'w> {
    /// `guarded` has the calls whose guards stand for locks, with their nodes.
    pub(crate) fn new(
        machine: &'a Machine,
        rules: &'a Rules,
        guarded: Vec<(NodeId, SmolStr)>,
        watched: Vec<PropertyId>,
        watch: &'a Watch<'w>,
    ) -> Self {
        Self {
            machine,
            translator: Translator { program: machine.program(), rules, guarded },
            watch,
            watched,
            states: vec![State { place: None, is_horizon: false, edges: None }],
            ids: FxHashMap::default(),
            edges: Vec::new(),
            unforced: BTreeSet::new(),
            unmapped: BTreeSet::new(),
            uncompared: BTreeSet::new(),
        }
    }

    pub(crate) fn world(&self, state: StateId) -> Option<&World> {
        self.states[state].place.as_ref().map(|place| &place.world)
    }

    pub(crate) fn is_horizon(&self, state: StateId) -> bool {
        self.states[state].is_horizon
    }

    /// How many handlers of a node wait.
    pub(crate) fn threads(&self, state: StateId, node: NodeId) -> usize {
        let mut fields = self.machine.program().kind_of(node as u32).fields.iter();
        let waits = fields.find(|(_, field)| field.role == FieldRole::Waits).zip(self.world(state));
        waits.map_or(0, |((id, _), world)| world.node(node as u32).field(id).as_map().len())
    }

    /// Whether a transition is one to force: it follows the start, and has no runtime error.
    pub(crate) fn is_counted(&self, id: EdgeId) -> bool {
        self.edges[id].action != Action::Start && self.edges[id].target.is_some()
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.states.iter().all(|state| state.edges.is_some())
    }

    /// The processes that act as soon as they run, without a request of the driver.
    pub(crate) fn self_starting(&mut self) -> Result<Vec<NodeId>, Halt> {
        let first = self.edges_of(ROOT)?;
        let rules = self.translator.rules;
        let acts = |node: NodeId| {
            self.edges[first.clone()]
                .iter()
                .flat_map(|edge| &edge.effects)
                .any(|it| it.sender() == Some(node))
        };
        Ok(rules
            .processes()
            .filter(|node| rules.nodes[*node].mapped.start.is_none() && acts(*node))
            .collect())
    }

    pub(crate) fn state_count(&self) -> usize {
        self.states.len() - 1
    }

    /// The transitions of a state.
    pub(crate) fn edges_of(&mut self, state: StateId) -> Result<Range<EdgeId>, Halt> {
        if let Some(edges) = &self.states[state].edges {
            return Ok(edges.clone());
        }
        self.watch.tick(|| format!("{} of the model", amount(self.states.len() as u64, "world")))?;
        if self.states.len() > STATES_MAX {
            let most = grouped(STATES_MAX as u64);
            return Err(anyhow!(
                "the check has more than {most} worlds, which is too many to test; bound \
                it, as with `--bound input=1`"
            )
            .into());
        }
        let first = self.edges.len();
        match self.states[state].place.clone() {
            None => self.begin()?,
            Some(place) if !self.is_horizon(state) && self.goes_on(&place) => self.expand(&place)?,
            Some(_) => {}
        }
        self.states[state].edges = Some(first..self.edges.len());
        Ok(first..self.edges.len())
    }

    /// Expands every state.
    pub(crate) fn complete(&mut self) -> Result<(), Halt> {
        let mut state = 0;
        while state < self.states.len() {
            self.edges_of(state)?;
            state += 1;
        }
        Ok(())
    }

    /// A shortest path from a state that ends with a wanted transition, and has none that is barred.
    pub(crate) fn path(
        &mut self,
        from: StateId,
        is_wanted: impl Fn(EdgeId, &Edge) -> bool,
        barred: &BTreeSet<EdgeId>,
    ) -> Result<Option<Vec<EdgeId>>, Halt> {
        let mut parents: FxHashMap<StateId, Option<(StateId, EdgeId)>> = [(from, None)].into_iter().collect();
        let mut queue = VecDeque::from([from]);
        while let Some(state) = queue.pop_front() {
            for id in self.edges_of(state)?.filter(|id| !barred.contains(id)) {
                if is_wanted(id, &self.edges[id]) {
                    let mut path: Vec<EdgeId> =
                        std::iter::successors(Some((state, id)), |(state, _)| parents[state])
                            .map(|(_, id)| id)
                            .collect();
                    path.reverse();
                    return Ok(Some(path));
                }
                if let Some(target) = self.edges[id].target.filter(|target| !parents.contains_key(target)) {
                    parents.insert(target, Some((state, id)));
                    queue.push_back(target);
                }
            }
        }
        Ok(None)
    }

    /// Where a property first fails on a path: the position of the transition, and the choices of it so far.
    pub(crate) fn violation(&self, path: &[EdgeId], property: PropertyId) -> Option<(usize, usize)> {
        path.iter().enumerate().find_map(|(at, id)| {
            Some((at, self.edges[*id].violated.iter().find(|(it, _)| *it == property)?.1))
        })
    }

    /// The transitions so far that a run can reach without one that is barred.
    pub(crate) fn reachable(&self, barred: &BTreeSet<EdgeId>) -> BTreeSet<EdgeId> {
        let mut found = BTreeSet::new();
        let mut stack = vec![ROOT];
        while let Some(state) = stack.pop() {
            for id in self.states[state].edges.clone().unwrap_or_default() {
                if !barred.contains(&id) && found.insert(id) {
                    stack.extend(self.edges[id].target);
                }
            }
        }
        found
    }

    /// Whether the check explores the successors of a world.
    fn goes_on(&self, place: &Place) -> bool {
        self.machine.depth_max().is_none_or(|most| place.depth < most)
            && self.machine.expandable(&place.world) == Ok(true)
    }

    fn begin(&mut self) -> Result<(), Halt> {
        let (ran, world) = self.machine.initial_step();
        self.uncompared.extend(self.translator.unmatched_effects(&ran));
        let trail = Trail { effects: self.translator.effects(&ran)?, ..Trail::default() };
        let place = world.ok().map(|world| Place { world, early: Vec::new(), depth: 0 });
        self.settle(&Action::Start, place, trail)
    }

    fn expand(&mut self, place: &Place) -> Result<(), Halt> {
        let program = self.machine.program();
        for choice in self.machine.choices(&place.world).enabled {
            // A request that waits in its server can no longer be lost.
            if choice.packets(program).any(|packet| place.early.contains(packet))
                || self.is_too_full(place, &choice)
            {
                continue;
            }
            let step = self.machine.step(&place.world, &choice);
            if self.translator.breaks_connection_later(&step) {
                self.uncompared.insert(Uncompared::Breaks);
                continue;
            }

            match self.translator.action(&step) {
                Ok(Some(action)) => {
                    let (after, trail) = self.follow(place, step, Trail::default())?;
                    self.settle(&action, after, trail)?;
                }
                Ok(None) => self.uncompared.extend(self.translator.ignored_input(&step)),
                Err(reason) => _ = self.unforced.insert(reason),
            }
        }

        for (packet, call) in self.refused_calls(place) {
            if self.translator.is_lock(&call) {
                let mut after = place.clone();
                after.early.push(packet);
                after.early.sort();
                self.settle(&Action::Probe(call), Some(after), Trail::default())?;
            } else {
                self.uncompared.insert(self.translator.guard_of(&call));
            }
        }
        Ok(())
    }

    /// The requests for real nodes that the driver holds while their guards are false, with their packets.
    fn refused_calls(&self, place: &Place) -> Vec<(Value, Call)> {
        let refused = self.machine.refused(&place.world);
        let packets: BTreeSet<&Value> =
            refused.iter().flat_map(|choice| choice.packets(self.machine.program())).collect();
        let held = packets.into_iter().filter(|packet| !place.early.contains(packet));
        let calls = held.filter_map(|packet| Some((packet.clone(), self.translator.request(packet)?)));
        calls.filter(|(_, call)| !self.translator.rules.nodes[call.service].is_played()).collect()
    }

    fn is_too_full(&self, place: &Place, choice: &Choice) -> bool {
        self.machine.program().packets_max.is_some()
            && matches!(self.machine.fire(&place.world, choice), Fired::TooManyPackets)
    }

    /// The place and the trail after a step.
    fn follow(
        &mut self,
        place: &Place,
        step: Step<World>,
        mut trail: Trail,
    ) -> Result<(Option<Place>, Trail), Halt> {
        self.uncompared.extend(self.translator.unread_fields(&place.world, &step));
        self.uncompared.extend(self.translator.unmatched_effects(&step.ran));

        let program = self.machine.program();
        let waiting =
            place.early.iter().filter(|packet| !step.choice.packets(program).any(|drawn| drawn == *packet));
        let mut early: Vec<Value> =
            waiting.filter_map(|packet| self.machine.packet_after(&place.world, &step, packet)).collect();
        early.sort();
        trail.effects.extend(self.translator.removals(&step));
        trail.effects.extend(self.translator.effects(&step.ran)?);
        let is_counted = self.machine.depth_max().is_some() && program.start != Some(step.choice.rule);
        trail.chosen.extend(self.translator.played_choices(&step));
        trail.choices.push(step.choice);
        Ok((
            step.after.ok().map(|world| Place { world, early, depth: place.depth + u64::from(is_counted) }),
            trail,
        ))
    }

    /// Takes all steps that happen by themselves, in every order, and adds a transition for each outcome.
    fn settle(&mut self, action: &Action, place: Option<Place>, trail: Trail) -> Result<(), Halt> {
        let mut outcomes = BTreeSet::new();
        let mut seen = rustc_hash::FxHashSet::default();
        let mut queue = VecDeque::from([(place, trail)]);
        while let Some((place, mut trail)) = queue.pop_front() {
            self.judge(place.as_ref(), &mut trail);
            let mut effects = trail.effects.clone();
            effects.sort();
            let violated: BTreeSet<PropertyId> =
                trail.violated.iter().map(|(property, _)| *property).collect();
            let mut target = None;
            if let Some(place) = place {
                let key = (self.machine.key(&place.world), place.early.clone(), place.depth);
                if !seen.insert((key.clone(), effects.clone(), violated.clone())) {
                    continue;
                }
                if seen.len() > EAGER_MAX {
                    return Err(anyhow!("a thread of the model keeps running and never waits for a call; `drive` cannot hold it").into());
                }
                target = self.ids.get(&key).copied();
                if target.is_none() {
                    let (eager, is_horizon) = self.eager_steps(&place);
                    if !is_horizon && !eager.is_empty() {
                        for step in eager {
                            queue.push_back(self.follow(&place, step, trail.clone())?);
                        }
                        continue;
                    }
                    target = Some(self.states.len());
                    self.ids.insert(key, self.states.len());
                    self.states.push(State { place: Some(place), is_horizon, edges: None });
                }
            }
            if outcomes.insert((target, effects, violated)) {
                self.unmapped
                    .extend(trail.effects.iter().filter_map(|effect| self.translator.missing_rule(effect)));
                let Trail { choices, chosen, effects, violated } = trail;
                self.edges.push(Edge { action: action.clone(), choices, chosen, effects, target, violated });
            }
        }
        if outcomes.is_empty() && !seen.is_empty() {
            let advice = "let it wait with `await until`";
            self.unforced
                .insert(format!("a thread of the model sleeps or yields in a loop without a call: {advice}"));
        }
        Ok(())
    }

    /// The steps that happen by themselves, and whether the check keeps the model from taking one.
    fn eager_steps(&mut self, place: &Place) -> (Vec<Step<World>>, bool) {
        let program = self.machine.program();
        let eager =
            |choice: &Choice| self.translator.eager_step(self.machine, &place.world, &place.early, choice);
        let choices = self.machine.choices(&place.world);
        let steps: Vec<Step<World>> = choices.enabled.iter().filter_map(eager).collect();
        let is_cut = steps.iter().any(|step| {
            !self.goes_on(place) && program.start != Some(step.choice.rule)
                || self.is_too_full(place, &step.choice)
        });
        let is_held_back = !choices.held_back.is_empty()
            && self.machine.held_back_steps(&place.world).iter().any(|(choice, _)| eager(choice).is_some());
        let is_stuck = steps.is_empty() && self.translator.sleeps(&place.world);
        if (is_held_back || is_stuck) && self.goes_on(place) {
            let advice = "let timers fire, as `timed` does, and bound only `timeout within`";
            self.unforced.insert(format!(
                "the check holds back a `sleep` or `resume`, which `drive` cannot delay in a real process: \
                 {advice}"
            ));
        }
        (steps, is_cut || is_held_back || is_stuck)
    }

    /// Adds the watched properties that fail at the end of a trail. Without a place, its last step has faulted.
    fn judge(&self, place: Option<&Place>, trail: &mut Trail) {
        let program = self.machine.program();
        let has_started = program.start.is_none() || !trail.choices.is_empty();
        for &property in self.watched.iter().filter(|_| has_started || place.is_none()) {
            if fails(self.machine, property, place.map(|place| &place.world))
                && trail.violated.iter().all(|(known, _)| *known != property)
            {
                trail.violated.push((property, trail.choices.len()));
            }
        }
    }
}

/// Whether a property fails in a world. Without a world, the last step has faulted.
fn fails(machine: &Machine, property: PropertyId, world: Option<&World>) -> bool {
    match (machine.program().properties[property].kind, world) {
        (PropertyKind::Invariant, Some(world)) => machine.holds(property, world) == Ok(false),
        (PropertyKind::SettledInvariant, Some(world)) => {
            machine.holds(property, world) == Ok(false) && machine.is_settled(world) == Some(true)
        }
        (PropertyKind::NoDeadlock, Some(world)) => machine.is_dead(world, &machine.choices(world)),
        (PropertyKind::NoFault, None) => true,
        _ => false,
    }
}
