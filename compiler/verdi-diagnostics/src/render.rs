//! Renders diagnostics for terminals, as JSON and as SARIF.

pub mod markdown;

mod excerpt;
mod explain;
mod fingerprint;
mod human;
mod json;
mod printable;
mod sarif;
mod style;
mod wrap;

pub use explain::explain;
pub use human::{human, human_styled, summary};
pub use json::json;
pub use printable::{is_formatting, printable};
pub use sarif::{Finding, FindingStep, sarif};
pub use style::{Paint, RunForm, Style};
pub use wrap::{clip, width, wrap};
