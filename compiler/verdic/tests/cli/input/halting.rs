//! The error about a network that halts nodes but does not restrict `resume`.

use crate::{Folder, verdic};

const HALT: &str = "rule halt(n in nodes) when n not in off { off.insert(n) }";
const CRASH: &str = "rule halt(n in nodes) when n not in off { off.insert(n); crash n }";
const RECEIVER: &str = "restrict deliver(p) when p.dst not in off";
const SENDER: &str = "restrict deliver(p) when p.src not in off";
const INPUT: &str = "restrict input(n, i) when n not in off";
const TIMEOUT: &str = "restrict timeout(n, t) when n not in off";

fn is_refused(members: &[&str], handler: &str) -> bool {
    let text = format!(
        "network own extends timed {{
          var off: Set<Node> = set[]
          {}
        }}
        system Job {{ node App {{ on start {{ {handler} }} }} }}
        check \"job\" Job {{ under own }}",
        members.join("\n")
    );
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("a.verdi", text)]);
    let is_refused = ended.err.contains("V0532");
    assert_eq!(ended.code, if is_refused { 2 } else { 0 }, "{}", ended.err);
    is_refused
}

#[test]
fn a_halting_network_is_told_to_restrict_resume() {
    assert!(is_refused(&[HALT, RECEIVER, INPUT], "yield"));
    assert!(is_refused(&[HALT, RECEIVER, SENDER, TIMEOUT], "yield"));
    assert!(!is_refused(&[HALT, RECEIVER, INPUT, "restrict resume(n) when n not in off"], "yield"));
}

#[test]
fn crashes_partitions_and_systems_without_resume_are_accepted() {
    assert!(!is_refused(&[CRASH, RECEIVER, INPUT, TIMEOUT], "yield"));
    assert!(!is_refused(&[HALT, RECEIVER, SENDER, INPUT], "yield"));
    assert!(!is_refused(&[HALT, RECEIVER, INPUT, TIMEOUT], "sleep 1s"));
}
