//! The verdicts on the properties of a system.

use std::collections::BTreeSet;

use super::deadlock::{may_be_deadlock, must_be_deadlock};
use super::fair::FairRun;
use super::family::{Atom, Claim, Fairness, Form, Rule, System};
use super::graph::{Graph, closure};
use super::steps::Promise;
use super::world::{Body, Packet};
use super::{PropertyKind, Ruling, Verdict, print};

pub(super) struct Judge<'a> {
    system: &'a System,
    /// The graph without a bound on ticks.
    graph: &'a Graph,
    /// The worlds from which no run leads to a tick or to a horizon.
    time_stops: Vec<bool>,
    /// For each world, how many ticks it takes to get there.
    ticks: Vec<usize>,
}

/// Where a claim about one client is open.
struct Obligation {
    /// The worlds in which `q` is false.
    unmet: Vec<bool>,
    /// The worlds in which it stays open.
    among: Vec<bool>,
    /// Those of them in which it arises.
    triggers: Vec<bool>,
}

impl<'a> Judge<'a> {
    pub(super) fn new(system: &'a System, graph: &'a Graph) -> Self {
        let is_not_stopped = graph.set(|at| graph.vertices[at].can_tick || graph.vertices[at].is_horizon);
        let goes_on = closure(is_not_stopped, graph.edges.iter().map(|edge| (edge.to, edge.from)));
        let time_stops = graph.set(|at| system.clocks.is_some() && !goes_on[at]);
        Self { system, graph, time_stops, ticks: graph.fewest_ticks() }
    }

    pub(super) fn rulings(&self) -> Vec<Ruling> {
        let mut rulings = Vec::new();
        for (position, check) in self.system.checks.iter().enumerate() {
            let ruling = |property: String, kind: PropertyKind, allowed: BTreeSet<Verdict>| Ruling {
                check: print::check_title(position),
                has_bound_on_ticks: check.ticks_max.is_some(),
                property,
                kind,
                allowed,
            };
            let allowed = self.invariant(check.ticks_max);
            rulings.push(ruling(print::INVARIANT.to_owned(), PropertyKind::Invariant, allowed));
            if check.claims_liveness {
                for (at, claim) in self.system.claims.iter().enumerate() {
                    let allowed = self.liveness(claim, check.ticks_max);
                    rulings.push(ruling(print::claim_name(at), PropertyKind::Liveness, allowed));
                }
            }
            if check.claims_no_deadlock {
                rulings.push(ruling("deadlock_free".to_owned(), PropertyKind::Deadlock, self.deadlock()));
            }
        }
        rulings
    }

    /// Whether a run can reach a world within a bound on ticks.
    fn is_near(&self, at: usize, ticks_max: Option<usize>) -> bool {
        ticks_max.is_none_or(|most| self.ticks[at] <= most)
    }

    fn satisfies(&self, at: usize, atoms: &[Atom], client: usize) -> bool {
        self.graph.vertices[at].world.satisfies(atoms, client)
    }

    /// The verdicts on a property that would hold.
    fn pass(&self, ticks_max: Option<usize>) -> BTreeSet<Verdict> {
        if self.graph.has(|at| self.time_stops[at] && self.is_near(at, ticks_max)) {
            BTreeSet::from([Verdict::Inconclusive])
        } else if self.graph.is_limited || self.graph.has(|at| !self.is_near(at, ticks_max)) {
            BTreeSet::from([Verdict::Bounded])
        } else if ticks_max.is_some() {
            BTreeSet::from([Verdict::Exhaustive, Verdict::Bounded])
        } else {
            BTreeSet::from([Verdict::Exhaustive])
        }
    }

    fn invariant(&self, ticks_max: Option<usize>) -> BTreeSet<Verdict> {
        let system = self.system;
        let holds =
            |at: usize| (1..=system.clients).all(|client| self.satisfies(at, &system.invariant, client));
        if self.graph.has(|at| self.is_near(at, ticks_max) && !holds(at)) {
            return BTreeSet::from([Verdict::Violated]);
        }
        self.pass(ticks_max)
    }

    /// The verdicts on a liveness property.
    ///
    /// Under `bound tick`, the claim is decided for the triggers within the bound, on runs of any length. A
    /// search finds the same, unless it meets its horizon first.
    fn liveness(&self, claim: &Claim, ticks_max: Option<usize>) -> BTreeSet<Verdict> {
        let graph = self.graph;
        let mut is_violated = false;
        let mut meets_horizon = false;
        let mut may_exceed_ticks = false;
        for client in 1..=self.system.clients {
            let obligation = self.obligation(claim, client);
            let begin = graph.set(|at| obligation.triggers[at] && self.is_near(at, ticks_max));
            let open = graph.reachable(begin, &obligation.among);
            let run = FairRun { system: self.system, graph, stays: &open, visits: &obligation.unmet };
            is_violated |= run.exists();
            meets_horizon |= graph.has(|at| open[at] && graph.vertices[at].is_horizon);
            may_exceed_ticks |= ticks_max.is_some_and(|most| self.may_exceed(claim.form, &obligation, most));
        }
        let mut allowed = match (is_violated, meets_horizon) {
            (true, _) => BTreeSet::from([Verdict::Violated]),
            (false, true) => BTreeSet::from([Verdict::Inconclusive]),
            (false, false) => self.pass(ticks_max),
        };
        if may_exceed_ticks {
            allowed.insert(Verdict::Inconclusive);
        }
        allowed
    }

    fn obligation(&self, claim: &Claim, client: usize) -> Obligation {
        let unmet = self.graph.set(|at| !self.satisfies(at, &claim.goal, client));
        let among = self.graph.set(|at| unmet[at] || matches!(claim.form, Form::EventuallyAlways));
        let triggers = self.graph.set(|at| match claim.form {
            Form::LeadsFrom(trigger) => among[at] && self.satisfies(at, &[trigger], client),
            Form::Eventually => among[at] && at == 0,
            Form::AlwaysEventually | Form::EventuallyAlways => among[at],
        });
        Obligation { unmet, among, triggers }
    }

    /// Whether a search may meet `bound tick` while an obligation is open.
    ///
    /// Which worlds are beyond the bound depends on how long the search remembers instants, and on how it
    /// names waits. But some run must use up the ticks, and a bound far beyond all worlds is never met.
    fn may_exceed(&self, form: Form, obligation: &Obligation, ticks_max: usize) -> bool {
        let graph = self.graph;
        if self.ticks.iter().all(|&ticks| 2 * ticks + 10 <= ticks_max) {
            return false;
        }
        let mut before: Vec<Option<usize>> = vec![None; graph.vertices.len()];
        before[0] = Some(0);
        if !matches!(form, Form::Eventually) {
            before = graph.most_ticks(before, &graph.set(|_| true), ticks_max);
        }
        let triggers = before.into_iter().zip(&obligation.triggers);
        let begin = triggers.map(|(ticks, is_trigger)| ticks.filter(|_| *is_trigger)).collect();
        let ticks = graph.most_ticks(begin, &obligation.among, ticks_max);
        graph.has(|at| ticks[at] == Some(ticks_max) && graph.vertices[at].can_tick)
    }

    /// The verdicts on `deadlock free`.
    ///
    /// A search may remember instants for longer than the judge. It then sees a deadlock only some ticks
    /// later, so that is certain only where these ticks can happen.
    fn deadlock(&self) -> BTreeSet<Verdict> {
        let (system, graph) = (self.system, self.graph);
        let world = |at: usize| &graph.vertices[at].world;
        let bounds_timeouts = system.network.bounds.iter().any(|(rule, _)| *rule == Rule::Timeout);
        let can_wait = system.clocks.is_none() || !bounds_timeouts;
        if can_wait && graph.has(|at| !self.time_stops[at] && must_be_deadlock(system, world(at))) {
            return BTreeSet::from([Verdict::Violated]);
        }

        // Crashes hide deadlocks, and so do endless copies of a blocked packet.
        let network = &system.network;
        let mut allowed =
            if network.has(Rule::Crash) { BTreeSet::from([Verdict::Inconclusive]) } else { self.pass(None) };
        if network.has(Rule::Duplicate) && network.bounds.iter().all(|(rule, _)| *rule != Rule::Duplicate) {
            allowed.insert(Verdict::Inconclusive);
        }

        // All threads may hang in a world that only faults can rid of its threads.
        let fair = graph.edges.iter().filter(|edge| !edge.is_optional).map(|edge| (edge.to, edge.from));
        let can_finish = closure(graph.set(|at| world(at).waits.is_empty()), fair);
        if can_finish.contains(&false) {
            allowed.insert(Verdict::Inconclusive);
        }
        if graph.has(|at| may_be_deadlock(system, world(at))) {
            allowed.insert(Verdict::Violated);
        }
        allowed
    }

    /// What happens in the reachable worlds.
    pub(super) fn features(&self) -> Vec<&'static str> {
        let vertices = &self.graph.vertices;
        let has_pair = |differ: fn(&Packet, &Packet) -> bool| {
            vertices.iter().map(|vertex| &vertex.world.packets).any(|packets| {
                packets.iter().any(|a| packets.iter().any(|b| a.stream == b.stream && differ(a, b)))
            })
        };
        let owes = |is_meant: fn(&Promise) -> bool| vertices.iter().any(|it| it.owed.iter().any(is_meant));
        let mut packets = vertices.iter().flat_map(|vertex| &vertex.world.packets);
        let has_calls = packets.any(|packet| matches!(packet.stream.body, Body::Request(_)));
        let has_clocks = self.system.clocks.is_some();
        let features = [
            ("calls and clocks", has_calls && has_clocks),
            ("neither calls nor clocks", !has_calls && !has_clocks),
            ("equal calls", has_pair(|a, b| a.call != b.call)),
            ("packets that differ only in instants", has_pair(|a, b| a.at != b.at)),
            ("strong fairness", owes(|promise| promise.fairness == Fairness::Strong)),
            ("the fairness of a handler", owes(Promise::is_declared)),
            ("a stop of time", self.time_stops.contains(&true)),
            ("a horizon", vertices.iter().any(|vertex| vertex.is_horizon)),
        ];
        features.into_iter().filter(|(_, is_there)| *is_there).map(|(name, _)| name).collect()
    }
}
