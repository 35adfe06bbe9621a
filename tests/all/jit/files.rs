//! The programs of the repository whose checks the tests use.

use std::sync::{Arc, LazyLock};
use verdi_core::Program;
use verdi_tests::{models, programs, shard, shown};

/// Each check of this shard of the examples and of the suite's programs.
pub(crate) fn checks() -> Vec<(String, Arc<Program>)> {
    static CHECKS: LazyLock<Vec<(String, Arc<Program>)>> = LazyLock::new(|| {
        let folders = ["examples", "tests/suite/lang", "tests/suite/net", "tests/suite/peers"];
        let mut checks = Vec::new();
        for path in folders.into_iter().flat_map(|folder| shard(programs(folder))) {
            let found = models::of(&path).into_iter();
            checks.extend(
                found.map(|(title, program)| (format!("{}: {title}", shown(&path)), Arc::new(program))),
            );
        }
        assert!(checks.len() > shard::expected(200), "only {} checks were found", checks.len());
        checks
    });
    CHECKS.clone()
}
