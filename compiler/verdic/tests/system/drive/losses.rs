//! With default settings, a drive loses no data: it stops before it could, or leaves a file that has the
//! data.

use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Child, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use super::restoring::{
    DUMP_REDIS, POSTGRES, REDIS, add_reset, assert_agrees, await_that, redis, sql, start, start_silent,
    with_postgres,
};
use super::stage::{Stage, assert_ends};
use crate::Ended;
use crate::servers::postgres::tool_path;

/// Runs the first command that a drive has printed for loading a file.
#[track_caller]
pub(super) fn follow_advice(stage: &Stage, ended: &Ended) {
    let mut lines = ended.out.lines().chain(ended.err.lines()).map(str::trim);
    let command = lines.find(|line| line.starts_with("psql ") || line.starts_with("redis-cli "));
    let command = command.unwrap_or_else(|| panic!("no command in\n{}{}", ended.out, ended.err));

    let command = command.replacen("psql", &tool_path("psql").to_string_lossy(), 1);
    let loaded = Ended::from(stage.program("sh").args(["-c", &command]).output().expect("there is a shell"));
    assert_eq!(loaded.code, 0, "{}{}", loaded.out, loaded.err);
}

fn backups(stage: &Stage) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(stage.folder.path("state/verdi/backups")).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

fn interrupt(child: Child, code: i32, parts: &[&str]) -> Ended {
    kill_process(Pid::from_child(&child), Signal::INT).expect("nobody has waited for it");
    assert_ends(child, code, parts)
}

fn kill(mut child: Child) {
    child.kill().and_then(|()| child.wait()).expect("it was started");
}

/// A table `offers` with 100 rows, which a `reset` deletes.
fn with_offers() -> Stage {
    let stage = with_postgres();
    sql(&stage, "CREATE TABLE offers AS SELECT n FROM generate_series(1, 100) n");
    add_reset(&stage, "DELETE FROM offers; UPDATE counter SET n = 7");
    stage
}

fn with_redis() -> Stage {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    stage.set("REDIS", format!("127.0.0.1:{port}"));
    stage.set("IN_RUN", "GET counter");
    redis(&stage, &["MSET", "counter", "7", "mine", "1"]);
    stage
}

#[test]
#[ignore = "needs python, postgresql"]
fn without_a_backup_only_an_empty_database_is_changed() {
    let mut stage = with_offers();
    stage.administer("CREATE ROLE keeper LOGIN");
    sql(&stage, "GRANT CREATE ON SCHEMA public TO keeper");
    stage.postgres_tool("psql", "app?user=keeper", &["-Xc", "CREATE TABLE private (n int)"]);

    let refusal =
        ["cannot back up the database `app`", "may not rewrite `public.private`", "--allow-data-loss"];
    stage.assert(POSTGRES, 2, &refusal);
    assert_eq!(sql(&stage, "SELECT count(*) FROM offers"), "100");

    stage.assert(
        &format!("{POSTGRES} --allow-data-loss"),
        0,
        &["✓ agrees", "warning: `drive` cannot back up"],
    );
    sql(&stage, "DELETE FROM counter");
    assert_agrees(&stage, POSTGRES, &[("AT_START", "INSERT INTO counter VALUES (7)")]);

    // Each run would begin where the last has ended.
    stage.copy("programs");
    sql(&stage, "DELETE FROM counter");
    stage.assert(POSTGRES, 2, &["between runs", "add a `reset`"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_backup_must_fit_and_be_on_disk() {
    let stage = with_offers();
    let no_folder = [("XDG_STATE_HOME", "/dev/null"), ("HOME", "/dev/null")];
    assert_ends(start(&stage, POSTGRES, &no_folder), 2, &["cannot back up", "cannot write `/dev/null/"]);

    sql(&stage, "CREATE TABLE logs AS SELECT repeat('x', 1000000) line FROM generate_series(1, 70)");
    stage.assert(POSTGRES, 2, &["more than 64 MiB", "--allow-data-loss"]);
    assert_eq!(sql(&stage, "SELECT count(*) FROM offers"), "100");
}

#[test]
#[ignore = "needs python, postgresql, redis"]
fn one_drive_at_a_time_has_a_database() {
    for (stage, line) in [(with_offers(), POSTGRES), (with_redis(), REDIS)] {
        let first = start_silent(&stage, line);
        stage.assert(line, 2, &["another `drive` is using it"]);
        let other_user = stage.folder.path("other");
        assert_ends(
            start(&stage, line, &[("XDG_STATE_HOME", &other_user)]),
            2,
            &["another `drive` is using it"],
        );

        interrupt(first, 3, &["was interrupted"]);
        assert_agrees(&stage, line, &[]);
        assert!(line == REDIS || sql(&stage, "SELECT count(*) FROM offers") == "100");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn what_another_client_has_written_is_saved_or_stays() {
    let stage = with_offers();
    sql(&stage, "CREATE TABLE notes (line text)");

    let drive = start_silent(
        &stage,
        &format!(
            "AT_START=CREATE\tTABLE\town(n\tserial);CREATE\tTABLE\tIF\tNOT\tEXISTS\toffers() {POSTGRES}"
        ),
    );
    sql(&stage, "INSERT INTO notes VALUES ('mine'); INSERT INTO offers VALUES (1), (1), (500)");
    sql(&stage, "CREATE TABLE mine AS SELECT 42 n; CREATE VIEW seen AS TABLE mine");
    sql(&stage, "CREATE INDEX by_n ON offers (n); ALTER TABLE offers ADD note text");
    let ended = interrupt(
        drive,
        3,
        &[
            "another client may have used",
            "has left in place the new table public.mine, view public.seen, index public.by_n, table column public.offers.note",
        ],
    );
    assert_eq!(
        sql(&stage, "SELECT n, to_regclass('own'), (SELECT count(*) FROM offers) FROM seen"),
        "42||100"
    );

    follow_advice(&stage, &ended);
    assert_eq!(sql(&stage, "TABLE verdic_saved.\"public.notes\""), "mine");
    assert_eq!(sql(&stage, "SELECT n FROM verdic_saved.\"public.offers\""), "1\n1\n500");
}

#[test]
#[ignore = "needs python, postgresql"]
fn definitions_belong_to_whoever_has_named_them() {
    let stage = with_offers();
    let price = "CREATE OR REPLACE FUNCTION price() RETURNS int LANGUAGE sql AS";
    sql(&stage, &format!("{price} 'SELECT 1'"));
    sql(&stage, "CREATE FUNCTION part() RETURNS void LANGUAGE sql AS 'CREATE TABLE IF NOT EXISTS events ()'");

    let statements = "CREATE\tINDEX\tON\toffers(n);SELECT\tpart() ONCE=SELECT\t'create',price()";
    let drive = start_silent(&stage, &format!("AT_START={statements} {POSTGRES}"));
    sql(&stage, &format!("{price} 'SELECT 4242'"));
    interrupt(drive, 3, &["has left in place the new function public.price()"]);
    assert_eq!(sql(&stage, "SELECT price(), to_regclass('offers_n_idx'), to_regclass('events')"), "4242||");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_backup_loads_beside_a_new_unique_index() {
    let stage = with_offers();
    sql(&stage, "INSERT INTO offers VALUES (1)");
    kill(start_silent(&stage, POSTGRES));
    sql(&stage, "CREATE UNIQUE INDEX ON offers (n)");

    follow_advice(&stage, &stage.assert(POSTGRES, 2, &["an earlier `drive`"]));
    assert_eq!(sql(&stage, "SELECT count(*) FROM verdic_saved.\"public.offers\""), "101");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_reset_does_not_lose_the_row_of_another_client() {
    let stage = with_offers();
    let direct = format!("127.0.0.1:{}", stage.postgres_port());
    let ended = assert_ends(start(&stage, POSTGRES, &[("OTHER_CLIENT", &direct)]), 0, &["another client"]);

    follow_advice(&stage, &ended);
    let saved = "SELECT count(*) = max(n::int) - 1000 AND count(*) > 2 FROM verdic_saved.\"public.offers\"";
    assert_eq!(sql(&stage, saved), "t");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_reset_does_not_overtake_an_open_transaction() {
    let stage = with_offers();
    let mut other = open_transaction(&stage, "INSERT INTO offers VALUES (500)");
    stage.assert(&format!("{POSTGRES} --patience 2"), 2, &["the `reset` could remove its rows"]);

    writeln!(other.stdin.take().expect("it is piped"), "COMMIT;").expect("it runs");
    other.wait().expect("it ends");
    assert_eq!(sql(&stage, "SELECT count(*), max(n) FROM offers"), "101|500");
}

#[test]
#[ignore = "needs python, redis"]
fn a_key_of_another_client_is_saved() {
    let stage = with_redis();
    let drive = start_silent(&stage, REDIS);
    redis(&stage, &["SET", "mine", "2"]);
    let ended = interrupt(drive, 3, &["another client may have used"]);

    follow_advice(&stage, &ended);
    assert_eq!(redis(&stage, &["MGET", "mine", "verdic_saved:1:mine"]).trim(), "['1', '2']");
}

/// Holds the lock of the table `offers` until its input is closed.
fn lock_offers(stage: &Stage) -> Child {
    open_transaction(stage, "LOCK offers")
}

/// Starts a client whose transaction has run a statement on `offers`. It reads further ones from its input.
fn open_transaction(stage: &Stage, statement: &str) -> Child {
    let url = format!("postgres://app@127.0.0.1:{}/app", stage.postgres_port());
    let mut psql = stage.program(tool_path("psql"));
    psql.args(["-Xq", &url, "-c", &format!("BEGIN; {statement}"), "-f", "-"]).stdin(Stdio::piped());
    let child = psql.spawn().expect("it is installed");
    let waiting =
        "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'psql' AND state LIKE 'idle in%'";
    await_that(|| sql(stage, waiting) != "0");
    child
}

fn kill_when_blocked(stage: &Stage, drive: Child, mut lock: Child) {
    await_that(|| sql(stage, "SELECT count(*) FROM pg_locks WHERE NOT granted") != "0");
    kill(drive);
    lock.wait().expect("it ends with its input");
}

fn assert_kills_lose_nothing(stage: &Stage) {
    sql(stage, "ALTER TABLE offers ADD PRIMARY KEY (n); CREATE TABLE bids AS SELECT 5 n");
    sql(stage, "ALTER TABLE bids ADD FOREIGN KEY (n) REFERENCES offers ON DELETE CASCADE");
    let before = stage.dump_postgres("app");
    let recover = || {
        follow_advice(stage, &stage.assert(POSTGRES, 2, &["an earlier `drive` has not restored"]));
        assert_eq!(stage.dump_postgres("app"), before);
    };

    // While it takes the backup.
    let lock = lock_offers(stage);
    kill_when_blocked(stage, stage.start(POSTGRES), lock);
    assert_eq!(stage.dump_postgres("app"), before);

    // While the process starts: before its first change, and after it.
    for (at_start, is_changed) in
        [("SELECT pg_sleep(1)", false), ("DELETE FROM bids | SELECT pg_sleep(1)", true)]
    {
        await_that(|| sql(stage, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'").is_empty());
        let drive = start(stage, POSTGRES, &[("AT_START", at_start)]);
        await_that(|| {
            !sql(stage, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'").is_empty()
        });
        kill(drive);
        if is_changed {
            recover();
        }
    }

    // In a run. What has changed since the kill stays, until the user decides.
    kill(start_silent(stage, POSTGRES));
    sql(stage, "INSERT INTO offers VALUES (500)");
    stage.assert(POSTGRES, 2, &["an earlier `drive`"]);
    assert_eq!(sql(stage, "TABLE offers"), "500");
    for backup in backups(stage) {
        assert_eq!(backup.metadata().expect("it exists").permissions().mode() & 0o777, 0o600);
    }
    recover();

    // While it restores.
    let drive = start_silent(stage, POSTGRES);
    let lock = lock_offers(stage);
    kill_process(Pid::from_child(&drive), Signal::INT).expect("nobody has waited for it");
    kill_when_blocked(stage, drive, lock);
    recover();

    await_that(|| sql(stage, "SELECT count(*) FROM pg_stat_activity WHERE datname = 'app'") == "1");
    assert_agrees(stage, POSTGRES, &[]);
    assert_eq!(stage.dump_postgres("app"), before);
    assert_eq!(backups(stage), Vec::<PathBuf>::new());
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_kill_in_any_phase_loses_no_row() {
    assert_kills_lose_nothing(&with_offers());
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_kill_in_any_phase_loses_no_row_of_a_mere_owner() {
    let mut stage = with_offers();
    stage.administer("REVOKE SET ON PARAMETER session_replication_role FROM app");
    assert_kills_lose_nothing(&stage);
}

#[test]
#[ignore = "needs python, redis"]
fn a_kill_loses_no_key() {
    let mut stage = with_redis();
    redis(&stage, &["SET", "lease", "1", "EX", "100000"]);
    let before = redis(&stage, &["EVAL", DUMP_REDIS, "0"]);
    kill(start_silent(&stage, REDIS));
    assert_agrees(&stage, REDIS, &[]);

    stage.set("IN_RUN", "DEL mine | SET new 1");
    kill(start_silent(&stage, REDIS));
    follow_advice(&stage, &stage.assert(REDIS, 2, &["an earlier `drive` has not restored the database `0`"]));
    assert_eq!(redis(&stage, &["EVAL", DUMP_REDIS, "0"]), before);
}

#[test]
#[ignore = "needs python, postgresql"]
fn rows_come_back_that_no_longer_pass_a_check() {
    let stage = with_offers();
    let is_open = "CREATE OR REPLACE FUNCTION is_open() RETURNS bool LANGUAGE sql AS";
    sql(&stage, &format!("{is_open} 'SELECT true'; CREATE DOMAIN open AS int CHECK (is_open())"));
    sql(&stage, "ALTER TABLE offers ADD CHECK (is_open()), ADD m open DEFAULT 1, ADD CHECK (n > 0)");
    let reopen = |is_open_now: bool| sql(&stage, &format!("{is_open} 'SELECT {is_open_now}'"));
    let unvalidated =
        "SELECT string_agg(conname, ' ' ORDER BY conname) FROM pg_constraint WHERE NOT convalidated";

    reopen(false);
    stage.assert(POSTGRES, 0, &["no longer satisfy the constraint offers_check on public.offers"]);
    assert_eq!(sql(&stage, "SELECT count(*) FROM offers"), "100");
    assert_eq!(sql(&stage, unvalidated), "offers_check open_check");

    reopen(true);
    sql(
        &stage,
        "ALTER TABLE offers VALIDATE CONSTRAINT offers_check; ALTER DOMAIN open VALIDATE CONSTRAINT open_check",
    );
    reopen(false);
    kill(start_silent(&stage, POSTGRES));
    follow_advice(&stage, &stage.assert(POSTGRES, 2, &["an earlier `drive`"]));
    assert_eq!(sql(&stage, "SELECT count(*) FROM offers"), "100");
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_statement_that_cannot_be_undone_is_not_sent() {
    let mut stage = with_offers();
    stage.create_database("other");
    stage.create_database("blank");
    stage.postgres_tool("psql", "other", &["-Xc", "CREATE TABLE mine ()"]);
    sql(&stage, "CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DROP TABLE offers'");
    sql(&stage, "CREATE PROCEDURE tidy() LANGUAGE sql AS 'SELECT wipe()'");
    let before = stage.dump_postgres("app");

    for (statement, danger) in [
        ("ALTER TABLE offers RENAME TO new", "alters or drops `offers`"),
        ("DROP SCHEMA public CASCADE", "alters or drops `public`"),
        ("CALL tidy()", "alters or drops `offers`"),
        ("DROP OWNED BY app", "drops the objects"),
        ("DROP DATABASE other", "drops the database `other`"),
    ] {
        assert_ends(start(&stage, POSTGRES, &[("AT_START", statement)]), 2, &[danger, "--allow-data-loss"]);
    }
    let harmless = "DROP DATABASE blank | CREATE SCHEMA a; CREATE TABLE a.offers (); DROP TABLE a.offers";
    assert_agrees(&stage, POSTGRES, &[("AT_START", harmless)]);

    assert_eq!(stage.dump_postgres("app"), before);
    stage.postgres_tool("psql", "other", &["-Xc", "TABLE mine"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_failed_restore_is_an_error_and_its_backup_loads() {
    let stage = with_postgres();
    sql(&stage, "CREATE TABLE old AS SELECT 42 n");

    let unforeseen = [("AT_START", "DO $$ BEGIN EXECUTE format('DROP TABLE %I', 'ol' || 'd'); END $$")];
    let ended = assert_ends(start(&stage, POSTGRES, &unforeseen), 2, &["✓ agrees", "was not fully restored"]);
    stage.assert(POSTGRES, 2, &["an earlier `drive`"]);
    follow_advice(&stage, &ended);
    assert_eq!(sql(&stage, "SELECT * FROM counter, verdic_saved.\"public.old\""), "7|42");
}

#[test]
#[ignore = "needs python, postgresql"]
fn an_accepted_loss_still_leaves_the_rows() {
    let stage = with_postgres();
    sql(&stage, "CREATE TABLE old AS SELECT 42 n");
    let drive = |statements: &str, code: i32, part: &str| {
        let line = format!("{POSTGRES} --allow-data-loss");
        assert_ends(start(&stage, &line, &[("AT_START", statements)]), code, &[part])
    };

    let renamed = drive("ALTER TABLE old RENAME TO new", 0, "has altered or dropped table public.old");
    assert_eq!(sql(&stage, "SELECT * FROM counter, new"), "7|42");
    sql(&stage, "CREATE TABLE old (n int)");
    follow_advice(&stage, &renamed);
    assert_eq!(sql(&stage, "TABLE old"), "42");

    drive(
        "DROP TABLE old; CREATE TABLE old (n int DEFAULT 1); INSERT INTO old VALUES (1)",
        0,
        "rows were restored",
    );
    assert_eq!(sql(&stage, "TABLE old"), "42");

    drive("DROP TABLE old; CREATE TABLE old (n date)", 2, "the old rows of public.old cannot be restored");
    assert_eq!(sql(&stage, "TABLE counter"), "7");
}

#[test]
#[ignore = "needs python, postgresql"]
fn functions_triggers_views_and_published_tables_come_back() {
    let mut stage = with_offers();
    let function =
        "CREATE OR REPLACE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL;";
    sql(
        &stage,
        &format!("{function} END'; CREATE TRIGGER noted AFTER INSERT ON offers EXECUTE FUNCTION note()"),
    );
    sql(
        &stage,
        "CREATE MATERIALIZED VIEW stale AS SELECT count(*) FROM offers; INSERT INTO offers VALUES (0)",
    );
    sql(&stage, "CREATE PUBLICATION changes FOR TABLE offers");
    let before = stage.dump_postgres("app");

    stage.copy("programs");
    stage.set("AT_START", format!("{function} NULL; END'; DROP TRIGGER noted ON offers; TRUNCATE offers"));
    stage.set("IN_RUN", "INSERT INTO offers VALUES (1)");
    assert_agrees(&stage, POSTGRES, &[]);
    assert_eq!(stage.dump_postgres("app"), before);

    kill(start_silent(&stage, POSTGRES));
    follow_advice(&stage, &stage.assert(POSTGRES, 2, &["an earlier `drive`"]));
    assert_eq!(stage.dump_postgres("app"), before);
    assert_eq!(sql(&stage, "TABLE stale"), "100");
}

#[test]
#[ignore = "needs python, redis"]
fn a_script_does_not_claim_the_other_databases() {
    let mut stage = with_redis();
    let in_other = |stage: &Stage, call: &str| {
        redis(stage, &["EVAL", &format!("redis.call('SELECT', 1) return redis.call({call})"), "0"])
    };
    in_other(&stage, "'SET', 'theirs', 1");
    stage.set("IN_RUN", "EVAL redis.call('PING') 0");
    kill(start_silent(&stage, REDIS));

    in_other(&stage, "'SETRANGE', 'theirs', 1, 'x'");
    assert_agrees(&stage, REDIS, &[]);
    assert_eq!(in_other(&stage, "'GET', 'theirs'").trim(), "['1x']");
}
