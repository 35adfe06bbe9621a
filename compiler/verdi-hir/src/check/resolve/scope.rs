//! Scopes of modules, systems, transformers and networks, and lookup in them.

use super::index::List;
use super::owner::Owner;
use crate::check::Checker;
use crate::hir::{
    CtorRef, FieldId, FnId, KindId, Members, NetworkId, ProcId, SystemId, TransformerId, Ty, TyParamId,
    TypeDef, TypeId, Variant,
};
use indexmap::IndexMap;
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::SmolStr;
use verdi_core::{CtorRole, DataRole};
use verdi_diagnostics::{Diagnostic, Span};
use verdi_syntax::ast;

/// The meaning of a capitalised name in an expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CtorOrKind {
    Ctor(CtorRef),
    Kind(KindId),
}

/// The meaning of a type's name: a data type, or an alias by position in [`Aliases::list`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TypeName {
    Data(TypeId),
    Alias(usize),
}

/// The names that one file declares or imports. They shadow those of the library.
#[derive(Default)]
pub(crate) struct ModuleScope {
    pub(crate) types: IndexMap<SmolStr, TypeName>,
    pub(crate) fns: IndexMap<SmolStr, FnId>,
    pub(crate) systems: IndexMap<SmolStr, SystemId>,
    pub(crate) networks: IndexMap<SmolStr, NetworkId>,
    pub(crate) transformers: IndexMap<SmolStr, TransformerId>,
    pub(crate) ctors: IndexMap<SmolStr, Vec<(TypeId, u32)>>,
    pub(crate) library: bool,
}

/// The names that a system, transformer or network declares.
#[derive(Default)]
pub(crate) struct OwnerScope {
    pub(crate) module: usize,
    pub(crate) types: IndexMap<SmolStr, TypeName>,
    pub(crate) kinds: IndexMap<SmolStr, KindId>,
    pub(crate) fns: IndexMap<SmolStr, FnId>,
    pub(crate) node_fns: IndexMap<(KindId, SmolStr), FnId>,
    pub(crate) ctors: IndexMap<SmolStr, Vec<(TypeId, u32)>>,
    pub(crate) ty_params: Vec<(SmolStr, TyParamId)>,
}

/// Type aliases. They are transparent, so HIR has none.
#[derive(Default)]
pub(crate) struct Aliases<'a> {
    pub(crate) list: Vec<Alias<'a>>,
    /// An unresolved alias that the last type mentioned.
    pub(crate) pending: Option<usize>,
}

pub(crate) struct Alias<'a> {
    pub(crate) decl: &'a ast::TypeDecl,
    pub(crate) module: usize,
    pub(crate) owner: Owner,
    pub(crate) params: Vec<(SmolStr, TyParamId)>,
    pub(crate) ty: Option<Ty>,
}

/// The declarations that are used, for the lints.
#[derive(Default)]
pub(crate) struct UsedNames {
    pub(crate) types: FxHashSet<TypeId>,
    pub(crate) aliases: FxHashSet<usize>,
    pub(crate) fns: FxHashSet<FnId>,
    pub(crate) procs: FxHashSet<(Owner, KindId, ProcId)>,
    pub(crate) fields: FxHashSet<(Owner, KindId, u32)>,
    /// The fields that some code changes.
    pub(crate) changed: FxHashSet<(Owner, KindId, FieldId)>,
    /// Warnings that apply if no code changes a field.
    pub(crate) if_unchanged: Vec<((Owner, KindId, FieldId), Diagnostic)>,
    pub(crate) params: FxHashSet<(Owner, u32)>,
    pub(crate) outputs: FxHashSet<(Owner, u32)>,
    pub(crate) started: FxHashSet<(Owner, u32)>,
    pub(crate) sent: FxHashMap<Owner, Vec<SentMessage>>,
}

/// A `send` or `broadcast`, for the lint on messages that nobody handles.
pub(crate) struct SentMessage {
    /// The message, if known.
    pub(crate) message: Option<u32>,
    /// The kind of the receiver, if known.
    pub(crate) to: Option<KindId>,
    pub(crate) span: Span,
}

impl<'a> Checker<'a> {
    pub(crate) fn owner(&self, owner: Owner) -> Option<&OwnerScope> {
        self.owners.get(&owner)
    }

    pub(crate) fn owner_mut(&mut self, owner: Owner) -> Option<&mut OwnerScope> {
        self.owners.get_mut(&owner)
    }

    /// The members of a system or transformer.
    pub(crate) fn members(&self, owner: Owner) -> Option<&Members> {
        match owner {
            Owner::System(id) => Some(&self.program.systems[id].members),
            Owner::Transformer(id) => Some(&self.program.transformers[id].members),
            Owner::Module | Owner::Network(_) => None,
        }
    }

    pub(crate) fn members_mut(&mut self, owner: Owner) -> Option<&mut Members> {
        match owner {
            Owner::System(id) => Some(&mut self.program.systems[id].members),
            Owner::Transformer(id) => Some(&mut self.program.transformers[id].members),
            Owner::Module | Owner::Network(_) => None,
        }
    }

    /// The name in the declaration of a system, transformer or network.
    pub(crate) fn owner_span(&self, owner: Owner) -> Span {
        match owner {
            Owner::System(id) => self.program.systems[id].span,
            Owner::Transformer(id) => self.program.transformers[id].span,
            Owner::Network(id) => self.program.networks[id].span,
            Owner::Module => Span::default(),
        }
    }

    /// The value parameters of a system or transformer.
    pub(crate) fn value_params(&self, owner: Owner) -> &[crate::hir::Param] {
        match owner {
            Owner::System(id) => &self.program.systems[id].params,
            Owner::Transformer(id) => &self.program.transformers[id].params,
            Owner::Module | Owner::Network(_) => &[],
        }
    }

    /// The type of a kind's nodes. For `node for S.Node` it is `Node`.
    pub(crate) fn kind_ty(&self, owner: Owner, kind: KindId) -> Ty {
        match owner {
            Owner::System(id) => Ty::Kind(id, kind),
            Owner::Transformer(id) if self.program.transformers[id].members.kinds[kind].wraps_subject => {
                Ty::Node
            }
            Owner::Transformer(id) => Ty::Wrapper(id, kind),
            Owner::Module | Owner::Network(_) => Ty::Node,
        }
    }

    /// The kind of a node by its type, in code of `owner`.
    pub(crate) fn kind_of(&self, owner: Owner, ty: &Ty) -> Option<(Owner, KindId)> {
        match (ty, owner) {
            (Ty::Kind(system, kind), _) => Some((Owner::System(*system), *kind)),
            (Ty::Wrapper(id, kind), _) => Some((Owner::Transformer(*id), *kind)),
            (Ty::Node, Owner::Transformer(id)) => {
                let kinds = &self.program.transformers[id].members.kinds;
                kinds.iter().find(|(_, kind)| kind.wraps_subject).map(|(kind, _)| (owner, kind))
            }
            _ => None,
        }
    }

    /// The declaration of a constructor, message, input or output.
    pub(crate) fn variant(&self, owner: Owner, ctor: CtorRef) -> Option<&Variant> {
        self.program.variant(self.members(owner), ctor)
    }

    /// The position of a type's constructor.
    pub(crate) fn ctor_named(&self, id: TypeId, name: &str) -> Option<u32> {
        self.index.first(List::Ctors(id), &self.program.types[id].ctors, name).map(|at| at as u32)
    }

    /// The message, the input and the output of a name, as far as they exist.
    pub(crate) fn events_named(&self, owner: Owner, name: &str) -> [Option<CtorRef>; 3] {
        let Some(members) = self.members(owner) else { return [None; 3] };
        let at = |list, items: &[Variant]| self.index.first(list, items, name).map(|at| at as u32);
        [
            at(List::Messages(owner), &members.messages)
                .filter(|at| *at < members.first_request())
                .map(CtorRef::Message),
            at(List::Inputs(owner), &members.inputs).map(CtorRef::Input),
            at(List::Outputs(owner), &members.outputs).map(CtorRef::Output),
        ]
    }

    /// The proc of a kind by name.
    pub(crate) fn proc_named(&self, owner: Owner, kind: KindId, name: &str) -> Option<ProcId> {
        let procs = self.members(owner)?.kinds[kind].procs.values().as_slice();
        self.index.first(List::Procs(owner, kind), procs, name).map(|at| ProcId::from_u32(at as u32))
    }

    /// The position of a network's rule.
    pub(crate) fn rule_position(&self, id: NetworkId, name: &str) -> Option<usize> {
        self.index.first(List::Rules(id), &self.program.networks[id].rules, name)
    }

    /// The variable of a network by name.
    pub(crate) fn net_var_named(&self, id: NetworkId, name: &str) -> Option<&crate::hir::NetVar> {
        let vars = &self.program.networks[id].vars;
        self.index.first(List::NetVars(id), vars, name).map(|at| &vars[at])
    }

    /// The declaration of a kind. A transformed system has none.
    pub(crate) fn declared_node(
        &self,
        owner: Owner,
        kind: KindId,
    ) -> Option<&super::collect::DeclaredNode<'a>> {
        self.declared.nodes.get(&(owner, kind))
    }

    /// The library's modules.
    pub(crate) fn library(&self) -> impl Iterator<Item = &ModuleScope> {
        self.modules.iter().filter(|module| module.library)
    }

    /// The scopes that a module can see: its own, then the library's.
    pub(crate) fn visible(&self, module: usize) -> impl Iterator<Item = &ModuleScope> {
        let own = self.modules.get(module);
        own.into_iter().chain(
            self.modules.iter().enumerate().filter(move |(i, m)| m.library && *i != module).map(|(_, m)| m),
        )
    }

    pub(crate) fn declare_builtins(&mut self) {
        let param = self.program.ty_params.push("T".into());
        let variant = |name: &str, fields| Variant {
            name: name.into(),
            role: CtorRole::Plain,
            span: Span::default(),
            fields,
        };
        let option = self.program.types.push(TypeDef {
            name: "Option".into(),
            role: DataRole::Plain,
            span: Span::default(),
            system: None,
            params: vec![param],
            ctors: vec![
                variant("None", Vec::new()),
                variant("Some", vec![(SmolStr::default(), Ty::Param(param))]),
            ],
        });
        self.program.builtin.option = Some(option);
    }

    /// `Option<ty>`.
    pub(crate) fn option_of(&self, ty: Ty) -> Ty {
        self.program.builtin.option.map_or(Ty::Error, |id| Ty::Data(id, vec![ty]))
    }

    /// Indexes the constructors of all types by name.
    pub(crate) fn index_constructors(&mut self) {
        let ctors_of = |types: &IndexMap<SmolStr, TypeName>, program: &crate::hir::Program| {
            let mut table: IndexMap<SmolStr, Vec<(TypeId, u32)>> = IndexMap::new();
            let ids = types.values().filter_map(|name| match name {
                TypeName::Data(id) => Some(*id),
                TypeName::Alias(_) => None,
            });
            for id in ids {
                for (index, ctor) in program.types[id].ctors.iter().enumerate() {
                    table.entry(ctor.name.clone()).or_default().push((id, index as u32));
                }
            }
            table
        };
        for module in &mut self.modules {
            module.ctors = ctors_of(&module.types, &self.program);
        }
        for owner in self.owners.values_mut() {
            owner.ctors = ctors_of(&owner.types, &self.program);
        }
    }
}
