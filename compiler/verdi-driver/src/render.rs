//! Reports for people and for other tools. Each file has one format.

mod canvas;
mod chart;
mod counts_json;
mod coverage_json;
mod coverage_lcov;
mod coverage_text;
mod findings;
mod junit;
mod ladder;
mod lines;
mod mermaid;
mod progress;
mod proof;
mod report_json;
mod report_text;
mod svg;
mod table;
mod trace_text;

pub use crate::trace::{steps_json, trace_itf, view_json};
pub use chart::{LiveChart, chart};
pub use counts_json::{count_json, json_text};
pub use coverage_json::coverage_json;
pub use coverage_lcov::lcov;
pub use coverage_text::coverage_text;
pub use findings::findings;
pub use junit::junit;
pub use ladder::{ladder_json, ladder_text};
pub use mermaid::mermaid;
pub use progress::{progress_lines, progress_text};
pub use proof::{proofs_json, proofs_text};
pub use report_json::report_json;
pub use report_text::{check_text, heading, sign, summary_line, test_text};
pub use svg::svg;
pub use table::table_text;
pub use trace_text::{shown_line, trace_text};
