//! Transformers of machines.
//!
//! A transformer can make a state of its machine only with `S.init` and `S.apply`. So every state that it has is one that the machine
//! reaches, whatever handlers do, unless somebody else gives it one.
//!
//! Refinement says more: each step takes the state through some steps of the machine, or leaves it alone. This is so if the `lift` is
//! a variable that starts as `S.init`, and if all that is assigned to it comes from `S.apply` of itself in the same handler. A proof
//! by hand may have such a variable as ghost state.

use super::networks::{crashes, gives_all_inputs};
use super::shape;
use super::{Refusal, Result};
use smol_str::SmolStr;
use verdi_core::{Durability, Op, Span};
use verdi_hir::hir::{
    Code, Expr, ExprKind, FieldId, Kind, LocalId, MachineOp, NetVar, Network, PatternKind, PlaceRoot,
    Program, Proof, Stmt, StmtKind, SubjectTy, System, Transformer, Ty, TypeId,
};
use verdi_hir::visit::{TreeNode, preorder, preorder_with_calls};

/// Checks that every state of the machine which a transformer has is one that the machine reaches under a network.
///
/// # Errors
/// It may have another.
pub fn has_only_reached_states(program: &Program, transformer: &Transformer, from: &Network) -> Result<()> {
    if !from.vars.is_empty() || !gives_all_inputs(from) {
        return refuse(from.span, "a machine that does not get every input at any time");
    }
    let inputs = transformer.members.inputs.iter();
    let given = inputs.flat_map(|input| input.fields.iter().map(|(_, ty)| (input.span, ty)));
    let mut given = given.chain(transformer.params.iter().map(|param| (param.span, &param.ty)));
    match given
        .find(|(_, ty)| has_part(program, ty, &|ty| *ty == Ty::Subject(SubjectTy::State), &mut Vec::new()))
    {
        Some((span, _)) => refuse(span, "a state of the machine from outside"),
        None => Ok(()),
    }
}

/// The inputs of a transformer that can contain an input of its subject. `None` if a parameter can.
pub fn carriers_of_inputs(program: &Program, transformer: &Transformer) -> Option<Vec<SmolStr>> {
    let carries =
        |ty: &Ty| has_part(program, ty, &|ty| *ty == Ty::Subject(SubjectTy::Input), &mut Vec::new());
    let inputs =
        transformer.members.inputs.iter().filter(|input| input.fields.iter().any(|(_, ty)| carries(ty)));
    (!transformer.params.iter().any(|param| carries(&param.ty)))
        .then(|| inputs.map(|it| it.name.clone()).collect())
}

/// Whether a machine has values that are nodes. Alone it knows one node, so its proof says nothing of a system that has more.
pub fn speaks_of_nodes(program: &Program, machine: &System) -> bool {
    let has_node =
        |ty: &Ty| has_part(program, ty, &|ty| matches!(ty, Ty::Node | Ty::Kind(..)), &mut Vec::new());
    let fields = || machine.members.kinds.values().flat_map(|kind| kind.fields.values());
    let inputs = machine.members.inputs.iter().flat_map(|input| &input.fields).map(|(_, ty)| ty);
    let mut found = inputs.chain(fields().map(|field| &field.ty)).any(has_node);
    let code = handler_parts(machine).chain(fields().map(|field| &field.init.body));
    preorder_with_calls(program, code, |it| {
        found |= matches!(it, TreeNode::Expr(expr) if has_node(&expr.ty))
    });
    found
}

/// The guards and bodies of all handlers, and the procedures.
fn handler_parts(system: &System) -> impl Iterator<Item = &Expr> {
    system.members.kinds.values().flat_map(|kind| {
        let handlers = kind.handlers.iter().flat_map(|it| it.guard.iter().chain([&it.code.body]));
        handlers.chain(kind.procs.values().map(|procedure| &procedure.code.body))
    })
}

/// Whether values of a type can have one of a `wanted` type in them.
fn has_part(program: &Program, ty: &Ty, wanted: &dyn Fn(&Ty) -> bool, seen: &mut Vec<TypeId>) -> bool {
    if let Ty::Data(id, _) = ty
        && !seen.contains(id)
    {
        seen.push(*id);
        let fields = program.types[*id].ctors.iter().flat_map(|ctor| &ctor.fields);
        if fields.into_iter().any(|(_, ty)| has_part(program, ty, wanted, seen)) {
            return true;
        }
    }
    wanted(ty) || ty.parts().any(|part| has_part(program, part, wanted, seen))
}

/// Checks that a transformer refines its machine.
///
/// # Errors
/// What may not correspond to steps of the machine.
pub fn refines_machine(transformer: &Transformer, to: &Network) -> Result<()> {
    let Some((kind, field)) = lifted_variable(transformer) else {
        return refuse(transformer.span, "a `lift` that is not a variable of one node");
    };
    let declared = &kind.fields[field];
    if !matches!(declared.init.body.kind, ExprKind::Machine(MachineOp::Init, _)) {
        return refuse(declared.init.body.span, "a machine that does not start as `S.init`");
    }
    if declared.durability == Durability::Volatile && crashes(to) {
        return refuse(declared.span, "a machine whose state is lost in a crash");
    }
    let handlers = kind.handlers.iter().map(|handler| &handler.code);
    let mut bodies = handlers.chain(kind.procs.values().map(|procedure| &procedure.code));
    match bodies
        .find_map(|code| other_assignment(code, [TreeNode::Expr(&code.body)], &PlaceRoot::Field(field)))
    {
        Some(span) => refuse(span, "a state of the machine that is not the next one"),
        None => Ok(()),
    }
}

/// The claim of a transformer's proof by hand from which it follows that the transformer refines its machine, by position. It says
/// `lift == g`, of ghost state `g` that starts as `S.init` and only gets `S.apply` of itself.
pub fn claim_of_refinement(transformer: &Transformer) -> Option<usize> {
    let (proof, lift) = (transformer.members.proof.as_deref()?, shape(&transformer.lift.as_ref()?.0.body)?);
    let handlers = transformer.members.kinds.values().flat_map(|kind| {
        kind.handlers.iter().map(|it| &it.code).chain(kind.procs.values().map(|it| &it.code))
    });
    let is_machine = |var: &NetVar| {
        let only_applies = |code: &Code| {
            let ghost_code = proof.annotations.statements_in(&code.body).into_iter().map(TreeNode::Stmt);
            other_assignment(code, ghost_code, &PlaceRoot::NetVar(var.name.clone())).is_none()
        };
        matches!(var.init.body.kind, ExprKind::Machine(MachineOp::Init, _))
            && handlers.clone().all(only_applies)
    };
    proof.claims.iter().position(|claim| {
        let ExprKind::Op(Op::Eq, sides) = &claim.code.body.kind else { return false };
        let ExprKind::NetVar(name) = &sides[1].kind else { return false };
        shape(&sides[0]).as_ref() == Some(&lift)
            && proof.state.iter().any(|it| it.name == *name && is_machine(it))
    })
}

/// The claim of such a proof from which it follows that the transformer is linearizable as its machine, by position, and the names of its
/// operations and answers. The translation of the proof then adds the obligations that go with it.
pub fn claim_of_linearizability(proof: &Proof) -> Option<(usize, [&str; 2])> {
    proof.claims.iter().enumerate().find_map(|(at, claim)| {
        let ExprKind::Machine(MachineOp::Explains, args) = &claim.code.body.kind else { return None };
        let (ExprKind::NetVar(operations), ExprKind::NetVar(answers)) = (&args[0].kind, &args[1].kind) else {
            return None;
        };
        Some((at, [operations.as_str(), answers.as_str()]))
    })
}

fn refuse<T>(span: Span, what: &str) -> Result<T> {
    Err(Refusal { span, what: what.to_owned() })
}

/// The variable that the `lift` reads, if it is one of a single node.
fn lifted_variable(transformer: &Transformer) -> Option<(&Kind, FieldId)> {
    let (state, _) = transformer.lift.as_ref()?;
    let ExprKind::NodeField(node, kind, field) = &state.body.kind else { return None };
    let is_single = matches!(node.kind, ExprKind::SingleNode(of) if of == *kind);
    is_single.then(|| (&transformer.members.kinds[*kind], *field))
}

/// Where some parts of a handler give a variable another value than `S.apply` of itself.
fn other_assignment<'c>(
    code: &Code,
    parts: impl IntoIterator<Item = TreeNode<'c>>,
    variable: &PlaceRoot,
) -> Option<Span> {
    let (mut next, mut found) = (Vec::new(), None);
    let mut visit = |it: TreeNode<'_>| {
        let TreeNode::Stmt(Stmt { span, kind }) = it else { return };
        let is_next = match kind {
            StmtKind::Let(pattern, value) if applies(value, variable) => {
                next.extend(first_variable(&pattern.kind).filter(|local| !code.locals[*local].mutable));
                true
            }
            StmtKind::Assign(place, value) if place.root == *variable => {
                matches!(&value.kind, ExprKind::Local(local) if next.contains(local))
            }
            StmtKind::Update(place, ..) => place.root != *variable,
            _ => true,
        };
        if !is_next {
            found.get_or_insert(*span);
        }
    };
    parts.into_iter().for_each(|part| preorder(part, &mut visit));
    found
}

/// Whether an expression is `S.apply` of a variable, or `S.advance`, which leaves a machine without time as it is.
fn applies(value: &Expr, variable: &PlaceRoot) -> bool {
    let ExprKind::Machine(MachineOp::Apply | MachineOp::Advance, args) = &value.kind else { return false };
    match (&args[0].kind, variable) {
        (ExprKind::Field(read), PlaceRoot::Field(field)) => read == field,
        (ExprKind::NetVar(read), PlaceRoot::NetVar(name)) => read == name,
        _ => false,
    }
}

/// The variable for the first part of a tuple.
fn first_variable(pattern: &PatternKind) -> Option<LocalId> {
    match pattern {
        PatternKind::Tuple(parts) => match parts.first()?.kind {
            PatternKind::Bind(local) => Some(local),
            _ => None,
        },
        _ => None,
    }
}
