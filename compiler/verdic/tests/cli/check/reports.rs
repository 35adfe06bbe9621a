//! What the reports of `verdic check` say.

mod advice;
mod coverage;
mod endless_procs;
mod evidence;
mod layer;
mod literals;
mod long_runs;
mod never;
mod passes;
mod reasons;
mod verdicts;
