//! Every value that a rule's pattern binds is compared, or read.

use super::{KEEPS, assert_ends};

/// A server with the body of its call `Get(k)`, and its rules.
fn server(body: &str, rules: &str) -> String {
    format!(
        r#"
system Store {{
  node Db {{ on call Get(k: int): int {{ {body} }} }}
  node App {{ input Go(k: int); on input Go(k) {{ await Db.Get(k) }} }}
}}
check "c" Store {{ under async; domain Go.k = [1, 2] }}
program "p" for Store {{
  node App is log {{ input Go(k) = "go {{k}}" }}
  node Db is log {{ {rules} }}
}}"#
    )
}

#[test]
fn an_answer_needs_a_request_that_its_rule_matches() {
    let rules = r#"call Get(1) = "get one" { _ = "got one" }; call Get(2) = "get two" { _ = "got two" }"#;
    for body in ["k", "yield; k"] {
        assert_ends(&server(body, rules), "go 2\nget two\ngot two\n", 0, "explained");
        assert_ends(&server(body, rules), "go 2\nget two\ngot one\n", 1, "0.log:3");
    }
}

#[test]
fn an_answer_is_compared_with_its_request_after_a_wait() {
    let program = server("yield; 10 * k", r#"call Get(k) = "get {k}" { v = "got {k} {v}" }"#);
    let asked = "go 1\ngo 2\nget 1\nget 2\n";
    assert_ends(&program, &format!("{asked}got 2 20\ngot 1 10\n"), 0, "explained");
    assert_ends(&program, &format!("{asked}got 1 20\n"), 1, "0.log:5");
}

#[test]
fn an_answer_may_come_after_its_caller_has_timed_out() {
    let timed = |body: &str| {
        let program = server(body, r#"call Get(k) = "get {k}" { v = "got {k} {v}" }"#);
        program
            .replace("under async", "under timed")
            .replace("await Db.Get(k)", "await Db.Get(k) within 1s; output Done")
            .replace("input Go(k: int);", "input Go(k: int); output Done;")
            .replace(r#""go {k}""#, r#""go {k}"; output Done = "done""#)
    };
    assert_ends(&timed("k"), "go 1\ndone\nget 1\ngot 1 1\n", 0, "explained");
    assert_ends(&timed("k"), "go 1\ndone\nget 1\ngot 1 7\n", 1, "0.log:4");
    assert_ends(&timed("yield; k"), "go 1\ndone\nget 1\ngot 1 1\n", 3, "stopped waiting");

    // The second call has the ticket of the first.
    let retried = "go 1\nget 1\ndone\ngo 2\nget 2\n";
    let second_only = timed("await until k == 2; k");
    assert_ends(&second_only, &format!("{retried}got 2 2\n"), 0, "explained");
    assert_ends(&second_only, &format!("{retried}got 1 2\n"), 3, "0.log:6");
}

#[test]
fn an_answer_without_a_waiting_caller_is_told_from_other_messages() {
    let program = server("send Note to App; k", r#"call Get(k) = "get {k}" { v = "got {v}" }"#)
        .replace("await Db.Get(k)", "await 0 of [Db].Get(k)")
        .replace("node App { input", "message Note; node App { on message Note {}; input");

    let numbered =
        format!("{KEEPS}{}", program.replace("under async", "under keeps; without duplicate, crash"));
    for program in [numbered, program] {
        assert_ends(&program, "go 1\nget 1\ngot 1\n", 0, "explained");
        assert_ends(&program, "go 1\nget 1\ngot 7\n", 1, "0.log:3");
    }
}

#[test]
fn a_lost_answer_that_no_rule_maps_leaves_no_doubt() {
    let rules = r#"call Get(1) = "get one" { v = "got {v}" }; call Get(2) = "get two""#;
    let program =
        server("if k == 2 { yield }; k", rules).replace("await Db.Get(k)", "await 0 of [Db].Get(k)");
    assert_ends(&program, "go 2\nget two\ngo 1\nget one\ngot 7\n", 1, "0.log:5");
}

#[test]
fn the_rest_of_a_list_is_compared() {
    let program = r#"
system S { node A { input Go; output Out(v: List<int>); on input Go { output Out([1, 2, 3]) } } }
program "p" for S { node A is log { input Go = "go"; output Out([a, ..r]) = "out {a} {r}" } }"#;
    assert_ends(program, "go\nout 1 [2,3]\n", 0, "explained");
    assert_ends(program, "go\nout 1 [9,9]\n", 1, "0.log:2");
}

#[test]
fn a_value_inside_an_input_may_be_outside_the_domain() {
    for (ty, domain, rule, code) in [
        ("List<int>", "[[1]]", r#"Put([x]) = "put {x}""#, 0),
        ("Option<int>", "[Some(1)]", r#"Put(Some(x)) = "put {#x}""#, 3),
        ("(int, int)", "[(1, 1)]", r#"Put((x, _)) = "put {x}""#, 3),
        ("Option<int>", "[Some(1)]", r#"Put(Some(_)) = "put ...""#, 0),
    ] {
        let program = format!(
            r#"
system S {{ node A {{ input Put(v: {ty}); on input Put(_) {{}} }} }}
check "c" S {{ under async; domain Put.v = {domain} }}
program "p" for S {{ node A is log {{ input {rule} }} }}"#
        );
        assert_ends(
            &program,
            "put 7\nput 8\n",
            code,
            if code == 0 { "explained" } else { "only some values" },
        );
    }
}
