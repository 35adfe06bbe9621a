//! Whether each step corresponds to one step of the subject, or to none.

use super::any_subject::{AnySubject, Input};
use super::lifted::Lifted;
use super::networks::{Allowed, event_class};
use crate::bit::Bit;
use crate::certificate::Certificate;
use crate::circuit::Answer;
use crate::evaluator::step::Used;
use crate::evaluator::subject_use::{Call, CopyChange, Loop, SubjectUse};
use crate::evaluator::world::routes;
use crate::evaluator::{Considered, Evaluator, Needs, Result, Size};
use crate::houdini::SPARE_MAX;
use crate::induction::{Condition, Induction};
use crate::packet_rules::PacketRule;
use crate::subject::Subject;
use crate::value::Value;
use crate::violation::Violation;
use std::collections::BTreeMap;
use verdi_hir::hir::{Code, EventClass, Ty};

/// The result for a transformer.
pub(super) enum Refines {
    /// Each step corresponds to a step of the subject or to none.
    Proved,
    /// This one may not, from a world that may not be reachable.
    Open(Option<Box<Violation>>),
}

/// The field `sends` of `S.Effects`.
const SENDS: u32 = 0;

/// What a step has to do to the packets of the subject. A packet is its source, destination and message, or only the first two if it is any
/// between these nodes.
enum Expected {
    /// Nothing.
    Nothing,
    /// Where a condition holds, this one is delivered.
    Takes(Bit, Vec<Value>),
    /// This one is sent.
    Adds(Vec<Value>),
    /// One of these may get lost.
    MayLose(Vec<Value>),
    /// There may be one more copy of one of these.
    MayRepeat(Vec<Value>),
}

/// Whether a transformer refines its subject. These invariants hold. Each condition that was proved is passed to `certify`, if the
/// subject asks for certificates.
pub(super) fn refines(
    any: &AnySubject,
    subject: Subject<'_>,
    allowed: &Allowed,
    invariants: &[&Code],
    certify: &mut dyn FnMut(Certificate),
) -> Result<Refines> {
    let mut size = considered(any, subject)?;
    if !starts(any, subject, &Size::Some(size.clone()), certify)? {
        return Ok(Refines::Open(None));
    }
    let (mut position, mut spare) = (0, 0);
    while let Some(mut step) = Induction::new(subject, &Size::Some(size.clone()), invariants.len(), position)?
    {
        // If it were not possible, nothing would be shown.
        if !step.is_possible() {
            return Ok(Refines::Open(None));
        }
        let mut assumed = Vec::new();
        for (position, invariant) in invariants.iter().enumerate() {
            assumed.push((position, step.holds_before(position, invariant)?));
        }
        match corresponds(any, &mut step, allowed, &assumed)? {
            Condition::Proved(_) => position += 1,
            Condition::Open(violation) => return Ok(Refines::Open(violation)),
            Condition::Crowded(kind) if spare < SPARE_MAX => {
                (position, spare) = (0, spare + 1);
                size = size.with_another(kind);
                continue;
            }
            Condition::Crowded(_) => return Ok(Refines::Open(None)),
        }
        step.certificate(0, position).into_iter().for_each(&mut *certify);
    }
    Ok(Refines::Proved)
}

/// What has to be considered for a step and a packet of the subject.
fn considered(any: &AnySubject, subject: Subject<'_>) -> Result<Considered> {
    let mut size = subject.considered(&[])?;
    let mut evaluator = Evaluator::new(subject, &Size::Some(size.clone()))?;
    evaluator.world = evaluator.any_world(&routes(&subject.system.members))?;
    let (_, clauses) = evaluator.comprehension(&any.packets)?;
    let needs = evaluator.needs_of_binders(clauses);
    for (kind, count) in subject.system.members.kinds.keys().zip(&mut size.nodes) {
        *count += needs.of(kind) as u32;
    }
    // A step may wrongly change a second packet, which has ints of its own. So does a packet that is sent.
    Ok(Considered { ints: size.ints + 2 * needs.ints, places: size.places + 1, sent_ints: true, ..size })
}

/// Whether no packet of the subject is in flight at the start, and every node starts its part of the subject.
fn starts(
    any: &AnySubject,
    subject: Subject<'_>,
    size: &Size,
    certify: &mut dyn FnMut(Certificate),
) -> Result<bool> {
    let mut evaluator = Evaluator::new(subject, size)?;
    let world = evaluator.initial_world(&routes(&subject.system.members))?;
    let kinds = subject.system.members.kinds.iter().filter(|(_, kind)| kind.wraps_subject);
    let nodes: Vec<Bit> = kinds.flat_map(|(id, _)| evaluator.nodes(id)).map(|(_, exists)| exists).collect();
    let SubjectUse { calls, loops, .. } = std::mem::take(&mut evaluator.subject);
    let is_start = calls.iter().all(|call| call.class == EventClass::Start);
    let calls: Vec<Bit> = calls.iter().map(|call| call.when).collect();
    let (lifted, fault) = evaluator.lifted(&world, &any.packets)?;
    let some = evaluator.circuit.any(lifted.iter().map(|it| it.there).chain([fault]));
    let Answer::Unsatisfiable(core) = evaluator.circuit.solve(&[some]) else { return Ok(false) };
    if subject.certifies {
        let formula = evaluator.circuit.formula(&[core]);
        certify(Certificate { invariant: 0, number: 0, title: "in the initial world".to_owned(), formula });
    }
    Ok(is_start && calls == nodes && sends(&loops) == nodes)
}

/// Where the messages of the subject are sent.
fn sends(loops: &[Loop]) -> Vec<Bit> {
    loops.iter().filter(|it| it.field == SENDS).map(|it| it.when).collect()
}

/// Whether a step corresponds to a step of the subject or to none.
fn corresponds(
    any: &AnySubject,
    step: &mut Induction<'_>,
    allowed: &Allowed,
    assumed: &[(usize, Bit)],
) -> Result<Condition> {
    let event = event_of(any, step, allowed);
    if matches!(event, Event::Timeout(_)) && !allowed.timeouts {
        // The subject has no timers.
        return Ok(Condition::Proved(Vec::new()));
    }
    let (before, after) = (step.before.clone(), step.step.after.clone());
    let evaluator = &mut step.evaluator;
    let subject = std::mem::take(&mut evaluator.subject);
    let (effect, mut wrong) = evaluator.expected_effect(&event, &subject, allowed)?;
    let (one, _) = evaluator.lifted(&before, &any.packets)?;
    let (other, fault) = evaluator.lifted(&after, &any.packets)?;
    wrong.push(fault);
    let used = evaluator.used_by(&step.step);
    let Unexpected { mut by_use, same_step } =
        unexpected(evaluator, [&one, &other], &subject, &effect, &used)?;
    by_use.entry(used).or_default().extend(wrong.into_iter().chain(same_step));
    for (used, violations) in by_use {
        let violation = step.evaluator.circuit.any(violations);
        match step.excludes(&[violation], assumed, &used, &Needs::default()) {
            Condition::Proved(_) => {}
            open => return Ok(open),
        }
    }
    Ok(Condition::Proved(Vec::new()))
}

/// The event of a step, as the subject sees it.
enum Event {
    /// From a source to a node.
    Message(Value, Value),
    Input(Value),
    Timeout(Value),
    Reboot,
    /// An element of this field of `S.Effects`, at a node.
    Effect(u32, Value, Value),
    /// The network loses or repeats a packet between two nodes, as the subject's network may do, too.
    Packet(PacketRule, Vec<Value>),
    /// None.
    Other,
}

impl Event {
    /// The class of the subject's handlers that it may run.
    fn class(&self) -> Option<EventClass> {
        match self {
            Self::Message(..) => Some(EventClass::Message),
            Self::Input(_) => Some(EventClass::Input),
            Self::Timeout(_) => Some(EventClass::Timeout),
            Self::Reboot => Some(EventClass::Reboot),
            Self::Effect(..) | Self::Packet(..) | Self::Other => None,
        }
    }
}

fn event_of(any: &AnySubject, step: &Induction<'_>, allowed: &Allowed) -> Event {
    let Some(rule) = step.evaluator.network.rules.iter().find(|rule| rule.name == step.step.rule) else {
        return Event::Other;
    };
    let args: Vec<(&Ty, &Value)> = rule.binders.iter().map(|(_, ty)| ty).zip(&step.step.args).collect();
    let arg = |is: fn(&Ty) -> bool| args.iter().find(|(ty, _)| is(ty)).map(|(_, value)| (*value).clone());
    let packet = || arg(|ty| *ty == Ty::Packet).and_then(|packet| fields(&packet));
    let event = match event_class(rule) {
        Some(EventClass::Message) => {
            packet().map(|(_, parts)| Event::Message(parts[0].clone(), parts[1].clone()))
        }
        Some(EventClass::Input) => arg(|ty| *ty == Ty::Invocation)
            .zip(arg(|ty| matches!(ty, Ty::Kind(..))))
            .and_then(|(invocation, node)| input_event(any, &invocation, node)),
        Some(EventClass::Reboot) => Some(Event::Reboot),
        Some(EventClass::Timeout | EventClass::Start) => None,
        None => {
            let change = allowed.packet_rules.iter().find(|(name, _)| *name == rule.name);
            change.zip(packet()).map(|((_, change), (_, parts))| Event::Packet(*change, parts[..2].to_vec()))
        }
    };
    event.unwrap_or(Event::Other)
}

/// The event of an input with its caller, at a node.
fn input_event(any: &AnySubject, invocation: &Value, node: Value) -> Option<Event> {
    let (_, parts) = fields(invocation)?;
    let (input, payload) = fields(&parts[1])?;
    Some(match any.inputs[input as usize] {
        Input::Own => Event::Other,
        Input::OfSubject => Event::Input(payload[0].clone()),
        Input::Timeout => Event::Timeout(payload[0].clone()),
        Input::Effect(field) => Event::Effect(field, payload[0].clone(), node),
    })
}

/// The constructor and the fields of a value that has only one.
fn fields(value: &Value) -> Option<(u32, Vec<Value>)> {
    match value {
        Value::Data(choice) => choice.single().cloned(),
        _ => None,
    }
}

/// What a step does to the packets of the subject beyond what it should.
struct Unexpected {
    /// For each packet, by what it names besides the step.
    by_use: BTreeMap<Used, Vec<Bit>>,
    /// About packets that the step names.
    same_step: Vec<Bit>,
}

fn unexpected(
    evaluator: &mut Evaluator<'_>,
    [before, after]: [&[Lifted]; 2],
    noted: &SubjectUse,
    effect: &Expected,
    used: &Used,
) -> Result<Unexpected> {
    let mut by_use: BTreeMap<Used, Vec<Bit>> = BTreeMap::new();
    let mut expected = Vec::new();
    let new = after.iter().filter(|it| !before.iter().any(|other| other.of == it.of));
    for Lifted { of, .. } in before.iter().chain(new) {
        let find = |all: &[Lifted]| all.iter().find(|it| it.of == *of).cloned();
        let (one, other) = (find(before), find(after));
        let Change { mut gone, mut come, mut wrong, was } =
            evaluator.packet_change(one.as_ref(), other.as_ref(), noted)?;
        // The one that is delivered, sent, lost or repeated.
        let right = match effect {
            Expected::Nothing => None,
            Expected::Takes(when, packet) => one.map(|it| (&mut gone, *when, packet, it.packet)),
            Expected::Adds(packet) => other.map(|it| (&mut come, Bit::TRUE, packet, it.packet)),
            Expected::MayLose(packet) => one.map(|it| (&mut gone, Bit::TRUE, packet, it.packet)),
            Expected::MayRepeat(packet) => one.map(|it| (&mut come, was, packet, it.packet)),
        };
        if let Some((change, when, packet, found)) = right {
            let same = evaluator.same_packet(packet, &found)?;
            let is_right = evaluator.circuit.and(when, same);
            let is_right = evaluator.circuit.and(*change, is_right);
            expected.push(is_right);
            *change = evaluator.circuit.and(*change, !is_right);
        }
        wrong = evaluator.circuit.any([wrong, gone, come]);
        // Nodes that the step does not name are interchangeable, so they are named in order.
        let used = of.iter().try_fold(used.clone(), |used, value| evaluator.use_in_order(&used, value));
        if let (Some(used), true) = (used, wrong != Bit::FALSE) {
            by_use.entry(used).or_default().push(wrong);
        }
    }
    let any = evaluator.circuit.any(expected.iter().copied());
    let missing = match effect {
        Expected::Nothing | Expected::MayLose(_) | Expected::MayRepeat(_) => Bit::FALSE,
        Expected::Takes(when, _) => evaluator.circuit.and(*when, !any),
        Expected::Adds(_) => !any,
    };
    Ok(Unexpected { by_use, same_step: vec![missing, evaluator.twice(&expected)] })
}

/// What became of a packet of the subject in a step.
struct Change {
    /// One copy is gone.
    gone: Bit,
    /// There is one copy more.
    come: Bit,
    /// Anything else changed.
    wrong: Bit,
    /// Whether it was in flight.
    was: Bit,
}

impl Evaluator<'_> {
    /// What a step has to do to the packets of the subject, and what else may not happen.
    fn expected_effect(
        &mut self,
        event: &Event,
        subject: &SubjectUse,
        allowed: &Allowed,
    ) -> Result<(Expected, Vec<Bit>)> {
        let calls: Vec<Bit> = subject.calls.iter().map(|call| call.when).collect();
        let sends = sends(&subject.loops);
        let called = self.circuit.any(calls.iter().copied());
        let sent = self.circuit.any(sends.iter().copied());
        let mut wrong = vec![self.twice(&calls), self.twice(&sends), !self.circuit.iff(called, sent)];
        let (calls, others): (Vec<&Call>, Vec<&Call>) =
            subject.calls.iter().partition(|call| Some(call.class) == event.class());
        wrong.extend(others.iter().map(|call| call.when));
        let mut effect = Expected::Nothing;
        match event {
            Event::Message(src, dst) => {
                if !allowed.messages || subject.calls.len() > 1 {
                    wrong.push(called);
                }
                for Call { when, args, .. } in calls {
                    let same = self.same(src, &args[1])?;
                    wrong.push(self.circuit.and(*when, !same));
                    effect = Expected::Takes(called, vec![src.clone(), dst.clone(), args[0].clone()]);
                }
            }
            Event::Effect(SENDS, sent, node) => {
                let parts = [self.field(sent, 0, 1), self.field(sent, 0, 0)];
                effect = Expected::Adds([Some(node.clone())].into_iter().chain(parts).flatten().collect());
            }
            // The inputs of the subject's nodes can differ, so another input may be one that this node never gets.
            Event::Input(given) | Event::Timeout(given) => {
                wrong.push(match event {
                    Event::Timeout(_) => !called,
                    _ if allowed.inputs => Bit::FALSE,
                    _ => called,
                });
                for Call { when, args, .. } in calls {
                    let same = self.same(given, &args[0])?;
                    wrong.push(self.circuit.and(*when, !same));
                }
            }
            Event::Reboot => wrong.push(if allowed.reboots { !called } else { Bit::TRUE }),
            Event::Packet(PacketRule::Lose, ends) => effect = Expected::MayLose(ends.clone()),
            Event::Packet(PacketRule::Repeat, ends) => effect = Expected::MayRepeat(ends.clone()),
            Event::Effect(..) | Event::Other => {}
        }
        Ok((effect, wrong))
    }

    /// What becomes of a packet of the subject, from one world to the next.
    fn packet_change(
        &mut self,
        one: Option<&Lifted>,
        other: Option<&Lifted>,
        noted: &SubjectUse,
    ) -> Result<Change> {
        let state = |it: Option<&Lifted>| it.map_or([Bit::FALSE; 2], |it| [it.there, it.several]);
        let ([was, were], [is, are]) = (state(one), state(other));
        let [vanished, appeared, stayed] =
            [(was, !is), (!was, is), (was, is)].map(|(a, b)| self.circuit.and(a, b));
        let [mut gone, mut come] = [(vanished, !were), (appeared, !are)].map(|(a, b)| self.circuit.and(a, b));
        let mut wrong = vec![self.circuit.and(vanished, were), self.circuit.and(appeared, are)];
        if let (Some(one), Some(other)) = (one, other) {
            let same = self.same_packet(&one.packet, &other.packet)?;
            wrong.push(self.circuit.and(stayed, !same));
            if let Some(position) = one.position {
                let [less, more, unclear] = self.copies_changed(noted, position);
                for (change, by) in [(&mut gone, less), (&mut come, more)] {
                    let here = self.circuit.and(stayed, by);
                    *change = self.circuit.or(*change, here);
                }
                wrong.push(self.circuit.and(stayed, unclear));
            }
        }
        Ok(Change { gone, come, wrong: self.circuit.any(wrong), was })
    }

    /// Whether a step takes away one copy of a packet, adds one, or does more than one of these.
    fn copies_changed(&mut self, noted: &SubjectUse, position: usize) -> [Bit; 3] {
        let changes: Vec<&CopyChange> = noted.copies.iter().filter(|it| it.position == position).collect();
        let unclear = self.twice(&changes.iter().map(|change| change.when).collect::<Vec<_>>());
        let [less, more] = [false, true].map(|adds| {
            let any = self.circuit.any(changes.iter().filter(|it| it.adds == adds).map(|it| it.when));
            self.circuit.and(any, !unclear)
        });
        [less, more, unclear]
    }

    /// Whether two of these hold.
    fn twice(&mut self, bits: &[Bit]) -> Bit {
        let (mut once, mut twice) = (Bit::FALSE, Bit::FALSE);
        for bit in bits {
            let again = self.circuit.and(once, *bit);
            twice = self.circuit.or(twice, again);
            once = self.circuit.or(once, *bit);
        }
        twice
    }
}
