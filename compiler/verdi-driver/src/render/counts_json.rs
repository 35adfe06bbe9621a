//! Counts of worlds and steps in JSON. They may need more than the 64 bits that a number has in a [`Json`] value.

use serde_json::Value as Json;

/// The fields of a report that have counts, and those that lead to them. The user's values are in none of these.
const COUNTS: [&str; 2] = ["distinct", "transitions"];
const PARTS: [&str; 4] = ["checks", "ladder", "properties", "cells"];

/// A count as a number, or as a string of digits if it is too large. [`json_text`] writes a number for both.
pub fn count_json(count: u128) -> Json {
    u64::try_from(count).map_or_else(|_| count.to_string().into(), Json::from)
}

/// The text of a report, in one line.
pub fn json_text(report: &Json) -> String {
    let field = |(name, value): (&String, &Json)| {
        let value = match value {
            Json::String(digits) if COUNTS.contains(&name.as_str()) => digits.clone(),
            _ if PARTS.contains(&name.as_str()) => json_text(value),
            _ => value.to_string(),
        };
        format!("{}:{value}", Json::from(name.as_str()))
    };
    match report {
        Json::Array(items) => format!("[{}]", items.iter().map(json_text).collect::<Vec<_>>().join(",")),
        Json::Object(fields) => format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(",")),
        _ => report.to_string(),
    }
}
