//! The types of an emitted program, as far as translations need them.

use crate::Emitter;
use crate::data::{CARRIER, serde_value};
use crate::meanings::FunctionTypes;
use crate::names::bare;
use std::collections::BTreeMap;
use std::fmt;
use syn::{Fields, GenericArgument, Item, PathArguments};

/// A type in emitted code. Tuples have the name `()`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Type {
    pub(super) name: String,
    pub(super) args: Vec<Type>,
}

/// A constructor with its fields.
#[derive(Clone, Debug)]
pub(super) struct Constructor {
    /// The name of its variant in Rust. That of a struct is empty.
    pub(super) name: String,
    /// Its name in the source.
    pub(super) label: String,
    pub(super) fields: Vec<Field>,
}

#[derive(Clone, Debug)]
pub(super) struct Field {
    /// Its name in Rust, and in the source.
    pub(super) name: String,
    pub(super) label: String,
    pub(super) ty: Type,
    /// The path of the function for its default.
    pub(super) default: Option<String>,
}

/// A kind of node.
pub(super) struct Kind {
    /// The name of its variant of `Member`, and its name in the source.
    pub(super) variant: String,
    pub(super) label: String,
    pub(super) ty: Type,
    /// The struct with its durable fields.
    pub(super) durable: Option<Type>,
}

pub(super) struct DurableField {
    pub(super) kind: String,
    pub(super) label: String,
    /// Its name in the system or the transformer that declares it.
    pub(super) name: String,
    /// Whether the innermost system declares it.
    pub(super) is_users: bool,
}

/// A struct or an enum.
#[derive(Clone, Debug)]
struct Definition {
    module: String,
    params: Vec<String>,
    constructors: Vec<Constructor>,
    /// Whether it has a variant for the values of yet another program, which is not among the constructors.
    has_carrier: bool,
}

/// One of the two programs.
pub(crate) struct Side {
    /// The module that contains its modules.
    place: String,
    types: BTreeMap<String, Definition>,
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

    /// Whether it is `Input` or `Output`.
    pub(super) fn is_interface(&self) -> bool {
        self.name == "Input" || self.name == "Output"
    }

    /// Its name, and the names in its arguments.
    pub(super) fn names(&self) -> Vec<String> {
        let mut names = vec![self.name.clone()];
        names.extend(self.args.iter().flat_map(Self::names));
        names
    }

    /// Arguments that Rust infers, such as `_, _`.
    pub(super) fn holes(&self) -> String {
        vec!["_"; self.args.len()].join(", ")
    }

    /// Whether two types consist of the same scalars and collections, whatever their declared types are
    /// called.
    pub(super) fn is_similar(&self, other: &Self) -> bool {
        const BUILT_IN: [&str; 12] = [
            "bool", "i64", "Text", "Time", "Duration", "Node", "Caller", "Option", "List", "Set", "Map", "()",
        ];
        let is_declared = |ty: &Self| !BUILT_IN.contains(&ty.name.as_str());
        let has_similar_args = || self.args.iter().zip(&other.args).all(|(own, other)| own.is_similar(other));
        is_declared(self) && is_declared(other) || self.name == other.name && has_similar_args()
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

impl Constructor {
    pub(super) fn is_struct(&self) -> bool {
        self.name.is_empty()
    }

    pub(super) fn has_labels_of(&self, other: &Self) -> bool {
        self.fields.iter().map(|field| &field.label).eq(other.fields.iter().map(|field| &field.label))
    }
}

impl Emitter<'_> {
    /// The types in the modules of this program. `machine` stands for the state of its machine on nodes.
    pub(super) fn side(&self, modules: &[(String, String)], machine: &str) -> Side {
        let nodes = Vec::from_iter(self.applied.core.nodes.values().map(|node| node.name.to_string()));
        Side::new("super", modules, machine, &nodes)
    }
}

impl Side {
    /// Reads the types in some modules, which are inside the module `place`.
    pub(super) fn new(place: &str, modules: &[(String, String)], machine: &str, nodes: &[String]) -> Self {
        let mut side = Self {
            place: place.to_owned(),
            types: BTreeMap::new(),
            machine: machine.to_owned(),
            current: None,
            nodes: nodes.to_vec(),
        };
        for (module, text) in modules {
            for item in syn::parse_file(text).map(|file| file.items).unwrap_or_default() {
                side.add_item(module, &item);
            }
        }
        side
    }

    fn add_item(&mut self, module: &str, item: &Item) {
        let path = format!("{}::{module}", self.place);
        let (name, generics, mut constructors) = match item {
            Item::Struct(item) => {
                let label = label(&item.attrs, &item.ident);
                let only = Constructor { name: String::new(), label, fields: fields(&path, &item.fields) };
                (&item.ident, &item.generics, vec![only])
            }
            Item::Enum(item) => {
                let all = item.variants.iter().map(|variant| Constructor {
                    name: variant.ident.to_string(),
                    label: label(&variant.attrs, &variant.ident),
                    fields: fields(&path, &variant.fields),
                });
                (&item.ident, &item.generics, all.collect())
            }
            Item::Type(item) if item.ident == self.machine.as_str() => {
                self.current = Type::parse(&item.ty).args.pop();
                (&item.ident, &item.generics, Vec::new())
            }
            _ => return,
        };

        let has_carrier = constructors.pop_if(|last| last.name == CARRIER).is_some();
        let params = generics.type_params().map(|param| param.ident.to_string()).collect();
        let definition = Definition { module: module.to_owned(), params, constructors, has_carrier };
        self.types.insert(name.to_string(), definition);
    }

    /// Labels functions with their meanings, and what they capture with its position.
    pub(super) fn label_functions(&mut self, functions: &FunctionTypes) {
        for (name, functions) in functions {
            let Some(definition) = self.types.get_mut(name) else { continue };
            for (constructor, function) in definition.constructors.iter_mut().zip(functions) {
                constructor.label = format!("function {:x}", function.meaning);
                for (position, field) in constructor.fields.iter_mut().enumerate() {
                    field.label = position.to_string();
                }
            }
        }
    }

    pub(super) fn declares(&self, ty: &Type) -> bool {
        self.types.contains_key(&ty.name)
    }

    pub(super) fn has_carrier(&self, ty: &Type) -> bool {
        self.types.get(&ty.name).is_some_and(|definition| definition.has_carrier)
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

    /// The constructors of the type with a name, whose fields may have its parameters as their types.
    pub(super) fn declared_constructors(&self, name: &str) -> &[Constructor] {
        self.types.get(name).map_or(&[], |definition| &definition.constructors)
    }

    /// The constructors of a type that is declared in the program.
    pub(super) fn constructors(&self, ty: &Type) -> Option<Vec<Constructor>> {
        let definition = self.types.get(&ty.name)?;
        let mut constructors = definition.constructors.clone();
        for field in constructors.iter_mut().flat_map(|constructor| &mut constructor.fields) {
            field.ty = field.ty.with(&definition.params, &ty.args);
        }
        Some(constructors)
    }

    /// The constructor of a struct with named fields.
    pub(super) fn record(&self, ty: &Type) -> Option<Constructor> {
        let only = self.constructors(ty)?.pop().filter(Constructor::is_struct)?;
        (ty.name != "Node").then_some(only)
    }

    pub(super) fn kinds(&self) -> Vec<Kind> {
        let mut kinds = Vec::new();
        for Constructor { name, label, mut fields } in
            self.constructors(&Type::named("Member")).unwrap_or_default()
        {
            let Some(Field { ty, .. }) = fields.pop() else { continue };
            let durable = Some(Type::named(&format!("{}Durable", ty.name))).filter(|it| self.declares(it));
            kinds.push(Kind { variant: name, label, ty, durable });
        }
        kinds
    }

    /// The durable fields of all kinds, without those that the compiler adds.
    pub(super) fn durable_fields(&self) -> Vec<DurableField> {
        let depth = |label: &str| label.split_inclusive('.').take_while(|part| *part == "inner.").count();
        let fields_of = |ty: &Type| self.record(ty).map(|record| record.fields).unwrap_or_default();
        let kinds = self.kinds();
        let all = kinds.iter().flat_map(|kind| kind.durable.iter().chain([&kind.ty])).flat_map(fields_of);
        let innermost = all.map(|field| depth(&field.label)).max();

        let mut fields = Vec::new();
        for kind in &kinds {
            for Field { label, .. } in kind.durable.iter().flat_map(fields_of) {
                // The compiler hides the internal fields of reusable nodes.
                let label = label.replacen("#_", "_", 1);
                if label.contains('#') {
                    continue;
                }

                let name = label.trim_start_matches("inner.").to_owned();
                let is_users = Some(depth(&label)) == innermost;
                fields.push(DurableField { kind: kind.label.clone(), label, name, is_users });
            }
        }
        fields
    }

    /// Whether a kind is the [former `Database`](crate::former_services), and the later one in a `new`
    /// program.
    pub(super) fn has_former_database(&self, kind: &str, new: &Self) -> bool {
        let has = |side: &Self, name: &str| {
            side.durable_fields().iter().any(|it| it.kind == kind && it.name == name)
        };
        crate::former_services::replaces_database(|name| has(self, name), |name| has(new, name))
    }
}

/// The name in the source of something with these attributes.
fn label(attributes: &[syn::Attribute], name: &syn::Ident) -> String {
    serde_value(attributes, "rename").unwrap_or_else(|| bare(&name.to_string()).to_owned())
}

/// `module` is the path of the module that declares the fields.
fn fields(module: &str, all: &Fields) -> Vec<Field> {
    let field = |field: &syn::Field| Field {
        name: field.ident.as_ref().map(ToString::to_string).unwrap_or_default(),
        label: field.ident.as_ref().map(|name| label(&field.attrs, name)).unwrap_or_default(),
        ty: Type::parse(&field.ty),
        default: serde_value(&field.attrs, "default").map(|function| format!("{module}::{function}")),
    };
    all.iter().map(field).collect()
}
