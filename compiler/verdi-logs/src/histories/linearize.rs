//! Decides whether the calls of a history are linearizable.
//!
//! The calls are divided into independent parts. In each, `steps` joins calls that overlap no others, and the `oracle`
//! tells the search what the steps do to the `states` of the machine. An order that the search finds is a `witness`,
//! which is checked without any of these. If there is none, `counterexample` explains why.

mod counterexample;
mod oracle;
mod states;
mod steps;
mod witness;

pub(super) use witness::Answers;

use super::calls::{Calls, RecordedCall};
use super::report::HistoryVerdict;
use crate::linearize::{GivenUp, LinearizeBudget, Linearized, linearize};
use counterexample::counterexample;
use oracle::{Analysis, Oracle};
use std::collections::{BTreeMap, BTreeSet};
use verdi_core::reduce::{Keyed, keyed};
use verdi_core::{Program, Value};
use verdi_machine::Sequential;
use verdi_machine::{Exhausted, Meter};

/// The number of sets of operations that the search of a part may remember before the other parts are tried. Parts that
/// exceed it are searched again with [`BUDGET_GROWTH`] times as many.
const FIRST_BUDGET: u64 = 1024;
const BUDGET_GROWTH: u64 = 16;

/// The memory that a search allocates for each call before its first step.
const BYTES_PER_CALL: usize = 320;

/// Sets of calls that do not affect each other, each in the order of the invocations.
pub(super) struct Parts {
    all: Vec<Vec<usize>>,
    /// Whether each part is about one key of the machine.
    is_keyed: bool,
}

impl Parts {
    /// Divides the calls that are `wanted`: one part for each machine and, if each input is about one key, for each key.
    pub(super) fn of(
        program: &Program,
        calls: &[RecordedCall],
        wanted: impl Fn(&RecordedCall) -> bool,
        meter: &Meter,
    ) -> Result<Self, Exhausted> {
        let field = |fields: &[Option<u32>], call: &RecordedCall| fields[call.input.tag() as usize];
        let fields = keyed(program).map(|Keyed { fields }| fields);
        let fields = fields.filter(|fields| calls.iter().all(|call| field(fields, call).is_some()));
        let mut all: Vec<Vec<usize>> = Vec::new();
        let mut positions: BTreeMap<(u32, Option<&Value>), usize> = BTreeMap::new();
        for (index, call) in calls.iter().enumerate().filter(|(_, call)| wanted(call)) {
            meter.reserve_push(&all)?;
            let key = fields.as_ref().and_then(|fields| field(fields, call));
            let key = key.map(|field| &call.input.fields()[field as usize]);
            let part = *positions.entry((call.machine, key)).or_insert(all.len());
            if part == all.len() {
                all.push(Vec::new());
            }
            all[part].push(index);
        }
        Ok(Self { all, is_keyed: fields.is_some() })
    }

    pub(super) fn len(&self) -> usize {
        self.all.len()
    }
}

/// The result of a search.
pub(super) struct Decision {
    pub(super) verdict: HistoryVerdict,
    /// The number of sets of operations that were remembered.
    pub(super) remembered: u64,
    /// What the machine answered where the history does not say, by the constructor of the input.
    pub(super) unrecorded: BTreeMap<u32, Answers>,
}

/// A history and a machine.
#[derive(Clone, Copy)]
pub(super) struct Problem<'a> {
    pub(super) machine: &'a Sequential,
    pub(super) calls: &'a Calls,
    /// The text of the history.
    pub(super) text: &'a str,
    pub(super) meter: &'a Meter,
}

impl Problem<'_> {
    /// Searches the parts until one is not linearizable, the easy ones first. The verdict is inconclusive if a part has
    /// more than `remembered_max` sets of operations to remember.
    pub(super) fn decide(self, parts: &Parts, remembered_max: u64) -> Result<Decision, Exhausted> {
        let analysis = Analysis::of(self.machine.program(), parts.is_keyed);
        let mut decision =
            Decision { verdict: HistoryVerdict::Linearizable, remembered: 0, unrecorded: BTreeMap::new() };
        let mut remaining: Vec<&Vec<usize>> = parts.all.iter().collect();
        let mut allowed = FIRST_BUDGET;
        while !remaining.is_empty() {
            allowed = if remaining.len() == 1 { remembered_max } else { allowed.min(remembered_max) };
            let mut hard = Vec::new();
            for part in remaining {
                match self.search(part, &analysis, allowed, &mut decision)? {
                    None if allowed < remembered_max => hard.push(part),
                    None => {
                        decision.verdict = HistoryVerdict::Inconclusive("there are too many orders".into())
                    }
                    Some(HistoryVerdict::Linearizable) => {}
                    Some(verdict @ HistoryVerdict::Inconclusive(_)) => decision.verdict = verdict,
                    Some(verdict) => return Ok(Decision { verdict, ..decision }),
                }
            }
            (remaining, allowed) = (hard, allowed.saturating_mul(BUDGET_GROWTH));
        }
        Ok(decision)
    }

    /// The verdict of a part; `None` if there is more to remember than is allowed.
    fn search(
        self,
        part: &[usize],
        analysis: &Analysis,
        remembered_max: u64,
        decision: &mut Decision,
    ) -> Result<Option<HistoryVerdict>, Exhausted> {
        // Positions in the part of calls that are steps of their own, so that the explanation can name them.
        let mut single = BTreeSet::new();
        loop {
            self.meter.reserve(part.len() * BYTES_PER_CALL)?;
            let (mut oracle, steps) = Oracle::new(self, part, analysis, &single)?;
            let mut budget = LinearizeBudget { remembered_max, stop: &mut || self.meter.check().is_err() };
            let (result, remembered) = linearize(&steps.timed, &mut oracle, &mut budget);
            decision.remembered += remembered;
            self.meter.check()?;
            let verdict = match (result, oracle.limited) {
                (Linearized::GivenUp(GivenUp::Stopped), _) => unreachable!("only the meter stops it"),
                (Linearized::GivenUp(GivenUp::Memory), _) => return Ok(None),
                (Linearized::Yes(order), _) => {
                    drop(oracle);
                    self.confirm(part, &steps.calls_of(part, &order), &mut decision.unrecorded)?
                }
                (Linearized::No(_), Some(kind)) => {
                    HistoryVerdict::Inconclusive(format!("the machine was stopped: {kind}"))
                }
                (Linearized::No(stuck), None) => {
                    if let Some(failing) = oracle.failing_call(steps.timed[stuck.blocked].operation) {
                        single.insert(failing);
                        continue;
                    }
                    drop(oracle);
                    HistoryVerdict::NotLinearizable(Box::new(counterexample(self, part, &steps, &stuck)?))
                }
            };
            return Ok(Some(verdict));
        }
    }
}
