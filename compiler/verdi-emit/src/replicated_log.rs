//! The methods that show the runtime the state of `raft`. [`Replica`] matches the declarations that they use.

use crate::Emitter;
use crate::data::Shape;
use crate::external::fill;
use crate::members::{field_names, fields};
use verdi_core::Durability;
use verdi_hir::hir::{CtorRef, Field, Kind};
use verdi_hir::known::raft::Replica;

impl Emitter<'_> {
    /// The methods, if all nodes are of one kind with a replicated log.
    pub(crate) fn replicated_log(&mut self) -> Option<String> {
        let system = self.system;
        let replica = Replica::find(self.program, &system.members)?;
        let command = self.variant_path(replica.log().ok()?)?;
        let (id, kind) = system.members.kinds.iter().next()?;

        let mut text = fill(TEXT, &[("command", command.as_str())]);
        if let Some(members) = replica.change_of_members().ok().and_then(|ctor| self.variant_path(ctor)) {
            text.push_str(&fill(CHANGES, &[("members", members.as_str())]));
        }
        if let Ok(extra) = replica.elections() {
            text.push_str(ELECTIONS);
            text.push_str(&self.extra_promises(kind, &extra));
        }
        let mut text = fill(&text, &[("kind", self.names.kinds[&id].ty.as_str())]);

        // The reason comes last, because the user's words may look like a placeholder.
        if let Ok(reason) = replica.loss_assertion() {
            text.push_str(&fill(LOSS, &[("reason", format!("{reason:?}").as_str())]));
        }
        Some(text)
    }

    /// The method for the durable fields that a copy of `raft` has added, if there are any.
    fn extra_promises(&self, kind: &Kind, extra: &[&Field]) -> String {
        if extra.is_empty() {
            return String::new();
        }
        let promises: Vec<String> = extra
            .iter()
            .map(|field| format!("verdi_runtime::process::Promise::of(&{})", place(kind, field)))
            .collect();
        let vec = self.names.prelude("std::vec::Vec");
        fill(EXTRA_PROMISES, &[("vec", vec), ("promises", promises.join(", ").as_str())])
    }

    /// The path of a constructor, if it is the variant of an enum.
    pub(crate) fn variant_path(&mut self, ctor: CtorRef) -> Option<String> {
        let Shape::Variant(path, _) = self.shape(ctor) else { return None };
        Some(path)
    }
}

/// The expression for a field of the variable `node`.
pub(crate) fn place(kind: &Kind, field: &Field) -> String {
    let owner = if field.durability == Durability::Durable { "node.durable" } else { "node" };
    let siblings = fields(kind, field.durability);
    let index = siblings.iter().take_while(|sibling| sibling.name != field.name).count();
    format!("{owner}.{}", field_names(&siblings)[index])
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

const EXTRA_PROMISES: &str = "
fn extra_promises(&self) -> <vec><verdi_runtime::process::Promise> {
    let Self::<kind>(node) = self;
    [<promises>].into()
}
";

const LOSS: &str = "
fn is_loss_of_entries(fault: &Fault) -> bool {
    fault.kind == verdi_runtime::FaultKind::Assert(<reason>)
}
";
