//! `verdic check`.

mod ladder;
mod leaps;
mod liveness;
mod options;
mod overrides;
mod replays;
mod reports;
mod searches;
mod specifications;
mod time;
mod traces;
