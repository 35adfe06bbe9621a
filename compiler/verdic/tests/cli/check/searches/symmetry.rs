//! `verdic check` with nodes of which only some are interchangeable.

use crate::{Folder, verdic};

/// A leader that the program names, and followers that it asks.
fn program(members: usize, inputs: usize) -> String {
    format!(
        "system Poll {{
          message Ask(round: int) | Answer(round: int)
          node Member[{members}] {{
            input Begin
            state round: int = 0
            state answered: Set<Member> = set[]
            on input Begin when self == Member[0] {{
              round := round + 1
              answered := set[]
              broadcast Ask(round) to Member
            }}
            on message Ask(r) from m when r > round {{ round := r; send Answer(r) to m }}
            on message Answer(r) from m: Member when r == round {{ answered.insert(m) }}
          }}
          invariant follows: forall m in Member[0].answered: m.round == Member[0].round
          invariant alone: Member[0].round < {inputs} || Member[0].answered.len() < 2
        }}
        check \"poll\" Poll {{
          under async
          bound input <= {inputs}
          holds follows
          violates alone
        }}"
    )
}

/// The report, and for each property its verdict, its counts and the length of its run.
fn check(file: &str, more: &[&str]) -> (String, Vec<String>) {
    let args = [&["check", file, "--symbolic", "off", "--verbose"], more].concat();
    let (text, json) = (verdic(&args), verdic(&[&args[..], &["--json"]].concat()).json());
    assert_eq!(text.code, 0, "{}{}", text.out, text.err);
    let result = |row: &serde_json::Value| {
        let steps = row["length"].as_u64();
        format!("{} {} {} {steps:?}", row["verdict"], row["distinct"], row["transitions"])
    };
    let words: Vec<&str> = text.out.split_whitespace().collect();
    (words.join(" "), json["checks"].as_array().expect("it has rows").iter().map(result).collect())
}

const OTHERS: &str = "by swapping `Member` nodes other than `Member[0]`";

#[test]
fn a_large_search_swaps_the_nodes_that_are_not_named_and_counts_all_worlds() {
    let folder = Folder::new();
    let file = folder.file("poll.verdi", program(5, 3));
    let ((report, results), (plain, expected)) = (check(&file, &[]), check(&file, &["--symmetry", "off"]));
    assert!(report.contains(OTHERS) && !plain.contains("swapping"), "{report}\n{plain}");
    assert_eq!(results, expected);
}

#[test]
fn two_nodes_without_calls_are_swapped_only_where_dead_packets_are_taken_out() {
    let folder = Folder::new();
    let file = folder.file("poll.verdi", program(3, 6));
    let (report, results) = check(&file, &["--collapse", "dead"]);
    assert!(report.contains(OTHERS), "{report}");
    assert_eq!(results, check(&file, &["--collapse", "dead", "--symmetry", "off"]).1);
    assert!(check(&file, &["--reduce"]).0.contains(OTHERS));
    assert!(!check(&file, &[]).0.contains("swapping"));
}

#[test]
#[ignore = "long"]
fn two_nodes_that_call_are_swapped() {
    let text = "system Bank {
      node Db { state total: int = 0; on call Add(n: int): int { total += n; total } }
      node App[2] {
        input Pay
        state seen: int = 0
        on input Pay { choose n in 1..=3; seen := (await Db.Add(n) within 1s).or(0) }
      }
      invariant behind: forall a in App: a.seen <= Db.total
    }
    check \"pairs\" Bank { under flaky; bound input <= 4; holds behind; reaches most: Db.total == 12 }";
    let folder = Folder::new();
    let file = folder.file("bank.verdi", text);
    let (report, results) = check(&file, &["--no-reduce"]);
    assert!(report.contains("by swapping `App` nodes"), "{report}");
    assert_eq!(results, check(&file, &["--no-reduce", "--symmetry", "off"]).1);
}

#[test]
fn numbers_that_name_nodes_are_swapped_in_a_service_and_shown_as_numbers() {
    let text = "use std.services.{Condition, ObjectStore}
    system Seats {
      node Store = ObjectStore<int>()
      node Guest[3] {
        state is_done: bool = false
        on start { await Store.Put(\"seat\", self.index + 700, IfAbsent); is_done := true }
      }
      invariant waiting: exists g in Guest: !g.is_done
      liveness idle: eventually always Store.writes == 0
    }
    check \"seats\" Seats { under async; holds waiting, idle }";
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("seats.verdi", text), "--symmetry", "auto", "--verbose"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("swapping `Guest`") && ended.out.contains("702"), "{}", ended.out);
}

#[test]
fn a_search_says_that_it_gave_up_symmetry() {
    let text = "system Crowd {
      node Fan[21] {
        input Follow
        state idol: Option<Fan> = None
        on input Follow { choose other in Fan; idol := Some(other) }
      }
      invariant few: count(f in Fan if f.idol != None) <= 1
    }
    check \"linked\" Crowd { under async; bound input <= 1; symmetric Fan; holds few }";
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("crowd.verdi", text), "--symbolic", "off"]).out;
    assert!(
        report.contains("turned symmetry reduction off") && !report.contains("counted as one"),
        "{report}"
    );
}

#[test]
fn more_than_twenty_nodes_are_swapped_and_counted() {
    let text = "system Lamps {
      node Lamp[24] { input Press; state is_lit: bool = false; on input Press { is_lit := true } }
      invariant any: forall l in Lamp: l.is_lit || !l.is_lit
    }
    check \"many\" Lamps { under async; holds any }";
    let folder = Folder::new();
    let report = verdic(&["check", &folder.file("lamps.verdi", text), "--symbolic", "off", "--verbose"]).out;
    assert!(report.contains("16,777,216 worlds") && report.contains("swapping"), "{report}");
}

#[test]
fn values_of_a_domain_are_swapped_and_shown() {
    let text = "system Shop {
      node Bank { state paid: Set<int> = set[]; on call Book(id: int) { paid.insert(id) } }
      node Till { input Pay(id: int); on input Pay(id) { await Bank.Book(id) } }
      invariant few: Bank.paid.len() < 3
    }
    check \"pay\" Shop { under async; bound input <= 3; domain Pay.id = [701, 703, 709]; holds few }";
    let folder = Folder::new();
    let ended = verdic(&["check", &folder.file("pay.verdi", text), "--symmetry", "auto", "--verbose"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    assert!(ended.out.contains("swapping `Pay.id` values") && ended.out.contains("709"), "{}", ended.out);
}
