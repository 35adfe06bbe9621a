//! Runs in bursts: start one thing, let it finish, and disturb it a little.
//!
//! If inputs and timeouts are as likely as deliveries, work piles up and little ever finishes. Here they wait
//! for a *quiet* moment, at which only packets that are held back could arrive. A schedule only chooses among
//! enabled steps, so each of its runs is a run of the model.

use super::candidates::Candidate;
use super::rng::RunRng;
use super::roles::{Meaning, Meanings, Role};
use super::style::{Chance, Style, Victims};
use crate::hash::splitmix64;
use rustc_hash::FxHashMap;

/// A burst that has taken so many steps may never end, so the next one begins.
const BURST_STEPS_MAX: u64 = 200;

/// Without broadcasts, a burst decides little, so a run has at least so many.
const BURSTS_WITHOUT_BROADCASTS: u64 = 32;

/// That the burst after a fault begins at the same node, as a reboot does.
const REPAIR: Chance = Chance(44);

/// A wait takes up to two to the power of this many ticks.
const WAIT_BITS: usize = 12;

/// What is to become of a packet, or of a handler that can resume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    /// It goes on from this moment. Each quiet one counts, and so does the beginning of each burst.
    From(u64),
    /// If the network cannot lose it, it stays in flight.
    Lost,
    /// It is copied. One copy then arrives at once, and the other one from this moment.
    ToCopy(u64),
    Copied(u64),
}

/// The schedule of one run. What it picks does not depend on the order or the ids of the enabled steps.
pub(super) struct Bursts {
    style: Style,
    /// Fixes how rare each sort of step is in this run.
    taste: u64,
    /// Fixes the current split of the nodes.
    cut: u64,
    fates: FxHashMap<u64, Fate>,
    /// The numbers of moments and of bursts so far, and the steps of the current burst.
    moments: u64,
    bursts: u64,
    steps: u64,
    /// The node at which the current burst has begun, if it has with a fault.
    faulty: Option<u32>,
    /// Whether some step has sent several packets.
    has_broadcasts: bool,
    /// While time passes: the ticks that are left, and how many steps could begin a burst before.
    wait: Option<(u64, usize)>,
    /// The meanings of the enabled steps.
    enabled: Vec<Meaning>,
    newcomers: Vec<Meaning>,
}

impl Bursts {
    pub(super) fn new(rng: &mut RunRng) -> Self {
        Self {
            style: Style::draw(rng),
            taste: rng.roll(),
            cut: rng.roll(),
            fates: FxHashMap::default(),
            moments: 0,
            bursts: 0,
            steps: 0,
            faulty: None,
            has_broadcasts: false,
            wait: None,
            enabled: Vec::new(),
            newcomers: Vec::new(),
        }
    }

    /// The position of the next step among some, of which there is at least one. `None` ends the run.
    pub(super) fn pick(
        &mut self,
        enabled: &[Candidate],
        meanings: &mut Meanings<'_>,
        rng: &mut RunRng,
    ) -> Option<usize> {
        self.enabled.clear();
        self.enabled.extend(enabled.iter().map(|step| meanings.of(step)));
        self.decide_fates(rng);

        let fewest = if self.has_broadcasts { 0 } else { BURSTS_WITHOUT_BROADCASTS };
        let is_last = self.bursts >= self.style.bursts.max(fewest);
        let is_hasty = self.steps >= BURST_STEPS_MAX || !is_last && self.style.haste.hits(rng.roll());
        if !is_hasty {
            if let Some(at) = self.go_on(enabled, rng) {
                return Some(at);
            }
            self.moments += 1;
            if let Some(at) = self.go_on(enabled, rng) {
                return Some(at);
            }
        }
        (!is_last).then(|| self.begin(enabled, rng))
    }

    /// Notes that the step at a position, which was picked last, has changed the world.
    pub(super) fn note_step(&mut self, at: usize, meanings: &Meanings<'_>, rng: &mut RunRng) {
        let step = self.enabled[at];
        self.steps += 1;
        match (step.role, self.fates.get(&step.item).copied()) {
            (Role::Copy, Some(Fate::ToCopy(moment))) => {
                _ = self.fates.insert(step.item, Fate::Copied(moment))
            }
            (Role::Progress, Some(Fate::Copied(moment))) => {
                _ = self.fates.insert(step.item, Fate::From(moment))
            }
            (Role::Progress, _) if meanings.keeps_packets && step.from.is_some() => {
                let fate = self.fate_of_victim(rng.roll());
                self.fates.insert(step.item, if let Fate::From(_) = fate { fate } else { Fate::Lost });
            }
            (Role::Progress | Role::Loss | Role::Copy, _) => _ = self.fates.remove(&step.item),
            (Role::Tick, _) if self.wait.is_some() => self.steps = 0,
            (Role::Tick | Role::Trigger | Role::Fault, _) => self.note_burst(step, rng),
        }
    }

    fn note_burst(&mut self, step: Meaning, rng: &mut RunRng) {
        self.bursts += 1;
        self.moments += 1;
        self.steps = 0;
        self.faulty = step.at.filter(|_| step.role == Role::Fault);
        if matches!(self.style.victims, Victims::Cut(chance) if chance.hits(rng.roll())) {
            self.cut = rng.roll();
        }

        if step.role == Role::Tick {
            let ticks_max = 1 << rng.below(WAIT_BITS);
            self.wait = Some((rng.below(ticks_max) as u64, self.triggers()));
        }
    }

    fn triggers(&self) -> usize {
        self.enabled.iter().filter(|step| step.role == Role::Trigger).count()
    }

    /// Gives each packet that is new a fate.
    fn decide_fates(&mut self, rng: &mut RunRng) {
        self.newcomers.clear();
        for step in &self.enabled {
            let is_item = matches!(step.role, Role::Progress | Role::Loss | Role::Copy);
            if is_item && !self.fates.contains_key(&step.item) {
                self.fates.insert(step.item, Fate::From(0));
                self.newcomers.push(*step);
            }
        }
        if self.newcomers.is_empty() {
            return;
        }

        let order = rng.roll();
        self.newcomers.sort_unstable_by_key(|step| splitmix64(order ^ step.item));
        self.has_broadcasts |= self.newcomers.iter().filter(|step| step.from.is_some()).count() > 1;
        let count = self.victims_of_broadcast(rng);

        // What one step has sent is often lost or released together.
        let shared = Chance::HALF.hits(rng.roll()).then(|| rng.roll());
        for (position, step) in self.newcomers.iter().enumerate() {
            let is_victim = match self.style.victims {
                Victims::Packets(chance) => chance.hits(rng.roll()),
                Victims::Broadcasts(_) => position < count,
                Victims::Cut(_) => step.from.is_some() && self.side(step.from) != self.side(step.at),
            };
            if is_victim {
                self.fates.insert(step.item, self.fate_of_victim(shared.unwrap_or_else(|| rng.roll())));
            }
        }
    }

    /// How many of the new packets are disturbed: mostly so many that a bare quorum is left, or one less.
    fn victims_of_broadcast(&self, rng: &mut RunRng) -> usize {
        let Victims::Broadcasts(chance) = self.style.victims else { return 0 };
        match self.newcomers.len() {
            1 if self.style.copy != Chance::NEVER => usize::from(Chance(16).hits(rng.roll())),
            1 => usize::from(Chance(if self.has_broadcasts { 2 } else { 5 }).hits(rng.roll())),
            _ if !chance.hits(rng.roll()) => 0,
            count => {
                let any = 1 + rng.below(count);
                *rng.pick(&[
                    count / 2,
                    count / 2,
                    count / 2,
                    count / 2 + 1,
                    count / 2 + 1,
                    count - 1,
                    count,
                    any,
                ])
            }
        }
    }

    /// The side of the cut that a node is on. One side tends to be the larger.
    fn side(&self, node: Option<u32>) -> bool {
        Chance(21).hits(splitmix64(self.cut ^ u64::from(node.unwrap_or_default())))
    }

    fn fate_of_victim(&self, mut roll: u64) -> Fate {
        let mut hits = |chance: Chance| {
            roll = splitmix64(roll);
            chance.hits(roll)
        };
        let is_copied = hits(self.style.copy);
        if is_copied && hits(Chance::HALF) {
            return Fate::ToCopy(0);
        }
        if !is_copied && hits(self.style.loss) {
            return Fate::Lost;
        }

        // By the next moment, nothing would have happened in between.
        let mut moment = self.moments + 2;
        while !hits(self.style.release) {
            moment += 1;
        }
        if is_copied { Fate::ToCopy(moment) } else { Fate::From(moment) }
    }

    /// A step of the current burst, if one is left. Packets are lost and copied before others arrive.
    fn go_on(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> Option<usize> {
        let roll = rng.roll();
        let mut best = None;
        for (at, step) in self.enabled.iter().enumerate() {
            let is_later = match (step.role, self.fates.get(&step.item)) {
                (Role::Loss, Some(Fate::Lost)) | (Role::Copy, Some(Fate::ToCopy(_))) => false,
                (Role::Progress, Some(Fate::ToCopy(_) | Fate::Copied(_))) => true,
                (Role::Progress, Some(Fate::From(moment))) if *moment <= self.moments => true,
                _ => continue,
            };
            let own = enabled[at].hash ^ u64::from(enabled[at].rule);
            let key = (is_later, splitmix64(roll ^ step.item), splitmix64(roll ^ own), at);
            best = Some(best.map_or(key, |best| key.min(best)));
        }
        best.map(|key| key.3).or_else(|| self.keep_waiting())
    }

    /// The next tick of a wait. That ends early when a timer becomes due.
    fn keep_waiting(&mut self) -> Option<usize> {
        let (ticks, triggers) = self.wait.take()?;
        let tick = self.enabled.iter().position(|step| step.role == Role::Tick)?;
        if ticks == 0 || self.triggers() > triggers {
            return None;
        }
        self.wait = Some((ticks - 1, triggers));
        Some(tick)
    }

    /// The step that begins the next burst. If there is none, it releases a packet before its time.
    fn begin(&mut self, enabled: &[Candidate], rng: &mut RunRng) -> usize {
        self.wait = None;
        let [sorts, choices] = [rng.roll(), rng.roll()];
        let origin = self.faulty.filter(|_| REPAIR.hits(rng.roll()));

        let key = |at: &usize| {
            let step = &self.enabled[*at];
            let rank = match step.role {
                Role::Trigger | Role::Fault if origin.is_none() || step.at == origin => 0,
                Role::Tick if origin.is_none() => 0,
                Role::Trigger | Role::Fault | Role::Tick => 1,
                Role::Progress => 2,
                Role::Loss | Role::Copy => 3,
            };
            let mut rarity = splitmix64(self.taste ^ step.sort) as u32 % (self.style.bias + 1);
            rarity += if step.role == Role::Fault { self.style.health } else { 0 };
            let lot = splitmix64(sorts ^ step.sort) >> 16 << rarity;
            let is_aside = self.style.has_focus && step.role == Role::Trigger && !step.is_at_first_nodes;
            (rank, lot, is_aside, splitmix64(choices ^ enabled[*at].hash))
        };
        (0..enabled.len()).min_by_key(key).unwrap_or_default()
    }
}
