//! `confirmed` and `agrees` rest only on writes that the server has kept.

use super::restoring::sql;
use super::stage::Stage;

const TAKE: &str = "state free: int = 0; on call Take: int { free -= 1; free }";
const SAFE: &str = "invariant safe: Db.free >= 0";
const TAKE_RULE: &str = r#"call Take = "UPDATE seats ..." { n = "UPDATE 1 (free = {n})" }"#;

/// The statements that all snippets begin with.
const PRELUDE: &str = "db = pg.Connection(); take = 'UPDATE seats SET free = free - 1 RETURNING free'";

/// A sold-out show, whose model sells one more seat.
fn theatre() -> Stage {
    let stage = Stage::new().with_postgres(None);
    sql(&stage, "CREATE TABLE seats AS SELECT 0 free; CREATE TABLE tickets (n int PRIMARY KEY)");
    sql(&stage, "CREATE TABLE bookings (n int REFERENCES tickets DEFERRABLE INITIALLY DEFERRED)");
    stage.write_snippet_model(
        TAKE,
        "let _ = await Db.Take",
        SAFE,
        &format!(r#"postgres "$PG" {{ {TAKE_RULE} }}"#),
    );
    stage
}

#[track_caller]
fn assert(stage: &Stage, snippet: &str, code: i32, part: &str) {
    stage.assert_snippet("", &format!("{PRELUDE}; {snippet}"), code, &[part]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_write_that_is_undone_confirms_nothing() {
    let stage = theatre();
    for (statements, cause) in [
        ("'BEGIN', take, 'ROLLBACK'", "`ROLLBACK` has undone it"),
        (
            r#"'BEGIN', 'SAVEPOINT "a-1"', take, 'SAVEPOINT "b-1"', 'ROLLBACK TO "a-1"', 'COMMIT'"#,
            "`ROLLBACK TO ?` has undone it",
        ),
        ("'BEGIN', take, 'INSERT INTO bookings VALUES (1)', 'COMMIT'", "an error in `COMMIT` has undone it"),
        ("'BEGIN', take, 'SELECT 1 / 0', 'COMMIT'", "an error in `SELECT ? / ?` has undone it"),
        (
            "'BEGIN', take, \"PREPARE TRANSACTION 'a'\", \"ROLLBACK PREPARED 'a'\"",
            "`ROLLBACK PREPARED ?` has undone it",
        ),
    ] {
        assert(&stage, &format!("attempt(db, {statements})"), 3, cause);
    }
    assert(&stage, "db.pipeline([(take, []), ('SELECT 1 / 0', [])])", 3, "an error in `SELECT ? / ?`");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_write_that_is_kept_confirms_the_violation() {
    let stage = theatre();
    for statements in [
        "take",
        "'BEGIN', take, 'SAVEPOINT a', 'SELECT 1 / 0', 'ROLLBACK TO a', 'COMMIT'",
        "'BEGIN', 'SAVEPOINT a', take, 'SAVEPOINT a', 'ROLLBACK TO a', 'RELEASE a', 'COMMIT'",
        "'BEGIN', take, 'COMMIT AND CHAIN', 'ROLLBACK'",
    ] {
        assert(&stage, &format!("attempt(db, {statements})"), 1, "✗ confirmed");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_program_that_never_commits_does_not_agree() {
    let stage = theatre();
    let rules = r#"postgres "$PG" { call Take = "UPDATE seats ..."; call Take = "SELECT ..." }"#;
    stage.write_snippet_model("on call Take {}", "await Db.Take", "", rules);
    sql(&stage, "CREATE FUNCTION sell() RETURNS void LANGUAGE sql AS 'UPDATE seats SET free = -1'");

    let close = "db.stream.close(); db.socket.close()";
    assert(&stage, &format!("attempt(db, 'BEGIN', take); {close}"), 3, "has ended without a `COMMIT`");
    assert(&stage, "attempt(db, 'BEGIN', 'SELECT sell()', 'ROLLBACK')", 3, "`ROLLBACK` has undone it");
    let pooled = format!("{PRELUDE}; attempt(db, 'BEGIN', take)");
    stage.assert_snippet("--patience 3", &pooled, 3, &["Web has not committed it"]);

    // These write nothing, or commit late.
    let body = "DECLARE n int; BEGIN SELECT free INTO n FROM seats FOR UPDATE SKIP LOCKED; RETURN n; END";
    sql(&stage, &format!("CREATE FUNCTION peek() RETURNS int LANGUAGE plpgsql AS '{body}'"));
    assert(&stage, "attempt(db, 'BEGIN', 'SELECT peek()', 'ROLLBACK')", 0, "✓ agrees");
    assert(&stage, "attempt(db, 'BEGIN', 'SELECT count(*) FROM seats', 'ROLLBACK')", 0, "✓ agrees");
    assert(
        &stage,
        "attempt(db, 'BEGIN', 'UPDATE seats SET free = 1 WHERE false', 'ROLLBACK')",
        0,
        "✓ agrees",
    );
    let later = "attempt(db, 'BEGIN', take); web.threading.Timer(0.5, db.query, ['COMMIT']).start()";
    assert(&stage, later, 0, "✓ agrees");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_mapped_rollback_agrees_but_confirms_no_value_that_it_undoes() {
    let stage = theatre();
    let service = format!("{TAKE}; on call Undo {{ free += 1 }}");
    let rules = format!(r#"postgres "$PG" {{ {TAKE_RULE}; call Undo = "ROLLBACK" }}"#);
    let snippet = "attempt(db, 'BEGIN', take, 'ROLLBACK')";

    stage.write_snippet_model(&service, "let _ = await Db.Take; await Db.Undo", "", &rules);
    assert(&stage, snippet, 0, "✓ agrees");
    stage.write_snippet_model(&service, "let _ = await Db.Take; await Db.Undo", SAFE, &rules);
    assert(&stage, snippet, 3, "`Db.free` has its value from a write that no other client could see");

    let unlocking = "state free: int = 0; state locked: bool = false; \
        on call Take: int { locked := true; free -= 1; free }; on call Undo { locked := false }";
    stage.write_snippet_model(unlocking, "let _ = await Db.Take; await Db.Undo", "", &rules);
    assert(&stage, snippet, 3, "the model's call for that statement has not");

    let drafting = "state free: int = 0; state draft: int = 0; on call Take: int { draft -= 1; draft }; \
        on call Undo {}; on call Commit { free := draft }";
    let with_commit = rules.replace("call Undo", r#"call Commit = "COMMIT"; call Undo"#);
    let body = "if await Db.Take < 0 { await Db.Undo } else { await Db.Commit }";
    stage.write_snippet_model(drafting, body, SAFE, &with_commit);
    assert(&stage, snippet, 0, "✓ agrees");

    let reading = format!("{TAKE}; on call Undo {{}}; on call Commit {{ assert free >= 0 }}");
    stage.write_snippet_model(&reading, body, "", &with_commit);
    assert(&stage, snippet, 3, "the model's call for that statement has not");

    let numbering = "state last: int = 0; state rows: Set<int> = set[]; \
        on call Add { last += 1; rows.insert(last) }; on call Undo { rows.remove(last) }";
    let inserting = r#"postgres "$PG" { call Add = "INSERT INTO tickets ..."; call Undo = "ROLLBACK" }"#;
    stage.write_snippet_model(numbering, "await Db.Add; await Db.Undo", "", inserting);
    assert(&stage, "attempt(db, 'BEGIN', 'INSERT INTO tickets VALUES (1)', 'ROLLBACK')", 0, "✓ agrees");

    let idle = format!("{TAKE}; on call Undo {{}}");
    stage.write_snippet_model(&idle, "let _ = await Db.Take; await Db.Undo", "", &rules);
    assert(&stage, snippet, 3, "the model's call for that statement has not");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_value_that_no_other_client_sees_confirms_nothing() {
    let stage = theatre();
    let service = format!("{TAKE}; on call Give {{ free += 1 }}");
    let rules = format!(r#"postgres "$PG" {{ call Give = "UPDATE seats SET free = 0"; {TAKE_RULE} }}"#);
    stage.write_snippet_model(&service, "let _ = await Db.Take; await Db.Give", SAFE, &rules);
    assert(
        &stage,
        "attempt(db, 'BEGIN', take, 'UPDATE seats SET free = 0', 'COMMIT')",
        3,
        "no other client could see",
    );
    assert(&stage, "attempt(db, take, 'UPDATE seats SET free = 0')", 1, "✗ confirmed");

    let service = "ghost state sold: int = 0; on call Take { sold += 1 }";
    let rules = r#"postgres "$PG" { call Take = "UPDATE seats ..." }"#;
    stage.write_snippet_model(service, "await Db.Take", "invariant safe: Db.sold == 0", rules);
    assert(
        &stage,
        "attempt(db, 'UPDATE seats SET free = free - 1 WHERE free > 0')",
        3,
        "no other client could see",
    );
}

#[test]
#[ignore = "needs python, postgresql"]
fn an_error_that_the_program_ignores_does_not_agree() {
    let stage = theatre();
    let rules =
        format!(r#"postgres "$PG" {{ {TAKE_RULE}; call Log = "SELECT 1 / 0" {{ _ = "ERROR ..." }} }}"#);
    stage.write_snippet_model(
        &format!("{TAKE}; on call Log {{}}"),
        "let _ = await Db.Take; await Db.Log",
        "",
        &rules,
    );
    assert(&stage, "attempt(db, 'BEGIN', take, 'SELECT 1 / 0', 'COMMIT')", 3, "no rule maps how Web ends");

    let rules = r#"postgres "$PG" { call Load = "COPY seats ..." }"#;
    stage.write_snippet_model("on call Load {}", "await Db.Load", "", rules);
    let copy = "db.socket.sendall(pg.message(b'Q', pg.text('COPY seats FROM STDIN'))); db.read(); \
        db.socket.sendall(pg.message(b'd', b'bad\\n')); db.read(); db.read(); \
        db.socket.sendall(pg.message(b'c')); db.query('SELECT 1')";
    assert(&stage, copy, 3, "an error in its data has undone it");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_write_has_its_real_count_although_its_client_asks_for_one_row() {
    let stage = theatre();
    let rules = r#"postgres "$PG" { call Claim = "UPDATE seats ..." { n = "UPDATE {n} ..." } }"#;
    stage.write_snippet_model("on call Claim: int { 1 }", "let _ = await Db.Claim", "", rules);

    assert(&stage, "first_row(db, take)", 0, "✓ agrees");
    sql(&stage, "INSERT INTO seats VALUES (1), (2)");
    assert(&stage, "first_row(db, take)", 1, "the program: Db → Web: UPDATE 3");
}

#[test]
#[ignore = "needs python, redis"]
fn a_transaction_that_redis_has_aborted_is_an_error() {
    let stage = Stage::new().with_redis();
    let commands = "['WATCH cart', 'SET cart 1', 'MULTI', 'LPUSH orders cart', 'EXEC']";
    let snippet = format!("redis = resp.Connection(); [redis.call(*it.split()) for it in {commands}]");

    for (answers, code, verdict) in
        [("", 1, "the program: Db → Web: nil"), (r#"{ _ = "nil" }"#, 0, "✓ agrees")]
    {
        let rules =
            format!(r#"redis "$REDIS" {{ call Order = "MULTI; LPUSH orders cart; EXEC" {answers} }}"#);
        stage.write_snippet_model("on call Order {}", "await Db.Order", "", &rules);
        stage.assert_snippet("", &snippet, code, &[verdict]);
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_client_may_go_on_without_tls() {
    let stage = theatre();
    stage.assert_snippet("", &format!("ask_for_tls(); {PRELUDE}; db.query(take)"), 1, &["✗ confirmed"]);
    stage.assert_snippet("--patience 3", "ask_for_tls()", 2, &["requires TLS"]);
}
