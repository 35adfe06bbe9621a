//! Looks for a loop in which a world only gains copies of its packets, or raises its serials.
//!
//! A run takes the same step whenever it returns to an abstract world, so it repeats a loop for as long as
//! the loop makes the world grow. What is found here only selects a search.

use super::Analysis;
use super::piles::{Piles, copies};
use super::serials::{Families, Gaps, Obstacle, Renumbering};
use crate::cache::{IndexedView, PredicateCache};
use crate::progress::{Go, Progress};
use crate::tuning::{GROWING_ROUNDS, GROWTH_RUN_STEPS};
use crate::turn::{Headway, InTurns, Turn};
use crate::{Options, Stats};
use crate::{Sampler, StepOutcome};
use rustc_hash::FxHashMap;
use verdi_core::Program;
use verdi_core::reduce::PacketUse;
use verdi_machine::{IndexedModel, IndexedWorld, hash_words};

/// A run ends after so many returns to one abstract world without growth.
const RETURNS_MAX: u64 = 6;

/// Listing so many choices counts as one more step.
const CHOICES_PER_STEP: u64 = 32;

/// What grows in a loop.
pub struct Growth {
    /// Whether equal packets pile up.
    pub has_piles: bool,
    /// The serials that rise.
    pub(super) families: Families,
    pub(super) analysis: Analysis,
}

/// Takes random runs until one shows growth. The work is the number of their steps. `None` if nothing can
/// grow that an abstract search would forget, or at a limit.
#[inline(never)]
pub fn find_growth<'a>(
    model: &'a dyn IndexedModel,
    program: &'a Program,
    turn: &'a Turn,
    options: &'a Options,
) -> InTurns<'a, Option<Growth>> {
    Box::pin(async move {
        let analysis = Analysis::of(program);
        let mut scout = GrowthScout::new(model, &analysis)?;
        let mut unobserved = |_: &Stats| Go::On;
        let mut progress = Progress::new(options, &mut unobserved);

        let (has_piles, families) = loop {
            if scout.steps >= turn.grant().until {
                turn.pause(Headway { work: scout.steps, ..Headway::default() }).await;
            }
            progress.poll().continue_value()?;
            if let Some(found) = scout.advance() {
                break found;
            }
        };
        drop(scout);
        Some(Growth { has_piles, families, analysis })
    })
}

/// What an abstract world forgets of a real one: the lengths of runs of packets, and the gaps between serials
/// with their families.
type Sizes = Vec<(Option<usize>, i64)>;

/// What a run knows of an abstract world.
struct Visit {
    /// With the seed of the run, it selects the next step.
    salt: u64,
    sizes: Sizes,
    /// How often in a row the sizes have grown.
    growing_rounds: u32,
    idle_returns: u64,
}

struct GrowthScout<'a> {
    model: &'a dyn IndexedModel,
    analysis: &'a Analysis,
    sampler: Sampler<'a>,
    predicates: PredicateCache,
    serials: Renumbering<'a>,
    visits: FxHashMap<IndexedWorld, Visit>,
    run: u64,
    steps: u64,
}

impl<'a> GrowthScout<'a> {
    /// `None` if nothing can grow that an abstract search would forget.
    fn new(model: &'a dyn IndexedModel, analysis: &'a Analysis) -> Option<Self> {
        let all = analysis.serials.families.iter().enumerate();
        let families: Families = all.filter_map(|(family, it)| Some((family, Gaps::least(it)?))).collect();
        if families.is_empty() && analysis.packets.steps == PacketUse::Count {
            return None;
        }

        Some(Self {
            model,
            analysis,
            sampler: Sampler::new(model).ok()?,
            predicates: PredicateCache::new(model.shape()),
            serials: Renumbering::new(model, &analysis.serials, families),
            visits: FxHashMap::default(),
            run: 0,
            steps: 0,
        })
    }

    /// Takes one step, or begins another run. If worlds grow, returns whether packets pile up, and the
    /// serials that rise.
    fn advance(&mut self) -> Option<(bool, Families)> {
        self.steps += 1;
        let Some((image, sizes)) = self.split() else {
            self.restart();
            return None;
        };

        let first = || Visit { salt: self.steps, sizes: sizes.clone(), growing_rounds: 0, idle_returns: 0 };
        let visit = self.visits.entry(image).or_insert_with(first);
        let pairs = || sizes.iter().zip(&visit.sizes);
        if sizes != visit.sizes && pairs().all(|(now, before)| now >= before) {
            visit.growing_rounds += 1;
        } else {
            visit.growing_rounds = 0;
            visit.idle_returns += 1;
        }
        if visit.growing_rounds == GROWING_ROUNDS {
            let has_grown =
                |family: Option<usize>| pairs().any(|(now, before)| now.0 == family && now > before);
            let mut families = self.serials.families.clone();
            families.retain(|family, _| has_grown(Some(*family)));
            return Some((has_grown(None), families));
        }
        visit.sizes = sizes;

        let seed = hash_words([visit.salt, visit.idle_returns]);
        let length_max = GROWTH_RUN_STEPS << (self.run + 1).trailing_zeros();
        if visit.idle_returns > RETURNS_MAX || self.visits.len() > length_max || !self.take_step(seed) {
            self.restart();
        }
        None
    }

    fn restart(&mut self) {
        self.run += 1;
        self.visits.clear();
        self.sampler.restart();
    }

    /// The abstract world for the current one, and what it forgets.
    fn split(&mut self) -> Option<(IndexedWorld, Sizes)> {
        let families = &self.analysis.serials.families;
        let mut image = match self.serials.apply(self.sampler.world()) {
            Ok(mut images) => images.pop()?,
            Err(Obstacle::SourceBehind(family)) => {
                self.serials.families.insert(family, Gaps::beyond_stride(&families[family]));
                return None;
            }
            Err(Obstacle::TooManyNumberings) => return None,
        };

        let mut sizes: Sizes = copies(&image.packets).map(|run| (None, run.len() as i64)).collect();
        for numbers in
            self.serials.numbers(self.sampler.world()).chunk_by(|one, next| one.family == next.family)
        {
            let family = Some(numbers[0].family);
            sizes.push((family, numbers[0].value));
            sizes
                .extend(numbers.windows(2).map(|pair| (family, pair[1].value.saturating_sub(pair[0].value))));
        }
        if self.analysis.packets.steps != PacketUse::Count {
            Piles::Counted(2).cut(&mut image.packets);
        }
        Some((image, sizes))
    }

    /// Takes the step that a seed selects. Each run neglects some rules, and some of their nodes and
    /// channels.
    fn take_step(&mut self, seed: u64) -> bool {
        if self.predicates.expandable(self.model, &IndexedView(self.sampler.world())) != Ok(true) {
            return false;
        }
        self.sampler.find_enabled();
        self.steps += self.sampler.enabled().len() as u64 / CHOICES_PER_STEP;

        let neglect = |subject: u64| 2 * (hash_words([self.run, subject]) % 4).saturating_sub(1);
        let by_driver = self.sampler.enabled().chunk_by(|one, next| one.driver == next.driver);
        let priorities = by_driver.flat_map(|steps| (0..).zip(steps)).map(|(position, step)| {
            let subject = if self.run % 3 == 2 { step.driver } else { step.rule.into() };
            hash_words([seed, step.driver, position]) >> neglect(subject)
        });
        let mut order: Vec<(u64, usize)> = priorities.zip(0..).collect();
        order.sort_unstable();
        order.iter().rev().any(|(_, at)| matches!(self.sampler.take(*at), StepOutcome::Moved(it) if it.any()))
    }
}
