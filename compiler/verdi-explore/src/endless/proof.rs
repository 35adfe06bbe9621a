//! The abstract search from its first world to its outcome.

use super::growth::Growth;
use super::rounds::Rounds;
use super::{Context, Forgotten, IfEndless};
use crate::progress::{Go, Progress};
use crate::reduce::symmetry_guard::SymmetryGuard;
use crate::turn::{Headway, InTurns, Prospect, Prospects, Turn};
use crate::{Coverage, Options, Outcome, Stats, StopReason};
use std::cell::LazyCell;
use std::ops::ControlFlow::{self, Break, Continue};
use verdi_machine::IndexedModel;

/// After so much work, the search estimates its memory.
const WORK_PER_CHECK: u64 = 1 << 14;

/// Searches the abstract worlds of a model that grows. `make_real` and `scratch` are models of the question's
/// program, which record different milestones.
///
/// Its work is about one unit for a step. At its end, it pauses with its [`Prospects`] until it is told to
/// end. If it is told so earlier, it goes on as far as that grant allows.
///
/// Returns its outcome, and what it has forgotten if it has come to its end. `None` if no precision is
/// enough.
#[inline(never)]
pub fn explore_endless<'a, 'm: 'a>(
    make_real: &'a dyn Fn() -> Box<dyn IndexedModel + 'm>,
    scratch: &'a dyn IndexedModel,
    question: (IfEndless<'a>, &'a Growth),
    turn: &'a Turn,
    options: &'a Options,
    progress: &'a mut dyn FnMut(&Stats) -> Go,
) -> InTurns<'a, Option<(Outcome, Option<Forgotten>)>> {
    Box::pin(prove(make_real, scratch, question, turn, options, progress))
}

async fn prove<'m>(
    make_real: &dyn Fn() -> Box<dyn IndexedModel + 'm>,
    scratch: &dyn IndexedModel,
    (question, growth): (IfEndless<'_>, &Growth),
    turn: &Turn,
    options: &Options,
    progress: &mut dyn FnMut(&Stats) -> Go,
) -> Option<(Outcome, Option<Forgotten>)> {
    let groups = if options.symmetric.is_empty() { options.groups_for_records() } else { &options.symmetric };
    let real = LazyCell::new(make_real);
    let guard = SymmetryGuard::new(scratch, groups, options);
    let context = Context {
        question,
        options,
        analysis: &growth.analysis,
        real: &|| &**real,
        scratch: guard.model(),
        groups,
    };
    let mut progress = Progress::new(options, progress);
    let mut rounds = Rounds::new(context, growth.families.clone())?;

    let mut ended = None;
    let last_grant = loop {
        let grant = turn.grant().clone();
        if grant.end.is_some() {
            break grant;
        }
        if ended.is_none() {
            rounds.answered.iter_mut().zip(&grant.answered).for_each(|(own, other)| *own |= other);
            ended = search(&mut rounds, grant.until, options, &mut progress).continue_value()?;
        }

        let prospects = ended.as_ref().map(|coverage| prospects(&rounds, coverage));
        let work = rounds.work().max(grant.until);
        turn.pause(Headway { work, bytes: rounds.search.stats().bytes, prospects, ..Headway::default() })
            .await;
    };

    if ended.is_none() && last_grant.until > 0 {
        ended = search(&mut rounds, last_grant.until, options, &mut progress).continue_value()?;
        if ended.is_none() && rounds.abandon_refinement() {
            let until = last_grant.until.saturating_mul(2);
            ended = search(&mut rounds, until, options, &mut progress).continue_value()?;
        }
    }
    let Some(coverage) = ended else {
        let stats = rounds.search.stats();
        return Some((rounds.findings.into_outcome(Coverage::Stopped(StopReason::Endless), stats), None));
    };

    if coverage != Coverage::Decided {
        rounds.confirm_witnesses(&mut progress);
    }
    let (mut outcome, forgotten) = rounds.outcome(coverage);
    if let Some(asymmetry) = guard.asymmetry() {
        outcome.coverage = Coverage::Stopped(StopReason::Asymmetry(asymmetry));
    }
    Some((outcome, Some(forgotten)))
}

/// Searches until some work is done in all, or up to a limit. Continues with what was covered if that is the
/// end, and breaks if no precision is enough.
fn search(
    rounds: &mut Rounds<'_>,
    until: u64,
    options: &Options,
    progress: &mut Progress<'_>,
) -> ControlFlow<(), Option<Coverage>> {
    let worlds_max = options.worlds_max.unwrap_or(u64::MAX).min(u64::from(u32::MAX / 2));
    let mut next_check = 0;
    while rounds.work() < until && rounds.search.store.len() <= worlds_max {
        if rounds.work() >= next_check {
            next_check = rounds.work() + WORK_PER_CHECK;
            if options.memory_max.is_some_and(|max| rounds.search.stats().bytes > max) {
                break;
            }
        }

        match rounds.advance() {
            Continue(()) if progress.tick(|| rounds.search.stats()).is_continue() => {}
            Continue(()) => break,
            Break(Some(coverage)) => return Continue(Some(coverage)),
            Break(None) => return Break(()),
        }
    }
    Continue(None)
}

fn prospects(rounds: &Rounds<'_>, coverage: &Coverage) -> Prospects {
    let is_decided = *coverage == Coverage::Decided;
    let prospect = |property: usize| match rounds.answered[property] {
        true => Prospect::Answered,
        false if !rounds.is_open(property) => Prospect::Run,
        false if !is_decided && rounds.decides(property) => Prospect::Pass,
        false => Prospect::Open,
    };
    Prospects { is_decided, claims: (0..rounds.answered.len()).map(prospect).collect() }
}
