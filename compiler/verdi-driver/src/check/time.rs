//! Checks in which time passes without a bound.
//!
//! The search counts instants from the slowest clock and forgets old ones. If a result depends on one that is forgotten, it begins again with a longer
//! memory. What it finds is then run again with all instants, which checks it and gives the times that reports show.

mod runs;
pub(super) mod standstill;

pub(crate) use runs::{differ_only_in_time, translate};

use super::reductions::Reductions;
use super::search::{SearchResult, SearchTarget};
use super::second_opinion;
use crate::options::{CheckOptions, SearchOrder};
use crate::reporter::Reporter;
use std::sync::Arc;
use verdi_core::{Clocks, Micros, Program, PropertyId, PropertyKind, Span, UNDECIDED};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Answer, Coverage, Outcome, Run};
use verdi_interp::Interp;
use verdi_machine::{Choice, Fault, Machine, Model, World};

/// The number of ticks up to which memory grows, however short the durations of a program are.
const MEMORY_MIN: i64 = 24;

/// Whether time passes, and no bound ends that.
pub(crate) fn is_endless(program: &Program) -> bool {
    program.clocks.as_ref().is_some_and(|clocks| program.bounds_on(clocks.tick).next().is_none())
}

/// The program with each memory that is tried, the shortest first. There is none if it needs all instants, or has a bound on time.
pub(crate) fn forgetting(program: &Program) -> impl Iterator<Item = Program> {
    let clocks = program.clocks.as_ref().filter(|it| it.needs_all_instants.is_none() && is_endless(program));
    clocks.into_iter().flat_map(move |clocks| {
        // An instant may pass through several messages and timers before it is compared.
        let most = (clocks.longest / clocks.step).saturating_add(1).saturating_mul(4).max(MEMORY_MIN);
        let longer = move |steps: &i64| (*steps < most).then(|| most.min(steps + (steps / 3).max(1)));
        std::iter::successors(Some(0), longer).map(move |steps| Program {
            clocks: Some(Clocks { memory: Some(steps.saturating_mul(clocks.step)), ..clocks.clone() }),
            ..program.clone()
        })
    })
}

/// Searches a program. With endless time, the error says that no memory is long enough.
///
/// # Errors
/// See [`super::search::run`].
pub(crate) fn search(
    program: Arc<Program>,
    reductions: &Reductions,
    target: &SearchTarget<'_>,
    options: &CheckOptions,
    reporter: &mut dyn Reporter,
) -> anyhow::Result<Result<SearchResult, Vec<Diagnostic>>> {
    let is_random = matches!(options.search, SearchOrder::Random(_));
    let Some(clocks) = program.clocks.as_ref().filter(|_| is_endless(&program) && !is_random) else {
        return second_opinion::search(program, reductions, target, options, reporter).map(Ok);
    };
    let options = &options.begin();
    let mut obstacle = clocks.needs_all_instants.clone();
    for forgetful in forgetting(&program).map(Arc::new) {
        let reductions = match Reductions::of(&forgetful, options, target.check.span) {
            Ok(reductions) => reductions,
            Err(unsound) => return Ok(Err(unsound)),
        };
        let result = second_opinion::search(forgetful, &reductions, target, options, reporter)?;
        match undecided(&result.machine, &result.outcome) {
            None => return Ok(Ok(with_all_instants(result, &program))),
            Some(place) if place == clocks.span => {
                obstacle = Some((place, "a set or the keys of a map keep instants for any time".to_owned()));
            }
            Some(place) => {
                obstacle = Some((place, "this depends on instants that may be any time ago".to_owned()))
            }
        }
    }
    Ok(Err(obstacle.into_iter().map(|obstacle| needs_bound(clocks, target.check.span, obstacle)).collect()))
}

fn needs_bound(clocks: &Clocks, check: Span, (place, why): (Span, String)) -> Diagnostic {
    let clause =
        format!("bound tick <= {}", (clocks.longest / clocks.step).saturating_add(1).saturating_mul(2));
    let end = check.end.saturating_sub(1);
    Diagnostic::error(codes::V0529, place, "this check needs a bound on time").label(why).fix(
        format!("add `{clause}` to the check"),
        Span { start: end, end, ..check },
        format!("  {clause}\n"),
    )
}

fn is_undecided(fault: &Fault) -> bool {
    fault.detail == UNDECIDED
}

/// Where a search has needed an instant that was forgotten.
pub(super) fn undecided(machine: &Machine, outcome: &Outcome) -> Option<Span> {
    machine.program().clocks.as_ref()?.memory?;
    let runs = (0..).zip(&outcome.answers).filter_map(|(at, answer)| match answer {
        Answer::Found(run) => Some((PropertyId::from_u32(at), run)),
        Answer::NotFound | Answer::Lasso(_) | Answer::Unknown(_) => None,
    });
    let own = |run: &Run| run.fault.clone().map(|(fault, _)| fault);
    let of_monitor = |id: PropertyId, run: &Run| {
        machine.failure(verdi_explore::replay(machine, &run.choices).ok()?.last()?, id)
    };
    let faults = runs.filter_map(|(id, run)| own(run).or_else(|| of_monitor(id, run)));
    faults.chain(outcome.fault.as_ref().and_then(own)).find(is_undecided).map(|fault| fault.span)
}

/// Turns the result for a program that forgets into one for the same program that does not.
fn with_all_instants(mut result: SearchResult, program: &Arc<Program>) -> SearchResult {
    let exact = Machine::new(Interp::new(Arc::clone(program)));
    let forgetful = std::mem::replace(&mut result.machine, exact);
    let (exact, outcome) = (&result.machine, &mut result.outcome);
    // A search notes only its first fault, which may hide that something was undecided. So may a finding without its run.
    let may_hide = second_opinion::has_fault(program, outcome) && program.keeps_instants();
    let may_be_fault = |id: &PropertyId| {
        program.properties[*id].kind == PropertyKind::NoFault || program.observer_of(*id).is_some()
    };
    outcome.untraced.retain(|id| !may_be_fault(id));
    for (id, answer) in program.properties.keys().zip(&mut outcome.answers) {
        match answer {
            Answer::NotFound if may_hide && !outcome.undecided.contains(&id) => outcome.undecided.push(id),
            Answer::Found(run) => {
                let kind = program.properties[id].kind;
                let shows_it = |world: &_| match kind {
                    PropertyKind::Invariant | PropertyKind::Reach if run.fault.is_none() => {
                        exact.holds(id, world) == Ok(kind == PropertyKind::Reach)
                    }
                    _ => true,
                };
                run.choices = translate((&forgetful, &run.choices), exact, &shows_it)
                    .unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {run:?}"));
            }
            Answer::NotFound | Answer::Lasso(_) | Answer::Unknown(_) => {}
        }
    }
    result.forgetful = Some(forgetful);
    result
}

/// Why a property is undecided, if the reason is a fault in a search that forgets instants.
pub(super) fn doubt(result: &SearchResult) -> Option<String> {
    let program = result.forgetful.as_ref()?.program();
    let is_stopped = matches!(result.outcome.coverage, Coverage::Stopped(_));
    (program.keeps_instants() && second_opinion::has_fault(program, &result.outcome) && !is_stopped).then(
        || {
            "a runtime error ends a search without a bound on time: see `no_fault`, or add `bound tick`"
                .to_owned()
        },
    )
}

/// Whether the last world of a run is a deadlock. With endless time, ticks go on in one, but change nothing that is remembered.
pub(crate) fn ends_in_deadlock(machine: &Machine, run: &[Choice], last: &World) -> bool {
    let is_dead = |machine: &Machine, world: &World| machine.is_dead(world, &machine.choices(world));
    is_dead(machine, last)
        || forgetting(machine.program()).any(|program| {
            let forgetful = Machine::new(Interp::new(program));
            let own = translate((machine, run), &forgetful, &|_| true);
            let worlds = own.and_then(|own| verdi_explore::replay(&forgetful, &own).ok()).unwrap_or_default();
            worlds.last().is_some_and(|world| is_dead(&forgetful, world))
        })
}

/// What the verdicts of a program assume about time.
pub(crate) fn assumptions(program: &Program) -> Vec<String> {
    let Some(clocks) = &program.clocks else { return Vec::new() };
    let mut all = vec![format!("in steps of {}", Micros::exact(clocks.step))];
    all.extend((program.nodes.len() > 1).then(|| match clocks.skew {
        0 => "clocks that agree".to_owned(),
        skew => format!("clocks at most {} apart", Micros::exact(skew)),
    }));
    all.extend(clocks.delay.map(|delay| format!("packets delayed by at most {}", Micros::exact(delay))));
    all.extend(clocks.late.map(|late| match late {
        0 => "timers on time".to_owned(),
        late => format!("timers at most {} late", Micros::exact(late)),
    }));
    let slips =
        clocks.slip.iter().flat_map(|slip| program.bounds_on(*slip)).min_by_key(|it| (it.per_node, it.limit));
    all.extend(slips.filter(|bound| bound.limit > 0).map(|bound| {
        let per_node = if bound.per_node { " per node" } else { "" };
        format!("{} {}{per_node}", bound.limit, if bound.limit == 1 { "slip" } else { "slips" })
    }));
    all
}
