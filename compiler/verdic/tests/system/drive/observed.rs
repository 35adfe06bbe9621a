//! A verdict claims only what the runs have compared.

use serde_json::json;

use super::stage::Stage;

/// A system of a client `App` and a service `Peer`, which `observed.py` implements.
#[derive(Clone, Copy)]
struct Model<'m> {
    peer: &'m str,
    app: &'m str,
    property: &'m str,
    claims: &'m str,
    /// The paths that the client requests, separated by commas.
    paths: &'m str,
    app_rules: &'m str,
    peer_role: &'m str,
    peer_rules: &'m str,
}

/// The client takes two of one item, and nothing shows the stock.
const OVERSOLD: Model<'static> = Model {
    peer: "state stock: int = 1; on call Take: int { stock -= 1; stock }",
    app: "on start { let _ = await Peer.Take; let _ = await Peer.Take }",
    property: "invariant safe: Peer.stock >= 0",
    claims: "violates safe",
    paths: "take,take",
    app_rules: r#"start = "POST /go""#,
    peer_role: r#"runs "python3 -S observed.py {port}""#,
    peer_rules: r#"reset = "POST /refill"; call Take = "POST /take""#,
};

/// The client makes one call, and the model plays the service.
const ASKING: Model<'static> = Model {
    peer: "on call Ask {}",
    app: "on start { await Peer.Ask }",
    property: "",
    claims: "",
    paths: "ask",
    peer_role: "is http",
    peer_rules: r#"call Ask = "POST /ask""#,
    ..OVERSOLD
};

const CONFIRMED: &[&str] = &["✓ confirmed safe fails in the program"];

impl Model<'_> {
    /// A stage that has the model as `a.verdi`.
    fn stage(self) -> Stage {
        let Self { peer, app, property, claims, paths, app_rules, peer_role, peer_rules } = self;
        let text = format!(
            r#"system S {{
              node Peer {{ {peer} }}
              node App {{ {app} }}
              {property}
            }}
            check "a" S {{
              under async
              {claims}
            }}
            program "a" for S {{
              node App runs "python3 -S observed.py {{port}} {paths}" {{ env PEER = "{{Peer}}"; {app_rules} }}
              node Peer {peer_role} {{ {peer_rules} }}
            }}"#
        );
        let stage = Stage::new();
        stage.folder.file("a.verdi", text);
        stage
    }

    #[track_caller]
    fn assert(self, code: i32, parts: &[&str]) {
        self.stage().assert("a.verdi", code, parts);
    }

    /// Requires `undecided` for a reason, and `confirmed` once the rules of `Peer` are extended.
    #[track_caller]
    fn assert_needs(self, reason: &str, extension: &str) {
        self.assert(3, &["? undecided safe: the program followed a violating run", reason]);
        Model { peer_rules: &format!("{}{extension}", self.peer_rules), ..self }.assert(0, CONFIRMED);
    }
}

#[test]
#[ignore = "needs python"]
fn a_field_of_a_service_needs_a_state_rule_or_a_compared_answer() {
    OVERSOLD.assert_needs("no rule reads `Peer.stock` (add `state stock =", r#"; state stock = "GET /ask""#);
    let ghost = Model {
        peer: "state stock: int = 1; ghost state short: bool = false
               on call Take: int { stock -= 1; short := stock < 0; stock }",
        property: "invariant safe: !Peer.short",
        ..OVERSOLD
    };
    ghost.assert_needs("no rule reads `Peer.stock`", r#" { n = "200 {n}" }"#);
}

#[test]
#[ignore = "needs python"]
fn ghost_state_of_a_process_needs_a_response_after_an_answer() {
    for (fields, body, property) in [
        ("", "paid := true", "!App.paid"),
        ("ghost state twice: bool = false;", "paid := true; await Peer.Ask; twice := paid", "!App.twice"),
    ] {
        let app = format!(
            "output Done; ghost state paid: bool = false; {fields} on start {{ await Peer.Ask; {body}; output Done }}"
        );
        let model = Model {
            app: &app,
            property: &format!("invariant safe: {property}"),
            claims: "violates safe",
            paths: if fields.is_empty() { "ask" } else { "ask,ask" },
            ..ASKING
        };
        model.assert(3, &["no compared response shows that the process went on to change `App.paid`"]);
        Model { app_rules: r#"start = "POST /go"; output Done = "200""#, ..model }.assert(0, CONFIRMED);
    }
}

#[test]
#[ignore = "needs python"]
fn a_copy_of_an_answer_needs_its_pattern() {
    let model = Model {
        app: "state left: int = 1; on start { left := await Peer.Take }",
        property: "invariant safe: App.left > 0",
        paths: "take",
        ..OVERSOLD
    };
    model.assert_needs("no pattern compares the answer of `Peer.Take`", r#" { n = "200 {n}" }"#);

    let app = "on start { let left = await Peer.Take; assert left > 0 }";
    Model { app, property: "", claims: "", ..model }.assert(3, &["no_fault:", "the answer of `Peer.Take`"]);
}

#[test]
#[ignore = "needs python"]
fn memory_arguments_and_outputs_that_nothing_shows_confirm_nothing() {
    let model = Model { property: "invariant safe: App.n == 0", claims: "violates safe", ..ASKING };
    for app in [
        "state n: int = 0; on start { await Peer.Ask; n += 1 }",
        "state n: int = 0; on start { let old = n; await Peer.Ask; n := old + 1 }",
    ] {
        Model { app, ..model }.assert(3, &["no rule reads `App.n`"]);
    }

    let argument = Model {
        peer: "state total: int = 0; on call Ask(n: int) { total += n }",
        app: "on start { await Peer.Ask(7) }",
        property: "invariant safe: Peer.total < 5",
        ..model
    };
    argument.assert(3, &["one of the arguments of `Peer.Ask` is in no pattern"]);

    let app = "output Done; on start { await Peer.Ask; output Done }";
    let output = Model { app, property: "invariant safe: trace.is_empty()", ..model };
    output.assert(3, &["no pattern compares the output `App.Done`"]);
    Model { app_rules: r#"start = "POST /go"; output Done = "200""#, ..output }.assert(0, CONFIRMED);
}

#[test]
#[ignore = "needs python"]
fn an_answer_is_followed_across_a_wait() {
    let model = Model {
        peer: "on call Ask {}; on call Take: int { 0 }",
        app: "output Done; state left: int = 1
              on start { let n = await Peer.Take; await Peer.Ask; left := n; output Done }",
        property: "invariant safe: App.left > 0",
        paths: "take,ask",
        app_rules: r#"start = "POST /go"; output Done = "200""#,
        peer_rules: r#"reset = "POST /refill"; call Ask = "POST /ask"; call Take = "POST /take""#,
        ..OVERSOLD
    };
    model.assert_needs("the answer of `Peer.Take`", r#" { n = "200 {n}" }"#);
}

#[test]
#[ignore = "needs python"]
fn a_rare_answer_could_avoid_the_violation() {
    let model = Model {
        app: "state good: bool = true; on start { good := await Peer.Take == 4242; output Done }
              output Done",
        app_rules: r#"start = "POST /go"; output Done = "200 ...""#,
        property: "invariant safe: App.good",
        paths: "take",
        ..OVERSOLD
    };
    model.assert_needs("the answer of `Peer.Take`", r#" { n = "200 {n}" }"#);

    let app = "output Done; on start { let left = await Peer.Take; assert left > 50000; output Done }";
    Model { app, property: "", claims: "", ..model }.assert(3, &["no_fault:", "the answer of `Peer.Take`"]);
}

#[test]
#[ignore = "needs python"]
fn several_unread_values_could_avoid_the_violation_together() {
    for (rest, property) in [("bad := a < 0 || b < 0; 0", "!Peer.bad"), ("a - b", "Peer.a >= 0")] {
        let model = Model {
            peer: &format!(
                "state a: int = 0; state b: int = 0; ghost state bad: bool = false
                 on call Take: int {{ a -= 1; b -= 1; {rest} }}"
            ),
            app: "on start { await Peer.Take }",
            property: &format!("invariant safe: {property}"),
            paths: "take",
            peer_rules: &format!(r#"{} {{ n = "200 {{n}}" }}"#, OVERSOLD.peer_rules),
            ..OVERSOLD
        };
        model.assert(3, &["no rule reads `Peer.a`"]);
    }
}

#[test]
#[ignore = "needs python"]
fn a_total_shows_none_of_its_parts() {
    for (peer, part) in [
        ("state a: int = -1; state b: int = 1; on call Take: int { a + b }", "Peer.a"),
        ("state a: List<int> = [-1, 1]; on call Take: int { a[0] + a[1] }", "Peer.a[0]"),
    ] {
        let model = Model {
            peer,
            app: "output Done; state done: bool = false; on start { await Peer.Take; done := true; output Done }",
            app_rules: r#"start = "POST /go"; output Done = "200 ...""#,
            property: &format!("invariant safe: App.done ==> {part} >= 0"),
            paths: "take",
            peer_rules: &format!(r#"{} {{ n = "200 {{n}}" }}"#, OVERSOLD.peer_rules),
            ..OVERSOLD
        };
        model.assert(3, &["no rule reads `Peer.a`"]);
    }
}

#[test]
#[ignore = "needs python"]
fn a_later_write_could_make_up_for_a_wrong_value() {
    let model = Model {
        peer: "state stock: int = 1; on call Take { stock -= 2 }; on call Refill { stock += 2 }",
        app: "on start { await Peer.Take; await Peer.Refill }",
        paths: "take,refill",
        peer_rules: r#"call Take = "POST /take"; call Refill = "POST /refill"; state stock = "GET /ask""#,
        ..OVERSOLD
    };
    model.assert(1, &["✗ differs", "Peer.stock is -1"]);
}

#[test]
#[ignore = "needs python"]
fn a_played_answer_shows_no_argument() {
    let model = Model {
        peer: "state total: int = 0; on call Ask(n: int): int { total += n; total }",
        app: "on start { await Peer.Ask(7) }",
        property: "invariant safe: Peer.total < 5",
        claims: "violates safe",
        peer_rules: r#"call Ask = "POST /ask" { total = "200 {total}" }"#,
        ..ASKING
    };
    model.assert(3, &["one of the arguments of `Peer.Ask` is in no pattern"]);
}

#[test]
#[ignore = "needs python"]
fn an_answer_can_show_a_comparison_without_its_operands() {
    let model = Model {
        peer: "state stock: int = 1; on call Take: bool { stock -= 1; stock > 0 }",
        app: "on start { await Peer.Take }",
        property: "invariant safe: Peer.stock > 0",
        paths: "take",
        ..OVERSOLD
    };
    model.assert_needs("no rule reads `Peer.stock`", r#" { false = "200 0", true = "200 1" }"#);
}

#[test]
#[ignore = "needs python"]
fn another_run_shows_what_the_shortest_does_not() {
    let overwritten = Model {
        peer: "state stock: int = 1; on call Take { stock -= 1 }; on call Refill { stock := 1 }",
        app: "on start { await Peer.Take; await Peer.Take; await Peer.Refill }",
        paths: "take,take,refill",
        peer_rules: r#"call Take = "POST /take"; call Refill = "POST /refill"; state stock = "GET /ask""#,
        ..OVERSOLD
    };
    overwritten.assert(0, &["confirmed safe fails in the program; Peer.stock is really -1"]);

    let asked = Model {
        peer: "state stock: int = 1; on call Take { stock -= 1 }; on call Ask: int { stock }",
        app: "input Look; on input Look { let _ = await Peer.Ask }; on start { await Peer.Take; await Peer.Take }",
        claims: "bound input <= 1; violates safe",
        app_rules: r#"start = "POST /go"; input Look = "POST /look""#,
        peer_rules: &format!(r#"{}; call Ask = "POST /ask" {{ n = "200 {{n}}" }}"#, OVERSOLD.peer_rules),
        ..OVERSOLD
    };
    asked.assert(0, &["✓ confirmed", "deliver Ask App → Peer Peer → App: 200 -1"]);
}

#[test]
#[ignore = "needs python"]
fn an_untested_guard_and_a_skipped_state_rule_are_named() {
    let stuck = Model {
        peer: "on call Take {}; on call Ask when false {}",
        app: "state n: int = 0; on start { await Peer.Take; await Peer.Ask }",
        paths: "take,ask",
        app_rules: r#"start = "POST /go"; state n = "GET /ask""#,
        peer_role: OVERSOLD.peer_role,
        peer_rules: r#"call Take = "POST /take"; call Ask = "POST /ask""#,
        ..ASKING
    };
    let guard = "the guard of `Peer.Ask` was not tested";
    let report =
        stuck.stage().assert("a.verdi --json", 0, &[&format!("but {guard}; `App.n` was never read")]).json();
    let expected = json!({ "kind": "guard", "name": "Peer.Ask", "text": guard, "advice": null });
    assert_eq!(report["checks"][0]["uncompared"][0], expected);

    Model { claims: "deadlock free", ..stuck }.assert(3, &["? undecided deadlock_free", guard]);
}

#[test]
#[ignore = "needs python"]
fn a_value_that_no_line_contains_is_named() {
    let model = Model {
        peer: "on call Ask(n: int): Option<int> { Some(n) }",
        app: "on start { await Peer.Ask(7) }",
        peer_role: OVERSOLD.peer_role,
        peer_rules: r#"call Ask(n) = "POST /ask" { Some(_) = "200 ...", None = "404" }"#,
        ..ASKING
    };
    model.assert(0, &["✓ agrees", "one of the arguments of `Peer.Ask`", "the answer of `Peer.Ask`"]);
}

#[test]
#[ignore = "needs python"]
fn a_difference_names_an_earlier_violation() {
    let model = Model {
        peer: "state asked: int = 0; on call Ask { asked += 1 }",
        property: "invariant safe: Peer.asked == 0",
        claims: "violates safe",
        app: "output Done; on start { await Peer.Ask; output Done }",
        app_rules: r#"start = "POST /go"; output Done = "200""#,
        paths: "ask,ask",
        ..ASKING
    };
    model.assert(1, &["✗ differs", "`safe` had failed by then"]);
}

#[test]
#[ignore = "needs python"]
fn a_process_that_dies_in_a_repetition_is_reported() {
    let parts = ["could not be repeated in fresh processes", "`App` exited", "FileExistsError"];
    Model { paths: "ask,ask", ..ASKING }.stage().assert("VARIANT=starts_once a.verdi", 3, &parts);
}

#[test]
#[ignore = "needs python"]
fn a_difference_is_repeated_in_processes_that_cannot_start_at_once() {
    let model = Model { paths: "ask,ask", peer_role: OVERSOLD.peer_role, ..ASKING };
    model.stage().assert("VARIANT=migrates a.verdi", 1, &["✗ differs"]);
}

/// A busy machine can delay the request until nobody watches for it.
#[test]
#[ignore = "long: needs python"]
fn a_request_after_the_last_run_differs() {
    let sides = "the model: nothing more the program: App → Peer: POST /ask";
    ASKING.stage().assert("VARIANT=late a.verdi", 1, &["✗ differs", sides]);
}

#[test]
#[ignore = "needs python"]
fn equal_requests_are_paired_in_all_ways_or_undecided() {
    for (paths, code, part) in [("5", 0, CONFIRMED[0]), ("7", 3, "with their calls was cut short")] {
        let model = Model {
            peer: "state mails: int = 0; on call Ask {}; on call Mail(_n: int) { mails += 1 }",
            app: &format!(
                "proc one(n: int) {{ await Peer.Ask; await Peer.Mail(n) }}
                 on start {{ for n in 0..{paths} {{ spawn one(n) }} }}"
            ),
            property: "invariant safe: Peer.mails == 0",
            claims: "violates safe",
            paths,
            app_rules: r#"start = "POST /crowd""#,
            peer_rules: r#"call Ask = "POST /ask"; call Mail(n) = "POST /mail {n}""#,
            ..ASKING
        };
        model.assert(code, &[part]);
    }
}

#[test]
#[ignore = "needs python"]
fn outcomes_that_the_program_never_takes_are_given_up() {
    let model = Model {
        peer: "state asked: bool = false; on call Ask: int { asked := true; choose n in 0..3; n }",
        peer_role: OVERSOLD.peer_role,
        peer_rules: r#"call Ask = "POST /ask" { n = "200 {n}" }"#,
        ..ASKING
    };
    model.assert(0, &["agrees 2 of 6", "4 were given up", "not compared: no rule reads `Peer.asked`"]);
}
