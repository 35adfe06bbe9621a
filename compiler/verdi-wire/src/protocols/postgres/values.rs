//! Values in binary form, as the text that the server would have sent instead.

mod containers;
mod times;

use super::domains::Domains;
use super::frames::Fields;
use crate::protocols::{hex, text_of};
use postgres_protocol::types;
use std::cell::RefCell;
use std::fmt::{Display, LowerExp};
use verdi_lines::quoted;
use verdi_lines::term::Cell;

// The numbers of types, from `pg_type`.
const UNKNOWN: u32 = 0;
const BOOL: u32 = 16;
const BYTEA: u32 = 17;
const NAME: u32 = 19;
const INT8: u32 = 20;
const INT2: u32 = 21;
const INT4: u32 = 23;
const TEXT: u32 = 25;
const OID: u32 = 26;
const TID: u32 = 27;
const XID: u32 = 28;
const CID: u32 = 29;
const POINT: u32 = 600;
const CIDR: u32 = 650;
const FLOAT4: u32 = 700;
const FLOAT8: u32 = 701;
const MACADDR8: u32 = 774;
const MACADDR: u32 = 829;
const INET: u32 = 869;
const BPCHAR: u32 = 1042;
const VARCHAR: u32 = 1043;
const DATE: u32 = 1082;
const TIME: u32 = 1083;
const TIMESTAMP: u32 = 1114;
const TIMESTAMPTZ: u32 = 1184;
const INTERVAL: u32 = 1186;
const TIMETZ: u32 = 1266;
const BIT: u32 = 1560;
const VARBIT: u32 = 1562;
const NUMERIC: u32 = 1700;
const RECORD: u32 = 2249;
const UUID: u32 = 2950;
const PG_LSN: u32 = 3220;
const JSONB: u32 = 3802;
const JSONPATH: u32 = 4072;
const XID8: u32 = 5069;
/// Types from this number on are defined by a database, such as enums and domains.
const FIRST_CUSTOM: u32 = 10_000;

/// Each type of range, its type of multirange, and the type of its bounds.
const RANGES: [(u32, u32, u32); 6] = [
    (3904, 4451, INT4),
    (3906, 4532, NUMERIC),
    (3908, 4533, TIMESTAMP),
    (3910, 4534, TIMESTAMPTZ),
    (3912, 4535, DATE),
    (3926, 4536, INT8),
];

/// Values in more containers are not decoded. Each container can double the length of the text.
const DEPTH_MAX: usize = 8;

/// The most bytes that a warning shows of a value.
const SHOWN_MAX: usize = 16;

#[derive(Clone, Copy)]
struct Context<'d> {
    domains: &'d Domains,
    undecoded: &'d RefCell<Option<String>>,
    /// The number of containers around a value.
    depth: usize,
}

impl Context<'_> {
    fn inside(self) -> Self {
        Self { depth: self.depth + 1, ..self }
    }
}

/// Whether the value at a position is binary. One format stands for all.
pub(super) fn is_binary(formats: &[u16], at: usize) -> bool {
    formats.get(if formats.len() == 1 { 0 } else { at }) == Some(&1)
}

/// Sets `undecoded` to the start of a binary value, or of a part of it, that cannot be decoded.
pub(super) fn cell(
    bytes: Option<&[u8]>,
    is_binary: bool,
    ty: u32,
    domains: &Domains,
    undecoded: &RefCell<Option<String>>,
) -> Cell {
    let bytes = bytes?;
    Some(if is_binary { shown(bytes, ty, Context { domains, undecoded, depth: 0 }) } else { text_of(bytes) })
}

/// A value as it stands in a line.
pub(super) fn literal(cell: &Cell) -> String {
    match cell {
        None => "NULL".to_owned(),
        Some(text) if text.parse::<i64>().is_ok() => text.clone(),
        Some(text) => quoted(text),
    }
}

/// A binary value as text. What cannot be decoded is shown like a `bytea`.
fn shown(bytes: &[u8], ty: u32, context: Context<'_>) -> String {
    binary(bytes, ty, context).unwrap_or_else(|| {
        if context.domains.base(ty) != BYTEA {
            context.undecoded.replace(Some(format!("\\x{}", hex(&bytes[..bytes.len().min(SHOWN_MAX)]))));
        }
        format!("\\x{}", hex(bytes))
    })
}

fn binary(bytes: &[u8], ty: u32, context: Context<'_>) -> Option<String> {
    let ty = context.domains.base(ty);
    if ty == BYTEA || context.depth > DEPTH_MAX {
        return None;
    }
    if let Some(&(range, _, bound)) =
        RANGES.iter().find(|(range, multirange, _)| ty == *range || ty == *multirange)
    {
        let decode = if ty == range { containers::range } else { containers::multirange };
        return decode(bytes, bound, context);
    }

    let mut fields = Fields(bytes);
    Some(match ty {
        BOOL => if types::bool_from_sql(bytes).ok()? { "t" } else { "f" }.to_owned(),
        TEXT | VARCHAR | BPCHAR | NAME => text_of(bytes),
        INT2 => types::int2_from_sql(bytes).ok()?.to_string(),
        INT4 => types::int4_from_sql(bytes).ok()?.to_string(),
        INT8 => types::int8_from_sql(bytes).ok()?.to_string(),
        OID | XID | CID => types::oid_from_sql(bytes).ok()?.to_string(),
        XID8 => types::int8_from_sql(bytes).ok()?.cast_unsigned().to_string(),
        TID => format!("({},{})", fields.long()?, fields.short()?),
        PG_LSN => format!("{:X}/{:X}", fields.long()?, fields.long()?),
        FLOAT4 => float(types::float4_from_sql(bytes).ok()?, f32::DIGITS),
        FLOAT8 => float(types::float8_from_sql(bytes).ok()?, f64::DIGITS),
        NUMERIC => numeric(fields)?,
        POINT => {
            let point = types::point_from_sql(bytes).ok()?;
            format!("({},{})", float(point.x(), f64::DIGITS), float(point.y(), f64::DIGITS))
        }
        DATE => times::date(types::date_from_sql(bytes).ok()?)?,
        TIME => times::time(types::time_from_sql(bytes).ok()?),
        TIMETZ => times::time_with_zone(bytes)?,
        TIMESTAMP => times::timestamp(types::timestamp_from_sql(bytes).ok()?, "")?,
        TIMESTAMPTZ => times::timestamp(types::timestamp_from_sql(bytes).ok()?, "+00")?,
        INTERVAL => times::interval(bytes)?,
        UUID if bytes.len() == 16 => {
            [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex(&bytes[part])).join("-")
        }
        JSONB | JSONPATH => text_of(bytes.strip_prefix(b"\x01")?),
        INET | CIDR => address(bytes, ty)?,
        MACADDR | MACADDR8 => bytes.chunks(1).map(hex).collect::<Vec<_>>().join(":"),
        BIT | VARBIT => {
            let bits = types::varbit_from_sql(bytes).ok()?;
            let digits: String = bits.bytes().iter().map(|byte| format!("{byte:08b}")).collect();
            digits.get(..bits.len())?.to_owned()
        }
        RECORD => containers::record(bytes, context)?,
        UNKNOWN | FIRST_CUSTOM.. => inferred(bytes, ty, context)?,
        _ if containers::is_array(bytes) => containers::array(bytes, context)?,
        _ => printable(bytes)?,
    })
}

/// A value whose type only the database knows, by its layout. An enum is sent as its label.
fn inferred(bytes: &[u8], ty: u32, context: Context<'_>) -> Option<String> {
    if let Some(text) = printable(bytes) {
        return Some(text);
    }
    if containers::is_array(bytes)
        && let Some(array) = containers::array(bytes, context)
    {
        return Some(array);
    }

    let candidates: &[u32] = match (bytes, bytes.len()) {
        ([0 | 1], _) => &[BOOL],
        // It could be an integer, a float, a date or a time.
        (_, 4 | 8) if ty != UNKNOWN => return None,
        (_, 2) => &[INT2],
        (_, 4) => &[INT4],
        ([1, rest @ ..], _) if printable(rest).is_some() => &[JSONB],
        (_, 8) => &[INT8],
        _ => &[RECORD, NUMERIC, UUID],
    };
    candidates
        .iter()
        .find_map(|ty| binary(bytes, *ty, context))
        .or_else(|| containers::range(bytes, ty, context))
}

fn printable(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(bytes).ok()?;
    (!text.contains(|c: char| c.is_control() && !c.is_whitespace())).then(|| text.to_owned())
}

fn address(bytes: &[u8], ty: u32) -> Option<String> {
    let inet = types::inet_from_sql(bytes).ok()?;
    let bits = if inet.addr().is_ipv4() { 32 } else { 128 };
    let is_host = ty == INET && inet.netmask() == bits;
    Some(if is_host { inet.addr().to_string() } else { format!("{}/{}", inet.addr(), inet.netmask()) })
}

/// The server writes an exponent for a number below 0.0001, or with more than `digits` whole digits.
fn float(number: impl Display + LowerExp, digits: u32) -> String {
    if let Some((mantissa, exponent)) = format!("{number:e}").split_once('e')
        && let Ok(exponent) = exponent.parse::<i64>()
        && !(-4..i64::from(digits)).contains(&exponent)
    {
        return format!("{mantissa}e{exponent:+03}");
    }
    number.to_string().replace("inf", "Infinity")
}

/// Its digits are in base 10,000, and `weight` is the exponent of the first.
fn numeric(mut fields: Fields<'_>) -> Option<String> {
    let count = fields.short()?;
    let weight = i32::from(fields.short()?.cast_signed());
    let sign = fields.short()?;
    let scale = usize::from(fields.short()?);
    let digits: Vec<u16> = (0..count).map(|_| fields.short()).collect::<Option<_>>()?;
    let sign = match sign {
        _ if !fields.0.is_empty() => return None,
        0 => "",
        0x4000 => "-",
        0xc000 => return Some("NaN".to_owned()),
        0xd000 => return Some("Infinity".to_owned()),
        0xf000 => return Some("-Infinity".to_owned()),
        _ => return None,
    };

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

    fn decoded(bytes: &[u8], ty: u32) -> String {
        cell(Some(bytes), true, ty, &Domains::default(), &RefCell::default()).unwrap()
    }

    #[test]
    fn a_value_of_an_unknown_domain_is_not_taken_for_an_integer() {
        assert_eq!(decoded(&[0, 0, 0, 1], FIRST_CUSTOM), "\\x00000001");
    }

    #[test]
    fn a_malformed_value_is_shown_in_hexadecimal() {
        let huge_array = [1, 0, INT4, 0x7fff_ffff, 1].map(u32::to_be_bytes).concat();
        for ty in [DATE, TIMESTAMP, NUMERIC, UUID, INET, VARBIT, RECORD, FIRST_CUSTOM] {
            assert_eq!(decoded(&huge_array, ty), format!("\\x{}", hex(&huge_array)), "{ty}");
        }
    }

    #[test]
    fn numbers_read_as_in_text() {
        let numeric = |shorts: &[u16]| {
            decoded(&shorts.iter().flat_map(|it| it.to_be_bytes()).collect::<Vec<_>>(), NUMERIC)
        };
        assert_eq!(numeric(&[3, 1, 0x4000, 2, 1, 2345, 6700]), "-12345.67");
        assert_eq!(numeric(&[1, 0xffff, 0, 3, 50]), "0.005");
        assert_eq!(numeric(&[0, 0, 0, 0]), "0");
        assert_eq!(decoded(&(-10_i32).to_be_bytes(), INT4), "-10");
    }
}
