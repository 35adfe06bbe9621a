//! Values and faults as text.

use verdi_core::{Ctor, DataRole, DataStyle, Program, Shorthand, Ty, TyId, Value, is_hidden, show_short};
use verdi_machine::{Env, Fault, Machine};

/// Prints values of a program, with some parts abbreviated.
#[derive(Clone, Copy)]
pub(super) struct ValuePrinter<'a> {
    pub(super) program: &'a Program,
    pub(super) shorthand: Shorthand<'a>,
}

impl<'a> ValuePrinter<'a> {
    pub(super) fn show(&self, ty: TyId, value: &Value) -> String {
        show_short(self.program, self.shorthand, ty, value)
    }

    /// The printer for what clients see and handlers choose, which no layer carries.
    pub(super) fn unfolded(self) -> Self {
        Self { shorthand: Shorthand { folds: &[], ..self.shorthand }, ..self }
    }

    /// A message. Where values have names, a request reads like the call that has sent it.
    pub(super) fn message(&self, body: &Value) -> String {
        let ty = self.program.special.message;
        match super::calls::part_of_call(self.program, body) {
            Some(super::calls::Part::Request(_)) if self.shorthand.names.is_some() => {
                self.without_labels(ty, body)
            }
            _ => self.show(ty, body),
        }
    }

    /// A constructor with its arguments, as code writes it: `Go(0, true)`.
    pub(super) fn without_labels(&self, ty: TyId, value: &Value) -> String {
        let Some(ctor) = self.ctor(ty, value) else { return self.show(ty, value) };
        applied(ctor, self.arguments(ctor, value))
    }

    /// The fields of a value, without those that the compiler has added.
    pub(super) fn arguments(&self, ctor: &Ctor, value: &Value) -> Vec<String> {
        let fields = ctor.fields.iter().zip(value.fields()).filter(|((label, _), _)| !is_hidden(label));
        fields.map(|((_, ty), field)| self.show(*ty, field)).collect()
    }

    /// A value without the fields of its records that are [blank](is_blank).
    pub(super) fn without_blanks(&self, ty: TyId, value: &Value) -> String {
        if let (Ty::Map(key, ty), Value::Map(entries)) = (self.program.types.get(ty), value) {
            let entry =
                |(k, v): &(Value, Value)| format!("{}: {}", self.show(*key, k), self.without_blanks(*ty, v));
            return format!("map[{}]", entries.iter().map(entry).collect::<Vec<_>>().join(", "));
        }
        let is_named = self.shorthand.names.is_some_and(|names| names.contains_key(&ty));
        let Some(record) = record(self.program, ty).filter(|_| !is_named) else {
            return self.show(ty, value);
        };
        let fields = record.fields.iter().zip(value.fields());
        let fields = fields.filter(|((_, ty), field)| !is_blank(self.program, *ty, field));
        applied(
            record,
            fields.map(|((label, ty), it)| format!("{label}: {}", self.without_blanks(*ty, it))).collect(),
        )
    }

    /// The constructor of a value of a data type.
    pub(super) fn ctor(&self, ty: TyId, value: &Value) -> Option<&'a Ctor> {
        self.program.types.as_data(ty)?.1.ctors.get(value.tag() as usize)
    }
}

fn applied(ctor: &Ctor, args: Vec<String>) -> String {
    if args.is_empty() {
        ctor.shown_name().to_owned()
    } else {
        format!("{}({})", ctor.shown_name(), args.join(", "))
    }
}

/// The constructor of a declared type that has only one, with fields.
pub(super) fn record(program: &Program, ty: TyId) -> Option<&Ctor> {
    let (_, data) = program.types.as_data(ty)?;
    let [ctor] = data.ctors.as_slice() else { return None };
    (data.style == DataStyle::Named && !ctor.fields.is_empty() && data.role == DataRole::Plain)
        .then_some(ctor)
}

/// Whether a value is `false`, 0, `None`, an empty collection, or a record of such values.
fn is_blank(program: &Program, ty: TyId, value: &Value) -> bool {
    match value {
        Value::Bool(it) => !it,
        Value::Int(it) => *it == 0,
        Value::List(items) | Value::Set(items) => items.is_empty(),
        Value::Map(entries) => entries.is_empty(),
        Value::Data(tag, fields) => match record(program, ty) {
            Some(record) => {
                record.fields.iter().zip(&**fields).all(|((_, ty), it)| is_blank(program, *ty, it))
            }
            None => {
                program.types.as_data(ty).is_some_and(|(_, data)| data.ctors[*tag as usize].name == "None")
            }
        },
        Value::Str(_) | Value::Node(_) | Value::Caller(_) => false,
    }
}

/// A fault as text.
pub fn fault_text(fault: &Fault) -> String {
    if fault.detail.is_empty() { fault.kind.to_string() } else { format!("{}: {}", fault.kind, fault.detail) }
}

/// Whether inputs come from several callers, so that a trace has to name them.
pub(super) fn has_several_callers(machine: &Machine) -> bool {
    struct Nothing;
    impl Env for Nothing {}
    let inputs = |func| machine.engine().call(func, &[], &mut Nothing).ok().flatten();
    let later = |value: &Value| value.fields()[0].as_caller() > 0;
    let program = machine.program();
    program.kinds.values().filter_map(|kind| inputs(kind.inputs)).any(|list| list.as_list().iter().any(later))
}
