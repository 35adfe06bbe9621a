//! Several files: whose lines they have, their order, and which line is blamed.

use super::{assert_says, check_named};

const GATES: &str = r#"
system Gates {
  node Gate[2] {
    input Raise | Lower
    state raised: bool = false
    on input Raise when !raised { raised := true }
    on input Lower when raised { raised := false }
  }
}
program "p" for Gates { node Gate is log "north south" { input Raise = "... raised"; input Lower = "... lowered" } }"#;

const LEADERS: &str = r#"
system Schedulers {
  node Scheduler[2] {
    input Lead | Resign
    state leads: bool = false
    on input Lead { leads := true }
    on input Resign when leads { leads := false }
  }
  invariant one_leader: count(s in Scheduler if s.leads) <= 1
}
program "p" for Schedulers {
  node Scheduler is log "blue green" { input Lead = "... leads"; input Resign = "... resigns" }
}"#;

const RELAY: &str = r#"
system Relay {
  message Reading(value: int) | Scaled(value: int)
  node Sensor { input Measure(value: int); on input Measure(value) { send Reading(value) to Gateway } }
  node Gateway { on message Reading(value) { send Scaled(2 * value) to Archive } }
  node Archive { output Stored(value: int); on message Scaled(value) { output Stored(value) } }
}
program "p" for Relay {
  node Sensor is log { input Measure(value) = "... measured {value}" }
  node Gateway is log { message Reading(value) = "... forwarding {value}" }
  node Archive is log { output Stored(value) = "... stored {value}" }
}"#;

#[test]
fn a_line_belongs_to_the_node_of_its_file() {
    for [one, other] in [
        ["north.log", "south.log"],
        ["north/gate.log", "south/logs/gate.log"],
        ["Gate[0]=x.log", "south=y.log"],
        ["x.log", "y.log"],
    ] {
        assert_says(&check_named(GATES, &[(one, "raised\n"), (other, "lowered\n")]), 1, &[".log:1: lowered"]);
        assert_says(
            &check_named(GATES, &[(one, "raised\n"), (other, "raised\nlowered\n")]),
            0,
            &["explained"],
        );
    }

    assert_says(&check_named(GATES, &[("north=x.log", "raised\n"), ("north=y.log", "lowered\n")]), 0, &[]);
    let numbered = GATES.replace("north south", "0 1");
    assert_says(&check_named(&numbered, &[("a/0.log", "raised\n"), ("b/0.log", "raised\n")]), 0, &[]);
    assert_says(&check_named(GATES, &[("both.log", "raised\nraised\n")]), 0, &[]);
    assert_says(&check_named(GATES, &[("east=x.log", "raised\n")]), 2, &["`east`", "`north`, `south`"]);
    assert_says(&check_named(GATES, &[("x.log", "raised\n"), ("x.log", "raised\n")]), 2, &["given twice"]);
}

#[test]
fn the_name_of_a_file_leaves_the_lines_of_other_kinds_alone() {
    let log = "measured 1\nforwarding 1\nstored 3\n";
    assert_says(&check_named(RELAY, &[("gateway.log", log)]), 1, &["gateway.log:3"]);
}

#[test]
fn rotated_files_are_one_log() {
    let program = GATES.replace("Gate[2]", "Gate[1]");
    for older in ["x.log.1", "x.log-20270104", "x-2027-01-04.log"] {
        let mut files = [("x.log", "lowered\n"), (older, "raised\nlowered\nraised\n")];
        assert_says(&check_named(&program, &files), 0, &[]);

        // The newer lines could only be explained inside the older file.
        files = [("x.log", "lowered\nraised\n"), (older, "raised\nlowered\n")];
        for _ in 0..2 {
            assert_says(&check_named(&program, &files), 1, &["x.log:1: lowered"]);
            files.reverse();
        }
    }
}

#[test]
fn timestamps_overrule_the_names_of_rotated_files() {
    let program = GATES.replace("Gate[2]", "Gate[1]");
    let log = |lines: &[(u32, &str)]| {
        String::from_iter(lines.iter().map(|(minute, text)| format!("2027-01-04T10:{minute}:00Z {text}\n")))
    };
    let [raised, lowered] = [log(&[(10, "raised")]), log(&[(20, "lowered")])];
    assert_says(
        &check_named(&program, &[("x.log.1", &raised), ("x.log.2", &lowered)]),
        0,
        &["read as one log"],
    );

    // No name says that these are one log, but one node has one clock.
    let [older, newer] = [log(&[(10, "raised"), (20, "lowered")]), log(&[(30, "lowered"), (31, "raised")])];
    assert_says(
        &check_named(&program, &[("x.1.log", &older), ("x.log", &newer)]),
        3,
        &["the same node wrote"],
    );

    let [blue, green] = [log(&[(10, "leads"), (40, "resigns")]), log(&[(20, "leads"), (30, "resigns")])];
    assert_says(&check_named(LEADERS, &[("x.log.1", &blue), ("x.log.2", &green)]), 3, &["one_leader fails"]);
}

#[test]
fn a_log_without_a_year_is_compared_with_one_that_has_it() {
    let blue = ("blue.log", "Jan  4 09:00:00 leads\nJan  4 09:30:00 resigns\n");
    let green = ("green.log", "2027-01-04T09:10:00Z leads\n2027-01-04T09:20:00Z resigns\n");
    assert_says(&check_named(LEADERS, &[blue, green]), 3, &["1200.0 s ahead"]);
}

#[test]
#[ignore = "long"]
fn a_wrong_value_in_long_logs_is_decided_although_no_line_names_its_sender() {
    let program = RELAY.replace("send Scaled(2 * value) to Archive", "assert value >= 0");
    let log = |word: &str, ms: u64| {
        String::from_iter((0..500).map(|at| format!("{} {word} {at}\n", 1_799_056_800_000 + 10 * at + ms)))
    };
    let files =
        [("a.log", &*log("measured", 0)), ("b.log", &*log("forwarding", 1).replace(" 499\n", " 999\n"))];
    assert_says(&check_named(&program, &files), 1, &["b.log:500"]);
}

#[test]
fn a_rotated_file_that_is_not_given_is_named() {
    let folder = crate::Folder::new();
    let older = folder.file("x.log.1", "raised\n");
    let ended = crate::verdic(&[
        "trace",
        "check",
        &folder.file("a.verdi", GATES),
        &folder.file("x.log", "lowered\n"),
    ]);
    assert_says(&ended, 1, &["x.log:1", &older]);
}

#[test]
fn a_violation_needs_lines_that_force_it() {
    let blue = ("blue.log", "09:00:00 leads\n09:30:00 resigns\n");
    let with_green = |log: &str| check_named(LEADERS, &[blue, ("green.log", log)]);
    assert_says(&with_green("09:31:00 leads\n10:00:00 resigns\n"), 0, &["held"]);
    assert_says(&with_green("09:29:59.5 leads\n10:00:00 resigns\n"), 0, &["held"]);
    assert_says(
        &with_green("09:10:00 leads\n09:20:00 resigns\n"),
        3,
        &["one_leader fails after", "1200.0 s ahead"],
    );

    let neither_resigns = [("blue.log", "09:00:00 leads\n"), ("green.log", "09:10:00 leads\n")];
    assert_says(&check_named(LEADERS, &neither_resigns), 1, &["violated", "green.log:1"]);
}

#[test]
fn the_line_that_the_others_wait_for_is_blamed() {
    let logs = [
        "10:00:02 stored 2\n10:00:12 stored 4\n10:00:22 stored 6\n",
        "10:00:01 forwarding 1\n10:00:11 forwarding 7\n10:00:21 forwarding 3\n",
        "10:00:00 measured 1\n10:00:10 measured 2\n10:00:20 measured 3\n",
    ];
    for start in [0, "10:00:00 ".len()] {
        let [a, b, c] =
            logs.map(|log| String::from_iter(log.lines().map(|line| format!("{}\n", &line[start..]))));
        let ended = check_named(RELAY, &[("a.log", &a), ("b.log", &b), ("c.log", &c)]);
        assert_says(&ended, 1, &["in the model, but 7 in the line", "also stuck", "a.log:2"]);
        assert!(ended.out.lines().nth(1).unwrap().contains("b.log:2"), "{}", ended.out);
    }
}

const ELECTIONS: &str = r#"
system Elections {
  message Request(term: int) | Grant(term: int) | Beat(term: int)
  node Member[3] {
    durable state term: int = 0
    state leads: bool = false
    timer election every 1s
    timer heartbeat every 100ms
    on timeout election when !leads { term += 1; broadcast Request(term) to Member }
    on message Request(t) from candidate when t > term { term := t; leads := false; send Grant(t) to candidate }
    on message Grant(t) when t == term { leads := true }
    on timeout heartbeat when leads { broadcast Beat(term) to Member }
    on message Beat(t) when t > term { term := t; leads := false }
  }
}
program "p" for Elections {
  node Member is log "a b c" {
    crash = "... restarts"
    timeout election = "... campaigns in term ..."
    message Grant(t) = "... votes for {to} in {t}"
    message Grant(t) = "... has the vote of {from} in {t}"
    state term = "... in term {term}"
  }
}"#;

/// Requests and heartbeats have no lines, and the network may repeat them.
#[test]
fn the_elections_of_a_cluster_are_explained_whatever_its_clocks_show() {
    for skew_ms in [0, 5, -2_000, 3_600_000] {
        let mut logs = [const { String::new() }; 3];
        let mut log = |node: usize, ms: i64, text: String| {
            logs[node] +=
                &format!("{} {text}\n", 1_799_056_800_000 + ms + if node == 1 { skew_ms } else { 0 });
        };
        for term in 1..=12 {
            let [candidate, voter, other] = [0, 1, 2].map(|at| (term + at) % 3);
            let ms = 3_000 * term as i64;
            log(candidate, ms, format!("campaigns in term {term}"));
            log(voter, ms + 1, format!("votes for {} in {term}", ["a", "b", "c"][candidate]));
            log(candidate, ms + 2, format!("has the vote of {} in {term}", ["a", "b", "c"][voter]));
            log(other, ms + 100, format!("follows in term {term}"));
            log(voter, ms + 500, "restarts".to_owned());
        }

        let ended = check_named(ELECTIONS, &[("a.log", &logs[0]), ("b.log", &logs[1]), ("c.log", &logs[2])]);
        assert_says(&ended, 0, &["60 mapped lines"]);
        assert_eq!(ended.out.contains("s ahead of another"), skew_ms.abs() > 1_000, "{}", ended.out);
    }
}

#[test]
fn only_the_times_of_mapped_lines_order_rotated_files() {
    const RAISED: &str = "2027-01-04 10:00:00 raised\n";
    let with_banner = "built 2026-03-01 08:00:00\n2027-01-04 11:00:00 raised\n";
    assert_says(
        &check_named(GATES, &[("north.log.1", RAISED), ("north.log", with_banner)]),
        1,
        &["north.log:2"],
    );

    let files =
        [("north.log", ""), ("north.log.1", RAISED), ("north.log.2", "2027-01-04 11:00:00 lowered\n")];
    assert_says(&check_named(GATES, &files), 0, &[]);

    let files = [("north.log.1", RAISED), ("north.log", "2027-01-04 09:59:00 lowered\n")];
    assert_says(&check_named(GATES, &files), 1, &["north.log:1"]);

    let files =
        [("north.log.1", "2027-01-04 02:00:01.5 raised\n"), ("north.log", "2027-01-04 02:00:01.0 lowered\n")];
    assert_says(&check_named(GATES, &files), 1, &["north.log:1"]);

    // Summer time has ended.
    let files =
        [("north.log.1", "2026-11-01 01:50:00 raised\n"), ("north.log", "2026-11-01 01:10:00 lowered\n")];
    assert_says(&check_named(GATES, &files), 3, &["join them in their order"]);
}

#[test]
fn a_date_in_a_banner_does_not_stop_the_clock() {
    let program = r#"
system Codes {
  node Server {
    input Issue | Redeem
    state until: Time = now
    on input Issue { until := now + 60s }
    on input Redeem when now < until {}
  }
}
check "c" Codes { under async; clocks(tick: 30s); bound input <= 3 }
program "p" for Codes { node Server is log { input Issue = "... issued"; input Redeem = "... redeemed" } }"#;
    for (time, code) in [("10:00:30", 0), ("10:05:00", 1)] {
        let log = format!(
            "Log file created at: 2027/01/04 09:59:59\nI0104 10:00:00.000000 issued\n\
             valid until 2028-03-01 08:00:00\nI0104 {time}.000000 redeemed\n"
        );
        assert_says(&check_named(program, &[("a.log", &log)]), code, &[]);
    }
}
