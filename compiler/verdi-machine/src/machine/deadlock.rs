//! Deadlocks in which something seems to be left to do: a request that is never taken could be lost, or an idle timer counts down.

use super::Machine;
use super::event::sends_output;
use crate::{Choice, Model, World};
use verdi_core::{Operand, PacketStore, RuleAction, RuleId, Stmt, StmtKind};

impl Machine {
    /// Whether a program can have such deadlocks.
    pub(crate) fn may_get_stuck(&self) -> bool {
        self.tables.chooses || self.tables.time.is_some()
    }

    /// Whether nothing but countdowns changes in a world, even if all timers are due.
    pub(super) fn only_counts_down(&self, world: &World) -> bool {
        let (program, world) = (self.program(), self.with_timers_due(world.clone()));
        let is_idle = |choice: &Choice| {
            let mut after = world.clone();
            let (_, ran, result) = self.run_rule(&mut after, choice);
            result.is_ok() && !sends_output(&ran) && self.with_timers_due(after).has_same_system_state(&world)
        };
        // A timer that is due may keep the tick from being among the choices.
        if !program.clocks.iter().all(|clocks| is_idle(&Choice { rule: clocks.tick, args: Vec::new() })) {
            return false;
        }
        let choices = self.choices(&world);
        choices.faults.is_empty()
            && choices.enabled.iter().all(is_idle)
            && choices.held_back.iter().all(|bound| self.only_loses_or_copies(program.bounds[*bound].rule))
    }

    /// Whether a rule only loses packets or copies those that it draws, and no packet waits behind another.
    fn only_loses_or_copies(&self, id: RuleId) -> bool {
        let (program, rule) = (self.program(), &self.program().network.rules[id]);
        let store = program.ordered.as_ref().map_or(program.network.packets, |ordered| ordered.declared);
        let is_harmless = |stmt: &Stmt| match &stmt.kind {
            StmtKind::Rule(RuleAction::AddPacket(Operand::Local(it))) => {
                (it.as_u32() as usize) < rule.binders.len()
            }
            StmtKind::Rule(action) => matches!(action, RuleAction::RemovePacket(_)),
            _ => true,
        };
        store != PacketStore::Fifo
            && !program.passes_time(id)
            && program.functions[rule.body].body.walk().all(is_harmless)
    }
}
