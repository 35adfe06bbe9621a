//! The search for a run that explains some lines.
//!
//! It is best-first: each explained line is a gain, and each hidden step and each line out of turn is a cost.
//! Without those, it is a depth-first search. With them, the fewest are tried first, and an earlier choice is
//! revised before their number at one line grows without end. The costs decide only the order. Alternatives
//! are dropped only when they [fill the memory](WINDOW_BYTES).

mod blame;
mod course;
mod tree;

pub(super) use blame::Stuck;
pub(super) use course::Shift;

use super::keys::Part;
use super::lines::Lines;
use super::log::Log;
use super::run::{Run, Steps};
use super::state::{State, Successor};
use super::steps::{Doubts, Packets, Stepper};
use crate::conformance::ConformanceReport;
use crate::conformance::invariants::Invariants;
use crate::records::Place;
use blame::Blame;
use course::{Course, HIDDEN_COST, LINE_GAIN, OUT_OF_TURN_COST, REPEAT_COST, Turn};
use std::collections::BTreeSet;
use tree::{Link, Next, Tree};
use verdi_driver::session::Session;
use verdi_machine::Exhausted;

/// The older alternatives are dropped when all take so many bytes.
pub(super) const WINDOW_BYTES: usize = 256 << 20;

/// Besides its [patience](Goal::patience), a search may make so many states for each line that it has
/// explained, which lets it go back over a long log. It may compute so many steps for each state.
const STATES_PER_LINE: u64 = 10;
const STEPS_PER_STATE: u64 = 4;

/// What all searches of some logs share.
pub(super) struct Searcher<'a> {
    pub(super) session: &'a Session,
    pub(super) stepper: &'a Stepper<'a>,
    pub(super) log: &'a Log<'a>,
    /// The state in which a search begins.
    pub(super) first: State,
    /// See [`Log::clocks`].
    pub(super) clocks: Vec<usize>,
    pub(super) invariants: Invariants,
    /// Whether a node may have lines in two streams.
    pub(super) share_writers: bool,
    /// The number of lines of the keys that have been searched.
    pub(super) explained: usize,
    /// Is called often, with the number of lines that are explained.
    pub(super) poll: &'a mut dyn FnMut(usize) -> Result<(), Exhausted>,
}

#[derive(Clone, Copy)]
pub(super) struct Goal {
    /// The number of lines to explain, if not all.
    pub(super) lines: Option<usize>,
    /// Whether a world that breaks an invariant is a dead end.
    pub(super) avoids_violations: bool,
    /// Whether a step is one if a rule that should report it has matched no line.
    pub(super) avoids_silence: bool,
    /// Whether closed lines go first, whatever their timestamps are. That exhausts a search soonest.
    pub(super) ignores_times: bool,
    /// The most states that are made without a gain.
    pub(super) patience: u64,
    pub(super) keeps_run: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Explained,
    /// Nothing is left to try.
    Exhausted,
    /// So many states have brought no gain.
    Stalled(u64),
    Stopped(Exhausted),
}

/// What a search has found.
pub(super) struct Outcome {
    pub(super) end: End,
    /// The best run, and what the invariants say about it.
    pub(super) steps: Steps,
    pub(super) report: ConformanceReport,
    /// The number of its lines.
    pub(super) lines: usize,
    pub(super) shift: Shift,
    pub(super) own_shift: Shift,
    /// The state at its end.
    pub(super) last: State,
    /// Why it has got no further: the line to blame, and those of other streams.
    pub(super) stuck: Vec<Stuck>,
    /// For each stream, the most lines that some run explains.
    pub(super) reached: Vec<usize>,
    pub(super) doubts: Doubts,
    /// Whether alternatives were dropped.
    pub(super) is_cut: bool,
    /// Whether the lines may allow other runs.
    pub(super) has_alternatives: bool,
    pub(super) has_hidden_steps: bool,
}

/// What the lines and states so far have shown. A shortcut assumes that there is no more of it. If there is,
/// the search begins again with what it has learned.
#[derive(Default)]
struct Known {
    /// The nodes that some line tells from their twins.
    named: BTreeSet<u32>,
    has_hidden_steps: bool,
}

/// The counts at the last gain.
#[derive(Default)]
struct Stall {
    states: u64,
    bytes: usize,
    tried_before: u64,
}

struct Search<'s, 'a> {
    searcher: &'s mut Searcher<'a>,
    goal: Goal,
    known: &'s mut Known,
    lines: Lines<'s>,
    tree: Tree,
    run: Run<'a>,
    blame: Blame,
    stall: Stall,
    has_skipped_twins: bool,
    has_gone_ahead: bool,
    /// Whether a shortcut that was taken has turned out not to hold.
    is_refuted: bool,
    is_cut: bool,
    has_alternatives: bool,
}

impl Searcher<'_> {
    pub(super) fn search(&mut self, part: &Part, goal: Goal) -> anyhow::Result<Outcome> {
        let mut known = Known { has_hidden_steps: self.first.delivered.len() > 0, ..Known::default() };
        loop {
            let mut search = Search::new(self, part, goal, &mut known);
            let end = search.go()?;
            if let Some(outcome) = search.finish(end) {
                return Ok(outcome);
            }
        }
    }
}

impl<'s, 'a> Search<'s, 'a> {
    fn new(searcher: &'s mut Searcher<'a>, part: &'s Part, goal: Goal, known: &'s mut Known) -> Self {
        let streams = searcher.log.contents.len();
        let successor = Successor::at(searcher.first.clone());
        let is_dead_end =
            goal.avoids_violations && searcher.invariants.are_broken(None, &successor.state.world);
        let mut run = Run::new(searcher.session, searcher.stepper, searcher.log, goal.keeps_run);
        run.extend(&successor, None, None, &mut searcher.invariants);

        let first =
            Link { successor, parent: 0, place: None, course: Course::new(streams), is_dead_end, bytes: 0 };
        let mut search = Self {
            lines: Lines::new(&searcher.log.spool, part, streams),
            stall: Stall { tried_before: searcher.stepper.tried.get(), ..Stall::default() },
            searcher,
            goal,
            known,
            tree: Tree::new(first),
            run,
            blame: Blame::new(streams),
            has_skipped_twins: false,
            has_gone_ahead: false,
            is_refuted: false,
            is_cut: false,
            has_alternatives: false,
        };
        search.plan(0);
        search
    }

    /// `None` if the search has to begin again.
    fn go(&mut self) -> anyhow::Result<Option<End>> {
        while let Some((link, what)) = self.tree.next_task() {
            let turns = self.turns(link)?;
            let is_far_enough =
                self.goal.lines.is_some_and(|lines| self.tree.links[link].course.lines() >= lines);
            if what == Next::LinesInTurn && (turns.is_empty() || is_far_enough) {
                self.tree.best = link;
                return Ok(Some(End::Explained));
            }
            if self.is_refuted {
                break;
            }

            let best = self.tree.best;
            match what {
                Next::Hidden(packets) => self.try_hidden(link, packets, &turns),
                _ => self.try_lines(link, what, &turns),
            }
            self.settle(self.tree.best != best);

            let lines = self.tree.links[self.tree.best].course.lines();
            if let Err(limit) = (self.searcher.poll)(self.searcher.explained + lines) {
                return Ok(Some(End::Stopped(limit)));
            }
            if self.has_stalled(lines) {
                return Ok(Some(End::Stalled(self.stall.states)));
            }
        }
        Ok((!self.is_refuted).then_some(End::Exhausted))
    }

    fn finish(mut self, end: Option<End>) -> Option<Outcome> {
        self.extend_run(self.tree.best);
        let mut report = ConformanceReport::default();
        let steps = self.run.finish(&mut self.searcher.invariants, &mut report);
        let doubts = self.searcher.stepper.doubts.take();

        let end = end?;
        let Link { course, successor, .. } = &self.tree.links[self.tree.best];
        let is_stuck = match end {
            End::Explained => false,
            End::Stopped(_) => self.blame.is_stuck_at(course.score),
            End::Exhausted | End::Stalled(_) => true,
        };
        Some(Outcome {
            end,
            steps,
            report,
            lines: course.lines(),
            shift: course.shift,
            own_shift: course.own_shift,
            last: successor.state.clone(),
            has_hidden_steps: self.known.has_hidden_steps,
            reached: self.blame.reached.clone(),
            stuck: if is_stuck { self.blame.lines(end == End::Exhausted) } else { Vec::new() },
            doubts,
            is_cut: self.is_cut,
            has_alternatives: self.has_alternatives,
        })
    }

    fn has_stalled(&self, lines: usize) -> bool {
        let states_max = self.goal.patience + STATES_PER_LINE * lines as u64;
        let tried = self.searcher.stepper.tried.get() - self.stall.tried_before;
        self.stall.states > states_max
            || tried > STEPS_PER_STATE * states_max
            || self.stall.bytes > 2 * WINDOW_BYTES
    }

    /// Adds the tasks of a new link.
    fn plan(&mut self, link: usize) {
        let stepper = self.searcher.stepper;
        let Link { successor: Successor { state, .. }, is_dead_end: false, .. } = &self.tree.links[link]
        else {
            return;
        };
        let may_hide = stepper.may_hide(state);
        let has_started = stepper.machine.has_started(&state.world);
        let has_delivered = state.delivered.len() > 0;

        if may_hide {
            self.known.has_hidden_steps = true;
            self.is_refuted |= self.has_gone_ahead;
            self.has_alternatives = true;
            self.tree.plan(link, Next::Hidden(Packets::InFlight), HIDDEN_COST);
        }
        // A packet can arrive again without a line only if it has arrived without one before.
        if has_delivered && self.known.has_hidden_steps {
            self.tree.plan(link, Next::Hidden(Packets::Delivered), HIDDEN_COST + REPEAT_COST);
        }
        if has_started {
            self.tree.plan(link, Next::LinesInTurn, 0);
        }
    }

    /// The next line of each stream.
    fn turns(&mut self, link: usize) -> anyhow::Result<Vec<Turn<'s>>> {
        let stepper = self.searcher.stepper;
        let course = &self.tree.links[link].course;
        let named = self.known.named.len();
        let mut next = Vec::new();
        for (stream, position) in course.positions.iter().enumerate() {
            let line = self.lines.get(stream, *position, &mut |line| {
                self.known.named.extend(stepper.twins.named_in(line, stepper.rules));
            });
            next.extend(line?);
        }

        self.is_refuted |= self.has_skipped_twins && self.known.named.len() > named;
        Ok(course.turns(&next, (!self.goal.ignores_times).then_some(&self.searcher.clocks)))
    }

    fn try_hidden(&mut self, link: usize, packets: Packets, turns: &[Turn<'_>]) {
        let Link { successor, course, .. } = &self.tree.links[link];
        let times = [course.time_us, turns.first().and_then(|turn| turn.line.head.time_us)];
        let successors = self.searcher.stepper.after_hidden(&successor.state, packets, times);

        let cost = HIDDEN_COST + if packets == Packets::Delivered { REPEAT_COST } else { 0 };
        let course = course.clone().with_cost(cost);
        for successor in successors.into_iter().rev() {
            self.add(link, successor, None, course.clone(), true);
        }
    }

    fn try_lines(&mut self, link: usize, what: Next, turns: &[Turn<'_>]) {
        let stepper = self.searcher.stepper;
        let Link { successor: Successor { state, .. }, course, .. } = &self.tree.links[link];
        let skipped = stepper.twins.skipped(stepper.program(), state, &self.known.named);
        let is_repeat = what == Next::RepeatedReceipts;
        let packets = if is_repeat { Packets::Delivered } else { Packets::InFlight };

        let mut found = Vec::new();
        let mut misses = Vec::new();
        let mut is_enough = false;
        for turn in turns.iter().filter(|turn| is_repeat || turn.is_due() == (what == Next::LinesInTurn)) {
            let writer = stepper.writer_if_closed(state, &turn.line);
            self.has_skipped_twins |= writer.is_none() && !skipped.writers.is_empty();
            match stepper.after_line(state, &turn.line, &skipped, packets) {
                Ok(successors) => {
                    let next = course.after_line(turn).with_cost(if is_repeat { REPEAT_COST } else { 0 });
                    is_enough = writer.is_some_and(|node| turns.len() == 1 || self.may_go_ahead(node));
                    if is_enough && (self.goal.ignores_times || turn.line.head.time_us.is_none()) {
                        found.clear();
                    }
                    found.extend(successors.into_iter().map(|it| (it, turn.line.head.place, next.clone())));
                }
                Err(miss) => misses.push((turn, miss)),
            }
            if is_enough {
                break;
            }
        }

        for (turn, miss) in misses.iter().filter(|_| !is_repeat) {
            self.blame.note(course, &turn.line, miss, what == Next::LinesInTurn && found.is_empty());
        }
        self.has_gone_ahead |= is_enough && turns.len() > 1;
        self.has_alternatives |= found.len() > 1 || turns.len() > 1 || self.has_skipped_twins;
        if what == Next::LinesInTurn && !is_enough {
            self.plan_other_lines(link, turns);
        }

        let branches = found.len() > 1;
        for (successor, place, course) in found.into_iter().rev() {
            self.add(link, successor, Some(place), course, branches);
        }
    }

    /// Whether a [closed line](Stepper::writer_if_closed) of a node need not wait for other streams.
    fn may_go_ahead(&self, node: u32) -> bool {
        self.searcher.stepper.shortcuts.is_some()
            && !self.known.has_hidden_steps
            && !self.searcher.share_writers
            && !(self.goal.avoids_violations && self.searcher.invariants.see_order_of(node))
    }

    /// Adds the tasks for the lines after a link that are not tried first.
    fn plan_other_lines(&mut self, link: usize, turns: &[Turn<'_>]) {
        if turns.iter().any(|turn| !turn.is_due()) {
            self.tree.plan(link, Next::LinesOutOfTurn, OUT_OF_TURN_COST - LINE_GAIN);
        }

        let has_receipt = turns.iter().flat_map(|turn| &turn.line.readings).any(|it| it.is_receipt());
        if has_receipt && self.tree.links[link].successor.state.delivered.len() > 0 {
            self.has_alternatives = true;
            self.tree.plan(link, Next::RepeatedReceipts, REPEAT_COST);
        }
    }

    /// Adds a state, unless it is known.
    fn add(
        &mut self,
        parent: usize,
        successor: Successor,
        place: Option<Place>,
        course: Course,
        has_siblings: bool,
    ) {
        let state = &successor.state;
        if has_siblings || !self.tree.is_straight() {
            let fingerprint =
                self.searcher.stepper.fingerprint(state, &course.positions, self.goal.avoids_violations);
            if !self.tree.visit(fingerprint, &course) {
                return;
            }
        }

        let before = &self.tree.links[parent].successor.state;
        let worlds = || successor.passed.iter().chain([&state.world]);
        let has_started = self.searcher.stepper.machine.has_started(&before.world);
        let is_silent =
            self.goal.avoids_silence && !self.searcher.stepper.silent_rules(Some(before), state).is_empty();
        let is_dead_end = is_silent
            || self.goal.avoids_violations
                && worlds().any(|world| {
                    self.searcher.invariants.are_broken(has_started.then_some(&before.world), world)
                });

        let bytes = state.own_bytes(before);
        self.stall.states += 1;
        self.stall.bytes += bytes;
        self.blame.reach(&course);
        let link = self.tree.add(Link { successor, parent, place, course, is_dead_end, bytes });
        self.plan(link);
    }

    /// Passes on the start of the run, if nothing else is left to try or the alternatives fill the memory.
    fn settle(&mut self, has_gained: bool) {
        if has_gained {
            self.stall = Stall { tried_before: self.searcher.stepper.tried.get(), ..Stall::default() };
        }

        let anchor = if self.tree.has_only_best() {
            Some(self.tree.best)
        } else if has_gained && self.tree.bytes > WINDOW_BYTES {
            self.tree.path_to(self.tree.best).into_iter().find(|at| 2 * at >= self.tree.links.len())
        } else {
            None
        };
        if let Some(anchor) = anchor {
            self.extend_run(anchor);
            self.is_cut |= self.tree.restart_at(anchor);
            self.lines.drop_before(&self.tree.links[0].course.positions);
        }
    }

    /// Adds the links up to one to the run.
    fn extend_run(&mut self, last: usize) {
        for at in self.tree.path_to(last) {
            let link = &self.tree.links[at];
            self.run.extend(&link.successor, link.place, link.course.time_us, &mut self.searcher.invariants);
        }
    }
}
