//! Rewrites of the network that leave less to explore and preserve the states that nodes can reach.
//!
//! **Drops.** A rule that only removes a packet leads to worlds that differ from others by having fewer packets in
//! flight. Let `w ⊑ v` if both worlds have the same nodes, variables and history, and `v` has all packets of `w`. If
//! rules use the packets only to draw from them, a firing that is possible in `w` is possible in `v`, and leads to
//! worlds `w' ⊑ v'` again. If the firing is a drop, `w' ⊑ v` without any firing. So for every reachable world there is
//! one that is reached without drops, in no more steps, with the same nodes, variables and history and at least the
//! same packets. An invariant that is violated in the first world is violated in the second if more packets can only
//! make it false. A world to be reached is found if more packets can only make the condition true. The packets must be
//! a bag or a set: in a queue, a packet that is lost lets the next one through.
//!
//! **Duplicates.** If every packet in flight can be copied any number of times, let `v` have all packets that were ever
//! sent. The same argument holds with deliveries that leave the packet in flight. Conversely, every such world stands
//! for a reachable one: copy each packet before it is removed. So the bag becomes a set from which nothing is removed,
//! and copies and drops disappear. This needs a check that does not count steps, because copies are steps.
//!
//! Neither rewrite preserves deadlocks or bounds on packets, or anything else that counts packets. Faults are
//! preserved, because a firing that faults in `w` faults in `v`. A property that reads packets must not be able to
//! fault, because with more packets it may have its answer before it comes to the fault.
//!
//! *A crash and the reboot after it* are not merged into one step. Invariants see nodes that are down, with their
//! volatile state reset and before `on reboot` has run, so merging would lose states of nodes.

mod conditions;
mod rewrite;

use super::Reason;
use super::facts::facts;
use crate::*;
use conditions::{Conditions, PacketRule};
use std::sync::Arc;

/// What is left out of a program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Collapse {
    /// Rules that only remove a packet.
    Drops,
    /// Rules that only add a copy of a packet, and with them drops and the number of copies.
    Duplicates,
}

/// A program with less to explore. Rules, bounds and properties keep their positions. A rule that was left out has an
/// empty domain.
#[derive(Clone, Debug)]
pub struct Collapsed {
    /// The program.
    pub program: Arc<Program>,
    /// The rules that were left out.
    pub vanished: Vec<RuleId>,
    /// How to turn a run of the program into a run of the original.
    pub replay: Replay,
}

/// How to turn a run of a collapsed program into a run of the original.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replay {
    /// It is one already.
    AsItIs,
    /// Before a firing of one of these rules, `copy` fires on the packets that the firing removes.
    CopyFirst {
        /// The rule that copies a packet, its only binder.
        copy: RuleId,
        /// The rules that remove packets, each with the positions of the binders that are these packets. A position
        /// occurs twice if the packet is removed twice.
        rules: Vec<(RuleId, Vec<usize>)>,
    },
}

/// Leaves rules out of a verified program whose verdicts do not depend on them.
///
/// # Errors
/// The reasons why the verdicts may depend on them; empty if there is no such rule.
pub fn collapse(program: &Program, which: Collapse) -> Result<Collapsed, Vec<Reason>> {
    let facts = facts(program);
    let mut conditions = Conditions::new(program, &facts, which);
    let copies = conditions.rules_that(PacketRule::Copies);
    let drops = conditions.rules_that(PacketRule::Drops);
    let (first, mut vanished) = match which {
        Collapse::Drops => (drops.first().copied(), drops),
        Collapse::Duplicates => (copies.first().copied(), [copies, drops].concat()),
    };
    let Some(first) = first else { return Err(Vec::new()) };
    vanished.sort();
    if program.network.packets == PacketStore::Fifo {
        let span = program.network.rules[first].span;
        return Err(vec![Reason::new(span, "in a queue, dropping a packet unblocks the next one")]);
    }
    conditions.check(&vanished, first);
    if !conditions.violated.is_empty() {
        return Err(conditions.violated);
    }
    Ok(rewrite::without(program, which, vanished, first))
}
