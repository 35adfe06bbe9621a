//! A client gets the same messages, in the same order and with the same end, with and without `drive`.

use super::stage::Stage;
use crate::Ended;

/// Plays a script that uses `talk.py` three times: directly, through `drive` without a matching rule, and
/// with `pattern` as a rule, so that requests and answers are held. The transcripts must be equal.
#[track_caller]
pub(super) fn assert_transparent(stage: &Stage, script: &str, protocol: &str, port: u16, pattern: &str) {
    let mut python = stage.program("python3");
    python.args(["-S", script]).env("PEER", format!("127.0.0.1:{port}"));
    let ended = Ended::from(python.output().expect("it is installed"));
    assert_eq!(ended.code, 0, "{}", ended.err);

    let direct = stage.folder.read("transcript.txt");
    let mapped = direct.lines().filter(|line| *line == "mapped").count();
    assert!(mapped > 0, "{script} has no mapped request");

    for (count, pattern) in [(0, "GET /nothing"), (mapped, pattern)] {
        let model = stage
            .folder
            .read("talk.verdi")
            .replace("Talk(0)", &format!("Talk({count})"))
            .replace("SCRIPT", script)
            .replace("http \"PORT\"", &format!("{protocol} \"{port}\""))
            .replace("PATTERN", pattern);
        stage.folder.file("filled.verdi", model);
        stage.folder.file("transcript.txt", "");
        // Some conversations with PostgreSQL lose a write on purpose, which is reported after the whole run.
        if protocol == "postgres" && count > 0 {
            stage.assert("filled.verdi", 3, &["Script responds 200", "has undone it"]);
        } else {
            stage.assert("filled.verdi", 0, &["agrees"]);
        }

        let driven = stage.folder.read("transcript.txt");
        for (driven, direct) in driven.split("\n# ").zip(direct.split("\n# ")) {
            assert!(driven == direct, "with the rule `{pattern}`:\n{driven}\n\nwithout `drive`:\n{direct}");
        }
        assert_eq!(driven.len(), direct.len());
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_client_of_postgres_sees_no_difference() {
    let stage = Stage::new().with_postgres(None);
    assert_transparent(&stage, "talk_postgres.py", "postgres", stage.postgres_port(), "... held ...");
}

#[test]
#[ignore = "needs python"]
fn a_connection_ends_as_the_server_has_ended_it() {
    let mut stage = Stage::new();
    let mut server = stage.program("python3");
    let port = stage.serve(server.args(["-S", "talk_ends.py", "serve"]));
    assert_transparent(&stage, "talk_ends.py", "http", port, "POST ...");
}

#[test]
#[ignore = "needs python, redis"]
fn a_push_does_not_overtake_a_held_answer() {
    Stage::new().with_redis().assert("tracking.verdi", 0, &["agrees"]);
}
