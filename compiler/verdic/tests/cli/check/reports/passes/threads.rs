use super::check;

/// Guests take a key and may hand it back, while a clock keeps chiming.
fn hotel(take: &str, after: &str, clauses: &str) -> String {
    format!(
        "system Hotel {{
           node Desk {{
             input Guest
             state has_key: bool = true
             state chimes: bool = false
             on start {{ loop {{ sleep 1s; chimes := !chimes }} }}
             on input Guest {{ {take}; has_key := false; yield; {after} }}
           }}
         }}
         check \"hotel\" Hotel {{ under timed; bound input <= 2; {clauses} }}"
    )
}

#[test]
fn a_thread_hangs_while_others_go_on() {
    for take in ["await until has_key", "while !has_key { sleep 1s; yield }"] {
        for clauses in ["deadlock free", "deadlock free; clocks"] {
            let report = check(&hotel(take, "", clauses), &[]);
            report.assert_passes_with(&["V0751"]);
            report.assert_says("input Guest at Desk");
            report.assert_says("input <= 2 allows");
            check(&hotel(take, "has_key := true", clauses), &[]).assert_passes_with(&[]);
        }
    }
    check(&hotel("await until has_key", "", "deadlock free; bound timeout <= 2"), &[])
        .assert_says("individual threads may hang");
    check(&hotel("await until has_key", "", ""), &[]).assert_passes_with(&[]);
}

#[test]
fn more_inputs_and_idle_workers_are_no_hang() {
    let text = "use std.services.{Broker}
    system Ferry {
      node Queue = Broker<int>(ordered: true)
      node Pier {
        input Board
        state aboard: int = 0
        on input Board { aboard += 1; await until aboard >= 4; await Queue.Publish(1) }
        on start { loop { await serve() } }
        proc serve() { await Queue.Acknowledge(await Queue.Receive) }
      }
    }
    check \"ferry\" Ferry { under timed; bound input <= 2; deadlock free }";
    check(text, &[]).assert_passes_with(&[]);
}

#[test]
fn neither_a_disconnect_nor_a_transformer_hides_a_hang() {
    let database = "use std.services.{Database, Isolation}
    system Ledger {
      node Db = Database<int, int>(ReadCommitted)
      node App {
        on start { loop { let t = await Db.Begin; await Db.Write(t, 5, 1); await Db.Put(5, 0); await Db.Rollback(t) } }
      }
    }
    check \"ledger\" Ledger { under timed; deadlock free }";
    check(database, &[]).assert_gives(&["inconclusive"], "V0751");
    check(&database.replace("Put(5", "Put(6"), &[]).assert_passes_with(&[]);

    let transformed = "system Gate {
      node Visitor { input Knock; on input Knock { await Guard.Enter } }
      node Guard { state open: bool = true; on call Enter when open { open := false } }
    }
    check \"gate\" seq_num(Gate) { under async; bound input <= 2; deadlock free }";
    check(transformed, &[]).assert_gives(&["inconclusive", "bounded", "bounded", "bounded"], "V0751");
}

#[test]
fn a_crash_ends_a_loop_that_nothing_starts_again() {
    let text = "system Poller {
      node Source { on call Poll {} }
      node App { on start { spawn poll() }; proc poll() { loop { await Source.Poll } } }
    }
    check \"poller\" Poller { under crash; without drop, duplicate; bound crash <= 1 }";
    for engine in ["jit", "interp"] {
        let flags = ["--engine", engine];
        check(text, &flags).assert_passes_with(&["V0750"]);
        check(&text.replace("; proc", "; on reboot { spawn poll() }; proc"), &flags).assert_passes_with(&[]);
        check(&text.replace("<= 1", "<= 1; bound crash App <= 0"), &flags).assert_passes_with(&[]);
    }
}

#[test]
fn a_job_hangs_at_a_lock_but_a_worker_idles_at_a_queue() {
    let text = "system Jobs {
      node Desk {
        state left: int = 1
        state returns: bool = false
        on call Take when left > 0 { left -= 1 }
        on call Finish { FINISH }
      }
      node Worker {
        timer job every 1s
        on timeout job { await Desk.Take; choose fails in [false, true]; if !fails { await Desk.Finish } }
      }
      node Health { state blinks: bool = false; timer beat every 1s; on timeout beat { blinks := !blinks } }
    }
    check \"jobs\" Jobs { under timed; deadlock free }";
    check(&text.replace("FINISH", "left += 1"), &[]).assert_gives(&["inconclusive"], "V0751");
    check(&text.replace("FINISH", "returns := true"), &[]).assert_passes_with(&[]);
}

#[test]
fn a_poller_does_not_hang() {
    let text = "system Polls {
      node Topic { on call Join {}; on call Beat: bool { true }; on call Fetch {} }
      node Worker { on start { loop { await Topic.Join; while await Topic.Beat { await Topic.Fetch } } } }
    }
    check \"polls\" Polls { under async; deadlock free }";
    check(text, &[]).assert_passes_with(&[]);
}

#[test]
fn a_loop_that_retries_one_event_is_no_worker() {
    let text = "system Upload {
      node Server { on call Save {} }
      node Client { BEGIN { spawn save() }; proc save() { loop { if await Server.Save within 1s != None { return } } } }
    }
    check \"retries\" Upload { under crash; without duplicate; bound input <= 1; bound crash <= 1; bound timeout <= 1 }";
    check(&text.replace("BEGIN", "input Submit; on input Submit"), &[]).assert_passes_with(&[]);
    check(&text.replace("BEGIN", "on start"), &[]).assert_passes_with(&["V0750"]);
}
