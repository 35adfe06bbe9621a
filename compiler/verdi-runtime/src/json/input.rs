//! Reads the JSON of an input from a client.

use crate::Process;
use serde_json::{Error, Value, json};

/// A client may be older than the fields of a constructor. If all of them have defaults, its name is enough.
pub(crate) fn read_input<P: Process>(text: &[u8]) -> Result<P::Input, Error> {
    serde_json::from_slice(text).or_else(|error| {
        let Ok(mut value) = serde_json::from_slice(text) else { return Err(error) };
        add_braces(&mut value, &|name| P::DEFAULTS.iter().any(|default| default.constructor == name));
        serde_json::from_value(value).map_err(|_| error)
    })
}

/// Turns each `"Name"` of a constructor with defaults into `{"Name": {}}`. A string that is mistaken for a
/// constructor then has the wrong type, so it is never read as another value.
fn add_braces(value: &mut Value, has_defaults: &dyn Fn(&str) -> bool) {
    match value {
        Value::String(name) if has_defaults(name) => *value = json!({ name.as_str(): {} }),
        Value::Array(elements) => elements.iter_mut().for_each(|it| add_braces(it, has_defaults)),
        Value::Object(fields) => fields.values_mut().for_each(|it| add_braces(it, has_defaults)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stands_for_a_constructor_with_its_defaults() {
        let mut request = json!({"Request": {"input": "Count", "tags": ["Count", "Open"]}});
        add_braces(&mut request, &|name| name == "Count");
        assert_eq!(request, json!({"Request": {"input": {"Count": {}}, "tags": [{"Count": {}}, "Open"]}}));
    }
}
