//! The programs of the repository whose checks the tests use.

use std::sync::Arc;
use verdi_core::Program;
use verdi_tests::{assert_reached, models, sample, shown};

/// The checks of a file mostly have the same handlers, and compiling them takes most of the time.
const CHECKS_PER_FILE: usize = 2;

/// The first checks of each file in this shard of the examples and of the suite. A soak run takes all checks.
pub(crate) fn checks() -> Vec<(String, Arc<Program>)> {
    let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
    let per_file = if verdi_sample::is_soak() { usize::MAX } else { CHECKS_PER_FILE };
    let mut checks = Vec::new();
    for path in folders.into_iter().flat_map(sample) {
        for (title, program) in models::of(&path).into_iter().take(per_file) {
            checks.push((format!("{}: {title}", shown(&path)), Arc::new(program)));
        }
    }

    assert_reached("checks", checks.len(), 10);
    checks
}
