//! A program whose types differ takes over from the store, one node after the other.

use crate::runtime::cluster::Running;
use crate::runtime::store::{Input, Message, Output, Retry, Server, Store};
use crate::runtime::{found, get, put};
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};
use verdi_runtime::process::{Effects, Handled, Identity};
use verdi_runtime::succession::{Successor, Translation};
use verdi_runtime::{Caller, Fault, Process};

/// The store with another input, which leads to messages that the store does not have.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Next(Store);

/// The key that the new input stores.
const PING: &str = "ping";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
enum NextInput {
    Ping,
    Store(Input),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
struct Wrapped {
    is_new: bool,
    message: Message,
}

impl Next {
    /// Runs a handler of the store.
    fn run(
        &mut self,
        fx: &mut Effects<Self>,
        handler: impl FnOnce(&mut Store, &mut Effects<Store>) -> Handled,
    ) -> Handled {
        let mut caused = Effects::new();
        let handled = handler(&mut self.0, &mut caused);
        fx.sends.extend(caused.sends.into_iter().map(|(to, message)| {
            let is_new = matches!(&message, Message::Keep { key, .. } if key == PING);
            (to, Wrapped { is_new, message })
        }));
        fx.outputs.extend(caused.outputs);
        fx.timers.extend(caused.timers);
        handled
    }
}

impl Process for Next {
    type Node = Server;
    type Message = Wrapped;
    type Input = NextInput;
    type Output = Output;
    type Timer = Retry;

    const SYSTEM: &'static str = "Next";
    const PROTOCOL: u64 = 2;
    const LOGIC: &'static [u64] = &[1, 2];
    const BEFORE: Option<Translation> = Some(Translation::of::<Self>());
    const DURABLE: bool = true;

    fn new(me: Server) -> Result<Self, Fault> {
        Store::new(me).map(Self)
    }

    fn timers(&self) -> &'static [Retry] {
        self.0.timers()
    }

    fn start(&mut self, fx: &mut Effects<Self>) -> Handled {
        self.run(fx, |store, fx| store.start(fx))
    }

    fn input(&mut self, input: NextInput, caller: Caller, fx: &mut Effects<Self>) -> Handled {
        match input {
            NextInput::Store(input) => self.run(fx, |store, fx| store.input(input, caller, fx)),
            NextInput::Ping => self.run(fx, |store, fx| store.input(put(PING, ""), caller, fx)),
        }
    }

    fn message(&mut self, message: Wrapped, source: Server, fx: &mut Effects<Self>) -> Handled {
        self.run(fx, |store, fx| store.message(message.message, source, fx))
    }

    fn timeout(&mut self, timer: Retry, fx: &mut Effects<Self>) -> Handled {
        self.run(fx, |store, fx| store.timeout(timer, fx))
    }

    fn reboot(&mut self, fx: &mut Effects<Self>) -> Handled {
        self.run(fx, |store, fx| store.reboot(fx))
    }

    fn crash(&mut self) -> Result<(), Fault> {
        self.0.crash()
    }

    fn take_changed(&mut self) -> bool {
        self.0.take_changed()
    }
}

impl Successor for Next {
    type Before = Store;

    fn state(before: &Store) -> Result<Option<Self>, Fault> {
        Ok(Some(Self(before.clone())))
    }

    fn message_now(before: &Message) -> Option<Wrapped> {
        Some(Wrapped { is_new: false, message: before.clone() })
    }

    fn message_before(message: &Wrapped) -> Option<Message> {
        (!message.is_new).then(|| message.message.clone())
    }

    fn input_now(before: &Input) -> Option<NextInput> {
        Some(NextInput::Store(before.clone()))
    }

    fn input_before(input: &NextInput) -> Option<Input> {
        if let NextInput::Store(input) = input { Some(input.clone()) } else { None }
    }

    fn output_now(before: &Output) -> Option<Output> {
        Some(before.clone())
    }

    fn output_before(output: &Output) -> Option<Output> {
        Some(output.clone())
    }
}

#[test]
#[ignore = "long"]
fn a_program_with_other_types_takes_over_node_by_node() {
    for transport in ["tcp", "udp"] {
        let mut nodes = Running::start(&format!("transport = {transport:?}"));
        assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
        let replace = |nodes: &mut Running, index| {
            nodes.stop(index).unwrap();
            nodes.resume_as::<Next>(index);
        };
        replace(&mut nodes, 1);
        // Two of three must have a value, so the leader needs the new program.
        nodes.stop(2).unwrap();
        assert_eq!(nodes.call(put("b", "2")), Ok(Output::Stored));
        nodes.resume(2);
        replace(&mut nodes, 0);
        // Now the leader has the new program, and needs a node with the earlier one. So does the client.
        nodes.stop(1).unwrap();
        assert_eq!(nodes.call(put("c", "3")), Ok(Output::Stored));
        let ping = |nodes: &Running| nodes.http(0, "POST /input", r#""Ping""#).0;
        assert_eq!(ping(&nodes), 503, "{transport}: another node does not know it");
        replace(&mut nodes, 2);
        assert_eq!(
            ping(&nodes),
            503,
            "{transport}: the node that is down may come back with the earlier program"
        );
        nodes.resume_as::<Next>(1);
        let since = Instant::now();
        while ping(&nodes) != 200 {
            assert!(
                since.elapsed() < Duration::from_secs(60),
                "{transport}: the nodes still speak as before"
            );
            std::thread::sleep(Duration::from_millis(20));
        }
        for (key, value) in [("a", "1"), ("b", "2"), ("c", "3")] {
            assert_eq!(nodes.call(get(key)), Ok(found(value)), "{transport}");
        }
    }
}

#[test]
fn the_earlier_program_does_not_back_up_a_later_one() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(1).unwrap();
    nodes.resume_as::<Next>(1);
    let file = nodes.folder.path().join("backup");
    let error = verdi_runtime::backup::backup::<Store>(&nodes.cluster, &file, &[], |_, _| {}).unwrap_err();
    assert!(format!("{error:#}").contains("make the backup with that one") && !file.exists(), "{error:#}");
}

#[test]
fn a_program_that_is_refused_leaves_the_folder_to_the_earlier_one() {
    let mut nodes = Running::start("");
    assert_eq!(nodes.call(put("a", "1")), Ok(Output::Stored));
    nodes.stop(0).unwrap();
    // It has promised to stay with another successor.
    let file = nodes.cluster.nodes[0].data.join("folders");
    let own = std::fs::read_to_string(&file).unwrap();
    let mut other: serde_json::Value = serde_json::from_str(&own).unwrap();
    other["promised"] = serde_json::json!([1, 3]);
    other["checksum"] = serde_json::Value::Null;
    std::fs::write(&file, other.to_string()).unwrap();
    let refused = verdi_runtime::serve::serve_until::<Next>(
        nodes.cluster.clone(),
        Server::from_index(0).unwrap(),
        std::future::ready(()),
    );
    assert!(refused.is_err());
    std::fs::write(&file, own).unwrap();
    nodes.resume(0);
    assert_eq!(nodes.call(get("a")), Ok(found("1")));
}
