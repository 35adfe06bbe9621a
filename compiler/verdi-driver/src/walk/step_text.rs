//! Steps as tests write them: `deliver Lock from Client[0] to Server`.

use verdi_core::{DataStyle, Program, Ty, TyId, Value, show};
use verdi_machine::Choice;

/// A step of a test that takes this firing. Where a pattern cannot be written for a part of a message, it matches any
/// value.
pub(super) fn step_text(program: &Program, choice: &Choice) -> String {
    format!("{}{}", firing(program, choice), crate::trace::choosing(program, choice))
}

fn firing(program: &Program, choice: &Choice) -> String {
    let rule = &program.network.rules[choice.rule];
    let special = &program.special;
    let types: Vec<TyId> = rule.binders.iter().map(|binder| binder.ty).collect();
    let node = |value: &Value| show(program, special.node, value);
    if let ([ty], [Value::Data(_, packet)]) = (types.as_slice(), choice.drawn(program))
        && *ty == special.packet
        && let [src, dst, body, ..] = &**packet
    {
        let body = pattern(program, special.message, body);
        return format!("{} {body} from {} to {}", rule.name, node(src), node(dst));
    }
    if let ([at, drawn], [place, value]) = (types.as_slice(), choice.drawn(program))
        && *at == special.node
    {
        if *drawn == special.invocation
            && let Value::Data(_, invocation) = value
            && let [caller, input] = &**invocation
        {
            let from = match caller {
                Value::Caller(number) if *number > 0 => format!(" from {number}"),
                _ => String::new(),
            };
            return format!("{} {} at {}{from}", rule.name, show(program, special.input, input), node(place));
        }
        if *drawn == special.timer {
            return format!("{} {} at {}", rule.name, show(program, special.timer, value), node(place));
        }
    }
    let args: Vec<String> =
        types.iter().zip(&choice.args).map(|(ty, value)| show(program, *ty, value)).collect();
    match args.as_slice() {
        [] => rule.name.trim_start_matches(verdi_core::HIDDEN).to_owned(),
        [one] => format!("{} {one}", rule.name),
        several => format!("{}({})", rule.name, several.join(", ")),
    }
}

/// A pattern that matches a value, and as few others as possible. There are no patterns for nodes, callers, times, sets and
/// maps.
fn pattern(program: &Program, ty: TyId, value: &Value) -> String {
    let all = |parts: &mut dyn Iterator<Item = (TyId, &Value)>| -> String {
        parts.map(|(ty, value)| pattern(program, ty, value)).collect::<Vec<_>>().join(", ")
    };
    match (program.types.get(ty), value) {
        (Ty::Bool | Ty::Int | Ty::Str, value) => show(program, ty, value),
        (Ty::List(ty), Value::List(items)) => {
            format!("[{}]", all(&mut items.iter().map(|item| (*ty, item))))
        }
        (Ty::Data(id), Value::Data(tag, fields)) => {
            let data = program.types.data(*id);
            let Some(ctor) = data.ctors.get(*tag as usize) else { return "_".to_owned() };
            let parts = all(&mut ctor
                .fields
                .iter()
                .filter(|(label, _)| !verdi_core::is_hidden(label))
                .map(|(_, ty)| *ty)
                .zip(fields.iter()));
            match (data.style, parts.is_empty()) {
                (DataStyle::Time | DataStyle::Duration, _) => "_".to_owned(),
                (DataStyle::Tuple, _) => format!("({parts})"),
                (DataStyle::Named, true) => ctor.name.to_string(),
                (DataStyle::Named, false) => format!("{}({parts})", ctor.name),
            }
        }
        _ => "_".to_owned(),
    }
}
