//! What `emit` makes of changed copies of the library's `raft`.

use crate::{Folder, verdic};

const RAFT: &str = include_str!("../../../../../stdlib/transformers/raft.verdi");

const MACHINE: &str = "
system Echo {
  node Server {
    input Ping
    output Pong
    on input Ping { output Pong }
  }
}
";

/// One method of `Process` for each feature that the runtime has for `raft`.
const METHODS: [&str; 7] = [
    "replicated_log",
    "last_change",
    "is_member",
    "promises",
    "candidacy",
    "leadership",
    "is_loss_of_entries",
];

struct Emitted {
    /// The text of `system.rs`.
    system: String,
    warnings: String,
}

impl Emitted {
    fn from_file(file: &str, system: &str) -> Self {
        let folder = Folder::new();
        let out = folder.path("crate");
        let ended =
            verdic(&["emit", file, "--system", system, "--out", &out, "--runtime", "compiler/verdi-runtime"]);
        assert_eq!(ended.code, 0, "{}", ended.err);
        Self { system: folder.read("crate/src/system.rs"), warnings: ended.err }
    }

    /// Emits a copy of `raft` in which every `old` is replaced by `new`.
    fn from_copy(old: &str, new: &str) -> Self {
        assert!(RAFT.contains(old), "{old}");
        let text = RAFT.replace("transformer raft(", "transformer copy(").replace(old, new) + MACHINE;
        let folder = Folder::new();
        Self::from_file(&folder.file("copy.verdi", text), "copy(Echo)")
    }

    fn has_method(&self, name: &str) -> bool {
        self.system.contains(&format!("fn {name}("))
    }

    fn assert_recognized(&self) {
        assert!(!self.warnings.contains("V0765"), "{}", self.warnings);
        for method in METHODS {
            assert!(self.has_method(method), "{method}");
        }
    }

    fn assert_warns(&self, text: &str) {
        assert!(self.warnings.contains("V0765") && self.warnings.contains(text), "{text}\n{}", self.warnings);
    }
}

#[test]
fn the_library_is_recognized_with_and_without_time() {
    for system in ["Store", "LeasedStore"] {
        let emitted = Emitted::from_file("examples/kv_raft.verdi", system);
        emitted.assert_recognized();
        assert!(!emitted.has_method("extra_promises"));
    }
}

#[test]
fn an_additional_durable_field_is_stored_like_a_vote() {
    let emitted = Emitted::from_copy("state role:", "durable state lastVote: int = 0\n    state role:");
    emitted.assert_recognized();
    assert!(emitted.system.contains("Promise::of(&node.durable.last_vote)"), "{}", emitted.system);
}

#[test]
fn the_assertion_about_lost_entries_may_be_reworded() {
    let emitted = Emitted::from_copy("the leader lacks writes", "entries are gone");
    emitted.assert_recognized();
    assert!(emitted.system.contains("\"entries are gone"), "{}", emitted.system);
}

#[test]
fn each_lost_feature_has_a_warning() {
    let changes = [
        ("reserved", "booked", "`durable state reserved: int`", "replicated_log"),
        ("voted", "has_voted", "`durable state voted: bool`", "promises"),
        ("RequestVote", "AskVote", "a message `RequestVote`", "candidacy"),
        ("election", "ballot", "`timer election`", "promises"),
        ("Members(replicas:", "Members(nodes:", "a field `replicas: Set<Replica>`", "last_change"),
        ("members", "voters", "`state members: List<Set<Replica>>`", "is_member"),
        ("compare(", "contrast(", "`proc compare`", "is_loss_of_entries"),
    ];
    for (old, new, expected, lost) in changes {
        let emitted = Emitted::from_copy(old, new);
        emitted.assert_warns(expected);
        assert!(!emitted.has_method(lost), "{lost}");
    }
}

#[test]
fn the_warning_shows_a_field_that_is_declared_differently() {
    let emitted = Emitted::from_copy("durable state voted", "state voted");
    emitted.assert_warns("state voted: bool = bootstrap");
    assert!(emitted.has_method("replicated_log") && !emitted.has_method("promises"));
}

#[test]
fn a_transformer_around_raft_has_a_warning() {
    Emitted::from_file("examples/kv_raft.verdi", "ghost(raft(KV))").assert_warns("`ghost` hides `raft`");
}

#[test]
fn a_system_that_only_shares_the_usual_names_has_no_warning() {
    let fields = "durable state term: int = 0
    durable state voted: bool = false
    durable state log: List<int> = []
    durable state snapshot: int = 0
    state commit: int = 0
    on input";
    let folder = Folder::new();
    let emitted = Emitted::from_file(&folder.file("own.verdi", MACHINE.replace("on input", fields)), "Echo");
    assert!(!emitted.warnings.contains("V0765"), "{}", emitted.warnings);
}

#[test]
fn a_copy_without_the_role_of_a_leader_has_a_warning() {
    Emitted::from_copy("Leader", "Chief").assert_warns("a constructor `Leader`");
}

#[test]
fn another_assertion_is_not_taken_for_a_loss_of_entries() {
    let reason = RAFT.split('"').find(|text| text.starts_with("the leader lacks")).expect("raft has it");
    let emitted = Emitted::from_copy(reason, "a term has one leader");
    emitted.assert_warns("whose reason no other");
    assert!(!emitted.has_method("is_loss_of_entries"));
}

#[test]
fn any_system_with_roles_says_who_leads() {
    let text =
        MACHINE.replace("on input", "state role: Duty = Backup\non input") + "type Duty = Leader | Backup";
    let folder = Folder::new();
    let emitted = Emitted::from_file(&folder.file("own.verdi", text), "Echo");
    assert!(emitted.system.contains("Some(node.role == Duty::Leader)"), "{}", emitted.system);
}
