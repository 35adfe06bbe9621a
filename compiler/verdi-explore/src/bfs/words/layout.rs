//! The layout of a packed world: the bits that each part occupies.

mod census;
mod field;
mod saved;

pub(crate) use census::Census;
pub(crate) use field::{Field, FieldReader};

use crate::bfs::bit_moves::BitMoves;
use crate::bfs::overflow::Overflow;
use crate::bfs::word::{each_bit, low_bits};
use verdi_core::PacketStore;
use verdi_machine::{IndexedWorld, Shape};

/// Adjacent nodes with few joint states. Their steps are looked up together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Group {
    pub(crate) number: usize,
    /// The first node; one past the last for steps at no node.
    pub(crate) first: usize,
    pub(crate) nodes: usize,
    /// The bits of all its nodes.
    pub(crate) joint: Field,
    pub(crate) reader: FieldReader,
}

/// The maximum number of bits of a group with more than one node.
const GROUP_BITS: u32 = 12;

/// A table with fewer index bits stays in the caches of the processor.
const LARGE_BITS: u32 = 13;

/// The bits of a word that each part of a world occupies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) nodes: Vec<Field>,
    /// The kind of each node.
    pub(crate) kinds: Vec<u32>,
    /// All nodes, and a last group for steps at no node.
    pub(crate) groups: Vec<Group>,
    /// The groups with many joint states, whose rows are worth prefetching.
    pub(crate) large: Vec<Group>,
    pub(crate) vars: Field,
    pub(crate) vars_mask: u64,
    pub(crate) trace: Field,
    pub(crate) remaining: Vec<Field>,
    pub(crate) queues: Vec<Field>,
    /// The count of each packet.
    pub(crate) packets: Vec<Field>,
    /// Plane `k` has bit `k` of each packet's count, at the position of the count's lowest bit.
    bit_planes: Vec<u64>,
    /// The first two planes, which are all that most models have.
    low_planes: [u64; 2],
    /// For the lowest bit of each count, its packet.
    pub(crate) packet_at: Vec<u16>,
    /// The bits below the counts of all packets, those to come included.
    pub(crate) below_packets: u64,
    /// The first unused bit.
    end: u32,
}

impl Layout {
    /// A layout for everything in a census; `None` if it does not fit into a word.
    pub(crate) fn new(shape: &Shape, census: &Census) -> Option<Self> {
        let set = shape.packets == PacketStore::Set;
        let mut end = 0;
        let mut field = |bits: u32| {
            end += bits;
            Field::new(end - bits, bits)
        };
        let states: Vec<u32> = census.states.iter().map(|count| bits_for(*count)).collect();
        let copies = |max: &u32| if set { 1 } else { bits_for(*max + 1) };
        let layout = Self {
            nodes: shape.kinds.iter().map(|kind| field(states[*kind as usize])).collect(),
            kinds: shape.kinds.clone(),
            vars: field(bits_for(census.vars)),
            trace: field(bits_for(census.traces)),
            remaining: shape.counters.iter().map(|max| field(u32::BITS - max.leading_zeros())).collect(),
            queues: census.queues.iter().map(|count| field(bits_for(*count))).collect(),
            packets: census.copies.iter().map(|max| field(copies(max))).collect(),
            ..Self::default()
        };
        Self { end, ..layout }.indexed()
    }

    /// Derives the groups, and where the packets are, from the fields. `None` if they do not fit into a word.
    fn indexed(mut self) -> Option<Self> {
        if self.end > u64::BITS {
            return None;
        }
        self.groups = groups(&self.nodes);
        self.large = self.groups.iter().filter(|group| group.joint.bits >= LARGE_BITS).cloned().collect();
        self.below_packets = low_bits(self.packets.iter().map(|field| field.at).fold(self.end, u32::min));
        self.vars_mask = self.vars.mask();
        self.bit_planes.clear();
        self.packet_at = vec![0; u64::BITS as usize];
        for (packet, field) in self.packets.iter().enumerate() {
            self.packet_at[field.at as usize] = packet as u16;
            for level in 0..field.bits as usize {
                self.bit_planes.resize(self.bit_planes.len().max(level + 1), 0);
                self.bit_planes[level] |= 1 << field.at;
            }
        }
        self.low_planes = [0, 1].map(|level| self.bit_planes.get(level).copied().unwrap_or_default());
        Some(self)
    }

    /// A layout with room for an overflow in unused bits, in which all other fields stay where they are.
    /// `None` if there is none.
    pub(crate) fn extended(&self, overflow: Overflow) -> Option<Self> {
        let mut layout = self.clone();
        let mut end = self.end;
        let missing_bits =
            |field: Field, id: u32| (u32::BITS - id.leading_zeros()).saturating_sub(field.bits);
        let mut extend = |field: &mut Field, bits: u32| {
            *field = field.extended(end, bits)?;
            end += bits;
            Some(())
        };
        match overflow {
            Overflow::State { kind, id } => {
                let mut nodes = layout.nodes.iter_mut().zip(&self.kinds).filter(|(_, of)| **of == kind);
                nodes.try_for_each(|(field, _)| extend(field, missing_bits(*field, id)))?;
            }
            Overflow::Vars(id) => extend(&mut layout.vars, missing_bits(self.vars, id))?,
            Overflow::Trace(id) => extend(&mut layout.trace, missing_bits(self.trace, id))?,
            Overflow::Queue { queue, id } => {
                let field = &mut layout.queues[queue as usize];
                extend(field, missing_bits(*field, id))?;
            }
            Overflow::Copies { packet, copies: 1 } => {
                for _ in self.packets.len()..=packet as usize {
                    let mut field = Field::default();
                    extend(&mut field, 1)?;
                    layout.packets.push(field);
                }
            }
            Overflow::Copies { .. } => return None,
        }
        Self { end, ..layout }.indexed()
    }

    /// The lowest bits of the packets that are in flight, and of those whose count cannot go up without an overflow.
    #[inline(always)]
    pub(crate) fn present_and_full(&self, word: u64) -> (u64, u64) {
        let with_plane = |(present, full): (u64, u64), level: u32, lows: u64| {
            (present | ((word >> level) & lows), full & ((word >> level) | !lows))
        };
        let [first, second] = self.low_planes;
        let mut found = with_plane((word & first, word & first), 1, second);
        for (level, lows) in self.bit_planes.iter().enumerate().skip(2) {
            found = with_plane(found, level as u32, *lows);
        }
        found
    }

    /// The number of packets in flight, copies included. Not for queues.
    pub(crate) fn packet_count(&self, word: u64) -> u64 {
        (0..)
            .zip(&self.bit_planes)
            .map(|(level, lows)| u64::from(((word >> level) & *lows).count_ones()) << level)
            .sum()
    }

    /// Packs a world. `queues` are the ids of the contents of queues; other packets are counted.
    ///
    /// # Errors
    /// An id that does not fit.
    pub(crate) fn pack(&self, world: &IndexedWorld, queues: &[u32]) -> Result<u64, Overflow> {
        let mut word = 0;
        for (node, state) in world.nodes.iter().enumerate() {
            word = self.put_state(word, node, *state)?;
        }
        word = self.put_vars(word, world.vars)?;
        word = self.put_trace(word, world.trace)?;
        for (field, remaining) in self.remaining.iter().zip(&world.remaining) {
            word = field.put(word, *remaining);
        }
        if !self.queues.is_empty() {
            for (queue, id) in queues.iter().enumerate() {
                word = self.put_queue(word, queue, *id)?;
            }
            return Ok(word);
        }
        for packet in &world.packets {
            word = self.put_packet(word, *packet, self.copies(word, *packet)? + 1)?;
        }
        Ok(word)
    }

    /// The inverse of [`Self::pack`]. The packets of queues are left out of the world.
    pub(crate) fn unpack(&self, word: u64) -> (IndexedWorld, Vec<u32>) {
        let get = |fields: &[Field]| fields.iter().map(|field| field.get(word)).collect::<Vec<_>>();
        let present = self.present_and_full(word).0;
        let mut packets = Vec::with_capacity(present.count_ones() as usize);
        for packet in each_bit(present).map(|bit| self.packet_at[bit.trailing_zeros() as usize]) {
            let copies = self.packets[usize::from(packet)].get(word);
            packets.extend(std::iter::repeat_n(u32::from(packet), copies as usize));
        }
        let world = IndexedWorld {
            nodes: get(&self.nodes),
            vars: self.vars.get(word),
            trace: self.trace.get(word),
            remaining: get(&self.remaining),
            packets,
        };
        (world, get(&self.queues))
    }

    /// The fields of everything but packets.
    fn fields(&self) -> Vec<Field> {
        let each = [&self.nodes, &self.remaining, &self.queues].into_iter().flatten();
        each.chain([&self.vars, &self.trace]).copied().collect()
    }

    /// How words of this layout move into another one whose fields are at least as wide.
    pub(crate) fn moves_to(&self, wider: &Self) -> BitMoves {
        let (from, to) = (self.fields(), wider.fields());
        let pairs = from.iter().zip(&to).chain(self.packets.iter().zip(&wider.packets));
        BitMoves::new(pairs.flat_map(|(from, to)| from.positions().zip(to.positions())))
    }

    #[inline]
    pub(crate) fn put_state(&self, word: u64, node: usize, id: u32) -> Result<u64, Overflow> {
        let field = self.nodes[node];
        if field.fits(id) {
            Ok(field.set(word, id))
        } else {
            Err(Overflow::State { kind: self.kinds[node], id })
        }
    }

    pub(crate) fn put_vars(&self, word: u64, id: u32) -> Result<u64, Overflow> {
        if self.vars.fits(id) { Ok(self.vars.set(word, id)) } else { Err(Overflow::Vars(id)) }
    }

    pub(crate) fn put_trace(&self, word: u64, id: u32) -> Result<u64, Overflow> {
        if self.trace.fits(id) { Ok(self.trace.set(word, id)) } else { Err(Overflow::Trace(id)) }
    }

    pub(crate) fn put_queue(&self, word: u64, queue: usize, id: u32) -> Result<u64, Overflow> {
        let field = self.queues[queue];
        if field.fits(id) {
            Ok(field.set(word, id))
        } else {
            Err(Overflow::Queue { queue: queue as u32, id })
        }
    }

    /// The number of copies of a packet.
    pub(crate) fn copies(&self, word: u64, packet: u32) -> Result<u32, Overflow> {
        let field = self.packets.get(packet as usize).ok_or(Overflow::Copies { packet, copies: 1 })?;
        Ok(field.get(word))
    }

    pub(crate) fn put_packet(&self, word: u64, packet: u32, copies: u32) -> Result<u64, Overflow> {
        let overflow = Overflow::Copies { packet, copies: copies.max(1) };
        let field = self.packets.get(packet as usize).ok_or(overflow)?;
        if field.fits(copies) { Ok(field.set(word, copies)) } else { Err(overflow) }
    }
}

/// Groups adjacent nodes: into few groups, and then into small ones, which have fewer rows to learn.
fn groups(nodes: &[Field]) -> Vec<Group> {
    (0..=GROUP_BITS).map(|bits| groups_within(nodes, bits)).min_by_key(Vec::len).unwrap_or_default()
}

/// Groups adjacent nodes as long as they have at most so many bits.
fn groups_within(nodes: &[Field], bits_max: u32) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    let new =
        |number, first, nodes, joint| Group { number, first, nodes, joint, reader: FieldReader::new(joint) };
    for (node, field) in nodes.iter().enumerate() {
        match groups.last_mut() {
            Some(group) if are_adjacent(group.joint, *field) && group.joint.bits + field.bits <= bits_max => {
                let joint = Field::new(group.joint.at, group.joint.bits + field.bits);
                *group = new(group.number, group.first, group.nodes + 1, joint);
            }
            _ => groups.push(new(groups.len(), node, 1, *field)),
        }
    }
    groups.push(new(groups.len(), nodes.len(), 1, Field::default()));
    groups
}

/// Whether two fields can be read as one.
fn are_adjacent(first: Field, second: Field) -> bool {
    let contiguous = first.run == first.bits && second.run == second.bits;
    contiguous && first.at + first.bits == second.at
}

/// The number of bits for `count` different values.
fn bits_for(count: u32) -> u32 {
    u32::BITS - count.saturating_sub(1).leading_zeros()
}

#[cfg(test)]
mod tests;
