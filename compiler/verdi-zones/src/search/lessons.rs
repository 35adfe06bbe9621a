//! The tests that the instants at each site can still meet. Covering keeps only what these can tell apart.

use crate::shape::{ShapeId, Site};
use crate::zone::{AgeLimits, Atom, NOW, Source, Ticks, UNBOUNDED, Zone};
use cranelift_entity::SecondaryMap;
use rustc_hash::FxHashMap;
use std::rc::Rc;

/// The most constants with which the instants of two sites are compared.
const DISTANCES_MAX: usize = 64;

/// How often the limits of a site may rise.
const RISES_MAX: usize = 2_000;

/// The tests that the variables of one shape can meet.
pub(super) struct Tests {
    pub(super) limits: Vec<AgeLimits>,
    /// Those of two variables other than the present.
    pub(super) diagonals: Vec<Atom>,
    /// [`Lessons::count`] when they were listed.
    lessons: usize,
}

pub(super) struct Lessons {
    limits: SecondaryMap<Site, AgeLimits>,
    rises: SecondaryMap<Site, usize>,
    distances: FxHashMap<(Site, Site), Vec<Ticks>>,
    by_shape: SecondaryMap<ShapeId, Option<Rc<Tests>>>,
    /// How often something was learned.
    pub(super) count: usize,
    /// Whether learning seems to have no end.
    pub(super) are_unsettled: bool,
}

impl Lessons {
    pub(super) fn new() -> Self {
        let mut limits = SecondaryMap::with_default(AgeLimits::UNTESTED);
        limits[Site::OF_NOW] = AgeLimits::OF_NOW;
        Self {
            limits,
            rises: SecondaryMap::new(),
            distances: FxHashMap::default(),
            by_shape: SecondaryMap::new(),
            count: 0,
            are_unsettled: false,
        }
    }

    pub(super) fn tests(&mut self, shape: ShapeId, sites: &[Site]) -> Rc<Tests> {
        if let Some(known) = self.by_shape[shape].as_ref().filter(|it| it.lessons == self.count) {
            return Rc::clone(known);
        }

        let mut diagonals = Vec::new();
        for plus in (1..sites.len()).filter(|_| !self.distances.is_empty()) {
            for minus in (1..sites.len()).filter(|minus| *minus != plus) {
                let distances = self.distances.get(&(sites[plus], sites[minus])).into_iter().flatten();
                diagonals.extend(distances.map(|&max| Atom { plus, minus, max }));
            }
        }

        let limits = sites.iter().map(|site| self.limits[*site]).collect();
        Rc::clone(self.by_shape[shape].insert(Rc::new(Tests { limits, diagonals, lessons: self.count })))
    }

    pub(super) fn learn(&mut self, sites: &[Site], Atom { plus, minus, max }: Atom) {
        match (plus, minus) {
            _ if plus == minus => {}
            (_, NOW) => self.raise(sites[plus], AgeLimits { lower: -max, ..AgeLimits::UNTESTED }),
            (NOW, _) => self.raise(sites[minus], AgeLimits { upper: max, ..AgeLimits::UNTESTED }),
            _ => {
                let known = self.distances.entry((sites[plus], sites[minus])).or_default();
                if !known.contains(&max) {
                    known.push(max);
                    self.count += 1;
                    self.are_unsettled |= known.len() > DISTANCES_MAX;
                }
            }
        }
    }

    fn raise(&mut self, site: Site, to: AgeLimits) {
        let old = self.limits[site];
        if to.lower > old.lower || to.upper > old.upper {
            self.limits[site] = AgeLimits { lower: old.lower.max(to.lower), upper: old.upper.max(to.upper) };
            self.rises[site] += 1;
            self.count += 1;
            self.are_unsettled |= self.rises[site] > RISES_MAX;
        }
    }

    /// A test that a whole zone passes cannot tell it from the zones that it covers. One that it fails can.
    pub(super) fn learn_unless_implied(&mut self, zone: &Zone, sites: &[Site], test: Atom) {
        if !zone.implies(test) && !self.refutes_weaker(zone, sites, test) {
            self.learn(sites, test);
        }
    }

    /// Whether a zone fails a known diagonal that a test implies. All that it covers then fails both.
    fn refutes_weaker(&self, zone: &Zone, sites: &[Site], test: Atom) -> bool {
        let mut known = self.distances.get(&(sites[test.plus], sites[test.minus])).into_iter().flatten();
        known.any(|&max| max >= test.max && zone.refutes(Atom { max, ..test }))
    }

    /// Hands the tests that can follow a step from a zone back to the variables that the step has copied.
    pub(super) fn learn_backwards(&mut self, zone: &Zone, sites: &[Site], sources: &[Source], later: &Tests) {
        for (source, limits) in sources.iter().zip(&later.limits).filter(|(source, _)| source.var != NOW) {
            // `t := t + period` would raise its limits forever. One beyond the oldest age in the zone is
            // enough, since the zone then covers only points with exactly its ages.
            let shift = source.max - sources[NOW].max;
            let cap = if shift > 0 { zone.max(NOW, source.var) + 1 } else { UNBOUNDED };
            if limits.lower > -UNBOUNDED {
                self.learn(sites, Atom::age_at_least(source.var, cap.min(limits.lower + shift)));
            }
            if limits.upper > -UNBOUNDED {
                self.learn(sites, Atom::age_at_most(source.var, cap.min(limits.upper + shift)));
            }
        }

        for test in &later.diagonals {
            self.learn_unless_implied(zone, sites, test.before(sources));
        }
    }
}
