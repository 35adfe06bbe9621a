//! How much is too much? The least skew, delay, lateness and number of slips that break each property of a check with clocks.
//!
//! More of each only adds runs, so a property that one amount breaks is broken by any greater one. The amounts are doubled, and then halved.

use super::Climb;
use crate::check::prepare::{bound_options, prepare};
use crate::check::time;
use crate::options::{BoundFlag, CheckOptions, ClocksFlag};
use crate::reporter::Reporter;
use crate::results::{Row, Verdict};
use crate::trace::Trace;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use std::sync::Arc;
use verdi_core::{Ambient, Clocks, FieldRole, Micros, Program, Rvalue, SLIP, StmtKind, TimerRole};

/// A way in which time can be hostile.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strain {
    /// The clocks differ at first.
    Skew,
    /// Packets take time.
    Delay,
    /// Timers fire late.
    Late,
    /// Clocks stand still or jump.
    Slips,
}

impl Strain {
    /// Its name, as an argument of `clocks` or a noun.
    pub fn name(self) -> &'static str {
        match self {
            Self::Skew => "skew",
            Self::Delay => "delay",
            Self::Late => "late",
            Self::Slips => "slips",
        }
    }

    /// The least amount, in ticks or slips.
    fn least(self) -> i64 {
        i64::from(self == Self::Delay)
    }

    /// Whether a program could notice it.
    fn applies_to(self, program: &Program) -> bool {
        let is_clock = |kind: &verdi_core::Kind, field| {
            kind.fields.get(field).is_some_and(|it| it.role == FieldRole::Clock)
        };
        let reads_clock = program.functions.values().any(|function| {
            function.body.walk().any(|stmt| match (&stmt.kind, function.context) {
                (
                    StmtKind::Assign(_, Rvalue::Read(Ambient::Field(field))),
                    verdi_core::Context::Node(kind),
                ) => is_clock(&program.kinds[kind], *field),
                (StmtKind::Assign(_, Rvalue::Read(Ambient::NodeField(_, kind, field))), _) => {
                    is_clock(&program.kinds[*kind], *field)
                }
                _ => false,
            })
        });
        let has_messages =
            program.types.as_data(program.special.message).is_some_and(|(_, data)| !data.ctors.is_empty());
        match self {
            Self::Skew => reads_clock && program.nodes.len() > 1,
            Self::Delay => has_messages,
            Self::Late => !program.timers.is_empty(),
            Self::Slips => reads_clock || program.timers.iter().any(|timer| timer.role != TimerRole::Resume),
        }
    }
}

/// How much of one strain a property tolerates, while the check's other assumptions stay.
#[derive(Clone, Debug)]
pub struct Tolerance {
    /// The property's name.
    pub property: String,
    /// The strain.
    pub strain: Strain,
    /// Whether it holds however much there is.
    pub is_unlimited: bool,
    /// The most with which it is known to hold: microseconds, or a number of slips.
    pub holds_with: Option<i64>,
    /// The least that is known to break it.
    pub broken_by: Option<Breach>,
    /// The least with which a search did not decide it.
    pub undecided_with: Option<i64>,
}

/// A search that has broken a property.
#[derive(Clone, Debug)]
pub struct Breach {
    /// The amount of the strain.
    pub amount: i64,
    /// The length of the counterexample; `None` if the search was stopped before it had found one.
    pub steps: Option<usize>,
    /// The command that repeats the search.
    pub again: String,
}

impl Tolerance {
    /// An amount of its strain as text.
    pub fn show(&self, amount: i64) -> String {
        if self.strain == Strain::Slips { amount.to_string() } else { Micros::exact(amount).to_string() }
    }
}

/// The tolerances of all properties of a check. There are none without `clocks`.
///
/// # Errors
/// The folder of `--disk` cannot be used.
pub(super) fn measure(climb: Climb<'_>, reporter: &mut dyn Reporter) -> anyhow::Result<Vec<Tolerance>> {
    let Climb { session, check, options, .. } = climb;
    let prepared = check.clocks.as_ref().and_then(|_| prepare(session, check, &bound_options(options)).ok());
    let Some((program, clocks)) =
        prepared.as_ref().and_then(|it| Some((&it.lowered.program, it.lowered.program.clocks.as_ref()?)))
    else {
        return Ok(Vec::new());
    };
    let implicit = crate::check::search::implicit_no_fault(program, check);
    let is_claimed = |id| Some(id) != implicit || program.properties.len() == 1;
    // Twice the longest duration is beyond whatever a program allows for.
    let timers = program.timers.iter().map(|timer| i64::try_from(timer.to_us).unwrap_or(i64::MAX));
    let most = (timers.fold(clocks.longest, i64::max) / clocks.step).saturating_add(1).saturating_mul(2);
    let mut found = Vec::new();
    for strain in [Strain::Skew, Strain::Delay, Strain::Late, Strain::Slips]
        .into_iter()
        .filter(|it| it.applies_to(program))
    {
        let mut probe = Probe { climb, clocks, strain, reporter, results: BTreeMap::new() };
        for (id, property) in
            program.properties.iter().filter(|(id, it)| is_claimed(*id) && !it.kind.is_reach())
        {
            found.push((id, probe.tolerance(id.as_u32() as usize, &property.name, most)?));
        }
    }
    found.sort_by_key(|(id, _)| *id);
    Ok(found.into_iter().map(|(_, tolerance)| tolerance).collect())
}

/// Searches a check with several amounts of one strain.
struct Probe<'a> {
    climb: Climb<'a>,
    clocks: &'a Clocks,
    strain: Strain,
    reporter: &'a mut dyn Reporter,
    /// The rows of each search, by the number of ticks or slips; `None` for the check as it is. A search that was refused has no rows.
    results: BTreeMap<Option<i64>, Vec<Row>>,
}

impl Probe<'_> {
    /// Tries at most `most` ticks or slips.
    fn tolerance(&mut self, property: usize, name: &str, most: i64) -> anyhow::Result<Tolerance> {
        let holds = |verdict| matches!(verdict, Verdict::Exhaustive | Verdict::Bounded);
        let Clocks { step, delay, late, .. } = *self.clocks;
        let has_no_limit =
            self.strain == Strain::Delay && delay.is_none() || self.strain == Strain::Late && late.is_none();
        let is_unlimited = has_no_limit && holds(self.verdict(None, property)?);
        let (mut safe, mut beyond) = (None::<i64>, None::<i64>);
        loop {
            let next = match (safe, beyond) {
                (None, None) if !is_unlimited => self.strain.least(),
                (Some(safe), None) if safe < most => most.min((2 * safe).max(1)),
                (Some(safe), Some(beyond)) if safe + 1 < beyond => safe.midpoint(beyond),
                _ => break,
            };
            *(if holds(self.verdict(Some(next), property)?) { &mut safe } else { &mut beyond }) = Some(next);
        }
        let amount = |count: i64| if self.strain == Strain::Slips { count } else { count * step };
        let rows = self.results.iter().filter_map(|(count, rows)| Some(((*count)?, rows.get(property)?)));
        let broken = rows.into_iter().find(|(_, row)| row.verdict == Verdict::Violated);
        Ok(Tolerance {
            property: name.to_owned(),
            strain: self.strain,
            is_unlimited,
            holds_with: safe.map(amount),
            undecided_with: beyond.filter(|count| Some(*count) != broken.map(|it| it.0)).map(amount),
            broken_by: broken.map(|(count, row)| Breach {
                amount: amount(count),
                steps: row.trace.as_ref().map(Trace::len),
                again: self
                    .options_for(Some(count))
                    .command(self.climb.session.file_of(self.climb.check.span), &self.climb.check.title),
            }),
        })
    }

    fn options_for(&self, count: Option<i64>) -> CheckOptions {
        let (mut options, ClocksFlag(mut given)) =
            (self.climb.options.clone(), self.climb.options.clocks.unwrap_or_default());
        let Some(count) = count else { return options };
        given.tick = Some(self.clocks.step);
        match self.strain {
            Strain::Skew => given.skew = Some(count * self.clocks.step),
            Strain::Delay => given.delay = Some(count * self.clocks.step),
            Strain::Late => given.late = Some(count * self.clocks.step),
            Strain::Slips => {
                // The bounds on the slips of single kinds grow too, or fewer slips would be tried.
                let own = self.climb.check.bounds.iter().filter(|it| it.rule == SLIP && it.only.is_some());
                for rule in std::iter::once(SmolStr::new(SLIP)).chain(own.map(|it| it.name())) {
                    options.bounds.retain(|bound| bound.rule != rule);
                    options.bounds.push(BoundFlag { rule, limit: count.unsigned_abs(), per_node: false });
                }
                return options;
            }
        }
        CheckOptions { clocks: Some(ClocksFlag(given)), ..options }
    }

    fn verdict(&mut self, count: Option<i64>, property: usize) -> anyhow::Result<Verdict> {
        if !self.results.contains_key(&count) {
            let rows = self.search(&self.options_for(count))?;
            self.results.insert(count, rows);
        }
        Ok(self.results[&count].get(property).map_or(Verdict::Inconclusive, |row| row.verdict))
    }

    fn search(&mut self, options: &CheckOptions) -> anyhow::Result<Vec<Row>> {
        let Climb { session, check, request, .. } = self.climb;
        let prepared = prepare(session, check, &bound_options(options)).ok();
        let Some(prepared) = prepared.filter(|_| !request.base.budget.is_interrupted()) else {
            return Ok(Vec::new());
        };
        let program = Arc::new(prepared.lowered.program);
        let title = format!("{}: {}", check.title, time::assumptions(&program).join(", "));
        match self.climb.search(&program, &title, &prepared.network, self.reporter) {
            Ok(result) => Ok(self.climb.rows(&result)),
            Err(error) => error.into_diagnostics().map(|_| Vec::new()),
        }
    }
}
