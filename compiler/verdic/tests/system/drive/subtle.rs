//! Programs whose requests have the right words, although they do not behave as their models do.

use super::stage::Stage;

/// A busy machine can delay the request until nobody watches for it.
#[test]
#[ignore = "soak: needs python"]
fn a_request_that_does_not_wait_for_an_answer_differs() {
    let stage = Stage::new();
    stage.assert("subtle.verdi --check sequence", 0, &["agrees 5 of 5 transitions"]);
    let sides = "the model: nothing more the program: Web → Store: POST /write";
    stage.assert("VARIANT=eager subtle.verdi --check sequence", 1, &["differs", sides]);
}

#[test]
#[ignore = "needs python"]
fn a_response_to_the_wrong_caller_differs() {
    let stage = Stage::new();
    let sides =
        "the model: Web outputs Balance(100) to caller 1 the program: Web responds 200 100 (to caller 0)";
    stage.assert("VARIANT=crosses subtle.verdi --check callers", 1, &["differs", sides]);
}

#[test]
#[ignore = "needs python"]
fn a_sleep_that_the_check_holds_back_is_undecided() {
    let stage = Stage::new();
    stage.assert("subtle.verdi --check sleep", 3, &["? undecided", "holds back a `sleep`"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_command_after_a_subscription_is_seen() {
    let stage = Stage::new().with_redis();
    let sides = "the model: nothing more the program: Web → Redis: INCR n";
    stage.assert("subtle.verdi --check subscription", 1, &["differs", sides]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_write_during_a_reboot_differs() {
    let stage = Stage::new().with_redis();
    stage.assert("subtle.verdi --check reboot", 0, &["agrees"]);
    let side = "the program: Web → Redis: INCR n (while it starts)";
    stage.assert("VARIANT=counts_starts subtle.verdi --check reboot", 1, &["differs", side]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_deadlock_is_confirmed_only_if_its_requests_wait() {
    let stage = Stage::new().with_postgres(None);
    stage.assert("subtle.verdi --check deadlock", 1, &["differs", "the model: Lock(1) of Web[0] waits"]);
}
