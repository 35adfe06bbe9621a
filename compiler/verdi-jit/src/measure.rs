//! How large values are. A value of a recursive type keeps its measure in its box, so that the limits on size and
//! nesting are checked without walking it.
#![expect(unsafe_code, reason = "measuring walks through the objects of a value")]

use crate::layout::{Data, Kind};
use crate::object::Object;
use crate::shared::Shared;
use verdi_core::TyId;
use verdi_values::{COLLECTION_MAX, NESTING_MAX};

/// The size of a value. Neither number grows more than one beyond its limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Measure {
    /// The number of parts, counted as if none were shared.
    pub(crate) parts: usize,
    /// How deep they nest.
    height: usize,
}

impl Measure {
    const HEIGHT_BITS: u32 = 9;

    fn include(&mut self, part: Measure) {
        self.parts = (self.parts + part.parts).min(COLLECTION_MAX + 1);
        self.height = self.height.max(part.height + 1).min(NESTING_MAX + 1);
    }

    /// Whether a value may be this large.
    pub(crate) fn is_allowed(self) -> bool {
        self.parts <= COLLECTION_MAX && self.height <= NESTING_MAX
    }

    fn pack(self) -> usize {
        self.parts << Self::HEIGHT_BITS | self.height
    }

    pub(crate) fn unpack(packed: usize) -> Self {
        Self { parts: packed >> Self::HEIGHT_BITS, height: packed & ((1 << Self::HEIGHT_BITS) - 1) }
    }
}

impl Shared {
    /// The word of a boxed value with these contents.
    ///
    /// # Safety
    /// `words` must be [valid](crate::object) contents for `data`.
    pub(crate) unsafe fn make_box(&self, data: &Data, words: &[u64]) -> u64 {
        let measure = self.measure_data(data, words);
        self.heap.intern(measure.pack(), words).word()
    }

    fn measure(&self, ty: TyId, words: &[u64]) -> Measure {
        // SAFETY: only `make_box` leads here, with valid words, and this is called only for types whose values are objects.
        let object = || unsafe { Object::of(words[0]) };
        match &self.layouts.get(ty).kind {
            Kind::Scalar | Kind::Str => Measure { parts: 1, height: 0 },
            Kind::List(item) | Kind::Set(item) => self.measure_elements(&[*item], object()),
            Kind::Map(key, value) => self.measure_elements(&[*key, *value], object()),
            Kind::Flat(data) => self.measure_data(data, words),
            Kind::Boxed(_) => Measure::unpack(object().len()),
        }
    }

    fn measure_elements(&self, tys: &[TyId], object: Object) -> Measure {
        let mut all = Measure { parts: 1, height: 0 };
        let (words, mut from) = (object.words(), 0);
        for _ in 0..object.len() {
            for ty in tys {
                let to = from + self.words(*ty);
                all.include(self.measure(*ty, &words[from..to]));
                from = to;
            }
        }
        all
    }

    fn measure_data(&self, data: &Data, words: &[u64]) -> Measure {
        let tag = if data.tagged { words[0] } else { 0 };
        let mut all = Measure { parts: 1, height: 0 };
        for (from, ty) in &data.ctors[tag as usize].fields {
            all.include(self.measure(*ty, &words[*from..from + self.words(*ty)]));
        }
        all
    }
}
