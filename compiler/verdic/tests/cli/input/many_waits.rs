//! Programs that wait at many places: their limits, and the size of what they are rewritten to.

use crate::{Ended, Folder, verdic};
use std::fmt::Write;

/// Runs `verdic check` on a system with some handlers, each of which has `statement` some times in a row.
fn check(handlers: usize, statement: &str, times: usize, flags: &[&str]) -> Ended {
    let mut text = "system Long {\nmessage Note\nnode Db { on call Read: int { 1 } }\n".to_owned();
    text += "node Main {\nstate total: int = 0\nstate notes: int = 0\n";
    for number in 0..handlers {
        let body = format!("{statement}\n").repeat(times);
        let _ = writeln!(text, "input Go{number}\non input Go{number} {{\n{body}send Note to self\n}}");
    }
    let _ = writeln!(
        text,
        "on message _ {{ notes += 1 }}\n}}\ninvariant complete: Main.notes == 0 || Main.total == {times}\n\
         invariant unfinished: Main.notes == 0\n}}\n\
         check \"long\" Long {{ under async; bound input <= 1; holds complete; violates unfinished }}"
    );
    let folder = Folder::new();
    verdic(&[&["check", &folder.file("long.verdi", text)], flags].concat())
}

const READ: &str = "total += await Db.Read";

/// A wait that has a timer.
const READ_IN_TIME: &str = "total += (await Db.Read within 1s).or(1)";

#[test]
fn waits_in_a_row_are_rewritten_to_code_of_linear_size() {
    for (statement, times, form) in [(READ, 20, "hir"), (READ_IN_TIME, 110, "core")] {
        let lines = |times| check(1, statement, times, &["--print", form]).out.lines().count();
        let (short, long) = (lines(times), lines(4 * times));
        assert!(short > times && long < 5 * short, "{statement}: {short} and {long} lines");
    }
}

#[test]
#[ignore = "long"]
fn handlers_and_systems_have_limits_of_their_own() {
    let ended = |handlers, times| check(handlers, "yield", times, &["--only-types"]);
    assert_eq!(ended(2, 2_000).code, 0);
    assert!(ended(1, 2_001).err.contains("error[V0419]: a handler can wait at 2000 places at most"));
    assert!(ended(11, 1_900).err.contains("error[V0419]: a system can wait at 20000 places at most"));
}

#[test]
#[ignore = "long"]
fn very_many_handlers_are_split_among_functions() {
    let core = check(110, READ, 10, &["--print", "core"]).out;
    let longest = core.split("\nfn ").map(|function| function.lines().count()).max();
    assert!(longest.is_some_and(|lines| lines < 10_000), "{longest:?} lines");
    let ended = check(110, READ, 10, &["--engine", "interp"]);
    assert_eq!(ended.code, 0, "{}{}", ended.out, ended.err);
}
