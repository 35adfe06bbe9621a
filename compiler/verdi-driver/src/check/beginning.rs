//! `from "a test"`: finds the firings of the test, with which the program of a check begins.

use super::evidence::observers::{Overlap, overlap_in_prefix};
use crate::notes::{Note, SetupNote};
use crate::player::play_for_check;
use crate::results::TestOutcome;
use crate::session::Session;
use crate::session::constants::evaluate;
use crate::trace::{Trace, fault_text};
use verdi_core::{Prefix, Program};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_hir::lower::{self, LoweredTest, StepKind};
use verdi_hir::{Tickets, hir};
use verdi_interp::Interp;
use verdi_machine::Machine;

/// The most steps into which a tick of a test is divided.
const TICK_PARTS_MAX: i64 = 1_000;

/// Lets a program begin where a test ends. Returns what the verdict has to say of that.
pub(super) fn begin(
    session: &Session,
    from: &hir::Beginning,
    options: &lower::Options,
    program: &mut Program,
) -> Result<Note, Vec<Diagnostic>> {
    let refusal = |message: &str| Diagnostic::error(codes::V0525, from.span, message);
    let test = session.program.test_of(from).ok_or_else(|| vec![refusal("there is no such test")])?;
    if let Some(start) = test.steps.iter().find(|step| matches!(step.kind, hir::TestStepKind::Start)) {
        let error = refusal("a check cannot begin after a test that chooses its initial world");
        return Err(vec![error.also(start.span, "remove this step")]);
    }

    let test = hir::Test { network: options.network.or(test.network), ..test.clone() };
    let run = |tickets: Tickets| {
        let lowered = lower_with_tick(session, &test, tickets, options.clocks.tick)?;
        let timing = |program: &Program| program.clocks.as_ref().map(|it| (it.step, it.delay, it.late));
        if timing(&lowered.program) != timing(program)
            || program.clocks.as_ref().is_some_and(|it| it.skew > 0)
        {
            let note = "give the test and the check the same `tick`, `delay` and `late`, and no `skew`: a \
                test begins with clocks that agree";
            return Err(vec![refusal("the clocks of this test differ from those of the check").note(note)]);
        }
        match play_for_check(session, lowered) {
            (TestOutcome::Failed { span, message, .. }, _) => {
                Err(vec![refusal("this test does not pass").also(span, message)])
            }
            (_, trace) => Ok(trace),
        }
    };
    let (trace, as_test) = (run(options.tickets)?, run(Tickets::Ordered)?);
    if options.tickets == Tickets::Reused && words(trace.in_full()) != words(as_test.in_full()) {
        let note = "a check does not know which of several waits is the oldest: let the test have only \
                 one pending wait at a time";
        return Err(vec![refusal("a step of this test could end several waits").note(note)]);
    }
    let firings = trace.steps.iter().skip(1).map(|step| {
        let choice = step.choice_in(program).map_err(|why| vec![refusal(&why)])?;
        Ok((choice.rule, choice.args))
    });
    let firings = firings.collect::<Result<_, Vec<Diagnostic>>>()?;
    program.prefix = Some(Prefix { firings, is_quiet: from.is_quiet });
    let machine = Machine::new(Interp::new(program.clone()));
    if let Err(fault) = machine.initial_step().1 {
        return Err(vec![refusal(&format!("this test has a runtime error here: {}", fault_text(&fault)))]);
    }
    if let Some(Overlap { caller, open, next }) = overlap_in_prefix(&machine) {
        let error = refusal(&format!("in this test, caller {caller} has two open operations"))
            .note(format!("`{next}` begins before `{open}` is answered"))
            .note("`linearizable` needs a separate caller for each operation: write `input … from 1`");
        return Err(vec![error]);
    }
    Ok(Note::Setup(SetupNote::BeganAfterTest { title: from.title.to_string(), is_quiet: from.is_quiet }))
}

/// Lowers a test. If `tick` divides its own, each step of time becomes as many shorter ones as take the same
/// time.
fn lower_with_tick(
    session: &Session,
    test: &hir::Test,
    tickets: Tickets,
    tick: Option<i64>,
) -> Result<LoweredTest, Vec<Diagnostic>> {
    let own = lower::lower_test(&session.program, test, tickets, &evaluate)?;
    let parts = match (&own.program.clocks, tick) {
        (Some(clocks), Some(tick)) if tick < clocks.step && clocks.step % tick == 0 => clocks.step / tick,
        _ => return Ok(own),
    };
    if parts > TICK_PARTS_MAX {
        return Ok(own);
    }

    let mut divided = lower::lower_test_with_tick(&session.program, test, tickets, tick, &evaluate)?;
    for step in std::mem::take(&mut divided.steps) {
        let passes_time =
            matches!(step.kind, StepKind::Fire { rule, .. } if divided.program.passes_time(rule));
        divided.steps.extend(std::iter::repeat_n(step, if passes_time { parts as usize } else { 1 }));
    }
    Ok(divided)
}

/// What each step is and does.
fn words(trace: &Trace) -> Vec<(String, Vec<String>)> {
    let sorted = |mut effects: Vec<String>| {
        effects.sort_unstable();
        effects
    };
    trace.steps.iter().map(|step| (trace.headline(step), sorted(trace.effects(step)))).collect()
}
