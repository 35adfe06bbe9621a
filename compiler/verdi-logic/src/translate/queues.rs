//! The order of the packets in the queues of a network with `packets: fifo`.
//!
//! The packets of an arbitrary world are values of one sort, and their order is that of their *places*. The
//! packets that a step sends come after these. Among themselves, they are in the order of their parts, unless
//! a loop has sent some: the translation of a loop does not follow its rounds one by one.
//!
//! The formulas have the order only if a claim reads `packets.queued()`. No other claim could keep it from
//! one step to the next.

use super::Translator;
use crate::Problem;
use crate::logic::{Family, Sort, Term, all, any, forall};
use crate::value::{List, Part, Type, Value};
use verdi_core::PacketStore;
use verdi_hir::hir::{Expr, ExprKind, Network, Program, System, Ty};
use verdi_hir::visit::{TreeNode, preorder_with_calls};

/// What is known of the order of the parts of a world's packets. A later value says more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PartOrder {
    Unknown,
    /// The packets of the first part are ahead of all others.
    FirstIsAhead,
    /// The packets of each part are ahead of those of later parts.
    Known,
}

/// Whether the proofs of a system rely on the order in which a network keeps packets.
pub fn uses_packet_order(program: &Program, system: &System, network: &Network) -> bool {
    let invariants = system.members.safety_properties().map(|it| it.2);
    let of_proof = system.members.proof.iter().flat_map(|proof| &proof.claims).map(|it| &it.code);
    let mut reads_order = false;
    preorder_with_calls(program, invariants.chain(of_proof).map(|code| &code.body), |it| {
        reads_order |= matches!(it, TreeNode::Expr(Expr { kind: ExprKind::Queued(_), .. }));
    });
    reads_order && network.packets == PacketStore::Fifo
}

/// The place of a packet of an arbitrary world. The packets of a queue have ascending places.
pub(crate) fn place(copy: Term) -> Term {
    Family::named("place", &[]).0.apply("", &[copy], Sort::Int)
}

/// A packet of a part, with the position of that part and the values of its variables.
#[derive(Clone, Copy)]
struct InFlight<'p> {
    position: usize,
    part: &'p Part,
}

impl Translator<'_> {
    /// See [`uses_packet_order`].
    pub(crate) fn has_packet_order(&self) -> bool {
        let Problem { program, system, network, .. } = self.problem;
        !self.has_subject() && uses_packet_order(program, system, network)
    }

    /// Notes that a loop sends packets, whose order among each other is not followed.
    pub(super) fn send_in_loop(&mut self) {
        let known = if self.is_start { PartOrder::Unknown } else { PartOrder::FirstIsAhead };
        self.world.order = self.world.order.min(known);
    }

    /// That a packet in flight may be the first of its queue: it is ahead of each other plain message there.
    /// Requests and answers are left out, because a check removes some that stay in flight here.
    pub(super) fn may_be_first(&self, position: usize, part: &Part) -> Term {
        if position >= self.world.packets.len() || !self.has_packet_order() {
            return Term::TRUE;
        }

        let own = InFlight { position, part };
        let first_request = self.problem.system.members.first_request();
        let mut conditions = Vec::new();
        for (position, part) in self.world.packets.iter().map(Part::opened).enumerate() {
            let other = InFlight { position, part: &part };
            let body = part.element.field(2);
            let is_plain = any(body.cases().iter().filter(|it| it.tag < first_request).map(|it| it.when));
            let is_rival = part.guard & is_plain & share_queue(own, other) & !is_same(own, other);
            conditions.push(forall(&part.variables, is_rival.implies(self.is_ahead(own, other))));
        }
        all(conditions)
    }

    /// `packets.queued()`.
    pub(super) fn queued(&mut self, whole: &Expr, packets: &Expr) -> Value {
        if !matches!(packets.kind, ExprKind::Packets) || !self.has_packet_order() {
            self.expr(packets);
            return self.unknown(&self.ty(&whole.ty), "queued");
        }

        let packet_ty = self.ty(&Ty::Packet);
        let seen = self.seen_packets();
        let mut pairs = Vec::new();
        for (position, part) in seen.iter().map(Part::opened).enumerate() {
            let own = InFlight { position, part: &part };
            let mut ahead = Vec::new();
            for (position, part) in seen.iter().map(Part::opened).enumerate() {
                let other = InFlight { position, part: &part };
                ahead.push(part.only_if(share_queue(other, own) & self.is_ahead(other, own)));
            }
            let scope = [&self.scope[..], &part.variables].concat();
            let ahead = List::unordered(&packet_ty, ahead, &scope);
            pairs.push(Part { element: Value::tuple([part.element.clone(), ahead.into()]), ..part });
        }
        let pair_ty = Type::tuple([packet_ty.clone(), Type::List(packet_ty.into())]);
        List::unordered(&pair_ty, pairs, &self.scope).into()
    }

    /// That the first of two packets of one queue is ahead of the second. Properties also see a part behind
    /// those of the world, which stands for answers anywhere in the queues.
    fn is_ahead(&self, first: InFlight<'_>, second: InFlight<'_>) -> Term {
        let positions = [first.position, second.position];
        let are_of_world = positions.iter().all(|it| *it < self.world.packets.len());
        let is_order_of_parts = match self.world.order {
            PartOrder::Known => true,
            PartOrder::FirstIsAhead => positions.contains(&0),
            PartOrder::Unknown => false,
        };

        match (&first.part.variables[..], &second.part.variables[..]) {
            _ if are_of_world && first.position != second.position && is_order_of_parts => {
                Term::bool(first.position < second.position)
            }
            ([one], [other])
                if are_of_world
                    && first.position == second.position
                    && one.sort() == Sort::named("packet") =>
            {
                place(*one).less_than(place(*other))
            }
            (own, others) => {
                let unknown =
                    Type::Atom(Sort::Bool).unknown("is_ahead", &[&self.scope, own, others].concat());
                unknown.0.term() & !is_same(first, second)
            }
        }
    }
}

fn share_queue(one: InFlight<'_>, other: InFlight<'_>) -> Term {
    all([0, 1].map(|end| one.part.element.field(end).equals(&other.part.element.field(end))))
}

/// That two packets are the same copy.
fn is_same(one: InFlight<'_>, other: InFlight<'_>) -> Term {
    if one.position != other.position {
        return Term::FALSE;
    }
    all(one.part.variables.iter().zip(&other.part.variables).map(|(own, other)| own.equals(*other)))
}
