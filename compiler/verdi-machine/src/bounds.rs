use verdi_core::{ActsOn, Bound, Program, RuleId, Selection, Value};

/// The positions of the counters of all bounds in [`World::remaining`](crate::World).
#[derive(Debug)]
pub(crate) struct Bounds {
    slots: Vec<BoundCounters>,
    /// The counters in the initial world.
    pub(crate) initial: Vec<u32>,
    /// The width of each counter in bits.
    bits: Vec<u32>,
}

#[derive(Debug)]
struct BoundCounters {
    rule: RuleId,
    only: Option<Selection>,
    first: usize,
    /// The node that the rule acts on, if each node has a counter of its own.
    per_node: Option<ActsOn>,
}

impl Bounds {
    pub(crate) fn new(program: &Program) -> Self {
        let mut bounds = Self { slots: Vec::new(), initial: Vec::new(), bits: Vec::new() };
        for bound in &program.bounds {
            bounds.add(program, bound);
        }
        bounds
    }

    fn add(&mut self, program: &Program, bound: &Bound) {
        let per_node = program.network.rules[bound.rule].acts_on.filter(|_| bound.per_node);
        let counters = if per_node.is_some() { program.nodes.len() } else { 1 };
        // No run is long enough to reach a higher limit.
        let limit = u32::try_from(bound.limit).unwrap_or(u32::MAX);
        self.slots.push(BoundCounters {
            rule: bound.rule,
            only: bound.only.clone(),
            first: self.initial.len(),
            per_node,
        });
        self.initial.extend(std::iter::repeat_n(limit, counters));
        self.bits.extend(std::iter::repeat_n(u32::BITS - limit.leading_zeros(), counters));
    }

    /// The node of each counter; `None` for a counter that all nodes share.
    pub(crate) fn nodes(&self) -> Vec<Option<u32>> {
        let mut nodes = vec![None; self.initial.len()];
        for (at, slot) in self.slots.iter().enumerate().filter(|(_, slot)| slot.per_node.is_some()) {
            let end = self.slots.get(at + 1).map_or(self.initial.len(), |next| next.first);
            nodes[slot.first..end].iter_mut().zip(0..).for_each(|(of, node)| *of = Some(node));
        }
        nodes
    }

    /// The position of the bound of each counter.
    pub(crate) fn of_counters(&self) -> Vec<u32> {
        (0..self.initial.len())
            .map(|at| self.slots.partition_point(|slot| slot.first <= at) as u32 - 1)
            .collect()
    }

    /// Lets the bounds at some positions allow any number of firings.
    pub(crate) fn lift(&self, remaining: &mut [u32], is_meant: impl Fn(usize) -> bool) {
        for (at, slot) in self.slots.iter().enumerate().filter(|(at, _)| is_meant(*at)) {
            let end = self.slots.get(at + 1).map_or(self.initial.len(), |next| next.first);
            remaining[slot.first..end].fill(u32::MAX);
        }
    }

    /// The counters that a firing decrements, each with the position of its bound.
    pub(crate) fn counters(&self, rule: RuleId, args: &[Value]) -> impl Iterator<Item = (usize, usize)> {
        let of_rule = self.slots.iter().enumerate().filter(move |(_, slot)| {
            slot.rule == rule && slot.only.as_ref().is_none_or(|only| only.contains(args))
        });
        of_rule.map(move |(at, slot)| {
            (at, slot.first + slot.per_node.map_or(0, |acts_on| acts_on.node(args) as usize))
        })
    }

    /// Appends the counters, packed into words. Equal rows of counters give equal words, different rows
    /// different ones.
    pub(crate) fn key(&self, remaining: &[u32], words: &mut Vec<u32>) {
        let (mut word, mut filled) = (0_u32, 0);
        for (count, bits) in remaining.iter().zip(&self.bits) {
            if filled + bits > u32::BITS {
                words.push(word);
                (word, filled) = (0, 0);
            }
            // A counter of 0 bits is always 0; after a full word it would overflow the shift.
            word |= count.checked_shl(filled).unwrap_or(0);
            filled += bits;
        }
        if filled > 0 {
            words.push(word);
        }
    }
}
