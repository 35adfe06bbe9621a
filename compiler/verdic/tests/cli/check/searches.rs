//! The searches of `verdic check`, and their reductions.

mod bursts;
mod checkpoint;
mod disk;
mod endless;
mod large_searches;
mod rounds;
mod shortcuts;
mod swarm;
mod symbolic;
mod symmetry;
mod waiting;
mod wide_choices;
mod zones;
