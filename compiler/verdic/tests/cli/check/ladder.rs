//! `check --ladder`: its JSON, and a margin that takes too long for `tests/transcripts/ladder`.

use crate::{Ended, Folder, verdic};

/// One lost packet breaks `arrives` and `kept`, and one duplicate breaks `once`.
const GREETING: &str = "system S {
  message Hello
  node A { on start { send Hello to B } }
  node B {
    state got: int = 0
    on message Hello { got += 1 }
  }
  liveness arrives: eventually B.got > 0
  invariant once: B.got <= 1
  invariant kept: packets.is_empty() ==> B.got > 0
}
network lossy extends async {
  rule lose(p in packets) { packets.remove(p) }
}";

fn climb(system: &str, clauses: &str, flags: &[&str]) -> Ended {
    let folder = Folder::new();
    let file = folder.file("a.verdi", format!("{system}\ncheck \"c\" S {{ {clauses} }}\n"));
    let ended = verdic(&[&["check", &file, "--ladder", "--width", "400"][..], flags].concat());
    assert_ne!(ended.code, 2, "{clauses}: {}", ended.err);
    ended
}

#[test]
fn the_network_of_the_check_has_a_column() {
    let ended = climb(GREETING, "under lossy; holds once, kept", &["--json"]);
    let rows = ended.json()["ladder"][0]["properties"].clone();
    assert_eq!(rows[0]["cells"][5]["network"], "lossy");
    assert_eq!(rows[0]["cells"][5]["verdict"], "exhaustive");
    assert_eq!(rows[1]["cells"][5]["verdict"], "violated");
}

/// The greeting must arrive in less than 2.4 seconds.
const DEADLINE: &str = "system S {
  message Hello
  node A { on start { send Hello to B } }
  node B {
    state due: Time = now + 2400ms
    state is_late: bool = false
    on message Hello { is_late := now >= due }
  }
  invariant punctual: !B.is_late
  invariant ends_well: settled ==> !B.is_late
}";

#[test]
#[ignore = "long"]
fn zones_find_a_margin_of_many_ticks() {
    let system = DEADLINE.replace("2400ms", "1h");
    let flags = ["--zones", "only", "--max-worlds", "1000"];
    let ended = climb(&system, "under async; clocks(delay: 100ms); holds punctual", &flags);
    assert!(ended.says("delay holds up to 3584s; broken by 3609.6s"), "{}", ended.out);
}
