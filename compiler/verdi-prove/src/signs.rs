//! That no number in the state of a node or in a message is negative. Transformers count from 0, and do not say so.

use verdi_core::{Op, Span};
use verdi_hir::hir::{
    Clauses, Code, CtorRef, Expr, ExprKind, KindId, Local, LocalId, Members, Pattern, PatternKind, Program,
    Ty,
};

/// An invariant for each of these numbers.
pub(crate) fn signs(program: &Program, members: &Members, kind: KindId, node: &Ty) -> Vec<Code> {
    let mut found = Vec::new();
    for (id, field) in &members.kinds[kind].fields {
        let mut claim = Claim::new(program, field.span);
        let variable = claim.variable(node.clone());
        let nodes = claim.expr(Ty::List(Box::new(node.clone())), ExprKind::Nodes(Some(kind)));
        claim.binders.push((claim.bind(variable, node), nodes));
        let owner = claim.read(variable, node);
        let value = claim.expr(field.ty.clone(), ExprKind::NodeField(Box::new(owner), kind, id));
        claim.numbers(&value, &mut found);
    }
    for (number, message) in members.messages.iter().enumerate() {
        for (position, _) in message.fields.iter().enumerate().filter(|(_, (_, ty))| *ty == Ty::Int) {
            let mut claim = Claim::new(program, message.span);
            let [packet, value] = [Ty::Packet, Ty::Int].map(|ty| claim.variable(ty));
            let packets = claim.expr(Ty::List(Box::new(Ty::Packet)), ExprKind::Packets);
            claim.binders.push((claim.bind(packet, &Ty::Packet), packets));
            let fields = message.fields.iter().enumerate().map(|(at, (_, ty))| match at == position {
                true => claim.bind(value, ty),
                false => claim.pattern(ty.clone(), PatternKind::Wildcard),
            });
            let pattern = PatternKind::Ctor(CtorRef::Message(number as u32), fields.collect());
            let body = ExprKind::Get(Box::new(claim.read(packet, &Ty::Packet)), CtorRef::Packet, 2);
            let body = claim.expr(Ty::Message, body);
            let is = ExprKind::Is(Box::new(body), claim.pattern(Ty::Message, pattern));
            let positive = claim.positive(claim.read(value, &Ty::Int));
            let claimed = ExprKind::Implies(Box::new(claim.expr(Ty::Bool, is)), Box::new(positive));
            found.push(claim.code(claim.expr(Ty::Bool, claimed)));
        }
    }
    found
}

/// `forall binders: value >= 0`.
#[derive(Clone)]
struct Claim<'p> {
    program: &'p Program,
    span: Span,
    locals: cranelift_entity::PrimaryMap<LocalId, Local>,
    binders: Vec<(Pattern, Expr)>,
}

impl<'p> Claim<'p> {
    fn new(program: &'p Program, span: Span) -> Self {
        Self { program, span, locals: Default::default(), binders: Vec::new() }
    }

    fn variable(&mut self, ty: Ty) -> LocalId {
        self.locals.push(Local { name: "x".into(), span: self.span, ty, mutable: false })
    }

    fn expr(&self, ty: Ty, kind: ExprKind) -> Expr {
        Expr { span: self.span, ty, kind }
    }

    fn read(&self, variable: LocalId, ty: &Ty) -> Expr {
        self.expr(ty.clone(), ExprKind::Local(variable))
    }

    fn pattern(&self, ty: Ty, kind: PatternKind) -> Pattern {
        Pattern { span: self.span, ty, kind }
    }

    fn bind(&self, variable: LocalId, ty: &Ty) -> Pattern {
        self.pattern(ty.clone(), PatternKind::Bind(variable))
    }

    fn positive(&self, value: Expr) -> Expr {
        let zero = self.expr(Ty::Int, ExprKind::Int(0));
        self.expr(Ty::Bool, ExprKind::Op(Op::Ge, vec![value, zero]))
    }

    fn code(&self, body: Expr) -> Code {
        let clauses = Clauses { binders: self.binders.clone(), filter: None };
        let body = self.expr(Ty::Bool, ExprKind::Quantifier(true, clauses, Box::new(body)));
        Code { params: Vec::new(), locals: self.locals.clone(), body }
    }

    /// The claims for all numbers in a value.
    fn numbers(&self, value: &Expr, found: &mut Vec<Code>) {
        match &value.ty {
            Ty::Int => found.push(self.code(self.positive(value.clone()))),
            Ty::Data(id, _) => {
                let [record] = self.program.types[*id].ctors.as_slice() else { return };
                for (position, (_, ty)) in record.fields.iter().enumerate() {
                    let field =
                        ExprKind::Get(Box::new(value.clone()), CtorRef::Data(*id, 0), position as u32);
                    self.numbers(&self.expr(ty.clone(), field), found);
                }
            }
            Ty::Set(element) => {
                let mut claim = self.clone();
                let variable = claim.variable((**element).clone());
                claim.binders.push((claim.bind(variable, element), value.clone()));
                claim.numbers(&claim.read(variable, element), found);
            }
            Ty::Map(key, of) => {
                let mut claim = self.clone();
                let variable = claim.variable((**of).clone());
                let parts =
                    vec![claim.pattern((**key).clone(), PatternKind::Wildcard), claim.bind(variable, of)];
                let entry = Ty::Tuple(vec![(**key).clone(), (**of).clone()]);
                claim.binders.push((claim.pattern(entry, PatternKind::Tuple(parts)), value.clone()));
                claim.numbers(&claim.read(variable, of), found);
            }
            _ => {}
        }
    }
}
