//! The searches of one rung.
//!
//! The bounds of the ladder keep a rung small, but must hide nothing that the check itself finds. So there
//! are up to three searches:
//!
//! 1. With all bounds of the ladder. Its verdicts on liveness do not count if some are provisional: what
//!    waits for a timeout would wait forever.
//! 2. Without the provisional bounds. It may never end, so it is short unless a verdict depends on it.
//! 3. Under the check's own network, with its bounds of 0. A timeout or a reboot can end a wait, so to
//!    allow one can hide a violation of liveness or a deadlock.

use super::faults::{FaultBounds, Programs};
use super::{Climb, Ladder, RUNGS, is_implicit, key};
use crate::Error;
use crate::check::prepare::{Prepared, lowering_options, network_for, prepare};
use crate::check::queues::without_claims;
use crate::notes::{Note, TimeNote};
use crate::options::{BoundFlag, CheckOptions};
use crate::reporter::Reporter;
use crate::results::{Row, Verdict};
use crate::session::networks::find_network;
use smol_str::SmolStr;
use verdi_core::PropertyKind;

/// The limit on the worlds of a search that only looks for more findings.
const SHORT_SEARCH_WORLDS: u64 = 10_000;

/// Adds the cells of the rung at a position to the ladder. `own` is the check as it is written.
pub(super) fn search(
    climb: Climb<'_>,
    at: usize,
    own: &Prepared,
    ladder: &mut Ladder,
    reporter: &mut dyn Reporter,
) -> Result<(), Error> {
    let Climb { session, check, .. } = climb;
    let network = network_for(session, check, find_network(session, RUNGS[at]).map_err(anyhow::Error::msg)?);
    let unordered = verdi_hir::unordered_claims(&session.program, check, network);
    let check = &without_claims(session, check, &unordered);
    Rung::new(Climb { check, ..climb }, at, own, ladder.faults)?.search(ladder, reporter)?;

    let Some(run) = ladder.runs.last_mut() else { return Ok(()) };
    for property in own.lowered.program.properties.values() {
        if unordered.iter().any(|claim| claim.name == property.name) {
            let reason = Some("it reads the order of packets, which only queues have".to_owned());
            run.rows.push(Row { reason, ..Row::new(property, Verdict::Inconclusive, false) });
        }
    }
    Ok(())
}

/// A rung that is being searched.
struct Rung<'a> {
    climb: Climb<'a>,
    /// Its position in [`RUNGS`].
    at: usize,
    /// The position of the check's own network, if that is a rung.
    own_at: Option<usize>,
    bounds: FaultBounds,
}

impl<'a> Rung<'a> {
    fn new(climb: Climb<'a>, at: usize, own: &Prepared, faults: u64) -> Result<Self, Error> {
        let Climb { session, check, options, .. } = climb;
        let under = CheckOptions { under: Some(RUNGS[at].to_owned()), ..options.clone() };
        let lowering = lowering_options(session, &under)?;
        let rung = prepare(session, check, &lowering)?.lowered.program;
        let network = lowering.network.map(|id| &session.program.networks[network_for(session, check, id)]);
        let declared_rules = network.map_or(0, |network| network.rules.len());
        let programs = Programs { own: &own.lowered.program, rung: &rung, declared_rules };
        let bounds = FaultBounds::new(programs, &options.bounds, faults);
        Ok(Self { climb, at, own_at: RUNGS.iter().position(|name| *name == own.network), bounds })
    }

    /// Adds a cell for each property to the ladder.
    fn search(&self, ladder: &mut Ladder, reporter: &mut dyn Reporter) -> Result<(), Error> {
        let FaultBounds { raised, untried, added, provisional, limits_timeouts } = &self.bounds;
        let options = self.options(raised.iter().chain(added).chain(provisional), ladder.faults);
        let (mut run, program) = self.climb.run(&options, reporter)?;
        self.climb.prove(&mut run, &program, reporter)?;
        let has_liveness = run.rows.iter().any(is_live);
        let is_claimed = |row: &&Row| run.rows.len() == 1 || !is_implicit(row, self.climb.check.span);
        let is_final =
            provisional.is_empty() || !has_liveness && run.rows.iter().filter(is_claimed).all(is_found);
        run.rows.retain(|row| is_final || !is_live(row));
        let first = ladder.runs.len();
        ladder.add(run, |_, _| true);
        if !is_final {
            self.search_without_provisional_bounds(has_liveness, ladder, reporter)?;
        }
        if self.own_at == Some(self.at) && !raised.is_empty() {
            let (run, _) = self.climb.run(self.climb.options, reporter)?;
            ladder
                .add(run, |row, known| is_found(row) && !is_found(known) || is_open(row) && is_absent(known));
        }

        let rests_on_provisional = ladder.runs[first].rows.iter().any(is_absent);
        let bounded = added.iter().chain(provisional.iter().filter(|_| rests_on_provisional));
        ladder.bounded.push(bounded.map(SmolStr::to_string).collect());
        ladder.raised.extend(raised.iter().map(SmolStr::to_string));
        ladder.untried.extend(untried.iter().map(SmolStr::to_string));
        let needs_note = has_liveness && *limits_timeouts && rests_on_provisional;
        if needs_note && !ladder.notes.contains(&Note::Time(TimeNote::TimeoutsUnlimited)) {
            ladder.notes.push(Note::Time(TimeNote::TimeoutsUnlimited));
        }
        Ok(())
    }

    fn search_without_provisional_bounds(
        &self,
        has_liveness: bool,
        ladder: &mut Ladder,
        reporter: &mut dyn Reporter,
    ) -> Result<(), Error> {
        // On these, a pass within the provisional bounds does not count, because the check may refute it.
        let mut doubted = ladder.properties.clone();
        doubted.retain(|property| match self.own_at {
            Some(own) if own < self.at => {
                ladder.cell(RUNGS[own], property).is_some_and(|cell| is_found(cell.row) || is_open(cell.row))
            }
            own => own == Some(self.at),
        });
        let mut request = self.climb.request.clone();
        if !has_liveness && doubted.is_empty() {
            request.base.worlds_max = request.base.worlds_max.map(|most| most.min(SHORT_SEARCH_WORLDS));
        }
        let options = self.options(self.bounds.raised.iter().chain(&self.bounds.added), ladder.faults);
        let (run, _) = Climb { request: &request, ..self.climb }.run(&options, reporter)?;
        ladder.add(run, |row, known| match known.verdict {
            Verdict::Violated | Verdict::Reached => false,
            Verdict::Proved => is_found(row),
            _ => !is_open(row) || doubted.contains(&key(row)),
        });
        Ok(())
    }

    /// The options of a search under this network, with these bounds at `limit`.
    fn options<'n>(&self, names: impl Iterator<Item = &'n SmolStr>, limit: u64) -> CheckOptions {
        let mut options =
            CheckOptions { under: Some(RUNGS[self.at].to_owned()), ..self.climb.options.clone() };
        options.bounds.extend(names.map(|name| BoundFlag { rule: name.clone(), limit, per_node: false }));
        options
    }
}

fn is_live(row: &Row) -> bool {
    row.kind.is_some_and(PropertyKind::needs_graph)
}

/// Whether the search found a run that violates or reaches the property.
fn is_found(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Violated | Verdict::Reached)
}

/// Whether the search showed that there is no such run within its bounds.
fn is_absent(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded | Verdict::Unreached)
}

/// Whether the search left the property undecided.
fn is_open(row: &Row) -> bool {
    matches!(row.verdict, Verdict::Inconclusive | Verdict::Sampled)
}
