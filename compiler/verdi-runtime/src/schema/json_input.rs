//! Reads the JSON of an input from a client, which may be older than the fields of a constructor.

use super::{Form, Type, reflection};
use serde::de::DeserializeOwned;
use serde_json::{Error, Value, json};

/// If all fields of a constructor have defaults, its name is enough.
pub(crate) fn read_input<Input: DeserializeOwned>(text: &[u8]) -> Result<Input, Error> {
    serde_json::from_slice(text).or_else(|error| {
        let (Ok(mut value), Some(ty)) = (serde_json::from_slice(text), reflection::type_of::<Input>()) else {
            return Err(error);
        };
        add_braces(&mut value, &[&ty]);
        serde_json::from_value(value).map_err(|_| error)
    })
}

/// Turns each `"Name"` of a constructor with fields into `{"Name": {}}`. `path` leads to the value's type.
fn add_braces(value: &mut Value, path: &[&Type]) {
    let Some(&ty) = path.last() else { return };
    let descend = |value: &mut Value, part: Option<&Type>| {
        if let Some(part) = part {
            add_braces(value, &[path, &[part]].concat());
        }
    };

    match (&ty.form, value) {
        (Form::Ancestor(levels), value) => add_braces(value, &path[..path.len() - levels]),
        (Form::Option, value) => descend(value, ty.parts.first()),
        (Form::Enum, value @ Value::String(_)) => {
            let constructor = value.as_str().and_then(|name| ty.part(name));
            if let Some(constructor) = constructor.filter(|it| !it.parts.is_empty()) {
                *value = json!({ constructor.label.as_str(): {} });
            }
        }
        (Form::Enum | Form::Record(_), Value::Object(parts)) => {
            parts.iter_mut().for_each(|(label, part)| descend(part, ty.part(label)));
        }
        (Form::Map, Value::Object(entries)) => {
            let Some(entry) = ty.parts.first() else { return };
            let path = [path, &[entry], &Vec::from_iter(entry.parts.get(1))].concat();
            entries.values_mut().for_each(|value| add_braces(value, &path));
        }
        (Form::List | Form::Set | Form::Map | Form::Tuple, Value::Array(elements)) => {
            let types = ty.parts.iter().cycle();
            elements.iter_mut().zip(types).for_each(|(element, ty)| descend(element, Some(ty)));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Debug, PartialEq, Deserialize)]
    enum Input {
        Count {
            #[serde(default)]
            min: i64,
        },
        Batch {
            name: String,
            all: Vec<Option<Input>>,
        },
    }

    #[test]
    fn a_name_stands_for_a_constructor_with_its_defaults() {
        let count = || Input::Count { min: 0 };
        assert_eq!(read_input::<Input>(br#""Count""#).unwrap(), count());
        assert!(read_input::<Input>(br#""Batch""#).is_err());

        let batch = read_input::<Input>(br#"{"Batch": {"name": "Count", "all": ["Count", null]}}"#);
        assert_eq!(batch.unwrap(), Input::Batch { name: "Count".into(), all: vec![Some(count()), None] });
    }
}
