//! The nodes of `clocks.verdi`, driven by hand and simulated. This is compiled as a test of its emitted crate.

use rented::{Input, Member, Node as Id, Output};
use std::collections::VecDeque;
use verdi_runtime::process::Identity;
use verdi_runtime::{Caller, Duration, Event, Node, Time};

fn ms(length: i64) -> Duration {
    Duration::from_millis(length)
}

/// Gives inputs at their milliseconds, on a network without delays. Returns each output with its millisecond. The clock of the keeper is
/// 100 ms ahead.
fn outputs(inputs: &[(u64, Input)]) -> Vec<(u128, Output)> {
    let mut now = std::time::Duration::ZERO;
    let mut nodes = Id::ALL.map(|id| Node::<Member>::new(id, 0).unwrap());
    for (node, date_us) in nodes.iter_mut().zip([7_100_000, 7_000_000]) {
        node.follow_clock(Time::from_micros(date_us), now);
        node.stored(u64::MAX);
    }
    let mut events = VecDeque::from(Id::ALL.map(|id| (id, Event::Start)));
    let mut inputs: VecDeque<_> =
        inputs.iter().map(|(at, input)| (std::time::Duration::from_millis(*at), input.clone())).collect();
    let mut outputs = Vec::new();
    loop {
        while let Some((id, event)) = events.pop_front() {
            nodes[id.index()].handle(event, now).unwrap();
            while let Some(released) = nodes[id.index()].release() {
                let sends = released.sends.into_iter();
                events.extend(sends.map(|(to, message)| (to, Event::Message { source: id, message })));
                outputs.extend(released.outputs.into_iter().map(|(_, output)| (now.as_millis(), output)));
            }
        }
        let next = nodes.iter().filter_map(Node::deadline).chain(inputs.front().map(|(at, _)| *at)).min();
        let Some(next) = next else { return outputs };
        now = next;
        if let Some((_, input)) = inputs.pop_front_if(|(at, _)| *at == now) {
            events.push_back((Id::FRONT, Event::Input { caller: Caller(1), input }));
        } else {
            events
                .extend(nodes.iter_mut().find_map(|node| Some((node.me(), Event::Timeout(node.due(now)?)))));
        }
    }
}

#[test]
fn a_short_wait_overtakes_a_long_one() {
    let naps = [(0, 900), (100, 200), (150, 800), (400, -5)];
    let ended = [(300, 200), (400, 0), (900, 900), (950, 800)];
    assert_eq!(
        outputs(&naps.map(|(at, length)| (at, Input::Nap { length: ms(length) }))),
        ended.map(|(at, after)| (at, Output::Woke { after: ms(after) }))
    );
}

#[test]
fn a_request_waits_until_the_clock_allows_it() {
    let got = Output::Got { left: ms(2_100) };
    assert_eq!(
        outputs(&[0, 0, 500].map(|at| (at, Input::Rent))),
        [(0, got.clone()), (2_000, got), (3_500, Output::Missed)]
    );
}

#[test]
fn only_a_duration_arms_a_timer_anew() {
    let alarm = |length| Input::Alarm { length: ms(length) };
    assert_eq!(outputs(&[(0, alarm(500)), (100, alarm(700))]), [(800, Output::Rang)]);
    // The third comes while the handler sleeps.
    assert_eq!(
        outputs(&[0, 1_000, 2_500].map(|at| (at, Input::Chime))),
        [3_000, 5_500].map(|at| (at, Output::Chimed))
    );
}

/// `verdic trace check` reads the logs afterwards.
#[test]
fn clusters_are_simulated_with_wrong_clocks() {
    let simulate = ["simulate", "--seeds", "8", "--json", "--events", "--out", "runs"];
    let ended = std::process::Command::new(env!("CARGO_BIN_EXE_rented"))
        .args(simulate)
        .args(["--faults", "skew,slip,drift,power-cut", "rent", "nap 300ms", "alarm 1s", "chime"])
        .output()
        .unwrap();
    let out = String::from_utf8_lossy(&ended.stdout);
    assert!(ended.status.success() && out.contains("skew") && out.contains("slip"), "{ended:?}");
}
