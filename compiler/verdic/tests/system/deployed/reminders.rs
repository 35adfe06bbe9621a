//! Runs a cluster whose machine faults in a timer.

mod store;

use store::Store;

#[test]
fn a_failing_timer_has_no_effect_and_others_go_on() {
    let mut store = Store::start();
    store.eventually(&["transfer", "Replica[0]"]);
    store.eventually(&["remind", "0s", &i64::MAX.to_string()]);
    let first = store.eventually(&["sum"]);
    assert!(first.starts_with("Total(amount: 1,"), "{first}");
    while store.eventually(&["sum"]) == first {}
    let log = store.log(0);
    assert!(log.contains("a timer of the machine failed") && log.contains("reminders.verdi:22"), "{log}");

    // It replays the fault.
    store.kill(1);
    store.serve(1);
    store.eventually(&["transfer", "Replica[1]"]);
    // The time until this timer is due cannot be computed.
    store.eventually(&["remind", &i64::MIN.to_string(), "2"]);
    assert!(store.eventually(&["sum"]).starts_with("Total(amount: 3,"));
    store.wait("takes part", 3);
}
