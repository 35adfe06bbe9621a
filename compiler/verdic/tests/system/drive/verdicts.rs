//! Each verdict, for a shop whose bank the model plays.

use super::stage::{Stage, assert_ends, await_progress};

#[test]
#[ignore = "needs python"]
fn a_violation_is_confirmed() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=keyless checkout.verdi --check claimed",
        0,
        &[
            "✓ confirmed once fails in the program",
            "timeout within at Shop the connection is reset",
            "4 deliver Charge(None)",
        ],
    );
    stage.assert(
        "VARIANT=keyless checkout.verdi --check surprising",
        1,
        &["✗ confirmed once fails in the program, but the check claims that it holds"],
    );
}

#[test]
#[ignore = "needs python"]
fn the_mended_program_agrees_with_all_losses_and_timeouts() {
    let stage = Stage::new();
    stage.assert(
        "checkout.verdi --check mended",
        0,
        &[
            "✓ agrees 44 of 44 transitions, 20 runs, within input <= 1",
            "103 steps · 1 process start · timeouts by reset",
        ],
    );
}

#[test]
#[ignore = "needs python"]
fn a_difference_has_its_shortest_run_and_both_sides() {
    let stage = Stage::new();
    let run = "and again in fresh processes \
               1 input Buy at Shop → Shop: POST /buy Shop → Bank: POST /charges amount=… \
               2 timeout within at Shop the connection is reset \
               the model: Shop outputs Failed \
               the program: Shop → Bank: POST /charges amount=…";
    stage.assert("VARIANT=keyless checkout.verdi --check single", 1, &["✗ differs", run]);
}

#[test]
#[ignore = "needs python"]
fn keys_are_equal_exactly_if_they_are_in_the_model() {
    let stage = Stage::new();
    stage.assert("checkout.verdi --check orders", 0, &["agrees 22 of 22 transitions"]);
    stage.assert(
        "VARIANT=keyless checkout.verdi --check mended",
        1,
        &["amount=… (the rule for Charge", "POST /buy the model: Shop calls Bank.Charge(Some(1))"],
    );
    stage.assert(
        "VARIANT=new_keys checkout.verdi --check mended",
        1,
        &["2 timeout within at Shop the connection is reset the model: Shop calls Bank.Charge(Some(1))"],
    );
    stage.assert(
        "VARIANT=one_key checkout.verdi --check orders",
        1,
        &["2 input Buy at Shop → Shop: POST /buy the model: Shop calls Bank.Charge(Some(2))", "key: k;"],
    );
}

/// The shop tries again after a reset, but not after its own timeout.
#[test]
#[ignore = "needs python"]
fn a_verdict_depends_on_how_timeouts_are_forced() {
    let stage = Stage::new();
    stage.assert("VARIANT=keyless checkout.verdi --check honest", 1, &["differs", "timeouts by reset"]);

    let mut child = stage.start("VARIANT=keyless checkout.verdi --check honest --timeouts silence");
    await_progress(&mut child, "waiting at step 3");
    stage.folder.file("time_is_over", "");
    let step = "3 timeout within at Shop no answer comes Shop responds 502";
    assert_ends(child, 0, &["confirmed honest fails in the program", step, "timeouts by silence"]);
}

#[test]
#[ignore = "needs python"]
fn a_difference_that_fresh_processes_do_not_repeat_is_undecided() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=remembers checkout.verdi --check mended",
        3,
        &["? undecided run 2 differed from the model, but not again in fresh processes", "use `--restart`"],
    );
    stage.assert(
        "VARIANT=remembers checkout.verdi --check mended --restart",
        0,
        &["agrees 44 of 44 transitions, 20 runs", "20 process starts"],
    );
}

#[test]
#[ignore = "needs python"]
fn what_was_not_forced_is_undecided() {
    let stage = Stage::new();
    stage.assert(
        "checkout.verdi --check liveness",
        3,
        &[
            "? undecided charged: the model violates it, but no finite run can confirm that",
            "agrees 44 of 44",
        ],
    );
    stage.assert(
        "checkout.verdi --check copies",
        3,
        &["? undecided no difference in 3 of 3 transitions", "add `without duplicate`"],
    );
    stage.assert(
        "broken.verdi --program without_input",
        3,
        &["? undecided", "no rule of `Web` maps the input Go"],
    );
}

#[test]
#[ignore = "needs python"]
fn silence_is_undecided() {
    let stage = Stage::new();
    stage.assert(
        "VARIANT=silent workers.verdi --check sleeping --patience 0.1",
        3,
        &["? undecided in run 1", "the model: Worker[0] calls Mail.Send(1)", "the program: nothing in 0.3s"],
    );
}

#[test]
#[ignore = "needs python"]
fn a_claim_that_the_model_refutes_fails() {
    let claim = "the check claims that `once` is violated, but its model does not violate it";
    Stage::new().assert("checkout.verdi --check idle", 1, &["✓ agrees", claim]);
}
