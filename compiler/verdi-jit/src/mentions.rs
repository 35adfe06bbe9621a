//! Where values mention nodes, for symmetry reduction.
//!
//! A value is written as an [`Encoding`] in which all nodes of a group have the same name. The *place* of such a node is its position in
//! that encoding. Together, the encoding and the places of each node determine the value.
#![expect(unsafe_code, reason = "the writer walks through the objects of a value")]

use crate::layout::{Data, Kind, deeper};
use crate::object::Object;
use crate::shared::Shared;
use verdi_core::TyId;
use verdi_machine::{Encoding, Mentions, hash_words};

/// Writes values, and notes where they mention interchangeable nodes.
pub(crate) struct MentionWriter<'a> {
    shared: &'a Shared,
    /// By node: the number of its group, if it is interchangeable with others.
    groups: &'a [Option<u32>],
    encoding: Encoding,
    /// By node: the sum of the hashes of its places; 0 if there are none.
    places: Vec<u64>,
    ties: Vec<Mentions>,
}

impl<'a> MentionWriter<'a> {
    pub(crate) fn new(shared: &'a Shared, groups: &'a [Option<u32>]) -> Self {
        Self {
            shared,
            groups,
            encoding: Encoding::default(),
            places: vec![0; groups.len()],
            ties: Vec::new(),
        }
    }

    pub(crate) fn finish(self) -> Mentions {
        Mentions { rest: self.encoding.hash(), places: self.places, ties: self.ties }
    }

    /// Writes a fixed number of words that are no value.
    pub(crate) fn words(&mut self, words: &[u64]) {
        self.encoding.push(words);
    }

    /// Writes a value.
    ///
    /// # Safety
    /// `words` must be [valid](crate::object) for `ty`.
    pub(crate) unsafe fn value(&mut self, ty: TyId, words: &[u64]) {
        let layouts = &self.shared.layouts;
        // SAFETY: the words are valid, and `object` is called only for types whose values are objects.
        let (layout, object) = (layouts.get(ty), || unsafe { Object::of(words[0]) });
        match &layout.kind {
            Kind::Scalar if layout.has_node => self.node(words[0]),
            Kind::Scalar => self.encoding.push(words),
            Kind::Str => {
                self.encoding.push(&[object().len() as u64]);
                self.encoding.push(object().words());
            }
            Kind::Set(item) if layout.has_node => self.unordered(&[*item], object()),
            Kind::Map(key, value) if layouts.get(*key).has_node => self.unordered(&[*key, *value], object()),
            Kind::List(item) | Kind::Set(item) => self.ordered(&[*item], object()),
            Kind::Map(key, value) => self.ordered(&[*key, *value], object()),
            Kind::Flat(data) => self.fields(data, words),
            Kind::Boxed(data) => deeper(|| self.fields(data, object().words())),
        }
    }

    fn node(&mut self, node: u64) {
        let Some(group) = self.groups[node as usize] else { return self.encoding.push(&[0, node]) };
        let place = &mut self.places[node as usize];
        *place = place.wrapping_add(hash_words([self.encoding.position()]));
        self.encoding.push(&[1, group.into()]);
    }

    fn fields(&mut self, data: &Data, words: &[u64]) {
        let tag = if data.tagged { words[0] } else { 0 };
        self.encoding.push(&[tag]);
        for (from, ty) in &data.ctors[tag as usize].fields {
            // SAFETY: only `value` leads here, with valid words, and these are parts of them.
            unsafe { self.value(*ty, &words[*from..from + self.shared.words(*ty)]) };
        }
    }

    /// The elements of a collection. Each consists of values of these types.
    fn elements(&self, tys: &[TyId], object: Object) -> impl Iterator<Item = &'a [u64]> + use<'a> {
        object.words().chunks(tys.iter().map(|ty| self.shared.words(*ty)).sum::<usize>().max(1))
    }

    fn element(&mut self, tys: &[TyId], mut words: &[u64]) {
        for ty in tys {
            let (value, rest) = words.split_at(self.shared.words(*ty));
            // SAFETY: only `value` leads here, with valid words, and these are parts of them.
            unsafe { self.value(*ty, value) };
            words = rest;
        }
    }

    /// Writes a collection whose order does not depend on the names of nodes.
    fn ordered(&mut self, tys: &[TyId], object: Object) {
        self.encoding.push(&[object.len() as u64]);
        self.elements(tys, object).for_each(|element| self.element(tys, element));
    }

    /// Writes a set or a map whose order does: the hashes of its elements, sorted. Elements whose keys mention interchangeable nodes may have
    /// equal hashes. Places then do not tell which nodes belong together, so such an element is also kept as a tie.
    fn unordered(&mut self, tys: &[TyId], object: Object) {
        let (position, mut hashes) = (self.encoding.position(), Vec::with_capacity(object.len()));
        for element in self.elements(tys, object) {
            let mut writer = Self::new(self.shared, self.groups);
            let (key, value) = element.split_at(self.shared.words(tys[0]));
            // SAFETY: only `value` leads here, with valid words, and these are parts of them.
            unsafe { writer.value(tys[0], key) };
            let has_plain_key = writer.places.iter().all(|place| *place == 0);
            writer.element(&tys[1..], value);
            let inner = writer.finish();
            hashes.push(inner.rest);
            for (sum, place) in self.places.iter_mut().zip(&inner.places).filter(|(_, place)| **place != 0) {
                *sum = sum.wrapping_add(hash_words([position, inner.rest, *place]));
            }
            let has_several = inner.places.iter().filter(|place| **place != 0).count() > 1;
            if !has_plain_key && has_several || !inner.ties.is_empty() {
                self.ties.push(Mentions { rest: hash_words([position, inner.rest]), ..inner });
            }
        }
        hashes.sort_unstable();
        self.encoding.push(&[object.len() as u64]);
        self.encoding.push(&hashes);
    }
}
