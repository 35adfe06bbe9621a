//! `verdi-driver`: commands, reports, coverage and walks.

mod charts;
mod coverage;
mod plan;
mod reads;
mod runs;
mod sessions;
mod threads;
mod traces;
mod values;
mod walks;
