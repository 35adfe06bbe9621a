//! `--record`: sends each input, and holds nothing. What passes becomes a whole model if there is only an
//! outline, and otherwise draft rules for the user's model.

mod answers;
mod drafts;
mod masks;
mod model;
mod names;
mod outline;
mod scripts;
mod section;
mod statements;
mod template;
mod text;
mod tokens;

use crate::chooser::calls_after;
use crate::drive::failure;
use crate::lines::fill::Filled;
use crate::model::{Action, Call, Edge, EdgeId, Graph, ROOT};
use crate::network::{Network, Restart, Seen, TICK};
use crate::options::DriveOptions;
use crate::rules::{NodeId, Rules};
use crate::subject::Subject;
use crate::watch::{DriveReporter, Halt, Watch};
use outline::{Outline, Request};
use section::Section;
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};
use verdi_driver::Error;
use verdi_hir::hir::{LineRule, Piece};
use verdi_lines::term::Term;

/// Each request is sent so often, since the second often takes another branch.
const ROUNDS: usize = 2;

/// A process has done its work when nothing has passed for so long.
const QUIET_TIME: Duration = Duration::from_millis(300);

/// The quiet time if there is a worker. No response shows when a worker is done.
const WORKER_QUIET_TIME: Duration = Duration::from_millis(1500);

/// How long a worker may pause in its startup, before it waits for work.
const STARTUP_PAUSE_MAX: Duration = Duration::from_secs(4);

/// How long a recording waits for the rest of an answer. A longer stream is recorded where it ends.
const STREAM_WAIT_MAX: Duration = Duration::from_secs(3);

/// The most transitions that are searched for an input. The model may have no bounds yet.
const TRANSITIONS_MAX: usize = 20_000;

struct Recording<'a, 'w> {
    graph: Graph<'a, 'w>,
    network: Network<'a, 'w>,
    rules: &'a Rules,
    options: &'a DriveOptions,
    sections: Vec<Section>,
    /// The position of the section to which what passes is added.
    current: usize,
    /// The requests of `start` and of inputs, by their sections.
    requests: BTreeMap<usize, Request>,
    /// Since when it waits for the rest of an answer, before it adds what has passed.
    waits_since: Option<Instant>,
}

/// The result of a recording.
pub struct Recorded {
    /// The model, or the draft rules.
    pub text: String,
    /// Why a database is not as it was before the recording.
    pub restore_error: Option<anyhow::Error>,
}

/// Runs the program of a check, and returns what it has sent as a model or as draft rules.
///
/// # Errors
/// The check cannot be driven, or a process or server is unusable.
pub fn record(
    subject: Subject<'_>,
    options: &DriveOptions,
    reporter: &mut dyn DriveReporter,
) -> Result<Recorded, Error> {
    let instance = subject.instance(options)?;
    let (watch, rules) = (Watch::new(reporter, None), &instance.rules);
    let network = Network::open(rules, subject.folder(), options, &watch)?;
    let mut recording = Recording {
        graph: instance.graph(Vec::new(), &watch),
        network,
        rules,
        options,
        sections: Vec::new(),
        current: 0,
        requests: BTreeMap::new(),
        waits_since: None,
    };
    // The requests that the user sends belong to no input.
    let outline = Outline::of(subject).filter(|_| options.time.is_none());
    let made = recording.make(outline.is_some());
    match recording.network.hub.tls_error().map_or(made, |error| Err(error.into())) {
        Err(Halt::Failed(error)) => Err(failure(&error, &[], &recording.network.outputs()).into()),
        _ => {
            for warning in recording.network.warnings() {
                watch.advise(&warning);
            }
            let restore_error = recording.network.close().err();
            let model = outline.and_then(|it| it.completed(&recording.sections, &recording.requests, rules));
            Ok(Recorded {
                text: model.unwrap_or_else(|| text::render(&recording.sections, rules)),
                restore_error,
            })
        }
    }
}

/// A request with 1 for each variable.
fn sample(rules: &Rules, node: NodeId, line: &[Piece]) -> Filled {
    Filled::new(line, |hole| rules.scope(node).value(hole).unwrap_or(Term::Int(1)))
}

impl Recording<'_, '_> {
    fn make(&mut self, is_for_model: bool) -> Result<(), Halt> {
        let rules = self.rules;
        let self_starting = self.self_starting()?;
        self.network.reset(&Restart { stale: Vec::new(), self_starting: self_starting.clone() })?;
        self_starting.iter().try_for_each(|node| self.network.start(*node, true))?;
        let expected =
            self_starting.first().map_or(Ok(Vec::new()), |node| self.calls_after(*node, Vec::new()))?;
        self.open(Section::new("without a request".to_owned(), None, expected));
        self.await_quiet(&self_starting)?;

        if is_for_model {
            return self.send_for_model();
        }
        for node in rules.processes().filter(|node| rules.first_of_kind(*node) == *node) {
            let mapped = &rules.nodes[node].mapped;
            if let Some(start) = &mapped.start {
                self.send(node, &rules.scope(node).fill(start), Some(Vec::new()))?;
            }
            for rule in &mapped.inputs {
                self.send_input(node, rule)?;
            }
            for (_, request) in &mapped.timeouts {
                self.send(node, &rules.scope(node).fill(request), None)?;
            }
        }
        self.options.time.map_or(Ok(()), |time| self.listen(time))
    }

    /// Records each request as the checks of a model send it: twice, with the first data, in processes that
    /// have served it before. A request may need what an earlier one has made, so all are also sent in turn.
    fn send_for_model(&mut self) -> Result<(), Halt> {
        let rules = self.rules;
        let mut all = Vec::new();
        for node in rules.processes().filter(|node| rules.first_of_kind(*node) == *node) {
            let mapped = &rules.nodes[node].mapped;
            let inputs = mapped.inputs.iter().map(|rule| (Some(rule.name.to_string()), &rule.line));
            for (input, line) in mapped.start.iter().map(|line| (None, line)).chain(inputs) {
                self.open(Section::after(&sample(rules, node, line), Vec::new()));
                self.requests.insert(self.current, (node, input));
                all.push((self.current, node, line));
            }
        }

        // A second start shows the values that belong to one process, such as its id.
        self.warm_up(&all)?;
        let stale = rules.processes().filter(|node| rules.nodes[*node].listens()).collect();
        self.network.reset(&Restart { stale, self_starting: Vec::new() })?;
        self.warm_up(&all)?;

        for (section, node, line) in all.iter().copied() {
            self.send_rounds(section, node, &sample(rules, node, line), ROUNDS)?;
        }
        for (section, node, line) in all.into_iter().skip(1) {
            self.network.reset(&Restart::default())?;
            self.send_rounds(section, node, &sample(rules, node, line), ROUNDS)?;
        }
        Ok(())
    }

    /// Sends each request once to each process of its kind. A request has its section and the first of these.
    fn warm_up(&mut self, requests: &[(usize, NodeId, &Vec<Piece>)]) -> Result<(), Halt> {
        let rules = self.rules;
        for (section, first, line) in requests.iter().copied() {
            for node in rules.processes().filter(|node| rules.first_of_kind(*node) == first) {
                self.send_rounds(section, node, &sample(rules, node, line), 1)?;
                self.sections[section].cold_rounds += 1;
                self.network.reset(&Restart::default())?;
            }
        }
        Ok(())
    }

    fn open(&mut self, section: Section) {
        self.current = self.sections.len();
        self.sections.push(section);
    }

    /// The processes that act as soon as they run. If the model has no calls yet, all workers count.
    fn self_starting(&mut self) -> Result<Vec<NodeId>, Halt> {
        if self.graph.machine.program().calls.is_some() {
            return self.graph.self_starting();
        }
        Ok(self.rules.processes().filter(|node| !self.rules.nodes[*node].listens()).collect())
    }

    /// Records an input with the first values that the model handles, or else with 1 for each variable.
    fn send_input(&mut self, node: NodeId, rule: &LineRule) -> Result<(), Halt> {
        let rules = self.rules;
        let scope = |edge: &Edge| match &edge.action {
            Action::Input { node: at, input, .. } if *at == node => rules.bind(node, rule, input),
            _ => None,
        };
        let searched = Cell::new(0);
        let is_last = |_: EdgeId, edge: &Edge| {
            searched.set(searched.get() + 1);
            searched.get() > TRANSITIONS_MAX || scope(edge).is_some()
        };
        let path = self.graph.path(ROOT, is_last, &BTreeSet::new())?;

        let found = path.iter().flatten().next_back().and_then(|id| scope(&self.graph.edges[*id]));
        if let Some(scope) = found {
            return self.send(node, &scope.fill(&rule.line), path);
        }
        self.send(node, &sample(rules, node, &rule.line), None)
    }

    /// Records what follows a request. `path` leads to it in the model.
    fn send(&mut self, node: NodeId, request: &Filled, path: Option<Vec<EdgeId>>) -> Result<(), Halt> {
        let expected = path.map_or(Ok(Vec::new()), |path| self.calls_after(node, path))?;
        self.open(Section::after(request, expected));
        self.send_rounds(self.current, node, request, ROUNDS)
    }

    fn send_rounds(
        &mut self,
        section: usize,
        node: NodeId,
        request: &Filled,
        rounds: usize,
    ) -> Result<(), Halt> {
        self.current = section;
        for _ in 0..rounds {
            self.sections[section].begin_round();
            self.network.stimulate(node, request, None)?;
            self.await_quiet(&[])?;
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
        self.open(Section::new("later".to_owned(), None, Vec::new()));
        let began = Instant::now();
        while began.elapsed() < time || self.waits_since.is_some() {
            self.take()?;
        }
        Ok(())
    }

    /// The calls of a node, and of other kinds, from the end of a path until all has ended that has begun.
    fn calls_after(&mut self, node: NodeId, path: Vec<EdgeId>) -> Result<Vec<Call>, Halt> {
        let first = |node: NodeId| self.rules.first_of_kind(node);
        let mut calls = calls_after(&mut self.graph, path)?;
        calls.retain(|call| call.asker == node || first(call.asker) != first(node));
        Ok(calls)
    }

    /// Waits until the processes have responded, all `starting` ones have acted, and nothing new passes.
    fn await_quiet(&mut self, starting: &[NodeId]) -> Result<(), Halt> {
        let has_worker = self.rules.processes().any(|node| !self.rules.nodes[node].listens());
        let quiet_time = if has_worker { WORKER_QUIET_TIME } else { QUIET_TIME };

        let began = Instant::now();
        let mut last = began;
        let mut last_new = began;
        while began.elapsed() < self.options.patience && last.elapsed() < quiet_time
            || self.waits_since.is_some()
        {
            let is_new = self.take()?;
            if is_new {
                last_new = Instant::now();
            }
            let is_starting = starting.iter().any(|node| {
                !self.has_acted(*node) || last_new.elapsed() < STARTUP_PAUSE_MAX && !self.awaits_work(*node)
            });
            if is_new || is_starting || self.rules.processes().any(|node| self.network.owes_response(node)) {
                last = Instant::now();
            }
        }
        Ok(())
    }

    /// Whether a process is past its startup: it serves HTTP, waits for an answer, polls, or has ended.
    fn awaits_work(&self, node: NodeId) -> bool {
        let entries = self.sections.iter().flat_map(|section| &section.entries);
        let mut own = entries.filter(|entry| entry.sender == node).rev();
        let polls = own.next().zip(own.next()).is_some_and(|(last, before)| last.place == before.place);
        polls
            || self.rules.nodes[node].listens()
            || self.network.connections_of(node).iter().any(|connection| connection.pending.is_some())
            || self.network.has_ended(node)
    }

    /// Whether a process has sent a request, which may still wait for its answer, or has ended.
    fn has_acted(&self, node: NodeId) -> bool {
        self.sections.iter().flat_map(|section| &section.entries).any(|entry| entry.sender == node)
            || self.network.connections_of(node).iter().any(|connection| connection.pending.is_some())
            || self.network.has_ended(node)
    }

    /// Adds what passes in a moment. Returns whether a request had a new shape: a process that polls is never silent.
    fn take(&mut self) -> Result<bool, Halt> {
        self.network.pump(TICK, || "recording".to_owned())?;

        // A client may go on once it has the head of an answer. What it does then belongs after that call.
        let is_recent = |time: Instant| time.elapsed() < STREAM_WAIT_MAX;
        if self.network.latest_stream().is_some_and(is_recent) && self.waits_since.is_none_or(is_recent) {
            self.waits_since.get_or_insert_with(Instant::now);
            return Ok(false);
        }
        self.waits_since = None;
        self.network.hub.passed.make_contiguous().sort_by_key(|passed| passed.answered_at);

        let (hub, Some(section)) = (&mut self.network.hub, self.sections.get_mut(self.current)) else {
            return Ok(false);
        };

        // A response may repeat an id, so it comes after the exchange that has generated the id.
        let mut is_new = false;
        for passed in hub.passed.drain(..) {
            is_new |= section.add_exchange(self.rules, &passed);
        }
        for response in hub.sightings.extract_if(.., |it| matches!(it.what, Seen::Response { .. })) {
            section.add_response(self.rules, &response);
        }
        Ok(is_new)
    }
}
