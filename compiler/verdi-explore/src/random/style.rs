//! The style of a run in bursts. No one style suits all bugs, so each run draws its own, as in swarm testing
//! (Groce and others, 2012). The tables decide only how soon a bug is found.

use super::rng::RunRng;

/// A probability, in 64ths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Chance(pub(super) u64);

impl Chance {
    pub(super) const NEVER: Self = Self(0);
    pub(super) const HALF: Self = Self(32);

    /// Whether it comes true for a random number.
    pub(super) fn hits(self, roll: u64) -> bool {
        roll >> 58 < self.0
    }
}

/// Which packets are disturbed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Victims {
    /// Each one with this chance.
    Packets(Chance),
    /// With this chance, some or all of those that one step sends together. Single packets are hit less often.
    Broadcasts(Chance),
    /// Those that cross a split of the nodes. With this chance, a burst splits them anew.
    Cut(Chance),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Style {
    pub(super) victims: Victims,
    /// That a victim is lost. Otherwise it is held back.
    pub(super) loss: Chance,
    /// That a packet which is held back also arrives at once, if the network can copy it.
    pub(super) copy: Chance,
    /// That a packet which is held back is released, at each moment.
    pub(super) release: Chance,
    /// That the next burst begins in the middle of this one, at each step.
    pub(super) haste: Chance,
    /// Whether inputs and timeouts go to the first two nodes of each kind, if they can. Few bugs need more rivals.
    pub(super) has_focus: bool,
    /// The sorts of steps that begin bursts are up to two to the power of this times rarer than others.
    pub(super) bias: u32,
    /// Faults are two to the power of this times rarer again.
    pub(super) health: u32,
    /// The number of bursts.
    pub(super) bursts: u64,
}

/// Packets are only held back, in a short run.
const PLAIN: Style = Style {
    victims: Victims::Broadcasts(Chance(48)),
    loss: Chance::NEVER,
    copy: Chance::NEVER,
    release: Chance(8),
    haste: Chance::NEVER,
    has_focus: false,
    bias: 0,
    health: 0,
    bursts: 6,
};

/// Each style with its weight. Drawing the parts separately would make most runs suit no bug at all.
const STYLES: [(Style, usize); 7] = [
    // A late packet meets a newer state.
    (PLAIN, 8),
    (Style { loss: Chance::HALF, release: Chance(12), bursts: 10, ..PLAIN }, 6),
    (Style { loss: Chance(48), copy: Chance(44), ..PLAIN }, 3),
    // Replicas drift apart over many elections.
    (Style { victims: Victims::Broadcasts(Chance(52)), loss: Chance(56), bursts: 32, ..PLAIN }, 3),
    (Style { victims: Victims::Cut(Chance(28)), loss: Chance(48), bursts: 20, ..PLAIN }, 1),
    // Requests overlap.
    (Style { victims: Victims::Packets(Chance(8)), haste: Chance(4), bursts: 32, ..PLAIN }, 2),
    (
        Style {
            victims: Victims::Packets(Chance(6)),
            haste: Chance(20),
            loss: Chance(16),
            copy: Chance(16),
            ..PLAIN
        },
        3,
    ),
];

/// That a run is twice as long, each time. Later steps cost more, because states grow and packets pile up.
const LONGER: Chance = Chance(10);
const BURSTS_MAX: u64 = 512;

impl Style {
    pub(super) fn draw(rng: &mut RunRng) -> Self {
        let mut lot = rng.below(STYLES.iter().map(|(_, weight)| weight).sum());
        let mut at = 0;
        while lot >= STYLES[at].1 {
            lot -= STYLES[at].1;
            at += 1;
        }

        let style = STYLES[at].0;
        Self {
            has_focus: Chance(44).hits(rng.roll()),
            bias: *rng.pick(&[0, 0, 3]),
            health: *rng.pick(&[1, 2, 4]),
            bursts: lengthened(style.bursts, rng),
            ..style
        }
    }
}

/// A length, or now and then a multiple of it.
fn lengthened(mut length: u64, rng: &mut RunRng) -> u64 {
    while length < BURSTS_MAX && LONGER.hits(rng.roll()) {
        length *= 2;
    }
    length
}
