//! Files with declarations that could not be parsed. A name that seems to be missing may have been declared there.

use crate::check::Source;
use verdi_diagnostics::{Code, Diagnostic, codes};
use verdi_syntax::ast::{Item, Module, NetworkItem, NodeItem, SystemBody, SystemItem};

const UNKNOWN: &[Code] = &[
    codes::V0201,
    codes::V0202,
    codes::V0203,
    codes::V0204,
    codes::V0207,
    codes::V0209,
    codes::V0210,
    codes::V0211,
    codes::V0212,
    codes::V0405,
    codes::V0501,
    codes::V0502,
    codes::V0505,
    codes::V0518,
    codes::V0523,
];

/// Removes errors about unknown names, and all warnings, from files with declarations that could not be parsed. The
/// syntax errors are enough.
pub(crate) fn forgive(sources: &[Source<'_>], diagnostics: &mut Vec<Diagnostic>) {
    let broken: Vec<_> =
        sources.iter().filter(|source| has_holes(source.module)).map(|source| source.file).collect();
    diagnostics.retain(|diagnostic| {
        !broken.contains(&diagnostic.primary.span.file)
            || diagnostic.is_error() && !UNKNOWN.contains(&diagnostic.code)
    });
}

fn has_holes(module: &Module) -> bool {
    module.items.iter().any(|item| match item {
        Item::Error(_) => true,
        Item::System(system) => match &system.body {
            SystemBody::Members(items) => items.iter().any(in_system),
            SystemBody::Application(_) => false,
        },
        Item::Transformer(transformer) => transformer.items.iter().any(in_system),
        Item::Network(network) => network.items.iter().any(|item| matches!(item, NetworkItem::Error(_))),
        Item::Use(_)
        | Item::Type(_)
        | Item::Fn(_)
        | Item::Constant(_)
        | Item::Proof(_)
        | Item::Check(_)
        | Item::Test(_)
        | Item::Program(_) => false,
    })
}

fn in_system(item: &SystemItem) -> bool {
    match item {
        SystemItem::Error(_) => true,
        SystemItem::Node(node) => node.items.iter().any(|item| matches!(item, NodeItem::Error(_))),
        SystemItem::Type(_)
        | SystemItem::Fn(_)
        | SystemItem::Message(_)
        | SystemItem::Property(_)
        | SystemItem::Requires(_)
        | SystemItem::Monitor(_)
        | SystemItem::Lift(_) => false,
    }
}
