//! What a schema says about its program besides the types, and how that program relates to this one.

use super::changes::Changes;
use super::history::{History, Step};
use super::migration::INNER;
use super::names::StoredNames;
use super::roles::{Role, spelled};
use super::{DURABLE, Schema, Type};
use crate::predecessor::Predecessor;
use crate::process::Process;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The program that has written a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Origin {
    handlers: u64,
    functions: Vec<Meaning>,
    /// [`Type::rust_type`] of each type in its state, each before its parts.
    rust_types: Vec<String>,
    /// The handlers of each of its predecessors, from the oldest, with the options that lead to the next one.
    upgrades: Vec<(u64, Changes)>,
}

/// A [`Function`](crate::stored::Function) of that program.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Meaning {
    rust_type: String,
    constructor: String,
    meaning: u64,
}

pub(crate) struct DurableField {
    pub(crate) label: String,
    /// `None` if the field belongs to a transformer.
    pub(crate) name_in_source: Option<String>,
}

impl Origin {
    pub(super) fn of<P: Process>(state: &Type) -> Self {
        let mut functions = Vec::new();
        for function in P::FUNCTIONS {
            functions.push(Meaning {
                rust_type: function.rust_type.to_owned(),
                constructor: function.stored_name.to_owned(),
                meaning: function.meaning,
            });
        }

        let mut rust_types = Vec::new();
        state.clone().visit(&mut |ty| rust_types.push(ty.rust_type.clone()));

        // Each program has the options that lead to it from the one before.
        let mut upgrades = Vec::new();
        let mut changes = Changes::new(P::RENAMED, P::DISCARDED);
        for program in P::PREDECESSOR.into_iter().flat_map(Predecessor::and_earlier) {
            upgrades.insert(0, (program.handlers, changes));
            changes = Changes::new(program.renamed, program.discarded);
        }
        Self { handlers: P::HANDLERS, functions, rust_types, upgrades }
    }
}

impl Type {
    /// Visits this type and then its parts.
    fn visit(&mut self, visitor: &mut dyn FnMut(&mut Self)) {
        visitor(self);
        self.parts.iter_mut().for_each(|part| part.visit(visitor));
    }
}

impl Schema {
    /// The [`HANDLERS`](Process::HANDLERS) of the program; 0 if they are unknown.
    pub(super) fn handlers(&self) -> u64 {
        self.origin.as_ref().map_or(0, |origin| origin.handlers)
    }

    /// Notes the handlers of the program, if the snapshot has not named them.
    pub(crate) fn attribute_to(&mut self, handlers: u64) {
        self.origin.get_or_insert(Origin { handlers, ..Origin::default() });
    }

    pub(super) fn set_origin(&mut self, origin: Option<Origin>) {
        let mut names = origin.iter().flat_map(|origin| &origin.rust_types);
        self.state.visit(&mut |ty| ty.rust_type = names.next().cloned().unwrap_or_default());
        self.origin = origin;
    }

    /// The steps from the predecessors of its program to that program.
    fn upgrades(&self) -> Vec<Step> {
        let upgrades = self.origin.iter().flat_map(|origin| origin.upgrades.iter().cloned());
        upgrades.map(|(from, changes)| Step { from, changes, ..Step::default() }).collect()
    }

    fn functions(&self) -> &[Meaning] {
        self.origin.as_ref().map_or(&[], |origin| &origin.functions)
    }

    /// Whether the constructors of a type of this program stand for functions.
    pub(super) fn has_functions_in(&self, ty: &Type) -> bool {
        self.functions().iter().any(|function| function.rust_type == ty.rust_type)
    }

    /// The meaning of a function. Its type counts only if several functions have its name.
    pub(super) fn meaning(&self, rust_type: &str, constructor: &str) -> Option<u64> {
        let named = || self.functions().iter().filter(|function| function.constructor == constructor);
        let first = named().next()?.meaning;
        if named().all(|function| function.meaning == first) {
            return Some(first);
        }
        named().find(|function| function.rust_type == rust_type).map(|function| function.meaning)
    }

    /// Whether the bytes of a state mean the same to both programs.
    pub(crate) fn is_equivalent(&self, other: &Self) -> bool {
        // Two waits of one type may have changed places, and a timer may have become periodic.
        let has_threads = self.field_roles().chain(other.field_roles()).any(Role::is_of_logged);
        self.fingerprint() == other.fingerprint()
            && self.functions() == other.functions()
            && (!has_threads || self.handlers() == other.handlers())
    }

    /// Whether a crash keeps the subject of a transformer. Without an outline, the fields have to show it.
    pub(super) fn is_logged_beside(&self, reader: &Self) -> bool {
        if let Some(outline) = &self.outline {
            return !outline.kinds.is_empty();
        }
        let mut outside_durable = self.state.parts.iter().flat_map(Type::labels);
        let loses_fields = outside_durable.any(|label| label.starts_with(INNER));
        self.field_roles().any(Role::is_of_logged)
            || !loses_fields && self.transformers_beside(reader) >= reader.transformers()
    }

    /// The roles of the durable fields of all kinds.
    fn field_roles(&self) -> impl Iterator<Item = Role<'_>> {
        self.state.parts.iter().filter_map(|kind| kind.part(DURABLE)).flat_map(Type::labels).map(Role::of)
    }

    /// The changes between the program of this schema and `P`. `lineage` has the steps that the state has
    /// gone through. If the snapshot has not named its program, the schema learns it from the predecessors.
    pub(crate) fn trace_history<P: Process>(&mut self, given: &Changes, lineage: &[Step]) -> History {
        let earlier: Vec<Predecessor> =
            P::PREDECESSOR.into_iter().flat_map(Predecessor::and_earlier).collect();
        let writer = self.find_writer::<P>(&earlier);

        // A state that began in its program has gone through no steps, but has the names that they lead to.
        for mut past in [lineage.to_vec(), self.upgrades()] {
            if let (None, Some(own)) = (writer, past.iter().rposition(|step| step.from == P::HANDLERS)) {
                let steps = past.split_off(own);
                return History {
                    steps,
                    past,
                    is_going_back: true,
                    ..History::new(given, StoredNames::of(self))
                };
            }
        }

        let mut steps = Vec::new();
        if let Some(writer) = writer.or_else(|| self.find_alike::<P>(&earlier)) {
            if self.origin.is_none() {
                self.set_origin((earlier[writer].schema)().and_then(|schema| schema.origin.clone()));
            }
            steps = Self::of::<P>().map(|own| own.upgrades()).unwrap_or_default();
            steps.drain(..steps.len().saturating_sub(writer + 1));
        }
        History { steps, past: lineage.to_vec(), ..History::new(given, StoredNames::of(self)) }
    }

    /// The position of the predecessor that has written a snapshot with this schema.
    fn find_writer<P: Process>(&self, earlier: &[Predecessor]) -> Option<usize> {
        match self.handlers() {
            0 => earlier.iter().position(|it| it.is_of_earlier_release && self.is_alike((it.schema)())),
            handlers if handlers == P::HANDLERS => None,
            handlers => earlier.iter().position(|program| program.handlers == handlers),
        }
    }

    /// The position of a predecessor with the names of this schema, which an unknown program has written.
    fn find_alike<P: Process>(&self, earlier: &[Predecessor]) -> Option<usize> {
        // If names were swapped, the types do not tell an earlier program from a later one.
        if self.handlers() == 0 || self.is_alike(Self::of::<P>()) {
            return None;
        }
        earlier.iter().position(|program| self.is_alike((program.schema)()))
    }

    fn is_alike(&self, other: Option<Arc<Self>>) -> bool {
        other.is_some_and(|other| other.fingerprint() == self.fingerprint())
    }

    /// The number of transformers around the system.
    pub(super) fn transformers(&self) -> usize {
        let shown = self.field_labels().map(|label| label.matches(INNER).count());
        shown.max().unwrap_or(0).max(self.declared_transformers)
    }

    /// The number of transformers of a stored schema. Its labels do not show it if the subject has no fields,
    /// so then it is the number of the program that reads it.
    pub(super) fn transformers_beside(&self, reader: &Self) -> usize {
        let has_same_fields = || self.field_labels().all(|label| reader.field_labels().any(|it| it == label));
        match self.transformers() {
            0 if has_same_fields() => reader.transformers(),
            shown => shown,
        }
    }

    /// The durable fields of a node, without those that the compiler adds.
    pub(crate) fn durable_fields(&self, node: &str) -> Vec<DurableField> {
        let kind = self.state.part(node.split('[').next().unwrap_or(node));
        let inner = INNER.repeat(self.transformers());
        let mut fields = Vec::new();
        for field in kind.and_then(|kind| kind.part(DURABLE)).into_iter().flat_map(|durable| &durable.parts) {
            if Role::of(&field.label) == Role::Declared {
                let name_in_source = field.label.strip_prefix(&inner).map(spelled);
                fields.push(DurableField { label: field.label.clone(), name_in_source });
            }
        }
        fields
    }

    /// The labels of the fields of all kinds, durable or not.
    fn field_labels(&self) -> impl Iterator<Item = &str> {
        let fields = self.state.parts.iter().flat_map(|kind| &kind.parts);
        let unfolded =
            fields.flat_map(|it| if it.label == DURABLE { &it.parts } else { std::slice::from_ref(it) });
        unfolded.map(|field| field.label.as_str())
    }
}
