//! Function literals and `let … else`.

use crate::lsp::client::Client;
use serde_json::json;

const TEXT: &str = "fn apply(n: int, change: fn(int): int): int { change(n) }

fn first(items: List<int>): int {
  let [head, ..] = items else { return 0 }
  apply(head, fn Twice(amount) {
    amount * 2
  })
}

fn second(): int { apply(1, fn(n) { n }) }
";

fn open() -> Client {
    Client::open("untitled:functions", TEXT)
}

fn is_offered(old: &str, new: &str, label: &str) -> bool {
    open().offers(old, new).iter().any(|offer| offer == label)
}

#[test]
fn a_literal_is_offered_only_for_a_function_parameter() {
    let call = "apply(1, fn(n) { n })";
    assert!(is_offered(call, "apply(1, ¦)", "fn(…) { … }"));
    assert!(is_offered(call, "apply(1, change: ¦)", "fn(…) { … }"));
    assert!(!is_offered(call, "apply(¦)", "fn(…) { … }"));
    assert!(!is_offered(call, "apply(1, fn(n) { n + ¦ })", "fn(…) { … }"));
}

#[test]
fn the_body_of_a_literal_is_completed_like_any_other() {
    assert!(is_offered("amount * 2", "2 * ¦", "amount"));
    assert!(is_offered("amount * 2", "2 * ¦", "head"));
    assert!(is_offered("amount * 2", "le¦ // here", "let … = … else { … }"));
}

#[test]
fn parameters_and_the_else_of_a_let_are_explained() {
    let mut client = open();
    for (place, text) in [("am¦ount * 2", "amount: int"), ("el¦se", "must leave")] {
        let at = client.at(place);
        let hover = client.request("textDocument/hover", at).to_string();
        assert!(hover.contains(text), "{hover}");
    }
}

#[test]
fn a_literal_folds_and_its_name_is_a_constructor() {
    let mut client = open();
    let folds = client.request("textDocument/foldingRange", client.document());
    assert!(folds.as_array().unwrap().contains(&json!({ "startLine": 4, "endLine": 6 })), "{folds}");

    // A token is five numbers, of which the third is its length and the fourth its type.
    let enum_member = 6_u64;
    let tokens = client.request("textDocument/semanticTokens/full", client.document());
    let constructor = tokens["data"].as_array().unwrap().chunks(5).find(|token| token[3] == enum_member);
    assert_eq!(constructor.unwrap()[2], "Twice".len());
}

const TICKETS: &str = "type Row(sold: int, price: int)

system Tickets {
  node Db {
    state row: Row = Row(0, 1)
    on call Fits(accepts: fn(Row): bool): bool { accepts(row) }
  }

  node Web {
    input Buy(seats: int)
    state limit: int = 3

    on input Buy(seats) {
      await Db.Fits(fn(stored) { stored.sold + seats <= limit })
      limit := 0
    }
  }
}
";

#[test]
fn a_literal_in_a_call_is_completed_with_its_parameters_and_captures() {
    let body = "stored.sold + seats <= limit";
    for (old, new, name, expected) in [
        (body, "0 < ¦", "seats", true),
        (body, "0 < ¦", "limit", true),
        (body, "0 < stored.¦", "price", true),
        ("{ accepts(row) }", "{ acc¦ }", "accepts", true),
        ("limit := 0", "limit := s¦", "seats", true),
        ("limit := 0", "limit := s¦", "stored", false),
    ] {
        let offers = Client::open("untitled:tickets", TICKETS).offers(old, new);
        assert_eq!(offers.iter().any(|offer| offer == name), expected, "`{name}` at {new}: {offers:?}");
    }
}
