//! Counterexamples point at the conjunct that is false, and at the part of a value that changed.

use crate::{Folder, verdic};

/// The report on a system `S` that violates an invariant.
fn report(system: &str) -> String {
    let folder = Folder::new();
    let file = folder.file("a.verdi", format!("{system}\ncheck \"c\" S {{ under async }}"));
    let ended = verdic(&["check", &file, "--width", "100", "--all-steps"]);
    assert_eq!(ended.code, 1, "{}{}", ended.out, ended.err);
    ended.out
}

const POOLS: &str = "system S {
  node N[2] { state used: int = 4 * self.index; state owner: Option<int> = None }
  fn fits(size: int): bool { size >= 0 && size <= 3 && size != 9 }
  fn sound(pool: N): bool {
    if pool.used > 1 { return pool.used < 9 && pool.used < 2 }
    true
  }
  invariant ok: CLAIM
}";

#[test]
fn the_false_conjunct_is_named() {
    for (claim, expected) in [
        ("forall n in N: n.used < 3 && n.used < 9", Some("n.used < 3")),
        ("forall n in N: n.used > 0 ==> n.used < 9 && n.used < 3", Some("n.used < 3")),
        ("forall n in N: n.used < 9 && fits(n.used)", Some("size <= 3")),
        ("forall n in N: sound(n)", Some("pool.used < 2")),
        ("forall n in N: n.owner is Some(x) && x > 0", Some("n.owner is Some(x)")),
        ("forall n in N: (n.used < 9) && (n.used == 1 || fits(n.used))", Some("n.used == 1 || fits(n.used)")),
        ("forall n in N: if n.used > 0 { fits(-1) } else { fits(0) }", Some("size >= 0")),
        ("forall n in N: match n.used { 0 => true, x => x > 5 && x < 9 }", Some("x > 5")),
        ("fits(0) && N[1].used == 0", Some("N[1].used == 0")),
        ("exists n in N: n.used > 0 && n.used < 3", None),
        ("forall n in N: !fits(n.used)", None),
    ] {
        let out = report(&POOLS.replace("CLAIM", claim));
        let named = out.lines().find_map(|line| line.trim().strip_prefix("the part that fails: "));
        assert_eq!(named, expected, "{claim}: {out}");
    }
}

#[test]
fn a_conjunct_of_a_function_comes_with_its_call() {
    let system = POOLS.replace("CLAIM", "forall n in N: fits(n.used)");
    let with_first_worlds = system.replace("= 4 * self.index", "in [0, 4]");
    for out in [report(&system), report(&with_first_worlds)] {
        assert!(out.contains("in fits(n.used), where size = 4"), "{out}");
    }
}

#[test]
fn a_shadowed_parameter_is_not_shown() {
    let system = POOLS.replace("CLAIM", "fits(N[0].used)").replace("{ size", "{ let size = size + 7; size");
    let out = report(&system);
    assert!(out.contains("in fits(N[0].used)") && !out.contains("where size"), "{out}");
}

#[test]
fn the_list_and_the_chart_show_the_changed_part_of_a_long_value() {
    let system = "system S {
      node A {
        input Go
        state job: (string, int) = (TEXT, 0)
        on input Go { job := (TEXT, 1) }
      }
      invariant ok: A.job == (TEXT, 0)
    }";
    let out = report(&system.replace("TEXT", &format!("\"{}\"", "word ".repeat(100))));
    assert_eq!(out.matches("A.job: (…, 0) → (…, 1)").count(), 2, "{out}");
}
