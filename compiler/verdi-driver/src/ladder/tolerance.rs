//! The margins of a check with clocks: how much skew, delay, lateness and slip each property tolerates.
//!
//! The check's own amount is doubled until the property no longer holds, and the last interval is bisected.
//! Every probe is an ordinary search with the check's tick, because slips and `bound tick` count in ticks.

use super::Climb;
use crate::check::prepare::{bound_options, prepare};
use crate::check::time;
use crate::options::{BoundFlag, CheckOptions, ClocksFlag};
use crate::reporter::Reporter;
use crate::results::{CheckReport, Limit, Row, Verdict};
use crate::trace::Trace;
use smol_str::SmolStr;
use std::collections::BTreeMap;
use std::sync::Arc;
use verdi_core::{
    Ambient, Clocks, ColdSort, FieldRole, Micros, Program, Property, PropertyKind, Rvalue, SLIP, StmtKind,
};

/// An undecided probe uses up the whole limit of a search. Bisection towards it therefore ends once the
/// interval is this many times shorter than the amount that holds.
const UNDECIDED_PRECISION: i64 = 4;

/// Probes close to a margin cost most, so bisection towards a violation ends at this precision.
const BROKEN_PRECISION: i64 = 100;

/// The most slips that are tried. Each one multiplies the worlds and the zones.
const SLIPS_MAX: i64 = 16;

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

    /// The amount of the first probe, in ticks or slips. `None` if the check sets no limit.
    fn first(self, clocks: &Clocks) -> Option<i64> {
        match self {
            Self::Skew => Some(clocks.skew / clocks.step),
            Self::Delay => clocks.delay.map(|us| us / clocks.step),
            Self::Late => clocks.late.map(|us| us / clocks.step),
            Self::Slips => Some(0),
        }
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
            Self::Slips => reads_clock || program.timers.iter().any(|timer| !timer.role.has_own_rule()),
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
    /// The tick of all probes, in microseconds.
    pub tick: i64,
    /// Whether it holds without a limit on the strain.
    pub is_unlimited: bool,
    /// The most with which it is known to hold: microseconds, or a number of slips.
    pub holds_with: Option<i64>,
    /// If a pass says nothing about smaller amounts: all amounts with which the property has passed.
    pub holds_only_with: Option<Vec<i64>>,
    /// The limits that the pass with the greatest amount has reached.
    pub limits: Vec<Limit>,
    /// The least that is known to break it.
    pub broken_by: Option<Breach>,
    /// The next amount above `holds_with` that was tried, if its search did not decide the property.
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
        if self.strain == Strain::Slips { amount.to_string() } else { decimal_duration(amount) }
    }
}

/// A duration as `2.3s` rather than `2300ms`. It is never rounded.
fn decimal_duration(us: i64) -> String {
    const SECOND: i64 = 1_000_000;
    if us < SECOND || us % SECOND == 0 {
        return Micros::exact(us).to_string();
    }
    let fraction = format!("{:06}", us % SECOND);
    format!("{}.{}s", us / SECOND, fraction.trim_end_matches('0'))
}

/// Whether a pass also covers all smaller amounts. More of a strain only adds runs, but an added run may be
/// the way out of a deadlock or of a settled world.
fn is_monotone(kind: PropertyKind) -> bool {
    kind != PropertyKind::NoDeadlock && !kind.is_settled()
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
    let implicit = crate::check::search::target::implicit_no_fault(program, check);
    let is_claimed = |id| Some(id) != implicit || program.properties.len() == 1;
    // Twice the longest duration is beyond whatever a program allows for.
    let timers = program.timers.iter().map(|timer| i64::try_from(timer.to_us).unwrap_or(i64::MAX));
    let most = (timers.fold(clocks.longest, i64::max) / clocks.step).saturating_add(1).saturating_mul(2);
    let mut found = Vec::new();
    for strain in [Strain::Skew, Strain::Delay, Strain::Late, Strain::Slips]
        .into_iter()
        .filter(|it| it.applies_to(program))
    {
        let most = if strain == Strain::Slips { most.min(SLIPS_MAX) } else { most };
        let mut probe = Probe { climb, clocks, strain, reporter, results: BTreeMap::new() };
        for (id, property) in
            program.properties.iter().filter(|(id, it)| is_claimed(*id) && !it.kind.is_reach())
        {
            found.push((id, probe.tolerance(id.as_u32() as usize, property, most)?));
        }
    }
    found.cold_sort_by_key(|(id, _)| *id);
    Ok(found.into_iter().map(|(_, tolerance)| tolerance).collect())
}

/// Searches a check with several amounts of one strain.
struct Probe<'a> {
    climb: Climb<'a>,
    clocks: &'a Clocks,
    strain: Strain,
    reporter: &'a mut dyn Reporter,
    /// The searches by their number of ticks or slips; `None` for the check as it is.
    results: BTreeMap<Option<i64>, Probed>,
}

/// The result of one search. One that was refused has no rows.
#[derive(Default)]
struct Probed {
    rows: Vec<Row>,
    /// For each row, the command that repeats it.
    again: Vec<String>,
    limits: Vec<Limit>,
}

impl Probed {
    fn holds(&self, property: usize) -> bool {
        self.rows
            .get(property)
            .is_some_and(|row| matches!(row.verdict, Verdict::Exhaustive | Verdict::Bounded))
    }

    fn breaks(&self, property: usize) -> bool {
        self.rows.get(property).is_some_and(|row| row.verdict == Verdict::Violated)
    }
}

/// What the searches so far say about the margin of one property, in ticks or slips.
#[derive(Default)]
struct Bracket {
    /// The amounts below `broken` with which the property holds, in ascending order.
    passed: Vec<i64>,
    /// The least undecided amount between the last pass and `broken`.
    undecided: Option<i64>,
    /// The least amount that breaks the property.
    broken: Option<i64>,
}

impl Bracket {
    /// The next amount to try, from `least` to `most`.
    fn next_amount(&self, least: i64, most: i64) -> Option<i64> {
        let Some(&safe) = self.passed.last() else {
            return (self.undecided.or(self.broken) != Some(least)).then_some(least);
        };

        let doubled = safe.saturating_mul(2).max(1);
        match (self.undecided, self.broken) {
            (Some(undecided), _) => {
                let is_wide = undecided - safe > (safe / UNDECIDED_PRECISION).max(1);
                is_wide.then_some(doubled.min(safe.midpoint(undecided)))
            }
            (None, Some(broken)) => {
                (broken - safe > (safe / BROKEN_PRECISION).max(1)).then_some(safe.midpoint(broken))
            }
            (None, None) => (safe < most).then_some(doubled.min(most)),
        }
    }
}

impl Probe<'_> {
    /// The margin of the property at a position. Doubling ends at `most` ticks or slips.
    fn tolerance(&mut self, at: usize, property: &Property, most: i64) -> anyhow::Result<Tolerance> {
        let first = self.strain.first(self.clocks);
        self.try_amount(first)?;
        let is_unlimited = first.is_none() && self.results[&first].holds(at);
        let bracket = if is_unlimited { Bracket::default() } else { self.narrow(at, most)? };

        let unit = if self.strain == Strain::Slips { 1 } else { self.clocks.step };
        let amount = |count: i64| count * unit;
        let safe = bracket.passed.last().copied();
        let pass = self.results.get(&safe).filter(|probed| probed.holds(at));
        Ok(Tolerance {
            property: property.name.to_string(),
            strain: self.strain,
            tick: self.clocks.step,
            is_unlimited,
            holds_with: safe.map(amount),
            holds_only_with: (!is_monotone(property.kind))
                .then(|| bracket.passed.iter().copied().map(amount).collect()),
            limits: pass.map(|probed| probed.limits.clone()).unwrap_or_default(),
            undecided_with: bracket.undecided.map(amount),
            broken_by: bracket.broken.map(|count| Breach {
                amount: amount(count),
                steps: self.results[&Some(count)].rows[at].trace.as_ref().map(Trace::len),
                again: self.results[&Some(count)].again[at].clone(),
            }),
        })
    }

    /// Searches until no amount is left to try for a property.
    fn narrow(&mut self, property: usize, most: i64) -> anyhow::Result<Bracket> {
        while let Some(count) = self.bracket(property).next_amount(self.strain.least(), most) {
            self.try_amount(Some(count))?;
        }
        Ok(self.bracket(property))
    }

    /// Reads all searches, including those that were made for other properties.
    fn bracket(&self, property: usize) -> Bracket {
        let mut bracket = Bracket::default();
        for (count, probed) in &self.results {
            let Some(count) = *count else { continue };
            if probed.breaks(property) {
                bracket.broken = Some(count);
                break;
            }
            if probed.holds(property) {
                bracket.passed.push(count);
                bracket.undecided = None;
            } else {
                bracket.undecided.get_or_insert(count);
            }
        }
        bracket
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

    fn try_amount(&mut self, count: Option<i64>) -> anyhow::Result<()> {
        if !self.results.contains_key(&count) {
            let probed = self.search(&self.options_for(count))?;
            self.results.insert(count, probed);
        }
        Ok(())
    }

    fn search(&mut self, options: &CheckOptions) -> anyhow::Result<Probed> {
        let Climb { session, check, request, .. } = self.climb;
        let prepared = prepare(session, check, &bound_options(options)).ok();
        let Some(prepared) = prepared.filter(|_| !request.base.budget.is_interrupted()) else {
            return Ok(Probed::default());
        };

        let program = Arc::new(prepared.lowered.program);
        let title = format!("{}: {}", check.title, time::assumptions(&program).join(", "));
        let result = match self.climb.search(&program, &title, &prepared.network, self.reporter) {
            Ok(result) => result,
            Err(error) => return error.into_diagnostics().map(|_| Probed::default()),
        };

        // A probe fixes the tick only to keep its unit, so shorter ticks are tried as for the check itself.
        let mut lowering = bound_options(options);
        lowering.clocks.tick = bound_options(self.climb.options).clocks.tick;
        let empty = CheckReport::new(check, session.file_of(check.span), &prepared.network, options);
        let report = self.climb.report(&result, &lowering, empty, self.reporter);

        let again = report.rows.iter().map(|row| report.options_of(row).command(&report.file, &report.name));
        let again = again.collect();
        let CheckReport { rows, mut limits, .. } = report;

        // The number of slips is named as an assumption about time.
        limits.retain(|limit| !matches!(limit, Limit::Bound { is_on_slips: true, .. }));
        Ok(Probed { rows, again, limits })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_margin_is_never_rounded() {
        let shown = [0, 250_000, 2_300_000, 1_000_001, 120_000_000].map(decimal_duration);
        assert_eq!(shown, ["0s", "250ms", "2.3s", "1.000001s", "2min"]);
    }

    #[test]
    fn only_a_violation_is_approached_to_the_tick() {
        let next = |undecided, broken| Bracket { passed: vec![100], undecided, broken }.next_amount(0, 1_000);
        assert_eq!(next(None, None), Some(200));
        assert_eq!(next(None, Some(102)), Some(101));
        assert_eq!(next(None, Some(101)), None);
        assert_eq!(next(Some(900), None), Some(200));
        assert_eq!(next(Some(150), Some(200)), Some(125));
        assert_eq!(next(Some(125), Some(200)), None);
    }
}
