//! Time waits for a step that `late` or `delay` makes urgent. If it waits forever, a pass would say nothing
//! about the time after that.

use crate::check::rules::limit_that_waits_for;
use crate::check::verdict::bound_text;
use crate::notes::{Note, TimeNote, stop_reason};
use crate::options::EngineKind;
use crate::trace::{Ending, Layer, Trace, list, trace_of};
use std::sync::Arc;
use verdi_core::Program;
use verdi_explore::{Among, Coverage, Go, Options, Outcome, Stats, StopReason, find_standstill_in_run};
use verdi_machine::{Choice, IndexedMachine, Machine, Model, World};
use verdi_search::Searcher;

/// Why it is not certain that time goes on in every run.
#[derive(Clone, Debug)]
pub(crate) enum Standstill {
    /// It stops after this run.
    After(Vec<Choice>),
    /// It may, and the search for such a run did not end.
    Undecided(StopReason),
}

impl Standstill {
    /// Decides whether time can stop, unless the outcome of a search has no pass or shows that it cannot.
    pub(in crate::check) fn find(
        program: &Arc<Program>,
        outcome: &Outcome,
        engine: EngineKind,
        options: &Options,
        progress: &mut dyn FnMut(&Stats) -> Go,
    ) -> Option<Self> {
        program.clocks.as_ref().filter(|clocks| clocks.late.is_some() || clocks.delay.is_some())?;
        let among = match &outcome.coverage {
            Coverage::Complete(limits) if limits.time_may_stop && outcome.stats.is_abstract => Among::Nearest,
            Coverage::Complete(limits) if limits.time_may_stop => Among::All,
            Coverage::Sampled => Among::Samples,
            Coverage::Complete(_) | Coverage::Decided | Coverage::Stopped(_) => return None,
        };
        let search = || Searcher::new(program).standstill(engine, among, options, progress);
        match options.budget.spend(search).map_err(StopReason::from).flatten() {
            Ok(run) => run.map(Self::After),
            Err(reason) => Some(Self::Undecided(reason)),
        }
    }

    /// Decides whether time stops in a run, given its worlds.
    pub(in crate::check) fn in_run(machine: &Machine, run: &[Choice], worlds: &[World]) -> Option<Self> {
        machine.program().clocks.as_ref().filter(|clocks| clocks.late.is_some() || clocks.delay.is_some())?;
        let last = worlds.last()?;

        let indexed = IndexedMachine::new(machine);
        let ids: Vec<_> = worlds.iter().map(|world| indexed.world_to_ids(world)).collect();
        match find_standstill_in_run(&indexed, &ids, machine.program().uncounted_steps()) {
            Ok(length) => length.map(|length| Self::After(run[..length].to_vec())),
            // Many steps that are due at once exhaust the search too, although time goes on after them.
            Err(reason) => machine.may_stand_still(last).then_some(Self::Undecided(reason)),
        }
    }

    /// Why a property that nothing violates is undecided.
    pub(in crate::check) fn reason(&self) -> String {
        match self {
            Self::After(_) => "time stops forever in some runs".to_owned(),
            Self::Undecided(reason) => {
                format!("time may stop forever in some runs: {}", stop_reason(*reason))
            }
        }
    }

    /// The run to the world in which time stops.
    pub(in crate::check) fn trace(&self, machine: &Machine, layer: Layer) -> Option<Trace> {
        let Self::After(run) = self else { return None };
        let (program, worlds) = (machine.program(), verdi_explore::replay(machine, run).ok()?);
        let steps = machine.steps_at_limit(worlds.last()?);
        let details = vec![
            format!("time waits for {}", list(program, &steps)),
            "whatever happens next, another step is due immediately, so time never advances from here"
                .to_owned(),
            "a timer that is started after `0s` or less is due at once, and so is a `yield`".to_owned(),
        ];
        let ending = Ending::new("time stops here".to_owned(), details);
        Some(Trace { ending, ..trace_of(machine, run, layer) })
    }
}

/// A note for each bound that has held back a step which time waits for, in a search that has visited every world.
pub(in crate::check) fn notes(program: &Program, coverage: &Coverage) -> Vec<Note> {
    let Coverage::Complete(limits) = coverage else { return Vec::new() };
    let notes = limits.held_back.iter().map(|at| &program.bounds[*at]).filter_map(|bound| {
        Some(Note::Time(TimeNote::BoundStopsTime {
            bound: bound_text(program, bound),
            limit: limit_that_waits_for(program, bound)?,
        }))
    });
    notes.collect()
}
