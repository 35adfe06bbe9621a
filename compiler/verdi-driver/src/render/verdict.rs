//! The words for a verdict and its bounds. Every report takes them from here, so that none claims more than was searched.

use crate::options::SearchOrder;
use crate::report::{CheckReport, Limit, Row, Verdict};
use verdi_core::PropertyKind;

/// What a search has found about a property, such as `holds within input <= 2`.
pub fn verdict_text(row: &Row, report: &CheckReport) -> String {
    let is_live = row.kind.is_some_and(PropertyKind::is_live);
    let is_about_errors = row.kind == Some(PropertyKind::NoFault);
    let within = within(report);

    match row.verdict {
        // A row about a whole run says nothing about a property.
        verdict if row.kind.is_none() => verdict.name().into(),
        Verdict::Proved => match report.limits.iter().find(|limit| matches!(limit, Limit::Lenient(_))) {
            Some(lenient) => format!("holds for any number of nodes, with {lenient}"),
            None => "holds for any number of nodes".into(),
        },
        Verdict::Exhaustive if row.kind == Some(PropertyKind::SettledInvariant) => {
            "holds in every settled world".into()
        }
        Verdict::Exhaustive if is_live => "holds on every fair run".into(),
        Verdict::Exhaustive if is_about_errors => "no runtime error in any reachable world".into(),
        Verdict::Exhaustive => "holds in every reachable world".into(),
        Verdict::Bounded if is_live => format!("holds on every fair run{within}"),
        Verdict::Bounded if is_about_errors => format!("no runtime error{within}"),
        Verdict::Bounded => format!("holds{within}"),
        Verdict::Sampled if matches!(report.options.search, SearchOrder::Swarm(_)) => {
            "holds in every world that the bitstate searches visited".into()
        }
        Verdict::Sampled => "holds in every world that the random runs visited".into(),
        Verdict::Unreached => format!("no world satisfies it{within}"),
        Verdict::Violated
        | Verdict::Reached
        | Verdict::Inconclusive
        | Verdict::Confirmed
        | Verdict::Agrees
        | Verdict::Differs => row.verdict.name().into(),
    }
}

/// The limits that have prevented steps, as the end of a sentence: ` within input <= 2`. Empty if there are none.
pub fn within(report: &CheckReport) -> String {
    // The assumptions about time name the slips.
    let limits = report
        .limits
        .iter()
        .filter(|limit| !matches!(limit, Limit::Bound { is_on_slips: true, .. } | Limit::RuntimeError));
    let limits = Limit::list(limits);

    match (limits.is_empty(), report.limits.contains(&Limit::RuntimeError)) {
        (true, false) => limits,
        (true, true) => " up to a runtime error".to_owned(),
        (false, false) => format!(" within {limits}"),
        (false, true) => format!(" within {limits}, up to a runtime error"),
    }
}
