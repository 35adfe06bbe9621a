//! Loops over shuffled lists. What they do must not depend on the order of their rounds.

use super::analysis::{Analysis, ShuffledLoop, State};
use super::domain::{
    ANY_BITS, AbstractValue, Cell, Dependence, Distinct, FUEL_BITS, OrderCause, Pushed, SAFE_BITS, Update,
    then,
};
use crate::reduce::Reason;
use crate::*;

/// The most such loops that may enclose each other, because their numbers are bits of a word.
const LOOPS_MAX: usize = 60;

impl<'a> Analysis<'a> {
    /// Follows one round that stands for all. Cells that the loop writes hold what the other rounds, in any order, have
    /// made of them.
    pub(super) fn shuffled(
        &mut self,
        span: Span,
        label: Label,
        element: LocalId,
        (list, distinct): (AbstractValue, Distinct),
        body: &'a Block,
        before: State,
    ) -> Result<Option<State>, Reason> {
        let at = self.loops.len();
        if at == LOOPS_MAX {
            return self.refuse(span, "loops are nested too deeply to analyze");
        }
        let mut written = self.written(body);
        written.insert(self.local(element));
        let mut inside = before.clone();
        for cell in &written {
            let dependence = Dependence::Accumulated(at as u8, *cell, Update::Untouched);
            inside.cells[cell.0] =
                AbstractValue { dependence, has_nodes: self.may_have_nodes(*cell), ..before.cells[cell.0] };
        }
        let dependence = Self::drawn(at, distinct);
        inside.cells[self.local(element).0] =
            AbstractValue { dependence, has_nodes: list.has_nodes, bits: list.bits };
        self.open(label);
        let frame = self.frames.len();
        let cells = written.clone();
        self.loops.push(ShuffledLoop {
            span,
            written,
            exits: Vec::new(),
            fault: None,
            own_reads: Vec::new(),
            frame,
        });
        let end = self.block(body, Some(inside), span)?;
        let Some(looped) = self.loops.pop() else { return Ok(None) };
        self.own_reads(&looped, at, &before, end.as_ref())?;
        let mut after = before;
        if let Some(end) = end {
            for cell in cells {
                let known = end.cells[cell.0];
                after.cells[cell.0] = match known.dependence {
                    Dependence::Accumulated(of, same, update) if (of as usize, same) == (at, cell) => {
                        self.all_rounds(span, (cell, after.cells[cell.0]), known, (at, update))
                    }
                    Dependence::Constant(id) => {
                        self.all_rounds(span, (cell, after.cells[cell.0]), known, (at, Update::Store(id)))
                    }
                    Dependence::OnOrder(..) => known,
                    _ => known.with(Dependence::OnOrder(span, OrderCause::Rounds)),
                };
            }
        }
        self.exits(looped)?;
        Ok(self.close(span, Some(after)))
    }

    /// Checks the maps from which a round reads the value of its own key. They must not depend on the order before the
    /// loop, and no round that is followed by others may write at another key than its own.
    fn own_reads(
        &self,
        looped: &ShuffledLoop,
        at: usize,
        before: &State,
        end: Option<&State>,
    ) -> Result<(), Reason> {
        let keeps_to_own_key = |cell: Cell, end: &State| {
            let updates = [Update::Untouched, Update::Put(at as u8)];
            updates.iter().any(|update| {
                end.cells[cell.0].dependence == Dependence::Accumulated(at as u8, cell, *update)
            })
        };
        let fine = |cell: &Cell| {
            before.cells[cell.0].is_equivariant() && end.is_none_or(|end| keeps_to_own_key(*cell, end))
        };
        match looped.own_reads.iter().all(fine) {
            true => Ok(()),
            false => self.refuse(
                looped.span,
                format!(
                    "the iterations of this loop depend on each other, and so on the order of the nodes of `{}`",
                    self.name
                ),
            ),
        }
    }

    /// What all rounds of a loop together make of the value that a cell had before it.
    fn all_rounds(
        &mut self,
        span: Span,
        (cell, before): (Cell, AbstractValue),
        round: AbstractValue,
        (at, update): (usize, Update),
    ) -> AbstractValue {
        let update = match update {
            Update::Push(Pushed { whole, key, site }) => {
                let of = |draws: u64| if draws >> at & 1 == 1 { draws } else { 0 };
                Update::Push(Pushed { whole: of(whole), key: of(key), site })
            }
            Update::Untouched | Update::Sum(..) | Update::Max | Update::Min | Update::Insert => update,
            Update::Narrow | Update::Put(_) | Update::Store(_) => update,
            Update::Send | Update::Take | Update::Start | Update::Stop => update,
        };
        if update == Update::Untouched {
            return before;
        }
        let rounds = Dependence::OnOrder(span, OrderCause::Rounds);
        if let Dependence::Accumulated(outer, of, done) = before.dependence {
            let dependence = match (update, then(done, update)) {
                (Update::Put(_), _) | (_, None) => rounds,
                (_, Some(update)) => Dependence::Accumulated(outer, of, update),
            };
            return before.with(dependence);
        }
        let has_nodes = before.has_nodes || round.has_nodes;
        let (dependence, bits) = match update {
            Update::Store(id) => {
                return before.or(round.with(Dependence::Constant(id)), rounds);
            }
            Update::Push(_) if self.is_place(cell) => (Dependence::OnOrder(span, OrderCause::List), ANY_BITS),
            Update::Push(pushed) => (before.pushed(pushed, rounds), ANY_BITS),
            Update::Put(of) if of as usize != at => (rounds, ANY_BITS),
            // Rounds that commute keep whatever the order has done before them.
            _ if matches!(before.dependence, Dependence::OnOrder(..)) => return before,
            _ if !before.is_equivariant() && before.dependence != Dependence::Unset => (rounds, ANY_BITS),
            Update::Sum(bits, step) => self.sum(span, before, bits, step.is_some()),
            _ => (Dependence::Equivariant, ANY_BITS),
        };
        AbstractValue { dependence, has_nodes, bits }
    }

    /// The result of adding terms of so many bits in any order. `one_way` says that all terms are the same constant.
    fn sum(&mut self, span: Span, before: AbstractValue, term: u8, one_way: bool) -> (Dependence, u8) {
        let bits = sum_bits(before.bits, term);
        if one_way || bits <= SAFE_BITS {
            return (Dependence::Equivariant, bits.min(ANY_BITS));
        }
        if !self.lenient {
            return (Dependence::OnOrder(span, OrderCause::Sum), ANY_BITS);
        }
        self.provisos
            .push(Reason::new(span, format!("this sum over the nodes of `{}` may overflow", self.name)));
        (Dependence::Equivariant, ANY_BITS)
    }
}

/// The most bits that an int needs after any number of terms was added to it.
pub(super) fn sum_bits(before: u8, term: u8) -> u8 {
    before.max(term.saturating_add(FUEL_BITS)).saturating_add(1)
}

impl AbstractValue {
    /// A list after elements were added to it in any order.
    fn pushed(self, pushed: Pushed, rounds: Dependence) -> Dependence {
        match self.dependence {
            Dependence::EmptyList if pushed.key != 0 => Dependence::Shuffled(Distinct::Keys),
            Dependence::EmptyList if pushed.whole != 0 => Dependence::Shuffled(Distinct::Elements),
            Dependence::Shuffled(_) => Dependence::Shuffled(Distinct::No),
            _ if self.is_equivariant() => Dependence::Shuffled(Distinct::No),
            _ => rounds,
        }
    }
}
