//! Which cells a block may write.

use super::domain::Cell;
use crate::{Block, FuncId, NodeAction, Program, RuleAction, Stmt, StmtKind};
use cranelift_entity::SecondaryMap;
use std::collections::BTreeSet;

/// Something outside of its function that a function may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outside {
    /// A field of the own state, or a variable of the network. No function writes both.
    Place(u32),
    /// The packets in flight.
    Packets,
    /// The armed timers.
    Timers,
    /// Whether a client gets any output.
    Outputs,
}

/// The number of cells for the effects on the world: packets, timers and outputs.
pub(super) const EFFECT_CELLS: usize = 3;

impl Outside {
    /// Its cell, if there are so many fields or variables.
    pub(super) fn cell(self, places: usize) -> Cell {
        Cell(match self {
            Self::Place(at) => at as usize,
            Self::Packets => places,
            Self::Timers => places + 1,
            Self::Outputs => places + 2,
        })
    }

    fn of(stmt: &StmtKind) -> Option<Self> {
        match stmt {
            StmtKind::Node(NodeAction::StoreField(field, _)) => Some(Self::Place(field.as_u32())),
            StmtKind::Rule(RuleAction::StoreVar(var, _)) => Some(Self::Place(var.as_u32())),
            StmtKind::Node(NodeAction::Send { .. }) => Some(Self::Packets),
            StmtKind::Rule(RuleAction::AddPacket(_) | RuleAction::RemovePacket(_)) => Some(Self::Packets),
            StmtKind::Node(NodeAction::StartTimer(_) | NodeAction::StopTimer(_)) => Some(Self::Timers),
            StmtKind::Node(NodeAction::Output { .. }) => Some(Self::Outputs),
            // No loop contains an event.
            StmtKind::Rule(RuleAction::Fire(_)) => None,
            StmtKind::Assign(..) | StmtKind::Call(..) | StmtKind::Assert(..) => None,
            StmtKind::If(..) | StmtKind::For { .. } | StmtKind::Scope(..) => None,
            StmtKind::Leave(_) | StmtKind::Return(_) => None,
        }
    }
}

/// What each function writes outside of itself, its callees included.
pub(super) struct Writes(SecondaryMap<FuncId, BTreeSet<Outside>>);

impl Writes {
    pub(super) fn new(program: &Program) -> Self {
        let mut writes = Self(SecondaryMap::new());
        let mut changed = true;
        while changed {
            changed = false;
            for (id, function) in &program.functions {
                let found = writes.outside(&function.body);
                changed |= found != writes.0[id];
                writes.0[id] = found;
            }
        }
        writes
    }

    fn outside(&self, block: &Block) -> BTreeSet<Outside> {
        let mut found = BTreeSet::new();
        for stmt in block.walk() {
            found.extend(Outside::of(&stmt.kind));
            if let Some(callee) = stmt.callee() {
                found.extend(&self.0[callee]);
            }
        }
        found
    }

    /// The cells that a block may write, if there are so many fields or variables.
    pub(super) fn cells(&self, block: &Block, places: usize) -> BTreeSet<Cell> {
        let outside = self.outside(block).into_iter().map(|outside| outside.cell(places));
        let assigned = block.walk().filter_map(Stmt::assigns);
        outside.chain(assigned.map(|local| Cell(places + EFFECT_CELLS + local.as_u32() as usize))).collect()
    }
}
