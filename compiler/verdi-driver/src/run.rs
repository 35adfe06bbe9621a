//! `verdic run`: a random run, a script, or the tests of a file.

mod random;

pub use random::run_random;

use crate::Error;
use crate::check::prepare::lowering_options;
use crate::options::CheckOptions;
use crate::player::play;
use crate::results::{CheckReport, Row, TestOutcome, TestReport, Verdict};
use crate::session::Session;
use crate::session::constants::evaluate;
use crate::trace::{Layer, Trace};
use verdi_diagnostics::Diagnostic;
use verdi_hir::{hir, lower};
use verdi_machine::platform::Instant;

/// The row for a run as a whole. It comes first in the report of a run, has its trace, and gives the reason for its end.
fn run_row(check: &hir::Check, verdict: Verdict, reason: Option<String>, trace: Option<Trace>) -> Row {
    Row { reason, trace, ..Row::of_whole("run", check, verdict) }
}

/// Runs a test.
///
/// # Errors
/// What lowering reports about its arguments and inputs.
pub(crate) fn run_test(
    session: &Session,
    test: &hir::Test,
    layer: Layer,
) -> Result<TestReport, Vec<Diagnostic>> {
    let started = Instant::now();
    let lowered = lower::lower_test(&session.program, test, verdi_hir::Tickets::Ordered, &evaluate)?;
    let (outcome, trace) = play(session, lowered, layer);
    Ok(TestReport {
        file: session.file_of(test.span).to_owned(),
        span: test.span,
        name: test.title.to_string(),
        system: test.subject_text.to_string(),
        network: network_name(session, test.network),
        outcome,
        trace,
        elapsed: started.elapsed(),
    })
}

/// Runs a script on the system of a check. `name` is the file that `script` is from.
///
/// # Errors
/// The options name a network that does not exist, or the script is wrong.
pub fn run_script(
    session: &mut Session,
    check: &hir::Check,
    options: &CheckOptions,
    name: &str,
    script: impl AsRef<[u8]>,
) -> Result<CheckReport, Error> {
    let other_network = lowering_options(session, options)?.network;
    let network = other_network.or(check.network);
    let file = session.add_text(name, script.as_ref()).map_err(|error| *error)?;
    let (steps, mut diagnostics) = verdi_syntax::parse_steps(file, session.files.text(file));
    let (steps, more) = verdi_hir::check_steps(
        &mut session.program,
        &check.subject,
        (network, check.clocks.as_ref()),
        &steps,
    );
    diagnostics.extend(more);
    if diagnostics.iter().any(Diagnostic::is_error) {
        return Err(diagnostics.into());
    }
    let lowered = lower::lower_script(&session.program, check, other_network, &steps, &evaluate)?;
    let (outcome, trace) = play(session, lowered, options.layer);

    let mut report =
        CheckReport::new(check, session.file_of(check.span), &network_name(session, network), options);
    report.work.transitions = trace.len() as u128;
    report.rows.push(match outcome {
        TestOutcome::Passed => run_row(check, Verdict::Sampled, None, Some(trace)),
        TestOutcome::Failed { span, message, details } => {
            let (line, _) = session.files.position(span.file, span.start);
            let failure = format!("{}:{line}: {message}", session.file_of(span));
            let lines: Vec<String> = std::iter::once(failure).chain(details).collect();
            run_row(check, Verdict::Violated, Some(lines.join("\n")), Some(trace))
        }
    });
    Ok(report)
}

fn network_name(session: &Session, network: Option<hir::NetworkId>) -> String {
    network.map_or(String::new(), |id| session.program.networks[id].name.to_string())
}
