//! No report has a value that the rules neither name nor compare, and no draft has a likely secret.

use super::restoring::sql;
use super::stage::Stage;

/// Drives `a.verdi` in every format. The text must have `shown`, and nothing may have the word `SECRET`.
#[track_caller]
fn assert_keeps_secrets(stage: &Stage, snippet: &str, code: i32, shown: &str) {
    let files = ["a.xml", "a.html", "a.svg", "a.json"];
    let text = stage.assert_snippet("--junit a.xml --out a.html --chart a.svg", snippet, code, &[shown]);
    let json = stage.assert_snippet("--json --out a.json", snippet, code, &[]);

    let reports =
        [text.out, text.err, json.out, json.err].into_iter().chain(files.map(|name| stage.folder.read(name)));
    for report in reports {
        assert!(!report.contains("SECRET-"), "{}", &report[..report.floor_char_boundary(3000)]);
    }
}

#[track_caller]
fn assert_drafts(stage: &Stage, snippet: &str, shown: &str) {
    let drafts = stage.assert_snippet("--record", snippet, 0, &[shown]);
    assert!(!drafts.out.contains("SECRET-"), "{}", drafts.out);
}

#[test]
#[ignore = "needs python"]
fn credentials_of_http_stay_out() {
    let mut stage = Stage::new();
    stage.set("SETTING", "SECRET-variable");
    let snippet = "send = lambda path, body: web.post(os.environ['DB'], path, body, **{'x-vault': 'SECRET-header'})\n\
        send('/hooks/' + os.environ['SETTING'], '{\"a\": {\"apiKey\": \"SECRET-json\"}}')\n\
        send('/charges?key=SECRET-query', 'amount=800&client_secret=SECRET-form')";
    let service = "state total: int = 0; on call Charge(n: int) { total += n }";
    let rules = r#"http { call Charge(n) = "POST /charges ... amount={n} ..." }"#;

    let request = "POST /charges?key=… amount=800&client_secret=… x-vault: …;";
    stage.write_snippet_model(service, "await Db.Charge(700)", "", rules);
    assert_keeps_secrets(&stage, snippet, 1, request);
    stage.write_snippet_model(service, "await Db.Charge(800)", "invariant free: Db.total == 0", rules);
    assert_keeps_secrets(&stage, snippet, 1, request);
    assert_drafts(&stage, snippet, "amount=800&client_secret=...");
}

#[test]
#[ignore = "needs python"]
fn a_variable_that_spans_the_segments_of_a_path_stays_out() {
    let mut stage = Stage::new();
    stage.set("HOOK", "SECRET-team/it's/channel");
    let rules = r#"http { call Post(n) = "POST /hooks/... n={n}" }"#;
    stage.write_snippet_model("on call Post(_n: int) {}", "await Db.Post(1)", "", rules);

    let snippet = "web.post(os.environ['DB'], '/hooks/' + os.environ['HOOK'], 'n=2')";
    assert_keeps_secrets(&stage, snippet, 1, "POST /hooks/… n=2");
}

#[test]
#[ignore = "needs python"]
fn a_variable_is_masked_before_its_text_is_shortened_or_changed() {
    let mut stage = Stage::new();
    stage.set("HOOK", "personal-team/channel/7f3a");
    stage.set("LONG", "SECRET-".repeat(12));
    stage.set("TABBED", "SECRET-one\ttwo");
    stage.write_snippet_model("", "", "", "http {}");

    let unchecked = "web.post(os.environ['DB'], '/hooks/' + os.environ['HOOK'])";
    let garbled = "link = web.connect(os.environ['DB'])\n\
        link.sendall(b'GET /a b?t=' + os.environ['LONG'].encode() + b' HTTP/1.1\\r\\n\\r\\n')\n\
        link.recv(1)";
    let printed = "print('bad', os.environ['TABBED'], 'password:\\tSECRET-label', flush=True); os._exit(1)";
    for (snippet, code, shown) in
        [(unchecked, 0, "POST /hooks/…"), (garbled, 2, "GET /a b?t=… HTTP"), (printed, 2, "bad …")]
    {
        let ended = stage.assert_snippet("", snippet, code, &[shown]);
        let report = ended.out + &ended.err;
        assert!(!report.contains("SECRET-") && !report.contains("personal-team"), "{report}");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn columns_that_no_rule_names_stay_out() {
    let stage = Stage::new().with_postgres(None);
    sql(&stage, "CREATE TABLE users AS SELECT 'ann' AS name, 500 logins, 'SECRET-hash' password_hash");
    let snippet = "attempt(pg.Connection(), \"UPDATE users SET password_hash = 'SECRET-new'\", \"SELECT * FROM users\")";

    // The first answer matches with another value, and the second does not match.
    for answer in ["SELECT 1 (... logins = {n}, ...)", "SELECT 1 (logins = {n})"] {
        let rules = format!(r#"postgres "$PG" {{ call Find = "SELECT * FROM users" {{ n = "{answer}" }} }}"#);
        stage.write_snippet_model("on call Find: int { 0 }", "let _ = await Db.Find", "", &rules);
        assert_keeps_secrets(&stage, snippet, 1, "SELECT 1 (name = '…', logins = 500, password_hash = '…')");
    }
    assert_drafts(&stage, snippet, "(name = 'ann', logins = 500, password_hash = '...')");
}

#[test]
#[ignore = "needs python, postgresql"]
fn summaries_of_statements_show_no_variable_and_no_string() {
    let mut stage = Stage::new().with_postgres(None);
    stage.set("TABLE", "orders_7f3a9");
    stage.set("QUOTED", "SECRET-one'");
    sql(&stage, "CREATE TABLE orders_7f3a9 (n int)");

    stage.write_snippet_model("", "", "", r#"postgres "$PG" {}"#);
    let unchecked = "attempt(pg.Connection(), \"SELECT concat('SECRET-one''', 'SECRET-two')\")";
    let ended = stage.assert_snippet("", unchecked, 0, &["SELECT concat"]);
    assert!(!ended.out.contains("SECRET") && !ended.err.contains("SECRET"), "{}", ended.out);

    let rules = r#"postgres "$PG" { call Add = "INSERT INTO ..." }"#;
    stage.write_snippet_model("state rows: int = 0; on call Add { rows += 1 }", "await Db.Add", "", rules);
    let undone =
        "attempt(pg.Connection(), 'BEGIN', f\"INSERT INTO {os.environ['TABLE']} VALUES (1)\", 'ROLLBACK')";
    stage.assert_snippet("", undone, 3, &["keeps the write `INSERT INTO …`"]);
}

#[test]
#[ignore = "needs python, redis"]
fn values_of_redis_and_the_output_of_a_process_stay_out() {
    let mut stage = Stage::new().with_redis();
    stage.set("SETTING", "SECRET-variable");
    let commands = "redis = resp.Connection(); redis.call('HSET', 'user:ann', 'token', 'SECRET-field'); \
        redis.call('HGETALL', 'user:ann')";
    let rules = r#"redis "$REDIS" { call Set = "HSET ..."; call Find = "HGETALL ..." { _ = "[]" } }"#;
    stage.write_snippet_model("on call Set {}; on call Find {}", "await Db.Set; await Db.Find", "", rules);

    assert_keeps_secrets(&stage, commands, 1, "Web → Db: HSET user:ann token …");
    assert_drafts(&stage, commands, "HSET user:ann token ...");

    let rules = r#"redis "$REDIS" { call Set = "HSET ..."; state tries = "HGETALL user:ann" }"#;
    stage.write_snippet_model("state tries: int = 0; on call Set {}", "await Db.Set", "", rules);
    assert_keeps_secrets(&stage, commands, 1, "its query reads …, …");
    let expiring = "redis = resp.Connection(); redis.call('SETEX', 'reset_token:1', '60', 'SECRET-value'); \
        redis.call('GET', 'reset_token:1')";
    assert_drafts(&stage, expiring, "SETEX reset_token:1 60 ...");

    let crash =
        "print('no access for', os.environ['SETTING'], 'with password=SECRET-word', flush=True); os._exit(1)";
    stage.assert_snippet("", crash, 2, &["no access for … with password=…"]);
}
