//! The search of a system that waits, which is reduced once it is large.

use crate::{Ended, Folder, verdic};

const LEFT_OUT: &str = "worlds that make no difference to any claim were skipped";

fn shop(orders: u32, claim: &str) -> String {
    format!(
        "system Shop {{
           node Db {{
             durable state sold: List<int> = []
             on call Read: int {{ count(item in sold if item >= 0) }}
             on call Sell(item: int) {{ sold.push(item) }}
           }}
           node Clerk[2] {{
             input Order(item: int)
             on input Order(item) {{
               let sold = await Db.Read
               if sold < 2 {{ await Db.Sell(item) within 1s }}
             }}
           }}
           invariant few: {claim}
         }}
         check \"shop\" Shop {{
           under crash; without duplicate; bound input <= {orders}; bound crash <= 1; domain Order.item = 0..3
           holds few; reaches sold_out: Db.sold.len() == {orders}
         }}"
    )
}

fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--json"], flags].concat())
}

/// What is said of each property, and the number of worlds.
fn results(ended: &Ended) -> (Vec<String>, u64) {
    let json = ended.json();
    let rows = json["checks"].as_array().expect("there are rows");
    let said = rows.iter().map(|row| format!("{} {} {}", row["verdict"], row["length"], row["limits"]));
    (said.collect(), rows[0]["distinct"].as_u64().expect("worlds are counted"))
}

#[test]
fn a_large_search_is_reduced_unless_a_flag_says_otherwise() {
    let text = shop(3, "Db.sold.len() <= 3");
    let reduced = check(&text, &[]);
    assert!(reduced.code == 0 && reduced.out.contains(LEFT_OUT), "{}", reduced.out);
    let all = check(&text, &["--no-reduce"]);
    assert!(!all.out.contains(LEFT_OUT), "{}", all.out);
    let ((said, few), (said_of_all, many)) = (results(&reduced), results(&all));
    assert_eq!(said, said_of_all);
    assert!(20 * few < many, "{few} of {many}");
    assert_eq!(results(&check(&text, &["--count-all"])).1, many);
}

#[test]
fn a_small_search_counts_every_world() {
    let text = shop(1, "Db.sold.len() <= 1");
    assert_eq!(results(&check(&text, &[])), results(&check(&text, &["--engine", "interp"])));
}

#[test]
fn a_property_may_ask_whether_all_is_at_rest() {
    let at_rest = "packets.is_empty() && (forall c in Clerk: waiting(c) == 0) ==> Db.sold.len() <= 3";
    let text = shop(3, at_rest);
    let ((said, few), (said_of_all, many)) =
        (results(&check(&text, &[])), results(&check(&text, &["--no-reduce"])));
    assert_eq!(said, said_of_all);
    assert!(4 * few < many, "{few} of {many}");
}

#[test]
fn steps_stay_lazy_with_clauses_that_cannot_see_them() {
    let text = "system Tally {
      node Db { state n: int = 0; on call Add { n += 1 } }
      node App { on start { await Db.Add; await Db.Add; await Db.Add } }
      monitor Rising { state last: int = -1; on step { assert Db.n >= last; last := Db.n } }
      invariant few: Db.n <= 3
    }
    check \"tally\" Tally { under async; holds few; CLAUSE }";
    for clause in ["", "clocks(tick: 1s)", "bound packets <= 9", "holds Rising"] {
        let ended = check(&text.replace("CLAUSE", clause), &["--reduce"]);
        assert_eq!((ended.code, results(&ended).1), (0, 4), "{clause}");
    }
}

#[test]
fn a_note_points_at_the_line_that_costs_lazy_steps() {
    let ended = check(&shop(3, "packets.len() < 9"), &["--max-worlds", "6000"]);
    assert!(ended.out.contains("because of line 14: `few` reads the packets in flight"), "{}", ended.out);
}

#[test]
#[ignore = "long"]
fn a_reduced_search_can_be_resumed_and_go_on_disk() {
    let (text, folder) = (shop(4, "Db.sold.len() <= 4"), Folder::new());
    let (saved, disk) = (folder.path("saved"), folder.path(""));
    let whole = results(&check(&text, &["--symmetry", "off"]));

    // With symmetry, the reduced search would end before this limit.
    let stopped = check(&text, &["--symmetry", "off", "--max-worlds", "6000", "--checkpoint", &saved]);
    assert!(stopped.code == 3 && stopped.out.contains(LEFT_OUT), "{}", stopped.out);
    assert_eq!(results(&check(&text, &["--symmetry", "off", "--resume", &saved])), whole);

    let refused = check(&text, &["--symmetry", "off", "--resume", &saved, "--no-reduce"]);
    assert!(refused.code == 2 && (refused.out + &refused.err).contains("--no-reduce"));
    assert_eq!(results(&check(&text, &["--symmetry", "off", "--disk", &disk, "--memory", "4M"])), whole);
}

#[test]
fn wide_choices_hide_no_violation_that_is_near() {
    let text = "system Wide {
      node Dice {
        input Roll
        state sum: int = 0
        on input Roll { choose a in 0..400; yield; choose b in 0..400; yield; sum := a + b }
      }
      node Bell {
        input Ring
        state rung: bool = false
        on input Ring { rung := true }
      }
      invariant quiet: !Bell.rung
    }
    check \"wide\" Wide { under async; bound input <= 1; violates quiet }";
    let ended = check(text, &["--reduce"]);
    assert_eq!(ended.code, 0, "{}", ended.out);
    assert!(
        ended.json()["checks"][0]["transitions"].as_u64().is_some_and(|steps| steps < 10_000),
        "{}",
        ended.out
    );
}

#[test]
fn a_timer_is_not_confused_with_one_whose_name_it_ends_in() {
    let program = r#"
system Pulse {
  node A {
    input Go
    state has_gone: bool = false
    timer beat every 1s
    timer heartbeat every 1s
    on timeout beat { yield }
    on timeout heartbeat {}
    on input Go {
      start heartbeat
      has_gone := true
    }
  }
  invariant stays: !A.has_gone
}
check "pulse" Pulse { under timed; bound input <= 1 }
"#;
    let ended = verdic(&["check", &Folder::new().file("pulse.verdi", program)]);
    assert!(ended.says("starts heartbeat"), "{}{}", ended.out, ended.err);
}
