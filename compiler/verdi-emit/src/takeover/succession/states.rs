//! Translates states. Unlike other values, a state can gain fields without defaults: they have initial
//! values.

use super::pairing::{Counterpart, candidates};
use super::translation::{Case, Translator, Way};
use crate::takeover::Refusal;
use crate::takeover::manifest::Layer;
use crate::takeover::types::{Constructor, Field, Type};
use std::fmt::Write;

/// A state of the earlier program or a field of it, with its counterpart in the new program.
pub(super) struct Continuation<'c> {
    pub(super) from: &'c Type,
    pub(super) to: &'c Type,
    /// The earlier value.
    pub(super) place: String,
    /// The initial value in the new program.
    pub(super) initial: String,
}

/// Who has declared the fields of a state.
#[derive(Clone, Copy)]
pub(super) enum Owner<'o> {
    /// The outermost of some layers of the machine: those of the earlier program, and those of the new one.
    Layers(&'o [Layer], &'o [Layer]),
    /// A kind of the transformer.
    Kind(&'o str),
    /// It is a record in a field, of the user or of a transformer.
    Record { is_users: bool },
}

impl Translator<'_> {
    /// An expression for a state of the new program that goes on from one of the earlier program.
    pub(super) fn state(
        &mut self,
        way: Way,
        state: &Continuation<'_>,
        owner: Owner<'_>,
    ) -> Result<String, Refusal> {
        let Continuation { from, to, place, initial } = state;
        let (Some(old), Some(new)) = (self.before.record(from), self.now.record(to)) else {
            let value = self.value(way, from, to, place)?;
            return Ok(match value.contains('?') {
                true => format!("(|| Some({value}))().unwrap_or_else(|| {initial}.clone())"),
                false => value,
            });
        };
        check_hidden_names(to, &old, &new)?;

        self.pairing.constructor(&old, std::slice::from_ref(&new), [from, to]);
        let qualified = format!("{}.{}", from.name, old.label);
        let owners: Vec<&str> = match owner {
            // A type may have the name of the system.
            Owner::Layers(_, news) if !self.pairing.is_users_name(&news[0].system) => {
                vec![&old.label, &new.label, &news[0].system, &qualified]
            }
            Owner::Kind(kind) => vec![kind],
            Owner::Layers(..) | Owner::Record { .. } => vec![&old.label, &new.label, &to.name, &qualified],
        };
        let counterparts = self.pairing.fields(from, &old.fields, &new.fields, &owners)?;
        self.note_lost_fields(Case { ty: from, constructor: &old }, &new, &counterparts, owner, owners[0])?;

        let mut fields = String::new();
        for (at, field) in new.fields.iter().enumerate() {
            let name = format!("`{}.{}`", owners[0], field.label);
            let initial = format!("{initial}.{}", field.name);
            let value = match (counterparts.iter().position(|it| *it == Counterpart::At(at)), &field.default)
            {
                (Some(source), _) => {
                    let Field { name: source, ty: from, .. } = &old.fields[source];
                    self.at = name;
                    let inner =
                        Continuation { from, to: &field.ty, place: format!("{place}.{source}"), initial };
                    self.state(way, &inner, owner.of_field(field))?
                }
                (None, Some(default)) => format!("{default}()"),
                (None, None) => {
                    self.notes.insert(format!("{name} begins with its initial value"));
                    format!("{initial}.clone()")
                }
            };
            let _ = write!(fields, "{}: {value}, ", field.name);
        }
        Ok(format!("{} {{ {fields} }}", self.now.path(&to.name)))
    }

    /// Notes the fields of an earlier state that have no counterpart. Options name them after `prefix`.
    fn note_lost_fields(
        &mut self,
        Case { ty, constructor: old }: Case<'_>,
        new: &Constructor,
        counterparts: &[Counterpart],
        owner: Owner<'_>,
        prefix: &str,
    ) -> Result<(), Refusal> {
        for (at, (field, counterpart)) in old.fields.iter().zip(counterparts).enumerate() {
            let name = format!("{prefix}.{}", field.label);
            let is_needed = !owner.is_users() && new.fields.iter().any(|it| it.label == field.label);
            match counterpart {
                Counterpart::At(_) => {}
                Counterpart::Discarded if is_needed => {
                    return Err(
                        format!("`{name}` cannot be discarded, because a transformer needs it").into()
                    );
                }
                Counterpart::Discarded => {
                    self.notes.insert(format!("the value of `{name}` is discarded"));
                }
                Counterpart::Missing if owner.is_without_data(old, at) => {}
                Counterpart::Missing => {
                    self.pairing.note_missing(ty, &name, candidates(field, &new.fields, counterparts));
                }
            }
        }
        Ok(())
    }

    /// The functions that translate the durable state of a node, in both directions.
    pub(super) fn members(&mut self) -> Result<String, Refusal> {
        let mut forward = String::new();
        let mut back = String::new();
        for old in self.before.kinds() {
            let Some(new) = self.now.kinds().into_iter().find(|new| new.variant == old.variant) else {
                return Err(format!("the nodes `{}` are gone", old.label).into());
            };

            let mut keeps = String::new();
            let mut returns = String::new();
            if let (Some(from), Some(to)) = (&old.durable, &new.durable) {
                let state =
                    Continuation { from, to, place: "it.durable".to_owned(), initial: "new".to_owned() };
                let state = self.state(Way::Keep, &state, Owner::Kind(&new.label))?;
                keeps = format!("let new = (*node.durable).clone();\n*node.durable = {state};\n");
                let state = self.value(Way::Back, to, from, "*it.durable")?;
                returns = format!(
                    "let Some(state) = (|| Some({state}))() else {{ return Ok(None) }};\n*node.durable = state;\n"
                );
            } else if old.durable.is_some() {
                return Err(format!("the nodes `{}` no longer have durable state", old.label).into());
            }

            let earlier = format!("{}::{}", self.before.path("Member"), old.variant);
            let later = format!("Self::{}", new.variant);
            let arm = |from: &str, me: &str, ty: String, durable: &str, to: &str| {
                format!(
                    "{from}(it) => {{\nlet Some(me) = {me}(&it.me) else {{ return Ok(None) }};\nlet mut node = {ty}::new(me)?;\n{durable}Ok(Some({to}(node)))\n}}\n"
                )
            };
            forward += &arm(&earlier, "node", self.now.path(&new.ty.name), &keeps, &later);
            back += &arm(&later, "node_before", self.before.path(&old.ty.name), &returns, &earlier);
        }

        Ok(format!(
            "fn state(before: &Self::Before) -> Result<Option<Self>, Fault> {{ match before {{ {forward} }} }}\n\n\
             fn state_before(&self) -> Result<Option<Self::Before>, Fault> {{ match self {{ {back} _ => Ok(None) }} }}"
        ))
    }
}

impl Owner<'_> {
    fn is_users(self) -> bool {
        match self {
            Self::Layers(_, news) => news.len() == 1,
            Self::Kind(_) => false,
            Self::Record { is_users } => is_users,
        }
    }

    fn of_field(self, field: &Field) -> Self {
        match self {
            Self::Layers([_, olds @ ..], [_, news @ ..])
                if news.first().is_some_and(|it| it.state == field.ty.name) =>
            {
                Self::Layers(olds, news)
            }
            _ => Self::Record { is_users: self.is_users() },
        }
    }

    /// Whether a field of an earlier state is ghost state, or keeps the time for a machine that no longer
    /// needs it.
    fn is_without_data(self, old: &Constructor, at: usize) -> bool {
        let is_hidden = old.fields[at].label.contains('#');
        let Self::Layers(olds, _) = self else { return is_hidden };
        let is_clock =
            clock_position(old).is_some_and(|clock| at >= clock && (at < clock + 2 || !self.is_users()));
        is_hidden || is_clock || olds[0].ghost_fields.contains(&old.fields[at].label)
    }
}

/// Checks that no declared field of a timed machine is mistaken for a hidden one.
fn check_hidden_names(ty: &Type, old: &Constructor, new: &Constructor) -> Result<(), Refusal> {
    let (Some(old_clock), Some(new_clock)) = (clock_position(old), clock_position(new)) else {
        return Ok(());
    };
    let (old_declared, old_hidden) = old.fields.split_at(old_clock);
    let (new_declared, new_hidden) = new.fields.split_at(new_clock);
    if old_hidden.iter().zip(new_hidden).take(2).any(|(old, new)| old.name != new.name) {
        return Err(format!(
            "`{ty}` gains or loses a field `now` or `started`, names that its clock has too. Use another name"
        )
        .into());
    }

    for (hidden, declared) in [(old_hidden, new_declared), (new_hidden, old_declared)] {
        if let Some(Field { name, .. }) =
            hidden.iter().find(|field| declared.iter().any(|it| it.name == field.name))
        {
            return Err(format!("`{ty}` gains or loses a field `{name}`, a name that the deadline of its timer has too. Use another name").into());
        }
    }
    Ok(())
}

/// If this is the state of a timed machine: the position of its clock. The next field says whether the
/// machine has started, and the others when its timers are due. Their names depend on the declared fields.
fn clock_position(state: &Constructor) -> Option<usize> {
    let started = state.fields.iter().rposition(|field| !field.name.contains("_due"))?;
    let clock = started.checked_sub(1)?;
    let is_named =
        state.fields[clock].name.starts_with("now") && state.fields[started].name.starts_with("started");
    (is_named && state.fields[clock].ty.name == "Time").then_some(clock)
}
