//! The graphs that decide liveness properties and those of settled worlds.

use super::doubts::Doubts;
use super::setup::{Setup, milestones_of};
use super::target::{grace, overdue};
use super::task::Task;
use crate::Error;
use crate::check::entries::{GraphOutcome, RealLoops, Report, Settling, Suspects};
use crate::check::lasso::needs_bound;
use crate::check::ledger::exact_worlds_max;
use crate::check::time;
use crate::check::verdict::bound_text;
use crate::notes::{Note, TimeNote};
use std::rc::Rc;
use std::sync::Arc;
use verdi_core::{Program, PropertyKind};
use verdi_explore::{
    Answer, Doubt, GrowingGraph, Headway, LivenessOutcome, LivenessQuestion, Options, Outcome, Run, Stats,
    StopReason, Unknown, explore_liveness, prove_reduced, prove_with_piles,
};
use verdi_interp::Interp;
use verdi_machine::{Machine, Milestones, Model, World};
use verdi_search::Searcher;

/// The program of a graph.
struct Graph<'a> {
    task: &'a Task<'a>,
    setup: &'a Setup,
    /// The program that is searched, and the one in which the cycles of its lassos close.
    searched: Arc<Program>,
    looping: Arc<Program>,
    /// To the graph, `bound tick` is only a horizon. It then forgets instants by itself, and this has the
    /// reference engines with and without these.
    ticks_max: Option<u64>,
    shifted: Option<(Machine, Machine)>,
    /// Given if a property is about settled worlds.
    milestones: Option<Arc<Milestones>>,
}

impl<'a> Graph<'a> {
    /// The variant of the job selects the memory of instants.
    fn new(task: &'a Task<'a>, setup: &'a Setup) -> Self {
        let ticks_max = time::ticks_max(setup.searched());
        let shifting = ticks_max.map(|_| {
            let endless = time::for_infinite_runs(Program::clone(setup.searched()));
            let program = time::shifting(&endless).nth(task.variant);
            Arc::new(program.unwrap_or_else(|| unreachable!("the last variant forgets nothing")))
        });

        let searched = Arc::clone(shifting.as_ref().unwrap_or(setup.searched()));
        let has_settled = searched.properties.values().any(|property| property.kind.is_settled());
        Self {
            task,
            setup,
            looping: Arc::clone(shifting.as_ref().unwrap_or(&setup.program)),
            ticks_max,
            shifted: shifting
                .map(|it| (Machine::new(Interp::new(Arc::clone(&it))), time::with_all_instants(&it))),
            milestones: has_settled.then(|| Arc::new(milestones_of(&searched, setup.request()))),
            searched,
        }
    }

    fn searcher(&self) -> Searcher<'_> {
        let searcher =
            self.milestones.as_ref().map_or_else(|| Searcher::new(&self.searched), Searcher::recording);
        if self.ticks_max.is_some() { searcher } else { searcher.sharing(&self.setup.code.compiled) }
    }

    /// `cover` has the counts of the search of worlds.
    fn question<'q>(&self, doubts: &'q [Doubt<'q>], cover: &Stats) -> LivenessQuestion<'q> {
        let expected = u64::try_from(cover.distinct).unwrap_or(u64::MAX);
        LivenessQuestion { doubts, ticks_max: self.ticks_max, expected, ..LivenessQuestion::default() }
    }

    /// What a graph has shown, with runs of the target.
    fn report(&self, doubts: &Doubts, mut found: LivenessOutcome, is_whole: bool) -> Result<Report, Error> {
        let program = &self.searched;
        if let Some((shifted, exact)) = &self.shifted {
            restore_instants(shifted, exact, &mut found);
        }

        // The other properties have no answers here, but the setup takes an outcome with all.
        let mut outcome = Outcome::stopped(program.properties.len(), StopReason::Endless, found.stats);
        let no_fault = program.properties.iter().filter(|(_, it)| it.kind == PropertyKind::NoFault);
        found.answers.extend(no_fault.filter_map(|(id, _)| Some((id, Answer::Found(found.fault.clone()?)))));
        for (id, answer) in &found.answers {
            outcome.answers[id.as_u32() as usize].clone_from(answer);
        }
        if let Some(retry) = self.setup.restore(&mut outcome, false)? {
            return Ok(Report::Retry(retry, None));
        }
        for (id, answer) in found.answers.iter_mut().filter(|(_, answer)| answer.is_found()) {
            answer.clone_from(&outcome.answers[id.as_u32() as usize]);
        }

        let vacuous =
            |id| (id, Note::Time(TimeNote::Vacuous { property: program.properties[id].name.to_string() }));
        let (doubted, needs_timers) = doubts.explain(&found.doubted);
        let settling = self.milestones.clone().map(|milestones| Settling {
            has_world: found.settling.worlds > 0,
            bounds: found
                .settling
                .bounds
                .iter()
                .map(|at| bound_text(program, &program.bounds[*at]))
                .collect(),
            meets_horizon: found.settling.meets_horizon,
            milestones,
        });
        Ok(Report::Graph(Box::new(GraphOutcome {
            answers: found.answers,
            looping: Arc::clone(&self.looping),
            worlds: found.stats.visited(),
            cut_by: found.cut_by,
            is_whole,
            unchecked: found.stopped,
            held_back: found.held_back,
            notes: found.vacuous.into_iter().map(vacuous).chain(doubted).collect(),
            needs_timers,
            awaited: found.awaited,
            settling,
        })))
    }

    /// Grows the graph by the worlds of each turn, and reports what it has after each.
    async fn grow(&self, doubts: &Doubts, cover: &Stats, options: &Options) -> Result<Report, Error> {
        let desk = &self.task.desk;
        let searcher = self.searcher();
        let model = searcher.model(self.setup.request().engine);
        let doubted = doubts.all();
        let mut graph =
            GrowingGraph::new(&*model, self.question(&doubted, cover), &self.task.within_turn(options));

        loop {
            let limit = self.task.worlds_of_turn(options);
            let found = graph.grow(&self.task.within_turn(options), &mut self.task.progress());
            if found.has_forgotten && self.ticks_max.is_some() {
                return Ok(Report::Again(self.task.variant + 1));
            }

            let bytes = found.stats.bytes;
            let is_whole = found.cut_by.is_none();
            let Some(work) = limit.filter(|_| found.cut_by == Some(StopReason::Worlds)) else {
                return self.report(doubts, found, is_whole);
            };
            match self.report(doubts, unfinished(found), false)? {
                report @ Report::Graph(_) => desk.report.set(Some(report)),
                retry => return Ok(retry),
            }

            desk.turn.pause(Headway { work, bytes, ..Headway::default() }).await;
        }
    }
}

/// An outcome that a limit on worlds has cut which is not the user's.
fn unfinished(mut found: LivenessOutcome) -> LivenessOutcome {
    let cut = Answer::Unknown(Unknown::Stopped(StopReason::Worlds));
    for answer in found.answers.values_mut().filter(|answer| **answer == cut) {
        *answer = Answer::Unknown(Unknown::Stopped(StopReason::Endless));
    }
    LivenessOutcome { stopped: found.stopped.map(|_| StopReason::Endless), cut_by: None, ..found }
}

/// Grows the graph of all worlds and steps. `cover` has the counts of the search of worlds, if that has
/// ended.
pub(in crate::check) async fn grow(task: Task<'_>, setup: Rc<Setup>, cover: Stats) -> Result<Report, Error> {
    let graph = Graph::new(&task, &setup);
    let doubts = Doubts::new(&graph.searched);
    let budget = &setup.options.budget;
    let is_short = task.desk.turn.grant().until < setup.options.large_from;
    let budget = if is_short && overdue(budget).is_some() { grace(budget) } else { budget.clone() };

    let options = Options { budget, ..setup.options.clone() };
    options.budget.spend_in_turns(graph.grow(&doubts, &cover, &options)).await.unwrap_or_else(|limit| {
        let reason = Some(limit.into());
        let answers =
            task.target.graph_claims().map(|id| (id, Answer::Unknown(Unknown::Stopped(limit.into()))));
        let found = LivenessOutcome {
            answers: answers.collect(),
            stopped: reason,
            cut_by: reason,
            ..Default::default()
        };
        graph.report(&doubts, found, false)
    })
}

/// Shows on the reduced graph that claims hold.
pub(in crate::check) fn reduce(task: &Task<'_>, setup: &Setup, cover: &Stats) -> Result<Report, Error> {
    let graph = Graph::new(task, setup);
    let doubts = Doubts::new(&graph.searched);
    let doubted = doubts.all();

    let proved = setup.options.budget.spend(|| {
        let searcher = graph.searcher();
        let model = searcher.model(setup.request().engine);
        prove_reduced(
            &*model,
            graph.question(&doubted, cover),
            &task.within_turn(&setup.options),
            &mut task.progress(),
        )
    });
    proved.ok().flatten().map_or(Ok(Report::Nothing), |proved| graph.report(&doubts, proved, true))
}

/// Shows on the graph with piles that claims hold. It has worlds that are not real, so it records nothing.
pub(in crate::check) fn pile(task: &Task<'_>, setup: &Setup, cover: &Stats) -> Result<Report, Error> {
    let graph = Graph { milestones: None, ..Graph::new(task, setup) };
    let doubts = Doubts::new(&graph.searched);
    let doubted = doubts.all();

    let proved = setup.options.budget.spend(|| {
        let searcher = graph.searcher();
        let model = searcher.model(setup.request().engine);
        let question = (graph.question(&doubted, cover), exact_worlds_max(cover));
        prove_with_piles(&*model, &graph.searched, question, &setup.options, &mut task.progress())
    });
    proved
        .ok()
        .flatten()
        .map_or(Ok(Report::Nothing), |proved| graph.report(&doubts, unfinished(proved), false))
}

/// Looks for lassos in which no bound holds back an own step, because a run that is stuck only for want of
/// its retry distracts from a real one. In a round, a second variant looks for those that need no added
/// bound.
pub(in crate::check) fn find_real_loops(
    task: &Task<'_>,
    setup: &Setup,
    suspects: Option<Suspects>,
) -> Report {
    let Some(Suspects { mut lassos, looping, worlds }) = suspects else { return Report::Nothing };
    let first_added = looping.bounds.len().saturating_sub(task.target.added_bounds);
    let first_bound = if task.variant == 0 { 0 } else { first_added };
    let next = (task.variant == 0 && task.target.added_bounds > 0 && first_added > 0).then_some(1);

    let machine = Machine::new(Interp::new(Arc::clone(&looping)));
    lassos.retain(|(_, lasso)| needs_bound(&machine, lasso, first_bound));
    let mut loops = RealLoops { found: Vec::new(), lacking: Vec::new(), looping };
    if lassos.is_empty() {
        return Report::RealLoops(loops, None);
    }

    // This graph has the worlds of the first, which may be a part of an infinite one.
    let ticks_max = time::ticks_max(&setup.program);
    let question = LivenessQuestion {
        ticks_max,
        expected: worlds,
        horizons_from: Some(first_bound),
        ..Default::default()
    };
    let options = Options { worlds_max: Some(worlds), ..setup.options.clone() };
    let second = options.budget.spend(|| {
        let searcher = Searcher::new(&loops.looping);
        explore_liveness(&*searcher.model(setup.request().engine), question, &options, &mut task.progress())
    });

    for (id, answer) in second.into_iter().flat_map(|second| second.answers) {
        match answer {
            _ if !lassos.iter().any(|(suspect, _)| *suspect == id) => {}
            Answer::Lasso(_) => loops.found.push((id, answer)),
            Answer::NotFound | Answer::Unknown(Unknown::Leaves) => loops.lacking.push(id),
            Answer::Found(_) | Answer::Untraced | Answer::Unknown(_) => {}
        }
    }
    Report::RealLoops(loops, next)
}

/// Turns the finite runs of a machine that forgets instants into runs of one that does not.
fn restore_instants(forgetful: &Machine, exact: &Machine, result: &mut LivenessOutcome) {
    let restore = |run: &mut Run, is_end: &dyn Fn(&World) -> bool| {
        run.choices = time::translate((forgetful, &run.choices), exact, is_end)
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
