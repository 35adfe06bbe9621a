//! Applications on widely used frameworks and job queues. Their programs have no `reset`, so every run but
//! the first depends on the data being restored.
//!
//! Each test installs its packages from PyPI or npm into its temporary folder.

use super::packages::{NPM_INSTALL, PIP_INSTALL, shell};
use super::stage::Stage;

const DJANGO: &str = "django==5.2.20 gunicorn==27.0.1";
const FLASK: &str = "flask==3.1.3";
const PSYCOPG: &str = "'psycopg[binary]==3.3.11'";
const REDIS_PY: &str = "redis==8.2.1";

const EXPRESS: &str = "express@5.3.0";
const NODE_POSTGRES: &str = "pg@8.23.1";

fn with_apps() -> Stage {
    let stage = Stage::new();
    stage.copy("apps");
    stage
}

#[track_caller]
fn run_sql(stage: &Stage, sql: &str) {
    stage.postgres_tool("psql", "app", &["--no-psqlrc", "--command", sql]);
}

/// Like [`Stage::assert`]. The data of PostgreSQL must also end as it began.
#[track_caller]
fn assert_restores(stage: &Stage, line: &str, code: i32, parts: &[&str]) {
    let before = stage.dump_postgres("app");
    stage.assert(line, code, parts);
    assert_eq!(stage.dump_postgres("app"), before);
}

#[track_caller]
fn assert_redis_is_empty(stage: &Stage) {
    shell(stage, "redis-cli -p $REDIS INFO keyspace > keyspace");
    assert_eq!(stage.folder.read("keyspace").trim(), "# Keyspace");
}

#[test]
#[ignore = "long: needs python, postgresql"]
fn django_loses_a_visit_until_it_locks_the_row() {
    let stage = with_apps().with_postgres(None);
    shell(&stage, &format!("{PIP_INSTALL} {DJANGO} {PSYCOPG}"));
    shell(&stage, "DB_PORT=$PG_PORT python3 visit.py");
    assert_restores(&stage, "visit.verdi", 0, &["confirmed all_count", "agrees 262 of 262"]);
}

#[test]
#[ignore = "long: needs python, postgresql"]
fn django_oauth_toolkit_stores_two_tokens_for_one_code() {
    let stage = with_apps().with_postgres(None);
    shell(&stage, &format!("{PIP_INSTALL} {DJANGO} {PSYCOPG} django-oauth-toolkit==3.4.2 oauthlib==4.0.1"));
    shell(&stage, "DB_PORT=$PG_PORT python3 oauth.py");
    assert_restores(&stage, "oauth.verdi", 0, &["confirmed one_token", "oauth2_provider_refreshtoken"]);
}

#[test]
#[ignore = "long: needs python, postgresql, node, npm"]
fn sequelize_creates_a_user_twice_until_the_address_is_unique() {
    let stage = with_apps().with_postgres(None);
    shell(&stage, &format!("{NPM_INSTALL} {EXPRESS} {NODE_POSTGRES} sequelize@6.37.8"));
    shell(&stage, "DATABASE_URL=$PG UNIQUE=false node signup.js migrate");
    assert_restores(&stage, "signup.verdi --check false", 0, &["confirmed one_user"]);
    assert_restores(&stage, "signup.verdi --check true", 1, &["differs"]);

    shell(&stage, "DATABASE_URL=$PG UNIQUE=true node signup.js migrate");
    assert_restores(&stage, "signup.verdi --check true", 0, &["agrees 198 of 198"]);
}

#[test]
#[ignore = "long: needs python, redis"]
fn redis_py_gives_a_seat_twice_if_its_lock_expires() {
    let stage = with_apps().with_redis();
    shell(&stage, &format!("{PIP_INSTALL} {FLASK} {REDIS_PY}"));
    stage.assert("lock.verdi", 0, &["confirmed own_seat", "agrees 142 of 142"]);
    assert_redis_is_empty(&stage);
}

#[test]
#[ignore = "long: needs python, postgresql, node, npm"]
fn two_services_oversell_until_the_update_has_a_guard() {
    let stage = with_apps().with_postgres(None);
    shell(&stage, &format!("{PIP_INSTALL} {FLASK} requests==2.34.2"));
    shell(&stage, &format!("{NPM_INSTALL} {EXPRESS} {NODE_POSTGRES} compression@1.8.2"));
    run_sql(&stage, "CREATE TABLE stock (item text PRIMARY KEY, n int); INSERT INTO stock VALUES ('hat', 1)");
    assert_restores(&stage, "services.verdi", 0, &["confirmed never_oversold", "agrees 212 of 212"]);
}

#[test]
#[ignore = "long: needs python, redis, node, npm"]
fn bullmq_sends_a_mail_twice_if_an_answer_is_lost() {
    let stage = with_apps().with_redis();
    shell(&stage, &format!("{NPM_INSTALL} {EXPRESS} bullmq@6.9.0 ioredis@6.2.0"));
    stage.assert("bull.verdi", 0, &["confirmed once", "agrees 60 of 60"]);
    assert_redis_is_empty(&stage);
}

#[test]
#[ignore = "long: needs python, postgresql, redis"]
fn rq_misses_an_order_until_the_commit_comes_first() {
    let stage = with_apps().with_postgres(None).with_redis();
    shell(&stage, &format!("{PIP_INSTALL} {FLASK} {PSYCOPG} {REDIS_PY} rq==3.1.0"));
    run_sql(&stage, "CREATE TABLE orders (id int PRIMARY KEY, sent bool)");
    assert_restores(&stage, "rq.verdi", 0, &["confirmed finds_order", "agrees 40 of 40"]);
    assert_redis_is_empty(&stage);
}

#[test]
#[ignore = "long: needs python, postgresql, node, npm"]
fn graphile_worker_sends_a_mail_once() {
    let stage = with_apps().with_postgres(None);
    shell(&stage, &format!("{NPM_INSTALL} {EXPRESS} {NODE_POSTGRES} graphile-worker@0.17.3"));
    shell(&stage, "node_modules/.bin/graphile-worker --connection $PG --schema-only");
    assert_restores(&stage, "graphile.verdi", 0, &["agrees 45 of 45"]);
}
