//! The node of `spin.verdi`, simulated. This is compiled as a test of its emitted crate.

#[test]
fn a_thread_that_never_rests_stops_no_simulation() {
    let simulate = ["simulate", "--seeds", "1", "--faults", "none", "--clients", "1", "ask"];
    let ended = std::process::Command::new(env!("CARGO_BIN_EXE_spinning")).args(simulate).output().unwrap();
    assert!(ended.status.success(), "{ended:?}");
}
