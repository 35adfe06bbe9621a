//! What a check says about time, and instances in which time passes as it does in a proof.

use crate::instance::evaluate;
use verdi_core::{DataStyle, Micros, Program, SLIP};
use verdi_hir::hir::{self, Check, NetworkId};
use verdi_hir::lower::{self, ClockArguments, ExtraBound, LoweredCheck};
use verdi_logic::{Clocks, Time};

/// The bound on slips in random runs. A proof has none.
const SLIPS_MAX: u64 = 100;

/// The most combinations of first clocks in an instance. A step lists all of them.
const FIRST_CLOCKS_MAX: i64 = 1_024;

/// What a check says about time.
#[derive(Clone, Copy, Debug, Default)]
pub struct Timing<'c> {
    /// The part that a proof uses.
    pub time: Time<'c>,
    /// All of it, if the check has `clocks`.
    pub assumed: Option<Assumed>,
}

/// What a check with `clocks` assumes. Durations are in microseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Assumed {
    /// `skew`.
    pub skew_us: i64,
    /// The bound on slips, or `u64::MAX` if there is none. A proof uses only whether it is 0.
    pub slips: u64,
    /// `delay`, which no proof uses.
    pub delay_us: Option<i64>,
    /// `late`, which no proof uses.
    pub late_us: Option<i64>,
}

impl<'c> Timing<'c> {
    /// That of a check under a network. `None` if it has `clocks`, and errors that keep it from being lowered.
    pub fn of(program: &hir::Program, check: &'c Check, network: NetworkId) -> Option<Self> {
        let options = lower::Options { network: Some(network), ..lower::Options::default() };
        match lower::lower_check(program, check, &options, &evaluate) {
            Ok(lowered) => Some(Self::of_lowered(check, &lowered.program)),
            Err(_) => check.clocks.is_none().then(Self::default),
        }
    }

    /// That of a check as it was lowered, with all that options have changed.
    pub fn of_lowered(check: &'c Check, lowered: &Program) -> Self {
        let assumed = lowered.clocks.as_ref().map(|clocks| {
            let bound = |rule| {
                let on_all = lowered.bounds.iter().filter(|it| it.rule == rule && it.only.is_none());
                on_all.map(|it| it.limit).min().unwrap_or(u64::MAX)
            };
            // The test that a check begins with may slip, whatever the bound is.
            let slips = clocks.slip.map_or(0, |rule| bound(rule).max(check.from.is_some().into()));
            Assumed { skew_us: clocks.skew, slips, delay_us: clocks.delay, late_us: clocks.late }
        });
        let clocks = check.clocks.as_ref().zip(assumed);
        let clocks = clocks.map(|(clause, it)| Clocks { clause, skew_us: it.skew_us, slips: it.slips > 0 });
        Self { time: Time { clocks, unit_us: unit_us(lowered) }, assumed }
    }
}

/// A duration that divides all those of a program. The longest has a few of them, so that small worlds have instants in between.
fn unit_us(program: &Program) -> i64 {
    let durations =
        program.consts.values().filter(|it| program.types.style(it.ty) == Some(DataStyle::Duration));
    let written = Vec::from_iter(durations.map(|it| Micros::of(&it.value).us.saturating_abs()));
    let divisor = written.iter().copied().reduce(greatest_common_divisor).filter(|it| *it > 0);
    let step = program.clocks.as_ref().map(|it| it.step).or(divisor).unwrap_or(Time::default().unit_us);
    let parts = match written.iter().max().map_or(0, |longest| longest / step) {
        1 => 4,
        2 | 3 => 2,
        _ => 1,
    };
    if step % parts == 0 { step / parts } else { step }
}

fn greatest_common_divisor(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}

/// Lowers a check with the assumptions about time that a proof has, instead of its own. With many nodes, the first clocks are closer together.
pub(crate) fn lower_timed(
    program: &hir::Program,
    check: &Check,
    time: Time<'_>,
    mut options: lower::Options,
) -> Option<LoweredCheck> {
    let mut check = check.clone();
    if let Some(Clocks { clause, skew_us, slips }) = time.clocks {
        check.clocks = Some(hir::Clocks { delay: None, late: None, ..clause.clone() });
        options.clocks = ClockArguments { tick: Some(time.unit_us), skew: Some(skew_us), ..options.clocks };
        options.bounds.extend(slips.then(|| ExtraBound {
            rule: SLIP.into(),
            limit: SLIPS_MAX,
            per_node: false,
        }));
    }
    let mut lowered = lower::lower_check(program, &check, &options, &evaluate).ok()?;
    limit_first_clocks(&mut lowered.program);
    Some(lowered)
}

/// Lowers the skew until the first clocks have few enough combinations.
pub(crate) fn limit_first_clocks(program: &mut Program) {
    let nodes = program.nodes.len() as u32;
    if let Some(clocks) = &mut program.clocks {
        let are_few = |steps: &i64| (steps + 1).checked_pow(nodes).is_some_and(|it| it <= FIRST_CLOCKS_MAX);
        clocks.skew = clocks.step * (0..=clocks.skew / clocks.step).take_while(are_few).last().unwrap_or(0);
    }
}
