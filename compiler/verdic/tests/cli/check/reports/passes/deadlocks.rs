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
}
