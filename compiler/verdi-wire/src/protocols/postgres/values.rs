//! Values in binary form, as the text that the server would have sent instead.

use super::frames::Fields;
use crate::lines::quoted;
use crate::protocols::{hex, text_of};
use crate::term::Cell;
use fallible_iterator::FallibleIterator;
use postgres_protocol::types;

// The numbers of types, from `pg_type`.
const UNKNOWN: u32 = 0;
const BOOL: u32 = 16;
const BYTEA: u32 = 17;
const INT8: u32 = 20;
const INT2: u32 = 21;
const INT4: u32 = 23;
const FLOAT4: u32 = 700;
const FLOAT8: u32 = 701;
const NUMERIC: u32 = 1700;
const UUID: u32 = 2950;
const JSONB: u32 = 3802;
/// `bool[]`, `int2[]`, `int4[]`, `text[]`, `varchar[]`, `int8[]` and `uuid[]`.
const ARRAYS: [u32; 7] = [1000, 1005, 1007, 1009, 1015, 1016, 2951];

/// Whether the value at a position is binary. One format stands for all.
pub(super) fn is_binary(formats: &[u16], at: usize) -> bool {
    formats.get(if formats.len() == 1 { 0 } else { at }) == Some(&1)
}

pub(super) fn cell(bytes: Option<&[u8]>, is_binary: bool, ty: u32) -> Cell {
    let bytes = bytes?;
    Some(if is_binary {
        binary(bytes, ty).unwrap_or_else(|| format!("\\x{}", hex(bytes)))
    } else {
        text_of(bytes)
    })
}

/// A value as it stands in a line.
pub(super) fn literal(cell: &Cell) -> String {
    match cell {
        None => "NULL".to_owned(),
        Some(text) if text.parse::<i64>().is_ok() => text.clone(),
        Some(text) => quoted(text),
    }
}

fn binary(bytes: &[u8], ty: u32) -> Option<String> {
    let text = |bytes| {
        str::from_utf8(bytes)
            .ok()
            .filter(|text| !text.contains(|c: char| c.is_control() && !c.is_whitespace()))
    };
    Some(match (ty, bytes.len()) {
        (BOOL, _) => if types::bool_from_sql(bytes).ok()? { "t" } else { "f" }.to_owned(),
        (UNKNOWN, _) if text(bytes).is_some() => text(bytes)?.to_owned(),
        (INT2, _) | (UNKNOWN, 2) => types::int2_from_sql(bytes).ok()?.to_string(),
        (INT4, _) | (UNKNOWN, 4) => types::int4_from_sql(bytes).ok()?.to_string(),
        (INT8, _) | (UNKNOWN, 8) => types::int8_from_sql(bytes).ok()?.to_string(),
        (FLOAT4, _) => types::float4_from_sql(bytes).ok()?.to_string(),
        (FLOAT8, _) => types::float8_from_sql(bytes).ok()?.to_string(),
        (NUMERIC, _) => numeric(Fields(bytes))?,
        (UUID, 16) => [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex(&bytes[part])).join("-"),
        (JSONB, 1..) => text(&bytes[1..])?.to_owned(),
        (BYTEA, _) => return None,
        _ if ARRAYS.contains(&ty) => {
            let array =
                types::array_from_sql(bytes).ok().filter(|array| !ARRAYS.contains(&array.element_type()))?;
            let element =
                |bytes| Ok(cell(bytes, true, array.element_type()).unwrap_or_else(|| "NULL".to_owned()));
            format!("{{{}}}", array.values().map(element).collect::<Vec<_>>().ok()?.join(","))
        }
        _ => text(bytes)?.to_owned(),
    })
}

/// Its digits are in base 10,000, and `weight` is the exponent of the first.
fn numeric(mut fields: Fields<'_>) -> Option<String> {
    let (count, weight) = (fields.short()?, i32::from(fields.short()?.cast_signed()));
    let sign = match fields.short()? {
        0 => "",
        0x4000 => "-",
        _ => return None,
    };
    let scale = usize::from(fields.short()?);
    let digits: Vec<u16> = (0..count).map(|_| fields.short()).collect::<Option<_>>()?;
    let group = |exponent: i32| {
        let digit = usize::try_from(weight - exponent).ok().and_then(|at| digits.get(at));
        format!("{:04}", digit.unwrap_or(&0))
    };
    let whole: String = (0..=weight.max(0)).rev().map(group).collect();
    let fraction: String = (1..=scale.div_ceil(4) as i32).map(|place| group(-place)).collect();
    let point = if scale > 0 { "." } else { "" };
    Some(format!("{sign}{:0>1}{point}{}", whole.trim_start_matches('0'), &fraction[..scale]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_read_as_in_text() {
        let numeric = |shorts: &[u16]| {
            binary(&shorts.iter().flat_map(|it| it.to_be_bytes()).collect::<Vec<_>>(), NUMERIC).unwrap()
        };
        assert_eq!(numeric(&[3, 1, 0x4000, 2, 1, 2345, 6700]), "-12345.67");
        assert_eq!(numeric(&[1, 0xffff, 0, 3, 50]), "0.005");
        assert_eq!(numeric(&[0, 0, 0, 0]), "0");
        assert_eq!(binary(&(-10_i32).to_be_bytes(), INT4).unwrap(), "-10");
    }
}
