use super::check;
use crate::{Folder, verdic};

#[test]
fn a_timer_that_is_restarted_forever_may_never_fire() {
    for (start, verdict) in [
        ("start search after 2s", "inconclusive"),
        ("stop search; start search", "inconclusive"),
        ("start search", "exhaustive"),
        ("if !stale { start search after 2s }", "exhaustive"),
    ] {
        let text = format!(
            "system Debounce {{
               node Box {{
                 input Type
                 state stale: bool = false
                 timer search after 2s
                 on input Type {{ {start}; stale := true }}
                 on timeout search {{ stale := false }}
               }}
               liveness fresh: Box.stale ~> !Box.stale
             }}
             check \"debounce\" Debounce {{ under timed }}"
        );
        assert_eq!(check(&text, &[]).verdicts(), [verdict], "{start}");
        let ladder = check(&text, &["--ladder"]).0.to_string();
        assert_eq!(ladder.contains("restarted forever"), verdict == "inconclusive", "{ladder}");
    }
}

#[test]
fn only_an_entry_that_is_renewed_may_never_expire() {
    let text = "use std.services.{Cache}
    system Sessions {
      node Redis = Cache<int, int>(evicts: false)
      node App { on start { await Redis.SetFor(1, 1, 3s); loop { sleep 1s; await Redis.Expire(1, 3s) } } }
      liveness ends: 1 in Redis.entries ~> 1 not in Redis.entries
    }
    check \"sessions\" Sessions { under timed }";
    check(text, &[]).assert_gives(&["inconclusive"], "although it is restarted forever: add `clocks`");
    check(&text.replace("Expire(1, 3s)", "Expire(2, 3s)"), &[]).assert_passes_with(&[]);
}

#[test]
fn half_the_tick_finds_a_moment_between_two_ticks() {
    let window = |comparison: &str, clocks: &str| {
        let text = format!(
            "system Window {{
               node App {{
                 state early: bool = false
                 on start {{ let opened = now; await until now {comparison}; early := now < opened + 4s }}
               }}
               invariant late: !App.early
             }}
             check \"window\" Window {{ under async; {clocks} }}"
        );
        check(&text, &[])
    };

    for clocks in ["clocks", "clocks; bound tick <= 1"] {
        window("> opened", clocks).assert_gives(&["violated"], "`tick: 2s`");
    }
    window("> opened", "clocks(tick: 4s)").assert_passes_with(&[]);
    window(">= opened + 4s", "clocks").assert_passes_with(&[]);
}

/// A check of the claim that `count` different instants never lie strictly within a window.
fn instants_within(count: usize, window: &str, clauses: &str) -> String {
    let waits = "await until now > last; last := now; ".repeat(count);
    format!(
        "system Crowd {{
           node App {{
             state last: Time = now
             state fits: bool = false
             on start {{ let first = now; {waits} fits := now < first + {window} }}
           }}
           invariant never_fits: !App.fits
         }}
         check \"crowd\" Crowd {{ under async; clocks; {clauses} }}"
    )
}

#[test]
fn zones_name_a_tick_that_shows_the_violation() {
    for (count, window, tick) in [(2, "1s", "250ms"), (2, "3s", "1s"), (1, "9us", "3us"), (1, "7us", "1us")] {
        let text = instants_within(count, window, "");
        for zones in ["auto", "only"] {
            check(&text, &["--zones", zones]).assert_gives(&["violated"], &format!("`tick: {tick}`"));
        }
        assert_eq!(check(&text, &["--clocks", &format!("tick={tick}")]).verdicts(), ["violated"]);
    }
}

#[test]
fn a_shorter_tick_keeps_the_time_that_a_bound_allows() {
    check(&instants_within(2, "1s", "bound tick <= 1"), &[]).assert_says("`bound tick <= 4`");
    check(&instants_within(2, "1s", "bound tick <= 0"), &[]).assert_passes_with(&[]);
}

#[test]
fn half_and_a_quarter_of_the_tick_are_tried_without_zones() {
    for (clauses, zones) in [("bound depth <= 9", "auto"), ("", "off")] {
        check(&instants_within(1, "1s", clauses), &["--zones", zones])
            .assert_gives(&["violated"], "`tick: 500ms`");
        check(&instants_within(2, "1s", clauses), &["--zones", zones])
            .assert_gives(&["violated"], "`tick: 250ms`");
    }
}

#[test]
fn a_run_with_a_shorter_tick_replays() {
    for clauses in ["", "bound tick <= 1"] {
        let folder = Folder::new();
        let file = folder.file("a.verdi", instants_within(2, "1s", clauses));
        let trace = folder.file("run.json", "");
        assert_eq!(verdic(&["check", &file, "--out", &trace, "--format", "json"]).code, 1);
        let report = folder.file("report.json", verdic(&["check", &file, "--json"]).out);

        for saved in [&trace, &report] {
            let replayed = verdic(&["check", &file, "--replay", saved]);
            assert!(
                replayed.code == 1 && replayed.out.contains("never_fits fails"),
                "{}{}",
                replayed.out,
                replayed.err
            );
        }
    }
}

#[test]
fn each_claim_gets_the_tick_that_it_needs() {
    let clauses = "violates never_fits; reaches moved: App.last < App.now && App.now < App.last + 1s";
    let report = check(&instants_within(2, "1s", clauses), &[]);
    report.assert_passes_with(&[]);
    report.assert_gives(&["violated", "reached"], "`tick: 500ms`");
    report.assert_says("`tick: 250ms`");
}

#[test]
fn a_tick_that_has_found_a_run_is_tried_for_liveness() {
    let text = instants_within(4, "1s", "")
        .replace("invariant never_fits", "liveness stays: eventually always !App.fits; invariant never_fits");
    check(&text, &[]).assert_gives(&["violated", "violated"], "`tick: 200ms`");
}

#[test]
fn a_ladder_and_its_margins_try_shorter_ticks() {
    let ladder = check(&instants_within(1, "1s", ""), &["--ladder"]).0.to_string();
    assert!(ladder.contains("violated") && !ladder.contains("exhaustive"), "{ladder}");
    assert!(ladder.contains("--clocks tick=500ms"), "{ladder}");
}

#[test]
fn a_test_at_the_beginning_takes_as_long_with_a_shorter_tick() {
    let after = |steps: &str| {
        format!(
            "system Gap {{
               node App {{
                 input Look
                 state began: Time = now
                 state is_hit: bool = false
                 on input Look {{ if now > began + 1s && now < began + 2s {{ is_hit := true }} }}
               }}
               invariant is_missed: !App.is_hit
             }}
             test \"setup\" for Gap under async {{ clocks; {steps}; input Look at App }}
             check \"gap\" Gap {{ under async; clocks; from \"setup\" }}"
        )
    };
    check(&after("tick; tick"), &[]).assert_passes_with(&[]);

    let folder = Folder::new();
    let run = folder.path("run.json");
    check(&after("tick"), &["--out", &run]).assert_gives(&["violated"], "`tick: 500ms`");
    assert_eq!(check(&after("tick"), &["--replay", &run]).verdicts(), ["violated"]);
}
