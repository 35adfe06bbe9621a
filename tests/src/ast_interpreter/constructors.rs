//! Resolution of names: variables, fields, kinds of nodes and constructors. Also patterns and the values of a type.

use smol_str::SmolStr;
use verdi_syntax::ast::{
    Arg, Expr, ExprKind, FieldDecl, NodeHead, NodeItem, Pattern, PatternKind, SystemItem, Type, TypeBody,
    TypeKind, VariantDecl,
};

use super::evaluator::{Access, Callee, Evaluator, Frame, Namespace};
use super::time::{Deadline, with_age};
use super::value::{ConstructorType, Data, Outcome, Stop, Value, unsupported};
use super::waits::End;

/// Whether a name is that of a type, constructor or kind.
pub(super) fn is_capital(name: &str) -> bool {
    name.trim_start_matches('_').starts_with(|c: char| c.is_ascii_uppercase())
}

struct Constructor<'a> {
    ty: ConstructorType,
    /// Its position in the type.
    rank: usize,
    fields: &'a [FieldDecl],
}

impl<'a> Evaluator<'a> {
    pub(super) fn name(&mut self, name: &'a str, types: &[ConstructorType]) -> Outcome {
        if let Some((_, value)) = self.locals.iter().rev().find(|(known, _)| known == name) {
            return Ok(value.clone());
        }
        if is_capital(name) {
            return self.construct(None, name, &[], types);
        }
        if let ("self", Some(node)) = (name, self.frame.node) {
            return Ok(Value::Node(node));
        }
        if let Some(value) = self.own_fields().and_then(|fields| fields.get(name)) {
            return Ok(value.clone());
        }
        let given = match self.frame.namespace {
            Namespace::Check(_) => self.system.row.get(name),
            Namespace::Network(at) => self.system.network.1[at].get(name),
            Namespace::File(_) | Namespace::Layer(_) => None,
        };
        if let Some(value) =
            given.or_else(|| self.layers().find_map(|layer| self.scope(layer).params.get(name)))
        {
            return Ok(value.clone());
        }
        let is_of_network = matches!(self.frame.namespace, Namespace::Network(_))
            && (["nodes", "packets"].contains(&name) || self.world.vars.contains_key(name));
        if let Some((file, e)) = self.system.program.constant(self.file(), name).filter(|_| !is_of_network) {
            return Evaluator::new(
                self.system,
                super::world::World::default(),
                Namespace::File(file),
                Access::Nothing,
            )
            .value(e);
        }
        if let (Access::World | Access::Monitor(_) | Access::Rule, Some(value)) =
            (self.frame.access, self.world.vars.get(name))
        {
            return Ok(value.clone());
        }
        match name {
            "packets" if self.frame.access == Access::Rule => Ok(Value::List(self.world.packets.clone())),
            "packets" => {
                Ok(Value::List(self.world.packets.iter().map(|it| with_age(it.clone(), 0)).collect()))
            }
            "now" => match self.frame.node {
                Some(node) => Ok(Value::Int(self.world.nodes[node].clock)),
                None => unsupported("`now` outside of a node"),
            },
            "trace" => Ok(Value::List(self.world.trace.clone())),
            "nodes" => Ok(Value::List((0..self.system.nodes.len()).map(Value::Node).collect())),
            "break" => Err(Stop::Break),
            "continue" => Err(Stop::Continue),
            "yield" => self.wait(Some((End::Resume, Deadline::default())), None).map(|_| Value::unit()),
            "inner" => match (self.frame.node, self.frame.namespace) {
                (Some(node), Namespace::Layer(layer)) => Ok(self.state(node, layer + 1)),
                _ => unsupported("`inner` outside of a node"),
            },
            _ if self.callee(name).is_some() => Ok(self.declared_function(name, types)),
            _ => unsupported(format!("the name {name}")),
        }
    }

    /// Whether the code of a node has a variable, field, parameter or constant with this name.
    pub(super) fn is_in_scope(&mut self, name: &str) -> bool {
        self.locals.iter().any(|(known, _)| known == name)
            || self.own_fields().is_some_and(|fields| fields.contains_key(name))
            || self.scope(self.layer()).params.contains_key(name)
            || self.system.program.constant(self.file(), name).is_some()
    }

    /// The nodes of a kind: a list, or a single node if the kind has no count.
    fn kind(&self, name: &str) -> Option<Value> {
        let layer = self.layer();
        if name == "Node" {
            return Some(Value::List(self.system.nodes_of(layer).map(Value::Node).collect()));
        }
        let is_kind = |item: &SystemItem| {
            matches!(item, SystemItem::Node(decl)
                if matches!(&decl.head, NodeHead::Kind(known, _) if known.text == name))
        };
        let (home, _) = match self.frame.namespace {
            // Transformers keep the names of the kinds that they wrap.
            Namespace::Check(_) => self.items().filter(|(_, item)| is_kind(item)).last()?,
            _ => self.items().find(|(_, item)| is_kind(item))?,
        };
        let of_kind = |node: &usize| {
            let node = &self.system.nodes[*node];
            node.kind == name && node.home == home
        };
        let nodes: Vec<usize> = self.system.nodes_of(layer).filter(of_kind).collect();
        match nodes.as_slice() {
            [node] if self.system.nodes[*node].single => Some(Value::Node(*node)),
            nodes => Some(Value::List(nodes.iter().copied().map(Value::Node).collect())),
        }
    }

    /// Whether a node is of the kind that the type of a sender requires.
    pub(super) fn is_of_kind(&self, node: usize, ty: &Type) -> bool {
        match &ty.kind {
            TypeKind::Named(name, _) if name.text != "Node" => match self.kind(&name.text) {
                Some(Value::List(nodes)) => nodes.contains(&Value::Node(node)),
                Some(one) => one == Value::Node(node),
                None => false,
            },
            _ => true,
        }
    }

    // ---- constructors ----

    /// The constructors in scope with a name, starting with the innermost scope.
    fn constructors(&self, name: &str) -> Vec<Constructor<'a>> {
        let mut found = Vec::new();
        for decl in self.types() {
            let ty = ConstructorType::Type(decl.name.text.clone());
            match &decl.body {
                TypeBody::Record(fields) if decl.name.text == name => {
                    found.push(Constructor { ty, rank: 0, fields });
                }
                TypeBody::Variants(variants) => found.extend(among(variants.iter(), name, &ty)),
                TypeBody::Record(_) | TypeBody::Alias(_) => {}
            }
        }
        for layer in self.layers() {
            let [messages, inputs, outputs] = self.system.events_of(layer);
            found.extend(among(messages.into_iter(), name, &ConstructorType::Message(layer)));
            found.extend(among(inputs.into_iter(), name, &ConstructorType::Input(layer)));
            found.extend(among(outputs.into_iter(), name, &ConstructorType::Output(layer)));
        }
        found
    }

    /// The value of a capitalised name: a constructor applied to its arguments, or a kind of nodes.
    pub(super) fn construct(
        &mut self,
        qualifier: Option<&str>,
        name: &'a str,
        args: &'a [Arg],
        types: &[ConstructorType],
    ) -> Outcome {
        match (qualifier, name, args) {
            (None, "None", []) => return Ok(Value::option(None)),
            (None, "Some", [content]) => {
                return Ok(Value::option(Some(self.value_as(&content.value, types)?)));
            }
            (Some("Event"), ..) => return unsupported("a constructed event"),
            _ => {}
        }

        let all = self.constructors(name);
        let is_expected = |one: &&Constructor<'a>| match qualifier {
            Some("Message") => matches!(one.ty, ConstructorType::Message(_)),
            Some("Input") => matches!(one.ty, ConstructorType::Input(_)),
            Some("Output") => matches!(one.ty, ConstructorType::Output(_)),
            Some(ty) => one.ty == ConstructorType::Type(ty.into()),
            None => types.contains(&one.ty),
        };
        let expected = all.iter().find(is_expected);
        if let (None, None, Some(kind)) = (expected, qualifier, self.kind(name)) {
            return Ok(kind);
        }
        let Some(found) = expected.or(all.first()) else {
            return unsupported(format!("the constructor {name}"));
        };

        let spread = match args.first() {
            Some(arg) if arg.spread => Some(self.value(&arg.value)?),
            _ => None,
        };
        let declared: Vec<_> = found.fields.iter().map(|field| (&field.name.text, Some(&field.ty))).collect();
        let given = self.given(self.frame, &declared, &args[usize::from(spread.is_some())..])?;
        let mut fields = Vec::new();
        for (field, value) in found.fields.iter().zip(given) {
            let label = &field.name.text;
            let value = match (value.or_else(|| spread.as_ref()?.field(label).cloned()), &field.default) {
                (Some(value), _) => value,
                (None, Some(default)) => self.default_value(default, &field.ty)?,
                (None, None) => return unsupported(format!("{name} without its {label}")),
            };
            fields.push((label.clone(), value));
        }
        let (ty, rank) = (found.ty.clone(), found.rank);
        Ok(Value::Data(Box::new(Data { ty, rank, name: name.into(), fields })))
    }

    /// The default of a field, whose constants no variable can hide.
    fn default_value(&mut self, default: &'a Expr, ty: &Type) -> Outcome {
        let types = self.constructor_types(ty);
        let locals = std::mem::take(&mut self.locals);
        let value = self.value_as(default, &types);
        self.locals = locals;
        value
    }

    /// The arguments of a call, in the order of the parameters.
    pub(super) fn arguments(&mut self, callee: &Callee<'a>, args: &'a [Arg]) -> Outcome<Vec<Value>> {
        let (params, frame) = match callee {
            Callee::Fn(namespace, decl) => (&decl.params, Frame { namespace: *namespace, ..self.frame }),
            Callee::Proc(decl) => (&decl.params, self.frame),
        };
        let declared: Vec<_> = params.iter().map(|param| (&param.name.text, param.ty.as_ref())).collect();
        let given = self.given(frame, &declared, args)?;
        given.into_iter().map(|value| value.map_or_else(|| unsupported("a missing argument"), Ok)).collect()
    }

    /// Evaluates arguments in the order in which they are written. Returns the value for each declared name, whose type is resolved in
    /// `frame`.
    fn given(
        &mut self,
        frame: Frame,
        declared: &[(&SmolStr, Option<&Type>)],
        args: &'a [Arg],
    ) -> Outcome<Vec<Option<Value>>> {
        let mut values = vec![None; declared.len()];
        let mut positions = 0..declared.len();
        for arg in args {
            let at = match &arg.label {
                Some(label) => declared.iter().position(|(name, _)| **name == label.text),
                None => positions.next(),
            };
            let Some(at) = at else { return unsupported("an argument that is not declared") };
            let types = self.types_in_frame(frame, declared[at].1);
            values[at] = Some(self.value_as(&arg.value, &types)?);
        }
        Ok(values)
    }

    /// The types with constructors that a type mentions, resolved in another frame.
    pub(super) fn types_in_frame(&mut self, frame: Frame, ty: Option<&Type>) -> Vec<ConstructorType> {
        let before = std::mem::replace(&mut self.frame, frame);
        let types = ty.map(|ty| self.constructor_types(ty)).unwrap_or_default();
        self.frame = before;
        types
    }

    fn constructor_types(&self, ty: &Type) -> Vec<ConstructorType> {
        match &ty.kind {
            TypeKind::Named(name, args) => {
                let layer = self.layer();
                let own = match name.text.as_str() {
                    "Message" => vec![ConstructorType::Message(layer)],
                    "Input" => vec![ConstructorType::Input(layer)],
                    "Output" => vec![ConstructorType::Output(layer)],
                    _ => match self.types().find(|decl| decl.name.text == name.text).map(|decl| &decl.body) {
                        Some(TypeBody::Alias(other)) => self.constructor_types(other),
                        _ => vec![ConstructorType::Type(name.text.clone())],
                    },
                };
                own.into_iter().chain(args.iter().flat_map(|arg| self.constructor_types(arg))).collect()
            }
            TypeKind::Tuple(parts) => parts.iter().flat_map(|part| self.constructor_types(part)).collect(),
            TypeKind::Function(params, result) => {
                params.iter().chain([&**result]).flat_map(|part| self.constructor_types(part)).collect()
            }
            TypeKind::Member(..) | TypeKind::Error => Vec::new(),
        }
    }

    // ---- patterns ----

    /// Whether a value matches a pattern. If it does, the names that the pattern binds are in scope.
    pub(super) fn matches(&mut self, pattern: &Pattern, value: &Value) -> bool {
        let before = self.locals.len();
        let fits = match (&pattern.kind, value) {
            (PatternKind::Wildcard, _) => true,
            (PatternKind::Bind(name), _) => {
                self.locals.push((name.text.clone(), value.clone()));
                true
            }
            (PatternKind::Int(int), Value::Int(value)) => int == value,
            (PatternKind::Bool(truth), Value::Bool(value)) => truth == value,
            (PatternKind::Str(text), Value::Str(value)) => text == value,
            (PatternKind::Constructor { name, args, .. }, Value::Data(data)) => {
                let mut args = args.iter().flatten().enumerate();
                name.text == data.name
                    && !matches!(data.ty, ConstructorType::Request | ConstructorType::Answer)
                    && args.all(|(at, arg)| {
                        let field = match &arg.label {
                            Some(label) => data.fields.iter().find(|(known, _)| *known == label.text),
                            None => data.fields.get(at),
                        };
                        field.is_some_and(|(_, value)| self.matches(&arg.pattern, value))
                    })
            }
            (PatternKind::Tuple(patterns), Value::Tuple(values)) => self.match_all(patterns, values),
            (PatternKind::List { front, rest: None }, Value::List(values)) => {
                front.len() == values.len() && self.match_all(front, values)
            }
            (PatternKind::List { front, rest: Some(rest) }, Value::List(values)) => {
                let fits = front.len() <= values.len() && self.match_all(front, values);
                if let (true, Some(name)) = (fits, rest) {
                    self.locals.push((name.text.clone(), Value::List(values[front.len()..].to_vec())));
                }
                fits
            }
            (PatternKind::Or(alternatives), _) => alternatives.iter().any(|one| self.matches(one, value)),
            _ => false,
        };
        if !fits {
            self.locals.truncate(before);
        }
        fits
    }

    fn match_all(&mut self, patterns: &[Pattern], values: &[Value]) -> bool {
        patterns.iter().zip(values).all(|(pattern, value)| self.matches(pattern, value))
    }

    // ---- values of a type ----

    /// All values of a type. Types like `int`, which have too many, are not supported.
    pub(super) fn values_of(&self, ty: &Type) -> Outcome<Vec<Value>> {
        let (name, args) = match &ty.kind {
            TypeKind::Named(name, args) => (name.text.as_str(), args.as_slice()),
            TypeKind::Tuple(parts) => {
                let parts = parts.iter().map(|part| self.values_of(part)).collect::<Outcome<Vec<_>>>()?;
                return Ok(product(&parts).into_iter().map(Value::Tuple).collect());
            }
            TypeKind::Function(..) => return unsupported("all functions of a type"),
            TypeKind::Member(..) | TypeKind::Error => {
                return unsupported("all values of a type of a subject");
            }
        };
        match (name, args) {
            ("bool", _) => return Ok(vec![Value::Bool(false), Value::Bool(true)]),
            ("Option", [content]) => {
                let some = self.values_of(content)?.into_iter().map(|value| Value::option(Some(value)));
                return Ok(std::iter::once(Value::option(None)).chain(some).collect());
            }
            _ => {}
        }
        if let Some(nodes) = self.kind(name) {
            return Ok(nodes.clone().elements().unwrap_or_else(|_| vec![nodes]));
        }
        let Some(decl) = self.types().find(|decl| decl.name.text == name && decl.params.is_empty()) else {
            return unsupported(format!("all values of {name}"));
        };
        let ty = ConstructorType::Type(decl.name.text.clone());
        let of =
            |rank: usize, name: &SmolStr, fields: &[FieldDecl]| self.constructed(&ty, (rank, name), fields);
        match &decl.body {
            TypeBody::Alias(other) => self.values_of(other),
            TypeBody::Record(fields) => of(0, &decl.name.text, fields),
            TypeBody::Variants(variants) => {
                let all = variants.iter().enumerate();
                let all = all.map(|(rank, variant)| of(rank, &variant.name.text, &variant.fields));
                Ok(all.collect::<Outcome<Vec<_>>>()?.concat())
            }
        }
    }

    fn constructed(
        &self,
        ty: &ConstructorType,
        (rank, name): (usize, &SmolStr),
        fields: &[FieldDecl],
    ) -> Outcome<Vec<Value>> {
        let values = fields.iter().map(|field| self.values_of(&field.ty)).collect::<Outcome<Vec<_>>>()?;
        Ok(product(&values).into_iter().map(|row| data(ty, (rank, name), fields, row)).collect())
    }
}

/// A constructor applied to the values of its fields.
pub(super) fn data(
    ty: &ConstructorType,
    (rank, name): (usize, &SmolStr),
    fields: &[FieldDecl],
    row: Vec<Value>,
) -> Value {
    let fields = fields.iter().map(|field| field.name.text.clone()).zip(row).collect();
    Value::Data(Box::new(Data { ty: ty.clone(), rank, name: name.clone(), fields }))
}

/// The Cartesian product of the lists.
pub(super) fn product(lists: &[Vec<Value>]) -> Vec<Vec<Value>> {
    lists.iter().fold(vec![Vec::new()], |rows, list| {
        let longer = |row: Vec<Value>| {
            list.iter().map(move |value| [row.as_slice(), std::slice::from_ref(value)].concat())
        };
        rows.into_iter().flat_map(longer).collect()
    })
}

fn among<'a>(
    variants: impl Iterator<Item = &'a VariantDecl>,
    name: &str,
    ty: &ConstructorType,
) -> impl Iterator<Item = Constructor<'a>> {
    let found = variants.enumerate().find(|(_, variant)| variant.name.text == name);
    found.into_iter().map(|(rank, variant)| Constructor { ty: ty.clone(), rank, fields: &variant.fields })
}

impl<'a> super::system::System<'a> {
    /// The messages, inputs and outputs of a layer. Of several with the same name, the first is returned.
    pub(super) fn events_of(&self, layer: usize) -> [Vec<&'a VariantDecl>; 3] {
        let mut found = [Vec::new(), Vec::new(), Vec::new()];
        let mut add = |at: usize, variants: &'a [VariantDecl]| {
            let known: &mut Vec<&'a VariantDecl> = &mut found[at];
            for variant in variants {
                if known.iter().all(|other| other.name.text != variant.name.text) {
                    known.push(variant);
                }
            }
        };
        for item in self.layers[layer].items {
            match item {
                SystemItem::Message(variants) => add(0, variants),
                SystemItem::Node(node) => node.items.iter().for_each(|item| match item {
                    NodeItem::Input(variants) => add(1, variants),
                    NodeItem::Output(variants) => add(2, variants),
                    _ => {}
                }),
                _ => {}
            }
        }
        found
    }
}

/// The constructor that a pattern matches, if it matches only one.
pub(super) fn constructor_name(pattern: &Pattern) -> Option<&str> {
    match &pattern.kind {
        PatternKind::Constructor { name, .. } => Some(&name.text),
        PatternKind::Or(alternatives) => alternatives.first().and_then(constructor_name),
        _ => None,
    }
}

/// Whether an expression is this name.
pub(super) fn is_name(e: &verdi_syntax::ast::Expr, name: &str) -> bool {
    matches!(&e.kind, ExprKind::Name(known) if known.text == name)
}
