use crate::bfs::word::low_bits;

/// The bits of a word that hold a number. A field that was extended has up to two further runs of bits for
/// the higher digits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Field {
    pub(crate) at: u32,
    /// The number of bits in the first run.
    pub(super) run: u32,
    pub(super) extra_runs: [(u32, u32); 2],
    /// The number of bits in all runs.
    pub(crate) bits: u32,
}

impl Field {
    pub(super) fn new(at: u32, bits: u32) -> Self {
        Self { at, run: bits, extra_runs: [(0, 0); 2], bits }
    }

    #[inline(always)]
    pub(crate) fn get(self, word: u64) -> u32 {
        if self.bits == 0 {
            return 0;
        }
        let low = ((word >> self.at) & low_bits(self.run)) as u32;
        if self.run == self.bits { low } else { low | self.get_extra_runs(word) }
    }

    #[inline(never)]
    fn get_extra_runs(self, word: u64) -> u32 {
        let mut found = 0;
        let mut below = self.run;
        for (at, bits) in self.extra_runs.into_iter().filter(|(_, bits)| *bits > 0) {
            found |= (((word >> at) & low_bits(bits)) as u32) << below;
            below += bits;
        }
        found
    }

    /// Writes a value into this field of a word. The field must be 0.
    pub(crate) fn put(self, mut word: u64, value: u32) -> u64 {
        if self.run == self.bits && self.bits > 0 {
            return word | (u64::from(value) & low_bits(self.bits)) << self.at;
        }
        let mut below = 0;
        for (at, bits) in self.runs() {
            let part = (value >> below) & (low_bits(bits) as u32);
            word |= u64::from(part) << at;
            below += bits;
        }
        word
    }

    fn runs(self) -> impl Iterator<Item = (u32, u32)> {
        let [second, third] = self.extra_runs;
        [(self.at, self.run), second, third].into_iter().filter(|(_, bits)| *bits > 0)
    }

    /// The positions of its bits, the lowest first.
    pub(crate) fn positions(self) -> impl Iterator<Item = u32> {
        self.runs().flat_map(|(at, bits)| at..at + bits)
    }

    #[inline(always)]
    pub(crate) fn set(self, word: u64, value: u32) -> u64 {
        if self.run == self.bits && self.bits > 0 {
            let mask = low_bits(self.bits) << self.at;
            return word & !mask | u64::from(value) << self.at & mask;
        }
        self.put(word & !self.mask(), value)
    }

    pub(crate) fn mask(self) -> u64 {
        self.runs().fold(0, |mask, (at, bits)| mask | low_bits(bits) << at)
    }

    pub(super) fn fits(self, value: u32) -> bool {
        self.bits >= u32::BITS || value >> self.bits == 0
    }

    /// Adds bits at a position; `None` if the field would have too many runs.
    pub(super) fn extended(mut self, at: u32, bits: u32) -> Option<Self> {
        let last = self.runs().last();
        self.bits += bits;
        match last {
            None => (self.at, self.run) = (at, bits),
            Some((first, run)) if first + run == at => {
                let place = self.extra_runs.iter().rposition(|(_, bits)| *bits > 0);
                *place.map_or(&mut self.run, |place| &mut self.extra_runs[place].1) += bits;
            }
            Some(_) => *self.extra_runs.iter_mut().find(|(_, bits)| *bits == 0)? = (at, bits),
        }
        Some(self)
    }
}

/// Reads a field without a branch: for each run, how far it moves down, and its bits in the number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FieldReader([(u32, u32); 3]);

impl FieldReader {
    pub(super) fn new(field: Field) -> Self {
        let (mut reader, mut below) = (Self::default(), 0);
        // A run lies above those before it.
        for (part, (at, bits)) in reader.0.iter_mut().zip(field.runs()) {
            *part = (at - below, (low_bits(bits) as u32) << below);
            below += bits;
        }
        reader
    }

    #[inline(always)]
    pub(crate) fn get(&self, word: u64) -> u32 {
        self.0.iter().fold(0, |value, (by, bits)| value | ((word >> *by) as u32) & bits)
    }
}
