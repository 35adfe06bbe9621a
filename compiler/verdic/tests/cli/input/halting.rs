//! The error about a network that halts nodes but does not restrict `resume`.

use crate::{Folder, verdic};

const HALT: &str = "rule halt(n in nodes) when n not in off { off.insert(n) }";
const CRASH: &str = "rule halt(n in nodes) when n not in off { off.insert(n); crash n }";
const RECEIVER: &str = "restrict deliver(p) when p.dst not in off";
const SENDER: &str = "restrict deliver(p) when p.src not in off";
const INPUT: &str = "restrict input(n, i) when n not in off";
const TIMEOUT: &str = "restrict timeout(n, t) when n not in off";

fn is_refused(members: &[&str], handler: &str) -> bool {
    is_refused_for("Job", members, handler)
}

fn is_refused_for(system: &str, members: &[&str], handler: &str) -> bool {
    let text = format!(
        "network own extends timed {{
          var off: Set<Node> = set[]
          {}
        }}
        system Job {{ node App {{ on start {{ {handler} }} }} }}
        check \"job\" {system} {{ under own }}",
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

#[test]
fn the_network_that_a_check_runs_under_counts() {
    let run = |own: &str, under: &str| {
        let text = format!(
            "network halting extends timed {{ var off: Set<Node> = set[]; {HALT}; {RECEIVER}; {INPUT} }}
             system S {{ node N {{ on start {{ yield }} }} }}
             check \"c\" S {{ under {own} }}"
        );
        let folder = Folder::new();
        verdic(&["check", &folder.file("a.verdi", text), "--under", under])
    };

    let halted = run("async", "halting");
    assert!(halted.code == 2 && halted.err.contains("V0532"), "{}", halted.err);
    assert_eq!(run("halting", "async").code, 0);
}

#[test]
fn stored_threads_need_the_restriction_only_if_the_end_of_a_crash_is_unclear() {
    const RECOVER: &str = "rule recover(n in off) { off.remove(n) }";
    const REBOOT: &str = "rule reboot(n in off) { off.remove(n); reboot n }";
    const RESUME: &str = "restrict resume(n) when n not in off";
    let is_refused = |members: &[&str]| is_refused_for("logged(Job)", members, "yield");

    assert!(is_refused(&[CRASH, RECEIVER, RECOVER]));
    assert!(is_refused(&[CRASH, RECEIVER, RECOVER, REBOOT]));
    assert!(is_refused(&[CRASH]));
    assert!(is_refused(&[
        CRASH,
        RECEIVER,
        RECOVER,
        "var paused: bool = false",
        "restrict resume(n) when !paused"
    ]));

    assert!(!is_refused(&[CRASH, RECEIVER, RECOVER, RESUME]));
    assert!(!is_refused(&[CRASH, RECEIVER]));
    assert!(!is_refused(&[CRASH, REBOOT]));
    assert!(!is_refused_for("Job", &[CRASH, RECEIVER, RECOVER], "yield"));
}
