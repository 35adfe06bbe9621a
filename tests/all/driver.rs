//! `verdi-driver`: commands, reports, coverage and walks.

mod coverage;
mod sessions;
mod traces;
mod values;
mod walks;
