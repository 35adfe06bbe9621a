use super::classes::{Class, ClassifiedRule, Listing};
use super::firings::{Script, VarsFirings};
use super::machine_ids::MachineIds;
use super::moves::MoveCaches;
use super::predicates::{Evaluator, IndexedPredicate, predicates};
use super::renaming::Cases;
use super::states::{States, Values};
use super::table::{Memo, Scripts, Table};
use super::threads::Analysis;
use super::traces::TraceTables;
use super::{
    Firings, Guard, IndexedModel, IndexedWorld, Inspection, Outcome, Promises, Renaming, RuleSet, Shape,
    Storage, Tickets, Update, WorldMoves, WorldRuleBounds,
};
use crate::bounds::Bounds;
use crate::machine::order::stays_ahead;
use crate::{Choice, Fault, Machine, Model, NodeState};
use std::sync::{Arc, OnceLock};
use verdi_core::{FuncId, PacketStore, Program, Value};

/// The indexed model of a [`Machine`]. Tables map ids to values, and the machine's engine runs the functions.
pub struct IndexedMachine<'m> {
    pub(super) machine: &'m Machine,
    pub(super) shape: Shape,
    pub(super) rules: Vec<ClassifiedRule>,
    pub(super) predicates: Vec<IndexedPredicate>,
    pub(super) states: Arc<dyn States>,
    pub(super) packets: Table<Value>,
    pub(super) vars: Table<Vec<Value>>,
    pub(super) events: Table<Value>,
    pub(super) tickets: Table<Value>,
    pub(super) streams: Table<Value>,
    pub(super) traces: TraceTables,
    pub(super) choices: Table<Choice>,
    /// The choices of deferred guards, without the values that these do not read.
    pub(super) guard_instances: Table<Choice>,
    pub(super) scripts: Scripts<Script>,
    pub(super) vars_firings: Memo<Arc<VarsFirings>>,
    pub(super) machine_ids: MachineIds,
    pub(super) move_caches: MoveCaches,
    /// Whether a bound may forbid a step that time waits for.
    pub(super) bounds_urgent_steps: bool,
    /// By property, once one was renamed.
    pub(super) cases: OnceLock<Vec<Cases>>,
    /// Given if steps can be quiet, once that was asked.
    pub(super) analysis: OnceLock<Option<Analysis>>,
}

impl<'m> IndexedMachine<'m> {
    /// The indexed model of a machine.
    pub fn new(machine: &'m Machine) -> Self {
        Self::with_states(machine, Arc::new(Values::new(machine.program().kinds.len())))
    }

    /// The same with another store for the states of nodes. The store must be empty.
    pub fn with_states(machine: &'m Machine, states: Arc<dyn States>) -> Self {
        let program = machine.program();
        let waits = machine.tables.operations() <= u64::BITS;
        let mut rules: Vec<ClassifiedRule> =
            program.network.rules.keys().map(|id| ClassifiedRule::of(program, id, waits)).collect();
        // Such an engine has to see which runs of a handler are trials, and which are steps.
        if machine.engine().counts_calls() && program.chooses_or_releases() {
            for rule in &mut rules {
                (rule.class, rule.listing, rule.guard) = (Class::World, Listing::OnValues, None);
            }
        }
        let guards: Vec<FuncId> = rules.iter().filter_map(|rule| Some(rule.guard.as_ref()?.func)).collect();
        let (shapes, predicates): (Vec<_>, Vec<IndexedPredicate>) =
            predicates(program, &guards).into_iter().unzip();
        let position = |is: fn(&Evaluator) -> bool| {
            predicates.iter().position(|predicate| is(&predicate.evaluator)).map(|predicate| predicate as u32)
        };
        let mut shape = shape(program, &machine.tables.bounds);
        let mut world_rules = rules.iter().filter(|rule| rule.class == Class::World);
        shape.has_world_rules = world_rules.clone().next().is_some();
        shape.has_later_world_rules = world_rules.any(|rule| program.start != Some(rule.id));
        shape.world_rule_bounds = WorldRuleBounds::of(program, &rules, &shape.counter_bounds);
        shape.may_get_stuck = machine.may_get_stuck();
        if program.waits() {
            shape.input_rules = program.network.rules.keys().filter(|rule| machine.is_input(*rule)).collect();
        }
        shape.guards = (shapes.len() - guards.len()) as u32..shapes.len() as u32;
        shape.predicates = shapes;
        for (id, predicate) in (0..).zip(&predicates) {
            if let Evaluator::Function(part) = predicate.evaluator {
                shape.premises.extend(machine.premises_of(part).map(|premises| (id, premises)));
            }
        }

        shape.constraint = position(|evaluator| matches!(evaluator, Evaluator::Constraint(_)));
        shape.observer_reads = position(|evaluator| matches!(evaluator, Evaluator::ObserverReads));
        let vars = Table::default();
        if !shape.has_vars {
            vars.id(Vec::new());
        }
        Self {
            machine,
            shape,
            rules,
            predicates,
            states,
            packets: Table::default(),
            vars,
            events: Table::default(),
            tickets: Table::default(),
            streams: Table::default(),
            traces: TraceTables::default(),
            choices: Table::default(),
            guard_instances: Table::default(),
            scripts: Scripts::default(),
            vars_firings: Memo::default(),
            machine_ids: MachineIds::new(program.kinds.len()),
            move_caches: MoveCaches::default(),
            bounds_urgent_steps: machine.bounds_urgent_steps(),
            cases: OnceLock::new(),
            analysis: OnceLock::new(),
        }
    }

    /// The machine.
    pub fn machine(&self) -> &'m Machine {
        self.machine
    }

    /// The state of a node with an id.
    pub(super) fn state(&self, node: u32, state: u32) -> Arc<NodeState> {
        self.states.get(self.shape.kinds[node as usize], state)
    }

    /// The id of a state of a node.
    pub(super) fn state_id(&self, node: u32, state: impl Into<Arc<NodeState>>) -> u32 {
        self.states.id(self.shape.kinds[node as usize], state.into())
    }
}

/// The shape without the results of analysing rules and predicates.
fn shape(program: &Program, bounds: &Bounds) -> Shape {
    let holders = program.calls.iter().flat_map(|calls| &calls.holders);
    Shape {
        kinds: program.nodes.values().map(|info| info.kind.as_u32()).collect(),
        packets: program.network.packets,
        has_vars: !program.network.vars.is_empty(),
        has_trace: program.notes_events(),
        has_events: program.tells_events(),
        counters: bounds.initial.clone(),
        counter_bounds: bounds.of_counters(),
        packets_max: program.packets_max,
        start: program.start,
        depth_max: program.depth_max,
        has_world_rules: false,
        has_later_world_rules: false,
        world_rule_bounds: WorldRuleBounds::default(),
        chooses: program.chooses(),
        has_tickets: program.calls.is_some(),
        holders: holders.flat_map(|kind| &program.kinds[*kind].nodes).map(|node| node.as_u32()).collect(),
        sorts_queues: program.ordered.as_ref().is_some_and(|ordered| ordered.declared != PacketStore::Fifo),
        has_clocks: program.clocks.is_some(),
        may_get_stuck: false,
        input_rules: Vec::new(),
        shares_promises: program.chooses_or_releases() || program.clocks.is_some(),
        tick: program.clocks.as_ref().map(|clocks| clocks.tick),
        properties: program.properties.values().map(|property| property.kind).collect(),
        predicates: Vec::new(),
        premises: Vec::new(),
        constraint: None,
        observer_reads: None,
        guards: 0..0,
    }
}

impl IndexedModel for IndexedMachine<'_> {
    fn shape(&self) -> &Shape {
        &self.shape
    }

    fn initial(&self) -> Result<IndexedWorld, Fault> {
        Ok(self.world_to_ids(&self.machine.initial()?))
    }

    fn anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings> {
        Arc::new(self.find_anchored(vars, node, state))
    }

    fn free(&self, vars: u32) -> Firings {
        self.find_free(vars)
    }

    fn driven(&self, vars: u32, packet: u32, head: bool) -> Firings {
        self.find_driven(vars, packet, head)
    }

    fn outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        self.find_outcomes(firing, state)
    }

    fn update(&self, firing: u32, state: u32) -> Result<Update, Fault> {
        self.find_update(firing, state)
    }

    fn history(&self, trace: u32, event: u32) -> u32 {
        self.after_event(trace, event)
    }

    fn observe(&self, world: &IndexedWorld, events: &[u32]) -> u32 {
        self.after_step(world, events)
    }

    fn open(&self, trace: u32) -> u64 {
        self.open_after(trace)
    }

    fn unspent_moves(&self, world: &IndexedWorld, spent: RuleSet) -> WorldMoves {
        self.world_moves_with(self, world, spent)
    }

    fn renaming(&self) -> &dyn Renaming {
        self
    }

    fn storage(&self) -> &dyn Storage {
        self
    }

    fn tickets(&self) -> &dyn Tickets {
        self
    }

    fn inspection(&self) -> &dyn Inspection {
        self
    }

    fn promises(&self) -> &dyn Promises {
        self
    }

    fn may_stand_still(&self, world: &IndexedWorld) -> bool {
        self.machine.may_stand_still(&self.ids_to_world(world))
    }

    fn is_at_limit(&self, world: &IndexedWorld, choice: u32) -> bool {
        self.machine.steps_at_limit(&self.ids_to_world(world)).contains(&self.choices.get(choice))
    }

    fn differ_only_in_waits(&self, node: u32, one: u32, other: u32) -> bool {
        self.machine.differ_only_in_waits(node, &self.state(node, one), &self.state(node, other))
    }

    fn place_in_queue(&self, queue: &[u32], packet: u32) -> usize {
        let Some(ordered) = &self.machine.program().ordered else { return queue.len() };
        let values = self.packets.view();
        queue.partition_point(|other| stays_ahead(values.get(*other), values.get(packet), ordered))
    }

    fn is_stuck(&self, world: &IndexedWorld) -> bool {
        self.machine.is_stuck(&self.ids_to_world(world))
    }

    fn projection(&self, predicate: u32, node: u32, state: u32) -> u32 {
        self.find_projection(predicate, node, state)
    }

    fn evaluate(&self, predicate: u32, world: &IndexedWorld) -> Result<bool, Fault> {
        self.find_answer(predicate, &[], world)
    }

    fn guard_holds(&self, guard: Guard, world: &IndexedWorld) -> Result<bool, Fault> {
        self.find_answer(guard.predicate, &self.choices.get(guard.choice).args, world)
    }

    fn ends(&self, packet: u32) -> (u32, u32) {
        let packet = self.packets.get(packet);
        let [src, dst] = [0, 1].map(|field| packet.fields()[field].as_node());
        (src, dst)
    }

    fn choice(&self, choice: u32) -> Choice {
        Choice::clone(&self.choices.get(choice))
    }

    fn counter_nodes(&self) -> Vec<Option<u32>> {
        self.machine.tables.bounds.nodes()
    }

    fn bytes(&self) -> u64 {
        let predicates: u64 = self.predicates.iter().map(IndexedPredicate::bytes).sum();
        let values = self.packets.bytes()
            + self.vars.bytes()
            + self.events.bytes()
            + self.tickets.bytes()
            + self.streams.bytes()
            + self.traces.bytes();
        let firings = self.choices.bytes()
            + self.guard_instances.bytes()
            + self.scripts.bytes()
            + self.vars_firings.bytes();
        self.states.bytes()
            + predicates
            + values
            + firings
            + self.machine_ids.bytes()
            + self.move_caches.bytes()
    }
}
