//! Whether each piece of a step corresponds to steps of the subject, or to none.
//!
//! Between two pieces, the subject has a reachable world with the states of the wrapped nodes. Its packets
//! are the lifted ones and the messages that are not forwarded yet. A call is a step of the subject that adds
//! to the latter, and forwarding moves one of them to the former. They are all forwarded before the next call
//! and before the step ends, so the lifted world is reachable then.
//!
//! The subject also has the packets that a loop has promised to deliver, and has not delivered yet. So the
//! piece that reaches such a loop may drop them from the `lift`. Each round delivers its own, and none is
//! left when the step ends. With queues, their order would matter, so nothing counts as promised.

use super::any_subject::{AnySubject, Input};
use super::loops::Loop;
use super::networks::Deliveries;
use super::packet_rules::PacketRule;
use super::packets::{Change, Expected};
use crate::induction::{Problem, Proof, Request, prove_with};
use crate::logic::{Term, all, any, exists, forall};
use crate::translate::{Noted, Notes, Step, Translator, World};
use crate::value::{Part, Value};
use verdi_hir::hir::{EventClass, FiredEvent};

/// The field `sends` of `S.Effects`.
pub(super) const SENDS: u32 = 0;

impl AnySubject {
    /// Proves invariants of this system, and with them that it [refines](Proof::refines) its subject.
    ///
    /// # Errors
    /// As [`prove`](crate::prove).
    pub fn prove(&self, problem: Problem<'_>, request: Request<'_>) -> super::Result<Proof> {
        prove_with(
            problem,
            request,
            Some(&|translator, before, step| self.corresponds(translator, before, step)),
        )
    }

    /// That a step calls the subject as its event allows, sends the messages of that call, and changes no other packet of the subject.
    pub(crate) fn corresponds(&self, translator: &mut Translator<'_>, before: &World, step: &Step) -> Term {
        let Notes { calls, loops, .. } = &step.notes;
        let calls = Vec::from_iter(calls.iter().map(|it| it.when));
        let sends =
            Vec::from_iter(loops.iter().filter(|it| it.what.kind == Loop::Effects(SENDS)).map(|it| it.when));
        let called = any(calls.iter().copied());
        let is_orderly = at_most_one(&calls) & at_most_one(&sends) & called.equals(any(sends));
        let (mut after, may_fault) = translator.lifted(&self.packets, &step.after);
        if !self.allowed.has_queues {
            after.extend(loops.iter().flat_map(|it| it.what.promised.iter().cloned()));
        }

        if step.since.is_none() {
            let starts = step.notes.calls.iter().all(|it| it.what == EventClass::Start);
            let each_node = is_orderly & called & Term::bool(starts);
            let is_empty = all(after.iter().map(|it| !exists(&it.variables, it.guard)));
            return all([each_node, is_empty].map(|it| forall(&it.node().free, it))) & !may_fault;
        }
        let (before, had_fault) = translator.lifted(&self.packets, before);
        let holds = is_orderly
            & self.calls_fit(&step.notes)
            & self.packets_fit(&step.notes, &before, &after)
            & !may_fault;
        // Without timers, the subject has no timeouts.
        let timeouts = self.inputs_like(&step.notes, Input::Timeout).filter(|_| !self.allowed.timeouts);
        had_fault | any(timeouts.map(|it| it.0)) | holds
    }

    /// When a step gives an input that stands for something, with the node and the field of the input.
    pub(super) fn inputs_like(
        &self,
        notes: &Notes,
        input: Input,
    ) -> impl Iterator<Item = (Term, Value, Value)> {
        self.tags(input).flat_map(|tag| {
            events(notes, FiredEvent::Input).filter_map(move |Noted { when, values, .. }| {
                let case = values[1].case(tag)?;
                Some((*when & case.when, values[0].clone(), case.fields[0].clone()))
            })
        })
    }

    /// That each call is for the event of the step, and that the subject gets the events that it cannot miss.
    fn calls_fit(&self, notes: &Notes) -> Term {
        // The inputs of the subject's nodes can differ, so another input may be one that this node never gets.
        let passes_on =
            |input: Input, arg: &Value| any(self.inputs_like(notes, input).map(|it| it.0 & it.2.equals(arg)));
        let reboots = any(events(notes, FiredEvent::Reboot).map(|it| it.when));
        let fits = |Noted { when, what, values }: &Noted<EventClass>| {
            when.implies(match what {
                EventClass::Message => match self.allowed.messages {
                    Deliveries::Always => Term::TRUE,
                    Deliveries::WithPackets => any(events(notes, FiredEvent::Deliver)
                        .map(|it| it.when & it.values[0].field(0).equals(&values[1]))),
                    Deliveries::Never => Term::FALSE,
                },
                EventClass::Input if self.allowed.inputs => passes_on(Input::OfSubject, &values[0]),
                EventClass::Timeout => passes_on(Input::Timeout, &values[0]),
                EventClass::Reboot if self.allowed.reboots => reboots,
                _ => Term::FALSE,
            })
        };

        let calls = |class| any(notes.calls.iter().filter(|it| it.what == class).map(|it| it.when));
        let times_out = any(self.inputs_like(notes, Input::Timeout).map(|it| it.0));
        let sees_reboot = reboots & Term::bool(!self.allowed.hides_crashes);
        let is_told =
            sees_reboot.implies(calls(EventClass::Reboot)) & times_out.implies(calls(EventClass::Timeout));
        all(notes.calls.iter().map(fits)) & is_told
    }

    /// That the packets of the subject change as they should. These are [lifted](Translator::lifted).
    fn packets_fit(&self, notes: &Notes, before: &[Part], after: &[Part]) -> Term {
        let promised = self.inputs_like(notes, Input::Round { is_promised: true });
        let is_promised = any(promised.filter(|_| !self.allowed.has_queues).map(|it| it.0));
        let calls = notes.calls.iter().filter(|it| it.what == EventClass::Message);
        let taken = calls.map(|Noted { when, values, .. }| {
            let [body, source, node] = &values[..] else { unreachable!("a message has a source and a node") };
            (*when & !is_promised, vec![source.clone(), node.clone(), body.clone()])
        });
        let sent = self.inputs_like(notes, Input::Effect(SENDS));
        let sent = sent.map(|(when, node, sent)| (when, vec![node, sent.field(1), sent.field(0)]));
        // The subject's network may do the same to any packet between these nodes.
        let by_network = |change: PacketRule| -> Option<Expected> {
            let (rule, drawn) = notes.rule.as_ref()?;
            let name = &self.program.networks[self.network].rules[*rule].name;
            self.allowed
                .packet_rules
                .contains(&(name.clone(), change))
                .then(|| (Term::TRUE, vec![drawn[0].field(0), drawn[0].field(1)]))
        };

        let change = Change { before, after, taken: taken.collect(), sent: sent.collect() };
        change.fits(&self.allowed, by_network(PacketRule::Lose), by_network(PacketRule::Repeat))
    }
}

pub(super) fn events(notes: &Notes, event: FiredEvent) -> impl Iterator<Item = &Noted<FiredEvent>> {
    notes.events.iter().filter(move |it| it.what == event)
}

pub(super) fn at_most_one(conditions: &[Term]) -> Term {
    all(conditions.iter().enumerate().map(|(at, it)| !(*it & any(conditions[..at].iter().copied()))))
}
