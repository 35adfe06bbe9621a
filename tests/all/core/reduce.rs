//! Compares the results of analyses and rewrites with searches of all worlds.

mod collapsed;
mod generated;
mod interchangeable;
mod packets;
mod programs;
mod renamed;
mod symmetry;
mod worlds;
