//! Where time may pass: wherever each packet and countdown is short of its limit, or its step is not enabled.
//! That is a union of convex *cells*.

use super::Builder;
use crate::Reason;
use crate::code::term::Term;
use crate::zone::{Atom, NOW, Var, is_satisfiable};
use verdi_core::FieldRole;
use verdi_machine::TimedSubject;

/// The most cells of a shape.
const CELLS_MAX: usize = 1 << 10;

/// A packet or a countdown that time may have to wait for.
pub(super) struct Urgent {
    pub(super) subject: TimedSubject,
    pub(super) at_limit: Atom,
    /// Whether it is an `await until`, which is only late for as long as it has been able to go on.
    is_pause: bool,
    /// The guards of its steps.
    guards: Vec<Vec<Atom>>,
}

#[derive(Clone, Default)]
pub(super) struct Cell {
    pub(super) atoms: Vec<Atom>,
    /// The variables of the pauses that cannot go on here.
    pub(super) blocked: Vec<Var>,
}

impl Cell {
    fn and(&self, other: &Self) -> Self {
        Self {
            atoms: [&self.atoms[..], &other.atoms].concat(),
            blocked: [&self.blocked[..], &other.blocked].concat(),
        }
    }
}

impl Urgent {
    pub(super) fn var(&self) -> Var {
        self.at_limit.plus
    }

    pub(super) fn enable(&mut self, guard: &[Atom]) {
        if !self.guards.iter().any(|known| known == guard) {
            self.guards.push(guard.to_vec());
        }
    }

    /// Convex sets that cover the points of `within` at which none of its steps is enabled.
    fn disabled(&self, within: Vec<Atom>) -> Result<Vec<Vec<Atom>>, Reason> {
        let mut sets = vec![within];
        for guard in &self.guards {
            for set in std::mem::take(&mut sets) {
                let pieces = (0..guard.len()).map(|at| [&set, &guard[..at], &[guard[at].negated()]].concat());
                match is_satisfiable(&[&set[..], guard].concat()) {
                    true => sets.extend(pieces.filter(|piece| is_satisfiable(piece))),
                    false => sets.push(set),
                }
            }
            if sets.len() > CELLS_MAX {
                return Err(Reason::TooManyPaths);
            }
        }
        Ok(sets)
    }

    /// The cells in which it lets time pass.
    fn cells(&self) -> Result<Vec<Cell>, Reason> {
        let plain = |atoms: Vec<Atom>| Cell { atoms, blocked: Vec::new() };
        let in_time = plain(vec![self.at_limit.negated()]);
        if !self.is_pause {
            let disabled = self.disabled(vec![self.at_limit])?.into_iter().map(plain);
            return Ok([in_time].into_iter().chain(disabled).collect());
        }

        let disabled = self.disabled(Vec::new())?;
        if disabled.is_empty() {
            return Ok(vec![in_time]);
        }
        let ready = self.guards.iter().map(|guard| plain(guard.clone()).and(&in_time));
        Ok(ready.chain(disabled.into_iter().map(|atoms| Cell { atoms, blocked: vec![self.var()] })).collect())
    }
}

/// The cells in which time passes.
pub(super) fn cells(urgent: &[Urgent]) -> Result<Vec<Cell>, Reason> {
    let mut cells = vec![Cell::default()];
    for subject in urgent.iter().filter(|it| it.is_pause || !it.guards.is_empty()) {
        let own = subject.cells()?;
        cells = cells.iter().flat_map(|cell| own.iter().map(|other| cell.and(other))).collect();
        if own.len() > 1 {
            cells.retain(|cell| is_satisfiable(&cell.atoms));
        }
        if cells.len() > CELLS_MAX {
            return Err(Reason::TooManyPaths);
        }
    }
    Ok(cells)
}

impl Builder<'_, '_, '_> {
    /// The countdowns that `late` limits, and the packets that `delay` limits.
    pub(super) fn urgent_subjects(&self) -> Result<Vec<Urgent>, Reason> {
        let code = &self.graph.code;
        let mut all = Vec::new();
        let mut add = |subject: TimedSubject, var: Option<Var>, limit_us: i64, is_pause: bool| {
            let at_limit = Atom::age_at_least(var.unwrap_or(NOW), code.ticks(limit_us)?);
            all.push(Urgent { subject, at_limit, is_pause, guards: Vec::new() });
            Ok(())
        };

        for node in 0..self.world.node_count() {
            for role in [FieldRole::Countdowns, FieldRole::Deadlines, FieldRole::Pauses, FieldRole::Notices] {
                let kind = self.graph.program.kind_of(node);
                let Some(field) = kind.own_field(role) else { continue };
                for (key, countdown) in self.world.node(node).field(field).as_map().iter() {
                    let Some(late) = code.clocks.late_in(kind, role, key) else { continue };
                    let due = Term::of(&countdown.fields()[0]).vars.plus;
                    let limit_us = late.saturating_add(countdown.fields()[1].as_int());
                    let is_pause = role == FieldRole::Pauses && late > 0;
                    add(TimedSubject::Countdown(node, key.clone()), due, limit_us, is_pause)?;
                }
            }
        }

        if let Some(delay) = code.clocks.delay {
            for packet in &self.instance.world.packets {
                let sent = Term::of(&packet.fields()[3]).vars.minus;
                add(TimedSubject::Packet(packet.clone()), sent, delay, false)?;
            }
        }
        Ok(all)
    }
}
