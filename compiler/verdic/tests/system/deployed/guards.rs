//! The gate of `guards.verdi`, driven by hand. This is compiled as a test of its emitted crate.

use std::time::Duration;
use turnstile::system::Timer;
use turnstile::types::{Ticket, TurnstileMessage};
use turnstile::{Input, Member, Message, Node as Id};
use verdi_runtime::{Caller, Event, Node};

fn request(number: i64) -> Event<Member> {
    let body = TurnstileMessage::Pass { id: number, ticket: Some(Ticket { number }) };
    Event::Message { source: Id::GUEST, message: Message::Data { number, body } }
}

fn open() -> Event<Member> {
    Event::Input { caller: Caller(1), input: Input::Open }
}

/// Runs events, and after each what was put off. Returns the numbers that the gate acknowledges.
fn acknowledged(gate: &mut Node<Member>, events: impl IntoIterator<Item = Event<Member>>) -> Vec<i64> {
    for event in events {
        gate.handle(event, Duration::ZERO).unwrap();
        while let Some(event) = gate.retry() {
            gate.handle(event, Duration::ZERO).unwrap();
        }
    }
    gate.stored(u64::MAX);
    let sent = std::iter::from_fn(|| gate.release()).flat_map(|released| released.sends);
    let number = |(_, message): (Id, Message)| match message {
        Message::Ack { number } => Some(number),
        Message::Data { .. } => None,
    };
    sent.filter_map(number).collect()
}

fn passed(gate: &Node<Member>) -> Vec<i64> {
    let Member::Gate(gate) = gate.process() else { panic!("this node is the gate") };
    gate.durable.inner_passed.iter().copied().collect()
}

#[test]
fn requests_are_acknowledged_when_they_are_served_in_order() {
    let mut gate = Node::<Member>::new(Id::GATE, 0).unwrap();
    let all: Vec<i64> = (0..1_500).collect();
    let events = std::iter::once(Event::Start).chain(all.iter().copied().map(request));
    assert!(acknowledged(&mut gate, events).is_empty());
    assert_eq!(gate.at(), 1, "only the start has happened");
    assert_eq!(acknowledged(&mut gate, [open()]), all);
    assert_eq!(passed(&gate), all);
}

#[test]
fn a_request_that_was_sent_again_is_served_once() {
    let mut gate = Node::<Member>::new(Id::GATE, 0).unwrap();
    assert_eq!(acknowledged(&mut gate, [Event::Start, request(0), request(0), open()]), [0, 0]);
    assert_eq!(passed(&gate), [0]);
}

/// Their nodes took a request at once, and resumed it later.
#[test]
fn the_journals_of_earlier_programs_reach_the_same_states() {
    assert_eq!(<Member as verdi_runtime::Process>::PROTOCOL, 0x2b55_6d05_95f7_d575);
    let mut gate = Node::<Member>::new(Id::GATE, 0).unwrap();
    let resume = Event::Choosing(Box::new(Event::Timeout(Timer::Resume)), vec![0]);
    for event in [Event::Start, request(0), request(1), open(), resume] {
        gate.replay(event).unwrap();
    }
    assert_eq!(passed(&gate), [0]);
    assert_eq!(acknowledged(&mut gate, [Event::Reboot, request(2)]), [2]);
    assert_eq!(passed(&gate), [0, 2]);
}

/// Looking for the next missing number would overflow here, and elsewhere take time for each number in
/// `beyond`.
#[test]
fn a_packet_that_overtakes_a_waiting_one_is_only_added() {
    let had = turnstile::types::Had { below: i64::MAX - 1, beyond: [1, 2].into() };
    let after = turnstile::functions::with(&had, 3).unwrap();
    assert_eq!((after.below, after.beyond.len()), (had.below, 3));
}

/// A waiting request is tried at each resend. Looking for the next missing number would overflow here.
#[test]
fn a_request_that_waits_does_not_look_at_later_numbers() {
    let fresh = Node::<Member>::new(Id::GATE, 0).unwrap();
    let Member::Gate(mut state) = fresh.process().clone() else { panic!("this node is the gate") };
    let had = turnstile::types::Had { below: i64::MAX - 1, beyond: [1, 2].into() };
    state.durable.had.insert(Id::GUEST, had);

    let mut gate = Node::restored(Id::GATE, Member::Gate(state), 0, 0);
    assert!(acknowledged(&mut gate, [Event::Start, request(i64::MAX - 1)]).is_empty());
}
