//! The types of an emitted program, as far as translations need them.

use std::collections::BTreeMap;
use std::fmt;
use syn::{Fields, GenericArgument, Item, PathArguments};

/// A type in emitted code. Tuples have the name `()`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Type {
    pub(super) name: String,
    pub(super) args: Vec<Type>,
}

/// A constructor with its fields. That of a struct has no name.
#[derive(Clone, Debug)]
pub(super) struct Constructor {
    pub(super) name: String,
    pub(super) fields: Vec<(String, Type)>,
}

/// A struct or an enum.
#[derive(Clone, Debug)]
pub(super) struct Definition {
    module: String,
    params: Vec<String>,
    pub(super) constructors: Vec<Constructor>,
}

/// One of the two programs.
pub(super) struct Side {
    /// The module that contains its modules.
    place: String,
    pub(super) types: BTreeMap<String, Definition>,
    /// The type that stands for the state of the replicated machine on nodes.
    pub(super) machine: String,
    /// The type that this type stands for, if it is that of a program which has taken over from another one.
    current: Option<Type>,
    /// The names of all nodes.
    pub(super) nodes: Vec<String>,
}

impl Type {
    pub(super) fn named(name: &str) -> Self {
        Self { name: name.to_owned(), args: Vec::new() }
    }

    fn parse(ty: &syn::Type) -> Self {
        match ty {
            syn::Type::Tuple(tuple) => {
                Self { name: "()".to_owned(), args: tuple.elems.iter().map(Self::parse).collect() }
            }
            syn::Type::Path(path) => {
                let Some(last) = path.path.segments.last() else { return Self::named("?") };
                let args = match &last.arguments {
                    PathArguments::AngleBracketed(args) => {
                        let types = args.args.iter().filter_map(|arg| match arg {
                            GenericArgument::Type(ty) => Some(Self::parse(ty)),
                            _ => None,
                        });
                        types.collect()
                    }
                    _ => Vec::new(),
                };
                Self { name: last.ident.to_string(), args }
            }
            _ => Self::named("?"),
        }
    }

    /// The type with arguments in the place of parameters.
    fn with(&self, params: &[String], args: &[Self]) -> Self {
        if let Some(at) = params.iter().position(|param| *param == self.name) {
            return args.get(at).cloned().unwrap_or_else(|| self.clone());
        }
        Self { name: self.name.clone(), args: self.args.iter().map(|arg| arg.with(params, args)).collect() }
    }
}

/// As in the source.
impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let args: Vec<String> = self.args.iter().map(ToString::to_string).collect();
        match (self.name.as_str(), args.is_empty()) {
            ("()", _) => write!(f, "({})", args.join(", ")),
            ("i64", _) => f.write_str("int"),
            ("Text", _) => f.write_str("string"),
            (name, true) => f.write_str(name),
            (name, false) => write!(f, "{name}<{}>", args.join(", ")),
        }
    }
}

impl Side {
    /// Reads the types in some modules.
    pub(super) fn new<'m>(
        place: &str,
        modules: impl Iterator<Item = (&'m str, &'m str)>,
        machine: &str,
    ) -> Self {
        let mut side = Self {
            place: place.to_owned(),
            types: BTreeMap::new(),
            machine: machine.to_owned(),
            current: None,
            nodes: Vec::new(),
        };
        for (module, text) in modules {
            if module == "system" {
                side.nodes = nodes(text);
            }
            for item in syn::parse_file(text).map(|file| file.items).unwrap_or_default() {
                side.item(module, &item);
            }
        }
        side
    }

    fn item(&mut self, module: &str, item: &Item) {
        let (name, generics, constructors) = match item {
            Item::Struct(item) => {
                let only = Constructor { name: String::new(), fields: fields(&item.fields) };
                (&item.ident, &item.generics, vec![only])
            }
            Item::Enum(item) => {
                let all = item.variants.iter().map(|variant| Constructor {
                    name: variant.ident.to_string(),
                    fields: fields(&variant.fields),
                });
                (&item.ident, &item.generics, all.collect())
            }
            Item::Type(item) => {
                if item.ident == self.machine.as_str() {
                    self.current = Type::parse(&item.ty).args.pop();
                    let place = Definition {
                        module: module.to_owned(),
                        params: Vec::new(),
                        constructors: Vec::new(),
                    };
                    self.types.insert(self.machine.clone(), place);
                }
                return;
            }
            _ => return,
        };
        let params = generics.type_params().map(|param| param.ident.to_string()).collect();
        self.types.insert(name.to_string(), Definition { module: module.to_owned(), params, constructors });
    }

    /// See [`Self::current`].
    pub(super) fn current(&self) -> Option<Type> {
        self.current.clone()
    }

    /// The path of a type that is declared in the program.
    pub(super) fn path(&self, name: &str) -> String {
        let module = self.types.get(name).map_or("types", |definition| definition.module.as_str());
        format!("{}::{module}::{name}", self.place)
    }

    /// A type as it is written outside of the program.
    pub(super) fn written(&self, ty: &Type) -> String {
        let args: Vec<String> = ty.args.iter().map(|arg| self.written(arg)).collect();
        let name = match ty.name.as_str() {
            "()" => return format!("({})", args.iter().map(|arg| format!("{arg}, ")).collect::<String>()),
            name if self.types.contains_key(name) => self.path(name),
            "List" | "Map" | "Set" | "Text" | "Caller" | "Time" | "Duration" => {
                format!("verdi_runtime::{}", ty.name)
            }
            name => name.to_owned(),
        };
        if args.is_empty() { name } else { format!("{name}<{}>", args.join(", ")) }
    }

    /// The constructors of a type that is declared in the program.
    pub(super) fn constructors(&self, ty: &Type) -> Option<Vec<Constructor>> {
        let definition = self.types.get(&ty.name)?;
        let with = |constructor: &Constructor| Constructor {
            name: constructor.name.clone(),
            fields: constructor
                .fields
                .iter()
                .map(|(name, field)| (name.clone(), field.with(&definition.params, &ty.args)))
                .collect(),
        };
        Some(definition.constructors.iter().map(with).collect())
    }
}

fn fields(all: &Fields) -> Vec<(String, Type)> {
    let name = |field: &syn::Field| field.ident.as_ref().map(ToString::to_string).unwrap_or_default();
    all.iter().map(|field| (name(field), Type::parse(&field.ty))).collect()
}

/// The names of nodes, which the module `system` gives to a macro.
fn nodes(system: &str) -> Vec<String> {
    let names = system.split_once("identity!").and_then(|(_, rest)| rest.split_once(';'));
    let names = names.map_or("", |(names, _)| names);
    names.split('"').skip(1).step_by(2).map(str::to_owned).collect()
}
