//! The levels of the symbolic search.

use super::Unsupported;
use super::controls::{Controls, PACKETS};
use super::diagram::{Bags, Diagram};
use super::steps::{Attempt, Steps};
use crate::cache::PredicateCache;
use crate::cache::Tally;
use crate::vec_map::entry;
use crate::{Coverage, Options, Stats};
use verdi_machine::{IndexedModel, Shape};

/// Higher diagrams could overflow the stack.
const HEIGHT_MAX: u32 = 2_000;
/// After so many operations, a diagram no longer fits into the caches of a processor.
const CACHED_WORK: u64 = 1 << 17;
/// So many control states are added to a level between two looks at the clock.
const FORMED_AT_ONCE: usize = 16;
/// Nodes and control states have numbers of 32 bits.
const IDS_MAX: u64 = 1 << 31;

/// Worlds with the same control state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Worlds {
    pub(super) control: u32,
    pub(super) bags: Bags,
}

/// What is known of a control state.
#[derive(Clone, Copy, Debug, Default)]
struct Reached {
    /// The bags of all levels so far.
    visited: Bags,
    /// Those that the current level leads to.
    next: Bags,
    /// Whether the check's constraint excludes it.
    is_excluded: bool,
}

pub(super) struct SymbolicSearch<'m> {
    pub(super) model: Box<dyn IndexedModel + 'm>,
    shape: Shape,
    /// Whether control states have the number of packets.
    pub(super) is_counted: bool,
    pub(super) controls: Controls,
    pub(super) diagram: Diagram,
    pub(super) steps: Steps,
    /// The last one is being expanded.
    pub(super) levels: Vec<Vec<Worlds>>,
    /// The worlds of its findings are control states.
    pub(super) tally: Tally,
    predicates: PredicateCache,
    /// By control state.
    reached: Vec<Reached>,
    /// The control states that the current level leads to.
    next: Vec<u32>,
    /// The next level while it is made, and how many of `next` were looked at for it.
    forming: Vec<Worlds>,
    formed: usize,
    /// How many sets of the current level are expanded.
    done: usize,
    /// The number of worlds in all levels, and of those that are expanded.
    pub(super) distinct: u64,
    expanded: u64,
    /// The number of sets in all levels, and of the steps that were tried in them.
    sets: u64,
    tried: u64,
    /// By move: the value of `tried` for the last set in which it was tried, and where it led.
    targets: Vec<(u64, Option<u32>)>,
    /// Memory that is used again: for steps, and for a control state.
    listed: Vec<(u32, Bags)>,
    after: Vec<u32>,
}

impl<'m> SymbolicSearch<'m> {
    pub(super) fn new(model: Box<dyn IndexedModel + 'm>) -> Result<Self, Unsupported> {
        let (shape, initial) = (model.shape(), model.initial().map_err(|_| Unsupported)?);
        let is_counted = shape.packets_max.is_some() || shape.predicates.iter().any(|it| it.packets);
        let (mut controls, mut diagram) = (Controls::new(shape), Diagram::new());
        let after = Controls::words_of(&initial, is_counted);
        let predicates = PredicateCache::new(shape);
        let mut search = Self {
            next: vec![controls.number(&after, controls.hash(&after))],
            reached: vec![Reached {
                next: diagram.add_all(Bags::EMPTY_BAG, &initial.packets),
                ..Reached::default()
            }],
            tally: Tally::new(shape),
            shape: shape.clone(),
            model,
            is_counted,
            controls,
            diagram,
            steps: Steps::default(),
            levels: Vec::new(),
            predicates,
            forming: Vec::new(),
            formed: 0,
            done: 0,
            distinct: 0,
            expanded: 0,
            sets: 0,
            tried: 0,
            targets: Vec::new(),
            listed: Vec::new(),
            after,
        };
        search.form_level()?;
        Ok(search)
    }

    /// Expands a set of worlds, or makes a part of the next level. Returns what the search has covered, if it has ended.
    pub(super) fn advance(&mut self, options: &Options) -> Result<Option<Coverage>, Unsupported> {
        if self.done == 0 && options.is_done(self.model.shape(), &self.tally) {
            return Ok(Some(Coverage::Decided));
        }
        if self.diagram.height > HEIGHT_MAX || self.diagram.nodes().max(self.reached.len() as u64) > IDS_MAX {
            return Err(Unsupported);
        }
        match self.levels.last().and_then(|level| level.get(self.done)) {
            Some(worlds) => self.expand(*worlds)?,
            None if self.done == 0 => return Ok(Some(Coverage::Complete(self.tally.limits()))),
            None => self.form_level()?,
        }
        Ok(None)
    }

    /// Whether a level is made only in part.
    pub(super) fn is_forming(&self) -> bool {
        self.formed > 0
    }

    /// Adds some of the new worlds to the next level, and evaluates the properties in new control states. That level begins once it has all.
    fn form_level(&mut self) -> Result<(), Unsupported> {
        let model = &*self.model;
        if self.formed == 0 {
            self.forming.reserve_exact(self.next.len());
            self.next.sort_unstable();
        }
        for &control in self.next[self.formed..].iter().take(FORMED_AT_ONCE) {
            self.formed += 1;
            let reached = &mut self.reached[control as usize];
            let bags = self.diagram.difference(std::mem::take(&mut reached.next), reached.visited);
            if reached.visited == Bags::NONE {
                let (view, kinds) = (self.controls.view(control), &model.shape().properties);
                self.predicates.check_world(model, &view, control, kinds, |_| false, &mut self.tally);
                reached.is_excluded = !self.predicates.expandable(model, &view).map_err(|_| Unsupported)?;
            }
            if bags != Bags::NONE {
                reached.visited = self.diagram.union(reached.visited, bags);
                self.distinct = self.distinct.checked_add(self.diagram.count(bags)).ok_or(Unsupported)?;
                self.forming.push(Worlds { control, bags });
            }
        }
        if self.tally.fault.is_some() {
            return Err(Unsupported);
        }
        if self.formed == self.next.len() {
            self.predicates.sync_with(&self.tally);
            self.sets += self.forming.len() as u64;
            self.levels.push(std::mem::take(&mut self.forming));
            self.next.clear();
            (self.formed, self.done) = (0, 0);
        }
        Ok(())
    }

    pub(super) fn is_excluded(&self, control: u32) -> bool {
        self.reached[control as usize].is_excluded
    }

    fn expand(&mut self, Worlds { control, bags }: Worlds) -> Result<(), Unsupported> {
        self.done += 1;
        self.expanded += self.diagram.count(bags);
        if self.is_excluded(control) && self.tally.constraint {
            return Ok(());
        }
        let (mut listed, words) = (std::mem::take(&mut self.listed), self.controls.words(control));
        let hash = self.controls.hash(words);
        self.steps.list(&*self.model, &mut self.diagram, (words, bags), &mut listed)?;
        self.tried += listed.len() as u64;
        self.targets.resize(self.steps.moves.len(), (0, None));
        for &(step, bags) in &listed {
            let at = self.steps.all[step as usize].control_move as usize;
            if self.targets[at].0 != self.tried {
                self.targets[at] = (self.tried, self.target(control, hash, at)?);
            }
            let (_, Some(target)) = self.targets[at] else { continue };
            self.tally.transitions += u128::from(self.diagram.count(bags));
            let bags = self.diagram.add_all(bags, &self.steps.all[step as usize].added);
            let reached = entry(&mut self.reached, target as usize);
            if reached.next == Bags::NONE {
                self.next.push(target);
            }
            reached.next = self.diagram.union(reached.next, bags);
        }
        self.listed = listed;
        Ok(())
    }

    /// Where a move leads from a control state with this hash. If a limit of the check forbids it, this is recorded.
    #[inline]
    fn target(
        &mut self,
        control: u32,
        mut hash: u64,
        control_move: usize,
    ) -> Result<Option<u32>, Unsupported> {
        let (model, shape) = (&*self.model, &self.shape);
        let (change, before) = (&self.steps.moves[control_move], self.controls.words(control));
        match change.attempt(model, shape, before) {
            Attempt::Disabled => {}
            _ if self.is_excluded(control) => self.tally.constraint = true,
            Attempt::HeldBack => {
                change.exhausted(shape, before).for_each(|bound| self.tally.note_held_back(bound))
            }
            Attempt::Enabled if shape.depth_max.is_some_and(|max| self.levels.len() as u64 > max) => {
                self.tally.depth = true
            }
            Attempt::Enabled => {
                self.after.copy_from_slice(before);
                change.apply(model, shape, self.is_counted, before, |at, word| {
                    self.after[at] = word;
                    hash = self.controls.rehash(hash, at, before[at], word);
                })?;
                if shape.packets_max.is_none_or(|max| u64::from(self.after[PACKETS]) <= max) {
                    return Ok(Some(self.controls.number(&self.after, hash)));
                }
                self.tally.packets = true;
            }
        }
        Ok(None)
    }

    /// What it has done so far. The unit is the time that it takes to try a step, which is about that of a step of the fast search.
    pub(super) fn work(&self) -> u64 {
        let diagram = 2 * self.diagram.work + 4 * self.diagram.work.saturating_sub(CACHED_WORK);
        self.tried + diagram + 2 * self.reached.len() as u64 + 16 * self.steps.all.len() as u64
    }

    pub(super) fn stats(&self) -> Stats {
        let own =
            self.sets * size_of::<Worlds>() as u64 + (self.reached.capacity() * size_of::<Reached>()) as u64;
        let tables =
            self.controls.bytes() + self.diagram.bytes() + self.steps.bytes() + self.predicates.bytes();
        Stats {
            distinct: self.distinct.into(),
            transitions: self.tally.transitions,
            levels: self.levels.len() as u64 - u64::from(self.levels.last().is_some_and(Vec::is_empty)),
            queue: self.distinct - self.expanded,
            bytes: own + tables + self.model.bytes(),
            sets: self.sets,
            ..Stats::default()
        }
    }
}
