//! Whether a piece of a step changes the lifted packets as the subject's network can.
//!
//! The subject first repeats the packets that it needs, then takes the step of the call, and then loses the
//! rest. So a network that can lose any packet allows any packet to go, and one that can repeat any packet
//! allows copies to come, and a delivered packet to stay.
//!
//! With queues, each lifted packet has a *rank*, by which the packets of a pair are in order. A queue changes
//! only at its ends if the delivered packet has the least rank, and the sent one the greatest.

use super::networks::Allowed;
use crate::logic::{Term, all, any, forall};
use crate::value::{Part, Value, contains};

/// When something happens to a packet of the subject, with its source, its destination and, if that is known,
/// its message.
pub(super) type Expected = (Term, Vec<Value>);

/// What a piece does. The packets before and after it are [lifted](crate::translate::Translator::lifted).
pub(super) struct Change<'p> {
    pub(super) before: &'p [Part],
    pub(super) after: &'p [Part],
    /// The packet that it delivers to the subject. At most one of the conditions holds.
    pub(super) taken: Vec<Expected>,
    /// The packet that it forwards. At most one of the conditions holds.
    pub(super) sent: Vec<Expected>,
}

impl Change<'_> {
    /// `lost` and `repeated` are given if the piece fires a rule of both networks that does this to a packet.
    pub(super) fn fits(&self, allowed: &Allowed, lost: Option<Expected>, repeated: Option<Expected>) -> Term {
        let gone = without(self.before, self.after);
        let come = without(self.after, self.before);
        let order = if allowed.has_queues { self.keeps_order(&gone, &come) } else { Term::TRUE };
        self.removals_fit(allowed, &gone, lost) & self.additions_fit(allowed, &come, repeated) & order
    }

    fn removals_fit(&self, allowed: &Allowed, gone: &[Part], lost: Option<Expected>) -> Term {
        let is_delivered = has_all(if allowed.copies { self.before } else { gone }, &self.taken);
        if allowed.losses {
            return is_delivered;
        }
        is_delivered & is_single(gone) & each(gone, |it| is_any(it, self.taken.iter().chain(&lost)))
    }

    fn additions_fit(&self, allowed: &Allowed, come: &[Part], repeated: Option<Expected>) -> Term {
        let in_flight = packets(self.before);
        let is_copy = |it: &Value| contains(&in_flight, &packet(it));

        let is_forwarded = if allowed.losses { Term::TRUE } else { has_all(come, &self.sent) };
        if allowed.copies {
            return is_forwarded & each(come, |it| is_any(it, &self.sent) | is_copy(it));
        }
        let is_expected = |it: &Value| match &repeated {
            Some(repeated) => is_any(it, [repeated]) & is_copy(it),
            None => is_any(it, &self.sent),
        };
        is_forwarded & is_single(come) & each(come, is_expected)
    }

    fn keeps_order(&self, gone: &[Part], come: &[Part]) -> Term {
        let is_in_its_queue =
            |it: &Value| all([0, 1].map(|at| ranked(it).field(at).equals(&packet(it).field(at))));
        let was_first = |it: &Value| each(self.after, |other| precedes(it, other));
        let is_last = |it: &Value| each(self.before, |other| precedes(other, it));
        each(come, is_in_its_queue) & each(gone, was_first) & each(come, is_last)
    }
}

/// The source, destination and message of a lifted packet.
fn packet(lifted: &Value) -> Value {
    lifted.field(1)
}

fn packets(lifted: &[Part]) -> Vec<Part> {
    lifted.iter().map(|it| Part { element: packet(&it.element), ..it.clone() }).collect()
}

/// The tuple from which a `lift` for queues has made a packet. It begins with source, destination and rank.
fn ranked(lifted: &Value) -> Value {
    lifted.field(0).field(0)
}

/// That two lifted packets are in different queues, or the first has the lower rank.
fn precedes(first: &Value, second: &Value) -> Term {
    let [first, second] = [first, second].map(ranked);
    let share_queue = all([0, 1].map(|at| first.field(at).equals(&second.field(at))));
    share_queue.implies(first.field(2).term().less_than(second.field(2).term()))
}

fn each(parts: &[Part], claim: impl Fn(&Value) -> Term) -> Term {
    all(parts.iter().map(Part::opened).map(|it| forall(&it.variables, it.guard.implies(claim(&it.element)))))
}

fn without(parts: &[Part], others: &[Part]) -> Vec<Part> {
    parts.iter().map(Part::opened).map(|it| it.only_if(!contains(others, &it.element))).collect()
}

fn has_fields(lifted: &Value, fields: &[Value]) -> Term {
    all(fields.iter().enumerate().map(|(at, it)| packet(lifted).field(at).equals(it)))
}

/// That a lifted packet is one of those that are expected.
fn is_any<'e>(lifted: &Value, expected: impl IntoIterator<Item = &'e Expected>) -> Term {
    any(expected.into_iter().map(|(when, fields)| *when & has_fields(lifted, fields)))
}

/// That each packet that is expected is among some lifted ones.
fn has_all(lifted: &[Part], expected: &[Expected]) -> Term {
    let packets = packets(lifted);
    all(expected
        .iter()
        .map(|(when, fields)| when.implies(contains(&packets, &Value::tuple(fields.as_slice())))))
}

/// That there is at most one of some lifted packets.
fn is_single(lifted: &[Part]) -> Term {
    each(lifted, |one| each(lifted, |other| one.field(0).equals(&other.field(0))))
}
