use super::check;

#[test]
fn steps_that_would_hide_a_deadlock_leave_it_undecided() {
    let locks = |clauses: &str| {
        let text = format!(
            "system Locks {{
               node Lock {{ state held: bool = false; on call Take when !held {{ held := true }} }}
               node Worker {{ on start {{ await Lock.Take; await Lock.Take }} }}
             }}
             check \"locks\" Locks {{ {clauses}; deadlock free }}"
        );
        check(&text, &[])
    };

    locks("under restarts").assert_gives(&["inconclusive"], "leave crashes out of the check");
    locks("under duplicating; ordered Take").assert_gives(&["inconclusive"], "add `bound duplicate <= 1`");
    for clauses in
        ["under restarts; without crash", "under duplicating", "under busy; without drop", "under busy"]
    {
        assert_eq!(locks(clauses).verdicts(), ["violated"], "{clauses}");
    }
}

#[test]
fn a_world_in_which_all_threads_hang_is_no_pass() {
    let text = "system Counted {
      node Desk {
        input Ask | Look
        state asks: int = 0
        state is_held: bool = false
        on input Ask { asks += 1; await until !is_held; is_held := true; await until !is_held }
        on input Look { LOOK }
      }
    }
    check \"counted\" Counted { under async; bound input <= 2; deadlock free }";

    let hanging = text.replace("LOOK", "asks += 1");
    check(&hanging, &[]).assert_gives(&["inconclusive"], "all threads can hang");
    check(&hanging, &["--ladder"]).assert_says("all threads can hang");
    check(&text.replace("LOOK", "yield"), &[]).assert_passes_with(&["V0751"]);
}

#[test]
fn a_world_with_too_many_successors_is_not_assumed_to_be_live() {
    let text = "system Lease {
      node Holder {
        input Pause
        output Expired
        state is_open: bool = false
        timer renew
        timer expire
        on start { start renew after 1s; start expire after 3s }
        on timeout renew { start renew after 1s; start expire after 3s }
        on timeout expire { output Expired; start expire after 3s }
        on input Pause { yield; start renew after 1s; await until is_open }
      }
    }
    check \"lease\" Lease { under timed; clocks(late: 0s); bound input <= 2; deadlock free }";
    check(text, &[]).assert_gives(&["inconclusive"], "may be a deadlock");

    // Without the `yield`, the search ahead sees that pauses let the lease expire. Their threads still hang.
    check(&text.replace("yield; ", ""), &[]).assert_gives(&["inconclusive"], "all threads can hang");
}

#[test]
fn a_network_that_waits_for_more_packets_causes_no_deadlock() {
    let text = "system Relay {
      node Front { input Ask; on start { await until false }; on input Ask { await Back.Pass } }
      node Back { on call Pass {} }
    }
    network batching extends async { restrict deliver(p) when packets.len() >= 4 }
    check \"batches\" Relay { under batching; bound input <= 1; deadlock free }";
    check(text, &[]).assert_gives(&["inconclusive"], "all threads can hang");
    check(&text.replace("<= 1", "<= 4"), &[]).assert_passes_with(&["V0751"]);
}
