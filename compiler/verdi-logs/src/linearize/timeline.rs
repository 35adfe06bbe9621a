//! The invocations and returns that are not passed yet, in the order of time.
//!
//! They are doubly linked lists, so a call is lifted when it is taken, and put back when it is undone, in
//! constant time. Calls that never return have a list of their own.

use super::Call;

/// The position of an invocation or a return in the order of time. The first one is [`BEGIN`].
pub(super) type Moment = usize;

/// The ends of the list for calls that return.
const ENDS: Moment = 0;
/// The ends of the list for calls that never return.
const OPEN_ENDS: Moment = 1;
/// Before all events.
pub(super) const BEGIN: Moment = 2;

/// See the module documentation. Calls are identified by their positions in the history.
pub(super) struct Timeline {
    events: Vec<Event>,
    next: Vec<Moment>,
    previous: Vec<Moment>,
    /// For each call, its invocation and its return.
    places: Vec<(Moment, Option<Moment>)>,
}

#[derive(Clone, Copy, PartialEq)]
enum Event {
    End,
    Call(usize),
    Return(usize),
}

impl Timeline {
    pub(super) fn new(calls: &[Call]) -> Self {
        let mut timed: Vec<(u64, Event)> = Vec::with_capacity(calls.len() * 2);
        for (call, Call { invoked, returned, .. }) in calls.iter().enumerate() {
            timed.push((*invoked, Event::Call(call)));
            timed.extend(returned.map(|moment| (moment, Event::Return(call))));
        }
        timed.sort_by_key(|(moment, _)| *moment);
        let events: Vec<Event> =
            [Event::End; BEGIN].into_iter().chain(timed.into_iter().map(|(_, event)| event)).collect();
        let count = events.len();
        let mut timeline = Self {
            events,
            next: (0..count).collect(),
            previous: (0..count).collect(),
            places: vec![(ENDS, None); calls.len()],
        };
        for place in BEGIN..count {
            let end = match timeline.events[place] {
                Event::Call(call) => {
                    timeline.places[call].0 = place;
                    if calls[call].returned.is_some() { ENDS } else { OPEN_ENDS }
                }
                Event::Return(call) => {
                    timeline.places[call].1 = Some(place);
                    ENDS
                }
                Event::End => continue,
            };
            (timeline.next[place], timeline.previous[place]) = (end, timeline.previous[end]);
            timeline.link(place);
        }
        timeline
    }

    /// The invocation of a call.
    pub(super) fn invoked(&self, call: usize) -> Moment {
        self.places[call].0
    }

    /// The first return that is not passed yet, and its call.
    pub(super) fn first_return(&self) -> Option<(Moment, usize)> {
        self.events_from(ENDS).find_map(returned)
    }

    /// All returns that are not passed yet.
    pub(super) fn returns(&self) -> Vec<(Moment, usize)> {
        self.events_from(ENDS).filter_map(returned).collect()
    }

    /// The calls that return up to a moment, with their returns.
    pub(super) fn returning_until(&self, end: Moment) -> impl Iterator<Item = (usize, Moment)> {
        let returns = self.events_from(ENDS).take_while(move |(place, _)| *place <= end).filter_map(returned);
        returns.map(|(place, call)| (call, place))
    }

    /// Whether a call is lifted.
    pub(super) fn is_lifted(&self, call: usize) -> bool {
        let place = self.places[call].0;
        self.next[self.previous[place]] != place
    }

    /// The calls that were invoked before the first return, and will return.
    pub(super) fn returning(&self) -> impl Iterator<Item = usize> {
        self.calls_from(ENDS)
    }

    /// The calls that were invoked before a moment, and never return.
    pub(super) fn open(&self, end: Moment) -> impl Iterator<Item = usize> {
        self.calls_from(OPEN_ENDS).take_while(move |call| self.invoked(*call) < end)
    }

    fn calls_from(&self, place: Moment) -> impl Iterator<Item = usize> {
        self.events_from(place)
            .map_while(|(_, event)| if let Event::Call(call) = event { Some(call) } else { None })
    }

    fn events_from(&self, mut place: Moment) -> impl Iterator<Item = (Moment, Event)> {
        std::iter::from_fn(move || {
            place = self.next[place];
            (self.events[place] != Event::End).then_some((place, self.events[place]))
        })
    }

    pub(super) fn lift(&mut self, call: usize) {
        let (invoked, returned) = self.places[call];
        self.unlink(invoked);
        if let Some(returned) = returned {
            self.unlink(returned);
        }
    }

    /// Puts back the call that was lifted last.
    pub(super) fn unlift(&mut self, call: usize) {
        let (invoked, returned) = self.places[call];
        if let Some(returned) = returned {
            self.link(returned);
        }
        self.link(invoked);
    }

    fn unlink(&mut self, place: Moment) {
        let (before, after) = (self.previous[place], self.next[place]);
        self.next[before] = after;
        self.previous[after] = before;
    }

    fn link(&mut self, place: Moment) {
        let (before, after) = (self.previous[place], self.next[place]);
        self.next[before] = place;
        self.previous[after] = place;
    }
}

fn returned((place, event): (Moment, Event)) -> Option<(Moment, usize)> {
    if let Event::Return(call) = event { Some((place, call)) } else { None }
}
