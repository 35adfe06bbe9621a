use super::check;
use crate::{Folder, verdic};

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
