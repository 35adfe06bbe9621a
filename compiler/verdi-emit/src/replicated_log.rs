//! The methods that show the runtime a replicated log. A kind has one if it has the fields that the library's `raft` keeps it in.

use crate::Emitter;
use crate::data::Shape;
use crate::external::fill;
use crate::members::fields;
use crate::system::is_node;
use verdi_core::Durability;
use verdi_hir::hir::{CtorRef, Kind, Ty, Variant};

impl<'a> Emitter<'a> {
    /// The methods, if all nodes are of one kind with a replicated log.
    pub(crate) fn replicated_log(&mut self) -> String {
        let kinds: Vec<_> = self.system.members.kinds.iter().collect();
        let [(id, kind)] = kinds[..] else { return String::new() };
        let Some(ctor) = self.command(kind) else { return String::new() };
        let Shape::Variant(command, _) = self.shape(ctor) else { return String::new() };
        let changes = match self.change_of_members(ctor).map(|ctor| self.shape(ctor)) {
            Some(Shape::Variant(members, _)) => fill(CHANGES, &[("members", &members)]),
            _ => String::new(),
        };
        let elections = if self.elects(kind) { ELECTIONS } else { "" };
        fill(
            &[TEXT, &changes, elections].concat(),
            &[("command", &command), ("kind", &self.names.kinds[&id].ty)],
        )
    }

    /// Whether a kind has what [`ELECTIONS`] and the runtime use, and no other durable state besides its log.
    fn elects(&self, kind: &Kind) -> bool {
        let members = &self.system.members;
        let durable = fields(kind, Durability::Durable);
        let has = |name: &str, ty: Ty| durable.iter().any(|field| field.name == name && field.ty == ty);
        let position = durable.iter().find(|field| field.name == "base").map(|field| &field.ty);
        let asks = |message: &Variant| message.name == "RequestVote" && field(message, "last") == position;
        durable.len() == 6
            && has("term", Ty::Int)
            && has("voted", Ty::Bool)
            && members.messages.iter().any(asks)
            && members.timers.iter().any(|timer| timer.name == "election")
    }

    /// The constructor beside that for requests whose entries change the members, if there is one.
    fn change_of_members(&self, command: CtorRef) -> Option<CtorRef> {
        let CtorRef::Data(item, _) = command else { return None };
        let (at, members) =
            (0..).zip(&self.program.types[item].ctors).find(|(_, item)| item.name == "Members")?;
        matches!(field(members, "replicas")?, Ty::Set(node) if is_node(node))
            .then_some(CtorRef::Data(item, at))
    }

    /// The constructor for a request in the log of a kind. `None` if anything is missing that [`TEXT`] uses.
    fn command(&self, kind: &'a Kind) -> Option<CtorRef> {
        let state = |durability, name: &str| {
            fields(kind, durability).into_iter().find(|field| field.name == name).map(|field| &field.ty)
        };
        let durable = |name| state(Durability::Durable, name);
        let (Ty::List(entry), base) = (durable("log")?, durable("base")?) else { return None };
        let Ty::Map(by, session) = self.part(durable("snapshot")?, "sessions")? else { return None };
        let Ty::Map(answered, _) = self.part(session, "answers")? else { return None };
        let Ty::Data(item, _) = self.part(entry, "item")? else { return None };
        let mut items = (0..).zip(&self.program.types[*item].ctors);
        let (at, command) = items.find(|(_, item)| item.name == "Command")?;
        let numbers = [
            state(Durability::Volatile, "commit")?,
            durable("reserved")?,
            self.part(base, "index")?,
            self.part(base, "term")?,
            self.part(entry, "term")?,
            self.part(session, "low")?,
            answered,
            field(command, "number")?,
        ];
        let fits = numbers.iter().all(|ty| **ty == Ty::Int) && is_node(by) && is_node(field(command, "by")?);
        fits.then_some(CtorRef::Data(*item, at))
    }

    /// The type of a field of a record.
    fn part(&self, record: &Ty, name: &str) -> Option<&'a Ty> {
        let Ty::Data(id, _) = record else { return None };
        let [only] = self.program.types[*id].ctors.as_slice() else { return None };
        field(only, name)
    }
}

fn field<'a>(of: &'a Variant, name: &str) -> Option<&'a Ty> {
    of.fields.iter().find_map(|(label, ty)| (label == name).then_some(ty))
}

const TEXT: &str = "
fn replicated_log(&self) -> Option<verdi_runtime::process::LogEnd> {
    let Self::<kind>(node) = self;
    let (base, log) = (&node.durable.base, &node.durable.log);
    let term = log.last().map_or(base.term, |entry| entry.term);
    Some(verdi_runtime::process::LogEnd { term, index: base.index + log.len(), commit: node.commit })
}

fn term_at(&self, index: i64) -> Option<i64> {
    let Self::<kind>(node) = self;
    let (base, log) = (&node.durable.base, &node.durable.log);
    if index <= base.index {
        return (index == base.index).then_some(base.term);
    }
    Some(log.get(index - base.index - 1).map_or(0, |entry| entry.term))
}

fn copy_for(&self, node: Node) -> Option<Self> {
    let Self::<kind>(mut copy) = self.clone();
    let session = copy.durable.snapshot.sessions.get(&node);
    let mut used = session.map_or(0, |session| session.answers.each_key().copied().fold(session.low, i64::max));
    for entry in &copy.durable.log {
        if let <command> { by, number, .. } = &entry.item && *by == node {
            used = used.max(*number);
        }
    }
    copy.me = node;
    copy.durable.reserved = used + 1_000_000;
    Some(Self::<kind>(copy))
}
";

const CHANGES: &str = "
fn last_change(&self, after: i64) -> Option<(i64, bool)> {
    let Self::<kind>(node) = self;
    let (base, log) = (&node.durable.base, &node.durable.log);
    (after.max(base.index) + 1..=base.index + log.len()).rev().find_map(|index| match &log.get(index - base.index - 1)?.item {
        <members> { replicas, .. } => Some((index, replicas.contains(&node.me))),
        _ => None,
    })
}
";

const ELECTIONS: &str = "
fn promises(&self) -> Option<[i64; 3]> {
    let Self::<kind>(node) = self;
    Some([node.durable.term, node.durable.voted.into(), node.durable.reserved])
}

fn candidacy(message: &Message) -> Option<(i64, i64)> {
    let Message::RequestVote { last, .. } = message else { return None };
    Some((last.term, last.index))
}
";
