//! Converts the statements that wait inside the [former `Database`](crate::former_services) under `logged`.
//!
//! Each one moves to a wait of the same call, where it finds its transaction gone. It then answers `Aborted`,
//! and needs only its handle and its caller for that. A call that cannot report an error begins again
//! instead, and needs its arguments too.

use super::encoding::Encoder;
use super::misfits::Remedy;
use super::{Form, Type, Value};
use crate::pairing::{Objection, without_position};
use crate::stored::encoded;

/// A part of the name of the wait after which a single statement begins again.
const RESTART: &str = ", in restart, ";

/// The variables with the node that has made the call.
const CALLERS: [&str; 2] = ["client", "#asker"];

/// The variable with the handle.
const HANDLE: &str = "t";

/// A statement at its new wait.
pub(super) struct Statement {
    pub(super) bytes: Vec<u8>,
    /// The bytes of its handle, which no other statement may get while it waits.
    pub(super) handle: Vec<u8>,
}

/// Moves a stored wait to one of the constructors of `ty`.
pub(super) fn interrupt<'a>(
    encoder: &mut Encoder<'a>,
    wait: &Value<'_>,
    ty: &'a Type,
) -> Result<Statement, Objection> {
    let call = Vec::from_iter(wait.ty.constructor_name().split(", ").take(2)).join(", ") + ", in ";
    let is_in_statement = |name: &str| name.starts_with(&call) && !name.contains(", in connect, ");
    let places =
        ty.constructors().iter().enumerate().filter(|(_, it)| is_in_statement(it.constructor_name()));
    let found = places.min_by_key(|(_, it)| !it.constructor_name().contains(RESTART));
    let (index, place) = found.ok_or_else(|| "the new program does not make this call".to_owned())?;
    let begins_again = place.constructor_name().contains(RESTART);

    let mut statement = Statement { bytes: encoded(&index), handle: Vec::new() };
    for variable in &place.parts {
        let name = without_position(&variable.label);
        if !begins_again && !CALLERS.contains(&name) && ![HANDLE, "#reply"].contains(&name) {
            write_any_value(variable, &mut statement.bytes);
            continue;
        }

        let names = if CALLERS.contains(&name) { &CALLERS[..] } else { &[name] };
        let bytes = find(wait, names).and_then(|value| encoder.encode(value, variable, Remedy::Discard).ok());
        let bytes = bytes.ok_or_else(|| format!("the statement cannot begin again without its `{name}`"))?;
        if name == HANDLE {
            statement.handle.clone_from(&bytes);
        }
        statement.bytes.extend(bytes);
    }
    Ok(statement)
}

/// The first variable of a wait with one of some names, or else such a value that a function has captured.
fn find<'v, 'a>(wait: &'v Value<'a>, names: &[&str]) -> Option<&'v Value<'a>> {
    let functions =
        wait.parts().iter().filter(|it| ["test", "change"].contains(&without_position(&it.ty.label)));
    let constructors =
        functions.flat_map(|it| if it.ty.form == Form::Enum { it.parts() } else { std::slice::from_ref(it) });
    let mut all = wait.parts().iter().chain(constructors.flat_map(Value::parts));
    all.find(|value| names.contains(&without_position(&value.ty.label)))
}

/// Writes the first value of a type. A scalar or a collection is a single 0.
fn write_any_value(ty: &Type, bytes: &mut Vec<u8>) {
    match ty.form {
        Form::Tuple | Form::Record(_) => ty.parts.iter().for_each(|part| write_any_value(part, bytes)),
        Form::Enum => {
            bytes.push(0);
            ty.parts.iter().take(1).for_each(|first| write_any_value(first, bytes));
        }
        _ => bytes.push(0),
    }
}
