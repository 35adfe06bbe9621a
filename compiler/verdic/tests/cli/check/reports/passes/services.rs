use super::check;
use crate::{Folder, verdic};

/// A service that may lose a write if it is strict, and a check of it.
const STORE: &str = "use std.transformers.{logged}
node Store(strict: bool = true) {
  state is_lost: bool = false
  on call Put {
    if strict {
      choose loses in [false, true]
      is_lost := loses
    }
  }
}
system Shop(harsh: bool) {
  node Db = Store(strict: harsh)
  node App { on start { await Db.Put } }
  invariant kept: !Db.is_lost
}
check \"shop\" Shop(false) { under async; holds kept }";

const LENIENT: &str = "strict: false for Db";

#[test]
fn a_pass_names_the_service_that_is_not_strict() {
    check(STORE, &[]).assert_gives(&["bounded"], LENIENT);
    check(&STORE.replace("strict: harsh", "false"), &[]).assert_gives(&["bounded"], LENIENT);
    check(&STORE.replace("Shop(false)", "logged(Shop(false))"), &[]).assert_gives(&["bounded"], LENIENT);

    let strict = STORE.replace("Shop(false)", "Shop(true)");
    assert_eq!(check(&strict, &[]).verdicts(), ["violated"]);
    check(&strict, &["--system", "Shop(false)"]).assert_gives(&["bounded"], LENIENT);

    let both = STORE.replace("Shop(false)", "Shop(harsh) for harsh in [false, true]");
    assert_eq!(check(&both.replace("is_lost := loses", ""), &[]).verdicts(), ["bounded", "exhaustive"]);
}

#[test]
fn a_parameter_that_is_false_by_default_limits_no_verdict() {
    assert_eq!(check(&STORE.replace("bool = true", "bool = false"), &[]).verdicts(), ["exhaustive"]);
}

#[test]
fn reports_ladders_and_proofs_name_the_service_that_is_not_strict() {
    let folder = Folder::new();
    let file = folder.file("a.verdi", STORE);
    for (command, phrase) in [
        (&["check", &file][..], "holds within strict: false for Db"),
        (&["check", &file, "--ladder", "--max-worlds", "500"], "holds within strict: false for Db"),
        (&["prove", &file], "assume `strict: false` for `Db`"),
    ] {
        let report = verdic(command).out.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(report.contains(phrase), "{report}");
    }
}

#[test]
fn a_proof_for_all_arguments_covers_the_strict_service_too() {
    let folder = Folder::new();
    let report = verdic(&["prove", &folder.file("a.verdi", STORE.replace("is_lost := loses", ""))]).out;
    assert!(report.contains("proved") && !report.contains("strict"), "{report}");
}

#[test]
fn a_loop_that_locks_the_rows_of_a_query_needs_an_order() {
    for (head, statement, codes) in [
        ("(key, _) in found", "await Db.Write(t, key, 1)", &["V0755"][..]),
        ("key in found.keys()", "await save(t, key)", &["V0755"]),
        ("key in [key for key in found.keys()]", "await save(t, key)", &[]),
        ("(key, _) in found", "await Db.Read(t, key)", &[]),
    ] {
        let text = format!(
            "use std.services.{{Database, Isolation, Reply, Transaction}}
             system Jobs {{
               node Db = Database<int, int>(ReadCommitted, initial: map[1: 0, 2: 0])
               node Job[2] {{
                 on start {{
                   let t = await Db.Begin
                   let Ok(found) = await Db.Scan(t) else {{ return }}
                   for {head} {{ {statement} }}
                   await Db.Commit(t)
                 }}
                 proc save(t: Transaction, key: int) {{ await Db.Write(t, key, 1) }}
               }}
               invariant same: Db.rows[1] == Db.rows[2]
             }}
             check \"jobs\" Jobs {{ under async }}"
        );
        check(&text, &[]).assert_passes_with(codes);
    }
}

/// The report of a check that is violated.
fn failure(text: &str) -> String {
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("a.verdi", text)]).out;
    assert!(report.contains("violated"), "{report}");
    report.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_run_that_serves_an_abandoned_receive_names_the_cure() {
    let text = "use std.services.{Broker}
    system Polling {
      node Queue = Broker<int>(ordered: true)
      node Worker {
        state has_job: bool = false
        on start { has_job := await Queue.Receive within 1s != None; await Queue.Publish(1) }
      }
      invariant nothing_is_taken: Queue.received.is_empty()
    }
    check \"poll\" Polling { under timed }";
    assert!(failure(text).contains("use `TryReceive`"));

    let patient = text.replace(
        "has_job := await Queue.Receive within 1s != None; await Queue.Publish(1)",
        "await Queue.Publish(1); await Queue.Receive",
    );
    assert!(!failure(&patient).contains("TryReceive"));
}

#[test]
fn connections_that_no_client_uses_add_no_worlds() {
    let worlds = |connections: u32| {
        let text = format!(
            "use std.services.{{Database, Isolation}}
             system Sweeping {{
               node Db = Database<int, int>(ReadCommitted, connections: {connections}, initial: map[1: 0, 2: 1])
               node Sweeper[3] {{
                 on start {{
                   loop {{
                     let t = await Db.Begin
                     await Db.DeleteWhere(t, fn(_, life) {{ life == 0 }})
                     await Db.Commit(t)
                   }}
                 }}
               }}
               invariant keeps_new: 2 in Db.rows
             }}
             check \"sweeps\" Sweeping {{ under timed }}"
        );
        let folder = Folder::new();
        let report = verdic(&["check", &folder.file("a.verdi", text)]).out;
        assert!(report.contains("exhaustive"), "{report}");
        report.lines().find(|line| line.contains(" worlds ")).expect("it counts them").to_owned()
    };

    assert_eq!(worlds(1), worlds(10));
}

#[test]
fn a_search_that_grows_behind_an_unended_transaction_names_its_begin() {
    let text = "use std.services.{Database, Isolation}
    system Leak {
      node Db = Database<int, int>(ReadCommitted)
      node App {
        input Go
        on input Go { await Db.Write(await Db.Begin, 0, 1) }
      }
      invariant empty: Db.rows.is_empty()
    }
    check \"leak\" Leak { under async }";
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("a.verdi", text), "--max-worlds", "2000"]).out;
    assert!(report.contains("`Begin` packets (line 6)"), "{report}");
}

#[test]
fn emit_warns_that_a_caller_must_restart_to_be_noticed() {
    let text = "system Presence {
      node Server {
        state online: Set<Node> = set[]
        on call Hello from c { if !is_down(c) { online.insert(c) } }
        on down c { online.remove(c) }
      }
      node Client { on start { await Server.Hello } }
    }";
    let folder = Folder::new();
    let file = folder.file("a.verdi", text);
    let emitted =
        verdic(&["emit", &file, "--system", "Presence", "--out", &file.replace("a.verdi", "presence")]);
    assert!(emitted.err.contains("V0767"), "{}", emitted.err);
}

#[test]
fn a_network_that_keeps_packets_gets_a_note_on_how_crashes_are_noticed() {
    let text = "network holding extends restarts {
      var held: Set<Packet> = set[]
      rule hold(p in packets) when held.is_empty() { packets.remove(p); held.insert(p) }
      fair rule release(p in held) { held.remove(p); packets.add(p) }
    }
    system Presence {
      node Server {
        state online: Set<Node> = set[]
        on call Hello from c { if !is_down(c) { online.insert(c) } }
        on down c { online.remove(c) }
      }
      node Client { on start { await Server.Hello } }
      invariant few: Server.online.len() <= 1
    }
    check \"held\" Presence { under holding; bound crash <= 1; holds few }";
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("a.verdi", text)]).out;
    assert!(report.contains("`holding` keeps or makes packets"), "{report}");
}
