//! With a rule `key`, each key has an instance of the model.

use super::{assert_ends, assert_says, check, check_named};

const ORDERS: &str = r#"
type Stage = New | Reserved | Lapsed | Paid
system Orders {
  node Shop {
    input Reserve | Pay | Ship
    output Refused
    state stage: Stage = New
    state is_open: bool = true
    timer sweep every 1s
    on input Reserve when stage == New { stage := Reserved }
    on timeout sweep when stage == Reserved { stage := Lapsed }
    on input Pay { if stage == Reserved { stage := Paid } else { output Refused } }
    on input Ship when stage == Paid {}
    on reboot { is_open := false }
  }
}
program "p" for Orders {
  node Shop is log {
    key = "... order={key} ..."
    crash = "... restarted"
    input Reserve = "... reserved"
    input Pay = "... payment ..."
    output Refused = "... payment refused"
    input Ship = "... shipped"
  }
}"#;

/// Orders that overlap. Every third is paid too late, and the `wrong` ones are shipped nevertheless.
fn orders(count: usize, wrong: &[usize]) -> String {
    let mut log = String::new();
    for batch in Vec::from_iter(0..count).chunks(8) {
        for stage in 0..3 {
            for &order in batch {
                let is_late = order % 3 == 0;
                let event =
                    ["reserved", if is_late { "payment refused" } else { "payment accepted" }, "shipped"]
                        [stage];
                if stage < 2 || !is_late || wrong.contains(&order) {
                    log += &format!("order={order} {event}\n");
                }
            }
        }
    }
    log
}

#[test]
fn each_key_is_checked_alone() {
    assert_ends(ORDERS, &orders(3_001, &[]), 0, "3,001 keys, each checked alone");

    let log = orders(3_001, &[3_000]);
    assert_ends(ORDERS, &log, 1, &format!("0.log:{}: order=3000 shipped", log.lines().count()));
}

#[test]
fn the_earliest_failure_is_reported_and_all_are_counted() {
    let log = "order=a reserved\norder=b shipped\norder=c reserved\norder=a shipped\n";
    assert_says(
        &check(ORDERS, &[log.as_bytes()], &[]),
        1,
        &["0.log:2", "failed: 2 keys; the report is about `b`"],
    );
}

#[test]
fn a_restart_joins_the_keys_around_it() {
    let paid = "order=a reserved\norder=a payment accepted\n";
    assert_ends(ORDERS, &format!("{paid}restarted\norder=a shipped\n"), 1, "0.log:4");
    assert_ends(ORDERS, &format!("{paid}order=a shipped\nrestarted\norder=b reserved\n"), 0, "2 keys");

    let first = (
        "Shop=x.log",
        "10:00:00 order=a reserved\n10:00:01 order=a payment accepted\n10:00:09 order=a shipped\n",
    );
    assert_says(&check_named(ORDERS, &[first, ("Shop=y.log", "10:00:20 restarted\n")]), 0, &[]);
    assert_says(
        &check_named(ORDERS, &[first, ("Shop=y.log", "10:00:05 restarted\n")]),
        3,
        &["the same node wrote"],
    );
}

#[test]
fn a_key_begins_after_the_earlier_lines_without_one() {
    let program = ORDERS.replace("crash = ", "state is_open = \"... open={is_open}\"\ncrash = ");
    // The first of these lines is that of the start.
    let restarts = "restarted\nrestarted\n";
    assert_ends(&program, &format!("{restarts}order=a open=false\n"), 0, "explained");
    assert_ends(&program, &format!("{restarts}order=a reserved\norder=a open=true\n"), 1, "0.log:4");
    assert_ends(&program, "restarted\norder=a open=false\n", 0, "explained");
    assert_ends(&program, "order=a open=false\nrestarted\n", 1, "0.log:1");

    let many = String::from_iter((0..2_000).map(|at| format!("{restarts}order={at} open=false\n")));
    assert_ends(&program, &many, 0, "2,000 keys");
}

#[test]
fn a_line_without_a_key_is_compared_or_named() {
    assert_ends(ORDERS, "order=a reserved\nshipped\n", 3, "this line has no key");
}

/// A shop that an admin opens. A timer closes it, and another counts retries.
const SHOP: &str = r#"
system Shops {
  message Enable
  node Admin { input Open; on input Open { send Enable to Shop } }
  node Shop {
    input Reserve
    state is_open: bool = false
    state retries: int = 0
    timer idle
    timer retry every 1s
    on message Enable { is_open := true }
    on input Reserve when is_open { start idle after 60s }
    on timeout idle { is_open := false }
    on timeout retry { retries += 1 }
  }
  invariant few: Shop.retries <= 1
}
program "p" for Shops {
  node Admin is log { input Open = "... opening" }
  node Shop is log {
    key = "... order={key} ..."
    message Enable = "... enabled"
    timeout idle = "... closing"
    timeout retry = "... retrying"
    input Reserve = "... reserved"
  }
}"#;

#[test]
fn no_line_without_a_key_is_passed_over() {
    for (lines, code, part) in [
        (&["enabled", "order=1 reserved", "closing"][..], 0, "1 key"),
        (&["enabled", "closing", "order=1 reserved"], 3, "nothing explains it alone"),
        (&["enabled", "order=1 reserved", "closing", "order=2 reserved"], 3, "the keys affect each other"),
        (&["enabled", "order=1 reserved", "retrying", "retrying"], 3, "few fails after this line"),
    ] {
        // The admin's clock is ahead.
        let log =
            String::from_iter(lines.iter().zip(0..).map(|(line, at)| format!("10:00:0{at}.002 {line}\n")));
        let ended = check_named(SHOP, &[("Admin.log", "10:00:00.005 opening\n"), ("Shop.log", &log)]);
        assert_says(&ended, code, &[part]);
    }
}

#[test]
fn a_line_without_a_key_does_not_wait_for_a_later_one_of_its_file() {
    let program =
        SHOP.replace("on timeout retry {", "on timeout retry when is_open {").replace("<= 1", "<= 9");
    let log = "10:00:00 retrying\n10:00:01 enabled\n10:00:02 retrying\n10:00:03 order=1 reserved\n";
    let ended = check_named(&program, &[("Admin.log", "09:59:00 opening\n"), ("Shop.log", log)]);
    assert_says(&ended, 3, &["Shop.log:1"]);
}
