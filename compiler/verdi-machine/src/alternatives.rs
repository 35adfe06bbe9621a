//! Enumerates what a step can choose, by running it again for each sequence of elements. Both engines use it.
//!
//! They do so in `machine/chooser.rs` and `verdi-jit/src/chooser.rs`. The handler runs once for each value
//! of a `choose`, but the list of values is made only once (`verdi-core/src/candidates.rs`).
//! `machine/chooser/cache.rs` caches that list for steps whose values are given.

use crate::Spending;
use crate::machine::draw::FIRINGS_MAX;
use rustc_hash::FxHashSet;
use std::hash::Hash;

/// Up to so many elements are compared with each other. More are hashed.
const FEW: usize = 8;

/// After so many runs, the remaining ones are [counted](Alternatives::is_counting) before they are made.
const RUNS_BEFORE_COUNT: usize = 1 << 12;

/// The state of a depth-first enumeration. A run repeats the elements of the last one as far as they stay, and then takes first elements.
///
/// An element is a row of items: one value, or the words of one.
#[derive(Debug)]
pub struct Alternatives<T> {
    /// For each `choose` of the current run, its distinct elements, one list after the other.
    items: Vec<T>,
    lists: Vec<OpenList>,
    /// How many of these the current run has passed.
    depth: usize,
    runs: usize,
    is_put_off: bool,
    count: Option<Count<T>>,
}

/// A count of the runs that is in progress.
#[derive(Debug)]
struct Count<T> {
    /// The runs that it has skipped.
    skipped: usize,
    /// The state in which the enumeration resumes.
    items: Vec<T>,
    lists: Vec<OpenList>,
}

/// The list of a `choose`.
#[derive(Clone, Debug)]
struct OpenList {
    /// Where the element that is taken begins among the items, its length, and how many elements follow it.
    at: usize,
    width: usize,
    left: usize,
    /// The number of distinct elements.
    len: usize,
    /// The fuel that it took to make the list and choose from it.
    fuel: u64,
}

/// A step can choose in too many ways.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooManyAlternatives;

impl<T> Default for Alternatives<T> {
    fn default() -> Self {
        Self { items: Vec::new(), lists: Vec::new(), depth: 0, runs: 0, is_put_off: false, count: None }
    }
}

impl<T: Clone + Hash + Eq> Alternatives<T> {
    /// Prepares for the first run of a step.
    pub fn restart(&mut self) {
        self.items.clear();
        self.lists.clear();
        self.count = None;
        (self.depth, self.runs, self.is_put_off) = (0, 0, false);
    }

    /// Answers the next `choose` of this run if the last run had the same list there, which then need not be made again; see
    /// [`verdi_core::Function::candidate_lists`]. Returns the element, and the fuel that this has saved.
    pub fn repeat(&mut self) -> Option<(&[T], u64)> {
        let OpenList { at, width, fuel, .. } = *self.lists.get(self.depth)?;
        self.depth += 1;
        Some((&self.items[at..at + width], fuel))
    }

    /// Answers the next `choose` of this run, whose list has `len` elements in these items and has cost some fuel. `None` if it is empty.
    pub fn choose(&mut self, items: &[T], len: usize, fuel: u64) -> Option<&[T]> {
        self.is_put_off = len == 0;
        if self.depth == self.lists.len() {
            let (at, width, mut seen) =
                (self.items.len(), items.len().checked_div(len)?, FxHashSet::default());
            let element = |at: usize| &items[at * width..(at + 1) * width];
            let is_new = |at: &usize| match len {
                ..=FEW => (0..*at).all(|earlier| element(earlier) != element(*at)),
                _ => seen.insert(element(*at)),
            };
            let distinct =
                (0..len).filter(is_new).inspect(|at| self.items.extend_from_slice(element(*at))).count();
            self.lists.push(OpenList { at, width, left: distinct - 1, len: distinct, fuel });
        }
        self.repeat().map(|(element, _)| element)
    }

    /// Whether this run has ended because there was nothing to choose from. Most steps are not enabled then.
    pub fn is_put_off(&self) -> bool {
        self.is_put_off
    }

    /// Whether [`Self::repeat`] has an answer.
    pub(crate) fn can_repeat(&self) -> bool {
        self.depth < self.lists.len()
    }

    /// Whether this run only serves to count the runs, so that its result must be discarded. The count takes
    /// one element of each innermost list, and assumes one run for each other element. This lower bound
    /// refuses most steps with too many alternatives early.
    pub fn is_counting(&self) -> bool {
        self.count.is_some()
    }

    /// Prepares for the next run. Returns whether there is one.
    ///
    /// # Errors
    /// There are too many.
    pub fn advance(&mut self, budget: &Spending) -> Result<bool, TooManyAlternatives> {
        self.depth = 0;
        self.is_put_off = false;
        self.runs += 1;
        budget.poll(self.runs);

        if self.runs >= RUNS_BEFORE_COUNT && self.advance_count()? {
            return Ok(true);
        }
        let has_next = self.take_next_element();
        if has_next && self.runs == FIRINGS_MAX { Err(TooManyAlternatives) } else { Ok(has_next) }
    }

    /// Begins, continues or ends the count. Returns whether the next run belongs to it.
    fn advance_count(&mut self) -> Result<bool, TooManyAlternatives> {
        if self.runs == RUNS_BEFORE_COUNT {
            self.count = Some(Count { skipped: 0, items: self.items.clone(), lists: self.lists.clone() });
        }
        let Some(mut count) = self.count.take() else { return Ok(false) };

        if let Some(innermost) = self.lists.iter_mut().rfind(|list| list.len > 1) {
            count.skipped += std::mem::take(&mut innermost.left);
        }
        if self.runs + count.skipped > FIRINGS_MAX {
            return Err(TooManyAlternatives);
        }

        if self.take_next_element() {
            self.count = Some(count);
        } else {
            self.items = count.items;
            self.lists = count.lists;
            self.runs = RUNS_BEFORE_COUNT;
        }
        Ok(self.is_counting())
    }

    /// Moves to the next element of the innermost list that has one. Returns whether there is such a list.
    fn take_next_element(&mut self) -> bool {
        while let Some(list) = self.lists.last_mut() {
            if list.left > 0 {
                self.items.truncate(list.at + (1 + list.left) * list.width);
                (list.at, list.left) = (list.at + list.width, list.left - 1);
                return true;
            }
            self.lists.pop();
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The results of all runs that come to an end.
    fn all<T>(run: impl Fn(&mut Alternatives<u32>) -> Option<T>) -> Result<Vec<T>, TooManyAlternatives> {
        let (mut alternatives, mut found) = (Alternatives::default(), Vec::new());
        loop {
            found.extend(run(&mut alternatives).filter(|_| !alternatives.is_counting()));
            if !alternatives.advance(&Spending::default())? {
                return Ok(found);
            }
        }
    }

    fn one_of(alternatives: &mut Alternatives<u32>, list: &[u32]) -> Option<u32> {
        alternatives.choose(list, list.len(), 0).map(|element| element[0])
    }

    #[test]
    fn later_lists_depend_on_earlier_elements() {
        let pairs = all(|alternatives| {
            let first = one_of(alternatives, &[2, 0, 2, 1])?;
            Some((first, one_of(alternatives, &Vec::from_iter(0..first))?))
        });
        assert_eq!(pairs, Ok(vec![(2, 0), (2, 1), (1, 0)]));
    }

    #[test]
    fn long_lists_lose_their_repetitions() {
        let list: Vec<u32> = (0..100).map(|n| n * 7 % 10).collect();
        assert_eq!(all(|alternatives| one_of(alternatives, &list)), Ok(list[..10].to_vec()));
    }

    #[test]
    fn a_list_is_made_once() {
        let made = std::cell::Cell::new(0);
        let found = all(|alternatives| match alternatives.repeat() {
            Some((element, fuel)) => Some((element[0], fuel)),
            None => {
                made.set(made.get() + 1);
                Some((alternatives.choose(&[4, 5, 6], 3, 9)?[0], 9))
            }
        });
        assert_eq!((found, made.get()), (Ok(vec![(4, 9), (5, 9), (6, 9)]), 1));
    }

    #[test]
    fn elements_without_items_are_equal() {
        assert_eq!(all(|alternatives| alternatives.choose(&[], 3, 0).map(<[u32]>::len)), Ok(vec![0]));
    }

    #[test]
    fn the_count_neither_loses_nor_repeats_a_run() {
        let list: Vec<u32> = (0..100).collect();
        let numbers = all(|it| Some(one_of(it, &list)? * 100 + one_of(it, &list)?));
        assert_eq!(numbers, Ok(Vec::from_iter(0..10_000)));
    }

    #[test]
    fn the_limit_itself_is_allowed() {
        let list: Vec<u32> = (0..1024).collect();
        let pairs = all(|it| one_of(it, &list).and(one_of(it, &list)).map(drop));
        assert_eq!(pairs.map(|pairs| pairs.len()), Ok(FIRINGS_MAX));
    }

    #[test]
    fn too_many_are_refused_early() {
        let list: Vec<u32> = (0..1025).collect();
        let runs = std::cell::Cell::new(0);
        let pairs = all(|it| {
            runs.set(runs.get() + 1);
            one_of(it, &list).and(one_of(it, &list)).map(drop)
        });
        assert_eq!(pairs, Err(TooManyAlternatives));
        assert!(runs.get() < 2 * RUNS_BEFORE_COUNT);
    }
}
