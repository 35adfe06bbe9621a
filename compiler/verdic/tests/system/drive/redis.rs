//! Programs that use Redis.

use super::stage::Stage;
use super::transparency::assert_transparent;

fn with_redis() -> Stage {
    Stage::new().with_redis()
}

#[test]
#[ignore = "needs python, redis"]
fn commands_scripts_and_transactions_are_calls() {
    let stage = with_redis();
    stage.assert("limiter.verdi --check separate", 0, &["agrees 44 of 44"]);
    stage.assert("VARIANT=script limiter.verdi --check windows", 0, &["agrees 62 of 62"]);
    // Now the server knows the script, but this drive has not seen its text.
    stage.assert("VARIANT=script limiter.verdi --check losses", 0, &["agrees 17 of 17", "timeouts by reset"]);
    stage.assert("VARIANT=multi limiter.verdi --check windows", 0, &["agrees 62 of 62"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_rule_matches_what_a_literal_has_captured() {
    let stage = with_redis();
    stage.assert("VARIANT=script scripted.verdi --check hits", 0, &["agrees 22 of 22"]);
    stage.assert("VARIANT=script scripted.verdi --check misses", 1, &["Hit(\"misses\")"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_state_is_compared_at_the_end_of_a_run() {
    let stage = with_redis();
    stage.assert(
        "VARIANT=no_expiry limiter.verdi --check windows",
        1,
        &[
            "MULTI; INCR hits; EXPIRE misses …; EXEC",
            "the model: Redis.expires is true the program: its query reads false",
        ],
    );
}

#[test]
#[ignore = "needs python, redis"]
fn processes_are_killed_and_servers_are_not() {
    let stage = with_redis();
    stage.assert(
        "limiter.verdi --check killed",
        0,
        &[
            "confirmed ends fails in the program; Redis.count is really 1, Redis.expires is really false",
            "3 crash Web the process is killed",
        ],
    );
    stage.assert("VARIANT=script limiter.verdi --check reboots", 0, &["agrees 15 of 15", "6 process starts"]);
    stage.assert("VARIANT=script limiter.verdi --check outage", 3, &["`drive` does not crash servers"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_poll_is_held_until_its_timer_fires() {
    let stage = with_redis();
    stage.assert("workers.verdi --check polling", 0, &["agrees 28 of 28", "1 process start"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_password_is_used_and_never_shown() {
    let mut stage = Stage::new();
    let port = stage.start_redis("open:sesame");
    stage.set("PASSWORD", "open:sesame");
    stage.set("REDIS", port.to_string());
    stage.assert("limiter.verdi --check killed", 2, &["NOAUTH"]);

    stage.set("REDIS", format!("redis://:close%3Asesame@127.0.0.1:{port}"));
    let refused = stage.assert("limiter.verdi --check killed", 2, &["WRONGPASS"]);

    stage.set("REDIS", format!("redis://:open%3Asesame@127.0.0.1:{port}"));
    let all = [
        refused,
        stage.assert("limiter.verdi --check killed", 0, &["confirmed"]),
        stage.assert("limiter.verdi --check killed --record", 0, &["INCR hits"]),
    ];
    assert!(all.iter().all(|ended| !ended.out.contains("sesame") && !ended.err.contains("sesame")));
}

#[test]
#[ignore = "needs python, redis"]
fn a_client_sees_no_difference() {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    assert_transparent(&stage, "talk_redis.py", "redis", port, "... held ...");
}

#[test]
#[ignore = "needs python, redis"]
fn a_push_does_not_overtake_a_held_answer() {
    with_redis().assert("cached.verdi --check tracking", 0, &["agrees"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_script_is_reported_missing_only_if_a_rule_needs_its_text() {
    let stage = with_redis();

    // The first drive leaves the script on the server, where the others find it.
    for line in [
        "VARIANT=reloads cached.verdi --program arguments",
        "cached.verdi --program arguments",
        "cached.verdi --program hash",
    ] {
        let ended = stage.assert(line, 0, &["agrees"]);
        assert!(!ended.out.contains("NOSCRIPT") && !ended.err.contains("NOSCRIPT"));
    }

    stage.assert("VARIANT=reloads cached.verdi --program text", 0, &["agrees", "then sent the text"]);
    stage.assert("VARIANT=checks cached.verdi --program text", 0, &["agrees", "then sent the text"]);
    stage.assert("cached.verdi --program text", 3, &["lacks the script", "has not sent the text"]);
}
