//! Validates symmetry while a search uses it.
//!
//! An analysis proposes which nodes are interchangeable. The guard does not rely on it: it stands between the search and the model, repeats
//! the search's questions under renamings of the nodes, and compares the answers. The search caches answers, so most are asked once.
//!
//! The first questions of each sort are repeated under all of [`renamings`]. After that, the guard concentrates on steps of a new kind, and
//! samples the rest. This is a test and no proof, because a group has too many renamings to try all.
//!
//! Other reductions have their own guards. `verdi-machine/src/indexed/threads/watch.rs` validates lazy steps,
//! `verdi-zones/src/guard.rs` zones, and `endless/guard.rs` abstract worlds.
//! `verdi-driver/src/check/search/second_opinion.rs` compares a reduced search with random runs.

mod compare;
mod renamings;

use crate::{Asymmetry, Options};
use compare::Comparison;
use renamings::{Renaming, renamings};
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use verdi_machine::{
    Choice, Fault, Firings, Guard, IndexedModel, IndexedWorld, Inspection, Outcome, RuleSet, Shape, Storage,
    Tickets, Update, WorldMoves, hash_words, splitmix64,
};

/// Questions of a sort are repeated under all renamings until there have been this many repetitions.
const THOROUGH_MAX: u64 = 1 << 12;

/// After that, one in so many questions is repeated, under one renaming. There may be one question for every world of the search.
const QUESTIONS_PER_REPETITION: u64 = 32;

/// Steps are of one kind if they have the same firing and an effect of the same form. So many of each kind are still repeated under all
/// renamings, and so many under one.
const THOROUGH_OF_KIND: u8 = 2;
const REPEATED_OF_KIND: u8 = 16;

/// The number of counters for kinds of steps. Kinds that share one are sampled sooner.
const KINDS: usize = 1 << 16;

/// A model whose answers are compared with those under renamings of some nodes.
pub(crate) struct SymmetryGuard<'m> {
    model: &'m dyn IndexedModel,
    renamings: Vec<Renaming>,
    /// See [`Options::has_provisos`].
    has_provisos: bool,
    /// How many questions were asked: for enabled firings, for their effects, for traces, for world rules, and for each predicate.
    firings: AtomicU64,
    updates: AtomicU64,
    traces: AtomicU64,
    world_moves: AtomicU64,
    predicates: Vec<AtomicU64>,
    /// By the hash of a kind of steps: how many were repeated.
    kinds: OnceLock<Vec<AtomicU8>>,
    asymmetry: OnceLock<Asymmetry>,
}

impl<'m> SymmetryGuard<'m> {
    /// A guard for groups of nodes that are said to be interchangeable.
    pub(crate) fn new(model: &'m dyn IndexedModel, groups: &[Vec<u32>], options: &Options) -> Self {
        Self {
            model,
            renamings: renamings(model.shape().kinds.len(), groups),
            has_provisos: options.has_provisos,
            firings: AtomicU64::new(0),
            updates: AtomicU64::new(0),
            traces: AtomicU64::new(0),
            world_moves: AtomicU64::new(0),
            predicates: model.shape().predicates.iter().map(|_| AtomicU64::new(0)).collect(),
            kinds: OnceLock::new(),
            asymmetry: OnceLock::new(),
        }
    }

    /// The model that the search has to ask.
    pub(crate) fn model(&self) -> &dyn IndexedModel {
        if self.renamings.is_empty() { self.model } else { self }
    }

    /// The first difference that was found.
    pub(crate) fn asymmetry(&self) -> Option<Asymmetry> {
        self.asymmetry.get().copied()
    }

    /// The renamings for the next question of a sort.
    fn sample(&self, asked: &AtomicU64) -> &[Renaming] {
        match asked.fetch_add(1, Ordering::Relaxed) {
            asked if asked * (self.renamings.len() as u64) < THOROUGH_MAX => &self.renamings,
            asked if splitmix64(asked).is_multiple_of(QUESTIONS_PER_REPETITION) => self.one_renaming(!asked),
            _ => &[],
        }
    }

    /// The renamings for a step whose effect has some [`form`]: a sample, and more if few of its kind were repeated.
    fn for_step(&self, firing: u32, state: u32, form: u64) -> &[Renaming] {
        if let sampled @ [_, ..] = self.sample(&self.updates) {
            return sampled;
        }
        let kinds = self.kinds.get_or_init(|| (0..KINDS).map(|_| AtomicU8::new(0)).collect());
        let repeated = &kinds[hash_words([firing.into(), form]) as usize % KINDS];
        let next = |count: u8| (count < REPEATED_OF_KIND).then(|| count + 1);
        match repeated.try_update(Ordering::Relaxed, Ordering::Relaxed, next) {
            Ok(..THOROUGH_OF_KIND) => &self.renamings,
            Ok(_) => self.one_renaming(state.into()),
            Err(_) => &[],
        }
    }

    fn one_renaming(&self, seed: u64) -> &[Renaming] {
        std::slice::from_ref(&self.renamings[(splitmix64(seed) % self.renamings.len() as u64) as usize])
    }

    fn under(&self, renamings: &[Renaming], compare: impl Fn(Comparison<'_>) -> Result<(), Asymmetry>) {
        let model = self.model;
        if let Err(asymmetry) =
            renamings.iter().try_for_each(|renaming| compare(Comparison { model, renaming }))
        {
            self.asymmetry.get_or_init(|| asymmetry);
        }
    }
}

/// What tells the kinds of steps of one firing apart.
fn form(update: &Result<Update, Fault>) -> u64 {
    update.as_ref().map_or(u64::MAX, |update| {
        let lengths =
            (update.releases.len() as u64) << 32 | (update.packets.len() << 16 | update.events.len()) as u64;
        lengths << 2 | u64::from(update.state.is_some()) << 1 | u64::from(update.outputs)
    })
}

impl IndexedModel for SymmetryGuard<'_> {
    fn initial(&self) -> Result<IndexedWorld, Fault> {
        let world = self.model.initial()?;
        self.under(&self.renamings, |renamed| renamed.initial(&world));
        Ok(world)
    }

    fn anchored(&self, vars: u32, node: u32, state: u32) -> Arc<Firings> {
        let firings = self.model.anchored(vars, node, state);
        self.under(self.sample(&self.firings), |renamed| renamed.anchored(vars, node, state, &firings));
        firings
    }

    fn free(&self, vars: u32) -> Firings {
        let firings = self.model.free(vars);
        self.under(self.sample(&self.firings), |renamed| renamed.free(vars, &firings));
        firings
    }

    fn driven(&self, vars: u32, packet: u32, head: bool) -> Firings {
        let firings = self.model.driven(vars, packet, head);
        self.under(self.sample(&self.firings), |renamed| renamed.driven(vars, packet, head, &firings));
        firings
    }

    fn outcomes(&self, firing: u32, state: u32) -> Result<Vec<Outcome>, Fault> {
        let outcomes = self.model.outcomes(firing, state);
        let forms = outcomes.iter().flatten().map(|outcome| splitmix64(form(&outcome.update)));
        let renamings = self.for_step(firing, state, forms.fold(0, u64::wrapping_add));
        self.under(renamings, |renamed| renamed.outcomes(firing, state, &outcomes));
        outcomes
    }

    fn update(&self, firing: u32, state: u32) -> Result<Update, Fault> {
        let update = self.model.update(firing, state);
        let renamings = self.for_step(firing, state, form(&update));
        self.under(renamings, |renamed| renamed.update(firing, state, &update));
        update
    }

    fn history(&self, trace: u32, event: u32) -> u32 {
        let after = self.model.history(trace, event);
        self.under(self.sample(&self.traces), |renamed| renamed.history(trace, event, after));
        after
    }

    fn observe(&self, world: &IndexedWorld, events: &[u32]) -> u32 {
        let after = self.model.observe(world, events);
        self.under(self.sample(&self.traces), |renamed| renamed.observe(world, events, after));
        after
    }

    fn inspection(&self) -> &dyn Inspection {
        self.model.inspection()
    }

    fn promises(&self) -> &dyn verdi_machine::Promises {
        self.model.promises()
    }

    fn may_stand_still(&self, world: &IndexedWorld) -> bool {
        self.model.may_stand_still(world)
    }

    fn is_at_limit(&self, world: &IndexedWorld, choice: u32) -> bool {
        self.model.is_at_limit(world, choice)
    }

    fn differ_only_in_waits(&self, node: u32, one: u32, other: u32) -> bool {
        self.model.differ_only_in_waits(node, one, other)
    }

    fn is_stuck(&self, world: &IndexedWorld) -> bool {
        self.model.is_stuck(world)
    }

    fn unspent_moves(&self, world: &IndexedWorld, spent: RuleSet) -> WorldMoves {
        let moves = self.model.unspent_moves(world, spent);
        self.under(self.sample(&self.world_moves), |renamed| {
            renamed.moves(world, &moves, |world| self.model.unspent_moves(world, spent))
        });
        moves
    }

    fn evaluate(&self, predicate: u32, world: &IndexedWorld) -> Result<bool, Fault> {
        let answer = self.model.evaluate(predicate, world);
        let is_in_doubt = self.has_provisos && self.shape().predicates[predicate as usize].faults;
        let renamings =
            if is_in_doubt { &self.renamings } else { self.sample(&self.predicates[predicate as usize]) };
        self.under(renamings, |renamed| renamed.evaluate(predicate, world, &answer));
        answer
    }

    fn guard_holds(&self, guard: Guard, world: &IndexedWorld) -> Result<bool, Fault> {
        let answer = self.model.guard_holds(guard, world);
        let renamings = self.sample(&self.predicates[guard.predicate as usize]);
        self.under(renamings, |renamed| renamed.guard_holds(guard, world, &answer));
        answer
    }

    fn bytes(&self) -> u64 {
        self.model.bytes() + self.renamings.iter().map(Renaming::bytes).sum::<u64>()
    }

    // The other questions run no code of the program.

    fn shape(&self) -> &Shape {
        self.model.shape()
    }

    fn renaming(&self) -> &dyn verdi_machine::Renaming {
        self.model.renaming()
    }

    fn storage(&self) -> &dyn Storage {
        self.model.storage()
    }

    fn tickets(&self) -> &dyn Tickets {
        self.model.tickets()
    }

    fn place_in_queue(&self, queue: &[u32], packet: u32) -> usize {
        self.model.place_in_queue(queue, packet)
    }

    fn open(&self, trace: u32) -> u64 {
        self.model.open(trace)
    }

    fn projection(&self, predicate: u32, node: u32, state: u32) -> u32 {
        self.model.projection(predicate, node, state)
    }

    fn ends(&self, packet: u32) -> (u32, u32) {
        self.model.ends(packet)
    }

    fn choice(&self, choice: u32) -> Choice {
        self.model.choice(choice)
    }

    fn counter_nodes(&self) -> Vec<Option<u32>> {
        self.model.counter_nodes()
    }
}
