//! Lowering: from a check and the options of a run to a program that can be searched.

use super::queues;
use crate::internal::assert_verified;
use crate::limits::stopped_by;
use crate::notes::{Note, SetupNote};
use crate::options::{BoundFlag, CheckOptions};
use crate::results::{CheckReport, Row, Verdict};
use crate::session::{Session, constants::evaluate, networks::find_network};
use std::borrow::Cow;
use std::collections::BTreeSet;
use verdi_diagnostics::{Diagnostic, FileId};
use verdi_hir::{hir, lower};
use verdi_machine::{Budget, Exhausted};

/// A lowered check.
#[derive(Debug)]
pub struct Prepared {
    /// Its program and its refinement claims.
    pub lowered: lower::LoweredCheck,
    /// The name of its network.
    pub network: String,
    /// What lowering has assumed.
    pub notes: Vec<Note>,
}

/// Lowers a check. Within [`Budget::spend`], it keeps to that budget.
///
/// # Errors
/// What is wrong with its arguments, bounds and domains, or with the network under which it runs.
pub fn prepare(
    session: &Session,
    check: &hir::Check,
    options: &lower::Options,
) -> Result<Prepared, Vec<Diagnostic>> {
    let network = options.network.map(|network| network_for(session, check, network));
    let options = lower::Options { network, poll: Some(Budget::poll_spending), ..options.clone() };
    let mut notes = Vec::new();
    let check = &*fit_to_network(session, check, network, &mut notes)?;

    let mut lowered = lower::lower_check(&session.program, check, &options, &evaluate)?;
    notes.extend(lowered.notes.drain(..).map(|it| Note::Setup(SetupNote::Lowering(it))));
    if let Some(from) = &check.from {
        notes.push(super::beginning::begin(session, from, &options, &mut lowered.program)?);
    }
    let network = options.network.or(check.network).map(|id| session.program.networks[id].name.to_string());
    let mut files: BTreeSet<FileId> = lowered.program.functions.values().map(|it| it.span.file).collect();
    files.retain(|file| session.is_library(*file));
    lowered.program.library_files = files;
    assert_verified(&lowered.program);
    Ok(Prepared { lowered, network: network.unwrap_or_default(), notes })
}

/// Refuses a check whose verdicts would mean nothing under a network, which is its own by default. An
/// implicit check loses its claims on the order of packets instead, because nobody has asked for them.
fn fit_to_network<'a>(
    session: &Session,
    check: &'a hir::Check,
    network: Option<hir::NetworkId>,
    notes: &mut Vec<Note>,
) -> Result<Cow<'a, hir::Check>, Vec<Diagnostic>> {
    let program = &session.program;
    let Some(network) = network.or(check.network) else { return Ok(Cow::Borrowed(check)) };
    if let Some(error) = verdi_hir::unrestricted_resume(program, check, &program.networks[network]) {
        return Err(vec![error]);
    }

    let unordered = verdi_hir::unordered_claims(program, check, network);
    let Some(first) = unordered.first() else { return Ok(Cow::Borrowed(check)) };
    if check.origin != hir::CheckOrigin::Implicit {
        return Err(vec![queues::refusal(session, check, first)]);
    }

    for claim in &unordered {
        let network = program.networks[claim.network].name.to_string();
        notes.push(Note::Setup(SetupNote::NeedsQueues { property: claim.name.to_string(), network }));
    }
    Ok(Cow::Owned(queues::without_claims(session, check, &unordered)))
}

/// The program of a check with some flags, for advice that is left out if the check cannot be lowered.
pub(crate) fn try_lower(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
) -> Option<verdi_core::Program> {
    let lowering = lowering_options(session, options).ok()?;
    Some(prepare(session, check, &lowering).ok()?.lowered.program)
}

/// The work of lowering a check, as a report names it.
pub(crate) const COMPILING: &str = "compiling the check";

/// The report of a check in which some `work` has reached a limit.
pub(crate) fn abandoned(
    session: &Session,
    check: &hir::Check,
    options: &CheckOptions,
    work: &str,
    limit: Exhausted,
) -> CheckReport {
    let own_network = check.network.map(|id| session.program.networks[id].name.as_str());
    let network = options.under.as_deref().or(own_network).unwrap_or_default();

    let reason = Some(format!("{work} {}", stopped_by(limit)));
    let row = Row { reason, ..Row::of_whole("check", check, Verdict::Inconclusive) };
    CheckReport { rows: vec![row], ..CheckReport::new(check, session.file_of(check.span), network, options) }
}

/// How `--under`, `--bound`, `--clocks` and `--depth` change the lowering of a check.
///
/// # Errors
/// There is no network of that name.
pub fn lowering_options(session: &Session, options: &CheckOptions) -> anyhow::Result<lower::Options> {
    let network = options
        .under
        .as_deref()
        .map(|name| find_network(session, name).map_err(anyhow::Error::msg))
        .transpose()?;
    Ok(lower::Options { network, ..bound_options(options) })
}

/// How `--bound`, `--clocks` and `--depth` change the lowering of a check.
pub(crate) fn bound_options(options: &CheckOptions) -> lower::Options {
    let mut lowering = lower::Options {
        depth_max: options.depth,
        clocks: options.clocks.unwrap_or_default().0,
        tickets: verdi_hir::Tickets::Reused,
        ..lower::Options::default()
    };
    for bound in &options.bounds {
        match bound.rule.as_str() {
            BoundFlag::DEPTH => lowering.depth_max = Some(bound.limit),
            BoundFlag::PACKETS => lowering.packets_max = Some(bound.limit),
            _ => lowering.bounds.push(lower::ExtraBound {
                rule: bound.rule.clone(),
                limit: bound.limit,
                per_node: bound.per_node,
            }),
        }
    }
    lowering
}

/// The network of the same name that a check's own file declares or imports, if there is one.
pub(crate) fn network_for(session: &Session, check: &hir::Check, network: hir::NetworkId) -> hir::NetworkId {
    let networks = &session.program.networks;
    let name = &networks[network].name;
    let of_file = |file| {
        let is_it =
            |other: &hir::Network| other.span.file == file && other.name == *name && !other.needs_arguments;
        networks.iter().find(|(_, other)| is_it(other)).map(|(id, _)| id)
    };
    let imported = || session.imported_from(check.span.file, name).and_then(of_file);
    of_file(check.span.file).or_else(imported).unwrap_or(network)
}
