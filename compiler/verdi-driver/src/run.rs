//! `verdic run`: a random run, a script, or the tests of a file.

mod random;

pub use random::run_random;

use crate::Error;
use crate::check::prepare::lowering_options;
use crate::options::CheckOptions;
use crate::player::play;
use crate::results::{TestOutcome, TestReport};
use crate::session::Session;
use crate::session::constants::evaluate;
use crate::trace::{Layer, Trace};
use std::time::Instant;
use verdi_diagnostics::Diagnostic;
use verdi_hir::{hir, lower};

/// The result of a random run or a script.
#[derive(Clone, Debug)]
pub struct RunReport {
    /// The title of the check whose system was run.
    pub check: String,
    /// The system with its arguments, as written.
    pub system: String,
    /// The network's name.
    pub network: String,
    /// The steps that were taken.
    pub trace: Trace,
    /// The names of the properties that the last world violates.
    pub violated: Vec<String>,
    /// The names of the `reaches` claims that were satisfied, each with the first step that did.
    pub reached: Vec<(String, usize)>,
    /// Why a random run stopped.
    pub stop_reason: String,
    /// Whether that was the limit on time or memory, or an interruption.
    pub is_cut_short: bool,
    /// Whether a script passed.
    pub script: Option<TestOutcome>,
}

impl RunReport {
    /// The report of a run of a check's system, before its first step.
    fn new(check: &hir::Check, network: String) -> Self {
        Self {
            check: check.title.to_string(),
            system: check.subject_text.to_string(),
            network,
            trace: Trace::default(),
            violated: Vec::new(),
            reached: Vec::new(),
            stop_reason: String::new(),
            is_cut_short: false,
            script: None,
        }
    }
}

/// Called after the first world and after each step of a random run.
pub type OnStep<'a> = &'a mut dyn FnMut(&RunReport, &Trace);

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
) -> Result<RunReport, Error> {
    let other_network = lowering_options(session, options)?.network;
    let network = other_network.or(check.network);
    let file = session.add_text(name, script.as_ref()).map_err(|error| *error)?;
    let (steps, mut diagnostics) = verdi_syntax::parse_steps(file, session.files.text(file));
    let (steps, more) =
        verdi_hir::check_steps(&session.program, &check.subject, (network, check.clocks.as_ref()), &steps);
    diagnostics.extend(more);
    if diagnostics.iter().any(Diagnostic::is_error) {
        return Err(diagnostics.into());
    }
    let lowered = lower::lower_script(&session.program, check, other_network, &steps, &evaluate)?;
    let (outcome, trace) = play(session, lowered, options.layer);
    Ok(RunReport { trace, script: Some(outcome), ..RunReport::new(check, network_name(session, network)) })
}

fn network_name(session: &Session, network: Option<hir::NetworkId>) -> String {
    network.map_or(String::new(), |id| session.program.networks[id].name.to_string())
}
