//! Bugs that are too deep for random runs are not proved away.

use super::{builtin, load, with_verdict};
use verdi_driver::SilentReporter;
use verdi_driver::prove::{ProveOptions, prove_all};
use verdi_tests::{on_all_cores, programs, shown};

/// The check of each program violates `wrong`. Neither a search nor the validation may be what stops the
/// proof.
#[test]
fn what_a_long_run_violates_is_not_proved() {
    let options = ProveOptions { skips_search: true, work_max: Some(1_000_000), ..builtin() };
    on_all_cores(&programs("tests/proofs/deep"), |path| {
        assert_eq!(verdi_tests::run::check(path).surprises(), Vec::<String>::new(), "{}", shown(path));
        let reports = prove_all(&load(path), &options, &mut SilentReporter).unwrap();
        let [report] = &reports[..] else { panic!("{}: {reports:?}", shown(path)) };
        let open = [with_verdict(report, "inconclusive"), with_verdict(report, "refused")].concat();
        assert!(open == ["wrong"] && !report.shows_bug(), "{}: {report:?}", shown(path));
    });
}
