//! The operations of zones, compared with brute force on a grid of integers.

use super::{AgeLimits, Atom, NOW, Source, Ticks, UNBOUNDED, Var, Zone, is_satisfiable};
use std::collections::BTreeSet;

const VARS: usize = 4;

/// A random zone has no variable that is further from the present.
const RADIUS: Ticks = 2;

/// The values of the variables. That of the present is 0.
type Point = [Ticks; VARS];

/// A linear congruential generator, with Knuth's constants.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn ticks(&mut self) -> Ticks {
        self.below(2 * RADIUS as usize + 1) as Ticks - RADIUS
    }

    /// Up to three tests of the variables from `first` on.
    fn atoms(&mut self, first: Var) -> Vec<Atom> {
        let count = self.below(4);
        let atoms = (0..count).map(|_| {
            let [plus, minus] = [(); 2].map(|()| first + self.below(VARS - first));
            Atom { plus, minus, max: self.ticks() }
        });
        atoms.collect()
    }

    fn zone(&mut self) -> Zone {
        loop {
            if let Some(zone) = Zone::all(VARS).and(&[cube(), self.atoms(NOW), self.atoms(NOW)].concat()) {
                return zone;
            }
        }
    }

    fn limits(&mut self) -> AgeLimits {
        let [lower, upper] = [(); 2].map(|()| if self.below(2) == 0 { -UNBOUNDED } else { self.ticks() });
        AgeLimits { lower, upper }
    }
}

fn cube() -> Vec<Atom> {
    (1..VARS).flat_map(|var| [Atom::age_at_least(var, -RADIUS), Atom::age_at_most(var, RADIUS)]).collect()
}

fn passes(point: Point, atoms: &[Atom]) -> bool {
    atoms.iter().all(|atom| point[atom.plus] - point[atom.minus] <= atom.max)
}

/// The points near the present that pass some tests.
fn points(atoms: &[Atom], radius: Ticks) -> BTreeSet<Point> {
    let side = move || -radius..=radius;
    let grid = side().flat_map(|a| side().flat_map(move |b| side().map(move |c| [0, a, b, c])));
    grid.filter(|point| passes(*point, atoms)).collect()
}

/// The smallest zone with some points, if there are any.
fn hull(points: &BTreeSet<Point>) -> Option<Zone> {
    let bounds = (0..VARS * VARS).map(|at| points.iter().map(|it| it[at / VARS] - it[at % VARS]).max());
    Some(Zone { var_count: VARS, bounds: bounds.collect::<Option<_>>()? })
}

fn from_present(values: Point) -> Point {
    values.map(|value| value - values[NOW])
}

#[test]
fn an_intersection_has_tight_bounds() {
    let mut random = Random(1);
    for _ in 0..1_000 {
        let atoms = [random.atoms(NOW), cube(), random.atoms(NOW)].concat();
        let expected = hull(&points(&atoms, RADIUS));

        assert_eq!(is_satisfiable(&atoms), expected.is_some(), "{atoms:?}");
        assert_eq!(Zone::all(VARS).and(&atoms), expected, "{atoms:?}");
    }
}

#[test]
fn joins_and_inclusion_are_those_of_the_points() {
    let mut random = Random(2);
    for _ in 0..500 {
        let [mut one, other] = [(); 2].map(|()| random.zone());
        let [own, others] = [&one, &other].map(|zone| points(&zone.atoms(), RADIUS));
        assert_eq!(one.contains(&other), own.is_superset(&others), "{one:?} {other:?}");

        one.join(&other);
        assert_eq!(Some(one), hull(&(&own | &others)));
    }
}

#[test]
fn waiting_leads_where_single_ticks_do() {
    const FAR: Ticks = 2 * RADIUS;
    let mut random = Random(3);
    for _ in 0..300 {
        let zone = random.zone();
        let cell = random.atoms(NOW);
        for (direction, result) in [(1, zone.after_waiting(&cell)), (-1, zone.before_waiting(&cell))] {
            let mut expected: BTreeSet<Point> = BTreeSet::new();
            for [_, a, b, c] in points(&zone.atoms(), RADIUS) {
                let run = (0..=RADIUS + FAR).map(|ticks| from_present([direction * ticks, a, b, c]));
                expected.extend(run.take_while(|point| passes(*point, &cell)));
            }
            expected.retain(|point| point.iter().all(|value| value.abs() <= FAR));

            let atoms = result.as_ref().map(Zone::atoms);
            assert_eq!(atoms.as_ref().and_then(|it| Zone::all(VARS).and(it)), result, "a bound is not tight");
            assert_eq!(atoms.map(|it| points(&it, FAR)).unwrap_or_default(), expected, "{zone:?} {cell:?}");
        }
    }
}

#[test]
fn a_step_maps_points_forwards_and_tests_backwards() {
    let mut random = Random(4);
    for _ in 0..300 {
        let zone = random.zone();
        let sources = [(); VARS].map(|()| Source::exact(random.below(VARS), random.ticks()));
        let later = random.atoms(NOW);
        let earlier: Vec<Atom> = later.iter().map(|atom| atom.before(&sources)).collect();

        let mut images = BTreeSet::new();
        for point in points(&zone.atoms(), RADIUS) {
            let image = from_present(sources.map(|source| point[source.var] + source.max));
            assert_eq!(passes(point, &earlier), passes(image, &later), "{sources:?} {later:?}");
            images.insert(image);
        }
        assert_eq!(Some(zone.mapped(&sources)), hull(&images), "{zone:?} {sources:?}");
        assert_eq!(points(&zone.mapped(&sources).atoms(), 4 * RADIUS), images, "{zone:?} {sources:?}");
    }
}

/// Whether `other` passes every test that `point` passes, now and after any number of ticks.
fn is_simulated(point: Point, other: Point, limits: &[AgeLimits], diagonals: &[Atom]) -> bool {
    let keeps_tests = |var: Var| {
        let [age, other_age] = [point, other].map(|it| -it[var]);
        other_age >= age.min(limits[var].lower) && (other_age <= age || age > limits[var].upper)
    };
    (1..VARS).all(keeps_tests) && diagonals.iter().all(|it| !passes(point, &[*it]) || passes(other, &[*it]))
}

#[test]
fn covering_is_the_simulation_of_points() {
    let mut random = Random(5);
    let mut covered_outside = 0;
    for _ in 0..3_000 {
        let [one, other] = [(); 2].map(|()| random.zone());
        let limits = [AgeLimits::OF_NOW, random.limits(), random.limits(), random.limits()];
        let diagonals = random.atoms(NOW + 1);
        let [own, others] = [&one, &other].map(|zone| points(&zone.atoms(), RADIUS));
        let expected =
            own.iter().all(|it| others.iter().any(|by| is_simulated(*it, *by, &limits, &diagonals)));

        let is_covered = |mut splits: usize| one.is_covered_by(&other, &limits, &diagonals, &mut splits);
        assert_eq!(is_covered(usize::MAX), expected, "{one:?} {other:?} {limits:?} {diagonals:?}");
        assert!(expected || !is_covered(0), "{one:?} {other:?} {limits:?} {diagonals:?}");
        covered_outside += usize::from(expected && !other.contains(&one));
    }
    assert!(covered_outside >= 100, "{covered_outside}");
}
