//! Exit code 0 means that everything was compared, and a correct log gets it.

use super::{COUNTER, assert_ends, assert_says, check, counter_with};
use crate::Folder;

const SHIPPING: &str = r#"
system Shipping {
  message Ship(parcel: string)
  node Shop { input Buy(parcel: string); on input Buy(parcel) { send Ship(parcel) to Depot } }
  node Depot { output Dispatched(parcel: string); on message Ship(parcel) { output Dispatched(parcel) } }
}
program "p" for Shipping {
  node Shop is log { input Buy(parcel) = "sold {parcel}" }
  node Depot is log { output Dispatched(parcel) = "dispatched {parcel}"; crash = "restarted" }
}"#;

const CODES: &str = r#"
system Codes {
  node Server {
    input Issue | Redeem
    output Accepted | Expired
    state until: Time = now
    on input Issue { until := now + 60s }
    on input Redeem { if now < until { output Accepted } else { output Expired } }
  }
}
check "c" Codes { under async; clocks(tick: 30s); bound input <= 3 }
program "p" for Codes {
  node Server is log {
    input Issue = "... issued"
    input Redeem = "... redeem ..."
    output Accepted = "... redeem accepted"
    output Expired = "... redeem expired"
  }
}"#;

#[test]
fn a_violation_that_lasts_for_one_line_of_a_long_log_is_found() {
    let program = COUNTER.replace("Server.total < 100", "Server.open.len() <= 1").replace("{#id}", "{id}");
    let turns = "open 1\nclose 1\n".repeat(1_000);
    assert_ends(&program, &format!("{turns}open 1\nopen 2\nclose 2\nclose 1\n{turns}"), 1, "0.log:2002");
}

#[test]
fn an_invariant_may_read_the_history() {
    let program =
        COUNTER.replace("Server.total < 100", "count(e in trace if e is Event.Input(_, _, Add(7))) <= 1");
    assert_ends(&program, "add 7\ntotal 7\nadd 7\n", 1, "0.log:3");
}

#[test]
fn a_violation_that_a_hidden_step_avoids_is_none() {
    let program = r#"
system Lease {
  node A {
    input Take
    state holders: int = 0
    timer expiry after 1s
    on input Take { holders += 1; start expiry }
    on timeout expiry { holders -= 1 }
  }
  invariant one: A.holders <= 1
}
program "p" for Lease { node A is log { input Take = "take" } }"#;
    assert_ends(program, "take\ntake\n", 0, "without a line: 1 timeout");

    // The first run breaks it in line 2, which it need not.
    let forced = program.replace("input Take\n", "input Take | Steal\n on input Steal { holders += 2 }\n");
    assert_ends(
        &forced.replace("= \"take\"", "= \"take\"; input Steal = \"steal\""),
        "take\ntake\nsteal\n",
        1,
        "0.log:3",
    );
}

#[test]
fn fields_are_compared_from_the_start() {
    let program = r#"
system Meter { node M { input Flip; durable state n: int = 0; on start { n := 1 }; on input Flip { n := 2 } } }
program "p" for Meter { node M is log { state n = "n={n}"; crash = "recovered" } }"#;
    for program in [program.to_owned(), program.replace("; crash = \"recovered\"", "")] {
        assert_ends(&program, "n=0\nn=1\nn=2\n", 0, "explained");
        assert_ends(&program, "n=1\nn=0\n", 1, "0.log:2");
        assert_ends(&program, "n=1\nn=banana\n", 1, "0.log:2");
    }
}

#[test]
fn a_parameter_is_compared_in_every_rule() {
    for rule in ["timeout sweep", "crash", "timeout sweep = \"sweeps ...\"; lines"] {
        let program = format!(
            r#"
system Sweeper(batch: int = 100) {{ node W {{ timer sweep every 1s; on timeout sweep {{ assert batch > 0 }} }} }}
program "p" for Sweeper {{ node W is log {{ {rule} = "sweeps {{batch}} rows" }} }}"#
        );
        assert_ends(&program, "sweeps 100 rows\nsweeps 5000 rows\n", 1, "0.log:2");
    }
}

#[test]
fn a_rule_that_matches_nothing_although_the_run_has_its_subject_does_not_pass() {
    assert_ends(COUNTER, "add 1\nsum 1\n", 3, "Server outputs Total(n: 1)");
    assert_ends(
        &counter_with(r#"state total = "now at {total}""#),
        "add 1\ntotal 1\n",
        3,
        "Server changes `total`",
    );
    assert_ends(&counter_with(r#"state total = "now at {total}""#), "open a\n", 0, "explained");

    let sends =
        SHIPPING.replace(r#""sold {parcel}""#, r#""sold {parcel}"; message Ship(p) = "ships {p} to {to}""#);
    assert_ends(&sends, "sold a\n", 3, "Shop sends Ship");
}

#[test]
fn a_rule_may_be_silent_if_another_run_lacks_its_subject() {
    let program = r#"
system Pay {
  node S {
    input Pay
    output Charged | Declined
    on input Pay { choose is_declined in [true, false]; if is_declined { output Declined } else { output Charged } }
  }
}
program "p" for Pay { node S is log { input Pay = "pay"; output Declined = "declined" } }"#;
    for choices in ["[true, false]", "[false, true]"] {
        assert_ends(&program.replace("[true, false]", choices), "pay\npay\n", 0, "explained");
    }
}

#[test]
fn both_ends_of_a_sent_message_are_compared() {
    let program = SHIPPING
        .replace(r#""sold {parcel}""#, r#""sold {parcel}"; message Ship(p) = "{from} ships {p} to {to}""#);
    assert_ends(&program, "sold a\nShop ships a to Depot\n", 0, "explained");
    assert_ends(&program, "sold a\nDepot ships a to Depot\n", 1, "`from` is Shop");
}

#[test]
fn the_report_counts_duplicates_and_the_run_has_them() {
    let folder = Folder::new();
    let log = b"sold a\ndispatched a\ndispatched a\ndispatched a\n";
    let ended = check(SHIPPING, &[log], &["--out", &folder.path("run.txt")]);
    assert_says(&ended, 0, &["needs 2 duplicates", "0.log:3"]);
    let run = folder.read("run.txt");
    let steps = run.lines().filter_map(|line| line.split_whitespace().nth(1)).take(8);
    let moves = Vec::from_iter(steps.filter(|rule| ["duplicate", "deliver"].contains(rule)));
    assert_eq!(moves, ["duplicate", "deliver", "duplicate", "deliver", "deliver"], "{run}");

    let twice_sold = check(SHIPPING, &[b"sold a\nsold a\ndispatched a\ndispatched a\n"], &[]);
    assert!(twice_sold.code == 0 && !twice_sold.out.contains("duplicate"), "{}", twice_sold.out);
    assert_ends(
        &format!(
            "{SHIPPING}\ncheck \"c\" Shipping {{ under crash; without duplicate; domain Buy.parcel = [\"a\"] }}"
        ),
        "sold a\ndispatched a\ndispatched a\n",
        1,
        "0.log:3",
    );
}

#[test]
fn no_line_gets_a_copy_that_it_does_not_need() {
    let program = SHIPPING.replace("}\nprogram", "  invariant gone: packets.len() <= 1\n}\nprogram");
    assert_ends(&program, "sold a\ndispatched a\nsold b\ndispatched b\n", 0, "held");
}

#[test]
fn a_loss_is_tried_if_an_invariant_reads_the_packets() {
    let program = SHIPPING.replace("}\nprogram", "  invariant gone: packets.len() <= 1\n}\nprogram");
    let program = program.replace("crash = \"restarted\"", "message Ship(p) = \"got {p}\"");
    let ended = check(&program, &[b"sold a\nsold b\n"], &["--under", "flaky"]);
    assert_says(&ended, 0, &["without a line: 1 drop"]);
}

#[test]
fn delivered_packets_are_not_tried_again_for_each_line() {
    let log = String::from_iter((0..2_000).map(|at| format!("sold p{at}\ndispatched p{at}\n")));
    assert_ends(SHIPPING, &log, 0, "4,000 steps");
}

#[test]
fn a_choice_far_back_is_revised() {
    let program = r#"
system Pool {
  node C {
    input Borrow | Return
    state lent: int = 0
    state idle: int = 0
    timer trim every 1s
    on input Borrow { lent += 1; idle := 0 }
    on input Return when lent > 0 { lent -= 1; idle := 1 }
    on timeout trim { idle := 0 }
  }
}
program "p" for Pool { node C is log { input Borrow = "borrowed"; input Return = "returned" } }"#;
    assert_ends(program, &("borrowed\nreturned\n".repeat(10_500) + "returned\n"), 1, "0.log:21001");
}

#[test]
fn the_first_line_of_a_restart_may_be_the_start() {
    let program = r#"
system Cache {
  node P {
    input Get
    output Hit | Miss
    state warm: bool = false
    on start { warm := true }
    on input Get { if warm { output Hit } else { warm := true; output Miss } }
    on reboot { warm := false }
  }
}
program "p" for Cache {
  node P is log { crash = "ready"; input Get = "GET ..."; output Hit = "GET hit"; output Miss = "GET miss" }
}"#;
    assert_ends(program, "ready\nGET hit\nready\nGET miss\nGET hit\n", 0, "explained");
    assert_ends(program, "ready\nready\nGET hit\n", 1, "0.log:3");
    assert_ends(program, "GET hit\nready\nGET hit\n", 1, "0.log:3");
}

#[test]
fn callers_are_named_or_searched() {
    let program = r#"
system Editor {
  node S {
    input Open | Save
    output Saved | Denied
    state owner: Option<Caller> = None
    on input Open from caller when owner == None { owner := Some(caller) }
    on input Save from caller { if owner == Some(caller) { output Saved } else { output Denied } }
  }
}
program "p" for Editor {
  node S is log {
    input Open = "conn=... open"
    input Save = "conn=... save ..."
    output Saved = "conn=... save ok"
    output Denied = "conn=... save denied"
  }
}"#;
    let named = program.replace("conn=...", "conn={caller}");
    let right = "conn=17 open\nconn=17 save ok\nconn=23 save denied\n";
    let wrong = right.replace("conn=23", "conn=17");
    assert_ends(program, right, 0, "explained");
    assert_ends(program, &wrong, 0, "explained");
    assert_ends(&named, right, 0, "explained");
    assert_ends(&named, &wrong, 1, "0.log:3");
}

#[test]
fn now_is_the_time_of_a_line() {
    assert_ends(
        CODES,
        "10:00:00 issued\n10:00:20 redeem accepted\n10:02:00 redeem expired\n",
        0,
        "explained",
    );
    assert_ends(CODES, "10:00:00 issued\n10:02:00 redeem accepted\n", 1, "0.log:2");
    assert_ends(CODES, "issued\n", 2, "has no timestamp");
    assert_ends(CODES, "10:00:00\nissued\n10:02:00\nredeem accepted\n", 1, "0.log:4");
    assert_ends(CODES, "10:05:00 issued\n10:00:00 redeem accepted\n", 3, "the time goes back");

    // The code may have been issued at any time.
    let hidden = CODES.replace("input Issue = \"... issued\"", "");
    assert_ends(&hidden, "10:00:00 redeem expired\n10:05:00 redeem accepted\n", 0, "without a line: 1 input");
    assert_ends(&hidden, "10:00:00 redeem accepted\n10:00:01 redeem expired\n", 3, "may read `now`");
}

#[test]
fn clocks_give_timers_to_a_network_without_them() {
    let program = CODES
        .replace("state until", "timer sweep every 1s; on timeout sweep {}; state until")
        .replace("is log {", "is log { timeout sweep = \"... sweeps\"");
    assert_ends(&program, "10:00:00 sweeps\n", 0, "explained");
}

#[test]
fn a_page_shows_any_run() {
    for (program, log, code, value) in [
        (COUNTER, "add 4711\ntotal 1\n", 1, "4711"),
        (SHIPPING, "sold zebra\ndispatched zebra\ndispatched zebra\n", 0, "duplicate"),
        (CODES, "10:00:00 issued\n10:00:20 redeem accepted\n", 0, "now = 20s"),
    ] {
        let folder = Folder::new();
        assert_says(&check(program, &[log.as_bytes()], &["--out", &folder.path("run.html")]), code, &[]);
        let page = folder.read("run.html");
        assert!(
            page[page.find(r#"id="saved""#).unwrap()..].split("</script>").next().unwrap().contains(value)
        );
    }
}
