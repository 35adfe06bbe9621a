//! Compares the values in a line with those of the model, and reads the values of inputs from a line.

use super::line::Captured;
use super::names::Names;
use super::rules::{Evidence, Rules};
use indexmap::IndexSet;
use smol_str::SmolStr;
use verdi_core::{Ctor, Program, Ty, TyId, Value, is_hidden, show};
use verdi_hir::hir::{CtorRef, Hole, LocalId, Pattern, PatternKind};
use verdi_lines::term::Reader;

/// A part of a value of the model.
#[derive(Clone)]
pub(super) struct Part<'v> {
    /// The name of its field.
    pub(super) label: &'v str,
    pub(super) ty: TyId,
    pub(super) value: Value,
}

/// The variables of a rule, with what they stand for.
pub(super) type Bindings<'v> = Vec<(LocalId, Part<'v>)>;

/// How a line differs from an event of the model.
pub(super) struct Misfit {
    /// The number of values that agree.
    pub(super) agreeing: usize,
    /// The first one that does not: the name of its field, and what the model and the line have.
    label: SmolStr,
    model: (TyId, Value),
    line: Captured,
}

#[derive(Clone, Copy)]
pub(super) struct Values<'p> {
    pub(super) program: &'p Program,
    pub(super) rules: &'p Rules<'p>,
    /// What the lines call each of the first callers.
    pub(super) caller_names: &'p IndexSet<SmolStr>,
}

/// Who takes part in an event. One that is not known is not compared.
#[derive(Clone, Copy, Default)]
pub(super) struct Parties {
    pub(super) from: Option<u32>,
    pub(super) to: Option<u32>,
    pub(super) caller: Option<u32>,
}

impl<'p> Values<'p> {
    fn reader(self) -> Reader<'p> {
        Reader { program: self.program, node_names: &self.rules.node_names }
    }

    /// The constructor of a value of a data type.
    pub(super) fn ctor(self, ty: TyId, value: &Value) -> &'p Ctor {
        &self.ctors(ty)[value.tag() as usize]
    }

    pub(super) fn ctors(self, ty: TyId) -> &'p [Ctor] {
        self.program.types.as_data(ty).map_or(&[], |(_, data)| &data.ctors)
    }

    /// The fields of a constructor that the source declares.
    pub(super) fn fields<'v>(
        self,
        ty: TyId,
        value: &'v Value,
    ) -> impl Iterator<Item = Part<'p>> + use<'v, 'p> {
        let fields = self.ctor(ty, value).fields.iter().zip(value.fields());
        fields.filter(|((label, _), _)| !is_hidden(label)).map(|((label, ty), value)| Part {
            label,
            ty: *ty,
            value: value.clone(),
        })
    }

    /// The variables of a rule for an input, an output, a message or a call, if its pattern matches that.
    pub(super) fn bind_event(
        self,
        name: &str,
        fields: &[Pattern],
        ty: TyId,
        event: &Value,
    ) -> Option<Bindings<'p>> {
        let mut bindings = Vec::new();
        let is_match = self.ctor(ty, event).shown_name() == name
            && fields
                .iter()
                .zip(self.fields(ty, event))
                .all(|(pattern, part)| self.bind(pattern, part, &mut bindings));
        is_match.then_some(bindings)
    }

    /// Whether a pattern matches a value. Its variables are added to the bindings.
    pub(super) fn bind(self, pattern: &Pattern, part: Part<'p>, bindings: &mut Bindings<'p>) -> bool {
        match (&pattern.kind, &part.value) {
            (PatternKind::Wildcard, _) => true,
            (PatternKind::Bind(local), _) => {
                bindings.push((*local, part));
                true
            }
            (PatternKind::Ctor(CtorRef::Data(_, tag), _), Value::Data(own, _)) if tag != own => false,
            (PatternKind::Ctor(_, parts) | PatternKind::Tuple(parts), Value::Data(..)) => {
                let fields =
                    self.fields(part.ty, &part.value).map(|field| Part { label: part.label, ..field });
                parts.iter().zip(fields).all(|(pattern, field)| self.bind(pattern, field, bindings))
            }
            (PatternKind::List(front, rest), Value::List(items)) => {
                let Ty::List(ty) = *self.program.types.get(part.ty) else { return false };
                let Some(tail) = items.get(front.len()..).filter(|tail| rest.is_some() || tail.is_empty())
                else {
                    return false;
                };
                if let Some(Some(local)) = rest {
                    bindings.push((*local, Part { value: Value::List(tail.to_vec().into()), ..part }));
                }

                let mut pairs = front.iter().zip(items.iter().cloned());
                pairs.all(|(pattern, value)| self.bind(pattern, Part { ty, value, ..part }, bindings))
            }
            (PatternKind::Or(alternatives), _) => {
                alternatives.iter().any(|it| self.bind(it, part.clone(), bindings))
            }
            _ => literal(pattern).is_some_and(|own| own == part.value),
        }
    }

    /// The generated names after a line, if its values are those of the model. A variable without a
    /// binding is not compared.
    pub(super) fn compare(
        self,
        captures: &[Captured],
        bindings: &Bindings<'_>,
        parties: Parties,
        names: &Names,
    ) -> Result<Names, Box<Misfit>> {
        let special = &self.program.special;
        let node = |label, node| Part { label, ty: special.node, value: Value::Node(node) };
        let mut names = names.clone();
        let mut differing = Vec::new();
        for captured in captures {
            let part = match &captured.hole {
                Hole::Parameter(at) => {
                    let (ty, value) = &self.rules.parameters[*at];
                    Some(Part { label: "", ty: *ty, value: value.clone() })
                }
                Hole::Sender => parties.from.map(|it| node("from", it)),
                Hole::Receiver => parties.to.map(|it| node("to", it)),
                Hole::Caller => {
                    let caller = parties.caller.filter(|_| !self.caller_names.is_empty());
                    caller.map(|it| Part { label: "caller", ty: special.caller, value: Value::Caller(it) })
                }
                // An alternative that has failed may have left a binding before the one that counts.
                hole => {
                    bindings.iter().rfind(|(local, _)| Some(*local) == hole.variable()).map(|it| it.1.clone())
                }
            };
            differing.extend(
                part.filter(|part| !self.agrees(captured, part, &mut names)).map(|it| (captured, it)),
            );
        }

        let Some((captured, part)) = differing.first() else { return Ok(names) };
        Err(Box::new(Misfit {
            agreeing: captures.len() - differing.len(),
            label: part.label.into(),
            model: (part.ty, part.value.clone()),
            line: Captured::clone(captured),
        }))
    }

    /// A misfit in words.
    pub(super) fn difference(self, Misfit { label, model: (ty, value), line, .. }: &Misfit) -> String {
        let value = self.text(*ty, value);
        match line.hole {
            Hole::Generated(..) => {
                format!("`{label}` is {value} in the model, which other lines do not call {}", line.text)
            }
            Hole::Parameter(_) => {
                format!("a parameter is {value} in the model, but {} in the line", line.text)
            }
            _ => format!("`{label}` is {value} in the model, but {} in the line", line.text),
        }
    }

    fn agrees(self, captured: &Captured, part: &Part<'_>, names: &mut Names) -> bool {
        match &captured.hole {
            Hole::Generated(_, variable) => names.learn(variable, &part.value, &captured.text),
            _ if captured.is_null => self.is_optional(part.ty) && part.value == Value::none(),
            _ if let Some(name) = self.caller_name(part.ty, &part.value) => *name == captured.text,
            _ => self.reader().means(part.ty, &part.value, captured.found()),
        }
    }

    /// What the lines call a caller, which may be optional.
    fn caller_name(self, ty: TyId, value: &Value) -> Option<&'p SmolStr> {
        match value {
            Value::Caller(number) => self.caller_names.get_index(*number as usize),
            Value::Data(_, fields)
                if self.is_optional(ty)
                    && let [Value::Caller(number)] = fields[..] =>
            {
                self.caller_names.get_index(number as usize)
            }
            _ => None,
        }
    }

    fn is_optional(self, ty: TyId) -> bool {
        matches!(self.ctors(ty), [none, _] if none.name == "None")
    }

    /// A value for a report. A node or a caller has the name that the logs give it.
    pub(super) fn text(self, ty: TyId, value: &Value) -> String {
        match value {
            Value::Node(node) => self.rules.node_names[*node as usize].clone(),
            _ if let Some(name) = self.caller_name(ty, value) => name.to_string(),
            _ => verdi_diagnostics::render::clip(&show(self.program, ty, value), 200, false),
        }
    }

    /// What a line says about a field of an input.
    pub(super) fn read(self, pattern: &Pattern, ty: TyId, evidence: &Evidence<'_>, names: &Names) -> Told {
        let read_all = |parts: &[Pattern], types: &[TyId], make: &dyn Fn(Vec<Value>) -> Value| {
            let mut values = Vec::new();
            let mut is_partial = false;
            for (part, ty) in parts.iter().zip(types) {
                match self.read(part, *ty, evidence, names) {
                    Told::Value(value) => values.push(value),
                    Told::Unreadable(text) => return Told::Unreadable(text),
                    Told::NewName(_) | Told::Nothing => is_partial = true,
                }
            }
            if is_partial { Told::Nothing } else { Told::Value(make(values)) }
        };
        let read_fields = |tag: u32, parts: &[Pattern]| {
            let types = Vec::from_iter(self.ctors(ty)[tag as usize].fields.iter().map(|(_, ty)| *ty));
            read_all(parts, &types, &|fields| Value::data(tag, fields))
        };

        match (&pattern.kind, self.program.types.get(ty)) {
            (PatternKind::Wildcard, _) => Told::Nothing,
            (PatternKind::Bind(local), _) => {
                let captured = evidence.captures.iter().find(|it| it.hole.variable() == Some(*local));
                captured.map_or(Told::Nothing, |it| self.read_capture(it, ty, names))
            }
            (PatternKind::Ctor(CtorRef::Data(_, tag), parts), _) => read_fields(*tag, parts),
            (PatternKind::Tuple(parts), _) => read_fields(0, parts),
            (PatternKind::List(parts, None), Ty::List(element)) => {
                read_all(parts, &vec![*element; parts.len()], &|items| Value::List(items.into()))
            }
            _ => literal(pattern).map_or(Told::Nothing, Told::Value),
        }
    }

    fn read_capture(self, captured: &Captured, ty: TyId, names: &Names) -> Told {
        let kind = self.program.types.get(ty);
        if let Hole::Generated(_, variable) = &captured.hole {
            return match (names.value_of(variable, &captured.text), kind) {
                (Some(value), _) => Told::Value(value),
                (None, Ty::Str) => Told::NewName(vec![Value::text(&captured.text)]),
                (None, Ty::Int) => Told::NewName(names.unused_numbers(variable).map(Value::Int).to_vec()),
                (None, _) => Told::Nothing,
            };
        }

        let is_size =
            matches!(kind, Ty::List(_) | Ty::Set(_) | Ty::Map(..)) && captured.text.parse::<usize>().is_ok();
        match self.reader().read(ty, captured.found()).filter(|_| !captured.is_null || self.is_optional(ty)) {
            Some(value) => Told::Value(value),
            None if is_size || *kind == Ty::Caller || self.program.types.is_time(ty) => Told::Nothing,
            None => Told::Unreadable(captured.text.clone()),
        }
    }
}

/// What a line says about a value.
pub(super) enum Told {
    Value(Value),
    /// It has a generated name that is new. The values have no names yet, and the likeliest is first.
    NewName(Vec<Value>),
    /// Too little to know the value.
    Nothing,
    /// This text, which is no value of the type.
    Unreadable(String),
}

fn literal(pattern: &Pattern) -> Option<Value> {
    match &pattern.kind {
        PatternKind::Int(it) => Some(Value::Int(*it)),
        PatternKind::Bool(it) => Some(Value::Bool(*it)),
        PatternKind::Str(it) => Some(Value::text(it)),
        _ => None,
    }
}

/// Whether a pattern matches every value.
pub(super) fn is_irrefutable(pattern: &Pattern) -> bool {
    matches!(pattern.kind, PatternKind::Wildcard | PatternKind::Bind(_))
}
