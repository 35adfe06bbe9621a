//! What handlers choose. A node draws the positions and records them, so that recovery and `verdic trace check` repeat them.

use crate::data::Data;
use crate::{Fault, FaultKind, List, Map, Random};
use std::cell::{Cell, RefCell};

/// The choices of one event.
#[derive(Clone, Debug)]
pub(crate) struct Choices {
    draws: Vec<Draw>,
    /// The number of draws that the handler has used.
    used: usize,
    random: Random,
    /// The ticket of the only wait that the event may end.
    offered: Option<i64>,
    /// Whether the handler has taken that wait, and whether it has found its condition false.
    has_taken_offer: bool,
    pub(crate) has_unmet_condition: bool,
    /// Whether the event is a new input, message or timeout.
    pub(crate) can_put_off: bool,
    /// Whether it was put off for the guard of a call.
    pub(crate) has_false_guard: bool,
    /// The distinct faults of waiting conditions, in this event and earlier ones.
    pub(crate) condition_faults: Vec<Fault>,
}

#[derive(Clone, Copy, Debug)]
struct Draw {
    position: u32,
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
    pub(crate) fn open(seed: u64) -> Self {
        Self {
            draws: Vec::new(),
            used: 0,
            random: Random::new(seed),
            offered: None,
            has_taken_offer: false,
            has_unmet_condition: false,
            can_put_off: false,
            has_false_guard: false,
            condition_faults: Vec::new(),
        }
    }

    /// Choices that were made before.
    pub(crate) fn given(positions: &[u32]) -> Self {
        let draws = positions.iter().map(|&position| Draw { position, among: 0, untried: 0 }).collect();
        Self { draws, ..Self::open(0) }
    }

    /// Lets the event end only the wait with a ticket, if one is given.
    pub(crate) fn offering(self, offered: Option<i64>) -> Self {
        Self { offered, ..self }
    }

    fn open_offer(&self) -> Option<i64> {
        self.offered.filter(|_| !self.has_taken_offer)
    }

    /// Runs a handler with these choices.
    pub(crate) fn during<T>(&mut self, handler: impl FnOnce() -> T) -> T {
        CURRENT.set(Some(Self { used: 0, has_taken_offer: false, ..self.clone() }));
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
        self.draws[..self.used].iter().map(|draw| draw.position).collect()
    }

    fn next(&mut self, among: u32, is_random: bool) -> Option<u32> {
        if self.used == self.draws.len() {
            let position = if is_random { self.random.below(among.into()) as u32 } else { 0 };
            self.draws.push(Draw { position, among, untried: among.checked_sub(1)? });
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

/// The waits that a timer may end: the one that its node has offered, or else all. `ticket` makes the ticket
/// with a number.
pub fn offered<T: Data, W: Data>(waits: &Map<T, W>, ticket: fn(i64) -> T) -> impl Iterator<Item = (&T, &W)> {
    let offer = CURRENT.with_borrow(|choices| choices.as_ref()?.open_offer());
    let all = offer.is_none().then(|| waits.iter()).into_iter().flatten();
    offer.and_then(|number| waits.entry(&ticket(number))).into_iter().chain(all)
}

/// The wait that a timer ends, among those of the [`offered`] ones that are ready. `number` gives the number
/// of a ticket.
///
/// # Errors
/// If there is none.
#[track_caller]
pub fn choose_wait<T: Data>(tickets: &List<T>, number: impl Fn(&T) -> i64) -> Result<T, Fault> {
    element(tickets, |choices| {
        let Some(offer) = choices.open_offer() else { return choices.next(tickets.len() as u32, false) };
        let position = tickets.iter().position(|ticket| number(ticket) == offer);
        (choices.has_taken_offer, choices.has_unmet_condition) = (position.is_some(), position.is_none());
        position.map(|position| position as u32)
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
        let mut choices = Choices::open(7);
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
    fn only_the_wait_that_is_offered_ends() {
        let waits = Map::from([(4_i64, ()), (6, ())]);
        let end = || choose_wait(&offered(&waits, |it| it).map(|(ticket, ())| *ticket).collect(), |it| *it);
        let mut younger = Choices::open(1).offering(Some(6));
        assert_eq!((younger.during(end), younger.positions()), (Ok(6), Vec::new()));
        assert!(Choices::open(1).offering(Some(5)).during(end).is_err());

        // The journals of earlier releases have the position among all waits that were ready.
        assert_eq!(Choices::given(&[1]).during(end), Ok(6));
    }
}
