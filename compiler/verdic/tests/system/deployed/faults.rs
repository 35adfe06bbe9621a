//! `verdic simulate` and `verdic torture` on the store of the examples.

use std::fs;

use super::{SYSTEM, shared_target};
use crate::common::book::texts;
use crate::common::{root, verdic_in};
use crate::{Ended, Folder, verdic};

const FILE: &str = "examples/kv_raft.verdi";
const MACHINE: &str = "examples/kv_raft.verdi:KV";

/// Requests with values of a megabyte.
const LARGE_VALUES: [&str; 2] = ["put $key $value:1000000", "get $key"];

/// An emitted store. All stores share a target folder, so their names must differ.
struct Store {
    folder: Folder,
    name: String,
    path: String,
}

impl Store {
    fn emit(name: &str, args: &[&str]) -> Self {
        let folder = Folder::new();
        let path = folder.path(name);
        let emit = ["emit", "--system", SYSTEM, "--runtime", "compiler/verdi-runtime", "--out", &path];
        let ended = verdic(&[&emit, args].concat());
        assert_eq!(ended.code, 0, "{}", ended.err);
        Self { folder, name: name.to_owned(), path }
    }

    /// Emits a store with more state and outputs, which takes over from this one.
    fn successor(&self) -> Self {
        let mut text = fs::read_to_string(root().join(FILE)).expect("the example is text");
        for (old, new) in [
            ("| Missing", "| Count(n: int) | Missing"),
            ("state values", "state writes: int = 0\nstate values"),
        ] {
            assert!(text.contains(old), "{old}");
            text = text.replacen(old, new, 1);
        }

        let file = self.folder.file("next.verdi", text);
        Self::emit(&format!("{}_next", self.name), &[&file, "--upgrade-from", &self.path])
    }

    /// Runs a command that builds the store, and requires its exit code.
    #[track_caller]
    fn assert_exit(&self, expected: i32, command: &str, args: &[&str]) {
        self.assert_exit_without_machine(expected, command, &[&["--as", MACHINE], args].concat());
    }

    /// Runs a command that builds the crate, requires its exit code, and returns what it prints.
    #[track_caller]
    fn assert_exit_without_machine(&self, expected: i32, command: &str, args: &[&str]) -> String {
        // Full optimization would take longer than the runs.
        let target = shared_target().display().to_string();
        let environment = [
            ("CARGO_TARGET_DIR", target.as_str()),
            ("CARGO_PROFILE_RELEASE_OPT_LEVEL", "1"),
            ("CARGO_PROFILE_RELEASE_LTO", "off"),
        ];

        let args = [&[command, self.path.as_str()], args].concat();
        let Ended { code, out, err } = verdic_in(&environment, &args, b"");
        assert_eq!(code, expected, "{args:?}\n{out}{err}");
        out
    }

    fn simulate(&self, seeds: u32, traced_seeds: u32) {
        self.assert_exit(0, "simulate", &["--seeds", &seeds.to_string()]);

        let traced = ["--as", MACHINE, "--traces", "--seeds", &traced_seeds.to_string()];
        let report = self.assert_exit_without_machine(0, "simulate", &traced);
        assert!(report.contains("until the history was too long: answers_are_current"), "{report}");
        assert_eq!(report.matches("\n  checked: ").count(), 1, "{report}");

        let fewer = (seeds / 20).to_string();
        let one_client = ["--seeds", &fewer, "--", "--clients", "1"];
        self.assert_exit(0, "simulate", &[&one_client[..], &LARGE_VALUES].concat());
    }

    fn torture(&self, seeds: &[u64], minutes: &str) {
        let successor = self.successor();
        for seed in seeds.iter().map(u64::to_string) {
            let run = ["--seed", &seed, "--minutes", minutes];
            self.assert_exit(0, "torture", &[&run[..], &["--traces"]].concat());
            self.assert_exit(0, "torture", &[&run[..], &["--upgrade-to", &successor.path]].concat());
        }

        let one_client = ["--minutes", "0.3", "--clients", "1", "--"];
        self.assert_exit(0, "torture", &[&one_client[..], &LARGE_VALUES].concat());
    }
}

#[test]
#[ignore = "long"]
fn simulations_pass_unless_the_runtime_is_careless() {
    let store = Store::emit("simulated", &[FILE]);
    store.simulate(100, 20);

    // Messages leave a node before the disk has the data that they depend on.
    store.assert_exit(1, "simulate", &["--seeds", "1000", "--", "--hasty"]);
    // Nodes accept a peer whatever its disk holds: nothing, old data, or that of another program.
    store.assert_exit(1, "simulate", &["--seeds", "1000", "--", "--forgetful"]);
}

#[test]
#[ignore = "long"]
fn traces_reveal_a_changed_handler_that_clients_do_not_notice() {
    const DECLARATION: &str = "const BATCH: i64 = ";
    let store = Store::emit("changed", &[FILE]);
    for entry in fs::read_dir(format!("{}/src", store.path)).expect("the crate has sources") {
        let path = entry.expect("the folder can be read").path();
        let source = fs::read_to_string(&path).expect("a source is text");
        let changed = source.replace(DECLARATION, &format!("{DECLARATION}1; const _: i64 = "));
        fs::write(path, changed).expect("the folder can be written to");
    }

    store.assert_exit(0, "simulate", &["--seeds", "10"]);
    store.assert_exit(1, "simulate", &["--seeds", "10", "--traces"]);
}

#[test]
#[ignore = "long"]
fn real_nodes_survive_faults_and_an_upgrade() {
    Store::emit("tortured", &[FILE]).torture(&[2], "0.5");
}

#[test]
#[ignore = "soak"]
fn many_clusters_survive_their_faults() {
    let store = Store::emit("soaked", &[FILE]);
    store.simulate(1_000, 1_000);
    store.torture(&verdi_sample::seeds(72), "1");
}

#[test]
#[ignore = "long"]
fn invariants_reveal_state_that_should_be_durable() {
    const COUNTER: &str = "system Counter {
      node Keeper {
        STATE count: int = 0
        on call Next: int {
          count += 1
          count
        }
      }
      node Front {
        input Take
        output Taken(n: int)
        state last: int = 0
        on input Take {
          if await Keeper.Next within 1s is Some(n) { last := n }
          output Taken(last)
        }
      }
      invariant never_ahead: Front.last <= Keeper.count
    }";
    for (name, state, code) in [("kept", "durable state", 0), ("forgotten", "state", 1)] {
        let folder = Folder::new();
        let path = folder.path(name);
        let file = folder.file("counter.verdi", COUNTER.replace("STATE", state));
        let runtime = ["--runtime", "compiler/verdi-runtime"];
        let ended = verdic(&[&["emit", &file, "--system", "Counter", "--out", &path][..], &runtime].concat());
        assert_eq!(ended.code, 0, "{}", ended.err);

        let counter = Store { folder, name: name.to_owned(), path };
        let out = counter.assert_exit_without_machine(code, "simulate", &["--seeds", "10"]);
        assert_eq!(out.contains("never_ahead fails"), code == 1, "{out}");
    }
}

#[test]
#[ignore = "long"]
fn the_composed_system_of_the_book_survives_faults() {
    let folder = Folder::new();
    let path = folder.path("mirror");
    let file = folder.file("mirror.verdi", &texts("spec/src/transforming.md", "verdi,name=mirror")[0]);
    let proved = verdic(&["prove", &file]);
    assert!(proved.code == 0 && proved.out.contains("never_goes_back  proved"), "{}", proved.out);

    let runtime = ["--runtime", "compiler/verdi-runtime"];
    let ended = verdic(&[&["emit", &file, "--system", "Deployed", "--out", &path][..], &runtime].concat());
    assert_eq!(ended.code, 0, "{}", ended.err);

    let mirror = Store { folder, name: "mirror".to_owned(), path };
    mirror.assert_exit_without_machine(0, "simulate", &["--seeds", "6"]);
    mirror.assert_exit_without_machine(0, "torture", &["--minutes", "0.3"]);
}
