//! Steps that are no progress by themselves, although they may lead to some.
//!
//! A *background step* changes no node and delivers nothing. Either its rule has no event, like a partition
//! or a loss, or it is a timeout that only sends, like a retransmission.

use super::{have_equal_packets, reads_other_packets, without_age};
use crate::{Machine, World};
use std::sync::Arc;
use verdi_core::{Fire, PacketStore, Program, RuleAction, RuleId, StmtKind};

/// The rules that can take background steps.
pub(super) struct BackgroundRules {
    all: Vec<RuleId>,
    /// Those that write variables of the network.
    pub(super) of_variables: Vec<RuleId>,
    may_change_packets: bool,
    /// Whether the network alone can keep a stuck system busy, or a bound can make it seem so.
    pub(super) may_hide_deadlocks: bool,
}

impl BackgroundRules {
    pub(super) fn of(program: &Program) -> Self {
        let mut all = Vec::new();
        let mut of_variables = Vec::new();
        let mut blocks_packets = false;
        for (id, rule) in &program.network.rules {
            let body = &program.functions[rule.body].body;
            let has = |is_match: fn(&RuleAction) -> bool| {
                body.walk().any(|stmt| matches!(&stmt.kind, StmtKind::Rule(action) if is_match(action)))
            };
            let has_no_event = !has(|it| matches!(it, RuleAction::Fire(_)))
                && !program.passes_time(id)
                && program.start != Some(id);
            let only_times_out = has(|it| matches!(it, RuleAction::Fire(_)))
                && !has(|it| !matches!(it, RuleAction::Fire(Fire::Timeout { .. })));

            if has_no_event || only_times_out {
                all.push(id);
            }
            if has_no_event && has(|it| matches!(it, RuleAction::StoreVar(..))) {
                of_variables.push(id);
            }
            blocks_packets |=
                rule.guard.is_some() && has(|it| matches!(it, RuleAction::Fire(Fire::Deliver(_))));
        }

        let leaves_out_faults = program.bounds.iter().any(|bound| program.leaves_out_fault(bound));
        Self {
            all,
            may_change_packets: Machine::has_independent_packets(program),
            may_hide_deadlocks: !of_variables.is_empty() || blocks_packets || leaves_out_faults,
            of_variables,
        }
    }
}

impl Machine {
    /// Whether no packet can enable or block the delivery of another. If one can, the test for deadlocks
    /// counts every change of the packets as progress.
    pub fn has_independent_packets(program: &Program) -> bool {
        program.network.packets != PacketStore::Fifo
            && !program.network.rules.values().any(|rule| reads_other_packets(program, rule))
    }

    /// The world in which the search ahead goes on after a step. `None` if that is no background step.
    pub(super) fn after_background_step(
        &self,
        before: &World,
        rule: RuleId,
        mut after: World,
    ) -> Option<World> {
        let rules = &self.deadlock_tables().background;
        if !rules.all.contains(&rule) || !self.have_equal_nodes(before, &after) {
            return None;
        }
        after.remaining = Arc::clone(&before.remaining);
        if have_equal_packets(before, &after) {
            return Some(after);
        }

        // Neither a loss nor another copy lets an independent packet through.
        let known = before.packets();
        let is_known = |packet| known.iter().any(|it| without_age(it) == without_age(packet));
        if after.packets().iter().all(is_known) {
            after.packets = before.packets.clone();
        }
        rules.may_change_packets.then_some(after)
    }
}
