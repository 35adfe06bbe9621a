//! `--record`: sends each input, holds nothing, and writes what passes as draft rules.

mod drafts;

use crate::chooser::{Chooser, Course, Goal};
use crate::drive::failure;
use crate::lines::fill::Filled;
use crate::model::{Action, Edge, EdgeId, Effect, Graph, ROOT};
use crate::network::{Network, Restart, Seen, TICK};
use crate::options::DriveOptions;
use crate::rules::{NodeId, Rules};
use crate::subject::Subject;
use crate::term::Term;
use crate::watch::{Halt, Watch};
use drafts::Section;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use verdi_driver::{Error, Reporter};

/// Each request is sent so often, since the second often takes another branch.
const ROUNDS: usize = 2;

/// A process has done its work when nothing has passed for so long.
const QUIET_TIME: Duration = Duration::from_millis(300);

struct Recording<'a, 'w> {
    graph: Graph<'a, 'w>,
    network: Network<'a, 'w>,
    rules: &'a Rules,
    options: &'a DriveOptions,
    /// What passes is added to the last.
    sections: Vec<Section>,
}

/// Runs the program of a check, and returns draft rules for what it has sent.
///
/// # Errors
/// The check cannot be driven, or a process or server is unusable.
pub fn record(
    subject: Subject<'_>,
    options: &DriveOptions,
    reporter: &mut dyn Reporter,
) -> Result<String, Error> {
    let instance = subject.instance(options)?;
    let (watch, rules) = (Watch::new(reporter, None), &instance.rules);
    let network = Network::open(rules, subject.folder(), options, &watch)?;
    let mut recording = Recording {
        graph: instance.graph(Vec::new(), &watch),
        network,
        rules,
        options,
        sections: Vec::new(),
    };
    match recording.make() {
        Err(Halt::Failed(error)) => Err(failure(&error, &[], &recording.network.outputs()).into()),
        _ => {
            for warning in recording.network.warnings() {
                watch.advise(&warning);
            }
            Ok(drafts::text(&recording.sections, rules))
        }
    }
}

impl Recording<'_, '_> {
    fn make(&mut self) -> Result<(), Halt> {
        let rules = self.rules;
        let self_starting = self.graph.self_starting()?;
        self.network.reset(&Restart { stale: Vec::new(), self_starting: self_starting.clone() })?;
        self_starting.iter().try_for_each(|node| self.network.start(*node, true))?;
        let expected =
            self_starting.first().map_or(Ok(Vec::new()), |node| self.calls_after(*node, Vec::new()))?;
        self.sections.push(Section::new("without a request".to_owned(), expected));
        self.await_quiet(!self_starting.is_empty())?;
        for node in rules.processes().filter(|node| rules.first_of_kind(*node) == *node) {
            let mapped = &rules.nodes[node].mapped;
            if let Some(start) = &mapped.start {
                self.send(node, &rules.scope(node).fill(start), Some(Vec::new()))?;
            }
            for rule in &mapped.inputs {
                let scope = |edge: &Edge| match &edge.action {
                    Action::Input { node: at, input, .. } if *at == node => rules.bind(node, rule, input),
                    _ => None,
                };
                let path = self.graph.path(ROOT, |_, edge| scope(edge).is_some(), &BTreeSet::new())?;
                if let Some(scope) =
                    path.iter().flatten().next_back().and_then(|id| scope(&self.graph.edges[*id]))
                {
                    self.send(node, &scope.fill(&rule.line), path)?;
                }
            }
            for (_, request) in &mapped.timeouts {
                self.send(node, &rules.scope(node).fill(request), None)?;
            }
        }
        self.options.time.map_or(Ok(()), |time| self.listen(time))
    }

    /// Records what follows a request. `path` leads to it in the model.
    fn send(&mut self, node: NodeId, request: &Filled, path: Option<Vec<EdgeId>>) -> Result<(), Halt> {
        let expected = path.map_or(Ok(Vec::new()), |path| self.calls_after(node, path))?;
        self.sections.push(Section::new(format!("after {}", request.message(2).head), expected));
        for _ in 0..ROUNDS {
            self.sections.last_mut().into_iter().for_each(Section::begin_round);
            self.network.stimulate(node, request, None)?;
            self.await_quiet(false)?;
        }
        Ok(())
    }

    /// Records what follows the requests that the user sends.
    fn listen(&mut self, time: Duration) -> Result<(), Halt> {
        let place = |node: NodeId| {
            Some(format!("{} at http://{}", self.rules.name(node), self.network.address_of(node)?))
        };
        let places: Vec<String> = self.rules.processes().filter_map(place).collect();
        let seconds = time.as_secs_f64();
        self.network.watch.advise(&format!(
            "recording your own requests for {seconds}s, or until Ctrl-C: {}",
            places.join(", ")
        ));
        self.sections.push(Section::new("later".to_owned(), Vec::new()));
        let began = Instant::now();
        while began.elapsed() < time {
            self.take()?;
        }
        Ok(())
    }

    /// The calls of a node, and of other kinds, from the end of a path until all has ended that has begun.
    fn calls_after(&mut self, node: NodeId, path: Vec<EdgeId>) -> Result<Vec<(NodeId, Term)>, Halt> {
        let mut skipped = path.len().saturating_sub(1);
        let (mut chooser, mut course) = (Chooser::new(0), Course::new(Goal::Repeat(path)));
        let mut calls = Vec::new();
        let mut state = Some(ROOT);
        while let Some(id) =
            state.map(|state| chooser.next(&mut self.graph, state, &mut course)).transpose()?.flatten()
        {
            let edge = &self.graph.edges[id];
            for effect in edge.effects.iter().filter(|_| skipped == 0) {
                if let Effect::Request(call) = effect
                    && (call.asker == node
                        || self.rules.first_of_kind(call.asker) != self.rules.first_of_kind(node))
                {
                    calls.push((self.rules.first_of_kind(call.service), call.request.clone()));
                }
            }
            skipped = skipped.saturating_sub(1);
            state = edge.target;
        }
        Ok(calls)
    }

    /// Waits until the processes have responded, and nothing new passes. If they `must_act`, something has to pass first.
    fn await_quiet(&mut self, mut must_act: bool) -> Result<(), Halt> {
        let began = Instant::now();
        let mut last = began;
        while began.elapsed() < self.options.patience && (must_act || last.elapsed() < QUIET_TIME) {
            let is_new = self.take()?;
            must_act &= !is_new;
            if is_new || self.rules.processes().any(|node| self.network.owes_response(node)) {
                last = Instant::now();
            }
        }
        Ok(())
    }

    /// Adds what passes in a moment. Returns whether a request had a new shape: a process that polls is never silent.
    fn take(&mut self) -> Result<bool, Halt> {
        self.network.pump(TICK, || "recording".to_owned())?;
        let (hub, Some(section)) = (&mut self.network.hub, self.sections.last_mut()) else {
            return Ok(false);
        };
        for response in hub.sightings.extract_if(.., |it| matches!(it.what, Seen::Response { .. })) {
            section.add_response(self.rules, &response);
        }
        Ok(hub.passed.drain(..).filter(|passed| section.add_exchange(self.rules, passed)).count() > 0)
    }
}
