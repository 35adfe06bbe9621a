//! Which jobs follow an event. This is the only place that adds jobs to an agenda.

use crate::check::job::Method;

/// Something that has happened in a scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The scope is new.
    Start,
    /// Something is known that no job follows.
    News,
    /// An attempt was given up, and the next one is ready.
    Retry,
    /// A job has turned out to be large. The searches of worlds count as [`Method::Worlds`].
    Large(Method),
    /// A job has seen that worlds grow.
    Grows(Method),
    /// A graph has a loop that needs a bound.
    LoopNeedsBound,
    /// A job has ended, with a pass if it has one to give.
    Ended { method: Method, has_passed: bool },
    /// No job visits the worlds of the attempt any more.
    Explored,
    /// No job is due, but a limit has left some claim undecided.
    Idle,
}

/// What applies to a scope at the time of an event. A method that is on the agenda is not added again.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Situation {
    /// The number of the claims `refines`.
    pub(super) refinements: usize,
    /// Whether the job of such a claim is on the agenda.
    pub(super) is_refining: bool,
    /// Whether the worlds still have to be searched for some claim, and nothing has begun to.
    pub(super) awaits_search: bool,
    /// Whether that search pauses.
    pub(super) pauses: bool,
    pub(super) has_zones: bool,
    pub(super) has_ticks: bool,
    pub(super) has_symbolic: bool,
    pub(super) has_abstract: bool,
    /// Whether a claim needs the graph, and that is not complete.
    pub(super) needs_graph: bool,
    /// Whether the graph may begin before all worlds are known.
    pub(super) has_early_graph: bool,
    /// Whether the worlds are finitely many, and some claim may hold on a reduced graph.
    pub(super) may_reduce_graph: bool,
    /// Whether only piles make them infinitely many, and some liveness claim has no run.
    pub(super) has_only_piles: bool,
    /// Whether a pass rests on reductions.
    pub(super) is_reduced: bool,
    pub(super) time_may_stop: bool,
    /// Whether another round could add anything.
    pub(super) has_next_round: bool,
    /// Whether runs in bursts could.
    pub(super) has_bursts: bool,
    /// Whether nothing is known of growth, and rounds or an early end depend on it.
    pub(super) awaits_growth: bool,
    /// Whether the worlds grow, or are known to be very many.
    pub(super) is_vast: bool,
}

/// The methods of the jobs that follow an event in the same scope.
pub(super) fn successors(event: Event, now: &Situation) -> Vec<Method> {
    let attempt = [
        (Method::Worlds, now.has_ticks),
        (Method::Symbolic, now.has_ticks && now.has_symbolic),
        (Method::Scout, now.has_ticks && now.has_abstract),
    ];
    let search = [&attempt[..], &[(Method::Zones, now.has_zones)]].concat();

    let candidates = match event {
        Event::Start if now.refinements > 0 => {
            (0..now.refinements).map(|claim| (Method::Refinement(claim), true)).collect()
        }
        Event::Start => search,
        Event::Retry => attempt.into(),

        // A refinement that ends soon may save the other search some claims, or all.
        Event::Ended { method: Method::Refinement(claim), has_passed: true } => {
            vec![(Method::Subject(claim), true)]
        }
        Event::Ended { method, .. } if method.refines() && !now.is_refining && now.awaits_search => search,
        Event::Large(Method::Refinement(_)) if now.awaits_search && now.pauses => search,

        Event::Large(Method::Worlds) => vec![
            (Method::Graph, now.needs_graph && now.has_early_graph),
            (Method::Growth, now.awaits_growth),
            (Method::Round, now.has_next_round),
            (Method::Bursts, now.has_bursts),
        ],
        Event::Grows(Method::Scout) => vec![(Method::Abstract, true)],
        Event::Grows(Method::Growth) | Event::Ended { method: Method::Round, .. } => {
            vec![(Method::Round, now.has_next_round)]
        }
        Event::LoopNeedsBound => vec![(Method::RealLoops, true)],
        Event::Explored => vec![
            (Method::RandomRuns, now.is_reduced),
            (Method::ReducedGraph, now.needs_graph && now.may_reduce_graph),
            (Method::PiledGraph, now.needs_graph && now.has_only_piles),
            (Method::Graph, now.needs_graph),
            (Method::Standstill, now.time_may_stop),
        ],
        Event::Idle if now.is_vast => {
            vec![(Method::Round, now.has_next_round), (Method::Bursts, now.has_bursts)]
        }
        Event::Idle => {
            vec![(Method::Growth, now.awaits_growth && now.has_next_round), (Method::Bursts, now.has_bursts)]
        }
        Event::News | Event::Large(_) | Event::Grows(_) | Event::Ended { .. } => Vec::new(),
    };
    candidates.into_iter().filter_map(|(method, applies)| applies.then_some(method)).collect()
}

#[cfg(test)]
mod tests {
    use super::Event::*;
    use super::*;
    use crate::check::job::Method::*;

    #[test]
    fn each_event_has_its_jobs() {
        let none = Situation::default();
        let ticks = Situation { has_ticks: true, awaits_search: true, pauses: true, ..none };
        let all = Situation { has_zones: true, has_symbolic: true, has_abstract: true, ..ticks };
        let refining = Situation { refinements: 2, is_refining: true, ..ticks };
        let graph = Situation { needs_graph: true, ..none };
        let rounds = Situation { has_next_round: true, has_bursts: true, awaits_growth: true, ..none };
        let ended = |method, has_passed| Ended { method, has_passed };

        let table: [(Event, Situation, &[Method]); 27] = [
            (Start, ticks, &[Worlds]),
            (Start, all, &[Worlds, Symbolic, Scout, Zones]),
            (Start, Situation { has_ticks: false, ..all }, &[Zones]),
            (Start, refining, &[Refinement(0), Refinement(1)]),
            (Retry, all, &[Worlds, Symbolic, Scout]),
            (Large(Refinement(1)), refining, &[Worlds]),
            (Large(Refinement(1)), Situation { awaits_search: false, ..refining }, &[]),
            (Large(Refinement(1)), Situation { pauses: false, ..refining }, &[]),
            (ended(Refinement(1), true), refining, &[Subject(1)]),
            (ended(Refinement(1), false), refining, &[]),
            (ended(Refinement(1), false), ticks, &[Worlds]),
            (ended(Subject(0), false), ticks, &[Worlds]),
            (ended(Subject(0), false), Situation { awaits_search: false, ..ticks }, &[]),
            (Large(Worlds), graph, &[]),
            (Large(Worlds), Situation { has_early_graph: true, ..graph }, &[Graph]),
            (Large(Worlds), rounds, &[Growth, Round, Bursts]),
            (Grows(Scout), all, &[Abstract]),
            (Grows(Growth), rounds, &[Round]),
            (ended(Round, false), rounds, &[Round]),
            (ended(Round, false), none, &[]),
            (LoopNeedsBound, graph, &[RealLoops]),
            (Explored, none, &[]),
            (
                Explored,
                Situation { is_reduced: true, time_may_stop: true, ..none },
                &[RandomRuns, Standstill],
            ),
            (Explored, Situation { may_reduce_graph: true, ..graph }, &[ReducedGraph, Graph]),
            (Explored, Situation { has_only_piles: true, ..graph }, &[PiledGraph, Graph]),
            (Idle, rounds, &[Growth, Bursts]),
            (Idle, Situation { is_vast: true, ..rounds }, &[Round, Bursts]),
        ];
        for (event, situation, expected) in table {
            assert_eq!(successors(event, &situation), expected, "{event:?} in {situation:?}");
        }
    }
}
