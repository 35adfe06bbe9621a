//! Notes depend on no thread, show no hidden name, and promise what a trial has found.

use crate::{Ended, Folder, verdic};

/// The limit on worlds from which on trials are made.
const TRIED: &str = "--max-worlds=64000";

fn check(text: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("a.verdi", text), "--json", "--symbolic", "off"], flags].concat())
}

fn notes(text: &str, flags: &[&str]) -> String {
    check(text, flags).json()["checks"][0]["notes"].to_string()
}

#[test]
fn notes_do_not_depend_on_the_threads() {
    let text = "
        system Lamps {
          node Lamp[4] {
            input Press
            state level: int = 0
            state first: int = self.index % 4
            on input Press { level := level % 1000000 + 1 }
          }
          invariant lit: forall l in Lamp: l.level >= 0 && l.first >= 0
        }
        check \"lamps\" Lamps { under async }";
    assert_eq!(notes(text, &[TRIED, "--workers=1"]), notes(text, &[TRIED, "--workers=3"]));
}

#[test]
fn no_note_of_a_stopped_example_has_a_hidden_name() {
    for name in ["cache_aside", "job_queue", "leader_lease", "operator", "outbox", "saga", "threads"] {
        let ended = verdic(&["check", &format!("examples/{name}.verdi"), "--json", "--max-worlds=20"]);
        for row in ended.json()["checks"].as_array().expect("it has rows") {
            let notes = row["notes"].to_string();
            assert!(!notes.contains('#') && !notes.contains("`resume`"), "{name}: {notes}");
        }
    }
}

#[test]
fn a_trial_has_only_the_reductions_that_a_checkpoint_allows() {
    let text = "
        system Lamps {
          node Lamp[7] {
            input Press
            state level: int = 0
            on input Press when level < 4 { level += 1 }
          }
          invariant lit: forall l in Lamp: l.level >= 0
        }
        check \"lamps\" Lamps { under flaky }";
    let folder = Folder::new();
    let notes = notes(text, &[TRIED, "--checkpoint", &folder.path("stopped")]);
    let reduced = check(text, &[TRIED, "--reduce", "--checkpoint", &folder.path("reduced")]).json();
    let worlds = &reduced["checks"][0]["distinct"];
    assert!(notes.replace(',', "").contains(&format!("visit only {worlds} worlds")), "{worlds}: {notes}");
}
