use verdi_machine::{IndexedWorld, Shape};

/// The worlds to be expanded, the newest first. Each has its depth and the choice that led to it.
pub(super) struct Stack {
    words: Vec<u32>,
    words_max: usize,
    nodes: usize,
    counters: usize,
}

impl Stack {
    pub(super) fn new(shape: &Shape, bytes: u64) -> Self {
        // The vector may reserve twice the memory that it uses.
        let (nodes, counters) = (shape.kinds.len(), shape.counters.len());
        let words_max = usize::try_from(bytes / 8).unwrap_or(usize::MAX).max(1024);
        Self { words: Vec::new(), words_max, nodes, counters }
    }

    /// Pushes a world; `false` if there is no room.
    pub(super) fn push(&mut self, world: &IndexedWorld, depth: u32, choice: u32) -> bool {
        let words = self.nodes + self.counters + world.packets.len() + 5;
        if self.words.len() + words > self.words_max {
            return false;
        }
        for part in [&world.packets, &world.nodes, &world.remaining] {
            self.words.extend_from_slice(part);
        }
        self.words.extend([world.vars, world.trace, world.packets.len() as u32, depth, choice]);
        true
    }

    /// Pops a world into `world`, and returns its depth and the choice that led to it.
    pub(super) fn pop(&mut self, world: &mut IndexedWorld) -> Option<(u32, u32)> {
        let [.., vars, trace, packets, depth, choice] = self.words[..] else { return None };
        let remaining = self.words.len() - 5 - self.counters;
        let nodes = remaining - self.nodes;
        let start = nodes - packets as usize;
        (world.vars, world.trace) = (vars, trace);
        let parts = [(&mut world.packets, start..nodes), (&mut world.nodes, nodes..remaining)];
        for (part, range) in
            parts.into_iter().chain([(&mut world.remaining, remaining..remaining + self.counters)])
        {
            part.clear();
            part.extend_from_slice(&self.words[range]);
        }
        self.words.truncate(start);
        Some((depth, choice))
    }

    pub(super) fn bytes(&self) -> u64 {
        self.words.capacity() as u64 * 4
    }
}
