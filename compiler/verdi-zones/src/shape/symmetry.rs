//! Stores one of the shapes that differ only by swapping interchangeable nodes. A renaming of the nodes
//! permutes the variables, so an edge to the stored shape only has other sources.

use super::parts::{PartId, Piece};
use super::{Layout, Shapes};
use crate::Reason;
use cranelift_entity::SecondaryMap;
use std::rc::Rc;
use verdi_machine::renamed;

/// The most renamings that are tried. Further nodes stay in place.
const RENAMINGS_MAX: usize = 120;

/// The new position of each node.
pub(crate) type Renaming = Rc<[u32]>;

pub(super) struct Symmetry {
    /// The identity comes first.
    renamings: Vec<Renaming>,
    /// What each renaming makes of a part. The sources are variables of that part.
    images: SecondaryMap<PartId, Vec<Piece>>,
    /// See [`verdi_machine::Machine::counter_nodes`].
    counter_nodes: Vec<Option<u32>>,
}

impl Symmetry {
    pub(super) fn new(node_count: u32, groups: &[Vec<u32>], counter_nodes: Vec<Option<u32>>) -> Self {
        let mut renamings: Vec<Renaming> = vec![(0..node_count).collect()];
        for group in groups {
            for (count, last) in group.iter().enumerate() {
                if renamings.len() * (count + 1) > RENAMINGS_MAX {
                    break;
                }
                for known in renamings.clone() {
                    renamings.extend(group[..count].iter().map(|other| {
                        let mut swapped = known.to_vec();
                        swapped.swap(*last as usize, *other as usize);
                        Renaming::from(swapped)
                    }));
                }
            }
        }
        Self { renamings, images: SecondaryMap::new(), counter_nodes }
    }

    pub(super) fn order(&self) -> usize {
        self.renamings.len()
    }

    /// The positions of the renamings that give the nodes the least parts.
    fn candidates(&self, nodes: &[Piece]) -> Vec<usize> {
        let mut least: Vec<PartId> = nodes.iter().map(|piece| piece.part).collect();
        let mut parts = least.clone();
        let mut candidates = Vec::new();
        for (at, renaming) in self.renamings.iter().enumerate() {
            for (piece, new) in nodes.iter().zip(renaming.iter()) {
                parts[*new as usize] = self.images[piece.part][at].part;
            }
            if parts < least {
                least.clone_from(&parts);
                candidates.clear();
            }
            if parts == least {
                candidates.push(at);
            }
        }
        candidates
    }

    fn apply(&self, at: usize, layout: &Layout) -> Layout {
        let renaming = &self.renamings[at];
        let mut result = layout.clone();
        for (old, piece) in layout.pieces.iter().enumerate() {
            let image = &self.images[piece.part][at];
            let new = &mut result.pieces[renaming.get(old).map_or(old, |new| *new as usize)];
            new.part = image.part;
            new.sources.clear();
            new.sources.extend(image.sources.iter().map(|source| piece.sources[source.var - 1]));
        }

        for (counter, node) in self.counter_nodes.iter().enumerate() {
            if let Some(node) = node.map(|node| node as usize) {
                result.remaining[counter - node + renaming[node] as usize] = layout.remaining[counter];
            }
        }
        result
    }
}

impl Shapes {
    /// Renames a layout to the least of its renamings. Returns the renaming, unless it is the identity.
    pub(super) fn canonicalize(&mut self, layout: &mut Layout) -> Result<Option<Renaming>, Reason> {
        if self.symmetry.order() == 1 {
            return Ok(None);
        }
        for piece in &layout.pieces {
            self.add_images(piece.part)?;
        }

        let candidates = self.symmetry.candidates(&layout.pieces[..self.node_count()]);
        if candidates == [0] {
            return Ok(None);
        }
        let images = candidates.into_iter().map(|at| (at, self.sorted(self.symmetry.apply(at, layout))));
        let Some((at, least)) = images.min_by_key(|(_, image)| image.shape()) else { return Ok(None) };
        *layout = least;
        Ok((at > 0).then(|| Rc::clone(&self.symmetry.renamings[at])))
    }

    fn add_images(&mut self, part: PartId) -> Result<(), Reason> {
        if self.symmetry.images[part].is_empty() {
            let (holder, value) = self.parts.get(part).clone();
            let images = self.symmetry.renamings.iter().map(|renaming| {
                self.parts.piece(&self.code, holder, renamed(renaming, &value).as_ref().unwrap_or(&value))
            });
            self.symmetry.images[part] = images.collect::<Result<_, _>>()?;
        }
        Ok(())
    }
}
