//! Arrays, records and ranges.

use super::super::frames::Fields;
use super::{Context, shown};
use fallible_iterator::FallibleIterator;
use postgres_protocol::types::{self, ArrayDimension, Range, RangeBound};

/// The server's limit.
const DIMENSIONS_MAX: u8 = 6;

/// Whether the bytes begin like an array: with its number of dimensions, a flag, and the type of its elements.
pub(super) fn is_array(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, 0, 0..=DIMENSIONS_MAX, 0, 0, 0, 0 | 1, _, _, _, _, ..])
}

pub(super) fn array(bytes: &[u8], context: Context<'_>) -> Option<String> {
    let array = types::array_from_sql(bytes).ok()?;
    let dimensions: Vec<ArrayDimension> = array.dimensions().collect().ok()?;
    let mut values = array.values();
    let mut items = Vec::new();
    while let Some(value) = values.next().ok()? {
        items.push(match value.map(|bytes| shown(bytes, array.element_type(), context.inside())) {
            None => "NULL".to_owned(),
            Some(text) if text.eq_ignore_ascii_case("NULL") => format!("\"{text}\""),
            Some(text) => element(text, "{}", "\\\""),
        });
    }
    if items.is_empty() {
        return Some("{}".to_owned());
    }

    for dimension in dimensions.iter().rev() {
        let rows = items.chunks(usize::try_from(dimension.len).ok()?);
        items = rows.map(|row| format!("{{{}}}", row.join(","))).collect();
    }
    if dimensions.iter().all(|it| it.lower_bound == 1) {
        return items.pop();
    }

    let bounds = |it: &ArrayDimension| {
        format!("[{}:{}]", it.lower_bound, i64::from(it.lower_bound) + i64::from(it.len) - 1)
    };
    Some(format!("{}={}", dimensions.iter().map(bounds).collect::<String>(), items.concat()))
}

pub(super) fn record(bytes: &[u8], context: Context<'_>) -> Option<String> {
    let mut fields = Fields(bytes);
    let mut items = Vec::new();
    for _ in 0..fields.long()? {
        let ty = fields.long()?;
        let item = fields.value()?.map(|bytes| element(shown(bytes, ty, context.inside()), "()", "\"\""));
        items.push(item.unwrap_or_default());
    }
    fields.0.is_empty().then(|| format!("({})", items.join(",")))
}

/// `ty` is the type of the bounds.
pub(super) fn range(bytes: &[u8], ty: u32, context: Context<'_>) -> Option<String> {
    let Range::Nonempty(lower, upper) = types::range_from_sql(bytes).ok()? else {
        return Some("empty".to_owned());
    };
    let open = if matches!(lower, RangeBound::Inclusive(_)) { '[' } else { '(' };
    let close = if matches!(upper, RangeBound::Inclusive(_)) { ']' } else { ')' };
    let text = |bound: RangeBound<Option<&[u8]>>| match bound {
        RangeBound::Inclusive(Some(bytes)) | RangeBound::Exclusive(Some(bytes)) => {
            element(shown(bytes, ty, context.inside()), "()[]", "\"\"")
        }
        _ => String::new(),
    };
    Some(format!("{open}{},{}{close}", text(lower), text(upper)))
}

/// `ty` is the type of the bounds.
pub(super) fn multirange(bytes: &[u8], ty: u32, context: Context<'_>) -> Option<String> {
    let mut fields = Fields(bytes);
    let mut ranges = Vec::new();
    for _ in 0..fields.long()? {
        ranges.push(range(fields.value()??, ty, context)?);
    }
    Some(format!("{{{}}}", ranges.join(",")))
}

/// A text as part of a container, in quotes if it needs them.
fn element(text: String, brackets: &str, escaped_quote: &str) -> String {
    let is_special =
        |sign: char| matches!(sign, '"' | '\\' | ',' | ' ' | '\t'..='\r') || brackets.contains(sign);
    if text.is_empty() || text.contains(is_special) {
        format!("\"{}\"", text.replace('\\', "\\\\").replace('"', escaped_quote))
    } else {
        text
    }
}
