use super::check;

#[test]
fn a_timer_that_is_restarted_forever_may_never_fire() {
    for (start, codes) in [
        ("start search after 2s", &["V0752"][..]),
        ("stop search; start search", &["V0752"]),
        ("start search", &[]),
        ("if !stale { start search after 2s }", &[]),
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
        check(&text, &[]).assert_passes_with(codes);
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
    check(text, &[]).assert_passes_with(&["V0752"]);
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
        let report = window("> opened", clocks);
        report.assert_passes_with(&["V0753"]);
        report.assert_says("`tick: 2s`");
    }
    window("> opened", "clocks(tick: 4s)").assert_passes_with(&[]);
    window(">= opened + 4s", "clocks").assert_passes_with(&[]);
}
