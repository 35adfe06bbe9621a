//! The rules of a `program`, and the names in their strings.

use crate::lsp::client::Client;

const SHOP: &str = r#"system Shop(limit: int) {
  node Db {
    state stock: int = limit
    timer restock every 1h
    on call Take(amount: int): int { stock -= amount; stock }
    on call Look: int { stock }
    on timeout restock { stock := limit }
  }

  node Web {
    input Buy
    output Bought
    timer poll every 1s
    on input Buy { await Db.Take(1); output Bought }
    on timeout poll { await Db.Look }
  }
}

program "a shop" for Shop {
  node Web runs "shop {port} {limit}" {
    env ADDRESS = "redis://{Db} \"{Db.port}\""
    input Buy = "POST /buy"
    output Bought = "200 ..."
    timeout poll = Look
  }
  node Db is redis "6379" {
    call Take(amount: key) = "DECRBY {key} " ++ "{#key}" { left = "{left}" }
    state stock = "GET s"
    timeout restock = "DEL s"
  }
}
"#;

fn shop() -> Client {
    Client::open("untitled:shop", SHOP)
}

/// Each case has a part of the program, what replaces it, and all that is offered there, in order of names.
fn assert_offers(cases: &[(&str, &str, &[&str])]) {
    let mut client = shop();
    for (old, new, expected) in cases {
        client.set(SHOP);
        let mut found = client.offers(old, new);
        found.sort();
        assert_eq!(found, *expected, "{new}");
    }
}

#[test]
fn names_in_rules_are_completed() {
    assert_offers(&[
        ("node Db is", "node D¦ is", &["Db", "Web"]),
        ("is redis", "is re¦", &["http", "log", "postgres", "redis"]),
        ("input Buy =", "input B¦ =", &["Buy"]),
        ("output Bought =", "output B¦ =", &["Bought"]),
        ("call Take(amount: key) =", "call T¦ =", &["Look", "Take"]),
        ("state stock =", "state s¦ =", &["stock"]),
        ("timeout restock =", "timeout r¦ =", &["restock"]),
        ("poll = Look", "poll = L¦", &["Look", "Take"]),
    ]);
    assert!(shop().offers("for Shop", "for Sh¦").iter().any(|it| it == "Shop"));
    let words = shop().offers("state stock = \"GET s\"", "rese¦\n");
    assert!(["reset", "call", "state"].iter().all(|word| words.iter().any(|it| it == word)), "{words:?}");
}

#[test]
fn names_are_completed_before_the_rest_of_their_line_is_written() {
    assert_offers(&[
        ("state stock = \"GET s\"", "call T¦\n", &["Look", "Take"]),
        ("state stock = \"GET s\"", "state s¦\n", &["stock"]),
        ("state stock = \"GET s\"", "timeout r¦\n", &["restock"]),
        ("  node Db is", "  node D¦\n  node Db is", &["Db", "Web"]),
    ]);
}

#[test]
fn names_lead_to_their_declarations() {
    let mut client = shop();
    for (place, declaration) in [
        ("for Sh¦op", "system ¦Shop"),
        ("node D¦b is", "node ¦Db {"),
        ("//{D¦b}", "node ¦Db {"),
        ("{D¦b.port}", "node ¦Db {"),
        ("{lim¦it}", "Shop(¦limit"),
        ("Ta¦ke(amount: key)", "on call ¦Take"),
        ("amo¦unt: key", "¦amount: int"),
        ("{k¦ey}", "amount: ¦key"),
        ("{#k¦ey}", "amount: ¦key"),
        ("{le¦ft}", "¦left ="),
        ("state sto¦ck =", "state ¦stock: int"),
        ("timeout rest¦ock =", "timer ¦restock"),
        ("= Lo¦ok", "on call ¦Look"),
        ("output Bou¦ght =", "output ¦Bought"),
    ] {
        let found = client.request("textDocument/definition", client.at(place));
        assert_eq!(found[0]["range"]["start"], client.at(declaration)["position"], "{place}");
    }
}

#[test]
fn a_rename_reaches_rules_and_strings() {
    let mut client = shop();
    for (place, old, new) in [
        ("node D¦b {", "Db", "Store"),
        ("//{D¦b}", "Db", "Store"),
        ("amount: k¦ey", "key", "number"),
        ("{#k¦ey}", "key", "number"),
        ("Shop(lim¦it", "limit", "most"),
        ("on call Lo¦ok", "Look", "Count"),
        ("Take(amo¦unt: int", "amount", "items"),
        ("input B¦uy =", "Buy", "Order"),
        ("timer rest¦ock", "restock", "refill"),
    ] {
        client.set(SHOP);
        let changed = client.rename(place, new).expect(place);
        client.apply(&changed["documentChanges"][0]["edits"]);
        assert_eq!(client.text, SHOP.replace(old, new), "{place}");
    }
}

#[test]
fn a_program_is_in_the_outline() {
    let mut client = shop();
    let symbols = client.request("textDocument/documentSymbol", client.document());
    assert_eq!(symbols[1]["name"], "a shop");
    assert_eq!(symbols[1]["range"]["start"], client.at("¦program")["position"]);
}
