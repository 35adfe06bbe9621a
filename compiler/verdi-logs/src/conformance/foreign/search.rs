//! The search for a run that explains the lines.
//!
//! It is best-first: each explained line is a gain, and each hidden step a cost. Without hidden steps, that
//! is a depth-first search. With them, the fewest are tried first, and an earlier choice is revised before
//! their number at one line grows without end. Only alternatives that are [too old](WINDOW) are ever dropped.

use super::lines::{Lines, MappedLine, Place};
use super::run::Run;
use super::state::Successor;
use super::steps::{Findings, Miss, Skipped, Stepper};
use rustc_hash::FxHashMap;
use std::collections::{BTreeSet, BinaryHeap};
use std::rc::Rc;
use std::time::Instant;
use verdi_core::RuleId;
use verdi_driver::Reporter;
use verdi_explore::Stats;
use verdi_hir::hir::{Hole, LogRole, Pattern, PatternKind, Ty};
use verdi_machine::{Exhausted, Meter};

/// How many hidden steps an explained line makes up for.
const LINE_GAIN: i64 = 4;

/// So many lines back, a choice can still be revised.
pub(super) const WINDOW: u64 = 10_000;

/// The most states that are made without explaining a further line.
pub(super) const STALL_MAX: u64 = 300_000;

/// A state that has been reached.
struct Link {
    successor: Successor,
    /// The position of the link before it. The first link is its own parent.
    parent: usize,
    /// The line that it explains; `None` after a hidden step.
    place: Option<Place>,
    /// For each file, the number of mapped lines that are explained.
    positions: Vec<u64>,
    hidden: i64,
}

/// What is still to be tried from a link. The greatest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    gain: i64,
    serial: u64,
    link: usize,
    what: Next,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Next {
    Hidden,
    Line,
    /// The next lines without shortcuts: with all twins, and in every order of the logs.
    EveryLine,
}

/// The tasks that make up for shortcuts. They are needed only if an assumption of these turns out to be
/// false.
#[derive(Default)]
struct Postponed {
    tasks: Vec<Task>,
    /// What the shortcuts have assumed: the number of named nodes, and whether logs can go ahead of others.
    assumed: (usize, bool),
    /// Whether some tasks were dropped, because they were too old.
    is_cut: bool,
}

/// How a search has ended.
pub(super) enum End {
    Explained,
    /// Nothing is left to try.
    Exhausted,
    /// Too many states have explained no further line.
    Stalled,
    Stopped(Exhausted),
}

/// What a search has found.
pub(super) struct Outcome<'a> {
    pub(super) stepper: &'a Stepper<'a>,
    pub(super) lines: Lines<'a>,
    /// The run up to the furthest line that was explained.
    pub(super) run: Run<'a>,
    /// Why it has got no further, and the line that this is about.
    pub(super) stuck: Option<(Option<Miss>, Rc<MappedLine<'a>>)>,
    /// The values that were searched only among samples.
    pub(super) sampled: BTreeSet<String>,
    /// Whether alternatives were dropped.
    pub(super) is_cut: bool,
    /// Whether the lines may allow other runs.
    pub(super) has_alternatives: bool,
}

pub(super) struct Search<'a> {
    outcome: Outcome<'a>,
    hiding_rules: Vec<RuleId>,
    /// Whether nodes affect each other only through packets.
    are_nodes_independent: bool,
    /// A parent comes before its children. The first link is the end of the run that is certain.
    links: Vec<Link>,
    tasks: BinaryHeap<Task>,
    postponed: Postponed,
    /// The fingerprint of each state, with the number of lines that it explains.
    visited: FxHashMap<u128, u64>,
    /// The first link that explains the most lines.
    best: usize,
    /// Whether some state may have had hidden steps.
    has_hidden_steps: bool,
    serial: u64,
    /// The number of states since `best`.
    stalled: u64,
}

impl Link {
    fn progress(&self) -> u64 {
        self.positions.iter().sum()
    }
}

impl<'a> Search<'a> {
    pub(super) fn new(stepper: &'a Stepper<'a>, lines: Lines<'a>, mut run: Run<'a>) -> anyhow::Result<Self> {
        let successor = Successor { state: stepper.first_state()?, choices: Vec::new(), has_effect: false };
        run.extend(&successor, None);
        let first =
            Link { successor, parent: 0, place: None, positions: vec![0; lines.file_count()], hidden: 0 };
        let outcome = Outcome {
            stepper,
            lines,
            run,
            stuck: None,
            sampled: BTreeSet::new(),
            is_cut: false,
            has_alternatives: false,
        };
        let mut search = Self {
            outcome,
            hiding_rules: stepper.hiding_rules(),
            are_nodes_independent: stepper.are_nodes_independent(),
            links: vec![first],
            tasks: BinaryHeap::new(),
            postponed: Postponed::default(),
            visited: FxHashMap::default(),
            best: 0,
            has_hidden_steps: false,
            serial: 0,
            stalled: 0,
        };
        search.plan(0);
        Ok(search)
    }

    pub(super) fn go(&mut self, meter: &Meter, reporter: &mut dyn Reporter) -> anyhow::Result<End> {
        let started = Instant::now();
        for round in 1_u64.. {
            self.resume_postponed();
            let Some(task) = self.tasks.pop() else { break };
            if task.what == Next::Hidden {
                self.try_hidden(task.link);
            } else if self.try_lines(task)? {
                self.best = task.link;
                return Ok(End::Explained);
            }
            self.settle();

            if round.is_multiple_of(256) {
                let transitions = self.links[self.best].progress().into();
                reporter.progress(
                    "lines",
                    &Stats { transitions, elapsed: started.elapsed(), ..Stats::default() },
                );
            }
            if let Err(limit) = meter.poll() {
                return Ok(End::Stopped(limit));
            }
            if self.stalled > STALL_MAX {
                return Ok(End::Stalled);
            }
        }
        Ok(End::Exhausted)
    }

    pub(super) fn finish(mut self) -> Outcome<'a> {
        self.extend_run(self.best);
        self.outcome
    }

    fn task(&mut self, link: usize, what: Next) -> Task {
        let own = &self.links[link];
        self.serial += 1;
        let gain = LINE_GAIN * own.progress() as i64 - own.hidden - i64::from(what == Next::Hidden);
        Task { gain, serial: self.serial, link, what }
    }

    /// Adds the tasks of a new link.
    fn plan(&mut self, link: usize) {
        let stepper = self.outcome.stepper;
        let state = &self.links[link].successor.state;
        let has_started = stepper.machine.has_started(&state.world);
        if stepper.may_hide(state, &self.hiding_rules) {
            self.outcome.has_alternatives = true;
            self.has_hidden_steps = true;
            let task = self.task(link, Next::Hidden);
            self.tasks.push(task);
        }
        if has_started {
            let task = self.task(link, Next::Line);
            self.tasks.push(task);
        }
    }

    fn resume_postponed(&mut self) {
        let known = (self.outcome.lines.tally.named.len(), self.are_logs_independent());
        if std::mem::replace(&mut self.postponed.assumed, known) != known {
            self.tasks.extend(self.postponed.tasks.drain(..));
            self.outcome.is_cut |= self.postponed.is_cut;
        }
    }

    /// Whether a closed line that can be taken need not wait for those of other logs. Steps of different
    /// nodes commute unless one receives what the other sends, and a closed line has found what it receives.
    /// But another log could enable a hidden step that has to come first.
    fn are_logs_independent(&self) -> bool {
        let lines = &self.outcome.lines;
        lines.file_count() > 1
            && self.are_nodes_independent
            && !self.has_hidden_steps
            && !lines.tally.share_writers
    }

    fn try_hidden(&mut self, link: usize) {
        let findings = &mut Findings::default();
        let state = &self.links[link].successor.state;
        let successors = self.outcome.stepper.after_hidden(state, &self.hiding_rules, findings);
        self.outcome.sampled.append(&mut findings.sampled);
        for successor in successors.into_iter().rev() {
            self.add(link, successor, None, true);
        }
    }

    /// Tries the next line of each log. Returns whether all logs are at their ends.
    fn try_lines(&mut self, Task { link, what, .. }: Task) -> anyhow::Result<bool> {
        let positions = self.links[link].positions.clone();
        let mut next = Vec::new();
        for (file, position) in positions.iter().enumerate() {
            next.extend(self.outcome.lines.get(file, *position)?);
        }
        if next.is_empty() {
            return Ok(true);
        }
        // The logs take turns.
        next.sort_by_key(|line| positions[line.place.0]);

        self.resume_postponed();
        let stepper = self.outcome.stepper;
        let state = &self.links[link].successor.state;
        let named = &self.outcome.lines.tally.named;
        let skipped = if what == Next::Line {
            stepper.twins.skipped(stepper.program(), state, named)
        } else {
            Skipped::default()
        };

        let may_go_ahead = what == Next::Line && next.len() > 1 && self.are_logs_independent();
        let mut has_gone_ahead = false;
        let mut findings = Findings::default();
        let mut found: Vec<(Place, Successor)> = Vec::new();
        for line in &next {
            let successors = stepper.after_line(state, line, &skipped, &mut findings);
            has_gone_ahead = may_go_ahead && !successors.is_empty() && is_closed(line);
            if has_gone_ahead {
                found.clear();
            }
            found.extend(successors.into_iter().map(|successor| (line.place, successor)));
            if has_gone_ahead {
                break;
            }
        }

        self.outcome.sampled.append(&mut findings.sampled);
        if found.is_empty() && self.links[link].progress() == self.links[self.best].progress() {
            self.note_miss(findings.nearest, &next);
        }
        if has_gone_ahead || !skipped.writers.is_empty() && next.iter().any(|line| !is_closed(line)) {
            let task = self.task(link, Next::EveryLine);
            self.postponed.tasks.push(task);
            self.outcome.has_alternatives = true;
        }

        let branches = found.len() > 1;
        self.outcome.has_alternatives |= branches || next.len() > 1;
        for (place, successor) in found.into_iter().rev() {
            self.add(link, successor, Some(place), branches);
        }
        Ok(false)
    }

    fn note_miss(&mut self, miss: Option<Miss>, next: &[Rc<MappedLine<'a>>]) {
        let rank = |miss: &Option<Miss>| miss.as_ref().map(|it| (!it.is_waiting, it.closeness));
        if self.outcome.stuck.as_ref().is_none_or(|(known, _)| rank(known) < rank(&miss)) {
            let line = next.iter().find(|line| miss.as_ref().is_some_and(|it| it.place == line.place));
            self.outcome.stuck = Some((miss, Rc::clone(line.unwrap_or(&next[0]))));
        }
    }

    /// Adds a state, unless it is known. While the search has never had a choice, none can be.
    fn add(&mut self, parent: usize, successor: Successor, place: Option<Place>, has_siblings: bool) {
        let mut positions = self.links[parent].positions.clone();
        place.iter().for_each(|(file, _)| positions[*file] += 1);
        let hidden = self.links[parent].hidden + i64::from(place.is_none());
        let link = Link { successor, parent, place, positions, hidden };

        if has_siblings || !self.tasks.is_empty() || self.links.len() > 1 {
            let fingerprint = link.successor.state.fingerprint(&link.positions);
            if self.visited.insert(fingerprint, link.progress()).is_some() {
                return;
            }
        }

        self.stalled += 1;
        if link.progress() > self.links[self.best].progress() {
            self.best = self.links.len();
            self.stalled = 0;
            self.outcome.stuck = None;
        }
        self.links.push(link);
        self.plan(self.links.len() - 1);
    }

    /// Passes on the start of the run, if nothing else is left to try or the alternatives are too old.
    fn settle(&mut self) {
        let progress = self.links[self.best].progress();
        let is_only = |task: &Task| task.link == self.best && task.what == Next::Line;
        if self.tasks.len() == 1 && self.tasks.iter().all(is_only) && self.postponed.tasks.is_empty() {
            self.restart_at(self.best);
        } else if progress >= self.links[0].progress() + 2 * WINDOW {
            let mut anchor = self.best;
            while self.links[anchor].progress() + WINDOW > progress {
                anchor = self.links[anchor].parent;
            }
            self.restart_at(anchor);
        }
    }

    /// Adds the links up to one to the run.
    fn extend_run(&mut self, last: usize) {
        let chain = std::iter::successors(Some(last), |at| Some(self.links[*at].parent));
        for at in Vec::from_iter(chain.take_while(|at| *at != 0)).into_iter().rev() {
            let link = &self.links[at];
            self.outcome.run.extend(&link.successor, link.place.map(|it| self.outcome.lines.place_text(it)));
        }
    }

    /// Makes a link the first, and drops all that does not follow from it.
    fn restart_at(&mut self, anchor: usize) {
        self.extend_run(anchor);
        let mut moved: Vec<Option<usize>> = Vec::new();
        for (at, mut link) in std::mem::take(&mut self.links).into_iter().enumerate() {
            let parent = if at == anchor { Some(0) } else { moved.get(link.parent).copied().flatten() };
            moved.push(parent.map(|_| self.links.len()));
            if let Some(parent) = parent {
                link.parent = parent;
                self.links.push(link);
            }
        }

        let counts = [self.tasks.len(), self.postponed.tasks.len()];
        let kept = |task: Task| Some(Task { link: moved[task.link]?, ..task });
        self.tasks = self.tasks.drain().filter_map(kept).collect();
        self.postponed.tasks = self.postponed.tasks.drain(..).filter_map(kept).collect();
        self.outcome.is_cut |= self.tasks.len() < counts[0];
        self.postponed.is_cut |= self.postponed.tasks.len() < counts[1];

        self.best = moved[self.best].unwrap_or_default();
        let progress = self.links[0].progress();
        self.visited.retain(|_, explained| *explained >= progress);
        self.visited.shrink_to(2 * self.visited.len());
        self.outcome.lines.drop_before(&self.links[0].positions);
    }
}

/// Whether a line leaves open neither its node nor which message it receives.
fn is_closed(line: &MappedLine<'_>) -> bool {
    let [reading] = &line.readings[..] else { return false };
    // All nodes share the generated names.
    if reading.evidence().flat_map(|it| &it.captures).any(|it| matches!(it.hole, Hole::Generated(..))) {
        return false;
    }

    let Some(step) =
        reading.step.as_ref().filter(|it| matches!(it.rule.role, LogRole::Message | LogRole::Call))
    else {
        return reading.nodes.len() == 1;
    };

    // A number may be only the size of a collection.
    let is_told = |pattern: &Pattern| match pattern.kind {
        PatternKind::Bind(local) => {
            step.captures.iter().any(|it| it.hole == Hole::Variable(local))
                && !matches!(pattern.ty, Ty::List(_) | Ty::Set(_) | Ty::Map(..))
        }
        PatternKind::Int(_) | PatternKind::Bool(_) | PatternKind::Str(_) => true,
        _ => false,
    };
    reading.nodes.len() == 1
        && step.rule.role == LogRole::Message
        && step.captures.iter().any(|it| it.hole == Hole::Sender)
        && step.rule.source.fields.iter().all(is_told)
}
