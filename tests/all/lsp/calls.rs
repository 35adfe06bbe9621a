//! Calls, waits, clocks and nodes from a library.

use crate::lsp::client::Client;
use serde_json::{Value, json};

const SHOP: &str = r#"use std.services.{Broker, Cache}

/// Counts what it is told.
node Counter(step: int = 1) {
  state total: int = 0
  state _asked: bool = false
  timer reset every 5s
  on timeout reset { total := 0 }
  on call Add(times: int): int { _asked := true; total += times * step; total }
}

system Shop {
  message Hello

  node Db[2] {
    state stock: int = 1
    /// Takes items, and says how many are left.
    on call Take(amount: int): int { stock -= amount; stock }
    on call Look: int { stock }
    on call Restock from _peer: Db { stock += 1 }
  }

  node Sales = Counter(step: 2)
  node Prices = Cache<int, int>(evicts: false)

  node Buyer {
    state left: int = 0
    input Buy
    proc rest() { sleep 1s }
    on input Buy {
      left := await Db[0].Take(amount: 1)
      await rest()
      await Sales.Add(1)
      send Hello to self
    }
    on message Hello { yield }
  }

  invariant sane: Buyer.left <= 1 && Sales.total >= 0
}

check "sells" Shop {
  under flaky
  clocks(tick: 1s)
  ordered Take
  bound drop Take <= 1
  bound input <= 1
  bound timeout reset <= 1
  bound resume <= 2
}

test "buys" for Shop under async {
  clocks(tick: 1s)
  input Buy at Buyer
  deliver Take(amount: 1) from Buyer to Db[0]
  deliver answer Take(value: 0) from Db[0] to Buyer
  expect Buyer.left == 0
}
"#;

/// Parts of the program that the tests replace: a statement of a handler, and a step of the test.
const STATEMENT: &str = "await Sales.Add(1)";
const STEP: &str = "expect Buyer.left == 0";

fn shop() -> Client {
    Client::open("untitled:shop", SHOP)
}

fn offers(client: &mut Client, old: &str, new: &str) -> Vec<String> {
    client.set(SHOP);
    client.offers(old, new)
}

fn assert_offered(client: &mut Client, old: &str, new: &str, expected: &[&str]) {
    let found = offers(client, old, new);
    assert!(expected.iter().all(|name| found.iter().any(|it| it == name)), "{new}: {found:?}");
}

#[test]
fn a_wait_is_completed() {
    let mut client = shop();
    // Only a `Db` may ask for `Restock`.
    for line in ["await Db[1].¦", "await majority of Db.¦", "let n = await Db[1].Ta¦"] {
        assert_eq!(offers(&mut client, STATEMENT, line), ["Take", "Look"], "{line}");
    }
    assert_offered(&mut client, STATEMENT, "await Prices.¦", &["Get", "SetFor"]);
    assert_offered(&mut client, STATEMENT, "await Sales.Add(¦", &["times", "now"]);
    assert_offered(&mut client, STATEMENT, "left := await ¦\n", &["majority", "all", "Sales", "rest"]);
    assert_offered(&mut client, STATEMENT, "let n = await Sales.Add(1) ¦", &["within"]);
    assert_offered(&mut client, STATEMENT, "sle¦\n", &["await", "sleep", "yield", "choose"]);
}

#[test]
fn threads_and_loops_are_completed_and_explained() {
    let mut client = shop();
    assert_eq!(offers(&mut client, STATEMENT, "spawn ¦\n"), ["rest"]);
    assert_eq!(offers(&mut client, STATEMENT, "spawn re¦\n"), ["rest"]);
    assert_offered(&mut client, STATEMENT, "wh¦\n", &["spawn", "loop", "while"]);
    assert_offered(&mut client, STATEMENT, "while le¦\n", &["left"]);
    assert_offered(&mut client, STATEMENT, "loop {\nyield\nbr¦\n}", &["break", "continue"]);
    assert_offered(&mut client, "under flaky", "under ¦\n", &["timed"]);

    client.set(SHOP);
    client.replace(STATEMENT, "while left > 0 { spawn rest(); yield; if left == 1 { break } }");
    for (place, expected) in [
        ("whi¦le left", "must wait"),
        ("spa¦wn", "as a thread"),
        ("spawn re¦st", "proc rest()"),
        ("bre¦ak", "innermost loop"),
    ] {
        let hover = client.request("textDocument/hover", client.at(place));
        assert!(
            hover["contents"]["value"].as_str().unwrap_or_default().contains(expected),
            "{place}: {hover}"
        );
    }
    let changed = client.rename("spawn re¦st", "pause").expect("a proc can be renamed");
    client.apply(&changed["documentChanges"][0]["edits"]);
    assert_eq!(client.text.matches("pause()").count(), 3);
}

#[test]
fn checks_and_tests_are_completed() {
    let mut client = shop();
    assert_offered(&mut client, "ordered Take", "ordered ¦", &["Hello", "Take", "Add"]);
    assert_offered(&mut client, "bound resume <= 2", "bound res¦", &["resume", "tick", "slip", "drop"]);
    for next in ["ordered", "input"] {
        let old = format!("clocks(tick: 1s)\n  {next}");
        let all = offers(&mut client, &old, &format!("clocks(¦)\n  {next}"));
        assert_eq!(all, ["tick", "skew", "delay", "late"]);
        let others = offers(&mut client, &old, &format!("clocks(tick: 1s, ¦)\n  {next}"));
        assert_eq!(others, ["skew", "delay", "late"]);
    }
    assert_offered(&mut client, STEP, "deliver ¦\n", &["Hello", "Take", "answer"]);
    assert_offered(&mut client, STEP, "deliver answer ¦\n", &["Take", "Add"]);
    assert_eq!(offers(&mut client, STEP, "deliver answer ¦ from Sales to Buyer"), ["Add"]);
    assert_offered(&mut client, STEP, "expect ¦", &["waiting", "threads", "timers"]);
}

#[test]
fn nodes_from_a_library_are_completed() {
    let mut client = shop();
    let mut nodes = offers(&mut client, "Sales = Counter(step: 2)", "Sales = ¦");
    nodes.sort();
    assert_eq!(nodes, ["Broker", "Cache", "Counter"]);
    assert_offered(&mut client, "Cache<int, int>(evicts: false)", "Cache<¦", &["int", "Buyer"]);
    let subjects = offers(&mut client, "\"sells\" Shop", "\"sells\" Sh¦");
    assert!(
        subjects.iter().any(|it| it == "Shop") && subjects.iter().all(|it| it != "Cache"),
        "{subjects:?}"
    );
}

#[test]
fn nothing_that_the_compiler_adds_is_offered() {
    let mut client = shop();
    assert_eq!(offers(&mut client, STEP, "expect Buyer.¦"), ["index", "left", "now"]);
    assert_eq!(offers(&mut client, "Sales.total >= 0", "Sales.to¦"), ["index", "total", "now"]);
    assert_eq!(offers(&mut client, STEP, "timeout ¦ at Buyer"), ["sleep"]);
    assert_eq!(offers(&mut client, STEP, "expect exists p in packets: p.body is ¦"), ["Hello"]);
    let values = offers(&mut client, STEP, "expect ¦");
    assert!(values.iter().all(|it| !it.contains("Take")), "{values:?}");
}

#[test]
fn calls_and_clocks_are_explained() {
    let mut client = shop();
    client.replace(STEP, "expect waiting(Buyer) > 0 && Buyer.now == Sales.now");
    for (place, expected) in [
        ("].Ta¦ke", "on call Take(amount: int): int"),
        ("on call Ta¦ke", "says how many are left"),
        ("answer Ta¦ke", "says how many are left"),
        ("on ca¦ll Take", "Declares a remote procedure call"),
        ("Sales.A¦dd", "in `Counter`"),
        ("timeout re¦set <=", "timer reset every 5s"),
        ("clocks(ti¦ck", "The step in which time passes"),
        ("bound res¦ume", "`yield`"),
        ("wait¦ing(", "handlers that wait"),
        ("Buyer.n¦ow", "The clock of the node"),
    ] {
        let hover = client.request("textDocument/hover", client.at(place));
        let text = hover["contents"]["value"].as_str().unwrap_or_default();
        assert!(text.contains(expected), "{place}: {hover}");
    }
}

#[test]
fn a_call_leads_to_its_handler_and_its_callers() {
    let mut client = shop();
    let found = client.request("textDocument/definition", client.at("].Ta¦ke"));
    assert_eq!(found[0]["range"]["start"], client.at("on call ¦Take")["position"]);
    let mut references = client.at("on call Ta¦ke");
    references["context"] = json!({ "includeDeclaration": false });
    assert_eq!(client.request("textDocument/references", references).as_array().map(Vec::len), Some(5));
    let names = |calls: &Value, end: &str| -> Vec<String> {
        let calls = calls.as_array().cloned().unwrap_or_default();
        calls.iter().map(|call| call[end]["name"].as_str().unwrap_or_default().to_owned()).collect()
    };
    let item = client.request("textDocument/prepareCallHierarchy", client.at("Sales.A¦dd"))[0].clone();
    let callers = client.request("callHierarchy/incomingCalls", json!({ "item": item }));
    assert_eq!(names(&callers, "from"), ["on input Buy"]);
    let called = client.request("callHierarchy/outgoingCalls", json!({ "item": callers[0]["from"] }));
    assert_eq!(names(&called, "to"), ["Add", "Hello", "Take", "rest"]);
}

#[test]
fn a_rename_reaches_checks_and_tests() {
    let mut client = shop();
    for (place, old, new) in [
        ("on call Ta¦ke", "Take", "Fetch"),
        ("Take(amo¦unt: int", "amount", "number"),
        ("Sales.A¦dd", "Add", "Record"),
        ("timer re¦set", "reset", "clear"),
        ("system Sh¦op", "Shop", "Store"),
    ] {
        client.set(SHOP);
        let changed = client.rename(place, new).expect(place);
        client.apply(&changed["documentChanges"][0]["edits"]);
        // A comment has the word `Takes`.
        assert_eq!(client.text, SHOP.replace(old, new).replace("Fetchs", "Takes"));
    }
}

#[test]
fn a_call_keeps_a_name_that_a_check_uses_for_two() {
    let text = SHOP.replace("Look", "Get").replace("ordered Take", "ordered Get");
    let text = text.replace("await Sales.Add(1)", "await Prices.Get(1)");
    let mut client = Client::open("untitled:shop", &text);
    let refusal = client.rename("on call G¦et", "Look").expect_err("`Prices` has a `Get` too");
    assert!(refusal.contains("also stands for another declaration"), "{refusal}");
}
