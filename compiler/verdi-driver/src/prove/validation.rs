//! The validation of the translation that a proof rests on, and what a report says of it.

use super::instances::GRACE;
use super::subject::Target;
use super::watch::Watch;
use super::{ProofReport, ProofRow};
use crate::check::generic::around_sample;
use crate::session::Session;
use crate::session::reload::SessionFiles;
use verdi_core::Span;
use verdi_hir::hir::{Check, TransformerId};
use verdi_prove::{Arguments, Branches, Claimed, Invalid, Time, Translation, validate};

/// The subjects of `std.generic` around which a transformer is validated, besides the user's: those for a
/// transformer of systems, and of machines. Each gets the first that it accepts.
const SAMPLES: [[&str; 2]; 2] = [["TwoKinds", "Anything"], ["Deferring", "AnyMachine"]];

/// Validates the translation behind the `proved` rows of a report. Nothing stays proved unless it passes.
pub(super) fn validate_proofs(
    session: &Session,
    target: &Target<'_>,
    translation: Translation<'_>,
    watch: &Watch<'_>,
    report: &mut ProofReport,
) {
    let proved = report.properties.iter().filter(|row| ProofRow::is_proved(row));
    let invariants = &Vec::from_iter(proved.map(|row| row.name.as_str()));
    if invariants.is_empty() {
        return;
    }
    let (program, limits, check) = (&session.program, &report.limits, &target.check_within(&report.limits));
    let Target { network, arguments, timing, .. } = target;
    let claimed =
        Claimed { program, check, network: *network, arguments, time: timing.time, invariants, limits };
    let transformer = program.systems[target.system].transformed.map(|it| it.0);
    let stop = &|| watch.is_overdue(GRACE);
    let validated = watch.during(format!("validating the translation of {}", report.system), || {
        let mut branches = validate(claimed, translation, stop)?;
        if let Some(transformer) = transformer.filter(|_| !matches!(translation, Translation::System)) {
            add_sample(session, transformer, claimed, stop, &mut branches)?;
        }
        Ok(branches)
    });
    match validated {
        Ok(branches) => {
            let (system, missed) = (&program.systems[target.system], branches.unvalidated());
            if missed.is_none() {
                report.notes.push(format!("Nothing of {} was compared with the interpreter.", system.name));
            }
            report.unvalidated.extend(missed.unwrap_or_else(|| vec![system.span]));
        }
        Err(Invalid::Stopped) => report.withdraw_proofs(),
        Err(Invalid::Excludes(what)) => {
            report.withdraw_proofs();
            report.mistranslated = Some(what);
        }
    }
}

/// Validates the translation of a transformer around a sample subject, if it accepts one with its default
/// arguments.
fn add_sample(
    session: &Session,
    id: TransformerId,
    claimed: Claimed<'_>,
    stop: &dyn Fn() -> bool,
    branches: &mut Branches,
) -> Result<(), Invalid> {
    let transformer = &session.program.transformers[id];
    let mut samples = SAMPLES[usize::from(transformer.machine)].into_iter();
    let files = SessionFiles { session, changed: None };
    let Some(sample) = samples.find_map(|subject| around_sample(&files, session, transformer, subject))
    else {
        return Ok(());
    };
    let Some(check @ Check { network: Some(network), .. }) = sample.checks().next() else { return Ok(()) };
    let translation = match sample.with_proofs().filter(|_| transformer.machine) {
        Some(program) => Translation::ByHand { program, arguments: &[] },
        None => Translation::AroundAnySystem,
    };
    let (program, arguments, time) = (&sample.program, &Arguments::default(), Time::default());
    let own = validate(
        Claimed { program, check, network: *network, arguments, time, ..claimed },
        translation,
        stop,
    )?;
    let file = |span: Span| session.files.ids().find(|it| session.files.name(*it) == sample.file_of(span));
    branches.merge(&own, |span| Some(Span { file: file(span)?, ..span }));
    Ok(())
}
