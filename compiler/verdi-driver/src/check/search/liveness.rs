//! Decides liveness properties and those of settled worlds, after the search for all others.

mod real_loops;

use super::endless::exact_worlds_max;
use super::recording::milestones_of;
use crate::check::follow_ups::restarted_timers;
use crate::check::reductions::Reductions;
use crate::check::request::Request;
use crate::check::time;
use crate::check::verdict::{bound_text, horizons};
use crate::notes::{GapNote, Note, ReductionNote, TimeNote};
use crate::options::EngineKind;
use crate::trace::{is_ignored, list};
use indexmap::IndexSet;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use verdi_core::{Expect, Fairness, FieldRole, Fire, Program, PropertyId, PropertyKind};
use verdi_explore::{
    Answer, Coverage, Doubt, Doubted, EndlessGraph, Go, LivenessOutcome, LivenessQuestion, Options, Outcome,
    Run, Settling, Stats, StopReason, Unknown, replay,
};
use verdi_interp::Interp;
use verdi_machine::{Choice, Machine, Milestones, Model, World};
use verdi_search::Searcher;

/// What the search for liveness has found besides its answers.
#[derive(Default)]
pub(crate) struct GraphFindings {
    /// For the reader of the verdicts.
    pub(super) notes: Vec<Note>,
    /// The engine whose runs the lassos are, if that is not the program's own.
    pub(crate) looping: Option<Machine>,
    /// The liveness properties for whose goals some run has to wait.
    pub(crate) awaited: Vec<PropertyId>,
    pub(crate) has_settled_world: bool,
    /// The limits that keep some runs from settling.
    pub(crate) unsettled_by: Vec<String>,
    /// What the properties of settled worlds have run, if there are any.
    pub(crate) milestones: Option<Arc<Milestones>>,
    /// The properties that hold only if timers fire that the program may restart, each with these timers.
    pub(crate) needs_timers: Vec<(PropertyId, BTreeSet<u32>)>,
    /// The properties that are violated only by loops in which a bound holds back an own step.
    pub(crate) violated_only_by_bounds: Vec<PropertyId>,
}

/// The positions of the doubts about inputs and about restarted timers. The other one is about `disconnect`.
const INPUTS: usize = 0;
const RESTARTS: usize = 2;

/// Adds the answers for liveness properties to an outcome. `method_notes` are those of its search.
pub(super) fn decide(
    program: &Arc<Program>,
    reductions: &Reductions,
    request: &Request,
    options: &Options,
    outcome: &mut Outcome,
    method_notes: &[Note],
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> GraphFindings {
    let live = program.properties.iter().filter(|(_, property)| property.kind.needs_graph());
    let live: Vec<PropertyId> = live.map(|(id, _)| id).collect();
    if live.is_empty() {
        return GraphFindings::default();
    }
    if let Coverage::Stopped(reason @ (StopReason::Time | StopReason::Interrupted)) = outcome.coverage {
        for id in live {
            outcome.answers[id.as_u32() as usize] = Answer::Unknown(Unknown::Stopped(reason));
        }
        return GraphFindings {
            notes: vec![Note::Time(TimeNote::LivenessNotBegun)],
            ..GraphFindings::default()
        };
    }

    let restarted = restarted_timers(program);
    let doubts = [
        Doubt { covers: &|firing| is_fair_by_input_rule(program, firing), holds_time: false },
        Doubt { covers: &|firing| is_forced_disconnect(program, firing), holds_time: is_punctual(program) },
        Doubt {
            covers: &|firing| timer_of(program, firing).is_some_and(|it| restarted.contains(&it)),
            holds_time: false,
        },
    ];
    let ticks_max = time::ticks_max(program);
    let expected = u64::try_from(outcome.stats.distinct).unwrap_or(u64::MAX);
    let has_only_piles =
        !method_notes.iter().any(|note| matches!(note, Note::Reduction(ReductionNote::Renumbered { .. })));
    let endless = exact_worlds_max(&outcome.stats).map(|exact_worlds| EndlessGraph {
        program,
        exact_worlds,
        has_only_piles,
    });
    let is_large = outcome.stats.reduced_waits.is_some();
    let question = LivenessQuestion {
        doubts: &doubts,
        ticks_max,
        expected,
        is_large,
        endless,
        ..LivenessQuestion::default()
    };

    // A reduced search can only show that a property holds. The interpreter gives a second opinion,
    // without shortcuts.
    let expects_loop = live.iter().any(|id| program.properties[*id].expect != Expect::Holds);
    let visits_all = options.visits_all || expects_loop || request.engine == EngineKind::Interp;
    let options = &Options { visits_all, ..options.clone() };

    let has_settled = live.iter().any(|id| program.properties[*id].kind.is_settled());
    let mut milestones = None;
    let mut search = |searched: &Arc<Program>| {
        milestones = has_settled.then(|| milestones_of(searched, request));
        let searcher = || milestones.as_ref().map_or_else(|| Searcher::new(searched), Searcher::recording);
        let search = || searcher().liveness(request.engine, question, options, progress);
        options.budget.spend(search).unwrap_or_else(|limit| stopped(&live, limit.into()))
    };
    let (searched, mut result) = match ticks_max {
        None => (Arc::clone(program), search(program)),
        Some(_) => {
            let endless = time::for_infinite_runs(Program::clone(program));
            let mut attempts = time::shifting(&endless).map(Arc::new).map(|it| (search(&it), it));
            let (result, searched) = attempts
                .find(|(result, _)| !result.has_forgotten)
                .unwrap_or_else(|| unreachable!("the last attempt forgets nothing"));
            (searched, result)
        }
    };
    let violated_only_by_bounds =
        real_loops::prefer(&searched, request, ticks_max, options, &mut result, progress);
    let machine = Machine::new(Interp::new(searched));
    if ticks_max.is_some() {
        restore_instants(&machine, &mut result);
    }

    let (by_restarts, others): (Vec<&Doubted>, Vec<_>) =
        result.doubted.iter().partition(|it| it.doubt == RESTARTS);
    let doubted: Vec<Note> = others.into_iter().map(|doubted| doubt_note(&machine, doubted)).collect();
    let needs_timers =
        by_restarts.into_iter().map(|it| (it.property, unfired_timers(&machine, it, &restarted))).collect();
    let awaited = std::mem::take(&mut result.awaited);
    let has_settled_world = result.settling.worlds > 0;
    let unsettled_by = unsettled_by(program, machine.program(), outcome, &result.settling);

    reductions.restore_numbers(result.answers.values_mut(), result.fault.as_mut());
    let mut notes = merge(program, outcome, result);

    let mut answers = live.iter().map(|id| &outcome.answers[id.as_u32() as usize]);
    if answers.any(is_stopped) && !outcome.is_stopped() {
        notes.extend(crate::check::advice::size::bounds_note(program));
    }
    notes.extend(doubted);
    let is_open = |id: &PropertyId| {
        program.properties[*id].kind.is_settled() && outcome.answers[id.as_u32() as usize] == Answer::NotFound
    };
    if !unsettled_by.is_empty() && live.iter().any(is_open) {
        notes.push(Note::Gap(GapNote::Unsettled { limits: unsettled_by.clone() }));
    }

    GraphFindings {
        notes,
        looping: ticks_max.map(|_| machine),
        awaited,
        has_settled_world,
        unsettled_by,
        milestones,
        needs_timers,
        violated_only_by_bounds,
    }
}

/// The limits of a program that keep some runs from settling. `searched` is the program of the graph.
fn unsettled_by(
    program: &Program,
    searched: &Program,
    outcome: &Outcome,
    settling: &Settling,
) -> Vec<String> {
    let mut limits: IndexSet<String> =
        settling.bounds.iter().map(|at| bound_text(searched, &searched.bounds[*at])).collect();
    if settling.meets_horizon {
        limits.extend(horizons(program, outcome).iter().map(ToString::to_string));
    }
    limits.into_iter().collect()
}

/// Turns the finite runs of a machine that forgets instants into runs of one that does not.
fn restore_instants(forgetful: &Machine, result: &mut LivenessOutcome) {
    let exact = LazyCell::new(|| time::with_all_instants(forgetful.program()));
    let restore = |run: &mut Run, is_end: &dyn Fn(&World) -> bool| {
        run.choices = time::translate((forgetful, &run.choices), &exact, is_end)
            .unwrap_or_else(|| unreachable!("this is no run if no instant is forgotten: {run:?}"));
    };

    if let Some(run) = &mut result.fault {
        restore(run, &|_| true);
    }
    for (id, answer) in &mut result.answers {
        if let Answer::Found(run) = answer {
            restore(run, &|world| {
                exact.holds(*id, world) == Ok(exact.program().properties[*id].kind.is_reach())
            });
        }
    }
}

/// The timer that a firing draws.
fn timer_of(program: &Program, firing: &Choice) -> Option<u32> {
    let mut drawn = program.network.rules[firing.rule].binders.iter().zip(&firing.args);
    drawn.find(|(binder, _)| binder.ty == program.special.timer).map(|(_, timer)| timer.tag())
}

/// Those of some timers that could fire in a world of a loop; all of them if none could.
fn unfired_timers(machine: &Machine, doubted: &Doubted, timers: &BTreeSet<u32>) -> BTreeSet<u32> {
    let worlds = replay(machine, &doubted.run).unwrap_or_default();
    let enabled = worlds.last().map(|world| machine.choices(world).enabled).unwrap_or_default();
    let armed = enabled.iter().filter_map(|choice| timer_of(machine.program(), choice)).collect();
    Some(timers & &armed).filter(|unfired| !unfired.is_empty()).unwrap_or_else(|| timers.clone())
}

fn stopped(live: &[PropertyId], reason: StopReason) -> LivenessOutcome {
    LivenessOutcome {
        answers: live.iter().map(|id| (*id, Answer::Unknown(Unknown::Stopped(reason)))).collect(),
        stopped: Some(reason),
        ..LivenessOutcome::default()
    }
}

fn is_stopped(answer: &Answer) -> bool {
    matches!(answer, Answer::Unknown(Unknown::Stopped(_)))
}

/// Whether a firing is an input that is fair only because its rule is. Clients may stop sending it.
fn is_fair_by_input_rule(program: &Program, firing: &Choice) -> bool {
    program.network.rules[firing.rule].fairness != Fairness::None
        && program.fires(firing.rule, |fire| matches!(fire, Fire::Input { .. }))
        && firing.own_fairness(program).is_none()
}

/// Whether a firing is the timeout by which the library's `Database` ends a transaction. That cannot tell a client
/// that has crashed from one that has forgotten to commit.
pub(crate) fn is_disconnect(program: &Program, firing: &Choice) -> bool {
    let rule = &program.network.rules[firing.rule];
    let is_library_node =
        |node: u32| program.kind_of(node).fields.values().any(|it| it.role == FieldRole::Internal);
    timer_of(program, firing).is_some_and(|timer| program.timers[timer as usize].name == "disconnect")
        && rule.acts_on.is_some_and(|acts_on| is_library_node(acts_on.node(&firing.args)))
}

/// Whether a firing is a `disconnect` on which a run can rely. Time does not wait for an unfair one.
fn is_forced_disconnect(program: &Program, firing: &Choice) -> bool {
    is_disconnect(program, firing) && firing.own_fairness(program) != Some(Fairness::None)
}

/// Whether time waits for timers.
fn is_punctual(program: &Program) -> bool {
    program.clocks.as_ref().is_some_and(|clocks| clocks.late.is_some())
}

/// The note for a property that holds only because of some fairness that is in doubt.
fn doubt_note(machine: &Machine, doubted: &Doubted) -> Note {
    let program = machine.program();
    let property = program.properties[doubted.property].name.to_string();
    if doubted.doubt != INPUTS {
        return Note::Time(TimeNote::NeedsDisconnect { property });
    }
    let (network, inputs) = (program.network.name.to_string(), missing_inputs(machine, doubted));
    Note::Time(TimeNote::NeedsFairInputs { property, network, inputs })
}

/// The inputs that are enabled in a world of a loop and that some handler would accept, but that the loop
/// does not take.
fn missing_inputs(machine: &Machine, doubted: &Doubted) -> Option<String> {
    let program = machine.program();
    let worlds = replay(machine, &doubted.run).ok()?;
    let last = worlds.last()?;
    let is_missing = |choice: &Choice| {
        is_fair_by_input_rule(program, choice)
            && !doubted.repeated.contains(choice)
            && !is_ignored(&machine.step(last, choice).ran)
    };
    let missing: Vec<Choice> = machine.choices(last).enabled.into_iter().filter(is_missing).collect();
    (!missing.is_empty()).then(|| list(program, &missing))
}

/// Adds the result of a liveness search to the outcome. Returns a note for each `~>` whose left side is never true.
fn merge(program: &Program, outcome: &mut Outcome, result: LivenessOutcome) -> Vec<Note> {
    outcome.stats.elapsed += result.stats.elapsed;

    // A search that covers worlds may never meet a bound that liveness depends on.
    if let Coverage::Complete(limits) = &mut outcome.coverage {
        limits.held_back.extend(result.held_back);
        limits.held_back.sort_unstable();
        limits.held_back.dedup();
    }

    for (id, answer) in result.answers {
        outcome.answers[id.as_u32() as usize] = answer;
    }
    for (id, property) in &program.properties {
        let answer = &mut outcome.answers[id.as_u32() as usize];
        if property.kind == PropertyKind::NoFault && *answer == Answer::NotFound {
            *answer = match (&result.fault, result.stopped) {
                (Some(fault), _) => Answer::Found(fault.clone()),
                (None, Some(reason)) => Answer::Unknown(Unknown::Stopped(reason)),
                (None, None) => Answer::NotFound,
            };
        }
    }
    result
        .vacuous
        .into_iter()
        .map(|id| Note::Time(TimeNote::Vacuous { property: program.properties[id].name.to_string() }))
        .collect()
}
