//! What the edges of the graph mean for fairness; see [`verdi_machine::Promises`].
//!
//! The label of an edge stands for its choice and for what the step ends. Labels, promises and endings have
//! small ids.

use super::Doubt;
use std::collections::BTreeSet;
use verdi_core::Fairness;
use verdi_machine::Choice;

/// No promise, or no label.
pub(super) const NONE: u32 = u32::MAX;

/// The labels of a graph, and their promises. An id that is no label has no promise.
#[derive(Clone, Debug, Default)]
pub(super) struct Labels {
    pub(super) labels: Vec<Label>,
    /// By promise.
    pub(super) fairness: Vec<Fairness>,
    /// By promise: what the program declares. A reduced graph may owe less.
    pub(super) declared: Vec<Fairness>,
    /// By promise: its firing.
    pub(super) firings: Vec<Choice>,
    /// By promise: a label that has it.
    pub(super) origins: Vec<u32>,
    /// By ending: the promises that it keeps.
    pub(super) kept: Vec<Vec<u32>>,
    /// Whether a run counts only if it has ticks again and again.
    pub(super) has_clocks: bool,
    /// The promise of the tick, once a step has it.
    pub(super) tick: Option<u32>,
    /// The promises that a run may wait for instead of ticking.
    pub(super) hold_time: Vec<u32>,
}

#[derive(Clone, Debug)]
pub(super) struct Label {
    pub(super) choice: u32,
    /// The second may be [`NONE`].
    pub(super) promises: [u32; 2],
    pub(super) endings: Box<[u32]>,
    /// The labels of the eager steps that follow in the same edge.
    pub(super) eager: Box<[u32]>,
    /// Whether the step is a crash that loses requests, which no real crash does.
    pub(super) is_lossy: bool,
}

impl Label {
    /// The label of a single step that ends nothing.
    pub(super) fn plain(choice: u32, promises: [u32; 2]) -> Self {
        Self { choice, promises, endings: Box::default(), eager: Box::default(), is_lossy: false }
    }
}

impl Labels {
    /// Labels that are their own choices and promises, and end nothing.
    #[cfg(test)]
    pub(super) fn plain(fairness: &[Fairness]) -> Self {
        let label = |choice: u32| Label::plain(choice, [choice, NONE]);
        let labels = (0..fairness.len() as u32).map(label).collect();
        Self { labels, fairness: fairness.to_vec(), ..Self::default() }
    }

    /// Gives the promises their `assumed` fairness, except for those that a doubt covers. Returns whether
    /// there are any.
    pub(super) fn doubt(&mut self, assumed: &[Fairness], doubt: &Doubt<'_>) -> bool {
        // Time waits for a timer even if the network's rule for timeouts is not fair.
        let is_forced = |it: usize| assumed[it] != Fairness::None || doubt.holds_time;
        let is_doubted = |it: &usize| is_forced(*it) && (doubt.covers)(&self.firings[*it]);
        let doubted: Vec<u32> = (0..assumed.len()).filter(is_doubted).map(|it| it as u32).collect();
        self.fairness = assumed.to_vec();
        doubted.iter().for_each(|promise| self.fairness[*promise as usize] = Fairness::None);
        self.hold_time = if doubt.holds_time { doubted.clone() } else { Vec::new() };
        !doubted.is_empty()
    }

    /// See [`Label::is_lossy`].
    pub(super) fn is_lossy(&self, label: u32) -> bool {
        self.labels.get(label as usize).is_some_and(|label| label.is_lossy)
    }

    /// The id of the choice of a label.
    pub(super) fn choice(&self, label: u32) -> u32 {
        self.labels[label as usize].choice
    }

    /// The promises that are enabled where a label is.
    #[inline]
    pub(super) fn enabled_by(&self, label: u32) -> impl Iterator<Item = u32> + use<> {
        let promises = self.labels.get(label as usize).map_or([NONE; 2], |label| label.promises);
        promises.into_iter().filter(|promise| *promise != NONE)
    }

    /// The promises that a step with a label keeps.
    pub(super) fn kept_by(&self, label: u32) -> impl Iterator<Item = u32> {
        let own = self.labels.get(label as usize);
        let by_eager = own.into_iter().flat_map(|own| &own.eager).flat_map(|it| self.enabled_by(*it));
        let endings = own.into_iter().flat_map(|own| &own.endings);
        let by_endings = endings.flat_map(|ending| &self.kept[*ending as usize]).copied();
        self.enabled_by(label).chain(by_eager).chain(by_endings)
    }

    /// The ids of the choices of a label, with those of its eager steps.
    pub(super) fn choices(&self, label: u32) -> impl Iterator<Item = u32> {
        let eager = self.labels[label as usize].eager.iter();
        std::iter::once(self.choice(label)).chain(eager.map(|it| self.choice(*it)))
    }

    /// Whether a label is that of the tick.
    #[inline]
    pub(super) fn is_tick(&self, label: u32) -> bool {
        self.enabled_by(label).any(|promise| self.tick == Some(promise))
    }

    /// The number of labels.
    pub(super) fn len(&self) -> usize {
        self.labels.len()
    }

    /// The fairness of a promise.
    #[inline]
    pub(super) fn fairness_of(&self, promise: u32) -> Fairness {
        self.fairness[promise as usize]
    }

    /// The approximate size in bytes, with that of the tables that find them.
    pub(super) fn bytes(&self) -> u64 {
        (128 * self.labels.len() + 256 * self.fairness.len()) as u64
    }
}

/// Whether a run may stay in a strongly connected component and be fair.
pub(super) enum ComponentFairness {
    /// It may, and visit all of it.
    Fair,
    /// It may not: some weak promise is enabled everywhere and never kept, or no time passes.
    Unfair,
    /// It may only if it avoids these worlds from some point on: a strong promise is enabled there and
    /// never kept.
    FairWithout(BTreeSet<u32>),
}
