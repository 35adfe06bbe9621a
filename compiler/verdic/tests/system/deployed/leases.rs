//! Runs a cluster of the store with leases on this machine. Its program takes over from that of the third release.

mod store;

use std::time::{Duration, Instant};
use store::{Store, release_files, store_of_release};

const TTL: Duration = Duration::from_secs(2);

#[test]
fn a_key_expires_once_and_never_early_though_its_leader_is_killed() {
    let mut store = Store::start();
    store.eventually(&["put", "other", "1"]);
    store.eventually(&["transfer", "Replica[0]"]);
    let asked = Instant::now();
    assert_eq!(store.eventually(&["put-for", "a", "1", "2s"]), "Stored\n");
    store.kill(0);

    // No other request comes, so the new leader has to append an entry by itself.
    let expired = "Changed(revision: 3, value: null)\n";
    assert_eq!(store.eventually(&["watch", "a", "\"1\"", "--node", "1"]), expired);
    assert!(asked.elapsed() >= TTL, "it expired after {:?}", asked.elapsed());

    // The old leader replays its log, and must not expire the key's next value.
    store.serve(0);
    store.eventually(&["put", "a", "2"]);
    store.eventually(&["transfer", "Replica[0]"]);
    std::thread::sleep(TTL);
    for node in ["0", "1", "2"] {
        let found = store.eventually(&["watch", "a", "null", "--node", node]);
        assert_eq!(found, "Changed(revision: 4, value: \"2\")\n");
    }
}

/// It ran `put a 1`, `grant 36500d`, `claim lock ann 1`, a backup, `put-for b 1 2s`, and `kill -9`.
#[test]
fn folders_and_backups_of_the_third_release_open() {
    let mut store = store_of_release("release-3/leased");
    for _ in 0..2 {
        assert_eq!(store.eventually(&["get", "b"]), "Missing\n");
        assert_eq!(store.eventually(&["get", "a"]), "Found(value: \"1\")\n");
        assert_eq!(store.eventually(&["claim", "lock", "ben", "1"]), "Taken(value: \"ann\")\n");
        store.restore(release_files("release-3/leased/backup").to_str().unwrap());
    }
}

#[test]
fn a_lease_from_before_a_restore_does_not_end_another() {
    let mut store = Store::start();
    store.eventually(&["put", "a", "1"]);
    store.succeeds(&["backup", "copy"]);
    let granted = store.eventually(&["grant", "1h"]);
    store.restore("copy");
    assert_eq!(store.eventually(&["grant", "1h", "--node", "0"]), granted);

    let response = store.http("POST /input", "", r#"{"Revoke":{"lease":1}}"#);
    assert!(response.contains(" 428 ") && response.contains("`lease`"), "{response}");
    assert_eq!(store.eventually(&["keep-alive", "1"]), "Renewed\n");
}

#[test]
fn no_leader_follows_a_wrong_date() {
    let report = Store::new().succeeds(&["simulate", "--seeds", "4"]);
    assert!(report.contains("wrong-date"), "{report}");
}
