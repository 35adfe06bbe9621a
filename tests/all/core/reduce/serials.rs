//! Which ints are serials, and their floors, strides and sources.

use verdi_core::reduce::{Serial, SerialPlace, serials, with_compacted_logs};
use verdi_core::{FieldId, KindId, Program, Value};
use verdi_tests::models::of_text;

/// `BODY` is a handler, and each comment marks a place for more text.
const TEMPLATE: &str = "
let leap = 5
fn one_or_two(n: int): int { if n > 0 { return 1 }; 2 }
fn plus(n: int, by: int): int { n + by }
fn or_zero(n: Option<int>): int { n.or(0) }
network custom extends crash {
  // network
}
system Counter {
  message Is(n: int)
  node Main {
    input Go(k: int)
    output Out(n: int)
    state x: int = 0
    state y: int = 0
    state table: Map<int, (int, int)> = map[]
    on input Go(k) { BODY }
    // node
  }
  // system
}
check \"serials\" Counter {
  under custom
  domain Go.k = [7]
}";

fn program(body: &str, edits: &[(&str, &str)]) -> Program {
    let mut text = TEMPLATE.replace("BODY", body);
    for (old, new) in edits {
        text = text.replace(old, new);
    }
    of_text(&text).remove(0).1
}

/// Each family with its floor and stride, and whether it has a source.
fn summary(program: &Program) -> String {
    let describe = |family: &Serial| {
        let source = if family.source.is_some() { " source" } else { "" };
        format!("{} >{} +{}{source}", family.name, family.floor, family.stride)
    };
    serials(program).families.iter().map(describe).collect::<Vec<_>>().join(", ")
}

#[track_caller]
fn assert_found(body: &str, edits: &[(&str, &str)], expected: &str) {
    assert_eq!(summary(&program(body, edits)), expected, "{body} {edits:?}");
}

#[test]
fn a_raise_has_many_spellings() {
    assert_found("x := 1 + x", &[], "Main.x >0 +1 source");
    assert_found("let by = 2 * 5; let old = x; x := plus(old, by)", &[], "Main.x >0 +10 source");
    assert_found("x += leap + 1", &[], "Main.x >0 +6 source");
    assert_found("x := max(x, y) + 1; y := -1", &[], "Main.x >0 +1");
    assert_found("let (a, b) = table[3]; table[3] := (a + 1, b * 2)", &[], "Main.table >0 +1");
}

#[test]
fn helpers_and_dead_code_pin_nothing() {
    assert_found("x := or_zero(Some(x)) + 1; y := or_zero(Some(y)) * 2", &[], "Main.x >0 +1");
    assert_found("x += 1; if 1 > 2 { x := x * 2 }", &[], "Main.x >0 +1 source");
    assert_found("x += 1", &[("// node", "on call Twice { x := x * 2 }")], "Main.x >0 +1 source");
}

#[test]
fn other_arithmetic_pins_a_family() {
    assert_found("x += 1; assert x % 40 != 0", &[], "");
    assert_found("x += 1; y := x + -1", &[], "");
    assert_found("x += one_or_two(k)", &[], "");
    assert_found("var by = 1; if k > 0 { by := 2 }; x += by", &[], "");
    assert_found("x += 1; for _ in 0..x {}", &[], "");
    assert_found("x += 1; for _ in x..40 {}", &[], "");
}

#[test]
fn a_pin_reaches_all_copies() {
    assert_found("x += 1; send Is(x) to self", &[("// node", "on message Is(n) { y := n * 2 }")], "");
    assert_found("x += 1; let old = x; yield; y := old * 2", &[], "");
    assert_found("x += 1; await Main.Twice", &[("// node", "on call Twice { x := x * 2 }")], "");
    assert_found("x += 1; output Out(x)", &[("// system", "invariant short: trace.len() < 9")], "");
}

#[test]
fn the_floor_is_the_greatest_constant() {
    assert_found("x += 1; assert x != k", &[], "Main.x >7 +1 source");
    assert_found("x += 1; assert x != y", &[("y: int = 0", "y: int = 40")], "Main.x >40 +1 source");
    assert_found("x += 1; for n in 0..=40 { assert x != n }", &[], "Main.x >40 +1 source");
    assert_found("x += 1", &[("// system", "invariant low: Main.x < 39 + 1")], "Main.x >40 +1 source");
    assert_found("x += 1; assert x != y", &[("y: int = 0", "y: int = max(20, 0) + 20")], "");
}

#[test]
fn the_stride_is_that_of_the_longest_path() {
    assert_found("x += 1; x += 2", &[], "Main.x >0 +3 source");
    assert_found("if k > 0 { x += 3; return }; x += 2", &[], "Main.x >0 +3 source");
    assert_found("x += 1", &[("// system", "invariant near: Main.x < Main.y + 40")], "Main.x >0 +40");
}

#[test]
fn raises_must_not_add_up_in_a_loop() {
    assert_found("for _ in 0..k { x += 1 }", &[], "");
    assert_found("for _ in 0..k { let (a, b) = table[0]; table[0] := (plus(a, 1), b) }", &[], "");
    assert_found("x += 1; for _ in 0..k { send Is(x + 1) to self }", &[], "Main.x >0 +2 source");
    assert_found("for n in 0..k { if n == 3 { x += 1; break } }", &[], "Main.x >0 +1 source");
}

#[test]
fn monitors_add_to_the_stride() {
    let compares =
        "monitor Next { state last: int = 0; on output Out(n) { assert last < n + 2; last := n } }";
    assert_found("for _ in 0..k { output Out(x + 1) }", &[("// system", compares)], "Main.x >0 +3");

    // The input is an event too.
    let counts = "monitor Count { state seen: int = 0; on output Out(_) { seen += 1 } }";
    assert_found("output Out(0); output Out(0)", &[("// system", counts)], "Count.seen >0 +3");
    assert_found("for _ in 0..k { output Out(0) }", &[("// system", counts)], "");
}

#[test]
fn rules_add_to_the_stride() {
    let rule = "var epoch: int = 0; rule skip(n in [epoch + 1]) { epoch := n + 2; epoch += 4 }";
    assert_found("", &[("// network", rule)], "epoch >0 +7");
}

#[test]
fn a_source_is_the_start_of_every_raise() {
    assert_found("x += 1; y := x", &[], "Main.x >0 +1 source");
    assert_found("x := y; x += 1", &[], "Main.x >0 +1");
    assert_found("if k > 0 { x := 0 }; x += 1", &[], "Main.x >0 +1");
    assert_found("x += 1", &[("node Main", "node Main[2]")], "Main.x >0 +1");

    let monitor = "monitor Near { on step { assert Main.y != Main.x + 1 } }";
    assert_found("x += 1", &[("// system", monitor)], "Main.x >0 +2");
}

#[test]
fn the_versions_of_stores_have_a_source() {
    let client = "use std.services.{Condition, ObjectStore, Watched}
        system Client {
          node Api = STORE
          node Main[2] {
            on start {
              loop {
                if let Some((version, _)) = await Api.Get(\"a\") {
                  sleep 1s
                  await Api.Put(\"a\", true, IfMatch(version))
                }
              }
            }
          }
        }
        check \"versions\" Client { under flaky; clocks(delay: 1s) }";
    let with = |store: &str| of_text(&client.replace("STORE", store)).remove(0).1;

    assert_eq!(summary(&with("ObjectStore<bool>(content_tags: false)")), "Api.writes >0 +1 source");

    let watched = with_compacted_logs(&with("Watched<string, bool>()")).expect("nothing watches");
    assert_eq!(summary(&watched), "Api.version >0 +1 source");
}

#[test]
fn only_serials_are_mapped() {
    let found = serials(&program("x += 1; table[x] := (y, x); send Is(x) to self", &[]));
    let map = |place: SerialPlace, value: Value| found.map(place, &value, &mut |_, number| number * 10);
    let field = |at: u32| SerialPlace::Field(KindId::from_u32(0), FieldId::from_u32(at));
    let table = |x: i64| Value::map(vec![(Value::Int(x), Value::tuple(vec![Value::Int(5), Value::Int(x)]))]);
    let packet =
        |x: i64| Value::tuple(vec![Value::Node(0), Value::Node(0), Value::data(0, vec![Value::Int(x)])]);

    assert_eq!(map(field(0), Value::Int(2)), Value::Int(20));
    assert_eq!(map(field(1), Value::Int(2)), Value::Int(2));
    assert_eq!(map(field(2), table(2)), table(20));
    assert_eq!(map(SerialPlace::Packet, packet(2)), packet(20));
}
