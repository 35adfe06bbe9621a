//! Names in Rust.
//!
//! Different names in the source can lead to the same name in Rust, or to one that the emitted crate uses itself. [`NameScope`] resolves
//! such conflicts by adding numbers.

use crate::package::imported;
use rustc_hash::{FxHashMap, FxHashSet};
use std::collections::BTreeMap;
use verdi_hir::hir::{KindId, Program, System, Ty, TyParamId, Variant};

/// The name of the function that applies inputs, in every emitted crate.
pub(crate) const APPLY: &str = "s_apply";

/// The name of the function for the first state of a machine.
pub(crate) const INIT: &str = "s_init";

const KEYWORDS: &[&str] = &[
    "abstract", "as", "async", "await", "become", "box", "break", "const", "continue", "do", "dyn", "else",
    "enum", "extern", "false", "final", "fn", "for", "gen", "if", "impl", "in", "let", "loop", "macro",
    "match", "mod", "move", "mut", "override", "priv", "pub", "ref", "return", "static", "struct", "trait",
    "true", "try", "type", "typeof", "unsafe", "unsized", "use", "virtual", "where", "while", "yield",
];

/// Names that an emitted crate cannot have: it depends on crates of these names, or Cargo uses folders of these names.
const CRATES: &[&str] =
    &["std", "core", "serde", "verdi_runtime", "build", "deps", "examples", "incremental"];

/// The modules that every emitted crate has.
const MODULES: &[&str] = &["lib", "main", "system", "types", "service"];

/// Names from Rust's prelude that no type of a system can have.
const PRELUDE: &[&str] = &[
    "Option", "Result", "String", "Vec", "Box", "Some", "None", "Ok", "Err", "Copy", "Clone", "Debug",
    "Hash", "Ord", "Eq", "Default",
];

/// A name in snake case: `log_index` for `logIndex` or `log.index`.
pub(crate) fn snake(name: &str) -> String {
    let mut snake = String::new();
    let mut before = '_';
    for c in name.chars() {
        if c.is_ascii_alphanumeric() {
            if c.is_ascii_uppercase() && (before.is_ascii_lowercase() || before.is_ascii_digit()) {
                snake.push('_');
            }
            snake.push(c.to_ascii_lowercase());
        } else if !snake.is_empty() && !snake.ends_with('_') {
            snake.push('_');
        }
        before = c;
    }
    let snake = snake.trim_end_matches('_');
    match snake {
        "" => "x".to_owned(),
        "self" | "super" | "crate" => format!("{snake}_"),
        _ if KEYWORDS.contains(&snake) => format!("r#{snake}"),
        _ if snake.starts_with(|c: char| c.is_ascii_digit()) => format!("n{snake}"),
        _ => snake.to_owned(),
    }
}

/// The name of a module's file.
pub(crate) fn file_name(module: &str) -> String {
    format!("{}.rs", module.trim_start_matches("r#"))
}

/// The name of a constant: `LOG_INDEX`.
pub(crate) fn constant(name: &str) -> String {
    snake(name).trim_start_matches("r#").to_ascii_uppercase()
}

/// A name in camel case: `LogIndex` for `log_index`, and `Http` for `HTTP`.
pub(crate) fn camel(name: &str) -> String {
    let mut camel = String::new();
    for word in name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()) {
        let mut letters = word.chars();
        let first = letters.next().map(|c| c.to_ascii_uppercase());
        let is_upper = word.len() > 2 && !word.contains(|c: char| c.is_ascii_lowercase());
        camel.extend(first);
        camel.extend(letters.map(|c| if is_upper { c.to_ascii_lowercase() } else { c }));
    }
    match camel.as_str() {
        "" => "X".to_owned(),
        "Self" => "Self_".to_owned(),
        _ if camel.starts_with(|c: char| c.is_ascii_digit()) => format!("N{camel}"),
        _ => camel,
    }
}

/// A name without `r#`, to form other names.
pub(crate) fn bare(name: &str) -> &str {
    name.trim_start_matches("r#")
}

/// A name for a crate that is as similar to `name` as Cargo and Rust allow.
pub fn crate_name(name: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let mut plain = name.replace(|c| !is_plain(c), "_");
    if !plain.contains(|c: char| c.is_ascii_alphanumeric()) {
        return "system".to_owned();
    }
    if plain.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
        plain.insert(0, 'n');
    }
    let library = plain.replace('-', "_");
    let is_reserved = ["self", "super", "crate", "Self"].contains(&library.as_str())
        || KEYWORDS.contains(&library.as_str())
        || CRATES.contains(&library.as_str());
    if is_reserved { plain + "_system" } else { plain }
}

/// The names that belong to a kind.
#[derive(Clone)]
pub(crate) struct KindNames {
    /// The type of its state.
    pub(crate) ty: String,
    /// Its module.
    pub(crate) module: String,
    /// The constant of `Node` with its nodes.
    pub(crate) nodes: String,
}

impl KindNames {
    /// The method of `Node` that tests for this kind.
    pub(crate) fn is(&self) -> String {
        format!("is_{}", bare(&self.module))
    }
}

/// The names of a system's declarations.
#[derive(Clone)]
pub(crate) struct Names {
    pub(crate) kinds: BTreeMap<KindId, KindNames>,
    pub(crate) timers: Vec<String>,
    /// Constants, or functions if the type is not `Copy`.
    pub(crate) params: Vec<String>,
    pub(crate) generics: FxHashMap<TyParamId, String>,
    /// The module of functions.
    pub(crate) functions: String,
    /// The module with the table of lines.
    pub(crate) lines: String,
    /// The type of instants: its path, if the source has a name that would hide it.
    pub(crate) time: &'static str,
    pub(crate) types: NameScope,
    pub(crate) modules: NameScope,
}

impl Names {
    /// The names of a system's declarations, without its parameters.
    pub(crate) fn new(program: &Program, system: &System) -> Self {
        let mut types: NameScope = imported().chain(["Option", "Result"]).collect();
        let mut modules: NameScope = MODULES.iter().copied().collect();
        let mut constants: NameScope = ["ALL"].into_iter().collect();
        let mut kinds = BTreeMap::new();
        for (id, kind) in &system.members.kinds {
            let (ty, module) = (types.unique(camel(&kind.name)), modules.unique(snake(&kind.name)));
            let nodes = constants.unique(bare(&module).to_ascii_uppercase());
            kinds.insert(id, KindNames { ty, module, nodes });
        }
        // Kinds can have these names: see `prelude`.
        types.extend(PRELUDE.iter().map(|name| (*name).to_owned()));
        types.extend(kinds.values().map(|kind| format!("{}Durable", kind.ty)));
        let declared = program.types.values().map(|def| def.name.as_str());
        let mut declared = declared
            .chain(program.systems.values().map(|system| system.name.as_str()))
            .chain(system.members.kinds.values().map(|kind| kind.name.as_str()))
            .chain(program.ty_params.values().map(|name| name.as_str()));
        Self {
            time: if declared.any(|name| camel(name) == "Time") { "verdi_runtime::Time" } else { "Time" },
            kinds,
            timers: distinct(system.members.timers.iter().map(|timer| timer.name.as_str()), camel),
            params: Vec::new(),
            generics: generics(program),
            functions: modules.unique("functions".to_owned()),
            lines: modules.unique("source_lines".to_owned()),
            types,
            modules,
        }
    }

    /// The name of a type of Rust's prelude, or its path if a kind hides it.
    pub(crate) fn prelude(&self, path: &'static str) -> &'static str {
        let name = path.rsplit("::").next().unwrap_or(path);
        if self.kinds.values().any(|kind| kind.ty == name) { path } else { name }
    }
}

/// The names of type parameters. They differ from the names of all types.
fn generics(program: &Program) -> FxHashMap<TyParamId, String> {
    let mut known: NameScope = imported().chain(PRELUDE.iter().copied()).collect();
    known.extend(program.types.values().map(|def| camel(&def.name)));
    let owners = program.types.values().map(|def| &def.params);
    let owners = owners.chain(program.fns.values().map(|def| &def.type_params));
    let mut names = FxHashMap::default();
    for owner in owners {
        let mut scope = known.clone();
        names.extend(owner.iter().map(|param| (*param, scope.unique(camel(&program.ty_params[*param])))));
    }
    names
}

/// Different names in one scope.
pub(crate) fn distinct<'n>(names: impl Iterator<Item = &'n str>, style: fn(&str) -> String) -> Vec<String> {
    let mut scope = NameScope::default();
    names.map(|name| scope.unique(style(name))).collect()
}

/// The names of all constructors of a type.
pub(crate) fn variants(all: &[Variant]) -> Vec<String> {
    distinct(all.iter().map(|variant| variant.name.as_str()), camel)
}

/// For each input, the pattern that matches it with any fields.
pub(crate) fn input_patterns(all: &[Variant]) -> Vec<String> {
    let pattern = |(input, name): (&Variant, String)| {
        format!("Input::{name}{}", if input.fields.is_empty() { "" } else { " { .. }" })
    };
    all.iter().zip(variants(all)).map(pattern).collect()
}

/// The names of a constructor's fields.
pub(crate) fn labels(fields: &[(impl AsRef<str>, Ty)]) -> Vec<String> {
    distinct(fields.iter().map(|(label, _)| label.as_ref()), snake)
}

/// The names that are already used in a scope.
#[derive(Clone, Debug, Default)]
pub(crate) struct NameScope(FxHashSet<String>);

impl<'n> FromIterator<&'n str> for NameScope {
    fn from_iter<T: IntoIterator<Item = &'n str>>(names: T) -> Self {
        Self(names.into_iter().map(str::to_owned).collect())
    }
}

impl Extend<String> for NameScope {
    fn extend<T: IntoIterator<Item = String>>(&mut self, names: T) {
        self.0.extend(names);
    }
}

impl NameScope {
    /// Adds a name, with a number if it is already used.
    pub(crate) fn unique(&mut self, name: String) -> String {
        let has_gap = name.ends_with('_') || name.starts_with(|c: char| c.is_ascii_uppercase());
        let gap = if has_gap { "" } else { "_" };
        let numbered = (2_u32..).map(|number| format!("{}{gap}{number}", name.trim_start_matches("r#")));
        let free = std::iter::once(name.clone()).chain(numbered).find(|name| !self.0.contains(name));
        let free = free.unwrap_or(name);
        self.0.insert(free.clone());
        free
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_follow_the_conventions_of_rust() {
        assert_eq!(snake("inner.logIndex"), "inner_log_index");
        assert_eq!(snake("type"), "r#type");
        assert_eq!(constant("snapshot_every"), "SNAPSHOT_EVERY");
        assert_eq!(camel("KV.State"), "KVState");
        assert_eq!(camel("HTTP"), "Http");
        assert_eq!([camel("_1"), camel("_")], ["N1", "X"]);
        assert_eq!(camel("inner.patience"), "InnerPatience");
    }

    #[test]
    fn crates_have_names_that_cargo_accepts() {
        let names = ["kv", "my-store", "MyKV", "1_lock", "async", "std", "my kv", "é", "-", ""];
        let expected = [
            "kv",
            "my-store",
            "MyKV",
            "n1_lock",
            "async_system",
            "std_system",
            "my_kv",
            "system",
            "system",
            "system",
        ];
        assert_eq!(names.map(crate_name), expected);
    }

    #[test]
    fn names_are_unique() {
        let mut scope = NameScope::from_iter(["x"]);
        assert_eq!(scope.unique("x".into()), "x_2");
        assert_eq!(scope.unique("x".into()), "x_3");
        assert_eq!(scope.unique("y".into()), "y");
    }
}
