//! Counts the first worlds without listing them. Nodes start independently of each other, so their numbers multiply.

use super::Machine;
use super::draw::FIRINGS_MAX;
use crate::{Event, Fault, NodeState};
use smol_str::format_smolstr;
use std::sync::Arc;
use verdi_core::{FaultKind, FieldRole, Span};

/// A program has too many first worlds to list them.
#[derive(Clone, Debug)]
pub struct TooManyFirstWorlds {
    /// There are at least so many.
    pub count: u128,
    /// What contributes most to that.
    pub span: Span,
    /// The same in words.
    pub cause: String,
}

impl TooManyFirstWorlds {
    /// The number of first worlds that is too large.
    pub const LIMIT: usize = FIRINGS_MAX;

    pub(super) fn into_fault(self) -> Fault {
        let detail = format_smolstr!(
            "there are at least {} initial worlds, which is too many: {}",
            self.count,
            self.cause
        );
        Fault { kind: FaultKind::TooLarge, span: self.span, detail }
    }
}

/// Something that multiplies the number of first worlds.
struct Factor {
    count: u128,
    span: Span,
    cause: String,
}

impl Machine {
    /// Refuses a program whose first worlds are too many to list.
    ///
    /// # Errors
    /// They are.
    pub fn limit_first_worlds(&self) -> Result<(), TooManyFirstWorlds> {
        if self.program().start.is_none()
            || self.program().prefix.is_some()
            || self.tables.initial_fault.is_some()
        {
            return Ok(());
        }
        let mut factors = Vec::from_iter(self.clock_settings());
        if factors.iter().all(|factor| factor.count < FIRINGS_MAX as u128) {
            factors.extend(self.starts());
        }
        let count = factors.iter().map(|factor| factor.count).fold(1, u128::saturating_mul);
        match factors.into_iter().max_by_key(|factor| factor.count) {
            Some(Factor { span, cause, .. }) if count >= FIRINGS_MAX as u128 => {
                Err(TooManyFirstWorlds { count, span, cause })
            }
            _ => Ok(()),
        }
    }

    /// The ways to set the clocks. If the last node has one, some clock is the slowest.
    fn clock_settings(&self) -> Option<Factor> {
        let program = self.program();
        let clocks = program.clocks.as_ref().filter(|clocks| clocks.skew > 0)?;
        let has_clock = |node: &u32| program.kind_of(*node).own_field(FieldRole::Clock).is_some();
        let mut nodes = 0..program.nodes.len() as u32;
        let (count, ahead) =
            (nodes.clone().filter(has_clock).count() as u32, (clocks.skew / clocks.step) as u128);
        let without_slowest = if nodes.next_back().is_some_and(|last| has_clock(&last)) {
            ahead.saturating_pow(count)
        } else {
            0
        };
        Some(Factor {
            count: (ahead + 1).checked_pow(count).map_or(u128::MAX, |all| all - without_slowest),
            span: clocks.span,
            cause: format!("`skew` lets each of {count} clocks start in {} ways", ahead + 1),
        })
    }

    /// For each kind, the ways in which its nodes can start without a fault.
    fn starts(&self) -> impl Iterator<Item = Factor> {
        self.program().kinds.values().filter_map(|kind| {
            let ways: Vec<u128> = kind.nodes.iter().map(|node| self.ways_to_start(node.as_u32())).collect();
            let most = match *ways.iter().max()? {
                most if most < FIRINGS_MAX as u128 => most.to_string(),
                _ => format!("{FIRINGS_MAX} or more"),
            };
            let chosen = kind.fields.values().find(|field| field.is_chosen).map(|field| field.init);
            Some(Factor {
                count: ways.iter().copied().fold(1, u128::saturating_mul),
                span: self.program().functions[chosen.or(kind.on_start)?].span,
                cause: match ways.len() {
                    1 => format!("`{}` can start in {most} ways", kind.name),
                    nodes => format!("each of the {nodes} nodes of `{}` can start in {most} ways", kind.name),
                },
            })
        })
    }

    /// The least number of ways in which a node can start without a fault, however its clock is set.
    fn ways_to_start(&self, node: u32) -> u128 {
        let ways = |state: &Arc<NodeState>| {
            let found = self.outcomes(|chooser| {
                chooser.is_trial = true;
                self.react(node, &Event::Start, Arc::clone(state), chooser).is_ok()
            });
            found.map_or(FIRINGS_MAX, |all| all.iter().filter(|(_, is_ok)| *is_ok).count()) as u128
        };
        let fresh = &self.tables.initial_states[node as usize];
        let offsets = if self.program().nodes.len() > 1 { self.clock_offsets() } else { &[] };
        let states = offsets.iter().map(|offset| self.with_first_clock(node, fresh, offset.clone()));
        states.map(|state| state.as_ref().map_or(0, ways)).min().unwrap_or_else(|| ways(fresh))
    }
}
