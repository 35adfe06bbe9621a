//! What the declarations of a system say of its nodes and invariants, before anything is evaluated.

use rustc_hash::FxHashSet;
use smol_str::SmolStr;
use std::collections::BTreeSet;
use verdi_core::{KindId, Op, Span};
use verdi_hir::hir::{
    self, Code, Expr, ExprKind, FoldKind, LocalId, Pattern, PatternKind, PlaceStep, PlaceStepKind,
    PropertyKind, Ty,
};
use verdi_hir::visit::{TreeNode, VisitorMut, preorder};

/// Whether there may be no node of a kind.
pub(crate) fn can_be_empty(kind: &hir::Kind) -> bool {
    let count = kind.count.as_ref().map(|code| &code.body.kind);
    !matches!(count, None | Some(ExprKind::Param(_) | ExprKind::Int(1..)))
}

/// Whether a system or a network has a collection of any nodes.
pub(crate) fn declares_any_nodes(
    program: &hir::Program,
    system: &hir::System,
    network: &hir::Network,
) -> bool {
    // The types that were seen, because data types may contain themselves.
    fn is_wide(program: &hir::Program, ty: &Ty, inside: bool, seen: &mut FxHashSet<(Ty, bool)>) -> bool {
        match ty {
            Ty::Node => inside,
            Ty::Set(element) | Ty::List(element) => is_wide(program, element, true, seen),
            Ty::Map(key, value) => is_wide(program, key, true, seen) || is_wide(program, value, inside, seen),
            Ty::Tuple(parts) => parts.iter().any(|part| is_wide(program, part, inside, seen)),
            Ty::Data(id, args) if seen.insert((ty.clone(), inside)) => {
                let def = &program.types[*id];
                let args = def.params.iter().copied().zip(args.iter().cloned()).collect();
                let mut fields = def.ctors.iter().flat_map(|ctor| &ctor.fields);
                fields.any(|(_, ty)| is_wide(program, &verdi_hir::lower::substitute(ty, &args), inside, seen))
            }
            _ => false,
        }
    }
    let fields = system.members.kinds.values().flat_map(|kind| kind.fields.values()).map(|field| &field.ty);
    let vars = network.vars.iter().map(|var| &var.ty);
    let params = system.params.iter().map(|param| &param.ty);
    let mut seen = FxHashSet::default();
    fields.chain(vars).chain(params).any(|ty| is_wide(program, ty, false, &mut seen))
}

/// The kind that has as many nodes as a parameter has elements.
pub(crate) fn listed_kind(members: &hir::Members, param: u32) -> Option<KindId> {
    let counts = |kind: &hir::Kind| match kind.count.as_ref().map(|code| &code.body.kind) {
        Some(ExprKind::Op(Op::ListLen, args)) => {
            matches!(args.as_slice(), [Expr { kind: ExprKind::Param(it), .. }] if *it == param)
        }
        _ => false,
    };
    members.kinds.iter().find(|(_, kind)| counts(kind)).map(|(id, _)| id)
}

/// Whether nodes of a kind find others by their positions, round a ring.
pub(crate) fn is_ring(program: &hir::Program, system: &hir::System, kind: KindId) -> bool {
    let is_next = |expr: &ExprKind| match expr {
        ExprKind::Op(Op::ListIndex, args) => {
            let of_kind = matches!(args[0].kind, ExprKind::Nodes(Some(it)) if it == kind);
            let mut own = false;
            preorder(&args[1], |it| {
                own |=
                    matches!(it, TreeNode::Expr(expr) if matches!(expr.kind, ExprKind::Op(Op::NodeIndex, _)));
            });
            of_kind && own && matches!(args[1].kind, ExprKind::Op(Op::Rem, _))
        }
        _ => false,
    };
    occurrences(program, system, is_next) > 0
}

/// Whether the handlers of a system tell the nodes of a kind apart by their positions.
pub(crate) fn names_positions(program: &hir::Program, system: &hir::System) -> bool {
    occurrences(program, system, |kind| matches!(kind, ExprKind::Op(Op::NodeIndex | Op::ListIndex, _))) > 0
}

/// Whether a property depends on which of two nodes comes first.
pub(crate) fn compares_positions(program: &hir::Program, property: &hir::Code) -> bool {
    let mut found = false;
    preorder_with_calls(program, [&property.body], |it| {
        found |= matches!(it, TreeNode::Expr(expr) if ordered_nodes(expr).is_some());
    });
    found
}

/// The nodes whose positions an expression compares, to find out which comes first.
pub(crate) fn ordered_nodes(expr: &Expr) -> Option<[&Expr; 2]> {
    let ExprKind::Op(Op::Lt | Op::Le | Op::Gt | Op::Ge, sides) = &expr.kind else { return None };
    match [&sides.first()?.kind, &sides.get(1)?.kind] {
        [ExprKind::Op(Op::NodeIndex, one), ExprKind::Op(Op::NodeIndex, other)] => {
            Some([one.first()?, other.first()?])
        }
        _ => None,
    }
}

/// Whether the handlers of a system ask for a part of all nodes, such as a majority.
pub(crate) fn has_quorums(program: &hir::Program, system: &hir::System) -> bool {
    let is_size =
        |side: &Expr| matches!(side.kind, ExprKind::Op(Op::SetLen | Op::ListLen, _) | ExprKind::Param(_));
    let is_part = |expr: &ExprKind| match expr {
        ExprKind::Op(Op::Mul | Op::Div, sides) => sides.iter().any(is_size),
        _ => false,
    };
    occurrences(program, system, is_part) > 0
}

/// Whether the handlers of a system compare the size of a set itself, not a multiple of it.
pub(crate) fn compares_sizes(program: &hir::Program, system: &hir::System) -> bool {
    let is_size = |side: &Expr| matches!(side.kind, ExprKind::Op(Op::SetLen, _));
    let compares = |expr: &ExprKind| match expr {
        ExprKind::Op(Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge, sides) => sides.iter().any(is_size),
        _ => false,
    };
    occurrences(program, system, compares) > 0
}

/// Whether the handlers of a system add to the size of a set, as a node does that counts its own vote without storing it.
pub(crate) fn adds_to_sizes(program: &hir::Program, system: &hir::System) -> bool {
    let is_size = |side: &Expr| matches!(side.kind, ExprKind::Op(Op::SetLen | Op::MapLen, _));
    occurrences(
        program,
        system,
        |expr| matches!(expr, ExprKind::Op(Op::Add, sides) if sides.iter().any(is_size)),
    ) > 0
}

/// What handlers and invariants ask of lists besides their elements.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct OrderOfLists {
    pub(crate) lengths: bool,
    /// What a list has at a position that is not always the same.
    pub(crate) positions: bool,
}

impl OrderOfLists {
    pub(crate) fn of(program: &hir::Program, system: &hir::System) -> Self {
        let is_value = |list: &Expr| {
            !matches!(
                list.kind,
                ExprKind::Nodes(_) | ExprKind::Param(_) | ExprKind::Packets | ExprKind::List(_)
            )
        };
        let mut found = Self::default();
        preorder_with_calls(program, handler_parts(system).chain(invariant_parts(system)), |it| match it {
            TreeNode::Expr(Expr { kind: ExprKind::Op(op, args), .. }) => match (op, args.as_slice()) {
                (Op::ListLen, [list]) => found.lengths |= is_value(list),
                (Op::ListIndex | Op::ListGet, [list, index]) => {
                    found.positions |= is_value(list) && !matches!(index.kind, ExprKind::Int(_));
                }
                _ => {}
            },
            TreeNode::Place(place) => {
                let is_position = |step: &PlaceStep| matches!(step.kind, PlaceStepKind::ListIndex(_));
                found.positions |= place.path.iter().any(is_position);
            }
            _ => {}
        });
        found.lengths |= found.positions;
        found
    }
}

/// How many expressions of a kind the handlers of a system have, and the functions that they call.
pub(crate) fn occurrences(
    program: &hir::Program,
    system: &hir::System,
    is: impl Fn(&ExprKind) -> bool,
) -> usize {
    let mut found = 0;
    preorder_with_calls(program, handler_parts(system), |it| {
        found += usize::from(matches!(it, TreeNode::Expr(expr) if is(&expr.kind)));
    });
    found
}

/// The guards and bodies of all handlers, and the procedures.
pub(crate) fn handler_parts(system: &hir::System) -> impl Iterator<Item = &Expr> {
    system.members.kinds.values().flat_map(|kind| {
        let handlers = kind.handlers.iter().flat_map(|it| it.guard.iter().chain([&it.code.body]));
        handlers.chain(kind.procs.values().map(|procedure| &procedure.code.body))
    })
}

/// The bodies of all invariants.
pub(crate) fn invariant_parts(system: &hir::System) -> impl Iterator<Item = &Expr> {
    system.members.properties.iter().filter_map(|property| match &property.kind {
        PropertyKind::Invariant { code, .. } => Some(&code.body),
        PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    })
}

/// Calls `f` for some expressions, for everything inside them, and once for each function that is called there.
pub fn preorder_with_calls<'p>(
    program: &'p hir::Program,
    exprs: impl IntoIterator<Item = &'p Expr>,
    mut f: impl FnMut(TreeNode<'_>),
) {
    let mut open: Vec<&Expr> = exprs.into_iter().collect();
    let mut called = BTreeSet::new();
    while let Some(expr) = open.pop() {
        preorder(expr, |it| {
            if let TreeNode::Expr(Expr { kind: ExprKind::Call(function, ..), .. }) = it
                && called.insert(*function)
            {
                open.push(&program.fns[*function].code.body);
            }
            f(it);
        });
    }
}

/// Whether invariants depend on the number of packets in all, or on a sum.
pub(crate) fn has_totals(program: &hir::Program, system: &hir::System) -> bool {
    let is_total = |expr: &Expr| match &expr.kind {
        ExprKind::Count(clauses) => {
            let is_of_packets = |(_, domain): &(_, Expr)| matches!(domain.kind, ExprKind::Packets);
            clauses.binders.iter().any(is_of_packets) && !names_ends(clauses.filter.as_deref())
        }
        ExprKind::Op(Op::ListLen, args) => matches!(args[0].kind, ExprKind::Packets),
        ExprKind::Fold(FoldKind::Sum, ..) => true,
        _ => false,
    };
    let mut found = false;
    for body in invariant_parts(system) {
        preorder(body, |it| found |= matches!(it, TreeNode::Expr(expr) if is_total(expr)));
    }
    // What a subject sends is not known.
    let has_subject =
        |kind: &ExprKind| matches!(kind, ExprKind::InnerHandler(..) | ExprKind::EffectsField(..));
    found && occurrences(program, system, has_subject) == 0
}

/// An expression without its place in the source and the names of its variables: equal ones mean the same. `None` if it uses variables from
/// outside.
pub(crate) fn shape(expr: &Expr) -> Option<String> {
    #[derive(Default)]
    struct Shape {
        bound: Vec<LocalId>,
        is_open: bool,
    }
    impl VisitorMut for Shape {
        fn visit_expr(&mut self, expr: &mut Expr) {
            expr.span = Span::default();
            self.walk_expr(expr);
        }

        fn visit_pattern(&mut self, pattern: &mut Pattern) {
            pattern.span = Span::default();
            if let PatternKind::Bind(local) = &pattern.kind {
                self.bound.push(*local);
            }
            self.walk_pattern(pattern);
        }

        fn visit_local(&mut self, local: &mut LocalId) {
            match self.bound.iter().rposition(|bound| bound == local) {
                Some(position) => *local = LocalId::from_u32(position as u32),
                None => self.is_open = true,
            }
        }
    }
    let (mut shape, mut expr) = (Shape::default(), expr.clone());
    shape.visit_expr(&mut expr);
    (!shape.is_open).then(|| format!("{expr:?}"))
}

/// Whether a condition is about the copies of one packet, or the packets from one node to another.
fn names_ends(condition: Option<&Expr>) -> bool {
    let (mut ends, mut whole) = (BTreeSet::new(), false);
    let Some(condition) = condition else { return false };
    preorder(condition, |it| {
        let TreeNode::Expr(Expr { kind: ExprKind::Op(Op::Eq, sides), .. }) = it else { return };
        for side in sides {
            match &side.kind {
                ExprKind::Local(_) => whole |= side.ty == Ty::Packet,
                ExprKind::Get(of, _, end @ (0 | 1)) if of.ty == Ty::Packet => _ = ends.insert(*end),
                _ => {}
            }
        }
    });
    whole || ends.len() == 2
}

/// A declared invariant.
#[derive(Clone, Copy)]
pub(crate) struct Declared<'s> {
    pub(crate) name: &'s SmolStr,
    pub(crate) span: Span,
    pub(crate) code: &'s Code,
    /// Whether no other invariants may help to prove it but those that are inductive, too.
    pub(crate) inductive: bool,
}

/// The invariants of a system or transformer.
pub(crate) fn invariants(members: &hir::Members) -> Vec<Declared<'_>> {
    let declared = members.properties.iter();
    let invariants = declared.filter_map(|property| match &property.kind {
        PropertyKind::Invariant { code, inductive } => {
            Some(Declared { name: &property.name, span: property.span, code, inductive: *inductive })
        }
        PropertyKind::LeadsTo(..) | PropertyKind::Eventually(..) => None,
    });
    invariants.collect()
}
