//! Where values mention nodes, for symmetry reduction.

use crate::layout::{Data, Kind, deeper};
use crate::object::Object;
use crate::shared::Shared;
use verdi_core::TyId;
use verdi_machine::{Mentions, splitmix64};

/// The places in a value at which interchangeable nodes are mentioned.
pub(crate) struct Places<'a> {
    /// By node: the number of its group, if it is interchangeable with others.
    groups: &'a [Option<u32>],
    /// By node: the sum of the hashes of its places; 0 if there are none.
    sums: Vec<u64>,
    ties: Vec<Mentions>,
}

impl<'a> Places<'a> {
    pub(crate) fn new(groups: &'a [Option<u32>]) -> Self {
        Self { groups, sums: vec![0; groups.len()], ties: Vec::new() }
    }

    /// These places, in a value with this hash.
    pub(crate) fn into_mentions(self, rest: u64) -> Mentions {
        Mentions { rest, places: self.sums, ties: self.ties }
    }
}

/// Combines two hashes. The order matters.
pub(crate) fn join(hash: u64, next: u64) -> u64 {
    splitmix64(hash.rotate_left(17) ^ next)
}

impl Shared {
    /// The hash of a value in which interchangeable nodes have the same name. Adds the places of these nodes, which begin with `place`.
    /// Together, the hash and the places determine the value up to a renaming.
    pub(crate) fn mentions(&self, ty: TyId, words: &[u64], place: u64, places: &mut Places<'_>) -> u64 {
        let layout = self.layouts.get(ty);
        if !layout.has_node {
            return self.hash_of(ty, words);
        }
        match &layout.kind {
            Kind::Scalar | Kind::Str => {
                let node = words[0] as usize;
                let Some(group) = places.groups[node] else { return join(1, words[0]) };
                places.sums[node] = places.sums[node].wrapping_add(splitmix64(place));
                join(2, group.into())
            }
            Kind::List(item) => {
                let list = Object::of(words[0]);
                let elements = list.words().chunks(self.words(*item).max(1));
                elements.zip(0..).fold(list.len() as u64, |hash, (element, at)| {
                    join(hash, self.mentions(*item, element, join(place, at), places))
                })
            }
            Kind::Set(item) => self.mentions_of_entries(*item, None, words[0], place, places),
            Kind::Map(key, value) => self.mentions_of_entries(*key, Some(*value), words[0], place, places),
            Kind::Flat(data) => self.mentions_of_fields(data, words, place, places),
            Kind::Boxed(data) => {
                deeper(|| self.mentions_of_fields(data, Object::of(words[0]).words(), place, places))
            }
        }
    }

    /// The hash of a value, wherever its parts lie in memory.
    fn hash_of(&self, ty: TyId, words: &[u64]) -> u64 {
        let all = |ty: TyId, words: &[u64], first: u64| {
            let values = words.chunks(self.words(ty).max(1));
            values.fold(first, |hash, value| join(hash, self.hash_of(ty, value)))
        };
        let fields = |data: &Data, words: &[u64]| {
            let tag = if data.tagged { words[0] } else { 0 };
            let fields = data.ctors[tag as usize].fields.iter();
            fields.fold(tag, |hash, (from, ty)| {
                join(hash, self.hash_of(*ty, &words[*from..from + self.words(*ty)]))
            })
        };
        match &self.layouts.get(ty).kind {
            Kind::Scalar => words[0],
            Kind::Str => Object::of(words[0]).words().iter().fold(1, |hash, word| join(hash, *word)),
            Kind::List(item) | Kind::Set(item) => {
                let object = Object::of(words[0]);
                all(*item, object.words(), object.len() as u64)
            }
            Kind::Map(key, value) => {
                let (object, split) = (Object::of(words[0]), self.words(*key));
                let entries = object.words().chunks((split + self.words(*value)).max(1));
                entries.fold(object.len() as u64, |hash, entry| {
                    join(
                        join(hash, self.hash_of(*key, &entry[..split])),
                        self.hash_of(*value, &entry[split..]),
                    )
                })
            }
            Kind::Flat(data) => fields(data, words),
            Kind::Boxed(data) => deeper(|| fields(data, Object::of(words[0]).words())),
        }
    }

    fn mentions_of_fields(&self, data: &Data, words: &[u64], place: u64, places: &mut Places<'_>) -> u64 {
        let tag = if data.tagged { words[0] } else { 0 };
        let fields = &data.ctors[tag as usize].fields;
        fields.iter().fold(tag, |hash, (from, ty)| {
            let words = &words[*from..from + self.words(*ty)];
            join(hash, self.mentions(*ty, words, join(place, *from as u64), places))
        })
    }

    /// The mentions in a set, or in a map with these types of keys and values. The order of their elements depends on the names of nodes.
    fn mentions_of_entries(
        &self,
        key: TyId,
        value: Option<TyId>,
        word: u64,
        place: u64,
        places: &mut Places<'_>,
    ) -> u64 {
        let object = Object::of(word);
        let key_words = self.words(key);
        let width = key_words + value.map_or(0, |value| self.words(value));
        let mut sum = object.len() as u64;
        for entry in object.words().chunks(width.max(1)) {
            let mut inner = Places::new(places.groups);
            let mut hash = self.mentions(key, &entry[..key_words], 0, &mut inner);
            let has_plain_key = inner.sums.iter().all(|sum| *sum == 0);
            if let Some(value) = value {
                hash = join(hash, self.mentions(value, &entry[key_words..], 1, &mut inner));
            }
            sum = sum.wrapping_add(splitmix64(hash));
            let place = join(place, hash);
            for (sum, inner) in places.sums.iter_mut().zip(&inner.sums).filter(|(_, inner)| **inner != 0) {
                *sum = sum.wrapping_add(join(place, *inner));
            }
            let has_several = inner.sums.iter().filter(|sum| **sum != 0).count() > 1;
            if !has_plain_key && has_several || !inner.ties.is_empty() {
                places.ties.push(inner.into_mentions(place));
            }
        }
        sum
    }
}
