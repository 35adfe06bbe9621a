//! The first pass: gives every declaration of every file an id, and brings its name into scope.

use super::owner::Owner;
use super::scope::{Alias, ModuleScope, OwnerScope, TypeName};
use crate::check::items::field_defaults::{DeclaredDefault, FieldKey};
use crate::check::{Checker, Role};
use crate::hir::{
    self, Code, CopyOnWrite, FnDef, FnId, FnRole, KindId, Members, Network, NetworkId, System, SystemId,
    Transformer, TransformerId, Ty, TyParamId, TypeDef, TypeId,
};
use cranelift_entity::PrimaryMap;
use indexmap::IndexMap;
use rustc_hash::FxHashSet;
use smol_str::SmolStr;
use verdi_core::{DataRole, PacketStore};
use verdi_diagnostics::{Diagnostic, Span, codes};
use verdi_syntax::ast::{self, Item, NodeItem, SystemBody, SystemItem, TypeBody};

/// All declarations with their syntax trees, for the later passes.
#[derive(Default)]
pub(crate) struct Declarations<'a> {
    pub(crate) types: Vec<DeclaredType<'a>>,
    pub(crate) fns: Vec<DeclaredFn<'a>>,
    /// Those that have not been checked yet.
    pub(crate) constants: IndexMap<FnId, (usize, &'a ast::ConstantDecl)>,
    /// The constants whose check has begun.
    pub(crate) checked_constants: FxHashSet<FnId>,
    /// The defaults that are not in the program yet.
    pub(crate) field_defaults: IndexMap<FieldKey, DeclaredDefault<'a>>,
    pub(crate) systems: Vec<DeclaredSystem<'a>>,
    pub(crate) networks: Vec<DeclaredNetwork<'a>>,
    pub(crate) transformers: Vec<DeclaredTransformer<'a>>,
    pub(crate) nodes: IndexMap<(Owner, KindId), DeclaredNode<'a>>,
    pub(crate) instances: Vec<crate::check::items::instances::Instance<'a>>,
    pub(crate) checks: Vec<(usize, &'a ast::CheckDecl)>,
    pub(crate) tests: Vec<(usize, &'a ast::TestDecl)>,
    pub(crate) programs: Vec<(usize, &'a ast::ProgramDecl)>,
    pub(crate) uses: Vec<(usize, &'a ast::Use)>,
    /// The copies of networks with arguments: by the network, the file and declaration that use it, and the text.
    pub(crate) applied_networks: IndexMap<(NetworkId, usize, Owner, SmolStr), NetworkId>,
    /// Networks with rules that use `packets.heads()`, and where.
    pub(crate) heads: Vec<(NetworkId, Span)>,
}

pub(crate) struct DeclaredType<'a> {
    pub(crate) id: TypeId,
    pub(crate) decl: &'a ast::TypeDecl,
    pub(crate) module: usize,
    pub(crate) owner: Owner,
    pub(crate) params: Vec<(SmolStr, TyParamId)>,
}

pub(crate) struct DeclaredFn<'a> {
    pub(crate) id: FnId,
    pub(crate) decl: &'a ast::FnDecl,
    pub(crate) module: usize,
    pub(crate) owner: Owner,
    pub(crate) kind: Option<KindId>,
    pub(crate) params: Vec<(SmolStr, TyParamId)>,
}

pub(crate) struct DeclaredSystem<'a> {
    pub(crate) id: SystemId,
    pub(crate) decl: &'a ast::SystemDecl,
    pub(crate) module: usize,
}

pub(crate) struct DeclaredNetwork<'a> {
    pub(crate) id: NetworkId,
    pub(crate) decl: &'a ast::NetworkDecl,
    pub(crate) module: usize,
}

pub(crate) struct DeclaredTransformer<'a> {
    pub(crate) id: TransformerId,
    pub(crate) decl: &'a ast::TransformerDecl,
    pub(crate) module: usize,
}

pub(crate) struct DeclaredNode<'a> {
    pub(crate) owner: Owner,
    pub(crate) kind: KindId,
    pub(crate) decl: &'a ast::NodeDecl,
    pub(crate) module: usize,
}

/// A placeholder until the body has been checked.
pub(crate) fn no_code() -> Code {
    crate::build::code(crate::check::body::build::error(Span::default()))
}

const BUILTIN_TYPES: &[&str] = &[
    "Node", "List", "Set", "Map", "Option", "Packet", "Message", "Input", "Output", "Timer", "Caller",
    "Event",
];

impl<'a> Checker<'a> {
    /// Collects all declarations.
    pub(crate) fn collect(&mut self) {
        let sources = self.sources;
        for (module, source) in sources.iter().enumerate() {
            self.modules
                .push(ModuleScope { library: source.role == Role::Library, ..ModuleScope::default() });
            for item in &source.module.items {
                self.collect_item(module, item);
            }
        }
    }

    fn collect_item(&mut self, module: usize, item: &'a Item) {
        match item {
            Item::Use(decl) => self.declared.uses.push((module, decl)),
            Item::Type(decl) => {
                let name = self.collect_type(module, Owner::Module, decl);
                let known = self.modules[module].types.get(&decl.name.text).copied();
                let known = known.map(|known| self.type_name_span(known));
                if self.is_new(known, &decl.name, "type") {
                    self.modules[module].types.insert(decl.name.text.clone(), name);
                }
            }
            Item::Fn(decl) => {
                let id = self.collect_fn(module, Owner::Module, None, decl);
                let known =
                    self.modules[module].fns.get(&decl.name.text).map(|id| self.program.fns[*id].span);
                if self.is_new(known, &decl.name, "function") {
                    self.modules[module].fns.insert(decl.name.text.clone(), id);
                }
            }
            Item::Constant(decl) => self.collect_constant(module, decl),
            Item::System(decl) => self.collect_system(module, decl),
            Item::Network(decl) => self.collect_network(module, decl),
            Item::Transformer(decl) => self.collect_transformer(module, decl),
            Item::Proof(decl) => {
                self.proofs.text.push(decl.span);
                self.proofs.declared.extend(self.proofs.are_checked.then_some((module, decl)));
            }
            Item::Check(decl) => self.declared.checks.push((module, decl)),
            Item::Test(decl) => self.declared.tests.push((module, decl)),
            Item::Program(decl) => self.declared.programs.push((module, decl)),
            Item::Error(_) => {}
        }
    }

    /// Whether a name is declared for the first time; reports a second declaration.
    pub(crate) fn is_new(&mut self, known: Option<Span>, name: &ast::Name, what: &str) -> bool {
        let Some(known) = known else { return true };
        self.report(
            Diagnostic::error(
                codes::V0205,
                name.span,
                format!("the {what} `{}` is declared twice", name.text),
            )
            .label("declared again here")
            .also(known, "first declared here"),
        );
        false
    }

    pub(crate) fn type_name_span(&self, name: TypeName) -> Span {
        match name {
            TypeName::Data(id) => self.program.types[id].span,
            TypeName::Alias(index) => self.aliases.list[index].decl.name.span,
        }
    }

    /// Reports a name in the wrong case. Types, nodes, constructors and systems start with a capital letter,
    /// everything else does not.
    pub(crate) fn capital(&mut self, name: &ast::Name, what: &str, expected: bool) {
        let Some(first) = name.text.trim_start_matches('_').chars().next() else { return };
        if first.is_ascii_uppercase() == expected || !first.is_ascii_alphabetic() {
            return;
        }
        let fixed: String = if expected {
            first.to_ascii_uppercase().to_string() + &name.text[1..]
        } else if what == "constant" {
            name.text.to_ascii_lowercase()
        } else {
            first.to_ascii_lowercase().to_string() + &name.text[1..]
        };
        let how =
            if expected { "must start with a capital letter" } else { "must start with a lower-case letter" };
        self.report(Diagnostic::error(codes::V0214, name.span, format!("the name of a {what} {how}")).fix(
            format!("write `{fixed}`"),
            name.span,
            fixed,
        ));
    }

    pub(crate) fn ty_params(&mut self, names: &'a [ast::Name]) -> Vec<(SmolStr, TyParamId)> {
        let mut params: Vec<(SmolStr, TyParamId)> = Vec::new();
        for (i, name) in names.iter().enumerate() {
            self.capital(name, "type parameter", true);
            let known = params.iter().position(|(known, _)| *known == name.text).map(|at| names[at].span);
            if self.is_new(known, name, "type parameter") || i == 0 {
                let id = self.program.ty_params.push(name.text.clone());
                self.declare_ty_param(id, name);
                params.push((name.text.clone(), id));
            }
        }
        params
    }

    fn collect_type(&mut self, module: usize, owner: Owner, decl: &'a ast::TypeDecl) -> TypeName {
        if BUILTIN_TYPES.contains(&decl.name.text.as_str()) {
            self.report(Diagnostic::error(
                codes::V0215,
                decl.name.span,
                format!("`{}` is a built-in type", decl.name.text),
            ));
        }
        let params = self.ty_params(&decl.params);
        if let TypeBody::Alias(_) = decl.body {
            self.aliases.list.push(Alias { decl, module, owner, params, ty: None });
            return TypeName::Alias(self.aliases.list.len() - 1);
        }
        let id = self.program.types.push(TypeDef {
            name: decl.name.text.clone(),
            role: DataRole::Plain,
            span: decl.name.span,
            system: owner.system(),
            params: params.iter().map(|(_, id)| *id).collect(),
            ctors: Vec::new(),
        });
        self.declared.types.push(DeclaredType { id, decl, module, owner, params });
        TypeName::Data(id)
    }

    pub(crate) fn collect_fn(
        &mut self,
        module: usize,
        owner: Owner,
        kind: Option<KindId>,
        decl: &'a ast::FnDecl,
    ) -> FnId {
        self.capital(&decl.name, "function", false);
        let params = self.ty_params(&decl.type_params);
        let id = self.program.fns.push(FnDef {
            name: decl.name.text.clone(),
            role: FnRole::Plain,
            span: decl.name.span,
            doc: decl.doc.clone(),
            system: owner.system(),
            transformer: owner.transformer(),
            of_node: kind.is_some(),
            is_constant: false,
            type_params: params.iter().map(|(_, id)| *id).collect(),
            result: Ty::Error,
            reads_world: false,
            machine_op: None,
            read_inputs: Vec::new(),
            code: no_code(),
        });
        self.declared.fns.push(DeclaredFn { id, decl, module, owner, kind, params });
        id
    }

    fn collect_system(&mut self, module: usize, decl: &'a ast::SystemDecl) {
        let ty_params = self.ty_params(&decl.type_params);
        let id = self.program.systems.push(CopyOnWrite::new(System {
            name: decl.name.text.clone(),
            span: decl.name.span,
            doc: decl.doc.clone(),
            external: decl.external,
            type_params: ty_params.iter().map(|(_, id)| *id).collect(),
            params: Vec::new(),
            alias: None,
            transformed: None,
            lifting: None,
            subject_types: Vec::new(),
            written: None,
            is_node: decl.is_node,
            resume: None,
            down: None,
            announcing: None,
            members: Members::default(),
        }));
        let known =
            self.modules[module].systems.get(&decl.name.text).map(|id| self.program.systems[*id].span);
        if self.is_new(known, &decl.name, "system") {
            self.modules[module].systems.insert(decl.name.text.clone(), id);
        }
        let owner = Owner::System(id);
        self.owners.insert(owner, OwnerScope { module, ty_params, ..OwnerScope::default() });
        self.declared.systems.push(DeclaredSystem { id, decl, module });
        if let SystemBody::Members(items) = &decl.body {
            self.collect_members(module, owner, items);
        }
        // Each instance has its own name and number of nodes.
        if let Some(scope) = self.owner_mut(owner).filter(|_| decl.is_node) {
            scope.kinds.clear();
        }
    }

    fn collect_transformer(&mut self, module: usize, decl: &'a ast::TransformerDecl) {
        let id = self.program.transformers.push(Transformer {
            name: decl.name.text.clone(),
            span: decl.name.span,
            doc: decl.doc.clone(),
            subject: decl.subject.0.text.clone(),
            machine: decl.subject.1.text == "machine",
            params: Vec::new(),
            from: None,
            to: None,
            members: Members::default(),
            lift: None,
            hides_crashes: false,
        });
        let known = self.modules[module].transformers.get(&decl.name.text);
        let known = known.map(|id| self.program.transformers[*id].span);
        if self.is_new(known, &decl.name, "transformer") {
            self.modules[module].transformers.insert(decl.name.text.clone(), id);
        }
        let owner = Owner::Transformer(id);
        self.owners.insert(owner, OwnerScope { module, ..OwnerScope::default() });
        self.declared.transformers.push(DeclaredTransformer { id, decl, module });
        self.collect_members(module, owner, &decl.items);
    }

    fn collect_network(&mut self, module: usize, decl: &'a ast::NetworkDecl) {
        let id = self.program.networks.push(Network {
            name: decl.name.text.clone(),
            span: decl.name.span,
            doc: decl.doc.clone(),
            needs_arguments: decl.params.iter().any(|param| param.default.is_none()),
            fns: Vec::new(),
            packets: PacketStore::Bag,
            vars: Vec::new(),
            rules: Vec::new(),
            resume_guards: Vec::new(),
        });
        let known =
            self.modules[module].networks.get(&decl.name.text).map(|id| self.program.networks[*id].span);
        if self.is_new(known, &decl.name, "network") {
            self.modules[module].networks.insert(decl.name.text.clone(), id);
        }
        let owner = Owner::Network(id);
        self.owners.insert(owner, OwnerScope { module, ..OwnerScope::default() });
        self.declared.networks.push(DeclaredNetwork { id, decl, module });
        self.collect_network_params(id, &decl.params);
        for item in &decl.items {
            if let ast::NetworkItem::Fn(decl) = item {
                self.collect_owned_fn(module, owner, decl);
            }
        }
    }

    fn collect_members(&mut self, module: usize, owner: Owner, items: &'a [SystemItem]) {
        for item in items {
            match item {
                SystemItem::Type(decl) => self.collect_owned_type(module, owner, decl),
                SystemItem::Fn(decl) => self.collect_owned_fn(module, owner, decl),
                SystemItem::Node(decl) => self.collect_node(module, owner, decl),
                SystemItem::Message(_)
                | SystemItem::Property(_)
                | SystemItem::Requires(_)
                | SystemItem::Monitor(_)
                | SystemItem::Lift(_)
                | SystemItem::Error(_) => {}
            }
        }
    }

    pub(crate) fn collect_owned_type(&mut self, module: usize, owner: Owner, decl: &'a ast::TypeDecl) {
        let name = self.collect_type(module, owner, decl);
        let known = self.owner(owner).and_then(|scope| scope.types.get(&decl.name.text).copied());
        let known = known.map(|known| self.type_name_span(known));
        if self.is_new(known, &decl.name, "type")
            && let Some(scope) = self.owner_mut(owner)
        {
            scope.types.insert(decl.name.text.clone(), name);
        }
    }

    pub(crate) fn collect_owned_fn(&mut self, module: usize, owner: Owner, decl: &'a ast::FnDecl) {
        let id = self.collect_fn(module, owner, None, decl);
        let known = self.owner(owner).and_then(|scope| scope.fns.get(&decl.name.text));
        let known = known.map(|id| self.program.fns[*id].span);
        if self.is_new(known, &decl.name, "function")
            && let Some(scope) = self.owner_mut(owner)
        {
            scope.fns.insert(decl.name.text.clone(), id);
        }
    }

    fn collect_node(&mut self, module: usize, owner: Owner, decl: &'a ast::NodeDecl) {
        let (name, wraps_subject) = match &decl.head {
            ast::NodeHead::Kind(name, _) => {
                if BUILTIN_TYPES.contains(&name.text.as_str()) {
                    let message = format!("`{}` is a built-in type", name.text);
                    self.report(Diagnostic::error(codes::V0215, name.span, message));
                }
                (name.clone(), false)
            }
            ast::NodeHead::For(ty) => (ast::Name { text: "Node".into(), span: ty.span }, true),
        };
        let kind = hir::Kind {
            name: name.text.clone(),
            span: name.span,
            count: None,
            wraps_subject,
            invariants: Vec::new(),
            keeps_waits: false,
            strict: None,
            fields: PrimaryMap::new(),
            inputs: Vec::new(),
            outputs: Vec::new(),
            timers: Vec::new(),
            handlers: Vec::new(),
            procs: PrimaryMap::new(),
        };
        let known = self.owner(owner).and_then(|scope| scope.kinds.get(&name.text).copied());
        let known = known.and_then(|known| Some(self.members(owner)?.kinds[known].span));
        let is_type = self.owner(owner).and_then(|scope| scope.types.get(&name.text).copied());
        let known = known.or_else(|| is_type.map(|name| self.type_name_span(name)));
        let is_new = self.is_new(known, &name, "node kind");
        let Some(id) = self.members_mut(owner).map(|members| members.kinds.push(kind)) else { return };
        if is_new && let Some(scope) = self.owner_mut(owner) {
            scope.kinds.insert(name.text.clone(), id);
        }
        self.declared.nodes.insert((owner, id), DeclaredNode { owner, kind: id, decl, module });
        let mut known: IndexMap<SmolStr, Span> = IndexMap::new();
        for item in &decl.items {
            let NodeItem::Fn(decl) = item else { continue };
            let fn_id = self.collect_fn(module, owner, Some(id), decl);
            if self.is_new(known.get(&decl.name.text).copied(), &decl.name, "function") {
                known.insert(decl.name.text.clone(), decl.name.span);
                if let Some(scope) = self.owner_mut(owner) {
                    scope.node_fns.insert((id, decl.name.text.clone()), fn_id);
                }
            }
        }
    }
}
