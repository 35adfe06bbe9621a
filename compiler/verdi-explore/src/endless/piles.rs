//! Piles: equal packets that stand next to each other, and are so many that their number is forgotten.

use verdi_core::reduce::PacketUse;

/// What a search does with equal packets. The number is the size from which on they are a pile, at least 2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Piles {
    /// It keeps them all.
    Exact,
    /// Taking a packet from a pile leaves a pile, or one packet too few for a pile. This needs
    /// [`PacketUse::Presence`].
    Counted(usize),
    /// A pile stays a pile, and a world is skipped if another one covers it (Karp and Miller, 1969). This
    /// needs [`PacketUse::Monotone`].
    Covered(usize),
    /// Worlds are covered, but further copies are lost and piles are used up. This proves nothing, and finds
    /// runs that are real.
    Truncated(usize),
}

impl Piles {
    /// The fastest treatment that is sound, after a number of refinements.
    pub(crate) fn for_use(packet_use: PacketUse, refinements: u32) -> Self {
        match packet_use {
            PacketUse::Monotone => Self::Covered(1 + (4 << refinements)),
            PacketUse::Presence => Self::Counted(1 + (1 << refinements)),
            PacketUse::Count => Self::Exact,
        }
    }

    pub(super) fn size(self) -> usize {
        match self {
            Self::Exact => usize::MAX,
            Self::Counted(size) | Self::Covered(size) | Self::Truncated(size) => size,
        }
    }

    pub(super) fn covers(self) -> bool {
        matches!(self, Self::Covered(_) | Self::Truncated(_))
    }

    /// Whether some packets stand for more than they are.
    pub(crate) fn are_in(self, packets: &[u32]) -> bool {
        !matches!(self, Self::Truncated(_)) && copies(packets).any(|copies| copies.len() >= self.size())
    }

    /// Removes the copies beyond the size of a pile.
    pub(crate) fn cut(self, packets: &mut Vec<u32>) {
        let mut previous = None;
        let mut count = 0;
        packets.retain(|packet| {
            count = if previous.replace(*packet) == Some(*packet) { count + 1 } else { 1 };
            count <= self.size()
        });
    }

    /// The packets with one more in each pile. A step takes at most one, so that stands for all larger piles.
    pub(crate) fn enlarged(self, packets: &[u32]) -> Vec<u32> {
        resized(packets, |_, count| count + usize::from(count >= self.size()))
    }
}

/// The runs of equal packets.
pub(super) fn copies(packets: &[u32]) -> impl Iterator<Item = &[u32]> {
    packets.chunk_by(|one, next| one == next)
}

/// The packets with another length for each run, which `length` computes from its packet and its length.
pub(super) fn resized(packets: &[u32], length: impl Fn(u32, usize) -> usize) -> Vec<u32> {
    copies(packets).flat_map(|run| std::iter::repeat_n(run[0], length(run[0], run.len()))).collect()
}

/// Whether a sorted list has all copies that another one has.
pub(super) fn includes(more: &[u32], fewer: &[u32]) -> bool {
    let mut rest = more.iter();
    more.len() >= fewer.len() && fewer.iter().all(|packet| rest.find(|it| *it >= packet) == Some(packet))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_neighbours_form_a_pile() {
        let mut packets = vec![1, 1, 1, 2, 1, 3, 3];
        Piles::Counted(2).cut(&mut packets);
        assert_eq!(packets, [1, 1, 2, 1, 3, 3]);
        assert_eq!(Piles::Counted(2).enlarged(&packets), [1, 1, 1, 2, 1, 3, 3, 3]);
    }

    #[test]
    fn inclusion_counts_copies() {
        assert!(includes(&[1, 2, 2, 3], &[2, 2]));
        assert!(!includes(&[1, 2, 3, 3], &[2, 2]));
        assert!(!includes(&[1, 3], &[2]));
    }
}
