//! What `tests/transcripts` cannot test of reports: files, JSON, and comparisons between runs.

mod advice;
mod coverage;
mod layer;
mod literals;
mod long_runs;
mod never;
mod passes;
mod plain_words;
mod reasons;
mod verdicts;
