//! What a pass says has never happened.

use crate::{Folder, verdic};

/// The notes on what never happened in the first check of a program, which has to pass.
fn notes_with(program: &str, flags: &[&str]) -> Vec<String> {
    let folder = Folder::new();
    let file = folder.file("a.verdi", program);
    let ended = verdic(&[&["check", &file, "--json"], flags].concat());
    assert_eq!(ended.code, 0, "{program}\n{}{}", ended.out, ended.err);
    let json = ended.json();
    let notes = json["checks"][0]["notes"].as_array().expect("a check has notes");
    let texts = notes.iter().filter_map(|note| note.as_str());
    texts
        .filter(|text| text.contains(") never ") || text.contains("` never ") || text.contains("overlapped"))
        .map(str::to_owned)
        .collect()
}

/// The notes for a check of the system `S`, on which both engines have to agree.
#[track_caller]
fn assert_notes(system: &str, check: &str, expected: &[&str]) {
    let program = format!("{system}\ncheck \"it\" {check}\n");
    for engine in ["jit", "interp"] {
        assert_eq!(notes_with(&program, &["--engine", engine]), expected, "{check} with {engine}");
    }
}

const NO_TIMERS: &str = ": `async` fires no timers; use `under timed`";

const REGISTERS: &str = "system Atomic {
  node Desk {
    input Take
    output Ticket(n: int)
    state next: int = 0
    on input Take { output Ticket(next); next := (next + 1) % 3 }
  }
}
system Slow {
  node Desk {
    input Take
    output Ticket(n: int)
    state next: int = 0
    on input Take { yield; output Ticket(next); next := (next + 1) % 3 }
  }
}";

#[test]
fn operations_that_never_overlap_are_noted() {
    let check = |clauses: &str| format!("Slow {{ under async; linearizable as Atomic; {clauses} }}");
    assert_notes(REGISTERS, &check(""), &["no operations overlapped: there is one caller; add `clients 2`"]);
    assert_notes(
        REGISTERS,
        &check("clients 2; bound input <= 1"),
        &["no operations overlapped; a larger `bound input` may change that"],
    );
    assert_notes(REGISTERS, &check("clients 2"), &[]);
    assert_notes(REGISTERS, &check("clients 1"), &[]);
}

const BILLING: &str = "use std.services.{Broker}
system Billing {
  node Orders = Broker<int>(ordered: false, redeliver_after: 5s)
  node Shop { on start { await Orders.Publish(1) } }
  node Cashier {
    on start {
      let order = await Orders.Receive
      await Orders.Acknowledge(order)
    }
  }
}";

#[test]
fn a_timer_of_the_library_that_never_fires_is_noted() {
    let never = "`on timeout redeliver` of `Orders` never ran";
    assert_notes(BILLING, "Billing { under async }", &[&format!("{never}{NO_TIMERS}")]);
    assert_notes(
        BILLING,
        "Billing { under flaky; without drop; clocks(delay: 1s) }",
        &[&format!("{never}; a longer `delay` may change that")],
    );
    assert_notes(BILLING, "Billing { under flaky; without drop }", &[]);
    assert_notes(BILLING, "Billing { under flaky; without drop; without timeout }", &[]);
}

const WAITS: &str = "system Waits(careful: bool, open: bool) {
  node Door {
    state is_open: bool = open
    on call Enter when is_open { }
    on call Look: bool { is_open }
  }
  node Guest {
    on start {
      if careful { yield }
      let seen = await Door.Look within 3s
      if seen == Some(false) { await Door.Enter }
    }
  }
}";

#[test]
fn waits_say_what_they_never_did() {
    let look = "`await Door.Look within 3s` (line 10) never timed out";
    let enter = "`await Door.Enter` (line 11) never";
    let check = |open: bool, clauses: &str| format!("Waits(careful: false, open: {open}) {{ {clauses} }}");
    assert_notes(WAITS, &check(true, "under flaky"), &[&format!("{enter} began")]);
    assert_notes(WAITS, &check(false, "under flaky"), &[&format!("{enter} ended")]);
    assert_notes(WAITS, &check(false, "under flaky; without timeout"), &[&format!("{enter} ended")]);
    assert_notes(
        WAITS,
        &check(false, "under async"),
        &[&format!("{look}{NO_TIMERS}"), &format!("{enter} ended")],
    );
}

#[test]
fn a_wait_that_never_ends_is_named_before_those_that_never_begin() {
    let program = "system Stuck {
      node App {
        state n: int = 0
        on start {
          if n == 1 { yield }
          await until n == 2
        }
      }
    }";
    let note = "`await until n == 2` (line 6) never ended, `yield` (line 5) never began";
    assert_notes(program, "Stuck { under async }", &[note]);
}

#[test]
fn a_transformer_that_keeps_timeouts_from_its_subject_is_noted() {
    let program = "transformer plain(S: system) from async to async {
      message W(body: S.Message)
      node for S.Node {
        on start { emit(inner.start()) }
        on message W(body) from src { emit(inner.message(body, src)) }
        proc emit(effects: S.Effects) { for (body, dst) in effects.sends { send W(body) to dst } }
      }
    }
    system Adder {
      message Add
      node Sender {
        timer again after 1s
        on start { send Add to Counter; start again }
        on timeout again { send Add to Counter }
      }
      node Counter {
        state total: int = 0
        on message Add { yield; total += 1 }
      }
    }";
    let note = "`yield` (line 18) never ended, the timer `again` of `Sender` never had an effect: \
                the transformer needs `on timeout inner t`";
    assert_notes(program, "plain(Adder) { under flaky }", &[note]);
}

const SHOP: &str = "system Shop(refunds: bool = false, returns: int = 1, late: int = 9) {
  message Buy | Refund | Recover | Sold
  node Server {
    state sold: int = 0
    on message Buy from c: Client when sold < 2 { sold += 1; send Sold to c }
    on message Refund { sold := 0 }
    on message Recover { sold := 1 }
    on reboot { send Recover to Server }
  }
  node Client[2] {
    input Order | Return | Undo
    state orders: int = 0
    state returned: int = 0
    on input Order when orders < 1 { orders += 1; send Buy to Server }
    on input Return when returned < returns && orders >= late { returned += 1; send Refund to Server }
    on input Undo when refunds { send Refund to Server }
    on message Sold { }
  }
}
network picky extends async {
  var broken: bool = false
  rule lose(p in packets) when broken { packets.remove(p) }
  rule damage(n in nodes) when packets.len() > 5 { broken := true }
}";

const RETURN: &str = "`on input Return` of `Client` (line 15) never ran";

#[test]
fn a_handler_that_never_ran_is_noted_without_its_consequences() {
    assert_notes(SHOP, "Shop { under async }", &[RETURN]);
    assert_notes(SHOP, "Shop(late: 1) { under async }", &[]);
}

#[test]
fn what_a_check_excludes_is_not_noted() {
    for check in [
        "Shop { under async; only Order }",
        "Shop { under async; bound input Return <= 0 }",
        "Shop(returns: 0) { under async }",
        "Shop(late: 1) { under crash; without duplicate; without crash }",
        "Shop(late: 1) { under picky; without damage }",
    ] {
        assert_notes(SHOP, check, &[]);
    }
}

#[test]
fn faults_that_never_fire_are_noted() {
    let note = "the rule `lose` never fired, the rule `damage` never fired";
    assert_notes(SHOP, "Shop(late: 1) { under picky }", &[note]);
}

#[test]
fn every_complete_search_has_the_note_and_no_other_does() {
    let program = format!("{SHOP}\ncheck \"it\" Shop {{ under flaky }}");
    let folder = Folder::new();
    let (disk, saved) = (folder.path("."), folder.path("saved"));
    for flags in [
        &["--workers", "1"][..],
        &["--workers", "4"],
        &["--reduce"],
        &["--symmetry", "auto"],
        &["--collapse", "drops"],
        &["--collapse", "dead"],
        &["--symbolic", "on"],
        &["--search", "dfs"],
        &["--disk", &disk],
    ] {
        assert_eq!(notes_with(&program, flags), [RETURN], "{flags:?}");
    }
    assert!(notes_with(&program, &["--search", "random", "--runs", "5"]).is_empty());

    let file = folder.file("a.verdi", &program);
    let stopped = verdic(&["check", &file, "--max-worlds", "5", "--checkpoint", &saved]);
    let resumed = verdic(&["check", &file, "--resume", &saved]);
    assert_eq!((stopped.code, resumed.code), (3, 0), "{}{}", stopped.err, resumed.err);
    assert!(
        !stopped.out.contains("never") && !resumed.out.contains("never"),
        "{}{}",
        stopped.out,
        resumed.out
    );
}

/// The handlers are compiled long before the count gets to the one that runs last.
#[test]
fn compiled_code_records_what_it_runs() {
    let counter = "system Counter(goal: int) {
      node Server {
        input Up | Finish
        state n: int = 0
        on input Up when n < 1000 { n += 1 }
        on input Finish when n == goal { n := 0 }
      }
    }";
    assert_notes(counter, "Counter(1000) { under async }", &[]);
    assert_notes(
        counter,
        "Counter(1001) { under async }",
        &["`on input Finish` of `Server` (line 6) never ran"],
    );
}

#[test]
fn a_table_has_a_line_for_a_note() {
    let folder = Folder::new();
    let file = folder
        .file("a.verdi", format!("{SHOP}\ncheck \"it\" Shop(late: n) for n in [1, 9] {{ under async }}"));
    let ended = verdic(&["check", &file]);
    assert!(ended.out.contains(&format!("  note (n: 9): {RETURN}\n")), "{}", ended.out);
    assert!(!ended.out.contains("to repeat:"), "no report follows the table: {}", ended.out);
}

#[test]
fn a_property_that_no_check_claims_is_warned_of() {
    let warns = |checks: &[&str]| {
        let checks = checks.iter().enumerate().map(|(at, clauses)| {
            format!("check \"{at}\" Counter {{ under async; bound input <= 4; {clauses} }}\n")
        });
        let folder = Folder::new();
        let file = folder.file("a.verdi", format!("{}{}", crate::COUNTER, checks.collect::<String>()));
        verdic(&["check", &file, "--check", "0"]).err.contains("warning[V0737]: no check claims `low`")
    };
    assert!(warns(&["holds high, far"]));
    assert!(!warns(&["holds high, far", "violates low"]), "a check that was not selected claims it");
    assert!(!warns(&["holds high, far", ""]), "a check that names no property claims all");
    assert!(!warns(&["violates low"]), "nothing passes");
}
