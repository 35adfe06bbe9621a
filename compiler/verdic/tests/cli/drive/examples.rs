//! The examples of `examples/drive`, as their comments and the book say.

use std::io::Write;

use super::stage::Stage;
use crate::servers::installed;

/// Drives both checks of an example, and then the mended check against the code without its fix.
fn assert_bug_and_fix(stage: &Stage, name: &str, mended: &str, counts: &str) {
    stage.copy(&format!("../../../../../examples/drive/{name}"));
    stage.assert(&format!("{name}.verdi"), 0, &["✓ confirmed", &format!("✓ agrees {counts}")]);
    stage.assert(&format!("FIX=false {name}.verdi --check {mended}"), 1, &["✗ differs in run 1"]);
}

#[test]
fn the_wallet_in_python_loses_a_deposit_until_it_is_mended() {
    let Some(stage) = Stage::new().and_then(|stage| stage.with_postgres(None)) else { return };
    if !stage.program("python3").args(["-c", "import psycopg"]).output().unwrap().status.success() {
        let _ = writeln!(std::io::stderr(), "skipped: psycopg is not installed");
        return;
    }
    assert_bug_and_fix(&stage, "wallet", "both", "160 of 160 transitions");
}

#[test]
fn the_checkout_in_javascript_charges_twice_until_it_is_mended() {
    let Some(stage) = installed("node", []).and_then(|_| Stage::new()) else { return };
    assert_bug_and_fix(&stage, "checkout", "harmless", "42 of 42 transitions");
}
