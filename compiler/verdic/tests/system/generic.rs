//! `--generic`: the most general system has effects at its start, and proofs cover inputs and outputs.

use crate::{Ended, Folder, verdic};

/// A transformer with some code for its start, and for each output.
fn gated(start: &str, output: &str) -> String {
    format!(
        "transformer gated(S: system, first: int = 1) from timed to timed {{
           message Plain(body: S.Message)
           requires first <= 1
           node for S.Node {{
             state is_open: bool = false
             state count: int = 0
             on start {{ {start} }}
             on input i from c {{ emit(inner.input(i, c)) }}
             on timeout inner t {{ emit(inner.timeout(t)) }}
             on message Plain(body) from src {{ emit(inner.message(body, src)) }}
             proc emit(effects: S.Effects) {{
               for (body, dst) in effects.sends {{ if is_open {{ send Plain(body) to dst }} }}
               for o in effects.outputs {{ {output} }}
             }}
           }}
           invariant open: forall n in Node: n.is_open
           lift {{
             state n = n.inner
             packets = [packet(p.src, p.dst, body) for p in packets if p.body is Plain(body)]
           }}
         }}"
    )
}

fn run(command: &str, start: &str, output: &str) -> Ended {
    run_text(command, &gated(start, output))
}

fn run_text(command: &str, text: &str) -> Ended {
    let folder = Folder::new();
    let solver: &[&str] = if command == "prove" { &["--solver", "builtin"] } else { &["--depth", "3"] };
    verdic(
        &[&[command, &folder.file("a.verdi", text), "--generic", "gated", "--width", "200"], solver].concat(),
    )
}

const RIGHT: &str = "is_open := true; emit(inner.start())";

#[track_caller]
fn assert_ends(ended: &Ended, code: i32, phrase: &str) {
    assert!(ended.code == code && ended.out.contains(phrase), "{}: {}{}", ended.code, ended.out, ended.err);
}

#[test]
fn packets_that_are_lost_at_the_start_are_noticed() {
    assert_ends(&run("check", RIGHT, "output o"), 0, "2 checks as expected");
    assert_ends(&run("check", "emit(inner.start()); is_open := true", "output o"), 1, "the initial world");
}

#[test]
fn the_start_sends_twice_on_a_link_and_to_its_own_node() {
    for condition in ["count == 0", "dst != self"] {
        let start = format!(
            "is_open := true
             let effects = inner.start()
             for (body, dst) in effects.sends {{ if {condition} {{ send Plain(body) to dst }}; count := 1 }}
             for o in effects.outputs {{ output o }}"
        );
        assert_ends(&run("check", &start, "output o"), 1, "the initial world");
    }
}

#[test]
fn a_later_packet_follows_those_of_the_start() {
    // It forgets at the start that it has used the number 0.
    let text = "transformer gated(S: system) from timed to timed {
      message Numbered(round: int, position: int, body: S.Message)
      node for S.Node {
        state round: int = 0
        state seen: Set<(Node, int, int)> = set[]
        on start { emit(inner.start()); round := 0 }
        on input i from c { emit(inner.input(i, c)) }
        on timeout inner t { emit(inner.timeout(t)) }
        on message Numbered(r, k, body) from src when (src, r, k) not in seen {
          seen.insert((src, r, k))
          emit(inner.message(body, src))
        }
        proc emit(effects: S.Effects) {
          var position = 0
          for (body, dst) in effects.sends { send Numbered(round, position, body) to dst; position += 1 }
          for o in effects.outputs { output o }
          round += 1
        }
      }
      lift {
        state n = n.inner
        packets = [packet(p.src, p.dst, body) for p in packets
          if p.body is Numbered(r, k, body) && (p.src, r, k) not in p.dst.seen]
      }
    }";
    assert_ends(&run_text("check", text), 1, "2 checks: 1 as expected, 1 failed");
    assert_ends(&run_text("check", &text.replace("; round := 0", "")), 0, "2 checks as expected");
}

#[test]
fn a_refinement_is_proved_only_if_each_output_is_given_once() {
    for output in ["output o", "if is_open { output o }", "if count > 0 { output o } else { output o }"] {
        assert_ends(&run("prove", RIGHT, output), 0, "So what holds");
    }
    for output in
        ["", "count += 1; if count < 60 { output o }", "output o; output o", "for _ in Node { output o }"]
    {
        assert_only_states_are_proved(&gated(RIGHT, output));
    }

    let right = gated(RIGHT, "output o");
    assert_only_states_are_proved(&right.replace("for o in effects.outputs { output o }", ""));
    assert_only_states_are_proved(
        &right
            .replace("state count: int = 0", "state last: Option<S.Output> = None")
            .replace("{ output o }", "{ output last.or(o); last := Some(o) }"),
    );
}

#[test]
fn a_refinement_is_proved_only_if_each_input_is_passed_on_with_its_caller() {
    let with = |handlers: &str| {
        gated(RIGHT, "output o")
            .replace("on input i from c { emit(inner.input(i, c)) }", handlers)
            .replace("state count", "state last: Option<Caller> = None; state count")
    };
    let both = "on input i from c when count > 0 { emit(inner.input(i, c)) }
                on input i from c { count := 1; emit(inner.input(i, c)) }";
    assert_ends(&run_text("prove", &with(both)), 0, "So what holds");

    for handlers in [
        "",
        "on input i from c when count < 60 { count += 1; emit(inner.input(i, c)) }",
        "on input i from c { let earlier = last.or(c); last := Some(c); emit(inner.input(i, earlier)) }",
    ] {
        assert_only_states_are_proved(&with(handlers));
    }
}

#[track_caller]
fn assert_only_states_are_proved(text: &str) {
    let ended = run_text("prove", text);
    // The search for a bug cannot count to 60, but finds most others.
    if ended.code == 1 && !text.contains("< 60") {
        assert_ends(&ended, 1, "refines S under timed  violated");
    } else {
        assert_ends(&ended, 3, "It is proved for states only");
    }
    assert!(!ended.out.contains("So what holds"), "{}", ended.out);
}

#[test]
fn the_subject_and_its_effects_are_refused_in_any_loop_of_unknown_order() {
    let stages = "[s for s in [2, 1] if s >= first]";
    for start in [
        format!(
            "let e = inner.start(); for s in {stages}.sorted() {{ if s == 1 {{ emit(e) }} else {{ is_open := true }} }}"
        ),
        "is_open := true; for s in set[1] { emit(inner.start()) }".to_owned(),
    ] {
        let ended = run("prove", &start, "output o");
        assert!(ended.code != 0 && ended.out.contains("in a loop cannot be proved"), "{}", ended.out);
    }
}

/// A transformer that sends each packet twice once it has had an input with a field of a type.
fn doubling(ty: &str) -> String {
    let text =
        gated(RIGHT, "output o").replace("to dst }", "to dst }; if count > 0 { send Plain(body) to dst }");
    text.replace(
        "on start",
        &format!("input Double(any: {ty})\non input Double(_) {{ count := 1 }}\non start"),
    )
}

#[test]
fn a_transformer_gets_its_own_inputs_or_these_are_named() {
    for ty in ["Node", "int", "Option<bool>"] {
        assert_ends(&run_text("check", &doubling(ty)), 1, "input Double");
    }
    assert_ends(&run_text("check", &doubling("List<int>")), 0, "the most general system, without Double");
}

#[test]
fn a_proof_shows_a_shallow_bug_as_a_run() {
    let ended = run_text("prove", &doubling("Node"));
    assert_ends(&ended, 1, "refines S under timed  violated");
    assert_ends(&ended, 1, "`timed` cannot add");
}

#[test]
fn a_refusal_points_at_its_construct_and_says_what_to_write() {
    let text = gated(RIGHT, "output o").replace("invariant open", "node Hub {}\ninvariant open");
    let ended = run_text("prove", &text);
    assert_ends(&ended, 3, "a.verdi:16:17: a transformer with nodes of its own");
    assert_ends(&ended, 3, "or use `verdic check --generic`");
}

#[test]
fn a_node_of_the_transformer_has_no_field_of_the_wrapper() {
    let text = gated(RIGHT, "output o").replace("invariant open", "node Hub {}\ninvariant open")
        + "\nsystem Idle { node A {} }\ncheck \"c\" gated(Idle) { under timed; holds open }";
    let ended = verdic(&["check", &Folder::new().file("a.verdi", text), "--width", "200"]);
    assert_ends(&ended, 1, "only the nodes of the subject have the field `is_open`");
}

#[test]
fn a_service_that_answers_later_is_pointed_to_linearizability() {
    let text = r#"
system Dispenser { node Machine { input Draw; output Ticket; on input Draw { output Ticket } } }
system Service { node Front { input Draw; output Ticket; on input Draw { yield; output Ticket } } }
check "c" Service { under async; bound input <= 1; refines Dispenser under async by {} }"#;
    let folder = Folder::new();
    assert_ends(&verdic(&["check", &folder.file("a.verdi", text)]), 1, "claim `linearizable as Dispenser`");
}
