//! Hints: which few facts a solver has needed for a condition. They only choose among what is known anyway, so a hint that is old, wrong or
//! of another proof can cost time, and nothing else.

use crate::logic::smtlib::Totals;
use crate::logic::{Head, Sort, Term};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use std::collections::{BTreeMap, BTreeSet};

/// The letters for what a solver is told of totals.
const TOTALS: [(char, Totals); 4] =
    [('n', Totals::None), ('g', Totals::OfGoal), ('a', Totals::All), ('m', Totals::Majorities)];

/// The hints for the conditions of a proof.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Hints(BTreeMap<Key, BTreeSet<Hint>>);

/// The fingerprint of a condition.
pub(super) type Key = u32;

/// The fingerprint of a fact.
pub(super) type Fact = u16;

/// What was found about a condition.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Hint {
    /// It is easier in parts.
    Split,
    Core(Core),
    /// Only the built-in solver has proved it, with the claims that are listed.
    BuiltIn,
}

/// An unsatisfiable core.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Core {
    /// The first attempt that succeeded with it, by position.
    pub(super) attempt: usize,
    pub(super) totals: Totals,
    pub(super) facts: BTreeSet<Fact>,
    /// The claims that it needs besides those which are listed after `uses`.
    pub(super) claims: Vec<SmolStr>,
}

impl Hints {
    /// The hints of some [lines](Self::lines). Other lines are ignored.
    pub fn parse<'l>(lines: impl IntoIterator<Item = &'l str>) -> Self {
        let mut hints = Self::default();
        lines.into_iter().filter_map(parse_line).for_each(|(key, hint)| hints.insert(key, hint));
        hints
    }

    /// One for each hint, in a fixed order.
    pub fn lines(&self) -> Vec<String> {
        let all = self.0.iter().flat_map(|(key, hints)| hints.iter().map(move |hint| (key, hint)));
        all.map(|(key, hint)| match hint {
            Hint::Split => format!("{key:08x} split"),
            Hint::BuiltIn => format!("{key:08x} builtin"),
            Hint::Core(Core { attempt, totals, facts, claims }) => {
                let letter = TOTALS.iter().find(|it| it.1 == *totals).map_or('a', |it| it.0);
                let facts: String = facts.iter().map(|fact| format!("{fact:04x}")).collect();
                let claims: String = claims.iter().map(|name| format!(" {name}")).collect();
                format!("{key:08x} {letter}{attempt} {facts}{claims}")
            }
        })
        .collect()
    }

    /// Adds those of another.
    pub fn extend(&mut self, other: &Self) {
        other.0.iter().for_each(|(key, hints)| self.0.entry(*key).or_default().extend(hints.iter().cloned()));
    }

    /// Whether one of them names facts. Without a solver that finds cores, none does.
    pub fn has_core(&self) -> bool {
        self.0.values().flatten().any(|hint| matches!(hint, Hint::Core(_)))
    }

    pub(super) fn insert(&mut self, key: Key, hint: Hint) {
        self.0.entry(key).or_default().insert(hint);
    }

    /// Adds how a condition was proved that had seemed to need splitting.
    pub(super) fn settle(&mut self, key: Key, hint: Hint) {
        let hints = self.0.entry(key).or_default();
        hints.remove(&Hint::Split);
        hints.insert(hint);
    }

    pub(super) fn of(&self, key: Key) -> impl Iterator<Item = &Hint> {
        self.0.get(&key).into_iter().flatten()
    }
}

fn parse_line(line: &str) -> Option<(Key, Hint)> {
    let mut words = line.split_whitespace();
    let (key, way) = (Key::from_str_radix(words.next()?, 16).ok()?, words.next()?);
    match way {
        "split" => return Some((key, Hint::Split)),
        "builtin" => return Some((key, Hint::BuiltIn)),
        _ => {}
    }
    let (attempt, totals) =
        TOTALS.iter().find_map(|it| Some((way.strip_prefix(it.0)?.parse().ok()?, it.1)))?;
    let digits = words.next()?;
    let fact = |at: usize| Fact::from_str_radix(digits.get(at..at + 4)?, 16).ok();
    let facts = (0..digits.len()).step_by(4).map(fact).collect::<Option<_>>()?;
    Some((key, Hint::Core(Core { attempt, totals, facts, claims: words.map(SmolStr::new).collect() })))
}

/// Hashes of terms that do not depend on the order in which terms and symbols were made. So a change of one handler or claim leaves the
/// fingerprints of the others as they are.
#[derive(Default)]
pub(super) struct Fingerprints(FxHashMap<Term, u64>);

impl Fingerprints {
    pub(super) fn of_condition(&mut self, title: &str, goal: Term) -> Key {
        mix(of_text(&without_lines(title)), self.of(goal)) as Key
    }

    pub(super) fn of_fact(&mut self, fact: Term) -> Fact {
        self.of(fact) as Fact
    }

    fn of(&mut self, term: Term) -> u64 {
        if let Some(known) = self.0.get(&term) {
            return *known;
        }
        let node = term.node();
        let args = Vec::from_iter(node.args.iter().map(|arg| self.of(*arg)));
        let in_order = |head: u64| args.iter().copied().fold(head, mix);
        let in_any_order = |head: u64| mix(head, args.iter().copied().fold(0, u64::wrapping_add));
        let hash = match &node.head {
            Head::True => 0,
            Head::Variable(_) | Head::Bound(_) => match node.sort {
                Sort::Bool => mix(1, 0),
                Sort::Int => mix(1, 1),
                Sort::Opaque(_) => mix(1, 2),
            },
            Head::Apply(symbol) => in_order(of_text(&symbol.readable_name())),
            Head::Not => in_order(2),
            Head::AtMostZero => in_order(3),
            Head::If => in_order(4),
            Head::And => in_any_order(5),
            Head::Equal => in_any_order(6),
            Head::Forall => in_any_order(7),
            Head::Sum(factors, constant) => {
                let products = factors.iter().zip(&args).map(|(factor, arg)| mix(*factor as u64, *arg));
                mix(mix(8, *constant as u64), products.fold(0, u64::wrapping_add))
            }
        };
        self.0.insert(term, hash);
        hash
    }
}

/// A title without the lines by which it names the handlers that end waits.
fn without_lines(title: &str) -> String {
    let mut pieces = title.split("`line ");
    let first = pieces.next();
    let later = pieces.map(|piece| piece.trim_start_matches(|c: char| c.is_ascii_digit()));
    first.into_iter().chain(later).collect()
}

fn of_text(text: &str) -> u64 {
    text.bytes().map(u64::from).fold(9, mix)
}

/// Hints are stored, so this is the same on every machine and with every version of a library.
fn mix(hash: u64, more: u64) -> u64 {
    let product = (hash.rotate_left(23) ^ more).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    product ^ (product >> 32)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{Family, with_store};

    #[test]
    fn a_key_does_not_depend_on_the_line_of_a_wait() {
        assert_eq!(without_lines("at `A`, `line 9`"), without_lines("at `A`, `line 10`"));
        assert_eq!(without_lines("at `A`, `on message M1`"), "at `A`, `on message M1`");
    }

    #[test]
    fn lines_are_read_as_they_were_written_and_others_are_ignored() {
        let lines =
            ["0000002a split", "0000002a g3 0001beef sent taken", "0000002b builtin", "ffffffff n0 00ff"];
        let others = ["", "2a", "2a n0", "2a x0 0001", "2a n0 001", "2a n0 00é1", "<<<<<<< HEAD"];
        assert_eq!(Hints::parse(others.into_iter().chain(lines.into_iter().rev())).lines(), lines);
    }

    #[test]
    fn a_fingerprint_depends_on_the_formula_and_not_on_the_order_of_its_making() {
        let fingerprint = |names: [&str; 2], factor: i128| {
            with_store(|| {
                let mut made = names.map(|name| (name, Family::fresh(name, &[]).apply("", &[], Sort::Int)));
                made.sort_unstable();
                let [(_, a), (_, b)] = made;
                let formula = Term::sum([(factor, a)], 0).at_most(b) & !a.equals(b);
                Fingerprints::default().of_condition("here", formula)
            })
        };
        assert_eq!(fingerprint(["a", "b"], 2), fingerprint(["b", "a"], 2));
        assert_ne!(fingerprint(["a", "b"], 2), fingerprint(["a", "b"], 3));
    }
}
