//! The search for an order of calls.

use super::timeline::{BEGIN, Moment, Timeline};
use super::visited::VisitedSets;
use super::{Call, DeadEnd, Effect, GivenUp, LinearizeBudget, Specification};

/// The number of returns that a search looks ahead.
const AHEAD: usize = 256;

/// A call in the current order.
#[derive(Clone, Copy)]
struct PlacedCall {
    call: usize,
    how: Placement,
}

#[derive(Clone, Copy, PartialEq)]
enum Placement {
    /// It follows all calls before it.
    Next,
    /// It comes right before the last call that overwrote the state, which hides it.
    Hidden,
}

/// A decision of the search, with the reads that it made possible, and the state of the search before it.
struct Step {
    placed: usize,
    choices: usize,
    state: u32,
    fence: Moment,
}

pub(super) struct OrderSearch<'s, S> {
    calls: &'s [Call],
    timeline: Timeline,
    spec: &'s mut S,
    /// See [`super::sources::sources`].
    sources: &'s [Vec<usize>],
    state: u32,
    /// A call that was invoked before this moment may be hidden by the last one that overwrote the state.
    fence: Moment,
    placed: Vec<PlacedCall>,
    steps: Vec<Step>,
    /// The candidates that are still to be tried, for each step and for the current point; the best one is
    /// last.
    choices: Vec<PlacedCall>,
    /// Where the current candidates begin.
    from: usize,
    pub(super) visited: VisitedSets,
    /// The last return that the order has to get past.
    goal: Moment,
    /// The latest return that some order did not get past.
    blamed: Moment,
}

/// How the search for an order ended.
pub(super) enum SearchEnd {
    /// There is an order.
    Found,
    /// No order gets past this return.
    NoOrder(Moment),
    GivenUp(GivenUp),
}

impl<'s, S: Specification> OrderSearch<'s, S> {
    pub(super) fn new(calls: &'s [Call], spec: &'s mut S, sources: &'s [Vec<usize>], goal: Moment) -> Self {
        let state = spec.initial();
        Self {
            calls,
            timeline: Timeline::new(calls),
            spec,
            sources,
            state,
            fence: BEGIN,
            placed: Vec::new(),
            steps: Vec::new(),
            choices: Vec::new(),
            from: 0,
            visited: VisitedSets::new(calls),
            goal,
            blamed: BEGIN,
        }
    }

    pub(super) fn run(&mut self, budget: &mut LinearizeBudget<'_>) -> SearchEnd {
        self.read();
        if self.is_hopeless(usize::MAX) {
            return SearchEnd::NoOrder(self.blamed);
        }
        self.choose();
        while let Some((end, _)) = self.timeline.first_return().filter(|(end, _)| *end <= self.goal) {
            if (budget.stop)() {
                return SearchEnd::GivenUp(GivenUp::Stopped);
            }
            if self.visited.len() >= budget.remembered_max {
                return SearchEnd::GivenUp(GivenUp::Memory);
            }
            if self.choices.len() > self.from {
                if self.take() {
                    self.choose();
                }
                continue;
            }
            self.blamed = self.blamed.max(end);
            if !self.back() {
                return SearchEnd::NoOrder(self.blamed);
            }
        }
        SearchEnd::Found
    }

    fn effect(&self, call: usize) -> Effect {
        self.spec.effect(self.calls[call].operation)
    }

    fn after(&mut self, state: u32, call: usize) -> Option<u32> {
        self.spec.apply(state, self.calls[call].operation)
    }

    /// Whether a call follows one that is not taken yet.
    fn has_to_wait(&self, call: usize) -> bool {
        self.calls[call].follows && !self.timeline.is_lifted(call - 1)
    }

    /// Takes all calls that only read and whose answers agree.
    fn read(&mut self) {
        loop {
            let (timeline, spec, calls, state) = (&self.timeline, &mut *self.spec, self.calls, self.state);
            let reads = |call: &usize| {
                let operation = calls[*call].operation;
                spec.effect(operation) == Effect::Reads && spec.apply(state, operation).is_some()
            };
            let Some(call) = timeline.returning().find(reads) else { break };
            self.lift(PlacedCall { call, how: Placement::Next });
        }
    }

    fn lift(&mut self, placed: PlacedCall) {
        self.timeline.lift(placed.call);
        self.visited.flip(placed.call);
        self.placed.push(placed);
    }

    /// Finds the calls that can be next.
    fn choose(&mut self) {
        self.from = self.choices.len();
        let Some((end, first)) = self.timeline.first_return() else { return };
        let last = self.placed.last().filter(|last| last.how == Placement::Next).map(|last| last.call);
        let is_unseen = self.fence == end && last.is_some_and(|last| self.effect(last) == Effect::Overwrites);
        let can_hide_more = self
            .timeline
            .returning()
            .any(|call| self.effect(call) == Effect::Overwrites && self.timeline.invoked(call) >= self.fence);
        // The state without the last call, if that call never returned and hides nothing.
        let is_open = |call: &usize| self.calls[*call].returned.is_none();
        let without = last.filter(|last| is_open(last) && self.effect(*last) != Effect::Overwrites);
        let without = without.and(self.steps.last()).map(|step| step.state);
        let mut found = Vec::new();
        for call in self.timeline.returning().chain(self.timeline.open(end)).collect::<Vec<_>>() {
            let effect = self.effect(call);
            if effect == Effect::Reads || is_unseen && effect == Effect::Overwrites || self.has_to_wait(call)
            {
                continue;
            }
            let Some(after) = self.after(self.state, call) else { continue };
            let hides = can_hide_more && effect == Effect::Overwrites;
            let is_idle = after == self.state && self.calls[call].returned.is_none() && !hides;
            if is_idle || without.is_some_and(|without| self.after(without, call) == Some(after)) {
                continue;
            }
            let helps = call == first || self.after(after, first).is_some();
            let returned = self.calls[call].returned.unwrap_or(u64::MAX);
            found.push((self.calls[call].operation, returned, (call != first, !helps, returned, call)));
        }
        found.sort_unstable();
        found.dedup_by_key(|(operation, ..)| *operation);
        found.sort_unstable_by_key(|(.., rank)| std::cmp::Reverse(*rank));
        self.choices
            .extend(found.iter().map(|(.., (.., call))| PlacedCall { call: *call, how: Placement::Next }));
        let can_hide = self.timeline.invoked(first) < self.fence && self.effect(first) == Effect::Overwrites;
        if can_hide && self.after(self.state, first).is_some() {
            self.choices.push(PlacedCall { call: first, how: Placement::Hidden });
        }
    }

    /// Takes the best candidate; `false` if that leads to a known set of calls.
    fn take(&mut self) -> bool {
        let Some(choice) = self.choices.pop() else { return false };
        let after = match choice.how {
            Placement::Next => self.after(self.state, choice.call).unwrap_or(self.state),
            Placement::Hidden => self.state,
        };
        self.steps.push(Step {
            placed: self.placed.len(),
            choices: self.from,
            state: self.state,
            fence: self.fence,
        });
        self.from = self.choices.len();
        if choice.how == Placement::Next && self.effect(choice.call) == Effect::Overwrites {
            self.fence = self.timeline.first_return().map_or(self.fence, |(end, _)| end);
        }
        self.state = after;
        self.lift(choice);
        self.read();
        let is_new = !self.is_hopeless(AHEAD) && self.visited.add(self.state, self.last_hidden());
        if !is_new {
            self.back();
        }
        is_new
    }

    /// The last call that could still be hidden.
    fn last_hidden(&self) -> Option<Moment> {
        let hidden = self.timeline.returning().take_while(|call| self.timeline.invoked(*call) < self.fence);
        let hidden = hidden.filter(|call| self.effect(*call) == Effect::Overwrites);
        hidden.last().map(|call| self.timeline.invoked(call))
    }

    /// Undoes the last step; `false` if there is none.
    fn back(&mut self) -> bool {
        let Some(step) = self.steps.pop() else { return false };
        for placed in self.placed.drain(step.placed..).rev() {
            self.timeline.unlift(placed.call);
            self.visited.flip(placed.call);
        }
        (self.state, self.fence, self.from) = (step.state, step.fence, step.choices);
        true
    }

    /// The current order of calls.
    fn order(&self) -> Vec<usize> {
        let (mut order, mut overwritten) = (Vec::new(), 0);
        for placed in &self.placed {
            if placed.how == Placement::Hidden {
                order.insert(overwritten, placed.call);
                overwritten += 1;
                continue;
            }
            if self.effect(placed.call) == Effect::Overwrites {
                overwritten = order.len();
            }
            order.push(placed.call);
        }
        order
    }

    /// Whether some read that has to be placed can never give its answer any more: not in the current state,
    /// and not after a write that is still to come. Looks at the next `ahead` returns.
    fn is_hopeless(&mut self, ahead: usize) -> bool {
        let (timeline, calls, state, spec) = (&self.timeline, self.calls, self.state, &mut *self.spec);
        let mut overwritten = Moment::MAX;
        let hopeless = timeline.returning_until(self.goal).take(ahead).find(|(call, returned)| {
            let operation = calls[*call].operation;
            match spec.effect(operation) {
                Effect::Reads => {
                    let has_source = self.sources[*call].iter().any(|source| !timeline.is_lifted(*source));
                    !has_source
                        && (overwritten < timeline.invoked(*call) || !spec.can_agree(state, operation))
                }
                Effect::Overwrites if timeline.invoked(*call) < self.fence => false,
                Effect::Overwrites | Effect::Sets => {
                    overwritten = overwritten.min(*returned);
                    false
                }
                Effect::Changes => false,
            }
        });
        self.blamed = hopeless.map_or(self.blamed, |(_, returned)| self.blamed.max(returned));
        hopeless.is_some()
    }

    /// The current point of the search.
    pub(super) fn dead_end(&self) -> DeadEnd {
        let (end, blocked) = self.timeline.first_return().unwrap_or_default();
        let mut candidates: Vec<usize> = self.timeline.returning().chain(self.timeline.open(end)).collect();
        candidates.retain(|call| !self.has_to_wait(*call));
        candidates.sort_by_key(|call| self.calls[*call].invoked);
        DeadEnd { blocked, order: self.order(), state: self.state, candidates }
    }
}
