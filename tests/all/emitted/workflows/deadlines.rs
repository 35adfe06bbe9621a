//! Under `logged`, a `sleep`, a `within` and a timer keep their deadlines, whatever happens to their node.

use super::pinned::shared_programs;
use crate::emitted::as_earlier;
use crate::emitted::remote::Remote;
use crate::emitted::stored::{Executable, ProgramId, Programs, emit};
use serde_json::{Value, json};
use std::fs;

const SOURCE: &str = include_str!("deadlines.verdi");
const SYSTEM: &str = "reliable_durable(logged(Alarms))";
const CLOCK: &str = "Clock";
const PEER: &str = "Peer";
const NODES: [&str; 2] = [CLOCK, PEER];

/// What ends, and how many milliseconds after the input `Begin`.
const DEADLINES: [(&str, u64); 3] = [("sleep", 4_000), ("within", 5_000), ("timer", 6_000)];

/// It is less than [`RUNNING_MS`] and [`DOWN_MS`], so a deadline that forgets either is noticed.
const TOLERANCE_MS: u64 = 100;
const RUNNING_MS: u64 = 400;
const DOWN_MS: u64 = 300;

/// Adds the program, and an upgrade that has another field and another wait before each of the old ones.
pub(super) fn add_programs(programs: &mut Programs) -> [ProgramId; 2] {
    let edited = SOURCE
        .replace("durable state ended", "durable state spare: int = 0\ndurable state ended")
        .replace("sleep 4s", "yield\nsleep 4s")
        .replace("let answer", "yield\nlet answer");

    let old = emit(SOURCE, SYSTEM, None).unwrap();
    let new = emit(&edited, SYSTEM, Some(&as_earlier(old.clone()))).unwrap();
    [old, new].map(|modules| programs.add_live(modules))
}

/// A cluster that has taken the input `Begin`.
struct Alarms {
    cluster: Remote,
    old: ProgramId,
    new: ProgramId,
    began_ms: u64,
    _executable: Executable,
}

impl Alarms {
    fn begin() -> Self {
        let (executable, shared) = shared_programs();
        let [old, new] = shared.alarms;
        let cluster = Remote::new(&executable, 0);
        let mut alarms = Self { cluster, old, new, began_ms: 0, _executable: executable };

        alarms.start(old);
        alarms.order(&json!({ "Cut": PEER }));
        alarms.began_ms = alarms.elapsed_ms();
        alarms.cluster.ask(CLOCK, &json!("Begin")).unwrap();
        alarms
    }

    fn order(&mut self, order: &Value) -> Value {
        self.cluster.order(order).unwrap()
    }

    fn elapsed_ms(&mut self) -> u64 {
        self.order(&json!("Now")).as_u64().unwrap() - self.began_ms
    }

    fn start(&mut self, program: ProgramId) {
        for node in NODES {
            self.order(&json!({ "Start": [node, program] }));
        }
        self.cluster.wait_for(&NODES).unwrap();
    }

    /// Lets the nodes run for a while, and then be down. `ending` is `Stop` or `Kill`.
    fn interrupt(&mut self, ending: &str) {
        self.cluster.wait(RUNNING_MS).unwrap();
        for node in NODES {
            self.order(&json!({ ending: node }));
        }
        self.cluster.wait(DOWN_MS).unwrap();
    }

    fn restart(&mut self, ending: &str, program: ProgramId) {
        self.interrupt(ending);
        self.start(program);
    }

    fn ended(&mut self) -> Vec<String> {
        let answer = self.cluster.ask(CLOCK, &json!("Progress")).unwrap();
        serde_json::from_value(answer["Ended"]["names"].clone()).unwrap()
    }

    fn ended_at(&mut self, time_ms: u64) -> Vec<String> {
        let left_ms = time_ms.checked_sub(self.elapsed_ms()).expect("the restarts end before the deadlines");
        self.cluster.wait(left_ms).unwrap();
        self.ended()
    }

    fn assert_punctual(mut self) {
        let mut expected: Vec<&str> = Vec::new();
        for (name, deadline_ms) in DEADLINES {
            assert_eq!(self.ended_at(deadline_ms - TOLERANCE_MS), expected, "before the end of the {name}");
            expected.push(name);
            assert_eq!(self.ended_at(deadline_ms + TOLERANCE_MS), expected, "after the end of the {name}");
        }
    }
}

#[test]
fn deadlines_are_recovered_from_the_journal() {
    let mut alarms = Alarms::begin();
    for _ in 0..3 {
        alarms.restart("Kill", alarms.old);
    }
    alarms.assert_punctual();
}

/// The clean stop writes a snapshot, with which the recovery after each kill begins.
#[test]
fn deadlines_are_recovered_from_a_snapshot() {
    let mut alarms = Alarms::begin();
    for ending in ["Stop", "Kill", "Kill"] {
        alarms.restart(ending, alarms.old);
    }
    alarms.assert_punctual();
}

#[test]
fn deadlines_survive_an_upgrade() {
    for ending in ["Stop", "Kill"] {
        let mut alarms = Alarms::begin();
        alarms.restart(ending, alarms.new);
        alarms.restart("Kill", alarms.new);
        alarms.assert_punctual();
    }
}

#[test]
fn deadlines_survive_a_rollback() {
    let mut alarms = Alarms::begin();
    alarms.restart("Stop", alarms.new);
    alarms.restart("Stop", alarms.old);
    alarms.assert_punctual();
}

#[test]
fn deadlines_survive_a_restore() {
    let mut alarms = Alarms::begin();
    let [old, new] = [alarms.old, alarms.new];
    alarms.interrupt("Kill");
    alarms.order(&json!({ "Command": [old, ["backup", "alarms.backup"]] }));
    NODES.into_iter().for_each(|node| fs::remove_dir_all(alarms.cluster.folder(node)).unwrap());

    alarms.order(&json!({ "Command": [new, ["restore", "alarms.backup"]] }));
    alarms.start(new);
    alarms.assert_punctual();
}

#[test]
fn what_is_due_while_a_node_is_down_ends_at_its_start() {
    let mut alarms = Alarms::begin();
    alarms.interrupt("Kill");
    alarms.cluster.wait(10_000).unwrap();
    alarms.start(alarms.old);

    let mut ended = alarms.ended();
    ended.sort();
    assert_eq!(ended, ["sleep", "timer", "within"]);
}
