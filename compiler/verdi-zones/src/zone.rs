//! Zones as difference bound matrices (Dill, 1989). All numbers are ticks. No bound is strict, so each
//! operation is exact on the integers.

#[cfg(test)]
mod tests;

/// A number of ticks.
pub(crate) type Ticks = i64;

/// The position of a variable in its shape.
pub(crate) type Var = usize;

/// The variable of the present.
pub(crate) const NOW: Var = 0;

/// In place of a bound that does not exist.
pub(crate) const UNBOUNDED: Ticks = 1 << 61;

/// The greatest magnitude of a constant.
pub(crate) const TICKS_MAX: Ticks = 1 << 46;

/// The test `plus - minus <= max` of two variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Atom {
    pub(crate) plus: Var,
    pub(crate) minus: Var,
    pub(crate) max: Ticks,
}

impl Atom {
    pub(crate) fn age_at_least(var: Var, age: Ticks) -> Self {
        Self { plus: var, minus: NOW, max: -age }
    }

    pub(crate) fn age_at_most(var: Var, age: Ticks) -> Self {
        Self { plus: NOW, minus: var, max: age }
    }

    pub(crate) fn negated(self) -> Self {
        Self { plus: self.minus, minus: self.plus, max: -self.max - 1 }
    }

    /// The test before a step under which this one can pass after it.
    pub(crate) fn before(self, sources: &[Source]) -> Self {
        let plus = sources[self.plus];
        let minus = sources[self.minus];
        Self { plus: plus.var, minus: minus.var, max: self.max - plus.min + minus.max }
    }
}

/// Whether some values pass all of a few tests: whether these have no negative cycle (Bellman and Ford).
pub(crate) fn is_satisfiable(atoms: &[Atom]) -> bool {
    let var_count = atoms.iter().map(|atom| atom.plus.max(atom.minus) + 1).max().unwrap_or(0);
    let mut values: Vec<Ticks> = vec![0; var_count];
    (0..=atoms.len()).any(|_| !raise_to_satisfy(&mut values, atoms.iter()))
}

/// Raises the subtracted variable of each test that fails. Returns whether there was one.
pub(crate) fn raise_to_satisfy<'a>(values: &mut [Ticks], atoms: impl Iterator<Item = &'a Atom>) -> bool {
    let mut has_raised = false;
    for atom in atoms {
        let least = values[atom.plus].saturating_sub(atom.max);
        if values[atom.minus] < least {
            values[atom.minus] = least;
            has_raised = true;
        }
    }
    has_raised
}

/// A variable after a step is one from before it, plus a constant. Only loose clocks give that a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Source {
    pub(crate) var: Var,
    pub(crate) min: Ticks,
    pub(crate) max: Ticks,
}

impl Source {
    pub(crate) fn exact(var: Var, plus: Ticks) -> Self {
        Self { var, min: plus, max: plus }
    }

    /// This source in terms of the variables before an earlier step.
    pub(crate) fn before(self, sources: &[Self]) -> Self {
        let earlier = sources[self.var];
        Self { var: earlier.var, min: earlier.min + self.min, max: earlier.max + self.max }
    }
}

/// The greatest constants in the tests `age >= lower` and `age <= upper` that a variable can still meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AgeLimits {
    pub(crate) lower: Ticks,
    pub(crate) upper: Ticks,
}

impl AgeLimits {
    pub(crate) const UNTESTED: Self = Self { lower: -UNBOUNDED, upper: -UNBOUNDED };
    pub(crate) const OF_NOW: Self = Self { lower: 0, upper: 0 };
}

/// A convex set of values of some variables. It is never empty, and each of its bounds is tight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Zone {
    var_count: usize,
    /// A row for each added variable.
    bounds: Box<[Ticks]>,
}

/// A bound plus a constant.
fn shifted(bound: Ticks, plus: Ticks) -> Ticks {
    if bound == UNBOUNDED { UNBOUNDED } else { bound + plus }
}

impl Zone {
    /// All values of some variables.
    pub(crate) fn all(var_count: usize) -> Self {
        let mut bounds = vec![UNBOUNDED; var_count * var_count];
        bounds.iter_mut().step_by(var_count + 1).for_each(|bound| *bound = 0);
        Self { var_count, bounds: bounds.into() }
    }

    /// The number of its bounds.
    pub(crate) fn size(&self) -> usize {
        self.bounds.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&*self.bounds)
    }

    /// The greatest value of `plus - minus`.
    pub(crate) fn max(&self, plus: Var, minus: Var) -> Ticks {
        self.bounds[plus * self.var_count + minus]
    }

    pub(crate) fn implies(&self, atom: Atom) -> bool {
        self.max(atom.plus, atom.minus) <= atom.max
    }

    pub(crate) fn refutes(&self, atom: Atom) -> bool {
        self.implies(atom.negated())
    }

    pub(crate) fn contains(&self, other: &Self) -> bool {
        self.bounds.iter().zip(&other.bounds).all(|(own, other)| own >= other)
    }

    /// Whether its bounds are so small that no step can mistake a sum of them for [`UNBOUNDED`].
    pub(crate) fn is_in_range(&self) -> bool {
        self.bounds.iter().all(|bound| *bound == UNBOUNDED || bound.abs() <= TICKS_MAX << 6)
    }

    /// Its bounds as tests.
    pub(crate) fn atoms(&self) -> Vec<Atom> {
        let pairs = (0..self.var_count).flat_map(|plus| (0..self.var_count).map(move |minus| (plus, minus)));
        let atoms = pairs.map(|(plus, minus)| Atom { plus, minus, max: self.max(plus, minus) });
        atoms.filter(|atom| atom.plus != atom.minus && atom.max != UNBOUNDED).collect()
    }

    /// The part that passes some tests, unless it is empty.
    pub(crate) fn and(&self, atoms: &[Atom]) -> Option<Self> {
        if atoms.iter().any(|atom| self.refutes(*atom)) {
            return None;
        }
        self.clone().restrict(atoms)
    }

    fn restrict(mut self, atoms: &[Atom]) -> Option<Self> {
        for &atom in atoms {
            if self.refutes(atom) {
                return None;
            }
            if !self.implies(atom) {
                self.tighten(atom);
            }
        }
        Some(self)
    }

    fn tighten(&mut self, atom: Atom) {
        let row = |var: Var| var * self.var_count..(var + 1) * self.var_count;
        for var in 0..self.var_count {
            // A test that is not refuted leaves the row of its subtracted variable as it is.
            let Ok([own, onward]) = self.bounds.get_disjoint_mut([row(var), row(atom.minus)]) else {
                continue;
            };
            let to_minus = shifted(own[atom.plus], atom.max);
            if to_minus < own[atom.minus] {
                for (bound, rest) in own.iter_mut().zip(onward) {
                    *bound = shifted(*rest, to_minus).min(*bound);
                }
            }
        }
    }

    /// Where any number of ticks lead, for as long as some tests stay true.
    pub(crate) fn after_waiting(&self, atoms: &[Atom]) -> Option<Self> {
        let mut zone = self.and(atoms)?;
        zone.bounds[1..self.var_count].fill(UNBOUNDED);
        zone.restrict(atoms)
    }

    /// The reverse of [`Self::after_waiting`].
    pub(crate) fn before_waiting(&self, atoms: &[Atom]) -> Option<Self> {
        let mut zone = self.and(atoms)?;
        zone.bounds.iter_mut().step_by(self.var_count).skip(1).for_each(|bound| *bound = UNBOUNDED);
        zone.restrict(atoms)
    }

    /// Grows to the smallest zone that also contains another.
    pub(crate) fn join(&mut self, other: &Self) {
        for (own, other) in self.bounds.iter_mut().zip(&other.bounds) {
            *own = (*own).max(*other);
        }
    }

    /// Copies, shifts, reorders and drops variables.
    pub(crate) fn mapped(&self, sources: &[Source]) -> Self {
        let var_count = sources.len();
        let mut bounds = Vec::with_capacity(var_count * var_count);
        for plus in sources {
            let row = &self.bounds[plus.var * self.var_count..][..self.var_count];
            bounds.extend(sources.iter().map(|minus| shifted(row[minus.var], plus.max - minus.min)));
        }

        bounds.iter_mut().step_by(var_count + 1).for_each(|bound| *bound = 0);
        Self { var_count, bounds: bounds.into() }
    }

    /// Whether each point has one in `other` that passes every later test that it passes. This is the LU
    /// simulation (Herbreteau, Srivathsan and Walukiewicz, 2012), with the `diagonals` that test two old
    /// instants (Gastin, Mukherjee and Srivathsan, 2019). It says no after so many `splits` along these.
    pub(crate) fn is_covered_by(
        &self,
        other: &Self,
        limits: &[AgeLimits],
        diagonals: &[Atom],
        splits: &mut usize,
    ) -> bool {
        if !self.has_ages_covered_by(other, limits) {
            return false;
        }
        let Some(at) = diagonals.iter().position(|it| !other.implies(*it) && !self.refutes(*it)) else {
            return true;
        };
        if other.contains(self) {
            return true;
        }
        if *splits == 0 || diagonals[at..].iter().any(|it| other.refutes(*it) && !self.refutes(*it)) {
            return false;
        }

        *splits -= 1;
        let test = diagonals[at];
        let rest = &diagonals[at + 1..];
        let passing = self.and(&[test]).zip(other.and(&[test]));
        passing.is_some_and(|(own, other)| own.is_covered_by(&other, limits, rest, splits))
            && self.and(&[test.negated()]).is_none_or(|own| own.is_covered_by(other, limits, rest, splits))
    }

    fn has_ages_covered_by(&self, other: &Self, limits: &[AgeLimits]) -> bool {
        let rows = self.bounds.chunks_exact(self.var_count).zip(other.bounds.chunks_exact(self.var_count));
        rows.zip(limits).all(|((own, other), of_row)| {
            let youngest = -own[NOW];
            let escapes = |((own, other), of_column): ((&Ticks, &Ticks), &AgeLimits)| {
                own > other && of_column.lower > -UNBOUNDED && youngest + other < of_column.lower
            };
            youngest > of_row.upper || !own.iter().zip(other).zip(limits).any(escapes)
        })
    }
}
