//! Short names, such as `t1`, for the values by which clients refer to something that a service keeps for them.
//!
//! A *handle* is a record of a type that some call takes. A node makes it up: in one step it becomes a key of a map
//! or an element of a set, and neither the state before nor the event had it. That step answers with it, or the
//! field is one that the node keeps to itself. So a transaction is a handle, and a job in a queue is not.

use super::calls::{Part, part_of_call};
use super::printer::record;
use std::collections::BTreeSet;
use verdi_core::{CtorRole, FieldRole, Program, Ty, TyId, Value, ValueNames, show};
use verdi_machine::{Effect, Event, NodeEvent, World};

/// The handles of a run so far. A value keeps its name, also if it is given out again.
#[derive(Default)]
pub(super) struct Handles {
    /// The types whose values can be handles.
    types: BTreeSet<TyId>,
    pub(super) names: ValueNames,
    /// Each name with its value in full, in the order of the run.
    pub(super) legend: Vec<(String, String)>,
}

impl Handles {
    pub(super) fn new(program: &Program) -> Self {
        let messages =
            program.types.as_data(program.special.message).into_iter().flat_map(|(_, it)| &it.ctors);
        let requests = messages.filter(|it| it.role == CtorRole::Request);
        let taken = requests.flat_map(|request| &request.fields).map(|(_, ty)| *ty);
        Self { types: taken.filter(|ty| record(program, *ty).is_some()).collect(), ..Self::default() }
    }

    /// Whether values of a type may contain one of the handles so far.
    pub(super) fn may_be_in(&self, program: &Program, ty: TyId) -> bool {
        !self.names.is_empty() && program.types.contains(ty, |part| self.names.contains_key(&part))
    }

    /// Names the handles that an event makes.
    pub(super) fn follow(&mut self, program: &Program, ran: &NodeEvent, before: &World, after: &World) {
        let (fields, old) = (&program.kind_of(ran.node).fields, before.node(ran.node));
        for (id, field) in fields {
            let (ty, keys): (TyId, Vec<&Value>) =
                match (program.types.get(field.ty), after.node(ran.node).field(id)) {
                    (Ty::Map(ty, _), Value::Map(entries)) if self.types.contains(ty) => {
                        (*ty, entries.iter().map(|(key, _)| key).collect())
                    }
                    (Ty::Set(ty), Value::Set(items)) if self.types.contains(ty) => {
                        (*ty, items.iter().collect())
                    }
                    _ => continue,
                };
            for key in keys {
                let is_in = |of: TyId, whole: &Value| occurs(program, (ty, key), of, whole);
                let is_answered = |effect: &Effect| {
                    matches!(effect, Effect::Send { body, .. }
                        if matches!(part_of_call(program, body), Some(Part::Answer(_)))
                            && is_in(program.special.message, body))
                };
                let is_received = || match &ran.event {
                    Event::Message { body, .. } => is_in(program.special.message, body),
                    Event::Input { body, .. } => is_in(program.special.input, body),
                    Event::Start | Event::Timeout(_) | Event::Crash | Event::Reboot => false,
                };
                if self.names.get(&ty).is_none_or(|names| !names.contains_key(key))
                    && (field.role == FieldRole::Internal || ran.effects.iter().any(is_answered))
                    && !is_received()
                    && !fields.iter().any(|(id, field)| is_in(field.ty, old.field(id)))
                {
                    self.add(program, ty, key);
                }
            }
        }
    }

    /// Names a value by the first letter of its type, and a number.
    fn add(&mut self, program: &Program, ty: TyId, value: &Value) {
        let letter = |ty: TyId| program.ty_name(ty).chars().take(1).collect::<String>().to_lowercase();
        let alike = self.names.iter().filter(|(other, _)| letter(**other) == letter(ty));
        let name = format!("{}{}", letter(ty), 1 + alike.map(|(_, names)| names.len()).sum::<usize>());
        self.legend.push((name.clone(), show(program, ty, value)));
        self.names.entry(ty).or_default().insert(value.clone(), name);
    }
}

/// The constructor and the source of each function literal. They follow the handles in the legend of a run.
pub(super) fn literals(program: &Program) -> BTreeSet<(String, String)> {
    let ctors = program.types.all_data().flat_map(|(_, data)| &data.ctors);
    let literals = ctors.filter_map(|ctor| match &ctor.role {
        CtorRole::Function(source) if !source.is_empty() => Some((ctor.name.to_string(), source.to_string())),
        _ => None,
    });
    literals.collect()
}

/// Whether a value of a type is a part of `whole`, or all of it.
fn occurs(program: &Program, part: (TyId, &Value), ty: TyId, whole: &Value) -> bool {
    let is_in = |ty: &TyId, inner: &Value| occurs(program, part, *ty, inner);
    match (program.types.get(ty), whole) {
        _ if part == (ty, whole) => true,
        (Ty::List(ty) | Ty::Set(ty), Value::List(items) | Value::Set(items)) => {
            items.iter().any(|it| is_in(ty, it))
        }
        (Ty::Map(key, ty), Value::Map(entries)) => entries.iter().any(|(k, v)| is_in(key, k) || is_in(ty, v)),
        (Ty::Data(id), Value::Data(tag, fields)) => {
            let declared =
                program.types.data(*id).ctors.get(*tag as usize).into_iter().flat_map(|it| &it.fields);
            declared.zip(&**fields).any(|((_, ty), field)| is_in(ty, field))
        }
        _ => false,
    }
}
