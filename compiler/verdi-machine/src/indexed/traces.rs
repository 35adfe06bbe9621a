//! The parts of a world that record its run: the history of client events, and the states of the observers. One id, the
//! `trace` of an [`IndexedWorld`], stands for both.
//!
//! A program without observers needs no pairs: there the id of a history is the trace itself.

use super::env::IndexedWorldEnv;
use super::table::{HeapSize, Memo, Table};
use super::{IndexedMachine, IndexedWorld};
use crate::world::ObserverState;
use std::sync::Arc;
use verdi_core::Value;

/// What traces stand for.
#[derive(Debug, Default)]
pub(super) struct TraceTables {
    /// Each history as an earlier one and an event. A row has the id of its history minus one: 0 is the empty history.
    pub(super) histories: Table<(u32, u32)>,
    /// The states of all observers of a program.
    pub(super) observers: Table<Vec<ObserverState>>,
    /// Each trace as a history and an id in `observers`.
    pub(super) pairs: Table<(u32, u32)>,
    /// The keys of `next`: a trace and an event.
    steps: Table<(u32, u32)>,
    /// The trace after an event, by the id in `steps`.
    next: Memo<u32>,
    /// The open operations, by the id in `observers`.
    open: Memo<u64>,
}

impl TraceTables {
    pub(super) fn bytes(&self) -> u64 {
        let tables = self.histories.bytes() + self.pairs.bytes() + self.steps.bytes();
        tables + self.observers.bytes() + self.next.bytes() + self.open.bytes()
    }
}

impl HeapSize for Vec<ObserverState> {
    fn bytes(&self) -> u64 {
        let inside = |state: &ObserverState| state.as_ref().map_or(0, HeapSize::bytes);
        self.iter().map(|state| size_of::<ObserverState>() as u64 + inside(state)).sum()
    }
}

impl IndexedMachine<'_> {
    fn has_observers(&self) -> bool {
        !self.machine.program().observers.is_empty()
    }

    /// The trace of a history and the states of the observers.
    pub(super) fn trace_id(&self, history: u32, observers: u32) -> u32 {
        if self.has_observers() { self.traces.pairs.id((history, observers)) } else { history }
    }

    /// The history of a trace.
    pub(super) fn history_of(&self, trace: u32) -> u32 {
        if self.has_observers() { self.traces.pairs.get(trace).0 } else { trace }
    }

    /// The id of the observers' states in a trace; `None` for a program without observers.
    pub(super) fn observers_id_of(&self, trace: u32) -> Option<u32> {
        self.has_observers().then(|| self.traces.pairs.get(trace).1)
    }

    /// The observers' states in a trace.
    pub(super) fn observers_of(&self, trace: u32) -> Arc<Vec<ObserverState>> {
        self.observers_id_of(trace).map_or_else(Arc::default, |id| self.traces.observers.get(id))
    }

    /// A history with one more event; the same one for a program that keeps no history.
    pub(super) fn append_event(&self, history: u32, event: u32) -> u32 {
        match self.machine.program().keeps_trace {
            true => self.traces.histories.id((history, event)) + 1,
            false => history,
        }
    }

    /// The trace after an event, for observers that depend on events alone; remembered.
    pub(super) fn after_event(&self, trace: u32, event: u32) -> u32 {
        if !self.has_observers() {
            return self.append_event(trace, event);
        }
        let step = self.traces.steps.id((trace, event));
        self.traces.next.get(step).unwrap_or_else(|| {
            let states = self.machine.notify_pure(&self.observers_of(trace), &self.events.get(event));
            let history = self.append_event(self.history_of(trace), event);
            let next = self.trace_id(history, self.traces.observers.id(states));
            self.traces.next.insert(step, next, 0)
        })
    }

    /// The trace after a step, for observers that may read the world it led to. `world` is that world, but still has the
    /// trace from before the step.
    pub(super) fn after_step(&self, world: &IndexedWorld, events: &[u32]) -> u32 {
        let before = self.observers_of(world.trace);
        let history = events
            .iter()
            .fold(self.history_of(world.trace), |history, event| self.append_event(history, *event));
        // The observers see the new history and their old states.
        let visible =
            self.observers_id_of(world.trace).map_or(history, |states| self.trace_id(history, states));
        let world = IndexedWorld { trace: visible, ..world.clone() };
        let events = events.iter().map(|event| Value::clone(&self.events.get(*event)));
        let states = self.machine.after_step(&before, events, true, &mut IndexedWorldEnv::new(self, &world));
        self.trace_id(history, self.traces.observers.id(states))
    }

    /// The operations that are open after a trace, a bit for each; remembered.
    pub(super) fn open_after(&self, trace: u32) -> u64 {
        let Some(observers) = self.observers_id_of(trace) else { return 0 };
        let find = || self.machine.tables.open(&self.traces.observers.get(observers));
        self.traces.open.get(observers).unwrap_or_else(|| self.traces.open.insert(observers, find(), 0))
    }

    /// The events of a trace's history, oldest first.
    pub(super) fn events_of(&self, trace: u32) -> Vec<Value> {
        let (events, values) = (self.id_to_history(trace), self.events.view());
        events.into_iter().map(|event| Value::clone(values.get(event))).collect()
    }

    /// The ids of these events.
    pub fn id_to_history(&self, trace: u32) -> Vec<u32> {
        let mut history = self.history_of(trace);
        let (histories, mut events) = (self.traces.histories.view(), Vec::with_capacity(16));
        while history != 0 {
            let (earlier, event) = **histories.get(history - 1);
            events.push(event);
            history = earlier;
        }
        events.reverse();
        events
    }
}
