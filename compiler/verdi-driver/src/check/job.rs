//! The searches that can be on the agenda of a check.

/// One search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Job {
    pub(super) scope: Scope,
    pub(super) method: Method,
    /// Some methods have variants that are tried in order, such as ever longer memories of instants.
    pub(super) variant: usize,
}

/// The program that a job searches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    /// That of the check.
    Check,
    /// That of the current round, which has more bounds.
    Round,
}

/// What a job does. If several jobs are due, the first in this order goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Method {
    /// Tests the passes of a reduced search.
    RandomRuns,
    /// Visits sets of worlds that differ only in their packets.
    Symbolic,
    /// Looks for a loop in which packets pile up or serials rise.
    Scout,
    /// Forgets the numbers of equal packets and the exact values of serials.
    Abstract,
    /// Visits sets of worlds that differ only in their times.
    Zones,
    /// Looks for loops that need no bound, in place of those that do.
    RealLoops,
    /// Shows on a smaller graph that claims about whole runs hold.
    ReducedGraph,
    /// Shows on a graph with piles that they do.
    PiledGraph,
    /// Looks for any part of the worlds that keeps growing.
    Growth,
    /// Stands for the jobs of a round. Its first turn opens their scope, and its second one closes it.
    Round,
    /// Makes random runs in bursts.
    Bursts,
    /// Grows the graph of all worlds and steps, and looks for loops and settled worlds in it.
    Graph,
    /// Looks for a world in which time stops.
    Standstill,
    /// Visits the worlds with the search that was requested.
    Worlds,
    /// Looks for the invariants that the claim `refines` at a position carries over from its subject.
    Subject(usize),
    /// Decides such a claim.
    Refinement(usize),
}

impl Method {
    /// Whether the jobs with this method visit the worlds of an attempt, and compete to cover them.
    pub(super) fn explores(self) -> bool {
        matches!(self, Self::Worlds | Self::Symbolic | Self::Abstract)
    }

    /// Whether a job depends on the reductions of an attempt, and so ends with it.
    pub(super) fn is_of_attempt(self) -> bool {
        !matches!(self, Self::Zones | Self::Growth | Self::Round | Self::Bursts) && !self.refines()
    }

    pub(super) fn refines(self) -> bool {
        matches!(self, Self::Refinement(_) | Self::Subject(_))
    }
}

impl Job {
    /// The job with the lowest rank goes first. The jobs of a round stand in its place.
    pub(super) fn rank(self) -> (Method, Method) {
        match (self.scope, self.method) {
            (Scope::Round, method) => (Method::Round, method),
            (Scope::Check, method) => (method, Method::Refinement(usize::MAX)),
        }
    }
}
