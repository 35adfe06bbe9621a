//! The class of a world whose interchangeable nodes mention each other.
//!
//! The columns of the nodes are their *colours*. Colours are refined, and nodes are singled out, as in McKay, "Practical graph isomorphism"
//! (1981). Two nodes are *twins* if exchanging them changes nothing. In most worlds, all nodes of equal colour are twins at once.

use verdi_machine::splitmix64;

/// The most nodes that may mention each other.
pub(super) const NODES_MAX: usize = crate::bfs::setups::LINKED_NODES_MAX;

/// What is the same for worlds that are renamings of each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Class {
    pub(super) fingerprint: u64,
    /// The number of renamings that change nothing.
    pub(super) automorphisms: u64,
}

/// The colours of at most `N` nodes. Missing ones get colours of their own.
#[inline(always)]
pub(super) fn colours_of<const N: usize>(columns: &[u64]) -> [u64; N] {
    std::array::from_fn(|node| columns.get(node).copied().unwrap_or(node as u64))
}

/// How `N` nodes mention each other.
pub(super) trait Structure<const N: usize>: Copy {
    fn are_twins(self, first: usize, second: usize) -> bool;

    /// Mixes the colour of each node with those of the nodes that it has to do with.
    fn refine(self, colours: &mut [u64; N]);

    /// The fingerprint of the class, if all nodes of equal colour are twins.
    fn fingerprint(self, colours: [u64; N]) -> u64;

    /// The class with some colours, and what [`Self::first_fingerprint`] returns for them.
    fn class_with(self, mut colours: [u64; N]) -> (Class, u64) {
        let tied = match self.settle(&mut colours) {
            Ok(class) => return (class, class.fingerprint),
            Err(tied) => tied,
        };
        // The class after singling out each of the tied nodes. It is the same for nodes that a renaming exchanges.
        let mut found: Vec<(Class, u64)> = Vec::new();
        for node in (0..N).filter(|node| colours[*node] == tied) {
            let colours = single_out(colours, node);
            let first = (!found.is_empty()).then(|| self.first_fingerprint(colours));
            let known = found.iter().find(|(_, known)| Some(*known) == first).copied();
            found.push(known.unwrap_or_else(|| self.class_with(colours)));
        }
        let (first, first_fingerprint) = found[0];
        let classes = found.iter().map(|(class, _)| class);
        let class = Class {
            fingerprint: classes
                .clone()
                .fold(0, |sum, class| sum.wrapping_add(splitmix64(class.fingerprint))),
            automorphisms: first.automorphisms * classes.filter(|class| **class == first).count() as u64,
        };
        (class, first_fingerprint)
    }

    /// The fingerprint after always singling out the first of the tied nodes. Worlds for which it is the same are in one class.
    fn first_fingerprint(self, mut colours: [u64; N]) -> u64 {
        loop {
            match self.settle(&mut colours) {
                Ok(class) => return class.fingerprint,
                Err(tied) => {
                    let first = colours.iter().position(|colour| *colour == tied);
                    colours = single_out(colours, first.unwrap_or(0));
                }
            }
        }
    }

    /// Refines colours until all nodes of equal colour are twins.
    ///
    /// # Errors
    /// Refining them distinguishes no more nodes. This is the least colour whose nodes are not all twins.
    #[inline(always)]
    fn settle(self, colours: &mut [u64; N]) -> Result<Class, u64> {
        let mut ties_before = usize::MAX;
        loop {
            let (mut ties, mut automorphisms, mut tied) = (0, 1, None);
            for node in 1..N {
                let colour = colours[node];
                // The earlier nodes of this colour, a bit for each.
                let equal =
                    (0..node).fold(0_u32, |all, other| all | u32::from(colours[other] == colour) << other);
                if equal != 0 {
                    ties += 1;
                    automorphisms *= 1 + u64::from(equal.count_ones());
                    if tied.is_none_or(|tied| colour < tied) && !self.are_twins(equal.ilog2() as usize, node)
                    {
                        tied = Some(colour);
                    }
                }
            }
            match tied {
                None => return Ok(Class { fingerprint: self.fingerprint(*colours), automorphisms }),
                Some(tied) if ties >= ties_before => return Err(tied),
                Some(_) => self.refine(colours),
            }
            ties_before = ties;
        }
    }
}

/// Gives a node a colour of its own.
fn single_out<const N: usize>(mut colours: [u64; N], node: usize) -> [u64; N] {
    colours[node] = splitmix64(!colours[node]);
    colours
}
