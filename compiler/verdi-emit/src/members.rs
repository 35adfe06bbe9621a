//! The fields and methods of the type of a kind.

use crate::names::{NameScope, snake};
use verdi_core::{Durability, FieldRole};
use verdi_hir::hir::{Field, FieldId, Kind};

/// The names of fields of the same durability. They differ from the names of the fields that every kind has.
pub(crate) fn field_names(fields: &[&Field]) -> Vec<String> {
    let mut scope = NameScope::default();
    let own = |name: String| if matches!(name.as_str(), "me" | "durable") { name + "_" } else { name };
    fields.iter().map(|field| scope.unique(own(snake(&field.name)))).collect()
}

/// The fields of a kind with this durability.
pub(crate) fn fields(kind: &Kind, durability: Durability) -> Vec<&Field> {
    kind.fields.values().filter(|field| field.durability == durability).collect()
}

/// The path from a node to its ticket counter, if its handlers wait. A change through it needs no sync.
pub(crate) fn ticket_counter(kind: &Kind) -> Option<String> {
    let durable = fields(kind, Durability::Durable);
    let at = durable.iter().position(|field| field.role == FieldRole::Tickets)?;
    Some(format!("durable.untracked().{}", field_names(&durable)[at]))
}

/// The path from a node to one of its fields.
pub(crate) fn field_path(kind: &Kind, field: FieldId) -> String {
    let field = &kind.fields[field];
    let beside = fields(kind, field.durability);
    let at = beside.iter().position(|other| std::ptr::eq(*other, field)).unwrap_or_default();
    let name = &field_names(&beside)[at];
    match field.durability {
        Durability::Durable => format!("durable.{name}"),
        Durability::Volatile | Durability::Ghost => name.clone(),
    }
}

/// A method of a node. If it is `read_only`, it takes `&self` and has no effects.
pub(crate) fn method(
    doc: &str,
    name: &str,
    params: &[String],
    result: &str,
    code: &str,
    read_only: bool,
) -> String {
    // An unused parameter `fx` of the source is `_fx`. No variable begins with two underscores.
    let is_taken = params.iter().any(|param| param.starts_with("_fx:"));
    let unused = if is_taken { "__fx" } else { "_fx" };
    let fx = if crate::tokens::has_word(code, "fx") { "fx" } else { unused };
    let mut all = vec![if read_only { "&self".to_owned() } else { "&mut self".to_owned() }];
    all.extend_from_slice(params);
    if !read_only {
        all.push(format!("{fx}: &mut Effects"));
    }
    format!("{doc}fn {name}({}) -> Result<{result}, Fault> {{ {code} }}\n\n", all.join(", "))
}
