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
fn work_is_finished_although_a_heartbeat_goes_on() {
    for clauses in ["", "reduce", "clocks", "clocks(late: 0s, delay: 1s)", "clocks; bound tick <= 6"] {
        for flags in [&[][..], &["--engine", "interp"], &["--search", "dfs"]] {
            check(&mailer(1, ALL_SENT, clauses), flags).assert_passes_with(&[]);
            assert_eq!(check(&mailer(0, ALL_SENT, clauses), flags).verdicts(), ["violated"], "{clauses}");
        }
    }
}

#[test]
fn reaches_looks_only_at_settled_worlds() {
    let behind = "reaches behind: settled && Outbox.sent < App.written";
    assert_eq!(check(&mailer(1, "", behind), &[]).verdicts(), ["unreached"]);
    assert_eq!(check(&mailer(0, "", behind), &[]).verdicts(), ["reached"]);
}

#[test]
fn a_claim_is_evaluated_only_in_settled_worlds() {
    let claim = "invariant ratio: settled && App.written > 0 ==> App.written / Outbox.sent == 1";
    check(&mailer(1, claim, ""), &[]).assert_passes_with(&[]);
    assert_eq!(check(&mailer(0, claim, ""), &[]).verdicts(), ["inconclusive", "violated"]);

    let vacuous = "invariant late: settled && Outbox.sent < App.written ==> App.written == 9";
    check(&mailer(1, vacuous, ""), &[]).assert_passes_with(&["V0730"]);
}

#[test]
fn the_warning_names_what_keeps_worlds_from_settling() {
    for (clause, name) in
        [("bound timeout <= 3", "timeout <= 3"), ("constraint Outbox.sent == 0", "constraint")]
    {
        let report = check(&mailer(2, ALL_SENT, clause), &["--coverage"]);
        report.assert_passes_with(&["V0730"]);
        report.assert_says(&format!("would still take is prevented by {name}"));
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
fn the_word_must_restrict_a_whole_claim() {
    for claim in [
        "invariant i: settled",
        "invariant i: !settled ==> App.written > 0",
        "invariant i: App.written > 0 ==> settled",
        "invariant i: App.written < 9 && (settled ==> Outbox.sent < 9)",
        "inductive invariant i: settled ==> Outbox.sent < 9",
        "liveness l: eventually settled",
        "fn done(): bool { settled }",
    ] {
        assert_eq!(check(&mailer(1, claim, ""), &[]).codes(), ["V0424"], "{claim}");
    }
    let quantified = "invariant i: forall n in [1, 2]: App.written == n && (settled) ==> Outbox.sent == n";
    check(&mailer(1, quantified, ""), &[]).assert_passes_with(&[]);
}

#[test]
fn a_declared_name_hides_the_word() {
    let text = format!("let settled = true\n{}", mailer(1, ALL_SENT, ""));
    assert_eq!(check(&text, &[]).verdicts(), ["violated"]);
}

#[test]
fn proofs_and_tests_refuse_it() {
    check(&mailer(1, ALL_SENT, "proves all_sent"), &[]).assert_says("says `settled`, so it cannot be proved");

    let text = mailer(1, ALL_SENT, "");
    let test = format!("{text}\ntest \"t\" for Mailer under timed {{ expect settled }}");
    assert_eq!(check(&test, &[]).codes(), ["V0424"]);

    let folder = Folder::new();
    let proof = verdic(&["prove", &folder.file("a.verdi", text)]);
    assert!(proof.code != 0 && proof.says("`settled`"), "{}{}", proof.out, proof.err);
}

#[test]
fn no_other_check_and_no_ladder_hides_that_nothing_settles() {
    let bounded = mailer(0, ALL_SENT, "bound timeout <= 3");
    let both =
        format!("{bounded}\ncheck \"bug\" Mailer {{ under timed; bound input <= 1; violates all_sent }}");
    check(&both, &[]).assert_passes_with(&["V0730"]);
    check(&both, &[]).assert_says("runs that are cut short by timeout <= 3");

    let folder = Folder::new();
    let ladder = verdic(&["check", &folder.file("a.verdi", bounded.replace("<= 2", "<= 1")), "--ladder"]);
    assert!(ladder.says("some runs do not settle within timeout <= 3"), "{}", ladder.out);
}

#[test]
fn a_claim_that_needs_a_restarted_timer_is_undecided() {
    let text = "system Sliding {
      node Entry {
        state is_stale: bool = true
        timer expire after 5s
        on start { start expire }
        on call Touch { if is_stale && RENEWS { start expire after 5s } }
        on timeout expire { is_stale := false }
      }
      node Reader { timer poll every 1s; on timeout poll { await Entry.Touch } }
      invariant repaired: settled ==> !Entry.is_stale
    }
    check \"sliding\" Sliding { under timed }";
    check(&text.replace("RENEWS", "true"), &[])
        .assert_gives(&["inconclusive"], "add `clocks(delay: 1s, late: 0s)`");
    check(&text.replace("is_stale && RENEWS", "!is_stale"), &[]).assert_passes_with(&[]);
}

#[test]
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
