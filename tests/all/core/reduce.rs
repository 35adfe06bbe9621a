//! Compares the results of analyses and rewrites with searches of all worlds.

mod change_logs;
mod collapsed;
mod generated;
mod interchangeable;
mod names;
mod packets;
mod programs;
mod renamed;
mod serials;
mod symmetry;
mod worlds;
