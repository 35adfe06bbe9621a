//! The abstract domain: what is known about a value when the nodes of one kind are renamed.

use crate::{ConstId, Span};

/// A place that holds a value while a function runs: fields or variables first, then the effects on the world, then
/// locals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cell(pub(super) usize);

/// Whether the elements of a list are known to differ from each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Distinct {
    /// No.
    No,
    /// All differ.
    Elements,
    /// They are pairs, and their first parts all differ.
    Keys,
}

/// How the rounds of a loop change a cell, so that their order does not matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Update {
    /// They do not change it.
    Untouched,
    /// They add terms of at most so many bits. If the term is always the same constant, it is given, with `true` if it
    /// is subtracted: then it does not depend on the order whether the sum overflows.
    Sum(u8, Option<(ConstId, bool)>),
    /// They keep the greater value.
    Max,
    /// They keep the lesser value.
    Min,
    /// They add elements to a list, whose order becomes unknown.
    Push(Pushed),
    /// They add elements to a set.
    Insert,
    /// They remove elements from a set, or keys from a map.
    Narrow,
    /// Each sets the value of its own key, which is what the loop of this number drew.
    Put(u8),
    /// They store this constant.
    Store(ConstId),
    /// They send messages or add packets.
    Send,
    /// They remove packets.
    Take,
    /// They start timers.
    Start,
    /// They stop timers.
    Stop,
}

/// An element that the rounds of a loop add to a list. Loops are bits of a word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Pushed {
    /// The loops whose different draws give different elements.
    pub(super) whole: u64,
    /// The loops whose different draws give elements with different first parts.
    pub(super) key: u64,
    /// The statement that adds it, because two statements may add equal elements.
    pub(super) site: usize,
}

/// How a value depends on which node is which. `π` is any renaming of the nodes of the kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dependence {
    /// There is no value yet.
    Unset,
    /// It is a constant that no renaming changes.
    Constant(ConstId),
    /// It is the empty list.
    EmptyList,
    /// It is renamed with the world: if it is `v` in a world `w`, it is `π(v)` in `π(w)`.
    Equivariant,
    /// It is equivariant, and what the loop of this number drew from elements that all differ.
    Drawn(u8),
    /// It is equivariant, and what the loop of this number drew from pairs whose first parts all differ.
    DrawnPair(u8),
    /// It is equivariant and made of draws. Different draws of the first loops give different values, and those of the
    /// second loops give pairs with different first parts. Loops are bits of a word. This holds only among
    /// the values of one expression, whose place is given.
    MadeOfDraws(u64, u64, Span),
    /// It is a list whose elements are renamed with the world, but in another order.
    Shuffled(Distinct),
    /// It is what the rounds of the loop of this number have made so far of the value of a cell.
    Accumulated(u8, Cell, Update),
    /// It may depend on the order of the nodes, because of what is written there.
    OnOrder(Span, OrderCause),
}

/// Why a value depends on the order of the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OrderCause {
    /// It depends on which round of a loop came last, or on how many there were.
    Rounds,
    /// It is a sum that may overflow in one order and not in another.
    Sum,
    /// It is a list whose order is kept in the state.
    List,
}

/// What is known about a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct AbstractValue {
    pub(super) dependence: Dependence,
    /// Whether it may contain nodes of the kind.
    pub(super) has_nodes: bool,
    /// The most bits that the magnitude of an int needs. For an accumulated value, the most that it needed before the
    /// loop.
    pub(super) bits: u8,
}

/// The bits of an int about which nothing is known.
pub(super) const ANY_BITS: u8 = 64;

/// Arithmetic on ints of more bits may overflow.
pub(super) const SAFE_BITS: u8 = 62;

/// A call adds at most `2^FUEL_BITS` times before it runs out of fuel.
pub(super) const FUEL_BITS: u8 = u64::BITS as u8 - verdi_values::FUEL_MAX.leading_zeros() as u8;

/// No call can add up enough terms of so many bits to overflow.
pub(super) const TERM_BITS: u8 = SAFE_BITS - FUEL_BITS - 1;

impl AbstractValue {
    pub(super) const UNSET: Self = Self { dependence: Dependence::Unset, has_nodes: false, bits: 0 };

    /// A value that is renamed with the world.
    pub(super) fn equivariant(has_nodes: bool) -> Self {
        Self { dependence: Dependence::Equivariant, has_nodes, bits: ANY_BITS }
    }

    pub(super) fn with(self, dependence: Dependence) -> Self {
        Self { dependence, ..self }
    }

    /// Whether it is renamed with the world.
    pub(super) fn is_equivariant(self) -> bool {
        match self.dependence {
            Dependence::Constant(_) | Dependence::EmptyList | Dependence::Equivariant => true,
            Dependence::Drawn(_) | Dependence::DrawnPair(_) | Dependence::MadeOfDraws(..) => true,
            Dependence::Unset | Dependence::Shuffled(_) => false,
            Dependence::Accumulated(..) | Dependence::OnOrder(..) => false,
        }
    }

    /// The loops whose different draws give different values, and those whose different draws give pairs with different
    /// first parts.
    pub(super) fn draws(self) -> (u64, u64) {
        match self.dependence {
            Dependence::Drawn(at) => (1 << at, 0),
            Dependence::DrawnPair(at) => (1 << at, 1 << at),
            Dependence::MadeOfDraws(whole, key, _) => (whole, key),
            Dependence::Unset | Dependence::Constant(_) | Dependence::EmptyList => (0, 0),
            Dependence::Equivariant | Dependence::Shuffled(_) => (0, 0),
            Dependence::Accumulated(..) | Dependence::OnOrder(..) => (0, 0),
        }
    }

    /// What is known about a value that is one or the other; `on_order` if they have nothing in common.
    pub(super) fn or(self, other: AbstractValue, on_order: Dependence) -> AbstractValue {
        use Dependence::*;
        let dependence = match (self.dependence, other.dependence) {
            (a, b) if a == b => a,
            (Unset, known) | (known, Unset) => known,
            (OnOrder(span, cause), _) | (_, OnOrder(span, cause)) => OnOrder(span, cause),
            (Accumulated(at, cell, a), Accumulated(other, same, b)) if (at, cell) == (other, same) => {
                either(a, b).map_or(on_order, |update| Accumulated(at, cell, update))
            }
            (Accumulated(at, cell, update), Constant(id)) | (Constant(id), Accumulated(at, cell, update)) => {
                either(update, Update::Store(id)).map_or(on_order, |update| Accumulated(at, cell, update))
            }
            (Accumulated(..), _) | (_, Accumulated(..)) => on_order,
            (Shuffled(a), EmptyList) | (EmptyList, Shuffled(a)) => Shuffled(a),
            (Shuffled(_), _) | (_, Shuffled(_)) => Shuffled(Distinct::No),
            (Constant(_) | EmptyList | Equivariant | Drawn(_) | DrawnPair(_) | MadeOfDraws(..), _) => {
                Equivariant
            }
        };
        let has_nodes = self.has_nodes || other.has_nodes;
        AbstractValue { dependence, has_nodes, bits: self.bits.max(other.bits) }
    }
}

/// The update of a round that changes a cell in one way or in another; `None` if the order of such rounds may matter.
pub(super) fn either(a: Update, b: Update) -> Option<Update> {
    match (a, b) {
        (Update::Untouched, update) | (update, Update::Untouched) => Some(update),
        (Update::Sum(a, step), Update::Sum(b, other)) => {
            Some(Update::Sum(a.max(b), step.filter(|step| Some(*step) == other)))
        }
        (Update::Push(a), Update::Push(b)) if a != b => Some(Update::Push(Pushed { whole: 0, key: 0, ..a })),
        (a, b) => (a == b).then_some(a),
    }
}

/// The update of a round that changes a cell in one way and then in another; `None` if the order of such rounds may
/// matter.
pub(super) fn then(a: Update, b: Update) -> Option<Update> {
    match (a, b) {
        (Update::Push(pushed), Update::Push(_)) => Some(Update::Push(Pushed { whole: 0, key: 0, ..pushed })),
        (a, b) => either(a, b),
    }
}
