//! Reports say what a user can act on, and what limits a verdict. All else needs `--verbose`.

use crate::{Folder, verdic};

fn report(text: &str, options: &[&str]) -> String {
    let folder = Folder::new();
    let ended = verdic(&[&["check", &folder.file("a.verdi", text), "--width", "300"], options].concat());
    ended.out + &ended.err
}

#[track_caller]
fn assert_says(report: &str, parts: &[&str], absent: &[&str]) {
    for part in parts {
        assert!(report.contains(part), "`{part}` is missing in\n{report}");
    }
    for part in absent {
        assert!(!report.contains(part), "`{part}` is in\n{report}");
    }
}

const POLL: &str = r#"use std.services.{Database, Isolation, Reply}
system Poll {
  node Db = Database<int, int>(RepeatableRead)
  node Voter[2] {
    state thanked: bool = false
    on start {
      let t = await Db.Begin
      if await Db.Read(t, 0) is Ok(n) { await Db.Write(t, 0, n.or(0) + 1) }
      await Db.Commit(t)
      thanked := true
    }
  }
  invariant counted: Db.rows.get(0, 0) >= count(v in Voter if v.thanked)
}
check "a" Poll { under async }
"#;

#[test]
fn an_ignored_commit_is_named_with_its_fix() {
    let advice = "if !await Db.Commit(t) { return }";
    assert_says(&report(POLL, &[]), &["line 9 ignores its answer", advice, "Db.rows"], &[]);

    let fixed = POLL.replace("await Db.Commit(t)", advice);
    let gap = "note: not covered: lost connections to `Db`; to include them, write `under timed`";
    assert_says(&report(&fixed, &[]), &["✓ exhaustive", gap], &[]);
    let closed = format!("{fixed}check \"b\" Poll {{ under timed }}");
    assert_says(&report(&closed, &["--check", "a"]), &["✓ exhaustive"], &["note"]);

    let tested = POLL.replace("await Db.Commit(t)", "let _ = await Db.Commit(t)");
    assert_says(&report(&tested, &[]), &["✗ violated"], &["ignores"]);
}

#[test]
fn an_unexpected_runtime_error_leaves_no_pass() {
    let text = r#"system S {
      node N { input Hit; state hits: Map<string, int> = map[]; on input Hit { hits["home"] += 1 } }
      invariant few: N.hits.is_empty()
    }
    check "a" S { under async; bound input <= 1 }"#;
    assert_says(&report(text, &[]), &["? inconclusive few", "`hits.get(\"home\", 0)`"], &["✓"]);
    let fixed = text.replace("+= 1", ":= hits.get(\"home\", 0) + 1");
    assert_says(&report(&fixed, &[]), &["✗ violated     few"], &["no_fault"]);
}

#[test]
fn a_system_that_has_finished_is_told_from_one_that_is_stuck() {
    let text = "system S { node Disk { on call Copy {} }; node Job { on start { await Disk.Copy } } }
        check \"a\" S { under async; deadlock free }";
    assert_says(&report(text, &[]), &["every handler has finished", "`settled` or liveness"], &["race"]);
    assert_says(&report(&text.replace("Copy {}", "Copy when false {}"), &[]), &["deadlock"], &["finished"]);
}

#[test]
fn a_pass_names_its_single_run_and_its_short_domain() {
    let text = "system S {
      node Shelf { input Order(boxes: int); on input Order(boxes) { await Store.Take(boxes) } }
      node Store { state left: int = 3; on call Take(n: int) { left -= n } }
      invariant enough: Store.left >= 0
    }
    check \"a\" S { under async; bound input <= 1; domain Order.boxes = [1] }";
    assert_says(&report(text, &[]), &["one run, so no race", "domain Order.boxes = [1]"], &["warning"]);
    assert_says(&report(&text.replace("<= 1", "<= 2"), &[]), &["✓ bounded"], &["one run"]);
}

#[test]
#[ignore = "long"]
fn an_endless_check_gets_one_piece_of_advice() {
    let quota = "system S {
      node Store { state used: int = 0; on call Use: int { used += 1; used } }
      node Api { input Request; state allowed: int = 0; on input Request { if await Store.Use <= 2 { allowed += 1 } } }
      invariant within: Api.allowed <= 2
    }
    check \"a\" S { under async }";
    let likes = "system S {
      message Gossip(all: Set<int>)
      node Replica[2] {
        input Like
        state likes: Set<int> = set[]
        on input Like { likes.insert(self.index); broadcast Gossip(likes) to Replica }
        on message Gossip(theirs) { likes := likes | theirs }
      }
      invariant converges: settled ==> Replica[0].likes == Replica[1].likes
    }
    check \"a\" S { under duplicating; bound input <= 1 }";

    for (text, advice) in [(quota, "add `bound input <= "), (likes, "add `bound duplicate <= ")] {
        let printed = report(text, &["--memory", "64M", "--no-progress"]);
        assert_says(&printed, &["? inconclusive", advice], &["warning"]);
        assert_eq!(printed.matches("note:").count(), 1, "{printed}");
    }
}

#[test]
fn the_method_is_told_only_on_request() {
    let text = "system S {
      node Receiver { state seen: bool = false; on call Deliver { seen := true } }
      node Sender { state done: bool = false; on start { while await Receiver.Deliver within 10s == None {}; done := true } }
      invariant delivered: Sender.done ==> Receiver.seen
    }
    check \"a\" S { under busy }";
    assert_says(&report(text, &[]), &["✓ exhaustive"], &["note"]);
    assert_says(&report(text, &["--verbose"]), &["note: equal packets pile up"], &[]);
}
