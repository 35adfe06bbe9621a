//! Finds the inputs that bring back a number which the system has given out, such as that of a lease.
//!
//! Types do not tell such a number from others. So it is recognized by the name of its field, as in
//! `output Granted(lease: int)` and `input Revoke(lease: int)`.

use super::{Form, Type, reflection};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeSet;

/// The names of the fields in which outputs have integers.
#[derive(Default)]
pub(crate) struct IssuedNumbers(BTreeSet<String>);

impl IssuedNumbers {
    pub(crate) fn of<Output: DeserializeOwned>() -> Self {
        let mut numbers = Self::default();
        if let Some(output) = reflection::type_of::<Output>() {
            numbers.collect(&output);
        }
        numbers
    }

    fn collect(&mut self, ty: &Type) {
        if has_integers(ty) && !ty.label.is_empty() {
            self.0.insert(ty.label.clone());
        }
        ty.parts.iter().for_each(|part| self.collect(part));
    }

    /// The name of such a field that an input has a number in.
    pub(crate) fn field_in(&self, input: &impl Serialize) -> Option<&str> {
        self.find(&serde_json::to_value(input).ok()?, None)
    }

    /// `around` is the innermost field around the value, if it is one of these.
    fn find<'a>(&'a self, value: &Value, around: Option<&'a str>) -> Option<&'a str> {
        match value {
            Value::Number(_) => around,
            Value::Array(elements) => elements.iter().find_map(|element| self.find(element, around)),
            Value::Object(fields) => {
                fields.iter().find_map(|(name, field)| self.find(field, self.0.get(name).map(String::as_str)))
            }
            _ => None,
        }
    }
}

fn has_integers(ty: &Type) -> bool {
    match ty.form {
        Form::Int => true,
        Form::Option | Form::List | Form::Set | Form::Tuple => ty.parts.iter().any(has_integers),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Duration;
    use serde::Deserialize;
    use serde_json::json;

    #[derive(Deserialize)]
    #[expect(dead_code, reason = "only the type is read")]
    enum Output {
        Granted { lease: Option<i64>, ttl: Duration },
        Found { value: String },
    }

    #[test]
    fn only_the_integers_of_outputs_are_found_in_inputs() {
        let numbers = IssuedNumbers::of::<Output>();
        for (input, field) in [
            (json!({ "Revoke": { "lease": 1 } }), Some("lease")),
            (json!({ "Batch": { "all": [{ "Revoke": { "lease": [1] } }] } }), Some("lease")),
            (json!({ "Put": { "key": "lease", "value": 1, "lease": null } }), None),
            (json!({ "Grant": { "ttl": 1 } }), None),
        ] {
            assert_eq!(numbers.field_in(&input), field, "{input}");
        }
    }
}
