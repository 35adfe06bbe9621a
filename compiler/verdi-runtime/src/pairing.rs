//! Where a waiting handler of one program goes on in another. `verdi-emit` compiles this file too, to warn of
//! the waits that a node would refuse.
//!
//! A wait goes on if the other program has it beyond doubt, with no variable that was not stored, and if
//! nothing with an effect has moved across it. That would happen twice or never. `--rename` says which wait
//! is meant, and accepts what has moved only if the new name is [marked](FORCED).

use crate::outline::{Block, Handler, KindOutline, Place, Step, Variable, is_spawn};
use std::collections::BTreeMap;

/// After the new name of a wait in `--rename`, this accepts what has moved.
pub(crate) const FORCED: char = '!';

/// The variable with the elements that a `for` loop has yet to take.
const REST_OF_LOOP: &str = "#left";

/// The values of `--rename` between two programs. A wait is named as in [`Place::name`], a variable as
/// `WAIT.variable`, and a timer as `Kind.timer`.
#[derive(Default)]
pub(crate) struct Renames {
    /// By the names of the program that has stored the waits.
    pub(crate) forward: BTreeMap<String, String>,
    /// By the names of the program that takes them back.
    pub(crate) backward: BTreeMap<String, String>,
}

impl Renames {
    /// The other name of something. Options have an `owner` and a dot before it, which differs between the
    /// two programs.
    fn of(&self, [stored_owner, owner]: [&str; 2], name: &str) -> Option<&str> {
        let prefix = |owner: &str| if owner.is_empty() { String::new() } else { format!("{owner}.") };
        let mut undone = self.backward.iter().filter(|(_, new)| new.trim_end_matches(FORCED) == name);
        let forward = self.forward.get(&(prefix(stored_owner) + name)).map(String::as_str);
        forward.or_else(|| undone.find_map(|(old, _)| old.strip_prefix(&prefix(owner))))
    }
}

/// A wait in its handler.
#[derive(Clone, Copy)]
struct Site<'o> {
    handler: &'o Handler,
    at: usize,
    place: &'o Place,
}

/// Some hashes of the source by which a wait may be recognized.
type Key<'o> = fn(&Site<'o>) -> [Vec<u64>; 2];

/// The place at which a stored wait goes on.
pub(crate) struct Counterpart<'o> {
    pub(crate) place: &'o Place,
    /// For each of its variables, the position of the stored one.
    pub(crate) sources: Vec<usize>,
}

/// Why a stored wait cannot go on.
#[derive(Clone, Debug)]
pub(crate) struct Objection {
    pub(crate) reason: String,
    /// A guess at a `--rename` that would help: the old name and the new one.
    pub(crate) renaming: Option<(String, String)>,
}

impl From<String> for Objection {
    fn from(reason: String) -> Self {
        Self { reason, renaming: None }
    }
}

/// One kind of node in two programs.
pub(crate) struct Pairing<'o> {
    pub(crate) kind: &'o str,
    pub(crate) stored: &'o KindOutline,
    /// `None` if the new program is not `logged`.
    pub(crate) new: Option<&'o KindOutline>,
    pub(crate) renames: &'o Renames,
}

impl<'o> Pairing<'o> {
    /// Where the waits with a stored name go on.
    pub(crate) fn counterpart(&self, name: &str) -> Result<Counterpart<'o>, Objection> {
        let new = self
            .new
            .ok_or_else(|| "without `logged`, the new program keeps no waiting handlers".to_owned())?;
        let stored = sites(self.stored).find(|site| site.place.name == name);
        let stored = stored.ok_or_else(|| "the earlier program has not described this wait".to_owned())?;

        let renamed = self.renames.of(["", ""], name);
        let site = match renamed {
            Some(renamed) => chosen(new, renamed.trim_end_matches(FORCED))?,
            None => self.find(stored, new).ok_or_else(|| self.absence(stored, new))?,
        };
        if waits_for_something_else(stored.place, site.place) {
            return Err(format!("`{}` waits for something else in the new program", site.place.name).into());
        }

        let is_forced = renamed.is_some_and(|it| it.ends_with(FORCED));
        let objections = [moved_across, moved_elsewhere, moved_between_rounds];
        if !is_forced && let Some(reason) = objections.iter().find_map(|objection| objection(stored, site)) {
            let remedy = format!("to accept that, rename it to `{}{FORCED}`", site.place.name);
            return Err(format!("{reason} ({remedy})").into());
        }
        Ok(Counterpart { place: site.place, sources: self.sources(stored, site, is_forced)? })
    }

    /// The stem of a stored place, with the new name of its timer.
    fn stem(&self, place: &Place) -> String {
        let renamed = place.timer().and_then(|old| Some((old, self.renames.of([self.kind; 2], old)?)));
        match renamed {
            Some((old, new)) => {
                place.stem().replacen(&format!(" timeout {old},"), &format!(" timeout {new},"), 1)
            }
            None => place.stem(),
        }
    }

    /// The wait of the new program that is certainly the stored one.
    fn find(&self, stored: Site<'o>, new: &'o KindOutline) -> Option<Site<'o>> {
        let names = |site: &Site<'_>| Vec::from_iter(site.place.variables.iter().map(|it| it.name.clone()));
        if stored.place.is_nameless() {
            return only(&Vec::from_iter(sites(new)), |_| true).filter(|site| names(site) == names(&stored));
        }

        let stem = self.stem(stored.place);
        let old = Vec::from_iter(sites(self.stored).filter(|site| self.stem(site.place) == stem));
        let mut new = Vec::from_iter(sites(new).filter(|site| site.place.stem() == stem));
        if is_spawn(&stem) || old.len() == 1 && new.len() == 1 {
            return new.pop();
        }
        if stored.handler.code.is_none() {
            let is_unchanged = old.iter().map(names).eq(new.iter().map(names));
            return new.into_iter().find(|site| is_unchanged && site.place.name == stored.place.name);
        }

        // Among equal paths, the source decides, and never the numbers: first that of the handler, then that
        // of the wait, and then what comes before and after it.
        let is_twin = |site: &&Site<'_>| site.handler.code == stored.handler.code && site.at == stored.at;
        if let Some(twin) = only(&old, is_twin).and(only(&new, is_twin)) {
            return Some(twin);
        }
        let keys: [Key<'o>; 4] = [
            |site| [vec![site.step().code], Vec::new()],
            |site| [vec![site.step().code], codes(&site.before())],
            |site| [vec![site.step().code], codes(&site.after())],
            |site| [codes(&site.before()), codes(&site.after())],
        ];
        keys.into_iter().find_map(|key| {
            let wanted = key(&stored);
            let is_alike = |site: &&Site<'o>| key(site) == wanted;
            only(&old, is_alike).and(only(&new, is_alike))
        })
    }

    /// Why [`Self::find`] has found nothing.
    fn absence(&self, stored: Site<'o>, new: &'o KindOutline) -> Objection {
        let stem = self.stem(stored.place);
        if sites(new).any(|site| site.place.stem() == stem || stored.place.is_nameless()) {
            return "the new program has such a wait, but it may be another one".to_owned().into();
        }

        let is_new =
            |site: &Site<'_>| sites(self.stored).all(|old| self.stem(old.place) != site.place.stem());
        let added = Vec::from_iter(sites(new).filter(is_new));
        let guess = only(&added, |site| site.place.awaited() == stored.place.awaited());
        let renaming = guess.map(|site| (stored.place.name.clone(), site.place.name.clone()));
        Objection { reason: "the new program has no such wait".to_owned(), renaming }
    }

    /// See [`Counterpart::sources`].
    fn sources(&self, stored: Site<'o>, new: Site<'o>, is_forced: bool) -> Result<Vec<usize>, Objection> {
        let owners = [stored.place.name.as_str(), &new.place.name];
        let stored_name =
            |variable: &'o Variable| self.renames.of(owners, &variable.name).unwrap_or(bare(variable));
        // Levels mean the same only if the same procs lead to the wait.
        let has_levels = stored.handler.code.is_some() && self.stem(stored.place) == new.place.stem();
        let level = |variable: &Variable| variable.level.filter(|_| has_levels);
        let has_same_past = stored.handler.code.is_none() || codes(&stored.before()) == codes(&new.before());

        let mut sources = Vec::new();
        for (at, wanted) in new.place.variables.iter().enumerate() {
            let is_namesake =
                |name: &str, other: &Variable| name == bare(wanted) && level(other) == level(wanted);
            let offered = positions(stored.place, |it| is_namesake(stored_name(it), it));
            let needed = positions(new.place, |it| is_namesake(bare(it), it));

            // Variables of one name are told apart by their order, which other code may have changed.
            let keeps_order = has_same_past || is_forced || bare(wanted) == REST_OF_LOOP;
            let is_clear = offered.len() == needed.len() && (needed.len() == 1 || keeps_order);
            match offered.iter().zip(&needed).find(|(_, position)| **position == at) {
                Some((source, _)) if is_clear => sources.push(*source),
                _ => return Err(missing_variable(stored.place, new.place, wanted, offered.is_empty())),
            }
        }
        Ok(sources)
    }
}

/// The wait that `--rename` names.
fn chosen<'o>(new: &'o KindOutline, name: &str) -> Result<Site<'o>, Objection> {
    let site = sites(new).find(|site| site.place.name == name);
    site.ok_or_else(|| format!("the new program has no wait `{name}`").into())
}

/// Whether the answer or the deadline that a stored wait expects would not end the new one.
fn waits_for_something_else(stored: &Place, new: &Place) -> bool {
    let is_particular = new.call().is_some() || new.awaited() == "sleep";
    let has_other_callee = stored.callee.is_some() && stored.callee != new.callee;
    is_particular && !stored.is_nameless() && (new.awaited() != stored.awaited() || has_other_callee)
}

fn missing_variable(stored: &Place, new: &Place, wanted: &Variable, is_absent: bool) -> Objection {
    let name = bare(wanted);
    let shown =
        if name.starts_with(char::is_alphabetic) { format!("`{name}`") } else { "a value".to_owned() };
    if !is_absent {
        return format!("the new code needs {shown} after it, and several stored variables may be meant")
            .into();
    }

    let is_surplus = |old: &&Variable| new.variables.iter().all(|variable| variable.name != old.name);
    let surplus = Vec::from_iter(stored.variables.iter().filter(is_surplus));
    let guess = only(&surplus, |old| !old.name.contains('#') && !wanted.name.contains('#'));
    Objection {
        reason: format!("the new code needs {shown} after it, which the earlier program has not stored"),
        renaming: guess.map(|old| (format!("{}.{}", stored.name, old.name), name.to_owned())),
    }
}

/// An objection if an effect has moved from one side of a wait to the other.
fn moved_across(stored: Site<'_>, new: Site<'_>) -> Option<String> {
    let sides = [stored.before(), stored.after(), new.before(), new.after()];
    for step in sides[..2].iter().flatten().filter(|step| !step.effect.is_empty()) {
        // A statement may have been edited on its way, or have changed places with a similar one.
        for needs_same_code in [false, true] {
            let is_alike =
                |other: &&&Step| other.effect == step.effect && (!needs_same_code || other.code == step.code);
            let [was_before, was_after, is_before, is_after] =
                sides.each_ref().map(|side| side.iter().filter(is_alike).count());

            if is_before < was_before && is_after > was_after {
                return Some(format!("{} has moved after it, and would happen twice", step.effect));
            }
            if is_after < was_after && is_before > was_before {
                return Some(format!("{} has moved before it, and would be skipped", step.effect));
            }
        }
    }
    None
}

/// An objection if a wait is in another branch or loop, or if an effect that followed it is in another
/// branch.
fn moved_elsewhere(stored: Site<'_>, new: Site<'_>) -> Option<String> {
    stored.handler.code?;
    if new.step().loops.len() < stored.step().loops.len() {
        return Some("a loop around it is gone, so the remaining rounds would be skipped".to_owned());
    }

    // A handler may leave a branch, but it has not passed the test of a new one. A test may have been edited.
    let is_same = |old: &Block, new: &Block| match (old, new) {
        (Block::Then(old), Block::Then(new)) | (Block::Else(old), Block::Else(new)) => {
            old == new || !stored.handler.tests.contains(new)
        }
        _ => old == new,
    };
    let mut blocks = stored.place.blocks.iter();
    if !new.place.blocks.iter().all(|block| blocks.any(|it| is_same(it, block))) {
        return Some("it is in another branch or loop".to_owned());
    }

    let count =
        |steps: &mut dyn Iterator<Item = &Step>, effect: &str| steps.filter(|it| it.effect == effect).count();
    let elsewhere = |site: Site<'_>, effect: &str| {
        let on_path = [site.before(), vec![site.step()], site.after()].concat();
        count(&mut site.handler.steps.iter(), effect) - count(&mut on_path.into_iter(), effect)
    };
    let is_lost = |effect: &&String| {
        let [was_after, is_after] = [stored, new].map(|site| count(&mut site.after().into_iter(), effect));
        !effect.is_empty() && is_after < was_after && elsewhere(new, effect) > elsewhere(stored, effect)
    };
    let lost = stored.after().into_iter().map(|step| &step.effect).find(is_lost)?;
    Some(format!("{lost} has moved to another branch, and would be skipped"))
}

/// An objection if an effect has left or entered a loop around a wait. Its rounds so far have had that
/// effect, or have lacked it.
fn moved_between_rounds(stored: Site<'_>, new: Site<'_>) -> Option<String> {
    let effects = stored.handler.steps.iter().map(|step| &step.effect).filter(|effect| !effect.is_empty());
    for effect in effects {
        for (old_loop, new_loop) in stored.step().loops.iter().zip(&new.step().loops) {
            let count = |site: Site<'_>, id: &usize| {
                let steps = site.handler.steps.iter().filter(|step| step.effect == *effect);
                let inside = steps.clone().filter(|step| step.loops.contains(id)).count();
                (inside, steps.count() - inside)
            };
            let (was_inside, was_outside) = count(stored, old_loop);
            let (is_inside, is_outside) = count(new, new_loop);

            if is_inside < was_inside && is_outside > was_outside {
                return Some(format!("{effect} has left its loop, and would be repeated or skipped"));
            }
            if is_inside > was_inside && is_outside < was_outside {
                return Some(format!("{effect} has entered its loop, and would be repeated or skipped"));
            }
        }
    }
    None
}

impl<'o> Site<'o> {
    fn step(&self) -> &'o Step {
        &self.handler.steps[self.at]
    }

    /// The steps that may have come before it.
    fn before(&self) -> Vec<&'o Step> {
        let steps = &self.handler.steps;
        let mut is_reached = vec![false; self.at];
        for at in (0..=self.at).rev() {
            if is_reached.get(at).is_none_or(|is_reached| *is_reached) {
                steps[at]
                    .follows
                    .iter()
                    .filter(|earlier| **earlier < at)
                    .for_each(|earlier| is_reached[*earlier] = true);
            }
        }
        steps.iter().zip(is_reached).filter(|(_, is_reached)| *is_reached).map(|(step, _)| step).collect()
    }

    /// The steps that may come after it.
    fn after(&self) -> Vec<&'o Step> {
        let mut is_reached = Vec::new();
        let mut later = Vec::new();
        for (at, step) in self.handler.steps.iter().enumerate() {
            let follows_it = step.follows.iter().any(|earlier| is_reached.get(*earlier) == Some(&true));
            is_reached.push(follows_it || at == self.at);
            later.extend(follows_it.then_some(step));
        }
        later
    }
}

fn sites(kind: &KindOutline) -> impl Iterator<Item = Site<'_>> {
    kind.handlers.iter().flat_map(|handler| {
        let steps = handler.steps.iter().enumerate();
        steps.filter_map(move |(at, step)| Some(Site { handler, at, place: step.place.as_ref()? }))
    })
}

/// The hashes of the steps that have a source.
fn codes(steps: &[&Step]) -> Vec<u64> {
    steps.iter().map(|step| step.code).filter(|code| *code != 0).collect()
}

fn bare(variable: &Variable) -> &str {
    without_position(&variable.name)
}

/// The name of a variable or a call, without the number that tells it from its namesakes.
pub(crate) fn without_position(name: &str) -> &str {
    match name.rsplit_once('#') {
        Some((bare, position)) if position.parse::<usize>().is_ok() => bare,
        _ => name,
    }
}

fn positions<'p>(place: &'p Place, is_meant: impl Fn(&'p Variable) -> bool) -> Vec<usize> {
    (0..place.variables.len()).filter(|at| is_meant(&place.variables[*at])).collect()
}

/// The element that satisfies a condition, if exactly one does.
fn only<T: Copy>(all: &[T], is_meant: impl Fn(&&T) -> bool) -> Option<T> {
    let mut meant = all.iter().filter(is_meant);
    meant.next().copied().filter(|_| meant.next().is_none())
}
