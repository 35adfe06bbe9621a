//! Arguments that a system excludes with `requires`.

use crate::{Folder, verdic};

#[test]
fn no_command_runs_a_system_with_excluded_arguments() {
    let folder = Folder::new();
    let (ring, system, out) =
        ("examples/ring_election.verdi", "RingElection(ids: [2, 2])", folder.path("ring"));
    let text =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/ring_election.verdi"))
            .expect("the example is there");
    let file = folder.file("ring.verdi", text.replace("RingElection(ids: [2, 3, 1, 4])", system));
    for command in [
        &["run", ring, "--system", system][..],
        &["emit", ring, "--system", system, "--out", &out],
        &["check", &file],
        &["check", &file, "--ladder", "--check", "the highest"],
    ] {
        let ended = verdic(command);
        assert_eq!(ended.code, 2, "{command:?}: {}{}", ended.out, ended.err);
        assert!(ended.err.contains("V0707") && ended.err.contains("`ids` is [2, 2]"), "{}", ended.err);
    }
    assert!(!std::path::Path::new(&out).exists(), "a crate was written");
}
