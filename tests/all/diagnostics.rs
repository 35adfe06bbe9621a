//! `verdi-diagnostics`: errors as text, JSON and SARIF.

mod human;
mod machine;
mod sarif;
