//! Whether a piece of a step changes the lifted packets as the subject's network can.
//!
//! The subject first repeats the packets that it needs, then takes the step of the call, and then loses the
//! rest. So a network that can lose any packet allows any packet to go, and one that can repeat any packet
//! allows copies to come, and a delivered packet to stay.
//!
//! The subject has a multiset of packets, so it does not notice that one moves, say from the network into
//! an inbox. What counts is that each packet goes as often as it comes. A delivered packet counts as one
//! that comes, because one must go for it, and a forwarded packet as one that goes. Lists that move as a
//! whole are paired off by their positions first.
//!
//! With queues, no packet may move. Each lifted packet has a *rank*, by which the packets of a pair are in
//! order. A queue changes only at its ends if the delivered packet has the least rank, and the sent one the
//! greatest.

use super::networks::Allowed;
use crate::logic::{Term, all, any, forall};
use crate::value::{Part, Value, contains};
use std::slice::from_ref;

/// When something happens to a packet of the subject, with its source, its destination and, if that is known,
/// its message.
pub(super) type Expected = (Term, Vec<Value>);

/// What a piece does. The packets before and after it are [lifted](crate::translate::Translator::lifted).
pub(super) struct Change<'p> {
    pub(super) before: &'p [Part],
    pub(super) after: &'p [Part],
    /// The packet that it delivers to the subject. At most one of the conditions holds.
    pub(super) taken: Vec<Expected>,
    /// The packet that it forwards. At most one of the conditions holds, and none if it delivers one.
    pub(super) sent: Vec<Expected>,
}

impl Change<'_> {
    /// `lost` and `repeated` are given if the piece fires a rule of both networks that does this to a packet.
    /// The subject's network can then do so any number of times.
    pub(super) fn fits(&self, allowed: &Allowed, lost: Option<Expected>, repeated: Option<Expected>) -> Term {
        let gone = without(self.before, self.after);
        let come = without(self.after, self.before);
        let order = if allowed.has_queues { self.keeps_order(&gone, &come) } else { Term::TRUE };

        let in_flight = projected(self.before, packet);
        let is_there =
            |(when, fields): &Expected| when.implies(contains(&in_flight, &Value::tuple(&fields[..])));
        let is_delivered = all(self.taken.iter().map(is_there));

        let is_pairing = pairs_off(&gone, &come) & pairs_off(&come, &gone);
        let debits = [unpaired(&gone, &come), as_lifted(&self.sent)].concat();
        let credits = [unpaired(&come, &gone), as_lifted(&self.taken)].concat();

        let may_be_lost = |it: &Value| Term::bool(allowed.losses) | is_any(it, &lost);
        let may_be_copy = |it: &Value| {
            let repeats = Term::bool(allowed.copies) | is_any(it, &repeated);
            repeats & (contains(&in_flight, &packet(it)) | is_any(it, &self.sent))
        };
        let is_balanced =
            are_among(&debits, &credits, may_be_lost) & are_among(&credits, &debits, may_be_copy);
        is_delivered & is_pairing & is_balanced & order
    }

    fn keeps_order(&self, gone: &[Part], come: &[Part]) -> Term {
        let moves_none = each(gone, |it| is_any(it, &self.taken)) & each(come, |it| is_any(it, &self.sent));
        let is_in_its_queue =
            |it: &Value| all([0, 1].map(|at| ranked(it).field(at).equals(&packet(it).field(at))));
        let was_first = |it: &Value| each(self.after, |other| precedes(it, other));
        let is_last = |it: &Value| each(self.before, |other| precedes(other, it));
        moves_none & each(come, is_in_its_queue) & each(gone, was_first) & each(come, is_last)
    }
}

/// That no packet occurs more often among `some` than among `others`, unless it `is_excused`.
///
/// No identity occurs in two parts, so the number of parts with a packet is a lower bound of its count. For
/// `some` it is exact, because the claim includes that no part has a packet twice.
fn are_among(some: &[Part], others: &[Part], is_excused: impl Fn(&Value) -> Term) -> Term {
    let of_part = |(position, part): (usize, &Part)| {
        each(from_ref(part), |it| {
            let has = |part: &Part| contains(&projected(from_ref(part), packet), &packet(it));
            let own =
                some.iter().enumerate().map(|(at, part)| if at == position { Term::TRUE } else { has(part) });
            let is_once = is_only_one(it, from_ref(part), packet);
            is_excused(it) | is_once & has_at_most_as_many(own, others.iter().map(has))
        })
    };
    all(some.iter().enumerate().map(of_part))
}

/// That at most as many of some conditions hold as of others.
fn has_at_most_as_many(some: impl Iterator<Item = Term>, others: impl Iterator<Item = Term>) -> Term {
    let others = in_unary(others).into_iter().chain(std::iter::repeat(Term::FALSE));
    all(in_unary(some).into_iter().zip(others).map(|(own, other)| own.implies(other)))
}

/// For each number from 1 on: that at least so many of the conditions hold.
fn in_unary(conditions: impl Iterator<Item = Term>) -> Vec<Term> {
    let mut at_least = Vec::new();
    for condition in conditions.filter(|it| *it != Term::FALSE) {
        at_least.push(Term::FALSE);
        for count in (0..at_least.len()).rev() {
            let one_fewer = if count == 0 { Term::TRUE } else { at_least[count - 1] };
            at_least[count] = at_least[count] | one_fewer & condition;
        }
    }
    at_least
}

/// That a lifted packet has a partner among others: an equal packet at the same position of a list.
fn has_partner(lifted: &Value, others: &[Part]) -> Term {
    let has_position = lifted.field(2).case(1).map_or(Term::FALSE, |it| it.when);
    has_position & contains(&projected(others, with_position), &with_position(lifted))
}

/// That no two of some packets have the same partner. Then equally many of both have one.
fn pairs_off(some: &[Part], others: &[Part]) -> Term {
    each(some, |it| has_partner(it, others).implies(is_only_one(it, some, with_position)))
}

fn unpaired(some: &[Part], others: &[Part]) -> Vec<Part> {
    some.iter().map(Part::opened).map(|it| it.only_if(!has_partner(&it.element, others))).collect()
}

/// That no other lifted packet of some parts has the same `key`.
fn is_only_one(lifted: &Value, parts: &[Part], key: fn(&Value) -> Value) -> Term {
    each(parts, |other| key(other).equals(&key(lifted)).implies(other.field(0).equals(&lifted.field(0))))
}

/// The source, destination and message of a lifted packet.
fn packet(lifted: &Value) -> Value {
    lifted.field(1)
}

fn with_position(lifted: &Value) -> Value {
    Value::tuple([packet(lifted), lifted.field(2)])
}

fn projected(lifted: &[Part], key: fn(&Value) -> Value) -> Vec<Part> {
    lifted.iter().map(|it| Part { element: key(&it.element), ..it.clone() }).collect()
}

fn as_lifted(expected: &[Expected]) -> Vec<Part> {
    let lifted = |fields: &[Value]| Value::tuple([Value::unit(), Value::tuple(fields), Value::unit()]);
    expected.iter().map(|(when, fields)| Part::single(*when, lifted(fields))).collect()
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

/// The lifted packets that others lack. Each is only in the first of its parts.
fn without(parts: &[Part], others: &[Part]) -> Vec<Part> {
    let mut left = Vec::new();
    for (at, part) in parts.iter().map(Part::opened).enumerate() {
        left.push(part.only_if(!contains(others, &part.element) & !contains(&parts[..at], &part.element)));
    }
    left.retain(|part| part.guard != Term::FALSE);
    left
}

/// That a lifted packet is one of those that are expected.
fn is_any<'e>(lifted: &Value, expected: impl IntoIterator<Item = &'e Expected>) -> Term {
    let has =
        |fields: &[Value]| all(fields.iter().enumerate().map(|(at, it)| packet(lifted).field(at).equals(it)));
    any(expected.into_iter().map(|(when, fields)| *when & has(fields)))
}
