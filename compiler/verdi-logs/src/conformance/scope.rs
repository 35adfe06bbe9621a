//! Which properties a check of logs covers.

use super::ConformanceReport;
use verdi_driver::session::Session;
use verdi_hir::hir::{Check, PropertyKind};

/// Lines that name the invariants that a report covers, and every other property with the reason.
pub fn scope_lines(session: &Session, check: &Check, report: &ConformanceReport) -> Vec<String> {
    let mut lines = vec![match report.checked.as_slice() {
        [] => "checked: no invariant".to_owned(),
        names => format!("checked: {}", names.join(", ")),
    }];
    if report.is_sampled && !report.checked.is_empty() {
        lines.push(
            "invariants were evaluated in a sample of the worlds; leave out `--every` to check all"
                .to_owned(),
        );
    }
    for name in &report.skipped_for_length {
        lines.push(format!("checked only until the history was too long: {name}"));
    }

    let mut skip = |name: &str, reason: &str| lines.push(format!("not checked: {name} ({reason})"));
    for (names, reason) in
        [(&report.skipped_for_clocks, "it reads a clock"), (&report.skipped_as_settled, "it uses `settled`")]
    {
        for name in names {
            skip(name, reason);
        }
    }

    let program = &session.program;
    let Some(outermost) = program.system_of(&check.subject) else { return lines };
    let mut system = &program.systems[outermost];
    for property in &system.members.properties {
        if matches!(property.kind, PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..)) {
            skip(&property.name, "it is a liveness property");
        }
    }

    // A transformer without a `lift` hides the properties of its subject.
    while let Some((_, subject)) = system.transformed {
        let members = &program.systems[subject].members;
        if system.lifting.is_none() {
            let properties = members.properties.iter().map(|property| &property.name);
            for name in properties.chain(members.monitors.iter().map(|monitor| &monitor.name)) {
                skip(name, "the transformer around its system has no `lift`");
            }
        }
        system = &program.systems[subject];
    }
    lines
}
