//! Whether each step corresponds to one step of the subject, or to none.

use super::any_subject::{AnySubject, Input};
use super::packet_rules::PacketRule;
use crate::induction::{Problem, Proof, Request, prove_with};
use crate::logic::{Term, all, any, exists, forall};
use crate::translate::{Noted, Notes, Step, Translator, World};
use crate::value::{Part, Value, contains};
use verdi_hir::hir::{EventClass, FiredEvent};

/// The field `sends` of `S.Effects`.
const SENDS: u32 = 0;

/// When something happens to a packet of the subject, with its source, its destination and, if that is known, its message.
type Expected = (Term, Vec<Value>);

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
    fn corresponds(&self, translator: &mut Translator<'_>, before: &World, step: &Step) -> Term {
        let Notes { calls, loops, .. } = &step.notes;
        let calls = Vec::from_iter(calls.iter().map(|it| it.when));
        let sends = Vec::from_iter(loops.iter().filter(|it| it.what == SENDS).map(|it| it.when));
        let called = any(calls.iter().copied());
        let is_orderly = at_most_one(&calls) & at_most_one(&sends) & called.equals(any(sends));
        let (after, may_fault) = translator.lifted(&self.packets, &step.after);
        if step.since.is_none() {
            let starts = step.notes.calls.iter().all(|it| it.what == EventClass::Start);
            let each_node = is_orderly & called & Term::bool(starts);
            let is_empty = all(after.iter().map(|it| !exists(&it.variables, it.guard)));
            return forall(&each_node.node().free, each_node) & is_empty & !may_fault;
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
    fn inputs_like(&self, notes: &Notes, input: Input) -> impl Iterator<Item = (Term, Value, Value)> {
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
                EventClass::Message if self.allowed.messages => any(events(notes, FiredEvent::Deliver)
                    .map(|it| it.when & it.values[0].field(0).equals(&values[1]))),
                EventClass::Input if self.allowed.inputs => passes_on(Input::OfSubject, &values[0]),
                EventClass::Timeout => passes_on(Input::Timeout, &values[0]),
                EventClass::Reboot if self.allowed.reboots => reboots,
                _ => Term::FALSE,
            })
        };
        let is_needed = reboots | any(self.inputs_like(notes, Input::Timeout).map(|it| it.0));
        all(notes.calls.iter().map(fits)) & is_needed.implies(any(notes.calls.iter().map(|it| it.when)))
    }

    /// That the packets of the subject change as they should. These are [lifted](Translator::lifted).
    fn packets_fit(&self, notes: &Notes, before: &[Part], after: &[Part]) -> Term {
        let calls = notes.calls.iter().filter(|it| it.what == EventClass::Message);
        let taken = calls.flat_map(|call| {
            events(notes, FiredEvent::Deliver).map(|Noted { when, values, .. }| {
                (call.when & *when, vec![values[0].field(0), values[0].field(1), call.values[0].clone()])
            })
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
        let (gone, come) = (without(before, after), without(after, before));
        let packets =
            Vec::from_iter(before.iter().map(|it| Part { element: it.element.field(1), ..it.clone() }));
        let are_copies =
            by_network(PacketRule::Repeat).map(|_| each(&come, |it| contains(&packets, &it.field(1))));
        changes_as(&gone, &Vec::from_iter(taken), by_network(PacketRule::Lose))
            & changes_as(&come, &Vec::from_iter(sent), by_network(PacketRule::Repeat))
            & are_copies.unwrap_or(Term::TRUE)
    }
}

fn events(notes: &Notes, event: FiredEvent) -> impl Iterator<Item = &Noted<FiredEvent>> {
    notes.events.iter().filter(move |it| it.what == event)
}

fn at_most_one(conditions: &[Term]) -> Term {
    all(conditions.iter().enumerate().map(|(at, it)| !(*it & any(conditions[..at].iter().copied()))))
}

fn each(parts: &[Part], claim: impl Fn(&Value) -> Term) -> Term {
    all(parts.iter().map(Part::opened).map(|it| forall(&it.variables, it.guard.implies(claim(&it.element)))))
}

fn without(parts: &[Part], others: &[Part]) -> Vec<Part> {
    parts.iter().map(Part::opened).map(|it| it.only_if(!contains(others, &it.element))).collect()
}

/// That there is at most one of some lifted packets, which is `required` or `allowed`, and that a required one is there.
fn changes_as(changed: &[Part], required: &[Expected], allowed: Option<Expected>) -> Term {
    let is = |lifted: &Value, (when, fields): &Expected| {
        *when & all(fields.iter().enumerate().map(|(at, it)| lifted.field(1).field(at).equals(it)))
    };
    let is_expected =
        each(changed, |it| any(required.iter().chain(&allowed).map(|expected| is(it, expected))));
    let is_single = each(changed, |one| each(changed, |other| one.field(0).equals(&other.field(0))));
    is_expected & is_single & any(required.iter().map(|it| it.0)).implies(!each(changed, |_| Term::FALSE))
}
