//! Monitors. The state of each, and whether it holds, are variables of a world. So a monitor is an invariant like any other.
//!
//! At the end of a step, each monitor gets the input and the outputs of that step, and then runs `on step`. It holds afterwards only if it held
//! before and nothing of this can fault. The outputs of a loop come in no known order, so each of them meets any values in the fields that one
//! of them may change.
//!
//! `Members::monitor_variables` in `verdi-hir/src/hir/systems.rs` lists the variables that monitors add to a
//! world.

use super::Translator;
use super::loops::{ASSIGNED, Writes};
use super::statement::Slot;
use crate::logic::{Sort, Term, any, exists, give_up};
use crate::value::{Part, Type, Value};
use std::collections::BTreeMap;
use verdi_hir::hir::{FieldId, Monitor, MonitorEvent, MonitorHandler};

/// The constructors of the type `Event`.
const INPUT: u32 = 0;
const OUTPUT: u32 = 1;

/// The inputs and outputs of a step so far.
#[derive(Clone, Default)]
pub(super) struct Events {
    /// The first ones, in their order.
    ordered: Vec<Part>,
    /// Those from the first one in a loop on.
    pub(super) unordered: Vec<Part>,
}

impl<'p> Translator<'p> {
    fn monitors(&self) -> impl Iterator<Item = (u32, &'p Monitor)> + use<'p> {
        (0..).zip(&self.problem.system.members.monitors)
    }

    /// The variable for a field of a monitor, or for whether it holds.
    pub(super) fn monitor_slot(&self, monitor: u32, field: Option<FieldId>) -> Slot {
        let members = &self.problem.system.members;
        if monitor as usize >= members.monitors.len() {
            give_up("the monitor of a transformer");
        }
        Slot::NetVar(self.problem.network.vars.len() + members.monitor_variable(monitor, field))
    }

    pub(super) fn monitor_value(&mut self, monitor: u32, field: Option<FieldId>) -> Value {
        let value = self.stored(self.monitor_slot(monitor, field)).cloned();
        value.unwrap_or_else(|| give_up("a monitor outside a world"))
    }

    /// The same as an invariant reads it.
    pub(super) fn read_monitor(&mut self, monitor: u32, field: Option<FieldId>) -> Value {
        if field.is_some() {
            let holds = self.monitor_value(monitor, None).term();
            self.fault_if(!holds);
        }
        self.monitor_value(monitor, field)
    }

    /// Notes an input or an output.
    pub(super) fn note_for_monitors(&mut self, event: &Value) {
        if self.monitors().next().is_some() {
            let is_once = self.scope.is_empty() && !self.is_in_unordered_loop();
            let Events { ordered, unordered } = &mut self.known.events;
            let is_ordered = is_once && unordered.is_empty();
            if is_ordered { ordered } else { unordered }.push(Part::single(self.path, event.clone()));
        }
    }

    /// Notes any number of events that some code may have had.
    pub(super) fn note_any_events(&mut self, writes: &Writes) {
        if self.monitors().next().is_some() && (writes.outputs || writes.fires) {
            let events = self.unknown(&self.trace_type(), "events").list().by_position().opened();
            let is_output = events.element.case(OUTPUT).map_or(Term::FALSE, |it| it.when);
            let events = events.only_if(self.path & (is_output | Term::bool(writes.fires)));
            self.known.events.unordered.push(events);
        }
    }

    /// Gives the monitors the outputs of `on start`.
    pub(super) fn start_monitors(&mut self) {
        for (at, monitor) in self.monitors() {
            self.run_monitor(at, |this| {
                monitor.fields.values().for_each(|field| _ = this.call(&field.init, Vec::new(), Vec::new()));
                this.take_events(monitor);
            });
        }
    }

    /// Ends a step.
    pub(super) fn notify_monitors(&mut self) {
        for (at, monitor) in self.monitors() {
            self.run_monitor(at, |this| {
                this.take_events(monitor);
                this.take_event(monitor, None);
            });
        }
    }

    /// Runs code of a monitor, which fails if that faults.
    fn run_monitor(&mut self, monitor: u32, run: impl FnOnce(&mut Self)) {
        let is_in_handler = std::mem::replace(&mut self.is_in_handler, false);
        self.monitor = Some(monitor);
        let ((), faults) = self.apart(run);
        (self.monitor, self.is_in_handler) = (None, is_in_handler);
        let does_fault = || faults.possible & self.unknown(&Type::Atom(Sort::Bool), "fails").term();
        let fails =
            if faults.possible == faults.certain { faults.certain } else { faults.certain | does_fault() };
        let holds = self.monitor_value(monitor, None).term() & !fails;
        self.assign(self.monitor_slot(monitor, None), &holds.into());
    }

    fn take_events(&mut self, monitor: &Monitor) {
        let Events { ordered, unordered } = self.known.events.clone();
        for event in &ordered {
            self.when(event.guard, |this| this.take_event(monitor, Some(&event.element)));
        }
        let changed = self.changed_by(monitor, &unordered);
        let before = Vec::from_iter(changed.keys().map(|slot| self.stored(*slot).cloned()));
        let forget = |this: &mut Self, slot: &Slot| {
            let any = this.unknown(&changed[slot], ASSIGNED);
            this.stored(*slot).into_iter().for_each(|stored| stored.clone_from(&any));
        };
        for event in unordered.iter().map(Part::opened) {
            self.for_all(&event, |this| {
                changed.keys().for_each(|slot| forget(this, slot));
                this.take_event(monitor, Some(&event.element));
            });
        }
        let has_any = any(unordered.iter().map(|it| exists(&it.variables, it.guard)));
        for (slot, before) in changed.keys().zip(before) {
            forget(self, slot);
            self.stored(*slot)
                .into_iter()
                .zip(before)
                .for_each(|(now, before)| *now = Value::select(has_any, now, &before));
        }
    }

    /// The fields that the handlers for some events may change, with their types.
    fn changed_by(&mut self, monitor: &Monitor, events: &[Part]) -> BTreeMap<Slot, Type> {
        let mut changed = BTreeMap::new();
        for handler in &monitor.handlers {
            let may_fit = |event: &Part| {
                self.in_frame(&handler.code, Vec::new(), Vec::new(), |this| {
                    this.fits(handler, Some(&event.element))
                }) != Term::FALSE
            };
            if events.iter().any(may_fit) {
                let slots = Writes::of(self, &handler.code.body).slots.into_iter();
                changed.extend(
                    slots.filter(|it| matches!(it.0, Slot::NetVar(_))).map(|(slot, (ty, _))| (slot, ty)),
                );
            }
        }
        changed
    }

    /// Runs the first handler that takes an event, or without one the end of a step.
    fn take_event(&mut self, monitor: &Monitor, event: Option<&Value>) {
        let mut none_yet = Term::TRUE;
        for handler in &monitor.handlers {
            let takes = self.when(none_yet, |this| {
                this.in_frame(&handler.code, Vec::new(), Vec::new(), |this| {
                    let fits = this.fits(handler, event);
                    let takes = fits
                        & handler
                            .guard
                            .as_ref()
                            .map_or(Term::TRUE, |it| this.when(fits, |this| this.test(it)));
                    this.branch(takes, &handler.code.body);
                    takes
                })
            });
            none_yet = none_yet & !takes;
        }
    }

    /// Whether a handler is for an event, apart from its guard. This binds its variables.
    fn fits(&mut self, handler: &MonitorHandler, event: Option<&Value>) -> Term {
        let (tag, pattern, kind) = match &handler.event {
            MonitorEvent::Input(pattern, kind) => (INPUT, pattern, kind),
            MonitorEvent::Output(pattern, kind) => (OUTPUT, pattern, kind),
            MonitorEvent::Step => return Term::bool(event.is_none()),
        };
        let Some(case) = event.and_then(|it| it.case(tag)) else { return Term::FALSE };
        let (node, body) = (&case.fields[0], &case.fields[2]);
        for (param, value) in handler.code.params.iter().zip([node, body]) {
            self.frame.locals[param.as_u32() as usize] = Some(value.clone());
        }
        let is_at =
            kind.map_or(Term::TRUE, |kind| node.case(kind.as_u32()).map_or(Term::FALSE, |it| it.when));
        case.when & is_at & self.bind(pattern, body)
    }
}
