//! Measures how large a value is.

use verdi_core::{DataStyle, Ty, TyId, Types, Value};

/// A value with more parts is not measured.
const PARTS_MAX: usize = 20_000;

/// The size of a value. Instants and durations do not count, because a search shifts and forgets them.
#[derive(Default)]
pub(super) struct Extent {
    /// The elements of all its collections, and the bytes of a value that is a string.
    pub(super) elements: u64,
    /// The greatest absolute value of its integers.
    pub(super) magnitude: u64,
}

impl Extent {
    /// `None` if the value has too many parts.
    pub(super) fn of(types: &Types, ty: TyId, value: &Value) -> Option<Self> {
        if let Value::Str(text) = value {
            return Some(Self { elements: text.len() as u64, magnitude: 0 });
        }

        let mut extent = Self::default();
        let mut open = vec![(ty, value)];
        for _ in 0..PARTS_MAX {
            let Some((ty, value)) = open.pop() else { return Some(extent) };
            match (types.get(ty), value) {
                (_, Value::Int(number)) => extent.magnitude = extent.magnitude.max(number.unsigned_abs()),
                (Ty::List(item_ty) | Ty::Set(item_ty), Value::List(items) | Value::Set(items)) => {
                    extent.elements += items.len() as u64;
                    open.extend(items.iter().map(|item| (*item_ty, item)));
                }
                (Ty::Map(key_ty, item_ty), Value::Map(entries)) => {
                    extent.elements += entries.len() as u64;
                    open.extend(entries.iter().flat_map(|(key, item)| [(*key_ty, key), (*item_ty, item)]));
                }
                (Ty::Data(id), Value::Data(tag, fields)) => {
                    let data = types.data(*id);
                    if matches!(data.style, DataStyle::Tuple | DataStyle::Named) {
                        let tys = data.ctors[*tag as usize].fields.iter().map(|(_, ty)| *ty);
                        open.extend(tys.zip(fields.iter()));
                    }
                }
                _ => {}
            }
        }
        None
    }
}
