//! Data is as before after a drive, and at the beginning of each run without a `reset`.

use std::process::Child;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use super::stage::{Stage, assert_ends};
use crate::Ended;
use crate::servers::PATIENCE;

pub(super) const POSTGRES: &str = "changes.verdi --program postgres";
pub(super) const REDIS: &str = "changes.verdi --program redis";

/// Lists the keys of all databases, with their values and expiries.
pub(super) const DUMP_REDIS: &str = "local all = {}
    for db = 0, 15 do
      redis.call('SELECT', db)
      for _, key in ipairs(redis.call('KEYS', '*')) do
        local hash = redis.sha1hex(key .. redis.call('DUMP', key))
        table.insert(all, db .. ' ' .. hash .. ' ' .. redis.call('PEXPIRETIME', key))
      end
    end
    table.sort(all)
    return all";

pub(super) fn with_postgres() -> Stage {
    let stage = Stage::new().with_postgres(None);
    sql(&stage, "CREATE TABLE counter AS SELECT 7 n");
    stage
}

pub(super) fn sql(stage: &Stage, sql: &str) -> String {
    stage.postgres_tool("psql", "app", &["-XAtc", sql]).trim().to_owned()
}

pub(super) fn redis(stage: &Stage, command: &[&str]) -> String {
    let code = "import resp, sys; print(resp.Connection().call(*sys.argv[1:]))";
    let output = stage.program("python3").args(["-S", "-c", code]).args(command).output();
    let ended = Ended::from(output.expect("it is installed"));
    assert_eq!(ended.code, 0, "{}", ended.err);
    ended.out
}

pub(super) fn start(stage: &Stage, line: &str, variables: &[(&str, &str)]) -> Child {
    let mut drive = stage.drive(line);
    drive.envs(variables.iter().copied());
    drive.spawn().expect("the binary was built for this test")
}

/// The drive must agree, without a warning about data.
#[track_caller]
pub(super) fn assert_agrees(stage: &Stage, line: &str, variables: &[(&str, &str)]) -> Ended {
    let ended = assert_ends(start(stage, line, variables), 0, &["✓ agrees"]);
    assert!(!ended.err.contains("warning"), "{}", ended.err);
    assert!(
        variables.iter().any(|it| it.0 == "OTHER_CLIENT") || !ended.says("another client"),
        "{}",
        ended.out
    );
    ended
}

pub(super) fn add_reset(stage: &Stage, reset: &str) {
    let rules = format!("reset = \"{reset}\"\n    call Add =");
    stage.folder.file("changes.verdi", stage.folder.read("changes.verdi").replace("call Add =", &rules));
}

/// Waits until something is true.
#[track_caller]
pub(super) fn await_that(mut is_true: impl FnMut() -> bool) {
    let began = Instant::now();
    while !is_true() {
        assert!(began.elapsed() < PATIENCE, "it has not happened");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Starts a drive, and waits until its process has changed data. The process then does nothing more.
pub(super) fn start_silent(stage: &Stage, line: &str) -> Child {
    let child = stage.start(&format!("VARIANT=silent {line}"));
    await_that(|| std::fs::remove_file(stage.folder.path("changed")).is_ok());
    child
}

/// Sends signals to a drive once its process has changed data.
fn stop(stage: &Stage, line: &str, signals: &[Signal]) {
    let child = start_silent(stage, line);
    for signal in signals {
        kill_process(Pid::from_child(&child), *signal).expect("nobody has waited for it");
        std::thread::sleep(Duration::from_millis(2));
    }
    assert_ends(child, 3, &["was interrupted"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn the_dump_of_postgres_is_unchanged_however_a_drive_ends() {
    assert_dump_is_unchanged(with_postgres());
}

#[test]
#[ignore = "needs python, postgresql"]
fn an_owner_needs_no_further_rights() {
    let mut stage = with_postgres();
    stage.administer("REVOKE SET ON PARAMETER session_replication_role FROM app");
    assert_dump_is_unchanged(stage);
}

fn assert_dump_is_unchanged(mut stage: Stage) {
    sql(&stage, &stage.folder.read("changes.sql"));
    stage.set("IN_RUN", "SELECT change_all()");
    let before = stage.dump_postgres("app");

    // The function refreshes a materialized view, whose old rows might have been stale.
    stage.assert(POSTGRES, 2, &["a statement alters or drops `counted`", "--allow-data-loss"]);
    let line = &format!("{POSTGRES} --allow-data-loss");
    let ended = stage.assert(line, 0, &["✓ agrees", "alters or drops `counted`"]);
    assert_eq!(ended.err.matches("warning").count(), 1, "{}", ended.err);
    assert_eq!(stage.dump_postgres("app"), before);

    let prepared = "SELECT change_all() | BEGIN | DELETE FROM pets | PREPARE TRANSACTION 'left'";
    assert_ends(start(&stage, line, &[("VARIANT", "dies"), ("IN_RUN", prepared)]), 2, &["exited"]);
    assert_ends(start(&stage, line, &[("IN_RUN", "UPDATE counter SET n = 0")]), 1, &["differs"]);
    stage.assert(&format!("{line} --record"), 0, &["change_all"]);
    stop(&stage, line, &[Signal::INT, Signal::INT, Signal::HUP]);
    assert_eq!(stage.dump_postgres("app"), before);

    let mut killed = start_silent(&stage, line);
    killed.kill().and_then(|()| killed.wait()).expect("it runs");
    super::losses::follow_advice(&stage, &stage.assert(line, 2, &["an earlier `drive`"]));
    assert_eq!(sorted(&stage.dump_postgres("app")), sorted(&before));
}

fn sorted(text: &str) -> Vec<&str> {
    let mut lines: Vec<&str> = text.lines().collect();
    lines.sort_unstable();
    lines
}

#[test]
#[ignore = "needs python, redis"]
fn a_script_that_stays_in_its_database_leaves_the_others_alone() {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    stage.set("REDIS", format!("127.0.0.1:{port}"));
    redis(&stage, &["SET", "counter", "7"]);

    let port = port.to_string();
    assert_agrees(&stage, REDIS, &[("IN_RUN", "EVAL return 0"), ("OTHER_CLIENT", port.as_str())]);
    let other = redis(&stage, &["EVAL", "redis.call('SELECT', 3) return redis.call('GET', 'other')", "0"]);
    assert_eq!(other.trim(), "['1']");
}

#[test]
#[ignore = "needs python, redis"]
fn the_dump_of_redis_is_unchanged_however_a_drive_ends() {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    stage.set("REDIS", format!("127.0.0.1:{port}"));
    stage.set("IN_RUN", "PERSIST lease | SET new 1 | SELECT 3 | FLUSHDB");
    let fill = r"for db = 0, 5 do
          redis.call('SELECT', db)
          redis.call('SET', 'counter', 7)
          redis.call('SET', 'lease', 1, 'EX', 100000)
          redis.call('RPUSH', '\255\0\r\n', '\254')
        end";
    redis(&stage, &["EVAL", fill, "0"]);
    let dump = || redis(&stage, &["EVAL", DUMP_REDIS, "0"]);
    let before = dump();

    assert_agrees(&stage, REDIS, &[]);
    assert_ends(start(&stage, REDIS, &[("IN_RUN", "MOVE counter 9")]), 1, &["differs"]);
    let hash = redis(&stage, &["SCRIPT", "LOAD", "redis.call('SELECT', 4) redis.call('DEL', 'lease')"]);
    let script = format!("EVALSHA {} 0", hash.trim_matches(|sign: char| !sign.is_ascii_hexdigit()));
    assert_agrees(&stage, REDIS, &[("IN_RUN", script.as_str())]);
    assert_agrees(&stage, REDIS, &[("IN_RUN", "EVAL redis.call('SEL'..'ECT',9);redis.call('INCR','n') 0")]);
    redis(&stage, &["ACL", "SETUSER", "default", "-monitor"]);
    assert_agrees(&stage, REDIS, &[("IN_RUN", script.as_str())]);
    stop(&stage, REDIS, &[Signal::TERM]);
    assert_eq!(dump(), before);

    add_reset(&stage, "FLUSHALL");
    add_reset(&stage, "SET counter 7");
    assert_agrees(&stage, REDIS, &[]);
    assert_eq!(dump(), before);

    redis(&stage, &["ACL", "SETUSER", "default", "-restore"]);
    stage.assert(REDIS, 2, &["`drive` cannot back up the database `0` of `Store`: NOPERM"]);
    assert_eq!(dump(), before);
}

#[test]
#[ignore = "needs python, postgresql"]
fn what_a_process_sets_up_is_there_in_each_run_and_gone_afterwards() {
    let stage = with_postgres();
    sql(&stage, "DELETE FROM counter");
    sql(&stage, "CREATE FUNCTION seed() RETURNS void LANGUAGE sql AS 'INSERT INTO counter VALUES (7)'");
    let before = stage.dump_postgres("app");

    let fixture = "INSERT INTO counter VALUES (7)";
    let migration = format!(
        "CREATE SCHEMA jobs; CREATE TYPE jobs.mood AS ENUM ('a'); CREATE TABLE moods (id serial PRIMARY KEY);
         ALTER TABLE counter ADD mood jobs.mood, ADD other int REFERENCES moods; CREATE INDEX ON counter (n);
         {fixture}"
    );
    for variable in [
        ("AT_START", migration.as_str()),
        ("ONCE", migration.as_str()),
        ("ONCE", fixture),
        ("ONCE", "SELECT seed()"),
    ] {
        assert_agrees(&stage, POSTGRES, &[variable]);
        assert_eq!(stage.dump_postgres("app"), before, "{variable:?}");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_reset_has_the_search_path_of_the_login() {
    let mut stage = with_postgres();
    sql(&stage, "CREATE SCHEMA test; CREATE TABLE test.counter AS SELECT 0 n; UPDATE counter SET n = 1");
    stage.set("OPTIONS", "-csearch_path=test");
    add_reset(&stage, "UPDATE counter SET n = 7");
    let before = stage.dump_postgres("app");

    let port = stage.postgres_port().to_string();
    let url = format!("postgres://app@127.0.0.1:{port}/app?options=-csearch_path%3Dtest");
    assert_agrees(&stage, POSTGRES, &[("PG", url.as_str())]);
    assert_agrees(&stage, POSTGRES, &[("PG", port.as_str())]);
    stage.assert(POSTGRES, 2, &["leads to `test.counter`, but the rules of `Store` use `public.counter`"]);
    let later = [("OPTIONS", ""), ("AT_LOGIN", "SET search_path TO test")];
    assert_ends(start(&stage, POSTGRES, &later), 2, &["leads to `test.counter`"]);
    assert_agrees(&stage, POSTGRES, &[later[0], later[1], ("PG", url.as_str())]);
    stage.assert(&format!("USES=postgres {POSTGRES}"), 2, &["uses the database `postgres`"]);

    stage.copy("programs");
    add_reset(&stage, "UPDATE test.counter SET n = 7");
    assert_agrees(&stage, POSTGRES, &[]);
    assert_eq!(stage.dump_postgres("app"), before);
}

#[test]
#[ignore = "needs python, postgresql"]
fn changed_tables_show_the_writes_of_functions_and_triggers() {
    let stage = with_postgres();
    let ended = assert_agrees(&stage, POSTGRES, &[("IN_RUN", "SELECT now()")]);
    assert!(!ended.out.contains("warning"), "{}", ended.out);

    sql(&stage, &stage.folder.read("changes.sql"));
    sql(&stage, "CREATE FUNCTION leave() RETURNS void LANGUAGE sql AS 'DELETE FROM owners WHERE id = 3'");
    let warnings = [
        "no rule maps a call of leave(), which writes to public.owners",
        "that no rule maps has changed public.audit, public.other_pets",
    ];
    assert_ends(start(&stage, POSTGRES, &[("IN_RUN", "SELECT leave()")]), 0, &warnings);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_run_that_cannot_be_watched_has_a_warning() {
    let stage = with_postgres();
    sql(&stage, "CREATE TABLE log (n int)");

    let lock = [("ONCE", "BEGIN | LOCK log | PREPARE TRANSACTION 'left'")];
    assert_ends(start(&stage, POSTGRES, &lock), 0, &["may have missed writes", "lock timeout"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn restoring_waits_for_a_statement_that_it_may_not_end() {
    let mut stage = with_postgres();
    stage.administer("CREATE ROLE keeper LOGIN");
    stage.administer("GRANT SET ON PARAMETER session_replication_role TO keeper");
    stage.administer("GRANT keeper TO app");
    sql(&stage, "GRANT CREATE ON SCHEMA public TO keeper; ALTER TABLE counter OWNER TO keeper");

    let url = format!("postgres://keeper@127.0.0.1:{}/app", stage.postgres_port());
    let slow_write = "UPDATE counter SET n = 0; SELECT pg_sleep(3)";
    let child = start(&stage, POSTGRES, &[("PG", url.as_str()), ("IN_RUN", slow_write)]);
    await_that(|| !sql(&stage, "SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'").is_empty());
    kill_process(Pid::from_child(&child), Signal::INT).expect("nobody has waited for it");
    assert_ends(child, 3, &["was interrupted"]);

    // This query waits for a write that is still under way.
    assert_eq!(sql(&stage, "SELECT n FROM counter FOR UPDATE"), "7");
}
