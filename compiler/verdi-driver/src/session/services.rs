//! Users' copies of the library's services: the text to copy, and which copies are unchanged.

use super::Session;
use super::stdlib::{self, LibraryModule};
use verdi_diagnostics::Span;
use verdi_hir::known::services::{MODULE, WATCHED};
use verdi_syntax::ast::Item;

/// The name of each service, with the file that declares it.
pub fn all() -> impl Iterator<Item = (&'static str, &'static LibraryModule)> {
    stdlib::files_of(MODULE).filter_map(|file| Some((file.text.lines().find_map(split_head)?.0, file)))
}

/// The source of a service as one valid file. The case of the name and its underscores do not matter.
pub fn source_of(name: &str) -> Option<String> {
    let name = name.replace('_', "");
    let (_, main) = all().find(|(service, _)| service.eq_ignore_ascii_case(&name))?;
    let stem = main.path.trim_end_matches(".verdi");
    let parts: Vec<&str> =
        stdlib::files_of(MODULE).filter(|file| file.path.starts_with(stem)).map(|file| file.text).collect();
    if parts.len() == 1 {
        return Some(main.text.to_owned());
    }

    // The files of a larger service import only from each other.
    let without_imports = |text: &str| {
        let lines: String = text.split_inclusive('\n').filter(|line| !line.starts_with("use ")).collect();
        lines.trim_start().to_owned()
    };
    Some(parts.into_iter().map(without_imports).collect::<Vec<_>>().join("\n"))
}

/// The name and the rest of a line that begins a node.
fn split_head(line: &str) -> Option<(&str, &str)> {
    let rest = line.strip_prefix("node ")?;
    Some(rest.split_at(rest.find(['<', '('])?))
}

/// The lines of a text from the last to the first, without comment lines, imports and the names of nodes.
fn code_backwards(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().rev().map(str::trim);
    let code = lines.filter(|line| !(line.is_empty() || line.starts_with("//") || line.starts_with("use ")));
    code.map(|line| split_head(line).map_or(line, |(_, rest)| rest))
}

impl Session {
    /// The nodes that have the code of `Watched`, and follow the type and the function that it needs.
    pub(super) fn watched_stores(&self) -> Vec<Span> {
        let Some(original) = source_of(WATCHED) else { return Vec::new() };
        let is_unchanged = |node: &Span| {
            let mut own = code_backwards(self.files.slice(Span { start: 0, ..*node }));
            code_backwards(&original).all(|line| own.next() == Some(line))
        };

        let items = self.units.iter().flat_map(|unit| &unit.module.items);
        let nodes = items.filter_map(|item| match item {
            Item::System(decl) if decl.is_node => Some(decl.span),
            _ => None,
        });
        nodes.filter(is_unchanged).collect()
    }
}
