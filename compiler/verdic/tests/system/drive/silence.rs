//! What a report says about a process that does nothing.

use super::stage::Stage;
use crate::Ended;

/// Requires that a variant is undecided with just these causes. A busy machine gets more patience.
#[track_caller]
fn assert_causes(stage: &Stage, variant: &str, causes: &[&str]) {
    let mut printed = String::new();
    for patience in ["0.5", "4", "30"] {
        let mut drive = stage.drive(&format!("VARIANT={variant} silent.verdi --patience {patience}"));
        let ended = Ended::from(drive.output().expect("the binary ends"));
        printed = format!("{}{}", ended.out, ended.err).split_whitespace().collect::<Vec<_>>().join(" ");

        let has_all = causes.iter().all(|cause| printed.contains(cause));
        if ended.code == 3 && has_all && printed.matches("likely cause:").count() == causes.len() {
            return;
        }
    }
    panic!("the causes are not {causes:?} in\n{printed}");
}

#[test]
#[ignore = "needs python, redis"]
fn the_likely_causes_of_a_silence_follow_the_evidence() {
    let stage = Stage::new().with_redis();
    let sleep = "longer than `--patience`";

    assert_causes(
        &stage,
        "",
        &["a server with one thread", "a pool with one connection", "a lock inside Web"],
    );
    assert_causes(
        &stage,
        "misspells",
        &["`INCR visits` nearly matches the rule for Hit, but it lacks `hits`"],
    );
    assert_causes(&stage, "bypasses", &["never connected to Counter", "has already responded", sleep]);
    assert_causes(&stage, "blocks", &["waits for Counter to answer `BLPOP", sleep]);
    assert_causes(&stage, "sleeps", &[sleep]);
}
