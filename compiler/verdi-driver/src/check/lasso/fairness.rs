//! The definition of a fair run, applied to one run.

use super::unrolled::{Firing, Moment, Unrolled};
use std::collections::BTreeMap;
use verdi_core::{Fairness, Fire, Program};
use verdi_machine::Choice;

/// Why a cycle is fair to a firing, with a position in it.
#[derive(Clone, Copy)]
pub(super) enum Reason {
    /// The step there takes it.
    Taken(usize),
    /// It is weakly fair, and is not enabled there.
    Disabled(usize),
    /// The step there ends the wait that it belongs to.
    WaitEnds(usize),
}

/// What fairness is owed to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Promise {
    /// With the streams of its packets.
    firing: Choice,
    /// The numbers of single packets or of a wait. Without any, it is owed to whole streams, or to the firing.
    subjects: Vec<u64>,
}

impl Promise {
    /// Those that a firing keeps, and that are enabled where it is.
    fn all_of(program: &Program, Firing { choice, subjects }: &Firing) -> impl Iterator<Item = Self> + use<> {
        let single = Self { firing: choice.for_streams(program), subjects: subjects.clone() };
        let is_for_packets = choice.packets(program).next().is_some() && !subjects.is_empty();
        let to_streams = is_for_packets.then(|| Self { subjects: Vec::new(), ..single.clone() });
        to_streams.into_iter().chain([single])
    }

    /// Why some moments keep it, if they repeat forever.
    fn reason(&self, program: &Program, moments: &[Moment]) -> Option<Reason> {
        let is_own = |firing: &Firing| {
            firing.choice.rule == self.firing.rule && Self::all_of(program, firing).any(|it| it == *self)
        };
        // An answer that leaves with its wait counts as delivered.
        let delivers =
            self.subjects.is_empty() && program.fires(self.firing.rule, |it| matches!(it, Fire::Deliver(_)));
        let has_late_answer = |moment: &Moment| {
            let mut streams = moment.late_answers.iter().map(|answer| program.stream_of(answer));
            delivers && streams.any(|stream| self.firing.packets(program).any(|it| *it == stream))
        };
        let ends_wait = |moment: &Moment| moment.ended_waits.iter().any(|it| self.subjects.contains(it));
        let is_weak = self.firing.fairness(program) == Fairness::Weak;
        let find = |is_there: &dyn Fn(&Moment) -> bool| moments.iter().position(is_there);
        (find(&|it| it.taken.as_ref().is_some_and(is_own)).map(Reason::Taken))
            .or_else(|| find(&|it| is_weak && !it.enabled.iter().any(is_own)).map(Reason::Disabled))
            .or_else(|| find(&|it| has_late_answer(it) || ends_wait(it)).map(Reason::WaitEnds))
    }
}

/// The promises that are enabled in some moments, each with its first choice.
fn enabled<'m>(program: &Program, moments: &'m [Moment]) -> BTreeMap<Promise, &'m Choice> {
    let mut all = BTreeMap::new();
    let firings = moments.iter().flat_map(|moment| &moment.enabled);
    for firing in firings.filter(|firing| firing.choice.fairness(program) != Fairness::None) {
        for promise in Promise::all_of(program, firing) {
            all.entry(promise).or_insert(&firing.choice);
        }
    }
    all
}

/// Whether a run is fair, and has ticks again and again if there are clocks. Nothing is owed to what is gone.
pub(super) fn is_fair(program: &Program, run: &Unrolled) -> bool {
    let mut steps = run.period.iter().filter_map(|moment| moment.taken.as_ref());
    let promises = enabled(program, &run.period);
    let mut owed = promises.keys().filter(|it| it.subjects.iter().all(|number| run.lasting.contains(number)));
    program.clocks.as_ref().is_none_or(|clocks| steps.any(|step| step.choice.rule == clocks.tick))
        && owed.all(|promise| promise.reason(program, &run.period).is_some())
}

/// Why the first round of a fair run is fair to each stream, wait and other firing that is enabled in it.
pub(super) fn reasons(program: &Program, run: &Unrolled) -> Vec<(Choice, Reason)> {
    let mut reasons: Vec<(Choice, Reason)> = Vec::new();
    let mut last = None;
    for (promise, choice) in enabled(program, &run.first) {
        // Of the promises with one firing, that to the streams or to the oldest wait comes first.
        if last.as_ref() != Some(&promise.firing)
            && let Some(reason) = promise.reason(program, &run.first)
        {
            reasons.push((choice.without_tickets(program), reason));
            last = Some(promise.firing);
        }
    }
    reasons
}
