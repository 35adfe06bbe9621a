//! The places at which threads wait, and how properties name them: `threads(n, "await Db.Read")`.

use super::{FnId, KindId, Span, SystemId, Ty, TypeId, WaitFor};
use smol_str::{SmolStr, format_smolstr};
use std::collections::BTreeSet;
use verdi_core::{ColdSort, HIDDEN};

/// A place at which a thread can wait. A wait in a proc has one for each way in which it is reached.
#[derive(Clone, Debug)]
pub struct WaitPlace {
    /// The kind that waits.
    pub kind: KindId,
    /// Its constructor in [`Written::wait`](super::Written::wait).
    pub ctor: u32,
    /// What ends it.
    pub until: WaitFor,
    /// The waits that lead to it, from that of the handler to its own.
    pub levels: Vec<WaitLevel>,
    /// What a thread keeps there: the variables of each level in turn, and then whom it has asked.
    pub variables: Vec<Kept>,
    /// The field with the answers so far, if it asks several nodes.
    pub answers: Option<usize>,
    /// The field with the call that the thread has to answer, if it has one.
    pub reply: Option<usize>,
    /// Places of a kind have the same number if they belong to the same handler or spawned proc.
    pub root: usize,
    /// What begins that.
    pub origin: ThreadOrigin,
}

/// A wait on the way to a place.
#[derive(Clone, Debug)]
pub struct WaitLevel {
    /// Where it is.
    pub span: Span,
    /// Its text, on one line.
    pub text: SmolStr,
    /// How many of the [variables](WaitPlace::variables) belong to it and the levels before.
    pub variables: usize,
}

/// Something that a waiting thread keeps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kept {
    /// Its name.
    pub name: SmolStr,
    /// Its type.
    pub ty: Ty,
    /// Its position in the constructor of the place.
    pub field: usize,
    /// Whether only a proof by hand needs it.
    pub is_ghost: bool,
}

/// What begins a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ThreadOrigin {
    /// `on start`, `on reboot` or `spawn`.
    Node,
    /// The timer at a position.
    Timer(u32),
    /// The call at a position.
    Call(u32),
    /// An input or a message.
    Event,
}

/// An argument of `threads`: the first words of a wait, and which of the waits with these is meant, from 1 on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitName {
    /// The words.
    pub text: SmolStr,
    /// `None` for all.
    pub number: Option<usize>,
}

/// The functions behind one `threads(…)`.
#[derive(Clone, Debug)]
pub struct ThreadView {
    /// The system.
    pub system: SystemId,
    /// The kind.
    pub kind: KindId,
    /// Its places by position, each with the positions of its variables that the record has.
    pub places: Vec<(usize, Vec<usize>)>,
    /// The type of a thread: its node, its ticket, and these variables.
    pub record: TypeId,
    /// From a node to its threads.
    pub list: FnId,
    /// From a thread to its requests and to its answers, if all places wait for the same call.
    pub packets: Option<[FnId; 2]>,
}

impl WaitLevel {
    /// Spaces count only between words, so that formatting changes no name.
    fn begins_with(&self, words: &str) -> bool {
        let mut own = words_and_signs(&self.text);
        words_and_signs(words).all(|it| own.next() == Some(it))
    }
}

fn words_and_signs(text: &str) -> impl Iterator<Item = &str> {
    let is_sign = |it: char| !it.is_alphanumeric() && it != '_';
    let pieces = text.split_inclusive(is_sign).flat_map(move |piece| {
        let word = piece.trim_end_matches(is_sign);
        [word, piece[word.len()..].trim()]
    });
    pieces.filter(|it| !it.is_empty())
}

impl WaitPlace {
    /// The call whose answers it waits for.
    pub fn call(&self) -> Option<u32> {
        if let WaitFor::Answer(call) | WaitFor::Answers(call, _) = self.until { Some(call) } else { None }
    }

    /// The names by which a property reads the first so many variables. Those that the compiler has added begin with `_`, and one that a
    /// later one hides gets a number.
    pub fn names(&self, count: usize) -> Vec<SmolStr> {
        // A proof must not change what a name means in the properties of its system.
        let mut order = Vec::from_iter((0..count).rev());
        order.cold_sort_by_key(|at| self.variables[*at].is_ghost);

        let mut names = vec![SmolStr::default(); count];
        for at in order {
            let Kept { name, ty, .. } = &self.variables[at];
            let stem: SmolStr = match name.strip_prefix(HIDDEN) {
                Some(added) => format_smolstr!("_{added}"),
                None if name.is_empty() => if *ty == Ty::Caller { "_caller" } else { "_value" }.into(),
                None => name.clone(),
            };
            let numbered = (2..).map(|number| format_smolstr!("{stem}_{number}"));
            let unused = [stem.clone()].into_iter().chain(numbered).find(|it| !names.contains(it));
            names[at] = unused.unwrap_or_default();
        }
        names
    }
}

/// The places of a system.
#[derive(Clone, Debug, Default)]
pub struct WaitPlaces(pub Vec<WaitPlace>);

impl WaitPlaces {
    /// Those of a kind, with their positions.
    pub fn of(&self, kind: KindId) -> impl Iterator<Item = (usize, &WaitPlace)> {
        self.0.iter().enumerate().filter(move |it| it.1.kind == kind)
    }

    /// The waits of a kind that have some first words, in the order of the source.
    pub fn waits_with(&self, kind: KindId, words: &str) -> BTreeSet<Span> {
        let levels = self.of(kind).flat_map(|it| &it.1.levels);
        levels.filter(|it| it.begins_with(words)).map(|it| it.span).collect()
    }

    /// The places to which some waits lead in this order, by position. Each comes with the number of its variables that are known
    /// at the last of these waits.
    pub fn named(&self, kind: KindId, names: &[WaitName]) -> Vec<(usize, usize)> {
        let numbered = |name: &WaitName| {
            name.number
                .map(|number| self.waits_with(kind, &name.text).into_iter().nth(number.wrapping_sub(1)))
        };
        let spans = Vec::from_iter(names.iter().map(numbered));
        let known = |(at, place): (usize, &WaitPlace)| {
            let (mut levels, mut variables) = (place.levels.iter(), 0);
            for (name, span) in names.iter().zip(&spans) {
                let is_meant = |it: &&WaitLevel| {
                    it.begins_with(&name.text) && span.is_none_or(|span| span == Some(it.span))
                };
                variables = levels.find(is_meant)?.variables;
            }
            Some((at, variables))
        };
        self.of(kind).filter_map(known).collect()
    }

    /// Few names that mean just the place at a position, with all its variables.
    pub fn names_of(&self, at: usize) -> Option<Vec<WaitName>> {
        let place = &self.0[at];
        let name = |level: &WaitLevel| {
            let head = level
                .text
                .split('(')
                .next()
                .and_then(|it| it.split(" within ").next())
                .unwrap_or_default()
                .trim_end();
            let unique =
                [head, &level.text].into_iter().find(|it| self.waits_with(place.kind, it).len() == 1);
            let number =
                self.waits_with(place.kind, head).iter().position(|it| *it == level.span).map(|it| it + 1);
            WaitName { text: unique.unwrap_or(head).into(), number: number.filter(|_| unique.is_none()) }
        };
        let all = Vec::from_iter(place.levels.iter().map(name));
        let (own, outer) = all.split_last()?;
        let pairs = outer.iter().map(|it| vec![it.clone(), own.clone()]);
        let mut choices = [vec![own.clone()]].into_iter().chain(pairs).chain([all.clone()]);
        choices.find(|it| self.named(place.kind, it) == [(at, place.variables.len())])
    }
}
