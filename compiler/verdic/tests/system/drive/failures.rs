//! Programs, servers and checks that cannot be driven.

use super::stage::Stage;
use crate::servers::free_port;

#[test]
#[ignore = "needs python"]
fn a_program_that_fails_is_shown_with_its_output() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=dies_at_once broken.verdi --program http",
        2,
        &["error: `Web` exited (exit status: 1) `Web` printed: starting no configuration"],
    );
    stage.assert(
        "VARIANT=dies_in_a_run broken.verdi --program http",
        2,
        &["`Web` exited (exit status: 7) the run so far: 1 input Go at Web", "printed: starting at work"],
    );
    stage.assert(
        "VARIANT=speaks_no_http broken.verdi --program http",
        2,
        &["`Web` has sent \"220 mail is ready\\r\\n\", which is not HTTP/1.1", "printed: starting"],
    );
    stage.assert(
        "VARIANT=never_listens broken.verdi --program http --patience 0.1",
        2,
        &["`Web` does not listen on its port", "raise `--patience`"],
    );
}

#[test]
#[ignore = "needs python, postgresql, redis"]
fn rubbish_and_tls_are_named_in_each_protocol() {
    let stage = Stage::new().with_postgres(None).with_redis();
    for (variant, program, expected) in [
        ("rubbish", "http", "hello there\\r\\n\", which is not HTTP/1.1"),
        ("rubbish", "postgres", "which is not the PostgreSQL protocol"),
        ("handshake", "http", "turn it off for the test, as with `http://`"),
        ("handshake", "postgres", "as with `sslmode=disable`"),
        ("ssl_request", "postgres", "requires TLS"),
        ("handshake", "redis", "as with `redis://`"),
    ] {
        stage.assert(
            &format!("VARIANT={variant} broken.verdi --program {program}"),
            2,
            &["`Web`, on a connection to `Service`,", expected, "printed: starting at work"],
        );
    }
}

#[test]
#[ignore = "needs python"]
fn no_process_starts_without_its_server() {
    let mut stage = Stage::new();
    stage.set("REDIS", free_port().to_string());
    stage.assert(
        "broken.verdi --program redis",
        2,
        &["cannot connect to `Service` at 127.0.0.1:", "start it first"],
    );
    stage.assert(
        "REDIS=cache.invalid broken.verdi --program redis",
        2,
        &["`cache.invalid:6379` is not on loopback", "`--allow-server cache.invalid:6379`"],
    );
    stage.assert(
        "PG=postgres://app@db.invalid/app broken.verdi --program postgres --record",
        2,
        &["`db.invalid:5432` is not on loopback"],
    );
    stage.assert(
        "REDIS=rediss://cache.invalid broken.verdi --program redis",
        2,
        &["its address asks for TLS"],
    );
    assert!(!stage.folder.0.path().join("pids").exists());
}

#[test]
#[ignore = "needs python"]
fn a_check_needs_one_program_with_all_its_rules() {
    let stage = Stage::new();
    stage.assert(
        "stock.verdi",
        2,
        &["has several programs; name one with `--program`: processes server played"],
    );
    stage.assert("stock.verdi --program other", 2, &["no program has a title that contains `other`"]);
    stage.assert("broken.verdi --program without_call", 2, &["no rule of `Service` maps the call Ask"]);
    stage.assert(
        "checkout.verdi --check clocks",
        2,
        &["error[V0530]: a check that has `clocks` cannot be driven"],
    );
}
