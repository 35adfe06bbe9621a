//! Lists the values of variables for which a formula may hold in a model. There are infinitely many ints, but
//! code only speaks of those in a range or a collection.

use super::model::{Env, Model, same, value_in};
use crate::logic::{Head, Substitution, Symbol, Term, all};
use rustc_hash::FxHashMap;

/// The most values of a range that are listed.
const RANGE_MAX: i128 = 256;

/// A value for each of some variables.
pub(super) struct Binding {
    /// These after the other variables.
    pub(super) env: Substitution,
    /// That no earlier binding has the same values. It is true unless some are unknown.
    pub(super) is_new: Term,
}

/// Some ints, outside of which a formula is false.
#[derive(Clone)]
enum Support {
    Points(Vec<Term>),
    /// The least and the greatest.
    Range(i128, i128),
}

impl Support {
    const ALL: Self = Self::Range(i128::MIN, i128::MAX);
    const NONE: Self = Self::Points(Vec::new());

    fn points(&self) -> Option<Vec<Term>> {
        match *self {
            Self::Points(ref points) => Some(points.clone()),
            Self::Range(least, greatest) => (greatest.saturating_sub(least) < RANGE_MAX)
                .then(|| (least..=greatest).map(|it| Term::sum([], it)).collect()),
        }
    }

    fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::Range(a, b), Self::Range(c, d)) => Self::Range(a.max(c), b.min(d)),
            (Self::Points(own), Self::Points(other)) if other.len() < own.len() => Self::Points(other),
            (points @ Self::Points(_), _) | (_, points @ Self::Points(_)) => points,
        }
    }

    fn or(self, other: Self) -> Self {
        match (self.points(), other.points()) {
            (Some(own), Some(other)) => Self::Points([own, other].concat()),
            (Some(own), None) if own.is_empty() => other,
            (None, Some(other)) if other.is_empty() => self,
            _ => Self::ALL,
        }
    }
}

/// The search for the support of one variable. Those that `env` lacks may have any value.
struct Search<'s> {
    variable: Term,
    env: &'s Env,
    known: FxHashMap<Term, Support>,
}

impl Model<'_> {
    /// All values of some variables for which a formula holds, and perhaps others. `None` if they cannot be
    /// listed.
    pub(super) fn bindings(&mut self, variables: &[Term], formula: Term, env: &Env) -> Option<Vec<Binding>> {
        let env: Substitution = env.iter().copied().filter(|it| !variables.contains(&it.0)).collect();
        if variables.is_empty() {
            return Some(vec![Binding { env, is_new: Term::TRUE }]);
        }
        let size = |it: &Term| Some((*it, Support::Range(0, i128::from(*self.sizes.get(&it.sort())?) - 1)));
        let (variable, mut points) = match variables.iter().find_map(size) {
            Some((node, all)) => (node, all.points()?),
            None => variables.iter().find_map(|variable| {
                let mut search = Search { variable: *variable, env: &env, known: FxHashMap::default() };
                Some((*variable, self.support(formula, &mut search).points()?))
            })?,
        };
        points.sort_unstable();
        points.dedup();
        let others = Vec::from_iter(variables.iter().copied().filter(|it| *it != variable));
        let (are_known, mut found) = (points.iter().all(|it| it.as_int().is_some()), Vec::new());
        for (at, point) in points.iter().enumerate() {
            let earlier = if are_known { &[] } else { &points[..at] };
            let is_new = all(earlier.iter().map(|it| !same(*it, *point)));
            let inner = self.bindings(&others, formula, &[&env[..], &[(variable, *point)]].concat())?;
            found.extend(inner.into_iter().map(|it| Binding { is_new: is_new & it.is_new, ..it }));
        }
        Some(found)
    }

    fn support(&mut self, formula: Term, search: &mut Search<'_>) -> Support {
        if let Some(known) = search.known.get(&formula) {
            return known.clone();
        }
        let support = match self.closed(formula, search.env) {
            Some(Term::FALSE) => Support::NONE,
            Some(_) => Support::ALL,
            None => self.support_of_parts(formula, search),
        };
        search.known.insert(formula, support.clone());
        support
    }

    fn support_of_parts(&mut self, formula: Term, search: &mut Search<'_>) -> Support {
        let is_denied = formula.node().head == Head::Not;
        let node = if is_denied { !formula } else { formula }.node();
        match (&node.head, is_denied) {
            (Head::And, false) => node.args.iter().fold(Support::ALL, |all, it| match all {
                Support::Points(points) if points.is_empty() => Support::NONE,
                all => all.and(self.support(*it, search)),
            }),
            (Head::And, true) => {
                node.args.iter().fold(Support::NONE, |any, it| any.or(self.support(!*it, search)))
            }
            _ if !formula.mentions(&[search.variable]) => Support::ALL,
            (Head::Forall, true) => self.support_of_exists(&node.args, search),
            (Head::Equal, false) => {
                let sides = self.linear(node.args[0], search).zip(self.linear(node.args[1], search));
                match sides.map(|(left, right)| (left.0 - right.0, right.1 - left.1)) {
                    Some((factor @ (1 | -1), rest)) => Support::Points(vec![Term::sum([(factor, rest)], 0)]),
                    _ => Support::ALL,
                }
            }
            (Head::AtMostZero, _) => {
                let sum = self
                    .linear(node.args[0], search)
                    .and_then(|(factor, rest)| Some((factor, rest.as_int()?)));
                match sum.map(|(factor, rest)| if is_denied { (-factor, 1 - rest) } else { (factor, rest) }) {
                    Some((1, rest)) => Support::Range(i128::MIN, -rest),
                    Some((-1, rest)) => Support::Range(rest, i128::MAX),
                    _ => Support::ALL,
                }
            }
            (Head::Apply(symbol), false) => self.support_of_rows(*symbol, &node.args, search),
            _ => Support::ALL,
        }
    }

    /// Of the denial of a quantifier. `args` has its variables and then its body.
    fn support_of_exists(&mut self, args: &[Term], search: &Search<'_>) -> Support {
        let (variables, body, variable) = (&args[..args.len() - 1], !args[args.len() - 1], search.variable);
        let unbound = || {
            let env = search.env.iter().copied().filter(|it| !variables.contains(&it.0)).collect();
            vec![Binding { env, is_new: Term::TRUE }]
        };
        let bindings = self.bindings(variables, body, search.env).unwrap_or_else(unbound);
        bindings.iter().fold(Support::NONE, |any, Binding { env, .. }| {
            any.or(self.support(body, &mut Search { variable, env, known: FxHashMap::default() }))
        })
    }

    fn support_of_rows(&mut self, symbol: Symbol, args: &[Term], search: &Search<'_>) -> Support {
        let args = Vec::from_iter(args.iter().map(|it| self.linear(*it, search)));
        let own = args.iter().enumerate().find_map(|(at, it)| it.filter(|it| it.0 == 1).map(|it| (at, it.1)));
        let Some((position, offset)) = own else { return Support::ALL };
        let ((rows, is_complete), mut points) = (self.rows(symbol), Vec::new());
        for row in rows.iter() {
            let matches = Vec::from_iter(row.args.iter().zip(&args).map(|(own, arg)| match arg {
                Some((0, arg)) => Some(same(*own, *arg)),
                _ => None,
            }));
            match (row.value, row.args.get(position)) {
                _ if matches.contains(&Some(Term::FALSE)) => {}
                (Term::FALSE, _) if matches.iter().all(|it| *it == Some(Term::TRUE)) => {
                    return Support::Points(points);
                }
                (Term::FALSE, _) => {}
                (_, Some(arg)) => points.push(*arg - offset),
                (_, None) => return Support::ALL,
            }
        }
        if is_complete { Support::Points(points) } else { Support::ALL }
    }

    /// The value of a term, if all its variables have one.
    fn closed(&mut self, term: Term, env: &Env) -> Option<Term> {
        term.node().free.iter().all(|it| value_in(env, *it).is_some()).then(|| self.ground(term, env))
    }

    /// A term as a multiple of the variable plus a ground term.
    fn linear(&mut self, term: Term, search: &Search<'_>) -> Option<(i128, Term)> {
        if let Some(value) = self.closed(term, search.env) {
            return Some((0, value));
        }
        let node = term.node();
        match &node.head {
            _ if term == search.variable => Some((1, Term::ZERO)),
            Head::Sum(factors, constant) => {
                node.args.iter().zip(factors).try_fold((0, Term::sum([], *constant)), |sum, (arg, factor)| {
                    let (own, rest) = self.linear(*arg, search)?;
                    Some((
                        own.checked_mul(*factor)?.checked_add(sum.0)?,
                        sum.1 + Term::sum([(*factor, rest)], 0),
                    ))
                })
            }
            Head::If => match self.closed(node.args[0], search.env)? {
                Term::TRUE => self.linear(node.args[1], search),
                Term::FALSE => self.linear(node.args[2], search),
                _ => None,
            },
            _ => None,
        }
    }
}
