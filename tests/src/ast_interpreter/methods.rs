//! Methods of collections.

use std::collections::{BTreeMap, BTreeSet};

use super::expressions::contains;
use super::value::{Outcome, Value, fault, unsupported};

/// The result of a method that changes nothing.
pub(super) fn method(receiver: Value, name: &str, args: Vec<Value>) -> Outcome {
    match (&receiver, name, args.as_slice()) {
        (Value::Str(text), "len", []) => Ok(Value::Int(text.chars().count() as i64)),
        (Value::Str(text), "is_empty", []) => Ok(Value::Bool(text.is_empty())),
        (Value::List(_) | Value::Set(_) | Value::Map(_), "len", []) => {
            Ok(Value::Int(receiver.elements()?.len() as i64))
        }
        (Value::List(_) | Value::Set(_) | Value::Map(_), "is_empty", []) => {
            Ok(Value::Bool(receiver.elements()?.is_empty()))
        }
        (_, "contains", [one]) => Ok(Value::Bool(contains(&receiver, one)?)),
        (Value::List(list), _, _) => of_list(list, name, &args),
        (Value::Set(set), "subsets", []) => {
            Ok(Value::Set(subsets(set).into_iter().map(Value::Set).collect()))
        }
        (Value::Set(set), "is_subset", [Value::Set(other)]) => Ok(Value::Bool(set.is_subset(other))),
        (Value::Map(map), "get", [key]) => Ok(Value::option(map.get(key).cloned())),
        (Value::Map(map), "get", [key, default]) => Ok(map.get(key).unwrap_or(default).clone()),
        (Value::Map(map), "keys", []) => Ok(Value::Set(map.keys().cloned().collect())),
        (Value::Map(map), "values", []) => Ok(Value::List(map.values().cloned().collect())),
        (Value::Data(option), "or", [default]) => {
            Ok(option.fields.first().map_or(default, |(_, content)| content).clone())
        }
        _ => {
            let mut changed = receiver;
            change(&mut changed, name, args)?;
            Ok(changed)
        }
    }
}

fn of_list(list: &[Value], name: &str, args: &[Value]) -> Outcome {
    let within = |at: i64| usize::try_from(at).unwrap_or(0).min(list.len());
    match (name, args) {
        ("first", []) => Ok(Value::option(list.first().cloned())),
        ("last", []) => Ok(Value::option(list.last().cloned())),
        ("get", [Value::Int(at)]) => {
            Ok(Value::option(usize::try_from(*at).ok().and_then(|at| list.get(at)).cloned()))
        }
        ("slice", [Value::Int(from), Value::Int(to)]) => {
            let range = usize::try_from(*from).ok().zip(usize::try_from(*to).ok());
            let found = range.and_then(|(from, to)| list.get(from..to));
            found.map_or_else(|| fault("an index out of range"), |found| Ok(Value::List(found.to_vec())))
        }
        ("take", [Value::Int(n)]) => Ok(Value::List(list[..within(*n)].to_vec())),
        ("drop", [Value::Int(n)]) => Ok(Value::List(list[within(*n)..].to_vec())),
        ("take_bytes", [Value::Int(max)]) => {
            let mut used = 0;
            let fits = |one: &&Value| {
                used += bytes(one);
                used <= *max
            };
            let fitting = list.iter().take_while(fits).count().max(1);
            Ok(Value::List(list.iter().take(fitting).cloned().collect()))
        }
        ("index_of", [one]) => {
            let found = list.iter().position(|other| other == one);
            Ok(Value::option(found.map(|at| Value::Int(at as i64))))
        }
        ("reverse", []) => Ok(Value::List(list.iter().rev().cloned().collect())),
        ("sorted", []) => {
            let mut sorted = list.to_vec();
            sorted.sort();
            Ok(Value::List(sorted))
        }
        _ => {
            let mut changed = Value::List(list.to_vec());
            change(&mut changed, name, args.to_vec())?;
            Ok(changed)
        }
    }
}

/// About how many bytes a value takes up in a message.
fn bytes(value: &Value) -> i64 {
    match value {
        Value::Int(_) => 8,
        Value::Str(text) => text.len() as i64,
        Value::Tuple(fields) => fields.iter().map(bytes).sum(),
        Value::List(list) => list.iter().map(|one| 1 + bytes(one)).sum(),
        Value::Set(set) => set.iter().map(|one| 1 + bytes(one)).sum(),
        Value::Map(map) => map.iter().map(|(key, value)| 1 + bytes(key) + bytes(value)).sum(),
        Value::Data(data) => data.fields.iter().map(|(_, field)| bytes(field)).sum(),
        Value::State(layers) => layers.iter().flatten().map(|(_, field)| bytes(field)).sum(),
        Value::Bool(_) | Value::Node(_) | Value::Caller(_) | Value::Timer(..) | Value::Function(_) => 0,
    }
}

fn subsets(set: &BTreeSet<Value>) -> Vec<BTreeSet<Value>> {
    set.iter().fold(vec![BTreeSet::new()], |all, one| {
        let with = all.iter().map(|subset| subset.iter().chain([one]).cloned().collect());
        let with: Vec<_> = with.collect();
        [all, with].concat()
    })
}

/// Changes a collection in place.
pub(super) fn change(place: &mut Value, name: &str, args: Vec<Value>) -> Outcome<()> {
    let mut args = args.into_iter();
    match (place, name, args.next(), args.next()) {
        (Value::List(list), "push", Some(one), None) => list.push(one),
        (Value::List(list), "pop", None, None) => drop(list.pop()),
        (Value::List(list), "pop_front", None, None) => drop(list.drain(..list.len().min(1))),
        (Value::List(list), "clear", None, None) => list.clear(),
        (Value::Set(set), "insert", Some(one), None) => drop(set.insert(one)),
        (Value::Set(set), "remove", Some(one), None) => drop(set.remove(&one)),
        (Value::Set(set), "clear", None, None) => set.clear(),
        (Value::Map(map), "insert", Some(key), Some(value)) => drop(map.insert(key, value)),
        (Value::Map(map), "remove", Some(key), None) => drop(map.remove(&key)),
        (Value::Map(map), "clear", None, None) => *map = BTreeMap::new(),
        (place, ..) => return unsupported(format!("{name} on {place:?}")),
    }
    Ok(())
}
