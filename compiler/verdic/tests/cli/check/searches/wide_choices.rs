//! A `choose` among many values takes linear time. In quadratic time, each of these tests would take minutes.

use crate::{Folder, verdic};

/// Checks in both engines that a node with these members has so many worlds.
fn assert_worlds(members: &str, worlds: u64) {
    assert_worlds_in(&["jit", "interp"], members, worlds);
}

fn assert_worlds_in(engines: &[&str], members: &str, worlds: u64) {
    let text = format!(
        "system Lottery {{ node Drum {{ {members} }}; invariant small: Drum.ball <= 65536 }}
        check \"all\" Lottery {{ under timed; bound input <= 1 }}"
    );
    let folder = Folder::new();
    let file = folder.file("lottery.verdi", &text);
    for engine in engines {
        let report = verdic(&["check", &file, "--json", "--engine", engine]).json();
        assert_eq!(report["checks"][0]["distinct"], worlds, "{engine}");
    }
}

#[test]
#[ignore = "long"]
fn a_handler_chooses_among_65536_values() {
    let members = "input Draw; state ball: int = 0
        on input Draw when ball == 0 { choose n in [65536 - k for k in 0..65536]; ball := n }";
    assert_worlds(members, 65_537);
}

#[test]
#[ignore = "long"]
fn a_bound_prevents_the_second_choice() {
    let members = "input Draw; state ball: int = 0; on input Draw { choose n in 0..65536; ball := n }";
    // The reference search has no shortcuts, and takes quadratic time.
    assert_worlds_in(&["jit"], members, 65_537);
}

#[test]
fn a_wide_choice_is_made_in_each_state_that_allows_it() {
    let members = "input Draw; state ball: int = 0; timer refill
        on start { start refill after 1s }
        on timeout refill { if ball == 0 { ball := 5000 } }
        on input Draw { choose n in 1..=3000; ball := ball + n }";
    assert_worlds_in(&["jit"], members, 2 + 3 * 3000);
}

#[test]
#[ignore = "long"]
fn a_field_starts_with_65536_values() {
    assert_worlds("state ball: int in 0..65536", 65_536);
}

#[test]
fn a_long_list_depends_on_earlier_choices() {
    let members = "state ball: int = 0
        on start { choose low in [0, 100, 1000]; choose n in low..low + 200; ball := n }";
    assert_worlds(members, 500);
}
