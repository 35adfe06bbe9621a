//! Public bugs and their fixes in other people's packages, and one mapping for six drivers of PostgreSQL.
//!
//! Each test installs its packages from PyPI or npm into its temporary folder.

use std::path::PathBuf;

use super::stage::Stage;
use crate::servers::installed;

pub(super) const NPM_INSTALL: &str = "npm install --prefix . --silent --no-audit --no-fund --ignore-scripts";
pub(super) const PIP_INSTALL: &str =
    "python3 -m venv venv && venv/bin/pip install --quiet --disable-pip-version-check";

const RATE_LIMIT_REDIS: &str = "rate-limit-redis@4.2.0 express@4 express-rate-limit@7 ioredis@5";

fn with_packages() -> Stage {
    let stage = Stage::new();
    stage.copy("packages");
    stage
}

fn with_node() -> Stage {
    installed("npm", []);
    with_packages()
}

#[track_caller]
pub(super) fn shell(stage: &Stage, command: &str) {
    let output = stage.program("sh").args(["-c", command]).output().expect("there is a shell");
    assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "soak: needs python, postgresql"]
fn django_oidc_provider_redeems_a_code_twice_until_it_locks() {
    let stage = with_packages().with_postgres(None);
    shell(&stage, &format!("{PIP_INSTALL} 'django==4.2.*' 'psycopg[binary]' 'gunicorn==27.*' pyjwkest six"));
    shell(&stage, &format!("{PIP_INSTALL} --no-deps django-oidc-provider==0.8.0"));
    shell(&stage, "DATABASE_URL=$PG python3 oidc_site.py");
    stage.assert(
        "tokens.verdi --check false",
        0,
        &["confirmed used_once fails in the program", "Db.tokens is really 2"],
    );
    stage.assert("tokens.verdi --check true", 1, &["differs in run 1", "calls Db.Lock"]);

    shell(&stage, &format!("{PIP_INSTALL} --no-deps django-oidc-provider==0.8.1"));
    stage.assert("tokens.verdi --check true", 0, &["agrees 120 of 120"]);
}

#[test]
#[ignore = "long: needs python, node, npm"]
fn stripe_charges_twice_until_it_sends_a_key() {
    let stage = with_node();
    shell(&stage, &format!("{NPM_INSTALL} stripe@22.5.0"));
    stage.assert("stripe.verdi --check documented", 1, &["differs", "the model: Shop outputs Failed"]);
    stage.assert("stripe.verdi --check was", 0, &["confirmed once fails in the program"]);
    stage.assert("stripe.verdi --check is", 1, &["differs in run 1", "calls Stripe.Charge(Some(1))"]);

    shell(&stage, &format!("{NPM_INSTALL} stripe@22.6.0"));
    stage.assert("stripe.verdi --check is", 0, &["agrees 42 of 42"]);
}

#[test]
#[ignore = "soak: needs python, redis"]
fn limits_leaves_a_counter_for_ever_until_it_uses_a_script() {
    let mut stage = with_packages().with_redis();
    stage.set("RUNTIME", "python3");
    stage.set("SCRIPT", "rates.py");
    shell(&stage, &format!("{PIP_INSTALL} redis six"));
    shell(&stage, &format!("{PIP_INSTALL} --no-deps limits==1.2.0"));
    stage.assert("rates.verdi --check kill", 0, &["confirmed ends", "Redis.expires is really false"]);
    stage.assert("rates.verdi --check atomic", 1, &["differs in run 1", "calls Redis.Hit"]);

    shell(&stage, &format!("{PIP_INSTALL} --no-deps limits==1.2.1"));
    stage.assert("rates.verdi --check atomic", 0, &["agrees 189 of 189"]);
}

#[test]
#[ignore = "soak: needs python, redis, node, npm"]
fn ioredis_counts_a_request_twice_in_the_same_run_each_time() {
    let mut stage = with_node().with_redis();
    stage.set("RUNTIME", "node");
    stage.set("SCRIPT", "rates.js");
    shell(&stage, &format!("{NPM_INSTALL} {RATE_LIMIT_REDIS}"));
    stage.assert("rates.verdi --check single", 1, &["differs", "outputs Failed"]);
    stage.assert("rates.verdi --check multiplexed", 0, &["one connection keeps the order of its requests"]);
    let first =
        stage.assert("rates.verdi --check resent", 0, &["confirmed counts_once", "Redis.count is really 2"]);
    // The answers of Redis have the milliseconds that a key has left.
    let timeless = |report: &str| -> Vec<String> {
        let before_time = |line: &str| line.split(", 3").next().unwrap_or(line).to_owned();
        report.lines().map(before_time).collect()
    };
    for _ in 1..50 {
        assert_eq!(timeless(&stage.assert("rates.verdi --check resent", 0, &[]).out), timeless(&first.out));
    }
}

#[test]
#[ignore = "soak: needs python, postgresql, node, npm"]
fn pg_boss_runs_a_job_once() {
    let stage = with_node().with_postgres(None);
    shell(&stage, &format!("{NPM_INSTALL} pg-boss@10"));
    stage.assert("jobs.verdi", 0, &["agrees 554 of 554"]);
}

#[test]
#[ignore = "soak: needs python, postgresql"]
fn the_wallet_agrees_with_each_driver_for_python() {
    let stage = with_packages().with_postgres(None);
    shell(&stage, &format!("{PIP_INSTALL} 'psycopg[binary]' psycopg2-binary asyncpg sqlalchemy"));
    for variant in ["psycopg", "pipeline", "asyncpg", "sqlalchemy"] {
        stage.assert(
            &format!("VARIANT={variant} RUNTIME=python3 SCRIPT=deposit.py deposit.verdi"),
            0,
            &["agrees 160 of 160"],
        );
    }
}

#[test]
#[ignore = "long: needs python, postgresql, node, npm"]
fn the_wallet_agrees_with_each_driver_for_node() {
    let stage = with_node().with_postgres(None);
    shell(&stage, &format!("{NPM_INSTALL} pg@8 postgres@4"));
    for variant in ["pg", "postgres"] {
        stage.assert(
            &format!("VARIANT={variant} RUNTIME=node SCRIPT=deposit.js deposit.verdi"),
            0,
            &["agrees 160 of 160"],
        );
    }
}

/// Debian has the driver in `libpostgresql-jdbc-java`.
#[test]
#[ignore = "soak: needs python, postgresql, java"]
fn the_wallet_agrees_with_jdbc() {
    installed("javac", []);
    let jar = installed("postgresql.jar", [PathBuf::from("/usr/share/java")]);
    let mut stage = with_packages().with_postgres(None);
    stage.set("CLASSPATH", format!(".:{}", jar.display()));
    shell(&stage, "javac Deposit.java");
    stage.assert("RUNTIME=java SCRIPT=Deposit deposit.verdi", 0, &["agrees 160 of 160"]);
}
