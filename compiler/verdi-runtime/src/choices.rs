//! What handlers choose. A node draws the positions and records them, so that recovery and `verdic trace check` repeat them.

use crate::data::Data;
use crate::{Fault, FaultKind, List, Random};
use std::cell::{Cell, RefCell};

/// The choices of one event.
#[derive(Clone, Debug)]
pub(crate) struct Choices {
    draws: Vec<Draw>,
    /// The number of draws that the handler has used.
    used: usize,
    random: Random,
    /// The tickets of the waits that have time left, in order.
    early: Vec<i64>,
    /// Whether there are waits, and all of them have time left.
    pub(crate) is_too_early: bool,
    /// Whether the event is a new input, message or timeout.
    pub(crate) can_put_off: bool,
    /// Whether it was put off for the guard of a call.
    pub(crate) has_false_guard: bool,
    /// The ticket of the wait that the handler has chosen to end.
    pub(crate) ended_wait: Option<i64>,
    /// The distinct faults of waiting conditions, in this event and earlier ones.
    pub(crate) condition_faults: Vec<Fault>,
}

#[derive(Clone, Copy, Debug)]
struct Draw {
    position: u32,
    /// The position among all elements, if only some could be drawn.
    among_all: Option<u32>,
    /// The number of elements, and how many of them have not been tried.
    among: u32,
    untried: u32,
}

thread_local! {
    /// `None` outside of [`Choices::during`].
    static CURRENT: RefCell<Option<Choices>> = const { RefCell::new(None) };
    /// Whether the current event comes from a journal.
    static IS_REPLAYED: Cell<bool> = const { Cell::new(false) };
}

/// Runs an event from a journal. An earlier release of a service may have had fewer choices, so a choice that
/// the journal lacks takes the first element.
pub(crate) fn replaying<T>(event: impl FnOnce() -> T) -> T {
    IS_REPLAYED.set(true);
    let result = event();
    IS_REPLAYED.set(false);
    result
}

/// Whether the current event comes from a journal. A service cannot refuse it, since it has happened already.
pub fn is_replayed() -> bool {
    IS_REPLAYED.get()
}

impl Choices {
    /// Choices that are still to be drawn.
    pub(crate) fn open(seed: u64, early: Vec<i64>) -> Self {
        Self {
            draws: Vec::new(),
            used: 0,
            random: Random::new(seed),
            early,
            is_too_early: false,
            can_put_off: false,
            has_false_guard: false,
            ended_wait: None,
            condition_faults: Vec::new(),
        }
    }

    /// Choices that were made before.
    pub(crate) fn given(positions: &[u32]) -> Self {
        let draws = positions
            .iter()
            .map(|&position| Draw { position, among_all: None, among: 0, untried: 0 })
            .collect();
        Self { draws, ..Self::open(0, Vec::new()) }
    }

    /// Runs a handler with these choices.
    pub(crate) fn during<T>(&mut self, handler: impl FnOnce() -> T) -> T {
        CURRENT.set(Some(Self { used: 0, ended_wait: None, ..self.clone() }));
        let result = handler();
        if let Some(after) = CURRENT.take() {
            *self = after;
        }
        result
    }

    /// Goes on to the next combination, after a handler has come to a choice without elements. Returns whether there is one.
    pub(crate) fn advance(&mut self) -> bool {
        while self.draws.pop_if(|draw| draw.untried == 0).is_some() {}
        let Some(last) = self.draws.last_mut() else { return false };
        (last.position, last.untried) = ((last.position + 1) % last.among, last.untried - 1);
        true
    }

    /// The positions of the chosen elements, in order.
    pub(crate) fn positions(&self) -> Vec<u32> {
        self.draws[..self.used].iter().map(|draw| draw.among_all.unwrap_or(draw.position)).collect()
    }

    fn next(&mut self, among: u32, is_random: bool) -> Option<u32> {
        if self.used == self.draws.len() {
            let position = if is_random { self.random.below(among.into()) as u32 } else { 0 };
            self.draws.push(Draw { position, among_all: None, among, untried: among.checked_sub(1)? });
        }
        self.used += 1;
        Some(self.draws[self.used - 1].position)
    }
}

/// The element at the position that `pick` gives for the current event.
#[track_caller]
fn element<T: Data>(among: &List<T>, pick: impl FnOnce(&mut Choices) -> Option<u32>) -> Result<T, Fault> {
    let position = CURRENT.with_borrow_mut(|choices| choices.as_mut().map_or(Some(0), pick));
    let element = position.and_then(|position| among.iter().nth(position as usize));
    element.cloned().ok_or(FaultKind::NothingToChoose.here())
}

/// `choose`: any element. Outside a node, it is the first.
///
/// # Errors
/// If there is none. The node then puts the event off.
#[track_caller]
pub fn choose<T: Data>(among: &List<T>) -> Result<T, Fault> {
    element(among, |choices| choices.next(among.iter().count() as u32, !is_replayed()))
}

/// The value of a `state … in` until its node starts.
///
/// # Errors
/// If there is none.
#[track_caller]
pub fn choose_first<T: Data>(among: &List<T>) -> Result<T, Fault> {
    element(among, |_| Some(0))
}

/// The wait that a timer ends: of those whose time is over, the one whose ticket has the least `number`.
///
/// # Errors
/// If there is none. The node then lets the timer fire again later.
#[track_caller]
pub fn choose_wait<T: Data>(tickets: &List<T>, number: impl Fn(&T) -> i64) -> Result<T, Fault> {
    element(tickets, |choices| {
        let all = (0..).zip(tickets.iter());
        let due = all.filter(|(_, ticket)| choices.early.binary_search(&number(ticket)).is_err());
        let due: Vec<u32> = due.map(|(position, _)| position).collect();
        choices.is_too_early = due.is_empty() && !tickets.is_empty();
        let position = *due.get(choices.next(due.len() as u32, false)? as usize)?;
        choices.draws[choices.used - 1].among_all = Some(position);
        choices.ended_wait = tickets.get(i64::from(position)).map(&number);
        Some(position)
    })
}

/// The result of the condition of an `await until`, or `unmet` if it has faulted. The node reports the
/// fault, and its other threads go on.
pub fn condition<T>(tested: Result<T, Fault>, unmet: T) -> T {
    tested.unwrap_or_else(|fault| {
        CURRENT.with_borrow_mut(|choices| {
            if let Some(choices) = choices
                && !choices.condition_faults.contains(&fault)
            {
                choices.condition_faults.push(fault);
            }
        });
        unmet
    })
}

/// Puts off the event in which a transformer hands over a request whose guard is false, or in which a
/// `Database` has no connection for a request.
///
/// An event that is replayed has happened already, and a start or reboot has to happen. The handler then goes
/// on, and lets the request wait in its node. The journals and snapshots of earlier releases have such
/// requests.
///
/// # Errors
/// If the event can be put off.
#[track_caller]
pub fn put_off_request() -> Result<(), Fault> {
    let is_put_off = CURRENT.with_borrow_mut(|choices| {
        let Some(choices) = choices else { return false };
        choices.has_false_guard = choices.can_put_off;
        choices.can_put_off
    });
    if is_put_off { Err(FaultKind::NothingToChoose.here()) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_combination_is_tried_once() {
        let mut choices = Choices::open(7, Vec::new());
        let mut tried = Vec::new();
        loop {
            tried
                .push(choices.during(|| [2, 3].map(|end| choose(&(0..end).collect::<List<i64>>()).unwrap())));
            if !choices.advance() {
                break;
            }
        }
        tried.sort_unstable();
        assert_eq!(tried, [[0, 0], [0, 1], [0, 2], [1, 0], [1, 1], [1, 2]]);
    }

    #[test]
    fn a_replayed_event_passes_the_choices_that_its_journal_lacks() {
        let numbers: List<i64> = (0..100).collect();
        let twice = || [choose(&numbers), choose(&numbers)];
        assert_eq!(replaying(|| Choices::given(&[7]).during(twice)), [Ok(7), Ok(0)]);

        assert!(replaying(|| choose(&List::<i64>::new())).is_err());
        assert!(replaying(|| Choices::given(&[100]).during(|| choose(&numbers))).is_err());
    }

    #[test]
    fn only_a_wait_whose_time_is_over_ends() {
        let tickets = List::from([4_i64, 6]);
        let mut early = Choices::open(1, vec![4, 6]);
        assert!(early.during(|| choose_wait(&tickets, |it| *it)).is_err());
        assert_eq!((early.is_too_early, early.advance()), (true, false));
        let mut younger = Choices::open(1, vec![4]);
        assert_eq!(younger.during(|| choose_wait(&tickets, |it| *it)), Ok(6));
        assert_eq!((younger.positions(), younger.advance()), (vec![1], false));
        assert_eq!(Choices::open(1, Vec::new()).during(|| choose_wait(&tickets, |it| *it)), Ok(4));
        assert_eq!(Choices::given(&[1]).during(|| choose_wait(&tickets, |it| *it)), Ok(6));
    }
}
