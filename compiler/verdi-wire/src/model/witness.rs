//! The search for a run that shows a violation, if the shortest one leaves doubts.

use super::{EdgeId, Graph, ROOT, Reading, STATES_MAX, StateId};
use crate::uncompared::Uncompared;
use crate::watch::Halt;
use std::collections::{BTreeSet, VecDeque};
use verdi_core::PropertyId;

/// The work for the paths with one prefix. The doubts of a path cost about the square of its length.
const WORK_MAX: usize = 4000;

/// The most states that are visited for one prefix.
const VISITED_MAX: usize = 5000;

impl Graph<'_, '_> {
    /// A path that would leave no doubts if the `state` rules were also read right after its violation.
    /// `path` has left `doubts`. The result has no transition that is `barred`, and is not among `tried`.
    pub(crate) fn witness(
        &mut self,
        property: PropertyId,
        path: &[EdgeId],
        doubts: &BTreeSet<Uncompared>,
        barred: &BTreeSet<EdgeId>,
        tried: &[Vec<EdgeId>],
    ) -> Result<Option<Vec<EdgeId>>, Halt> {
        let length = self.violation(path, property).map_or(0, |(at, _)| at + 1);
        let mut candidates = vec![path.to_vec()];
        candidates.extend(self.violating_paths(property, &path[..length], doubts, barred)?);
        candidates.extend(self.violating_paths(property, &[], doubts, barred)?);

        for candidate in candidates.into_iter().filter(|it| !tried.contains(it)) {
            if self.doubts(property, &candidate, &self.possible_readings(property, &candidate))?.is_empty() {
                return Ok(Some(candidate));
            }
        }
        Ok(None)
    }

    /// The shortest paths with a prefix that end with their violation, or a later step of a doubted node.
    fn violating_paths(
        &mut self,
        property: PropertyId,
        prefix: &[EdgeId],
        doubts: &BTreeSet<Uncompared>,
        barred: &BTreeSet<EdgeId>,
    ) -> Result<Vec<Vec<EdgeId>>, Halt> {
        let machine = self.machine;
        let is_doubted = |node: usize| {
            let kind = &machine.program().kind_of(node as u32).name;
            doubts.iter().filter_map(Uncompared::member).any(|member| member.kind == *kind)
        };

        let mut found = Vec::new();
        let mut work = 0;
        let mut visited = BTreeSet::new();
        let mut queue = VecDeque::from([prefix.to_vec()]);
        while let Some(path) = queue.pop_front() {
            if work > WORK_MAX || visited.len() > VISITED_MAX || self.states.len() > STATES_MAX / 2 {
                break;
            }
            let Some(state) = self.end_of(&path) else { continue };
            for id in self.edges_of(state)?.filter(|id| !barred.contains(id)) {
                let longer: Vec<EdgeId> = path.iter().copied().chain([id]).collect();
                let edge = &self.edges[id];
                let violation = self.violation(&longer, property);
                let may_show = edge.target.is_some() && edge.action.node().is_some_and(is_doubted);
                if violation.is_some_and(|(at, _)| at == path.len() || may_show) {
                    work += longer.len().pow(2);
                    found.push(longer.clone());
                }
                if visited.insert((edge.target, violation.is_some())) {
                    queue.push_back(longer);
                }
            }
        }
        Ok(found)
    }

    /// `None` if the path ends with a runtime error.
    fn end_of(&self, path: &[EdgeId]) -> Option<StateId> {
        path.last().map_or(Some(ROOT), |id| self.edges[*id].target)
    }

    /// What the `state` rules can read right after the violation on a path, and at its end.
    fn possible_readings(&self, property: PropertyId, path: &[EdgeId]) -> Vec<Reading> {
        let rules = self.translator.rules;
        let forced = path.iter().filter(|id| self.edges[**id].target.is_some()).count();
        let violation = self.violation(path, property).map(|(at, _)| at + 1);

        let mut readings = Vec::new();
        for transitions in violation.into_iter().chain([forced]) {
            let Some(state) = self.end_of(&path[..transitions]).filter(|it| !self.is_horizon(*it)) else {
                continue;
            };
            for node in
                rules.ids().filter(|it| !rules.nodes[*it].is_process() || self.threads(state, *it) == 0)
            {
                let fields = self.machine.program().kind_of(node as u32).fields.keys();
                let read = fields.filter(|field| self.translator.has_state_rule(node, *field));
                readings.extend(read.map(|field| Reading { transitions, node, field }));
            }
        }
        readings
    }
}
