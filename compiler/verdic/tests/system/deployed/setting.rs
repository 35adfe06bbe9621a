//! Runs a cluster whose machine has two handlers for one input, of which only the second writes.

mod store;

use store::Store;

#[test]
fn what_was_written_is_read_also_after_a_restart() {
    let mut store = Store::start();
    assert!(store.eventually(&["get"]).contains("false"));
    assert!(store.eventually(&["put", "true"]).starts_with("Stored"));
    assert!(store.eventually(&["get"]).contains("true"));

    for node in 0..3 {
        store.kill(node);
    }
    for node in 0..3 {
        store.serve(node);
    }
    assert!(store.eventually(&["get"]).contains("true"));
}
