//! Linear arithmetic over the integers: which combinations of inequalities are impossible.
//!
//! The method is the simplex algorithm of Dutertre and de Moura (CAV 2006) over the rationals. What it refutes has no
//! integer solution either. If a variable is not whole in a solution, and no equation is impossible because of what divides it, the caller
//! excludes the numbers around the variable and tries again.

use crate::solver::bit::Bit;
use crate::solver::work::Work;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::{Add, Div, Mul, Neg, Rem, Sub};

/// The largest number that is calculated with. The product of two is far from the limits of `i128`.
const NUMBER_MAX: i128 = 1 << 60;
/// The largest coefficient in a sum that is said to be whole. Otherwise coefficients could grow each time.
const SPLIT_FACTOR_MAX: i64 = 100;

/// A sum of variables with coefficients, and a constant.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Linear {
    /// Variables in ascending order, with coefficients that are not 0.
    terms: Vec<(u32, i64)>,
    constant: i64,
}

/// The terms of an inequality, with coefficients without a common factor, the first of them positive.
pub(super) type Row = Vec<(u32, i64)>;

impl Linear {
    /// A sum without variables.
    pub(crate) fn constant(constant: i64) -> Self {
        Self { terms: Vec::new(), constant }
    }

    /// A single variable.
    pub(crate) fn variable(variable: u32) -> Self {
        Self { terms: vec![(variable, 1)], constant: 0 }
    }

    /// The value, given those of the variables.
    pub(crate) fn within(&self, values: &[Option<i64>]) -> Self {
        let term =
            |(variable, factor): &(u32, i64)| values.get(*variable as usize).copied()??.checked_mul(*factor);
        let sum = self.terms.iter().try_fold(self.constant, |sum, it| sum.checked_add(term(it)?));
        sum.map_or_else(|| self.clone(), Self::constant)
    }

    /// Its value, if it has no variables.
    pub(crate) fn constant_value(&self) -> Option<i64> {
        self.terms.is_empty().then_some(self.constant)
    }

    /// `self + other * factor`. `None` if a number is so large that the simplex method may overflow.
    pub(crate) fn plus(&self, other: &Self, factor: i64) -> Option<Self> {
        let mut terms = self.terms.clone();
        for (variable, coefficient) in &other.terms {
            let added = coefficient.checked_mul(factor)?;
            match terms.binary_search_by_key(variable, |(it, _)| *it) {
                Ok(at) => terms[at].1 = terms[at].1.checked_add(added)?,
                Err(at) => terms.insert(at, (*variable, added)),
            }
        }
        terms.retain(|(_, it)| *it != 0);
        let constant = self.constant.checked_add(other.constant.checked_mul(factor)?)?;
        let mut numbers = terms.iter().map(|(_, it)| *it).chain([constant]);
        numbers.all(|it| it.unsigned_abs() <= NUMBER_MAX as u64).then_some(Self { terms, constant })
    }

    /// `self * factor`, or `None` as for [`Linear::plus`].
    pub(crate) fn times(&self, factor: i64) -> Option<Self> {
        Self::default().plus(self, factor)
    }

    /// The same inequality `self <= 0` as `row <= bound`, or as its negation if the last part is `false`.
    pub(super) fn normalized(&self) -> (Row, i64, bool) {
        let common = self.terms.iter().fold(0, |common, (_, it)| greatest_divisor(common, *it)).max(1);
        let positive = self.terms.first().is_some_and(|(_, it)| *it > 0);
        let sign = if positive { 1 } else { -1 };
        let row = self.terms.iter().map(|(variable, it)| (*variable, it / common * sign)).collect();
        // A sum of integers is at most `-constant / common`, rounded down.
        let bound = (-self.constant).div_euclid(common);
        // `-row <= bound` is `row >= -bound`, the negation of `row <= -bound - 1`.
        if positive { (row, bound, true) } else { (row, -bound - 1, false) }
    }
}

fn greatest_divisor<T: Copy + Default + PartialEq + PartialOrd + Neg<Output = T> + Rem<Output = T>>(
    a: T,
    b: T,
) -> T {
    let size = |it: T| if it < T::default() { -it } else { it };
    let (mut a, mut b) = (size(a), size(b));
    while b != T::default() {
        (a, b) = (b, a % b);
    }
    a
}

/// The inequalities of a problem.
#[derive(Clone, Default)]
pub(super) struct Arithmetic {
    variables: u32,
    /// For each row, the truth values that stand for `row <= bound`.
    atoms: BTreeMap<Row, BTreeMap<i64, Bit>>,
}

impl Arithmetic {
    pub(super) fn fresh(&mut self) -> u32 {
        self.variables += 1;
        self.variables - 1
    }

    /// The truth value that stands for `row <= bound`.
    pub(super) fn atom(&self, row: &Row, bound: i64) -> Option<Bit> {
        self.atoms.get(row)?.get(&bound).copied()
    }

    /// Adds one. Returns those with the next lower and the next higher bound.
    pub(super) fn add_atom(&mut self, row: Row, bound: i64, atom: Bit) -> [Option<Bit>; 2] {
        let bounds = self.atoms.entry(row).or_default();
        let lower = bounds.range(..bound).next_back().map(|(_, bit)| *bit);
        let upper = bounds.range(bound..).next().map(|(_, bit)| *bit);
        bounds.insert(bound, atom);
        [lower, upper]
    }

    /// Values of the variables with these truth values of inequalities, as far as they are given. The error has inequalities that
    /// exclude one another.
    pub(super) fn solve(
        &self,
        value: impl Fn(Bit) -> Option<bool>,
        work: &Work<'_>,
    ) -> Result<Values, Vec<Bit>> {
        let mut simplex = Simplex::new(self.variables as usize);
        for (row, bounds) in &self.atoms {
            // Only the tightest bounds matter.
            let is = |bit: &Bit, wanted: bool| value(*bit) == Some(wanted);
            let most = bounds.iter().find(|(_, bit)| is(bit, true)).map(|(bound, bit)| (*bound, *bit));
            let least = bounds.iter().rfind(|(_, bit)| is(bit, false)).map(|(bound, bit)| (bound + 1, !*bit));
            if most.is_none() && least.is_none() {
                continue;
            }
            let variable = simplex.variable_of(row);
            if let (Some((most, one)), Some((least, other))) = (most, least)
                && least > most
            {
                return Err(vec![one, other]);
            }
            simplex.limit(variable, least, most);
        }
        let refuted = simplex.refute();
        work.add((self.atoms.len() + simplex.moves * simplex.rows.len() / 4) as u64);
        match refuted {
            Some(reason) => Err(reason),
            None => {
                if let Some(reason) = simplex.indivisible() {
                    return Err(reason);
                }
                let fractional = simplex.fractional(self.variables as usize);
                simplex.values.truncate(self.variables as usize);
                Ok(Values { exact: simplex.exact, values: simplex.values, fractional })
            }
        }
    }

    /// The truth values of the inequalities, as far as they are known.
    pub(super) fn truths(&self, values: &Values) -> impl Iterator<Item = (Bit, bool)> {
        self.atoms.iter().filter(|_| values.exact).flat_map(|(row, bounds)| {
            let sum = row.iter().fold(Fraction::ZERO, |sum, (variable, factor)| {
                sum + values.values[*variable as usize] * Fraction::whole(*factor)
            });
            let bounds = bounds.iter().filter(move |_| sum.0.is_some());
            bounds.map(move |(bound, atom)| (*atom, sum.order(Fraction::whole(*bound)).is_le()))
        })
    }
}

/// Values of all variables.
pub(super) struct Values {
    values: Vec<Fraction>,
    /// Whether no number was too large.
    exact: bool,
    /// If some are not whole: a sum of variables that is not, minus the next lower number.
    pub(super) fractional: Option<Linear>,
}

impl Values {
    pub(super) fn are_whole(&self) -> bool {
        self.exact && self.values.iter().all(|value| value.as_whole().is_some())
    }

    /// Those that are whole.
    pub(super) fn whole(&self) -> Vec<Option<i64>> {
        self.values.iter().map(|value| value.as_whole()).collect()
    }
}

/// A fraction in lowest terms, with a positive denominator. `None` after an overflow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Fraction(Option<(i128, i128)>);

impl Fraction {
    const ZERO: Self = Self(Some((0, 1)));

    fn new(numerator: Option<i128>, denominator: Option<i128>) -> Self {
        let (Some(mut n), Some(mut d)) = (numerator, denominator) else { return Self(None) };
        if d == 0 {
            return Self(None);
        }
        let (mut a, mut b) = (n.unsigned_abs(), d.unsigned_abs());
        while b != 0 {
            (a, b) = (b, a % b);
        }
        let common = a.max(1) as i128 * d.signum();
        (n, d) = (n / common, d / common);
        Self((n.abs() <= NUMBER_MAX && d <= NUMBER_MAX).then_some((n, d)))
    }

    fn whole(value: i64) -> Self {
        Self::integer(value.into())
    }

    fn integer(value: i128) -> Self {
        Self((value.abs() <= NUMBER_MAX).then_some((value, 1)))
    }

    fn as_whole(self) -> Option<i64> {
        self.as_integer()?.try_into().ok()
    }

    fn as_integer(self) -> Option<i128> {
        self.0.filter(|(_, denominator)| *denominator == 1).map(|(value, _)| value)
    }

    fn sign(self) -> i128 {
        self.0.map_or(0, |(n, _)| n.signum())
    }

    /// The order of two numbers. It says nothing after an overflow, which [`Simplex::exact`] notes.
    fn order(self, other: Self) -> Ordering {
        match (self.0, other.0) {
            (Some((a, b)), Some((c, d))) => (a * d).cmp(&(c * b)),
            _ => Ordering::Equal,
        }
    }
}

impl Add for Fraction {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        match (self.0, other.0) {
            (Some((a, 1)), Some((c, 1))) => Self::integer(a + c),
            (Some((a, b)), Some((c, d))) => Self::new(Some(a * d + c * b), Some(b * d)),
            _ => Self(None),
        }
    }
}

#[allow(clippy::suspicious_arithmetic_impl, reason = "a difference is a sum")]
impl Sub for Fraction {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self + Self(other.0.map(|(n, d)| (-n, d)))
    }
}

impl Mul for Fraction {
    type Output = Self;

    fn mul(self, other: Self) -> Self {
        match (self.0, other.0) {
            (Some((a, 1)), Some((c, 1))) => Self::integer(a * c),
            (Some((a, b)), Some((c, d))) => Self::new(Some(a * c), Some(b * d)),
            _ => Self(None),
        }
    }
}

#[allow(clippy::suspicious_arithmetic_impl, reason = "a quotient is a product")]
impl Div for Fraction {
    type Output = Self;

    fn div(self, other: Self) -> Self {
        self * Self(other.0.and_then(|(n, d)| if n == 0 { None } else { Some((d * n.signum(), n.abs())) }))
    }
}

/// A bound, and the truth value that it comes from.
type Limit = Option<(i64, Bit)>;

/// A sum of variables in ascending order, with coefficients that are not 0.
type Sum = Vec<(usize, Fraction)>;

struct Simplex {
    values: Vec<Fraction>,
    limits: Vec<(Limit, Limit)>,
    /// Variables that are defined by the others.
    rows: BTreeMap<usize, Sum>,
    /// What each variable after those of the problem stands for.
    definitions: Vec<Row>,
    /// How often a variable has got another value.
    moves: usize,
    /// Whether no number was too large.
    exact: bool,
}

impl Simplex {
    fn new(variables: usize) -> Self {
        Self {
            values: vec![Fraction::ZERO; variables],
            limits: vec![(None, None); variables],
            rows: BTreeMap::new(),
            definitions: Vec::new(),
            moves: 0,
            exact: true,
        }
    }

    /// The variable that stands for a row: its only variable, or a new one.
    fn variable_of(&mut self, row: &Row) -> usize {
        if let [(variable, 1)] = row.as_slice() {
            return *variable as usize;
        }
        let sum = row.iter().map(|(variable, factor)| (*variable as usize, Fraction::whole(*factor)));
        let sum: Sum = sum.collect();
        self.exact &= is_exact(&sum);
        self.values.push(Fraction::ZERO);
        self.definitions.push(row.clone());
        self.limits.push((None, None));
        self.rows.insert(self.values.len() - 1, sum);
        self.values.len() - 1
    }

    fn limit(&mut self, variable: usize, least: Limit, most: Limit) {
        self.limits[variable] = (least, most);
        let fits = |limit: Limit| limit.is_none_or(|(limit, _)| Fraction::whole(limit).0.is_some());
        self.exact &= fits(least) && fits(most);
    }

    /// How far a value is outside its limits.
    fn excess(&self, variable: usize) -> Option<(Fraction, Bit)> {
        let (least, most) = self.limits[variable];
        let value = self.values[variable];
        if let Some((least, why)) = least
            && value.order(Fraction::whole(least)).is_lt()
        {
            return Some((Fraction::whole(least), why));
        }
        let (most, why) = most?;
        value.order(Fraction::whole(most)).is_gt().then_some((Fraction::whole(most), why))
    }

    /// Truth values whose inequalities exclude one another.
    fn refute(&mut self) -> Option<Vec<Bit>> {
        for variable in 0..self.values.len() {
            if !self.rows.contains_key(&variable)
                && let Some((limit, _)) = self.excess(variable)
            {
                self.move_to(variable, limit);
            }
        }
        loop {
            // After an overflow, nothing is certain.
            if !self.exact {
                return None;
            }
            // The least variable first: then the method ends.
            let broken = self.rows.keys().find_map(|basic| Some((*basic, self.excess(*basic)?)));
            let (basic, (limit, why)) = broken?;
            let up = limit.order(self.values[basic]).is_gt();
            let row = &self.rows[&basic];
            let movable =
                row.iter().find(|(variable, factor)| self.can_move(*variable, (factor.sign() > 0) == up));
            let Some((variable, _)) = movable else {
                let reasons = row.iter().filter_map(|(variable, factor)| {
                    let (least, most) = self.limits[*variable];
                    Some(if (factor.sign() > 0) == up { most?.1 } else { least?.1 })
                });
                return Some(reasons.chain([why]).collect());
            };
            self.pivot(basic, *variable);
            // `basic` is free now, and the other variable follows it.
            self.move_to(basic, limit);
        }
    }

    /// Truth values whose equations have no integer solution, such as `2 * a == 2 * b + 1`.
    fn indivisible(&self) -> Option<Vec<Bit>> {
        let is_whole = |value: &Fraction| value.0.is_none_or(|(_, denominator)| denominator == 1);
        if !self.exact || self.values.iter().all(is_whole) {
            return None;
        }
        self.rows.iter().find_map(|(basic, row)| {
            let own = (*basic, Fraction::ZERO - Fraction::whole(1));
            let terms = || row.iter().copied().chain([own]);
            let common = terms().try_fold(1, |common, (_, factor)| {
                let (_, denominator) = factor.0?;
                Some(common / greatest_divisor(common, denominator) * denominator)
                    .filter(|it| *it <= NUMBER_MAX)
            })?;
            let mut factors = Vec::new();
            for (variable, factor) in terms() {
                factors.push((variable, (factor * Fraction::integer(common)).as_integer()?));
            }
            let fixed = |variable: usize| match self.limits[variable] {
                (Some((least, one)), Some((most, other))) if least == most => Some((least, [one, other])),
                _ => None,
            };
            let free = factors.iter().filter(|(variable, _)| fixed(*variable).is_none());
            let divisor = free.fold(0, |divisor, (_, factor)| greatest_divisor(divisor, *factor));
            if divisor <= 1 {
                return None;
            }
            let (mut rest, mut reason) = (0, Vec::new());
            for (variable, factor) in factors.into_iter().filter(|(_, factor)| factor % divisor != 0) {
                let (value, why) = fixed(variable)?;
                rest = (rest + factor % divisor * (i128::from(value) % divisor)) % divisor;
                reason.extend(why);
            }
            (rest != 0).then_some(reason)
        })
    }

    /// See [`Values::fractional`]; the problem has so many variables. What a row adds to its variable in whole parts does not matter, so the
    /// sum leaves it out: of `a == b + c / 2`, it is `a - b`.
    fn fractional(&self, variables: usize) -> Option<Linear> {
        let values = self.values[..variables].iter().enumerate().filter(|_| self.exact);
        let (basic, value) = values.into_iter().find(|(_, value)| value.as_integer().is_none())?;
        let own = Linear::variable(basic as u32);
        let (mut sum, mut rest) = (own.clone(), *value);
        for (variable, factor) in self.rows.get(&basic)? {
            let Some(factor) = factor.as_whole() else { continue };
            rest = rest - Fraction::whole(factor) * self.values[*variable];
            let part = match variable.checked_sub(variables) {
                None => Linear::variable(*variable as u32),
                Some(defined) => Linear { terms: self.definitions[defined].clone(), constant: 0 },
            };
            sum = sum.plus(&part, factor.checked_neg()?)?;
        }
        let is_small = sum.terms.iter().all(|(_, factor)| factor.abs() <= SPLIT_FACTOR_MAX);
        let (sum, value) = if is_small { (sum, rest) } else { (own, *value) };
        let (n, d) = value.0?;
        sum.plus(&Linear::constant(n.div_euclid(d).try_into().ok()?), -1)
    }

    fn can_move(&self, variable: usize, up: bool) -> bool {
        let (least, most) = self.limits[variable];
        let value = self.values[variable];
        match if up { most } else { least } {
            None => true,
            Some((limit, _)) => value.order(Fraction::whole(limit)).is_ne(),
        }
    }

    /// Changes a variable that no row defines, and those that depend on it.
    fn move_to(&mut self, variable: usize, value: Fraction) {
        let step = value - self.values[variable];
        self.moves += 1;
        self.values[variable] = value;
        self.exact &= value.0.is_some();
        for (basic, row) in &self.rows {
            if let Ok(at) = row.binary_search_by_key(&variable, |(it, _)| *it) {
                self.values[*basic] = self.values[*basic] + row[at].1 * step;
                self.exact &= self.values[*basic].0.is_some();
            }
        }
    }

    /// Solves the row of `basic` for `variable`, and replaces `variable` in all others.
    fn pivot(&mut self, basic: usize, variable: usize) {
        let Some(row) = self.rows.remove(&basic) else { return };
        let Ok(at) = row.binary_search_by_key(&variable, |(it, _)| *it) else { return };
        let inverse = Fraction::whole(1) / row[at].1;
        let others = row.iter().filter(|(it, _)| *it != variable);
        let mut solved: Sum = others.map(|(it, factor)| (*it, Fraction::ZERO - *factor * inverse)).collect();
        solved.insert(solved.partition_point(|(it, _)| *it < basic), (basic, inverse));
        self.exact &= is_exact(&solved);
        for other in self.rows.values_mut() {
            if let Ok(at) = other.binary_search_by_key(&variable, |(it, _)| *it) {
                let (_, factor) = other.remove(at);
                *other = plus(other, &solved, factor);
                self.exact &= is_exact(other);
            }
        }
        self.rows.insert(variable, solved);
    }
}

/// Whether no coefficient was too large.
fn is_exact(sum: &Sum) -> bool {
    sum.iter().all(|(_, factor)| factor.0.is_some())
}

/// `a + b * factor`.
fn plus(a: &Sum, b: &Sum, factor: Fraction) -> Sum {
    let mut sum = Vec::with_capacity(a.len() + b.len());
    let (mut a, mut b) =
        (a.iter().copied().peekable(), b.iter().map(|(it, by)| (*it, *by * factor)).peekable());
    loop {
        let next = match (a.peek(), b.peek()) {
            (None, None) => return sum,
            (Some((one, _)), Some((other, _))) if one == other => {
                let (Some((variable, one)), Some((_, other))) = (a.next(), b.next()) else { return sum };
                (variable, one + other)
            }
            (Some((one, _)), Some((other, _))) if one > other => b.next().unwrap_or_default(),
            (None, Some(_)) => b.next().unwrap_or_default(),
            _ => a.next().unwrap_or_default(),
        };
        if next.1 != Fraction::ZERO {
            sum.push(next);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::solver::circuit::{Answer, Circuit};
    use crate::solver::work::Work;
    use proptest::prelude::*;

    /// `a * x + b * y + c * z + constant <= 0`.
    type Inequality = ([i64; 3], i64);

    fn holds((factors, constant): &Inequality, values: [i64; 3]) -> bool {
        factors.iter().zip(values).map(|(factor, value)| factor * value).sum::<i64>() + constant <= 0
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 10_000, failure_persistence: None, ..ProptestConfig::default() })]

        /// Of each clause, one inequality has to hold. All numbers lie between two others.
        #[test]
        fn solutions_are_found_if_there_are_any(
            clauses in prop::collection::vec(
                prop::collection::vec((prop::array::uniform3(-4..5_i64), -6..7_i64), 1..3),
                1..7,
            ),
        ) {
            let range = -2..4_i64;
            let all = range.clone().flat_map(|x| range.clone().map(move |y| (x, y)));
            let all = all.flat_map(|(x, y)| range.clone().map(move |z| [x, y, z]));
            let solves = |values: &[i64; 3]| clauses.iter().all(|any| any.iter().any(|it| holds(it, *values)));
            let expected = all.into_iter().any(|values| solves(&values));

            let work = Work::default();
            let mut circuit = Circuit::new(&work);
            let ints = [(); 3].map(|()| circuit.fresh_int());
            for int in &ints {
                let below = circuit.at_most_zero(&int.plus(&Linear::constant(range.start - 1), -1).unwrap());
                let inside = circuit.at_most_zero(&int.plus(&Linear::constant(range.end - 1), -1).unwrap());
                circuit.require_any(&[!below]);
                circuit.require_any(&[inside]);
            }
            for clause in &clauses {
                let atom = |(factors, constant): &Inequality| {
                    let terms = ints.iter().zip(factors);
                    let sum = terms.fold(Linear::constant(*constant), |sum, (int, by)| sum.plus(int, *by).unwrap());
                    circuit.at_most_zero(&sum)
                };
                let clause: Vec<Bit> = clause.iter().map(atom).collect();
                circuit.require_any(&clause);
            }
            match circuit.solve(&[]) {
                Answer::Unsatisfiable => prop_assert!(!expected),
                Answer::Satisfiable(solution) => {
                    let values = ints.map(|int| int.within(&solution.ints).constant_value().unwrap());
                    prop_assert!(solves(&values), "{values:?} is no solution");
                }
                Answer::Unknown => prop_assert!(false, "there are few numbers to try"),
            }
        }
    }

    /// `a <= b`, or `a < b`.
    fn less(circuit: &mut Circuit<'_>, a: &Linear, b: &Linear, strictly: bool) -> Bit {
        let sum = a.plus(b, -1).and_then(|it| it.plus(&Linear::constant(strictly.into()), 1)).unwrap();
        circuit.at_most_zero(&sum)
    }

    #[test]
    fn orders_have_no_cycles() {
        let work = Work::default();
        let mut circuit = Circuit::new(&work);
        let [a, b, c] = [(); 3].map(|()| circuit.fresh_int());
        let [ab, bc, ca] = [(&a, &b), (&b, &c), (&c, &a)].map(|(x, y)| less(&mut circuit, x, y, false));
        assert!(matches!(circuit.solve(&[ab, bc, ca]), Answer::Satisfiable(_)));
        assert!(matches!(circuit.solve(&[ab, bc, ca, !ab]), Answer::Unsatisfiable));
        let strict = less(&mut circuit, &a, &b, true);
        assert!(matches!(circuit.solve(&[strict, bc, ca]), Answer::Unsatisfiable));
    }

    #[test]
    fn even_numbers_are_not_odd() {
        let work = Work::default();
        let mut circuit = Circuit::new(&work);
        let [a, b, c] = [(); 3].map(|()| circuit.fresh_int());
        let sum = |parts: [(&Linear, i64); 3], constant| {
            let sum = parts.iter().try_fold(Linear::constant(constant), |sum, (it, by)| sum.plus(it, *by));
            sum.unwrap()
        };
        let mut equal = |sum: Linear| {
            let [most, least] = [1, -1].map(|sign| circuit.at_most_zero(&sum.times(sign).unwrap()));
            circuit.and(most, least)
        };
        // `c == 2a`, and `c == 2b + 1` or `c == 2b + 4`.
        let even = equal(sum([(&a, 2), (&b, 0), (&c, -1)], 0));
        let [odd, other] = [1, 4].map(|rest| equal(sum([(&a, 0), (&b, 2), (&c, -1)], rest)));
        assert!(matches!(circuit.solve(&[even, odd]), Answer::Unsatisfiable));
        assert!(matches!(circuit.solve(&[even, other]), Answer::Satisfiable(_)));
        assert!(matches!(circuit.solve(&[odd]), Answer::Satisfiable(_)));
    }

    #[test]
    fn two_majorities_overlap() {
        let work = Work::default();
        let mut circuit = Circuit::new(&work);
        let [n, one, other] = [(); 3].map(|()| circuit.fresh_int());
        let more = |circuit: &mut Circuit<'_>, set: &Linear| less(circuit, &n, &set.times(2).unwrap(), true);
        let majorities = [more(&mut circuit, &one), more(&mut circuit, &other)];
        let apart = less(&mut circuit, &one.plus(&other, 1).unwrap(), &n, false);
        assert!(matches!(circuit.solve(&majorities), Answer::Satisfiable(_)));
        assert!(matches!(circuit.solve(&[majorities[0], majorities[1], apart]), Answer::Unsatisfiable));
        assert!(matches!(circuit.solve(&[majorities[0], apart]), Answer::Satisfiable(_)));
    }
}
