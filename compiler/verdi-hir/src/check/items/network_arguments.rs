//! Parameters of networks. Each is a constant whose value is its default. With arguments, a network is copied, together with its parameters and
//! the functions that may read them, so no later phase knows of parameters.

use crate::check::Checker;
use crate::check::body::{BodyChecker, Context, Env};
use crate::check::resolve::collect::DeclaredNetwork;
use crate::check::resolve::owner::Owner;
use crate::hir::{Code, Expr, ExprKind, FnId, NetworkId, Param};
use crate::visit::{VisitorMut, declarations};
use rustc_hash::FxHashMap;
use smol_str::SmolStr;
use verdi_syntax::ast;

impl<'a> Checker<'a> {
    pub(crate) fn collect_network_params(&mut self, network: NetworkId, params: &[ast::Param]) {
        for param in params {
            let id = self.new_constant(&param.name, "");
            self.program.networks[network].fns.push(id);
            self.owners[&Owner::Network(network)].fns.entry(param.name.text.clone()).or_insert(id);
        }
    }

    /// Checks the types and defaults of all parameters.
    pub(crate) fn network_params(&mut self) {
        for index in 0..self.declared.networks.len() {
            let DeclaredNetwork { id, decl, module } = self.declared.networks[index];
            let (owner, ids) = (Owner::Network(id), self.program.networks[id].fns.clone());
            let params = self.value_param_signatures(module, owner, &decl.params);
            ids.iter().zip(&params).for_each(|(id, param)| self.program.fns[*id].result = param.ty.clone());
            for ((id, param), written) in ids.iter().zip(params).zip(&decl.params) {
                let Some(default) = &written.default else { continue };
                self.define_constant(*id, Env::new(module, owner, Context::Const), Some(param.ty), default);
            }
            let functions =
                self.owners[&owner].fns.values().filter(|it| !ids.is_empty() && !ids.contains(it));
            self.program.networks[id].fns.extend(functions);
        }
    }

    /// The network of this name, with the defaults of its parameters; reports if there is none.
    pub(crate) fn network_named(&mut self, module: usize, name: &ast::Name) -> Option<NetworkId> {
        let used = ast::NetworkUse { span: name.span, name: name.clone(), args: Vec::new() };
        self.used_network(module, Owner::Module, &used)
    }

    /// A network with its arguments, which may read the parameters of `owner`.
    pub(crate) fn used_network(
        &mut self,
        module: usize,
        owner: Owner,
        used: &ast::NetworkUse,
    ) -> Option<NetworkId> {
        let id = self.declared_network(module, &used.name)?;
        if used.args.is_empty() && !self.program.networks[id].needs_arguments {
            return Some(id);
        }
        let (what, params) = (format!("the network `{}`", used.name.text), self.params_of(id));
        let fields: Vec<_> = params.iter().map(|param| (param.name.clone(), param.ty.clone())).collect();
        let mut body = BodyChecker::new(self, Env::new(module, owner, Context::Const));
        (body.call_span, body.callee) = (used.span, body.checker.program.networks[id].span);
        if body.refuse_spread(&used.args) {
            return Some(id);
        }
        let matched = body.match_args(&what, &fields, &used.args);
        if matched.failed {
            return Some(id);
        }
        let arguments = self.argument_codes(module, owner, used.span, &what, &params, &matched.slots, &[]);
        let key = (id, module, owner, self.text_with_values(used.span));
        if let Some(known) = self.declared.applied_networks.get(&key) {
            return Some(*known);
        }
        let copy = self.with_arguments(id, key.3.clone(), arguments);
        // These may read parameters that have no value, so nothing but the network that extends it may use it.
        self.program.networks[copy].needs_arguments = owner != Owner::Module;
        self.declared.applied_networks.insert(key, copy);
        Some(copy)
    }

    fn params_of(&self, id: NetworkId) -> Vec<Param> {
        let declared = self.declared.networks.iter().find(|network| network.id == id);
        let written = declared.into_iter().flat_map(|network| &network.decl.params);
        let param = |(written, id): (&ast::Param, &FnId)| {
            let def = &self.program.fns[*id];
            let default = written.default.as_ref().map(|_| def.code.clone());
            Param { name: def.name.clone(), span: def.span, ty: def.result.clone(), default }
        };
        written.zip(&self.program.networks[id].fns).map(param).collect()
    }

    /// Adds a copy of a network in which parameters have these values. `None` keeps the default.
    fn with_arguments(&mut self, id: NetworkId, name: SmolStr, arguments: Vec<Option<Code>>) -> NetworkId {
        let (mut network, fns) = (self.program.networks[id].clone(), &mut self.program.fns);
        let mut copies = Copies(network.fns.iter().map(|id| (*id, fns.push(fns[*id].clone()))).collect());
        let mut arguments = arguments.into_iter();
        for id in &mut network.fns {
            *id = copies.0[id];
            match arguments.next().flatten() {
                Some(argument) => fns[*id].code = argument,
                None => copies.visit_code(&mut fns[*id].code),
            }
        }
        declarations::network(&mut copies, &mut network);
        network.name = name;
        let copy = self.program.networks.push(network);
        let heads =
            self.declared.heads.iter().find(|(network, _)| *network == id).map(|(_, span)| (copy, *span));
        self.declared.heads.extend(heads);
        copy
    }
}

/// Calls copies of functions in their place.
struct Copies(FxHashMap<FnId, FnId>);

impl VisitorMut for Copies {
    fn visit_expr(&mut self, expr: &mut Expr) {
        if let ExprKind::Call(id, ..) = &mut expr.kind {
            *id = self.0.get(id).copied().unwrap_or(*id);
        }
        self.walk_expr(expr);
    }
}
