//! Programs that use PostgreSQL.

use super::stage::Stage;

fn with_postgres() -> Stage {
    Stage::new().with_postgres(None)
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_lost_update_is_confirmed_in_the_same_words_each_time() {
    let stage = with_postgres();
    let first = stage.assert(
        "wallet.verdi --check racy",
        0,
        &[
            "confirmed nothing_is_lost fails in the program; Db.rows is really map[\"w\": 10]",
            "16 deliver answer Commit: true",
        ],
    );
    assert_eq!(stage.assert("wallet.verdi --check racy", 0, &[]).out, first.out);
}

#[test]
#[ignore = "long: needs python, postgresql"]
fn one_mapping_serves_each_use_of_the_protocol() {
    let stage = with_postgres();
    for variant in ["extended", "simple", "pipeline", "prepared"] {
        stage.assert(
            &format!("VARIANT={variant} wallet.verdi --check locked"),
            0,
            &["agrees 236 of 236 transitions, 42 runs 840 steps · 18 lock waits · 2 process starts"],
        );
    }
    // To prepare a statement takes the snapshot of its transaction, before the statement can be held.
    stage.assert("VARIANT=prepared wallet.verdi --check snapshots", 0, &["agrees 172 of 172"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn equal_transactions_of_one_process_are_told_apart() {
    let stage = with_postgres();
    stage.assert("threads.verdi", 0, &["✓ agrees"]);
    stage.assert(
        "threads.verdi --record",
        0,
        &["// Begin matches \"BEGIN READ WRITE\"", "// Commit matches"],
    );
}

#[test]
#[ignore = "needs python, postgresql"]
fn mistakes_in_transactions_are_found() {
    let stage = with_postgres();
    stage.assert(
        "VARIANT=unlocked wallet.verdi --check locked",
        1,
        &[
            "10 deliver ReadForUpdate",
            "the model: ReadForUpdate(t, \"w\") of Request[",
            "] waits the program: Db →",
        ],
    );
    stage.assert("VARIANT=isolation wallet.verdi --check locked", 1, &["waits in Db", "ERROR 40001"]);
    stage.assert(
        "VARIANT=outside wallet.verdi --check locked",
        1,
        &["the rule for Write, outside the connection of its transaction"],
    );
    stage.assert(
        "VARIANT=unmapped wallet.verdi --check locked",
        1,
        &["waits for a lock in the unmapped SELECT pg_advisory_xact_lock(1)"],
    );
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_request_whose_guard_is_false_must_wait() {
    let stage = with_postgres();
    stage.assert("locks.verdi --check turns", 0, &["agrees 36 of 36", "4 lock waits"]);
    stage.assert(
        "VARIANT=shared locks.verdi --check turns",
        1,
        &["try early Lock", "] waits the program: Db →"],
    );
}

/// PostgreSQL chooses the victim, so the counts may vary.
#[test]
#[ignore = "needs python, postgresql"]
fn a_deadlock_has_a_victim() {
    let stage = with_postgres();
    stage.assert("locks.verdi --check deadlock", 0, &["confirmed no_victim", "waits in Db", "ERROR 40P01"]);
    stage.assert("locks.verdi --check crossing", 0, &["agrees", "of 178 transitions"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_transaction_is_aborted_at_any_point() {
    let stage = with_postgres();
    stage.assert("wallet.verdi --check disconnects", 0, &["agrees 908 of 908"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_statement_is_prepared_in_an_aborted_transaction() {
    let stage = with_postgres();
    stage.assert("VARIANT=prepared wallet.verdi --check disconnects", 0, &["agrees 908 of 908"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn a_password_is_used_and_never_shown() {
    let mut stage = Stage::new().with_postgres(Some("open:sesame@"));
    let port = stage.postgres_port();
    stage.set("PASSWORD", "open:sesame@");
    stage.assert("locks.verdi --check turns", 2, &["`drive` cannot use `Db`: it asks for a password"]);
    let mut all = vec![stage.assert("PGPASSWORD=open:sesame@ locks.verdi --check turns", 0, &["agrees"])];

    stage.set("PG", format!("postgres://app:close%3Asesame@127.0.0.1:{port}/app"));
    all.push(stage.assert("locks.verdi --check turns", 2, &["`drive` cannot use `Db`: ERROR 28P01"]));

    stage.set("PG", format!("postgres://app:open%3Asesame%40@127.0.0.1:{port}/app"));
    all.push(stage.assert("locks.verdi --check turns", 0, &["agrees"]));
    all.push(stage.assert(
        "PASSWORD=close:sesame locks.verdi --check turns",
        2,
        &["`Web[0]` exited", "`Db` replied: ERROR 28P01"],
    ));
    assert!(all.iter().all(|ended| !ended.out.contains("sesame") && !ended.err.contains("sesame")));
}

#[test]
#[ignore = "needs python, postgresql, redis"]
fn any_text_stays_a_value() {
    let stage = with_postgres().with_redis();
    let ended = stage.assert("values.verdi", 0, &[]);
    assert_eq!(ended.out.matches("7 of 7 transitions").count(), 10, "{}", ended.out);
}

#[test]
#[ignore = "needs python, postgresql"]
fn recorded_rules_can_be_pasted() {
    let stage = with_postgres();
    let model = stage.folder.read("locks.verdi");
    let is_rule = |line: &&str| line.contains("call Lock =") || line.contains("call Unlock =");
    let rules = model.lines().filter(is_rule).collect::<Vec<_>>().join("\n");
    stage.folder.file("locks.verdi", model.replace(&rules, ""));
    let recorded = stage.assert(
        "locks.verdi --check turns --record",
        0,
        &[
            "// The model calls: Lock, Unlock",
            "call Lock = \"SELECT pg_advisory_lock(1)\" { _ = \"SELECT 1 (",
        ],
    );
    let drafts: Vec<&str> = recorded.out.lines().filter(is_rule).collect();
    stage.folder.file("locks.verdi", model.replace(&rules, &drafts.join("\n")));
    stage.assert("locks.verdi --check turns", 0, &["agrees 36 of 36"]);
}

#[test]
#[ignore = "needs python, postgresql"]
fn transactions_and_types_are_as_the_server_reports_them() {
    let stage = with_postgres();
    for variant in
        ["chain", "joined", "nested", "savepoint", "unbegun", "two-phase", "procedure", "described"]
    {
        stage.assert(&format!("VARIANT={variant} transactions.verdi"), 0, &["agrees"]);
    }
    stage.assert("VARIANT=swallowed transactions.verdi", 1, &["differs", "Db → Web: ROLLBACK"]);
}
