//! Habits from Python, TypeScript, Go and TLA+. Each gets advice, and following it gives the right verdict.

use crate::{Ended, Folder, verdic};
use verdi_sample::shard;

/// The statements in the place of `HERE` are meant to set `free` to 0.
const LOCKERS: &str = r#"use std.services.{Cache, Database, Isolation, Reply}
type Parcel(weight: int)
let limit = 3
system Lockers {
  node Db = Database<string, int>(ReadCommitted, initial: map["free": 1])
  node Redis = Cache<string, int>(evicts: false, counters: map[n: n for n in 0..=9])
  node Office {
    on call Find: Option<int> { Some(0) }
    on call Hold(days: int): int { days }
  }
  node Locker {
    state free: int = limit - 2
    state queue: List<int> = [1, 0]
    state parcels: List<Parcel> = [Parcel(1)]
    state owners: Map<int, int> = map[1: 0]
    on start {
      HERE
    }
  }
  invariant is_free: Locker.free != 0
}
check "a" Lockers { under async }
"#;

fn check(text: &str, options: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--width", "300"], options].concat())
}

fn in_handler(statements: &str) -> String {
    LOCKERS.replace("HERE", statements)
}

/// The errors and warnings of a program, apart from those about fields that a test does not need.
fn problems(text: &str) -> Vec<serde_json::Value> {
    let mut all = check(text, &["--json", "--only-types"]).json()["diagnostics"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    all.retain(|it| !it["message"].as_str().is_some_and(|message| message.ends_with("is never read")));
    all
}

#[track_caller]
fn assert_violated(text: &str) {
    assert_eq!(problems(text), Vec::<serde_json::Value>::new(), "{text}");
    let ended = check(text, &[]);
    assert!(
        ended.code == 1 && ended.out.contains("✗ violated") && !ended.out.contains("no_fault"),
        "{text}{}",
        ended.out
    );
}

/// Applies the fixes that are offered, of which there must be so many in a row.
#[track_caller]
fn assert_fixed(wrong: &str, rounds: usize) {
    let mut text = wrong.to_owned();
    for _ in 0..rounds {
        let found = problems(&text);
        let fix = &found.first().unwrap_or_else(|| panic!("nothing is reported in {text}"))["mend"];
        let offset = |end: &str| fix[end].as_u64().unwrap_or_else(|| panic!("no fix: {found:#?}")) as usize;
        text.replace_range(offset("start")..offset("end"), fix["text"].as_str().unwrap_or_default());
    }
    assert_violated(&text);
}

/// A wrong program gets one message with some advice. The right one is what that advises.
#[track_caller]
fn assert_advised(wrong: &str, advice: &str, right: &str) {
    let found = problems(wrong);
    let printed = check(wrong, &["--only-types"]).err;
    assert!(found.len() == 1 && printed.contains(advice), "{wrong}{printed}");
    assert_violated(right);
}

#[test]
fn the_offered_fixes_of_statements_give_the_right_verdict() {
    for statements in shard([
        "free := await Office.Hold(days=0)",
        "for door, owner in owners { free := door * owner }",
        "if queue { free := 0 }",
        "queue.clear(); if !queue { free := 0 }",
        "if await Office.Find { free := 0 }",
        "if !owners.get(7) { free := 0 }",
        "if free { free := 0 }",
        "queue.reverse(); free := queue[0]",
        "free - 1",
        "free := await Office.Find ?? 5",
        "free--; queue.clear()",
        "for { free := await Office.Hold(0) }",
        "for free > 0 { free := await Office.Hold(0) }",
        "for i := 0; i < 1; i++ { free := i }",
        "for (let i = 0; i <= 0; i++) { free := i }",
        "for _, n := range queue { free := n }",
        "for i := range 1 { free := i }",
        "let n = 1; n -= 1; free := n",
        "let t = await Db.Begin; if await Db.Get(t, \"free\") == Ok(Some(1)) { free := 0 }",
        "free := await Office.hold(0)",
        "free := free // 2",
        "free := free // limit",
        "for n in 1..2 { free := 2 - n }",
        "for n in 1..1 { free := 1 - n }",
        "free--\nassert free == 0",
        "choose n in 0..1; free := 1 - n",
        "free := 3; for _ in 1..limit { free -= 1 }",
        "if 1 > free // 2 {\nfree := 0\n}",
    ]) {
        assert_fixed(&in_handler(statements), 1);
    }
    assert_fixed(&in_handler("for door, owner in owners.items() { free := door * owner }"), 2);
}

#[test]
fn the_offered_fixes_of_declarations_give_the_right_verdict() {
    let right = in_handler("free := 0");
    for (own, foreign) in shard([
        ("type Parcel(weight: int)", "type Parcel struct { weight int }"),
        ("{Cache,", "{Redis,"),
        ("{Cache, Database,", "{Cache, Postgres,"),
        ("state queue: List<int>", "state queue: []int"),
        ("state owners: Map<int, int>", "state owners: map[int]int"),
        ("initial: map[\"free\": 1]", "initial: {\"free\": 1}"),
        ("Locker.free != 0", "[](Locker.free != 0)"),
        ("Hold(days: int)", "Hold(days int)"),
        ("Locker.free != 0", "free != 0"),
        ("Locker.free != 0", "always Locker.free != 0"),
        ("Locker.free != 0", "eventually Locker.free == 1"),
        ("Locker.free != 0", "exists n in [0, 1]: n == 0 ==> Locker.free != 0"),
    ]) {
        let wrong = right.replace(own, foreign);
        assert_fixed(&wrong, 1);
    }
    for (product, service) in [("Kafka", "`Log`"), ("S3", "`ObjectStore`"), ("SQS", "`Broker`")] {
        let printed = check(&format!("use std.services.{{{product}}}"), &[]).err;
        assert!(printed.contains(service), "{printed}");
    }
}

#[test]
fn the_advice_for_copies_leads_to_the_original() {
    let right = "for i in 0..parcels.len() { parcels[i].weight := 0 }; free := parcels[0].weight";
    for (wrong, advice) in shard([
        ("for parcel in parcels { parcel.weight := 0 }", "change `parcels[i].weight`"),
        ("let parcel = parcels[0]; parcel.weight := 0", "write `parcels[0].weight`"),
        ("var parcel = parcels[0]; parcel.weight := 0; free := parcel.weight + 1", "never stored"),
        ("if parcels.first() is Some(parcel) { parcel.weight := 0 }", "where it is stored"),
        ("for parcel in parcels { var parcel = parcel; parcel.weight -= 1 }", "nothing reads `parcel`"),
        (
            "var items = queue; for n in 0..3 { if items.len() < 3 { items.push(n) } }",
            "nothing reads `items`",
        ),
    ]) {
        assert_advised(&in_handler(wrong), advice, &in_handler(right));
    }

    let with_proc =
        |proc: &str, call: &str| in_handler(call).replace("    on start", &format!("{proc}\non start"));
    assert_advised(
        &with_proc("proc empty(items: List<int>) { items.clear() }", "empty(queue)"),
        "the caller would not see",
        &with_proc("proc empty() { queue.clear() }", "empty(); free := queue.len()"),
    );
    assert_advised(
        &with_proc("proc keep(free: int) { free := free }", "keep(0)"),
        "such as `new_free`",
        &with_proc("proc keep(new_free: int) { free := new_free }", "keep(0)"),
    );
}

#[test]
fn the_advice_for_foreign_ideas_can_be_followed() {
    let lock = "await until queue.len() == 2; free := 0";
    let found = "if await Office.Find is Some(n) { free := n }";
    let read =
        "let t = await Db.Begin; let Ok(Some(n)) = await Db.Read(t, \"free\") else { return }; free := n - 1";
    for (wrong, advice, right) in shard([
        ("with lock { free -= 1 }", "await until !locked", lock),
        ("select { case <-done: return }", "await until a || b", lock),
        ("let job = <-jobs", "await until jobs is [job, ..]", "await until queue is [_, job]; free := job"),
        ("free := (await Office.Find)?.days", "is Some(x)", found),
        ("door, err := await Office.Find", "let door = await Office.Find", found),
        ("Office.send(1)", "`send Message(…) to Node`", found),
        ("door := await Office.Find; free := door.or(1)", "let door = …", found),
        (
            "let owner, ok = owners[1]",
            "owners.get(1) is Some(owner)",
            "if owners.get(1) is Some(n) { free := n }",
        ),
        ("defer Office.Hold(0)", "on each path", "free := await Office.Hold(0)"),
        ("free := Date.now()", "`clocks`", "free := 0"),
        ("await Promise.all([Office.Find, Office.Hold(1)])", "`spawn`", found),
        ("let free = 0; await Office.Hold(free)", "which nothing ever changes", "free := 0"),
        ("await Redis.Set(\"n\", 1, ttl: 30s)", "SetFor", "await Redis.SetFor(\"n\", 1, 30s); free := 0"),
        ("let t = await Db.Begin; await t.Read(\"free\")", "an argument of the database's calls", read),
        (
            "let t = await Db.Begin; if !await Db.Write(t, \"n\", 0) { await Db.Rollback(t) }",
            "never committed",
            read,
        ),
        (
            "let t = await Db.Begin; if free > 0 { await Db.Write(t, \"n\", 0); return }; await Db.Commit(t)",
            "never committed",
            read,
        ),
        ("let free = 0", "write `free := …`", "free := 0"),
        (
            "if owners.get(1) is Some(limit) { free := 0 }",
            "given == limit",
            "if owners.get(1) is Some(n) && n < limit { free := 0 }",
        ),
        (
            "let t = await Db.Begin; free := await Db.Read(t, \"free\") - 1",
            "let Ok(Some(n)) = await Db.Read(t, \"free\") else",
            read,
        ),
        (
            "let t = await Db.Begin; if await Db.Read(t, \"free\") == None { free := 0 }",
            "let Ok(Some(n)) =",
            read,
        ),
        ("await Db.Query(\"SELECT 1\")", "`Read(t, key)`", read),
        ("await Db.Read(\"free\")", "takes a transaction", read),
        ("await Redis.Incr(\"n\")", "`Increment(key, 1)`", "free -= await Redis.Increment(\"n\", 1)"),
        ("await Redis.SetNX(\"n\", 1)", "SetIfAbsent", "if await Redis.SetIfAbsent(\"n\", 1) { free := 0 }"),
        ("await Redis.LPush(\"jobs\", 1)", "A node of your own", "free := 0"),
        (
            "await Redis.Set(\"lock:{free}\", 1)",
            "use `free` itself as the key",
            "owners[free] := 0; free := owners[free]",
        ),
        (
            "let t = await Db.Begin; await Db.Write(t, \"free\", 0)",
            "`await Db.Commit(t)`",
            "let t = await Db.Begin; await Db.Write(t, \"free\", 0); await Db.Commit(t); free := (await Db.Get(\"free\")).or(1)",
        ),
    ]) {
        assert_advised(&in_handler(wrong), advice, &in_handler(right));
    }

    let right = in_handler("free := 0");
    for (own, foreign, advice) in [
        ("List<int> = [1, 0]", "chan int", "a channel is a field"),
        ("List<int> = [1, 0]", "Mutex = []", "await until !locked"),
        ("Locker.free != 0", "Redis.Get(\"n\") == None", "`Redis.entries.get(key)`"),
        ("node Locker {", "node Locker[2] {", "these are several nodes"),
        ("under async", "under async; fair Open", "fair already"),
        (
            "Locker.free != 0",
            "Db.table.is_empty()",
            "it has `rows`, `sequence`, `session_locks` and `index`\n",
        ),
    ] {
        assert_advised(&right.replace(own, foreign), advice, &right);
    }
}

#[test]
fn what_only_looks_like_a_mistake_gets_no_warning() {
    for statements in shard([
        "var tries = 0; while tries < 2 { tries += 1; free := await Office.Hold(0) }",
        "var last = 1; for n in queue { free := last * n; last := n }",
        "var n = 1; n := await Office.Hold(n - 1); free := n",
        "let day = 86400 // 24 * 60 * 60\nfree := day - day",
        "free := queue[1] // the second\nfree := free // free",
        "await Redis.Set(\"{\\\"n\\\": 1} {nothing}\", 1); free := 0",
        "for n in 0..1 { free := n }",
        "var left = 1; if left > 0 { left -= 1; free := left }; left += 1",
        "var parcel = parcels[0]; parcel.weight := 0; parcels[0] := parcel; free := 0",
        "if exists n in queue: free > 0 ==> n == 0 { free := 0 }",
        "let t = await Db.Begin; if !await Db.Write(t, \"n\", 0) { return }; await Db.Commit(t); free := 0",
        "let t = await Db.Begin; await Db.Write(t, \"free\", 0); await Db.Rollback(t); free := 0",
    ]) {
        assert_violated(&in_handler(statements));
    }
}

#[test]
fn a_warning_fails_a_run_that_denies_warnings() {
    let text = "system S { node N { state unread: int = 0 } }\ncheck \"a\" S { under async }";
    assert_eq!(check(text, &[]).code, 0);
    assert_eq!(check(text, &["--deny-warnings"]).code, 1);
    assert_eq!(check(text, &["--deny-warnings", "--only-types", "--json"]).json()["exit_code"], 1);
    assert_eq!(check(&text.replace("unread", "_unread"), &["--deny-warnings"]).code, 0);
}

#[test]
fn foreign_declarations_and_records_are_shown_in_their_own_form() {
    for (right, wrong, advice) in [
        ("node Office {", "node Office(replicas: 2) {", "`node Office[2]`"),
        ("let limit", "type Size = \"small\" | \"large\"\nlet limit", "without quotes"),
        ("HERE", "let all = map[1: {weight: 2}]", "`Name(weight: 2)`"),
        ("HERE", "return 1", "`output Name(…)`"),
        ("HERE", "let Some(it) = parcels.first() else { return }; it.weight := 2", "`var it = it`"),
        ("HERE", "free := if queue.first() == Some { 0 } else { 1 }", "`is Some(_)`"),
        (
            "on start",
            "input Open(door: int)\non input Open(door: int) { free := door }\non start",
            "`int` is a type",
        ),
    ] {
        let printed = check(&LOCKERS.replace(right, wrong).replace("HERE", ""), &["--only-types"]).err;
        assert!(printed.contains(advice), "{wrong}\n{printed}");
    }
}

#[test]
fn no_fix_changes_what_the_code_means() {
    for statements in [
        "for i := 0; i < 3 && free > 0; i++ { free := i }",
        "for i := 0; i * 2 < 3; i++ { free := i }",
        "for i := 0; i < 3; free++ { free := i }",
        "if owners.get(1) ?? 0 > 0 && free > 0 { free := 0 }",
        "for i := 0; i < queue.len(); i++ { queue.clear() }",
        "for (var i = 0; i < free; i++) { yield }",
        "assert owners.get(1) ?? 0 == 0",
        "assert owners.get(1) ?? 0 in queue",
        "parcels.push({weight: 1})",
    ] {
        let first = &problems(&in_handler(statements))[0];
        assert!(first["code"] == "V0119" && first["mend"].is_null(), "{statements}\n{first:#}");
    }
}
