//! The invariants that nodes from a library bring, as claims about a world.
//!
//! Nothing here is trusted. Each claim is proved together with the system before it is used, and one that has
//! no proof is left out.
//!
//! A service states these invariants as its `_invariant_…` functions.

use crate::Problem;
use crate::logic::{Term, catching};
use crate::translate::{Translator, World};
use cranelift_entity::PrimaryMap;
use verdi_core::{HIDDEN, Op};
use verdi_hir::hir::{
    Clauses, Code, CtorRef, Expr, ExprKind, FnId, KindId, Local, LocalId, Pattern, PatternKind, Ty,
};
use verdi_hir::known::services::{CLOCK, IS_DOWN};

impl Problem<'_> {
    /// A claim about all nodes of a kind for each of its [invariants](verdi_hir::hir::Kind::invariants).
    pub fn node_invariants(&self) -> Vec<Code> {
        let mut claims = Vec::new();
        for (id, kind) in &self.system.members.kinds {
            claims.extend(kind.invariants.iter().filter_map(|function| self.claim_of(id, *function)));
        }
        claims
    }

    /// `forall node in Kind: function(node.field, …)`. `None` if a parameter names no part of the node.
    fn claim_of(&self, kind: KindId, id: FnId) -> Option<Code> {
        let function = &self.program.fns[id];
        let span = function.span;
        let expr = |ty: Ty, kind: ExprKind| Expr { span, ty, kind };

        let ty = Ty::Kind(function.system?, kind);
        let mut locals: PrimaryMap<LocalId, Local> = PrimaryMap::new();
        let local = locals.push(Local { name: "node".into(), span, ty: ty.clone(), mutable: false });
        let node = expr(ty.clone(), ExprKind::Local(local));

        let mut args = Vec::new();
        for param in &function.code.params {
            let param = &function.code.locals[*param];
            args.push(self.part_of_node(&node, kind, &param.name).filter(|arg| arg.ty == param.ty)?);
        }
        let call = expr(Ty::Bool, ExprKind::Call(id, Vec::new(), args));

        let nodes = expr(Ty::List(Box::new(ty.clone())), ExprKind::Nodes(Some(kind)));
        let binders = vec![(Pattern { span, ty, kind: PatternKind::Bind(local) }, nodes)];
        let body = ExprKind::Quantifier(true, Clauses { binders, filter: None }, Box::new(call));
        Some(Code { params: Vec::new(), locals, body: expr(Ty::Bool, body) })
    }

    /// The value for a parameter: a field, whether a timer is armed, the clock, or whether the node is down.
    fn part_of_node(&self, node: &Expr, kind: KindId, name: &str) -> Option<Expr> {
        let members = &self.system.members;
        let declared = &members.kinds[kind];
        let expr = |ty: Ty, kind: ExprKind| Expr { span: node.span, ty, kind };
        let owner = Box::new(node.clone());

        let field = declared.fields.iter().find(|(_, field)| field.name.trim_start_matches(HIDDEN) == name);
        if let Some((id, field)) = field {
            return Some(expr(field.ty.clone(), ExprKind::NodeField(owner, kind, id)));
        }

        if let Some(timer) = declared.timers.iter().find(|at| members.timers[**at as usize].name == name) {
            let armed = expr(Ty::List(Box::new(Ty::Timer)), ExprKind::Timers(owner));
            let timer = expr(Ty::Timer, ExprKind::Make(CtorRef::Timer(*timer), Vec::new()));
            return Some(expr(Ty::Bool, ExprKind::Op(Op::ListContains, vec![armed, timer])));
        }

        match name {
            CLOCK if self.time.clocks.is_some() => Some(expr(Ty::Time, ExprKind::Now(Some(owner)))),
            CLOCK => Some(expr(Ty::Time, ExprKind::Duration(0))),
            IS_DOWN => {
                // The nodes that are down, whatever a network calls them.
                let sets = self.network.vars.iter().filter(|var| var.ty == Ty::Set(Box::new(Ty::Node)));
                Some(sets.fold(expr(Ty::Bool, ExprKind::Bool(false)), |earlier, var| {
                    let nodes = expr(var.ty.clone(), ExprKind::NetVar(var.name.clone()));
                    let has_node = expr(Ty::Bool, ExprKind::Op(Op::SetContains, vec![nodes, node.clone()]));
                    expr(Ty::Bool, ExprKind::Or(Box::new(earlier), Box::new(has_node)))
                }))
            }
            _ => None,
        }
    }
}

impl Translator<'_> {
    /// For each world, the values of the [invariants of nodes](Problem::node_invariants). A claim that cannot
    /// be translated in one world is left out in all.
    pub(crate) fn node_invariants(&self, worlds: &[&World]) -> Vec<Vec<Term>> {
        let mut by_world = vec![Vec::new(); worlds.len()];
        for claim in self.problem.node_invariants() {
            let mut translator = self.fork(self.problem.work);
            let values = catching(|| Vec::from_iter(worlds.iter().map(|it| translator.holds(&claim, it))));
            for (all, value) in by_world.iter_mut().zip(values.unwrap_or_default()) {
                all.push(value);
            }
        }
        by_world
    }
}
