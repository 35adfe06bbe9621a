//! Subjects of checks: the system, its arguments and its nodes.

use super::Lowering;
use super::countdowns::unfair_timers;
use crate::hir::{self, Subject, Ty};
use rustc_hash::FxHashMap;
use verdi_core::{ConstId, NodeId, Span, Value};
use verdi_diagnostics::{Diagnostic, codes};

/// The most nodes of a system.
const NODES_MAX: u64 = 1000;

impl<'a> Lowering<'a> {
    /// Sets the system, its arguments and type arguments. `false` if the subject has an error.
    pub(super) fn apply_subject(&mut self, subject: &'a Subject) -> bool {
        let (id, ty_args, args) = match subject {
            Subject::System(id, ty_args, args) => (id, ty_args, args),
            Subject::Transformed(transformer, inner, args) => {
                return self.apply_transformed(*transformer, inner, args);
            }
            Subject::Error => return false,
        };
        let system = &self.hir.systems[*id];
        let ty_args: Vec<_> = ty_args.iter().map(|ty| substitute(ty, &self.ty_args)).collect();
        self.arguments.clear();
        let outer = std::mem::take(&mut self.params);
        let outer_types =
            std::mem::replace(&mut self.ty_args, system.type_params.iter().copied().zip(ty_args).collect());
        if !self.add_arguments(&system.params, args, &outer, &outer_types) {
            return false;
        }
        match &system.alias {
            Some(alias) => self.apply_subject(alias),
            None => {
                self.system = *id;
                true
            }
        }
    }

    /// The same for a transformed system. It has the parameters of its subject, then those of the transformer.
    fn apply_transformed(
        &mut self,
        transformer: hir::TransformerId,
        inner: &'a Subject,
        args: &'a [Option<hir::Code>],
    ) -> bool {
        let (outer, outer_types) = (self.params.clone(), self.ty_args.clone());
        if !self.apply_subject(inner) {
            return false;
        }
        let tys: Vec<Ty> = self.hir.systems[self.system]
            .type_params
            .iter()
            .map(|param| self.ty_args.get(param).cloned().unwrap_or(Ty::Error))
            .collect();
        let Some(&system) = self.hir.applied.get(&(transformer, self.system, tys)) else {
            self.not_applied(transformer);
            return false;
        };
        self.system = system;
        let params = &self.hir.systems[system].params[self.params.len()..];
        self.add_arguments(params, args, &outer, &outer_types)
    }

    /// Evaluates further parameters. `false` if one has no value. An argument can use the parameters and types of the
    /// system around it, a default the parameters before it.
    fn add_arguments(
        &mut self,
        params: &'a [hir::Param],
        args: &'a [Option<hir::Code>],
        outer: &[ConstId],
        outer_types: &FxHashMap<hir::TyParamId, Ty>,
    ) -> bool {
        for (param, arg) in params.iter().zip(args) {
            let ty = self.ty(&param.ty);
            let value = match (arg, &param.default) {
                (Some(arg), _) => {
                    let own = std::mem::replace(&mut self.params, outer.to_vec());
                    let own_types = std::mem::replace(&mut self.ty_args, outer_types.clone());
                    let value = self.constant_value(arg, ty);
                    (self.params, self.ty_args) = (own, own_types);
                    value
                }
                (None, Some(default)) => self.constant_value(default, ty),
                (None, None) => None,
            };
            let Some(value) = value else { return false };
            let value = self.constant(ty, value);
            self.params.push(value);
            self.arguments.extend(source(arg, param));
        }
        true
    }

    /// Reports a transformer in `system Both<T>(first: T) = reliable(Store(first))`: the type checker applies transformers only
    /// where all types are known.
    fn not_applied(&mut self, transformer: hir::TransformerId) {
        let (name, system) = (&self.hir.transformers[transformer].name, &self.hir.systems[self.system]);
        let message = format!("`{name}` is not applied to `{}` with these types", system.name);
        self.diagnostics.push(
            Diagnostic::error(codes::V0515, system.span, message)
                .note(format!("apply `{name}` in the check itself, not in a system with type parameters")),
        );
    }

    /// Adds the nodes, and the kinds without fields and handlers. See [`Self::define_kinds`].
    pub(super) fn define_nodes(&mut self) {
        for (id, kind) in self.members().kinds.iter() {
            let count = match &kind.count {
                None => 1,
                Some(code) => {
                    let what = format!("the number of `{}` nodes", kind.name);
                    self.constant_count(code, &what, NODES_MAX).unwrap_or(0)
                }
            };
            let single = kind.count.is_none();
            let nodes: Vec<NodeId> = (0..count as u32)
                .map(|index| {
                    let name = match single {
                        true => kind.name.clone(),
                        false => smol_str::format_smolstr!("{}[{index}]", kind.name),
                    };
                    self.core.nodes.push(verdi_core::NodeInfo { kind: id, index, name })
                })
                .collect();
            self.core.kinds.push(verdi_core::Kind {
                name: kind.name.clone(),
                nodes,
                single,
                is_inert: false,
                fields: cranelift_entity::PrimaryMap::new(),
                timers: kind.timers.clone(),
                unfair_timers: unfair_timers(self.hir, self.system, kind),
                handlers: Vec::new(),
                on_start: None,
                on_input: None,
                on_message: None,
                on_timeout: None,
                on_reboot: None,
                inputs: verdi_core::FuncId::from_u32(0),
            });
        }
        if self.core.nodes.len() as u64 > NODES_MAX {
            let span = self.hir.systems[self.system].span;
            let message = format!("the system has {} nodes", self.core.nodes.len());
            self.diagnostics.push(
                Diagnostic::error(codes::V0721, span, message)
                    .note(format!("at most {NODES_MAX} can be checked")),
            );
        }
    }

    /// The list of the nodes of a kind, or of all.
    pub(super) fn node_list(&mut self, kind: Option<verdi_core::KindId>) -> ConstId {
        let nodes: Vec<Value> = match kind {
            Some(kind) => self.core.kinds[kind].nodes.iter().map(|node| Value::Node(node.as_u32())).collect(),
            None => (0..self.core.nodes.len() as u32).map(Value::Node).collect(),
        };
        let ty = self.list_of(self.core.special.node);
        self.constant(ty, Value::List(nodes.into()))
    }
}

/// Where the value of a parameter is written.
fn source(arg: &Option<hir::Code>, param: &hir::Param) -> Option<Span> {
    arg.as_ref().or(param.default.as_ref()).map(|code| code.body.span)
}

/// `ty` with type parameters replaced by their arguments. Those without one stay.
pub fn substitute(ty: &Ty, args: &FxHashMap<hir::TyParamId, Ty>) -> Ty {
    let mut ty = ty.clone();
    ty.replace(&|ty| if let Ty::Param(param) = ty { args.get(param).cloned() } else { None });
    ty
}
