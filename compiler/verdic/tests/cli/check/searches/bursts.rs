//! Bugs that are too deep for the search and for rounds: random runs in bursts find them. Punctual rounds
//! find loops with real durations.

use crate::{Ended, Folder, verdic};
use serde_json::Value as Json;

const BUG: &str = "--check=as written: bug";

fn path(name: &str) -> String {
    format!("{}/tests/cli/check/searches/bursts/{name}.verdi", env!("CARGO_MANIFEST_DIR"))
}

fn check(name: &str, flags: &[&str]) -> Ended {
    verdic(&[&["check", &path(name), "--no-tests", "--json"], flags].concat())
}

fn first_row(name: &str, flags: &[&str]) -> Json {
    check(name, flags).json()["checks"][0].take()
}

/// Requires a violation whose run is short enough to read, and has a note with some words.
fn assert_found(row: &Json, note: &str, length_max: u64) {
    assert_eq!(row["verdict"], "violated", "{row}");
    assert!(row["notes"].to_string().contains(note), "{}", row["notes"]);
    assert!(row["length"].as_u64().is_some_and(|length| length <= length_max), "{}", row["length"]);
}

fn assert_found_in_bursts(name: &str, length_max: u64) {
    assert_found(&first_row(name, &[BUG, "--workers=1"]), "is a random one", length_max);
}

#[test]
#[ignore = "long"]
fn a_commit_of_an_old_term_is_found_without_bounds() {
    assert_found_in_bursts("old_term", 40);
}

#[test]
#[ignore = "long"]
fn a_read_without_a_write_back_is_found_among_five_replicas() {
    assert_found_in_bursts("partial_write", 40);
}

#[test]
#[ignore = "long"]
fn a_bug_that_needs_four_requests_is_found() {
    assert_found_in_bursts("foreign_lease", 40);
}

#[test]
#[ignore = "long"]
fn a_promise_that_an_acceptor_does_not_raise_is_found() {
    assert_found_in_bursts("lost_promise", 40);
}

#[test]
#[ignore = "long"]
fn a_growth_that_is_too_costly_to_see_starts_the_rounds() {
    assert_found(&first_row("growth_unseen", &[]), "with a bound of 2", 16);
}

#[test]
#[ignore = "long"]
fn a_loop_with_real_durations_is_found_with_punctual_timers_and_replays() {
    let folder = Folder::new();
    let trace = folder.path("run.json");
    assert_found(&first_row("stuck_breaker", &["--out", &trace]), "timers that fire on time", u64::MAX);

    let replayed = verdic(&["check", &path("stuck_breaker"), "--replay", &trace]);
    assert!(replayed.out.contains("recovers fails"), "{}{}", replayed.out, replayed.err);
}

#[test]
fn a_punctual_round_gives_no_pass() {
    let flags = ["--system=Breakers(true)", "--max-worlds=200000"];
    let row = first_row("stuck_breaker", &flags);
    assert_eq!(row["verdict"], "inconclusive", "{row}");
    assert!(row["notes"].to_string().contains("no run in which all timers fire on time"), "{row}");
}

#[test]
fn bursts_give_no_pass_and_say_how_many_they_were_with_any_number_of_threads() {
    let [one, three] = ["--workers=1", "--workers=3"]
        .map(|workers| first_row("old_term", &["--check=fix", "--max-worlds=20000", workers]));
    let note = |row: &Json| {
        let mut notes = row["notes"].as_array().into_iter().flatten().map(Json::to_string);
        notes.find(|note| note.contains("random runs in bursts found nothing"))
    };

    assert_eq!(one["verdict"], "inconclusive", "{one}");
    assert!(note(&one).is_some(), "{one}");
    assert_eq!(note(&one), note(&three));
}

#[test]
#[ignore = "long"]
fn a_simulation_makes_bursts_and_shrinks_a_run_whose_numbers_change() {
    let flags = [BUG, "--simulate", "--runs=200000"];
    let [one, three] =
        ["--workers=1", "--workers=3"].map(|it| first_row("old_term", &[&flags[..], &[it]].concat()));
    assert_found(&one, "", 40);
    assert_eq!(one["trace"], three["trace"]);
}

#[test]
#[ignore = "long"]
fn a_simulation_empties_its_caches() {
    let flags = ["--system=Refill(true)", "--simulate=uniform", "--runs=40", "--workers=1", "--memory=400M"];
    assert_eq!(first_row("foreign_lease", &flags)["runs"], 40);
}

/// With an eighth of the memory, it would stop after about 65,000 worlds.
#[test]
fn a_single_bitstate_search_has_all_the_memory() {
    let row = first_row("lost_promise", &[BUG, "--swarm=1", "--memory=256M"]);
    assert!(row["distinct"].as_u64() > Some(150_000), "{row}");
}

#[test]
fn a_check_with_bounds_gets_bursts_when_its_search_has_stopped() {
    let flags = [BUG, "--bound=input=3", "--bound=timeout=0", "--max-worlds=20000"];
    let row = first_row("partial_write", &flags);
    assert!(row["notes"].to_string().contains("random"), "{row}");
}

#[test]
#[ignore = "long"]
fn a_punctual_round_lets_no_thread_pause() {
    let text = std::fs::read_to_string(path("stuck_breaker")).unwrap();
    let folder = Folder::new();
    let file = folder
        .file("a.verdi", text.replace("breaker := HalfOpen(true)\n", "breaker := HalfOpen(true); yield\n"));
    assert_found(
        &verdic(&["check", &file, "--json"]).json()["checks"][0],
        "timers that fire on time",
        u64::MAX,
    );
}

#[test]
fn a_punctual_loop_counts_although_a_timer_of_a_halted_node_gets_later() {
    assert_found(&first_row("halted_worker", &[]), "timers that fire on time", u64::MAX);
}

#[test]
#[ignore = "long"]
fn a_punctual_round_rules_nothing_out_beyond_a_constraint() {
    let text = std::fs::read_to_string(path("stuck_breaker")).unwrap();
    let constrained = "constraint forall g in Gateway: !(g.breaker is HalfOpen(_))\n  violates";
    let folder = Folder::new();
    let file = folder.file("a.verdi", text.replace("violates", constrained));

    let row = verdic(&["check", &file, "--json", "--max-worlds=200000"]).json()["checks"][0].take();
    assert_eq!(row["verdict"], "inconclusive", "{row}");
    assert!(!row["notes"].to_string().contains("fire on time"), "{row}");
}
