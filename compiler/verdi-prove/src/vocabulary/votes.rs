//! Invariants of votes that are counted in rounds, as in the election of Raft.
//!
//! A vote is first a packet, and then a member of a set. Wherever it is, its voter has reached its round, and has given no other vote in this
//! round. These invariants have too many facts for the search, but they follow from the handler that counts.

use super::Vocabulary;
use crate::structure::adds_to_sizes;
use std::collections::BTreeSet;
use verdi_core::{KindId, Op};
use verdi_hir::hir::{
    self, CtorRef, Event, Expr, ExprKind, FieldId, Handler, PatternKind, PlaceRoot, StmtKind, Ty,
};
use verdi_hir::visit::{TreeNode, preorder};

/// A handler that adds the sender of a message to a collection, and compares a number in the message with one of its node.
struct Tally<'a> {
    counter: KindId,
    voter: KindId,
    message: &'a hir::Variant,
    /// The position of the round among the fields of the message.
    position: usize,
    /// The fields of the counter with its round, and with the voters.
    round: &'a str,
    voters: &'a str,
    /// The fields that the handler reads or changes.
    named: BTreeSet<FieldId>,
}

/// One of the places where a vote of the node `v` can be, in Verdi.
struct Vote {
    /// The variables besides `v`.
    binders: String,
    /// That the vote is there.
    is_there: String,
    round: String,
    /// Whom it is for.
    candidate: &'static str,
}

/// Groups of invariants that the votes of a system may have: one for each state in which a node may be counting. The last one of a group says
/// that no two nodes in this state count the same vote.
pub(crate) fn votes(
    program: &hir::Program,
    system: &hir::System,
    network: &hir::Network,
) -> Vec<Vec<String>> {
    let vocabulary = Vocabulary::new(program, system, network);
    let mut groups = Vec::new();
    for (id, kind) in system.members.kinds.iter().filter(|(_, kind)| kind.count.is_some()) {
        for tally in kind.handlers.iter().filter_map(|handler| Tally::of(&system.members, id, handler)) {
            let states = vocabulary.states(&tally);
            let common = [vocabulary.of_sent(&tally), vocabulary.of_counter(&tally, &states)].concat();
            let states = states.iter().map(Some).chain([None]);
            groups
                .extend(states.map(|state| [common.clone(), vocabulary.of_counted(&tally, state)].concat()));
        }
    }
    groups
}

impl<'a> Tally<'a> {
    fn of(members: &'a hir::Members, counter: KindId, handler: &Handler) -> Option<Self> {
        let Event::Message(pattern, _) = &handler.event else { return None };
        let PatternKind::Ctor(CtorRef::Message(message), parts) = &pattern.kind else { return None };
        let fields = &members.kinds[counter].fields;
        let is_sender = |expr: &Expr| matches!(expr.kind, ExprKind::Local(it) if Some(&it) == handler.code.params.first());
        let as_round = |one: &Expr, other: &Expr| {
            let (ExprKind::Local(number), ExprKind::Field(own), Ty::Int) = (&one.kind, &other.kind, &one.ty)
            else {
                return None;
            };
            let position =
                parts.iter().position(|it| matches!(it.kind, PatternKind::Bind(it) if it == *number));
            Some((position?, *own))
        };
        let (mut round, mut voters, mut named) = (None, None, BTreeSet::new());
        let mut visit = |it: TreeNode<'_>| match it {
            TreeNode::Expr(Expr { kind: ExprKind::Field(field), .. }) => _ = named.insert(*field),
            TreeNode::Expr(Expr { kind: ExprKind::Op(Op::Eq | Op::Ne, sides), .. }) => {
                round = round.or(as_round(&sides[0], &sides[1])).or(as_round(&sides[1], &sides[0]));
            }
            TreeNode::Stmt(stmt) => {
                let (StmtKind::Update(place, ..) | StmtKind::Assign(place, _)) = &stmt.kind else { return };
                let PlaceRoot::Field(field) = place.root else { return };
                named.insert(field);
                let key = match (&stmt.kind, place.path.as_slice()) {
                    (StmtKind::Update(_, Op::SetInsert | Op::MapInsert, args), []) => args.first(),
                    (_, [hir::PlaceStep { kind: hir::PlaceStepKind::MapKey(key), .. }]) => Some(key),
                    _ => None,
                };
                voters = voters.or(key.is_some_and(is_sender).then_some(field));
            }
            _ => {}
        };
        handler.guard.iter().chain([&handler.code.body]).for_each(|part| preorder(part, &mut visit));
        let ((position, round), voters) = (round?, &fields[voters?]);
        let (Ty::Set(element) | Ty::Map(element, _)) = &voters.ty else { return None };
        let voter = match **element {
            Ty::Kind(_, kind) => kind,
            // Any nodes are usually those of the only kind that there is.
            _ => counter,
        };
        let message = &members.messages[*message as usize];
        Some(Self {
            counter,
            voter,
            message,
            position,
            round: &fields[round].name,
            voters: &voters.name,
            named,
        })
    }

    /// The patterns of messages that may be votes, with `round` for their round. If they have a `bool`, it says whether they are.
    fn patterns(&self, round: &str) -> Vec<String> {
        let fields = &self.message.fields;
        let with = |granted: Option<usize>| {
            let part = |at| match at {
                _ if at == self.position => round,
                _ if Some(at) == granted => "true",
                _ => "_",
            };
            format!("{}({})", self.message.name, (0..fields.len()).map(part).collect::<Vec<_>>().join(", "))
        };
        let flags = (0..fields.len()).filter(|at| fields[*at].1 == Ty::Bool);
        let granted: Vec<String> = flags.map(Some).map(with).collect();
        if granted.is_empty() { vec![with(None)] } else { granted }
    }
}

impl Vocabulary<'_> {
    /// The votes in flight.
    fn sent(&self, tally: &Tally<'_>) -> Vec<Vote> {
        let in_flight = |pattern: String| Vote {
            binders: format!("p in packets, a in {}", self.system.members.kinds[tally.counter].name),
            is_there: format!("p.body is {pattern} && p.src == v && p.dst == a"),
            round: "t".to_owned(),
            candidate: "a",
        };
        tally.patterns("t").into_iter().map(in_flight).collect()
    }

    /// What may be true of votes in flight.
    fn of_sent(&self, tally: &Tally<'_>) -> Vec<String> {
        let mut texts: Vec<String> =
            self.sent(tally).iter().flat_map(|vote| self.remembered(tally, vote)).collect();
        texts.extend(tally.patterns("t").iter().zip(tally.patterns("u")).map(|(one, other)| {
            let both = format!("p.body is {one} && q.body is {other} && p.src == q.src && t == u");
            format!("forall p in packets, q in packets: {both} ==> p.dst == q.dst")
        }));
        texts
    }

    /// What may be true of a counter in each of some states.
    fn of_counter(&self, tally: &Tally<'_>, states: &[String]) -> Vec<String> {
        let guards = self.guards(tally.counter);
        let mut claims: Vec<String> = states
            .iter()
            .flat_map(|state| guards.iter().map(move |it| format!("{state} ==> {it}")))
            .collect();
        let mut texts = Vec::new();
        if self.has_unstored_vote(tally) {
            claims.push(format!("\0 not in \0.{}", tally.voters));
            texts.push("forall p in packets: p.src != p.dst".to_owned());
        }
        let counter = &self.system.members.kinds[tally.counter].name;
        texts.extend(
            claims.iter().map(|claim| format!("forall a in {counter}: {}", claim.replace('\0', "a"))),
        );
        texts
    }

    /// What may be true of the votes that nodes have counted: those in a state, or all.
    fn of_counted(&self, tally: &Tally<'_>, state: Option<&String>) -> Vec<String> {
        let kinds = &self.system.members.kinds;
        let [one, other] = ["a", "b"].map(|candidate| {
            let mut has = format!("v in {candidate}.{}", tally.voters);
            if self.has_unstored_vote(tally) {
                has = format!("({has} || v == {candidate})");
            }
            Vote {
                binders: format!("{candidate} in {}", kinds[tally.counter].name),
                is_there: state.map_or(has.clone(), |it| format!("{} && {has}", it.replace('\0', candidate))),
                round: format!("{candidate}.{}", tally.round),
                candidate,
            }
        });
        let mut texts = self.remembered(tally, &one);
        texts.extend(self.sent(tally).iter().chain([&one]).map(|one| {
            let variables = format!("{}, {}, v in {}", one.binders, other.binders, kinds[tally.voter].name);
            format!(
                "forall {variables}: {} && {} && {} == {} ==> a == b",
                one.is_there, other.is_there, one.round, other.round
            )
        }));
        texts
    }

    /// Whether a node may count its own vote without adding it to the others.
    fn has_unstored_vote(&self, tally: &Tally<'_>) -> bool {
        tally.counter == tally.voter && adds_to_sizes(self.program, self.system)
    }

    /// The states of a counter that the handler tells apart, the most general first. A zero byte stands for the counter.
    fn states(&self, tally: &Tally<'_>) -> Vec<String> {
        let mut states = Vec::new();
        for field in tally.named.iter().map(|field| &self.system.members.kinds[tally.counter].fields[*field])
        {
            let (name, values) = (&field.name, self.values(&field.ty).unwrap_or_default());
            if field.ty == Ty::Bool {
                states.extend([format!("\0.{name}"), format!("!\0.{name}")]);
                continue;
            }
            for relation in if values.len() > 2 { &["!=", "=="][..] } else { &["=="] } {
                states.extend(values.iter().map(|value| format!("\0.{name} {relation} {value}")));
            }
        }
        states.sort_by_key(|state| !state.contains("!="));
        states
    }

    /// What the voter may remember of a vote: that it has reached the round, and what it has done if it is still there.
    fn remembered(&self, tally: &Tally<'_>, vote: &Vote) -> Vec<String> {
        let Vote { binders, is_there, round, candidate } = vote;
        let voter = &self.system.members.kinds[tally.voter];
        let mut texts = Vec::new();
        let mut add =
            |claim: String| texts.push(format!("forall {binders}, v in {}: {is_there}{claim}", voter.name));
        for own in voter.fields.values().filter(|field| field.ty == Ty::Int).map(|field| &field.name) {
            add(format!(" ==> {round} <= v.{own}"));
            for choice in self.choices(tally, candidate) {
                add(format!(" && {round} == v.{own} ==> {choice}"));
            }
        }
        texts
    }

    /// How the voter `v` may note that it has voted for a candidate.
    fn choices(&self, tally: &Tally<'_>, candidate: &str) -> Vec<String> {
        let is_candidate = |ty: &Ty| *ty == Ty::Node || *ty == self.kind_ty(tally.counter);
        let choice = |field: &hir::Field| match &field.ty {
            Ty::Bool => Some(format!("v.{}", field.name)),
            Ty::Data(id, args)
                if Some(*id) == self.program.builtin.option && args.iter().all(is_candidate) =>
            {
                Some(format!("v.{} == Some({candidate})", field.name))
            }
            ty => is_candidate(ty).then(|| format!("v.{} == {candidate}", field.name)),
        };
        self.system.members.kinds[tally.voter].fields.values().filter_map(choice).collect()
    }
}
