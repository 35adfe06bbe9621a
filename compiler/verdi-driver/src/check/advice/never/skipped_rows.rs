//! The note on rows that an `Update` leaves alone, because its map lacks their values.
//!
//! A database tests rows with one function, which is known by its name and its form, so a user's copy has it
//! too. The branch in which the map lacks a value is a watched statement.

use super::Record;
use crate::notes::{GapNote, Note};
use std::collections::BTreeSet;
use verdi_core::{FuncId, Function, HIDDEN, Op, Program, Rvalue, Stmt, StmtKind};
use verdi_hir::known::services::{IS_AMONG, IS_AMONG_PARAMS};
use verdi_machine::{Milestone, StmtId};

/// The statements that run when a row is skipped.
pub(crate) fn watched(program: &Program) -> BTreeSet<StmtId> {
    program.functions.iter().filter_map(|(func, function)| skipping_branch(func, function)).collect()
}

fn skipping_branch(func: FuncId, function: &Function) -> Option<StmtId> {
    let params = function.locals.values().take(function.params).map(|local| local.name.as_str());
    if function.name.split(HIDDEN).next() != Some(IS_AMONG) || !params.eq(IS_AMONG_PARAMS) {
        return None;
    }

    let is_lookup = |stmt: &Stmt| matches!(stmt.kind, StmtKind::Assign(_, Rvalue::Op(Op::MapContains, _)));
    let mut from_lookup = function.body.walk().enumerate().skip_while(|(_, stmt)| !is_lookup(stmt));
    let (position, _) = from_lookup.find(|(_, stmt)| matches!(stmt.kind, StmtKind::Leave(_)))?;
    Some(StmtId { func, position })
}

/// A note for each database that may have skipped a row.
pub(super) fn notes(record: &Record<'_>) -> Vec<Note> {
    let program: &Program = record.milestones.program();
    let mut notes = Vec::new();
    for stmt in watched(program).into_iter().filter(|stmt| !record.has_missed(Milestone::Ran(*stmt))) {
        let mut kinds = program.kinds.values();
        let database = kinds.find(|kind| program.with_callees(kind.on_message).contains(&stmt.func));
        notes.extend(database.map(|kind| Note::Gap(GapNote::SkippedRow { kind: kind.name.to_string() })));
    }
    notes
}
