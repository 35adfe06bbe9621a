//! What all searches over an indexed model remember of properties and observers, by the ids that these read, and what they have found.

mod answers;
mod deadlock_check;
mod observers;
mod predicates;
mod premises;
mod sequences;
mod tally;
mod view;

pub(crate) use answers::AnswerCache;
pub(crate) use deadlock_check::DeadlockCheck;
pub(crate) use observers::ObserverCache;
pub(crate) use predicates::PredicateCache;
pub(crate) use tally::*;
pub(crate) use view::{IndexedView, WorldView};
