//! Logs that only some firings of a network's rules explain, and shortcuts that must not hide these.

use super::{KEEPS, assert_ends, assert_says, check};

/// A sender and a receiver, under a network with these rules besides that for inputs.
fn pings(rules: &str) -> String {
    format!(
        r#"
network own {{
  packets: bag
  rule input(n in nodes, i in inputs(n)) {{ input i at n }}
  {rules}
}}
system Pings {{
  message Ping
  node A {{
    input Go
    timer retry after 1s
    on input Go {{ send Ping to B; start retry }}
    on timeout retry {{}}
  }}
  node B {{ on message Ping {{}} }}
}}
check "c" Pings {{ under own; bound input <= 1 }}
program "p" for Pings {{
  node A is log {{ input Go = "go"; timeout retry = "retry" }}
  node B is log {{ message Ping = "ping" }}
}}"#
    )
}

const DELIVER: &str = "rule deliver(p in packets) { packets.remove(p); deliver p }";

#[test]
fn a_rule_explains_a_line_only_if_it_has_its_event() {
    let never = "rule deliver(p in packets) { packets.remove(p); if p.src == p.dst { deliver p } }";
    assert_ends(&pings(never), "go\nping\n", 1, "no rule of `own` allows this step");
}

#[test]
fn a_rule_sees_the_inputs_of_the_domain_and_that_of_the_line() {
    let program = r#"
network picky extends async { restrict input(n, i) when inputs(n).len() == 3 }
system S { node A { input Put(n: int); on input Put(_) {} } }
check "c" S { under picky; domain Put.n = [1, 2] }
program "p" for S { node A is log { input Put(n) = "put {n}" } }"#;
    assert_ends(program, "put 7\n", 0, "explained");
    assert_ends(program, "put 2\n", 1, "no rule of `picky` allows this step");
}

#[test]
fn the_domain_of_a_binder_may_order_the_logs() {
    let program = r#"
network quiet {
  packets: bag
  rule input(n in [n for n in nodes if forall m in nodes: timers(m).len() == 0], i in inputs(n)) { input i at n }
  rule timeout(n in nodes, t in timers(n)) { timeout t at n }
}
system Pair {
  node Fast { input Ping; on input Ping {} }
  node Slow { input Arm; timer alarm after 1s; on input Arm { start alarm }; on timeout alarm {} }
}
check "c" Pair { under quiet }
program "p" for Pair {
  node Fast is log { input Ping = "ping" }
  node Slow is log { input Arm = "armed"; timeout alarm = "alarm" }
}"#;
    assert_says(&check(program, &[b"armed\n", b"ping\n"], &[]), 0, &["explained"]);
    assert_says(&check(program, &[b"ping\n", b"armed\n"], &[]), 0, &["explained"]);
}

#[test]
fn every_firing_for_an_event_is_tried() {
    assert_ends(&pings(DELIVER), "go\nping\nping\n", 1, "0.log:3");
    for rules in [
        format!("{DELIVER}\nrule echo(p in packets) {{ deliver p }}"),
        format!("{DELIVER}\nrule duplicate(p in packets) {{ packets.add(p) }}"),
        "rule deliver(p in packets, keep in [false, true]) { if !keep { packets.remove(p) }; deliver p }"
            .to_owned(),
    ] {
        assert_ends(&pings(&rules), "go\nping\nping\n", 0, "explained");
    }
}

#[test]
fn a_loss_is_tried_if_a_rule_looks_at_the_packets() {
    let rules = "rule drop(p in packets) { packets.remove(p) }
                 rule timeout(n in nodes, t in timers(n)) { if packets.len() == 0 { timeout t at n } }";
    assert_ends(&pings(&format!("{DELIVER}\n{rules}")), "go\nretry\n", 0, "without a line: 1 drop");
}

#[test]
fn an_input_is_hidden_at_a_kind_without_a_rule_for_it() {
    let program = pings(DELIVER)
        .replace("node B { on", "node B { input Go; on input Go {}; on")
        .replace(r#"input Go = "go"; "#, "")
        .replace("message Ping = ", r#"input Go = "go"; message Ping = "#);
    assert_ends(&program, "ping\n", 0, "without a line: 1 input");
}

#[test]
fn nodes_whose_queues_differ_in_their_order_are_no_twins() {
    let program = r#"
system Lines {
  message Note(n: int)
  node Writer[2] {
    input Write(first: int, second: int)
    state is_done: bool = false
    on input Write(first, second) when !is_done {
      is_done := true
      send Note(first) to Reader
      send Note(second) to Reader
    }
  }
  node Reader { on message Note(_) {} }
}
check "c" Lines { under sync; domain Write.first = [1]; domain Write.second = [1] }
program "p" for Lines {
  node Writer is log { input Write(a, b) = "write {a} {b}" }
  node Reader is log { message Note(n) = "read {n}" }
}"#;
    assert_ends(program, "write 1 2\nwrite 2 1\nread 2\nread 1\n", 0, "explained");
    assert_ends(program, "write 1 2\nwrite 1 2\nread 2\n", 1, "0.log:3");
}

#[test]
fn a_log_does_not_go_ahead_if_another_step_needs_its_packet() {
    let rule = "rule timeout(_p in packets, n in nodes, t in timers(n)) { timeout t at n }";
    let program = pings(&format!("{DELIVER}\n{rule}")).replace("\"ping\"", "\"ping from {from}\"");
    let ended = check(&program, &[b"go\nretry\n", b"ping from A\n"], &[]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}

const NOTES: &str = r#"
system Notes {
  message Note(n: int)
  node Writer[2] { input Write(n: int); on input Write(n) { send Note(n) to Reader } }
  node Reader {
    input Read
    output Shown(n: int)
    state last: int = 0
    on message Note(n) when n > 0 { last := n }
    on input Read { output Shown(last) }
  }
}
check "c" Notes { under sync; domain Write.n = [1] }
program "p" for Notes {
  node Writer is log "a b" { input Write(n) = "{self} writes {n}"; input Write(n) = "wrote {n}" }
  node Reader is log { input Read = "read"; output Shown(n) = "shown {n}"; message Note(7) = "seven from {from}" }
}"#;

#[test]
fn a_hidden_receipt_that_changes_nothing_frees_its_queue() {
    assert_ends(NOTES, "a writes 0\na writes 7\nseven from a\n", 0, "1 deliver");
}

#[test]
fn a_line_waits_for_a_hidden_step_that_another_log_enables() {
    assert_says(&check(NOTES, &[b"read\nshown 5\n", b"a writes 5\n"], &[]), 0, &["explained"]);
}

#[test]
fn a_later_line_may_tell_twins_apart() {
    assert_ends(NOTES, "wrote 7\nseven from b\n", 0, "explained");
}

#[test]
fn a_fault_of_a_rule_leaves_the_verdict_open() {
    let faulty = "when [true][packets.len()]";
    let logged = format!("rule deliver(p in packets) {faulty} {{ packets.remove(p); deliver p }}");
    let hidden = format!("{DELIVER}\nrule duplicate(p in packets) {faulty} {{ packets.add(p) }}");
    let in_body =
        "rule deliver(p in packets) { packets.remove(p); if [true][packets.len() + 1] { deliver p } }";
    for rules in [logged, hidden, in_body.to_owned()] {
        assert_ends(&pings(&rules), "go\nping\nping\n", 3, "could not be computed");
    }
}

#[test]
fn a_handler_that_exceeds_a_limit_leaves_the_verdict_open() {
    let with_body = |body: &str| {
        pings(DELIVER)
            .replace("on message Ping {}", &format!("state n: int = 0; on message Ping {{ {body} }}"))
    };
    for body in [
        "choose a in 0..1000; choose b in 0..1000; choose c in 0..1000; n := a + b + c",
        "for i in 0..50000 { for j in 0..50000 { n := i + j } }",
    ] {
        assert_ends(&with_body(body), "go\nping\n", 3, "could not be computed");
    }
    assert_ends(&with_body("assert n > 0"), "go\nping\n", 1, "the handler fails in the model");
}

#[test]
fn a_copy_is_found_whatever_the_shape_of_the_rules() {
    let copy = "rule copy(p in packets) { packets.add(p) }";
    for rules in [
        "rule extra(p in packets, b in [false, true]) { if b { packets.add(p) } }".to_owned(),
        format!("rule own(p in packets) {{ if p.src == p.dst {{ packets.add(p) }} }}\n{copy}"),
    ] {
        assert_ends(&pings(&format!("{DELIVER}\n{rules}")), "go\nping\nping\n", 0, "explained");
    }

    let moves = "rule move(p in packets) { packets.remove(p); packets.add(packet(p.dst, p.dst, p.body)) }";
    let program = pings(&format!("{DELIVER}\n{copy}\n{moves}")).replace("\"ping\"", "\"ping {from}\"");
    assert_ends(&program, "go\nping B\nping A\n", 0, "explained");
}

#[test]
fn a_crash_may_be_noticed_before_the_line_of_the_restart() {
    let program = r#"
system Sessions {
  node Db { state downs: int = 0; on call Join {}; on down _c { downs += 1 } }
  node App { state n: int = 0; on start { await Db.Join } }
}
check "c" Sessions { under crash }
program "p" for Sessions {
  node App is log { crash = "restart"; state n = "n={n}" }
  node Db is log { call Join = "join"; crash = "db is back"; state downs = "downs={downs}" }
}"#;
    assert_ends(program, "join\nrestart\ndowns=1\n", 0, "explained");
    assert_ends(program, "join\ndowns=1\nrestart\nn=0\n", 0, "explained");
    assert_ends(program, "join\ndowns=1\nn=0\n", 1, "0.log:3");

    let numbered = format!("{KEEPS}{}", program.replace("under crash", "under keeps"));
    assert_ends(&numbered, "join\ndowns=1\nrestart\nn=0\n", 0, "explained");
    assert_ends(&numbered, "join\ndowns=1\n", 0, "explained");
}

#[test]
fn a_node_that_nobody_watches_crashes_only_at_its_lines() {
    let program = r#"
network suspects extends keeps { restrict timeout(_n, _t) when !down.is_empty() }
system Sessions {
  node Db {
    timer suspect after 1s
    on start { start suspect }
    on timeout suspect {}
    on call Join {}
    on down _c {}
  }
  node App { input Go; on input Go { await Db.Join } }
  node Idle {}
}
check "c" Sessions { under suspects }
program "p" for Sessions {
  node App is log { input Go = "go"; crash = "app is back" }
  node Db is log { call Join = "join"; timeout suspect = "suspect"; crash = "db is back" }
  node Idle is log { crash = "idle is back" }
}"#;
    let program = format!("{KEEPS}{program}");
    assert_ends(&program, "suspect\napp is back\ngo\n", 0, "explained");
    assert_ends(&program, "suspect\ngo\n", 1, "0.log:2");
}

#[test]
fn a_packet_may_be_delivered_although_it_is_not_in_flight() {
    let hold = "var held: Set<Packet> = set[]
                rule hold(p in packets) { packets.remove(p); held.insert(p) }";
    for rules in [
        format!("{hold}\nrule release(p in held) {{ held.remove(p); deliver p }}"),
        "rule turn(p in packets) { packets.remove(p); deliver packet(p.dst, p.dst, p.body) }".to_owned(),
    ] {
        assert_ends(&pings(&rules), "go\nping\n", 0, "explained");
        assert_ends(&pings(&rules), "go\nping\nping\n", 1, "0.log:3");
    }

    let copied = format!(
        "{hold}
         rule release(p in held) {{ held.remove(p); deliver p }}
         rule copy(p in packets) {{ packets.add(p) }}"
    );
    assert_ends(&pings(&copied), "go\nping\nping\n", 0, "explained");
}

#[test]
fn every_branch_of_a_rule_is_tried_for_an_event() {
    let rule = "rule either(p in packets, q in [packet(p.dst, p.dst, p.body)]) {
                  packets.remove(p)
                  if p.src == p.dst { deliver p } else { deliver q }
                }";
    let program = pings(rule).replace("\"ping\"", "\"ping {from}\"");
    assert_ends(&program, "go\nping B\n", 0, "explained");
    assert_ends(&program, "go\nping A\n", 1, "0.log:2");
}
