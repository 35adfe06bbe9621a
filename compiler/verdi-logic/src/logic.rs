//! First-order logic with linear arithmetic over the integers. Nothing here knows Verdi.

pub(crate) mod smtlib;
mod store;
mod symbol;
mod term;
pub(crate) mod total;

pub(crate) use store::{catching, give_up, scratch, take_work, with_store};
pub(crate) use symbol::{Family, Sort, Symbol};
pub(crate) use term::{Head, Substitution, Term, all, any, exists, forall, solved};
