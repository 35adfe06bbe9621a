//! An indexed model whose frequent operations run as native code.
//!
//! [`IndexedMachine`] assigns the ids, keeps the values, and does everything that is rare. Here each id also
//! has a representation as words, which native code reads. Steps between known worlds never create a value.
//!
//! Only ids and values enter this module. Its words come from [`Shared::to_words`](crate::shared::Shared::to_words) or
//! from compiled code, and refer to interned objects only. So they are [valid](crate::object) as long as the engine lives.
#![expect(unsafe_code, reason = "reads the words that compiled code has written")]

mod anchored;
mod column;
mod id_table;
mod kind_layout;
mod node;
mod observers;
mod predicate;
mod renaming;
mod states;
mod value_cache;

use crate::Jit;
use anchored::Anchors;
use column::Column;
use id_table::IdTable;
use node::Reaction;
use observers::{OnStep, on_steps};
use predicate::CompiledPredicate;
use states::WordStates;
use std::sync::Arc;
use verdi_core::Value;
use verdi_machine::{
    BadSave, Choice, Fault, Firing, Firings, Guard, IndexedMachine, IndexedModel, IndexedWorld, Inspection,
    Machine, Mentions, Outcome, Renaming, RuleSet, Shape, States, Storage, Tickets, Update, WorldMoves,
    WorldPart,
};

/// The indexed model of a machine, accelerated by native code. Everything that has no native implementation,
/// or faults in it, falls back to the machine's own engine. Use the reference engine there: little remains
/// for it, and its results define the semantics.
pub struct CompiledMachine<'m> {
    indexed: IndexedMachine<'m>,
    jit: Arc<Jit>,
    /// The states of nodes, by kind: the words of the fields, then a bit for each timer.
    states: Arc<WordStates>,
    packets: IdTable,
    /// The sort key of each packet; see [`Self::packet_key`].
    packet_keys: Column<u64>,
    vars: IdTable,
    events: IdTable,
    /// The choices with chosen values, and the messages that stand for releases.
    choices: IdTable,
    releases: IdTable,
    reactions: Column<Reaction>,
    predicates: Vec<CompiledPredicate>,
    /// The values of the binders of each choice whose guard was asked.
    guard_args: Column<Vec<u64>>,
    anchors: Anchors,
    on_steps: Option<Vec<Option<OnStep>>>,
    /// The words of the observers' states in each trace; `None` for an observer that failed or does not see
    /// the end of steps.
    observer_words: Column<Vec<Option<Vec<u64>>>>,
}

impl<'m> CompiledMachine<'m> {
    /// The indexed model of a machine. `jit` must belong to the same program; models that share it compile a function once.
    pub fn new(machine: &'m Machine, jit: impl Into<Arc<Jit>>) -> Self {
        let jit = jit.into();
        let states = Arc::new(WordStates::new(&jit.shared));
        Self::of(jit, Arc::clone(&states), IndexedMachine::with_states(machine, states))
    }

    /// The same with the ids of a save.
    ///
    /// # Errors
    /// The bytes are not the result of `save` for the same program.
    pub fn load(machine: &'m Machine, jit: Jit, bytes: &[u8]) -> Result<Self, BadSave> {
        let states = Arc::new(WordStates::new(&jit.shared));
        let indexed = IndexedMachine::with_states(machine, Arc::clone(&states) as Arc<dyn States>);
        Ok(Self::of(Arc::new(jit), states, indexed.with_saved(bytes)?))
    }

    fn of(jit: Arc<Jit>, states: Arc<WordStates>, indexed: IndexedMachine<'m>) -> Self {
        let predicates = 0..indexed.shape().predicates.len() as u32;
        let predicates =
            predicates.map(|predicate| CompiledPredicate::new(&jit, &indexed, predicate)).collect();
        Self {
            states,
            packets: IdTable::default(),
            packet_keys: Column::default(),
            vars: IdTable::default(),
            events: IdTable::default(),
            choices: IdTable::default(),
            releases: IdTable::default(),
            reactions: Column::default(),
            predicates,
            guard_args: Column::default(),
            anchors: Anchors::new(&jit.shared),
            on_steps: on_steps(&jit.shared.program),
            observer_words: Column::default(),
            indexed,
            jit,
        }
    }

    /// The underlying model, which uses values everywhere.
    pub fn indexed(&self) -> &IndexedMachine<'m> {
        &self.indexed
    }

    fn packet_words(&self, packet: u32) -> &[u64] {
        let (shared, ty) = (&self.jit.shared, self.jit.shared.program.special.packet);
        self.packets.words(shared, packet, || shared.to_words(ty, &self.indexed.id_to_packet(packet)))
    }

    fn packet_id(&self, words: &[u64]) -> u32 {
        let (shared, ty) = (&self.jit.shared, self.jit.shared.program.special.packet);
        // SAFETY: these are the words of a packet; see the module.
        self.packets.id(shared, words, || self.indexed.packet_to_id(unsafe { shared.to_value(ty, words) }))
    }

    fn event_id(&self, words: &[u64]) -> u32 {
        let (shared, ty) = (&self.jit.shared, self.jit.shared.program.special.event);
        // SAFETY: these are the words of an event; see the module.
        self.events.id(shared, words, || self.indexed.event_to_id(unsafe { shared.to_value(ty, words) }))
    }

    fn event_words(&self, event: u32) -> &[u64] {
        let (shared, ty) = (&self.jit.shared, self.jit.shared.program.special.event);
        self.events.words(shared, event, || shared.to_words(ty, &self.indexed.id_to_event(event)))
    }

    fn vars_words(&self, vars: u32) -> &[u64] {
        let shared = &self.jit.shared;
        self.vars.words(shared, vars, || {
            let mut words = Vec::new();
            let tys = shared.program.network.vars.values().map(|var| var.ty);
            for (ty, value) in tys.zip(self.indexed.id_to_vars(vars).iter()) {
                shared.push_words(ty, value, &mut words);
            }
            words
        })
    }

    fn vars_id(&self, words: &[u64]) -> u32 {
        let shared = &self.jit.shared;
        self.vars.id(shared, words, || {
            let vars = shared.program.network.vars.iter();
            let value = |(id, var): (_, &verdi_core::Var)| -> Value {
                let (from, count) = shared.var(id);
                // SAFETY: these are the words of this variable; see the module.
                unsafe { shared.to_value(var.ty, &words[from..from + count]) }
            };
            self.indexed.vars_to_id(vars.map(value).collect())
        })
    }
}

impl Renaming for CompiledMachine<'_> {
    fn renamed_state(&self, renaming: &[u32], kind: u32, state: u32) -> u32 {
        self.rename_state(renaming, kind, state)
    }

    fn renamed_packet(&self, renaming: &[u32], packet: u32) -> u32 {
        self.rename_packet(renaming, packet)
    }

    fn renamed_vars(&self, renaming: &[u32], vars: u32) -> u32 {
        self.rename_vars(renaming, vars)
    }

    fn renamed_history(&self, renaming: &[u32], trace: u32) -> u32 {
        self.indexed.renamed_history(renaming, trace)
    }

    fn renamed_choice(&self, renaming: &[u32], choice: u32) -> u32 {
        self.indexed.renamed_choice(renaming, choice)
    }

    fn renamed_event(&self, renaming: &[u32], event: u32) -> u32 {
        self.indexed.renamed_event(renaming, event)
    }

    fn renamed_firing(&self, renaming: &[u32], firing: u32) -> u32 {
        self.indexed.renamed_firing(renaming, firing)
    }

    fn renamed_predicate(&self, renaming: &[u32], predicate: u32) -> u32 {
        self.indexed.renamed_predicate(renaming, predicate)
    }

    fn target(&self, firing: u32) -> Option<u32> {
        self.indexed.target(firing)
    }

    fn traces_agree(&self, one: u32, other: u32) -> bool {
        self.indexed.traces_agree(one, other)
    }

    fn mentions(&self, part: WorldPart, groups: &[Option<u32>]) -> Option<Mentions> {
        self.mentions_of(part, groups)
    }
}

impl IndexedModel for CompiledMachine<'_> {
    fn shape(&self) -> &Shape {
        self.indexed.shape()
    }

    fn initial(&self) -> Result<IndexedWorld, Fault> {
        self.indexed.initial()
    }

    fn anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings> {
        self.find_anchored(vars, node, state)
    }

    fn free(&self, vars: u32) -> Firings {
        self.indexed.free(vars)
    }

    fn driven(&self, vars: u32, packet: u32, head: bool) -> Firings {
        self.indexed.driven(vars, packet, head)
    }

    fn outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        self.find_outcomes(firing, state)
    }

    fn update(&self, firing: u32, state: u32) -> Result<Update, Fault> {
        let mut found = None;
        self.react([(0, firing)].into_iter(), state, &mut |_, update| found = Some(update));
        found.unwrap_or_else(|| Ok(Update::default()))
    }

    fn updates(&self, firings: &[Firing], state: u32, found: &mut Vec<(usize, Result<Update, Fault>)>) {
        let allowed = firings.iter().enumerate().filter(|(_, firing)| !self.shape().never_allows(firing));
        self.react(allowed.map(|(at, firing)| (at, firing.id)), state, &mut |at, update| {
            found.push((at, update))
        });
    }

    fn history(&self, trace: u32, event: u32) -> u32 {
        self.indexed.history(trace, event)
    }

    fn observe(&self, world: &IndexedWorld, events: &[u32]) -> u32 {
        if self.observers_unchanged(world) { world.trace } else { self.indexed.observe(world, events) }
    }

    fn open(&self, trace: u32) -> u64 {
        self.indexed.open(trace)
    }

    fn inspection(&self) -> &dyn Inspection {
        &self.indexed
    }

    fn promises(&self) -> &dyn verdi_machine::Promises {
        self.indexed.promises()
    }

    fn may_stand_still(&self, world: &IndexedWorld) -> bool {
        self.indexed.may_stand_still(world)
    }

    fn is_at_limit(&self, world: &IndexedWorld, choice: u32) -> bool {
        self.indexed.is_at_limit(world, choice)
    }

    fn differ_only_in_waits(&self, node: u32, one: u32, other: u32) -> bool {
        self.indexed.differ_only_in_waits(node, one, other)
    }

    fn is_stuck(&self, world: &IndexedWorld) -> bool {
        self.indexed.is_stuck(world)
    }

    fn unspent_moves(&self, world: &IndexedWorld, spent: RuleSet) -> WorldMoves {
        self.indexed.world_moves_with(self, world, spent)
    }

    fn renaming(&self) -> &dyn Renaming {
        self
    }

    fn storage(&self) -> &dyn Storage {
        &self.indexed
    }

    fn tickets(&self) -> &dyn Tickets {
        &self.indexed
    }

    fn place_in_queue(&self, queue: &[u32], packet: u32) -> usize {
        self.indexed.place_in_queue(queue, packet)
    }

    fn projection(&self, predicate: u32, node: u32, state: u32) -> u32 {
        self.project(predicate, node, state)
    }

    fn evaluate(&self, predicate: u32, world: &IndexedWorld) -> Result<bool, Fault> {
        // Its code would read arguments.
        assert!(!self.shape().guards.contains(&predicate), "a guard is evaluated by `guard_holds`");
        match self.answer(predicate, &[], world) {
            Some(answer) => Ok(answer),
            None => self.indexed.evaluate(predicate, world),
        }
    }

    fn guard_holds(&self, guard: Guard, world: &IndexedWorld) -> Result<bool, Fault> {
        match self.answer(guard.predicate, self.args_of(guard), world) {
            Some(answer) => Ok(answer),
            None => self.indexed.guard_holds(guard, world),
        }
    }

    fn ends(&self, packet: u32) -> (u32, u32) {
        let (src, dst) = self.packet_ends(self.packet_words(packet));
        (src as u32, dst as u32)
    }

    fn choice(&self, choice: u32) -> Choice {
        self.indexed.choice(choice)
    }

    fn counter_nodes(&self) -> Vec<Option<u32>> {
        self.indexed.counter_nodes()
    }

    fn bytes(&self) -> u64 {
        let tables = [&self.packets, &self.vars, &self.events, &self.choices, &self.releases];
        let others: u64 = tables.into_iter().map(IdTable::bytes).sum();
        let predicates: u64 = self.predicates.iter().map(CompiledPredicate::bytes).sum();
        self.indexed.bytes() + self.jit.bytes() + others + predicates
    }
}
