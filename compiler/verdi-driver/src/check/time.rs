//! Checks in which time passes without a bound.
//!
//! The search counts instants from the slowest clock and forgets old ones. If a result depends on one that is forgotten, it begins again with a longer
//! memory. What it finds is then run again with all instants, which checks it and gives the times that reports show.
//!
//! This applies to checks without `bound tick`. A *site* is a field and a position in its type
//! (`verdi-core/src/memory.rs`). An instant that is older than the *memory* of its site is replaced by a
//! bound. Arithmetic carries bounds along, and a comparison asserts that the bounds decide it
//! (`verdi-hir/src/lower/time.rs`). If the assertion fails, `check/time/memory.rs` replays the run to find
//! which sites need how much more memory. `check/time/schedule.rs` lets these searches take turns with
//! searches that have one memory for all sites.
//!
//! Some cases differ:
//!
//! - A search for deadlocks uses only one memory for all sites.
//! - A replay closes the cycle of a lasso with one memory, or with the least memory for each site that
//!   decides the run. Otherwise, tests, random runs and replays forget nothing.
//! - The search for liveness always shifts instants, and treats `bound tick` as a horizon
//!   (`check/search/graph.rs`).
//! - Nothing may be forgotten where packets or answers are compared without code of the program
//!   (`verdi-hir/src/lower/forgetting.rs`).

mod memory;
mod offsets;
mod runs;
mod schedule;
pub(crate) mod standstill;
mod witness;

pub(crate) use memory::is_endless;
pub(super) use memory::with_all_instants;
pub(super) use offsets::{has_many_offsets, offset_count};
pub(crate) use runs::{differ_only_in_time, matching_choices, translate};
pub(super) use schedule::Schedule;

use memory::Memory;
use verdi_core::{Clocks, Micros, Program, PropertyId, PropertyKind, Span};
use verdi_diagnostics::{Diagnostic, codes};
use verdi_explore::{Answer, Outcome, Run, Unknown};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Model};
use witness::{Undecided, is_undecided};

/// A program with endless time as it is searched for loops: with each memory that is the same at all sites,
/// the shortest first, and then with one in which instants only shift. If they cannot even do that, it is the
/// program itself.
pub(super) fn shifting(program: &Program) -> impl Iterator<Item = Program> {
    let forgetting = std::iter::successors(Memory::shortest(program), Memory::longer_everywhere);
    let last =
        std::iter::once_with(|| match program.clocks.as_ref().is_some_and(|it| it.has_fixed_instant) {
            true => program.clone(),
            false => Memory::unlimited().applied_to(program),
        });
    forgetting.map(|memory| memory.applied_to(program)).chain(last)
}

/// The longest memory of a site, in ticks. `None` if all sites have the same.
pub(super) fn longest_site_memory(program: &Program) -> Option<usize> {
    let clocks = program.clocks.as_ref()?;
    let longest = clocks.memory.as_ref()?.longer.iter().map(|(_, us)| *us).max()?;
    Some(usize::try_from(longest / clocks.step).unwrap_or(usize::MAX))
}

/// The number of ticks that `bound tick` allows.
pub(super) fn ticks_max(program: &Program) -> Option<u64> {
    program.bounds_on(program.clocks.as_ref()?.tick).map(|bound| bound.limit).min()
}

/// The program whose runs liveness is about. To these, `bound tick` is only a horizon of the search: a loop goes
/// on beyond it.
pub(crate) fn for_infinite_runs(mut program: Program) -> Program {
    if let Some(clocks) = &program.clocks
        && program.properties.values().any(|property| property.kind.needs_graph())
    {
        program.bounds.retain(|bound| bound.rule != clocks.tick);
    }
    program
}

/// The error for a check with endless time for which no memory is long enough. `forgotten` is where the longest one was too short.
pub(super) fn needs_bound(program: &Program, check: Span, forgotten: Option<Span>) -> Diagnostic {
    let Some(clocks @ Clocks { needs_all_instants, .. }) = &program.clocks else {
        unreachable!("time passes")
    };
    let (place, why) = match (needs_all_instants, forgotten) {
        (Some((place, why)), _) => (*place, why.as_str()),
        (None, Some(place)) if place != clocks.span => {
            (place, "this depends on instants that may be arbitrarily old")
        }
        (None, _) => (clocks.span, "a set or the keys of a map keep instants indefinitely"),
    };
    let clause =
        format!("bound tick <= {}", (clocks.longest / clocks.step).saturating_add(1).saturating_mul(2));
    let end = check.end.saturating_sub(1);
    Diagnostic::error(codes::V0529, place, "this check needs a bound on time").label(why).fix(
        format!("add `{clause}` to the check"),
        Span { start: end, end, ..check },
        format!("  {clause}\n"),
    )
}

/// The run in which a search has needed an instant that was forgotten.
pub(super) fn undecided(machine: &Machine, outcome: &Outcome) -> Option<Undecided> {
    machine.program().clocks.as_ref()?.memory.as_ref()?;
    let runs = (0..)
        .zip(&outcome.answers)
        .filter_map(|(at, answer)| Some((PropertyId::from_u32(at), answer.run()?)));
    let own = |run: &Run| run.fault.clone().map(|(fault, _)| fault);
    let of_monitor = |id: PropertyId, run: &Run| {
        machine.failure(verdi_explore::replay(machine, &run.choices).ok()?.last()?, id)
    };
    let faults = runs.filter_map(|(id, run)| Some((own(run).or_else(|| of_monitor(id, run))?, run)));
    let first = outcome.fault.as_ref().and_then(|run| Some((own(run)?, run)));
    let (fault, run) = faults.chain(first).find(|(fault, _)| is_undecided(fault))?;
    Some(Undecided { place: fault.span, run: run.clone() })
}

/// Turns the outcome for a program that forgets into one for the same program that does not.
pub(super) fn restore_instants(forgetful: &Machine, exact: &Machine, outcome: &mut Outcome) {
    let program = exact.program();
    let may_have_forgotten = outcome.is_stopped() && program.keeps_instants();
    for (id, answer) in program.properties.keys().zip(&mut outcome.answers) {
        let may_be_fault =
            program.properties[id].kind == PropertyKind::NoFault || program.observer_of(id).is_some();
        // A finding without its run may only be that something was undecided.
        if *answer == Answer::Untraced && may_be_fault {
            *answer = Answer::NotFound;
        }

        match answer {
            // It may only have needed a forgotten instant. The limit leaves it open in any case.
            Answer::Unknown(Unknown::Faults) if may_have_forgotten => *answer = Answer::NotFound,
            Answer::Found(run) => {
                let kind = program.properties[id].kind;
                let shows_it = |world: &_| match kind {
                    _ if (kind.is_invariant() || kind.is_reach()) && run.fault.is_none() => {
                        exact.holds(id, world) == Ok(kind.is_reach())
                    }
                    _ => true,
                };
                run.choices = translate((forgetful, &run.choices), exact, &shows_it)
                    .unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {run:?}"));
            }
            Answer::NotFound | Answer::Untraced | Answer::Lasso(_) | Answer::Unknown(_) => {}
        }
    }
}

/// Withdraws the passes of a search that forgets instants, if it has had a fault. It notes only the first
/// one, which may hide that something was undecided.
pub(super) fn doubt_passes(forgetful: &Program, outcome: &mut Outcome) {
    if doubt(forgetful, outcome).is_some() {
        outcome.answers.iter_mut().filter(|it| **it == Answer::NotFound).for_each(|it| *it = Answer::FAULTS);
    }
}

/// Why a property is undecided, if the reason is a fault in the search of a program that forgets instants.
pub(super) fn doubt(forgetful: &Program, outcome: &Outcome) -> Option<String> {
    let why = "a runtime error ends a search without a bound on time: see `no_fault`, or add `bound tick`";
    (forgetful.keeps_instants() && outcome.has_fault(forgetful) && !outcome.is_stopped())
        .then(|| why.to_owned())
}

/// A run as each program of [`shifting`] has it, and then as the one in which each site has the memory that
/// the run needs, with the machine of that program. Those that lack the run are left out.
pub(crate) fn forgetful_runs(
    machine: &Machine,
    run: &[Choice],
) -> impl Iterator<Item = (Machine, Vec<Choice>)> {
    let programs =
        Some(machine.program()).filter(|program| is_endless(program)).into_iter().flat_map(shifting);
    let per_site = std::iter::once_with(move || Memory::for_loops(machine, run)).flatten();
    let per_site = per_site.map(move |memory| memory.applied_to(machine.program()));
    programs.chain(per_site).filter_map(move |program| {
        let forgetful = Machine::new(Interp::new(program));
        let own = translate((machine, run), &forgetful, &|_| true)?;
        Some((forgetful, own))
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
    // What a reader would not expect of `delay` and `skew`.
    let has_timers = program.timers.iter().any(|timer| !timer.role.has_own_rule());
    let may_pause = clocks.delay.is_some() && clocks.late.is_none();
    all.extend(may_pause.then(|| "no pauses except at timers and `yield`".to_owned()));
    let has_phases = has_timers && clocks.skew > 0 && program.nodes.len() > 1;
    all.extend(has_phases.then(|| "timers in phase at the start".to_owned()));
    let slips =
        clocks.slip.iter().flat_map(|slip| program.bounds_on(*slip)).min_by_key(|it| (it.per_node, it.limit));
    all.extend(slips.filter(|bound| bound.limit > 0).map(|bound| {
        let per_node = if bound.per_node { " per node" } else { "" };
        format!("{} {}{per_node}", bound.limit, if bound.limit == 1 { "slip" } else { "slips" })
    }));
    all
}
