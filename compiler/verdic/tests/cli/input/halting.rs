//! The warning about a network that halts nodes but does not restrict `resume`.

use crate::{Folder, verdic};

const HALT: &str = "rule halt(n in nodes) when n not in off { off.insert(n) }";
const CRASH: &str = "rule halt(n in nodes) when n not in off { off.insert(n); crash n }";
const RECEIVER: &str = "restrict deliver(p) when p.dst not in off";
const SENDER: &str = "restrict deliver(p) when p.src not in off";
const INPUT: &str = "restrict input(n, i) when n not in off";
const TIMEOUT: &str = "restrict timeout(n, t) when n not in off";

fn warns(members: &[&str], handler: &str) -> bool {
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
    assert_eq!(ended.code, 0, "{}", ended.err);
    ended.err.contains("V0532")
}

#[test]
fn a_halting_network_is_told_to_restrict_resume() {
    assert!(warns(&[HALT, RECEIVER, INPUT], "yield"));
    assert!(warns(&[HALT, RECEIVER, SENDER, TIMEOUT], "yield"));
    assert!(!warns(&[HALT, RECEIVER, INPUT, "restrict resume(n) when n not in off"], "yield"));
}

#[test]
fn crashes_partitions_and_systems_without_resume_get_no_warning() {
    assert!(!warns(&[CRASH, RECEIVER, INPUT, TIMEOUT], "yield"));
    assert!(!warns(&[HALT, RECEIVER, SENDER, INPUT], "yield"));
    assert!(!warns(&[HALT, RECEIVER, INPUT, TIMEOUT], "sleep 1s"));
}
