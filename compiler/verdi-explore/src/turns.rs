//! How other searches take turns with the fast one.
//!
//! Which search is fastest cannot be seen from a model. So each [`Rival`] runs between the levels of the fast
//! search, for a share of its work. Work is counted and not timed, so the same search wins on every machine.
//!
//! The rivals are the symbolic search, the abstract search, zones and rounds. When a rival has won, the fast
//! search stops with `StopReason::Overtaken`. It also stops when each property has a run, whether its own or
//! a rival's.
//!
//! Each property has one `Answer`. If two searches of a program have findings, `Outcome::absorb` merges them.
//! A run beats a finding without one, and a pass counts only with the coverage of its own search.
//!
//! Zones and the abstract search approximate, so each has a guard for its passes: `verdi-zones/src/guard.rs`
//! and `endless/guard.rs`. Both guards take random runs of the reference machine from `random/real_runs.rs`,
//! and require that the search covers every world of these runs.
//!
//! `tuning.rs` has the thresholds that select a search or a reduction.

use crate::cache::Tally;
use crate::progress::Progress;
use verdi_core::PropertyId;

/// How far the search has come that gives a rival its turn. This is the same for any number of workers.
#[derive(Clone, Copy)]
pub struct Lead<'a> {
    pub(crate) found: &'a Tally,
    /// The steps since the last turn.
    pub steps: u64,
    /// `None` if the search has come to its end.
    pub next_level: Option<Level>,
}

/// A level that is about to be expanded.
#[derive(Clone, Copy, Debug)]
pub struct Level {
    /// The number of levels before it. It is 0 whenever the search begins again.
    pub depth: u64,
    /// An estimate of its steps.
    pub steps: u64,
    /// The number of its worlds.
    pub worlds: u64,
    /// How many states of nodes the search has met. It is known only while the search is sequential.
    pub states: Option<u64>,
}

/// Where a rival stands after a turn.
pub enum Standing<'a> {
    /// It waits for the fast search.
    Behind,
    /// It goes on without the fast search, once the rivals after it have had a turn for this work.
    Ahead(Lead<'a>),
    /// The fast search has to stop, with [`StopReason::Overtaken`](crate::StopReason::Overtaken).
    Won,
}

/// A search that runs between the levels of the fast one.
pub trait Rival {
    /// Runs for its share of the work. All workers of the fast search are idle meanwhile.
    fn take_turn(&mut self, lead: Lead<'_>, progress: &mut Progress<'_>) -> Standing<'_>;

    /// The properties for which it has runs, so that the fast search need not go on for them.
    fn answered(&self) -> &[PropertyId] {
        &[]
    }
}

/// The properties that some rivals have answered.
pub fn answered_by(rivals: &[&mut dyn Rival]) -> Vec<PropertyId> {
    rivals.iter().flat_map(|rival| rival.answered()).copied().collect()
}

/// Gives each rival its turn, in order. Returns whether one of them has won.
pub(crate) fn take_turns(rivals: &mut [&mut dyn Rival], lead: Lead<'_>, progress: &mut Progress<'_>) -> bool {
    let Some((first, others)) = rivals.split_first_mut() else { return false };
    loop {
        let own_lead = match first.take_turn(lead, progress) {
            Standing::Behind => return take_turns(others, lead, progress),
            Standing::Won => return true,
            Standing::Ahead(own_lead) => own_lead,
        };

        let answered = answered_by(others);
        if take_turns(others, own_lead, progress) {
            return true;
        }
        // The fast search may now have all that it waits for.
        if answered_by(others) != answered {
            return false;
        }
    }
}

/// A rival, if there is one, and then some others.
pub fn followed_by<'r>(
    first: Option<&'r mut dyn Rival>,
    others: &'r mut [&mut dyn Rival],
) -> Vec<&'r mut dyn Rival> {
    let mut all = Vec::from_iter(first);
    for other in others {
        all.push(&mut **other);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Go, Options};

    /// Is ahead for some turns, and wins once it has been given some steps.
    struct Scripted {
        found: Tally,
        turns_ahead: u32,
        steps_left: u64,
    }

    impl Rival for Scripted {
        fn take_turn(&mut self, lead: Lead<'_>, _: &mut Progress<'_>) -> Standing<'_> {
            if self.turns_ahead > 0 {
                self.turns_ahead -= 1;
                return Standing::Ahead(Lead { found: &self.found, steps: 10, ..lead });
            }
            self.steps_left = self.steps_left.saturating_sub(lead.steps);
            if self.steps_left == 0 { Standing::Won } else { Standing::Behind }
        }
    }

    #[test]
    fn later_rivals_get_turns_for_the_work_of_one_that_is_ahead() {
        for (steps_left, has_won, left) in [(100, false, 69), (31, true, 0), (20, true, 0)] {
            let mut first = Scripted { found: Tally::default(), turns_ahead: 3, steps_left: 5 };
            let mut second = Scripted { found: Tally::default(), turns_ahead: 0, steps_left };
            let lead = Lead { found: &Tally::default(), steps: 1, next_level: None };
            let mut callback = |_: &_| Go::On;
            let progress = &mut Progress::new(&Options::default(), &mut callback);

            let is_won = take_turns(&mut [&mut first, &mut second], lead, progress);
            assert_eq!((is_won, second.steps_left), (has_won, left));
            assert_eq!(first.turns_ahead > 0, steps_left == 20);
        }
    }
}
