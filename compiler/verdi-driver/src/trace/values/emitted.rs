//! Values in the JSON format of emitted programs: that of `serde`, with names for nodes and lists of pairs for maps.

use serde_json::{Map, Value as Json, json};
use verdi_core::{Ctor, Data, DataStyle, HIDDEN, Micros, PROCESS, Program, Ty, TyId, Value};

/// The representation of a data type.
enum Form {
    /// `null`, or the value in the `Some`.
    Option,
    Tuple,
    /// An object with the fields.
    Record,
    /// The name of the constructor, with an object if it has fields.
    Variants,
}

fn form(program: &Program, ty: TyId, data: &Data) -> Form {
    let special = &program.special;
    let is_union = [special.message, special.input, special.output, special.timer].contains(&ty);
    match data.ctors.as_slice() {
        _ if data.style == DataStyle::Tuple => Form::Tuple,
        [none, some]
            if none.name == "None"
                && some.name == "Some"
                && some.fields.iter().all(|(l, _)| l.is_empty()) =>
        {
            Form::Option
        }
        [_] if !is_union => Form::Record,
        _ => Form::Variants,
    }
}

/// The key under which a script has the model's state of an `extern` machine. The program has the user's own state
/// there. `verdi_runtime::replay` uses the same key.
pub(crate) const EXTERNAL: &str = "extern state";

/// The tag that stands for a program's state of an `extern` machine, which is not read.
const UNKNOWN: u32 = u32::MAX;

/// Whether a value that was read contains the state of an `extern` machine.
pub fn is_partly_unknown(value: &Value) -> bool {
    match value {
        Value::List(items) | Value::Set(items) => items.iter().any(is_partly_unknown),
        Value::Map(pairs) => {
            pairs.iter().any(|(key, value)| is_partly_unknown(key) || is_partly_unknown(value))
        }
        Value::Data(tag, fields) => *tag == UNKNOWN || fields.iter().any(is_partly_unknown),
        Value::Bool(_) | Value::Int(_) | Value::Str(_) | Value::Node(_) | Value::Caller(_) => false,
    }
}

fn is_external(program: &Program, ty: TyId) -> bool {
    program.transformed.as_ref().is_some_and(|wrapped| wrapped.external == Some(ty))
}

/// A value in the format of emitted programs.
pub fn to_plain(program: &Program, ty: TyId, value: &Value) -> Json {
    let plain = plain(program, ty, value);
    if is_external(program, ty) { json!({ EXTERNAL: plain }) } else { plain }
}

fn plain(program: &Program, ty: TyId, value: &Value) -> Json {
    let many = |ty: TyId, items: &[Value]| -> Json {
        items.iter().map(|item| to_plain(program, ty, item)).collect()
    };
    match (program.types.get(ty), value) {
        _ if program.types.is_time(ty) => Micros::of(value).us.into(),
        (_, Value::Bool(value)) => (*value).into(),
        (_, Value::Int(value)) => (*value).into(),
        (_, Value::Str(text)) => (**text).into(),
        (_, Value::Node(node)) => program.node_name(*node).into(),
        (_, Value::Caller(caller)) => (*caller).into(),
        (Ty::List(ty), Value::List(items)) | (Ty::Set(ty), Value::Set(items)) => many(*ty, items),
        (Ty::Map(key, of), Value::Map(pairs)) => pairs
            .iter()
            .map(|(k, v)| json!([to_plain(program, *key, k), to_plain(program, *of, v)]))
            .collect(),
        (Ty::Data(id), Value::Data(tag, fields)) => {
            let data = program.types.data(*id);
            let ctor = &data.ctors[*tag as usize];
            let parts = ctor.fields.iter().zip(fields.iter());
            let parts = parts.map(|((label, ty), field)| (label.to_string(), to_plain(program, *ty, field)));
            match form(program, ty, data) {
                Form::Option => {
                    fields.first().map_or(Json::Null, |inner| to_plain(program, ctor.fields[0].1, inner))
                }
                Form::Tuple if fields.is_empty() => Json::Null,
                Form::Tuple => parts.map(|(_, field)| field).collect(),
                Form::Record => parts.collect::<Map<_, _>>().into(),
                Form::Variants if fields.is_empty() => ctor.stored_name().into(),
                Form::Variants => json!({ (ctor.stored_name()): parts.collect::<Map<String, Json>>() }),
            }
        }
        _ => Json::Null,
    }
}

/// Maps the callers of a running program, which have 64 bits, to callers of the model.
pub type Renumber<'a> = &'a mut dyn FnMut(u64) -> u32;

/// Reads a value in the format of emitted programs.
///
/// # Errors
/// The JSON does not represent a value of this type.
pub fn from_plain(program: &Program, ty: TyId, json: &Json, callers: Renumber<'_>) -> Result<Value, String> {
    if is_external(program, ty) {
        return Ok(Value::unit(UNKNOWN));
    }
    let wrong = || format!("`{}` is not {}", super::brief(json), super::a_type(program, ty));
    let mut many = |ty: TyId| -> Result<Vec<Value>, String> {
        let items = json.as_array().ok_or_else(wrong)?.iter();
        items.map(|item| from_plain(program, ty, item, callers)).collect()
    };
    match program.types.get(ty) {
        Ty::List(ty) => many(*ty).map(Value::list),
        Ty::Set(ty) => many(*ty).map(Value::set),
        Ty::Map(key, of) => {
            let mut pairs = Vec::new();
            for pair in json.as_array().ok_or_else(wrong)? {
                let [k, v] = pair.as_array().map(Vec::as_slice).unwrap_or_default() else {
                    return Err(wrong());
                };
                let key = from_plain(program, *key, k, callers)?;
                pairs.push((key, from_plain(program, *of, v, callers)?));
            }
            Ok(Value::map(pairs))
        }
        Ty::Data(id) if !program.types.is_time(ty) => {
            data_from(program, ty, program.types.data(*id), json, &wrong, callers)
        }
        Ty::Caller => json.as_u64().map(|caller| Value::Caller(callers(caller))).ok_or_else(wrong),
        // These types have the same representation in both formats.
        _ => super::json_to_value(program, ty, json),
    }
}

fn data_from(
    program: &Program,
    ty: TyId,
    data: &Data,
    json: &Json,
    wrong: &dyn Fn() -> String,
    callers: Renumber<'_>,
) -> Result<Value, String> {
    let mut fields = |ctor: &Ctor, json: &Json| -> Result<Vec<Value>, String> {
        let object = json.as_object().ok_or_else(wrong)?;
        let field = |(label, ty): &(smol_str::SmolStr, TyId)| match object.get(label.as_str()) {
            Some(json) => from_plain(program, *ty, json, callers),
            // The logs of releases up to 0.3.0 do not say which process has sent a request.
            None if label == PROCESS => Ok(Value::Int(0)),
            None => Err(wrong()),
        };
        ctor.fields.iter().map(field).collect()
    };
    match form(program, ty, data) {
        Form::Option if json.is_null() => Ok(Value::none()),
        Form::Option => Ok(Value::some(from_plain(program, data.ctors[1].fields[0].1, json, callers)?)),
        Form::Tuple if json.is_null() && data.ctors[0].fields.is_empty() => Ok(Value::tuple(Vec::new())),
        Form::Tuple => {
            let parts = json
                .as_array()
                .filter(|parts| parts.len() == data.ctors[0].fields.len())
                .ok_or_else(wrong)?;
            let tys = data.ctors[0].fields.iter();
            let parts = tys.zip(parts).map(|((_, ty), part)| from_plain(program, *ty, part, callers));
            parts.collect::<Result<_, _>>().map(Value::tuple)
        }
        Form::Record => Ok(Value::data(0, fields(&data.ctors[0], json)?)),
        Form::Variants => {
            let (name, inner) = match (json.as_str(), json.as_object()) {
                (Some(name), _) => (name, None),
                (_, Some(object)) if object.len() == 1 => {
                    let (name, inner) = object.iter().next().ok_or_else(wrong)?;
                    (name.as_str(), Some(inner))
                }
                _ => return Err(wrong()),
            };
            let tag = position_of(data, name).ok_or_else(wrong)?;
            let parts = match inner {
                Some(inner) => fields(&data.ctors[tag], inner)?,
                None if data.ctors[tag].fields.is_empty() => Vec::new(),
                None => return Err(wrong()),
            };
            Ok(Value::data(tag as u32, parts))
        }
    }
}

/// The constructor with a name. Calls of one name have numbers, which were higher while services kept their
/// unused calls. A number that is gone therefore stands for the last of these calls.
fn position_of(data: &Data, name: &str) -> Option<usize> {
    let renumbered = || {
        let (written, _) = name.split_once(HIDDEN)?;
        data.ctors.iter().rposition(|ctor| ctor.role.has_ticket() && ctor.shown_name() == written)
    };
    data.ctors.iter().position(|ctor| ctor.stored_name() == name).or_else(renumbered)
}
