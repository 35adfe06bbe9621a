//! Values as words, and back.
#![expect(unsafe_code, reason = "conversion walks through the objects of a value")]

use crate::layout::{Data, Kind, deeper};
use crate::object::{Object, text_words};
use crate::shared::Shared;
use verdi_core::{TyId, Value};

impl Shared {
    /// Adds the words of a value to `words`.
    pub(crate) fn push_words(&self, ty: TyId, value: &Value, words: &mut Vec<u64>) {
        match &self.layouts.get(ty).kind {
            Kind::Scalar => words.push(scalar(value)),
            Kind::Str => {
                let (text, mut inside) = (value.as_str(), Vec::new());
                text_words(text, &mut inside);
                words.push(self.heap.intern(text.len(), &inside).word());
            }
            Kind::List(item) => words.push(self.sequence(*item, value.as_list())),
            Kind::Set(item) => words.push(self.sequence(*item, value.as_set())),
            Kind::Map(key, item) => {
                let (entries, mut inside) = (value.as_map(), Vec::new());
                for (known, value) in entries.iter() {
                    self.push_words(*key, known, &mut inside);
                    self.push_words(*item, value, &mut inside);
                }
                words.push(self.heap.intern(entries.len(), &inside).word());
            }
            Kind::Flat(data) => deeper(|| self.push_data(data, value, words)),
            Kind::Boxed(data) => {
                let mut inside = Vec::with_capacity(data.words);
                deeper(|| self.push_data(data, value, &mut inside));
                // SAFETY: `push_data` has made the words from a value, by this layout.
                words.push(unsafe { self.make_box(data, &inside) });
            }
        }
    }

    fn sequence(&self, item: TyId, items: &[Value]) -> u64 {
        let mut inside = Vec::with_capacity(items.len() * self.words(item));
        for value in items {
            self.push_words(item, value, &mut inside);
        }
        self.heap.intern(items.len(), &inside).word()
    }

    fn push_data(&self, data: &Data, value: &Value, words: &mut Vec<u64>) {
        let end = words.len() + data.words;
        if data.tagged {
            words.push(u64::from(value.tag()));
        }
        let ctor = &data.ctors[value.tag() as usize];
        for ((_, ty), field) in ctor.fields.iter().zip(value.fields()) {
            self.push_words(*ty, field, words);
        }
        words.resize(end, 0);
    }

    /// The words of a value.
    pub(crate) fn to_words(&self, ty: TyId, value: &Value) -> Vec<u64> {
        let mut words = Vec::with_capacity(self.words(ty));
        self.push_words(ty, value, &mut words);
        words
    }

    /// The value that has these words.
    ///
    /// # Safety
    /// `words` must be [valid](crate::object) for `ty`.
    pub(crate) unsafe fn to_value(&self, ty: TyId, words: &[u64]) -> Value {
        // SAFETY: the words are valid, and this is called only for types whose values are objects.
        let object = || unsafe { Object::of(words[0]) };
        match &self.layouts.get(ty).kind {
            Kind::Scalar => self.scalar_value(ty, words[0]),
            // SAFETY: it is a string.
            Kind::Str => Value::text(unsafe { object().text() }),
            Kind::List(item) => Value::list(self.values(*item, object())),
            // The elements are in canonical order already.
            Kind::Set(item) => Value::Set(self.values(*item, object()).into()),
            Kind::Map(key, item) => {
                let (object, split) = (object(), self.words(*key));
                let width = split + self.words(*item);
                let entry = |at: usize| {
                    let words = &object.words()[at * width..(at + 1) * width];
                    // SAFETY: these are parts of a valid map.
                    unsafe { (self.to_value(*key, &words[..split]), self.to_value(*item, &words[split..])) }
                };
                Value::Map((0..object.len()).map(entry).collect::<Vec<_>>().into())
            }
            Kind::Flat(data) => deeper(|| self.data_value(data, words)),
            Kind::Boxed(data) => deeper(|| self.data_value(data, object().words())),
        }
    }

    fn values(&self, item: TyId, object: Object) -> Vec<Value> {
        let width = self.words(item);
        // SAFETY: only `to_value` leads here, with valid words, and these are parts of them.
        let value = |at: usize| unsafe { self.to_value(item, &object.words()[at * width..(at + 1) * width]) };
        (0..object.len()).map(value).collect()
    }

    fn data_value(&self, data: &Data, words: &[u64]) -> Value {
        let tag = if data.tagged { words[0] } else { 0 };
        let fields = data.ctors[tag as usize].fields.iter();
        // SAFETY: only `to_value` leads here, with valid words, and these are parts of them.
        let field =
            |(from, ty): &(usize, TyId)| unsafe { self.to_value(*ty, &words[*from..from + self.words(*ty)]) };
        Value::data_from(tag as u32, fields.map(field))
    }

    fn scalar_value(&self, ty: TyId, word: u64) -> Value {
        let special = &self.program.special;
        if ty == special.int {
            Value::Int(word as i64)
        } else if ty == special.bool {
            Value::Bool(word != 0)
        } else if ty == special.node {
            Value::Node(word as u32)
        } else {
            Value::Caller(word as u32)
        }
    }
}

fn scalar(value: &Value) -> u64 {
    match value {
        Value::Bool(b) => u64::from(*b),
        Value::Int(n) => *n as u64,
        Value::Node(n) => u64::from(*n),
        Value::Caller(n) => u64::from(*n),
        Value::Str(_) | Value::List(_) | Value::Set(_) | Value::Map(_) | Value::Data(..) => {
            unreachable!("the layout of {value:?} is no scalar")
        }
    }
}
