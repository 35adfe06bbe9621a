//! The nodes of `logged(Shop)` in `resumed.verdi`, driven by hand. This is compiled as a test of its crate.

use resumed::{Input, Member, Message, Node as Id, Output};
use std::time::Duration;
use verdi_runtime::{Caller, Event, Node, Process};

/// What a node has written and released.
#[derive(Default)]
struct Traces {
    journal: Vec<u8>,
    sent: Vec<Message>,
    outputs: Vec<Output>,
}

fn run(node: &mut Node<Member>, events: impl IntoIterator<Item = Event<Member>>) -> Traces {
    let mut traces = Traces::default();
    for event in events {
        node.handle(event, Duration::ZERO).unwrap();
        if let Some(batch) = node.take_batch() {
            traces.journal.extend(batch.records);
            node.stored(batch.up_to);
        }
        while let Some(released) = node.release() {
            traces.sent.extend(released.sends.into_iter().map(|it| it.1));
            traces.outputs.extend(released.outputs.into_iter().map(|it| it.1));
        }
    }
    traces
}

#[test]
fn a_handler_that_waits_goes_on_from_the_journal() {
    let sell = Event::Input { caller: Caller(1), input: Input::Sell { price: 30 } };
    let mut sale = run(&mut Node::new(Id::TILL, 0).unwrap(), [Event::Start, sell]);
    let request = Event::Message { source: Id::TILL, message: sale.sent.remove(0) };
    let mut stock = run(&mut Node::new(Id::STOCK, 0).unwrap(), [Event::Start, request]);

    let mut till = Node::<Member>::new(Id::TILL, 1).unwrap();
    let mut journal = &sale.journal[..];
    while let Ok((event, rest)) = postcard::take_from_bytes(journal) {
        till.replay(event).unwrap();
        journal = rest;
    }
    run(&mut till, [Event::Reboot]);

    let answer = Event::Message { source: Id::STOCK, message: stock.sent.remove(0) };
    assert_eq!(run(&mut till, [answer.clone()]).outputs, [Output::Sold { number: 1, price: 30 }]);
    assert_eq!(run(&mut till, [answer]).outputs, []);
}
