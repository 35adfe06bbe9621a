//! Writes the large collections of a value separately, in parts, so that serializing a large state never needs a second copy of it
//! in memory. A map that shares most of its tree with an earlier one is written as the difference between them, and shares memory
//! with it again after reading.
//!
//! Serde cannot pass a context to the collections. So [`to_bytes`] and [`from_bytes`] put the destination or source of the parts into
//! a thread-local variable, where the collections find it.

use super::Data;
use super::bounded::{Elements, Entries};
use imbl::ordmap::DiffItem;
use imbl::{OrdMap, Vector};
use serde::de::{DeserializeOwned, Error as _};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::any::Any;
use std::cell::RefCell;
use std::io::{Error, ErrorKind, Result};

/// Collections with fewer elements are written in place.
const LARGE: usize = 512;

/// The number of elements in a part.
const TOGETHER: usize = 256;

/// The number of earlier collections that are tried to find a similar one.
const LOOK_BACK: usize = 4;

/// The destination of parts.
pub(crate) trait Parts {
    fn write(&mut self, part: &[u8]) -> Result<()>;
}

/// The source of parts, in the order in which they were written.
pub(crate) trait PartsRead {
    fn read(&mut self, part: &mut Vec<u8>) -> Result<()>;
}

thread_local! {
    static WRITER: RefCell<Option<Writer>> = const { RefCell::new(None) };
    static READER: RefCell<Option<Reader>> = const { RefCell::new(None) };
}

/// Writes the large collections of a value into parts, and returns the rest of the value.
pub(crate) fn to_bytes<T: Serialize>(value: &T, parts: Box<dyn Parts>) -> Result<Vec<u8>> {
    WRITER.set(Some(Writer { parts, seen: Vec::new(), part: Vec::new(), error: None }));
    let rest = postcard::to_vec(value);
    let error = WRITER.take().and_then(|writer| writer.error);
    rest.map_err(|wrong| error.unwrap_or_else(|| Error::other(wrong)))
}

/// Reads what [`to_bytes`] has written.
pub(crate) fn from_bytes<T: DeserializeOwned>(rest: &[u8], parts: Box<dyn PartsRead>) -> Result<T> {
    READER.set(Some(Reader { parts, seen: Vec::new(), part: Vec::new(), error: None }));
    let value = postcard::from_bytes_exact(rest);
    let error = READER.take().and_then(|reader| reader.error);
    value.map_err(|_| error.unwrap_or_else(|| ErrorKind::InvalidData.into()))
}

/// What is written in the place of a collection.
#[derive(Serialize, Deserialize)]
pub(crate) enum Form<T> {
    Here(T),
    Apart(Apart),
}

/// A collection that is written in parts: its differences from an earlier one (by its position), or all of it.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Apart {
    pub(crate) like: Option<u32>,
    pub(crate) removed: u64,
    pub(crate) added: u64,
}

/// A collection that can be written apart.
pub(super) trait WriteApart: Serialize {
    fn size(&self) -> usize;
    fn write(&self, writer: &mut Writer) -> Result<Apart>;
}

/// A collection that can be read from where it was written apart.
pub(super) trait ReadApart: Sized {
    /// The collection where it is written in place.
    type InPlace: DeserializeOwned;

    fn collect(elements: Self::InPlace) -> Self;
    fn read(apart: Apart, reader: &mut Reader) -> Result<Self>;
}

pub(super) fn serialize<C: WriteApart, S: Serializer>(
    value: &C,
    to: S,
) -> std::result::Result<S::Ok, S::Error> {
    // Without a writer, what is inside a part is written in place.
    let Some(mut writer) = WRITER.take() else { return value.serialize(to) };
    let form =
        if value.size() < LARGE { Ok(Form::Here(value)) } else { value.write(&mut writer).map(Form::Apart) };
    let form = form.map_err(|error| writer.error = Some(error));
    WRITER.set(Some(writer));
    form.map_err(|()| S::Error::custom("a part cannot be written"))?.serialize(to)
}

pub(super) fn deserialize<'de, C: ReadApart, D: Deserializer<'de>>(
    from: D,
) -> std::result::Result<C, D::Error> {
    if READER.with_borrow(Option::is_none) {
        return C::InPlace::deserialize(from).map(C::collect);
    }
    let apart = match Form::deserialize(from)? {
        Form::Here(value) => return Ok(C::collect(value)),
        Form::Apart(apart) => apart,
    };
    let Some(mut reader) = READER.take() else { return Err(D::Error::custom("no parts to read")) };
    let value = C::read(apart, &mut reader).map_err(|error| reader.error = Some(error));
    READER.set(Some(reader));
    value.map_err(|()| D::Error::custom("a part cannot be read"))
}

pub(super) struct Writer {
    parts: Box<dyn Parts>,
    /// Copies of the collections so far, which share their memory.
    seen: Vec<Box<dyn Any>>,
    part: Vec<u8>,
    error: Option<Error>,
}

impl Writer {
    fn elements<T: Serialize>(&mut self, mut elements: impl Iterator<Item = T>) -> Result<()> {
        loop {
            let some: Vec<T> = elements.by_ref().take(TOGETHER).collect();
            if some.is_empty() {
                return Ok(());
            }
            self.part.clear();
            postcard::to_extend(&some, &mut self.part).map_err(Error::other)?;
            self.parts.write(&self.part)?;
        }
    }

    /// The last collections of a type.
    fn last<C: Clone + 'static>(&self) -> Vec<(u32, C)> {
        let seen = self.seen.iter().enumerate().rev();
        let same_type = seen.filter_map(|(at, any)| Some((at as u32, any.downcast_ref::<C>()?.clone())));
        same_type.take(LOOK_BACK).collect()
    }
}

pub(super) struct Reader {
    parts: Box<dyn PartsRead>,
    seen: Vec<Box<dyn Any>>,
    part: Vec<u8>,
    error: Option<Error>,
}

impl Reader {
    fn elements<T: DeserializeOwned>(&mut self, count: u64, mut each: impl FnMut(T)) -> Result<()> {
        let mut read = 0;
        while read < count {
            self.parts.read(&mut self.part)?;
            let Elements::<T>(some) = postcard::from_bytes(&self.part).map_err(|_| ErrorKind::InvalidData)?;
            if some.is_empty() || some.len() > TOGETHER {
                return Err(ErrorKind::InvalidData.into());
            }
            read += some.len() as u64;
            some.into_iter().for_each(&mut each);
        }
        Ok(())
    }

    fn like<C: Clone + Default + 'static>(&self, apart: Apart) -> Result<C> {
        let Some(at) = apart.like else { return Ok(C::default()) };
        let before = self.seen.get(at as usize).and_then(|any| any.downcast_ref::<C>());
        before.cloned().ok_or_else(|| ErrorKind::InvalidData.into())
    }
}

impl<K: Data + Serialize, V: Data + Serialize> WriteApart for OrdMap<K, V> {
    fn size(&self) -> usize {
        self.len()
    }

    fn write(&self, writer: &mut Writer) -> Result<Apart> {
        let last = writer.last::<Self>();
        let similar = last.iter().find_map(|(at, before)| Some((*at, changes(before, self)?)));
        let apart = if let Some((like, (removed, added))) = similar {
            let apart = Apart { like: Some(like), removed: removed.len() as u64, added: added.len() as u64 };
            writer.elements(removed.into_iter())?;
            writer.elements(added.into_iter())?;
            apart
        } else {
            writer.elements(self.iter())?;
            Apart { like: None, removed: 0, added: self.len() as u64 }
        };
        writer.seen.push(Box::new(self.clone()));
        Ok(apart)
    }
}

type Changes<'a, K, V> = (Vec<&'a K>, Vec<(&'a K, &'a V)>);

/// The differences between two maps, if they are few. Parts that the maps share are skipped.
fn changes<'a, K: Data, V: Data>(
    before: &'a OrdMap<K, V>,
    now: &'a OrdMap<K, V>,
) -> Option<Changes<'a, K, V>> {
    let (mut removed, mut added) = (Vec::new(), Vec::new());
    for change in before.diff(now) {
        match change {
            DiffItem::Remove(key, _) => removed.push(key),
            DiffItem::Add(key, value) | DiffItem::Update { new: (key, value), .. } => {
                added.push((key, value))
            }
        }
        if removed.len() + added.len() > now.len() / 4 {
            return None;
        }
    }
    Some((removed, added))
}

impl<K: Data + DeserializeOwned, V: Data + DeserializeOwned> ReadApart for OrdMap<K, V> {
    type InPlace = Entries<K, V>;

    fn collect(Entries(entries): Entries<K, V>) -> Self {
        entries.into()
    }

    fn read(apart: Apart, reader: &mut Reader) -> Result<Self> {
        let mut map: Self = reader.like(apart)?;
        reader.elements(apart.removed, |key: K| drop(map.remove(&key)))?;
        reader.elements(apart.added, |(key, value)| drop(map.insert(key, value)))?;
        reader.seen.push(Box::new(map.clone()));
        Ok(map)
    }
}

impl<T: Data + Serialize> WriteApart for Vector<T> {
    fn size(&self) -> usize {
        self.len()
    }

    fn write(&self, writer: &mut Writer) -> Result<Apart> {
        if let Some((like, _)) = writer.last::<Self>().into_iter().find(|(_, before)| before.ptr_eq(self)) {
            return Ok(Apart { like: Some(like), removed: 0, added: 0 });
        }
        writer.elements(self.iter())?;
        writer.seen.push(Box::new(self.clone()));
        Ok(Apart { like: None, removed: 0, added: self.len() as u64 })
    }
}

impl<T: Data + DeserializeOwned> ReadApart for Vector<T> {
    type InPlace = Elements<T>;

    fn collect(Elements(elements): Elements<T>) -> Self {
        elements.into()
    }

    fn read(apart: Apart, reader: &mut Reader) -> Result<Self> {
        let mut list: Self = reader.like(apart)?;
        if apart.like.is_none() {
            reader.elements(apart.added, |element| list.push_back(element))?;
            reader.seen.push(Box::new(list.clone()));
        }
        Ok(list)
    }
}
