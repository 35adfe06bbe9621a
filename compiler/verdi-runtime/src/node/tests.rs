use super::{Event, Node};
use crate::testing::{Add, FORBIDDEN, Message, Numbers, Resend, Server};
use crate::{Caller, Process};
use std::time::Duration;

fn node() -> Node<Numbers> {
    let mut node = Node::new(Server(0), 1).unwrap();
    node.handle(Event::Start, Duration::ZERO).unwrap();
    node
}

fn add(node: &mut Node<Numbers>) {
    node.handle(Event::Input { caller: Caller(1), input: Add(1) }, Duration::ZERO).unwrap();
}

#[test]
fn effects_wait_for_what_they_rest_on() {
    let mut node = node();
    add(&mut node);
    assert_eq!(node.release(), None);
    let batch = node.take_batch().unwrap();
    assert!(batch.sync && batch.up_to == 2);
    assert_eq!((node.take_batch(), node.release()), (None, None));

    // What is no change of durable state waits for the changes before, and needs no sync of its own.
    node.handle(Event::Timeout(Resend), Duration::ZERO).unwrap();
    assert_eq!(node.take_batch().map(|batch| batch.sync), Some(false));
    assert_eq!(node.release(), None);
    node.stored(2);
    assert_eq!(node.release().map(|released| released.sends.len()), Some(2));
    assert_eq!(node.release().map(|released| released.sends.len()), Some(2));
    assert_eq!(node.release(), None);
}

#[test]
fn effects_wait_for_the_start_even_without_durable_changes() {
    let mut process: Numbers = Process::new(Server(1)).unwrap();
    process.take_changed();
    let mut node = Node::restored(Server(1), process, 0, 1);
    node.handle(Event::Start, Duration::ZERO).unwrap();
    add(&mut node);

    assert_eq!(node.release(), None);
    assert!(node.needs_disk() && node.take_batch().unwrap().sync);
    node.stored(1);
    assert_eq!(node.release().map(|released| released.outputs.len()), Some(1));
}

#[test]
fn a_replayed_node_is_the_same_and_does_nothing() {
    let mut first = node();
    add(&mut first);
    let have = Event::Message { source: Server(1), message: Message::Have { count: 1 } };
    first.handle(have, Duration::ZERO).unwrap();
    let batch = first.take_batch().unwrap();

    let mut second: Node<Numbers> = Node::new(Server(0), 2).unwrap();
    let mut events = &batch.records[..];
    while !events.is_empty() {
        let (event, rest) = postcard::take_from_bytes(events).unwrap();
        second.replay(event).unwrap();
        events = rest;
    }
    assert_eq!((second.process(), second.at()), (first.process(), first.at()));
    assert_eq!((second.take_batch(), second.release()), (None, None));
}

#[test]
fn timers_fire_when_they_are_due() {
    let mut node = node();
    let deadline = node.deadline().unwrap();
    assert!((Duration::from_millis(40)..=Duration::from_millis(60)).contains(&deadline));
    assert_eq!(node.due(deadline - Duration::from_micros(1)), None);
    assert_eq!(node.due(deadline), Some(Resend));
    assert!(node.deadline().unwrap() >= deadline + Duration::from_millis(40), "it is armed again");
}

#[test]
fn an_event_that_faults_is_not_for_the_disk() {
    let mut node = node();
    add(&mut node);
    let forbidden = Event::Input { caller: Caller(2), input: Add(FORBIDDEN) };
    assert!(
        node.handle(forbidden, Duration::ZERO).unwrap_err().to_string().contains("this number is forbidden")
    );
    let batch = node.take_batch().unwrap();
    assert_eq!((batch.up_to, batch.records.len()), (2, 1 + 3), "the start, and an input of three bytes");
}
