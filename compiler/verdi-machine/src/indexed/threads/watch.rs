//! Validates what steps are said to touch, while a search relies on it.
//!
//! Some of the steps that a search meets are run again, and all that they read, write, start and begin is noted.
//! Each of these must be listed for their code. The analysis is no guess, so a difference is an internal error.

use super::Handled;
use super::touches::{Entry, KindCode, Parts};
use crate::machine::event::handler;
use crate::{Choice, Effect, Env, Event, IndexedMachine, NodeState};
use std::cell::Cell;
use std::sync::atomic::{AtomicU32, Ordering};
use verdi_core::{FieldId, FieldRole, Program, TyId, Value};

/// So many steps from each entry are run again, and then one in so many.
const THOROUGH: u32 = 8;
const STEPS_PER_SAMPLE: u32 = 512;

/// The number of counters. Entries that share one are sampled sooner.
const COUNTERS: usize = 1 << 10;

/// Counts the steps from each entry.
pub(super) struct Watch(Vec<AtomicU32>);

impl Default for Watch {
    fn default() -> Self {
        Self((0..COUNTERS).map(|_| AtomicU32::new(0)).collect())
    }
}

impl Watch {
    /// Whether the next step from an entry is to be run again.
    pub(super) fn is_due(&self, kind: verdi_core::KindId, entry: Entry) -> bool {
        let at = std::hash::BuildHasher::hash_one(&rustc_hash::FxBuildHasher, (kind, entry));
        let count = self.0[at as usize % COUNTERS].fetch_add(1, Ordering::Relaxed);
        count < THOROUGH || count.is_multiple_of(STEPS_PER_SAMPLE)
    }
}

/// A run of a handler that notes what it touches.
struct Watched<'a> {
    program: &'a Program,
    code: &'a KindCode,
    node: u32,
    state: NodeState,
    chosen: std::vec::IntoIter<Value>,
    reads: Cell<Parts>,
    /// What was read to find the waits that a timer can end.
    read_by_conditions: Parts,
    writes: Parts,
    started: Vec<u32>,
}

impl Env for Watched<'_> {
    fn self_node(&self) -> u32 {
        self.node
    }

    fn field(&self, field: FieldId) -> Value {
        self.reads.set(self.reads.get() | self.code.fields[field.as_u32() as usize]);
        self.state.field(field).clone()
    }

    fn store_field(&mut self, field: FieldId, value: Value) {
        self.writes |= self.code.fields[field.as_u32() as usize];
        self.state.fields[field.as_u32() as usize] = value;
    }

    fn effect(&mut self, effect: Effect) {
        if let Effect::StartTimer(timer) | Effect::StopTimer(timer) = effect {
            let bit = self.code.timers[timer as usize];
            self.writes |= bit;
            self.started.extend((bit != 0 && matches!(effect, Effect::StartTimer(_))).then_some(timer));
        }
    }

    fn choose(&mut self, ty: TyId, _among: &[Value], _fuel: u64) -> Option<Value> {
        if self.program.is_ticket(ty) {
            self.read_by_conditions = self.reads.take();
        }
        self.chosen.next()
    }

    fn is_trial(&self) -> bool {
        true
    }
}

impl IndexedMachine<'_> {
    /// Runs the handler of a step again.
    ///
    /// # Panics
    /// It does something that is not listed for its code.
    pub(super) fn watch(&self, code: &KindCode, step: &Handled<'_>, event: &Event, choice: &Choice) {
        let program = self.machine.program();
        let (Some(func), args) = handler(&program.kinds[step.kind], event) else { return };
        let before = self.state(step.node, step.state);
        let mut run = Watched {
            program,
            code,
            node: step.node,
            state: NodeState::clone(&before),
            chosen: choice.chosen(program).map(|(_, value)| value.clone()).collect::<Vec<_>>().into_iter(),
            reads: Cell::new(0),
            read_by_conditions: 0,
            writes: 0,
            started: Vec::new(),
        };
        if self.machine.engine().call(func, &args, &mut run).is_err() {
            return;
        }
        let waits = program.kinds[step.kind].own_field(FieldRole::Waits);
        let [old, new] =
            [&*before, &run.state].map(|state| waits.map_or(&[][..], |it| state.field(it).as_map()));
        let conditions = old.iter().map(|(_, wait)| code.step(Entry::Place(wait.tag())).touches.reads);
        let begun = new.iter().filter(|it| !old.contains(it)).map(|(_, wait)| Entry::Place(wait.tag()));
        let mut led_to = begun.chain(run.started.iter().copied().map(Entry::Timer));
        let listed = code.step(step.entry);
        assert!(
            run.reads.get() & !listed.touches.reads == 0
                && run.read_by_conditions & !conditions.fold(0, |all, reads| all | reads) == 0
                && run.writes & !listed.touches.writes == 0
                && led_to.all(|entry| listed.leads_to.contains(&entry)),
            "a step of `{}` from {:?} touches more than {listed:?}",
            program.node_name(step.node),
            step.entry,
        );
    }
}
