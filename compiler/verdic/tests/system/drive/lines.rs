//! Values are decoded before they are matched, and reports show what matters of a line.

use super::stage::Stage;

#[test]
#[ignore = "needs python, psycopg, postgresql"]
fn the_notation_of_values_and_statements_does_not_matter() {
    let stage = Stage::new().with_postgres(None);
    stage.assert("lines.verdi --check formats", 0, &["✓ agrees"]);
    stage.assert("VARIANT=money lines.verdi --check formats", 3, &["0064` was not decoded"]);
    stage.assert(
        "lines.verdi --check statements",
        0,
        &["✓ agrees", "SAVEPOINT ?, SELECT pg_advisory_xact_lock(?)"],
    );
}

#[test]
#[ignore = "needs python, psycopg, redis"]
fn a_text_is_never_taken_for_no_value() {
    let stage = Stage::new().with_redis();
    stage.assert("lines.verdi --check texts", 0, &["✓ agrees"]);
    stage.assert("lines.verdi --check no_answer", 1, &["differs", "'nil'"]);
    stage.assert("lines.verdi --check no_state", 1, &["Redis.other is None"]);
}

#[test]
#[ignore = "needs python, psycopg, redis"]
fn a_report_shows_the_keys_of_a_long_script() {
    let stage = Stage::new().with_redis();
    stage.assert(
        "VARIANT=script lines.verdi --check no_state",
        1,
        &["EVAL '… local n = redis.call(", "return n' 1 hits"],
    );
}
