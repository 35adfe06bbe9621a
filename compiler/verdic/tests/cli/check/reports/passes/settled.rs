use super::check;
use crate::{Folder, verdic};

/// A mailer that forwards each letter after a pause, beside a heartbeat. Its outbox counts a letter as
/// `weight`.
fn mailer(weight: u32, claim: &str, clauses: &str) -> String {
    format!(
        "system Mailer {{
           node Outbox {{ state sent: int = 0; on call Post {{ sent += {weight} }}; on call Ping {{}} }}
           node App {{
             input Write
             state written: int = 0
             on start {{ loop {{ sleep 1s; await Outbox.Ping }} }}
             on input Write {{ written += 1; sleep 1s; await Outbox.Post }}
           }}
           {claim}
         }}
         check \"mailer\" Mailer {{ under timed; bound input <= 2; {clauses} }}"
    )
}

const ALL_SENT: &str = "invariant all_sent: settled ==> Outbox.sent == App.written";

#[test]
#[ignore = "long"]
fn work_is_finished_although_a_heartbeat_goes_on() {
    for clauses in ["", "reduce", "clocks", "clocks(late: 0s, delay: 1s)", "clocks; bound tick <= 6"] {
        for flags in [&[][..], &["--engine", "interp"], &["--search", "dfs"]] {
            check(&mailer(1, ALL_SENT, clauses), flags).assert_passes_with(&[]);
            assert_eq!(check(&mailer(0, ALL_SENT, clauses), flags).verdicts(), ["violated"], "{clauses}");
        }
    }
}

#[test]
fn a_replay_tells_whether_its_worlds_are_settled() {
    for clauses in ["", "clocks"] {
        let folder = Folder::new();
        let run = folder.path("run.json");
        check(&mailer(0, ALL_SENT, clauses), &["--out", &run]);
        assert_eq!(check(&mailer(0, ALL_SENT, clauses), &["--replay", &run]).verdicts(), ["violated"]);
        check(&mailer(1, ALL_SENT, clauses), &["--replay", &run]).assert_passes_with(&[]);
    }
}

#[test]
fn a_random_run_judges_the_worlds_in_which_nothing_is_left_to_do() {
    let folder = Folder::new();
    for (weight, code) in [(0, 1), (1, 0)] {
        let text = mailer(weight, ALL_SENT, "").replace("loop { sleep 1s; await Outbox.Ping }", "");
        assert_eq!(verdic(&["run", &folder.file("a.verdi", text)]).code, code);
    }
}

#[test]
#[ignore = "long"]
fn a_restart_that_a_short_search_cannot_judge_leaves_the_claim_undecided() {
    let text = "system Editor {
      node Page {
        state is_warm: bool = false
        state is_saved: bool = false
        timer warm after 100h
        timer edit every 1s
        timer flush
        on start { start warm }
        on timeout warm { is_warm := true }
        on timeout edit { if is_warm { start flush after 3s } }
        on timeout flush { is_saved := true }
      }
      invariant saves: settled ==> Page.is_saved
    }
    check \"editor\" Editor { under timed }";
    check(text, &[]).assert_gives(&["inconclusive"], "it may need `flush` to fire");
}
