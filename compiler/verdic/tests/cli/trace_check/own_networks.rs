//! Logs of deployed nodes under networks that users declare.

use super::{FILE, FIRST, SECOND, SERVER, log_without_duplicate};
use crate::{Ended, Folder, verdic};

const DELIVER: &str = "rule deliver(p in packets) { packets.remove(p); deliver p }";

/// Checks logs of the lock server under a network with inputs, a variable `is_open` and these rules.
fn check_under(folder: &Folder, rules: &str, first: &str) -> Ended {
    check_with(folder, "bag", "inputs(n)", rules, first)
}

/// Like [`check_under`], with another store of packets and another domain of the input.
fn check_with(folder: &Folder, store: &str, inputs: &str, rules: &str, first: &str) -> Ended {
    let source = std::fs::read_to_string(format!("../../{FILE}")).expect("the example is there");
    let network = format!(
        "network own {{
           packets: {store}
           var is_open: bool = false
           rule input(n in nodes, i in {inputs}) {{ input i at n }}
           {rules}
         }}"
    );

    let file = folder.file("own.verdi", format!("{source}\n{network}"));
    let options = ["--system", "LockServ(clients: 2)", "--under", "own"];
    verdic(&[&["trace", "check", &file], &options[..], &[SERVER, first, SECOND]].concat())
}

#[test]
fn a_firing_must_have_the_logged_event() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);

    for (delivery, code) in [
        ("if is_late { deliver p }", 0),
        ("if !is_late { return }; deliver p", 0),
        ("deliver packet(p.src, p.dst, p.body)", 0),
        ("deliver packet(p.dst, p.dst, p.body)", 3),
        ("if is_open { deliver p }", 3),
    ] {
        let rule = format!(
            "rule deliver(p in packets, is_late in [false, true]) {{ packets.remove(p); {delivery} }}"
        );
        let ended = check_under(&folder, &rule, &first);
        assert_eq!(ended.code, code, "{delivery}\n{}{}", ended.out, ended.err);
    }
}

#[test]
fn an_event_that_waits_for_a_rule_or_a_packet_is_not_known() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);

    let refusing =
        format!("{DELIVER}\n restrict deliver(p) when is_open\n rule open(b in [true]) {{ is_open := b }}");
    let repeating = format!("{DELIVER}\n rule other(p in packets) {{ deliver p }}");
    for (rules, log, place) in
        [(refusing, first.as_str(), "server.jsonl:2"), (repeating, FIRST, "client-0.jsonl:5")]
    {
        let ended = check_under(&folder, &rules, log);
        assert_eq!(ended.code, 3, "{rules}\n{}{}", ended.out, ended.err);
        assert!(
            ended.out.contains(place) && ended.out.contains("other steps of `own` may allow it"),
            "{}",
            ended.out
        );
    }
}

#[test]
fn a_fault_of_a_rule_is_not_blamed_on_a_handler() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);

    for rule in [
        "rule deliver(p in packets, k in [0]) when 1 / k > 0 { packets.remove(p); deliver p }",
        "rule deliver(p in packets, k in [0, 1]) { packets.remove(p); if 1 / k > 0 { deliver p } }",
        "rule deliver(p in packets, k in [0]) { packets.remove(p); deliver p; is_open := 1 / k > 0 }",
    ] {
        let ended = check_under(&folder, rule, &first);
        assert_eq!(ended.code, 3, "{rule}\n{}{}", ended.out, ended.err);
        assert!(ended.out.contains("a rule of the network fails"), "{rule}\n{}", ended.out);
    }
}

#[test]
fn the_domain_of_a_binder_is_a_condition_like_a_guard() {
    let folder = Folder::new();
    let first = log_without_duplicate(&folder);
    let alone =
        "rule deliver(p in [q for q in packets if packets.len() == 1]) { packets.remove(p); deliver p }";

    for (inputs, rule, code) in [
        ("if is_open { [] } else { inputs(n) }", DELIVER, 0),
        ("if is_open { inputs(n) } else { [] }", DELIVER, 3),
        ("inputs(n)", &format!("{DELIVER}\n restrict deliver(p) when !inputs(p.src).is_empty()"), 3),
        ("if inputs(n).len() > 1 { inputs(n) } else { [] }", DELIVER, 3),
        ("inputs(n)", alone, 3),
    ] {
        let ended = check_with(&folder, "bag", inputs, rule, &first);
        assert_eq!(ended.code, code, "{inputs}\n{rule}\n{}{}", ended.out, ended.err);
    }
}

#[test]
fn a_set_of_packets_may_merge_other_packets_in_another_run() {
    let ended = check_with(&Folder::new(), "set", "inputs(n)", DELIVER, FIRST);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
}

#[test]
fn a_fault_after_an_event_without_a_handler_is_that_of_the_rule() {
    let folder = Folder::new();
    let start = r#"{"node":"Client[0]","n":1,"at":1000,"event":"Start","sent":0,"outputs":[]}"#;
    let reboot = r#"{"node":"Client[0]","n":2,"at":2000,"event":"Reboot","sent":0,"outputs":[]}"#;
    let first = folder.file("client-0.jsonl", format!("{start}\n{reboot}\n"));

    let rules = format!(
        "{DELIVER}
         rule crash(n in nodes, k in [0]) {{ crash n; is_open := 1 / k > 0 }}
         rule reboot(n in nodes) {{ reboot n }}"
    );
    let ended = check_under(&folder, &rules, &first);
    assert_eq!(ended.code, 3, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("a rule of the network fails"), "{}", ended.out);
}
