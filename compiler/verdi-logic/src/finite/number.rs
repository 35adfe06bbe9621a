//! Ints that have one of a few values, in the order encoding (Tamura et al., "Compiling finite linear CSP into SAT", 2009).

use super::gates::{Assignment, Gates};
use crate::logic::give_up;
use crate::solver::bit::Bit;
use std::rc::Rc;

/// The most values of a number, and the greatest one.
const VALUES_MAX: usize = 400;
pub(crate) const VALUE_MAX: i64 = i64::MAX - 1;

/// Values in ascending order, each with whether the number is at least so great. For the first one, that is true.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Number(Rc<[(i64, Bit)]>);

impl Number {
    pub(super) fn constant(value: i128) -> Self {
        match i64::try_from(value).ok().filter(|it| it.saturating_abs() <= VALUE_MAX) {
            Some(value) => Self([(value, Bit::TRUE)].into()),
            None => give_up("numbers of this size"),
        }
    }

    /// 1 if a bit holds, and otherwise 0.
    pub(super) fn of_bit(bit: Bit) -> Self {
        Self::new(vec![0, 1], |_| bit)
    }

    /// Any of some values. It is the first one from 0 on if its variables are false.
    pub(super) fn fresh(gates: &mut Gates, values: &[i64]) -> Self {
        let number =
            Self::new(values.to_vec(), |value| if value > 0 { gates.fresh() } else { !gates.fresh() });
        number.0.windows(2).for_each(|pair| gates.require(vec![pair[0].1, !pair[1].1]));
        number
    }

    /// `at_least` is asked about all values but the least.
    fn new(mut values: Vec<i64>, mut at_least: impl FnMut(i64) -> Bit) -> Self {
        values.sort_unstable();
        values.dedup();
        if values.len() > VALUES_MAX || values.iter().any(|it| it.saturating_abs() > VALUE_MAX) {
            give_up("numbers of this size");
        }
        let mut steps = vec![(values.first().copied().unwrap_or(0), Bit::TRUE)];
        for value in values.into_iter().skip(1) {
            let bit = at_least(value);
            if bit != Bit::FALSE {
                steps.pop_if(|last| last.1 == bit);
                steps.push((value, bit));
            }
        }
        Self(steps.into())
    }

    pub(super) fn values(&self) -> impl Iterator<Item = i64> {
        self.0.iter().map(|it| it.0)
    }

    pub(super) fn least(&self) -> i64 {
        self.0[0].0
    }

    pub(super) fn bits(&self) -> impl Iterator<Item = Bit> {
        self.0.iter().map(|it| it.1)
    }

    pub(super) fn at_least(&self, value: i64) -> Bit {
        self.0.iter().find(|it| it.0 >= value).map_or(Bit::FALSE, |it| it.1)
    }

    pub(crate) fn is(&self, gates: &mut Gates, value: i64) -> Bit {
        gates.and(self.at_least(value), !self.at_least(value + 1))
    }

    pub(super) fn at_most(&self, gates: &mut Gates, other: &Self) -> Bit {
        !gates.any_pair(self.0.iter().map(|(value, bit)| (*bit, !other.at_least(*value))))
    }

    pub(super) fn equals(&self, gates: &mut Gates, other: &Self) -> Bit {
        let both = [self.at_most(gates, other), other.at_most(gates, self)];
        gates.all(both)
    }

    /// The number whose condition holds. Exactly one does.
    pub(super) fn one_of(gates: &mut Gates, cases: &[(Bit, Self)]) -> Self {
        match cases {
            [(_, first), others @ ..] if others.iter().all(|it| it.1 == *first) => first.clone(),
            _ => Self::new(cases.iter().flat_map(|it| it.1.values()).collect(), |value| {
                gates.any_pair(cases.iter().map(|(when, it)| (*when, it.at_least(value))))
            }),
        }
    }

    pub(super) fn plus(&self, gates: &mut Gates, other: &Self) -> Self {
        let (few, many) = if self.0.len() <= other.0.len() { (self, other) } else { (other, self) };
        Self::new(
            few.values().flat_map(|a| many.values().map(move |b| a.saturating_add(b))).collect(),
            |sum| {
                gates.any_pair(
                    few.0.iter().map(|(value, bit)| (*bit, many.at_least(sum.saturating_sub(*value)))),
                )
            },
        )
    }

    pub(super) fn times(&self, factor: i128) -> Self {
        let factor = Self::constant(factor).least();
        Self::new(self.values().map(|it| it.saturating_mul(factor)).collect(), |product| match factor > 0 {
            true => self.at_least(product / factor),
            false => !self.at_least(product / factor + 1),
        })
    }

    pub(super) fn read(&self, gates: &Gates, assignment: &mut Assignment) -> i64 {
        self.0.iter().rfind(|it| assignment.value(gates, it.1)).map_or(0, |it| it.0)
    }
}

#[cfg(test)]
mod tests {
    use super::super::gates::{Outcome, Sat};
    use super::*;
    use crate::solver::work::Work;

    #[test]
    fn operations_have_the_results_of_ints() {
        let (mut gates, mut sat, values) = (Gates::default(), Sat::default(), [-2, 0, 1, 5]);
        let [a, b] = [(); 2].map(|()| Number::fresh(&mut gates, &values));
        let (sum, at_most) = (a.times(-3).plus(&mut gates, &b.times(2)), a.at_most(&mut gates, &b));
        let least = Number::one_of(&mut gates, &[(at_most, a.clone()), (!at_most, b.clone())]);
        for (x, y) in values.into_iter().flat_map(|x| values.map(|y| (x, y))) {
            let given = [a.is(&mut gates, x), b.is(&mut gates, y)];
            let Outcome::Satisfiable(mut assignment) = sat.solve(&gates, &given, &Work::default()) else {
                panic!("{x} and {y} are possible")
            };
            assert_eq!([&sum, &least].map(|it| it.read(&gates, &mut assignment)), [2 * y - 3 * x, x.min(y)]);
        }
    }
}
