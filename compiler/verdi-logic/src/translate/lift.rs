//! The packets of a transformer's subject: those of its `lift`, and those that a loop has promised to deliver.
//!
//! A *lifted packet* is a triple:
//!
//! 1. its *identity*: what it is made of, which tells it from all other packets of its world;
//! 2. its source, destination and message;
//! 3. its position in the innermost list that it comes from, as an option.
//!
//! Only the first has to be exact. A position merely suggests which packet of another world is the same.

use super::loops::Writes;
use super::{Translator, World};
use crate::logic::{Sort, Term, give_up};
use crate::value::{Part, Value};
use verdi_core::{Op, PacketStore};
use verdi_hir::hir::{Clauses, Code, CtorRef, Expr, ExprKind, Pattern, Ty};

/// What the binders of a comprehension have drawn so far.
#[derive(Clone, Default)]
struct Drawn {
    /// The position of the comprehension among those of the `lift`.
    tag: u32,
    identities: Vec<Value>,
    position: Option<Term>,
}

impl Drawn {
    fn with(&self, identity: Value, position: Option<Term>) -> Self {
        let identities = [&self.identities[..], &[identity]].concat();
        Self { tag: self.tag, identities, position: position.or(self.position) }
    }

    fn lifted(&self, packet: Vec<Value>) -> Value {
        let position =
            Value::data(self.position.is_some().into(), Vec::from_iter(self.position.map(Value::from)));
        Value::tuple([Value::data(self.tag, self.identities.clone()), Value::tuple(packet), position])
    }
}

impl Translator<'_> {
    /// The lifted packets of a world, and when the `lift` may fault. An identity may occur in several parts.
    pub(crate) fn lifted(&mut self, lift: &Code, world: &World) -> (Vec<Part>, Term) {
        self.place.set(lift.body.span);
        if !Writes::of(self, &lift.body).are_none() {
            give_up("effects in a `lift`\nLet it only read the world.");
        }
        self.begin(world);

        let mut parts = Vec::new();
        for (tag, joined) in (0..).zip(joined_lists(&lift.body)) {
            self.place.set(joined.span);
            let ExprKind::Comprehension(element, Clauses { binders, filter }) = &joined.kind else {
                give_up("this list of a `lift`\nWrite comprehensions, and join them with `++`.");
            };
            let ExprKind::Make(CtorRef::SubjectPacket, fields) = &element.kind else {
                self.place.set(element.span);
                give_up("this packet of a `lift`\nWrite `packet(src, dst, body)` here.")
            };
            parts.extend(self.in_frame(lift, Vec::new(), Vec::new(), |this| {
                this.lift(binders, filter.as_deref(), fields, &Drawn { tag, ..Drawn::default() })
            }));
        }
        (parts, self.faults.possible)
    }

    fn lift(
        &mut self,
        binders: &[(Pattern, Expr)],
        filter: Option<&Expr>,
        fields: &[Expr],
        drawn: &Drawn,
    ) -> Vec<Part> {
        let Some(((pattern, source), others)) = binders.split_first() else {
            return self.draw_binders(&[], filter, true, &|this| drawn.lifted(this.exprs(fields)));
        };

        let is_bag =
            matches!(source.kind, ExprKind::Packets) && self.problem.network.packets != PacketStore::Set;
        let has_distinct_elements = !matches!(source.ty, Ty::List(_))
            || matches!(source.kind, ExprKind::Nodes(_) | ExprKind::Packets | ExprKind::DistinctPackets);
        let parts = match &source.kind {
            _ if is_bag => self.world.packets.clone(),
            ExprKind::Comprehension(element, clauses) if has_distinct_elements => {
                self.draw(clauses, false, &|this| this.expr(element))
            }
            _ if has_distinct_elements => self.elements(source, true),
            _ => vec![self.stored_list(source)],
        };

        let mut lifted = Vec::new();
        for (at, part) in (0..).zip(parts.iter().map(Part::opened)) {
            let drawn = match &source.ty {
                // A step leaves the parts of the packets where they are, and adds others behind them. It
                // also leaves the elements of a list at their positions if it changes only the ends.
                _ if is_bag || !has_distinct_elements => {
                    drawn.with(by_variables(at, &part), position_in(&part))
                }
                Ty::Map(..) => drawn.with(part.element.field(0), None),
                _ => drawn.with(part.element.clone(), None),
            };
            lifted.extend(self.draw_part(pattern, &part, |this| this.lift(others, filter, fields, &drawn)));
        }
        lifted
    }

    /// The elements of a list with their positions. Those in a list that is made anew have no known order.
    fn stored_list(&mut self, source: &Expr) -> Part {
        if matches!(source.kind, ExprKind::Comprehension(..) | ExprKind::Op(Op::MapValues, _)) {
            self.place.set(source.span);
            give_up(
                "a `lift` that draws from a list which it computes\n\
                 Draw from the collection itself, as in `for n in Node, (_, body) in n.kept`.",
            );
        }
        self.expr(source).list().by_position()
    }

    /// The lifted packets that a loop [promises](crate::transformer::promised_call) with a call.
    pub(super) fn promised(&mut self, pattern: &Pattern, source: &Expr, call: &Expr) -> Vec<Part> {
        let ExprKind::InnerHandler(_, args) = &call.kind else { unreachable!("it is a call of the subject") };
        let Some(node) = self.node.as_ref().map(|running| running.node.clone()) else { return Vec::new() };
        let parts = match &self.expr(source) {
            Value::List(list) => vec![list.by_position()],
            collection => Self::parts(collection, &source.ty),
        };

        let tag = u32::MAX - self.cases.notes.loops.len() as u32;
        let mut promised = Vec::new();
        for (at, part) in (0..).zip(parts.iter().map(|it| it.opened().only_if(self.path)).collect::<Vec<_>>())
        {
            let drawn = Drawn { tag, ..Drawn::default() }.with(by_variables(at, &part), position_in(&part));
            promised.extend(self.draw_part(pattern, &part, |this| {
                let packet = vec![this.expr(&args[1]), node.clone(), this.expr(&args[0])];
                vec![Part::single(Term::TRUE, drawn.lifted(packet))]
            }));
        }
        promised
    }
}

/// The operands of `a ++ b ++ …`.
fn joined_lists(list: &Expr) -> Vec<&Expr> {
    match &list.kind {
        ExprKind::Op(Op::ListConcat, operands) => operands.iter().flat_map(joined_lists).collect(),
        _ => vec![list],
    }
}

/// The identity of an element of the part at a position.
fn by_variables(at: u32, part: &Part) -> Value {
    Value::data(at, part.variables.iter().copied().map(Value::from).collect())
}

fn position_in(part: &Part) -> Option<Term> {
    part.variables.iter().copied().find(|variable| variable.sort() == Sort::Int)
}
