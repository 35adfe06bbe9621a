//! Which database a drive changes. The server's address is only a port, and the process connects late.

use super::stage::{Stage, assert_ends};
use crate::Ended;

const POSTGRES: &str = "late.verdi --program postgres --allow-data-loss";
const REDIS: &str = "late.verdi --program redis --allow-data-loss";

/// Runs Python with the clients of the programs, and returns what it prints.
fn python(stage: &Stage, code: &str) -> String {
    let output = stage.program("python3").args(["-S", "-c", &format!("import pg, resp; {code}")]).output();
    let ended = Ended::from(output.expect("it is installed"));
    assert_eq!(ended.code, 0, "{}", ended.err);
    ended.out.trim().to_owned()
}

fn sql(stage: &Stage, database: &str, sql: &str) -> String {
    python(stage, &format!("print(pg.Connection({database:?}).query({sql:?}))"))
}

fn redis(stage: &Stage, database: u8, command: &str) -> String {
    let connect = format!("redis = resp.Connection(); redis.call('SELECT', '{database}')");
    python(stage, &format!("{connect}; print(redis.call(*{command:?}.split()))"))
}

/// The databases `app`, `dev` and `test` each have the item 7. The process uses `test`, and the shell names `dev`.
/// The user cannot restore data, so each change stays visible.
fn with_postgres() -> Stage {
    let mut stage = Stage::new().with_postgres(None);
    let port = stage.postgres_port();
    stage.set("STORE", port.to_string());
    stage.set("DB", format!("127.0.0.1:{port}"));
    stage.set("USES", "test");
    stage.set("PGUSER", "app");
    stage.set("PGDATABASE", "dev");

    stage.administer("CREATE ROLE keeper LOGIN");
    stage.create_database("dev");
    stage.create_database("test");
    for database in ["app", "dev", "test"] {
        sql(&stage, database, "CREATE TABLE items AS SELECT 7 n; GRANT CREATE ON SCHEMA public TO keeper");
        stage.postgres_tool(
            "psql",
            &format!("{database}?user=keeper"),
            &["-Xc", "CREATE TABLE private AS SELECT 1"],
        );
    }
    stage
}

/// The databases 0, 3 and 5 each have the item 7. The process uses 3. The user cannot restore data.
fn with_redis() -> Stage {
    let mut stage = Stage::new();
    let port = stage.start_redis("");
    stage.set("STORE", port.to_string());
    stage.set("REDIS", format!("127.0.0.1:{port}"));
    stage.set("USES", "3");

    redis(&stage, 0, "ACL SETUSER default -restore");
    for database in [0, 3, 5] {
        redis(&stage, database, "RPUSH items 7");
    }
    stage
}

#[test]
#[ignore = "needs python, postgresql"]
fn postgres_is_reset_where_the_process_logs_in() {
    let stage = with_postgres();

    for variant in ["plain", "unmapped_first", "second_database"] {
        sql(&stage, "test", "INSERT INTO items VALUES (7)");
        stage.assert(&format!("VARIANT={variant} {POSTGRES} --check counts"), 0, &["✓ agrees"]);
        assert_eq!(sql(&stage, "dev", "TABLE items"), "[['7']]", "{variant}");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn the_name_of_the_user_is_not_taken_for_the_database() {
    let stage = with_postgres();

    for unset in [&["PGDATABASE"][..], &["PGDATABASE", "PGUSER"]] {
        let mut drive = stage.drive(&format!("{POSTGRES} --check counts"));
        for name in unset {
            drive.env_remove(name);
        }
        assert_ends(drive.spawn().expect("the binary was built for this test"), 0, &["✓ agrees"]);
        assert_eq!(sql(&stage, "app", "TABLE items"), "[['7']]");
    }
}

#[test]
#[ignore = "needs python, postgresql"]
fn the_database_of_the_shell_serves_only_after_a_login() {
    let stage = with_postgres();

    stage.assert(&format!("{POSTGRES} --check unused"), 0, &["no process has used a database of `Store`"]);
    assert_eq!(sql(&stage, "dev", "TABLE items"), "[['7']]");

    stage.assert(&format!("USES=dev VARIANT=second_database {POSTGRES} --check counts"), 0, &["✓ agrees"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_deferred_reset_that_fails_is_an_error() {
    let stage = with_postgres();

    stage.assert(
        &format!("USES=postgres {POSTGRES} --check counts"),
        2,
        &["`Store` answered `DELETE FROM items` with: ERROR 42P01"],
    );
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_failed_run_does_not_choose_a_database() {
    let stage = with_postgres();

    let drive = format!("VARIANT=own_reset {POSTGRES} --check counts");
    stage.assert(&drive, 2, &["used the database `test` of `Store`"]);
    assert_eq!(sql(&stage, "test", "TABLE items"), "[['7']]");

    stage.assert(&format!("USES=dev {drive}"), 0, &["✓ agrees"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_difference_counts_in_the_run_that_finds_the_database() {
    let stage = with_redis();

    stage.assert(&format!("VARIANT=differs_once {REDIS} --check counts"), 3, &["differed from the model"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_recording_does_not_go_on_without_its_reset() {
    let stage = with_redis();

    stage.assert(
        &format!("VARIANT=unmapped_first {REDIS} --check counts --record"),
        2,
        &["used the database `3`"],
    );
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_reset_may_end_the_connections_of_the_process() {
    let stage = with_postgres();

    let others = "pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()";
    let resets = format!("reset = \"SELECT pg_terminate_backend(pid) FROM {others}\"\n    reset = \"DELETE");
    stage.folder.file("late.verdi", stage.folder.read("late.verdi").replace("reset = \"DELETE", &resets));
    stage.assert(&format!("{POSTGRES} --check counts"), 0, &["✓ agrees"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_named_database_is_reset_without_a_login() {
    let stage = with_postgres();

    let address = format!("postgres://127.0.0.1:{}/dev?dbname=app", stage.postgres_port());
    stage.assert(&format!("STORE={address} {POSTGRES} --check unused"), 0, &["✓ agrees"]);
    assert_eq!(sql(&stage, "app", "TABLE items"), "[['1']]");

    let model = stage.folder.read("late.verdi");
    stage.folder.file("late.verdi", model.replace("env DB", "env PGDATABASE = \"test\"\n    env DB"));
    stage.assert(&format!("{POSTGRES} --check unused"), 0, &["✓ agrees"]);
    assert_eq!(sql(&stage, "test", "TABLE items"), "[['1']]");
}

#[test]
#[ignore = "needs python, redis"]
fn redis_is_reset_where_the_process_logs_in() {
    let stage = with_redis();

    for variant in ["plain", "unmapped_first", "health_check", "queued_select", "second_database"] {
        redis(&stage, 3, "RPUSH items 7");
        stage.assert(&format!("VARIANT={variant} {REDIS} --check counts"), 0, &["✓ agrees"]);
        assert_eq!(redis(&stage, 0, "LRANGE items 0 -1"), "['7']", "{variant}");
        assert_eq!(redis(&stage, 5, "LRANGE items 0 -1"), "['7']", "{variant}");
    }
}

#[test]
#[ignore = "needs python, redis"]
fn database_0_serves_only_after_a_login() {
    let stage = with_redis();

    stage.assert(
        &format!("{REDIS} --check unused"),
        0,
        &["no process has used a database of `Store`", "the state of `Store` was not compared"],
    );
    assert_eq!(redis(&stage, 0, "LRANGE items 0 -1"), "['7']");

    stage.assert(&format!("USES=0 VARIANT=second_database {REDIS} --check counts"), 0, &["✓ agrees"]);
}

#[test]
#[ignore = "needs python, redis"]
fn a_recording_resets_where_the_process_logs_in() {
    let stage = with_redis();

    stage.assert(&format!("{REDIS} --check counts --record"), 0, &["LLEN items"]);
    assert_eq!(redis(&stage, 0, "LRANGE items 0 -1"), "['7']");
    assert_eq!(redis(&stage, 3, "LRANGE items 0 -1"), "[]");
}
