//! Looks for the invariants that a proof needs besides those of the system: those of votes and conservation laws first, then others.

use crate::bounds::bounds;
use crate::evaluator;
use crate::houdini::{Goal, Inductive, inductive};
use crate::laws::laws;
use crate::options::SearchOptions;
use crate::outcome::SearchEnd;
use crate::search::{Found, Properties, Scope, find};
use crate::structure::{Declared, has_quorums, invariants, shape};
use crate::subject::Subject;
use crate::vocabulary::{signs, votes};
use std::collections::BTreeSet;

/// The part of the work that finds out which conservation law would help, and the part that then tries to prove it.
const SHARE_OF_LAWS: f64 = 0.02;
const SHARE_WITH_LAW: f64 = 0.04;
/// The part that tries the invariants of votes.
const SHARE_OF_VOTES: f64 = 0.4;
/// The part that looks for invariants which support all properties together.
const SHARE_OF_ALL: f64 = 0.6;
/// The most conservation laws that are tried as support.
const HELPFUL_MAX: usize = 12;
/// The most that are tried although the goals do not follow from them at once, and the part that each may take of what is left.
const GUESSES_MAX: usize = 3;
const SHARE_OF_GUESS: f64 = 0.2;

/// Something to search for.
struct Attempt {
    /// The properties to prove, by position.
    goals: Vec<usize>,
    /// A conservation law that has to be proved with them.
    law: Option<Found>,
}

struct Support<'s> {
    subject: Subject<'s>,
    search: SearchOptions<'s>,
    /// How many invariants the system declares.
    declared: usize,
    /// Those of them that are proved.
    proved: Vec<bool>,
    /// The invariants that their proofs need.
    found: Vec<Found>,
    /// The conservation laws and the invariants of votes that are proved.
    laws: Vec<Found>,
    /// The laws that are not, and may hold.
    guesses: Vec<Found>,
    /// Whether an invariant that might help was not looked for, or not proved, because its share of the work was used up.
    is_cut_short: bool,
}

/// Proves more of the declared invariants, of which some are `open`. Returns how the search ended, and the invariants that the proofs need. If
/// none support all of them together, some may support one.
pub(crate) fn support(
    subject: Subject<'_>,
    open: &[usize],
    search: SearchOptions<'_>,
    only_votes: bool,
    result: &mut Inductive,
) -> (SearchEnd, Vec<Found>) {
    let mut end = SearchEnd::Complete;
    if open.is_empty() {
        return (end, Vec::new());
    }
    let proved = result.proved.clone();
    let (found, laws, guesses) = (Vec::new(), Vec::new(), Vec::new());
    let declared = proved.len();
    let mut support =
        Support { subject, search, declared, proved, found, laws, guesses, is_cut_short: false };
    support.remember(result);
    support.count_votes(open, result);
    let open: Vec<usize> = open.iter().copied().filter(|position| !support.proved[*position]).collect();
    if open.is_empty() || only_votes {
        return (end, support.found);
    }
    let law = support.conserve(&open, result);
    let single = open.iter().map(|position| vec![*position]).filter(|_| open.len() > 1);
    let all = [open.clone()].into_iter().chain(single).map(|goals| Attempt { goals, law: None });
    let with_law = law.map(|law| Attempt { goals: open.clone(), law: Some(law) });
    let attempts: Vec<Attempt> = with_law.into_iter().chain(all).collect();
    for (position, attempt) in attempts.iter().enumerate() {
        let part = match attempts.len() - position {
            _ if attempt.law.is_some() => SHARE_WITH_LAW,
            2.. if attempt.goals.len() > 1 => SHARE_OF_ALL,
            left => 1.0 / left as f64,
        };
        let ended = support.attempt(attempt, part, result);
        match attempt.law {
            Some(_) => support.is_cut_short |= ended != SearchEnd::Complete,
            None if ended != SearchEnd::Complete => end = ended,
            None => {}
        }
    }
    if end == SearchEnd::Complete && support.is_open(&open) {
        end = support.insist(&open, result);
    }
    // What was left out for want of time matters only if something is not proved.
    if support.is_cut_short && open.iter().any(|position| !support.proved[*position]) {
        end = SearchEnd::Limit;
    }
    (end, support.found)
}

impl Support<'_> {
    /// Proves what it can with the invariants of an earlier proof. The program may have changed, so some may make no sense any more.
    fn remember(&mut self, result: &mut Inductive) {
        let is_readable = |text: &&String| (self.search.extend)(std::slice::from_ref(*text)).is_some();
        let remembered = self.search.remembered.iter().filter(is_readable);
        let known: Vec<Found> = remembered.map(|text| Found { text: text.clone(), needs: None }).collect();
        if known.is_empty() {
            return;
        }
        let together: Vec<Found> = known.into_iter().chain(self.signs()).collect();
        if let Some((better, needed)) = confirm(self.subject, &together, self.declared, self.search) {
            self.take(better, needed, result);
        }
    }

    /// Proves what it can of the goals that are `open` with the invariants of votes.
    fn count_votes(&mut self, open: &[usize], result: &mut Inductive) {
        let Subject { program, system, network, work, .. } = self.subject;
        work.with_share(SHARE_OF_VOTES, |work| {
            for group in votes(program, system, network) {
                if work.is_exhausted() || !self.is_open(open) {
                    break;
                }
                let group: Vec<Found> = group.into_iter().map(|text| Found { text, needs: None }).collect();
                let together = [group.as_slice(), &self.found].concat();
                let subject = Subject { work, ..self.subject };
                let Some((better, needed)) = confirm(subject, &together, self.declared, self.search) else {
                    continue;
                };
                let proved = &better.proved[self.declared..][..group.len()];
                if proved.last() == Some(&true) {
                    self.keep(group.into_iter().zip(proved).filter(|(_, proved)| **proved).map(|(it, _)| it));
                }
                self.take(better, needed, result);
            }
            self.is_cut_short |= work.is_exhausted();
        });
    }

    /// Notes invariants that are proved, for the searches to come.
    fn keep(&mut self, proved: impl Iterator<Item = Found>) {
        for law in proved {
            if self.laws.iter().all(|known| known.text != law.text) {
                self.laws.push(law);
            }
        }
    }

    /// Proves conservation laws, and what follows from them. Returns another one that would help.
    fn conserve(&mut self, open: &[usize], result: &mut Inductive) -> Option<Found> {
        let laws = laws(self.subject, self.search).unwrap_or_default();
        let laws: Vec<Found> = laws.into_iter().map(|text| Found { text, needs: None }).collect();
        let laws = self.undeclared(laws);
        let together: Vec<Found> = laws.iter().cloned().chain(self.signs()).collect();
        let (better, needed) = confirm(self.subject, &together, self.declared, self.search)?;
        let proved = better.proved[self.declared..].to_vec();
        self.take(better, needed, result);
        let (proved, others): (Vec<_>, Vec<_>) =
            laws.into_iter().zip(proved).partition(|(_, proved)| *proved);
        self.keep(proved.into_iter().map(|(law, _)| law));
        let open: Vec<usize> = open.iter().copied().filter(|position| !self.proved[*position]).collect();
        self.guesses = others.into_iter().map(|(law, _)| law).take(HELPFUL_MAX).collect();
        let others = self.guesses.clone().into_iter();
        let (law, is_cut_short) = self.subject.work.with_share(SHARE_OF_LAWS, |work| {
            let subject = Subject { work, ..self.subject };
            let law = others.into_iter().find(|law| !open.is_empty() && self.helps(subject, law, &open));
            (law, work.is_exhausted())
        });
        self.is_cut_short |= law.is_none() && is_cut_short;
        law
    }

    /// Leaves out what the system declares itself.
    fn undeclared(&self, laws: Vec<Found>) -> Vec<Found> {
        let is_new = extended(self.subject, &laws, self.declared, self.search, |_, goals| {
            let (declared, laws) = goals.split_at(self.declared);
            let declared: Vec<_> = declared.iter().map(|goal| shape(&goal.code.body)).collect();
            laws.iter().map(|law| !declared.contains(&shape(&law.code.body))).collect::<Vec<bool>>()
        });
        let Some(is_new) = is_new else { return laws };
        laws.into_iter().zip(is_new).filter(|(_, is_new)| *is_new).map(|(law, _)| law).collect()
    }

    /// Tries what seldom helps: to prove conservation laws together with the goals that are `open`, and sums that never increase. Returns
    /// whether a limit was reached before everything was tried.
    fn insist(&mut self, open: &[usize], result: &mut Inductive) -> SearchEnd {
        let mut ends = Vec::new();
        for law in std::mem::take(&mut self.guesses).into_iter().take(GUESSES_MAX) {
            let attempt = Attempt { goals: open.to_vec(), law: Some(law) };
            ends.push(self.attempt(&attempt, SHARE_OF_GUESS, result));
        }
        if self.is_open(open) && self.bound() {
            ends.push(self.attempt(&Attempt { goals: open.to_vec(), law: None }, 1.0, result));
        }
        let is_cut_short =
            self.subject.work.is_exhausted() || ends.iter().any(|end| *end != SearchEnd::Complete);
        let is_proved = open.iter().all(|position| self.proved[*position]);
        if is_cut_short && !is_proved { SearchEnd::Limit } else { SearchEnd::Complete }
    }

    /// Whether some of these goals are not proved, and there is still work that may be done.
    fn is_open(&self, goals: &[usize]) -> bool {
        goals.iter().any(|position| !self.proved[*position]) && !self.subject.work.is_exhausted()
    }

    /// Proves sums that never increase. Returns whether there are any.
    fn bound(&mut self) -> bool {
        let Ok(bounds) = bounds(self.subject, self.search) else { return false };
        let bounds: Vec<Found> = bounds.into_iter().map(|text| Found { text, needs: None }).collect();
        let proved = extended(self.subject, &bounds, self.declared, self.search, |subject, goals| {
            inductive(subject, goals, &mut |_| {}).ok()
        });
        let Some(proved) = proved.flatten() else { return false };
        let proved = bounds.into_iter().zip(&proved.proved[self.declared..]).filter(|(_, proved)| **proved);
        let before = self.laws.len();
        self.keep(proved.map(|(bound, _)| bound));
        self.laws.len() > before
    }

    /// Whether more of the goals that are `open` could be proved with a conservation law.
    fn helps(&self, subject: Subject<'_>, law: &Found, open: &[usize]) -> bool {
        let together: Vec<Found> = [law.clone()].into_iter().chain(self.signs()).collect();
        let result = extended(subject, &together, self.declared, self.search, |subject, goals| {
            let mut goals: Vec<Goal<'_>> = goals.to_vec();
            goals[self.declared].is_given = true;
            inductive(subject, &goals, &mut |_| {}).ok()
        });
        result.flatten().is_some_and(|result| open.iter().any(|position| result.proved[*position]))
    }

    /// The position of an invariant that cannot be proved although all others and the goals are assumed.
    fn unsupported(&self, subject: Subject<'_>, found: &[Found]) -> Option<usize> {
        let result = extended(subject, found, self.declared, self.search, |subject, goals| {
            let mut goals: Vec<Goal<'_>> = goals.to_vec();
            goals[..self.declared].iter_mut().for_each(|goal| goal.is_given = true);
            inductive(subject, &goals, &mut |_| {}).ok()
        });
        result.flatten()?.unsupported
    }

    fn signs(&self) -> impl Iterator<Item = Found> + use<> {
        signs(&self.subject.system.members).into_iter().map(|text| Found { text, needs: None })
    }

    /// Searches for invariants with a part of the work that is left, and proves what it can with them.
    fn attempt(&mut self, attempt: &Attempt, part: f64, result: &mut Inductive) -> SearchEnd {
        let goals: Vec<usize> =
            attempt.goals.iter().copied().filter(|position| !self.proved[*position]).collect();
        if goals.is_empty() {
            return SearchEnd::Complete;
        }
        let mut known = self.found.clone();
        let is_new = |law: &&Found| self.found.iter().all(|found| found.text != law.text);
        known.extend(self.laws.iter().filter(is_new).cloned());
        let mut scope = Scope::default();
        loop {
            let searched = self.subject.work.with_share(part, |work| {
                let subject = Subject { work, ..self.subject };
                self.find(subject, &goals, &known, attempt, &scope)
            });
            let Some(Ok((end, new))) = searched else { return SearchEnd::Limit };
            let Some(new) = new else { return end };
            let together: Vec<Found> =
                known.iter().cloned().chain(attempt.law.clone()).chain(new).chain(self.signs()).collect();
            // What the search did does not count: it has succeeded.
            let work = self.subject.work.afresh();
            let subject = Subject { work: &work, ..self.subject };
            let Some((better, needed)) = confirm(subject, &together, self.declared, self.search) else {
                return SearchEnd::Limit;
            };
            let unsupported = better.unsupported;
            self.take(better, needed, result);
            if goals.iter().all(|goal| self.proved[*goal]) {
                return end;
            }
            // An invariant of small instances may not be one of others. The next search does without it.
            let unsupported = match unsupported {
                Some(position) if position < self.declared => self.unsupported(subject, &together),
                other => other,
            };
            if work.is_exhausted() {
                return SearchEnd::Limit;
            }
            let refuted = unsupported.and_then(|position| position.checked_sub(self.declared));
            let refuted = refuted.map(|position| together[position].text.clone());
            let has_reason = refuted.is_some();
            if !scope.learn(refuted, has_quorums(self.subject.program, self.subject.system)) {
                return if has_reason { SearchEnd::Limit } else { end };
            }
        }
    }

    /// Finds invariants for an attempt, where others are known. `None` if these cannot be read.
    fn find(
        &self,
        subject: Subject<'_>,
        goals: &[usize],
        known: &[Found],
        attempt: &Attempt,
        scope: &Scope,
    ) -> Option<evaluator::Result<(SearchEnd, Option<Vec<Found>>)>> {
        let with_law: Vec<Found> = known.iter().chain(&attempt.law).cloned().collect();
        let texts = texts_of(&with_law);
        extended(subject, &with_law, self.declared, self.search, |subject, all| {
            let (declared, others) = all.split_at(self.declared);
            let (known, law) = others.split_at(known.len());
            let proved = declared.iter().zip(&self.proved).filter(|(_, proved)| **proved).map(|(it, _)| it);
            let properties = Properties {
                goals: goals.iter().map(|goal| &declared[*goal]).chain(law).map(|it| it.code).collect(),
                known: proved.chain(known).map(|it| it.code).collect(),
                scope,
            };
            let extend = |more: &[String]| (self.search.extend)(&[texts.as_slice(), more].concat());
            find(subject, self.search.check, self.search.network, &properties, &extend)
        })
    }

    /// Takes a result that proves more of what the system declares.
    fn take(&mut self, better: Inductive, needed: Vec<Found>, result: &mut Inductive) {
        let count = |proved: &[bool]| proved.iter().take(self.declared).filter(|it| **it).count();
        if count(&better.proved) > count(&self.proved) {
            self.proved = better.proved[..self.declared].to_vec();
            (*result, self.found) = (better, needed);
        }
    }
}

/// Proves the first `declared` invariants with others. Returns those that are needed.
fn confirm(
    subject: Subject<'_>,
    found: &[Found],
    declared: usize,
    search: SearchOptions<'_>,
) -> Option<(Inductive, Vec<Found>)> {
    let prove = |subject: Subject<'_>, goals: &[Goal<'_>]| inductive(subject, goals, &mut |_| {}).ok();
    let result = extended(subject, found, declared, search, prove)??;
    let needed = needed(&result, 0..declared);
    let found = found.iter().enumerate().filter(|(position, _)| needed.contains(&(declared + position)));
    let found = found.map(|(_, found)| found.clone()).collect();
    Some((result, found))
}

/// The invariants that the proofs of some need, with those that these need.
fn needed(result: &Inductive, of: impl Iterator<Item = usize>) -> BTreeSet<usize> {
    let mut needed = BTreeSet::new();
    let mut open: Vec<usize> = of.filter(|position| result.proved[*position]).collect();
    while let Some(position) = open.pop() {
        if needed.insert(position) {
            open.extend(result.uses[position].iter().copied());
        }
    }
    needed
}

fn texts_of(found: &[Found]) -> Vec<String> {
    found.iter().map(|found| found.text.clone()).collect()
}

/// Calls `f` with the first `declared` invariants and others, which are read from their text.
pub(crate) fn extended<T>(
    subject: Subject<'_>,
    found: &[Found],
    declared: usize,
    search: SearchOptions<'_>,
    f: impl FnOnce(Subject<'_>, &[Goal<'_>]) -> T,
) -> Option<T> {
    let texts = texts_of(found);
    let program = (search.extend)(&texts)?;
    let system = subject.system_in(&program)?;
    let extended =
        Subject { program: &program, system, network: &program.networks[search.network], ..subject };
    let goals =
        invariants(&system.members).into_iter().enumerate().map(|(position, Declared { code, .. })| {
            let needs = position.checked_sub(declared).and_then(|it| found[it].needs.as_ref()).map(|needs| {
                let others = texts.iter().enumerate().filter(|(_, text)| needs.contains(*text));
                (0..declared).chain(others.map(|(at, _)| declared + at)).collect()
            });
            Goal { code, needs, is_given: false }
        });
    Some(f(extended, &goals.collect::<Vec<_>>()))
}
