//! A canonical form of emitted code, for fingerprints.
//!
//! Programs with one canonical form behave alike, and store their data in one layout. The form has no
//! comments, imports or hidden aliases. Local variables are numbered, and so are the constructors and fields
//! of waits, which are named after places and variables. All other names stay.

use crate::data::serde_value;
use crate::tokens::{has_word, tokens};
use proc_macro2::{Ident, Span, TokenStream};
use std::collections::BTreeMap;
use std::slice;
use syn::parse::ParseStream;
use syn::visit_mut::{self, VisitMut};
use syn::{Attribute, Expr, Fields, ImplItem, Item, Member, Meta, Path};

/// The canonical form of a file of Rust. `waits` has the names of the types of waits.
pub(crate) fn canonical(code: &str, waits: &[String]) -> String {
    let mut file = parse(code);
    file.items.retain(is_significant);
    file.items.sort_by_cached_key(|item| match item {
        Item::Fn(function) => Some(function.sig.ident.to_string()),
        _ => None,
    });

    let mut renamer = Renamer::default();
    for item in &mut file.items {
        renamer.declare_waits(item, waits);
    }
    renamer.visit_file_mut(&mut file);

    format!("{} {:?}", tokens(&prettyplease::unparse(&file)), renamer.still_named)
}

/// Some structs and enums.
pub(crate) struct ReachedTypes {
    pub(crate) names: Vec<String>,
    /// Their declarations, without comments.
    pub(crate) text: String,
}

/// The structs and enums `roots` among some items, and the types of their fields, transitively. `None` if a
/// root is missing.
pub(crate) fn reachable_types(items: Vec<Item>, roots: &[&str]) -> Option<ReachedTypes> {
    let mut types = BTreeMap::new();
    for item in items {
        let name = match &item {
            Item::Enum(item) => item.ident.to_string(),
            Item::Struct(item) => item.ident.to_string(),
            _ => continue,
        };
        types.insert(name, item);
    }
    if !roots.iter().all(|root| types.contains_key(*root)) {
        return None;
    }

    let mut reached = BTreeMap::new();
    let mut pending = TypeNames(roots.iter().map(|root| (*root).to_owned()).collect());
    while let Some(name) = pending.0.pop() {
        let Some(mut item) = types.remove(&name) else { continue };
        pending.visit_item_mut(&mut item);
        reached.insert(name, item);
    }

    let names = reached.keys().cloned().collect();
    let mut file = file_of(reached.into_values().collect());
    Renamer::default().visit_file_mut(&mut file);
    Some(ReachedTypes { names, text: prettyplease::unparse(&file) })
}

/// Collects the names of the types that code refers to.
struct TypeNames(Vec<String>);

impl VisitMut for TypeNames {
    fn visit_type_path_mut(&mut self, ty: &mut syn::TypePath) {
        self.0.extend(ty.path.segments.last().map(|segment| segment.ident.to_string()));
        visit_mut::visit_type_path_mut(self, ty);
    }
}

fn parse(code: &str) -> syn::File {
    syn::parse_file(code)
        .unwrap_or_else(|error| panic!("the emitted code is not valid Rust: {error}\n{code}"))
}

pub(crate) fn file_of(items: Vec<Item>) -> syn::File {
    syn::File { items, ..parse("") }
}

fn is_significant(item: &Item) -> bool {
    match item {
        Item::Use(_) => false,
        Item::Const(item) => !is_hidden(&item.attrs),
        Item::Fn(item) => !is_hidden(&item.attrs),
        Item::Impl(item) => !is_hidden(&item.attrs),
        Item::Type(item) => !is_hidden(&item.attrs),
        _ => true,
    }
}

/// Whether an item is `#[doc(hidden)]`. Such an item keeps an earlier name usable, and no handler uses it.
fn is_hidden(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|it| matches!(&it.meta, Meta::List(list) if list.path.is_ident("doc")))
}

/// The name that stands for a position. The emitter gives no variable such a name.
fn numbered(position: usize) -> Ident {
    Ident::new(&format!("__{position}"), Span::call_site())
}

fn path_text(path: &Path) -> String {
    Vec::from_iter(path.segments.iter().map(|segment| segment.ident.to_string())).join("::")
}

/// A constructor of a wait.
struct Wait {
    /// Its position in its enum. `None` for a struct.
    variant: Option<usize>,
    fields: Vec<Ident>,
}

impl Wait {
    /// Numbers the fields in the declaration, and keeps their names.
    fn declare(variant: Option<usize>, declared: &mut Fields) -> Self {
        let mut fields = Vec::new();
        for (position, field) in declared.iter_mut().enumerate() {
            field.attrs.clear();
            fields.extend(field.ident.replace(numbered(position)));
        }
        Self { variant, fields }
    }

    fn position(&self, member: &Member) -> Option<usize> {
        self.fields.iter().position(|field| matches!(member, Member::Named(name) if name == field))
    }
}

#[derive(Default)]
struct Renamer {
    /// The constructors of waits, by their paths.
    waits: BTreeMap<String, Wait>,
    /// The variables of the current function, in the order of their first bindings.
    locals: Vec<Ident>,
    /// The names, with their numbers, that may be used in a place where they cannot be replaced.
    still_named: Vec<(String, usize)>,
}

impl Renamer {
    /// Numbers the constructors and fields of an item, if it declares one of the types `waits`.
    fn declare_waits(&mut self, item: &mut Item, waits: &[String]) {
        match item {
            Item::Struct(item) if waits.contains(&item.ident.to_string()) => {
                self.waits.insert(item.ident.to_string(), Wait::declare(None, &mut item.fields));
            }
            Item::Enum(item) if waits.contains(&item.ident.to_string()) => {
                for (position, variant) in item.variants.iter_mut().enumerate() {
                    let path = format!("{}::{}", item.ident, variant.ident);
                    self.waits.insert(path, Wait::declare(Some(position), &mut variant.fields));
                    variant.ident = numbered(position);
                    variant.attrs.clear();
                }
            }
            _ => {}
        }
    }

    fn rename_member(&self, constructor: &Path, member: &mut Member) {
        let wait = self.waits.get(&path_text(constructor));
        if let Some(position) = wait.and_then(|wait| wait.position(member)) {
            *member = Member::Named(numbered(position));
        }
    }

    fn rename_local(&self, name: &mut Ident) {
        if let Some(position) = self.locals.iter().position(|local| *local == *name) {
            *name = numbered(position);
        }
    }
}

impl VisitMut for Renamer {
    fn visit_attributes_mut(&mut self, attributes: &mut Vec<Attribute>) {
        // Defaults and limits on depth do not change how a value is encoded.
        let is_neutral = |it: &Attribute| {
            ["default", "with"].iter().any(|key| serde_value(slice::from_ref(it), key).is_some())
        };
        attributes.retain(|attribute| attribute.path().is_ident("serde") && !is_neutral(attribute));
    }

    fn visit_item_impl_mut(&mut self, block: &mut syn::ItemImpl) {
        block.items.retain(|item| match item {
            ImplItem::Const(item) => !is_hidden(&item.attrs),
            ImplItem::Fn(item) => !is_hidden(&item.attrs),
            _ => true,
        });
        visit_mut::visit_item_impl_mut(self, block);
    }

    fn visit_signature_mut(&mut self, signature: &mut syn::Signature) {
        self.locals.clear();
        visit_mut::visit_signature_mut(self, signature);
    }

    fn visit_pat_ident_mut(&mut self, pattern: &mut syn::PatIdent) {
        // `None` and constants have the syntax of variables.
        let is_variable = !pattern.ident.to_string().starts_with(char::is_uppercase);
        if is_variable && !self.locals.contains(&pattern.ident) {
            self.locals.push(pattern.ident.clone());
        }
        self.rename_local(&mut pattern.ident);
        visit_mut::visit_pat_ident_mut(self, pattern);
    }

    fn visit_expr_path_mut(&mut self, e: &mut syn::ExprPath) {
        if e.path.get_ident().is_some() {
            self.rename_local(&mut e.path.segments[0].ident);
        }
        visit_mut::visit_expr_path_mut(self, e);
    }

    fn visit_path_mut(&mut self, path: &mut Path) {
        if let Some(position) = self.waits.get(&path_text(path)).and_then(|wait| wait.variant) {
            path.segments[1].ident = numbered(position);
        }
        visit_mut::visit_path_mut(self, path);
    }

    fn visit_expr_struct_mut(&mut self, e: &mut syn::ExprStruct) {
        for field in &mut e.fields {
            // The short form has one name for the field and the variable.
            field.colon_token.get_or_insert_default();
            self.rename_member(&e.path, &mut field.member);
        }
        visit_mut::visit_expr_struct_mut(self, e);
    }

    fn visit_pat_struct_mut(&mut self, pattern: &mut syn::PatStruct) {
        for field in &mut pattern.fields {
            field.colon_token.get_or_insert_default();
            self.rename_member(&pattern.path, &mut field.member);
        }
        visit_mut::visit_pat_struct_mut(self, pattern);
    }

    fn visit_expr_field_mut(&mut self, e: &mut syn::ExprField) {
        // The type of the operand is unknown here, so it may be a wait.
        for wait in self.waits.values().filter(|wait| wait.variant.is_none()) {
            self.still_named.extend(wait.position(&e.member).map(|at| (wait.fields[at].to_string(), at)));
        }
        visit_mut::visit_expr_field_mut(self, e);
    }

    fn visit_expr_mut(&mut self, e: &mut Expr) {
        if let Expr::Macro(call) = &*e
            && call.mac.path.is_ident("matches")
            && let Ok(expanded) = call.mac.parse_body_with(expand_matches)
        {
            *e = Expr::Match(expanded);
        }
        visit_mut::visit_expr_mut(self, e);
    }

    fn visit_macro_mut(&mut self, call: &mut syn::Macro) {
        let arguments = call.tokens.to_string();
        let locals = self.locals.iter().map(Ident::to_string).zip(0_usize..);
        self.still_named.extend(locals.filter(|(name, _)| has_word(&arguments, name)));
    }
}

/// Parses the arguments of `matches!` as the `match` that they stand for.
fn expand_matches(arguments: ParseStream<'_>) -> syn::Result<syn::ExprMatch> {
    let operand: Expr = arguments.parse()?;
    arguments.parse::<syn::Token![,]>()?;
    let pattern: TokenStream = arguments.parse()?;

    let mut expanded: syn::ExprMatch =
        syn::parse_str(&format!("match () {{ {pattern} => true, _ => false }}"))?;
    *expanded.expr = operand;
    Ok(expanded)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CODE: &str = r#"
        enum Wait { #[serde(rename = "line 7")] Line7 { kept: i64 }, Line9 }
        struct Pair { left: i64, right: i64 }
        /// Adds.
        fn add(kept: i64, left: i64) -> Pair {
            let held = Wait::Line7 { kept };
            let is_set = matches!(Some(held), Some(Wait::Line7 { kept: 1 }) | None);
            Pair { left, right: kept - 2 }
        }"#;

    fn is_changed_by(from: &str, to: &str) -> bool {
        assert!(CODE.contains(from), "{from}");
        let waits = ["Wait".to_owned()];
        canonical(CODE, &waits) != canonical(&CODE.replace(from, to), &waits)
    }

    #[test]
    fn lines_comments_and_local_names_do_not_count() {
        for (from, to) in [
            ("7", "8"),
            ("kept", "saved"),
            ("held", "other"),
            ("left,", "left: left,"),
            ("/// Adds.", "#[doc(hidden)] fn alias() {}"),
        ] {
            assert!(!is_changed_by(from, to), "{from}");
        }
    }

    #[test]
    fn behaviour_and_stored_names_count() {
        for (from, to) in [
            ("kept - 2", "kept - 3"),
            ("kept - 2", "left - 2"),
            ("left", "first"),
            ("left: i64, right: i64", "right: i64, left: i64"),
            ("Wait::Line7 { kept: 1 }", "Wait::Line9"),
            ("None", "any"),
        ] {
            assert!(is_changed_by(from, to), "{to}");
        }
    }
}
